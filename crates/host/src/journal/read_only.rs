//! Reads a journal without changing any file.
//!
//! Recovery repairs what a power cut has left, and removes outdated files. Here it runs on a [`Storage`] that discards all
//! changes, so the state is the same that a restart would find.

use std::fs::{self, File, TryLockError};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use althing::machine::Durable;
use serde::de::DeserializeOwned;

use super::error::Error;
use super::files::{self, Files, LOCK};
use super::format::Head;
use super::migration::{Migrations, Owner};
use super::recovery;
use super::storage::{Storage, StoredFile};

/// A folder in which no journal can be opened while this value exists.
pub(crate) struct ReadOnly {
    path: PathBuf,
    /// A copy of a folder may lack this file.
    _lock: Option<File>,
}

/// The content of a file.
pub(crate) struct Content(Vec<u8>);

impl ReadOnly {
    /// Fails if a process uses the folder.
    pub(crate) fn open(path: &Path) -> Result<Self, Error> {
        let lock_path = path.join(LOCK);
        let failed = |source| Error::Io { file: lock_path.display().to_string(), source };

        let lock = match File::open(&lock_path) {
            Ok(file) => match file.try_lock_shared() {
                Ok(()) => Some(file),
                Err(TryLockError::WouldBlock) => {
                    return Err(Error::InUse { folder: path.display().to_string() });
                }
                Err(TryLockError::Error(error)) => return Err(failed(error)),
            },
            Err(error) if error.kind() == ErrorKind::NotFound => None,
            Err(error) => return Err(failed(error)),
        };
        Ok(Self { path: path.into(), _lock: lock })
    }

    /// Whose journal the folder has, if it has one.
    pub(crate) fn identity(&self) -> Result<Option<String>, Error> {
        let Some(name) = Files::list(self)?.segments.last().copied().map(files::segment) else {
            return Ok(None);
        };

        let file = self.describe(&name);
        let bytes =
            fs::read(self.path.join(&name)).map_err(|source| Error::Io { file: file.clone(), source })?;
        let (head, _) = Head::decode(&bytes, &file, &name)?;
        Ok(Some(head.identity))
    }

    /// The result of all writes in the journal with the identity `"{owner}, version {version}"`, or with an earlier version that
    /// has a migration.
    pub(crate) fn state<D>(&self, owner: &str, version: u32, migrations: Migrations<D>) -> Result<D, Error>
    where
        D: Durable<Write: DeserializeOwned> + DeserializeOwned,
    {
        let owner = Owner { name: owner, version: Some(version), oldest: migrations.oldest() };
        Ok(recovery::recover(self, &owner, migrations)?.state)
    }
}

impl Storage for ReadOnly {
    type File = Content;
    type Lock = ();

    fn lock(&self) -> io::Result<Option<()>> {
        Ok(Some(()))
    }

    fn list(&self) -> io::Result<Vec<String>> {
        // Names that are not Unicode are not ours.
        let names = fs::read_dir(&self.path)?.map(|entry| Ok(entry?.file_name().into_string().ok()));
        names.filter_map(Result::transpose).collect()
    }

    fn create(&self, _: &str) -> io::Result<Content> {
        Ok(Content(Vec::new()))
    }

    fn open(&self, name: &str) -> io::Result<Content> {
        fs::read(self.path.join(name)).map(Content)
    }

    fn rename(&self, _: &str, _: &str) -> io::Result<()> {
        Ok(())
    }

    fn remove(&self, _: &str) -> io::Result<()> {
        Ok(())
    }

    fn sync(&self) -> io::Result<()> {
        Ok(())
    }

    fn describe(&self, name: &str) -> String {
        self.path.join(name).display().to_string()
    }
}

impl StoredFile for Content {
    fn read(&mut self) -> io::Result<Vec<u8>> {
        Ok(self.0.clone())
    }

    fn write_at(&mut self, _: u64, _: &[u8]) -> io::Result<()> {
        Ok(())
    }

    fn truncate(&mut self, _: u64) -> io::Result<()> {
        Ok(())
    }

    fn sync(&mut self) -> io::Result<()> {
        Ok(())
    }
}
