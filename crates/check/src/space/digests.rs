//! What a check needs to know of the digests of [foreign](crate::foreign) nodes.

use crate::base::limits::{Cut, Limits};
use crate::space::Space;
use crate::space::flaw::Flaw;
use crate::space::settings::Settings;
use crate::space::state::Action;
use crate::trace::Trace;

/// How a [`Setup`] begins in `Debug` output. A check recognises foreign nodes by it if the cluster has not declared them.
pub(crate) const SETUP: &str = "althing_check::foreign::Setup";

/// The name in a report if a digest omits something that matters.
pub(crate) const DIGEST: &str = "Digest";

/// The recorded steps of foreign nodes, without their type.
pub(crate) trait Digests: Send + Sync {
    /// Sets the number of threads for complete audits.
    fn set_threads(&self, threads: usize);
    /// Audits the steps that are new since the last call.
    ///
    /// # Errors
    /// The limit that has ended the audit.
    fn audit(&self, effort: &Effort<'_>) -> Result<(), Cut>;
    /// Whether any step so far has come out differently than before, in a search or in an audit.
    fn undisputed(&self) -> Result<(), Flaw>;
    /// What the last complete audit has covered.
    fn summary(&self) -> String;
    /// Takes these actions with real nodes that have no other past, from their first start.
    ///
    /// # Errors
    /// The flaw, if a step comes out differently than in this space, or if one was found earlier.
    fn rehearse(&self, space: &Space, actions: &[Action]) -> Result<(), Flaw>;
    /// Counterexamples that the digest may have hidden from a search of `effort` states.
    fn search_by_pasts(&self, space: &Space, effort: usize, limits: &Limits) -> Vec<Trace>;
}

/// How far an audit goes.
pub(crate) struct Effort<'a> {
    /// The limit that is reached, if any.
    pub(crate) look: &'a dyn Fn() -> Option<Cut>,
    /// If not, it tests only pairs of steps, on one thread.
    pub(crate) is_complete: bool,
}

impl Space {
    /// The same space with nothing computed yet, in which [foreign](crate::foreign) nodes are identified by their pasts even
    /// if they have a digest. Use it for a [`Walk`](crate::walk::Walk).
    #[must_use]
    pub fn without_digests(&self) -> Self {
        self.by_pasts().unwrap_or_else(|| self.anew())
    }

    /// The same, unless it has no digests anyway.
    pub(crate) fn by_pasts(&self) -> Option<Self> {
        self.settings.digests.as_ref()?;
        let settings = Settings { digests: None, is_by_past: true, ..self.settings.clone() };
        Some(self.variant(settings, self.behaviour.without_digests()))
    }

    /// See [`Digests::rehearse`]. Ordinary machines need no rehearsal.
    pub(crate) fn rehearse(&self, actions: &[Action]) -> Result<(), Flaw> {
        self.settings.digests.as_ref().map_or(Ok(()), |digests| digests.rehearse(self, actions))
    }
}
