//! The invariants of what the list records and tells.

use std::collections::BTreeSet;

use althing::task_market::server::{Attempt, Counts, Outcome, Status};
use althing::task_market::{Answer, Request, Text, Work};

use super::facts::{self, Moment, Task, Tasks, Turn};
use super::requests::NOW;

/// Once the time is known, each award that ends adds one record, which says how. Only a full list drops or cuts records.
pub(super) fn are_true(turn: &Turn<'_>) -> bool {
    turn.each_task(|was, is| {
        let (before, after) = (&was.details.attempts, &is.details.attempts);
        let Some(outcome) = turn.outcome(was).filter(|_| was.details.posted > 0) else {
            return after == before && is.details.dropped_attempts == was.details.dropped_attempts;
        };
        let Some((last, earlier)) = after.split_last() else { return false };
        let dropped = (is.details.dropped_attempts - was.details.dropped_attempts) as usize;
        let report = turn.report().filter(|_| turn.request.and_then(facts::holding).is_some());
        let sent = report.map_or([&None; 2], |report| [&report.stdout, &report.stderr]);
        let is_output = |(kept, sent): (&Option<Text>, &Option<Text>)| match (kept, sent) {
            (Some(kept), Some(sent)) => sent.ends_with(kept.trim_start_matches('…')),
            _ => kept == sent,
        };
        let has_reason = matches!(outcome, Outcome::Failed | Outcome::Declined | Outcome::Postponed);
        before.get(dropped..) == Some(earlier)
            && (last.outcome, last.epoch, last.started) == (outcome, was.known.epoch, was.details.started)
            && turn.before.0.list().agent(&last.agent) == was.last_agent()
            && (NOW..=last.ended).contains(&last.started)
            && [&last.stdout, &last.stderr].into_iter().zip(sent).all(is_output)
            && (!has_reason || last.note.as_deref() == Some("why"))
    }) && turn.after.all().all(|task| {
        let is_dated = turn.now > 0;
        turn.before.get(task.id).is_some() || (task.details.posted > 0) == is_dated
    })
}

/// Listings show the tasks that pass their filter, with their details and true counts. Agents are briefed correctly, and are
/// told that they are busy only if they are.
pub(super) fn views_true(turn: &Turn<'_>) -> bool {
    turn.effects().answers().into_iter().all(|(_, answer)| match (answer, turn.request) {
        (Answer::Tasks { .. }, Some(Request::List { most, only, .. })) => {
            is_true_listing(turn, answer, *most, only)
        }
        (Answer::Work(work), _) => is_true_briefing(turn.after, work),
        (Answer::Busy(_), Some(Request::Ask(ask))) => {
            let agent = turn.before.0.list().agent(&ask.agent);
            agent.is_some_and(|agent| turn.before.held_by(agent) >= ask.capacity.get() as usize)
        }
        _ => true,
    })
}

fn is_true_listing(turn: &Turn<'_>, answer: &Answer, most: u32, only: &[Status]) -> bool {
    let Answer::Tasks { tasks: views, counts: told, .. } = answer else { return false };
    let wanted = turn.before.all().filter(|task| only.is_empty() || only.contains(&task.status()));
    let wanted = wanted.take(most as usize).map(|it| (it.id, it.status(), turn.before.0.details(it.id)));
    let mut counts = Counts::default();
    for task in turn.before.all() {
        *match task.status() {
            Status::Waiting => &mut counts.waiting,
            Status::Open => &mut counts.open,
            Status::InProgress => &mut counts.in_progress,
            Status::Done => &mut counts.done,
            Status::Cancelled => &mut counts.cancelled,
            Status::Failed => &mut counts.failed,
        } += 1;
    }
    views.iter().map(|view| (view.task, Status::from(view.phase), view.details.as_ref())).eq(wanted)
        && *told == counts
}

fn is_true_briefing(tasks: Tasks<'_>, work: &Work) -> bool {
    let briefing = &work.briefing;
    let Some(task) = tasks.get(work.task) else { return false };
    let in_order = |numbers: BTreeSet<_>| numbers.into_iter().filter_map(|task| tasks.get(task));
    let results = in_order(task.awaited().collect()).filter_map(|it| Some((it.id, it.entry.result.clone()?)));
    let subtasks = in_order(task.subtask_numbers().collect()).map(|it| (it.id, it.status()));
    (briefing.attempt, briefing.attempts) == (task.used() + 1, task.known.terms.rounds.get())
        && briefing.touches == task.known.terms.touches
        && briefing.previous.as_ref() == task.details.attempts.last()
        && results.eq(work.results.iter().cloned())
        && subtasks.eq(briefing.subtasks.iter().map(|it| (it.task, it.status)))
}

/// The tasks with their records stay within the limit, and the server counts them correctly.
pub(super) fn bytes_bounded(now: &Moment<'_>) -> bool {
    let bytes: usize = now.tasks.all().map(bytes).sum();
    bytes as u64 == now.usage.tasks && now.usage.tasks <= now.usage.limits.bytes
}

/// The fixed 2 KiB of a task include 896 bytes for its attempts. The model's notes are short, so they are free, too.
fn bytes(task: Task<'_>) -> usize {
    let length = |text: &Option<Text>| text.as_ref().map_or(0, |text| text.len());
    let set = |elements: usize| if elements == 0 { 0 } else { 512 + 128 * elements };
    let names = |names: &BTreeSet<Text>| set(names.len()) + names.iter().map(|it| it.len()).sum::<usize>();
    let attempt =
        |it: &Attempt| 256 + it.agent.len() + length(&it.note) + length(&it.stdout) + length(&it.stderr);
    let Task { entry, known, details, .. } = task;
    let texts = entry.title.len() + entry.input.len() + length(&entry.key);
    let sets = names(&entry.needs) + names(&known.terms.touches) + set(known.terms.after.len());
    let attempts = details.attempts.iter().map(attempt).sum::<usize>().saturating_sub(896);
    2_048 + texts + sets + attempts + details.splits.iter().map(|split| set(split.tasks.len())).sum::<usize>()
}
