//! What a search has computed so far, to be used again.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use althing::node::NodeId;

use crate::base::intern::{Boxes, Interner, Memo, Numbers, Places, Row};
use crate::space::behaviour::{CalmCell, Crashes, Offers, Outcome, Sends};
use crate::space::initial::Beginning;
use crate::space::links::Slot;
use crate::space::messages::Answers;
use crate::space::round_trips::RoundTrip;
use crate::space::state::Nodes;

/// What follows from a cell alone.
#[derive(Default)]
pub(crate) struct OfCell {
    pub(crate) offers: OnceLock<Offers>,
    /// Its step without a stimulus, whose crashes are those between two steps or within a start.
    pub(crate) unprompted: OnceLock<Outcome>,
    /// What it can do once faults have ended.
    pub(crate) calm: OnceLock<CalmCell>,
    /// The cell one tick later.
    pub(crate) ticked: OnceLock<u32>,
    /// One entry for each word of 64 stimuli of its node. Most need only the first.
    first: Known,
    others: OnceLock<Box<Places<Known>>>,
}

impl OfCell {
    #[inline]
    pub(crate) fn known(&self, word: usize) -> &Known {
        if word == 0 { &self.first } else { self.others.get_or_init(Box::default).at(word - 1) }
    }

    /// What is known so far, each with its argument of [`Self::known`].
    pub(crate) fn words(&self) -> impl Iterator<Item = (usize, &Known)> {
        let others = self.others.get().into_iter().flat_map(|others| others.iter());
        std::iter::once((0, &self.first)).chain(others.map(|(word, known)| (word + 1, known)))
    }
}

/// What follows from a cell and one word of stimuli.
#[derive(Default)]
pub(crate) struct Known {
    /// The outcome of each stimulus.
    pub(crate) steps: Row,
    /// Whether nothing comes of a step: see [`Outcome::is_quiet`].
    pub(crate) quiet: Answers,
    /// Whether a step sends something and leaves the cell as it is.
    pub(crate) only_sends: Answers,
    /// Whether a step begins a [round trip](super::round_trips).
    pub(crate) returns: Answers,
    /// Whether a message is dead.
    pub(crate) dead: Answers,
    /// The messages that were declared dead but would still change something.
    pub(crate) undead: AtomicU64,
}

/// Whether the invariants hold in a combination of nodes. There are millions, so it takes only two bytes.
#[derive(Default)]
pub(crate) struct OfNodes {
    holds: AtomicBool,
    violates: AtomicBool,
}

impl OfNodes {
    pub(crate) fn is_judged(&self) -> bool {
        self.holds.load(Ordering::Relaxed) || self.violates.load(Ordering::Acquire)
    }
}

pub(crate) struct Tables {
    /// The cause instead, if a node panics at its first start.
    pub(crate) beginning: OnceLock<Result<Beginning, String>>,
    pub(crate) nodes: Interner<Nodes, OfNodes>,
    /// For the nodes that violate invariants, those as bits.
    violations: Memo<u32, u64>,
    pub(crate) cells: Boxes<OfCell>,
    /// For each history, the deeds that do not change it.
    pub(crate) histories: Boxes<Places<Answers>>,
    /// For each history, the deeds in which it can observe an optional crash point.
    pub(crate) has_observable: Boxes<Places<Answers>>,
    /// These points as bits, by history and deed.
    pub(crate) observable: Memo<(u32, u32), [u64; 4]>,
    /// Whether a crash was left out because no action can name it.
    pub(crate) has_unnamed_crash: AtomicBool,
    /// Whether a crash with an [outage](super::outages) has been computed.
    pub(crate) has_outage: AtomicBool,
    /// Whether a [stop](super::stops) has been computed.
    pub(crate) has_stop: AtomicBool,
    /// Whether an outage was left out, because the history would misread it.
    pub(crate) has_skipped_outage: AtomicBool,
    /// Whether equal messages have counted as one after faults had ended.
    pub(crate) has_merged_in_calm: AtomicBool,
    /// Whether a run could then go on for ever without a tick.
    pub(crate) is_restless: AtomicBool,
    /// Whether random timeouts have ended a cycle that misses a goal if all timers run equally long.
    pub(crate) has_broken_tie: AtomicBool,
    /// Whether a random run could not check its goals, because no node may be first.
    pub(crate) has_no_first: AtomicBool,
    /// The states from which no random schedule has reached a goal, each with that goal.
    pub(crate) hopeless: parking_lot::Mutex<rustc_hash::FxHashSet<Vec<u32>>>,
    /// The goals that random runs have evaluated after faults had ended, and whether each was ever false.
    pub(crate) sampled_goals: parking_lot::Mutex<std::collections::BTreeMap<&'static str, bool>>,
    /// The variant of the last fair run that has failed.
    pub(crate) failed_variant: std::sync::atomic::AtomicU8,
    /// The number of required crash points in a step that has too many, and their limit.
    pub(crate) excess_points: OnceLock<(usize, usize)>,
    /// For each stimulus, the budget that it spends.
    pub(crate) spends: Numbers,
    outcomes: boxcar::Vec<Outcome>,
    /// The history after a deed, where the deed changes it.
    pub(crate) observed: Memo<(u32, u32), u32>,
    /// The round trips that begin with a deed.
    pub(crate) round_trips: Boxes<OnceLock<Vec<RoundTrip>>>,
    /// The timers that a deed armed, as stimuli.
    pub(crate) armed: Boxes<OnceLock<Vec<u32>>>,
    /// The numbers of the [copies](super::copies) of messages, by the index of the copy.
    pub(crate) copies: Boxes<Numbers>,
    /// Whether any copy but the first has a number.
    pub(crate) has_copies: AtomicBool,
    /// With ordered links, what each stimulus stands for.
    pub(crate) slots: Places<OnceLock<Slot>, 32>,
    /// Whether a message was not added because enough equal ones were in flight.
    pub(crate) has_merged: AtomicBool,
    /// With ordered links, the messages of each deed.
    pub(crate) sends: Boxes<OnceLock<Sends>>,
    /// See [`Space::resets`](super::Space::resets).
    pub(crate) resets: OnceLock<Vec<(u32, (NodeId, NodeId))>>,
    /// For each deed, whether its messages have ever found a link full, and whether they have ever found room.
    pub(crate) room: Places<[AtomicBool; 2], 32>,
    /// Bit `i`: transition `i` was taken.
    covered: AtomicU64,
}

impl Tables {
    pub(crate) fn new() -> Self {
        Self {
            beginning: OnceLock::new(),
            nodes: Interner::new(),
            violations: Memo::new(),
            cells: Boxes::default(),
            histories: Boxes::default(),
            has_observable: Boxes::default(),
            observable: Memo::new(),
            has_unnamed_crash: AtomicBool::new(false),
            has_outage: AtomicBool::new(false),
            has_stop: AtomicBool::new(false),
            has_skipped_outage: AtomicBool::new(false),
            has_merged_in_calm: AtomicBool::new(false),
            is_restless: AtomicBool::new(false),
            has_broken_tie: AtomicBool::new(false),
            has_no_first: AtomicBool::new(false),
            hopeless: Default::default(),
            sampled_goals: Default::default(),
            failed_variant: Default::default(),
            excess_points: OnceLock::new(),
            spends: Numbers::default(),
            outcomes: boxcar::Vec::new(),
            observed: Memo::new(),
            round_trips: Boxes::default(),
            armed: Boxes::default(),
            copies: Boxes::default(),
            has_copies: AtomicBool::new(false),
            slots: Places::default(),
            has_merged: AtomicBool::new(false),
            sends: Boxes::default(),
            resets: OnceLock::new(),
            room: Places::default(),
            covered: AtomicU64::new(0),
        }
    }

    /// The invariants that these nodes violate, as bits. `judge` is called unless they are known.
    pub(crate) fn violated(&self, nodes: u32, judge: impl FnOnce() -> u64) -> u64 {
        let known = self.nodes.derived(nodes);
        if known.holds.load(Ordering::Relaxed) {
            return 0;
        }
        if known.violates.load(Ordering::Acquire) {
            return self.violations.answer(nodes, judge);
        }
        let violated = judge();
        if violated == 0 {
            known.holds.store(true, Ordering::Relaxed);
        } else {
            self.violations.answer(nodes, || violated);
            known.violates.store(true, Ordering::Release);
        }
        violated
    }

    #[inline]
    pub(crate) fn outcome(&self, number: u32) -> &Outcome {
        &self.outcomes[number as usize]
    }

    /// The outcomes of all steps so far that no crash interrupts.
    pub(crate) fn steps(&self) -> impl Iterator<Item = &Outcome> {
        self.outcomes.iter().map(|(_, outcome)| outcome)
    }

    /// The outcomes of all crashes so far. Each has its index among those of the same cell and stimulus.
    pub(crate) fn crashes(&self) -> impl Iterator<Item = (usize, &Outcome)> {
        let unprompted = self.cells.iter().filter_map(|(_, cell)| cell.unprompted.get());
        self.steps().chain(unprompted).filter_map(|step| step.crashes.get()).flat_map(Crashes::iter)
    }

    /// The outcomes of all steps and crashes so far.
    pub(crate) fn outcomes(&self) -> impl Iterator<Item = &Outcome> {
        self.steps().chain(self.crashes().map(|(_, crash)| crash))
    }

    /// Stores an outcome and returns its number.
    pub(crate) fn add_outcome(&self, outcome: Outcome) -> u32 {
        self.cover(&outcome);
        u32::try_from(self.outcomes.push(outcome)).expect("fewer than 2^32 outcomes")
    }

    /// Remembers which transitions this outcome took.
    pub(crate) fn cover(&self, outcome: &Outcome) {
        self.cover_all(outcome.transitions);
    }

    /// Remembers that these transitions were taken.
    pub(crate) fn cover_all(&self, transitions: u64) {
        self.covered.fetch_or(transitions, Ordering::Relaxed);
    }

    pub(crate) fn covered(&self) -> u64 {
        self.covered.load(Ordering::Relaxed)
    }
}
