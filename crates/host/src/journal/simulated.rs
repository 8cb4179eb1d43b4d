//! A disk in memory that forgets whatever was not synced, for tests.
//!
//! ```
//! use althing_host::journal::simulated::Disk;
//! use althing_host::journal::storage::{Storage, StoredFile};
//!
//! let disk = Disk::default();
//! disk.create("a")?.write_at(0, b"hello")?;
//! disk.cut_power(|| false); // Nothing that was not synced has reached the disk.
//! assert_eq!(disk.list()?, [""; 0]);
//! # std::io::Result::Ok(())
//! ```

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::{Arc, Mutex, MutexGuard};

use crate::journal::storage::{Storage, StoredFile};

/// What a disk writes completely or not at all.
const SECTOR: usize = 512;

/// A simulated disk with one folder. Its clones are the same disk.
///
/// It answers as a [`Folder`](super::storage::Folder) does on Unix, except that its lock is not a file and every name is
/// valid.
#[derive(Clone, Default)]
pub struct Disk(Arc<Mutex<State>>);

/// What goes wrong in an operation.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Fault {
    /// The machine or its process stops. This operation still reaches the system, but not the disk. All later ones fail
    /// until [`Disk::cut_power`] or [`Disk::kill`].
    Crash,
    /// The operation fails, and later ones succeed. A write stops in the middle. A sync forgets what it should have
    /// written, and a later one won't write it either, as in Linux.
    Failure(io::ErrorKind),
}

#[derive(Clone, Default)]
struct State {
    /// All files that were ever created.
    contents: Vec<Content>,
    /// The files by name, as the process sees them and as they are on the disk.
    names: BTreeMap<String, usize>,
    durable_names: BTreeMap<String, usize>,
    /// The changes that lead from the durable names to the others.
    changes: Vec<Change>,
    is_locked: bool,
    /// How often the process was killed. Its files and locks are no longer valid.
    restarts: u64,
    /// How many operations there were.
    operations: u64,
    fault: Option<(u64, Fault)>,
    has_stopped: bool,
}

#[derive(Clone, Default)]
struct Content {
    /// What the process sees.
    cached: Vec<u8>,
    durable: Vec<u8>,
    /// The sectors that may differ.
    dirty: BTreeSet<usize>,
}

#[derive(Clone)]
enum Change {
    Add(String, usize),
    Rename(String, String),
    Remove(String),
}

impl Disk {
    /// How many operations there were so far. Reading does not count.
    pub fn operations(&self) -> u64 {
        self.state().operations
    }

    /// Plans a fault for the operation after this number of operations.
    pub fn plan(&self, operations: u64, fault: Fault) {
        self.state().fault = Some((operations, fault));
    }

    /// Cuts the power, and starts the machine again. `survives` decides for each change that was not synced whether it
    /// has reached the disk. This may be a sector, the length of a file, or a change of a name.
    pub fn cut_power(&self, mut survives: impl FnMut() -> bool) {
        let mut state = self.state();
        let changes = std::mem::take(&mut state.changes);
        for change in changes.into_iter().filter(|_| survives()) {
            change.apply(&mut state.durable_names);
        }
        state.names = state.durable_names.clone();
        state.contents.iter_mut().for_each(|content| content.cut_power(&mut survives));
        state.kill();
    }

    /// Kills the process that uses the disk, as `kill -9` does. The system still has everything that it wrote.
    pub fn kill(&self) {
        self.state().kill();
    }

    /// An independent disk with the same content.
    #[must_use]
    pub fn copy(&self) -> Self {
        let mut state = self.state().clone();
        state.kill();
        Self(Arc::new(Mutex::new(state)))
    }

    /// Changes a file behind the back of the process. If there is no such file, does nothing.
    pub fn tamper(&self, name: &str, change: impl FnOnce(&mut Vec<u8>)) {
        let mut state = self.state();
        if let Some(id) = state.names.get(name).copied() {
            let content = &mut state.contents[id];
            change(&mut content.cached);
            content.durable.clone_from(&content.cached);
            content.dirty.clear();
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        crate::lock(&self.0)
    }
}

impl State {
    fn kill(&mut self) {
        self.restarts += 1;
        self.is_locked = false;
        self.fault = None;
        self.has_stopped = false;
    }

    /// Counts an operation, and returns the fault that is planned for it. Fails after a crash.
    fn begin(&mut self) -> io::Result<Option<Fault>> {
        if self.has_stopped {
            return Err(stopped());
        }
        let fault = self.fault.and_then(|(at, fault)| (at == self.operations).then_some(fault));
        self.operations += 1;
        self.has_stopped = fault == Some(Fault::Crash);
        Ok(fault)
    }

    fn change_name(&mut self, change: Change) -> io::Result<()> {
        let is_missing = match &change {
            Change::Add(..) => false,
            Change::Rename(name, _) | Change::Remove(name) => !self.names.contains_key(name),
        };
        match self.begin()? {
            Some(Fault::Failure(kind)) => Err(kind.into()),
            Some(Fault::Crash) if is_missing => Err(stopped()),
            None if is_missing => Err(io::ErrorKind::NotFound.into()),
            // The change may have reached the disk all the same.
            fault => {
                change.clone().apply(&mut self.names);
                self.changes.push(change);
                fault.map_or(Ok(()), |_| Err(stopped()))
            }
        }
    }
}

impl Change {
    fn apply(self, names: &mut BTreeMap<String, usize>) {
        match self {
            Self::Add(name, id) => {
                names.insert(name, id);
            }
            Self::Rename(from, to) => {
                if let Some(id) = names.remove(&from) {
                    names.insert(to, id);
                }
            }
            Self::Remove(name) => {
                names.remove(&name);
            }
        }
    }
}

impl Content {
    fn write_at(&mut self, offset: usize, bytes: &[u8]) {
        // An empty write does not extend a real file, even past its end.
        if bytes.is_empty() {
            return;
        }
        let end = offset + bytes.len();
        self.mark(offset.min(self.cached.len()), end);
        let length = self.cached.len().max(end);
        resize(&mut self.cached, length);
        self.cached[offset..end].copy_from_slice(bytes);
    }

    fn truncate(&mut self, length: usize) {
        self.mark(length.min(self.cached.len()), length.max(self.cached.len()));
        resize(&mut self.cached, length);
    }

    fn mark(&mut self, start: usize, end: usize) {
        self.dirty.extend(start / SECTOR..end.div_ceil(SECTOR));
    }

    fn sync(&mut self) {
        resize(&mut self.durable, self.cached.len());
        for sector in std::mem::take(&mut self.dirty) {
            self.write_back(sector);
        }
    }

    /// Copies a sector to the disk, as far as both have it.
    fn write_back(&mut self, sector: usize) {
        let end = ((sector + 1) * SECTOR).min(self.cached.len()).min(self.durable.len());
        let start = (sector * SECTOR).min(end);
        self.durable[start..end].copy_from_slice(&self.cached[start..end]);
    }

    fn cut_power(&mut self, survives: &mut impl FnMut() -> bool) {
        let dirty = std::mem::take(&mut self.dirty);
        if !dirty.is_empty() {
            // The length reaches the disk on its own.
            let length = if survives() { self.cached.len() } else { self.durable.len() };
            resize(&mut self.durable, length);
            dirty.into_iter().filter(|_| survives()).for_each(|sector| self.write_back(sector));
        }
        self.cached.clone_from(&self.durable);
    }
}

/// Cuts the bytes, or pads them with zeros. In an unoptimised build, [`Vec::resize`] would add them one by one.
fn resize(bytes: &mut Vec<u8>, length: usize) {
    bytes.truncate(length);
    bytes.extend_from_slice(&vec![0; length - bytes.len()]);
}

fn stopped() -> io::Error {
    io::Error::other("the simulated machine has stopped")
}

/// The lock of a simulated disk.
pub struct Lock {
    disk: Disk,
    restarts: u64,
}

impl Drop for Lock {
    fn drop(&mut self) {
        let mut state = self.disk.state();
        state.is_locked &= state.restarts != self.restarts;
    }
}

/// An open file of a simulated disk.
pub struct OpenFile {
    disk: Disk,
    restarts: u64,
    id: usize,
}

impl OpenFile {
    /// The content of the file, unless the process was killed since it opened it.
    fn with<T>(&self, work: impl FnOnce(&mut State, usize) -> io::Result<T>) -> io::Result<T> {
        let mut state = self.disk.state();
        if state.restarts != self.restarts {
            return Err(io::Error::other("the process was killed"));
        }
        work(&mut state, self.id)
    }
}

impl Storage for Disk {
    type File = OpenFile;
    type Lock = Lock;

    fn lock(&self) -> io::Result<Option<Lock>> {
        let mut state = self.state();
        let was_locked = std::mem::replace(&mut state.is_locked, true);
        Ok((!was_locked).then(|| Lock { disk: self.clone(), restarts: state.restarts }))
    }

    fn list(&self) -> io::Result<Vec<String>> {
        Ok(self.state().names.keys().cloned().collect())
    }

    fn create(&self, name: &str) -> io::Result<OpenFile> {
        let mut state = self.state();
        if let Some(id) = state.names.get(name).copied() {
            // It stays the same file: open handles see it emptied, and only a sync of the file makes that durable.
            let mut file = OpenFile { disk: self.clone(), restarts: state.restarts, id };
            drop(state);
            file.truncate(0)?;
            return Ok(file);
        }
        let id = state.contents.len();
        state.contents.push(Content::default());
        state.change_name(Change::Add(name.to_string(), id))?;
        Ok(OpenFile { disk: self.clone(), restarts: state.restarts, id })
    }

    fn open(&self, name: &str) -> io::Result<OpenFile> {
        let state = self.state();
        let id = *state.names.get(name).ok_or(io::ErrorKind::NotFound)?;
        Ok(OpenFile { disk: self.clone(), restarts: state.restarts, id })
    }

    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        self.state().change_name(Change::Rename(from.to_string(), to.to_string()))
    }

    fn remove(&self, name: &str) -> io::Result<()> {
        self.state().change_name(Change::Remove(name.to_string()))
    }

    fn sync(&self) -> io::Result<()> {
        let mut state = self.state();
        match state.begin()? {
            None => {
                state.changes.clear();
                state.durable_names = state.names.clone();
                Ok(())
            }
            Some(Fault::Failure(kind)) => Err(kind.into()),
            Some(Fault::Crash) => Err(stopped()),
        }
    }

    fn describe(&self, name: &str) -> String {
        format!("simulated disk/{name}")
    }
}

impl StoredFile for OpenFile {
    fn read(&mut self) -> io::Result<Vec<u8>> {
        self.with(|state, id| Ok(state.contents[id].cached.clone()))
    }

    fn write_at(&mut self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        let offset = usize::try_from(offset).map_err(io::Error::other)?;
        self.with(|state, id| {
            let fault = state.begin()?;
            let content = &mut state.contents[id];
            match fault {
                None => {
                    content.write_at(offset, bytes);
                    Ok(())
                }
                Some(Fault::Failure(kind)) => {
                    content.write_at(offset, &bytes[..bytes.len() / 2]);
                    Err(kind.into())
                }
                Some(Fault::Crash) => {
                    content.write_at(offset, bytes);
                    Err(stopped())
                }
            }
        })
    }

    fn truncate(&mut self, length: u64) -> io::Result<()> {
        let length = usize::try_from(length).map_err(io::Error::other)?;
        self.with(|state, id| match state.begin()? {
            Some(Fault::Failure(kind)) => Err(kind.into()),
            fault => {
                state.contents[id].truncate(length);
                fault.map_or(Ok(()), |_| Err(stopped()))
            }
        })
    }

    fn sync(&mut self) -> io::Result<()> {
        self.with(|state, id| match state.begin()? {
            None => {
                state.contents[id].sync();
                Ok(())
            }
            Some(Fault::Failure(kind)) => {
                state.contents[id].dirty.clear();
                Err(kind.into())
            }
            Some(Fault::Crash) => Err(stopped()),
        })
    }
}
