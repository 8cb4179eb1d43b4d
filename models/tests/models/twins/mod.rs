//! Three models of the same election. Tests compare which states they find, and benches how fast they are.
//!
//! - [`ours`] and its variants use the kit's [`Cluster`].
//! - [`actors`] wraps the machine as an `Actor` for stateright's own `ActorModel`.
//! - [`plain`] is a simple `stateright::Model`, made from the collections of `std`.
//!
//! All three run the same `Election::step` within the same [`Bounds`], without crashes. A message may arrive
//! at any time after it was sent, and any number of times.
//!
//! They also check the same properties: `ElectionSafety`, `LeaderCompleteness`, `LeaderIsElected` and
//! `PreVoteEarned` in each state, and the [`STEP_CHECKS`] on each step. The witness that a leader is elected
//! also keeps stateright from stopping early.

use althing::machine::{Event, Machine};
use althing::node::{NodeId, NodeSet};
use althing::observe::{Cause, History, Step};
use althing::outbox::{Op, Outbox};
use althing::raft::election::invariants::{self, Elections};
use althing::raft::election::{Config, Message, Published, Timer};
use althing::relabel::Relabel;
use althing_check::Cluster;
use althing_models::election::{self, Server};

pub(crate) mod actors;
pub(crate) mod plain;

/// The bounds of an exploration.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Bounds {
    pub(crate) servers: u8,
    /// The highest term that an election timeout can start.
    pub(crate) terms: u64,
    pub(crate) pre_vote: bool,
    pub(crate) check_quorum: bool,
}

impl Bounds {
    pub(crate) const fn new(servers: u8, terms: u64) -> Self {
        Self { servers, terms, pre_vote: false, check_quorum: false }
    }

    pub(crate) const fn with_pre_vote(self) -> Self {
        Self { pre_vote: true, ..self }
    }

    pub(crate) const fn with_check_quorum(self) -> Self {
        Self { check_quorum: true, ..self }
    }

    pub(crate) fn nodes(&self) -> NodeSet {
        NodeSet::first(self.servers)
    }

    pub(crate) fn config(&self, id: NodeId) -> Config<u8> {
        Config::new(id, self.nodes())
            .expect("every node is a voter")
            .with_credential(0)
            .with_pre_vote(self.pre_vote)
            .with_check_quorum(self.check_quorum)
    }

    /// Whether the timer may expire at this server.
    pub(crate) fn allows(&self, server: &Server, timer: Timer) -> bool {
        match timer {
            Timer::Election => server.term().get() < self.terms,
            Timer::Lease | Timer::Heartbeat | Timer::Quorum => true,
        }
    }
}

type StepCheck = fn(&Step<'_, Server>) -> bool;

/// The invariants of single steps.
pub(crate) const STEP_CHECKS: [(&str, StepCheck); 4] = [
    ("VoteOnce", invariants::vote_once),
    ("Monotonic", invariants::monotonic),
    ("PersistBeforeSend", invariants::persist_before_send),
    ("NoSurprise", invariants::no_surprise),
];

/// The cluster of the model `raft-election`, except for `Recoverability`. The kit checks that once for all
/// states with the same nodes, but the other models would have to check it in every state.
pub(crate) fn ours(bounds: Bounds) -> Cluster<Server, Elections> {
    nothing_checked::<Elections>(bounds)
        .always("ElectionSafety", |view| invariants::election_safety(view.history()))
        .always("LeaderCompleteness", |view| invariants::leader_completeness(view.machines()))
        .always("LeaderIsElected", |view| invariants::leader_is_elected(view.machines(), view.history()))
        .always("PreVoteEarned", |view| invariants::pre_vote_earned(view.history()))
        .sometimes("a leader", |view| view.machines().any(Server::is_leader))
        .checking_steps()
}

/// [`ours`], without dead messages.
pub(crate) fn ours_without_dead(bounds: Bounds) -> Cluster<Server, Elections> {
    ours(bounds).dead(is_dead)
}

/// The cluster without an observer, and so without properties that need the past.
pub(crate) fn ours_without_history(bounds: Bounds) -> Cluster<Server> {
    nothing_checked::<()>(bounds)
}

fn nothing_checked<H: History<Server> + Relabel>(bounds: Bounds) -> Cluster<Server, H> {
    Cluster::new(bounds.nodes().iter().map(|id| bounds.config(id))).crashes(0).environment(
        move |server: &Server, event| match event {
            Event::Timer(timer) => bounds.allows(server, *timer),
            Event::Message { .. } | Event::Input(_) => true,
        },
    )
}

trait CheckingSteps {
    fn checking_steps(self) -> Self;
}

impl<H: History<Server>> CheckingSteps for Cluster<Server, H> {
    fn checking_steps(self) -> Self {
        STEP_CHECKS.into_iter().fold(self, |cluster, (name, holds)| cluster.each_step(name, holds))
    }
}

/// Which messages are dead in the model `raft-election`.
pub(crate) fn is_dead(message: &Message<u8>, from: NodeId, receiver: &Server) -> bool {
    election::is_dead::<u8, Published>(message, from, receiver)
}

/// Runs one step of a server whose writes are all on its disk. Returns the operations, and as bits which of
/// the [`STEP_CHECKS`] fail.
pub(crate) fn step(server: &mut Server, event: Event<Server>) -> (Vec<Op<Server>>, u8) {
    let before = *server;
    let mut out = Outbox::new();
    server.step(event.clone(), &mut out);
    let performed: Vec<_> = out.drain().collect();
    let step = Step {
        node: before.id(),
        cause: Cause::Event(&event),
        before: &before,
        disk: &before.durable(),
        performed: &performed,
        after: server,
        crashed: false,
    };
    let failed = STEP_CHECKS.iter().enumerate().filter(|(_, (_, holds))| !holds(&step));
    let failed = failed.fold(0, |bits, (i, _)| bits | 1 << i);
    (performed, failed)
}
