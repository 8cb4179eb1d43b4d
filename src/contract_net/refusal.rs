//! Why a participant refuses a message or an input.
//!
//! Some outdated messages are normal and harmless. They are ignored or simply answered, and not refused: late
//! reports and claims, rejections of another round, and repeated grants. A late bid, refusal or decline is refused.

use crate::contract_net::ids::{AgentId, Claim, Epoch, Round, TaskId};
use crate::contract_net::ledger::CommandError;
use crate::contract_net::window::ClearError;
use crate::node::NodeId;

/// Why a participant refused a message or an input. Its state has not changed.
///
/// The manager also reports an award that it could not make. The rest of that round or window then goes on.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, thiserror::Error)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
pub enum Refusal {
    /// The ledger refused the command.
    #[error(transparent)]
    Ledger(#[from] CommandError),
    /// The sender is neither the contractor's manager nor one of the manager's agents.
    /// A stranger's bid or refusal instead gets [`NotInvited`](Self::NotInvited), or an error about its task or round.
    #[error("{0} sent a message, but does not work with this participant")]
    Stranger(NodeId),
    /// Only a manager, or only a contractor, receives this kind of message.
    #[error("{0} sent a message that is meant for the other role (manager or contractor)")]
    Misdirected(NodeId),
    /// A manager cannot be its own contractor.
    #[error("{0} is the manager, so it cannot be a contractor")]
    ManagerItself(NodeId),
    /// The answer belongs to another round.
    #[error("task {task} is in round {current}, not in round {said}")]
    Round {
        /// The task.
        task: TaskId,
        /// The round in the message.
        said: Round,
        /// The current round of the task, or the latest one that the contractor knows.
        current: Round,
    },
    /// The agent was not asked to bid.
    #[error("{agent} was not asked to bid for task {task}")]
    NotInvited {
        /// The task.
        task: TaskId,
        /// The agent that answered.
        agent: NodeId,
    },
    /// The epochs of the task are used up.
    #[error("task {0} cannot be awarded again: its epochs are used up")]
    NoEpochs(TaskId),
    /// The claim numbers of the award are used up.
    #[error("task {0} cannot be claimed again: its claim numbers are used up")]
    NoClaims(TaskId),
    /// The contractor was not asked to bid in this round, or has already answered.
    #[error("no bid is expected for task {task} in round {round}")]
    NotAsked {
        /// The task.
        task: TaskId,
        /// The round.
        round: Round,
    },
    /// The message is about an award other than the latest one that the contractor knows.
    #[error("the latest known epoch of task {task} is {fence}, not {said}")]
    Epoch {
        /// The task.
        task: TaskId,
        /// The epoch in the message.
        said: Epoch,
        /// The latest epoch that the contractor took or declined; 0 if there is none.
        fence: Epoch,
    },
    /// The contractor is not working on the task under this award.
    #[error("the contractor is not working on task {task} in epoch {epoch}")]
    NotAtWork {
        /// The task.
        task: TaskId,
        /// The epoch.
        epoch: Epoch,
    },
    /// The manager acknowledged a result that the contractor never reported.
    #[error("the manager accepted a result of task {task} in epoch {epoch}, but none was reported")]
    NotDone {
        /// The task.
        task: TaskId,
        /// The epoch.
        epoch: Epoch,
    },
    /// The mechanism chose a bid that does not exist, or a price below the bid or above the reserve.
    #[error("task {task} was not awarded: agent {agent} made no such bid, or the price does not fit it")]
    Mechanism {
        /// The task.
        task: TaskId,
        /// The agent that the mechanism chose.
        agent: AgentId,
    },
    /// The tasks cannot be awarded together. Each of them can still be awarded on its own.
    #[error(transparent)]
    Window(#[from] ClearError),
    /// The lease of the claim has expired.
    #[error("claim {}.{} of task {task} has no running lease", .claim.start, .claim.number)]
    LeaseExpired {
        /// The task.
        task: TaskId,
        /// The claim.
        claim: Claim,
    },
    /// A manager received a request for a contractor, or the other way round.
    #[error("the request is meant for the other role (manager or contractor)")]
    WrongRole,
    /// The contractor has dropped its promise for this task, because its manager will never award the task again.
    #[error("task {task} is forgotten: the next task that this contractor can take is number {floor}")]
    Forgotten {
        /// The task in the message.
        task: TaskId,
        /// The [floor of the task](crate::contract_net::Promises::floor_of).
        floor: TaskId,
    },
}
