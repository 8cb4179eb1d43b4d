//! Finds the patterns that may overlap a given one, without looking at all of them.
//!
//! Each table files patterns under a literal part of their text, such that two patterns can only overlap if the key of one
//! begins with the key of the other. A lookup uses the table that has the fewest candidates.

use alloc::boxed::Box;
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;
use core::ops::Bound::{Excluded, Included, Unbounded};

use super::{Effort, Pattern};

/// With this many candidates, comparing them is cheaper than trying another table.
const FEW_CANDIDATES: usize = 2;
/// A table that has candidates under more keys than this counts as the worst choice.
const MAX_COUNTED_KEYS: usize = 64;
const LOOKUP_EFFORT: usize = 4;

/// A set of patterns, each with an owner.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Index<T> {
    /// No table and no bucket is empty.
    tables: BTreeMap<Table, BTreeMap<Box<[u8]>, Bucket<T>>>,
    /// How many further segments from each end have a table.
    depth: usize,
}

type Bucket<T> = BTreeSet<(Pattern, T)>;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
enum Table {
    /// Relative patterns, by their text up to the first wildcard.
    Relative(Group),
    /// The same for absolute ones.
    Absolute(Group),
    /// The same for each [tail](Pattern::tails) of the absolute ones.
    Tails(Group),
    /// By the beginning of a [leading](Pattern::leading) segment. The key is empty if that segment is unknown.
    Leading(Group, usize),
    /// The same for files and their [trailing](Pattern::trailing) segments.
    Trailing(usize),
    /// Files, by the end of their names, reversed.
    NameEnd,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
enum Group {
    /// The [anchored](Pattern::is_anchored) patterns.
    Files,
    Others,
}

impl<T: Ord + Copy> Index<T> {
    /// An index that tells more globs apart than the default one, and takes several times as long to change.
    pub(super) fn deep() -> Self {
        Self { tables: BTreeMap::new(), depth: 4 }
    }

    pub(super) fn insert(&mut self, pattern: &Pattern, owner: T) {
        for (table, key) in keys(pattern, self.depth) {
            self.tables.entry(table).or_default().entry(key).or_default().insert((pattern.clone(), owner));
        }
    }

    pub(super) fn remove(&mut self, pattern: &Pattern, owner: T) {
        let entry = (pattern.clone(), owner);
        for (table, key) in keys(pattern, self.depth) {
            let Some(buckets) = self.tables.get_mut(&table) else { continue };
            if buckets.get_mut(&key).is_some_and(|bucket| bucket.remove(&entry) && bucket.is_empty()) {
                buckets.remove(&key);
            }
            if buckets.is_empty() {
                self.tables.remove(&table);
            }
        }
    }

    /// The owners of exactly this pattern, from `lowest` on.
    pub(super) fn owners(&self, pattern: &Pattern, lowest: T) -> impl Iterator<Item = T> {
        let (table, key) = own_key(pattern, group(pattern));
        let bucket = self.tables.get(&table).and_then(|buckets| buckets.get(key));
        let entries = bucket.into_iter().flat_map(move |bucket| bucket.range((pattern.clone(), lowest)..));
        entries.take_while(move |(other, _)| other == pattern).map(|(_, owner)| *owner)
    }

    /// The first candidate that is accepted. Every overlapping pattern is a candidate, perhaps more than once.
    pub(super) fn find(
        &self,
        pattern: &Pattern,
        effort: &mut Effort,
        mut accepts: impl FnMut(&Pattern, T) -> bool,
    ) -> Option<&(Pattern, T)> {
        let mut accepts = |(other, owner): &&(Pattern, T)| accepts(other, *owner);
        [Group::Others, Group::Files]
            .into_iter()
            .find_map(|group| self.find_in(group, pattern, effort, &mut accepts))
    }

    fn find_in(
        &self,
        group: Group,
        pattern: &Pattern,
        effort: &mut Effort,
        accepts: impl FnMut(&&(Pattern, T)) -> bool,
    ) -> Option<&(Pattern, T)> {
        let mut fewest = count(self.by_path(pattern, group, effort));
        let mut best = None;
        if fewest > FEW_CANDIDATES {
            for (table, key) in segment_keys(pattern, group, self.depth) {
                let candidates = count(self.related(table, &key));
                effort.add(2 * LOOKUP_EFFORT + candidates.min(MAX_COUNTED_KEYS) / 4);
                if candidates < fewest {
                    fewest = candidates;
                    best = Some((table, key));
                }
                if fewest <= FEW_CANDIDATES {
                    break;
                }
            }
        }
        match best {
            _ if fewest == 0 => None,
            Some((table, key)) => self.related(table, &key).flatten().find(accepts),
            None => self.by_path(pattern, group, effort).flatten().find(accepts),
        }
    }

    /// The root is unknown, so a relative pattern is compared with each tail of an absolute one.
    fn by_path<'a>(
        &'a self,
        pattern: &Pattern,
        group: Group,
        effort: &mut Effort,
    ) -> impl Iterator<Item = &'a Bucket<T>> {
        let other_root = if pattern.is_absolute() { Table::Relative(group) } else { Table::Tails(group) };
        let tails = self.tables.contains_key(&other_root).then(|| pattern.tails());
        let tails = tails.into_iter().flatten().map(move |tail| (other_root, start(tail)));
        let own = Some(own_key(pattern, group)).filter(|(table, _)| self.tables.contains_key(table));
        own.into_iter().chain(tails).flat_map(move |(table, key)| {
            effort.add(LOOKUP_EFFORT);
            self.related(table, key)
        })
    }

    /// The buckets whose keys are prefixes of this one, shortest first, and then those whose keys extend it.
    fn related<'a>(&'a self, table: Table, key: &[u8]) -> impl Iterator<Item = &'a Bucket<T>> {
        let buckets = self.tables.get(&table);
        let range = |from, to| buckets.map(|all| all.range::<[u8], _>((from, to))).unwrap_or_default();
        let mut prefixes = Vec::new();
        let mut end = Excluded(key);
        // No prefix lies between the nearest smaller key and the part that it shares with ours.
        while let Some((smaller, bucket)) = range(Unbounded, end).next_back() {
            let shared = smaller.iter().zip(key).take_while(|(one, other)| one == other).count();
            if shared == smaller.len() {
                prefixes.push(bucket);
                end = Excluded(&key[..shared]);
            } else {
                end = Included(&key[..shared]);
            }
        }
        let longer = range(Included(key), Unbounded).take_while(move |(other, _)| other.starts_with(key));
        prefixes.into_iter().rev().chain(longer.map(|(_, bucket)| bucket))
    }
}

fn count<'a, T: 'a>(buckets: impl Iterator<Item = &'a Bucket<T>>) -> usize {
    let add =
        |sum, (keys, bucket): (usize, &Bucket<T>)| (keys < MAX_COUNTED_KEYS).then(|| sum + bucket.len());
    buckets.enumerate().try_fold(0, add).unwrap_or(usize::MAX)
}

/// Where a pattern is filed.
fn keys(pattern: &Pattern, depth: usize) -> impl Iterator<Item = (Table, Box<[u8]>)> {
    let group = group(pattern);
    let tails = pattern.tails().filter(|_| pattern.is_absolute());
    let paths = tails.map(move |tail| (Table::Tails(group), start(tail))).chain([own_key(pattern, group)]);
    paths.map(|(table, key)| (table, key.into())).chain(segment_keys(pattern, group, depth))
}

fn group(pattern: &Pattern) -> Group {
    if pattern.is_anchored() { Group::Files } else { Group::Others }
}

fn own_key(pattern: &Pattern, group: Group) -> (Table, &[u8]) {
    let table = if pattern.is_absolute() { Table::Absolute(group) } else { Table::Relative(group) };
    (table, start(pattern.text()))
}

/// Its keys in the tables of a group that go by a single segment.
fn segment_keys(pattern: &Pattern, group: Group, depth: usize) -> impl Iterator<Item = (Table, Box<[u8]>)> {
    let key = |segment: Option<&[u8]>| start(segment.unwrap_or_default()).into();
    let name = pattern.trailing().next().filter(|_| group == Group::Files);
    let trailing = name.into_iter().flat_map(move |name| {
        let starts =
            (0..depth + 2).map(move |place| (Table::Trailing(place), key(pattern.trailing().nth(place))));
        starts
            .chain([(Table::NameEnd, name.iter().rev().copied().take_while(|byte| *byte != b'*').collect())])
    });
    trailing.chain(
        (1..=depth).map(move |place| (Table::Leading(group, place), key(pattern.leading().nth(place)))),
    )
}

/// The text before the first wildcard.
fn start(text: &(impl AsRef<[u8]> + ?Sized)) -> &[u8] {
    text.as_ref().split(|byte| *byte == b'*').next().unwrap_or_default()
}
