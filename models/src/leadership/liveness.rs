//! What must happen once faults have ended: each candidate gets its turn, and leads for as long as it wants to.

use althing::clock::Timing;
use althing::raft::leadership::Timer::Wait;
use althing::raft::leadership::{Message, Rules};
use althing::{Event, Op};
use althing_check::{Faults, Goal, How, Liveness, Tamper};

use super::Bounds;
use super::mutants::Mutant;
use super::voter::{HEARTBEAT, Timer, Voter, Work};
use crate::effects::without;
use crate::lease_clocks;

/// Runs may go this far beyond the bounds. The published rules never need as much.
const MORE_TERMS: u64 = 5;
const MAX_RENEWALS: u64 = 20;

/// The work outlasts a lease on the slowest clock, and the longest election timeout.
const WORK_TICKS: u8 = 5;

pub(super) fn liveness<R: Rules>(bounds: Bounds) -> Liveness<Voter<R>> {
    let goal = |name, reached| Goal { name, how: How::AtLast, reached };
    let mut goals = vec![
        goal("CandidatesLead", |voters: &[&Voter<R>]| voters.iter().all(|it| it.work != Work::Pending)),
        goal("LeaderLeftAlone", |voters| voters.iter().all(|it| it.work == Work::Done)),
    ];
    if bounds.begin == 0 && bounds.nodes > 1 {
        goals.push(goal("VotersTakePart", |voters| voters.iter().all(|it| it.takes_part)));
    }
    Liveness {
        expires: ticks,
        may_be_first: |voters, first| {
            let mut candidates = voters.iter().filter(|it| it.is_campaigning).peekable();
            candidates.peek().is_none() || candidates.any(|it| it.id() == first)
        },
        // A bootstrap needs every voter.
        may_be_down: if bounds.begin > 0 && bounds.nodes > 2 { |_| true } else { |_| false },
        within: Box::new(move |it| {
            it.term().get() <= u64::from(bounds.terms) + MORE_TERMS
                && it.server.lease().is_none_or(|lease| lease.number <= MAX_RENEWALS)
        }),
        goals,
    }
}

/// The timers run for their real durations. The first server always draws its shortest timeout, and the others their longest.
fn ticks(timer: Timer, is_first: bool) -> u8 {
    let Timer::Server(timer) = timer else { return WORK_TICKS };
    let (shortest, longest) = timer.duration(Timing::default()).into_inner();
    lease_clocks::calm(if is_first { shortest } else { longest })
}

/// The bounds within which a run after the end of the faults can be replayed.
pub(super) fn endless(bounds: Bounds) -> Bounds {
    Bounds { endless: true, heartbeats: Faults::ENDLESS, ..bounds }
}

const THREE: Bounds = Bounds { works: true, terms: 1, heartbeats: 0, ..Bounds::DEFAULT };
const TWO: Bounds = Bounds { nodes: 2, ..THREE };
const TWO_MEET: Bounds = Bounds { begin: 0, ..TWO };
const ALONE: Bounds = Bounds { nodes: 1, begin: 0, ..THREE };

pub(super) const PROFILES: &[(&str, Bounds)] = &[
    ("alone", Bounds { terms: 2, heartbeats: 1, resigns: true, crashes: 1, late_timers: 1, ..ALONE }),
    ("bootstrap", Bounds { crashes: 1, heartbeats: 1, ..TWO_MEET }),
    ("hand-over", Bounds { terms: 2, resigns: true, ..TWO }),
    ("one-is-down", Bounds { crashes: 1, heartbeats: 1, ..THREE }),
    ("three-meet", Bounds { begin: 0, ..THREE }),
    ("fast-hand-over", Bounds { fast: 2, resigns: true, ..TWO }),
    ("fast-restart", Bounds { fast: 2, crashes: 1, heartbeats: 1, ..TWO }),
];

pub(super) const MUTANTS: &[Mutant] = &[
    Mutant::of_host(
        "winner-waits-for-ever",
        "a winner's wait never ends",
        || Tamper {
            performs: |ops| without(ops, |op| matches!(op, Op::Arm(Timer::Server(Wait(_))))),
            ..Tamper::default()
        },
        "CandidatesLead",
        TWO_MEET,
    ),
    Mutant::of_host(
        "leader-never-renews",
        "a leader never renews its lease",
        || Tamper { ignores: |_, event| *event == Event::Timer(HEARTBEAT), ..Tamper::default() },
        "LeaderLeftAlone",
        ALONE,
    ),
    Mutant::of_host(
        "late-voter-shut-out",
        "a voter that has ended its bootstrap answers no greeting",
        || Tamper {
            performs: |ops| {
                without(ops, |op| matches!(op, Op::Send { message: Message::Bootstrapped(_), .. }))
            },
            ..Tamper::default()
        },
        "VotersTakePart",
        TWO_MEET,
    ),
];
