use std::io::{self, ErrorKind, Write};
use std::path::{Path, PathBuf};

use tempfile::NamedTempFile;

use super::error::Error;
use crate::journal::storage::{parent, sync_parent};

/// A file that gets its name only when it is complete and durable. Only its owner can read it.
///
/// Until then, its name ends with `.partial`. If you drop it, it is removed.
pub struct NewFile {
    path: PathBuf,
    partial: NamedTempFile,
    bytes: u64,
}

impl NewFile {
    /// Begins the file.
    ///
    /// # Errors
    /// If it exists, or cannot be created.
    pub fn create(path: &Path) -> Result<Self, Error> {
        refuse_existing(path)?;
        let mut prefix = path.file_name().unwrap_or_default().to_owned();
        prefix.push(".");
        // On Unix, `tempfile` creates it with the mode 0600.
        let partial = tempfile::Builder::new().prefix(&prefix).suffix(".partial").tempfile_in(parent(path));
        Ok(Self { path: path.to_path_buf(), partial: partial.map_err(Error::of_file(path))?, bytes: 0 })
    }

    /// Appends to the file, and returns its length.
    ///
    /// # Errors
    /// If the disk is full, for example.
    pub fn append(&mut self, bytes: &[u8]) -> Result<u64, Error> {
        self.partial.as_file_mut().write_all(bytes).map_err(Error::of_file(&self.path))?;
        self.bytes += bytes.len() as u64;
        Ok(self.bytes)
    }

    pub(super) fn partial(&self) -> &Path {
        self.partial.path()
    }

    /// Syncs the file, gives it its name, and syncs its folder. Returns its length.
    ///
    /// # Errors
    /// What the file system answers.
    pub fn publish(self) -> Result<u64, Error> {
        self.partial.as_file().sync_all().map_err(Error::of_file(&self.path))?;
        // `persist_noclobber` needs hard links or a special rename, and some file systems for backups have neither.
        refuse_existing(&self.path)?;
        self.partial.persist(&self.path).map_err(|failure| Error::of_file(&self.path)(failure.error))?;
        sync_parent(&self.path).map_err(Error::of_file(&self.path))?;
        Ok(self.bytes)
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

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    fn names(folder: &Path) -> Vec<String> {
        fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect()
    }

    #[test]
    fn a_file_gets_its_name_when_it_is_published_and_is_private() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("backup");
        let mut file = NewFile::create(&path).unwrap();
        file.append(b"data").unwrap();
        assert!(matches!(&names(folder.path())[..], [name] if name.ends_with(".partial")));

        assert_eq!(file.publish().unwrap(), 4);
        assert_eq!(names(folder.path()), ["backup"]);
        assert_eq!(fs::read(&path).unwrap(), b"data");
        #[cfg(unix)]
        assert_eq!(std::os::unix::fs::MetadataExt::mode(&path.metadata().unwrap()) & 0o777, 0o600);
    }

    #[test]
    fn a_file_that_is_not_published_leaves_nothing_and_replaces_nothing() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("backup");
        drop(NewFile::create(&path).unwrap());
        assert!(names(folder.path()).is_empty());

        let file = NewFile::create(&path).unwrap();
        fs::write(&path, "another").unwrap();
        assert!(file.publish().is_err());
        assert_eq!(names(folder.path()), ["backup"]);
        assert_eq!(fs::read(&path).unwrap(), b"another");
    }
}
