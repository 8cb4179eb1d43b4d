//! Random numbers for walks.

use std::ops::RangeInclusive;

use chacha20::ChaCha8Rng;
use chacha20::rand_core::{Rng, SeedableRng};

use crate::base::bounds::Number;

/// What the numbers are for. Drawing more for one purpose does not change the others.
#[derive(Clone, Copy)]
pub(crate) enum Purpose {
    /// Which of the possible steps to take.
    Choices,
    /// The bounds of the cluster.
    Bounds,
    /// The lengths and weights of the phases.
    Phases,
}

/// Random numbers from a seed: the same on every machine and in every version.
pub struct Draw {
    random: ChaCha8Rng,
    pub(crate) has_fixed_bounds: bool,
}

impl Draw {
    pub(crate) fn new(seed: u64, purpose: Purpose) -> Self {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        random.set_stream(purpose as u64);
        Self { random, has_fixed_bounds: false }
    }

    /// Whether the user has fixed some bounds of the walk, which will replace the drawn ones. If so, don't draw a cluster
    /// whose properties hold only with exactly its bounds.
    pub fn has_fixed_bounds(&self) -> bool {
        self.has_fixed_bounds
    }

    /// Any 32 bits.
    pub(crate) fn bits(&mut self) -> u32 {
        self.random.next_u32()
    }

    /// True once in this many times.
    pub fn one_in(&mut self, times: u32) -> bool {
        scaled(self.bits(), times) == 0 && times > 0
    }

    /// A number in this range, which must have fewer than 2^32 numbers.
    pub fn within<T: Number>(&mut self, range: RangeInclusive<u64>) -> T {
        let (first, last) = (*range.start(), *range.end());
        let among = u32::try_from(last.saturating_sub(first) + 1).unwrap_or(u32::MAX);
        T::of(first + u64::from(scaled(self.bits(), among)))
    }

    /// One of these values. Name a value several times to draw it more often.
    pub fn one_of<T: Copy, const N: usize>(&mut self, values: [T; N]) -> T {
        const { assert!(N > 0, "there must be a value to draw") };
        values[scaled(self.bits(), N as u32) as usize]
    }
}

/// One of `0..among`, for these random bits. 0 if that is empty.
fn scaled(bits: u32, among: u32) -> u32 {
    ((u64::from(bits) * u64::from(among)) >> 32) as u32
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Users have saved seeds with releases that used that crate.
    #[test]
    fn a_seed_gives_the_same_numbers_as_with_rand_chacha() {
        use rand::{Rng, SeedableRng};
        for seed in (0..20).chain([u64::MAX]) {
            for purpose in [Purpose::Choices, Purpose::Bounds, Purpose::Phases] {
                let mut released = rand_chacha::ChaCha8Rng::seed_from_u64(seed);
                released.set_stream(purpose as u64);
                let mut draw = Draw::new(seed, purpose);
                assert!((0..300).all(|_| draw.bits() == released.next_u32()), "seed {seed}");
            }
        }
    }

    #[test]
    fn every_number_of_a_range_is_drawn_and_no_other() {
        let mut draw = Draw::new(1, Purpose::Bounds);
        let mut drawn: Vec<u8> = (0..200).map(|_| draw.within::<u8>(3..=9)).collect();
        drawn.sort_unstable();
        drawn.dedup();
        assert_eq!(drawn, [3, 4, 5, 6, 7, 8, 9]);
        let often = (0..1000).filter(|_| draw.one_in(4)).count();
        assert!((200..300).contains(&often), "{often}");
    }
}
