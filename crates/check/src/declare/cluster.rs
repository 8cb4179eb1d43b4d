//! Declares a cluster: its nodes, what can go wrong, and what must hold.

use std::any::TypeId;

use althing::machine::{Event, Machine, WriteOf};
use althing::node::{NodeId, NodeSet};
use althing::observe::{History, Step};
use althing::relabel::Relabel;

use crate::base::claim::NO_DEADLOCK;
use crate::declare::erased::{AnyStimulus, Renamer};
use crate::declare::goal::Liveness;
use crate::declare::options::Options;
use crate::declare::property::{Condition, Scene, View};
use crate::declare::recover::Recovery;
use crate::declare::typed::Typed;
use crate::faults::cell::{Cell, Codecs, Symmetric, Tamper, Traceable};
use crate::faults::network::{Faults, Network};
use crate::faults::time::Window;

/// A cluster to check: its nodes, what may happen to them, and what must hold. All nodes run the same machine; for
/// several types of node, combine them with [`roles`](althing::roles).
///
/// Start with [`Cluster::new`], add what you need, and end with [`Cluster::verify`]:
///
/// ```no_run
/// # use althing::{NodeId, NodeSet, raft::election::{Config, Election}};
/// # use althing_check::{Cluster, Limits};
/// # let configs = [0, 1, 2].map(|i| Config::new(NodeId::new(i).unwrap(), NodeSet::first(3)).unwrap());
/// let report = Cluster::<Election>::new(configs)
///     .crashes(1)
///     .environment(|node, _| node.term().get() < 1) // Leaders of different terms can overlap.
///     .always("OneLeader", |view| view.nodes().filter(|(_, node)| node.is_leader()).count() <= 1)
///     .verify(&Limits::default());
/// ```
///
/// # What can happen
///
/// In each state, the checker tries everything that can happen next:
///
/// - Any armed timer expires, or the application gives any of the [inputs](Cluster::inputs). The
///   [environment](Cluster::environment) and [budgets](Cluster::budgets) limit both.
/// - Any message in the [network](Network) arrives.
/// - A node [crashes](Cluster::crashes) and restarts from its disk. A crash can also interrupt a step or a start.
/// - A node that [may stay down](Cluster::may_stay_down) crashes, and never restarts.
/// - With [`Network::InFlight`], a message is lost or duplicated, or the network is cut in two, as
///   often as [`Faults`] allows. With the default network all of this happens anyway.
/// - In a cluster with [time](Cluster::timed), a tick passes.
///
/// Only [`new`](Self::new) is required. Everything else has a default:
///
/// | to | use |
/// |---|---|
/// | say what can happen | [`inputs`](Self::inputs), [`choices`](Self::choices), [`prologue`](Self::prologue), [`first`](Self::first), [`timed`](Self::timed) |
/// | say what can go wrong | [`crashes`](Self::crashes), [`can_crash`](Self::can_crash), [`may_stay_down`](Self::may_stay_down), [`network`](Self::network), [`ordered_links`](Self::ordered_links), [`breaks`](Self::breaks), [`faults`](Self::faults), [`copies`](Self::copies), [`repeat_prologue`](Self::repeat_prologue) |
/// | say what must hold | [`always`](Self::always), [`each_node`](Self::each_node), [`each_step`](Self::each_step), [`sometimes`](Self::sometimes), [`linearizable`](Self::linearizable), [`deadlock_free`](Self::deadlock_free), [`recoverable`](Self::recoverable), [`eventually`](Self::eventually), [`live`](Self::live) |
/// | keep the search finite | [`environment`](Self::environment), [`budget`](Self::budget), [`bound_states`](Self::bound_states), [`bound_messages`](Self::bound_messages) |
/// | have fewer states | [`symmetric`](Self::symmetric), [`dead`](Self::dead), [`notes`](Self::notes) |
/// | change what is reported | [`describe`](Self::describe), [`transitions`](Self::transitions), [`traceable`](Self::traceable) |
/// | explore it | [`verify`](Self::verify), [`hunt`](Self::hunt), [`world`](Self::world), [`into_space`](Self::into_space) |
///
/// Properties, goals, bounds and all lists add up: a second call of [`inputs`](Self::inputs), [`choices`](Self::choices),
/// [`first`](Self::first), [`prologue`](Self::prologue), [`budgets`](Self::budgets), [`can_crash`](Self::can_crash),
/// [`may_stay_down`](Self::may_stay_down) or [`transitions`](Self::transitions) keeps
/// what the first has declared. [`faults`](Self::faults) keeps the limits that it does not set. A second call of
/// [`linearizable`](Self::linearizable) or [`tamper`](Self::tamper) fails the check. A second call of any other method replaces the setting of the first,
/// and gets a [caveat](crate::Findings::caveats).
///
/// `H` is a [`History`], for invariants that need to know what happened before. Implement it for a type
/// of your own and use `Cluster::<YourMachine, YourHistory>::new`. The default remembers nothing.
pub struct Cluster<M: Machine, H: History<M> = ()> {
    // Each method moves the cluster, and moving two pointers compiles much faster than moving all the fields.
    pub(crate) options: Box<Options>,
    pub(crate) typed: Box<Typed<M, H>>,
}

impl<M: Machine, H: History<M>> Cluster<M, H> {
    /// A cluster with one node for each configuration, in order: the first is node 0.
    ///
    /// One property is always checked: `Contract`. It is violated if a step or a start
    ///
    /// - panics,
    /// - does something else when it is repeated in the same state,
    /// - sends a message to its own node, or to one that does not exist, or
    /// - leaves [`Machine::durable`] different from what was written to the disk.
    ///
    /// A check runs each of its first hundred distinct steps 40 times, later ones less often, and each at least twice.
    /// A random run repeats only a sample of its steps.
    ///
    /// # Panics
    /// If there is no configuration, or more than [`MAX_NODES`](crate::MAX_NODES).
    pub fn new(configs: impl IntoIterator<Item = M::Config>) -> Self {
        let configs: Vec<_> = configs.into_iter().collect();
        Options::assert_node_count(configs.len());
        Self::with(configs)
    }

    /// A cluster without nodes, for [audits](crate::audit): the recordings say who takes part. Only what must hold counts.
    pub fn recorded() -> Self {
        Self::with(Vec::new())
    }

    fn with(configs: Vec<M::Config>) -> Self {
        let mut options =
            Options::new(configs.len(), TypeId::of::<H>() != TypeId::of::<()>(), size_of::<H>() > 0);
        options.disks = configs.iter().filter(|config| M::has_disk(config)).count();
        Self { options, typed: Typed::new(configs) }.property("Contract", Condition::Contract)
    }

    /// How the network treats messages. The default is [`Network::Monotone`].
    #[must_use]
    pub fn network(mut self, network: Network) -> Self {
        self.options.set_network(network);
        self
    }

    /// How often each fault may happen in a run. A 0 keeps what an earlier call has allowed, or else the default. Only
    /// [`crashes`](Self::crashes) has a default above 0.
    #[must_use]
    pub fn faults(mut self, faults: Faults) -> Self {
        self.options.add_faults(faults);
        self.typed.host.is_late = self.options.faults.late_timers > 0;
        self
    }

    /// Limits how many equal messages can be in flight on [`Network::InFlight`]. Further ones never arrive, and a
    /// [caveat](crate::Findings::caveats) says if that has happened. The minimum is 1.
    ///
    /// Without this call, no message is lost in that way: a search raises its own limit until all fit, up to 255. The search fails if a
    /// node can send the same message for ever, as with a heartbeat or a retry without a [budget](Self::budget). Then
    /// `copies(2)` is the usual choice.
    ///
    /// With the default network, every message can arrive any number of times while faults last. There, the limit applies only
    /// once faults have ended, and 1 counts as 2.
    #[must_use]
    pub fn copies(mut self, copies: u8) -> Self {
        self.options.set_copies(copies);
        self
    }

    /// How many crashes may happen in a run. A node can crash between any two operations of a step, of its first start or of
    /// a restart. It restarts from its disk. Interrupting a restart takes two crashes.
    ///
    /// Without this call, a run has one crash, and only of a node that [has a disk](Machine::has_disk) or that
    /// [`can_crash`](Self::can_crash) names. With it, any node can crash, and `crashes(0)` turns crashes off. For nodes that
    /// crash and never restart, call [`may_stay_down`](Self::may_stay_down).
    ///
    /// A [`History`] and the properties of steps see what was performed until then, with [`Step::crashed`] set. They may not
    /// see a step that has written, sent and output nothing.
    ///
    /// The node is down for any time before it restarts, and state invariants are checked after the restart. A history sees the
    /// beginning of such an outage as a restart with [`Step::crashed`] and no effects, and later the real one.
    ///
    /// With [`Network::Monotone`], a crash before a send or an output is explored if the history or a property can
    /// distinguish it from a later crash. In a [symmetric](Self::symmetric) cluster, no crash interrupts a broadcast. The
    /// check fails if the history or a property could detect such a crash.
    ///
    /// A check fails if a step has more than 256 points where it can crash. With the default network, those before a
    /// write and the others are counted separately.
    #[must_use]
    pub fn crashes(mut self, crashes: u8) -> Self {
        self.options.set_crashes(crashes);
        self
    }

    /// Which nodes can [crash](Self::crashes) and restart, with or without a disk. No other node does. Unless you call `crashes`, a run has one crash. With
    /// several [roles](althing::roles), for example, `|node| node.as_replica().is_some()` spares the clients. A second call adds
    /// its nodes, and a check fails if the function is never true, unless you call `crashes(0)`.
    ///
    /// The function is asked about the machine before a step, and
    /// about the one that a start returns. A broadcast after which a node can no longer crash is not
    /// [symmetric](Self::symmetric), because no crash can follow its last message.
    #[must_use]
    pub fn can_crash(mut self, can_crash: impl Fn(&M) -> bool + Send + Sync + 'static) -> Self {
        self.typed.can_crash.push(Box::new(can_crash));
        self.options.calls.add_up("can_crash");
        self
    }

    /// Random choices. A machine has no randomness, so it waits for its host to draw one of several inputs. `choices`
    /// returns these inputs, or none if the machine waits for no draw. Every one of them is explored. The environment and
    /// the budgets do not apply.
    ///
    /// For safety, other events may come before the draw. For [liveness](Self::eventually), the host draws at once, and goals
    /// must be reached with probability 1: a run that misses a goal only through endless bad luck does not count.
    #[must_use]
    pub fn choices(mut self, choices: impl Fn(&M) -> Vec<M::Input> + Send + Sync + 'static) -> Self {
        self.typed.choices.push(Box::new(choices));
        self.options.calls.add_up("choices");
        self
    }

    /// The inputs that the application may give: any of them, to any node, at any time.
    /// [`environment`](Self::environment) can forbid some.
    #[must_use]
    pub fn inputs(mut self, inputs: impl IntoIterator<Item = M::Input>) -> Self {
        for input in inputs {
            self.typed.inputs.push(Event::Input(input));
        }
        self.options.inputs = self.typed.inputs.len();
        self
    }

    /// Inputs that nodes receive before anything else can happen, one after another. Messages that they
    /// send in response are in the network of the initial state. The environment and the budgets do not
    /// apply. These steps are judged, but invariants of states apply only after the last of them.
    ///
    /// A [crash](Self::crashes) can come between them, or interrupt one. That input is given again only if it has not
    /// written, sent or output anything yet. For inputs without faults, use a [`prologue`](Self::prologue).
    #[must_use]
    pub fn first(mut self, inputs: impl IntoIterator<Item = (NodeId, M::Input)>) -> Self {
        for (node, input) in inputs {
            self.options.first.push(AnyStimulus::new::<M>(node, Event::Input(input)));
        }
        self
    }

    /// What has happened before the initial state: these timers and inputs, one after another, without any fault. All
    /// messages that follow from one arrive before the next. So you can explore everything that may happen from an
    /// interesting moment on, which the search would hardly reach otherwise. The environment and the budgets do not
    /// apply.
    ///
    /// The messages arrive in one fixed order, each of them once; see [`repeat_prologue`](Self::repeat_prologue). Its steps
    /// are judged, but invariants of states apply only from its end. A check fails if the messages never end.
    #[must_use]
    pub fn prologue(mut self, events: impl IntoIterator<Item = (NodeId, Event<M>)>) -> Self {
        for (node, event) in events {
            self.options.prologue.push(AnyStimulus::new(node, event));
        }
        self
    }

    /// Leaves a copy of each message of the [prologue](Self::prologue) in the network, so that it can arrive again. With
    /// [ordered links](Self::ordered_links), a check refuses this.
    #[must_use]
    pub fn repeat_prologue(mut self) -> Self {
        self.options.repeats_prologue = true;
        self
    }

    /// Lets the host acknowledge *writes behind*, which no sync follows in their step: those made with
    /// [`record_behind`](althing::outbox::Persistent::record_behind). `by` returns the input which tells
    /// the node that this write, and every one before it, is durable. It returns `None` if the host does
    /// not report this write.
    ///
    /// Without this call, a check fails if a node makes a write behind. If your host never reports them, say so with
    /// `acknowledges(|_| None)`.
    ///
    /// Until a write behind is acknowledged, or until the next sync, it is not on the disk. A crash keeps
    /// the first few writes behind and loses the others; every number is tried. The oldest one can be
    /// acknowledged at any time, whatever the [environment](Self::environment) says. A sync makes all of
    /// them durable, and their acknowledgements still follow. Writes that the same step made before the
    /// sync are not acknowledged.
    ///
    /// Properties see a write when it reaches the disk: with its acknowledgement, before a sync, or in
    /// the crash that it survives. So [`Step::disk`](althing::observe::Step::disk),
    /// [`Step::sends`](althing::observe::Step::sends) and [`Cell::disk`](crate::Cell::disk) show
    /// only what is durable. Writes that survive a crash between two steps appear in a step of their own, before the
    /// restart: its cause is `Restart`, and `crashed` is set.
    #[must_use]
    pub fn acknowledges(
        mut self,
        by: impl Fn(&WriteOf<M>) -> Option<M::Input> + Send + Sync + 'static,
    ) -> Self {
        self.typed.host.acknowledges = Box::new(by);
        self.called("acknowledges")
    }

    /// Which timers may expire and which inputs may be given, depending on the state of the node. The
    /// default allows all. It is not asked about messages.
    ///
    /// Use it to keep the search finite. For example, forbid elections once a node has reached term 3.
    /// Up to that term, every behaviour is still explored. A limit on the depth of the search would
    /// lose some.
    #[must_use]
    pub fn environment(mut self, allows: impl Fn(&M, &Event<M>) -> bool + Send + Sync + 'static) -> Self {
        self.typed.environment = Some(Box::new(allows));
        self.called("environment")
    }

    /// Which messages can be dropped from the network, to have fewer states. The arguments are the
    /// message, its sender and the receiver. Return `true` if the message would change nothing now, and
    /// never will. The first half is checked: a message that would still change something stays in the network.
    /// It also violates `DeadIsDead` if it has just been sent, or if links are ordered.
    /// The second half is your promise. A check also follows some of the receivers further, and fails if a dropped
    /// message would matter again.
    #[must_use]
    pub fn dead(mut self, dead: impl Fn(&M::Message, NodeId, &M) -> bool + Send + Sync + 'static) -> Self {
        self.typed.dead = Some(Box::new(dead));
        self.called("dead").property("DeadIsDead", Condition::DeadIsDead)
    }

    /// Which outputs are only notes for the host's log, such as `Refused`. A step that only emits notes
    /// is skipped, unless it changes its node or the [`History`].
    #[must_use]
    pub fn notes(mut self, is_note: fn(&M::Output) -> bool) -> Self {
        self.typed.is_note = is_note;
        self.called("notes")
    }

    /// The names of the machine's transitions, and a function that says which of them a step is. The
    /// report lists the transitions that never happened.
    ///
    /// # Panics
    /// If there are more than 64 names.
    #[must_use]
    pub fn transitions(
        mut self,
        names: Vec<&'static str>,
        label: impl Fn(&Step<'_, M>) -> &'static str + Send + Sync + 'static,
    ) -> Self {
        self.options.add_transitions(names);
        self.typed.labels.push(Box::new(label));
        self
    }

    /// How to print a machine in a report. The default is its `Debug` output.
    #[must_use]
    pub fn describe(mut self, describe: impl Fn(&M) -> String + Send + Sync + 'static) -> Self {
        self.typed.describe = Some(Box::new(describe));
        self
    }

    /// Runs the machines on a faulty host, to test that the properties notice.
    #[must_use]
    pub fn tamper(mut self, tamper: Tamper<M>) -> Self {
        self.typed.host.tamper = tamper;
        self.called("tamper")
    }

    /// An invariant: it must be true in every reachable state. [`may_stay_down`](Self::may_stay_down) says how it sees a node
    /// that has stopped.
    ///
    /// # Panics
    /// If there are more than [`MAX_PROPERTIES`](crate::search::MAX_PROPERTIES). This applies to all methods that add a property.
    /// Invariants and witnesses count, and so do `Contract` and `DeadIsDead`. Liveness goals don't.
    #[must_use]
    pub fn always(
        self,
        name: &'static str,
        holds: impl Fn(&View<'_, M, H>) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.property(name, Condition::Always(Box::new(holds)))
    }

    /// An invariant of single nodes: it must be true of each node at its start and after each of its steps. This is
    /// much faster than [`always`](Self::always), which looks at all nodes together.
    #[must_use]
    pub fn each_node(
        self,
        name: &'static str,
        holds: impl Fn(&Cell<M>) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.property(name, Condition::Node(Box::new(holds)))
    }

    /// An invariant of single steps: it must be true of every step of every node, restarts included.
    /// For example, [`Step::sends`] shows each message together with what was on the disk when it was
    /// sent.
    ///
    /// The first start looks like a restart whose `before` is its `after`. If that alone makes the property false, for
    /// example because it expects a counter to grow, it is not applied there, and a caveat says so.
    #[must_use]
    pub fn each_step(
        self,
        name: &'static str,
        holds: impl Fn(&Step<'_, M>) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.property(name, Condition::Step(Box::new(holds)))
    }

    /// Something that must be possible: it must be true in at least one reachable state. Use it to show
    /// that an invariant is not trivially true. "At most one leader" means little if nobody is ever
    /// elected.
    #[must_use]
    pub fn sometimes(
        self,
        name: &'static str,
        happens: impl Fn(&Scene<'_, M, H>) -> bool + Send + Sync + 'static,
    ) -> Self {
        self.property(name, Condition::Sometimes(Box::new(happens)))
    }

    /// Adds the invariant `NoDeadlock`: whenever the cluster comes to rest, `is_done` must be true. It is at rest if no
    /// timer is armed, no write or [choice](Self::choices) is waited for, and no message is in flight. Only an input could
    /// then change anything, so `is_done` should also be true if the nodes rightly wait for the application.
    ///
    /// The default network may lose every message, so there a protocol must resend on a timer. If yours relies on delivery,
    /// use [`Network::InFlight`] or [`ordered_links`](Self::ordered_links). Nodes that stay busy without progress are not
    /// at rest: [`eventually`](Self::eventually) finds those.
    ///
    /// `is_done` sees only the nodes that run, so it fails if one of them waits for a node that [has stopped](Self::may_stay_down).
    ///
    /// A cluster with a heartbeat never comes to rest, so this invariant would examine nothing. The report then has a missing
    /// witness, and is not ok.
    #[must_use]
    pub fn deadlock_free(self, is_done: impl Fn(&View<'_, M, H>) -> bool + Send + Sync + 'static) -> Self {
        self.property(NO_DEADLOCK, Condition::DoneAtRest(Box::new(is_done)))
    }

    /// Adds the witness of `NoDeadlock`, after all other properties.
    pub(crate) fn with_witness_of_rest(mut self) -> Self {
        if self.options.add_witness_of_rest() {
            self.typed.conditions.push(Condition::AtRest);
        }
        self
    }

    /// Liveness as an invariant: from every reachable state, the cluster must recover soon after faults
    /// end. Nodes that [have stopped](Self::may_stay_down) take no part.
    #[must_use]
    pub fn recoverable(self, name: &'static str, recovery: Recovery<M>) -> Self {
        self.property(name, Condition::Recoverable(Box::new(recovery)))
    }

    /// Goals that every fair run must reach once faults have ended. [`verify`](Self::verify) checks them after the
    /// invariants. A second call adds its goals and the nodes that may be down, and replaces the other fields.
    #[must_use]
    pub fn live(mut self, mut liveness: Liveness<M>) -> Self {
        for goal in &liveness.goals {
            self.options.live_goals.push((goal.name, goal.how));
        }
        self.options.add_may_be_down(liveness.may_be_down);
        if let Some(earlier) = self.typed.liveness.take() {
            liveness.goals.splice(..0, earlier.goals);
        }

        self.typed.liveness = Some(liveness);
        self.options.calls.add_liveness();
        self
    }

    /// Treats states that differ only in the names of the nodes as one, so there are far fewer. This is
    /// sound if nothing singles out a node: not the machine, the inputs, the environment, the history, nor a property.
    /// Nodes may still have different roles, if these come from their `Config`.
    ///
    /// A check tests this: it repeats each step and each verdict with renamed nodes. If one comes out differently, the
    /// property `Symmetry` is violated and names it.
    ///
    /// # Panics
    /// If there are more than six nodes, which have too many permutations. Exploring the cluster panics
    /// unless it has [`Network::Monotone`] and no cuts.
    #[must_use]
    pub fn symmetric(mut self) -> Self
    where
        M: Symmetric,
        H: Relabel,
    {
        self.options.set_renamer(Renamer::new::<M, H>());
        self
    }

    /// Limits the tests of [symmetry](Self::symmetric). The limit applies separately to steps, the environment, the history
    /// and the properties. Each item needs one test per renaming, which is 119 with five nodes. Above the limit, the check
    /// tests an evenly spaced sample and adds a caveat. The default is a million; `u64::MAX` tests everything.
    #[must_use]
    pub fn symmetry_tests(mut self, limit: u64) -> Self {
        self.options.symmetry_tests = limit;
        self
    }

    /// Writes the values in trace files as JSON, so that traces can be replayed. Without this they are
    /// only for people to read.
    #[must_use]
    pub fn traceable(mut self) -> Self
    where
        M: Traceable,
    {
        self.typed.codecs = Codecs::JSON;
        self
    }

    /// Lets time pass in ticks, and says when the timers of each node expire: see
    /// [`time`](crate::time). Without it, an armed timer can expire at any moment.
    ///
    /// A timer with a deadline expires even if the [environment](Self::environment) or the
    /// [budgets](Self::budgets) forbid it. Otherwise time would stop there, and hide everything that
    /// happens later.
    ///
    /// [Liveness goals](Self::eventually) are checked with the same windows.
    #[must_use]
    pub fn timed(mut self, window: impl Fn(NodeId, &M::Timer) -> Window + Send + Sync + 'static) -> Self {
        self.typed.host.windows = Some(Box::new(window));
        self.called("timed")
    }

    /// The names of the nodes.
    pub fn nodes(&self) -> NodeSet {
        NodeSet::first(self.options.nodes as u8)
    }

    pub(crate) fn called(mut self, method: &'static str) -> Self {
        self.options.calls.add(method);
        self
    }

    pub(crate) fn property(mut self, name: &'static str, condition: Condition<M, H>) -> Self {
        self.options.add_property(name, condition.kind());
        self.typed.conditions.push(condition);
        self
    }
}
