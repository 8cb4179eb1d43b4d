//! Lets a check audit a [`Book`].

use super::Foreign;
use super::book::Book;
use super::dispute::DIGEST;
use super::replayed::unmerged;
use crate::base::limits::Cut;
use crate::space::Space;
use crate::space::digests::{Digests, Effort};
use crate::space::flaw::Flaw;
use crate::space::state::Action;

impl<F: Foreign> Digests for Book<F> {
    fn set_threads(&self, threads: usize) {
        self.audit.lock().threads = threads;
    }

    fn audit(&self, effort: &Effort<'_>) -> Result<(), Cut> {
        self.audit_new_steps(effort)
    }

    fn undisputed(&self) -> Result<(), Flaw> {
        self.dispute
            .get()
            .map_or(Ok(()), |dispute| Err(self.flaw.get_or_init(|| self.explain(dispute)).clone()))
    }

    fn summary(&self) -> String {
        self.audit.lock().summary()
    }

    fn rehearse(&self, space: &Space, actions: &[Action]) -> Result<(), Flaw> {
        // The same behaviour gives the same numbers to events, so the actions keep their meaning.
        let twin = Space::new(space.settings.clone(), space.behaviour.clone());
        let end = unmerged(|| {
            twin.beginning().as_ref().ok()?;
            let end = actions.iter().try_fold(twin.initial(), |state, action| twin.apply(&state, *action))?;
            // Recoverability takes further steps.
            Some(twin.violated(&end))
        });
        self.undisputed()?;
        end.map(drop).ok_or_else(|| Flaw::new(DIGEST, "real nodes cannot take the run that was found".into()))
    }
}
