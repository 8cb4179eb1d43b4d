//! The offers and the bids, as the manager's messages show them. The model has too few jobs to fill a window, so
//! `tests/jobs/laws` judges long backlogs and large teams.

use std::collections::{BTreeMap, BTreeSet};

use althing::NodeId;
use althing::contract_net::{Money, TaskId};

use super::queue::{Job, Queue};

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Auctions {
    pub(super) bidders: BTreeMap<NodeId, Bidder>,
    /// The offers that are open, and on which nobody has passed.
    pub(super) offers: BTreeMap<(&'static str, NodeId), Offer>,
    /// How often each contractor has asked to retry each task.
    pub(super) retries: BTreeMap<(&'static str, NodeId), u32>,
    /// The task of the job that has a limit of attempts.
    pub(super) limited: Option<&'static str>,
    /// Whether the manager may disregard bids to protect that job's last attempt. Only the tests judge who wins then.
    pub(super) may_protect: bool,
    /// The job on which somebody has passed in this step.
    pub(super) just_passed: Option<&'static str>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Bidder {
    pub(super) has_session: bool,
    /// Its session is new, and it has not told its capacity yet.
    pub(super) is_newcomer: bool,
    /// 0 while it takes no jobs.
    pub(super) capacity: u32,
    pub(super) prefetch: u32,
    pub(super) load: u32,
    pub(super) latest_award: TaskId,
    pub(super) is_slow: bool,
    /// Whether it has repeated a bid when it was asked again, and whether it has changed one.
    pub(super) has_repeated: bool,
    pub(super) has_revised: bool,
    /// The numbers of the offers in its session that it has not answered, even if they are over.
    pub(super) owed: BTreeSet<u64>,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) struct Offer {
    /// Its number in a session, or else its attempt.
    pub(super) number: u64,
    pub(super) bid: Option<Money>,
    /// The bidder's load when it was asked, or the lower one when it answered.
    pub(super) load: u32,
    /// The bid from before it was asked again.
    pub(super) earlier: Option<Money>,
}

impl Bidder {
    pub(super) fn has_room(&self) -> bool {
        self.capacity > 0 && self.load < self.capacity + self.prefetch
    }

    pub(super) fn is_busy(&self) -> bool {
        self.load >= self.capacity
    }

    /// Whether auctions wait for its answers.
    pub(super) fn is_awaited(&self) -> bool {
        self.has_room() && !self.is_slow
    }
}

impl Auctions {
    pub(super) fn members(&self) -> impl Iterator<Item = (NodeId, &Bidder)> {
        self.bidders.iter().filter(|(_, bidder)| bidder.capacity > 0).map(|(node, bidder)| (*node, bidder))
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
        if let Some(earlier) = offer.earlier.take() {
            bidder.has_repeated |= bid == Some(earlier);
            bidder.has_revised |= bid != Some(earlier);
        }
        let load_at_pass = offer.load.max(bidder.load);
        offer.bid = bid;
        offer.load = offer.load.min(bidder.load);
        if bid.is_none() {
            self.offers.remove(&(task, node));
            queue.pass(task, node, load_at_pass);
            self.just_passed = Some(task);
        }
    }

    /// This also forgets the retries of disconnected contractors, unless the job has a limit.
    pub(super) fn note_retry(&mut self, task: &'static str, node: NodeId) {
        if self.limited != Some(task) {
            self.retries.retain(|(retried, other), _| *retried != task || self.bidders.contains_key(other));
        }
        *self.retries.entry((task, node)).or_default() += 1;
    }

    /// Whether every contractor has declined this job at a load of zero.
    pub(super) fn is_unwanted(&self, job: &Job) -> bool {
        self.members().next().is_some() && self.members().all(|(node, _)| job.has_pass(node, 0))
    }

    /// Whether all who are awaited have answered, and all of them with a session were asked.
    pub(super) fn is_complete(&self, job: &Job) -> bool {
        self.members().filter(|(_, bidder)| bidder.is_awaited()).all(|(node, bidder)| {
            let is_exempt =
                !bidder.has_session || job.has_pass(node, bidder.load) || !self.can_take(bidder, job.task);
            self.offers.get(&(job.task, node)).map_or(is_exempt, |offer| offer.bid.is_some())
        })
    }

    /// The fewest retries after the first win, and then the lowest bid. But a contractor that would only queue the job comes last.
    pub(super) fn rank(
        &self,
        task: &'static str,
        node: NodeId,
    ) -> Option<(bool, u32, Money, u32, TaskId, NodeId)> {
        let bidder = self.bidders.get(&node).filter(|bidder| self.can_take(bidder, task))?;
        let retries = self.retries.get(&(task, node)).map_or(0, |count| count - 1);
        let price = self.offers.get(&(task, node))?.bid?;
        Some((bidder.is_busy(), retries, price, bidder.load, bidder.latest_award, node))
    }

    /// Whether a session's load has grown since it has bid for this job.
    pub(super) fn has_outgrown(&self, task: &'static str, node: NodeId) -> bool {
        let parties = self.offers.get(&(task, node)).zip(self.bidders.get(&node));
        parties.is_some_and(|(offer, bidder)| bidder.has_session && offer.load < bidder.load)
    }

    /// Each contractor that takes part in this job's auction.
    pub(super) fn parties(&self, task: &'static str) -> impl Iterator<Item = (NodeId, &Offer, &Bidder)> {
        let offers = self.offers.iter().filter(move |((it, _), _)| *it == task);
        offers.filter_map(|((_, node), offer)| Some((*node, offer, self.bidders.get(node)?)))
    }

    /// A job with a limit is never prefetched.
    pub(super) fn can_take(&self, bidder: &Bidder, task: &str) -> bool {
        bidder.has_room() && (self.limited != Some(task) || !bidder.is_busy())
    }
}
