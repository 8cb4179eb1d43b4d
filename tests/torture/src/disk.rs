//! A disk that loses whatever was not synced when its process is killed, as a real one does when the power is cut.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::thread::sleep;
use std::time::Duration;

use althing_host::journal::storage::{Folder, Storage, StoredFile};
use clap::ValueEnum;
use fastrand::Rng;

/// What a disk writes completely or not at all.
const SECTOR: usize = 512;

/// How long the slowest sync takes, in microseconds.
const SLOWEST: u64 = 2_000;

/// The ending of files whose names are not durable.
const UNNAMED: &str = ".unnamed";

/// How good a disk is.
#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
pub enum Kind {
    /// The disk of the system. It survives `kill -9` with everything that was written.
    Real,
    /// Changes stay in the memory of the process until they are synced. Some reach the files earlier, in any order.
    Forgetful,
    /// A bug: like `Forgetful`, but a sync of a journal segment only finishes what the previous one has promised.
    Hasty,
}

/// A folder on such a disk.
pub struct Disk {
    kind: Kind,
    path: PathBuf,
    folder: Folder,
    /// Changes of names that are not durable.
    changes: Mutex<Vec<Change>>,
}

enum Change {
    Create(PathBuf, String),
    Rename(String, String),
    Remove(String),
}

impl Disk {
    /// Opens a folder.
    ///
    /// # Errors
    /// If it cannot be used.
    pub fn open(path: &Path, kind: Kind) -> io::Result<Self> {
        let folder = Folder::open(path)?;
        for name in folder.list()?.iter().filter(|name| name.ends_with(UNNAMED)) {
            folder.remove(name)?;
        }
        Ok(Self { kind, path: path.to_path_buf(), folder, changes: Mutex::default() })
    }

    fn change(&self, change: Change) -> io::Result<()> {
        let mut changes = self.changes();
        changes.push(change);
        if self.kind == Kind::Real || fastrand::u8(..4) == 0 { self.write_back(&mut changes) } else { Ok(()) }
    }

    fn changes(&self) -> MutexGuard<'_, Vec<Change>> {
        self.changes.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn write_back(&self, changes: &mut Vec<Change>) -> io::Result<()> {
        changes.drain(..).try_for_each(|change| match change {
            Change::Create(unnamed, name) => fs::rename(unnamed, self.path.join(name)),
            Change::Rename(from, to) => self.folder.rename(&from, &to),
            Change::Remove(name) => self.folder.remove(&name),
        })
    }

    fn file(&self, name: &str, file: File) -> OpenFile {
        // A server that has lost another file refuses to start. That would end the run before the judge sees a lost write.
        let is_spared = self.kind == Kind::Hasty && !name.contains(".journal");
        let kind = if is_spared { Kind::Forgetful } else { self.kind };
        OpenFile { kind, file, changes: Vec::new(), promised: 0, random: Rng::new() }
    }
}

impl Storage for Disk {
    type File = OpenFile;
    type Lock = File;

    fn lock(&self) -> io::Result<Option<File>> {
        self.folder.lock()
    }

    fn list(&self) -> io::Result<Vec<String>> {
        self.write_back(&mut self.changes())?;
        self.folder.list()
    }

    fn create(&self, name: &str) -> io::Result<OpenFile> {
        let unnamed = self.path.join(format!("{name}{UNNAMED}"));
        let file = File::options().read(true).write(true).create(true).truncate(true).open(&unnamed)?;
        self.change(Change::Create(unnamed, name.to_string()))?;
        Ok(self.file(name, file))
    }

    fn open(&self, name: &str) -> io::Result<OpenFile> {
        self.write_back(&mut self.changes())?;
        Ok(self.file(name, self.folder.open(name)?))
    }

    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        self.change(Change::Rename(from.to_string(), to.to_string()))
    }

    fn remove(&self, name: &str) -> io::Result<()> {
        self.change(Change::Remove(name.to_string()))
    }

    fn sync(&self) -> io::Result<()> {
        self.write_back(&mut self.changes())?;
        if self.kind == Kind::Real { self.folder.sync() } else { Ok(()) }
    }

    fn describe(&self, name: &str) -> String {
        self.folder.describe(name)
    }
}

/// An open file. The journal has only one for each name at a time.
pub struct OpenFile {
    kind: Kind,
    file: File,
    /// What is not durable.
    changes: Vec<Edit>,
    /// How many of the changes a hasty disk has called durable.
    promised: usize,
    random: Rng,
}

enum Edit {
    /// Within a sector.
    Write(u64, Vec<u8>),
    Truncate(u64),
}

impl OpenFile {
    fn change(&mut self, change: Edit) -> io::Result<()> {
        self.changes.push(change);
        match self.kind {
            Kind::Real => self.write_back(self.changes.len()),
            Kind::Forgetful | Kind::Hasty => Ok(()),
        }
    }

    fn write_back(&mut self, count: usize) -> io::Result<()> {
        self.changes.drain(..count).try_for_each(|change| change.apply(&mut self.file))
    }

    /// Writes some changes early. They are written again, in order, when the file is synced.
    fn write_some(&mut self) -> io::Result<()> {
        for _ in 0..self.random.usize(..=self.changes.len()) {
            let change = self.random.usize(..self.changes.len());
            self.changes[change].apply(&mut self.file)?;
        }
        Ok(())
    }
}

impl Edit {
    fn apply(&self, file: &mut File) -> io::Result<()> {
        match self {
            Self::Write(offset, bytes) => file.write_at(*offset, bytes),
            Self::Truncate(length) => file.truncate(*length),
        }
    }
}

impl StoredFile for OpenFile {
    fn read(&mut self) -> io::Result<Vec<u8>> {
        self.write_back(self.changes.len())?;
        self.file.read()
    }

    fn write_at(&mut self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        let (mut offset, mut rest) = (offset, bytes);
        while !rest.is_empty() {
            let room = SECTOR - offset as usize % SECTOR;
            let (sector, after) = rest.split_at(room.min(rest.len()));
            self.change(Edit::Write(offset, sector.to_vec()))?;
            offset += sector.len() as u64;
            rest = after;
        }
        Ok(())
    }

    fn truncate(&mut self, length: u64) -> io::Result<()> {
        self.change(Edit::Truncate(length))
    }

    fn sync(&mut self) -> io::Result<()> {
        let count = match self.kind {
            Kind::Real => return self.file.sync(),
            Kind::Forgetful => {
                self.write_some()?;
                self.changes.len()
            }
            Kind::Hasty => self.promised,
        };
        sleep(Duration::from_micros(self.random.u64(..SLOWEST)));
        self.write_back(count)?;
        self.promised = self.changes.len();
        Ok(())
    }
}

impl Drop for OpenFile {
    fn drop(&mut self) {
        // As long as the process lives, the system still writes what a closed file contains.
        let _ = self.write_back(self.changes.len());
    }
}
