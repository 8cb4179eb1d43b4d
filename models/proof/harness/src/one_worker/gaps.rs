//! The harness's manager has this in place of `manager::gaps`: see `build.rs`.
//!
//! The real gaps can change only themselves, which `one-worker/methods/queue` checks. They affect the manager in one place, where
//! they decide whether it sends a `Message::Gap`, and which. The copy always sends one, with any numbers. A manager that sends
//! none does the same as one whose message is lost, so that case needs no paths of its own.
#![allow(clippy::unused_self, reason = "the methods mirror the real ones")]

use althing::NodeId;
use althing::contract_net::{Ledger, TaskId};
use althing::relabel::Relabel;

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Relabel)]
pub(crate) struct Gaps {}

impl Gaps {
    pub(crate) fn restored(_: &Ledger, _: TaskId) -> Self {
        Self {}
    }

    pub(crate) fn note_forgotten(&mut self, _: TaskId, _: &Ledger, _: TaskId) {}
    pub(crate) fn note_left(&mut self, _: NodeId) {}
}
