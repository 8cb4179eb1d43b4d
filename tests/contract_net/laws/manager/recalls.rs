//! Judges when a contractor is asked again for a task that it has passed on. The twin does not predict that, but bounds it.

use std::collections::BTreeMap;

use althing::Op;
use althing::contract_net::manager::Timer;
use althing::contract_net::{AgentId, TaskId};

use super::bidding::{Performed, Reply};
use super::runs::Run;
use super::twin::ManagerTwin;

/// The waits of the contractors.
#[derive(Clone, Default)]
pub(super) struct Recalls(BTreeMap<AgentId, Wait>);

/// Each number is how often the running wait has doubled, or else the next one.
#[derive(Clone, Copy, Debug)]
enum Wait {
    Running(u8),
    /// The contractor may be recalled.
    Over(u8),
    /// The contractor has passed since its wait ended, so it must wait again.
    Renewed(u8),
}

/// A contractor is recalled for one task at a time, and only while it has room and no other task waits for it.
pub(super) fn only_an_idle_contractor_is_recalled(run: &Run) {
    let twin = &run.after;
    for &(task, agent) in &run.recalled {
        assert!(twin.may_be_asked(task, agent), "agent {agent} may not take task {task}");
        assert_eq!(run.recalled.iter().filter(|(_, other)| *other == agent).count(), 1);

        let fresh =
            twin.rounds.iter().find(|round| twin.waits_for(round.task, agent)).map(|round| round.task);
        assert_eq!(fresh, None, "agent {agent} is recalled for task {task}");
    }
}

/// Otherwise its pass would last for as long as the round.
pub(super) fn an_idle_contractor_that_has_passed_waits_for_a_recall(run: &Run) {
    let twin = &run.after;
    for round in twin.rounds.iter().filter(|round| twin.is_queued(round.task)) {
        for &agent in round.unwilling.iter().filter(|agent| twin.may_be_asked(round.task, **agent)) {
            let offers = twin.rounds.iter().filter(|other| other.is_offered_to(agent)).count();
            let is_occupied = offers >= twin.ledger.room(agent) as usize;
            let is_paused = run.timers.running.contains(&Timer::Pause(agent.node()));
            let waits = twin.recalls.timer(agent).is_some();
            assert!(
                is_occupied || is_paused || waits,
                "agent {agent} is not recalled for task {}",
                round.task
            );
        }
    }

    for (agent, doublings) in twin.recalls.timers() {
        assert!(run.timers.running.contains(&Timer::Recall(agent.node(), doublings)));
    }
}

impl ManagerTwin {
    /// Notes the recalls and the waits that a step has begun. Panics if one comes too early, or a wait has the wrong length.
    pub(super) fn follow_recalls(&mut self, recalled: &[(TaskId, AgentId)], performed: Performed<'_>) {
        for &(task, agent) in recalled {
            let wait = self.recalls.0.remove(&agent);
            let Some(Wait::Over(doublings)) = wait else { panic!("agent {agent} is recalled in {wait:?}") };
            assert!(performed.contains(&Op::Arm(Timer::Recall(agent.node(), doublings))));
            self.recalls.0.insert(agent, Wait::Renewed(doublings));

            let reserve = self.ledger.tasks[&task].reserve;
            let earlier = self.round_mut(task).replies.insert(agent, Reply::Refused);
            let has_passed = matches!(earlier, Some(Reply::Bid(bid)) if bid.cost > reserve)
                || earlier == Some(Reply::Refused);
            assert!(has_passed, "agent {agent} has a bid for task {task} that may win");
            assert!(
                earlier == Some(Reply::Refused) || self.is_awaited(task),
                "task {task} loses a bid as its round ends"
            );
        }

        for op in performed {
            if let Op::Arm(Timer::Recall(node, doublings)) = *op {
                self.recalls.begin_wait(node.into(), doublings);
            }
        }
    }
}

impl Recalls {
    pub(super) fn timers(&self) -> impl Iterator<Item = (AgentId, u8)> {
        self.0.keys().filter_map(|agent| Some((*agent, self.timer(*agent)?)))
    }

    pub(super) fn timer(&self, agent: AgentId) -> Option<u8> {
        match *self.0.get(&agent)? {
            Wait::Running(doublings) => Some(doublings),
            Wait::Over(_) | Wait::Renewed(_) => None,
        }
    }

    /// The doublings begin again if the contractor has had no task to be recalled for.
    fn begin_wait(&mut self, agent: AgentId, doublings: u8) {
        let earlier = self.0.insert(agent, Wait::Running(doublings));
        let is_right = match earlier {
            Some(Wait::Running(_)) => false,
            Some(Wait::Over(next) | Wait::Renewed(next)) => doublings == next || doublings == 0,
            None => doublings == 0,
        };
        assert!(is_right, "agent {agent} waits with {doublings} doublings after {earlier:?}");
    }

    pub(super) fn expire(&mut self, agent: AgentId, doublings: u8) {
        self.0.insert(agent, Wait::Over((doublings + 1).min(5)));
    }

    pub(super) fn hear_bid(&mut self, agent: AgentId) {
        if let Some(wait) = self.0.get_mut(&agent) {
            *wait = Wait::Over(0);
        }
    }

    pub(super) fn hear_pass(&mut self, agent: AgentId) {
        if let Some(&Wait::Over(doublings)) = self.0.get(&agent) {
            self.0.insert(agent, Wait::Renewed(doublings));
        }
    }

    pub(super) fn forget(&mut self, agent: AgentId) {
        self.0.remove(&agent);
    }
}
