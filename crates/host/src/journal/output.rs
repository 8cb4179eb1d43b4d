//! Writes frames to a file.

use crate::journal::error::Error;
use crate::journal::format::{Frame, Head, Place};
use crate::journal::storage::{Storage, StoredFile};

/// A file that frames are appended to. Each one is durable before the next one is written.
pub(super) struct Output<F> {
    /// What error messages call it.
    name: String,
    file: F,
    /// Where the next frame goes.
    next: Place,
    /// The length of the file. Everything after the last frame is zero: `next.offset <= length`.
    length: u64,
}

impl<F: StoredFile> Output<F> {
    /// Creates a file under a temporary name. [`Output::publish`] renames it.
    pub(super) fn create(storage: &impl Storage<File = F>, head: &Head, number: u64) -> Result<Self, Error> {
        let temporary = temporary(&head.name);
        let bytes = head.encode()?;
        let name = storage.describe(&temporary);
        let created = storage.create(&temporary).and_then(|mut file| {
            file.write_at(0, &bytes)?;
            file.sync()?;
            Ok(file)
        });
        let file = created.map_err(|source| Error::Io { file: name.clone(), source })?;
        Ok(Self::at(name, file, Place { salt: head.salt, offset: bytes.len() as u64, number }))
    }

    /// Continues a file that ends here.
    pub(super) const fn at(name: String, file: F, next: Place) -> Self {
        Self { name, file, next, length: next.offset }
    }

    /// Gives the file its final name. Everything in it is already synced, so a file with that name is complete.
    pub(super) fn publish(mut self, storage: &impl Storage<File = F>, name: &str) -> Result<Self, Error> {
        let renamed = storage.rename(&temporary(name), name).and_then(|()| storage.sync());
        self.name = storage.describe(name);
        renamed.map_err(|source| Error::Io { file: self.name.clone(), source })?;
        Ok(self)
    }

    /// Appends a frame and waits until it is durable.
    ///
    /// If the file has to grow, it gets this many zeros more than it needs. While there is room, a sync need not change
    /// the length of the file, so it is about a third faster (ext4).
    pub(super) fn append(&mut self, frame: &mut Frame, writes: u32, room: usize) -> Result<(), Error> {
        let bytes = frame.seal(self.next, writes)?;
        let end = self.next.offset + bytes.len() as u64;
        let mut written = self.file.write_at(self.next.offset, bytes);
        if end > self.length {
            self.length = end + room as u64;
            written = written.and_then(|()| self.file.write_at(end, &vec![0; room]));
        }
        let synced = written.and_then(|()| self.file.sync());
        synced.map_err(|source| Error::Io { file: self.name.clone(), source })?;
        self.next.offset = end;
        self.next.number = self.next.number.wrapping_add(1);
        Ok(())
    }

    /// Reads the complete file.
    pub(super) fn read(&mut self) -> Result<Vec<u8>, Error> {
        self.file.read().map_err(|source| Error::Io { file: self.name.clone(), source })
    }

    pub(super) const fn file(&self) -> &F {
        &self.file
    }

    /// Where the next frame goes.
    pub(super) const fn next(&self) -> Place {
        self.next
    }
}

/// The ending of files that are not complete.
pub(super) const TEMPORARY: &str = ".new";

fn temporary(name: &str) -> String {
    format!("{name}{TEMPORARY}")
}
