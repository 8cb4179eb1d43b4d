//! What others see of the list.

use alloc::vec::Vec;
use core::num::NonZeroU32;

use crate::contract_net::ids::{Money, TaskId};
use crate::contract_net::rules::Rules;
use crate::task_market::why::Supplies;
use crate::task_market::{Answer, Out, TaskServer, Timer, View};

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
        let (mut bytes, mut supplies) = (0, Supplies::new());
        let later =
            self.list().after(after).take(most as usize).take_while(|task| self.fits(*task, &mut bytes));
        Answer::Tasks {
            tasks: later.filter_map(|task| self.view(task, &mut supplies)).collect(),
            version: self.list().version(),
            unfinished: self.list().unfinished(),
            last: self.list().last(),
        }
    }

    /// Waits for a change, unless there is one already.
    pub(super) fn watch(&mut self, number: u64, since: u64, seconds: u32, out: &mut Out<R>) {
        match NonZeroU32::new(seconds) {
            Some(seconds) if self.list().version() <= since => {
                self.watching.insert(number, since);
                self.arm(Timer::Patience(number, seconds), out);
            }
            _ => self.answer(number, self.changes(since), out),
        }
    }

    /// The tasks that have changed since then, as many as fit into an answer.
    pub(super) fn changes(&self, since: u64) -> Answer {
        const MOST: usize = 100;
        let (mut bytes, mut supplies) = (0, Supplies::new());
        let changed = self.list().changes(since).take(MOST);
        let changed: Vec<_> = changed.take_while(|(_, task)| self.fits(*task, &mut bytes)).collect();
        let version = changed.last().map_or(self.list().version(), |(version, _)| *version);
        let tasks = changed.into_iter().filter_map(|(_, task)| self.view(task, &mut supplies)).collect();
        Answer::Tasks { tasks, version, unfinished: self.list().unfinished(), last: self.list().last() }
    }

    /// Whether another task fits into an answer that has so many bytes already. The first one always does.
    fn fits(&self, task: TaskId, bytes: &mut usize) -> bool {
        const MOST: usize = 4 << 20;
        let is_first = *bytes == 0;
        *bytes += 1 + self.list().bytes(task);
        is_first || *bytes <= MOST
    }

    pub(super) fn tell_watchers(&mut self, out: &mut Out<R>) {
        let version = self.list().version();
        if self.watching.values().any(|since| *since < version) {
            let told: Vec<_> = self.watching.extract_if(.., |_, since| *since < version).collect();
            told.into_iter().for_each(|(number, since)| self.answer(number, self.changes(since), out));
        }
    }
}
