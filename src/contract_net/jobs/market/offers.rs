//! Chooses the jobs that a contractor is asked about.
//!
//! A contractor holds a window of offers, so that its next bid is there when it has room. If everybody saw every job, a job
//! would cost more with each contractor. So in a long backlog, most jobs go only to a few, as in Sparrow (Ousterhout et al.
//! 2013).

use alloc::collections::BTreeSet;
use alloc::vec::Vec;
use core::mem::take;

use super::{Bidder, Market, Offer, Patience, Place, Slot, Waiting};
use crate::node::NodeId;

/// A window has this weight for each job of the contractor's capacity.
const WINDOW_PER_JOB: u32 = 32;
const MAX_WINDOW: u32 = 512;
/// A backlog of this many jobs goes to every contractor with room. So does the front of a longer one, if that has no offers.
const FRONT: usize = 16;
/// A job behind the front has at most this many offers.
const FAN_OUT: usize = 6;
/// The same for a contractor that prefetches. Its jobs are so short that a bid costs about as much as the work.
const FAN_OUT_WITH_PREFETCH: usize = 2;
const WINDOW_PER_PREFETCH: u32 = 4;
/// A job waits for a cheaper contractor until the free one has had one or two periods of this many windows of offers.
const PATIENCE_IN_WINDOWS: u32 = 3;

pub(super) fn window(capacity: u32, prefetch: u32) -> u32 {
    let prefetched = prefetch.saturating_mul(WINDOW_PER_PREFETCH);
    capacity.saturating_mul(WINDOW_PER_JOB).saturating_add(prefetched).min(MAX_WINDOW)
}

/// One for each KiB that has begun, so a window also limits the bytes that are sent ahead.
pub(super) fn weight(task_bytes: usize) -> u32 {
    u32::try_from(task_bytes / 1_024).unwrap_or(MAX_WINDOW).min(MAX_WINDOW) + 1
}

impl Bidder {
    /// Whether it gets offers without having won. In a long backlog, it first wins or loses those that it has.
    pub(super) fn needs_offers(&self, waiting_jobs: usize) -> bool {
        self.has_room() && (self.used == 0 || waiting_jobs <= FRONT)
    }
}

impl Market {
    /// Makes all offers that are due, and returns them. The second value is how often a reoffer's timer has doubled, if one
    /// must start.
    pub(in crate::contract_net::jobs) fn offer(&mut self) -> (Vec<(NodeId, Place)>, Option<u8>) {
        // A contractor hears of this step's awards before it answers.
        for (node, place) in take(&mut self.agenda.asked) {
            let offer = self.backlog.waiting.get_mut(&place).and_then(|job| job.offers.get_mut(&node));
            if let (Some(offer), Some(bidder)) = (offer, self.bidders.get(&node)) {
                offer.load = bidder.load;
            }
        }
        let mut offers = Vec::new();
        // Contractors that are free at the same moment share these auctions.
        let mut opened = BTreeSet::new();
        let mut is_anybody_through = false;
        // If one idle contractor that prefetches finds nothing, the others need not look.
        let mut is_saturated = false;
        for (node, has_won) in take(&mut self.agenda.unfilled) {
            let Some(bidder) = self.bidders.get_mut(&node) else { continue };
            let Some(first) = bidder.passes.first_other(&self.backlog.waiting) else {
                is_anybody_through |= bidder.has_room();
                continue;
            };
            let is_idle_prefetcher = bidder.prefetch > 0 && bidder.used == 0 && !has_won;
            let sees_all =
                is_idle_prefetcher && self.backlog.waiting.range(..=bidder.passes.latest()).next().is_none();
            // A winner gets a message anyway.
            if has_won
                || bidder.needs_offers(self.backlog.waiting.len()) && !(is_idle_prefetcher && is_saturated)
            {
                let places = self.select(node, first, &opened);
                is_saturated |= sees_all && places.is_empty();
                for place in places {
                    if self.backlog.waiting.get(&place).is_some_and(|job| !self.is_covered(job)) {
                        opened.insert(place);
                    }
                    self.ask(node, place);
                    offers.push((node, place));
                }
            }
        }
        let Some((&end, _)) = self.backlog.waiting.last_key_value() else {
            self.reoffers = 0;
            return (offers, None);
        };
        let reoffers = is_anybody_through && self.reoffer.is_none();
        if reoffers {
            self.reoffer = Some(end);
        }
        (offers, reoffers.then_some(self.reoffers))
    }

    /// Whether a contractor that could begin at once takes part in the job's auction.
    pub(super) fn is_covered(&self, job: &Waiting) -> bool {
        job.offers.keys().any(|node| self.bidders.get(node).is_some_and(|it| it.has_room() && !it.is_slow))
    }

    /// Whether enough contractors with room, whose jobs are very short, take part. Others of that kind are then not asked.
    fn has_prefetchers(&self, job: &Waiting) -> bool {
        let is_prefetcher = |node: &&NodeId| {
            self.bidders.get(node).is_some_and(|it| it.prefetch > 0 && it.has_room() && !it.is_slow)
        };
        job.offers.keys().filter(is_prefetcher).nth(FAN_OUT_WITH_PREFETCH - 1).is_some()
    }

    /// The jobs that fill a contractor's window. It has passed on all before `first`.
    fn select(&mut self, node: NodeId, first: Place, opened: &BTreeSet<Place>) -> Vec<Place> {
        let Some(bidder) = self.bidders.get(&node) else { return Vec::new() };
        // Any other winner gets the oldest job, too, which may otherwise stay with contractors that are busy for hours.
        let front = if bidder.needs_offers(self.backlog.waiting.len()) { FRONT } else { 1 };
        let fan_out = if bidder.prefetch > 0 { FAN_OUT_WITH_PREFETCH } else { FAN_OUT };
        let unpassed = |from| bidder.passes.others(&self.backlog.waiting, from);
        let rest = unpassed(first).nth(front).map(|(place, _)| (bidder.frontier + 1).max(*place));
        let jobs = unpassed(first).take(front).chain(rest.into_iter().flat_map(unpassed));
        let mut selected = Vec::new();
        let mut used = bidder.used;
        let mut frontier = bidder.frontier;
        for (position, (&place, job)) in jobs.enumerate() {
            let has_enough = if position < front {
                bidder.prefetch > 0 && self.has_prefetchers(job)
            } else {
                job.offers.len() >= fan_out
            };
            if has_enough || bidder.slots.contains_key(&place) {
                frontier = frontier.max(place);
            } else if used + job.lot.weight <= bidder.window {
                frontier = frontier.max(place);
                used += job.lot.weight;
                selected.push(place);
            } else if used > 0 || !bidder.has_room() {
                break;
            } else if opened.contains(&place) || !self.is_covered(job) {
                // This job is larger than the window. Such an offer is costly, so it does not join a running auction.
                selected.push(place);
                break;
            }
        }
        self.bidders
            .entry(node)
            .and_modify(|bidder| bidder.frontier = if bidder.window > 0 { frontier } else { 0 });
        selected
    }

    /// Asks more contractors before a job of a long backlog goes to one that already has jobs, and returns them. Otherwise, the
    /// few that were asked first would take a whole burst, while others are idle.
    pub(super) fn widen(&mut self, place: Place, winner: NodeId) -> Vec<NodeId> {
        let has_jobs = |it: &&Bidder| it.load > 0 && it.prefetch == 0 && self.backlog.waiting.len() > FRONT;
        let (Some(winner), Some(job)) =
            (self.bidders.get(&winner).filter(has_jobs), self.backlog.waiting.get(&place))
        else {
            return Vec::new();
        };
        let others = self.free.iter().filter_map(|node| Some((*node, self.bidders.get(node)?)));
        let mut others: Vec<_> = others
            .filter(|(_, it)| it.load < winner.load || job.offers.len() < FAN_OUT)
            .filter(|(_, it)| !it.is_slow && it.can_take(job.lot) && it.used + job.lot.weight <= it.window)
            .filter(|(_, it)| !it.slots.contains_key(&place) && !it.passes.contains(place))
            .map(|(node, it)| (it.load, it.used, node))
            .collect();
        others.sort_unstable();
        let nodes: Vec<_> = others.into_iter().take(FAN_OUT).map(|(.., node)| node).collect();
        for &node in &nodes {
            self.ask(node, place);
            self.agenda.asked.push((node, place));
        }
        nodes
    }

    fn ask(&mut self, node: NodeId, place: Place) {
        let (Some(bidder), Some(job)) = (self.bidders.get_mut(&node), self.backlog.waiting.get_mut(&place))
        else {
            return;
        };
        job.offers.insert(node, Offer { bid: None, load: bidder.load, earlier: None });
        bidder.slots.insert(place, Slot { weight: job.lot.weight, is_answered: false, is_void: false });
        bidder.used += job.lot.weight;
        let Patience { offers, mark, .. } = bidder.patience;
        bidder.patience = if offers < PATIENCE_IN_WINDOWS * bidder.window {
            Patience { offers: offers + 1, ..bidder.patience }
        } else {
            Patience { offers: 0, mark: mark.max(bidder.frontier), overdue: mark }
        };
    }
}
