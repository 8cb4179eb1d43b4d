//! Dead messages: those that can no longer change anything, so that the checker may forget them.

use althing::node::NodeId;
use althing::raft::election::Role;
use althing::raft::{Command, Message, Raft, Rules};

/// Whether the message can no longer change anything at its receiver.
pub fn is_dead<T: Command, R: Rules>(message: &Message<T>, from: NodeId, receiver: &Raft<T, R>) -> bool {
    let (term, current) = (message.term(), receiver.term());
    match message {
        Message::Election(message) => crate::election::is_dead(message, from, receiver.election()),
        // Even a stale request is answered, and the answer tells its sender the receiver's term.
        Message::Append { .. } | Message::Snapshot { .. } | Message::Propose { .. } => false,
        Message::TimeoutNow { .. } => term < current,
        // Compacted entries are known to be committed, even after a crash.
        Message::Committed { last, .. } => {
            term < current || term == current && last.index <= receiver.log().snapshot().last.index
        }
        // The receiver leads at most once in a term. While it does, every answer may count again: a late refusal looks
        // like a lost disk, and makes the leader forget the follower's progress.
        Message::AppendReply { .. } => {
            let may_lead = matches!(receiver.election().role(), Role::Candidate { .. } | Role::Leader { .. });
            term < current || term == current && !may_lead
        }
    }
}
