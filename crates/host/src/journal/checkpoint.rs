use std::sync::Arc;
use std::sync::atomic::Ordering;

use postcard::ser_flavors::Flavor;
use serde::Serialize;

use crate::journal::error::Error;
use crate::journal::files::{self, Files};
use crate::journal::format::{Frame, Head};
use crate::journal::output::Output;
use crate::journal::shared::Shared;
use crate::journal::storage::{Folder, Storage, StoredFile};

/// The size of the parts that a state is written in. Larger ones would let groups wait longer for the disk.
const PART: usize = 256 << 10;

/// A checkpoint that is yet to be written. Pass it to another thread and call [`Checkpoint::write`] there.
///
/// If you drop it instead, nothing is lost, but the journal stays long, and the next checkpoint is due only after as much
/// again.
#[must_use = "a checkpoint is only written by `write`"]
pub struct Checkpoint<D, S: Storage = Folder> {
    pub(super) state: D,
    pub(super) identity: String,
    /// The segment that continues the state, and its first group.
    pub(super) segment: u64,
    pub(super) first: u64,
    pub(super) running: Running<S>,
}

/// Ends the checkpoint for the journal when it is dropped.
pub(super) struct Running<S: Storage>(pub(super) Arc<Shared<S>>);

impl<S: Storage> Drop for Running<S> {
    fn drop(&mut self) {
        self.0.is_checkpointing.store(false, Ordering::Release);
    }
}

impl<D: Serialize, S: Storage> Checkpoint<D, S> {
    /// Writes the state to the disk, and then removes the files that it replaces. This takes as long as the disk needs.
    ///
    /// The state is written in small parts, so no copy of it is made in memory.
    ///
    /// # Errors
    /// What went wrong. The journal has stopped, too.
    pub fn write(self) -> Result<(), Error> {
        let Self { state, identity, segment, first, running } = self;
        let shared = &*running.0;
        shared.attempt(|| {
            let storage = &shared.storage;
            let name = files::checkpoint(segment);
            let head = Head::new(&identity, &name, first);
            let mut parts =
                Parts { output: Output::create(storage, &head, 0)?, frame: Frame::new(), error: None };
            let encoded = postcard::serialize_with_flavor(&state, &mut parts);
            if let Some(error) = parts.error {
                return Err(error);
            }
            encoded.map_err(Error::Encode)?;
            parts.end()?;
            let bytes = parts.output.publish(storage, &name)?.next().offset;
            shared.checkpoint_bytes.store(bytes, Ordering::Release);
            Files::list(storage)?.remove_before(storage, segment)
        })
    }
}

/// Cuts a state into frames. The last one says that it has one write, and the others none.
struct Parts<F> {
    output: Output<F>,
    frame: Frame,
    /// The error that ended the encoding, because `postcard` does not pass it on.
    error: Option<Error>,
}

impl<F: StoredFile> Parts<F> {
    fn end(&mut self) -> Result<(), Error> {
        self.output.append(&mut self.frame, 1, 0)
    }

    /// Writes the part if it is full.
    fn make_room(&mut self) -> postcard::Result<()> {
        if self.frame.len() >= PART {
            self.output.append(&mut self.frame, 0, 0).map_err(|error| {
                self.error = Some(error);
                postcard::Error::SerializeBufferFull
            })?;
            self.frame.truncate(0);
        }
        Ok(())
    }
}

impl<F: StoredFile> Flavor for &mut Parts<F> {
    type Output = ();

    fn try_extend(&mut self, bytes: &[u8]) -> postcard::Result<()> {
        bytes.chunks(PART).try_for_each(|bytes| {
            self.make_room()?;
            (&mut self.frame).try_extend(bytes)
        })
    }

    fn try_push(&mut self, byte: u8) -> postcard::Result<()> {
        self.make_room()?;
        (&mut self.frame).try_push(byte)
    }

    fn finalize(self) -> postcard::Result<()> {
        Ok(())
    }
}
