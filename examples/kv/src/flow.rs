//! Flow control between clients and the leader. Servers drop messages when too many bytes wait for a peer, and then nobody
//! knows whether the commands in them were carried out. So large requests, and those with large answers, take turns.

use std::time::Duration;

use althing::replicated::{Replicated, Rules};
use althing_host::network::MAX_WAITING_BYTES;
use althing_host::node::{AskError, Node};
use bytes::Bytes;
use tokio::sync::{Semaphore, SemaphorePermit};
use tokio::time::timeout;

use crate::command::{Command, Condition, Reply};
use crate::header::{Header, MAX_BYTES, REPLY_OVERHEAD, is_postponed, postponed};
use crate::memory;
use crate::resp::MAX_STRING;
use crate::store::Store;

/// The flow control window: bytes of requests and expected answers in flight.
const WINDOW_BYTES: usize = MAX_WAITING_BYTES / 2;
/// A smaller request does not count. One from each client still fits into the other half of a peer's queue.
const SMALL_BYTES: usize = 16 << 10;
const TURN_TIMEOUT: Duration = Duration::from_secs(10);
const TOO_LARGE: &str = "EXECABORT Transaction discarded because its replies are larger than 15 MiB.";

static WINDOW: Semaphore = Semaphore::const_new(WINDOW_BYTES);

/// Sends the commands of one client to the store.
pub(crate) struct Flow {
    /// The expected size of a value: twice the average in the latest answer, and at first the worst case.
    value_bytes: usize,
}

impl Flow {
    pub(crate) fn new() -> Self {
        Self { value_bytes: MAX_STRING }
    }

    /// The replies to these commands up to the first that is postponed, or one error for all of them.
    pub(crate) async fn ask<'a, R: Rules>(
        &mut self,
        server: &Node<Replicated<Store, R>>,
        commands: impl Iterator<Item = &'a Command> + Clone,
        is_transaction: bool,
    ) -> Result<Vec<Reply>, Reply> {
        let load = commands.clone().fold(Load::default(), Load::add);
        // If an answer is larger than expected, plain `GET`s can be repeated. Anything else needs a limit.
        let has_header = is_transaction || load.values > 0 && load.gets < load.commands;
        let overhead = (load.commands + load.values) * 2 * REPLY_OVERHEAD + SMALL_BYTES / 2;
        let mut expected = load.values.saturating_mul(self.value_bytes).min(MAX_BYTES);
        let mut may_repeat = load.gets == load.commands;
        loop {
            let answer_bytes = if has_header { (expected + overhead).min(MAX_BYTES) } else { expected };
            if expected > MAX_STRING && !memory::allows(expected) {
                return Err(memory::refusal());
            }
            let _turn = take_turn(load.bytes + answer_bytes).await?;
            let mut request = Vec::with_capacity(load.commands + Header::LEN);
            if has_header {
                request.extend(Header { is_transaction, answer_bytes }.write());
            }
            request.extend(commands.clone().cloned());
            let mut replies = match server.ask(request).await {
                Ok(replies) => replies,
                Err(AskError::Unknown) if may_repeat => {
                    (expected, may_repeat) = (load.values.saturating_mul(MAX_STRING).min(MAX_BYTES), false);
                    continue;
                }
                Err(error) => return Err(unavailable(&error)),
            };
            replies.drain(..if has_header { Header::LEN.min(replies.len()) } else { 0 });
            if !replies.first().is_some_and(is_postponed) {
                self.learn(&replies, load.values);
                return Ok(replies);
            } else if expected < MAX_BYTES {
                expected = MAX_BYTES;
            } else if is_transaction {
                return Err(Reply::Error(TOO_LARGE.into()));
            } else {
                return Ok(vec![Reply::error("the values are too long together"), postponed()]);
            }
        }
    }

    fn learn(&mut self, replies: &[Reply], values: usize) {
        if replies.last().is_some_and(is_postponed) {
            self.value_bytes = MAX_STRING;
        } else if let Some(average) = replies.iter().map(Reply::bytes).sum::<usize>().checked_div(values) {
            self.value_bytes = (2 * average).min(MAX_STRING);
        }
    }
}

/// Waits for room for this many bytes in the flow control window.
async fn take_turn(bytes: usize) -> Result<Option<SemaphorePermit<'static>>, Reply> {
    if bytes <= SMALL_BYTES {
        return Ok(None);
    }
    let turn = timeout(TURN_TIMEOUT, WINDOW.acquire_many(bytes.min(WINDOW_BYTES) as u32)).await;
    turn.map(Result::ok)
        .map_err(|_| Reply::Error("UNAVAILABLE the server is too busy; nothing was done".into()))
}

/// What a request consists of.
#[derive(Default)]
struct Load {
    commands: usize,
    gets: usize,
    bytes: usize,
    /// How many values the answer can have.
    values: usize,
}

impl Load {
    fn add(self, command: &Command) -> Self {
        let size = |keys: &[Bytes]| keys.iter().map(|key| key.len() + 1).sum();
        let (bytes, values) = match command {
            Command::Get(key) => (key.len(), 1),
            Command::GetMany(keys) => (size(keys), keys.len()),
            Command::Count(keys) | Command::Remove(keys) => (size(keys), 0),
            Command::Add(key, _) => (key.len(), 0),
            Command::Set { key, value, condition, get } => {
                let old = if let Condition::IfEqual(old) = condition { old.len() } else { 0 };
                (key.len() + value.len() + old, usize::from(*get))
            }
        };
        let gets = self.gets + usize::from(matches!(command, Command::Get(_)));
        Self { commands: self.commands + 1, gets, bytes: self.bytes + bytes, values: self.values + values }
    }
}

pub(crate) fn unavailable(error: &AskError) -> Reply {
    Reply::Error(format!("UNAVAILABLE {error}"))
}
