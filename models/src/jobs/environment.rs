//! What the applications and the timers may do within some bounds.

use std::sync::Arc;

use althing::contract_net::jobs::{ContractorInput, ManagerInput, Timer};
use althing::contract_net::{Money, TaskId, contractor, manager};
use althing::{Event, Machine, NodeId};
use althing_check::time::Window;

use super::manager::Manager;
use super::mutants::Broken;
use super::worker::Worker;
use super::{Bounds, Node, REPLACEMENT};
use crate::lease_clocks;

pub(super) fn window(bounds: Bounds, rules: Broken, timer: <Node as Machine>::Timer) -> Window {
    let holder = if bounds.lingers { lease_clocks::fine::holder } else { lease_clocks::holder };
    let successor = if bounds.lingers { lease_clocks::fine::successor } else { lease_clocks::successor };
    match timer {
        Node::Contractor(timer @ Timer::Contractor(contractor::Timer::Lease(..), _)) => {
            holder(timer.duration())
        }
        Node::Contractor(Timer::Grace(_, timing)) => holder(timing.lease() / 4),
        Node::Manager(timer @ (Timer::Manager(manager::Timer::Lease(..), _) | Timer::Grace(..))) => {
            successor(rules.duration(timer))
        }
        _ => Window::ANY,
    }
}

pub(super) type Input = <Node as Machine>::Input;

pub(super) fn submit(task: &str) -> Input {
    Node::Manager(ManagerInput::Submit(task[..1].into(), task.into()))
}

pub(super) fn remove(key: &str) -> Input {
    Node::Manager(ManagerInput::Remove(key.into()))
}

/// The first contractor is the cheapest for the first attempt, and the last one for all others.
pub(super) fn bid(attempt: TaskId, node: NodeId) -> Input {
    let cost = if attempt.get() == 1 { node.get() } else { 9 - node.get() };
    Node::Contractor(ContractorInput::Bid(attempt, Some(Money::new(cost.into()))))
}

/// A result is the number of its attempt.
pub(super) fn result(attempt: TaskId) -> Arc<str> {
    attempt.to_string().into()
}

pub(super) fn ended(attempt: TaskId, has_result: bool) -> Input {
    Node::Contractor(ContractorInput::Ended(attempt, has_result.then(|| result(attempt))))
}

pub(super) fn choices(bounds: Bounds, node: &Node) -> Vec<Input> {
    match node {
        Node::Manager(manager) => requests(bounds, manager),
        Node::Contractor(worker) => answers(bounds, worker),
    }
}

/// Some are in vain, because the key is taken or unknown.
fn requests(bounds: Bounds, manager: &Manager) -> Vec<Input> {
    let requests = [
        (bounds.replaces && !manager.has_task(REPLACEMENT)).then(|| remove("a")),
        bounds.replaces.then(|| submit(REPLACEMENT)),
        bounds.removes.then(|| remove("b")),
    ];
    requests.into_iter().flatten().collect()
}

fn answers(bounds: Bounds, worker: &Worker) -> Vec<Input> {
    let contractor = worker.inner.contractor();
    let mut inputs = Vec::new();
    for (attempt, _) in contractor.calls().filter(|(_, call)| call.bid.is_none()) {
        let answer = |cost| Node::Contractor(ContractorInput::Bid(attempt, cost));
        if bounds.prices {
            inputs.extend([0, u64::MAX].map(|cost| answer(Some(Money::new(cost)))));
        } else {
            inputs.push(bid(attempt, contractor.id()));
        }
        inputs.extend((bounds.setbacks || bounds.passes).then(|| answer(None)));
    }
    for (attempt, work) in contractor.works().filter(|(_, work)| work.executing || work.stopping) {
        inputs.extend(bounds.results.then(|| ended(attempt, true)));
        inputs.extend((bounds.setbacks || work.stopping).then(|| ended(attempt, false)));
        if bounds.results && bounds.lingers {
            inputs.push(Node::Contractor(ContractorInput::Stopping(attempt, result(attempt))));
        }
    }
    inputs
}

pub(super) fn allows(bounds: Bounds, node: &Node, event: &Event<Node>) -> bool {
    let timer = match event {
        Event::Timer(Node::Manager(timer) | Node::Contractor(timer)) if !bounds.endless => timer,
        Event::Input(input) => return choices(bounds, node).contains(input),
        Event::Timer(_) | Event::Message { .. } => return true,
    };
    match timer {
        // If the first contractor is cut off, a second one can take over only if the auction does not wait for it.
        Timer::Manager(manager::Timer::Bids(_), _) => {
            bounds.setbacks || bounds.contractors > 1 && !bounds.reliable
        }
        Timer::Manager(..) | Timer::Contractor(..) | Timer::Report(_) if bounds.reliable => false,
        Timer::Hello if bounds.reliable => bounds.setbacks || bounds.newcomer || bounds.crashes > 0,
        Timer::Contractor(contractor::Timer::Claim(attempt), _) => {
            let work = node.as_contractor().and_then(|it| it.inner.contractor().work(*attempt));
            work.is_none_or(|work| work.latest.number < bounds.claims.into())
        }
        Timer::Contractor(contractor::Timer::Bid(_), _) => bounds.setbacks,
        _ => true,
    }
}
