//! Shorthand for random draws.

use rand::{Rng, RngExt};

pub(crate) trait Draw: Rng {
    /// True with a chance of `chance` in a thousand.
    fn permille(&mut self, chance: u64) -> bool {
        self.random_range(0..1_000) < chance
    }

    /// A random element.
    fn pick<T: Copy>(&mut self, among: &[T]) -> T {
        among[self.random_range(0..among.len())]
    }
}

impl<R: Rng> Draw for R {}
