//! The bids and the work of a contractor.

use alloc::vec;
use alloc::vec::Vec;

use super::{Offer, SessionContractor, Work};
use crate::contract_net::jobs::session::{Order, Reply, Report};
use crate::contract_net::jobs::{ContractorOutput, Rules, Text};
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
                    link.offers.insert(offer, Offer { number: offer, task, bid: None, newest_work: None });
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

    fn ask(&mut self, number: u64, out: &mut Outbox<Self>) {
        let newest_work = self.newest_work();
        let Some(offer) = self.link.as_mut().and_then(|link| link.offers.get_mut(&number)) else { return };
        offer.newest_work = newest_work;
        let task = offer.task.clone();
        if let (Some(question), Some(link)) = (self.ask_application(task, out), &mut self.link) {
            link.questions.insert(question, number);
        }
    }

    /// Returns the number of the question. Offers of another link can have the same number, so a late answer must not name the
    /// offer itself.
    pub(super) fn ask_application(&mut self, task: Text, out: &mut Outbox<Self>) -> Option<TaskId> {
        self.questions = self.questions.next()?;
        out.output(ContractorOutput::Asked(self.questions, task));
        Some(self.questions)
    }

    pub(super) fn bid(&mut self, question: TaskId, cost: Option<Money>, out: &mut Outbox<Self>) {
        let Some(link) = &mut self.link else { return };
        let Some(number) = link.questions.remove(&question) else {
            return self.end_check(question, cost, out);
        };
        match cost {
            Some(_) => link.offers.get_mut(&number).into_iter().for_each(|offer| offer.bid = cost),
            None => drop(link.offers.remove(&number)),
        }
        self.reply(vec![Reply::Bid(number, cost)], out);
    }

    /// Attempts start in the order of their numbers.
    pub(super) fn newest_work(&self) -> Option<TaskId> {
        self.works.last_key_value().map(|(attempt, _)| *attempt)
    }

    /// `outcome` is reported if the work was still running.
    pub(super) fn end_work(
        &mut self,
        attempt: TaskId,
        outcome: Report,
        is_stopping: bool,
        out: &mut Outbox<Self>,
    ) {
        let Some(work) = self.works.remove(&attempt) else { return };
        match work {
            Work::Running => self.report(attempt, outcome, out),
            Work::Cancelled => self.report(attempt, Report::Failed, out),
            Work::GivenBack => self.report(attempt, Report::Returned { is_stopping }, out),
            Work::Orphaned => self.tell_capacity(out),
        }
        self.advance_queue(out);
    }

    pub(super) fn report(&mut self, attempt: TaskId, report: Report, out: &mut Outbox<Self>) {
        self.reports.insert(attempt, report.clone());
        self.reply(vec![Reply::Report(attempt, report)], out);
    }

    pub(super) fn stop_all(&mut self, why: Work, out: &mut Outbox<Self>) {
        for (attempt, work) in self.works.iter_mut().filter(|(_, work)| **work == Work::Running) {
            *work = why;
            out.output(ContractorOutput::Stop(*attempt));
        }
    }
}
