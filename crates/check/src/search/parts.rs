//! Collects the states of a level in parts, so that states of the same kind are expanded together.

use std::mem::{replace, take};

use super::table::Fingerprint;
use super::ways::Reached;

/// The most states in a part.
const PART: usize = 4096;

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
    /// For one of several threads that find about this many states together.
    pub(super) fn new(states: usize, threads: usize) -> Self {
        let open = (2 * states / PART).max(CHUNKS * threads).min(MOST_OPEN);
        let room = (states / threads / open).min(PART);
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
