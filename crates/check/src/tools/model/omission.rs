//! What a model leaves out on purpose.

use super::Model;
use crate::space::Space;

/// The arguments of [`Model::omits`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct Omission {
    pub(crate) quote: &'static str,
    pub(crate) reason: &'static str,
}

impl Model {
    /// Acknowledges an intended omission. The commands `check` and `liveness` then hide the notes that contain
    /// `quote` and print their number, so that a new note stands out.
    /// `--notes` and `--json` still list them, with your `reason`.
    ///
    /// A check fails if it has [left out declared runs](crate::Findings). If `quote` matches that failure's message, the check
    /// passes with a note. This also applies to the result of [`space`](Self::space).
    ///
    /// With the quote `the liveness goals were not checked`, `check` and [`verify`](crate::Space::verify) leave the
    /// goals to `liveness`.
    ///
    /// The quote must consist of whole words of the note. If a note lists timers, inputs or other names, each is matched
    /// separately, as `statement: name`. So `timer Heartbeat` hides neither `timer HeartbeatAck` nor any other timer.
    ///
    /// ```
    /// # use althing::{NodeSet, raft::election::{Config, Election}};
    /// # let cluster = || althing_check::Cluster::<Election>::new(Config::new(Default::default(), NodeSet::first(1)));
    /// let model = althing_check::Model::of("election", cluster)
    ///     .omits("timer Heartbeat", "the network repeats the first heartbeat anyway");
    /// ```
    #[must_use]
    pub fn omits(mut self, quote: &'static str, reason: &'static str) -> Self {
        if !quote.contains(char::is_alphanumeric) || reason.trim().is_empty() {
            self.mistake
                .get_or_insert(format!("omits({quote:?}, {reason:?}) needs words of a note, and a reason"));
        }
        self.omissions.push(Omission { quote, reason });
        for mutant in self.mutants.iter_mut().chain(&mut self.liveness_mutants) {
            mutant.omissions.clone_from(&self.omissions);
        }
        self
    }
}

/// The same space, whose checks accept these omissions.
pub(super) fn attach(mut space: Space, omissions: &[Omission]) -> Space {
    space.settings.omitted = omissions.iter().map(|omission| omission.quote).collect();
    space
}
