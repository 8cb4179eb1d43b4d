//! The interface between the search and the machines.

use std::sync::{Arc, OnceLock};

use althing::node::{NodeId, NodeSet};
use althing::relabel::Renaming;

use crate::base::signature::Signature;
use crate::faults::crash_point::CrashPoints;
use crate::faults::time::Window;
use crate::space::caveat::Caveat;
use crate::space::live::LiveNodes;
use crate::space::messages::{Messages, numbers};
use crate::space::state::Nodes;
use crate::trace::{Effect, Event, Line};

/// What the nodes of a cluster do, with numbers for all values.
///
/// A [`Space`](super::Space) asks each question once and keeps the answer. So dynamic calls are cheap
/// enough, and the code that runs millions of times is compiled once for all machines.
///
/// A *cell* is a node with its disk and timers. A *stimulus* is an event and the node that it happens
/// to. A *deed* is what a node did in one step, for observers and traces.
pub(crate) trait Behaviour: Send + Sync {
    /// The same cluster with nothing computed yet.
    fn anew(&self) -> Arc<dyn Behaviour>;
    /// The same, but foreign nodes are identified by their pasts.
    fn without_digests(&self) -> Arc<dyn Behaviour>;
    /// Copies of these nodes, which take their steps in place.
    fn live(self: Arc<Self>, nodes: &Nodes) -> Box<dyn LiveNodes>;
    /// Changes whenever a value gets a number. A search must make such calls through [`Space::ask`](super::Space::ask).
    fn census(&self) -> u64;

    /// From now on, the first steps are repeated many times, to find those that don't always do the same.
    fn be_thorough(&self);
    /// What properties or the history could not be shown so far.
    fn caveats(&self) -> Vec<Caveat>;
    /// Adds a caveat of a random run, or of a search that is being resumed.
    fn add_caveat(&self, caveat: Caveat);

    /// The first start of all nodes.
    ///
    /// # Errors
    /// The cause, if a node panics.
    fn start(&self) -> Result<Started, String>;
    /// The stimuli that come before the initial state, each followed by all messages that it leads to.
    fn prologue(&self) -> Vec<u32>;
    /// The stimuli that come next, before anything else can happen.
    fn first(&self) -> Vec<u32>;
    /// A cell that has just had its first start, as it was before that.
    fn unstarted(&self, cell: u32) -> u32;
    /// The inputs that the application may give.
    fn inputs(&self) -> Vec<Event>;
    /// The step of a cell after a stimulus. Without one, a node that is not running starts, and any other does nothing.
    fn step(&self, cell: u32, stimulus: Option<u32>) -> Outcome;
    /// Where a crash can interrupt that step.
    fn crash_points(&self, deed: u32) -> &CrashPoints;
    /// The indices of the optional points that make a difference with this history. `after` is the history after the deed.
    fn observable_points(&self, history: u32, deed: u32, after: u32) -> Vec<usize>;
    /// The outcome of a crash at the point with this index.
    fn crash(&self, deed: u32, point: usize, restart: Restart) -> Outcome;
    /// Whether two cells are equal, except that more timers may expire late in the second.
    fn recurs(&self, earlier: u32, later: u32) -> bool;
    fn life(&self, cell: u32) -> Life;
    /// The armed timers of a cell, as stimuli.
    fn timers_of(&self, cell: u32) -> Vec<u32>;
    /// Whether some writes of the cell are not durable yet.
    fn has_writes_behind(&self, cell: u32) -> bool;
    /// Whether the cell has an armed timer whose deadline is zero ticks.
    fn has_instant_timer(&self, cell: u32) -> bool;
    /// What can happen to a cell besides messages.
    fn offers(&self, cell: u32) -> Offers;
    /// The cell one tick later.
    fn tick(&self, cell: u32) -> u32;
    /// What the observer remembers after a deed.
    fn observe(&self, history: u32, deed: u32) -> u32;

    /// The number of interned cells, and of interned histories.
    fn counts(&self) -> (usize, usize);
    /// The number of cells, histories and stimuli together.
    fn size(&self) -> usize;
    /// The node that a cell belongs to. `None` while another thread is still interning the cell.
    fn owner(&self, cell: u32) -> Option<NodeId>;
    /// The number of a [copy](super::copies) of a message. Copy 0 is the message itself.
    fn copy(&self, message: u32, nth: u16) -> u32;
    /// Which copy of its message this is.
    fn nth(&self, copy: u32) -> u16;
    /// The inputs that tell a node of a broken connection, each with the peer.
    ///
    /// # Panics
    /// If such an input also means something else.
    fn resets(&self) -> Vec<(u32, NodeId)>;
    /// The messages of a deed, in order.
    fn sends(&self, deed: u32) -> Sends;
    /// The sender of a message. `None` if the stimulus is not a message.
    fn sender(&self, stimulus: u32) -> Option<NodeId>;
    /// Whether the stimulus is a timer that expires.
    fn is_timer(&self, stimulus: u32) -> bool;
    /// Whether the stimulus is a timer whose window has a deadline.
    fn has_deadline(&self, stimulus: u32) -> bool;
    /// Hashes of a stimulus that don't depend on its number.
    fn signature(&self, stimulus: u32) -> Signature;
    /// The budget that a stimulus spends.
    fn spends(&self, stimulus: u32) -> Option<usize>;
    /// Whether a message can no longer change its receiver.
    fn is_dead(&self, message: u32, cell: u32) -> bool;

    /// Whether a property of states is true. It panics if the property does.
    fn is_true(&self, property: usize, nodes: &Nodes, network: &Messages) -> bool;
    /// Why an invariant of states is false, if there is more to say than that.
    fn why_false(&self, property: usize, nodes: &Nodes) -> Option<String>;
    /// Why a property would show little if all states were like this one. `None` if this state puts it to the test.
    fn triviality(&self, property: usize, nodes: &Nodes) -> Option<&'static str>;
    /// Whether a witness has looked at the network so far.
    fn has_read_network(&self, property: usize) -> bool;

    /// The cell after its nodes were renamed.
    fn rename_cell(&self, cell: u32, renaming: &Renaming) -> u32;
    fn rename_stimulus(&self, stimulus: u32, renaming: &Renaming) -> u32;
    fn rename_history(&self, history: u32, renaming: &Renaming) -> u32;

    /// What a cell can do once faults have ended.
    fn calm(&self, cell: u32) -> CalmCell;
    /// The timers that a deed armed, as stimuli.
    fn armed(&self, deed: u32) -> Vec<u32>;
    /// The window of a timer, if the cluster has windows.
    fn window(&self, timer: u32) -> Option<Window>;
    /// How many ticks [`Liveness::expires`](crate::Liveness::expires) gives a timer if its node is first, and if it is not.
    fn expires(&self, timer: u32) -> [u8; 2];
    /// Whether a node may be the first whose timers expire, once faults have ended.
    fn may_be_first(&self, cells: &[u32], up: NodeSet, node: NodeId) -> bool;
    /// Whether the nodes have reached a goal.
    fn has_reached(&self, goal: usize, cells: &[u32], up: NodeSet) -> bool;

    /// Whether two stimuli are of the same kind, for the same node. Messages may differ in their
    /// contents, and so may inputs if `if_input` is set.
    fn is_alike(&self, a: u32, b: u32, if_input: bool) -> bool;

    /// The machine of a cell, in words.
    fn describe(&self, cell: u32) -> String;
    /// The name with which the `Debug` output of a cell's machine begins.
    fn type_name(&self, cell: u32) -> Option<String>;
    /// The machine of a cell with its disk and timers, in words.
    fn describe_fully(&self, cell: u32) -> String;
    /// The `Debug` output of a cell.
    fn debug(&self, cell: u32) -> String;
    /// What the user's history remembers, in words.
    fn describe_history(&self, history: u32) -> String;
    /// Describes the user's history and the calls that the linearizability monitor has recorded.
    fn describe_observers(&self, history: u32) -> String;
    /// The event of a stimulus, for a trace.
    fn event(&self, stimulus: u32) -> Event;
    /// The operations of a deed, for a trace.
    fn effects(&self, deed: u32) -> Vec<Effect>;
    /// The operations of the restart that ends a deed.
    fn restart_effects(&self, deed: u32) -> Vec<Effect>;
    /// The names and windows of the timers in a deed. Empty in a cluster without time.
    fn windows(&self, deed: u32) -> Vec<(String, Window)>;
    /// The stimulus for an event in a trace. `None` if the machine has no such event.
    fn stimulus(&self, node: NodeId, event: &Event) -> Option<u32>;
    /// Converts a line that was read from a file to what this machine would have written.
    ///
    /// # Errors
    /// What is wrong with the line, if this machine cannot have written it.
    fn read(&self, line: Line) -> Result<Line, String>;
}

/// Whether a node runs.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum Life {
    /// It waits for its first start, in the [opening](super::opening). Its machine is the one that this start will return.
    Unstarted,
    Up,
    /// It has crashed, and another crash is about to interrupt its restart. Its machine is the one that was lost.
    Down,
    /// It is in an [outage](super::outages). Its machine is the one that was lost.
    Offline,
    /// It has [stopped](super::stops) for good. Its machine is the one that was lost.
    Stopped {
        /// Whether that has interrupted a step or a start, so that the machine is ahead of its effects.
        within_step: bool,
    },
    /// Its last step has exceeded the bound with this index, which ends the run.
    Beyond(u32),
}

impl Life {
    pub(crate) fn is_running(self) -> bool {
        matches!(self, Self::Up | Self::Beyond(_))
    }

    pub(crate) fn is_stopped(self) -> bool {
        matches!(self, Self::Stopped { .. })
    }
}

/// When a node restarts after a crash.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Restart {
    /// In the same action.
    AtOnce,
    /// In the next action, which another crash interrupts.
    Interrupted,
    /// In any later action.
    AfterOutage,
    /// The node [stops](super::stops).
    Never,
}

impl Restart {
    /// In the order in which actions number their crashes.
    pub(crate) const ALL: [Self; 4] = [Self::AtOnce, Self::Interrupted, Self::AfterOutage, Self::Never];
}

/// What a step of a node does. The rest of the cluster does not matter to it.
pub(crate) struct Outcome {
    /// The node.
    pub(crate) node: NodeId,
    /// The node's cell before.
    pub(crate) before: u32,
    /// What happened to it; `None` is a restart.
    pub(crate) stimulus: Option<u32>,
    /// The node's cell afterwards.
    pub(crate) after: u32,
    /// Whether nothing comes of the step: the cell has not changed, and nothing was sent, written or
    /// output, except notes. After [`Self::asked`], it also violates nothing.
    pub(crate) is_quiet: bool,
    /// Whether it ends with a restart that has several lasting effects, so that a crash between them may matter.
    pub(crate) has_long_restart: bool,
    /// Whether it ends with a restart whose moment matters, so that it must also come after an [outage](super::outages).
    pub(crate) needs_outage: bool,
    /// The messages that were sent, as stimuli for their receivers.
    pub(crate) sends: Messages,
    /// The duplicates among the sent messages, which `sends` cannot hold because it is a set.
    pub(crate) repeats: Box<[u32]>,
    /// The invariants of single steps that it violates.
    pub(crate) causes: Causes,
    /// Bit `i`: transition `i` was taken.
    pub(crate) transitions: u64,
    /// The number of the deed, which has the operations.
    pub(crate) deed: u32,
    /// The outcomes if the node crashes before it has performed all operations. They are computed when they are needed:
    /// see `Space::crashes`.
    pub(crate) crashes: OnceLock<Crashes>,
}

/// The crashes in one step. Actions number them: first the required points, then the optional ones, and then all of them
/// again for each other kind of [`Restart`].
#[derive(Default)]
pub(crate) struct Crashes {
    /// Those at the required points, with a restart at once. Empty if the node cannot restart.
    pub(crate) required: Box<[Outcome]>,
    /// The others, which are computed only if a run takes them.
    pub(crate) further: Box<[OnceLock<Box<Outcome>>]>,
    /// The number of required and optional points.
    pub(crate) points: usize,
    pub(crate) required_points: usize,
    /// See [`CrashPoints`].
    pub(crate) can_restart: bool,
    pub(crate) can_stop: bool,
}

impl Crashes {
    /// Those that have been computed, with their numbers.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (usize, &Outcome)> {
        let further = (self.required.len()..).zip(&self.further);
        self.required
            .iter()
            .enumerate()
            .chain(further.filter_map(|(number, it)| Some((number, &**it.get()?))))
    }
}

impl Outcome {
    /// The same, but only for the properties in `asked`, as bits.
    pub(crate) fn asked(mut self, asked: u64) -> Self {
        self.causes.violated &= asked;
        self.is_quiet &= self.causes.violated == 0;
        self
    }
}

/// The messages that a node has sent, as stimuli, in order.
pub(crate) struct Sends {
    /// Those of the step.
    pub(crate) before_crash: Vec<u32>,
    /// `None` unless the node has crashed.
    pub(crate) at_restart: Option<Vec<u32>>,
}

/// Invariants of single steps that are violated, and why.
#[derive(Default)]
pub(crate) struct Causes {
    /// Bit `i`: property `i` is violated.
    pub(crate) violated: u64,
    /// Whether a step has panicked or is not deterministic, so that its successor is unknown.
    pub(crate) has_no_outcome: bool,
    /// The index of a property, and the cause if there is more to say than that it is false.
    texts: Box<[(usize, String)]>,
}

impl Causes {
    /// Notes a violation. The first cause for each property is kept.
    pub(crate) fn add(&mut self, property: usize, cause: Option<String>) {
        self.violated |= 1 << property;
        if let Some(cause) = cause.filter(|_| self.of(property).is_none()) {
            self.texts = self.texts.iter().cloned().chain([(property, cause)]).collect();
        }
    }

    /// Notes a violation unless the property is true.
    pub(crate) fn judge(&mut self, property: usize, verdict: Result<bool, String>) {
        if verdict != Ok(true) {
            self.add(property, verdict.err().map(|panic| format!("the property {panic}")));
        }
    }

    /// Adds the violations of a step that no trace shows, and says when it happened.
    pub(crate) fn add_all(&mut self, others: &Self, when: impl Fn() -> String) {
        self.has_no_outcome |= others.has_no_outcome;
        for property in numbers(0, others.violated).map(|bit| bit as usize) {
            let cause = others.of(property).unwrap_or("the property is false");
            self.add(property, Some(format!("{cause}\n{}", when())));
        }
    }

    pub(crate) fn of(&self, property: usize) -> Option<&str> {
        self.texts.iter().find(|(index, _)| *index == property).map(|(_, cause)| cause.as_str())
    }
}

/// The first start of all nodes.
#[derive(Default)]
pub(crate) struct Started {
    pub(crate) nodes: Nodes,
    /// The messages that were sent, as stimuli.
    pub(crate) sends: Vec<u32>,
    pub(crate) causes: Causes,
}

/// Where the stimuli in [`Offers`] come from.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Source {
    Timer,
    /// Those of `Timer` whose windows have just opened.
    EarlyTimer,
    Input,
    Choice,
    Due,
    Late,
    Overdue,
}

/// What can happen to a cell besides messages, as stimuli.
#[derive(Default)]
pub(crate) struct Offers {
    /// The timers and inputs that the environment allows.
    pub(crate) events: Vec<u32>,
    /// The options of a pending random choice.
    pub(crate) choices: Vec<u32>,
    /// The next acknowledgement of a write.
    pub(crate) due: Option<u32>,
    /// The timers that were stopped and may expire late.
    pub(crate) late: Vec<u32>,
    /// The timers that must expire before anything else happens.
    pub(crate) overdue: Vec<u32>,
}

/// What a cell can do once faults have ended.
pub(crate) struct CalmCell {
    /// Its armed timers, in order.
    pub(crate) timers: Vec<CalmTimer>,
    /// Whether runs that reach this cell are followed further.
    pub(crate) is_within: bool,
}

/// An armed timer, once faults have ended.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct CalmTimer {
    pub(crate) stimulus: u32,
    /// How many ticks it runs at least if its node is first, and if it is not. A deadline can come earlier.
    pub(crate) ticks: [u8; 2],
    /// The clock of its window, or 0 if it has none.
    pub(crate) clock: u16,
    /// Whether its window allows it to expire now.
    pub(crate) is_open: bool,
    /// Whether it expires in the first tick in which it may.
    pub(crate) is_punctual: bool,
}
