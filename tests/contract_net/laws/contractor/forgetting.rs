//! Judges which promises a contractor drops. It looks at each task number in turn, and knows nothing of ranges.

use std::collections::BTreeSet;

use althing::Op;
use althing::contract_net::contractor::Write;
use althing::contract_net::{Message, Promises, TaskId};

use super::runs::{Event, Run};
use crate::laws::MANAGER;

/// No run has a task with this number, or a higher one.
const LIMIT: u64 = 13;

/// Nothing else drops a promise or refuses a task for ever. If the disk would not shrink, nothing is written.
pub(super) fn a_floor_or_a_gap_drops_the_promises_up_to_the_first_that_is_needed(run: &Run) {
    let before = run.before.promises();
    let after = run.worker.machine.promises();
    let mut dropped = dropped_tasks(before);

    if let Some(Event::Message { from: MANAGER, message }) = run.event
        && let Some((start, announced)) = announced_range(message)
    {
        let end = (start..announced).find(|task| is_needed(run, *task)).unwrap_or(announced);
        let with_range = BTreeSet::from_iter(dropped.iter().copied().chain(start..end));

        let (write, is_worthwhile) = if matches!(message, Message::Floor { .. }) {
            (Write::Floor(TaskId::new(end)), before.iter().any(|(task, _)| task.get() < end))
        } else {
            let gap = Write::Gap { start: TaskId::new(start), end: TaskId::new(end) };
            (gap, count_entries(before, &with_range) < count_entries(before, &dropped))
        };

        if is_worthwhile {
            assert_eq!(run.worker.ops, [Op::Write(write), Op::Sync]);
            dropped = with_range;
        } else {
            assert_eq!(run.worker.ops, []);
        }
    }

    assert_eq!(after.floor(), after.floor_of(TaskId::new(0)));
    for task in 0..LIMIT {
        let next_kept = (task..).find(|later| !dropped.contains(later));
        let floor = next_kept.filter(|_| dropped.contains(&task)).unwrap_or(0);
        assert_eq!(after.floor_of(TaskId::new(task)).get(), floor, "task {task}");
    }
    for (task, _) in before.iter() {
        assert_eq!(after.get(task).is_none(), dropped.contains(&task.get()), "task {task}");
    }
}

fn announced_range(message: Message) -> Option<(u64, u64)> {
    match message {
        Message::Floor { task } => Some((0, task.get())),
        Message::Gap { start, end } => Some((start.get(), end.get())),
        _ => None,
    }
}

fn is_needed(run: &Run, task: u64) -> bool {
    let task = TaskId::new(task);
    run.before.promises().get(task).is_some_and(|promise| !promise.settled || run.before.work(task).is_some())
}

fn dropped_tasks(promises: &Promises) -> BTreeSet<u64> {
    (0..LIMIT).filter(|task| *task < promises.floor_of(TaskId::new(*task)).get()).collect()
}

/// The disk has an entry for each promise that is left, and one for each run of dropped tasks.
fn count_entries(promises: &Promises, dropped: &BTreeSet<u64>) -> usize {
    let kept = promises.iter().filter(|(task, _)| !dropped.contains(&task.get()));
    let run_ends = dropped.iter().filter(|task| !dropped.contains(&(**task + 1)));
    kept.count() + run_ends.count()
}
