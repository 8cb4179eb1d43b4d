//! Models for the unit tests of the command line.
//!
//! Unit tests are optimised like the kit, and a cluster would make them compile most of it again. So these models have none,
//! and the tests that explore are in `tests/check`.

use crate::base::bounds::{BoundsError, Key, NamedBounds};
use crate::space::Space;
use crate::tools::model::{Missing, Model};

/// No bounds, and no broken rule.
#[derive(Clone, Copy, Default)]
pub(super) struct Unused;

impl NamedBounds for Unused {
    fn keys() -> &'static [Key] {
        &[]
    }

    fn numbers(&self) -> Vec<u64> {
        Vec::new()
    }

    fn set(&mut self, _: &str, _: u64) {}
}

impl Missing for Unused {
    const NOTHING: Self = Self;
}

pub(super) fn empty_model() -> Model {
    Model::new("one", "", unexplorable::<Unused>).profiles(&[("default", Unused)], &[])
}

pub(super) fn unexplorable<B>(_: &B) -> Result<Space, BoundsError> {
    Err(BoundsError::Contradiction("this model has no cluster"))
}
