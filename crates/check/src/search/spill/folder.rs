//! The files of a search.
//!
//! | file | contents |
//! |---|---|
//! | `owner` | which search of which program this is; it is locked while the search runs |
//! | `even`, `odd` | the states of the level that is being expanded, and those of the next |
//! | `seen` | the fingerprints of all states, in sorted runs |
//! | `ways` | how each state was reached |
//! | `numbers` | what the numbers in the states stand for: see [`numbering`](crate::space::numbering) |
//! | `checkpoint` | how far the search has come, and how long the other files are |
//!
//! The checkpoint is replaced in one step, after everything that it counts is durable. Whatever was written later is
//! dropped when the search resumes.

use std::fs::{self, File, TryLockError};
use std::io::{ErrorKind, Read, Write};
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use super::SpillError;
use super::blocks::{Blocks, encode, failed};
use crate::search::tally::Tally;
use crate::search::ways::Reached;

pub(super) struct Folder {
    path: PathBuf,
    _lock: File,
    /// The level that is being expanded, and how much of it has been.
    pub(super) current: Blocks,
    pub(super) taken: Taken,
    pub(super) next: Blocks,
    pub(super) seen: Blocks,
    pub(super) ways: Blocks,
    pub(super) numbers: Blocks,
    /// Where each complete level ends in `ways`.
    ends: Vec<u64>,
}

/// How much of a level has been expanded.
#[derive(Clone, Copy, Default, Serialize, Deserialize)]
pub(super) struct Taken {
    pub(super) bytes: u64,
    pub(super) states: usize,
}

#[derive(Default, Serialize, Deserialize)]
struct Checkpoint {
    /// The lengths of the files, in the order of the fields of [`Folder`].
    lengths: [u64; 5],
    taken: Taken,
    ends: Vec<u64>,
    tally: Option<Tally>,
}

impl Folder {
    /// Opens or creates the folder of a search. Also returns how far the search had come, if it has a checkpoint.
    pub(super) fn open(path: &Path, owner: &str) -> Result<(Self, Option<Tally>), SpillError> {
        let lock = claim(path, owner)?;
        // Files are about to be cut to fit the checkpoint, so an older one must not come back after a power cut.
        sync_folder(path)?;
        let Checkpoint { lengths, taken, ends, tally } = read_checkpoint(path.join("checkpoint"))?;
        let [current, next, seen, ways, numbers] = lengths;
        let open = |name, length| Blocks::open(path.join(name), length);
        let folder = Self {
            path: path.to_owned(),
            _lock: lock,
            current: open(file_of(ends.len() + 1), current)?,
            taken,
            next: open(file_of(ends.len()), next)?,
            seen: open("seen", seen)?,
            ways: open("ways", ways)?,
            numbers: open("numbers", numbers)?,
            ends,
        };
        sync_folder(path)?;
        Ok((folder, tally))
    }

    /// Whether every state of the current level has been taken.
    pub(super) fn is_exhausted(&self) -> bool {
        self.taken.bytes == self.current.len()
    }

    /// Writes a checkpoint. If the current level is exhausted, the next one takes its place.
    pub(super) fn save(&mut self, tally: Tally) -> Result<(), SpillError> {
        let mut next = self.next.sync()?;
        if self.is_exhausted() {
            std::mem::swap(&mut self.current, &mut self.next);
            (self.taken, next) = (Taken::default(), 0);
            self.ends.push(self.ways.len());
        }
        let lengths = [self.current.len(), next, self.seen.sync()?, self.ways.sync()?, self.numbers.sync()?];
        let checkpoint =
            Checkpoint { lengths, taken: self.taken, ends: self.ends.clone(), tally: Some(tally) };
        // With a fixed name, the next checkpoint overwrites a draft that a killed search has left.
        let draft = self.path.join("checkpoint.new");
        let file = Blocks::open(draft.clone(), 0)?;
        file.append(&encode(&checkpoint))?;
        file.sync()?;
        fs::rename(&draft, self.path.join("checkpoint")).map_err(failed(&draft))?;
        sync_folder(&self.path)?;
        // Only now may an exhausted level be dropped: the previous checkpoint needed it.
        self.next = Blocks::open(self.path.join(file_of(self.ends.len())), next)?;
        Ok(())
    }

    /// How the state with this number in a complete level was reached.
    pub(super) fn reached(&self, level: usize, mut number: usize) -> Result<Reached, SpillError> {
        let mut position = self.ends[..level].last().copied().unwrap_or(0);
        while let Some(part) = self.ways.decode::<Vec<Reached>>(&mut position)? {
            match part.get(number) {
                Some(reached) => return Ok(*reached),
                None => number -= part.len(),
            }
        }
        Err(self.ways.damaged())
    }
}

fn file_of(level: usize) -> &'static str {
    ["even", "odd"][level % 2]
}

/// Locks a folder that is empty or belongs to this owner.
fn claim(folder: &Path, owner: &str) -> Result<File, SpillError> {
    fs::create_dir_all(folder).map_err(failed(folder))?;
    let path = folder.join("owner");
    let mut entries = fs::read_dir(folder).map_err(failed(folder))?;
    let is_unused = entries.all(|entry| entry.is_ok_and(|entry| entry.path() == path));
    if !is_unused && !path.exists() {
        return Err(SpillError::NotEmpty(folder.to_owned()));
    }
    let mut file = File::options().read(true).append(true).create(true).open(&path).map_err(failed(&path))?;
    file.try_lock().map_err(|error| match error {
        TryLockError::WouldBlock => SpillError::InUse(folder.to_owned()),
        TryLockError::Error(error) => failed(&path)(error),
    })?;
    let mut written = Vec::new();
    file.read_to_end(&mut written).map_err(failed(&path))?;
    if is_unused && written.is_empty() {
        file.write_all(owner.as_bytes()).and_then(|()| file.sync_all()).map_err(failed(&path))?;
        sync_folder(folder)?;
    } else if written != owner.as_bytes() {
        return Err(SpillError::Foreign(folder.to_owned()));
    }
    Ok(file)
}

fn read_checkpoint(path: PathBuf) -> Result<Checkpoint, SpillError> {
    let length = match fs::metadata(&path) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Checkpoint::default()),
        metadata => metadata.map_err(failed(&path))?.len(),
    };
    let file = Blocks::open(path, length)?;
    file.decode(&mut 0)?.ok_or_else(|| file.damaged())
}

/// Makes the names of the files durable. Only Unix can open a folder for that.
fn sync_folder(path: &Path) -> Result<(), SpillError> {
    if cfg!(unix) { File::open(path).and_then(|it| it.sync_all()).map_err(failed(path)) } else { Ok(()) }
}
