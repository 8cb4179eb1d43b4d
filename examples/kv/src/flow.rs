//! Flow control between clients and the leader. Servers drop messages when too many bytes wait for a peer, and then nobody
//! knows whether the commands in them were carried out. So large requests, and those with large answers, take turns.

use std::time::Duration;

use althing::replicated::{Replicated, Rules};
use althing_host::network::MAX_WAITING_BYTES;
use althing_host::node::{AskError, Node};
use tokio::sync::Semaphore;
use tokio::time::timeout;

use crate::command::{Command, Condition, Reply};
use crate::memory;
use crate::resp::MAX_STRING;
use crate::store::Store;

/// How many bytes of requests and expected answers may be under way.
const WINDOW_BYTES: usize = MAX_WAITING_BYTES / 2;
/// A smaller request does not count. One from each client still fits into the other half of a peer's queue.
const SMALL_BYTES: usize = 16 << 10;
const TURN_TIMEOUT: Duration = Duration::from_secs(10);

static WINDOW: Semaphore = Semaphore::const_new(WINDOW_BYTES);

/// Sends the commands of one client to the store.
pub(crate) struct Flow {
    /// The expected size of a value: the average in the latest answer, and at first the worst case.
    value_bytes: usize,
}

impl Flow {
    pub(crate) fn new() -> Self {
        Self { value_bytes: MAX_STRING }
    }

    /// The replies to these commands, or one error for all of them.
    pub(crate) async fn ask<'a, R: Rules>(
        &mut self,
        server: &Node<Replicated<Store, R>>,
        commands: impl Iterator<Item = &'a Command> + Clone,
    ) -> Result<Vec<Reply>, Reply> {
        let (mut bytes, mut values, mut may_repeat) = (0, 0, true);
        for command in commands.clone() {
            let (sent, read, is_read_only) = weigh(command);
            (bytes, values, may_repeat) = (bytes + sent, values + read, may_repeat && is_read_only);
        }
        loop {
            let expected = values.saturating_mul(self.value_bytes).min(WINDOW_BYTES);
            if expected > MAX_STRING && !memory::allows(expected) {
                return Err(memory::refusal());
            }
            let weight = (bytes + expected).min(WINDOW_BYTES);
            let _turn = if weight > SMALL_BYTES {
                let turn = timeout(TURN_TIMEOUT, WINDOW.acquire_many(weight as u32)).await;
                Some(turn.map_err(|_| unavailable(&AskError::NoLeader))?)
            } else {
                None
            };
            match server.ask(commands.clone().cloned().collect()).await {
                Ok(replies) => {
                    let bytes: usize = replies.iter().map(Reply::bytes).sum();
                    // If the store has postponed commands, the average says too little.
                    let average =
                        if bytes > 4 * MAX_STRING { Some(MAX_STRING) } else { bytes.checked_div(values) };
                    self.value_bytes = average.unwrap_or(self.value_bytes);
                    return Ok(replies);
                }
                // The answer may have been dropped because it was larger than expected.
                Err(AskError::Unknown) if may_repeat => (self.value_bytes, may_repeat) = (MAX_STRING, false),
                Err(error) => return Err(unavailable(&error)),
            }
        }
    }
}

/// The size of a command, how many values its reply can have, and whether it only reads.
fn weigh(command: &Command) -> (usize, usize, bool) {
    let size = |keys: &[bytes::Bytes]| keys.iter().map(|key| key.len() + 1).sum();
    match command {
        Command::Get(key) => (key.len(), 1, true),
        Command::GetMany(keys) => (size(keys), keys.len(), true),
        Command::Count(keys) => (size(keys), 0, true),
        Command::Remove(keys) => (size(keys), 0, false),
        Command::Add(key, _) => (key.len(), 0, false),
        Command::Set { key, value, condition, get } => {
            let old = if let Condition::IfEqual(old) = condition { old.len() } else { 0 };
            (key.len() + value.len() + old, usize::from(*get), false)
        }
    }
}

pub(crate) fn unavailable(error: &AskError) -> Reply {
    Reply::Error(format!("UNAVAILABLE {error}"))
}
