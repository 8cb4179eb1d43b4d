//! Dead messages: those that can no longer change anything, so that the checker may forget them.
//!
//! Claims and reports are never dead, because even stale ones are answered. Announcements are dead only below
//! the floor or in a gap: a contractor whose bid has expired, or was lost in a crash, is asked again by a late
//! announcement of any round.

use althing::contract_net::award::Pricing;
use althing::contract_net::contractor::Contractor;
use althing::contract_net::ledger::{Phase, Task};
use althing::contract_net::manager::Manager;
use althing::contract_net::participant::Participant;
use althing::contract_net::{AgentId, Claim, Epoch, Message, Round, Rules, TaskId};
use althing::node::NodeId;

use super::Node;

/// Whether the message can no longer change anything at its receiver.
pub(crate) fn is_dead<R: Rules>(message: &Message, from: NodeId, receiver: &Node<R>) -> bool {
    match receiver {
        Participant::Manager(manager) => is_dead_to_manager(message, AgentId::from(from), manager),
        Participant::Contractor(contractor) => is_dead_to_contractor(message, contractor),
    }
}

fn is_dead_to_manager<R: Rules>(message: &Message, from: AgentId, manager: &Manager<Pricing, R>) -> bool {
    if let Message::Bid { task, round, .. } | Message::Refuse { task, round, .. } = *message
        && manager.expects_answer(from.node(), task, round)
    {
        return false;
    }
    let Some(task) = manager.ledger().task(message.task()) else {
        // The task is forgotten, unless a stranger is answering an earlier ledger.
        let is_answer =
            matches!(message, Message::Bid { .. } | Message::Refuse { .. } | Message::Decline { .. });
        return is_answer && manager.ledger().agent(from).is_some();
    };

    match message {
        Message::Bid { round, .. } | Message::Refuse { round, .. } => is_over(*round, task),
        // An award is released at most once in its epoch. After that, a decline changes nothing.
        Message::Decline { epoch, .. } => {
            let current = task.tenure().is_some_and(|it| it.epoch == *epoch && it.agent == from);
            *epoch < task.epoch || *epoch == task.epoch && !(current && task.phase == Phase::Awarded)
        }
        Message::Claim { .. } | Message::Report { .. } => false,
        Message::Announce { .. } | Message::Award { .. } | Message::Reject { .. } => false,
        Message::Go { .. } | Message::ReportAck { .. } | Message::Cancel { .. } => false,
        Message::Floor { .. } | Message::Gap { .. } => false,
    }
}

/// Whether the manager accepts no more bids for this round. After an award, only a later round can follow.
fn is_over(round: Round, task: &Task) -> bool {
    match task.phase {
        Phase::Waiting { .. } => false,
        Phase::Bidding => round < task.round,
        Phase::Awarded => round <= task.round,
        Phase::Done | Phase::Cancelled | Phase::Unallocated(_) => true,
    }
}

fn is_dead_to_contractor<R: Rules>(message: &Message, contractor: &Contractor<R>) -> bool {
    let fence = contractor.promises().fence(message.task());
    let floor = contractor.promises().floor_of(message.task());
    match *message {
        // A floor in a gap may still drop the promises below that gap.
        Message::Floor { task } => task <= contractor.promises().floor(),
        Message::Gap { end, .. } => end <= floor,
        _ if message.task() < floor => true,
        // The latest award is not dead: the contractor answers it with its decline or report.
        Message::Award { epoch, .. } => epoch < fence,
        Message::Go { task, epoch, claim } => {
            epoch < fence || epoch == fence && is_granted_in_vain(contractor, task, epoch, claim)
        }
        Message::ReportAck { task, epoch, .. } | Message::Cancel { task, epoch } => {
            epoch < fence || epoch == fence && contractor.promises().get(task).is_some_and(|it| it.settled)
        }
        Message::Announce { .. } | Message::Reject { .. } => false,
        Message::Bid { .. } | Message::Refuse { .. } | Message::Claim { .. } => false,
        Message::Decline { .. } | Message::Report { .. } => false,
    }
}

/// Whether a grant of this claim, under the contractor's latest award, changes nothing and never will: the
/// award is over, the claim is no longer pending, or it was made before a crash.
fn is_granted_in_vain<R: Rules>(
    contractor: &Contractor<R>,
    task: TaskId,
    epoch: Epoch,
    claim: Claim,
) -> bool {
    let is_over = contractor
        .promises()
        .get(task)
        .is_some_and(|it| it.outcome.is_some() || it.settled || claim.start < it.start);
    let work = contractor.work(task).filter(|work| work.epoch == epoch);
    is_over || work.is_some_and(|work| work.pending != Some(claim) && claim <= work.latest)
}
