//! Counts the memory that all clients of this process use together.

use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::Relaxed;

use crate::command::Reply;

/// Each buffer may always have this size, so that large requests of some clients don't stop the small ones of others.
const FREE_BYTES: usize = 128 << 10;
/// Beyond this, large requests are refused.
const MAX_BYTES: usize = 256 << 20;

static USED: AtomicUsize = AtomicUsize::new(0);

/// The bytes of one buffer that count towards the total, until it is dropped.
#[derive(Default)]
pub(crate) struct Usage(usize);

impl Usage {
    pub(crate) fn set(&mut self, bytes: usize) {
        let counted = bytes.saturating_sub(FREE_BYTES);
        if counted != self.0 {
            USED.fetch_add(counted, Relaxed);
            USED.fetch_sub(std::mem::replace(&mut self.0, counted), Relaxed);
        }
    }

    /// Frees a large, empty buffer, unless there is plenty of memory.
    pub(crate) fn trim(&mut self, buffer: &mut Vec<u8>) {
        if self.0 > 0 && buffer.is_empty() && USED.load(Relaxed) > MAX_BYTES / 8 {
            *buffer = Vec::new();
            self.set(0);
        }
    }

    /// Whether to disconnect the owner as soon as it fails to read its replies. Their size is known only when it is too
    /// late to refuse the commands, so they can exceed the limit.
    pub(crate) fn must_be_freed(&self) -> bool {
        self.0 > 0 && USED.load(Relaxed) > 2 * MAX_BYTES
    }
}

impl Drop for Usage {
    fn drop(&mut self) {
        self.set(0);
    }
}

/// Whether a buffer may grow to this size.
pub(crate) fn allows(bytes: usize) -> bool {
    bytes <= FREE_BYTES || USED.load(Relaxed) < MAX_BYTES
}

pub(crate) fn refusal() -> Reply {
    Reply::Error("OOM the buffers for clients are full; nothing was done".into())
}
