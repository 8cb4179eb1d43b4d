//! The open tasks of each sort, and since when they are open.

use alloc::collections::{BTreeMap, BTreeSet};

use crate::capabilities::Capabilities;
use crate::contract_net::ids::TaskId;
use crate::contract_net::ledger::Task;
use crate::task_market::Text;
use crate::task_market::server::State;

/// Tasks with the same needs and the same kind.
pub(crate) type Sort = (Capabilities, Option<Text>);

/// The open tasks that no pause holds back.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(crate) struct Backlog {
    /// The tasks of each sort, by when they opened. No set is empty.
    sorts: BTreeMap<Sort, BTreeSet<(u64, TaskId)>>,
    /// When each of them opened.
    opened: BTreeMap<TaskId, u64>,
}

impl Backlog {
    /// Each sort with the number of its tasks, and with the oldest of them.
    pub(crate) fn sorts(&self) -> impl Iterator<Item = (&Sort, usize, TaskId)> {
        self.sorts.iter().filter_map(|(sort, tasks)| Some((sort, tasks.len(), tasks.first()?.1)))
    }

    /// When a task opened; 0 if that is unknown.
    pub(crate) fn opened(&self, task: TaskId) -> u64 {
        self.opened.get(&task).copied().unwrap_or(0)
    }

    /// A task opens when it is posted, or when the latest attempt at it, a dependency or a subtask ends. All these times
    /// are in the state, so a restart doesn't change the result.
    pub(super) fn insert(&mut self, sort: Sort, (task, known): (TaskId, &Task), state: &State) {
        let details = state.details(task);
        let subtasks = details.into_iter().flat_map(|details| details.subtasks());
        let ends = known.terms.after.iter().copied().chain(subtasks).chain([task]);
        let ends = ends.filter_map(|task| Some(state.details(task)?.attempts.last()?.ended));
        let opened = ends.fold(details.map_or(0, |details| details.posted), u64::max);
        self.sorts.entry(sort).or_default().insert((opened, task));
        self.opened.insert(task, opened);
    }

    pub(super) fn remove(&mut self, sort: Sort, task: TaskId) {
        if let Some(opened) = self.opened.remove(&task) {
            super::lanes::remove(&mut self.sorts, sort, &(opened, task));
        }
    }
}
