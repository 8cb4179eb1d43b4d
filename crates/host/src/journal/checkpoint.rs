use std::cell::RefCell;
use std::io::ErrorKind;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex};

use althing::Durable;
use postcard::SerializerError;
use postcard::ser_flavors::Flavor;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::journal::error::Error;
use crate::journal::files::{self, Files};
use crate::journal::format::{Frame, Head};
use crate::journal::output::Output;
use crate::journal::recovery::join_parts;
use crate::journal::schema_file::SchemaFile;
use crate::journal::shared::Shared;
use crate::journal::storage::{Folder, Storage, StoredFile};
use crate::schema::{Root, Schema};
use crate::{lock, log};

/// The size of the parts that a state is written in. Larger ones would let groups wait longer for the disk.
const PART: usize = 256 << 10;
/// A larger checkpoint is tested part by part, because a server may lack the memory for the file and a copy of its state.
const MAX_READ_WHOLE: u64 = 16 << 20;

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
    pub(super) reads_back: ReadsBack<D>,
    pub(super) running: Running<S>,
}

/// Tests the encoding of a state. These are pointers because the journal's public methods lack the bounds for that.
#[derive(Clone)]
pub(super) struct ReadsBack<D> {
    is_equal: fn(&mut Schema, Root, &[u8], &D) -> bool,
    all_parts_pass: fn(&D, &Test<'_, D>) -> bool,
}

type Test<'a, D> = dyn Fn(&D) -> bool + 'a;

impl<D: Durable + DeserializeOwned> ReadsBack<D> {
    pub(super) fn new() -> Self {
        Self { is_equal: Schema::reads_back, all_parts_pass: D::all_parts_pass }
    }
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
    /// It first reads the file back and compares the states. Above 16 MiB, it encodes and reads back each
    /// [part](Durable::part_after) instead, which needs memory for only one part at a time.
    ///
    /// # Errors
    /// What went wrong. The journal has stopped, too.
    pub fn write(self) -> Result<(), Error> {
        self.running.0.attempt(|| self.replace_older_files())
    }

    /// Like [`Checkpoint::write`], but a deleted folder is no error here, so that a node can go on serving reads.
    pub(crate) fn write_unless_deleted(self) -> Result<(), Error> {
        self.running.0.attempt(|| match self.replace_older_files() {
            Err(Error::Io { file, source }) if source.kind() == ErrorKind::NotFound => {
                log::warn!("gave up a checkpoint: {file}: {source}");
                Ok(())
            }
            written => written,
        })
    }

    fn replace_older_files(&self) -> Result<(), Error> {
        let shared = &*self.running.0;
        let storage = &shared.storage;
        let head = Head::new(&self.identity, &files::checkpoint(self.segment), self.first);
        let bytes = write_file(storage, &head, &self.state, &self.reads_back, &shared.schema)?;
        shared.checkpoint_bytes.store(bytes, Ordering::Release);
        Files::list(storage)?.remove_before(storage, self.segment)
    }
}

/// Writes a checkpoint and returns its size. It gets its name only if it reads back as the same state.
pub(super) fn write_file<D: Serialize, S: Storage>(
    storage: &S,
    head: &Head,
    state: &D,
    reads_back: &ReadsBack<D>,
    schema_file: &Mutex<SchemaFile<S::File>>,
) -> Result<u64, Error> {
    let mut parts = Parts { output: Output::create(storage, head, 0)?, frame: Frame::new() };
    let start = parts.output.next().offset as usize;
    postcard::serialize_with_flavor(state, &mut parts).map_err(|error| match error {
        SerializerError::PushError(error) => *error,
        error => Error::encode(error),
    })?;
    parts.end()?;
    let ReadsBack { is_equal, all_parts_pass } = reads_back;
    let schema = RefCell::new(Schema::default());
    let is_equal = |bytes: &[u8], state: &D| is_equal(&mut schema.borrow_mut(), Root::State, bytes, state);
    let is_reversible = if parts.output.next().offset <= MAX_READ_WHOLE {
        let mut bytes = parts.output.read()?;
        join_parts(&storage.describe(&head.name), &mut bytes, start, head.salt)?;
        is_equal(&bytes, state)
    } else {
        all_parts_pass(state, &|part| postcard::to_vec(part).is_ok_and(|bytes| is_equal(&bytes, part)))
    };
    if !is_reversible {
        return Err(Error::NotReversible);
    }
    lock(schema_file).cover(&schema.borrow())?;
    Ok(parts.output.publish(storage, &head.name)?.next().offset)
}

/// Cuts a state into frames. The last one says that it has one write, and the others none.
struct Parts<F> {
    output: Output<F>,
    frame: Frame,
}

impl<F: StoredFile> Parts<F> {
    fn end(&mut self) -> Result<(), Error> {
        self.output.append(&mut self.frame, 1, 0)
    }

    /// Writes the part if it is full.
    fn make_room(&mut self) -> Result<(), Box<Error>> {
        if self.frame.len() >= PART {
            self.output.append(&mut self.frame, 0, 0)?;
            self.frame.truncate(0);
        }
        Ok(())
    }
}

impl<F: StoredFile> Flavor for Parts<F> {
    type Output = ();
    // Each field of the state returns a result, so the error must be small.
    type PushError = Box<Error>;
    type FinalizeError = !;

    fn try_extend(&mut self, bytes: &[u8]) -> Result<(), Box<Error>> {
        for chunk in bytes.chunks(PART) {
            self.make_room()?;
            let Ok(()) = self.frame.try_extend(chunk);
        }
        Ok(())
    }

    fn try_push(&mut self, byte: u8) -> Result<(), Box<Error>> {
        self.make_room()?;
        let Ok(()) = self.frame.try_push(byte);
        Ok(())
    }

    fn finalize(self) -> Result<(), !> {
        Ok(())
    }
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;
    use crate::journal::{Group, Journal};

    #[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, serde::Deserialize)]
    struct Nothing;

    impl Durable for Nothing {
        type Write = u8;

        fn apply(&mut self, _: &u8) {}
    }

    #[test]
    fn a_folder_that_is_deleted_during_a_checkpoint_is_reported_by_the_next_commit() {
        let folder = tempfile::tempdir().unwrap();
        let mut journal = Journal::<Nothing>::open(&folder, "test").unwrap().journal;
        let checkpoint = journal.checkpoint(Nothing).unwrap();
        folder.close().unwrap();
        checkpoint.write_unless_deleted().unwrap();

        let mut group = Group::default();
        group.push(&1).unwrap();
        assert!(matches!(journal.commit(&mut group), Err(Error::Deleted { .. })));
    }
}
