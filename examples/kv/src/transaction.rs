//! `MULTI`, `EXEC` and `DISCARD`: queues a client's commands, so that the store gets them as one request.

use bytes::Bytes;

use crate::command::{Reply, Request};
use crate::header::MAX_BYTES;
use crate::input::Incoming;
use crate::memory::{self, Usage};
use crate::security::Session;

/// What each argument counts in addition to its length.
const ARGUMENT_BYTES: usize = 32;
const NO_WATCH: &str = "this server does not support WATCH, and will refuse the next EXEC; use SET with IFEQ";

/// Something that a client waits for a reply to.
pub(crate) enum Step {
    Single(Request),
    Exec(Queue),
}

/// The requests between `MULTI` and `EXEC`.
#[derive(Default)]
pub(crate) struct Queue {
    pub(crate) requests: Vec<Request>,
    bytes: usize,
    usage: Usage,
}

/// The transaction of one client.
#[derive(Default)]
pub(crate) struct Transaction {
    queue: Option<Queue>,
    /// A command was refused, so `EXEC` must fail. A refused `WATCH` counts too, or the transaction would run unguarded.
    is_doomed: bool,
}

impl Transaction {
    /// Decides what becomes of a request.
    pub(crate) fn admit(&mut self, incoming: Incoming, session: &mut Session) -> Step {
        let (request, bytes) = match incoming {
            Ok(arguments) => {
                if let Some(step) = self.control(&arguments, session) {
                    return step;
                }
                let bytes = if self.queue.is_some() { size(&arguments) } else { 0 };
                (Request::read(arguments), bytes)
            }
            Err(refusal) => (Request::Known(refusal), 0),
        };
        if self.queue.is_none() || request == Request::Quit {
            return Step::Single(session.admit(request));
        }
        known(self.enqueue(request, bytes).unwrap_or_else(|refusal| {
            (self.queue, self.is_doomed) = (Some(Queue::default()), true);
            refusal
        }))
    }

    /// Handles the commands that begin and end transactions.
    fn control(&mut self, arguments: &[Bytes], session: &Session) -> Option<Step> {
        let (name, rest) = arguments.split_first().filter(|_| session.is_open())?;
        let is = |word: &str| name.eq_ignore_ascii_case(word.as_bytes());
        Some(known(if is("WATCH") {
            self.is_doomed = true;
            Reply::error(NO_WATCH)
        } else if !rest.is_empty() {
            return None;
        } else if is("MULTI") && self.queue.is_some() {
            Reply::error("MULTI calls can not be nested")
        } else if is("MULTI") {
            self.queue = Some(Queue::default());
            Reply::ok()
        } else if is("EXEC") {
            let Some(queue) = self.queue.take() else {
                return Some(known(Reply::error("EXEC without MULTI")));
            };
            if !std::mem::take(&mut self.is_doomed) {
                return Some(Step::Exec(queue));
            }
            Reply::Error("EXECABORT Transaction discarded because of previous errors.".into())
        } else if is("DISCARD") && self.queue.is_none() {
            Reply::error("DISCARD without MULTI")
        } else if is("DISCARD") || is("UNWATCH") && self.queue.is_none() {
            *self = Self::default();
            Reply::ok()
        } else {
            return None;
        }))
    }

    fn enqueue(&mut self, request: Request, bytes: usize) -> Result<Reply, Reply> {
        match request {
            Request::Known(refusal @ Reply::Error(_)) => return Err(refusal),
            Request::Store(_) | Request::Known(_) | Request::Info => {}
            Request::Backup { .. }
            | Request::Members
            | Request::ChangeMembers(_)
            | Request::Hello(..)
            | Request::Authenticate(_)
            | Request::Quit => return Err(Reply::error("Command not allowed inside a transaction")),
        }
        if let Some(queue) = self.queue.as_mut().filter(|_| !self.is_doomed) {
            queue.bytes += bytes;
            let memory = queue.bytes + queue.requests.capacity() * size_of::<Request>();
            if queue.bytes > MAX_BYTES {
                return Err(Reply::error("the transaction is larger than 15 MiB"));
            } else if !memory::allows(memory) {
                return Err(memory::refusal());
            }
            queue.usage.set(memory);
            queue.requests.push(request);
        }
        Ok(Reply::Status("QUEUED".into()))
    }
}

/// About how much memory a request takes. It takes less in a message to another server.
pub(crate) fn size(arguments: &[Bytes]) -> usize {
    arguments.iter().map(|argument| argument.len() + ARGUMENT_BYTES).sum()
}

fn known(reply: Reply) -> Step {
    Step::Single(Request::Known(reply))
}
