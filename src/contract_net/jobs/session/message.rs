//! The messages and timers of a session.

use alloc::vec::Vec;
use core::cmp::Ordering;
use core::num::NonZeroU32;
use core::time::Duration;

use crate::clock::Timing;
use crate::contract_net::jobs::{Rules, Text};
use crate::contract_net::{Money, TaskId};
use crate::node::NodeId;

/// A message of a session. `number` counts the contractor's requests, and the manager never gives out a `link` twice.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
#[expect(missing_docs, reason = "the same few fields occur in all variants")]
pub enum Message {
    /// From the contractor: asks for a new link.
    Join { number: u64, capacity: NonZeroU32 },
    /// The answer, with the session's timing and the contractor's awards that are in force.
    Welcome { number: u64, link: u64, timing: Timing, attempts: Vec<TaskId> },
    /// From the contractor: asks for a lease.
    Renew { number: u64, link: u64 },
    /// The answer. The lease covers all awards except the `revoked` ones.
    Grant { number: u64, link: u64, revoked: Vec<TaskId> },
    /// From the manager: this link has ended.
    Reset { link: u64 },
    /// From the manager, after `position` other batches. An empty batch is not counted, and only reveals losses.
    Orders { link: u64, position: u64, orders: Vec<Order> },
    /// The same from the contractor.
    Replies { link: u64, position: u64, replies: Vec<Reply> },
}

/// What a manager tells a contractor in a batch. The number of an offer is valid on its link.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub enum Order {
    /// Asks for a bid for this task.
    Offer(u64, Text),
    /// Asks for a new bid, because the contractor's load has changed.
    AskAgain(u64),
    /// This offer is over. It must still be answered.
    Withdraw(u64),
    /// The contractor has won this offer, as this attempt.
    Award(u64, TaskId),
    /// The manager is done with the report about this attempt.
    Ack(TaskId),
    /// The answer to [`Reply::Leave`]: no award follows.
    Dismiss,
}

/// What a contractor tells its manager in a batch.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub enum Reply {
    /// It has a lease, and can work on this many jobs at once. It queues as many more awards as the second number says.
    Capacity(u32, u32),
    /// It bids this cost for an offer, or passes. Without a question, this says why it gives that award back.
    Bid(u64, Option<Money>),
    /// An attempt has ended.
    Report(TaskId, Report),
    /// It wants no more awards.
    Leave,
}

/// How an attempt has ended. With `is_stopping`, threads of the work may run for a quarter of a lease more.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
#[expect(missing_docs, reason = "the same few fields occur in all variants")]
pub enum Report {
    /// The work has returned this result under its lease.
    Done { result: Text, is_stopping: bool },
    /// The work has no result, and may still be stopping.
    Failed,
    /// The contractor gives the job back, which is no setback for the job.
    Returned { is_stopping: bool },
    /// Like `Failed`, but the work asks for another attempt after this delay.
    Retry { delay: Duration },
}

/// A timer of a session.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub enum Timer {
    /// The contractor asks for a lease.
    Renew,
    /// The contractor's lease from this request ends.
    Lease(u64),
    /// The manager knows that this contractor's lease from this request has ended, and that its work has stopped.
    Expiry(NodeId, u64),
    /// The manager stops waiting for this contractor's bids.
    Bids(NodeId),
    /// The contractor's queue has not moved, so it gives back the awards beyond its capacity.
    Queue,
}

impl Timer {
    pub(in crate::contract_net::jobs) fn duration(self, timing: Timing) -> Duration {
        match self {
            Self::Renew => timing.lease() / 4,
            Self::Lease(_) => timing.lease(),
            Self::Expiry(..) => timing.wait(),
            Self::Bids(_) => timing.lease() / 10,
            Self::Queue => Duration::from_millis(20),
        }
    }
}

/// Counts the batches of a link in both directions.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub(in crate::contract_net::jobs) struct Sequence {
    sent: u64,
    received: u64,
}

impl Sequence {
    /// The position of a batch that is about to be sent.
    pub(in crate::contract_net::jobs) fn send<T>(&mut self, batch: &[T]) -> u64 {
        let position = self.sent;
        self.sent += u64::from(!batch.is_empty());
        position
    }

    /// What is new in a batch, or `None` if an earlier one is missing.
    pub(in crate::contract_net::jobs) fn receive<T>(
        &mut self,
        rules: impl Rules,
        position: u64,
        batch: Vec<T>,
    ) -> Option<Vec<T>> {
        match rules.batch_order(position, self.received) {
            Ordering::Less => Some(Vec::new()),
            Ordering::Equal => {
                self.received = position + u64::from(!batch.is_empty());
                Some(batch)
            }
            Ordering::Greater => None,
        }
    }
}
