//! Collects the states of a level in parts, so that states of the same kind are expanded together.

use std::mem::{replace, take};

use super::table::Fingerprint;
use super::ways::Reached;

/// The most states in a part.
pub(super) const PART: usize = 4096;

/// The most parts that a thread fills at the same time. With more, their ends would not stay in its cache.
const MOST_OPEN: usize = 512;

/// How many chunks there should be for each thread, so that all are busy until the end of a level.
const CHUNKS: usize = 8;

/// States to expand together, in pieces, and the number of the first of them in its level.
pub(super) type Chunk<T> = (usize, Vec<Vec<T>>);

/// Some states, how each was reached, and their fingerprints.
pub(super) struct Part<T> {
    /// States of the same kind are in parts with the same number, whichever thread has found them.
    pub(super) number: usize,
    pub(super) states: Vec<T>,
    pub(super) reached: Vec<Reached>,
    pub(super) fingerprints: Vec<Fingerprint>,
}

impl<T> Part<T> {
    fn new(number: usize, states: usize) -> Self {
        Self {
            number,
            states: Vec::with_capacity(states),
            reached: Vec::with_capacity(states),
            fingerprints: Vec::with_capacity(states),
        }
    }
}

/// The parts of one thread.
pub(super) struct Parts<T> {
    /// The kind of a state decides which of these it joins.
    open: Vec<Part<T>>,
    full: Vec<Part<T>>,
}

impl<T> Parts<T> {
    /// For about this many states, in this many parts at a time.
    pub(super) fn new(states: usize, open: usize) -> Self {
        let open = open.clamp(1, MOST_OPEN);
        let room = (states / open).next_power_of_two().min(PART);
        Self { open: (0..open).map(|number| Part::new(number, room)).collect(), full: Vec::new() }
    }

    #[inline]
    pub(super) fn push(&mut self, kind: u32, state: T, reached: Reached, fingerprint: Fingerprint) {
        let place = (u64::from(kind.wrapping_mul(0x9e37_79b1)) * self.open.len() as u64) >> u32::BITS;
        let part = &mut self.open[place as usize];
        if part.states.len() == PART {
            self.full.push(replace(part, Part::new(part.number, PART)));
        }
        part.states.push(state);
        part.reached.push(reached);
        part.fingerprints.push(fingerprint);
    }

    pub(super) fn finish(mut self) -> Vec<Part<T>> {
        self.full.extend(self.open.into_iter().filter(|part| !part.states.is_empty()));
        self.full
    }
}

/// How many parts each thread should fill at a time, so that about this many states make good [`chunks`].
pub(super) fn for_chunks(states: usize, threads: usize) -> usize {
    (2 * states / PART).max(CHUNKS * threads).min(states)
}

/// Joins parts with the same number, and splits those that are too large for one of these threads. Also returns how the
/// states were reached, in the order of the chunks.
pub(super) fn chunks<T>(mut parts: Vec<Part<T>>, threads: usize) -> (Vec<Chunk<T>>, Vec<Reached>) {
    parts.sort_by_key(|part| part.number);
    let count = parts.iter().map(|part| part.states.len()).sum();
    let most = usize::clamp(2 * count / (CHUNKS * threads), 1, 2 * PART);
    let (mut chunks, mut ways, mut previous) = (Vec::<Chunk<T>>::new(), Vec::with_capacity(count), None);
    for Part { number, mut states, mut reached, .. } in parts {
        while !states.is_empty() {
            let rest = states.len().saturating_sub(most);
            let piece = if rest == 0 { take(&mut states) } else { states.split_off(rest) };
            let is_alike = previous.replace(number) == Some(number);
            match chunks.last_mut() {
                Some((start, pieces)) if is_alike && ways.len() - *start + piece.len() <= most => {
                    pieces.push(piece)
                }
                _ => chunks.push((ways.len(), vec![piece])),
            }
            ways.extend(reached.drain(rest..));
        }
    }
    (chunks, ways)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Two threads find the numbers below `count`, each by the action with the same number.
    fn found(count: u32, kinds: u32) -> (Vec<Chunk<u32>>, Vec<Reached>) {
        let mut threads = [0, 1].map(|_| Parts::new(count as usize / 2, for_chunks(count as usize, 2)));
        for by in 0..count {
            threads[by as usize % 2].push(by % kinds, by, Reached { from: 0, by }, Fingerprint::of(&by));
        }
        chunks(threads.into_iter().flat_map(Parts::finish).collect(), 2)
    }

    #[test]
    fn each_state_is_in_one_chunk_and_keeps_its_way() {
        for (count, kinds) in [(0, 1), (5, 3), (1_000, 1), (50_000, 3), (50_000, 999)] {
            let (chunks, ways) = found(count, kinds);
            let numbered = chunks.into_iter().flat_map(|(start, pieces)| (start..).zip(pieces.concat()));
            assert!(numbered.eq(ways.iter().map(|way| way.by).enumerate()));
            let mut states: Vec<_> = ways.iter().map(|way| way.by).collect();
            states.sort_unstable();
            assert!(states.into_iter().eq(0..count));
        }
    }

    #[test]
    fn a_kind_stays_together_unless_it_is_too_much_for_one_thread() {
        let with_first_kind = |kinds| {
            let has_it = |(_, pieces): &&Chunk<u32>| pieces.concat().iter().any(|state| state % kinds == 0);
            found(10_000, kinds).0.iter().filter(has_it).count()
        };
        assert_eq!(with_first_kind(999), 1);
        assert!(with_first_kind(1) >= CHUNKS);
    }
}
