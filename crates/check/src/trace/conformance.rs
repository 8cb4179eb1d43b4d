//! The results of replaying a trace.

use althing::node::NodeId;

use crate::trace::TraceError;

/// How a trace differs from what the machines do.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum Nonconformance {
    /// A step is not possible.
    #[error("step {step}: this cannot happen to {node} here: {what}")]
    Impossible {
        /// The number of the step.
        step: u64,
        /// The node.
        node: NodeId,
        /// What happened, according to the trace.
        what: String,
    },
    /// The machine does something else in a step.
    #[error("step {step}: {node} performs {performed}, but the trace says {recorded}")]
    Effects {
        /// The number of the step.
        step: u64,
        /// The node.
        node: NodeId,
        /// What the machine performs.
        performed: String,
        /// What the trace says.
        recorded: String,
    },
    /// The steps of the cycle do not lead back to the state where they began.
    #[error(
        "the cycle does not close: the state after step {last} is not the same as after step {start}; different: {differing}"
    )]
    DoesNotClose {
        /// How many steps come before the cycle.
        start: usize,
        /// How many steps there are, with the cycle.
        last: usize,
        /// How the two states differ.
        differing: String,
    },
}

/// The result of replaying a trace.
#[derive(Clone, Debug)]
pub struct Replay {
    /// How many steps were replayed.
    pub steps: u64,
    /// The first step that violates invariants, and the names of these.
    pub violation: Option<(u64, Vec<&'static str>)>,
    /// If the trace has a cycle, the number of steps before it. The cycle was checked.
    pub cycle: Option<usize>,
    /// Whether the header names a liveness goal that the run misses, by repeating its cycle for ever or
    /// because nothing can happen after the last step.
    pub misses_goal: bool,
}

/// Why a trace could not be replayed.
#[derive(Debug, thiserror::Error)]
pub enum ReplayError {
    /// The trace could not be read.
    #[error(transparent)]
    Trace(#[from] TraceError),
    /// The machines do something else.
    #[error(transparent)]
    Nonconformance(#[from] Nonconformance),
}
