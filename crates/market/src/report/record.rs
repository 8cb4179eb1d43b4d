//! What a report keeps of a task. Inputs, results and output stay in the list.

use std::collections::{BTreeMap, BTreeSet};

use althing::contract_net::ids::TaskId;
use althing::contract_net::ledger::{Phase, UnallocatedReason};
use althing::task_market::server::{Details, Outcome, Pause, Status};
use althing::task_market::{Text, View};
use althing_table::text::shortened;

use crate::wire::MergeReport;

/// Later times count as this one, in the year 10889, so that sums over all tasks cannot overflow.
pub(super) const MAX_TIME: u64 = 1 << 48;

/// A task. Times are milliseconds since 1970.
#[derive(Clone, Debug, Default)]
pub(crate) struct Task {
    pub(super) number: u64,
    pub(super) title: Text,
    pub(super) status: Status,
    /// 0 if the list has not recorded it.
    pub(super) posted: u64,
    /// The time of its last recorded event. In a [`Run`](super::Run), an unfinished task ends now.
    pub(super) ended: u64,
    pub(super) priority: i32,
    pub(super) after: Vec<u64>,
    pub(super) touches: BTreeSet<Text>,
    /// The names in `touches` that a conflict has added, and when.
    pub(super) added_touches: BTreeMap<Text, u64>,
    pub(super) parent: Option<u64>,
    /// Whether its needs or its price limit may exclude some agents.
    pub(super) is_selective: bool,
    /// Oldest first, including the one in progress.
    pub(super) attempts: Vec<Attempt>,
    pub(super) dropped_attempts: u32,
    /// How many attempts it had used up at its latest retry.
    pub(super) used_before_retry: u32,
    /// How many attempts a retry gives it, unless an edit has changed that since.
    pub(super) attempts_per_retry: u32,
    /// How many of the dropped attempts have failed or expired.
    pub(super) dropped_failures: u32,
    /// When its current delay ends.
    pub(super) delayed_until: Option<u64>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Attempt {
    pub(super) agent: Text,
    pub(super) started: u64,
    pub(super) ended: u64,
    /// `None` while it is in progress.
    pub(super) outcome: Option<Outcome>,
    /// The subtasks that it has posted.
    pub(super) subtasks: Vec<u64>,
    /// How long no agent could have the task afterwards. [`Run`](super::Run) sets it.
    pub(super) delay: u64,
    /// Whether it was postponed by a conflict, whose delay is fixed.
    pub(super) is_delay_known: bool,
    /// The name of its merge queue.
    pub(super) queue: Text,
    /// It ends with this wait and this turn in the queue. In a [`Run`](super::Run), `queued + merging <= ended - started`.
    pub(super) queued: u64,
    pub(super) merging: u64,
}

impl Task {
    pub(crate) fn new(view: &View, details: Option<&Details>) -> Self {
        let none = Details::default();
        let (details, status) = (details.unwrap_or(&none), Status::from(view.phase));
        let mut after: Vec<_> = view.terms.after.iter().map(|task| task.get()).collect();
        let mut attempts: Vec<_> = (details.attempts.iter())
            .map(|attempt| (attempt, MergeReport::split(attempt.stderr.as_ref()).1.unwrap_or_default()))
            .map(|(attempt, merge)| Attempt {
                agent: attempt.agent.clone(),
                started: attempt.started,
                ended: attempt.ended,
                outcome: Some(attempt.outcome),
                queue: shortened(&merge.queue, 16).into(),
                queued: merge.queued_ms,
                merging: merge.merging_ms,
                ..Attempt::default()
            })
            .collect();
        for split in &details.splits {
            let place = details.attempts.iter().position(|attempt| attempt.epoch == split.epoch);
            // If the attempt was dropped, all remaining ones came after its subtasks.
            let waits_for = place.map_or(&mut after, |place| &mut attempts[place].subtasks);
            waits_for.extend(split.tasks.iter().map(|task| task.get()));
        }
        if status == Status::InProgress {
            let (agent, started) = (view.agent.clone().unwrap_or_default(), details.started);
            attempts.push(Attempt { agent, started, ended: started, ..Attempt::default() });
        }
        let has_used_all = matches!(view.phase, Phase::Unallocated(UnallocatedReason::Released(_)));
        let failures = view.attempts.saturating_sub(u32::from(!has_used_all));
        let recorded_failures = attempts.iter().filter(|attempt| attempt.is_failure()).count() as u32;
        let pause = details.pause.as_ref().filter(|pause| pause.is_for_all());
        Self {
            number: view.task.get(),
            title: shortened(&view.entry.title, 60).into(),
            status,
            posted: details.posted,
            ended: attempts.iter().map(|attempt| attempt.ended).fold(details.posted, u64::max),
            priority: details.priority,
            after,
            touches: view.terms.touches.clone(),
            added_touches: BTreeMap::new(),
            parent: details.parent.map(TaskId::get),
            is_selective: !view.entry.needs.is_empty() || view.terms.reserve.get() < u64::MAX,
            attempts,
            dropped_attempts: details.dropped_attempts,
            used_before_retry: details.used_before_retry,
            attempts_per_retry: view.terms.rounds.get().saturating_sub(details.used_before_retry),
            dropped_failures: failures.saturating_sub(recorded_failures),
            delayed_until: pause.and_then(Pause::delay).map(|delay| delay.until),
        }
    }

    pub(super) fn has_ended(&self) -> bool {
        matches!(self.status, Status::Done | Status::Cancelled | Status::Failed)
    }

    /// The names that it touched at this time.
    pub(super) fn touches_at(&self, time: u64) -> BTreeSet<Text> {
        let is_touched = |name: &&Text| self.added_touches.get(*name).is_none_or(|added| *added <= time);
        self.touches.iter().filter(is_touched).cloned().collect()
    }

    /// Roughly the memory that a report needs for its lists.
    pub(super) fn bytes(&self) -> usize {
        const ITEM: usize = 64;
        let attempts = self.attempts.iter().map(|it| (2 + it.subtasks.len()) * ITEM + it.agent.len());
        let touches = self.touches.iter().map(|name| ITEM + name.len());
        self.after.len() * ITEM + attempts.chain(touches).sum::<usize>()
    }
}

impl Attempt {
    /// Its own time, without the wait for other merges.
    pub(super) fn length(&self) -> u64 {
        self.ended - self.started - self.queued
    }

    /// Whether it has used up one of its task's attempts.
    pub(super) fn is_failure(&self) -> bool {
        matches!(self.outcome, Some(Outcome::Failed | Outcome::Expired))
    }

    /// Whether it has advanced its task, or still may.
    pub(super) fn is_work(&self) -> bool {
        matches!(self.outcome, None | Some(Outcome::Done | Outcome::Split))
    }
}
