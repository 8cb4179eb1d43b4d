//! A set of fingerprints, shared by all threads.

use std::hash::{BuildHasher, Hash};
use std::hint::black_box;
use std::mem::replace;

use foldhash::quality::FixedState;
use parking_lot::Mutex;

/// The set is divided into shards by the first bits of the fingerprints. Each has its own lock.
const SHARDS: usize = 1 << SHARD_BITS;
const SHARD_BITS: u32 = 6;

/// The initial capacity of a shard.
const ROOM: usize = 16;

/// A slot that was never used, and one whose fingerprint was struck out. No fingerprint has these bits.
const EMPTY: u64 = 0;
const STRUCK: u64 = 1;

/// 64 bits that stand for a value.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct Fingerprint(u64);

impl Fingerprint {
    /// Equal values have equal fingerprints, in every run. The probability that any two of n distinct
    /// values share one is at most n²/2⁶⁵.
    pub(crate) fn of(value: &impl Hash) -> Self {
        Self::new(FixedState::default().hash_one(value))
    }

    #[inline]
    pub(crate) fn new(hash: u64) -> Self {
        Self(hash.max(STRUCK + 1))
    }

    pub(crate) fn from_bytes(bytes: [u8; 8]) -> Self {
        Self(u64::from_le_bytes(bytes))
    }

    pub(crate) fn to_bytes(self) -> [u8; 8] {
        self.0.to_le_bytes()
    }

    fn shard(self) -> usize {
        (self.0 >> (u64::BITS - SHARD_BITS)) as usize
    }
}

/// A set of [`Fingerprint`]s. It uses 10 to 14 bytes for each, once there are some thousands.
pub(crate) struct Table {
    shards: Vec<Mutex<Shard>>,
}

impl Table {
    /// The most bytes for a fingerprint.
    pub(crate) const BYTES_EACH: usize = 14;

    pub(crate) fn new() -> Self {
        Self { shards: (0..SHARDS).map(|_| Mutex::new(Shard::new(ROOM))).collect() }
    }

    /// Adds fingerprints. Returns for each whether it is new.
    pub(crate) fn insert(&self, fingerprints: &[Fingerprint]) -> Vec<bool> {
        self.each(fingerprints, Shard::insert)
    }

    /// Returns for each fingerprint whether it is in the set.
    pub(crate) fn contains(&self, fingerprints: &[Fingerprint]) -> Vec<bool> {
        self.each(fingerprints, |shard, bits| *shard.slot(bits) == bits)
    }

    /// Removes fingerprints, fastest if they are sorted. Their slots are not used again.
    pub(crate) fn strike(&self, fingerprints: &[Fingerprint]) {
        for some in fingerprints.chunk_by(|a, b| a.shard() == b.shard()) {
            let mut shard = self.shards[some[0].shard()].lock();
            for Fingerprint(bits) in some {
                let slot = shard.slot(*bits);
                if slot == bits {
                    *slot = STRUCK;
                }
            }
        }
    }

    /// Asks a question about each fingerprint, and takes each lock only once.
    fn each(&self, fingerprints: &[Fingerprint], ask: impl Fn(&mut Shard, u64) -> bool) -> Vec<bool> {
        let (order, starts) = by_shard(fingerprints);
        let mut answers = vec![false; fingerprints.len()];
        let mut visit = |number: usize, shard: &mut Shard| {
            let some = &order[starts[number]..starts[number + 1]];
            // These reads do not depend on each other, so the processor waits for all of them at once.
            black_box(some.iter().fold(0, |sum, i| sum ^ shard.touch(fingerprints[*i].0)));
            some.iter().for_each(|i| answers[*i] = ask(shard, fingerprints[*i].0));
        };
        // A shard that is growing is locked for long, so the others come first.
        let mut busy = Vec::new();
        for number in (0..SHARDS).filter(|number| starts[*number] < starts[number + 1]) {
            match self.shards[number].try_lock() {
                Some(mut shard) => visit(number, &mut shard),
                None => busy.push(number),
            }
        }
        busy.into_iter().for_each(|number| visit(number, &mut self.shards[number].lock()));
        answers
    }

    /// Empties the set, and makes room for about this many fingerprints. Sorted ones need that: in a small shard, they would
    /// all want the first slots.
    pub(crate) fn reset(&self, room: usize) {
        let slots = ROOM.max(room / SHARDS / 2 * 3);
        self.shards.iter().for_each(|shard| *shard.lock() = Shard::new(slots));
    }

    pub(crate) fn bytes(&self) -> usize {
        self.shards.iter().map(|shard| shard.lock().slots.len() * size_of::<u64>()).sum()
    }
}

/// The indices of the fingerprints, sorted by their shards, and where those of each shard start.
fn by_shard(fingerprints: &[Fingerprint]) -> (Vec<usize>, [usize; SHARDS + 1]) {
    let mut starts = [0; SHARDS + 1];
    fingerprints.iter().for_each(|fingerprint| starts[fingerprint.shard()] += 1);
    (0..SHARDS).for_each(|shard| starts[shard + 1] += starts[shard]);
    let mut order = vec![0; fingerprints.len()];
    for (i, fingerprint) in fingerprints.iter().enumerate().rev() {
        starts[fingerprint.shard()] -= 1;
        order[starts[fingerprint.shard()]] = i;
    }
    (order, starts)
}

/// Open addressing with linear probing. The slot of a fingerprint is proportional to its bits, so the
/// slots are nearly sorted, and a shard can grow by any factor in one pass over the memory.
struct Shard {
    slots: Vec<u64>,
    used: usize,
}

impl Shard {
    fn new(slots: usize) -> Self {
        Self { slots: vec![EMPTY; slots], used: 0 }
    }

    #[inline]
    fn insert(&mut self, bits: u64) -> bool {
        // At most four fifths full. Beyond that, probing takes long.
        if self.used * 5 >= self.slots.len() * 4 {
            self.grow();
        }
        let is_new = replace(self.slot(bits), bits) == EMPTY;
        self.used += usize::from(is_new);
        is_new
    }

    /// The first slot that these bits can be in.
    #[inline]
    fn home(&self, bits: u64) -> usize {
        ((u128::from(bits << SHARD_BITS) * self.slots.len() as u128) >> u64::BITS) as usize
    }

    /// Brings the slots that these bits are likely to be in into the cache.
    #[inline]
    fn touch(&self, bits: u64) -> u64 {
        let home = self.home(bits);
        self.slots[home] ^ self.slots.get(home + 7).unwrap_or(&EMPTY)
    }

    /// The slot that has these bits, or the empty one where they belong.
    #[inline]
    fn slot(&mut self, bits: u64) -> &mut u64 {
        let mut slot = self.home(bits);
        while self.slots[slot] != EMPTY && self.slots[slot] != bits {
            slot += 1;
            if slot == self.slots.len() {
                slot = 0;
            }
        }
        &mut self.slots[slot]
    }

    /// Grows by two fifths. Doubling would leave more than half of the memory empty.
    #[cold]
    fn grow(&mut self) {
        let larger = vec![EMPTY; self.slots.len() / 5 * 7];
        for bits in replace(&mut self.slots, larger).into_iter().filter(|bits| *bits > STRUCK) {
            *self.slot(bits) = bits;
        }
    }
}

/// Some fingerprints that a thread has seen recently. Most states are reached again soon, by the same
/// steps in another order. Those that are found here need no look into the shared table.
pub(crate) struct Recent {
    slots: Vec<u64>,
}

impl Recent {
    /// 256 KiB, which fits into the cache of a core.
    const MOST: usize = 1 << 15;

    /// Makes it large enough for the successors of this many states.
    pub(crate) fn new(states: usize) -> Self {
        Self { slots: vec![0; states.saturating_mul(8).next_power_of_two().min(Self::MOST)] }
    }

    /// Adds a fingerprint, and forgets another that was in its slot. Returns whether it was missing.
    #[inline]
    pub(crate) fn insert(&mut self, fingerprint: Fingerprint) -> bool {
        let bits = fingerprint.0;
        let slot = bits as usize & (self.slots.len() - 1);
        replace(&mut self.slots[slot], bits) != bits
    }
}

#[cfg(test)]
mod tests {
    use std::collections::HashSet;

    use super::*;

    /// Compares it with a set from the standard library. Many fingerprints are close to the ends of the
    /// range.
    #[test]
    fn it_holds_what_was_added_and_nothing_else() {
        let (table, mut naive) = (Table::new(), HashSet::new());
        let bits = |i: u64| match i % 3 {
            0 => i % 1_000 + 2,
            1 => u64::MAX - i % 5_000,
            _ => (i % 40_000 + 1).wrapping_mul(0x9e37_79b9_7f4a_7c15),
        };
        let all: Vec<_> = (1..200_000).map(|i| Fingerprint(bits(i))).collect();
        for batch in all.chunks(4_000) {
            assert!(table.insert(batch).into_iter().eq(batch.iter().map(|it| naive.insert(it.0))));
        }
        assert_eq!(table.shards.iter().map(|shard| shard.lock().used).sum::<usize>(), naive.len());
        table.strike(&all[..1_000]);
        all[..1_000].iter().for_each(|it| _ = naive.remove(&it.0));
        let some = &all[..20_000];
        assert!(table.contains(some).into_iter().eq(some.iter().map(|it| naive.contains(&it.0))));
    }

    #[test]
    fn it_takes_at_most_14_bytes_for_each() {
        let table = Table::new();
        for n in 1..althing_test_support::sized(100_000_usize, 500_000) {
            assert!(table.insert(&[Fingerprint::of(&n)])[0]);
            let (slots, fits) = (table.bytes(), Table::BYTES_EACH * n);
            assert!(n < 20_000 || slots <= fits + fits / 100, "{slots} bytes for {n}");
        }
    }

    /// If several threads add the same fingerprint, it is new to exactly one of them.
    #[test]
    fn threads_share_it() {
        let table = Table::new();
        let all: Vec<_> = (0..100_000).map(|n| Fingerprint::of(&n)).collect();
        let add = || all.chunks(100).flat_map(|batch| table.insert(batch)).filter(|is_new| *is_new).count();
        let new = std::thread::scope(|scope| {
            let threads = [scope.spawn(add), scope.spawn(add), scope.spawn(add)];
            threads.map(|thread| thread.join().expect("the thread does not panic")).iter().sum::<usize>()
        });
        assert_eq!(new, 100_000);
    }
}
