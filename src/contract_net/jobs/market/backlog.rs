//! The jobs without a result, in order.

use alloc::collections::BTreeMap;
use core::time::Duration;

use super::waits::{Recoveries, Refusals, max_doublings};
use super::{Failures, MAX_DOUBLINGS, Offer, Rules, Text};
use crate::node::NodeId;

/// A job's position in the backlog. No other job ever gets it, so it also names the job's offers.
pub(in crate::contract_net::jobs) type Place = u64;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Backlog {
    /// Each job is in `waiting` or in `parked`.
    places: BTreeMap<Text, Place>,
    pub(super) waiting: BTreeMap<Place, Job>,
    /// The jobs that are not up for auction: they *sleep* until a backoff or a delay ends, or an attempt holds their key.
    parked: BTreeMap<Place, Job>,
    /// The jobs that sleep, by the number of their timer.
    sleepers: BTreeMap<u64, (Place, Sleep)>,
    last_place: Place,
    /// The highest place at which a job has waited.
    last_queued: Place,
    /// Counts each time that a job begins to wait or to sleep. Stored traces have these numbers in their timers.
    last_timer: u64,
    recoveries: Recoveries,
}

/// What the manager tells the market about a job.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub(in crate::contract_net::jobs) struct Lot {
    pub(in crate::contract_net::jobs) task_bytes: usize,
    /// How many attempts its limit still allows, if it has one.
    pub(in crate::contract_net::jobs) attempts_left: Option<u32>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Job {
    pub(super) key: Text,
    pub(super) lot: Lot,
    pub(super) auction: Auction,
    /// The timer that ends its sleep.
    alarm: Option<Alarm>,
    /// How often it has backed off after a lost attempt; at most `MAX_DOUBLINGS`.
    backoffs: u8,
    refusals: Refusals,
    /// An attempt at it has been lost before, so the next loss moves it to the end of the backlog.
    was_lost: bool,
    /// A contractor has died during an attempt at it, so it may be a poison job.
    pub(super) is_suspect: bool,
    pub(super) failures: Failures,
}

/// A job has one while it waits.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Auction {
    /// The contractors that were asked, and have not passed.
    pub(super) offers: BTreeMap<NodeId, Offer>,
    /// How many have passed, if the team is large.
    pub(super) passes: u8,
}

/// Why a job sleeps. When it wakes up, it goes to the end of the backlog, so that such jobs cannot block the others.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(in crate::contract_net::jobs) enum Sleep {
    /// All contractors have passed on it.
    Unwanted,
    /// An attempt has brought no result. The first time, the job keeps its place, because it is probably not the cause.
    Lost,
    /// Its work has asked for another attempt after a delay. This is the length of the delay's current stage.
    Delayed(Duration),
}

/// The timer that ends a job's sleep.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(in crate::contract_net::jobs) enum Alarm {
    Backoff { number: u64, doublings: u8 },
    Delay { number: u64, delay: Duration },
}

impl Backlog {
    /// Gives a job the last place, unless it has one. A new job does not wait yet.
    pub(super) fn register(&mut self, key: &Text, lot: Lot) {
        if !self.places.contains_key(key) {
            self.append(Job { key: key.clone(), ..Job::default() });
        }
        self.parked_mut(key).into_iter().for_each(|job| job.lot = lot);
    }

    pub(super) fn len(&self) -> usize {
        self.places.len()
    }

    pub(super) fn place(&self, key: &str) -> Option<Place> {
        self.places.get(key).copied()
    }

    pub(super) fn parked_mut(&mut self, key: &str) -> Option<&mut Job> {
        self.parked.get_mut(self.places.get(key)?)
    }

    /// Lets a parked job wait. Returns whether it, or any later job, has waited before.
    pub(super) fn unpark(&mut self, place: Place) -> bool {
        let Some(job) = self.parked.remove(&place) else { return false };
        self.last_timer += 1;
        self.waiting.insert(place, job);
        let is_return = place <= self.last_queued;
        self.last_queued = self.last_queued.max(place);
        is_return
    }

    /// Returns the job's auction, which is over.
    pub(super) fn park(&mut self, place: Place) -> Option<Auction> {
        let mut job = self.waiting.remove(&place)?;
        let auction = core::mem::take(&mut job.auction);
        self.parked.insert(place, job);
        Some(auction)
    }

    /// Forgets a parked job, and returns the timer of its sleep.
    pub(super) fn remove(&mut self, key: &str) -> Option<Alarm> {
        let alarm = self.parked.remove(&self.places.remove(key)?)?.alarm?;
        let (Alarm::Backoff { number, .. } | Alarm::Delay { number, .. }) = alarm;
        self.sleepers.remove(&number);
        Some(alarm)
    }

    /// Lets a parked job sleep.
    pub(super) fn sleep(&mut self, place: Place, cause: Sleep) -> Option<Alarm> {
        let job = self.parked.get_mut(&place)?;
        self.last_timer += 1;
        let number = self.last_timer;
        self.sleepers.insert(number, (place, cause));
        job.alarm = Some(match cause {
            Sleep::Delayed(delay) => Alarm::Delay { number, delay },
            Sleep::Unwanted => {
                let refusals = self.recoveries.note_refusal(&mut job.refusals, number);
                Alarm::Backoff { number, doublings: refusals.min(max_doublings(self.places.len())) }
            }
            Sleep::Lost => {
                let doublings = job.backoffs;
                job.backoffs = MAX_DOUBLINGS.min(doublings + 1);
                Alarm::Backoff { number, doublings }
            }
        });
        job.alarm
    }

    /// Takes a bid for a waiting job.
    pub(super) fn note_bid(&mut self, place: Place, rules: impl Rules) {
        if let Some(job) = self.waiting.get(&place) {
            self.recoveries.note_bid(job.refusals, self.last_timer, rules);
        }
    }

    /// Ends the sleep that has this timer, and returns the job's place. The job is still parked.
    pub(super) fn wake(&mut self, timer: u64) -> Option<Place> {
        let (place, cause) = self.sleepers.remove(&timer)?;
        let job = self.parked.get_mut(&place)?;
        job.alarm = None;
        if cause == Sleep::Lost && !job.was_lost {
            job.was_lost = true;
            return Some(place);
        }
        if cause == Sleep::Unwanted {
            // Nobody else wants it, so even its last attempt may go to those that have failed at it.
            job.failures = Failures::default();
        }
        let job = self.parked.remove(&place)?;
        self.append(job);
        Some(self.last_place)
    }

    /// The timers of the jobs that back off.
    pub(super) fn backoffs(&self) -> impl Iterator<Item = u64> {
        let backoffs = self.sleepers.iter().filter(|(_, (_, cause))| !matches!(cause, Sleep::Delayed(_)));
        backoffs.map(|(timer, _)| *timer)
    }

    fn append(&mut self, job: Job) {
        self.last_place += 1;
        self.places.insert(job.key.clone(), self.last_place);
        self.parked.insert(self.last_place, job);
    }
}
