//! What must happen once faults have ended, even if one of two contractors stays down.
//!
//! Choices go on after the faults, and inputs don't. So what a willing application does is a choice here, and all else is an input.

use althing::contract_net::contractor::Timer::Claim;
use althing::contract_net::jobs::{ContractorInput, Timer, session};
use althing::contract_net::{TaskId, manager};
use althing::{Event, NodeId, Op};
use althing_check::{Goal, How, Liveness, Tamper};

use super::environment::{Input, answer, bid, cost, ended, remove, result, submit};
use super::guest::Guest;
use super::manager::Manager;
use super::mutants::Mutant;
use super::profiles::{FROM_THE_START, ONE_ATTEMPT, SESSION};
use super::worker::Worker;
use super::{Bounds, Node, REPLACEMENT};
use crate::effects::without;
use crate::lease_clocks;

/// Work ends with the grant of this claim, so it outlasts the first lease of both sides.
const LAST_CLAIM: u32 = 5;

/// Runs may go this far. The published rules never need as much.
const MAX_CLAIMS: u32 = 12;
const MAX_ATTEMPTS: u64 = 20;
const MAX_RENEWALS: u8 = 60;
const MAX_JOINS: u8 = 12;

pub(super) fn liveness(bounds: Bounds) -> Liveness<Node> {
    let goal = |name, reached| Goal { name, how: How::AtLast, reached };
    let mut goals = vec![goal("JobsGetDone", are_done), goal("NothingIsLeft", are_idle)];
    if (bounds.crashes > 0 || bounds.setbacks) && bounds.sessions == 0 {
        goals.push(goal("ContractorsReturn", are_members));
    }
    Liveness {
        expires: |(Node::Manager(timer) | Node::Contractor(timer) | Node::Session(timer)), _| {
            lease_clocks::calm(timer.duration())
        },
        may_be_first: |_, first| first == NodeId::default(),
        may_be_down: if bounds.contractors > 1 && bounds.sessions == 0 {
            |node| node != NodeId::default()
        } else {
            |_| false
        },
        within: Box::new(|node| match node {
            Node::Manager(it) => it.ledger().tasks().all(|(id, _)| id.get() <= MAX_ATTEMPTS),
            Node::Session(it) => it.renewals <= MAX_RENEWALS && it.joins <= MAX_JOINS,
            Node::Contractor(it) => {
                it.inner.contractor().works().all(|(_, work)| work.latest.number <= MAX_CLAIMS)
            }
        }),
        goals,
    }
}

/// A willing application bids, works for longer than a lease, and stops when it is told to.
///
/// It bids only for as many attempts as the jobs can need if no healthy holder loses its award: one for each job, and one for
/// an auction that was open when the faults ended. A contractor that was down or busy then can cost one more.
pub(super) fn willing(bounds: Bounds, node: &Node) -> Vec<Input> {
    if let Node::Session(guest) = node {
        return willing_in_session(bounds, guest);
    }
    let Node::Contractor(Worker { inner: it, .. }) = node else { return Vec::new() };
    let last = u64::from(bounds.attempts) + u64::from(bounds.jobs) + u64::from(bounds.contractors) + 1;
    let calls = it.contractor().calls().filter(|(id, call)| call.bid.is_none() && id.get() <= last);
    let ends = it.contractor().works().filter_map(|(id, work)| {
        let is_done = work.granted.is_some_and(|claim| claim.number >= LAST_CLAIM);
        (is_done || work.stopping).then(|| ended(id, is_done))
    });
    calls.map(|(id, _)| bid(id, it.contractor().id())).chain(ends).collect()
}

fn willing_in_session(bounds: Bounds, guest: &Guest) -> Vec<Input> {
    let bids = guest
        .questions
        .iter()
        .take(1)
        .map(|(id, task)| ContractorInput::Bid(*id, Some(cost(bounds, guest, task))));
    let done = guest.running.iter().filter(|(_, grants)| u32::from(**grants) >= LAST_CLAIM);
    let ends = done.map(|(id, _)| ContractorInput::Ended(*id, Some(result(*id))));
    bids.chain(ends)
        .chain(guest.stopping.iter().map(|id| ContractorInput::Ended(*id, None)))
        .map(answer)
        .collect()
}

/// All that applications can do until faults end.
pub(super) fn inputs(bounds: Bounds) -> Vec<Input> {
    let mut inputs = Vec::new();
    for attempt in (1..=bounds.attempts.into()).map(TaskId::new) {
        if bounds.sessions > 0 {
            inputs.extend(
                bounds.results.then(|| answer(ContractorInput::Ended(attempt, Some(result(attempt))))),
            );
            continue;
        }
        inputs.extend(bounds.results.then(|| ended(attempt, true)));
        if bounds.results && bounds.lingers {
            inputs.push(Node::Contractor(ContractorInput::Stopping(attempt, result(attempt))));
        }
        inputs.extend(bounds.setbacks.then(|| ended(attempt, false)));
        if bounds.setbacks || bounds.passes {
            inputs.push(Node::Contractor(ContractorInput::Bid(attempt, None)));
        }
    }
    if bounds.replaces {
        inputs.extend([remove("a"), submit(bounds, REPLACEMENT)]);
    }
    inputs.extend(bounds.removes.then(|| remove("b")));
    inputs
}

fn manager<'a>(nodes: &[&'a Node]) -> &'a Manager {
    nodes.iter().find_map(|node| node.as_manager()).expect("the manager is never down")
}

fn are_done(nodes: &[&Node]) -> bool {
    let jobs = &manager(nodes).inner;
    jobs.keys().filter_map(|key| jobs.job(key)).all(|job| job.result.is_some())
}

fn are_idle(nodes: &[&Node]) -> bool {
    manager(nodes).ledger().tasks().next().is_none()
        && manager(nodes).bounds.sessions().all(|node| manager(nodes).ledger().agent(node.into()).is_none())
        && nodes.iter().filter_map(|node| node.as_contractor()).all(Worker::is_idle)
}

fn are_members(nodes: &[&Node]) -> bool {
    let mut ids = nodes.iter().filter_map(|node| node.as_contractor()).map(|it| it.inner.contractor().id());
    ids.all(|id| manager(nodes).ledger().agent(id.into()).is_some_and(|it| it.is_member))
}

const WORKING: Bounds = Bounds { goals: true, ..ONE_ATTEMPT };
const UNWILLING: Bounds = Bounds { goals: true, ..FROM_THE_START };

/// A network that reorders batches for ever ends each link, so these goals need connections.
const IN_SESSION: Bounds = Bounds { goals: true, working: false, reliable: true, links: 2, ..SESSION };
const TAKEOVER: Bounds = Bounds { contractors: 2, sessions: 1, crashes: 1, ..IN_SESSION };

pub(super) const PROFILES: &[(&str, Bounds)] = &[
    ("crash", Bounds { crashes: 1, ..UNWILLING }),
    ("renewal", Bounds { claims: 2, ..WORKING }),
    ("replaced", Bounds { replaces: true, ..WORKING }),
    ("two-jobs", Bounds { jobs: 2, ..UNWILLING }),
    ("one-is-down", Bounds { contractors: 2, ..UNWILLING }),
    ("session-losses", Bounds { losses: 2, ..IN_SESSION }),
    ("session-crash", TAKEOVER),
];

pub(super) const MUTANTS: &[Mutant] = &[
    Mutant::of_host(
        "jobs-sleep-for-ever",
        "a backoff never ends",
        || Tamper {
            ignores: |_, event| matches!(event, Event::Timer(Node::Manager(Timer::Backoff(..)))),
            ..Tamper::default()
        },
        "JobsGetDone",
        WORKING,
    ),
    Mutant::of_host(
        "jobs-never-renew",
        "a healthy contractor loses each lease before its work is done",
        || Tamper {
            ignores: |_, event| {
                matches!(event, Event::Timer(Node::Contractor(Timer::Contractor(Claim(_), _))))
            },
            ..Tamper::default()
        },
        "JobsGetDone",
        WORKING,
    ),
    Mutant::of_host(
        "jobs-stay-with-the-dead",
        "the manager's lease never ends, so a contractor that is down keeps its job",
        || Tamper {
            performs: |ops| {
                without(ops, |op| {
                    matches!(op, Op::Arm(Node::Manager(Timer::Manager(manager::Timer::Lease(..), _))))
                })
            },
            ..Tamper::default()
        },
        "JobsGetDone",
        Bounds { contractors: 2, working: false, results: false, ..WORKING },
    ),
    Mutant::of_host(
        "jobs-report-once",
        "a contractor never repeats a report, and so keeps it for ever",
        || Tamper {
            ignores: |_, event| matches!(event, Event::Timer(Node::Contractor(Timer::Report(_)))),
            ..Tamper::default()
        },
        "NothingIsLeft",
        WORKING,
    ),
    Mutant::of_host(
        "jobs-greet-once",
        "a contractor that has missed an auction never joins again",
        || Tamper {
            ignores: |_, event| *event == Event::Timer(Node::Contractor(Timer::Hello)),
            ..Tamper::default()
        },
        "ContractorsReturn",
        UNWILLING,
    ),
    Mutant::of_host(
        "jobs-keep-dead-sessions",
        "a session never expires, so the manager keeps it for ever",
        || Tamper {
            performs: |ops| {
                without(ops, |op| {
                    matches!(op, Op::Arm(Node::Manager(Timer::Session(session::Timer::Expiry(..), _))))
                })
            },
            ..Tamper::default()
        },
        "NothingIsLeft",
        IN_SESSION,
    ),
];
