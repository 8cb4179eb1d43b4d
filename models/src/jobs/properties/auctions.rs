//! Who is asked and who wins, as the manual describes it. This looks at everything after each step, which the manager
//! must not. The model has too few jobs to fill a window, so the tests check those limits.

use std::collections::{BTreeMap, BTreeSet};

use althing::contract_net::{Money, TaskId};
use althing::{NodeId, NodeSet};

use super::queue::{Job, Queue};

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Auctions {
    pub(super) bidders: BTreeMap<NodeId, Bidder>,
    /// The offers that are open, and on which nobody has passed.
    pub(super) offers: BTreeMap<(&'static str, NodeId), Offer>,
    /// The task of the job that has a limit of attempts.
    pub(super) limited: Option<&'static str>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Bidder {
    pub(super) has_session: bool,
    /// 0 while it takes no jobs.
    pub(super) capacity: u32,
    pub(super) prefetch: u32,
    pub(super) load: u32,
    pub(super) latest_award: TaskId,
    pub(super) is_slow: bool,
    /// The change of load over which its bids stand.
    pub(super) slack: u32,
    /// The numbers of the offers in its session that it has not answered, even if they are over.
    pub(super) owed: BTreeSet<u64>,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) struct Offer {
    /// Its number in a session, or else its attempt.
    pub(super) number: u64,
    pub(super) bid: Option<Money>,
    /// The bidder's load when it was asked, in a session.
    pub(super) load: u32,
    /// The bid and the load from before it was asked again.
    pub(super) earlier: Option<(Money, u32)>,
}

impl Bidder {
    pub(super) fn in_session() -> Self {
        Self { has_session: true, ..Self::default() }
    }

    pub(super) fn has_room(&self) -> bool {
        self.capacity > 0 && self.load < self.capacity + self.prefetch
    }
}

impl Auctions {
    pub(super) fn members(&self, is_chosen: fn(&Bidder) -> bool) -> NodeSet {
        self.bidders
            .iter()
            .filter(|(_, it)| it.capacity > 0 && is_chosen(it))
            .map(|(node, _)| *node)
            .collect()
    }

    pub(super) fn task_of(&self, node: NodeId, number: u64) -> Option<&'static str> {
        self.offers
            .iter()
            .find(|((_, it), offer)| (*it, offer.number) == (node, number))
            .map(|((task, _), _)| *task)
    }

    pub(super) fn withdraw(&mut self, node: NodeId) {
        self.offers.retain(|(_, it), _| *it != node);
    }

    pub(super) fn answer(&mut self, node: NodeId, number: u64, bid: Option<Money>, queue: &mut Queue) {
        let Some(task) = self.task_of(node, number) else { return };
        let (Some(offer), Some(bidder)) = (self.offers.get_mut(&(task, node)), self.bidders.get_mut(&node))
        else {
            return;
        };
        if offer.bid.is_some() {
            return;
        }
        offer.bid = bid;
        if let (Some((earlier, load)), Some(bid)) = (offer.earlier.take(), bid) {
            bidder.slack = if earlier == bid { bidder.slack.max(2 * load.abs_diff(offer.load)) } else { 0 };
        }
        if bid.is_none() {
            self.offers.remove(&(task, node));
            queue.change(task, |job| job.passed = job.passed.with(node));
        }
    }

    /// The contractor that wins if this auction ends now.
    pub(super) fn best(&self, task: &'static str) -> Option<NodeId> {
        let rank =
            |(node, bid, bidder): (NodeId, Money, &Bidder)| (bid, bidder.load, bidder.latest_award, node);
        self.rivals(task).map(rank).min().map(|(.., node)| node)
    }

    pub(super) fn is_complete(&self, task: &'static str) -> bool {
        !self
            .parties(task)
            .any(|(_, offer, bidder)| offer.bid.is_none() && bidder.has_room() && !bidder.is_slow)
    }

    /// Whether several compete, and one of them has had another load when it bid.
    pub(super) fn has_stale_bid(&self, task: &'static str) -> bool {
        let is_stale = |(node, _, bidder): (NodeId, Money, &Bidder)| {
            bidder.has_session && self.offers[&(task, node)].load.abs_diff(bidder.load) > bidder.slack
        };
        self.rivals(task).count() > 1 && self.rivals(task).any(is_stale)
    }

    /// The jobs that this contractor's auctions could award next, in order. `skipped` are those that were asked about again.
    pub(super) fn candidates(&self, node: NodeId, queue: &Queue, skipped: &[&str]) -> Vec<&'static str> {
        let tasks =
            queue.waiting().map(|job| job.task).filter(|task| self.offers.contains_key(&(task, node)));
        let tasks: Vec<_> = tasks
            .take_while(|task| self.can_take(&self.bidders[&node], task))
            .filter(|it| !skipped.contains(it))
            .collect();
        let ready =
            || tasks.iter().copied().filter(|task| self.is_complete(task) && self.best(task).is_some());
        let suitable: Vec<_> = ready().filter(|task| !self.is_cheaper_elsewhere(task)).collect();
        if suitable.is_empty() && tasks.iter().all(|task| self.is_complete(task)) {
            return ready().collect();
        }
        suitable
    }

    /// The offers that must be made now. `winners` have just had an award.
    pub(super) fn due(&self, queue: &Queue, winners: NodeSet) -> Vec<(NodeId, &'static str)> {
        let mut due = Vec::new();
        for (&node, bidder) in self.bidders.iter().filter(|(_, it)| it.capacity > 0) {
            let unseen = queue.waiting().filter(|job| {
                !job.passed.contains(node)
                    && !self.offers.contains_key(&(job.task, node))
                    && job.number.is_none_or(|number| !bidder.owed.contains(&number))
            });
            // Among contractors that prefetch, two with room are enough.
            let is_needed = |job: &&Job| {
                let asked = |other: NodeId| {
                    self.offers.contains_key(&(job.task, other)) || due.contains(&(other, job.task))
                };
                let prefetchers = self.members(|it| it.prefetch > 0 && it.has_room() && !it.is_slow);
                bidder.prefetch == 0 || prefetchers.iter().filter(|other| asked(*other)).count() < 2
            };
            let mut unseen =
                unseen.filter(is_needed).map(|job| (node, job.task)).collect::<Vec<_>>().into_iter();
            if bidder.has_session && (bidder.has_room() || winners.contains(node)) {
                due.extend(unseen);
            } else if bidder.has_room() && self.offers.keys().all(|(_, it)| *it != node) {
                // It gets one offer at a time, so it joins no auction in which another one could begin at once.
                due.extend(
                    unseen.find(|(_, task)| !self.parties(task).any(|(.., it)| it.has_room() && !it.is_slow)),
                );
            }
        }
        due
    }

    fn is_cheaper_elsewhere(&self, task: &'static str) -> bool {
        self.parties(task).filter_map(|(_, offer, _)| offer.bid).min()
            < self.rivals(task).map(|(_, bid, _)| bid).min()
    }

    /// A job with a limit is never prefetched.
    fn can_take(&self, bidder: &Bidder, task: &str) -> bool {
        bidder.has_room() && (self.limited != Some(task) || bidder.load < bidder.capacity)
    }

    /// The bids of those who could take the job.
    fn rivals(&self, task: &'static str) -> impl Iterator<Item = (NodeId, Money, &Bidder)> {
        let able = self.parties(task).filter(move |(.., bidder)| self.can_take(bidder, task));
        able.filter_map(|(node, offer, bidder)| Some((node, offer.bid?, bidder)))
    }

    fn parties(&self, task: &'static str) -> impl Iterator<Item = (NodeId, &Offer, &Bidder)> {
        let offers = self.offers.iter().filter(move |((it, _), _)| *it == task);
        offers.filter_map(|((_, node), offer)| Some((*node, offer, self.bidders.get(node)?)))
    }
}
