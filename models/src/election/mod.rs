//! The model `raft-election` explores Raft's leader election, [`Election`], exactly as it ships.
//!
//! # What it covers
//!
//! - **The network** loses, repeats, delays and reorders messages without limit. With `in_flight=1` it does
//!   so only as often as `losses`, `duplicates` and `cuts` allow.
//! - **Crashes** come at any moment, even between two writes of a step, up to `crashes` times. A server
//!   restarts from its disk.
//! - **Timers** that are armed may expire at any moment, because the model has no durations.
//!
//! # What it leaves out
//!
//! - **Terms** after `terms`. Only `Recoverability` and the [liveness goals](liveness) go further.
//! - **The log.** A credential stands in for it: a number that says how up-to-date a server is.
//! - **Membership changes.** All servers vote. The model `raft-membership` covers changes.
//!
//! The profiles have up to five servers. Most invariants are in [`althing::raft::election::invariants`].
//!
//! # Liveness
//!
//! Once faults have ended, the heartbeat interval is one tick. The election timeout is three ticks on one server, and
//! five on the others. Each server that could win takes its turn as the first to time out. The goals are shown for these
//! durations only.

mod broken;
pub mod liveness;
pub mod mutants;
mod profiles;
pub(crate) mod sentences;
pub mod transitions;
mod walks;

pub use profiles::model;

use althing::machine::Event;
use althing::node::{NodeId, NodeSet};
use althing::observe::{Cause, Step};
use althing::raft::election::invariants::{self, Elections};
use althing::raft::election::{Config, Credential, Election, Input, Message, Published, Role, Rules, Timer};

use althing_check::bounds::{BoundsError, Key};
use althing_check::surroundings::{self, ENDLESS_TERMS, Surroundings};
use althing_check::{Cluster, Faults, MAX_NODES, Recovery, Scene, Stimulus, Tamper, bounds};

/// The machine that is checked. Its credential is a small number: the higher, the more up-to-date the
/// server.
pub type Server<R = Published> = Election<u8, R>;

bounds! {
    /// The bounds of the model.
    pub struct Bounds {
        nodes: u8 = Key::new("servers, all of them voters", 1, MAX_NODES as u64, 3),
        terms: u64 = Key::new("highest term that an election timeout can start", 0, ENDLESS_TERMS, 2),
        crashes: u8 = surroundings::CRASHES,
        pre_vote: bool = Key::new("1: pre-vote is on", 0, 1, 0),
        check_quorum: bool = Key::new("1: check-quorum and leader stickiness are on", 0, 1, 0),
        credentials: u8 =
            Key::new("levels of up-to-dateness: n0 starts at the lowest, n1 at the next, and so on", 1, 4, 1),
        symmetry: bool = surroundings::SYMMETRY,
        reduce: bool = surroundings::REDUCE,
        in_flight: bool = surroundings::IN_FLIGHT,
        losses: u8 = surroundings::LOSSES,
        duplicates: u8 = surroundings::DUPLICATES,
        cuts: u8 = surroundings::CUTS,
        late_timers: u8 = surroundings::LATE_TIMERS,
    }
}

impl Bounds {
    /// No limit on terms and faults, for long random walks.
    pub const ENDLESS: Self = Self {
        terms: ENDLESS_TERMS,
        crashes: Faults::ENDLESS,
        in_flight: true,
        losses: Faults::ENDLESS,
        duplicates: Faults::ENDLESS,
        cuts: Faults::ENDLESS,
        late_timers: Faults::ENDLESS,
        reduce: false,
        ..Self::DEFAULT
    };

    fn surroundings(&self) -> Surroundings {
        let Self { crashes, losses, duplicates, cuts, late_timers, in_flight, symmetry, .. } = *self;
        let faults = Faults { crashes, losses, duplicates, cuts, late_timers };
        Surroundings { faults, in_flight, symmetry }
    }
}

/// The cluster to explore. Mutants have other rules, or a host that tampers.
///
/// # Errors
/// [`BoundsError`] if the bounds contradict each other.
pub fn cluster<R: Rules>(
    bounds: &Bounds,
    rules: R,
    tamper: Tamper<Server<R>>,
) -> Result<Cluster<Server<R>, Elections>, BoundsError> {
    bounds.surroundings().validate(bounds.nodes)?;
    let terms = bounds.terms;
    let mut cluster = Cluster::new(configs(bounds, rules))
        .tamper(tamper)
        .environment(move |server: &Server<R>, event| match event {
            Event::Timer(Timer::Election) => server.term().get() < terms,
            Event::Timer(_) | Event::Input(_) | Event::Message { .. } => true,
        })
        .live(liveness::liveness(terms))
        .transitions(transitions::expected(bounds), transitions::name)
        .describe(describe)
        .traceable();
    if bounds.credentials > 1 {
        cluster = cluster.inputs((0..bounds.credentials).map(Input::Advance));
    }
    cluster = witnesses(invariants(cluster), bounds);
    if bounds.reduce {
        cluster = cluster.dead(is_dead);
    }
    Ok(bounds.surroundings().around_alike(cluster).copies(1).symmetry_tests(crate::SYMMETRY_TESTS))
}

fn configs<R: Rules>(bounds: &Bounds, rules: R) -> Vec<Config<u8, R>> {
    let voters = NodeSet::first(bounds.nodes);
    let config = |id: NodeId| {
        Config::new(id, voters)
            .expect("every server is a voter")
            .with_credential((id.get() as u8).min(bounds.credentials - 1))
            .with_rules(rules)
            .with_pre_vote(bounds.pre_vote)
            .with_check_quorum(bounds.check_quorum)
    };
    voters.iter().map(config).collect()
}

fn invariants<R: Rules>(cluster: Cluster<Server<R>, Elections>) -> Cluster<Server<R>, Elections> {
    cluster
        .always("ElectionSafety", |view| invariants::election_safety(view.history()))
        .always("LeaderCompleteness", |view| invariants::leader_completeness(view.machines()))
        .always("LeaderIsElected", |view| invariants::leader_is_elected(view.machines(), view.history()))
        .each_step("VoteOnce", invariants::vote_once)
        .each_step("Monotonic", |step| invariants::monotonic(step) && invariants::credential_grows(step))
        .each_step("PersistBeforeSend", invariants::persist_before_send)
        .each_step("NoSurprise", invariants::no_surprise)
        .each_step("LeadsOn", invariants::leads_on)
        .each_step("HeartbeatsReachAll", invariants::heartbeats_reach_all)
        .each_step("HeartbeatReassures", invariants::heartbeat_reassures)
        .each_step("TellsLeader", invariants::tells_leader)
        .each_node("TimersRun", |node| invariants::timers_run(&node.machine, &node.timers))
        .always("PreVoteEarned", |view| invariants::pre_vote_earned(view.history()))
        .always("LeaderStickiness", |view| invariants::leader_stickiness(view.history()))
        .always("CheckQuorum", |view| invariants::check_quorum(view.history()))
        .each_step("ElectionRestriction", election_restriction)
        .recoverable("Recoverability", recovery())
}

/// Paper 5.4.1. `LeaderCompleteness` knows only the credentials at the start, so this follows them as they grow.
fn election_restriction<R: Rules>(step: &Step<'_, Server<R>>) -> bool {
    match &step.cause {
        Cause::Event(Event::Input(Input::Advance(credential))) => step.after.credential() >= *credential,
        Cause::Event(Event::Message {
            message: Message::PreVote { credential, .. } | Message::RequestVote { credential, .. },
            ..
        }) => {
            *credential >= step.before.credential()
                || !step.sends().any(|(_, _, reply)| transitions::is_grant(reply))
        }
        Cause::Event(_) | Cause::Restart => true,
    }
}

/// Adds the witnesses that these bounds allow: situations that must occur, or the invariants would be
/// vacuous.
fn witnesses<R: Rules>(
    mut cluster: Cluster<Server<R>, Elections>,
    bounds: &Bounds,
) -> Cluster<Server<R>, Elections> {
    let (nodes, terms) = (bounds.nodes, bounds.terms);
    if terms == 0 {
        return cluster;
    }
    cluster = cluster.sometimes("a leader", |view| view.machines().any(Election::is_leader));
    if terms > 1 && nodes > 1 {
        cluster = cluster.sometimes("leaders in two terms", |view| view.history().terms_led() > 1);
    }
    if terms > 1 && nodes > 2 {
        cluster = cluster
            .sometimes("two leaders at once", |view| view.machines().filter(|s| s.is_leader()).count() > 1);
    }
    if nodes > 1 {
        cluster = cluster
            .sometimes("a follower of a leader", |view| {
                view.machines().any(|s| !s.is_leader() && s.leader().is_some())
            })
            .sometimes("a vote in flight", |view| {
                view.messages().any(|message| matches!(message, Message::VoteReply { granted: true, .. }))
            });
    }
    if nodes > 1 && bounds.credentials > 1 {
        cluster = cluster.sometimes("a leader is ahead of another server", |view| {
            let leader = view.machines().find(|s| s.is_leader());
            leader.is_some_and(|leader| view.machines().any(|s| s.credential() < leader.credential()))
        });
    }
    if nodes > 1 && bounds.pre_vote {
        cluster = cluster
            .sometimes("a pre-vote in flight", |view| {
                view.messages().any(|message| matches!(message, Message::PreVoteReply { granted: true, .. }))
            })
            .sometimes("a server that has a leader is asked for a pre-vote", |view| asked_while_led(view));
    }
    if nodes > 1 && bounds.check_quorum {
        cluster = cluster.sometimes("other servers answer a leader", |view| {
            view.machines().any(|s| matches!(s.role(), Role::Leader { active } if active.len() > 1))
        });
    }
    cluster
}

fn asked_while_led<R: Rules>(view: &Scene<'_, Server<R>, Elections>) -> bool {
    view.network().any(|Stimulus { node, event }| {
        let asked = matches!(event, Event::Message { message: Message::PreVote { .. }, .. });
        asked && view.nodes().any(|(id, server)| id == *node && server.leader().is_some())
    })
}

/// Once faults end, the servers take turns at timing out first, until all follow one leader. That may take
/// up to 18 rounds.
pub fn recovery<C: Credential, R: Rules>() -> Recovery<Election<C, R>> {
    Recovery {
        // The first candidate may be outdated, and the second may still have to learn the term of a
        // third. So each server gets two turns.
        rounds: 2 * MAX_NODES,
        schedule: |round, nodes| {
            let turn = round % usize::from(nodes.len());
            let first = nodes.iter().nth(turn).map_or(NodeSet::EMPTY, NodeSet::only);
            vec![
                (Timer::Lease, nodes),
                (Timer::Election, first),
                (Timer::Heartbeat, nodes),
                (Timer::Quorum, nodes),
            ]
        },
        answers: |_| None,
        goal: liveness::is_led,
    }
}

/// Whether the message can no longer change anything, so that the checker may forget it. This is never
/// true of a request, however stale: its answer tells the sender the receiver's term.
pub fn is_dead<C: Credential, R: Rules>(
    message: &Message<C>,
    from: NodeId,
    receiver: &Election<C, R>,
) -> bool {
    let (term, current) = (message.term(), receiver.term());
    match message {
        Message::PreVote { .. } | Message::RequestVote { .. } | Message::Heartbeat { .. } => false,
        // The receiver may start another pre-vote in the same term.
        Message::PreVoteReply { granted: true, .. } => term < current,
        Message::PreVoteReply { granted: false, .. } | Message::VoteReply { granted: false, .. } => {
            term <= current
        }
        // The receiver is a candidate at most once in a term, and leads at most once.
        Message::VoteReply { granted: true, .. } => {
            let counts = matches!(receiver.role(), Role::Candidate { votes } if !votes.contains(from));
            term < current || term == current && !counts
        }
        // A candidate may still win this term. As leader it would count the answer, even one that it got
        // for a heartbeat of an earlier term.
        Message::HeartbeatReply { .. } => {
            let counts = matches!(receiver.role(), Role::Candidate { .. } | Role::Leader { .. });
            term < current || term == current && !(counts && receiver.config().check_quorum())
        }
    }
}

fn describe<C: Credential, R: Rules>(server: &Election<C, R>) -> String {
    let vote = server.vote().map_or_else(|| "no vote".into(), |node| format!("vote for {node}"));
    format!("term {}, {vote}, {}", server.term(), server.role())
}
