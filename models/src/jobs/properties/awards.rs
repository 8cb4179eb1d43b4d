//! Compares the awards and the offers of a step with those that the [auctions](super::auctions) call for.

use std::collections::BTreeSet;

use althing::NodeSet;
use althing::contract_net::jobs::session::Order;
use althing::contract_net::jobs::{Message, Timer};
use althing::contract_net::ledger::Command;
use althing::observe::Step;

use super::auctions::{Bidder, Offer};
use super::links::orders;
use super::schedule::{Attempt, Promise, Schedule, Write, backoff, tasks, timers, writes};
use crate::effects::sent;
use crate::jobs::Node;
use crate::jobs::manager::Manager;

impl Schedule {
    /// Judges the awards of a step in their order, and returns the winners. Afterwards, no auction may be ready to end.
    pub(super) fn follow_awards(&mut self, step: &Step<'_, Node>, after: &Manager) -> NodeSet {
        let awards = writes(step).filter_map(|write| match *write {
            Write::Ledger(Command::Award { task, agent, .. }) => Some((task, agent.node())),
            _ => None,
        });
        let awards: Vec<_> = awards.collect();
        for (node, bidder) in &mut self.auctions.bidders {
            bidder.load =
                (after.awards_of(*node).len() - awards.iter().filter(|(_, it)| it == node).count()) as u32;
        }
        let repeated = self.follow_repeats(step, after);
        for &(id, winner) in &awards {
            let Some(Attempt { task, .. }) = self.attempt(id) else { continue };
            let is_lowest = self.auctions.is_complete(task) && self.auctions.best(task) == Some(winner);
            self.require(Promise::LowestBidWins, is_lowest);
            self.require(Promise::BidsAreCurrent, !self.auctions.has_stale_bid(task));
            if is_lowest {
                let others: Vec<_> = repeated.iter().copied().filter(|it| *it != task).collect();
                let next = |node| self.auctions.candidates(node, &self.queue, &others).first().copied();
                let place = |task| self.queue.waiting().position(|job| job.task == task);
                // It is the next job of a contractor with room, and the winner has no older one.
                let is_next =
                    self.auctions.members(Bidder::has_room).iter().any(|node| next(node) == Some(task))
                        && next(winner).is_none_or(|own| place(own) >= place(task));
                self.require(Promise::OfferedInOrder, is_next);
            }
            self.mark(id, |it| it.winner = Some(winner));
            self.queue.award(task);
            self.auctions.offers.retain(|(it, _), _| *it != task);
            let bidder = self.auctions.bidders.entry(winner).or_default();
            bidder.load += 1;
            bidder.latest_award = id;
        }
        let mut free = self.auctions.members(Bidder::has_room).iter();
        self.require(
            Promise::NobodyIsDelayed,
            free.all(|node| self.auctions.candidates(node, &self.queue, &[]).is_empty()),
        );
        awards.into_iter().map(|(_, winner)| winner).collect()
    }

    /// Returns the tasks for which somebody is asked again. That needs a change of load.
    fn follow_repeats(&mut self, step: &Step<'_, Node>, after: &Manager) -> Vec<&'static str> {
        let mut repeated = Vec::new();
        for (node, order) in orders(step) {
            let Order::AskAgain(number) = *order else { continue };
            let task = self.auctions.task_of(node, number);
            let Some(bidder) = self.auctions.bidders.get_mut(&node) else { continue };
            let Some(offer) = task.and_then(|task| self.auctions.offers.get_mut(&(task, node))) else {
                continue;
            };
            let load = after.awards_of(node).len() as u32;
            let has_changed = (bidder.load..=load).any(|it| it.abs_diff(offer.load) > bidder.slack);
            *offer = Offer { bid: None, load, earlier: offer.bid.map(|bid| (bid, offer.load)), number };
            bidder.owed.insert(number);
            self.require(Promise::BidsAreCurrent, has_changed);
            repeated.extend(task);
        }
        repeated
    }

    pub(super) fn follow_offers(&mut self, step: &Step<'_, Node>, after: &Manager, winners: NodeSet) {
        let due = self.auctions.due(&self.queue, winners);
        let mut made = Vec::new();
        let mut tokens = BTreeSet::new();
        for (to, message) in sent(step.performed) {
            let Message::Announce(call, timing, text) = message else { continue };
            self.require(Promise::AsAnnounced, *timing == after.timing);
            tokens.insert(call.task());
            made.push((to, call.task().get(), text));
        }
        for (to, order) in orders(step) {
            match order {
                Order::Offer(number, text) => made.push((to, *number, text)),
                Order::Award(_, attempt) => drop(tokens.insert(*attempt)),
                _ => {}
            }
        }
        self.require(Promise::TokensGrow, tokens.first().is_none_or(|first| *first > self.latest));
        self.latest = tokens.last().copied().unwrap_or(self.latest);
        made.sort_by_key(|(to, ..)| *to);
        self.require(Promise::OfferedInOrder, made.iter().map(|(to, _, text)| (*to, &***text)).eq(due));
        for (node, number, text) in made {
            let task = tasks().find(|task| **task == **text && after.is_open(task));
            self.require(Promise::OnlyOpenJobsRun, task.is_some());
            let (Some(task), Some(bidder)) = (task, self.auctions.bidders.get_mut(&node)) else { continue };
            let load = if bidder.has_session { bidder.load } else { 0 };
            self.auctions.offers.insert((task, node), Offer { number, bid: None, load, earlier: None });
            if bidder.has_session {
                bidder.owed.insert(number);
                self.queue.change(task, |job| job.number = Some(number));
            }
        }
        let reoffer = self.queue.reoffer(self.auctions.members(Bidder::has_room));
        let reoffers = timers(step).filter(|it| matches!(it, Timer::Reoffer(..))).map(Timer::duration);
        self.require(
            Promise::BacksOff,
            reoffers.eq(reoffer.map(|doublings| backoff(after.timing, doublings))),
        );
    }
}
