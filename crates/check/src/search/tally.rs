//! Counts the states of a search, and estimates how many are still to come.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::ways::{Place, Reached};
use crate::base::limits::{Progress, memory_held};

/// Memory is measured only after this many new states were added at once.
const WORTH_A_LOOK: usize = 4096;

/// The estimate compares levels that are this far apart, because neighbours vary too much.
const APART: usize = 2;

/// What a search has found so far.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Tally {
    pub(super) generated: usize,
    pub(super) expanded: usize,
    /// The number of states in each level that is complete.
    pub(super) levels: Vec<usize>,
    /// The number of states in the next level, without the candidates.
    next: usize,
    /// The successors that were not in the table, and have not been added to the next level yet.
    pub(super) candidates: usize,
    /// Whether the earlier fingerprints are only on disk. A candidate may then turn out to be old.
    #[serde(skip)]
    pub(super) is_spilled: bool,
    /// For each property, the first state that decided it.
    pub(super) found: Vec<Option<Place>>,
    /// How long the search had run before it was resumed.
    pub(super) earlier: Duration,
    /// The most memory that this process was seen to use, in bytes.
    #[serde(skip)]
    memory: Option<u64>,
}

impl Tally {
    pub(super) fn new(properties: usize) -> Self {
        Self {
            generated: 0,
            expanded: 0,
            levels: Vec::new(),
            next: 0,
            candidates: 0,
            is_spilled: false,
            found: vec![None; properties],
            earlier: Duration::ZERO,
            memory: None,
        }
    }

    /// The properties that no state has decided yet, as bits.
    pub(super) fn undecided(&self) -> u64 {
        self.found.iter().rev().fold(0, |bits, place| bits << 1 | u64::from(place.is_none()))
    }

    /// Notes that a state of the next level decides these properties.
    pub(super) fn decide(&mut self, properties: u64, reached: Reached) {
        for (_, place) in self.found.iter_mut().enumerate().filter(|(i, _)| properties >> i & 1 == 1) {
            place.get_or_insert(Place { level: self.levels.len(), reached });
        }
    }

    /// Adds this many of the candidates to the next level, and forgets the others.
    pub(super) fn add(&mut self, new: usize) {
        self.next += new;
        self.candidates = 0;
        if new >= WORTH_A_LOOK {
            self.memory = self.memory.max(memory_held());
        }
    }

    pub(super) fn end_level(&mut self) {
        self.levels.push(std::mem::take(&mut self.next));
    }

    /// Takes back states of the last complete level that need not be expanded after all.
    pub(super) fn withdraw(&mut self, states: usize) {
        if let Some(level) = self.levels.last_mut() {
            *level -= states;
        }
    }

    /// The number of distinct states, without the candidates.
    pub(super) fn states(&self) -> usize {
        self.levels.iter().sum::<usize>() + self.next
    }

    pub(super) fn progress(&mut self, elapsed: Duration) -> Progress {
        self.memory = self.memory.max(memory_held());
        let certain = if self.is_spilled { 0 } else { self.candidates };
        let unique_states = self.states() + certain;
        let queue = unique_states - self.expanded;
        let levels = self.levels.iter().copied().chain([self.next + certain]);
        Progress {
            states: self.generated,
            unique_states,
            queue,
            depth: levels.filter(|states| *states > 0).count().saturating_sub(1),
            elapsed: self.earlier + elapsed,
            memory: self.memory,
            estimate: estimate(&self.levels).filter(|states| *states > unique_states),
        }
    }
}

/// The number of states in all levels, if their growth goes on slowing down as it has lately. Their sizes then form a
/// bell curve. `None` if it does not slow down, or so little that no end is in sight.
fn estimate(levels: &[usize]) -> Option<usize> {
    let mut latest = levels.iter().rev().step_by(APART).map(|states| (*states as f64).ln());
    let (mut size, middle, first) = (latest.next()?, latest.next()?, latest.next()?);
    let apart = APART as f64;
    let slowing = (2.0 * middle - size - first) / (apart * apart);
    let mut growth = (size - middle) / apart - slowing * (apart - 1.0) / 2.0;
    let mut states = levels.iter().sum::<usize>() as f64;
    for _ in 0..10 * levels.len() {
        growth -= slowing;
        size += growth;
        if size < 0.0 {
            return (states < usize::MAX as f64).then_some(states as usize);
        }
        states += size.exp();
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The levels of 30 switches that can only be turned on are the binomial coefficients.
    #[test]
    fn the_estimate_is_close_before_a_tenth_of_the_states_are_found() {
        let mut levels = vec![1];
        (0..30).for_each(|k| levels.push(levels[k] * (30 - k) / (k + 1)));
        assert!(levels[..11].iter().sum::<usize>() < (1 << 30) / 10);
        for known in 11..30 {
            let share = estimate(&levels[..known]).expect("an estimate") as f64 / f64::from(1 << 30);
            assert!((0.5..1.1).contains(&share), "{share} after {known} levels");
        }
    }

    #[test]
    fn there_is_no_estimate_without_an_end_in_sight() {
        for levels in [&[][..], &[1, 5], &[7; 20], &[1, 2, 4, 8, 16, 32, 64]] {
            assert_eq!(estimate(levels), None, "{levels:?}");
        }
    }
}
