//! The bids and the work of a contractor with a session.

use alloc::collections::VecDeque;
use alloc::vec;
use alloc::vec::Vec;
use core::mem::{replace, take};

use super::{SessionContractor, Work};
use crate::contract_net::jobs::session::{MAX_PREFETCH, Order, Reply, Report, Timer};
use crate::contract_net::jobs::{self, ContractorOutput, Rules, Text};
use crate::contract_net::{Money, TaskId};
use crate::outbox::Outbox;

impl<R: Rules> SessionContractor<R> {
    pub(super) fn obey(&mut self, position: u64, orders: Vec<Order>, out: &mut Outbox<Self>) {
        let Some(link) = &mut self.link else { return };
        let Some(orders) = link.sequence.receive(self.config.rules(), position, orders) else {
            return self.rejoin(out);
        };
        for order in orders {
            let Some(link) = &mut self.link else { return };
            match order {
                Order::Offer(offer, task) => {
                    link.offers.insert(offer, task);
                    self.ask(offer, out);
                }
                Order::AskAgain(offer) => self.ask(offer, out),
                Order::Withdraw(offer) => drop(link.offers.remove(&offer)),
                Order::Award(offer, attempt) => self.take_award(offer, attempt, out),
                Order::Ack(attempt) => drop(self.reports.remove(&attempt)),
                Order::Dismiss => link.is_dismissed = true,
            }
        }
    }

    /// Offers of another link can have the same number, so a late answer must not name the offer itself.
    fn ask(&mut self, offer: u64, out: &mut Outbox<Self>) {
        if let Some(link) = &mut self.link
            && let (Some(task), Some(question)) = (link.offers.get(&offer), self.questions.next())
        {
            self.questions = question;
            link.questions.insert(question, offer);
            out.output(ContractorOutput::Asked(question, task.clone()));
        }
    }

    pub(super) fn bid(&mut self, question: TaskId, cost: Option<Money>, out: &mut Outbox<Self>) {
        let Some(link) = &mut self.link else { return };
        let Some(offer) = link.questions.remove(&question) else { return };
        if cost.is_none() {
            link.offers.remove(&offer);
        }
        self.reply(vec![Reply::Bid(offer, cost)], out);
    }

    fn take_award(&mut self, offer: u64, attempt: TaskId, out: &mut Outbox<Self>) {
        let has_room = self.has_room();
        let Some(link) = &mut self.link else { return };
        match link.offers.remove(&offer).filter(|_| !self.is_leaving) {
            Some(task) if has_room => self.start(attempt, task, out),
            Some(task) if self.prefetch > 0 => {
                if link.queue.is_empty() {
                    out.arm(jobs::Timer::Session(Timer::Queue, link.timing));
                }
                link.queue.push_back((attempt, task));
            }
            Some(_) | None => self.report(attempt, Report::Returned { is_stopping: false }, out),
        }
    }

    fn has_room(&self) -> bool {
        self.works.len() < self.config.capacity().get() as usize
    }

    fn start(&mut self, attempt: TaskId, task: Text, out: &mut Outbox<Self>) {
        self.works.insert(attempt, Work::Running);
        out.output(ContractorOutput::Start(attempt, task));
    }

    pub(super) fn end_work(
        &mut self,
        attempt: TaskId,
        result: Option<Text>,
        is_stopping: bool,
        out: &mut Outbox<Self>,
    ) {
        let Some(work) = self.works.remove(&attempt) else { return };
        match work {
            Work::Running => {
                self.report(
                    attempt,
                    result.map_or(Report::Failed, |result| Report::Done { result, is_stopping }),
                    out,
                );
            }
            Work::Cancelled => self.report(attempt, Report::Failed, out),
            Work::GivenBack => self.report(attempt, Report::Returned { is_stopping }, out),
            Work::Orphaned => self.tell_capacity(out),
        }
        let Some(link) = &mut self.link else { return };
        let Some((next, task)) = link.queue.pop_front() else { return };
        let timer = jobs::Timer::Session(Timer::Queue, link.timing);
        if link.queue.is_empty() {
            out.disarm(timer);
        } else {
            out.arm(timer);
        }
        self.start(next, task, out);
    }

    fn report(&mut self, attempt: TaskId, report: Report, out: &mut Outbox<Self>) {
        self.reports.insert(attempt, report.clone());
        self.reply(vec![Reply::Report(attempt, report)], out);
    }

    pub(super) fn stop_all(&mut self, why: Work, out: &mut Outbox<Self>) {
        for (attempt, work) in self.works.iter_mut().filter(|(_, work)| **work == Work::Running) {
            *work = why;
            out.output(ContractorOutput::Stop(*attempt));
        }
    }

    pub(super) fn set_prefetch(&mut self, prefetch: u32, out: &mut Outbox<Self>) {
        let prefetch = prefetch.min(MAX_PREFETCH);
        // The manager must know this first, or it would award the same jobs again.
        if replace(&mut self.prefetch, prefetch) != prefetch && !self.is_leaving {
            self.tell_capacity(out);
        }
        self.give_back_queued(|_| prefetch == 0, out);
    }

    pub(super) fn give_back_queued(&mut self, is_chosen: impl Fn(TaskId) -> bool, out: &mut Outbox<Self>) {
        let Some(link) = self.link.as_mut().filter(|link| !link.queue.is_empty()) else { return };
        let chosen: VecDeque<_>;
        (chosen, link.queue) =
            take(&mut link.queue).into_iter().partition(|(attempt, _)| is_chosen(*attempt));
        if link.queue.is_empty() {
            out.disarm(jobs::Timer::Session(Timer::Queue, link.timing));
        }
        for (attempt, _) in chosen {
            self.report(attempt, Report::Returned { is_stopping: false }, out);
        }
    }
}
