//! A queue that gives arbitrary answers. The harness's manager has it in place of `manager::queue`: see `build.rs`.
//!
//! The real queue can change only itself, so it affects the manager only through the values that it returns. Here, each of
//! those is a new input, so the answers need not even be consistent.
//!
//! A step may end with any number of proposals. The harness proves the step with none, and one proposal from any state. Both
//! keep the invariant, so the rest follows by induction. `one-worker/methods/queue` checks that the queue has no other way to
//! change the manager, and that proposals come only at the end of a step.
#![allow(clippy::unused_self, reason = "the methods mirror those of the real queue")]

use althing::NodeId;
use althing::contract_net::ledger::{Event, Task};
use althing::contract_net::manager::Auction;
use althing::contract_net::manager::cancelled::Kept;
use althing::contract_net::manager::unawarded::Outlook;
use althing::contract_net::{AwardRule, Ledger, Round, TaskId};
use althing::relabel::{Relabel, Renaming};

use super::winners::AnyWinners;
use crate::any::{ANSWER, Any, any_of};

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) struct Queue {
    pub(crate) any: Any,
    pub(super) proposal: Option<Proposal>,
}

#[derive(Clone, Copy)]
#[allow(dead_code, reason = "only the real queue reads it")]
pub(crate) struct View<'a, R> {
    pub(crate) manager: NodeId,
    pub(crate) ledger: &'a Ledger,
    pub(crate) kept: &'a Kept,
    pub(crate) windows: bool,
    pub(crate) rules: R,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) enum Proposal {
    Ask { task: TaskId, nodes: Vec<NodeId> },
    Pause(NodeId),
    Recall { node: NodeId, task: Option<TaskId>, doublings: u8 },
}

/// What the manager asks the queue.
impl Queue {
    /// A restart has no other way to the inputs than its award rule.
    pub(crate) fn of(rule: &impl AwardRule) -> Self {
        Self { any: AnyWinners::of(rule).any, proposal: None }
    }

    pub(crate) fn propose<R>(&mut self, _: View<'_, R>) -> Option<Proposal> {
        self.proposal.take()
    }

    pub(crate) fn may_start<R>(&self, _: TaskId, _: &Task, _: View<'_, R>) -> bool {
        self.any.flag(ANSWER)
    }

    pub(crate) fn may_win<R>(&self, _: TaskId, _: NodeId, _: View<'_, R>) -> bool {
        self.any.flag(ANSWER)
    }

    pub(crate) fn has_heard_enough(&self, _: &Auction) -> bool {
        self.any.flag(ANSWER)
    }

    pub(crate) fn outlook<R>(&self, _: TaskId, _: &Auction, _: View<'_, R>) -> Outlook {
        any_of!(self.any.byte(ANSWER), [(Outlook::Awaited), (Outlook::Absent), (Outlook::Unwanted)])
    }

    pub(crate) fn failures(&self, _: TaskId) -> u32 {
        self.any.small_number(ANSWER)
    }

    pub(crate) fn note_late_answer(&mut self, _: NodeId, _: TaskId, _: Round) -> bool {
        self.any.flag(ANSWER)
    }

    pub(crate) fn expects_answer(&self, _: NodeId, _: TaskId, _: Round) -> bool {
        self.any.flag(ANSWER)
    }

    pub(crate) fn missed_deadlines(&self, _: TaskId) -> u8 {
        self.any.byte(ANSWER)
    }

    pub(crate) fn is_silent(&self, _: NodeId) -> bool {
        self.any.flag(ANSWER)
    }

    pub(crate) fn is_paused(&self, _: NodeId) -> bool {
        self.any.flag(ANSWER)
    }

    pub(crate) fn recall_timer(&self, _: NodeId) -> Option<u8> {
        self.any.flag(ANSWER).then_some(self.any.byte(ANSWER))
    }
}

/// What the manager tells the queue.
impl Queue {
    pub(crate) fn enter<R>(&mut self, _: TaskId, _: bool, _: View<'_, R>) {}
    pub(crate) fn move_to_front(&mut self, _: TaskId) {}
    pub(crate) fn observe<R>(&mut self, _: Event, _: View<'_, R>) {}
    pub(crate) fn note_bid(&mut self, _: NodeId) {}
    pub(crate) fn note_pass(&mut self, _: TaskId, _: NodeId) {}
    pub(crate) fn forget_pass(&mut self, _: TaskId, _: NodeId) {}
    pub(crate) fn note_busy(&mut self, _: NodeId) {}
    pub(crate) fn note_missed_deadline(&mut self, _: TaskId) {}
    pub(crate) fn note_silence(&mut self, _: NodeId) {}
    pub(crate) fn note_unwanted<R>(&mut self, _: TaskId, _: View<'_, R>) {}
    pub(crate) fn resume(&mut self, _: NodeId) {}
    pub(crate) fn recall_is_due(&mut self, _: NodeId, _: u8) {}
    pub(crate) fn end_backoff(&mut self, _: TaskId) {}
    pub(crate) fn put_back(&mut self, _: TaskId, _: &[NodeId], _: &[NodeId]) {}
    pub(crate) fn free_things<R>(&mut self, _: TaskId, _: View<'_, R>) {}
}

impl Relabel for Queue {
    fn relabel(&self, _: &Renaming) -> Self {
        unreachable!("the harness renames no nodes")
    }
}
