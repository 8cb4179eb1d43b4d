//! What the numbers in a [`Space`](crate::Space) stand for.

use std::array::from_fn;
use std::hash::BuildHasher;

use althing::machine::Machine;
use althing::observe::{Cause, History, Step};
use althing::outbox::Op;
use foldhash::quality::FixedState;

use crate::cell::{Cell, Stimulus};
use crate::intern::Interner;
use crate::linearizable::Monitor;
use crate::settings::MAX_NODES;
use crate::space::messages::BITS;

/// Every distinct value so far. Equal values have equal numbers.
pub(crate) struct Values<M: Machine, H> {
    pub(crate) cells: Interner<Cell<M>>,
    pub(crate) stimuli: Stimuli<M>,
    pub(crate) histories: Interner<(H, Monitor)>,
    deeds: boxcar::Vec<Deed<M>>,
}

/// What a node did in one step.
pub(crate) struct Deed<M: Machine> {
    /// The node's cell before.
    pub(crate) before: u32,
    /// What happened to it; `None` is a restart.
    pub(crate) stimulus: Option<u32>,
    /// The node's cell afterwards.
    pub(crate) after: u32,
    /// The operations that were performed: all that the step asked for, or only the first ones if the
    /// node crashed.
    pub(crate) performed: Vec<Op<M>>,
    /// The operations as an observer sees them, if that differs: each write appears when it reaches the
    /// disk.
    pub(crate) seen: Option<Vec<Op<M>>>,
    /// If the node crashed, the machine that was lost, and the operations of the restart.
    pub(crate) crashed: Option<(M, Vec<Op<M>>)>,
}

impl<M: Machine, H: History<M>> Values<M, H> {
    pub(crate) fn new(nodes: usize) -> Self {
        Self {
            cells: Interner::new(),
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

    /// How many deeds there are.
    pub(crate) fn deeds(&self) -> usize {
        self.deeds.count()
    }

    pub(crate) fn deed(&self, number: u32) -> &Deed<M> {
        &self.deeds[number as usize]
    }

    /// Stores a deed and returns its number.
    pub(crate) fn add(&self, deed: Deed<M>) -> u32 {
        u32::try_from(self.deeds.push(deed)).expect("fewer than 2^32 deeds")
    }

    /// Shows a deed to an observer: the step, and the restart if the node crashed.
    pub(crate) fn each_step(&self, deed: &Deed<M>, mut see: impl FnMut(&Step<'_, M>)) {
        let (before, after) = (self.cells.get(deed.before), self.cells.get(deed.after));
        let step = Step {
            node: before.node,
            cause: Cause::Restart,
            before: &before.machine,
            disk: &before.disk,
            performed: deed.seen.as_ref().unwrap_or(&deed.performed),
            after: deed.crashed.as_ref().map_or(&after.machine, |(memory, _)| memory),
            crashed: deed.crashed.is_some(),
        };
        if let Some(stimulus) = deed.stimulus {
            see(&Step { cause: Cause::Event(&self.stimuli.get(stimulus).event), ..step });
        }
        if let Some((memory, restart)) = &deed.crashed {
            let (before, disk, performed) = (memory, step.disk_after(), restart);
            see(&Step { before, disk: &disk, performed, after: &after.machine, crashed: false, ..step });
        }
    }
}

/// Everything that can happen to a node, by number. The nodes take turns, 64 numbers each, so that a
/// word of bits only has messages to one node.
pub(crate) struct Stimuli<M: Machine> {
    /// For each node, what can happen to it, and which [copy](crate::space::copies) of a message that is.
    of_node: Vec<Interner<(Stimulus<M>, u8)>>,
}

impl<M: Machine> Stimuli<M> {
    fn new(nodes: usize) -> Self {
        Self { of_node: (0..nodes).map(|_| Interner::new()).collect() }
    }

    /// The stimulus's number.
    ///
    /// # Panics
    /// If its node does not exist.
    pub(crate) fn intern(&self, stimulus: Stimulus<M>) -> u32 {
        self.intern_copy(stimulus, 0)
    }

    /// The number of a copy of a message. Copy 0 is the message itself.
    pub(crate) fn intern_copy(&self, stimulus: Stimulus<M>, nth: u8) -> u32 {
        let (node, nodes) = (stimulus.node.get(), self.of_node.len() as u32);
        let local = self.of_node[stimulus.node.index()].intern((stimulus, nth));
        (local / BITS * nodes + node) * BITS + local % BITS
    }

    /// The stimulus with this number.
    pub(crate) fn get(&self, number: u32) -> &Stimulus<M> {
        &self.get_copy(number).0
    }

    /// The stimulus with this number, and which copy it is.
    pub(crate) fn get_copy(&self, number: u32) -> &(Stimulus<M>, u8) {
        let (word, nodes) = (number / BITS, self.of_node.len() as u32);
        self.of_node[(word % nodes) as usize].get(word / nodes * BITS + number % BITS)
    }
}
