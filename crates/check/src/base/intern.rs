//! Stores each distinct value, and each computed answer, only once.
//!
//! A cluster has millions of states, but its nodes have few distinct ones. So the state of a cluster
//! holds small numbers instead of values, and a step is computed only once for each node state and
//! event. Numbers are never reused, and reading needs no lock.

use std::hash::{BuildHasher, Hash};
use std::sync::OnceLock;

use hashbrown::{HashMap, HashTable};
use parking_lot::{RwLock, RwLockWriteGuard};
use rustc_hash::FxBuildHasher;

const SHARDS: usize = 64;

/// Distinct values. Each has a permanent number, and room for what is derived from it.
pub(crate) struct Interner<T, D = ()> {
    values: boxcar::Vec<(T, D)>,
    index: Index,
}

impl<T: Hash + Eq, D: Default> Interner<T, D> {
    pub(crate) fn new() -> Self {
        Self { values: boxcar::Vec::new(), index: Index::new() }
    }

    /// The value's number.
    ///
    /// # Panics
    /// After 2^32 distinct values, long after memory is exhausted.
    pub(crate) fn intern(&self, value: T) -> u32 {
        match self.index.find(FxBuildHasher.hash_one(&value), &|id| *self.get(id) == value) {
            Ok(id) => id,
            Err(vacancy) => {
                let place = self.values.push((value, D::default()));
                vacancy.fill(place, &|id| FxBuildHasher.hash_one(self.get(id)))
            }
        }
    }

    pub(crate) fn len(&self) -> usize {
        self.values.count()
    }

    /// All values, in the order of their numbers.
    pub(crate) fn iter(&self) -> impl Iterator<Item = &T> {
        self.values.iter().map(|(_, (value, _))| value)
    }

    /// The value with this number.
    ///
    /// # Panics
    /// If the number was not given out by [`Self::intern`].
    pub(crate) fn get(&self, id: u32) -> &T {
        &self.values[id as usize].0
    }

    /// The same, but `None` if there is no such value, or another thread is still adding it.
    pub(crate) fn try_get(&self, id: u32) -> Option<&T> {
        self.values.get(id as usize).map(|(value, _)| value)
    }

    /// What was derived from the value with this number.
    pub(crate) fn derived(&self, id: u32) -> &D {
        &self.values[id as usize].1
    }
}

/// The numbers of an [`Interner`], by the hash of their values. It is not generic, so it is compiled only once.
struct Index(Vec<RwLock<HashTable<u32>>>);

/// The place for a new number. Its lock keeps other threads from adding the same value.
struct Vacancy<'a> {
    table: RwLockWriteGuard<'a, HashTable<u32>>,
    hash: u64,
}

impl Index {
    fn new() -> Self {
        Self((0..SHARDS).map(|_| RwLock::default()).collect())
    }

    fn find(&self, hash: u64, is_same: &dyn Fn(u32) -> bool) -> Result<u32, Vacancy<'_>> {
        let shard = &self.0[shard(hash)];
        if let Some(id) = shard.read().find(hash, |id| is_same(*id)) {
            return Ok(*id);
        }
        let table = shard.write();
        table.find(hash, |id| is_same(*id)).copied().ok_or(Vacancy { table, hash })
    }
}

impl Vacancy<'_> {
    fn fill(mut self, place: usize, hash_of: &dyn Fn(u32) -> u64) -> u32 {
        let id = u32::try_from(place).expect("fewer than 2^32 values");
        self.table.insert_unique(self.hash, id, |id| hash_of(*id));
        id
    }
}

/// A cache of computed answers.
pub(crate) struct Memo<K, A> {
    answers: Vec<RwLock<HashMap<K, A, FxBuildHasher>>>,
}

impl<K: Hash + Eq, A: Copy> Memo<K, A> {
    pub(crate) fn new() -> Self {
        Self { answers: (0..SHARDS).map(|_| RwLock::default()).collect() }
    }

    /// Looks up the answer, or computes it. If two threads compute it at the same time, both return the
    /// one that is kept.
    pub(crate) fn answer(&self, question: K, compute: impl FnOnce() -> A) -> A {
        let shard = &self.answers[shard(FxBuildHasher.hash_one(&question))];
        if let Some(answer) = shard.read().get(&question) {
            return *answer;
        }
        let answer = compute();
        *shard.write().entry(question).or_insert(answer)
    }
}

/// A growing array. Each element is created when it is first used, and reading needs no lock.
pub(crate) struct Places<T, const BLOCKS: usize = 24> {
    /// Each block is twice as long as the one before. The first has one element.
    blocks: [OnceLock<Box<[T]>>; BLOCKS],
}

impl<T, const BLOCKS: usize> Default for Places<T, BLOCKS> {
    fn default() -> Self {
        Self { blocks: [const { OnceLock::new() }; BLOCKS] }
    }
}

impl<T: Default, const BLOCKS: usize> Places<T, BLOCKS> {
    /// The element with this number.
    ///
    /// # Panics
    /// If it is 2^`BLOCKS` or more.
    #[inline]
    pub(crate) fn at(&self, number: usize) -> &T {
        let block = (number + 1).ilog2();
        let places = || (0..1 << block).map(|_| T::default()).collect();
        &self.blocks[block as usize].get_or_init(places)[number + 1 - (1 << block)]
    }

    /// The allocated elements with their indices. Unused ones have the default value.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (usize, &T)> {
        let blocks = self.blocks.iter().enumerate();
        blocks.flat_map(|(block, places)| ((1 << block) - 1..).zip(places.get().into_iter().flatten()))
    }
}

/// Like [`Places`], for up to 2^32 large elements. Each has its own allocation.
pub(crate) struct Boxes<T>(Places<OnceLock<Box<T>>, 32>);

impl<T> Default for Boxes<T> {
    fn default() -> Self {
        Self(Places::default())
    }
}

impl<T: Default> Boxes<T> {
    #[inline]
    pub(crate) fn at(&self, number: u32) -> &T {
        self.0.at(number as usize).get_or_init(Box::default)
    }

    /// The allocated elements with their indices.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (u32, &T)> {
        self.0.iter().filter_map(|(number, place)| Some((number as u32, &**place.get()?)))
    }
}

const ROW: usize = 64;

/// A map from numbers to numbers. Each entry is computed once.
#[derive(Default)]
pub(crate) struct Numbers(Places<Row>);

impl Numbers {
    /// Looks up the number for this one, or computes it.
    #[inline]
    pub(crate) fn of(&self, number: u32, compute: impl FnOnce() -> u32) -> u32 {
        self.row(number as usize / ROW).of(number, compute)
    }

    /// 64 entries at once.
    #[inline]
    pub(crate) fn row(&self, row: usize) -> &Row {
        self.0.at(row)
    }
}

/// 64 entries of [`Numbers`], one for each bit of a word.
pub(crate) struct Row([OnceLock<u32>; ROW]);

impl Row {
    /// Looks up the number for this one, or computes it.
    #[inline]
    pub(crate) fn of(&self, number: u32, compute: impl FnOnce() -> u32) -> u32 {
        *self.0[number as usize % ROW].get_or_init(compute)
    }
}

impl Default for Row {
    fn default() -> Self {
        Self([const { OnceLock::new() }; ROW])
    }
}

/// Picks a shard by bits in the middle of the hash. The tables use the lowest and the highest.
fn shard(hash: u64) -> usize {
    (hash >> 40) as usize % SHARDS
}
