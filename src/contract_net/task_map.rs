//! A map from tasks to values that reuses its memory.

use alloc::collections::VecDeque;
use core::fmt;

use crate::contract_net::ids::TaskId;
use crate::relabel::Relabel;

/// Maps tasks to values, in ascending order of the tasks.
///
/// Most lookups are for the latest task, so that one is checked first. Inserting or removing a task moves the
/// entries between it and the nearer end, which is never more than half of them. There are few to move if
/// tasks arrive in ascending order and leave in about the same order, or in reverse. If they leave in random
/// order, the map is as fast as a tree for up to about a thousand entries, and slower beyond that.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Relabel)]
pub(super) struct TaskMap<V> {
    /// Ascending, each task once.
    entries: VecDeque<(TaskId, V)>,
}

impl<V> TaskMap<V> {
    /// An empty map, without a buffer.
    pub(super) const fn new() -> Self {
        Self { entries: VecDeque::new() }
    }

    pub(super) fn len(&self) -> usize {
        self.entries.len()
    }

    /// The entries in ascending order of the tasks.
    pub(super) fn iter(&self) -> impl Iterator<Item = (TaskId, &V)> {
        self.entries.iter().map(|(task, value)| (*task, value))
    }

    pub(super) fn get(&self, task: TaskId) -> Option<&V> {
        self.place(task).ok().map(|place| &self.entries[place].1)
    }

    pub(super) fn get_mut(&mut self, task: TaskId) -> Option<&mut V> {
        self.place(task).ok().map(|place| &mut self.entries[place].1)
    }

    /// Sets the task's value and drops the old one.
    pub(super) fn insert(&mut self, task: TaskId, value: V) {
        match self.place(task) {
            Ok(place) => self.entries[place].1 = value,
            Err(place) if place == self.entries.len() => self.entries.push_back((task, value)),
            Err(place) => self.entries.insert(place, (task, value)),
        }
    }

    pub(super) fn remove(&mut self, task: TaskId) -> Option<V> {
        let place = self.place(task).ok()?;
        let is_latest = place + 1 == self.entries.len();
        let entry = if is_latest { self.entries.pop_back() } else { self.entries.remove(place) };
        entry.map(|(_, value)| value)
    }

    /// The position of the task, or where it would be inserted.
    #[inline]
    fn place(&self, task: TaskId) -> Result<usize, usize> {
        match self.entries.back() {
            None => Err(0),
            Some((latest, _)) if *latest == task => Ok(self.entries.len() - 1),
            Some((latest, _)) if *latest < task => Err(self.entries.len()),
            Some(_) => self.search(task),
        }
    }

    // Most lookups end before this, so it stays out of their callers.
    #[inline(never)]
    fn search(&self, task: TaskId) -> Result<usize, usize> {
        self.entries.binary_search_by_key(&task, |(known, _)| *known)
    }
}

impl<V: fmt::Debug> fmt::Debug for TaskMap<V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.iter()).finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use alloc::collections::BTreeMap;
    use alloc::vec::Vec;

    /// Tries every sequence of insertions and removals of a few tasks.
    #[test]
    fn a_task_map_does_what_an_ordered_map_does() {
        const TASKS: u64 = 4;
        const STEPS: u32 = 6;
        for sequence in 0..(2 * TASKS).pow(STEPS) {
            let (mut ours, mut naive) = (TaskMap::new(), BTreeMap::new());
            for step in 0..STEPS {
                let choice = sequence / (2 * TASKS).pow(step) % (2 * TASKS);
                let task = TaskId::new(choice / 2);
                if choice.is_multiple_of(2) {
                    ours.insert(task, step);
                    naive.insert(task, step);
                } else {
                    assert_eq!(ours.remove(task), naive.remove(&task));
                }
                assert_eq!((ours.get(task), ours.len()), (naive.get(&task), naive.len()));
                assert_eq!(ours.get_mut(task), naive.get_mut(&task));
            }
            let entries: Vec<_> = naive.iter().map(|(task, value)| (*task, value)).collect();
            assert_eq!(ours.iter().collect::<Vec<_>>(), entries);
        }
    }

    /// The two maps are built in different ways, so their entries start at different places in the buffers.
    #[test]
    fn equal_maps_are_equal() {
        let [mut one, mut other] = [TaskMap::new(), TaskMap::new()];
        (0..5).for_each(|task| one.insert(TaskId::new(task), task));
        (0..9).rev().for_each(|task| other.insert(TaskId::new(task), task));
        (5..9).for_each(|task| assert_eq!(other.remove(TaskId::new(task)), Some(task)));
        assert_eq!(one, other);
        assert_eq!(alloc::format!("{one:?}"), "{task0: 0, task1: 1, task2: 2, task3: 3, task4: 4}");
    }
}
