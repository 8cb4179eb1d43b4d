//! The file system, as far as the journal needs it.

use std::fs::{self, File, TryLockError};
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};

use super::files::{LOCK, PATTERNS};
use crate::private_files;

/// A folder for the files of one journal.
///
/// What a call has done may be lost in a power cut, until [`StoredFile::sync`] returns for the content of a file,
/// and [`Storage::sync`] for names that were added, changed or removed.
pub trait Storage: Send + Sync + 'static {
    /// An open file.
    type File: StoredFile;
    /// Keeps the folder locked until it is dropped.
    type Lock: Send + Sync + 'static;

    /// Locks the folder, unless another process or another journal has it.
    fn lock(&self) -> io::Result<Option<Self::Lock>>;
    /// The names of all files.
    fn list(&self) -> io::Result<Vec<String>>;
    /// Creates a file, or empties the one that has this name.
    fn create(&self, name: &str) -> io::Result<Self::File>;
    /// Opens a file to read and write it.
    fn open(&self, name: &str) -> io::Result<Self::File>;
    /// Renames a file. It replaces the one that has the new name.
    fn rename(&self, from: &str, to: &str) -> io::Result<()>;
    /// Removes a file.
    fn remove(&self, name: &str) -> io::Result<()>;
    /// Waits until every change of names is durable.
    fn sync(&self) -> io::Result<()>;
    /// What error messages call the file.
    fn describe(&self, name: &str) -> String;
}

/// An open file of a [`Storage`].
pub trait StoredFile: Send + 'static {
    /// Reads all of it.
    fn read(&mut self) -> io::Result<Vec<u8>>;
    /// Writes all the bytes at this offset.
    fn write_at(&mut self, offset: u64, bytes: &[u8]) -> io::Result<()>;
    /// Cuts the file to this length.
    fn truncate(&mut self, length: u64) -> io::Result<()>;
    /// Waits until the content and the length are durable.
    fn sync(&mut self) -> io::Result<()>;
}

/// A folder of the real file system. Only their owner can read its files, and git ignores them.
#[derive(Clone, Debug)]
pub struct Folder {
    /// It is absolute, so that a change of the working directory does not move the journal.
    path: PathBuf,
    /// The path as the user has given it, for messages.
    name: PathBuf,
}

impl Folder {
    /// Opens the folder, and creates it if necessary.
    ///
    /// # Errors
    /// What the file system answers.
    pub fn open(path: impl AsRef<Path>) -> io::Result<Self> {
        let name = path.as_ref().to_path_buf();
        create_durably(&name)?;
        Ok(Self { path: std::path::absolute(&name)?, name })
    }
}

/// Creates a folder and its parents. A power cut would take a new folder away with all that it contains, if its
/// name were not durable.
fn create_durably(path: &Path) -> io::Result<()> {
    if path.is_dir() {
        // An earlier process may have been killed between the next two steps. If we may not open the parent, then
        // it was not us who created the folder.
        sync_parent(path).ok();
        return Ok(());
    }
    create_durably(parent(path))?;
    // Another node may create the same parent at this moment, which is no error.
    private_files::create_folder(path)?;
    sync_parent(path)
}

/// Makes the name of a file or folder durable, after it was created or renamed.
///
/// # Errors
/// What the file system answers.
pub fn sync_parent(path: &Path) -> io::Result<()> {
    sync_folder(parent(path))
}

pub(crate) fn parent(path: &Path) -> &Path {
    path.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."))
}

/// Only Unix can open a folder and sync it.
fn sync_folder(path: &Path) -> io::Result<()> {
    if cfg!(unix) { File::open(path)?.sync_all() } else { Ok(()) }
}

/// Whether this name still leads to the open file. Only a real folder on Unix can tell the file from a copy with its name.
#[cfg_attr(not(unix), expect(unused_variables))]
pub(super) fn holds<S: Storage>(storage: &S, name: &str, file: &S::File) -> io::Result<bool> {
    #[cfg(unix)]
    if let Some(folder) = <dyn std::any::Any>::downcast_ref::<Folder>(storage)
        && let Some(file) = <dyn std::any::Any>::downcast_ref::<File>(file)
    {
        use std::os::unix::fs::MetadataExt;

        let named = fs::metadata(folder.path.join(name))?;
        let open = file.metadata()?;
        return Ok(named.dev() == open.dev() && named.ino() == open.ino());
    }

    Ok(storage.list()?.iter().any(|listed| listed == name))
}

/// Whether the open file has no name any more, so that it disappears with this process. Only a real file on Unix can tell.
#[cfg_attr(not(unix), expect(unused_variables))]
pub(super) fn is_unlinked(file: &impl StoredFile) -> bool {
    #[cfg(unix)]
    if let Some(file) = <dyn std::any::Any>::downcast_ref::<File>(file) {
        return file.metadata().is_ok_and(|open| std::os::unix::fs::MetadataExt::nlink(&open) == 0);
    }
    false
}

impl Storage for Folder {
    type File = File;
    type Lock = File;

    fn lock(&self) -> io::Result<Option<File>> {
        let file = private_files::options().create(true).truncate(false).open(self.path.join(LOCK))?;
        match file.try_lock() {
            Ok(()) => private_files::ignore_in_git(&self.path, &PATTERNS).map(|()| Some(file)),
            Err(TryLockError::WouldBlock) => Ok(None),
            Err(TryLockError::Error(error)) => Err(error),
        }
    }

    fn list(&self) -> io::Result<Vec<String>> {
        // Names that are not Unicode are not ours.
        let names = fs::read_dir(&self.path)?.map(|entry| Ok(entry?.file_name().into_string().ok()));
        names.filter_map(Result::transpose).collect()
    }

    fn create(&self, name: &str) -> io::Result<File> {
        private_files::options().read(true).create(true).truncate(true).open(self.path.join(name))
    }

    fn open(&self, name: &str) -> io::Result<File> {
        // Earlier releases have created their files with the user's umask.
        private_files::options().read(true).open(self.path.join(name)).inspect(private_files::restrict)
    }

    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        fs::rename(self.path.join(from), self.path.join(to))
    }

    fn remove(&self, name: &str) -> io::Result<()> {
        fs::remove_file(self.path.join(name))
    }

    fn sync(&self) -> io::Result<()> {
        sync_folder(&self.path)
    }

    fn describe(&self, name: &str) -> String {
        self.name.join(name).display().to_string()
    }
}

impl StoredFile for File {
    fn read(&mut self) -> io::Result<Vec<u8>> {
        let mut bytes = Vec::new();
        self.seek(SeekFrom::Start(0))?;
        self.read_to_end(&mut bytes)?;
        Ok(bytes)
    }

    fn write_at(&mut self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        self.seek(SeekFrom::Start(offset))?;
        self.write_all(bytes)
    }

    fn truncate(&mut self, length: u64) -> io::Result<()> {
        self.set_len(length)
    }

    fn sync(&mut self) -> io::Result<()> {
        self.sync_data()
    }
}
