//! Takes the place of `recent.rs` when `.ci/simulate` builds against release 0.3.0.

use althing_host::election::Election;
use althing_host::{Error, Setup};

use crate::program::Program;
use crate::voter::Voter;

pub(crate) const IS_AVAILABLE: bool = false;

pub(crate) fn set_generation(_: &mut Setup, _: u32) {}

pub(crate) fn watch(_: &Program, _: &Election) {}

pub(crate) async fn call_at_random(_: &mut Voter<'_>) -> Result<(), Error> {
    Ok(())
}
