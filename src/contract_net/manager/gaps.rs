//! Keeps track of the forgotten tasks above the floor, and of which gap each member is sent next.
//!
//! The floor cannot pass a task that has not ended, and some tasks never end. So the manager also tells the contractors of *gaps*,
//! which are the runs of numbers between two tasks of the ledger that can never be used again.
//!
//! ```text
//! task     1  2  3  4  5  6  7  8  9      x: forgotten
//! ledger   x  x  O  x  x  x  O  x  O      O: not ended
//!               floor  gap     gap
//! ```
//!
//! A message has room for one gap. With each award, the winner hears of the gap below the one that it has heard of last, or of the
//! highest gap if none is lower. So a lost message is repeated later, and a contractor's disk is never much larger than the ledger.

use alloc::collections::BTreeMap;
use core::ops::Range;

use crate::contract_net::ids::TaskId;
use crate::contract_net::ledger::Ledger;
use crate::contract_net::task_ranges::TaskRanges;
use crate::node::NodeId;
use crate::relabel::Relabel;

/// The gaps above the floor.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Relabel)]
pub(super) struct Gaps {
    ranges: TaskRanges,
    /// The start of the gap that each member has heard of last.
    told: BTreeMap<NodeId, TaskId>,
}

impl Gaps {
    /// The gaps of a restarted manager.
    pub(super) fn restored(ledger: &Ledger, floor: TaskId) -> Self {
        let mut gaps = Self::default();
        let first_new = ledger.first_unused();
        for (task, _) in ledger.tasks_from(floor).take_while(|(task, _)| *task < first_new) {
            gaps.add_after(task, ledger);
        }
        gaps
    }

    /// Notes that the ledger has forgotten this task, and that the floor may have risen.
    pub(super) fn note_forgotten(&mut self, task: TaskId, ledger: &Ledger, floor: TaskId) {
        if let Some(previous) = ledger.task_before(task) {
            self.add_after(previous, ledger);
        }
        self.ranges.remove_below(floor);
    }

    /// Notes that this member has left.
    pub(super) fn note_left(&mut self, node: NodeId) {
        self.told.remove(&node);
    }

    /// The gap that this member should hear of now.
    #[inline]
    pub(super) fn next_for(&mut self, node: NodeId) -> Option<Range<TaskId>> {
        let highest = self.ranges.highest()?;
        let told = self.told.get(&node);
        let lower = told.and_then(|told| self.ranges.down_from(*told).find(|gap| gap.start < *told));

        let gap = lower.unwrap_or(highest);
        self.told.insert(node, gap.start);
        Some(gap)
    }

    /// Adds the numbers after this task, up to the next one that exists or may still be created.
    fn add_after(&mut self, task: TaskId, ledger: &Ledger) {
        // No number follows the highest one.
        let Some(start) = task.next() else { return };
        let first_new = ledger.first_unused();
        let end = ledger.tasks_from(start).next().map_or(first_new, |(next, _)| next.min(first_new));
        self.ranges.insert(start..end);
    }
}
