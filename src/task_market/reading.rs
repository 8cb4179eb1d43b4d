//! What others see of the list.

use alloc::vec::Vec;

use crate::contract_net::ids::{Money, TaskId};
use crate::contract_net::rules::Rules;
use crate::task_market::why::Supplies;
use crate::task_market::{Answer, TaskServer, View, size};

impl<R: Rules> TaskServer<R> {
    pub(super) fn view(&self, task: TaskId, supplies: &mut Supplies) -> Option<View> {
        let (entry, known) = (self.list().entry(task)?.clone(), self.ledger().task(task)?);
        let holder = known.award.and_then(|award| self.list().name_of(award.agent));
        Some(View {
            task,
            entry,
            phase: known.phase,
            epoch: known.epoch,
            attempts: known.round.get(),
            terms: known.terms.clone(),
            agent: holder.cloned(),
            price: known.award.map_or(Money::default(), |award| award.price),
            why: self.why(task, supplies),
        })
    }

    pub(super) fn page(&self, after: Option<TaskId>, most: u32) -> Answer {
        Answer::Tasks {
            tasks: self.views(self.list().after(after).take(most as usize)),
            version: self.list().version(),
            unfinished: self.list().unfinished(),
            last: self.list().last(),
        }
    }

    /// The tasks that have changed since then, as many as fit into an answer.
    pub(super) fn changes(&self, since: u64) -> Answer {
        const MOST: usize = 100;
        let tasks = self.views(self.list().changes(since).take(MOST).map(|(_, task)| task));
        let last = self.list().changes(since).take(tasks.len()).last();
        let version = last.map_or(self.list().version(), |(version, _)| version);
        Answer::Tasks { tasks, version, unfinished: self.list().unfinished(), last: self.list().last() }
    }

    /// As many of these tasks as fit into an answer. The first one always does.
    fn views(&self, tasks: impl Iterator<Item = TaskId>) -> Vec<View> {
        const MOST: usize = 4 << 20;
        let (mut bytes, mut supplies) = (0, Supplies::new());
        let fits = |view: &View| {
            let is_first = bytes == 0;
            bytes += size::encoded_view(view);
            is_first || bytes <= MOST
        };
        tasks.filter_map(|task| self.view(task, &mut supplies)).take_while(fits).collect()
    }
}
