//! The invariants of splitting a task.

use althing::contract_net::TaskId;
use althing::task_market::server::{Outcome, Pause, Status};
use althing::task_market::{Answer, Holding, Posting, Request};

use super::amendments::{are_added, lacks_dependency, new_ones, resolve};
use super::facts::{self, Moment, Task, Tasks, Turn};

/// Only the current holder adds subtasks. If it repeats its request, it gets the same answer, and nothing changes.
pub(super) fn split_once(turn: &Turn<'_>) -> bool {
    turn.each_task(|was, is| {
        let (holding, postings) = match turn.request {
            Some(Request::Split { holding, subtasks, .. }) if holding.task == was.id => (holding, subtasks),
            _ => return is.details.splits == was.details.splits,
        };
        let is_unchanged =
            is.details.splits == was.details.splits && turn.after.all().count() == turn.before.all().count();
        if let Some(tasks) = earlier_split(turn.before, was, holding, postings) {
            return turn.writes_nothing() && turn.is_answered(&Answer::Posted { tasks, known: vec![] });
        }
        if !was.is_held_as(holding) || postings.is_empty() || lacks_dependency(turn.before, postings) {
            return turn.is_refused() && is_unchanged;
        }
        if turn.is_refused() {
            // `NoDeadlock` judges a cycle that is accepted.
            return turn.writes_nothing() && closes_cycle(turn.before, was.id, postings);
        }
        let mut new = turn.after.all().filter(|task| turn.before.get(task.id).is_none());
        are_added(turn, postings)
            && is.details.splits.len() == was.details.splits.len() + 1
            && earlier_split(turn.after, is, holding, postings).is_some()
            && new.all(|task| task.details.parent == Some(was.id))
    })
}

/// The subtasks, if these were posted under this award.
fn earlier_split(
    tasks: Tasks<'_>,
    parent: Task<'_>,
    holding: &Holding,
    postings: &[Posting],
) -> Option<Vec<TaskId>> {
    let numbers = postings.iter().map(|posting| Some(tasks.with_key(posting.key.as_ref()?)?.id));
    let split = (holding.epoch, tasks.0.list().agent(&holding.agent)?, &numbers.collect::<Option<_>>()?);
    let found = parent.details.splits.iter().find(|it| (it.epoch, it.agent, &it.tasks) == split);
    found.map(|split| split.tasks.clone())
}

fn closes_cycle(tasks: Tasks<'_>, parent: TaskId, postings: &[Posting]) -> bool {
    let known = postings.iter().filter_map(|posting| Some(tasks.with_key(posting.key.as_ref()?)?.id));
    let dependencies = new_ones(tasks, postings).flat_map(|posting| resolve(tasks, &posting.after)).flatten();
    known.chain(dependencies).any(|task| tasks.leads_to(task, parent))
}

/// From its split until its subtasks have ended, a task waits without a lease, and no longer. Its subtasks stay in the list.
pub(super) fn parent_waits(turn: &Turn<'_>) -> bool {
    let waits = |task: Task<'_>| task.details.pause == Some(Pause::Subtasks);
    turn.each_task(|was, is| {
        let has_split = waits(was) || turn.outcome(was) == Some(Outcome::Split);
        let must_wait = has_split && is.status() != Status::Cancelled && !is.subtasks().all(Task::has_ended);
        waits(is) == must_wait
            && !(must_wait && (is.is_in_progress() || is.is_leased()))
            && is.subtasks().count() == is.subtask_numbers().count()
    })
}

/// No task waits for itself.
pub(super) fn no_deadlock(now: &Moment<'_>) -> bool {
    now.tasks.all().all(|task| task.awaited().all(|other| !now.tasks.leads_to(other, task.id)))
}

/// Once a cancellation is confirmed, the task and all subtasks below it have ended. Nothing else is cancelled, and a
/// task's lease lasts until its agent has stopped.
pub(super) fn cancels_subtasks(turn: &Turn<'_>) -> bool {
    let cancelled = match turn.request {
        Some(Request::Cancel(task)) if turn.is_answered(&Answer::Cancelled) => Some(*task),
        _ => None,
    };
    turn.each_task(|was, is| {
        if cancelled.is_some_and(|task| was.belongs_to(task)) {
            return is.has_ended() && is.is_leased() == was.is_leased();
        }
        if was.status() != Status::Cancelled || !was.is_leased() {
            return is.status() != Status::Cancelled || was.status() == Status::Cancelled;
        }
        let has_stopped = turn.request.and_then(facts::holding).is_some_and(|it| was.was_held_as(it))
            || turn.is_expiry_of(was);
        is.is_leased() != has_stopped || matches!(turn.request, Some(Request::HangUp(_)))
    })
}
