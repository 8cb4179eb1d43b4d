//! Files that only grow, in blocks with checksums.

use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};

use parking_lot::Mutex;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::SpillError;
use crate::search::table::Fingerprint;

/// A block begins with its length and its checksum.
const HEADER: usize = 16;

/// A file of blocks. Several threads can use it.
pub(super) struct Blocks {
    path: PathBuf,
    /// The file and its length.
    file: Mutex<(File, u64)>,
}

impl Blocks {
    /// Opens or creates a file, and drops what a crash may have left after the first `length` bytes.
    pub(super) fn open(path: PathBuf, length: u64) -> Result<Self, SpillError> {
        let file = File::options().read(true).write(true).create(true).truncate(false).open(&path);
        let file = file.map_err(failed(&path))?;
        if file.metadata().map_err(failed(&path))?.len() < length {
            return Err(SpillError::Damaged(path));
        }
        file.set_len(length).map_err(failed(&path))?;
        Ok(Self { path, file: Mutex::new((file, length)) })
    }

    pub(super) fn len(&self) -> u64 {
        self.file.lock().1
    }

    pub(super) fn append(&self, block: &[u8]) -> Result<(), SpillError> {
        let header = [(block.len() as u64).to_le_bytes(), Fingerprint::of(&block).to_bytes()];
        let (file, length) = &mut *self.file.lock();
        file.seek(SeekFrom::Start(*length))
            .and_then(|_| file.write_all(header.as_flattened()))
            .and_then(|()| file.write_all(block))
            .map_err(failed(&self.path))?;
        *length += (HEADER + block.len()) as u64;
        Ok(())
    }

    /// Makes all blocks durable, and returns the length of the file.
    pub(super) fn sync(&self) -> Result<u64, SpillError> {
        let (file, length) = &*self.file.lock();
        file.sync_data().map_err(failed(&self.path))?;
        Ok(*length)
    }

    /// Reads the block at a position, and moves the position to the next one. `None` at the end of the file.
    pub(super) fn read(&self, position: &mut u64) -> Result<Option<Vec<u8>>, SpillError> {
        let (file, length) = &mut *self.file.lock();
        if *position == *length {
            return Ok(None);
        }
        let left = length.checked_sub(*position + HEADER as u64).ok_or_else(|| self.damaged())?;
        let mut header = [[0; 8]; 2];
        file.seek(SeekFrom::Start(*position))
            .and_then(|_| file.read_exact(header.as_flattened_mut()))
            .map_err(failed(&self.path))?;
        let size = u64::from_le_bytes(header[0]);
        if size > left {
            return Err(self.damaged());
        }
        let mut block = vec![0; size as usize];
        file.read_exact(&mut block).map_err(failed(&self.path))?;
        if Fingerprint::of(&block).to_bytes() != header[1] {
            return Err(self.damaged());
        }
        *position += HEADER as u64 + size;
        Ok(Some(block))
    }

    /// Like [`Self::read`], for a block that [`encode`] has made.
    pub(super) fn decode<T: DeserializeOwned>(&self, position: &mut u64) -> Result<Option<T>, SpillError> {
        self.read(position)?.map(|block| postcard::from_bytes(&block).map_err(|_| self.damaged())).transpose()
    }

    pub(super) fn damaged(&self) -> SpillError {
        SpillError::Damaged(self.path.clone())
    }
}

pub(super) fn encode(value: &impl Serialize) -> Vec<u8> {
    postcard::to_vec(value).expect("numbers and lists can be encoded")
}

/// Adds the name of the file to an error.
pub(super) fn failed(path: &Path) -> impl Fn(io::Error) -> SpillError {
    move |error| SpillError::Io { path: path.to_owned(), error }
}
