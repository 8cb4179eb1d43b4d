//! Models for the unit tests of the command line.
//!
//! Unit tests are optimised like the kit, and a cluster would make them compile most of it again. So these models have none,
//! and the tests that explore are in `tests/check`.

use crate::base::bounds::BoundsError;
use crate::space::Space;
use crate::tools::model::Model;
use crate::tools::model::plain::NoBounds;

pub(super) fn empty_model() -> Model {
    Model::new("one", "", unexplorable::<NoBounds>).profiles(&[("default", NoBounds)], &[])
}

pub(super) fn unexplorable<B>(_: &B) -> Result<Space, BoundsError> {
    Err(BoundsError::Contradiction("this model has no cluster"))
}
