//! Judges the moments at which tasks are announced. The twin does not predict them, but these laws bound them.

use althing::Op;
use althing::contract_net::manager::Timer;
use althing::contract_net::{AgentId, Message};

use super::runs::Run;
use super::twin::Event;

/// A contractor may be left out only while it pauses, or while it has as many offers as free slots. A window has no such limit.
pub(super) fn no_task_waits_beside_an_idle_contractor(run: &Run) {
    let twin = &run.after;
    for round in &twin.rounds {
        for &agent in twin.ledger.agents.keys().filter(|agent| twin.waits_for(round.task, **agent)) {
            let offers = twin.rounds.iter().filter(|other| other.is_offered_to(agent)).count();
            let is_occupied = !twin.has_windows && offers >= twin.ledger.room(agent) as usize;
            let is_paused = run.timers.running.contains(&Timer::Pause(agent.node()));
            assert!(is_occupied || is_paused, "task {} waits beside agent {agent}", round.task);
        }
    }
}

/// Among the contractors that hear of a task, there is one for which no older task waits. A silent one hears first of the tasks
/// that are due a raise.
pub(super) fn the_oldest_task_is_announced_first(run: &Run) {
    let twin = &run.after;
    for &task in run.announced.keys().filter(|task| !run.before.is_running(**task)) {
        let is_oldest_for = |agent: &AgentId| {
            let is_urgent = twin.silent.contains(agent) && twin.is_raise_due(task);
            let mut older =
                twin.older_rounds(task).filter(|older| !is_urgent || twin.is_raise_due(older.task));
            !older.any(|older| twin.waits_for(older.task, *agent))
        };
        assert!(twin.audience(task).iter().any(is_oldest_for), "task {task} has overtaken an older one");
    }
}

/// Without a pause, the manager would either ask again at once, or never.
pub(super) fn only_silent_or_unexpectedly_busy_contractors_pause(run: &Run) {
    let busy = match run.event {
        Some(Event::Message { from, message: Message::Refuse { busy: true, .. } }) if run.is_news => {
            Some(from).filter(|node| run.before.ledger.room((*node).into()) > 0)
        }
        Some(_) | None => None,
    };

    for op in &run.boss.ops {
        if let Op::Arm(Timer::Pause(node)) = *op {
            assert!(busy == Some(node) || run.after.silent.contains(&node.into()), "{op:?}");
        }
    }
    assert!(busy.is_none_or(|node| run.timers.running.contains(&Timer::Pause(node))));
}

/// No auction waits for a silent contractor, so its answer must count for as long as its pause lasts.
pub(super) fn a_silent_contractor_can_show_that_it_is_alive(run: &Run) {
    let twin = &run.after;
    for agent in run.announced.values().flatten().filter(|agent| twin.silent.contains(agent)) {
        assert!(
            run.timers.running.contains(&Timer::Pause(agent.node())),
            "agent {agent} has no time to answer"
        );
    }

    for &agent in &twin.silent {
        if run.boss.armed(Timer::Pause(agent.node())) {
            let (task, _) = twin.probes[&agent];
            assert!(twin.round(task).is_offered_to(agent), "agent {agent} was not asked for task {task}");
        }
    }
}
