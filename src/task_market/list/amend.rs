//! The changes of a list that version 1 has no writes for.

use alloc::sync::Arc;

use crate::contract_net::ids::TaskId;
use crate::contract_net::ledger::Phase;
use crate::contract_net::terms::Terms;
use crate::task_market::Text;
use crate::task_market::list::{Entry, TaskList};

/// Counts the tasks that have ended without a result.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Losses {
    pub cancelled: u64,
    pub failed: u64,
}

impl TaskList {
    /// Continues at this version or a later one, with a change of every task.
    pub(in crate::task_market) fn change_all(&mut self, version: u64) {
        self.version = self.version.max(version);
        for task in core::mem::take(&mut self.changes).into_values() {
            let Some(entry) = self.entries.get_mut(&task) else { continue };
            self.version = self.version.saturating_add(1);
            self.changes.insert(self.version, task);
            Arc::make_mut(entry).changed = self.version;
        }
    }

    pub(in crate::task_market) fn cancelled_and_failed(&self) -> (u64, u64) {
        (self.losses.cancelled, self.losses.failed)
    }

    /// Ends a task's lease without using up an attempt.
    pub(in crate::task_market) fn revoke(&mut self, task: TaskId, note: &Text) {
        self.edit(task, |entry| entry.note = Some(note.clone()));
        self.ledger.revoke(task);
        self.note_change(task);
    }

    /// Replaces what was posted. The key and the note stay.
    pub(in crate::task_market) fn redefine(&mut self, task: TaskId, terms: &Terms, new: &Entry) {
        let Some(old) = self.entries.get(&task).cloned() else { return };
        self.sizes = self.sizes.minus(self.size_of(task));
        self.skills.need(&new.needs);
        self.skills.forget(&old.needs);
        let Entry { title, input, needs, seconds, .. } = new.clone();
        self.entries.insert(task, Entry { title, input, needs, seconds, ..Entry::clone(&old) }.into());
        self.ledger.redefine(task, terms);
        self.sizes = self.sizes.plus(self.size_of(task));
        self.note_change(task);
    }

    /// Lets tasks run again, each with this many more attempts.
    pub(in crate::task_market) fn revive(&mut self, tasks: &[(TaskId, u32)]) {
        for (task, _) in tasks {
            if let Some(known) = self.ledger.task(*task).filter(|_| self.ended.remove(task).is_some()) {
                self.losses.remove(known.phase);
            }
        }
        self.ledger.revive(tasks);
        tasks.iter().for_each(|(task, _)| self.note_change(*task));
    }
}

impl Losses {
    pub(super) fn add(&mut self, phase: Phase) {
        self.count(phase).into_iter().for_each(|count| *count += 1);
    }

    pub(super) fn remove(&mut self, phase: Phase) {
        self.count(phase).into_iter().for_each(|count| *count = count.saturating_sub(1));
    }

    fn count(&mut self, phase: Phase) -> Option<&mut u64> {
        match phase {
            Phase::Cancelled => Some(&mut self.cancelled),
            Phase::Unallocated(_) => Some(&mut self.failed),
            Phase::Waiting { .. } | Phase::Bidding | Phase::Awarded | Phase::Done => None,
        }
    }
}
