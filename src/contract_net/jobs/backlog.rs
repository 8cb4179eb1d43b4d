//! Chooses the next job to offer, and whom to ask. It lives only in memory.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;

use super::Text;
use super::message::MAX_DOUBLINGS;
use crate::node::NodeId;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Backlog {
    /// Each job without a result. It is in `ready`, in `sleeping`, or in neither during an attempt.
    entries: BTreeMap<Text, Entry>,
    /// The jobs that can be offered, by their places.
    ready: BTreeMap<u64, Text>,
    /// The jobs that back off, by their places.
    sleeping: BTreeMap<u64, Text>,
    /// Each contractor has passed on all ready jobs up to this place.
    cursors: BTreeMap<NodeId, u64>,
    last_place: u64,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
struct Entry {
    place: u64,
    /// How often the job has backed off; at most `MAX_DOUBLINGS`.
    setbacks: u8,
}

impl Backlog {
    /// Puts a job at the end, where every contractor is asked about it.
    pub(super) fn push(&mut self, key: Text) {
        self.last_place += 1;
        self.entries.entry(key.clone()).or_default().place = self.last_place;
        self.ready.insert(self.last_place, key);
    }

    /// Returns a job that nobody was awarded to its place.
    pub(super) fn put_back(&mut self, key: Text) {
        match self.entries.get(&key) {
            Some(entry) => drop(self.ready.insert(entry.place, key)),
            None => self.push(key),
        }
    }

    pub(super) fn remove(&mut self, key: &str) {
        if let Some(entry) = self.entries.remove(key) {
            self.ready.remove(&entry.place);
            self.sleeping.remove(&entry.place);
        }
    }

    /// Takes the first job that one of these contractors has not passed on, and returns it with all of those.
    pub(super) fn take(&mut self, free: &[NodeId]) -> Option<(Text, BTreeSet<NodeId>)> {
        let earliest = free.iter().map(|node| self.cursor(*node)).min()?;
        let place = *self.ready.range(earliest + 1..).next()?.0;
        let invited = free.iter().copied().filter(|node| self.cursor(*node) < place).collect();
        Some((self.ready.remove(&place)?, invited))
    }

    pub(super) fn pass(&mut self, node: NodeId, key: &str) {
        self.cursors.extend(self.entries.get(key).map(|entry| (node, entry.place)));
    }

    /// A job on which all these contractors have passed.
    pub(super) fn unwanted(&self, members: impl Iterator<Item = NodeId>) -> Option<Text> {
        let passed = members.map(|node| self.cursor(node)).min()?;
        self.ready.range(..=passed).next().map(|(_, key)| key.clone())
    }

    /// Lets a job back off. Returns its place, and how often it has backed off before.
    pub(super) fn sleep(&mut self, key: Text) -> (u64, u8) {
        let entry = self.entries.entry(key.clone()).or_default();
        let setbacks = entry.setbacks;
        self.ready.remove(&entry.place);
        self.last_place += 1;
        *entry = Entry { place: self.last_place, setbacks: MAX_DOUBLINGS.min(setbacks + 1) };
        self.sleeping.insert(entry.place, key);
        (entry.place, setbacks)
    }

    /// Places are never reused, so the timer of a job that was removed or woken finds nothing.
    pub(super) fn wake(&mut self, place: u64) {
        if let Some(key) = self.sleeping.remove(&place) {
            self.push(key);
        }
    }

    /// A new contractor may be able to do what the others could not.
    pub(super) fn wake_all(&mut self) {
        let places: Vec<_> = self.sleeping.keys().copied().collect();
        places.into_iter().for_each(|place| self.wake(place));
    }

    fn cursor(&self, node: NodeId) -> u64 {
        self.cursors.get(&node).copied().unwrap_or_default()
    }
}
