//! The messages between a manager and its contractors (Smith 1980; FIPA SC00029).
//!
//! Each message names its task and its round or epoch. The receiver compares these with its own, so it
//! recognises messages that are late or repeated.
//!
//! | here | Smith 1980 | FIPA SC00029 |
//! |---|---|---|
//! | [`Message::Announce`] | task announcement | cfp |
//! | [`Message::Bid`] | bid | propose |
//! | [`Message::Refuse`] | | refuse |
//! | [`Message::Award`] | announced award | accept-proposal |
//! | [`Message::Reject`] | | reject-proposal |
//! | [`Message::Claim`], [`Message::Go`] | acceptance, interim report | |
//! | [`Message::Decline`] | refusal | failure |
//! | [`Message::Report`] | final report | inform, failure |
//! | [`Message::ReportAck`] | | |
//! | [`Message::Cancel`] | termination | cancel |
//! | [`Message::Floor`], [`Message::Gap`] | | |
//!
//! Messages carry no times. The manager's timer `Bids` limits the time for bids, and the contractor's timer
//! `Bid` limits how long its bid is valid. A [claim](Claim) carries a number instead of the time when it was
//! sent: see [`lease`](crate::contract_net::lease). A contractor that holds an award but cannot do the task
//! reports a failure, and repeats that until it is acknowledged.

use crate::auction::Scale;
use crate::capabilities::Capabilities;
use crate::contract_net::ids::{BidId, Claim, Digest, Epoch, Money, Round, TaskId};
use crate::relabel::Relabel;

/// A message between a manager and a contractor.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Relabel)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[cfg_attr(feature = "arbitrary", derive(arbitrary::Arbitrary))]
pub enum Message {
    /// From the manager: asks for bids.
    Announce {
        /// The task.
        task: TaskId,
        /// The round.
        round: Round,
        /// The terms on which the task is offered.
        offer: Offer,
    },
    /// From a contractor: bids for the task.
    Bid {
        /// The task.
        task: TaskId,
        /// The round of the announcement.
        round: Round,
        /// The bid.
        bid: Bid,
    },
    /// From a contractor: does not bid.
    Refuse {
        /// The task.
        task: TaskId,
        /// The round of the announcement.
        round: Round,
        /// Whether that is only because the contractor has no room. If so, the reserve is not raised.
        busy: bool,
    },
    /// From the manager: awards the task to the contractor.
    Award {
        /// The task.
        task: TaskId,
        /// The epoch of the award.
        epoch: Epoch,
        /// The round of the bid.
        round: Round,
        /// The winning bid.
        bid: BidId,
        /// The price for the result.
        price: Money,
    },
    /// From the manager: rejects the bid.
    Reject {
        /// The task.
        task: TaskId,
        /// The round of the bid.
        round: Round,
    },
    /// From a contractor: asks for a lease, so that it can start or go on.
    Claim {
        /// The task.
        task: TaskId,
        /// The epoch of the award.
        epoch: Epoch,
        /// The number of the claim.
        claim: Claim,
    },
    /// From the manager: grants a claim. The contractor may work until the lease of that claim expires.
    Go {
        /// The task.
        task: TaskId,
        /// The epoch of the award.
        epoch: Epoch,
        /// The claim that is granted.
        claim: Claim,
    },
    /// From a contractor: declines the award.
    Decline {
        /// The task.
        task: TaskId,
        /// The epoch of the award.
        epoch: Epoch,
    },
    /// From a contractor: reports the outcome. Repeated until it is acknowledged.
    Report {
        /// The task.
        task: TaskId,
        /// The epoch of the award.
        epoch: Epoch,
        /// The outcome.
        outcome: Outcome,
    },
    /// From the manager: acknowledges a report, or answers a claim or report whose award is over.
    ReportAck {
        /// The task.
        task: TaskId,
        /// The epoch in the contractor's message.
        epoch: Epoch,
        /// Whether the result was accepted.
        ack: Ack,
    },
    /// From the manager: the task was cancelled.
    Cancel {
        /// The task.
        task: TaskId,
        /// The epoch of the award.
        epoch: Epoch,
    },
    /// From the manager: no task with a lower number will be awarded again, so the contractor can drop its promises for them.
    Floor {
        /// The lowest task that may still be awarded.
        task: TaskId,
    },
    /// From the manager: no task from `start` up to, but not including, `end` will be awarded again, so the contractor can drop its
    /// promises for them. The manager sends this while an older task that has not ended holds the floor down.
    Gap {
        /// The lowest number of the gap.
        start: TaskId,
        /// The first number after the gap.
        end: TaskId,
    },
}

/// The terms on which a task is offered to agents.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Relabel)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "arbitrary", derive(arbitrary::Arbitrary))]
pub struct Offer {
    /// The capabilities that an agent needs.
    pub needs: Capabilities,
    /// The highest price that the manager pays in this round.
    pub reserve: Money,
    /// How the price depends on the bids.
    pub pricing: Pricing,
    /// Whether it is safe to begin the task twice.
    pub idempotent: bool,
}

/// How the price depends on the bids.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Relabel)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[cfg_attr(feature = "arbitrary", derive(arbitrary::Arbitrary))]
pub enum Pricing {
    /// The winner is paid its own bid.
    AsBid,
    /// The winner is paid the second lowest bid, or the reserve if that is lower.
    SecondPrice,
    /// The winner is paid the cost at which its score on this scale would equal the second best, or the
    /// reserve if that is lower.
    SecondScore(Scale),
}

/// A bid.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Relabel)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "arbitrary", derive(arbitrary::Arbitrary))]
pub struct Bid {
    /// Identifies the bid. If an agent bids twice in one round, the manager counts the higher number. But a
    /// [`Contractor`](crate::contract_net::Contractor) refuses to replace a bid that is still valid.
    pub id: BidId,
    /// The price that the agent asks for.
    pub cost: Money,
    /// How well the task suits the agent; higher is better.
    pub capability_match: u32,
    /// How long the work will take, in the hosts' unit; lower is better.
    pub time_estimate: u64,
}

/// The outcome of an award.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Relabel)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[cfg_attr(feature = "arbitrary", derive(arbitrary::Arbitrary))]
pub enum Outcome {
    /// The task is done, with this result.
    Done(Digest),
    /// The task is not done, and the contractor has stopped working on it.
    Failed,
}

/// The manager's answer to a report or a claim.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Relabel)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[cfg_attr(feature = "arbitrary", derive(arbitrary::Arbitrary))]
pub enum Ack {
    /// The result was accepted and is paid for.
    Accepted,
    /// The award is over: the contractor should stop, and is not paid.
    Stale,
    /// The award is over, but the manager has no record of the task any more. So it cannot tell whether the result was accepted and
    /// paid for. The manager's [`Agent::earned`](crate::contract_net::ledger::Agent::earned) includes the price if it was.
    Forgotten,
}

impl Message {
    /// The task that the message is about. For a gap, that is its start.
    pub const fn task(&self) -> TaskId {
        match self {
            Self::Announce { task, .. }
            | Self::Bid { task, .. }
            | Self::Refuse { task, .. }
            | Self::Award { task, .. }
            | Self::Reject { task, .. }
            | Self::Claim { task, .. }
            | Self::Go { task, .. }
            | Self::Decline { task, .. }
            | Self::Report { task, .. }
            | Self::ReportAck { task, .. }
            | Self::Cancel { task, .. }
            | Self::Floor { task }
            | Self::Gap { start: task, .. } => *task,
        }
    }
}
