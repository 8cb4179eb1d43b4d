//! The messages on their way to one node.

use std::ops::Range;

use smallvec::SmallVec;

/// Entries, sorted by queue and then by age. In each queue, the optional ones come first.
#[derive(Clone, PartialEq, Eq, Hash, Default)]
pub(super) struct Inbox(SmallVec<Entry, 6>);

/// From the highest bits down: the flag [`OPTIONAL`], one more than the sender if links are ordered, and a message.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Entry(u32);

const OPTIONAL: u32 = 1 << 31;
const SENDER_SHIFT: u32 = 27;

impl Entry {
    /// It has a sender only if links are ordered.
    pub(super) fn new(message: u32, sender: Option<u32>) -> Self {
        assert!(message >> SENDER_SHIFT == 0, "fewer than 2^27 distinct messages");
        Self(sender.map_or(0, |sender| sender + 1) << SENDER_SHIFT | message)
    }

    pub(super) fn message(self) -> u32 {
        self.0 & ((1 << SENDER_SHIFT) - 1)
    }

    /// An ordered link is a queue. Otherwise the copies of each message are one.
    pub(super) fn queue(self) -> u32 {
        match (self.0 & !OPTIONAL) >> SENDER_SHIFT {
            0 => self.0,
            sender => sender,
        }
    }

    pub(super) fn is_optional(self) -> bool {
        self.0 & OPTIONAL != 0
    }
}

impl Inbox {
    pub(super) fn entries(&self) -> &[Entry] {
        &self.0
    }

    pub(super) fn queues(&self) -> impl Iterator<Item = &[Entry]> {
        self.0.chunk_by(|a, b| a.queue() == b.queue())
    }

    /// The places of a queue's entries.
    pub(super) fn places(&self, queue: u32) -> Range<usize> {
        self.0.partition_point(|it| it.queue() < queue)..self.0.partition_point(|it| it.queue() <= queue)
    }

    /// Whether all older entries of its queue are optional.
    pub(super) fn can_be_first(&self, place: usize) -> bool {
        self.0[..place]
            .last()
            .is_none_or(|older| older.is_optional() || older.queue() != self.0[place].queue())
    }

    pub(super) fn make_optional(&mut self, place: usize) {
        self.0[place].0 |= OPTIONAL;
    }

    /// Returns the places of its queue's entries afterwards.
    pub(super) fn push(&mut self, entry: Entry) -> Range<usize> {
        let places = self.places(entry.queue());
        self.0.insert(places.end, entry);
        places.start..places.end + 1
    }

    pub(super) fn remove(&mut self, place: usize) -> Entry {
        self.0.remove(place)
    }

    /// The inbox after an entry has arrived. The older ones of its queue must have arrived too, and the newer ones cannot have.
    pub(super) fn after(&self, place: usize) -> Self {
        let places = self.places(self.0[place].queue());
        let mut entries = SmallVec::from(&self.0[..places.start]);
        entries.extend(self.0[place + 1..places.end].iter().map(|entry| Entry(entry.0 & !OPTIONAL)));
        entries.extend(&self.0[places.end..]);
        Self(entries)
    }
}
