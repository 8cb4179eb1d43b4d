//! What the numbers in a [`Space`](crate::Space) stand for.

use std::array::from_fn;
use std::hash::BuildHasher;
use std::sync::OnceLock;

use foldhash::quality::FixedState;

use crate::base::erased::Erased;
use crate::base::intern::Interner;
use crate::declare::erased::{AnyCell, AnyStep, AnyStimulus, OpList};
use crate::declare::linearizable::Monitor;
use crate::faults::crash_point::CrashPoints;
use crate::faults::network::MAX_NODES;
use crate::space::behaviour::Life;
use crate::space::messages::BITS;

/// Every distinct value so far. Equal values have equal numbers.
pub(crate) struct Values {
    pub(crate) cells: Cells,
    pub(crate) stimuli: Stimuli,
    pub(crate) histories: Interner<Observers>,
    deeds: boxcar::Vec<Deed>,
}

/// Everything that remembers the past.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) struct Observers {
    /// The cluster's [`History`](althing::observe::History).
    pub(crate) history: Erased,
    pub(crate) monitor: Monitor,
}

impl Observers {
    /// Combines the cells' hashes with the history and the monitor into one fingerprint.
    pub(crate) fn fingerprint(&self, cells: &[u64]) -> u64 {
        FixedState::default().hash_one((cells, self))
    }
}

/// What a node did in one step.
pub(crate) struct Deed {
    /// The node's cell before.
    pub(crate) before: u32,
    /// What happened to it. `None` is a start if the node was not running, and otherwise the moment between two steps.
    pub(crate) stimulus: Option<u32>,
    /// The node's cell afterwards.
    pub(crate) after: u32,
    /// The operations that were performed: all that the step asked for, or only the first ones if the
    /// node crashed.
    pub(crate) performed: OpList,
    /// The operations as an observer sees them, if that differs: each write appears when it reaches the
    /// disk.
    pub(crate) seen: Option<Box<OpList>>,
    /// `None` unless the node crashed.
    pub(crate) crashed: Option<Box<Crash>>,
    /// Where a crash can interrupt it.
    pub(crate) points: OnceLock<CrashPoints>,
}

/// The end of a deed in which the node crashed.
pub(crate) struct Crash {
    /// A cell with the machine that was lost.
    pub(crate) memory: u32,
    /// The operations of the restart.
    pub(crate) restart: OpList,
}

impl Deed {
    /// A deed without any effect.
    pub(crate) fn empty(before: u32, stimulus: Option<u32>) -> Self {
        Self {
            before,
            stimulus,
            after: before,
            performed: OpList::default(),
            seen: None,
            crashed: None,
            points: OnceLock::new(),
        }
    }
}

impl Values {
    pub(crate) fn new(nodes: usize) -> Self {
        Self {
            cells: Cells(Interner::new()),
            stimuli: Stimuli::new(nodes),
            histories: Interner::new(),
            deeds: boxcar::Vec::new(),
        }
    }

    pub(crate) fn nodes(&self) -> usize {
        self.stimuli.of_node.len()
    }

    /// A hash of how many values of each sort there are.
    pub(crate) fn census(&self) -> u64 {
        let stimuli: [_; MAX_NODES] = from_fn(|node| self.stimuli.of_node.get(node).map_or(0, Interner::len));
        FixedState::default().hash_one((self.cells.len(), self.histories.len(), self.deeds.count(), stimuli))
    }

    /// How many cells, histories and stimuli there are.
    pub(crate) fn size(&self) -> usize {
        self.cells.len()
            + self.histories.len()
            + self.stimuli.of_node.iter().map(Interner::len).sum::<usize>()
    }

    /// How many deeds there are.
    pub(crate) fn deeds(&self) -> usize {
        self.deeds.count()
    }

    pub(crate) fn deed(&self, number: u32) -> &Deed {
        &self.deeds[number as usize]
    }

    /// Stores a deed and returns its number.
    pub(crate) fn add(&self, deed: Deed) -> u32 {
        u32::try_from(self.deeds.push(deed)).expect("fewer than 2^32 deeds")
    }

    /// A deed up to its crash, as an observer sees it.
    pub(crate) fn step<'a>(&'a self, deed: &'a Deed) -> AnyStep<'a> {
        let before = self.cells.get(deed.before);
        AnyStep {
            node: before.node,
            cause: deed.stimulus.map(|stimulus| self.stimuli.get(stimulus)),
            before,
            disk: None,
            performed: deed.seen.as_deref().unwrap_or(&deed.performed).all(),
            after: self.cells.get(deed.crashed.as_deref().map_or(deed.after, |crash| crash.memory)),
            crashed: deed.crashed.is_some(),
        }
    }
}

/// The states of nodes, by number. A node's [`Life`] is kept next to its [`Cell`](crate::Cell), because only the checker needs it.
pub(crate) struct Cells(Interner<(AnyCell, Life)>);

impl Cells {
    pub(crate) fn intern(&self, cell: AnyCell, life: Life) -> u32 {
        self.0.intern((cell, life))
    }

    pub(crate) fn get(&self, number: u32) -> &AnyCell {
        &self.0.get(number).0
    }

    pub(crate) fn try_get(&self, number: u32) -> Option<&AnyCell> {
        self.0.try_get(number).map(|(cell, _)| cell)
    }

    pub(crate) fn life(&self, number: u32) -> Life {
        self.0.get(number).1
    }

    pub(crate) fn len(&self) -> usize {
        self.0.len()
    }
}

/// Everything that can happen to a node, by number. The nodes take turns, 64 numbers each, so that a
/// word of bits only has messages to one node.
pub(crate) struct Stimuli {
    /// For each node, what can happen to it, and which [copy](crate::space::copies) of a message that is.
    of_node: Vec<Interner<(AnyStimulus, u16)>>,
}

impl Stimuli {
    fn new(nodes: usize) -> Self {
        Self { of_node: (0..nodes).map(|_| Interner::new()).collect() }
    }

    /// The stimulus's number.
    ///
    /// # Panics
    /// If its node does not exist.
    pub(crate) fn intern(&self, stimulus: AnyStimulus) -> u32 {
        self.intern_copy(stimulus, 0)
    }

    /// The number of a copy of a message. Copy 0 is the message itself.
    pub(crate) fn intern_copy(&self, stimulus: AnyStimulus, nth: u16) -> u32 {
        let (node, nodes) = (stimulus.node.get(), self.of_node.len() as u32);
        let local = self.of_node[stimulus.node.index()].intern((stimulus, nth));
        (local / BITS * nodes + node) * BITS + local % BITS
    }

    /// The stimulus with this number.
    pub(crate) fn get(&self, number: u32) -> &AnyStimulus {
        &self.get_copy(number).0
    }

    /// The stimulus with this number, and which copy it is.
    pub(crate) fn get_copy(&self, number: u32) -> &(AnyStimulus, u16) {
        let (word, nodes) = (number / BITS, self.of_node.len() as u32);
        self.of_node[(word % nodes) as usize].get(word / nodes * BITS + number % BITS)
    }
}
