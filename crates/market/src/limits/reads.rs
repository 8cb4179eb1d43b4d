//! Limits concurrent reads from the list. A short request can have a long answer, and nobody knows its size in advance.

use std::sync::LazyLock;

use althing::task_market::Request;
use althing_host::node::AskError;
use tokio::sync::{Semaphore, SemaphorePermit};

use super::raised;

use super::{Overload, wait_for};

/// About the most that a task with its input and result has, and a page of tasks.
const TASK_BYTES: usize = 512 << 10;
const PAGE_BYTES: usize = 4 << 20;

static READS: LazyLock<Semaphore> = LazyLock::new(|| Semaphore::new(raised(32 << 20)));

/// Waits until there is room for the largest answer to this request. Requests that wait for a change need no turn.
pub(crate) async fn take_turn(request: &Request) -> Result<Option<SemaphorePermit<'static>>, AskError> {
    let bytes = match request {
        Request::Read(_) => TASK_BYTES,
        Request::List { most: most @ 1.., .. } => TASK_BYTES.saturating_mul(*most as usize).min(PAGE_BYTES),
        Request::Watch { seconds: 0, .. } => PAGE_BYTES,
        _ => return Ok(None),
    };
    wait_for(&READS, bytes).await.map(Some).ok_or_else(|| {
        Overload::Reads.count();
        AskError::NotSent(Overload::Reads.to_string())
    })
}
