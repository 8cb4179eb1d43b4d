//! Random numbers for walks.

use std::ops::RangeInclusive;

use rand::{RngCore, SeedableRng};
use rand_chacha::ChaCha8Rng;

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
pub struct Draw(ChaCha8Rng);

impl Draw {
    pub(crate) fn new(seed: u64, purpose: Purpose) -> Self {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        random.set_stream(purpose as u64);
        Self(random)
    }

    /// Any 32 bits.
    pub(crate) fn bits(&mut self) -> u32 {
        self.0.next_u32()
    }

    /// True once in this many times.
    pub fn one_in(&mut self, times: u32) -> bool {
        Fraction(self.bits()).pick(times) == Some(0)
    }

    /// A number in this range, which must have fewer than 2^32 numbers.
    pub fn within<T: Number>(&mut self, range: RangeInclusive<u64>) -> T {
        let (first, last) = (*range.start(), *range.end());
        let among = u32::try_from(last.saturating_sub(first) + 1).unwrap_or(u32::MAX);
        T::of(first + u64::from(Fraction(self.bits()).pick(among).unwrap_or(0)))
    }

    /// One of these values. Name a value several times to draw it more often.
    pub fn one_of<T: Copy, const N: usize>(&mut self, values: [T; N]) -> T {
        const { assert!(N > 0, "there must be a value to draw") };
        values[Fraction(self.bits()).pick(N as u32).unwrap_or(0) as usize]
    }
}

/// A fraction from 0 to 1, in units of 2^-32. One choice after another is drawn from it.
pub(super) struct Fraction(pub(super) u32);

impl Fraction {
    /// One of `0..among`. `None` if that is empty.
    pub(super) fn pick(&mut self, among: u32) -> Option<u32> {
        let product = u64::from(self.0) * u64::from(among);
        self.0 = product as u32;
        (among > 0).then_some((product >> 32) as u32)
    }

    /// One of these values.
    pub(super) fn one_of<T>(&mut self, mut values: impl Iterator<Item = T> + Clone) -> Option<T> {
        let count = values.clone().count();
        values.nth(self.pick(count as u32)? as usize)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_choice_can_pick_every_element_and_nothing_else() {
        let pick = |choice, among| Fraction(choice).pick(among);
        assert_eq!((pick(0, 7), pick(u32::MAX, 7), pick(1 << 31, 7)), (Some(0), Some(6), Some(3)));
        assert_eq!(pick(5, 0), None);
        let mut half_of_the_second = Fraction(0b11 << 30);
        assert_eq!(half_of_the_second.pick(2), Some(1));
        assert_eq!(half_of_the_second.pick(100), Some(50));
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
