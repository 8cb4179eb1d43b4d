//! Random numbers that are the same in every run, and means with their standard errors.

use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

pub(crate) struct Random(pub(crate) ChaCha8Rng);

impl Random {
    pub(crate) fn new(seed: u64) -> Self {
        Self(ChaCha8Rng::seed_from_u64(seed))
    }

    /// A whole number from 0 to `limit - 1`.
    pub(crate) fn below(&mut self, limit: u64) -> u64 {
        self.0.random_range(0..limit)
    }

    /// A number from 0 up to, but not including, 1.
    pub(crate) fn unit(&mut self) -> f64 {
        self.0.random()
    }

    /// A normal number with mean 0 and variance 1, by Marsaglia's polar method. The library uses another
    /// method, so the two are independent.
    pub(crate) fn normal(&mut self) -> f64 {
        loop {
            let (x, y) = (2.0 * self.unit() - 1.0, 2.0 * self.unit() - 1.0);
            let square = x * x + y * y;
            if square > 0.0 && square < 1.0 {
                return x * (-2.0 * square.ln() / square).sqrt();
            }
        }
    }
}

/// A mean and its standard error.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Mean {
    pub(crate) value: f64,
    pub(crate) error: f64,
}

impl Mean {
    pub(crate) fn of(values: impl IntoIterator<Item = f64>) -> Self {
        let (mut count, mut sum, mut squares) = (0.0, 0.0, 0.0);
        for value in values {
            count += 1.0;
            sum += value;
            squares += value * value;
        }
        let value = sum / count;
        let variance = (squares / count - value * value).max(0.0);
        Self { value, error: (variance / count).sqrt() }
    }

    /// Whether the mean is within four standard errors of `expected`.
    pub(crate) fn is(self, expected: f64) -> bool {
        (self.value - expected).abs() <= 4.0 * self.error
    }

    /// Whether the mean is more than four standard errors above `limit`.
    pub(crate) fn is_above(self, limit: f64) -> bool {
        self.value > limit + 4.0 * self.error
    }
}
