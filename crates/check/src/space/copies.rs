//! Equal messages in flight: see [`Cluster::copies`](crate::Cluster::copies).
//!
//! A network is a set, so each extra copy of a message has a number of its own. If `n` equal messages are in flight,
//! the network has copies 0 to `n - 1`. Actions always name copy 0, and remove the last one.

use std::sync::atomic::Ordering;

use crate::space::Space;
use crate::space::messages::{Change, Messages, numbers, split};
use crate::space::numbering::Question;
use crate::space::state::State;

/// The duplicates in a list of messages: every occurrence after the first.
pub(crate) fn repeats(sends: &[u32]) -> Box<[u32]> {
    sends.iter().enumerate().filter(|(i, sent)| sends[..*i].contains(sent)).map(|(_, sent)| *sent).collect()
}

impl Space {
    /// The number of a copy of a message. Copy 0 is the message itself.
    #[inline]
    pub(crate) fn copy(&self, message: u32, nth: u16) -> u32 {
        if nth == 0 && !self.has_copies() {
            return message;
        }
        self.tables.copies.at(nth.into()).of(message, || {
            self.tables.has_copies.store(true, Ordering::Release);
            self.ask(Question::Copy { message, nth }, || self.behaviour.copy(message, nth))
        })
    }

    /// Most clusters never have two equal messages in flight, although they may.
    #[inline]
    fn has_copies(&self) -> bool {
        self.tables.has_copies.load(Ordering::Acquire)
    }

    /// The messages in the network, without their extra copies. With ordered links, the oldest of each link.
    pub(super) fn distinct<'a>(&'a self, state: &'a State) -> impl Iterator<Item = u32> + 'a {
        state.network.iter().filter_map(|copy| {
            let message = self.copy(copy, 0);
            let is_first = message == copy || self.is_ordered() && self.slot(copy).place == 0;
            (is_first && !self.is_reset(message)).then_some(message)
        })
    }

    /// The copy that leaves the network if this message arrives or is lost.
    pub(super) fn last_copy(&self, state: &State, message: u32) -> u32 {
        if !self.has_copies() {
            return message;
        }
        self.copy(message, self.count(&state.network, message).saturating_sub(1))
    }

    fn count(&self, network: &Messages, message: u32) -> u16 {
        (0..self.settings.copies.into()).take_while(|nth| network.contains(self.copy(message, *nth))).count()
            as u16
    }

    /// Adds an extra copy for each sent message that is already in flight or was sent twice. `sent` is one word of bits.
    pub(super) fn add_copies(
        &self,
        network: &Messages,
        sent: (usize, u64),
        repeats: &[u32],
        change: &mut Change,
    ) {
        let (word, bits) = sent;
        let suspects = if repeats.is_empty() { bits & network.word(word) } else { bits };
        for message in numbers(word, suspects) {
            let present = self.count(network, message);
            let wanted = usize::from(present) + 1 + repeats.iter().filter(|other| **other == message).count();
            let kept = wanted.min(self.settings.copies.into());
            if kept < wanted && !self.tables.has_merged.load(Ordering::Relaxed) {
                self.tables.has_merged.store(true, Ordering::Relaxed);
            }
            for nth in present..kept as u16 {
                let (word, bit) = split(self.copy(message, nth));
                change.add(word, bit);
            }
        }
    }
}
