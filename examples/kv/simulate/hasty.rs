//! A bad disk, to show that the simulation would notice it.

use std::io;

use althing_host::journal::simulated::{Disk, Lock, OpenFile};
use althing_host::journal::storage::{Storage, StoredFile};

/// A disk that syncs the latest write to a file only before the next one. New files are safe.
pub struct Hasty(pub Disk);

pub struct HastyFile {
    file: OpenFile,
    is_new: bool,
    has_to_sync: bool,
}

impl Storage for Hasty {
    type File = HastyFile;
    type Lock = Lock;

    fn lock(&self) -> io::Result<Option<Lock>> {
        self.0.lock()
    }

    fn list(&self) -> io::Result<Vec<String>> {
        self.0.list()
    }

    fn create(&self, name: &str) -> io::Result<HastyFile> {
        Ok(HastyFile { file: self.0.create(name)?, is_new: true, has_to_sync: false })
    }

    fn open(&self, name: &str) -> io::Result<HastyFile> {
        Ok(HastyFile { file: self.0.open(name)?, is_new: false, has_to_sync: false })
    }

    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        self.0.rename(from, to)
    }

    fn remove(&self, name: &str) -> io::Result<()> {
        self.0.remove(name)
    }

    fn sync(&self) -> io::Result<()> {
        self.0.sync()
    }

    fn describe(&self, name: &str) -> String {
        self.0.describe(name)
    }
}

impl StoredFile for HastyFile {
    fn read(&mut self) -> io::Result<Vec<u8>> {
        self.file.read()
    }

    fn write_at(&mut self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        if std::mem::take(&mut self.has_to_sync) {
            self.file.sync()?;
        }
        self.file.write_at(offset, bytes)
    }

    fn truncate(&mut self, length: u64) -> io::Result<()> {
        self.file.truncate(length)
    }

    fn sync(&mut self) -> io::Result<()> {
        self.has_to_sync = true;
        if self.is_new { self.file.sync() } else { Ok(()) }
    }
}
