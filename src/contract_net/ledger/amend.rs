//! Changes that no [`Command`](super::Command) makes. Only the task list needs them.

use core::ops::Bound::{Excluded, Unbounded};

use crate::contract_net::ids::TaskId;
use crate::contract_net::ledger::{Amendment, Ledger, Phase, Task, UnallocatedReason, fold};
use crate::contract_net::terms::Terms;

impl Ledger {
    /// The tasks with higher numbers.
    pub(crate) fn tasks_after(&self, task: Option<TaskId>) -> impl Iterator<Item = (TaskId, &Task)> {
        self.records().range((task.map_or(Unbounded, Excluded), Unbounded)).map(|(id, task)| (*id, task))
    }

    /// Replaces the terms of a task that is neither awarded nor done. If it has ended, it stays so.
    pub(crate) fn redefine(&mut self, id: TaskId, terms: &Terms) {
        self.amend(id, Amendment::Redefine { terms, waits: self.waits(terms) });
    }

    /// Ends the award in force, if there is one. Unlike a release, this doesn't use up a round.
    pub(crate) fn revoke(&mut self, task: TaskId) {
        self.amend(task, Amendment::Revoke);
    }

    /// Lets tasks that have ended without a result run again, each with this many more rounds. One that depends on another
    /// task without a result ends again at once, for that reason.
    pub(crate) fn revive(&mut self, tasks: &[(TaskId, u32)]) {
        for &(id, rounds) in tasks {
            let waits = self.task(id).map_or(0, |known| self.waits(&known.terms));
            self.amend(id, Amendment::Revive { rounds, waits });
        }
        for &(id, _) in tasks {
            let known = self.task(id).filter(|known| !known.phase.is_terminal());
            if let Some(cause) = known.and_then(|known| self.failed_dependency(known)) {
                self.amend(id, Amendment::DependencyFailed(cause));
                fold::give_up_dependents(self.cascade(), id);
            }
        }
    }

    /// A task that has ended without a result, and so keeps this one from running.
    pub(crate) fn failed_dependency(&self, task: &Task) -> Option<TaskId> {
        task.terms.after.iter().find(|after| self.task(**after).is_some_and(Task::has_no_result)).copied()
    }
}

impl Task {
    /// Whether it was cancelled or given up.
    pub(crate) fn has_no_result(&self) -> bool {
        matches!(self.phase, Phase::Cancelled | Phase::Unallocated(_))
    }

    pub(crate) fn has_used_all_rounds(&self) -> bool {
        matches!(self.phase, Phase::Unallocated(UnallocatedReason::Released(_)))
    }
}
