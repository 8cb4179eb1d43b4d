//! The twin's part in forgetting: which tasks go, and which floor and gaps the contractors hear of.

use std::collections::{BTreeMap, BTreeSet};

use althing::Op;
use althing::contract_net::ledger::Command;
use althing::contract_net::manager::Input;
use althing::contract_net::{AgentId, Message, Refusal, TaskId};

use super::bidding::Performed;
use super::runs::Run;
use super::twin::{Event, ManagerTwin};
use crate::laws::ledger::twin::has_ended;

#[derive(Clone, Default)]
pub(super) struct Gaps {
    /// Each number in a gap.
    numbers: BTreeSet<u64>,
    /// The start of the gap that each member has heard of last.
    told: BTreeMap<AgentId, u64>,
    /// The messages that the latest event calls for.
    pub(super) due: Vec<(AgentId, Message)>,
}

/// However many tasks a step forgets or detaches.
pub(super) fn forgetting_costs_one_sync(run: &Run) {
    if run.after.writes.iter().any(|write| matches!(write, Command::Forget { .. } | Command::Detach { .. })) {
        assert_eq!(run.boss.ops.iter().filter(|op| matches!(op, Op::Sync)).count(), 1);
    }
}

impl ManagerTwin {
    /// Follows the real manager's order. Panics if one of its writes is not due, or one that is due is missing.
    pub(super) fn forget_requested(&mut self, performed: Performed<'_>) {
        for op in performed {
            let Op::Write(write @ (Command::Forget { task } | Command::Detach { task })) = op else {
                continue;
            };
            assert_eq!(self.due_write(*task).as_ref(), Some(write));
            self.write(write.clone());

            if matches!(write, Command::Forget { .. }) {
                self.to_forget.remove(task);
                self.interrupted.remove(task);
                self.raise_floor();
                self.add_gap_around(task.get());
            }
        }

        assert_eq!(self.to_forget.iter().find_map(|task| self.due_write(*task)), None);
    }

    fn due_write(&self, task: TaskId) -> Option<Command> {
        if !self.to_forget.contains(&task) {
            None
        } else if !self.stopping.contains(&task) && self.ledger.dependents(task).is_empty() {
            Some(Command::Forget { task })
        } else if !self.ledger.tasks[&task].terms.after.is_empty() {
            Some(Command::Detach { task })
        } else {
            None
        }
    }

    /// `ForgetAll` refuses each task that is unknown or has not ended, and still forgets the others.
    pub(super) fn partial_refusals(&self, event: &Event) -> Vec<Refusal> {
        let Event::Input(Input::ForgetAll(tasks)) = event else { return Vec::new() };
        tasks.iter().filter_map(|task| self.refusal(&Event::Input(Input::Forget(*task)))).collect()
    }

    /// The floor is the lowest task that has not ended, or that may still be created.
    pub(super) fn raise_floor(&mut self) {
        let unended = self.ledger.tasks.iter().filter(|(_, record)| !has_ended(record));
        self.floor = unended.map(|(task, _)| *task).fold(TaskId::new(self.first_new()), TaskId::min);
        self.gaps.numbers.retain(|number| *number > self.floor.get());
    }

    /// A restarted manager cannot tell the forgotten numbers from those that were skipped.
    pub(super) fn find_all_gaps(&mut self) {
        self.gaps.numbers = (0..self.first_new()).filter(|number| self.is_in_gap(*number)).collect();
    }

    fn add_gap_around(&mut self, number: u64) {
        let lower = (0..=number).rev().take_while(|lower| self.is_in_gap(*lower));
        let higher = (number..).take_while(|higher| self.is_in_gap(*higher));
        let gap = Vec::from_iter(lower.chain(higher));
        self.gaps.numbers.extend(gap);
    }

    fn is_in_gap(&self, number: u64) -> bool {
        (self.floor.get()..self.first_new()).contains(&number)
            && !self.ledger.tasks.contains_key(&TaskId::new(number))
    }

    fn first_new(&self) -> u64 {
        self.ledger.forgotten.iter().map(|task| task.get() + 1).max().unwrap_or(0)
    }
}

impl Gaps {
    /// A winner hears of the gap below its previous one, or else of the highest.
    pub(super) fn take_turn(&mut self, winner: AgentId) {
        let starts = self.numbers.iter().copied().filter(|number| !self.numbers.contains(&(number - 1)));
        let lower = starts.clone().filter(|start| self.told.get(&winner).is_some_and(|told| start < told));
        let Some(start) = lower.max().or(starts.max()) else { return };
        let end = start + (start..).take_while(|number| self.numbers.contains(number)).count() as u64;

        self.told.insert(winner, start);
        self.due.push((winner, Message::Gap { start: TaskId::new(start), end: TaskId::new(end) }));
    }

    pub(super) fn forget(&mut self, agent: AgentId) {
        self.told.remove(&agent);
    }
}
