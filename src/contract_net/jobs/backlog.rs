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
    reoffer: Reoffer,
    /// How often the cursors were reset since no job was left waiting; at most `MAX_DOUBLINGS`.
    reoffers: u8,
}

/// A job does not back off while a busy contractor has yet to see it. That may take for ever, so the passes of the others
/// expire instead. Only the cursors that have reached the given place go back, so that a slow contractor gets to the end, too.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
enum Reoffer {
    #[default]
    Unneeded,
    Scheduled(u64),
    Due(u64),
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
        // This waits until no auction is open, because a pass in one would move a cursor past the earlier jobs again.
        if let Reoffer::Due(end) = self.reoffer {
            self.reoffer = Reoffer::Unneeded;
            self.reoffers = MAX_DOUBLINGS.min(self.reoffers + 1);
            self.cursors.retain(|_, cursor| *cursor < end);
        }
        if self.ready.is_empty() {
            self.reoffers = 0;
        }
        let earliest = free.iter().map(|node| self.cursor(*node)).min()?;
        let place = *self.ready.range(earliest + 1..).next()?.0;
        let invited = free.iter().copied().filter(|node| self.cursor(*node) < place).collect();
        Some((self.ready.remove(&place)?, invited))
    }

    /// The free contractors have passed on all ready jobs. If that needs a new timer, returns how often it has doubled.
    pub(super) fn schedule_reoffer(&mut self) -> Option<u8> {
        let end = *self.ready.last_key_value()?.0;
        (self.reoffer == Reoffer::Unneeded).then(|| {
            self.reoffer = Reoffer::Scheduled(end);
            self.reoffers
        })
    }

    pub(super) fn expire_passes(&mut self) {
        if let Reoffer::Scheduled(end) = self.reoffer {
            self.reoffer = Reoffer::Due(end);
        }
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

#[cfg(test)]
mod tests {
    use super::*;

    /// Offers the next job to a contractor, which passes on it.
    fn offer(backlog: &mut Backlog, node: u32) -> Option<Text> {
        let (key, _) = backlog.take(&[NodeId::outside(node)])?;
        backlog.pass(NodeId::outside(node), &key);
        backlog.put_back(key.clone());
        Some(key)
    }

    #[test]
    fn a_quick_contractor_begins_again_while_a_slow_one_goes_on() {
        let keys = ["a", "b", "c"].map(Text::from);
        let mut backlog = Backlog::default();
        keys.iter().for_each(|key| backlog.push(key.clone()));
        for (doublings, key) in (0..).zip(&keys) {
            assert_eq!(offer(&mut backlog, 1).as_ref(), Some(key));
            assert_eq!(core::iter::from_fn(|| offer(&mut backlog, 2)).collect::<Vec<_>>(), keys);
            assert_eq!([backlog.schedule_reoffer(), backlog.schedule_reoffer()], [Some(doublings), None]);
            backlog.expire_passes();
        }
    }
}
