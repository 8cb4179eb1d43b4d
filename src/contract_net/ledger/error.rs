//! Why a ledger refuses a command.

use crate::capabilities::Capabilities;
use crate::contract_net::ids::{AgentId, Epoch, Money, Round, TaskId, Tenure};
use crate::contract_net::phase::Phase;

/// The check that a command failed, with the values that it compared. The ledger has not changed.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, thiserror::Error)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
pub enum CommandError {
    /// A task with this number already exists, or perhaps did and was forgotten.
    #[error("task {0} already exists, or its number is not above that of every forgotten task")]
    TaskExists(TaskId),
    /// No task has this number.
    #[error("task {0} does not exist")]
    UnknownTask(TaskId),
    /// The task depends on one that does not exist.
    #[error("task {task} depends on task {after}, which does not exist or is forgotten")]
    UnknownDependency {
        /// The task.
        task: TaskId,
        /// The missing dependency.
        after: TaskId,
    },
    /// The task depends on itself.
    #[error("task {0} depends on itself")]
    Cycle(TaskId),
    /// The task depends on one that ended without a result.
    #[error("task {task} depends on task {after}, which ended without a result")]
    DependencyFailed {
        /// The task.
        task: TaskId,
        /// The dependency.
        after: TaskId,
    },
    /// The agent has already joined.
    #[error("agent {0} has already joined")]
    AgentExists(AgentId),
    /// The agent has never joined, or has left.
    #[error("agent {0} is not a member")]
    NotAMember(AgentId),
    /// The command does not apply to the task's current phase.
    #[error("task {task} is {phase}, so this is not possible")]
    WrongPhase {
        /// The task.
        task: TaskId,
        /// Its current phase.
        phase: Phase,
    },
    /// The command names a round other than the current one.
    #[error("task {task} is in round {current}, not in round {said}")]
    WrongRound {
        /// The task.
        task: TaskId,
        /// The round in the command.
        said: Round,
        /// The current round.
        current: Round,
    },
    /// The epoch of the award is not above the latest one.
    #[error("epoch {said} of task {task} is not above its latest epoch, {latest}")]
    WrongEpoch {
        /// The task.
        task: TaskId,
        /// The epoch in the command.
        said: Epoch,
        /// The latest epoch of the task.
        latest: Epoch,
    },
    /// The command names an award other than the current one.
    #[error("task {task} is awarded to agent {} in epoch {}, not to agent {} in epoch {}", .current.agent, .current.epoch, .said.agent, .said.epoch)]
    WrongTenure {
        /// The task.
        task: TaskId,
        /// The award in the command.
        said: Tenure,
        /// The current award.
        current: Tenure,
    },
    /// The agent lacks capabilities that the task needs.
    #[error("task {task} needs the capabilities {needs:?}, but agent {agent} has {has:?}")]
    NotCapable {
        /// The task.
        task: TaskId,
        /// The agent.
        agent: AgentId,
        /// The agent's capabilities.
        has: Capabilities,
        /// The capabilities that the task needs.
        needs: Capabilities,
    },
    /// The agent already has as many tasks as it can work on.
    #[error("agent {agent} cannot take another task: it has {load}, and its capacity is {capacity}")]
    NoRoom {
        /// The agent.
        agent: AgentId,
        /// The number of its awards that are in force.
        load: u32,
        /// The number of tasks that it can work on at the same time.
        capacity: u32,
    },
    /// Another task that touches the same thing is awarded.
    #[error("task {task} has to wait: task {by} is in progress and touches the same thing")]
    Touched {
        /// The task.
        task: TaskId,
        /// The other task.
        by: TaskId,
    },
    /// The task has not ended, or others depend on it, so it cannot be forgotten.
    #[error("task {0} cannot be forgotten, because it has not ended or another task depends on it")]
    StillNeeded(TaskId),
    /// The price is above the reserve.
    #[error("the price of task {task} is {price}, which is above its reserve of {reserve}")]
    AboveReserve {
        /// The task.
        task: TaskId,
        /// The price.
        price: Money,
        /// The reserve.
        reserve: Money,
    },
    /// The task cannot be given up for lack of an affordable bid, because there is one.
    #[error("task {task} cannot be given up: its lowest bid of {cost} is within the reserve of {reserve}")]
    WithinReserve {
        /// The task.
        task: TaskId,
        /// The lowest bid.
        cost: Money,
        /// The reserve.
        reserve: Money,
    },
    /// The task cannot be announced again, because this was its last round.
    #[error("task {task} cannot be announced again: round {round} was its last")]
    LastRound {
        /// The task.
        task: TaskId,
        /// The round.
        round: Round,
    },
    /// The task cannot be given up, because it has rounds left.
    #[error("task {task} cannot be given up in round {round}: its last round is {last}")]
    NotLastRound {
        /// The task.
        task: TaskId,
        /// The round.
        round: Round,
        /// Its last round.
        last: Round,
    },
    /// The ledger has no account of this agent.
    #[error("agent {0} has never joined, or is forgotten")]
    UnknownAgent(AgentId),
    /// The agent is a member, or the latest award of a task in the ledger is its own.
    #[error(
        "agent {0} cannot be forgotten, because it has not left or a task that it won last is not forgotten"
    )]
    AgentStillNeeded(AgentId),
    /// The task is detached already, or has never had a dependency.
    #[error("task {0} cannot be detached, because it has no dependencies")]
    NoDependencies(TaskId),
}
