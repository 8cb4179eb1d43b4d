//! The invariants of what posters do: post, edit and retry.

use std::collections::BTreeSet;

use althing::contract_net::TaskId;
use althing::task_market::server::Edit;
use althing::task_market::{Answer, Posting, Refusal, Request, TaskRef, Text};

use super::facts::{Task, Tasks, Turn};

/// No task in a list with `full=1` counts more than this towards the list's limit.
const MAX_TASK_BYTES: u64 = 2_800;

/// What a poster decides about a task.
#[derive(PartialEq)]
struct Content<'a> {
    title: &'a Text,
    needs: &'a BTreeSet<Text>,
    touches: &'a BTreeSet<Text>,
    after: BTreeSet<Option<TaskId>>,
    attempts: u32,
    priority: i32,
}

impl<'a> Content<'a> {
    fn of_task(task: Task<'a>) -> Self {
        Self {
            title: &task.entry.title,
            needs: &task.entry.needs,
            touches: &task.known.terms.touches,
            after: task.known.terms.after.iter().copied().map(Some).collect(),
            attempts: task.allowance(),
            priority: task.details.priority,
        }
    }

    fn of_posting(tasks: Tasks<'_>, posting: &'a Posting) -> Self {
        let Posting { title, needs, touches, after, attempts, priority, .. } = posting;
        Self {
            title,
            needs,
            touches,
            after: resolve(tasks, after),
            attempts: attempts.get(),
            priority: *priority,
        }
    }

    fn edited(self, tasks: Tasks<'_>, edit: &'a Edit) -> Self {
        Self {
            title: edit.title.as_ref().unwrap_or(self.title),
            needs: edit.needs.as_ref().unwrap_or(self.needs),
            touches: edit.touches.as_ref().unwrap_or(self.touches),
            after: edit.after.as_ref().map_or(self.after, |after| resolve(tasks, after)),
            attempts: edit.attempts.map_or(self.attempts, Into::into),
            priority: edit.priority.unwrap_or(self.priority),
        }
    }
}

pub(super) fn resolve(tasks: Tasks<'_>, after: &[TaskRef]) -> BTreeSet<Option<TaskId>> {
    let find = |task: &TaskRef| match task {
        TaskRef::Number(task) => tasks.get(*task),
        TaskRef::Key(key) => tasks.with_key(key),
    };
    after.iter().map(|task| Some(find(task)?.id)).collect()
}

/// A plan in any order is added as it was posted, and one with a cycle is refused. No other request adds tasks but a split.
pub(super) fn posted_as_asked(turn: &Turn<'_>) -> bool {
    let Some(Request::Post(postings)) = turn.request else {
        let is_split = matches!(turn.request, Some(Request::Split { .. }));
        return is_split || turn.after.all().all(|task| turn.before.get(task.id).is_some());
    };
    if has_cycle(postings) {
        return turn.writes_nothing() && matches!(turn.refusal(), Some(Refusal::Cycle(_)));
    }
    if lacks_dependency(turn.before, postings) {
        return turn.writes_nothing() && turn.is_refused();
    }
    if is_refused_as_full(turn, postings) {
        return turn.writes_nothing();
    }
    are_added(turn, postings)
}

/// Whether the answer says that the list is full, and the new tasks may indeed need more room than is left.
fn is_refused_as_full(turn: &Turn<'_>, postings: &[Posting]) -> bool {
    let Some(Refusal::NoRoomForTasks(usage)) = turn.refusal() else { return false };
    let room = usage.limits.bytes.saturating_sub(usage.total());
    room < MAX_TASK_BYTES * new_ones(turn.before, postings).count() as u64
}

fn has_cycle(postings: &[Posting]) -> bool {
    let mut left: Vec<_> = postings.iter().collect();
    for _ in postings {
        let keys: Vec<_> = left.iter().filter_map(|posting| posting.key.clone()).map(TaskRef::Key).collect();
        left.retain(|posting| posting.after.iter().any(|after| keys.contains(after)));
    }
    !left.is_empty()
}

/// The postings whose keys are not in the list.
pub(super) fn new_ones<'a>(tasks: Tasks<'a>, postings: &'a [Posting]) -> impl Iterator<Item = &'a Posting> {
    postings
        .iter()
        .filter(move |posting| posting.key.as_ref().is_none_or(|key| tasks.with_key(key).is_none()))
}

/// Whether a new task depends on one that is unknown, or has ended without a result.
pub(super) fn lacks_dependency(tasks: Tasks<'_>, postings: &[Posting]) -> bool {
    let is_posted = |key: &Text| postings.iter().any(|posting| posting.key.as_ref() == Some(key));
    new_ones(tasks, postings).flat_map(|posting| &posting.after).any(|after| match after {
        TaskRef::Number(task) => tasks.get(*task).is_none_or(Task::is_lost),
        TaskRef::Key(key) => tasks.with_key(key).map_or(!is_posted(key), Task::is_lost),
    })
}

/// Whether exactly the new tasks were added, and the answer tells the truth about the known ones.
pub(super) fn are_added(turn: &Turn<'_>, postings: &[Posting]) -> bool {
    let (mut numbers, mut known) = (Vec::new(), Vec::new());
    for (index, posting) in postings.iter().enumerate() {
        let Some(is) = posting.key.as_ref().and_then(|key| turn.after.with_key(key)) else { return false };
        let differs = Content::of_task(is) != Content::of_posting(turn.after, posting);
        match turn.before.get(is.id) {
            Some(was) => known.push((index as u32, was.id, was.status(), differs)),
            None if differs => return false,
            None => {}
        }
        numbers.push(is.id);
    }
    let Some(Answer::Posted { tasks, known: told }) = turn.answer() else { return false };
    turn.after.all().count() + known.len() == turn.before.all().count() + postings.len()
        && told.iter().map(|it| (it.index, it.task, it.status, it.differs)).eq(known)
        && *tasks == numbers
}

/// An edit has its effect unless it must be refused, and nothing else changes what was posted.
pub(super) fn edits_apply(turn: &Turn<'_>) -> bool {
    turn.each_task(|was, is| {
        let edit = match turn.request {
            Some(Request::Edit(task, edit)) if *task == was.id => edit,
            _ => return Content::of_task(is) == Content::of_task(was),
        };
        let after = resolve(turn.before, edit.after.as_deref().unwrap_or_default());
        let wanted = Content::of_task(was).edited(turn.before, edit);
        let must_refuse = was.is_done()
            || was.is_leased()
            || after.iter().any(|task| task.and_then(|it| turn.before.get(it)).is_none_or(Task::is_lost))
            || was.details.used_before_retry + wanted.attempts < was.known.round.get();
        // `NoDeadlock` judges a cycle that is accepted.
        let may_refuse = after.iter().flatten().any(|task| turn.before.leads_to(*task, was.id));
        if turn.is_refused() {
            (must_refuse || may_refuse) && turn.writes_nothing()
        } else {
            !must_refuse && Content::of_task(is) == wanted
        }
    })
}

/// Only a retry revives tasks, and exactly those that can run again. One that had no attempts left gets all of them again.
pub(super) fn retry_exact(turn: &Turn<'_>) -> bool {
    let mut revived = BTreeSet::new();
    if let Some(Request::Retry(task)) = turn.request {
        let Some(task) = turn.before.get(*task) else { return turn.is_refused() };
        if task.is_done() || task.is_lost() && (task.is_leased() || task.dependencies().any(Task::is_lost)) {
            return turn.is_refused() && turn.writes_nothing();
        }
        revived = revived_with(turn.before, task);
        if !turn.is_answered(&Answer::Revived(revived.iter().copied().collect())) {
            return false;
        }
    }
    turn.each_task(|was, is| {
        let left = |task: Task<'_>| task.known.terms.rounds.get() - task.used();
        if revived.contains(&was.id) {
            !is.has_ended() && left(is) == if was.has_no_attempts() { was.allowance() } else { left(was) }
        } else {
            !was.is_lost() || is.status() == was.status()
        }
    })
}

/// A task that has no result, and the dependents whose failure has no other cause.
fn revived_with(tasks: Tasks<'_>, first: Task<'_>) -> BTreeSet<TaskId> {
    let mut revived = BTreeSet::from_iter(first.is_lost().then_some(first.id));
    while let Some(next) = tasks.all().find(|task| {
        !revived.contains(&task.id)
            && task.has_failed_by_dependency()
            && task.dependencies().any(|it| revived.contains(&it.id))
            && task.dependencies().all(|it| revived.contains(&it.id) || !it.is_lost())
    }) {
        revived.insert(next.id);
    }
    revived
}
