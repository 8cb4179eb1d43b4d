//! The tasks of a run, with times that are in order even if a clock was set back.

use std::collections::BTreeMap;
use std::time::Duration;

use althing::contract_net::Published;
use althing::task_market::Rules;
use althing::task_market::server::Outcome;

use super::record::{Attempt, MAX_TIME};
use super::{Settings, Task};

pub(super) struct Run {
    /// In the order of their numbers. In each, `posted <= started <= ended` for all attempts, one after another.
    pub(super) tasks: Vec<Task>,
    /// The earliest posting.
    pub(super) started: u64,
    /// The latest end of a task.
    pub(super) ended: u64,
    /// The sum over all agents of the most tasks that each held at once.
    pub(super) agents: u64,
}

impl Run {
    pub(super) fn new(mut tasks: Vec<Task>, settings: Settings) -> Self {
        let now = tasks.iter().map(|task| task.ended).fold(settings.now, u64::max).min(MAX_TIME);
        for task in &mut tasks {
            order_times(task, now);
            estimate_delays(task, settings.retry_delay);
        }
        let mut by_agent = BTreeMap::<&str, Vec<_>>::new();
        for attempt in tasks.iter().flat_map(|task| &task.attempts) {
            by_agent.entry(&attempt.agent).or_default().push(attempt);
        }
        let peak = |attempts: Vec<&Attempt>| load(attempts).map(|(_, load)| load).fold(1, u64::max);
        Self {
            agents: by_agent.into_values().map(peak).sum(),
            started: tasks.iter().map(|task| task.posted).min().unwrap_or(0),
            ended: tasks.iter().map(|task| task.ended).max().unwrap_or(0),
            tasks,
        }
    }

    /// The index of a task, if it is part of the run.
    pub(super) fn index(&self, number: u64) -> Option<usize> {
        self.tasks.binary_search_by_key(&number, |task| task.number).ok()
    }

    pub(super) fn attempts(&self) -> impl Iterator<Item = &Attempt> {
        self.tasks.iter().flat_map(|task| &task.attempts)
    }
}

/// Each time at which one of these attempts starts or ends, and how many are in progress from then on.
pub(super) fn load<'a>(attempts: impl IntoIterator<Item = &'a Attempt>) -> impl Iterator<Item = (u64, u64)> {
    let mut changes = BTreeMap::<u64, i64>::new();
    for attempt in attempts {
        *changes.entry(attempt.started).or_default() += 1;
        *changes.entry(attempt.ended).or_default() -= 1;
    }
    changes.into_iter().scan(0, |load: &mut u64, (time, change)| {
        *load = load.saturating_add_signed(change);
        Some((time, *load))
    })
}

fn order_times(task: &mut Task, now: u64) {
    task.posted = task.posted.min(now);
    let mut time = task.posted;
    for attempt in &mut task.attempts {
        attempt.started = attempt.started.clamp(time, now);
        attempt.ended =
            if attempt.outcome.is_some() { attempt.ended.clamp(attempt.started, now) } else { now };
        attempt.merging = attempt.merging.min(attempt.ended - attempt.started);
        attempt.queued = attempt.queued.min(attempt.ended - attempt.started - attempt.merging);
        time = attempt.ended;
    }
    task.ended = if task.has_ended() { time } else { now };
}

/// The list records only the current delay. Earlier ones follow from its rule, unless an agent or a retry has set them:
/// then the whole time until the next attempt counts.
fn estimate_delays(task: &mut Task, retry_delay: Duration) {
    let mut failures = task.dropped_failures;
    for index in 0..task.attempts.len() {
        let next = task.attempts.get(index + 1).map(|next| next.started);
        failures = failures.saturating_add(u32::from(task.attempts[index].is_failure()));
        let backoff = backoff_step(task, failures);
        let attempt = &mut task.attempts[index];
        let gap = next.unwrap_or(task.ended) - attempt.ended;
        let delay = match (attempt.outcome, task.delayed_until.filter(|_| next.is_none())) {
            (_, Some(until)) => until.saturating_sub(attempt.ended),
            (Some(Outcome::Failed | Outcome::Expired), _) if backoff.is_none() => gap,
            (Some(Outcome::Postponed | Outcome::Cancelled), _) => gap,
            (Some(Outcome::Failed), _) if let Some(step) = backoff => {
                u64::try_from(Published.retry_delay(retry_delay, step).as_millis()).unwrap_or(gap)
            }
            _ => 0,
        };
        attempt.delay = delay.min(gap);
    }
}

/// Converts a task's total number of failures to the number since its posting or its preceding retry. `None` if that failure
/// may have used the last attempt, so that the task then waited for a retry.
fn backoff_step(task: &Task, failures: u32) -> Option<u32> {
    if failures > task.used_before_retry {
        return Some(failures - task.used_before_retry);
    }

    // The list records only the latest retry. The earlier ones came at equal intervals, unless an edit has changed the
    // number of attempts. Then any failure may have been the last before a retry.
    if !task.used_before_retry.is_multiple_of(task.attempts_per_retry) {
        return None;
    }
    failures.checked_rem(task.attempts_per_retry).filter(|step| *step > 0)
}
