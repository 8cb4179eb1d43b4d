use althing::hosted::Hosted;
use serde::{Deserialize, Serialize};

use super::operations::{Operation, Outcome};
use crate::network::Directory;

/// What nodes send each other: the messages of their machines, and the requests of their callers.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(crate) enum Packet<T, Q, A> {
    Message(T),
    /// Somebody asks the sender, but the receiver is the leader. The sender has given the request this number.
    Ask(u64, Q),
    /// The answer to the request with this number.
    Answer(u64, A),
    /// Nothing has happened, because the sender is not the leader. It returns the request.
    Refused(u64, Q),
    /// Nobody knows whether the request has happened.
    Lost(u64),
    /// An operator asks the receiver, and the sender has given the question this number.
    Operate(u64, Operation),
    /// The answer to the question with this number.
    Outcome(u64, Outcome),
    /// What the sender knows about other nodes.
    Directory(Directory),
}

pub(crate) type PacketOf<M> =
    Packet<<M as althing::Machine>::Message, <M as Hosted>::Request, <M as Hosted>::Answer>;
