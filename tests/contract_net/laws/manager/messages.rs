//! The messages of a step follow from the difference between the states before and after it.

use althing::Capabilities;
use althing::contract_net::ledger::{Award, Command, Task};
use althing::contract_net::manager::Timer;
use althing::contract_net::{Ack, AgentId, Message, Offer, Phase, Tenure};

use super::runs::Run;
use super::twin::{Event, ManagerTwin};
use crate::laws::ledger::twin::latest_tenure;
use crate::laws::sorted;

type Letter = (AgentId, Message);

pub(super) fn each_contractor_is_told_what_concerns_it(run: &Run) {
    let mut expected = announcements(run);
    expected.extend(news(run));
    expected.extend(floors(run));
    expected.extend(&run.after.gaps.due);
    expected.extend(endings(run));
    expected.extend(reply(run));

    let sent = run.boss.sent().into_iter().map(|(to, message)| (AgentId::new(to.into()), message));
    assert_eq!(sorted(sent), sorted(expected));
}

fn announcements(run: &Run) -> Vec<Letter> {
    let recalls = run.recalled.iter().map(|(task, agent)| (task, std::slice::from_ref(agent)));
    let auctions = run.announced.iter().map(|(task, agents)| (task, agents.as_slice()));

    let mut letters = Vec::new();
    for (&task, agents) in auctions.chain(recalls) {
        let Task { ref terms, round, reserve, .. } = run.after.ledger.tasks[&task];
        let offer =
            Offer { needs: terms.needs, reserve, pricing: run.after.pricing, idempotent: terms.idempotent };
        letters.extend(agents.iter().map(|agent| (*agent, Message::Announce { task, round, offer })));
    }
    letters
}

/// Each award is sent when it is new, and after a restart. The resend timer repeats an award.
fn news(run: &Run) -> Vec<Letter> {
    let mut known = if run.event.is_some() { awards_in_force(&run.before) } else { Vec::new() };
    if let Some(Event::Timer(Timer::Resend(due))) = run.event {
        known.retain(|(_, message)| !matches!(message, Message::Award { task, .. } if *task == due));
    }

    awards_in_force(&run.after).into_iter().filter(|letter| !known.contains(letter)).collect()
}

fn awards_in_force(twin: &ManagerTwin) -> Vec<Letter> {
    let mut letters = Vec::new();
    for (task, record) in twin.ledger.in_phase(Phase::Awarded) {
        let Award { agent, round, bid, price, .. } = record.award.expect("the task is awarded");
        letters.push((agent, Message::Award { task, epoch: record.epoch, round, bid, price }));
    }
    letters
}

/// The floor follows each new award. When the last task is forgotten, all members hear it.
fn floors(run: &Run) -> Vec<Letter> {
    let twin = &run.after;
    let mut agents = Vec::new();
    for write in &twin.writes {
        if let Command::Award { agent, .. } = *write {
            agents.push(agent);
        }
    }
    if twin.ledger.tasks.is_empty() && !run.before.ledger.tasks.is_empty() {
        agents.extend(twin.ledger.able(Capabilities::NONE));
    }

    agents.retain(|_| twin.floor.get() > 0);
    agents.into_iter().map(|agent| (agent, Message::Floor { task: twin.floor })).collect()
}

/// When a round ends, its bidders are rejected, except the winner. A cancelled task's worker is told to stop.
fn endings(run: &Run) -> Vec<Letter> {
    let mut letters = Vec::new();

    for (&task, before) in &run.before.ledger.tasks {
        let Some(&Task { phase, round, .. }) = run.after.ledger.tasks.get(&task) else { continue };
        if before.phase == Phase::Bidding && (phase, round) != (Phase::Bidding, before.round) {
            let winner = run.after.ledger.tenure(task).map(|tenure| tenure.agent);
            let losers = run.before.round(task).bidders().filter(|agent| Some(*agent) != winner);
            letters.extend(losers.map(|agent| (agent, Message::Reject { task, round: before.round })));
        }

        if phase == Phase::Cancelled
            && let Some(Tenure { epoch, agent }) = run.before.ledger.tenure(task)
        {
            letters.push((agent, Message::Cancel { task, epoch }));
        }
    }
    letters
}

/// A current claim is granted. Any other claim, and every report, learns whether its award has led to the accepted result,
/// or that the manager cannot tell.
fn reply(run: &Run) -> Option<Letter> {
    let event = run.event.as_ref().filter(|_| run.refusal.is_none())?;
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
    let ack = match run.after.ledger.tasks.get(&task) {
        Some(record)
            if record.phase == Phase::Done && latest_tenure(record) == Some(Tenure { epoch, agent }) =>
        {
            Ack::Accepted
        }
        Some(_) => Ack::Stale,
        None => Ack::Forgotten,
    };
    Some((agent, Message::ReportAck { task, epoch, ack }))
}
