//! What an agent is told about its task.

use alloc::collections::BTreeSet;
use alloc::vec::Vec;
use core::time::Duration;

use super::size;
use crate::contract_net::ids::TaskId;
use crate::task_market::rules::Rules;
use crate::task_market::server::{Briefing, Status, Subtask};
use crate::task_market::{Answer, Out, TaskServer, Work};

/// How many bytes of other tasks' results come with a task. The agent reads the rest itself.
const MAX_RESULTS: usize = 4 << 20;
/// How many bytes of a subtask's title and of its note come with it.
const MAX_SUMMARY: usize = 1_000;

impl<R: Rules> TaskServer<R> {
    /// Tells the agent of a task what it needs to know, and for how long the task is its own.
    pub(crate) fn hand_over(&self, request: u64, task: TaskId, out: &mut Out<R>) {
        let Some((mut work, lease)) = self.describe_work(task).zip(self.leases.get(task)) else {
            return self.answer(request, Answer::NoWork, out);
        };
        let limit = work.entry.seconds.map_or(Duration::MAX, |limit| Duration::from_secs(limit.get().into()));
        work.lease = Some(lease.length.min(limit));
        self.answer(request, Answer::Work(work.into()), out);
    }

    /// Tells an agent without room what it works on, as far as that fits into an answer.
    pub(crate) fn remind(&mut self, request: u64, held: Vec<TaskId>, out: &mut Out<R>) {
        let (works, mut bytes) = (held.into_iter().filter_map(|task| self.describe_work(task)), 0);
        let works: Vec<_> = works.take_while(|work| self.fits_into_busy(work, &mut bytes)).collect();
        works.iter().for_each(|work| self.leases.mark_heard(work.task));
        self.answer(request, Answer::Busy(works), out);
    }

    fn describe_work(&self, task: TaskId) -> Option<Work> {
        let (known, entry) = (self.ledger().task(task)?, self.list().entry(task)?.clone());
        let details = self.state.details(task);
        let subtasks: BTreeSet<_> = details.into_iter().flat_map(|details| details.subtasks()).collect();
        let (mut results, mut omitted, mut bytes) = (Vec::new(), Vec::new(), 0);
        for &other in known.terms.after.union(&subtasks) {
            let Some(result) = self.list().entry(other).and_then(|entry| entry.result.as_ref()) else {
                continue;
            };
            bytes += result.len();
            if bytes <= MAX_RESULTS {
                results.push((other, result.clone()));
            } else {
                omitted.push(other);
            }
        }
        let briefing = Briefing {
            attempt: known.round.get(),
            attempts: known.terms.rounds.get(),
            touches: known.terms.touches.clone(),
            omitted,
            kind: self.state.named_kind(task).cloned(),
            previous: details.and_then(|details| details.attempts.last()).cloned(),
            subtasks: subtasks.into_iter().filter_map(|task| self.describe_subtask(task)).collect(),
        };
        Some(Work {
            task,
            epoch: known.epoch,
            price: known.award?.price,
            entry,
            results,
            briefing,
            lease: None,
        })
    }

    fn describe_subtask(&self, task: TaskId) -> Option<Subtask> {
        let (entry, status) = (self.list().entry(task)?, self.status(task)?);
        let note =
            entry.note.as_ref().filter(|_| status != Status::Done).map(|note| size::head(note, MAX_SUMMARY));
        Some(Subtask { task, title: size::head(&entry.title, MAX_SUMMARY), status, note })
    }
}
