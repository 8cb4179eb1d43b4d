//! Caveats: what a check has left out. A verdict depends only on their kinds, and never on their words.

use std::collections::BTreeSet;
use std::fmt;
use std::ops::Deref;

use serde::{Deserialize, Serialize, Serializer};

use crate::trace::shortened;

/// How many inputs, timers or properties a caveat names.
const MAX_NAMED: usize = 3;

/// Something that a verdict does not cover, although you might think so. A report prints it as a note.
///
/// It dereferences to a sentence for people, and serialises as that sentence. Programs should match on its
/// [kind](Self::kind), because the words can change.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Caveat {
    text: String,
    kind: CaveatKind,
    /// `None` unless the text ends with names.
    pub(crate) list: Option<List>,
}

/// The parts of a caveat about timers, inputs, nodes, bounds or properties.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct List {
    pub(crate) statement: String,
    /// All names, also those that the text leaves out.
    pub(crate) names: BTreeSet<String>,
}

/// What a [`Caveat`] is about. [`Model::omits`](crate::Model::omits) acknowledges the caveats of one kind.
///
/// The variants that say **fails** mean that the checker has skipped runs which the cluster declares. Such a check fails,
/// unless its model acknowledges that kind.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum CaveatKind {
    /// **Fails.** In a symmetric cluster, no crash interrupts a broadcast, although a property would see the difference.
    UninterruptedBroadcasts,
    /// **Fails.** A foreign node has written to a storage without `flush`.
    UnflushedStorage,
    /// **Fails.** A step has more ways to crash than the checker can explore.
    TooManyCrashPoints,
    /// **Fails.** Nodes have restarted at once, because the history would count an outage as two restarts.
    SkippedOutages,
    /// **Fails.** `dead` has dropped a message that a node or the history would notice.
    WrongDead,
    /// **Fails.** A node has made a write behind, but the cluster has not called `acknowledges`.
    UnacknowledgedWrites,
    /// **Fails.** The cluster declares crashes, but `can_crash` has allowed none.
    NoCrash,

    /// The liveness goals were not checked. If a model acknowledges this, `verify` leaves them to `verify_liveness`.
    GoalsUnchecked,
    /// A check of the goals has not looked at the invariants.
    InvariantsUnchecked,

    /// More equal messages were sent than `copies` lets be in flight.
    Copies,
    /// An ordered link was full.
    LinkCapacity,
    /// A deadline has waited for a full link.
    HeldBackTime,
    /// `bound_states` or `bound_messages` has ended a run. The caveat lists those bounds.
    Bounds,
    /// Each message of the prologue has arrived only once.
    PrologueMessages,
    /// No crash has interrupted the prologue.
    PrologueCrashes,
    /// Some nodes have never crashed, because their budget is empty. The caveat lists them.
    SparedNodes,
    /// A node of `Liveness::may_be_down` has gone down only between two steps.
    DownBetweenSteps,

    /// Armed timers have never expired. The caveat lists them.
    MissedTimers,
    /// Inputs were always forbidden or ignored. The caveat lists them.
    MissedInputs,
    /// On the command line, those missed timers that differ only in their numbers from one that has expired.
    TimersWithOtherNumbers,
    /// On the command line, those missed inputs that differ only in their numbers from one that has had an effect.
    InputsWithOtherNumbers,
    /// A declaration has had no effect, such as `timed` in a cluster that arms no timer.
    NoEffect,
    /// A call has replaced the setting of an earlier call.
    Replaced,
    /// A property or a goal had little or nothing to examine.
    WeakProperty,
    /// A history or a property of steps was not shown a first start, or the writes that have survived a crash.
    UnseenStep,
    /// A call of `linearizable` has stayed open after an output that may be a refusal.
    OpenCall,
    /// The host of `tamper` has hidden events from the machines.
    HiddenEvents,

    /// The goals were not checked from some states, because `Liveness::may_be_first` allows no node there.
    NoFirstNode,
    /// A goal is reached only if the timers run for different times.
    TiedTimers,
    /// `Liveness::expires` has chosen when some timers expire within their windows.
    ChosenExpiries,
    /// Nodes can answer each other for ever after faults have ended.
    EndlessReplies,
    /// Random runs watch a goal of `eventually_always` only briefly. The caveat lists those goals.
    GoalsWatchedBriefly,

    /// Only a sample of the tests of symmetry has run.
    SymmetrySample,
    /// The verdict rests on the digests of foreign nodes.
    Digest,
    /// Two states may have had the same fingerprint.
    Collision,
    /// A shorter counterexample may exist.
    LongCounterexample,
    /// Why a search has not ended, and what may help.
    Incomplete,
}

impl Caveat {
    pub(crate) fn new(kind: CaveatKind, text: impl Into<String>) -> Self {
        Self { text: text.into(), kind, list: None }
    }

    /// A caveat that ends with the first few of these names. `None` if there are none.
    pub(crate) fn naming(kind: CaveatKind, statement: &str, names: BTreeSet<String>) -> Option<Self> {
        let text = naming(statement, &names)?;
        Some(Self { text, kind, list: Some(List { statement: statement.to_owned(), names }) })
    }

    /// What the caveat is about.
    pub fn kind(&self) -> CaveatKind {
        self.kind
    }

    /// Whether two caveats differ only in their numbers. Many runs would otherwise repeat one caveat in many variants.
    pub(crate) fn is_like(&self, other: &Self) -> bool {
        let is_word = |char: &char| !char.is_ascii_digit();
        self.chars().filter(is_word).eq(other.chars().filter(is_word))
    }
}

impl Deref for Caveat {
    type Target = str;

    fn deref(&self) -> &str {
        &self.text
    }
}

impl fmt::Display for Caveat {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

impl Serialize for Caveat {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.text)
    }
}

/// The caveats of this kind, for those sentences that apply.
pub(crate) fn applicable(kind: CaveatKind, sentences: &[(bool, &str)]) -> Vec<Caveat> {
    let applicable = sentences.iter().filter(|(applies, _)| *applies);
    applicable.map(|(_, sentence)| Caveat::new(kind, *sentence)).collect()
}

/// A statement, followed by the first few of these names. `None` if there are none.
pub(crate) fn naming(statement: &str, names: &BTreeSet<String>) -> Option<String> {
    let first = names.iter().take(MAX_NAMED).cloned();
    let named = shortened(first.reduce(|all, name| all + "; " + &name)?);

    Some(match names.len().saturating_sub(MAX_NAMED) {
        0 => format!("{statement}: {named}"),
        more => format!("{statement}: {named}; and {more} more"),
    })
}
