//! The order of the jobs without a result.

use alloc::collections::BTreeMap;

use super::{Lot, MAX_DOUBLINGS, Offer, Place, Text};
use crate::node::NodeId;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Backlog {
    /// Each job is in `waiting`, in `sleeping`, or in neither while it is awarded.
    entries: BTreeMap<Text, Entry>,
    pub(super) waiting: BTreeMap<Place, Waiting>,
    /// The jobs that back off.
    sleeping: BTreeMap<Place, Waiting>,
    last_place: Place,
}

/// A job and its auction.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Waiting {
    pub(super) key: Text,
    pub(super) lot: Lot,
    /// The contractors that were asked, and have not passed.
    pub(super) offers: BTreeMap<NodeId, Offer>,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
struct Entry {
    place: Place,
    /// How often the job has backed off; at most `MAX_DOUBLINGS`.
    setbacks: u8,
}

impl Backlog {
    pub(super) fn push(&mut self, key: Text, lot: Lot) {
        self.last_place += 1;
        self.entries.entry(key.clone()).or_default().place = self.last_place;
        self.waiting.insert(self.last_place, Waiting { key, lot, offers: BTreeMap::new() });
    }

    /// Returns a job to the place that it had before its award, if it had one.
    pub(super) fn put_back(&mut self, key: &Text, lot: Lot) -> Option<Place> {
        let place = self.entries.get(key)?.place;
        self.waiting.insert(place, Waiting { key: key.clone(), lot, offers: BTreeMap::new() });
        Some(place)
    }

    /// Takes a job out of the queue, and keeps its count of backoffs.
    pub(super) fn take(&mut self, key: &str) -> Option<(Place, Waiting)> {
        self.waiting.remove_entry(&self.entries.get(key)?.place)
    }

    /// Forgets a job that does not wait.
    pub(super) fn remove(&mut self, key: &str) {
        if let Some(entry) = self.entries.remove(key) {
            self.sleeping.remove(&entry.place);
        }
    }

    /// Lets a job back off that does not wait. Returns its place, and how often it has backed off before.
    pub(super) fn sleep(&mut self, key: Text, lot: Lot) -> (Place, u8) {
        let entry = self.entries.entry(key.clone()).or_default();
        let setbacks = entry.setbacks;
        self.last_place += 1;
        *entry = Entry { place: self.last_place, setbacks: MAX_DOUBLINGS.min(setbacks + 1) };
        self.sleeping.insert(entry.place, Waiting { key, lot, offers: BTreeMap::new() });
        (entry.place, setbacks)
    }

    /// Places are never reused, so the timer of a job that was removed or woken finds nothing.
    pub(super) fn wake(&mut self, place: Place) {
        if let Some(job) = self.sleeping.remove(&place) {
            self.push(job.key, job.lot);
        }
    }

    pub(super) fn wake_all(&mut self) {
        while let Some((_, job)) = self.sleeping.pop_first() {
            self.push(job.key, job.lot);
        }
    }
}
