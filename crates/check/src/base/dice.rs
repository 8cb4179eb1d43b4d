//! Fast random numbers for the decisions of a run. Seeds and saved inputs of fuzzers depend on them.

/// Random bits that depend on both numbers. This is the mixing function of SplitMix64.
#[inline]
pub(crate) fn mix(seed: u64, topic: u64) -> u64 {
    let mut bits = (seed ^ topic.wrapping_mul(0xd6e8_feb8_6659_fd93)).wrapping_add(0x9e37_79b9_7f4a_7c15);
    bits = (bits ^ bits >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    bits = (bits ^ bits >> 27).wrapping_mul(0x94d0_49bb_1331_11eb);
    bits ^ bits >> 31
}

/// A fraction from 0 to 1 with endless digits. One decision after another is read from it.
pub(crate) struct Dice {
    fraction: u64,
    /// The source of further digits.
    seed: u64,
}

impl Dice {
    /// The fraction begins with these bits, so numbers that are close to each other often decide alike.
    pub(crate) fn beginning_with(bits: u32) -> Self {
        let seed = mix(bits.into(), 0);
        Self { fraction: u64::from(bits) << 32 | seed >> 32, seed }
    }

    /// Seeds that differ in any bit decide independently.
    pub(crate) fn new(seed: u64) -> Self {
        Self { fraction: mix(seed, 1), seed: mix(seed, 2) }
    }

    /// One of `0..among`, or 0 if that is empty.
    #[inline]
    pub(crate) fn pick(&mut self, among: usize) -> usize {
        // A factor of 0 would erase the fraction, and the next decisions would all be 0.
        let among = among.max(1);
        self.seed = self.seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        let digits = (u128::from(self.seed) * among as u128) >> 64;
        let product = u128::from(self.fraction) * among as u128 + digits;
        self.fraction = product as u64;
        (product >> 64) as usize
    }

    pub(crate) fn one_in(&mut self, times: usize) -> bool {
        self.pick(times) == 0
    }

    /// Name a value several times to draw it more often.
    pub(crate) fn one_of<T: Copy, const N: usize>(&mut self, values: [T; N]) -> T {
        values[self.pick(N)]
    }

    /// `None` if there are no values.
    pub(crate) fn any_of<T: Copy>(&mut self, values: &[T]) -> Option<T> {
        values.get(self.pick(values.len())).copied()
    }

    pub(crate) fn bits(&mut self) -> u64 {
        mix(self.pick(1 << 30) as u64, 3)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_decisions_follow_the_given_bits() {
        let pick = |bits, among| Dice::beginning_with(bits).pick(among);
        assert_eq!([pick(0, 7), pick(u32::MAX, 7), pick(1 << 31, 7), pick(5, 0)], [0, 6, 3, 0]);
    }

    #[test]
    fn a_draw_among_nothing_leaves_the_next_decision_random() {
        let mut dice = Dice::new(0);
        let heads = (0..1000).filter(|_| dice.any_of::<u8>(&[]).is_none() && dice.one_in(2)).count();
        assert!((440..560).contains(&heads), "{heads}");
    }

    #[test]
    fn the_digits_never_run_out() {
        let mut dice = Dice::beginning_with(0);
        let heads = (0..2000).map(|_| dice.one_in(2)).skip(1000).filter(|it| *it).count();
        assert!((440..560).contains(&heads), "{heads}");
    }
}
