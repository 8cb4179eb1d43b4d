//! The tasks whose promises a contractor has dropped: those below its floor, and those in its gaps.
//!
//! A search in the real `TaskRanges` would multiply the paths of every step. So the proof has two parts. The harness's contractor
//! has [`AnyRanges`], which stands for any set of tasks (see `build.rs`), and [`call`] proves that the real type is such a set.

use std::collections::BTreeMap;
use std::iter;
use std::ops::{Range, RangeTo};

use althing::contract_net::TaskId;
use althing::contract_net::task_ranges::TaskRanges;
use althing::relabel::{Relabel, Renaming};

use crate::any::{ANSWER, Any, Part};

/// The prefixes of the inputs for each stored range. With three, a new range can merge two and leave one.
const RANGES: [&str; 3] = ["first-", "second-", "third-"];

/// Any number of ranges. It knows only whether they have the judged task, and all its other answers are arbitrary.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) struct AnyRanges {
    any: Any,
    judged: TaskId,
    /// The end of the range that has the judged task. If there is no such range, this is not above the task.
    end: TaskId,
    /// The next value of `end`, if a range has the task after the insertion. The new range may merge with any others.
    merged_end: Option<TaskId>,
}

impl AnyRanges {
    /// Returns `None` if the inputs do not fit together.
    pub(super) fn new(judged: TaskId, any: &Any) -> Option<Self> {
        let end = TaskId::new(any.number("dropped-end"));
        let merged_end = TaskId::new(any.number("merged-end"));

        // No range can have the highest task.
        let fits = (judged < merged_end) | (judged.get() == u64::MAX);
        fits.then_some(Self { any: *any, judged, end, merged_end: Some(merged_end) })
    }

    /// A contractor reads only the end.
    pub(crate) fn find(&self, task: TaskId) -> Option<RangeTo<TaskId>> {
        let end = if task == self.judged { self.end } else { TaskId::new(self.any.number(ANSWER)) };
        (task < end).then_some(..end)
    }

    pub(crate) fn insert(&mut self, new: Range<TaskId>) {
        let merged_end = self.merged_end.take().expect("a step drops at most one range");
        let has_judged = (self.judged < self.end) | has(&new, self.judged);
        self.end = if has_judged { merged_end } else { self.end };
    }

    /// A contractor only counts these.
    pub(crate) fn touching(&self, _: Range<TaskId>) -> impl Iterator<Item = ()> {
        iter::repeat_n((), self.any.small_number(ANSWER) as usize)
    }

    pub(crate) fn iter(&self) -> iter::Empty<Range<TaskId>> {
        unreachable!("the harness encodes no disk")
    }
}

impl Default for AnyRanges {
    fn default() -> Self {
        unreachable!("a contractor never replaces its promises")
    }
}

impl Relabel for AnyRanges {
    fn relabel(&self, _: &Renaming) -> Self {
        unreachable!("the harness renames no nodes")
    }
}

/// Asserts that the real `TaskRanges` finds exactly the tasks of its ranges, and that a new range adds exactly its own tasks.
/// Returns `None` if the invariant refuses the inputs.
pub(crate) fn call(any: &Any) -> Option<()> {
    let parts = RANGES.map(|prefix| Part(any, prefix));
    let stored: Vec<_> = parts.iter().take_while(|part| part.flag("exists")).map(range).collect();
    are_apart(&stored).then_some(())?;
    let mut ranges = TaskRanges { ends: BTreeMap::new() };
    ranges.ends.extend(stored.iter().map(|range| (range.start, range.end)));

    let task = TaskId::new(any.number("task"));
    let was_dropped = any_has(&stored, task);
    if any.flag("finds") {
        assert!(ranges.find(task).map(|range| has(&range, task)) == was_dropped.then_some(true));
    } else {
        let new = range(&Part(any, "new-"));
        assert!(ranges.touching(new.clone()).count() <= stored.len());
        ranges.insert(new.clone());

        let stored: Vec<_> = ranges.ends.iter().map(|(start, end)| *start..*end).collect();
        assert!(are_apart(&stored));
        assert!(any_has(&stored, task) == (was_dropped | has(&new, task)));
    }
    Some(())
}

/// The invariant: the ranges ascend, none is empty, and no two touch.
fn are_apart(ranges: &[Range<TaskId>]) -> bool {
    ranges.iter().flat_map(|range| [range.start, range.end]).is_sorted_by(|lower, higher| lower < higher)
}

fn any_has(ranges: &[Range<TaskId>], task: TaskId) -> bool {
    ranges.iter().fold(false, |found, range| found | has(range, task))
}

fn has(range: &Range<TaskId>, task: TaskId) -> bool {
    (range.start <= task) & (task < range.end)
}

/// It may be empty, or end before it starts.
pub(super) fn range(any: &Part<'_>) -> Range<TaskId> {
    TaskId::new(any.number("start"))..TaskId::new(any.number("end"))
}

/// Like [`range`], but a new one each time.
pub(crate) fn answer(any: &Any) -> Range<TaskId> {
    TaskId::new(any.number(ANSWER))..TaskId::new(any.number(ANSWER))
}
