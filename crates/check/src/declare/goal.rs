//! Liveness goals of a cluster. How they are checked is explained in [`liveness`](crate::liveness).

use althing::machine::Machine;
use althing::node::{NodeId, NodeSet};
use althing::observe::History;

use crate::base::claim::How;
use crate::declare::cluster::Cluster;
use crate::faults::down::Group;

/// Liveness goals in one line.
impl<M: Machine, H: History<M>> Cluster<M, H> {
    /// A liveness goal: wherever faults end, every fair run makes `reached` true, and does so again whenever it has become
    /// false. [`verify`](Self::verify) checks the goal after the invariants.
    ///
    /// In that search, timers expire anywhere within their [windows](Self::timed). Without windows, all run equally long, so
    /// a protocol that breaks ties with random timeouts needs [`live`](Self::live) there. [Random runs](crate::walk#the-goals)
    /// guess the timeouts, and need windows if one timer must run much longer than another.
    /// No node is down, unless you call [`may_stay_down`](Self::may_stay_down).
    #[must_use]
    pub fn eventually(mut self, name: &'static str, reached: fn(&[&M]) -> bool) -> Self {
        self.options.goals.push((name, How::Eventually));
        self.typed.goals.push(reached);
        self
    }

    /// Like [`eventually`](Self::eventually), but from some moment on, `reached` must stay true for ever. Random runs
    /// watch it [only briefly](crate::walk#the-goals), so use [`test`](Self::test) too.
    #[must_use]
    pub fn eventually_always(mut self, name: &'static str, reached: fn(&[&M]) -> bool) -> Self {
        self.options.goals.push((name, How::AtLast));
        self.typed.goals.push(reached);
        self
    }

    /// Declares *crash-stop* faults: up to `count` of these nodes may crash and never restart. For a protocol that needs a
    /// majority, pass the largest minority, such as one of three servers.
    ///
    /// Such a node can stop at any point of a step or a start, for example in the middle of a broadcast. It needs no disk, and
    /// neither [`crashes`](Self::crashes) nor [`can_crash`](Self::can_crash) applies. Messages to it are dropped.
    ///
    /// On [`Network::InFlight`](crate::Network::InFlight), the messages that it has sent still arrive. If your paper's links may
    /// lose the last messages of a crashed sender, use [`ordered_links`](Self::ordered_links), or the default network.
    ///
    /// Invariants and goals both apply to these runs:
    ///
    /// - Goals, [`deadlock_free`](Self::deadlock_free) and [`recoverable`](Self::recoverable) see only the nodes that run. So find
    ///   a node by its id, and not by its index. They demand nothing once all nodes have stopped.
    /// - In [`always`](Self::always) and [`sometimes`](Self::sometimes), `view.machines()` includes a stopped node in its last
    ///   state, as uniform agreement needs. [`view.running()`](crate::View::running) leaves it out, as "at most one leader" needs.
    /// - A node that stops within a step shows the state after that step, although some effects are missing. So `always` also
    ///   accepts an invariant that is true without such a node.
    /// - [`each_step`](Self::each_step) and the [`History`] see an interrupted step with
    ///   [`Step::crashed`](althing::observe::Step::crashed). The history learns of every stop through one more step, which has the
    ///   cause `Restart`, is `crashed`, and has no effects. Its `after` is the node's last state or, if `crashes` can restart
    ///   that node, the state after a restart.
    ///
    /// Each call counts. Calls without a common node add up: after `may_stay_down(1, servers).may_stay_down(1, clients)`, a server
    /// and a client can both be down. Calls with a common node are alternatives: after
    /// `may_stay_down(1, all).may_stay_down(2, clients)`, either any one node or two clients can be down.
    ///
    /// ```
    /// # use althing::{NodeSet, raft::election::{Config, Election}};
    /// # use althing_check::{Cluster, walk::Walk};
    /// let servers = NodeSet::first(3);
    /// let misses_goal = |down| {
    ///     let space = Cluster::<Election>::new(servers.iter().map(|id| Config::new(id, servers).unwrap()))
    ///         .eventually("a leader", |running| running.iter().any(|server| server.is_leader()))
    ///         .may_stay_down(down, servers)
    ///         .into_space();
    ///     (0..20).any(|seed| Walk::new(&space).wander(seed, 30, || false).is_err())
    /// };
    /// assert!(misses_goal(2));
    /// ```
    #[must_use]
    pub fn may_stay_down(mut self, count: u8, nodes: NodeSet) -> Self {
        self.options.may_stay_down.add(Group { count, nodes });
        self
    }

    /// Sets how many steps the longest random schedule may take before a [random run](crate::walk#the-goals) reports a goal
    /// as missed. Raise it if your protocol needs more. The default is 100,000, or 10,000 for [foreign](crate::foreign) nodes,
    /// and less than 1,000 counts as 1,000.
    #[must_use]
    pub fn fair_steps(mut self, steps: usize) -> Self {
        self.options.fair_steps = Some(steps);
        self.called("fair_steps")
    }
}

/// What must happen once faults have ended, and how timers behave from then on.
///
/// Real protocols break ties with random timeouts. The check stands in for that by letting one node be *first*: its timers
/// may be shorter than those of the others. Each node that may be first gets its turn. If your protocol needs no luck,
/// ignore `is_first` and let every node be first.
///
/// ```
/// # use althing::{NodeId, NodeSet, raft::election::{Config, Election, Timer}};
/// # use althing_check::{Cluster, Goal, How, Limits, Liveness};
/// # let configs = [0, 1].map(|i| Config::new(NodeId::new(i).unwrap(), NodeSet::first(2)).unwrap());
/// let reached = |nodes: &[&Election]| nodes.iter().any(|node| node.is_leader());
/// let liveness = Liveness {
///     expires: |timer, is_first| match timer {
///         Timer::Heartbeat => 1,
///         _ if is_first => 3,
///         _ => 5,
///     },
///     may_be_first: |_, _| true,
///     may_be_down: |_| false,
///     within: Box::new(|node: &Election| node.term().get() < 9),
///     goals: vec![Goal { name: "SomeoneLeads", how: How::AtLast, reached }],
/// };
/// let cluster = Cluster::<Election>::new(configs).crashes(1).environment(|node, _| node.term().get() < 1);
/// let findings = cluster.live(liveness).into_space().verify_liveness(&Limits::default());
/// assert!(findings.is_ok(), "{findings}");
/// ```
pub struct Liveness<M: Machine> {
    /// How many ticks a timer runs, at the node that is first and at the others. At least 1: with 0, a
    /// node that keeps arming the timer would stop time.
    ///
    /// With [`Cluster::timed`], the windows decide. This then applies only to timers that have no deadline, or for which
    /// `is_first` makes a difference, and they still expire within their windows.
    pub expires: fn(timer: M::Timer, is_first: bool) -> u8,
    /// Whether this node may be first, given the machines that run. Where no node may, the goals are not
    /// checked.
    pub may_be_first: fn(machines: &[&M], node: NodeId) -> bool,
    /// Whether the goals must also be reached while this node is down for good. Only one is down at a time, unless
    /// [`Cluster::may_stay_down`] allows more. Prefer that method, which also lets a node stop within a step, and shows those
    /// runs to the invariants.
    pub may_be_down: fn(NodeId) -> bool,
    /// Whether to follow a run further when a node is in this state. If any run is abandoned, no goal
    /// counts as reached. The random schedules of a [walk](crate::walk#the-goals) ignore this.
    pub within: Box<dyn Fn(&M) -> bool + Send + Sync>,
    /// What must be reached.
    pub goals: Vec<Goal<M>>,
}

/// A condition that the nodes must reach.
pub struct Goal<M: Machine> {
    /// Its name.
    pub name: &'static str,
    /// How often it must be true.
    pub how: How,
    /// Whether it is true of these machines, which are all that run.
    pub reached: fn(&[&M]) -> bool,
}
