//! What a model leaves out on purpose.

use super::Model;
use crate::space::Space;
use crate::space::caveat::CaveatKind;

/// The arguments of [`Model::omits`] or [`Model::omits_named`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct Omission {
    pub(crate) kind: CaveatKind,
    /// `None` if it acknowledges every caveat of its kind.
    pub(crate) name: Option<&'static str>,
    pub(crate) reason: &'static str,
}

impl Model {
    /// Acknowledges an intended omission. The commands `check` and `liveness` then hide the notes of this kind and print their
    /// number, so that a new note stands out. `--notes` and `--json` still list them, with your `reason`.
    ///
    /// A check fails if it has [left out declared runs](crate::Findings), and its message names the kind. If you acknowledge that
    /// kind, the check passes. So do your own checks of the model's [`space`](Self::space).
    ///
    /// [`CaveatKind::GoalsUnchecked`] also turns a part of the check off: `check` and [`verify`](crate::Space::verify) then
    /// leave the goals to `liveness`.
    ///
    /// ```
    /// # use althing::{NodeSet, raft::election::{Config, Election}};
    /// # use althing_check::{CaveatKind, Cluster, Model};
    /// # let cluster = || Cluster::<Election>::new(Config::new(Default::default(), NodeSet::first(1)));
    /// let model = Model::of("election", cluster)
    ///     .omits(CaveatKind::GoalsUnchecked, "a nightly job checks them")
    ///     .omits_named(CaveatKind::MissedTimers, "Heartbeat", "the network repeats the first heartbeat anyway");
    /// ```
    #[must_use]
    pub fn omits(self, kind: CaveatKind, reason: &'static str) -> Self {
        self.with_omission(Omission { kind, name: None, reason })
    }

    /// Like [`omits`](Self::omits), for one entry of a note that lists timers, inputs, nodes or bounds. It hides the entries
    /// that contain `name` as whole words, so `Heartbeat` does not hide `HeartbeatAck`. It never changes a verdict.
    #[must_use]
    pub fn omits_named(mut self, kind: CaveatKind, name: &'static str, reason: &'static str) -> Self {
        if !name.contains(char::is_alphanumeric) {
            self.mistake.get_or_insert(format!("omits_named({kind:?}, {name:?}, ..) needs a name"));
        }
        self.with_omission(Omission { kind, name: Some(name), reason })
    }

    fn with_omission(mut self, omission: Omission) -> Self {
        if omission.reason.trim().is_empty() {
            self.mistake.get_or_insert(format!("{} needs a reason", omission.call()));
        }

        self.omissions.push(omission);
        for mutant in self.mutants.iter_mut().chain(&mut self.liveness_mutants) {
            mutant.omissions.clone_from(&self.omissions);
        }
        self
    }
}

impl Omission {
    /// The call that has declared it, for messages.
    pub(crate) fn call(&self) -> String {
        match self.name {
            Some(name) => format!("omits_named({:?}, {name:?}, ..)", self.kind),
            None => format!("omits({:?}, ..)", self.kind),
        }
    }
}

/// The same space, whose checks accept these omissions.
pub(super) fn attach(mut space: Space, omissions: &[Omission]) -> Space {
    let of_whole_kinds = omissions.iter().filter(|omission| omission.name.is_none());
    space.settings.omitted = of_whole_kinds.map(|omission| omission.kind).collect();
    space
}
