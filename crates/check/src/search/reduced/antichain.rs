//! The states with the same nodes that no other state subsumes.

use crate::faults::budget::Budgets;
use crate::faults::network::Faults;
use crate::space::messages::{Messages, numbers, split};

/// Up to this many entries, a scan is faster than the index.
const FEW: usize = 12;

/// How many entries a [`Block`] has bits for.
const BLOCK: usize = u64::BITS as usize;

/// What a state has besides its nodes. The more it has, the more runs are possible from it.
#[derive(Clone)]
pub(super) struct Resources {
    pub(super) network: Messages,
    pub(super) left: Faults,
    pub(super) budgets: Budgets,
}

/// A set in which no entry subsumes another. Each entry has the number of its state.
#[derive(Default)]
pub(super) struct Antichain {
    /// With an index, only those that it lists as used count.
    entries: Vec<(Resources, u32)>,
    /// One block for every [`BLOCK`] entries. Empty until there are more than [`FEW`].
    index: Vec<Block>,
}

/// An inverted index of the networks of 64 entries, with one bit for each entry. It compares a network with all of them at
/// once, and only looks at the messages in which they differ.
#[derive(Default)]
struct Block {
    used: u64,
    /// Every used entry has these messages.
    common: Messages,
    /// No used entry has other messages.
    union: Messages,
    /// For each message, the entries that have it.
    holders: Vec<u64>,
}

impl Resources {
    #[inline]
    fn subsumes(&self, other: &Self) -> bool {
        self.network.includes(&other.network) && self.has_reserves_of(other)
    }

    /// Whether at least as much is left of every fault and every budget.
    #[inline]
    fn has_reserves_of(&self, other: &Self) -> bool {
        self.left.includes(other.left) && self.budgets.includes(other.budgets)
    }
}

impl Antichain {
    /// Whether some entry has at least these resources.
    pub(super) fn subsumes(&self, new: &Resources) -> bool {
        if self.index.is_empty() {
            return self.entries.iter().any(|(entry, _)| entry.subsumes(new));
        }
        // Recent entries are the most similar.
        self.index.iter().enumerate().rev().any(|(number, block)| {
            let mut places = numbers(number, block.supersets(&new.network));
            places.any(|place| self.entries[place as usize].0.has_reserves_of(new))
        })
    }

    /// Adds an entry that no other subsumes, and removes those that it subsumes. `removed` gets their states.
    pub(super) fn insert(&mut self, new: Resources, state: u32, mut removed: impl FnMut(u32)) {
        if self.index.is_empty() {
            self.entries.extract_if(.., |(old, _)| new.subsumes(old)).for_each(|(_, old)| removed(old));
            // Most sets never have a second entry.
            self.entries.reserve_exact(1);
            self.entries.push((new, state));
            if self.entries.len() > FEW {
                (0..self.entries.len()).for_each(|place| self.list(place));
            }
            return;
        }
        for (number, block) in self.index.iter_mut().enumerate() {
            for place in numbers(number, block.subsets(&new.network)) {
                let (old, state) = &self.entries[place as usize];
                if new.has_reserves_of(old) {
                    block.remove(split(place).1, &old.network);
                    removed(*state);
                }
            }
        }
        let mut blocks = self.index.iter().enumerate();
        let free = blocks.find_map(|(number, block)| numbers(number, !block.used).next());
        let place = free.map_or(self.entries.len(), |place| place as usize);
        match self.entries.get_mut(place) {
            Some(entry) => *entry = (new, state),
            None => self.entries.push((new, state)),
        }
        self.list(place);
    }

    /// Adds the entry in this place to the index.
    fn list(&mut self, place: usize) {
        if place / BLOCK == self.index.len() {
            self.index.reserve_exact(1);
            self.index.push(Block::default());
        }
        self.index[place / BLOCK].add(1 << (place % BLOCK), &self.entries[place].0.network);
    }

    /// The memory that it has allocated.
    pub(super) fn heap_bytes(&self) -> usize {
        let networks = self.entries.iter().map(|(entry, _)| entry.network.heap_bytes());
        let blocks = self.index.iter().map(|block| size_of::<Block>() + size_of_val(&block.holders[..]));
        self.entries.capacity() * size_of::<(Resources, u32)>() + networks.chain(blocks).sum::<usize>()
    }
}

impl Block {
    /// The entries that have all these messages.
    #[inline]
    fn supersets(&self, network: &Messages) -> u64 {
        if !self.union.includes(network) {
            return 0;
        }
        self.narrow(network, &self.common, |holders| holders)
    }

    /// The entries that have no other messages.
    fn subsets(&self, network: &Messages) -> u64 {
        if !network.includes(&self.common) {
            return 0;
        }
        self.narrow(&self.union, network, |holders| !holders)
    }

    /// The entries that `pass` lets through for each of the `messages` that is not in `except`.
    #[inline]
    fn narrow(&self, messages: &Messages, except: &Messages, pass: impl Fn(u64) -> u64) -> u64 {
        let mut entries = self.used;
        for (word, bits) in messages.words() {
            for message in numbers(word, bits & !except.word(word)) {
                entries &= pass(self.holders[message as usize]);
            }
            if entries == 0 {
                break;
            }
        }
        entries
    }

    fn add(&mut self, entry: u64, network: &Messages) {
        self.common = if self.used == 0 { network.clone() } else { self.common.intersection(network) };
        self.used |= entry;
        network.words().for_each(|(word, bits)| self.union.add(word, bits));
        self.holders.resize(self.union.as_words().len() * BLOCK, 0);
        network.iter().for_each(|message| self.holders[message as usize] |= entry);
    }

    fn remove(&mut self, entry: u64, network: &Messages) {
        self.used &= !entry;
        network.iter().for_each(|message| self.holders[message as usize] &= !entry);
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use rand::{RngExt, SeedableRng};
    use rand_chacha::ChaCha8Rng;

    use super::*;

    /// Compares it with a list of sets from the standard library. The networks grow, so that entries are replaced too.
    #[test]
    fn it_keeps_exactly_the_entries_that_no_other_subsumes() {
        let (mut random, mut antichain) = (ChaCha8Rng::seed_from_u64(1), Antichain::default());
        let mut naive: Vec<(BTreeSet<u32>, [u8; 2], u32)> = Vec::new();
        let (mut longest, mut replaced) = (0, 0);
        for state in 0..4_000 {
            let share = 0.1 + f64::from(state) / 8_000.0;
            let messages = (0..18).filter(|i| *i == 3 || random.random_bool(share));
            let messages: BTreeSet<u32> = messages.map(|i| i * 29).collect();
            let reserves = [(); 2].map(|()| random.random_range(0..2));
            let new = Resources {
                network: messages.iter().copied().collect(),
                left: Faults { crashes: reserves[0], ..Faults::default() },
                budgets: Budgets::new([1, reserves[1]]),
            };
            let has_more = |a: [u8; 2], b: [u8; 2]| a[0] >= b[0] && a[1] >= b[1];
            let is_subsumed =
                naive.iter().any(|old| old.0.is_superset(&messages) && has_more(old.1, reserves));
            assert_eq!(antichain.subsumes(&new), is_subsumed);
            if !is_subsumed {
                let mut removed = BTreeSet::new();
                antichain.insert(new, state, |old| assert!(removed.insert(old)));
                let less =
                    naive.extract_if(.., |old| messages.is_superset(&old.0) && has_more(reserves, old.1));
                assert_eq!(removed, less.map(|old| old.2).collect());
                naive.push((messages, reserves, state));
                (longest, replaced) = (longest.max(naive.len()), replaced + removed.len());
            }
        }
        assert!(longest > 3 * BLOCK && replaced > 3 * BLOCK, "{longest} at most, {replaced} replaced");
    }
}
