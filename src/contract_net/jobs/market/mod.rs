//! Decides whom to ask about which job, and who wins. It lives only in memory, and no guarantee of safety rests on it.
//!
//! | purpose | file |
//! |---|---|
//! | keeps the jobs in order, and lets them back off | `backlog` |
//! | remembers what a contractor has passed on | `passes` |
//! | chooses the jobs that a contractor is asked about | `offers` |
//! | chooses the winners | `awards` |

mod awards;
mod backlog;
mod offers;
mod passes;

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;
use core::mem::take;

use super::Text;
use super::message::MAX_DOUBLINGS;
use crate::contract_net::{Money, TaskId};
use crate::node::NodeId;

pub(super) use awards::Decision;
use backlog::{Backlog, Waiting};
use passes::Passes;

/// A job's position in the backlog. No other job ever gets it, so it also names the job's offers.
pub(super) type Place = u64;

/// What the market knows of a job.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) struct Lot {
    /// How much of a window it takes.
    weight: u32,
    /// A job with a limit is never prefetched. It would lose an attempt if the job before it killed the contractor.
    has_limit: bool,
}

impl Lot {
    pub(super) fn new(task_bytes: usize, has_limit: bool) -> Self {
        Self { weight: offers::weight(task_bytes), has_limit }
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Market {
    backlog: Backlog,
    bidders: BTreeMap<NodeId, Bidder>,
    /// The bidders with `load < capacity`.
    free: BTreeSet<NodeId>,
    /// The timer of a reoffer runs, and this was the last waiting job at its start.
    reoffer: Option<Place>,
    /// How often passes have expired since no job was left waiting; at most `MAX_DOUBLINGS`.
    reoffers: u8,
    agenda: Agenda,
}

/// What an event may have made possible, so that a step need not look at every bidder. It is empty between steps.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Agenda {
    /// These bidders may win a job.
    undecided: BTreeSet<NodeId>,
    /// These may need offers, and whether they have just won.
    unfilled: BTreeMap<NodeId, bool>,
    /// Everybody may have passed on the jobs from the first of these places to the second.
    unwanted: Option<(Place, Place)>,
    /// The offers that a decision has made or repeated.
    asked: Vec<(NodeId, Place)>,
    /// The offers that have become void.
    withdrawn: Vec<(NodeId, Place)>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Bidder {
    /// How many awards it may hold; 0 while it takes no jobs.
    capacity: u32,
    /// How many of those would wait in its queue: `prefetch <= capacity`.
    prefetch: u32,
    /// Its awards that are in force.
    load: u32,
    /// The weight of the offers that it may hold. With 0, it gets one offer at a time, and only while it has room.
    window: u32,
    /// The sum of the weights in `slots`.
    used: u32,
    slots: BTreeMap<Place, Slot>,
    passes: Passes,
    /// The search for jobs with few offers goes on after this place.
    frontier: Place,
    patience: Patience,
    latest_award: TaskId,
    /// It has missed the deadline for its bids, and has not caught up.
    is_slow: bool,
    /// Its bids have stayed the same over half this change of load, since the last time that no job waited.
    slack: u32,
}

/// Tells which jobs a bidder has left to cheaper ones for long enough. Its offers are the clock.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
struct Patience {
    /// The offers in the current period.
    offers: u32,
    /// The bidder's frontier when that began.
    mark: Place,
    /// The mark before. The jobs up to here have waited for a whole period.
    overdue: Place,
}

/// An offer takes room in the window until it is over and answered. So offers cannot pile up at a slow bidder.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Slot {
    weight: u32,
    is_answered: bool,
    /// The job no longer has this offer.
    is_void: bool,
}

/// A bidder's part in an auction.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Offer {
    bid: Option<Money>,
    /// The bidder's load when it was asked.
    load: u32,
    /// The bid and the load from before it was asked again.
    earlier: Option<(Money, u32)>,
}

impl Bidder {
    fn has_room(&self) -> bool {
        self.load < self.capacity
    }

    fn can_take(&self, lot: Lot) -> bool {
        self.load < self.capacity - if lot.has_limit { self.prefetch } else { 0 }
    }

    fn open_slots(&self) -> impl Iterator<Item = Place> {
        self.slots.iter().filter(|(_, slot)| !slot.is_void).map(|(place, _)| *place)
    }

    fn free_slot(&mut self, place: Place) {
        self.used -= self.slots.remove(&place).map_or(0, |slot| slot.weight);
    }
}

/// The jobs.
impl Market {
    /// Lets a job wait, at its earlier place or else at the end. Every contractor may be asked about it.
    pub(super) fn push(&mut self, key: Text, lot: Lot) {
        self.close(&key);
        match self.backlog.put_back(&key, lot) {
            Some(place) => self.bidders.values_mut().for_each(|bidder| bidder.passes.remove(place)),
            None => self.backlog.push(key, lot),
        }
        self.refill_all();
    }

    pub(super) fn remove(&mut self, key: &str) {
        self.close(key);
        self.backlog.remove(key);
    }

    /// Lets a job back off. Returns its place, and how often it has backed off before.
    pub(super) fn sleep(&mut self, key: Text, lot: Lot) -> (Place, u8) {
        self.close(&key);
        self.backlog.sleep(key, lot)
    }

    pub(super) fn wake(&mut self, place: Place) {
        self.backlog.wake(place);
        self.refill_all();
    }

    pub(super) fn key(&self, place: Place) -> Option<&Text> {
        self.backlog.waiting.get(&place).map(|job| &job.key)
    }

    /// The jobs on which every contractor has now passed.
    pub(super) fn take_unwanted(&mut self) -> Vec<Text> {
        let Some((first, last)) = self.agenda.unwanted.take() else { return Vec::new() };
        let members = || self.bidders.values().filter(|bidder| bidder.capacity > 0);
        let Some(end) = members().map(|bidder| bidder.passes.latest()).min() else { return Vec::new() };
        let jobs = self.backlog.waiting.range(first..).take_while(|(place, _)| **place <= last.min(end));
        jobs.filter(|(place, _)| members().all(|bidder| bidder.passes.contains(**place)))
            .map(|(_, job)| job.key.clone())
            .collect()
    }

    pub(super) fn take_withdrawn(&mut self) -> Vec<(NodeId, Place)> {
        take(&mut self.agenda.withdrawn)
    }

    /// A job does not back off while a busy contractor has yet to see it. That may take for ever, so the passes of the others
    /// expire instead. Only those that had got to the end begin again, so that a slow contractor gets there, too.
    pub(super) fn expire_passes(&mut self) {
        let Some(end) = self.reoffer.take() else { return };
        self.reoffers = MAX_DOUBLINGS.min(self.reoffers + 1);
        for bidder in self.bidders.values_mut() {
            if bidder.passes.first_other(&self.backlog.waiting).is_none_or(|place| place > end) {
                bidder.passes = Passes::default();
                bidder.frontier = 0;
            }
        }
        self.refill_all();
    }

    /// Ends the auction of a job, if it waits.
    fn close(&mut self, key: &str) {
        let Some((place, Waiting { offers, .. })) = self.backlog.take(key) else { return };
        for node in offers.into_keys() {
            self.void(node, place);
            self.review(node);
        }
        // If its jobs end before it answers, a contractor's bids only seem to be steady. So each backlog tests that anew.
        if self.backlog.waiting.is_empty() {
            self.bidders.values_mut().for_each(|bidder| bidder.slack = 0);
        }
        self.refill_all();
    }

    fn void(&mut self, node: NodeId, place: Place) {
        let Some(bidder) = self.bidders.get_mut(&node) else { return };
        let Some(slot) = bidder.slots.get_mut(&place) else { return };
        slot.is_void = true;
        if slot.is_answered || bidder.window == 0 {
            bidder.free_slot(place);
        }
        self.agenda.withdrawn.push((node, place));
    }
}

/// The contractors.
impl Market {
    /// Adds a contractor, which takes no jobs yet. It may be able to do what the others could not, so all backoffs end.
    pub(super) fn add(&mut self, node: NodeId, is_newcomer: bool) {
        self.bidders.entry(node).or_default();
        if is_newcomer {
            self.backlog.wake_all();
            self.refill_all();
        }
    }

    /// Lets a contractor take jobs. Only one with a session has a `prefetch`, and is asked while it has no room.
    pub(super) fn resume(&mut self, node: NodeId, capacity: u32, prefetch: Option<u32>, load: u32) {
        let Some(bidder) = self.bidders.get_mut(&node) else { return };
        let was_absent = bidder.capacity == 0;
        bidder.prefetch = prefetch.unwrap_or(0);
        bidder.capacity = capacity.saturating_add(bidder.prefetch);
        bidder.window = prefetch.map_or(0, |prefetch| offers::window(capacity, prefetch));
        self.set_load(node, load);
        self.refill_all();
        if was_absent {
            self.suspect(0, Place::MAX);
        }
    }

    /// Withdraws a contractor's offers, and makes no more. Its passes stay.
    pub(super) fn suspend(&mut self, node: NodeId) {
        let Some(bidder) = self.bidders.get_mut(&node) else { return };
        bidder.capacity = 0;
        bidder.prefetch = 0;
        bidder.frontier = 0;
        self.free.remove(&node);
        for place in bidder.open_slots().collect::<Vec<_>>() {
            self.leave_auction(node, place);
            self.void(node, place);
        }
        self.refill_all();
        self.suspect(0, Place::MAX);
    }

    pub(super) fn forget(&mut self, node: NodeId) {
        self.suspend(node);
        self.bidders.remove(&node);
    }

    pub(super) fn set_load(&mut self, node: NodeId, load: u32) {
        let Some(bidder) = self.bidders.get_mut(&node) else { return };
        bidder.load = load;
        if bidder.has_room() {
            self.free.insert(node);
            self.review(node);
        } else if self.free.remove(&node) {
            self.review_rivals(node);
        }
    }

    pub(super) fn set_slow(&mut self, node: NodeId, is_slow: bool) {
        let Some(bidder) = self.bidders.get_mut(&node).filter(|it| it.is_slow != is_slow) else { return };
        bidder.is_slow = is_slow;
        self.review_rivals(node);
    }

    pub(super) fn has_room(&self, node: NodeId) -> bool {
        self.free.contains(&node)
    }

    /// Takes a bid, or a pass.
    pub(super) fn answer(&mut self, node: NodeId, place: Place, bid: Option<Money>) {
        let Some(bidder) = self.bidders.get_mut(&node) else { return };
        let Some(slot) = bidder.slots.get_mut(&place).filter(|slot| !slot.is_answered) else { return };
        slot.is_answered = true;
        self.agenda.unfilled.entry(node).or_default();
        let offer = self.backlog.waiting.get_mut(&place).and_then(|job| job.offers.get_mut(&node));
        let Some(offer) = offer else { return bidder.free_slot(place) };
        let Some(bid) = bid else {
            bidder.free_slot(place);
            bidder.passes.insert(place);
            self.leave_auction(node, place);
            self.review(node);
            return self.suspect(place, place);
        };
        offer.bid = Some(bid);
        if let Some((earlier, load)) = offer.earlier.take() {
            let steady = load.abs_diff(offer.load).saturating_mul(2);
            bidder.slack = if earlier == bid { bidder.slack.max(steady) } else { 0 };
        }
        self.review_auction(place);
    }

    fn leave_auction(&mut self, node: NodeId, place: Place) {
        let Some(job) = self.backlog.waiting.get_mut(&place) else { return };
        job.offers.remove(&node);
        self.review_auction(place);
        let prefetches = self.bidders.get(&node).is_some_and(|bidder| bidder.prefetch > 0);
        if prefetches || self.backlog.waiting.get(&place).is_some_and(|job| !self.is_covered(job)) {
            self.refill_all();
        }
    }
}

/// The agenda.
impl Market {
    fn review(&mut self, node: NodeId) {
        if self.free.contains(&node) {
            self.agenda.undecided.insert(node);
            self.agenda.unfilled.entry(node).or_default();
        }
    }

    fn review_auction(&mut self, place: Place) {
        let Some(job) = self.backlog.waiting.get(&place).filter(|job| !self.is_incomplete(job)) else {
            return;
        };
        self.agenda.undecided.extend(job.offers.keys().filter(|node| self.free.contains(node)));
    }

    /// This bidder's auctions no longer wait for it.
    fn review_rivals(&mut self, node: NodeId) {
        let Some(bidder) = self.bidders.get(&node).filter(|_| !self.free.is_empty()) else { return };
        let unanswered = bidder.slots.iter().filter(|(_, slot)| !slot.is_answered);
        for place in unanswered.map(|(place, _)| *place).collect::<Vec<_>>() {
            self.review_auction(place);
        }
        self.refill_all();
    }

    fn refill_all(&mut self) {
        let needs_offers = |node: &&NodeId| {
            self.bidders.get(node).is_some_and(|it| it.needs_offers(self.backlog.waiting.len()))
        };
        for node in self.free.iter().filter(needs_offers) {
            self.agenda.unfilled.entry(*node).or_default();
        }
    }

    fn suspect(&mut self, first: Place, last: Place) {
        let (earliest, latest) = self.agenda.unwanted.unwrap_or((first, last));
        self.agenda.unwanted = Some((earliest.min(first), latest.max(last)));
    }
}
