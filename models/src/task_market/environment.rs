//! What the caller, the contractors' applications and the timers may do within some bounds.

use std::ops::RangeInclusive;

use althing::contract_net::jobs::service::{self, Request, Ticket};
use althing::contract_net::jobs::{self, ContractorInput, ManagerInput, session};
use althing::replicated::{self, Input};
use althing::{Event, Machine, NodeId, raft};
use althing_check::time::Window;

use super::mutants::Broken;
use super::replica::{Replica, cut};
use super::{Bounds, MANAGER, Node};
use crate::lease_clocks;

type NodeInput = <Node as Machine>::Input;

/// The key of the caller's jobs. Each task begins with the key of its job.
pub(super) const KEY: &str = "a";
/// The caller submits a job, removes it, and submits another one.
const CALLS: u16 = 3;
/// The caller makes no requests for later epochs.
const MAX_EPOCHS: u64 = 8;
const BACKLOG: [&str; 2] = ["b", "c"];
/// The replicas' limit on writes. Only a large request exceeds it.
pub(super) const WRITE_LIMIT: u64 = 1_000;

/// The request for one of the caller's calls in this epoch. Each call has a slot of its own, and a new ticket in each epoch.
pub(super) fn call(call: u16, epoch: u64) -> Request {
    let input = match call {
        0 => ManagerInput::Submit(KEY.into(), "a1".into()),
        1 => ManagerInput::Remove(KEY.into()),
        _ => ManagerInput::Submit(KEY.into(), "a2".into()),
    };
    Request::Change { epoch, ticket: Ticket::new(MANAGER, call, 1, epoch), input }
}

/// Submits two jobs in one step. The write of the first one fits, and that of the second one doesn't.
fn large_request() -> NodeInput {
    let tasks = [("x", 1), ("y", WRITE_LIMIT as usize)];
    let submit = |(key, bytes): (&str, usize)| {
        (0, Request::Notify(ManagerInput::Submit(key.into(), key.repeat(bytes).into())))
    };
    Node::Replica(Input::Machine(tasks.into_iter().map(submit).collect()))
}

fn ask(request: Request) -> NodeInput {
    Node::Replica(Input::one((1, request)))
}

/// What has happened before. The first replica was elected, then the last one, then the first one again, and so on.
pub(super) fn prologue(bounds: Bounds) -> Vec<(NodeId, Event<Node>)> {
    let elect = |node| (node, Event::Timer(Node::Replica(replicated::Timer::Raft(raft::Timer::Election))));
    let mut events = Vec::new();
    if bounds.begin >= 1 {
        events.push(elect(MANAGER));
    }
    if bounds.begin == 2 {
        events.push((MANAGER, Event::Input(ask(call(0, 1)))));
        events.push((bounds.first_contractor(), Event::Input(Node::Contractor(session::Input::Reconnected))));
    }
    for key in &BACKLOG[..bounds.backlog.into()] {
        let submission = Request::Notify(ManagerInput::Submit((*key).into(), (*key).into()));
        events.push((MANAGER, Event::Input(ask(submission))));
    }
    if bounds.cut {
        events.extend(bounds.replicas().iter().map(|node| (node, Event::Input(Node::Replica(cut())))));
    }

    let last = bounds.replicas().iter().last().unwrap_or(MANAGER);
    events.extend([last, MANAGER].into_iter().cycle().take(bounds.takeovers.into()).map(elect));
    events
}

/// One request for each of the caller's calls in each of these epochs.
fn calls(epochs: RangeInclusive<u64>) -> impl Iterator<Item = NodeInput> {
    epochs.flat_map(|epoch| (0..CALLS).map(move |number| ask(call(number, epoch))))
}

pub(super) fn requests(bounds: Bounds) -> impl Iterator<Item = NodeInput> {
    let last_epoch = if bounds.requests == 0 { 0 } else { bounds.terms.min(MAX_EPOCHS) };
    calls(1..=last_epoch)
}

pub(super) fn choices(bounds: Bounds, node: &Node) -> Vec<NodeInput> {
    let mut inputs = Vec::new();
    match node {
        Node::Replica(replica) => {
            let incarnation = replica.inner.incarnation();
            if incarnation.is_some_and(|incarnation| incarnation.number <= bounds.large_writes.into()) {
                inputs.push(large_request());
            }
        }
        Node::Contractor(contractor) => {
            if contractor.joins_left > 0 {
                inputs.push(Node::Contractor(session::Input::Reconnected));
            }
            for &attempt in contractor.running.iter().filter(|_| bounds.results) {
                let ended = ContractorInput::Ended(attempt, Some(attempt.to_string().into()));
                inputs.push(Node::Contractor(session::Input::Answer(ended)));
            }
        }
    }
    inputs
}

pub(super) fn allows(bounds: Bounds, node: &Node, event: &Event<Node>) -> bool {
    match (node, event) {
        (_, Event::Input(input)) if choices(bounds, node).contains(input) => true,
        // Requests go only to a replica that runs the manager. Any other one would return them unchanged.
        (Node::Replica(replica), Event::Input(input)) => replica
            .inner
            .machine()
            .is_some_and(|service| calls(1..=service.epoch().number).any(|call| call == *input)),
        (Node::Contractor(_), Event::Input(_)) => false,
        (_, Event::Timer(Node::Contractor(jobs::Timer::Hello))) => bounds.joins > 1,
        // Under a cut, only the first contractor's renewals matter, and those of the others would multiply the states.
        (
            Node::Contractor(contractor),
            Event::Timer(Node::Contractor(jobs::Timer::Session(session::Timer::Renew, _))),
        ) => !bounds.cut || contractor.id == bounds.first_contractor(),
        (Node::Replica(replica), Event::Timer(Node::Replica(replicated::Timer::Raft(timer)))) => {
            match timer {
                raft::Timer::Election => may_stand(replica),
                raft::Timer::Heartbeat => bounds.heartbeats,
                raft::Timer::Lease | raft::Timer::Quorum => true,
            }
        }
        _ => true,
    }
}

pub(super) fn may_stand(Replica { inner, bounds, .. }: &Replica) -> bool {
    let is_candidate = inner.config().id().get() + u32::from(bounds.candidates) >= bounds.replicas.into();
    (bounds.candidates == 0 || is_candidate) && inner.raft().term().get() < bounds.terms
}

/// The budget that the event uses: 0 for the caller's requests, 1 for the contractors' repetitions, and 2 for retries.
pub(super) fn budget(event: &Event<Node>) -> Option<usize> {
    match event {
        Event::Input(Node::Replica(_)) => Some(0),
        Event::Timer(Node::Contractor(
            jobs::Timer::Hello | jobs::Timer::Session(session::Timer::Renew, _),
        )) => Some(1),
        Event::Timer(Node::Replica(replicated::Timer::Machine(
            _,
            service::Timer::Manager(
                jobs::Timer::Backoff(..)
                | jobs::Timer::Reoffer(..)
                | jobs::Timer::Session(session::Timer::Bids(_), _),
            ),
        ))) => Some(2),
        _ => None,
    }
}

pub(super) fn window(bounds: Bounds, rules: Broken, timer: <Node as Machine>::Timer) -> Window {
    match timer {
        Node::Contractor(timer @ jobs::Timer::Session(session::Timer::Lease(_), _)) => {
            lease_clocks::holder(timer.duration())
        }
        Node::Contractor(_) => Window::ANY,
        Node::Replica(replicated::Timer::Raft(raft::Timer::Heartbeat)) => {
            Window::from(bounds.patience.min(1).into())
        }
        Node::Replica(replicated::Timer::Raft(_)) => Window::from(bounds.patience.into()),
        Node::Replica(replicated::Timer::Machine(_, timer)) => match timer {
            // A lease with the number 0 is one that an earlier leader has granted.
            service::Timer::Manager(jobs::Timer::Session(session::Timer::Expiry(_, 0), _))
                if rules == Broken::NoWait =>
            {
                Window::ANY
            }
            service::Timer::Manager(
                jobs::Timer::Session(session::Timer::Expiry(..), _) | jobs::Timer::Grace(..),
            )
            | service::Timer::Restored(_) => lease_clocks::successor(timer.duration()),
            _ => Window::ANY,
        },
    }
}
