//! Takes the place of `recent.rs` when `.ci/simulate` builds against release 0.3.0.

use althing_host::election::Election;
use althing_host::jobs::Manager;
use althing_host::{Error, Lease, Setup};

use crate::contractor::{Product, Task};
use crate::program::Program;
use crate::voter::Voter;

pub(crate) const IS_AVAILABLE: bool = false;

pub(crate) fn set_generation(_: &mut Setup, _: u32) {}

pub(crate) fn watch(_: &Program, _: &Election) {}

pub(crate) async fn call_at_random(_: &mut Voter<'_>) -> Result<(), Error> {
    Ok(())
}

pub(crate) async fn contract<F>(
    _: &Program,
    _: u32,
    _: impl FnMut(&Task) -> Option<u64>,
    _: impl FnMut(Task, Lease) -> F,
) -> Result<(), Error> {
    unreachable!("no scenario has sessions")
}

pub(crate) async fn submit(manager: &Manager<Task, Product>, task: &Task) -> Result<(), Error> {
    manager.submit(&task.key, task).await
}

pub(crate) async fn state(_: &Program, _: &Manager<Task, Product>, _: &str) -> Result<Option<Option<bool>>, Error> {
    unreachable!("no client asks for a state")
}
