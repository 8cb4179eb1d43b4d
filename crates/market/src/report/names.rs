//! Finds the touched names that overlap, without comparing all pairs.

use std::collections::{BTreeMap, BTreeSet};

use althing::task_market::touches::NameIndex;

use super::Task;

/// The names that the tasks of a run touch.
pub(super) struct Names<'a> {
    /// The indices of the tasks that touch each name.
    users: BTreeMap<&'a str, Vec<usize>>,
    /// The keys of `users`, as `index` numbers them.
    all: Vec<&'a str>,
    index: NameIndex,
}

impl<'a> Names<'a> {
    pub(super) fn new(tasks: &'a [Task]) -> Self {
        let mut users = BTreeMap::<&str, Vec<_>>::new();
        for (index, task) in tasks.iter().enumerate() {
            task.touches.iter().for_each(|name| users.entry(name).or_default().push(index));
        }
        let all: Vec<_> = users.keys().copied().collect();
        Self { index: NameIndex::new(&all), users, all }
    }

    pub(super) fn users(&self, name: &str) -> &[usize] {
        self.users.get(name).map_or(&[], Vec::as_slice)
    }

    /// The tasks that touch something that overlaps this name.
    pub(super) fn rivals(&self, name: &str) -> BTreeSet<usize> {
        self.overlapping(name).flat_map(|other| self.users(other)).copied().collect()
    }

    /// The names that overlap this one, including itself.
    pub(super) fn overlapping(&self, name: &str) -> impl Iterator<Item = &'a str> {
        self.index.overlapping(name).into_iter().map(|place| self.all[place])
    }
}
