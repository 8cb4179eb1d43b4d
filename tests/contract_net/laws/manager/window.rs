//! Judges the end of a window. Several assignments may be optimal, so the twin does not predict the winners.

use std::collections::BTreeSet;

use althing::Op;
use althing::contract_net::award::Pricing;
use althing::contract_net::manager::{Input, Timer};
use althing::contract_net::{AgentId, Money, TaskId};

use super::bidding::{Performed, awards};
use super::runs::Run;
use super::twin::{Event, ManagerTwin};

pub(super) struct Window<'a> {
    /// The tasks that the host has named, except those that are not announced or whose things are taken.
    pub(super) tasks: Vec<TaskId>,
    twin: &'a ManagerTwin,
}

/// Each award matches a bid, and no other assignment saves more of the reserves.
pub(super) fn a_window_gains_the_most(run: &Run) {
    let Some(window) = Window::of(run) else { return };
    let mut gain = 0;

    for (task, agent, price) in window.winners(&run.boss.ops) {
        let cost = run.before.bid(task, agent).cost;
        let is_fair = if run.before.pricing == Pricing::AsBid { price == cost } else { price >= cost };
        assert!(is_fair, "task {task} goes for {price} to a bid of {cost}");
        gain += run.before.ledger.tasks[&task].reserve.get() - cost.get();
    }

    // The solver does not know what tasks touch, so a window with rivals promises no optimum.
    if !window.tasks.iter().any(|task| run.before.has_rival(*task)) {
        assert_eq!(gain, window.greatest_gain(&window.tasks, &[]));
    }
}

/// A bid that equals the reserve gains nothing, so it wins either in the window, or when the time for bids is over right after it.
/// Only in the second case do the contractors without an answer become silent. Returns those that did.
pub(super) fn silenced_by_awards_without_gain(run: &Run) -> Vec<AgentId> {
    let Some(window) = Window::of(run) else { return Vec::new() };
    let mut silenced = Vec::new();

    for (task, agent, _) in window.winners(&run.boss.ops) {
        if run.before.bid(task, agent).cost == run.before.ledger.tasks[&task].reserve {
            silenced.extend(run.before.unanswered(task));
        }
    }
    silenced.retain(|agent| run.boss.machine.is_silent(agent.node()));
    silenced
}

impl ManagerTwin {
    /// Follows the awards of a window. For its other tasks, the time for bids is over.
    pub(super) fn clear(&mut self, named: &BTreeSet<TaskId>, performed: Performed<'_>) {
        let before = self.clone();
        let window = Window::new(&before, named);
        for (task, agent, price) in window.winners(performed) {
            self.write(before.award(task, agent, price));
        }

        for task in window.tasks {
            // A task that has lost a thing to its rival may go on.
            let is_closed = !before.has_rival(task) || performed.contains(&Op::Disarm(Timer::Bids(task)));
            if self.is_running(task) && is_closed {
                self.close(task, performed);
            }
        }
    }
}

impl<'a> Window<'a> {
    /// The window that the latest step has ended, if there is one.
    pub(super) fn of(run: &'a Run) -> Option<Self> {
        let Some(Event::Input(Input::Clear(named))) = &run.event else { return None };
        run.is_news.then(|| Self::new(&run.before, named))
    }

    fn new(twin: &'a ManagerTwin, named: &BTreeSet<TaskId>) -> Self {
        let can_start = |task: &TaskId| twin.is_running(*task) && !twin.is_disturbed(*task);
        Self { tasks: named.iter().copied().filter(can_start).collect(), twin }
    }

    /// The awards that the solver may have chosen. Others can follow, once the closing has shown a preferred rival to be silent.
    fn winners(&self, performed: Performed<'_>) -> Vec<(TaskId, AgentId, Money)> {
        let is_eligible = |task, agent| self.tasks.contains(&task) && self.twin.may_win(task, agent);
        awards(performed).filter(|(task, agent, _)| is_eligible(*task, *agent)).collect()
    }

    /// Tries every assignment of these tasks. `winners` has the agents of the tasks before them.
    fn greatest_gain(&self, tasks: &[TaskId], winners: &[AgentId]) -> u64 {
        let Some((task, rest)) = tasks.split_first() else { return 0 };
        let reserve = self.twin.ledger.tasks[task].reserve;
        let mut greatest = self.greatest_gain(rest, winners);

        for (agent, bid) in self.twin.eligible_bids(*task) {
            let won = winners.iter().filter(|winner| **winner == agent).count();
            if won < self.twin.ledger.room(agent) as usize {
                let later = self.greatest_gain(rest, &[winners, &[agent]].concat());
                greatest = greatest.max(reserve.get() - bid.cost.get() + later);
            }
        }
        greatest
    }
}
