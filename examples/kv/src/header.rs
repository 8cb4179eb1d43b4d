//! Tells the store how to carry out the commands of a request.

use crate::command::{Command, Reply};
use crate::resp::integer;

/// The size limit for a transaction's commands, and for any answer. Each must fit into a message to another server.
pub(crate) const MAX_BYTES: usize = 15 << 20;

/// The reply to a command that was left out because the answer is full. The connection sends it again.
const POSTPONED: &str = "ERR the replies are too long together, so this was not carried out";

/// The first two commands of a request can be a header. No client can forge them, because the first one has no keys.
#[derive(Clone, Copy)]
pub(crate) struct Header {
    /// Carry out all commands, or postpone all.
    pub(crate) is_transaction: bool,
    /// Postpone the commands whose replies would exceed this [`size`].
    pub(crate) answer_bytes: usize,
}

impl Header {
    /// The number of commands in a header. Their replies are discarded.
    pub(crate) const LEN: usize = 2;

    pub(crate) fn write(self) -> [Command; Self::LEN] {
        let kind =
            if self.is_transaction { Command::Count(Vec::new()) } else { Command::GetMany(Vec::new()) };
        [kind, Command::Count(vec![self.answer_bytes.to_string().into()])]
    }

    pub(crate) fn read(commands: &[Command]) -> Option<Self> {
        let [kind @ (Command::Count(none) | Command::GetMany(none)), Command::Count(limit), ..] = commands
        else {
            return None;
        };
        let answer_bytes = integer(limit.first().filter(|_| none.is_empty())?)?.try_into().ok()?;
        Some(Self { is_transaction: matches!(kind, Command::Count(_)), answer_bytes })
    }
}

/// An upper bound on a reply's encoding overhead, in bytes.
pub(crate) const REPLY_OVERHEAD: usize = 11;

/// An upper bound on a reply's encoded size, in bytes.
pub(crate) fn size(reply: &Reply) -> usize {
    let elements = if let Reply::List(values) = reply { values.len() } else { 0 };
    reply.bytes() + (1 + elements) * REPLY_OVERHEAD
}

pub(crate) fn postponed() -> Reply {
    Reply::Error(POSTPONED.into())
}

pub(crate) fn is_postponed(reply: &Reply) -> bool {
    matches!(reply, Reply::Error(text) if text == POSTPONED)
}
