use std::fs::{self, File, OpenOptions};
use std::io::{self, ErrorKind, Write};
use std::path::{Path, PathBuf};

use super::error::Error;
use crate::journal::storage::sync_parent;

/// A file that gets its name only when it is complete and durable. Only its owner can read it.
///
/// Until then, its name ends with `.partial`. If you drop it, it is removed.
pub struct NewFile {
    path: PathBuf,
    partial: PathBuf,
    file: File,
    bytes: u64,
}

impl NewFile {
    /// Begins the file.
    ///
    /// # Errors
    /// If it exists, or cannot be created.
    pub fn create(path: &Path) -> Result<Self, Error> {
        refuse_existing(path)?;
        let mut partial = path.as_os_str().to_owned();
        partial.push(format!(".{}.partial", std::process::id()));
        let mut options = OpenOptions::new();
        options.write(true).create_new(true);
        #[cfg(unix)]
        std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
        let file = options.open(&partial).map_err(Error::of_file(path))?;
        Ok(Self { path: path.to_path_buf(), partial: partial.into(), file, bytes: 0 })
    }

    /// Appends to the file, and returns its length.
    ///
    /// # Errors
    /// If the disk is full, for example.
    pub fn append(&mut self, bytes: &[u8]) -> Result<u64, Error> {
        self.file.write_all(bytes).map_err(Error::of_file(&self.path))?;
        self.bytes += bytes.len() as u64;
        Ok(self.bytes)
    }

    pub(super) fn partial(&self) -> &Path {
        &self.partial
    }

    /// Syncs the file, gives it its name, and syncs its folder. Returns its length.
    ///
    /// # Errors
    /// What the file system answers.
    pub fn publish(self) -> Result<u64, Error> {
        self.file.sync_all().map_err(Error::of_file(&self.path))?;
        refuse_existing(&self.path)?;
        let renamed = fs::rename(&self.partial, &self.path).and_then(|()| sync_parent(&self.path));
        renamed.map(|()| self.bytes).map_err(Error::of_file(&self.path))
    }
}

impl Drop for NewFile {
    fn drop(&mut self) {
        let _ = fs::remove_file(&self.partial); // It is gone if it was published.
    }
}

fn refuse_existing(path: &Path) -> Result<(), Error> {
    match path.symlink_metadata() {
        Ok(_) => Err(Error::of_file(path)(io::Error::new(
            ErrorKind::AlreadyExists,
            "it exists: choose another name",
        ))),
        Err(_) => Ok(()),
    }
}
