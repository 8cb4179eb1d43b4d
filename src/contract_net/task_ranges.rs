//! A set of task numbers whose size depends only on how many runs of consecutive numbers it has.

use alloc::collections::BTreeMap;
use core::ops::Range;

use crate::contract_net::ids::TaskId;
use crate::relabel::Relabel;

/// Ranges of task numbers. None is empty, and no two overlap or touch.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Relabel)]
pub(super) struct TaskRanges {
    /// The end of each range, by its start.
    ends: BTreeMap<TaskId, TaskId>,
}

impl TaskRanges {
    /// The ranges in ascending order.
    #[cfg(feature = "serde")]
    pub(super) fn iter(&self) -> impl Iterator<Item = Range<TaskId>> {
        self.ends.iter().map(|(start, end)| *start..*end)
    }

    #[inline]
    pub(super) fn highest(&self) -> Option<Range<TaskId>> {
        self.ends.last_key_value().map(|(start, end)| *start..*end)
    }

    /// The ranges that start at or below this number, the highest first.
    pub(super) fn down_from(&self, task: TaskId) -> impl Iterator<Item = Range<TaskId>> {
        self.ends.range(..=task).rev().map(|(start, end)| *start..*end)
    }

    /// The range that has this number.
    #[inline]
    pub(super) fn find(&self, task: TaskId) -> Option<Range<TaskId>> {
        // A contractor calls this for every message, and nearly all messages are about tasks above the highest range.
        if self.highest()?.end <= task {
            return None;
        }
        self.down_from(task).next().filter(|range| task < range.end)
    }

    /// The ranges that overlap `new` or are adjacent to it.
    pub(super) fn touching(&self, new: Range<TaskId>) -> impl Iterator<Item = Range<TaskId>> {
        self.down_from(new.end).take_while(move |range| range.end >= new.start)
    }

    pub(super) fn insert(&mut self, mut new: Range<TaskId>) {
        if new.is_empty() {
            return;
        }

        while let Some(old) = { self.touching(new.clone()).next() } {
            self.ends.remove(&old.start);
            new = new.start.min(old.start)..new.end.max(old.end);
        }
        self.ends.insert(new.start, new.end);
    }

    /// Removes the ranges that start below this number.
    pub(super) fn remove_below(&mut self, task: TaskId) {
        self.ends = self.ends.split_off(&task);
    }
}
