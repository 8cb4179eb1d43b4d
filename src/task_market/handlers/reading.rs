//! What others see of the list.

use alloc::vec::Vec;

use super::size;
use crate::contract_net::ids::{Money, TaskId};
use crate::contract_net::ledger::Phase;
use crate::task_market::rules::Rules;
use crate::task_market::server::{Counts, Status};
use crate::task_market::touches::Effort;
use crate::task_market::why::Supplies;
use crate::task_market::{Answer, Refusal, TaskServer, View};

impl<R: Rules> TaskServer<R> {
    pub(crate) fn read(&self, task: TaskId) -> Result<Answer, Refusal> {
        let view = self
            .view(task, &mut Supplies::new(), &mut Effort::default())
            .ok_or(Refusal::UnknownTask(task))?;
        Ok(Answer::Task { view: view.into(), usage: self.usage() })
    }

    pub(crate) fn status(&self, task: TaskId) -> Option<Status> {
        Some(self.visible_phase(task, self.ledger().task(task)?.phase).into())
    }

    fn view(&self, task: TaskId, supplies: &mut Supplies, effort: &mut Effort) -> Option<View> {
        let (entry, known) = (self.list().entry(task)?.clone(), self.ledger().task(task)?);
        let holder = known.award.and_then(|award| self.list().name_of(award.agent));
        effort.add(known.terms.touches.len() + known.terms.after.len());
        Some(View {
            task,
            entry,
            phase: self.visible_phase(task, known.phase),
            epoch: known.epoch,
            attempts: known.round.get(),
            terms: known.terms.clone(),
            agent: holder.cloned(),
            price: known.award.map_or(Money::default(), |award| award.price),
            why: self.why(task, supplies, effort),
            details: self.state.details(task).cloned(),
            waits_until: self.wait_of(task),
        })
    }

    pub(crate) fn page(&self, after: Option<TaskId>, most: u32, only: &[Status]) -> Answer {
        // A filter may pass over the whole list, so it must not look up each task's details.
        let status = |task, phase: Phase| {
            if phase == Phase::Bidding && self.queue.waits_for_subtasks(task) {
                Status::Waiting
            } else {
                phase.into()
            }
        };
        let tasks = self.ledger().tasks_after(after);
        let tasks =
            tasks.filter(|(task, known)| only.is_empty() || only.contains(&status(*task, known.phase)));
        let tasks = tasks.map(|(task, _)| task).take(most as usize);
        self.listing(self.views(tasks, &mut Effort::default()), self.list().version())
    }

    /// The tasks that have changed since then, as many as fit into an answer.
    pub(super) fn changes(&self, since: u64, effort: &mut Effort) -> Answer {
        const MOST: usize = 100;
        let tasks = self.views(self.list().changes(since).take(MOST).map(|(_, task)| task), effort);
        let last = self.list().changes(since).take(tasks.len()).last();
        self.listing(tasks, last.map_or(self.list().version(), |(version, _)| version))
    }

    fn listing(&self, tasks: Vec<View>, version: u64) -> Answer {
        let (unfinished, last) = (self.list().unfinished(), self.list().last());
        Answer::Tasks { tasks, version, unfinished, last, counts: self.counts(), usage: self.usage() }
    }

    fn counts(&self) -> Counts {
        let (list, (waiting, open)) = (self.list(), self.queue.waiting_and_open());
        let (cancelled, failed) = list.cancelled_and_failed();
        let done = ((list.len() - list.unfinished()) as u64).saturating_sub(cancelled + failed);
        Counts { waiting, open, in_progress: self.leases.held().len() as u64, done, cancelled, failed }
    }

    /// As many of these tasks as fit into an answer and into a step. The first one always does.
    fn views(&self, tasks: impl Iterator<Item = TaskId>, effort: &mut Effort) -> Vec<View> {
        const MOST: usize = 4 << 20;
        let (mut bytes, mut supplies) = (0, Supplies::new());
        let fits = |view: &View| {
            let is_first = bytes == 0;
            bytes += size::encoded_view(view) + view.details.as_deref().map_or(0, size::encoded_details);
            is_first || bytes <= MOST
        };
        let view = |(place, task)| {
            (place == 0 || !effort.is_spent()).then(|| self.view(task, &mut supplies, effort))
        };
        tasks.enumerate().map_while(view).flatten().take_while(fits).collect()
    }
}
