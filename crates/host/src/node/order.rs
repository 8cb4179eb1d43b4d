use std::time::Duration;

use althing::NodeId;
use althing::hosted::Hosted;

use super::operations::{Operation, Operator};
use super::post::Reply;

/// What the application wants.
pub(super) enum Order<M: Hosted> {
    Ask(M::Request, Reply<M>),
    Input(M::Input),
    Inspect(Box<dyn FnOnce(&M) + Send>),
    /// Ask this node for an operator.
    Operate(NodeId, Operation, Operator),
    LimitBatches(fn(&M::Request) -> Duration),
    Stop,
}
