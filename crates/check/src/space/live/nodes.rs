//! The interface between a live run and the machines.

use althing::node::{NodeId, NodeSet};

use super::Transit;
use crate::space::behaviour::{Life, Source};

/// The cells and the history of one run, as values that steps change in place. Only stimuli have numbers.
///
/// Sets of properties are bits. Any method panics if the user's code does.
pub(crate) trait LiveNodes: Send + Sync {
    /// Adds what can happen to a running node.
    fn offer(&self, node: NodeId, source: Source, stimuli: &mut Vec<u32>);
    /// Adds a node's armed timers, whether or not they may expire.
    fn armed(&self, node: NodeId, stimuli: &mut Vec<u32>);
    /// Whether the node may have an [overdue](Source::Overdue) timer, and whether it may have a [due](Source::Due)
    /// acknowledgement. That is much faster to tell than which.
    fn may_wait(&self, node: NodeId) -> (bool, bool);

    /// Runs a step on a copy of its node, and judges it by these invariants of steps and of nodes.
    fn try_step(&mut self, stimulus: u32, invariants: u64) -> Tried;
    /// Whether the step that was tried last does the same again.
    fn repeats(&self, stimulus: u32) -> bool;
    /// Whether the step that was tried last would leave the history as it is.
    fn history_ignores(&self, stimulus: u32) -> bool;
    /// Whether a message would leave its receiver as it is, with no effect but [notes](crate::Cluster::notes).
    fn ignores(&self, message: u32) -> bool;
    /// Adds the messages of the step that was tried last.
    fn sends(&self, messages: &mut Vec<u32>);
    /// Takes the step that was tried last, and returns its transition as a bit. If the step is `only_for_history`, it returns
    /// `None` unless the history has changed.
    fn commit(&mut self, stimulus: u32, only_for_history: bool) -> Option<u64>;
    /// Takes the step that was tried last, but does not show it to the history. Adds the timers that it has armed.
    fn commit_unobserved(&mut self, armed: &mut Vec<u32>);
    /// Lets a tick pass at these nodes. Returns those whose clocks have changed.
    fn tick(&mut self, nodes: NodeSet) -> NodeSet;

    /// Whether these invariants of states all hold, as they did when this was last called.
    fn hold(&mut self, invariants: u64, network: &Transit) -> bool;
    /// Those of these properties of states that are true, once the history has seen these deeds too.
    fn true_after(&self, deeds: &[u32], properties: u64, network: &Transit) -> u64;
    /// Whether these nodes satisfy the goal with this index.
    fn has_reached(&self, goal: usize, up: NodeSet) -> bool;
    /// Whether the cluster declares this message dead.
    fn is_dead(&self, message: u32) -> bool;

    /// The number of a node's cell in the space.
    fn number_cell(&self, node: NodeId, life: Life) -> u32;
    fn number_history(&self) -> u32;
    /// Replaces the cell of a node by the one with this number.
    fn load_cell(&mut self, cell: u32);
    fn load_history(&mut self, history: u32);
    /// Shows a deed with a crash or a restart to the history. Returns whether it has changed, if `compares` is set.
    fn observe(&mut self, deed: u32, compares: bool) -> bool;
    /// A hash of all cells and the history.
    fn fingerprint(&self) -> u64;
}

/// What a step would do.
#[derive(Clone, Copy)]
pub(crate) struct Tried {
    pub(crate) changes_cell: bool,
    /// See [`Outcome::is_quiet`](crate::space::behaviour::Outcome::is_quiet).
    pub(crate) is_quiet: bool,
    /// Whether it violates `Contract` or an invariant.
    pub(crate) is_wrong: bool,
    /// How many of its operations can outlast a crash.
    pub(crate) traces: usize,
    pub(crate) life: Life,
}
