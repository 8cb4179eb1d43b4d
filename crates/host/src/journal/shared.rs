use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use crate::journal::error::Error;
use crate::journal::schema_file::SchemaFile;
use crate::journal::storage::Storage;

/// What a journal and its checkpoint share.
pub(super) struct Shared<S: Storage> {
    pub storage: S,
    pub schema: Mutex<SchemaFile<S::File>>,
    /// The size of the latest checkpoint.
    pub checkpoint_bytes: AtomicU64,
    pub is_checkpointing: AtomicBool,
    pub has_stopped: AtomicBool,
    /// Held until both are gone.
    pub _lock: S::Lock,
}

impl<S: Storage> Shared<S> {
    /// Does something, unless there was an error before.
    ///
    /// After a failed sync, the system may think that the lost data was written, and a second sync would succeed without
    /// writing it. So we never retry.
    pub(super) fn attempt<T>(&self, work: impl FnOnce() -> Result<T, Error>) -> Result<T, Error> {
        if self.has_stopped.load(Ordering::Acquire) {
            return Err(Error::Stopped);
        }
        work().inspect_err(|_| self.has_stopped.store(true, Ordering::Release))
    }
}
