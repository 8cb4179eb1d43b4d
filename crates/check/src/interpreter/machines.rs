//! The type-erased interface between the interpreter and a cluster's machines.

use std::fmt::Debug;
use std::sync::Arc;

use althing::node::{NodeId, NodeSet};

use crate::base::erased::Erased;
use crate::base::signature::Signature;
use crate::declare::erased::{AnyCell, AnyDisk, AnyStep, AnyStimulus, OpList, Ops};
use crate::declare::linearizable::Monitor;
use crate::faults::crash_point::OpKind;
use crate::faults::time::Window;
use crate::interpreter::Interpreter;
use crate::space::behaviour::{Life, Source};
use crate::space::caveat::Caveat;
use crate::space::live::LiveNodes;
use crate::space::messages::Messages;
use crate::space::state::Nodes;
use crate::trace::{Effect, Event};

/// A node after a step or a start, and the operations of that step or start.
pub(crate) type Ran = (AnyCell, OpList);

/// A callback that receives stimuli before they are interned.
pub(crate) type Sink<'a> = &'a mut dyn FnMut(AnyStimulus);

/// The calls into the machines, their [host](crate::host::Host) and the user's functions. Any of them panics if the user's code does.
///
/// [`typed`](super::typed) implements this once for each type of machine, so decisions belong in the interpreter.
pub(crate) trait Machines: Send + Sync {
    /// Starts a node with an empty disk, as [`Host::start`](crate::host::Host::start) does. With `ignores_digests`, a
    /// [foreign](crate::foreign) node is identified by its past.
    fn first_start(&self, node: NodeId, ignores_digests: bool) -> Ran;
    /// Starts a node from this cell's disk, as [`Host::start`](crate::host::Host::start) does.
    fn restart(&self, cell: &AnyCell) -> Ran;
    /// Starts a node from this cell's disk, and returns the operations that it asks for, without performing them.
    fn boot(&self, cell: &AnyCell) -> Ran;
    /// A cell without timers. It has the machine of `memory`, and the disk of `disk` or else an empty one.
    fn stopped(&self, memory: &AnyCell, disk: Option<&AnyCell>) -> AnyCell;
    /// If this event acknowledges some writes behind, moves them to the disk and returns them.
    fn acknowledge(&self, cell: &mut AnyCell, event: &AnyStimulus) -> OpList;
    /// Whether a faulty host hides this event from the machine.
    fn hides(&self, cell: &AnyCell, event: &AnyStimulus) -> bool;
    /// Lets the machine handle an event, without performing the operations.
    fn step(&self, cell: &mut AnyCell, event: &AnyStimulus) -> OpList;
    /// Performs a step's operations. `durable` are the writes that its event has acknowledged. Returns the writes and the
    /// operations as an observer sees them, if that differs from `ops`.
    fn perform(&self, cell: &mut AnyCell, durable: Ops<'_>, ops: Ops<'_>) -> Option<OpList>;
    /// Like `perform`, but then a crash moves the next `kept` writes behind to the disk. Returns what an observer has seen.
    fn perform_until_crash(&self, cell: &mut AnyCell, durable: Ops<'_>, ops: Ops<'_>, kept: usize) -> OpList;
    fn tick(&self, cell: &mut AnyCell);
    /// Clones these nodes for a live run.
    fn live(self: Arc<Self>, interpreter: Arc<Interpreter>, nodes: &Nodes) -> Box<dyn LiveNodes>;

    fn parts<'a>(&self, cell: &'a AnyCell) -> CellParts<'a>;
    /// Whether two cells are equal, except that more timers may expire late in the second.
    fn recurs(&self, earlier: &AnyCell, later: AnyCell) -> bool;
    fn can_crash(&self, cell: &AnyCell) -> bool;
    fn has_disk(&self, cell: &AnyCell) -> bool;
    /// [`Life::Up`], or the first bound that a cell has exceeded with these operations.
    fn life_after(&self, cell: &AnyCell, ops: Ops<'_>) -> Life;
    /// The armed timers of a cell, in order.
    fn armed(&self, cell: &AnyCell, add: Sink<'_>);
    /// What can happen to a cell from this source.
    fn offer(&self, cell: &AnyCell, source: Source, add: Sink<'_>);
    fn describe(&self, cell: &AnyCell) -> String;

    fn kinds(&self, ops: Ops<'_>) -> Vec<OpKind>;
    fn are_equal(&self, ops: Ops<'_>, others: Ops<'_>) -> bool;
    /// Whether all these operations are outputs that count as notes.
    fn are_notes(&self, ops: Ops<'_>) -> bool;
    /// The messages among these operations of a node, as stimuli of their receivers.
    fn sent(&self, from: NodeId, ops: Ops<'_>, add: Sink<'_>);
    /// The timers that these operations arm, and those that they disarm if `with_disarmed` is set.
    fn timers_in(&self, node: NodeId, ops: Ops<'_>, with_disarmed: bool, add: Sink<'_>);
    /// The first message that this node sends to itself, or to a node that does not exist, in words.
    fn misdirected(&self, node: NodeId, ops: Ops<'_>) -> Option<String>;
    /// What is wrong with these operations, or with the node after them.
    fn broken_contract(&self, after: &AnyCell, ops: Ops<'_>) -> Option<String>;

    /// The declared input with this index, for this node.
    fn input(&self, index: usize, node: NodeId) -> AnyStimulus;
    /// The input that `node` gets when its connection to `peer` breaks. `None` unless the cluster declares `breaks`.
    fn reset(&self, node: NodeId, peer: NodeId) -> Option<AnyStimulus>;
    /// The message, timer or input itself.
    fn contents<'a>(&self, event: &'a AnyStimulus) -> &'a dyn Debug;
    /// `None` unless this is a timer in a cluster with time.
    fn window(&self, timer: &AnyStimulus) -> Option<Window>;
    fn signature(&self, event: &AnyStimulus) -> Signature;
    /// The budget that an event spends. The named budgets come after this many numbered ones.
    fn spends(&self, event: &AnyStimulus, numbered: usize) -> Option<usize>;
    /// Whether this is a message that the cluster declares dead.
    fn is_dead(&self, message: &AnyStimulus, receiver: &AnyCell) -> bool;
    /// Whether two messages, or two inputs, have the same enum variant. False for any other pair.
    fn have_same_variant(&self, a: &AnyStimulus, b: &AnyStimulus) -> bool;

    fn empty_history(&self) -> Erased;
    fn observe(&self, history: &mut Erased, step: &AnyStep<'_>);
    /// Shows a step to the monitor of linearizability. `note` receives its caveats.
    fn observe_calls(&self, monitor: &mut Monitor, step: &AnyStep<'_>, note: &dyn Fn(Caveat));
    fn disk_after(&self, step: &AnyStep<'_>) -> Box<AnyDisk>;
    /// The name of the transition that a step takes.
    fn transitions(&self, step: &AnyStep<'_>, bit: &dyn Fn(&str) -> u64) -> u64;
    /// Whether a property of steps is true.
    fn holds_of_step(&self, property: usize, step: &AnyStep<'_>) -> bool;
    /// Whether a property of single nodes is true.
    fn holds_of_node(&self, property: usize, cell: &AnyCell) -> bool;
    /// Whether a property of states is true.
    fn holds_of_state(
        &self,
        interpreter: &Interpreter,
        property: usize,
        nodes: &Nodes,
        network: &Messages,
    ) -> bool;

    /// Whether an invariant of `always` is true without the nodes that have stopped.
    fn holds_of_running(&self, interpreter: &Interpreter, property: usize, nodes: &Nodes) -> bool;

    /// Asks a question about the machines that run.
    fn ask(&self, interpreter: &Interpreter, cells: &[u32], up: NodeSet, question: Question) -> bool;
    /// See [`Liveness::expires`](crate::Liveness::expires).
    fn expires(&self, timer: &AnyStimulus, is_first: bool) -> u8;
    /// See [`Liveness::within`](crate::Liveness::within).
    fn is_within(&self, cell: &AnyCell) -> bool;

    fn write_event(&self, event: &AnyStimulus) -> Event;
    fn write_effects(&self, ops: Ops<'_>) -> Vec<Effect>;
    /// # Errors
    /// Why this machine cannot have written the event.
    fn read_event(&self, node: NodeId, event: &Event) -> Result<AnyStimulus, String>;
    /// Reads an effect, and writes it as this machine would.
    ///
    /// # Errors
    /// Why this machine cannot have written the effect.
    fn rewrite_effect(&self, effect: &Effect) -> Result<Effect, String>;
}

/// The fields of a [`Cell`](crate::Cell), as far as they can be read without its type.
pub(crate) struct CellParts<'a> {
    pub(crate) machine: &'a dyn Debug,
    pub(crate) disk: &'a dyn Debug,
    pub(crate) behind: &'a dyn Debug,
    pub(crate) behind_count: usize,
    pub(crate) synced: usize,
    pub(crate) clocks: &'a [u16],
}

impl CellParts<'_> {
    /// How many of the writes behind are not on the disk yet.
    pub(crate) fn unsynced(&self) -> usize {
        self.behind_count - self.synced
    }
}

/// A question about all machines that run.
#[derive(Clone, Copy)]
pub(crate) enum Question {
    /// See [`Liveness::may_be_first`](crate::Liveness::may_be_first).
    MayBeFirst(NodeId),
    /// Whether they have reached the liveness goal with this index.
    HasReached(usize),
    /// Whether they have reached the goal of the `recoverable` property with this index.
    HasRecovered(usize),
}
