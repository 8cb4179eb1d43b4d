//! Sets of messages, as bits.
//!
//! Nearly every state has a different network, so it would not pay to store each network once. But
//! there are few distinct messages, so a network is a few words of bits. Sending sets bits, dropping
//! dead messages clears bits, and equal sets are equal words. The nodes take turns, 64 numbers each, so
//! that a word only has messages to one node.

use std::sync::atomic::{AtomicU64, Ordering};

use smallvec::SmallVec;

/// Sets of up to this many words are stored inline.
const INLINE: usize = 6;

/// How many messages a word has bits for.
pub(crate) const BITS: u32 = u64::BITS;

/// A set of messages, by number. Its last word is never 0.
#[derive(
    Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, serde::Serialize, serde::Deserialize,
)]
pub(crate) struct Messages(SmallVec<u64, INLINE>);

impl Messages {
    /// The words that are not 0, each with its index.
    pub(crate) fn words(&self) -> impl Iterator<Item = (usize, u64)> {
        self.0.iter().copied().enumerate().filter(|(_, bits)| *bits != 0)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The messages, in ascending order.
    pub(crate) fn iter(&self) -> impl Iterator<Item = u32> {
        self.words().flat_map(|(word, bits)| numbers(word, bits))
    }

    /// Adds the messages that these bits of a word stand for.
    #[inline]
    pub(crate) fn add(&mut self, word: usize, bits: u64) {
        if let Some(present) = self.0.get_mut(word) {
            *present |= bits;
        } else if bits != 0 {
            self.grow(word, bits);
        }
    }

    #[cold]
    fn grow(&mut self, word: usize, bits: u64) {
        self.0.resize(word, 0);
        self.0.push(bits);
    }

    /// The bits of a word.
    #[inline]
    pub(crate) fn word(&self, word: usize) -> u64 {
        self.0.get(word).copied().unwrap_or(0)
    }

    /// Replaces each message by another. `of_word` returns the replacements for the messages of a word.
    pub(crate) fn map<F: Fn(u32) -> u32>(&self, of_word: impl Fn(usize) -> F) -> Self {
        let mut mapped = Self(std::iter::repeat_n(0, self.0.len()).collect());
        for (word, bits) in self.words() {
            let becomes = of_word(word);
            numbers(word, bits).for_each(|message| mapped.insert(becomes(message)));
        }
        mapped.trim();
        mapped
    }

    /// Whether it has all messages of the other set.
    #[inline]
    pub(crate) fn includes(&self, other: &Self) -> bool {
        let (own, other) = (self.as_words(), other.as_words());
        own.len() >= other.len() && own.iter().zip(other).all(|(own, other)| other & !own == 0)
    }

    /// The messages that both sets have.
    pub(crate) fn intersection(&self, other: &Self) -> Self {
        let mut both = Self(self.0.iter().zip(&other.0).map(|(a, b)| a & b).collect());
        both.trim();
        both
    }

    /// Calls `see` for each word, with the messages that only one of the two sets has.
    #[inline(always)]
    pub(crate) fn compare(&self, other: &Self, mut see: impl FnMut(usize, u64)) {
        let (a, b) = (self.as_words(), other.as_words());
        for word in 0..a.len().max(b.len()) {
            see(word, a.get(word).unwrap_or(&0) ^ b.get(word).unwrap_or(&0));
        }
    }

    #[inline]
    pub(crate) fn as_words(&self) -> &[u64] {
        &self.0
    }

    /// The memory that it has allocated.
    pub(crate) fn heap_bytes(&self) -> usize {
        if self.0.spilled() { self.0.capacity() * size_of::<u64>() } else { 0 }
    }

    fn trim(&mut self) {
        while self.0.last() == Some(&0) {
            self.0.pop();
        }
    }

    /// The set after a change.
    #[inline]
    pub(crate) fn after(&self, change: &Change) -> Self {
        let (old, change) = (&self.0[..], &change.0[..]);
        let len = old.len().max(change.len());
        if len > INLINE {
            return self.after_in_heap(change);
        }
        let words: [u64; INLINE] = std::array::from_fn(|word| {
            let (removed, added) = change.get(word).unwrap_or(&(0, 0));
            old.get(word).unwrap_or(&0) & !removed | added
        });
        let len = words[..len].iter().rposition(|word| *word != 0).map_or(0, |last| last + 1);
        Self(SmallVec::inline_with_length(words, len))
    }

    #[cold]
    fn after_in_heap(&self, change: &[(u64, u64)]) -> Self {
        let mut after = self.clone();
        after.0.resize(self.0.len().max(change.len()), 0);
        for (word, (removed, added)) in after.0.iter_mut().zip(change) {
            *word = *word & !removed | added;
        }
        after.trim();
        after
    }

    #[inline]
    pub(crate) fn insert(&mut self, message: u32) {
        let (word, bit) = split(message);
        self.add(word, bit);
    }

    pub(crate) fn contains(&self, message: u32) -> bool {
        let (word, bit) = split(message);
        self.0.get(word).is_some_and(|bits| bits & bit != 0)
    }
}

impl FromIterator<u32> for Messages {
    fn from_iter<I: IntoIterator<Item = u32>>(messages: I) -> Self {
        let mut set = Self::default();
        messages.into_iter().for_each(|message| set.insert(message));
        set
    }
}

/// Messages to remove from a set, and then messages to add to it, by word.
#[derive(Default)]
pub(crate) struct Change(SmallVec<(u64, u64), INLINE>);

impl Change {
    pub(crate) fn remove(&mut self, word: usize, bits: u64) {
        if bits != 0 {
            self.at(word).0 |= bits;
        }
    }

    pub(crate) fn add(&mut self, word: usize, bits: u64) {
        if bits != 0 {
            self.at(word).1 |= bits;
        }
    }

    /// For each word, the messages that the set has either before or after this change, but not both.
    #[inline]
    pub(crate) fn flips(&self, messages: &Messages) -> impl Iterator<Item = (usize, u64)> {
        self.0.iter().enumerate().map(|(word, (removed, added))| {
            let present = messages.word(word);
            (word, (present & !removed | added) ^ present)
        })
    }

    /// Whether this adds or removes any of these messages.
    pub(crate) fn touches(&self, messages: &Messages) -> bool {
        self.0.iter().zip(&messages.0).any(|((removed, added), bits)| (removed | added) & bits != 0)
    }

    /// Whether this adds or removes the message.
    #[inline]
    pub(crate) fn decides(&self, message: u32) -> bool {
        let (word, bit) = split(message);
        self.0.get(word).is_some_and(|(removed, added)| (removed | added) & bit != 0)
    }

    fn at(&mut self, word: usize) -> &mut (u64, u64) {
        while word >= self.0.len() {
            self.0.push((0, 0));
        }
        &mut self.0[word]
    }
}

/// The numbers that these bits of a word stand for.
pub(crate) fn numbers(word: usize, mut bits: u64) -> impl Iterator<Item = u32> {
    std::iter::from_fn(move || {
        let lowest = (bits != 0).then(|| bits.trailing_zeros())?;
        bits &= bits - 1;
        Some(word as u32 * BITS + lowest)
    })
}

/// The index of the word that has this message, and the bit in it.
pub(crate) fn split(number: u32) -> (usize, u64) {
    ((number / BITS) as usize, 1 << (number % BITS))
}

/// Remembers the answers to a yes-or-no question about each message of a word.
#[derive(Default)]
pub(crate) struct Answers {
    asked: AtomicU64,
    yes: AtomicU64,
}

impl Answers {
    /// The messages that were asked about.
    pub(crate) fn asked(&self) -> u64 {
        self.asked.load(Ordering::Acquire)
    }

    /// The messages for which the answer was yes.
    pub(crate) fn affirmed(&self) -> u64 {
        self.yes.load(Ordering::Relaxed)
    }

    /// The messages among `bits` for which the answer is yes. Asks only what is not known yet.
    pub(crate) fn yes(&self, word: usize, bits: u64, mut ask: impl FnMut(u32) -> bool) -> u64 {
        let unknown = bits & !self.asked.load(Ordering::Acquire);
        if unknown != 0 {
            let yes = numbers(word, unknown).filter(|number| ask(*number));
            let yes = yes.fold(0, |yes, number| yes | split(number).1);
            self.yes.fetch_or(yes, Ordering::Relaxed);
            self.asked.fetch_or(unknown, Ordering::Release);
        }
        bits & self.yes.load(Ordering::Relaxed)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    /// Compares it with a set from the standard library. There are enough messages to spill to the heap
    /// and back.
    #[test]
    fn a_set_of_messages_is_a_set() {
        let (mut set, mut tree) = (Messages::default(), BTreeSet::new());
        let without = |set: &Messages, message: u32| {
            let (mut change, (word, bit)) = (Change::default(), split(message));
            change.remove(word, bit);
            set.after(&change)
        };
        for i in 0..4_000_u32 {
            let message = i * i * 7 % 499;
            if i < 2_000 && i % 3 > 0 {
                set.insert(message);
                tree.insert(message);
            } else {
                set = without(&set, message);
                tree.remove(&message);
            }
            assert!(set.iter().eq(tree.iter().copied()));
            assert_eq!(set, tree.iter().copied().collect(), "equal sets are equal words");
        }
        assert_eq!(set, Messages::default());
    }
}
