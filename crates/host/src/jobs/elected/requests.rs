//! Repeats each request until a leader has answered it.
//!
//! Requests, answers and heartbeats share the connections between the managers. So a window limits the bytes of the tasks and
//! results that one manager has on their way.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};

use althing::contract_net::jobs::service::{Answer, Progress, Request, Submission, Ticket};
use althing::contract_net::jobs::{JobCounts, ManagerInput};
use tokio::sync::{OnceCell, Semaphore, SemaphorePermit};

use super::Elected;
use crate::jobs::intake::task_bytes;
use crate::node::AskError;
use crate::{Error, lock};

/// The unit of the window. Each request takes at least one.
const UNIT_BYTES: u32 = 1 << 10;
/// The size of the window, and the number of slots for tickets.
const WINDOW_UNITS: u16 = 1_024;
/// The room for an answer with keys.
const KEYS_BYTES: usize = 64 << 10;

/// What the requests of one manager share.
pub(super) struct Caller {
    window: Semaphore,
    /// The slots without a request. There is one for each unit of the window, so a request with room always finds one.
    free_slots: Mutex<Vec<u16>>,
    /// The number that the service has given this start.
    number: OnceCell<u64>,
    /// How many tickets were drawn.
    tickets: AtomicU64,
    /// The latest epoch that has answered.
    epoch: AtomicU64,
}

/// A slot, which is free again when this is dropped.
struct Slot<'a>(&'a Caller, u16);

/// What a submission or removal has done.
pub(in crate::jobs) enum Outcome {
    Changed,
    /// With the job that has the submission's key.
    Unchanged(Option<Submission>),
}

impl Default for Caller {
    fn default() -> Self {
        Self {
            window: Semaphore::new(WINDOW_UNITS.into()),
            free_slots: Mutex::new((0..WINDOW_UNITS).rev().collect()),
            number: OnceCell::new(),
            tickets: AtomicU64::new(0),
            epoch: AtomicU64::new(0),
        }
    }
}

impl Caller {
    /// A payload that is larger than the window takes all of it.
    async fn room_for(&self, bytes: usize) -> SemaphorePermit<'_> {
        let units = bytes.div_ceil(UNIT_BYTES as usize).clamp(1, WINDOW_UNITS.into());
        self.window.acquire_many(units as u32).await.expect("the window is never closed")
    }

    /// Call this with room in the window, and drop the slot before that room.
    fn take_slot(&self) -> Slot<'_> {
        Slot(self, lock(&self.free_slots).pop().expect("each unit of the window has a slot"))
    }
}

impl Drop for Slot<'_> {
    fn drop(&mut self) {
        lock(&self.0.free_slots).push(self.1);
    }
}

impl Elected {
    /// Submits or removes a job. The change happens at most once, however often its request is repeated.
    pub(in crate::jobs) async fn change(&self, input: ManagerInput) -> Result<Outcome, Error> {
        let caller = &*self.caller;
        let _room = caller.room_for(task_bytes(&input)).await;
        let slot = caller.take_slot();
        let number = *caller.number.get_or_try_init(|| self.register()).await?;

        loop {
            let ticket =
                Ticket::new(self.node.id(), slot.1, number, caller.tickets.fetch_add(1, Ordering::Relaxed));
            let epoch = caller.epoch.load(Ordering::Relaxed);
            match self.ask(Request::Change { epoch, ticket, input: input.clone() }).await? {
                Answer::Changed => return Ok(Outcome::Changed),
                Answer::Unchanged(stored) => return Ok(Outcome::Unchanged(stored)),
                Answer::Void(current) => caller.epoch.fetch_max(current.number, Ordering::Relaxed),
                other => return Err(unexpected(&other)),
            };
        }
    }

    async fn register(&self) -> Result<u64, Error> {
        match self.ask(Request::Register).await? {
            Answer::Registered(number, epoch) => {
                self.caller.epoch.fetch_max(epoch.number, Ordering::Relaxed);
                Ok(number)
            }
            other => Err(unexpected(&other)),
        }
    }

    /// The size of a result is not known beforehand, so a large one needs a second request with more room.
    pub(in crate::jobs) async fn progress(&self, key: Arc<str>) -> Result<Option<Progress>, Error> {
        let mut max_bytes = UNIT_BYTES;
        loop {
            let _room = self.caller.room_for(max_bytes as usize).await;
            match self.ask(Request::Job { key: key.clone(), max_bytes }).await? {
                Answer::Job(progress) => return Ok(progress),
                Answer::LargeResult(bytes) => max_bytes = bytes,
                other => return Err(unexpected(&other)),
            }
        }
    }

    pub(in crate::jobs) async fn keys(&self) -> Result<Vec<String>, Error> {
        let mut keys = Vec::<String>::new();
        loop {
            let _room = self.caller.room_for(KEYS_BYTES).await;
            match self.ask(Request::Keys(keys.last().map(|last| last.as_str().into()))).await? {
                Answer::Keys(more) if more.is_empty() => return Ok(keys),
                Answer::Keys(more) => keys.extend(more.iter().map(ToString::to_string)),
                other => return Err(unexpected(&other)),
            }
        }
    }

    pub(in crate::jobs) async fn counts(&self) -> Result<JobCounts, Error> {
        let _room = self.caller.room_for(0).await;
        match self.ask(Request::Counts).await? {
            Answer::Counts(counts) => Ok(counts),
            other => Err(unexpected(&other)),
        }
    }

    async fn ask(&self, request: Request) -> Result<Answer, Error> {
        loop {
            match self.node.ask(request.clone()).await {
                Ok(answer) => return Ok(answer),
                Err(AskError::NoLeader | AskError::Unknown) => {}
                Err(AskError::Stopped) => return Err(self.node.why_stopped().await.into()),
                Err(error @ (AskError::NotSent(_) | AskError::Deleted)) => {
                    return Err(Error::Invalid(error.to_string()));
                }
            }
        }
    }
}

fn unexpected(answer: &Answer) -> Error {
    Error::Invalid(format!(
        "the leader's answer does not fit the request, so it may run another release: {answer:?}"
    ))
}
