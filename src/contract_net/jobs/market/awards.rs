//! Chooses the winners. The [module](crate::contract_net::jobs#who-wins) states the rules.

use alloc::vec::Vec;

use super::{Bidder, Market, Offer, Place, Waiting};
use crate::contract_net::jobs::Rules;
use crate::contract_net::{Money, TaskId};
use crate::node::NodeId;

/// A contractor's next job is among this many of its oldest offers.
const HORIZON: usize = 32;

pub(in crate::contract_net::jobs) enum Decision {
    /// Call [`Market::award`].
    Award { place: Place, node: NodeId, cost: Money },
    /// These contractors join the auction.
    Ask { place: Place, nodes: Vec<NodeId> },
    /// The bids of these contractors are void, because their load has changed.
    AskAgain { place: Place, nodes: Vec<NodeId> },
}

/// A bid, and who has made it.
#[derive(Clone, Copy)]
struct Candidate<'a> {
    cost: Money,
    node: NodeId,
    bidder: &'a Bidder,
    offer: &'a Offer,
}

impl Market {
    pub(in crate::contract_net::jobs) fn decide(&mut self, rules: impl Rules) -> Option<Decision> {
        loop {
            let &node = self.agenda.undecided.first()?;
            let Some((mut place, mut winner)) = self.choose(node) else {
                self.agenda.undecided.remove(&node);
                continue;
            };
            // A rival that would win here may have an older job to take.
            while winner != node
                && let Some(older) = self.choose(winner).filter(|(older, _)| *older < place)
            {
                (place, winner) = older;
            }
            let nodes = self.widen(place, winner);
            if !nodes.is_empty() {
                return Some(Decision::Ask { place, nodes });
            }
            let job = self.backlog.waiting.get(&place)?;
            let rivals = || self.bids(job).filter(|it| it.bidder.can_take(job.lot));
            let is_stale = |it: &Candidate<'_>| {
                it.bidder.window > 0
                    && !rules.is_current_bid(it.offer.load.abs_diff(it.bidder.load), it.bidder.slack)
            };
            // A single bid wins at any price.
            let is_contested = rivals().nth(1).is_some();
            let nodes: Vec<_> =
                rivals().filter(|it| is_contested && is_stale(it)).map(|it| it.node).collect();
            if nodes.is_empty() {
                return Some(Decision::Award { place, node: winner, cost: job.offers.get(&winner)?.bid? });
            }
            nodes.iter().for_each(|node| self.ask_again(*node, place));
            self.review_auction(place);
            return Some(Decision::AskAgain { place, nodes });
        }
    }

    /// Takes the job out of the backlog, and withdraws the offers of the losers.
    pub(in crate::contract_net::jobs) fn award(&mut self, place: Place, node: NodeId, attempt: TaskId) {
        let (Some(bidder), Some(job)) = (self.bidders.get_mut(&node), self.backlog.waiting.get_mut(&place))
        else {
            return;
        };
        job.offers.remove(&node);
        bidder.free_slot(place);
        bidder.latest_award = attempt;
        let load = bidder.load + 1;
        let key = job.key.clone();
        self.close(&key);
        self.set_load(node, load);
        self.agenda.unfilled.insert(node, true);
    }

    /// Whether a contractor with room, which is not known to be slow, has yet to answer.
    pub(super) fn is_incomplete(&self, job: &Waiting) -> bool {
        // The latest to be asked is the most likely to be silent.
        let mut silent = job.offers.iter().rev().filter(|(_, offer)| offer.bid.is_none());
        silent.any(|(node, _)| self.bidders.get(node).is_some_and(|it| it.has_room() && !it.is_slow))
    }

    /// The first of this contractor's auctions that can end now, and its winner.
    fn choose(&self, node: NodeId) -> Option<(Place, NodeId)> {
        let bidder = self.bidders.get(&node).filter(|it| it.has_room())?;
        let mut fallback = None;
        let mut is_waiting = false;
        for place in bidder.open_slots().take(HORIZON) {
            let job = self.backlog.waiting.get(&place)?;
            // If it went on to prefetch later jobs, it would never have room for this one.
            if !bidder.can_take(job.lot) {
                break;
            }
            if self.is_incomplete(job) {
                is_waiting = true;
                continue;
            }
            let rank = |it: &Candidate<'_>| (it.cost, it.bidder.load, it.bidder.latest_award, it.node);
            let Some(best) = self.bids(job).filter(|it| it.bidder.can_take(job.lot)).min_by_key(rank) else {
                continue;
            };
            let is_overdue = best.bidder.window == 0 || place <= best.bidder.patience.overdue;
            if is_overdue || self.bids(job).all(|it| it.cost >= best.cost) {
                return Some((place, best.node));
            }
            fallback = fallback.or(Some((place, best.node)));
        }
        // Busy contractors would do all these jobs for less. To do one is still better than to be idle.
        fallback.filter(|_| !is_waiting)
    }

    fn bids<'a>(&'a self, job: &'a Waiting) -> impl Iterator<Item = Candidate<'a>> {
        job.offers.iter().filter_map(|(&node, offer)| {
            Some(Candidate { cost: offer.bid?, node, bidder: self.bidders.get(&node)?, offer })
        })
    }

    fn ask_again(&mut self, node: NodeId, place: Place) {
        let offer = self.backlog.waiting.get_mut(&place).and_then(|job| job.offers.get_mut(&node));
        let (Some(offer), Some(bidder)) = (offer, self.bidders.get_mut(&node)) else { return };
        offer.earlier = offer.bid.take().map(|bid| (bid, offer.load));
        bidder.slots.entry(place).and_modify(|slot| slot.is_answered = false);
        self.agenda.asked.push((node, place));
    }
}
