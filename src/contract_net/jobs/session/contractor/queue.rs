//! The awards that a contractor has not started yet: they wait for room, or for the check of their bid.

use alloc::collections::VecDeque;
use alloc::vec;
use core::mem::{replace, take};

use super::{SessionContractor, Work};
use crate::contract_net::jobs::session::{MAX_PREFETCH, Reply, Report, Timer};
use crate::contract_net::jobs::{self, ContractorOutput, Rules};
use crate::contract_net::{Money, TaskId};
use crate::outbox::Outbox;

const RETURNED: Report = Report::Returned { is_stopping: false };

impl<R: Rules> SessionContractor<R> {
    pub(super) fn take_award(&mut self, number: u64, attempt: TaskId, out: &mut Outbox<Self>) {
        let room = self.room();
        let Some(link) = &mut self.link else { return };
        let may_queue = !self.is_leaving && (link.queue.len() < room || self.prefetch > 0);
        match link.offers.remove(&number).filter(|_| may_queue) {
            Some(offer) => link.queue.push_back((attempt, offer)),
            None => self.report(attempt, RETURNED, out),
        }
        self.advance_queue(out);
    }

    /// Starts queued awards while there is room, unless the first one needs a check.
    pub(super) fn advance_queue(&mut self, out: &mut Outbox<Self>) {
        while self.room() > 0
            && let Some(link) = self.link.as_ref().filter(|link| link.check.is_none())
            && let Some((attempt, offer)) = link.queue.front().cloned()
        {
            // Work that has ended since the bid only leaves more room, but newer work may have made the bid untrue.
            if self.newest_work() <= offer.newest_work {
                self.start_first(out);
            } else if let (Some(question), Some(link)) =
                (self.ask_application(offer.task, out), &mut self.link)
            {
                link.check = Some((question, attempt));
            } else {
                break;
            }
        }
        self.time_queue(out);
    }

    /// Takes the application's new bid, if that was asked for to check the first queued award.
    pub(super) fn end_check(&mut self, question: TaskId, cost: Option<Money>, out: &mut Outbox<Self>) {
        let Some(link) = &mut self.link else { return };
        let Some((_, attempt)) = link.check.take_if(|(check, _)| *check == question) else { return };
        // The award may have been given back in the meantime.
        if let Some((_, offer)) = link.queue.front().filter(|(first, _)| *first == attempt) {
            if self.config.rules().is_true_bid(offer.bid, cost) {
                self.start_first(out);
            } else {
                let revision = Reply::Bid(offer.number, cost);
                link.queue.pop_front();
                self.reply(vec![revision], out);
                self.report(attempt, RETURNED, out);
            }
        }
        self.advance_queue(out);
    }

    pub(super) fn set_prefetch(&mut self, prefetch: u32, out: &mut Outbox<Self>) {
        let prefetch = prefetch.min(MAX_PREFETCH);
        // The manager must know this first, or it would award the same jobs again.
        if replace(&mut self.prefetch, prefetch) != prefetch && !self.is_leaving {
            self.tell_capacity(out);
        }
        let beyond_capacity = self.link.as_ref().and_then(|link| link.queue.get(self.room()));
        if let (0, Some(&(first, _))) = (prefetch, beyond_capacity) {
            self.give_back_queued(|attempt| attempt >= first, out);
        }
    }

    pub(super) fn give_back_queued(&mut self, is_chosen: impl Fn(TaskId) -> bool, out: &mut Outbox<Self>) {
        let Some(link) = &mut self.link else { return };
        let chosen: VecDeque<_>;
        (chosen, link.queue) =
            take(&mut link.queue).into_iter().partition(|(attempt, _)| is_chosen(*attempt));
        self.time_queue(out);
        for (attempt, _) in chosen {
            self.report(attempt, RETURNED, out);
        }
    }

    /// How many more jobs could run now.
    fn room(&self) -> usize {
        (self.config.capacity().get() as usize).saturating_sub(self.works.len())
    }

    fn start_first(&mut self, out: &mut Outbox<Self>) {
        let Some(link) = &mut self.link else { return };
        let Some((attempt, offer)) = link.queue.pop_front() else { return };
        // The queue has advanced, so its timeout must restart.
        if take(&mut link.is_queue_timed) {
            out.disarm(jobs::Timer::Session(Timer::Queue, link.timing));
        }
        self.works.insert(attempt, Work::Running);
        out.output(ContractorOutput::Start(attempt, offer.task));
    }

    fn time_queue(&mut self, out: &mut Outbox<Self>) {
        let room = self.room();
        let Some(link) = &mut self.link else { return };
        let is_due = link.queue.len() > room;
        let timer = jobs::Timer::Session(Timer::Queue, link.timing);
        match (replace(&mut link.is_queue_timed, is_due), is_due) {
            (false, true) => out.arm(timer),
            (true, false) => out.disarm(timer),
            (false, false) | (true, true) => {}
        }
    }
}
