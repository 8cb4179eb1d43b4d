//! The messages of a step follow from the difference between the states before and after it.

use althing::contract_net::ledger::{Award, Task};
use althing::contract_net::manager::Timer;
use althing::contract_net::{Ack, AgentId, Message, Offer, Phase, Tenure};

use super::runs::Run;
use super::twin::{Event, ManagerTwin};
use crate::laws::ledger::twin::latest_tenure;
use crate::laws::sorted;

type Letter = (AgentId, Message);

pub(super) fn each_contractor_is_told_what_concerns_it(run: &Run) {
    let mut expected = news(run);
    expected.extend(endings(run));
    expected.extend(reply(run));

    let sent = run.boss.sent().into_iter().map(|(to, message)| (AgentId::new(to.into()), message));
    assert_eq!(sorted(sent), sorted(expected));
}

/// Each announcement and award is sent when it is new, and after a restart. The resend timer repeats an award.
fn news(run: &Run) -> Vec<Letter> {
    let mut known = if run.event.is_some() { standing_offers(&run.before) } else { Vec::new() };
    if let Some(Event::Timer(Timer::Resend(due))) = run.event {
        known.retain(|(_, message)| !matches!(message, Message::Award { task, .. } if *task == due));
    }

    standing_offers(&run.after).into_iter().filter(|letter| !known.contains(letter)).collect()
}

/// An announcement of each open task to each member that can do it, and each award in force.
fn standing_offers(twin: &ManagerTwin) -> Vec<Letter> {
    let mut letters = Vec::new();

    for (task, &Task { ref terms, round, reserve, .. }) in twin.ledger.in_phase(Phase::Bidding) {
        let offer =
            Offer { needs: terms.needs, reserve, pricing: twin.pricing, idempotent: terms.idempotent };
        for agent in twin.invited(task) {
            letters.push((agent, Message::Announce { task, round, offer }));
        }
    }

    for (task, record) in twin.ledger.in_phase(Phase::Awarded) {
        let Award { agent, round, bid, price, .. } = record.award.expect("the task is awarded");
        letters.push((agent, Message::Award { task, epoch: record.epoch, round, bid, price }));
    }
    letters
}

/// When a task is no longer open, its bidders are rejected, except the winner. A cancelled task's worker is told to stop.
fn endings(run: &Run) -> Vec<Letter> {
    let mut letters = Vec::new();

    for (&task, before) in &run.before.ledger.tasks {
        let phase = run.after.ledger.tasks[&task].phase;
        if before.phase == Phase::Bidding && phase != Phase::Bidding {
            let winner = run.after.ledger.tenure(task).map(|tenure| tenure.agent);
            let losers = run.before.bids(task).into_iter().filter(|(agent, _)| Some(*agent) != winner);
            letters.extend(losers.map(|(agent, _)| (agent, Message::Reject { task, round: before.round })));
        }

        if phase == Phase::Cancelled
            && let Some(Tenure { epoch, agent }) = run.before.ledger.tenure(task)
        {
            letters.push((agent, Message::Cancel { task, epoch }));
        }
    }
    letters
}

/// A current claim is granted. Any other claim, and every report, learns whether its award has led to the accepted result.
fn reply(run: &Run) -> Option<Letter> {
    let event = run.event.as_ref().filter(|event| run.before.refusal(event).is_none())?;
    let &Event::Message { from, message } = event else { return None };
    let agent = AgentId::from(from);

    if let Message::Claim { task, epoch, claim } = message
        && !run.before.is_stale(event)
    {
        return Some((agent, Message::Go { task, epoch, claim }));
    }

    let (Message::Claim { task, epoch, .. } | Message::Report { task, epoch, .. }) = message else {
        return None;
    };
    let done = run.after.ledger.tasks.get(&task).filter(|record| record.phase == Phase::Done);
    let is_accepted = done.and_then(latest_tenure) == Some(Tenure { epoch, agent });
    let ack = if is_accepted { Ack::Accepted } else { Ack::Stale };
    Some((agent, Message::ReportAck { task, epoch, ack }))
}
