//! Judges the end of a window. Several assignments may be optimal, so the twin does not predict the winners.

use althing::contract_net::award::Pricing;
use althing::contract_net::ledger::Command;
use althing::contract_net::manager::Input;
use althing::contract_net::{AgentId, TaskId};

use super::runs::Run;
use super::twin::{Event, ManagerTwin, subject};

pub(super) struct Window<'a> {
    /// The tasks that the host has named, except those that are not open or are blocked by an awarded task.
    pub(super) tasks: Vec<TaskId>,
    twin: &'a ManagerTwin,
}

/// Each award matches a bid, and no other assignment saves more of the reserves. For the other tasks, the time for bids is over.
pub(super) fn a_window_gains_the_most(run: &Run) {
    let window = Window::of(run).expect("the step ends a window");
    let mut after_awards = run.before.clone();
    let mut gain = 0;
    let mut other_writes = Vec::new();

    for write in run.boss.written() {
        assert!(subject(&write).is_some_and(|task| window.tasks.contains(&task)), "{write:?}");
        let Command::Award { task, agent, price, .. } = write else {
            other_writes.push(write);
            continue;
        };

        let cost = run.before.bid(task, agent).cost;
        assert_eq!(write, run.before.award(task, agent, price));
        assert!(
            if run.before.pricing == Pricing::AsBid { price == cost } else { price >= cost },
            "{write:?}"
        );
        gain += run.before.ledger.tasks[&task].reserve.get() - cost.get();
        after_awards.write(&write);
    }

    // The solver does not know what tasks touch, so a window with rivals promises no optimum.
    if !window.has_rivals() {
        assert_eq!(gain, window.greatest_gain(&window.tasks, &[]));

        let left = window.tasks.iter().filter(|task| after_awards.ledger.open(**task).is_ok());
        assert_eq!(other_writes, Vec::from_iter(left.filter_map(|task| after_awards.close(*task))));
    }
}

impl<'a> Window<'a> {
    /// The window that the latest step has ended, if there is one.
    pub(super) fn of(run: &'a Run) -> Option<Self> {
        let Some(Event::Input(Input::Clear(named))) = &run.event else { return None };
        let ledger = &run.before.ledger;
        let can_start = |task: &TaskId| ledger.open(*task).is_ok() && ledger.blocker(*task).is_none();
        Some(Self { tasks: named.iter().copied().filter(can_start).collect(), twin: &run.before })
    }

    /// Whether two of its tasks touch the same thing.
    pub(super) fn has_rivals(&self) -> bool {
        let touches = |task| &self.twin.ledger.tasks[task].terms.touches;
        let has_rival =
            |task| self.tasks.iter().any(|other| other != task && !touches(other).is_disjoint(touches(task)));
        self.tasks.iter().any(has_rival)
    }

    /// Tries every assignment of these tasks. `winners` has the agents of the tasks before them.
    fn greatest_gain(&self, tasks: &[TaskId], winners: &[AgentId]) -> u64 {
        let Some((task, rest)) = tasks.split_first() else { return 0 };
        let reserve = self.twin.ledger.tasks[task].reserve;
        let mut greatest = self.greatest_gain(rest, winners);

        for (agent, bid) in self.twin.bids(*task) {
            let won = winners.iter().filter(|winner| **winner == agent).count();
            if bid.cost <= reserve && won < self.twin.ledger.room(agent) as usize {
                let later = self.greatest_gain(rest, &[winners, &[agent]].concat());
                greatest = greatest.max(reserve.get() - bid.cost.get() + later);
            }
        }
        greatest
    }
}
