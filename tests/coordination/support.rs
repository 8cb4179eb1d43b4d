//! Helpers for all tests in this package: short constructors for checked numbers, and comparisons.

use althing::coordination::laws::Load;
use althing::coordination::regimes::Job;
use althing::coordination::sync_cost::{Shape, SyncCost};
use althing::coordination::{Agents, Count, Exponent, Fraction, NonNegative, Positive};
use althing_test_support::sized;
use proptest::prelude::*;
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

/// A large run has this many cases, and a quick one a tenth of them.
pub(crate) fn config(cases: u32) -> ProptestConfig {
    ProptestConfig { failure_persistence: None, cases: sized(cases / 10, cases), ..ProptestConfig::default() }
}

pub(crate) fn fraction(value: f64) -> Fraction {
    Fraction::new(value).expect("from 0 to 1")
}

pub(crate) fn positive(value: f64) -> Positive {
    Positive::new(value).expect("above 0")
}

pub(crate) fn magnitude(value: f64) -> NonNegative {
    NonNegative::new(value).expect("at least 0")
}

pub(crate) fn agents(value: f64) -> Agents {
    Agents::new(value).expect("at least 1")
}

pub(crate) fn count(value: u32) -> Count {
    Count::new(value).expect("at least 1")
}

pub(crate) fn load(work: f64, span: f64) -> Load {
    Load::new(positive(work), positive(span)).expect("the span is at most the work")
}

pub(crate) fn job(work: f64, span: f64, tasks: u32) -> Job {
    Job::new(load(work, span), count(tasks)).expect("the span is at least the mean task")
}

pub(crate) fn sync(price: f64, shape: Shape) -> SyncCost {
    SyncCost { price: magnitude(price), shape }
}

/// Every shape that has a formula.
pub(crate) fn shapes() -> Vec<Shape> {
    let power = |a| Shape::Power(Exponent::new(a).expect("the exponent is in its domain"));
    vec![
        Shape::Constant,
        Shape::Linear,
        Shape::Tree,
        Shape::KLogK,
        power(0.25),
        power(1.5),
        Shape::AllToAll,
        Shape::Article,
    ]
}

/// Whether two numbers differ by at most this fraction.
pub(crate) fn near(left: f64, right: f64, part: f64) -> bool {
    (left - right).abs() <= part * left.abs().max(right.abs())
}

#[track_caller]
pub(crate) fn assert_near(left: f64, right: f64, part: f64) {
    assert!(near(left, right, part), "{left} is not {right} within {part}");
}

pub(crate) fn random(seed: u64) -> ChaCha8Rng {
    ChaCha8Rng::seed_from_u64(seed)
}
