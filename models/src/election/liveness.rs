//! The liveness goals of an election, and mutants that miss them.

use althing::machine::Event;
use althing::outbox::Op;
use althing::raft::election::{Credential, Election, Message, Rules, Timer};

use althing_check::{Goal, How, Liveness, Tamper};

use super::mutants::{Broken, Mutant, leader_ignores};
use super::{Bounds, Server};

/// The minimum election timeout, in ticks; a heartbeat is one tick.
const TIMEOUT: u8 = 3;

/// Runs may go this many terms beyond `terms`. The published rules never need as many.
pub(crate) const MORE_TERMS: u64 = 4;

/// Once faults end, a leader must emerge and stay.
///
/// Timers take as long as the [election's documentation](althing::raft::election) says. A server that can win
/// times out first. With random timeouts that happens sooner or later, so each such server is tried. Runs may
/// go a few terms beyond `terms`.
pub fn liveness<C: Credential, R: Rules>(terms: u64) -> Liveness<Election<C, R>> {
    Liveness {
        expires,
        may_be_first: |servers, node| {
            let own = servers[node.index()].credential();
            servers.iter().all(|server| server.credential() <= own)
        },
        may_be_down: |_| false,
        within: Box::new(move |server| server.term().get() <= terms.saturating_add(MORE_TERMS)),
        goals: vec![
            Goal { name: "LeaderEmerges", how: How::Eventually, reached: is_led },
            Goal { name: "LeaderStays", how: How::AtLast, reached: is_led },
        ],
    }
}

/// How many ticks a timer runs, at the server that times out first and at the others.
pub(crate) fn expires(timer: Timer, is_first: bool) -> u8 {
    match timer {
        Timer::Heartbeat => 1,
        Timer::Lease | Timer::Quorum => TIMEOUT,
        Timer::Election if is_first => TIMEOUT,
        Timer::Election => 2 * TIMEOUT - 1,
    }
}

/// Whether there is exactly one leader, and all servers follow it in its term.
pub(super) fn is_led<C: Credential, R: Rules>(servers: &[&Election<C, R>]) -> bool {
    let mut leaders = servers.iter().filter(|server| server.is_leader());
    let (Some(leader), None) = (leaders.next(), leaders.next()) else { return false };
    servers.iter().all(|s| s.leader() == Some(leader.id()) && s.term() == leader.term())
}

/// Mutants that violate no invariant. Nothing bad happens, but no leader emerges or stays.
pub static MUTANTS: [Mutant; 5] = [
    Mutant::of_host(
        "stale-leader-not-told",
        "stale heartbeats go unanswered, with pre-vote and check-quorum (5.1)",
        || Tamper { ignores: ignores_stale_heartbeat, ..Tamper::default() },
        "LeaderEmerges",
        Bounds { nodes: 3, terms: 2, pre_vote: true, check_quorum: true, symmetry: true, ..Bounds::DEFAULT },
    ),
    Mutant::of_host(
        "leader-does-not-step-down",
        "a leader ignores newer terms, with pre-vote (5.1)",
        || Tamper { ignores: leader_ignores, ..Tamper::default() },
        "LeaderEmerges",
        Bounds { nodes: 3, terms: 2, pre_vote: true, symmetry: true, ..Bounds::DEFAULT },
    ),
    Mutant::of_rules(
        "pre-vote-never-won",
        "no pre-vote is ever won (wins, 9.6)",
        Broken::WinsNever,
        "LeaderEmerges",
        Bounds { nodes: 3, terms: 1, pre_vote: true, symmetry: true, ..Bounds::DEFAULT },
    ),
    Mutant::of_host(
        "nobody-times-out",
        "nobody reacts to election timeouts (5.2)",
        || Tamper { ignores: |_, event| matches!(event, Event::Timer(Timer::Election)), ..Tamper::default() },
        "LeaderEmerges",
        Bounds { nodes: 3, terms: 1, symmetry: true, ..Bounds::DEFAULT },
    ),
    Mutant::of_host(
        "heartbeat-does-not-reassure",
        "a heartbeat does not reset the election timeout, with pre-vote (5.2)",
        || Tamper { performs: without_rearming, ..Tamper::default() },
        "LeaderStays",
        Bounds { nodes: 2, terms: 1, pre_vote: true, ..Bounds::DEFAULT },
    ),
];

fn ignores_stale_heartbeat(server: &Server<Broken>, event: &Event<Server<Broken>>) -> bool {
    match event {
        Event::Message { message: Message::Heartbeat { term }, .. } => *term < server.term(),
        Event::Message { .. } | Event::Timer(_) | Event::Input(_) => false,
    }
}

pub(super) fn without_rearming(mut ops: Vec<Op<Server<Broken>>>) -> Vec<Op<Server<Broken>>> {
    let answers = ops.iter().any(|op| matches!(op, Op::Send { message: Message::HeartbeatReply { .. }, .. }));
    if answers {
        ops.retain(|op| !matches!(op, Op::Arm(Timer::Election)));
    }
    ops
}
