//! A *station* is a cell with its inbox. There are far fewer of them than states, so each gets a number, and what can
//! happen to it is computed once.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering};

use super::inbox::{Entry, Inbox};
use crate::base::intern::Interner;
use crate::space::Space;
use crate::space::behaviour::{Life, Offers, Outcome};

/// How many of its changes a station remembers. Further ones replace them.
const REMEMBERED: usize = 6;

/// In the result of a send, this bit says that the queue was full. With all other bits, no room could be made.
const WAS_FULL: u32 = 1 << 31;

pub(super) struct Stations<'a> {
    space: &'a Space,
    all: Interner<(u32, Inbox), OfStation<'a>>,
}

#[derive(Default)]
struct OfStation<'a> {
    closed: OnceLock<u32>,
    arrivals: OnceLock<Arrivals<'a>>,
    /// Each has one more than a stimulus in its upper half, and the result in the lower.
    changes: [AtomicU64; REMEMBERED],
}

/// What becomes of the messages that can be first in their queues.
pub(super) struct Arrivals<'a> {
    pub(super) deliveries: Box<[Delivery<'a>]>,
    /// The deeds of those that are deferred, if there is a history that could notice them.
    pub(super) deferred: Box<[u32]>,
    /// Whether anything but a message can happen to the cell.
    pub(super) has_events: bool,
}

pub(super) struct Delivery<'a> {
    pub(super) place: u32,
    /// The station afterwards.
    pub(super) after: u32,
    pub(super) outcome: &'a Outcome,
}

impl<'a> Stations<'a> {
    pub(super) fn new(space: &'a Space) -> Self {
        Self { space, all: Interner::new() }
    }

    pub(super) fn number(&self, cell: u32, inbox: Inbox) -> u32 {
        let number = self.all.intern((cell, inbox));
        assert!(number + 1 < WAS_FULL, "fewer than 2^31 stations");
        number
    }

    pub(super) fn cell(&self, station: u32) -> u32 {
        self.all.get(station).0
    }

    pub(super) fn inbox(&self, station: u32) -> &Inbox {
        &self.all.get(station).1
    }

    pub(super) fn entry(&self, message: u32) -> Entry {
        let link = self.space.is_ordered().then(|| self.space.link(message)).flatten();
        Entry::new(message, link.map(|(_, sender)| sender.get()))
    }

    /// Whether a bound or a deadline of this station keeps all messages of the cluster from arriving.
    pub(super) fn holds_up(&self, station: u32) -> bool {
        let cell = self.cell(station);
        self.space.behaviour.life(cell) != Life::Up || !self.space.offers(cell).overdue.is_empty()
    }

    #[inline]
    pub(super) fn arrivals(&self, station: u32) -> &Arrivals<'a> {
        self.all.derived(station).arrivals.get_or_init(|| {
            let (cell, inbox) = self.all.get(station);
            let mut deliveries = Vec::new();
            let mut deferred = Vec::new();
            for (place, entry) in
                inbox.entries().iter().enumerate().filter(|(place, _)| inbox.can_be_first(*place))
            {
                let outcome = self.space.step_of(*cell, entry.message());
                if !outcome.is_quiet {
                    let after = self.number(outcome.after, inbox.after(place));
                    deliveries.push(Delivery { place: place as u32, after, outcome });
                } else if self.space.settings.has_history {
                    deferred.push(outcome.deed);
                }
            }
            let Offers { events, choices, due, late, overdue } = self.space.offers(*cell);
            let has_events =
                due.is_some() || [events, choices, late, overdue].iter().any(|it| !it.is_empty());
            Arrivals { deliveries: deliveries.into(), deferred: deferred.into(), has_events }
        })
    }

    /// The same station, but every ignored message that can be first in its ordered link is optional.
    #[inline]
    pub(super) fn closed(&self, station: u32) -> u32 {
        *self.all.derived(station).closed.get_or_init(|| {
            let (cell, mut inbox) = self.all.get(station).clone();
            for place in 0..inbox.entries().len() {
                if inbox.can_be_first(place)
                    && self.space.step_of(cell, inbox.entries()[place].message()).is_quiet
                {
                    inbox.make_optional(place);
                }
            }
            if inbox == *self.inbox(station) { station } else { self.number(cell, inbox) }
        })
    }

    /// The station after a timer or an input, which leads to this cell.
    pub(super) fn after_event(&self, station: u32, stimulus: u32, cell: u32) -> u32 {
        self.remembered(station, stimulus, || self.number(cell, self.inbox(station).clone()))
    }

    /// The station after a deed has sent it a message. `None` if its link has no room.
    #[inline]
    pub(super) fn after_send(&self, station: u32, message: u32, deed: u32) -> Option<u32> {
        let result = self.remembered(station, message, || self.enqueue(station, message));
        if result & WAS_FULL != 0 {
            self.space.note_room(deed, false);
        }
        (result != u32::MAX).then_some(result & !WAS_FULL)
    }

    #[cold]
    fn enqueue(&self, station: u32, message: u32) -> u32 {
        let settings = &self.space.settings;
        let (cell, mut inbox) = self.all.get(station).clone();
        let places = inbox.push(self.entry(message));
        let mut excess = usize::from(settings.link_capacity.unwrap_or(settings.copies))..places.len();
        if excess.is_empty() {
            self.number(cell, inbox)
        } else if !self.space.is_ordered() {
            self.space.tables.has_merged.store(true, Ordering::Relaxed);
            station
        } else if excess.all(|_| inbox.remove(places.start).is_optional()) {
            self.number(cell, inbox) | WAS_FULL
        } else {
            u32::MAX
        }
    }

    #[inline]
    fn remembered(&self, station: u32, stimulus: u32, compute: impl FnOnce() -> u32) -> u32 {
        let changes = &self.all.derived(station).changes;
        let key = u64::from(stimulus) + 1;
        let mut known = changes.iter().map(|change| change.load(Ordering::Acquire));
        if let Some(change) = known.find(|change| change >> u32::BITS == key) {
            return change as u32;
        }
        let result = compute();
        let unused = changes.iter().find(|change| change.load(Ordering::Relaxed) == 0);
        unused
            .unwrap_or(&changes[stimulus as usize % REMEMBERED])
            .store(key << u32::BITS | u64::from(result), Ordering::Release);
        result
    }
}
