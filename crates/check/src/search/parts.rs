//! Collects the states of a level in parts, so that states of the same kind are expanded together.

use std::mem::replace;

use super::table::Fingerprint;
use super::ways::Reached;

/// The most states in a part.
const PART: usize = 4096;

/// The most parts that a thread fills at the same time. With more, their ends would not stay in its cache.
const MOST_OPEN: usize = 512;

/// Some states, how each was reached, and their fingerprints.
pub(super) struct Part<T> {
    pub(super) states: Vec<T>,
    pub(super) reached: Vec<Reached>,
    pub(super) fingerprints: Vec<Fingerprint>,
}

impl<T> Part<T> {
    fn with_capacity(states: usize) -> Self {
        Self {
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
    /// For about this many states.
    pub(super) fn new(states: usize) -> Self {
        let open = (states / PART).clamp(1, MOST_OPEN);
        Self { open: (0..open).map(|_| Part::with_capacity(states.min(PART))).collect(), full: Vec::new() }
    }

    #[inline]
    pub(super) fn push(&mut self, kind: u32, state: T, reached: Reached, fingerprint: Fingerprint) {
        let place = (u64::from(kind.wrapping_mul(0x9e37_79b1)) * self.open.len() as u64) >> u32::BITS;
        let part = &mut self.open[place as usize];
        if part.states.len() == PART {
            self.full.push(replace(part, Part::with_capacity(PART)));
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
