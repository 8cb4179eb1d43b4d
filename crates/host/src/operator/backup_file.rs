//! The format of a backup.
//!
//! | part | bytes |
//! |---|---|
//! | header | a line of JSON that begins with `{"althing_backup":` and the version of the format |
//! | each [part](Durable::part_after) of the state | 8 length of the part plus 8, the part in `postcard`, 8 checksum |
//! | end | 8 zeros, 8 checksum |
//!
//! Numbers are little-endian. Each checksum is XXH3, seeded with the previous one; the first seed is the header's checksum.
//! So a part that is missing, moved or from another file is noticed.

use std::fs::File;
use std::io::{self, BufRead, BufReader, Read};
use std::iter::successors;
use std::path::Path;
use std::time::SystemTime;

use althing::Durable;
use serde::{Deserialize, Serialize};
use tokio::sync::OwnedSemaphorePermit;
use twox_hash::XxHash3_64;

use super::error::Error;
use crate::log;
use crate::node::{Portable, Status};

const VERSION: u32 = 1;
const MAX_HEADER_BYTES: u64 = 16 << 10;
/// The length field counts itself, so that an empty part differs from the end.
const LENGTH_BYTES: u64 = 8;

/// The first line.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Header {
    althing_backup: u32,
    pub program: String,
    pub data_version: u32,
    /// The cluster's full name.
    pub cluster: String,
    pub members: Vec<u32>,
    /// When the backup was taken, in RFC 3339.
    pub taken: String,
    pub rescue: bool,
}

impl Header {
    pub(super) fn new(program: &str, data_version: u32, status: Status, rescue: bool) -> Self {
        let members = status.machine.voters.union(status.machine.learners);
        Self {
            althing_backup: VERSION,
            program: program.into(),
            data_version,
            cluster: status.cluster,
            members: members.iter().map(althing::NodeId::get).collect(),
            taken: humantime::format_rfc3339_seconds(SystemTime::now().max(SystemTime::UNIX_EPOCH))
                .to_string(),
            rescue,
        }
    }
}

/// The bytes of a backup file, piece by piece.
///
/// It logs an error if [`Durable::add_part`] would keep only the state's last part. The file still has all parts.
pub struct Backup<D> {
    header: Option<Header>,
    /// `None` after the end.
    state: Option<D>,
    part: Option<D>,
    checksum: u64,
    _permit: OwnedSemaphorePermit,
}

impl<D> Backup<D> {
    pub(super) fn new(header: Header, state: D, permit: OwnedSemaphorePermit) -> Self {
        Self { header: Some(header), state: Some(state), part: None, checksum: 0, _permit: permit }
    }

    fn add_to_checksum(&mut self, bytes: &[u8]) -> [u8; 8] {
        self.checksum = XxHash3_64::oneshot_with_seed(self.checksum, bytes);
        self.checksum.to_le_bytes()
    }
}

impl<D: Durable + Portable> Iterator for Backup<D> {
    type Item = io::Result<Vec<u8>>;

    fn next(&mut self) -> Option<Self::Item> {
        if let Some(header) = self.header.take() {
            let line = serde_json::to_string(&header).map(|line| (line + "\n").into_bytes());
            return Some(line.inspect(|line| _ = self.add_to_checksum(line)).map_err(io::Error::other));
        }
        let state = self.state.take()?;
        if self.part.is_none() && keeps_only_last_part(&state) {
            log::error!(
                "each part of the state replaces the earlier ones, so a snapshot or a restore loses data: \
                 implement `Durable::add_part`, so that the parts of `part_after` add up to the state"
            );
        }

        self.part = state.part_after(self.part.as_ref());
        let (length, content) = match self.part.as_ref().map(crate::journal::encode_checked) {
            None => (0, Vec::new()),
            Some(Err(error)) => {
                // The client only sees that the backup ends too early.
                log::error!("cannot make a backup: {error}");
                return Some(Err(io::Error::other(error)));
            }
            Some(Ok(content)) => {
                self.state = Some(state);
                (LENGTH_BYTES + content.len() as u64, content)
            }
        };
        Some(Ok([&length.to_le_bytes()[..], &content, &self.add_to_checksum(&content)].concat()))
    }
}

/// Whether adding up the parts leaves only the last one, although the state has more. It stops as soon as two parts are
/// merged, so it never builds a copy of a state that has many.
fn keeps_only_last_part<D: Durable>(state: &D) -> bool {
    let mut sum = D::default();
    for part in successors(state.part_after(None), |part| state.part_after(Some(part))) {
        sum.add_part(part.clone());
        if sum != part {
            return false;
        }
    }
    sum != *state
}

/// Reads a backup file.
pub(super) struct Reader<'a> {
    path: &'a Path,
    file: BufReader<File>,
    pub header: Header,
    checksum: u64,
}

impl<'a> Reader<'a> {
    pub(super) fn open(path: &'a Path) -> Result<Self, Error> {
        let (mut file, mut line) =
            (BufReader::new(File::open(path).map_err(Error::of_file(path))?), Vec::new());
        (&mut file).take(MAX_HEADER_BYTES).read_until(b'\n', &mut line).map_err(Error::of_file(path))?;
        let header: serde_json::Value = serde_json::from_slice(&line).unwrap_or_default();
        let header = match header["althing_backup"].as_u64() {
            Some(version) if version == u64::from(VERSION) => serde_json::from_value(header)
                .map_err(|error| invalid(path, format!("is damaged in its first line: {error}")))?,
            Some(version) => {
                return Err(invalid(
                    path,
                    format!("has format version {version}, but this program reads {VERSION}"),
                ));
            }
            None if line.starts_with(b"\x1f\x8b") => {
                return Err(invalid(path, "is compressed: unpack it first"));
            }
            None => return Err(invalid(path, "is not a backup")),
        };
        Ok(Self { path, file, header, checksum: XxHash3_64::oneshot_with_seed(0, &line) })
    }

    /// Checks all checksums.
    pub(super) fn verify(mut self) -> Result<(), Error> {
        while self.next_part()?.is_some() {}
        Ok(())
    }

    /// Reads the state. A part is decoded only if its checksum is right.
    pub(super) fn state<D: Durable + Portable>(mut self) -> Result<D, Error> {
        let mut state = D::default();
        while let Some(bytes) = self.next_part()? {
            match postcard::take_from_bytes(&bytes) {
                Ok((part, [])) => state.add_part(part),
                _ => return Err(invalid(self.path, "has data that this version of the program cannot read")),
            }
        }
        Ok(state)
    }

    fn next_part(&mut self) -> Result<Option<Vec<u8>>, Error> {
        let length = self.number()?;
        let content = self.bytes(length.saturating_sub(LENGTH_BYTES))?;
        self.checksum = XxHash3_64::oneshot_with_seed(self.checksum, &content);
        if self.number()? != self.checksum || (1..LENGTH_BYTES).contains(&length) {
            return Err(invalid(self.path, "is damaged: a checksum is wrong"));
        }
        if length == 0 && !self.file.fill_buf().map_err(Error::of_file(self.path))?.is_empty() {
            return Err(invalid(self.path, "is damaged: something follows its end"));
        }
        Ok((length > 0).then_some(content))
    }

    fn number(&mut self) -> Result<u64, Error> {
        Ok(self.bytes(8)?.iter().rev().fold(0, |number, byte| number << 8 | u64::from(*byte)))
    }

    /// The buffer grows as bytes arrive, because a damaged length could ask for any amount of memory.
    fn bytes(&mut self, count: u64) -> Result<Vec<u8>, Error> {
        let mut bytes = Vec::new();
        (&mut self.file).take(count).read_to_end(&mut bytes).map_err(Error::of_file(self.path))?;
        if (bytes.len() as u64) < count {
            return Err(invalid(self.path, "is incomplete or damaged: it ends too early"));
        }
        Ok(bytes)
    }
}

pub(super) fn invalid(file: &Path, problem: impl Into<String>) -> Error {
    Error::Backup { file: file.to_path_buf(), problem: problem.into() }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;

    #[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
    struct Lossy(u8, #[serde(skip)] u8);

    impl Durable for Lossy {
        type Write = ();

        fn apply(&mut self, (): &()) {}
    }

    #[test]
    fn a_backup_that_would_not_read_back_gets_no_end() {
        let pieces = |state| {
            let permit = Arc::new(tokio::sync::Semaphore::new(1)).try_acquire_owned().expect("it is free");
            let backup = Backup::new(Header::new("test", 1, Status::default(), false), state, permit);
            backup.map(|piece| piece.is_ok()).collect::<Vec<_>>()
        };
        assert_eq!(pieces(Lossy(1, 0)), [true, true, true]);
        assert_eq!(pieces(Lossy(1, 2)), [true, false]);
    }
}
