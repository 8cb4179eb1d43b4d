//! The format of a backup.
//!
//! | part | bytes |
//! |---|---|
//! | header | a line of JSON that begins with `{"althing_backup":` and the version of the format. It also has the [`Schema`] of the state |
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
use crate::node::{Portable, Status};
use crate::schema::{Decoder, Root, Schema, Unreadable};
use crate::{journal, log};

const VERSION: u32 = 1;
const MAX_HEADER_BYTES: u64 = 4 << 20;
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
    /// The cluster's term. Backups of release 0.10.0 lack this field and the next.
    #[serde(default)]
    pub term: u64,
    #[serde(default)]
    schema: Schema,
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
            term: status.machine.term,
            schema: Schema::default(),
        }
    }
}

/// The bytes of a backup file, piece by piece.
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

impl<D: Durable + Portable> Backup<D> {
    /// Checks that all parts read back, which also describes their types for the header.
    fn first_line(&mut self, mut header: Header, state: &D) -> io::Result<Vec<u8>> {
        for part in parts(state) {
            header.schema.extend(&journal::check_state(&part).map_err(io::Error::other)?);
        }

        let line = (serde_json::to_string(&header)? + "\n").into_bytes();
        self.add_to_checksum(&line);
        Ok(line)
    }

    /// The next part, or the end.
    fn next_piece(&mut self, state: &D) -> io::Result<Vec<u8>> {
        self.part = state.part_after(self.part.as_ref());
        let content = self.part.as_ref().map(postcard::to_vec).transpose().map_err(io::Error::other)?;
        let length = content.as_ref().map_or(0, |content| LENGTH_BYTES + content.len() as u64);

        let content = content.unwrap_or_default();
        Ok([&length.to_le_bytes()[..], &content, &self.add_to_checksum(&content)].concat())
    }
}

impl<D: Durable + Portable> Iterator for Backup<D> {
    type Item = io::Result<Vec<u8>>;

    fn next(&mut self) -> Option<Self::Item> {
        let state = self.state.take()?;
        let header = self.header.take();
        let is_first = header.is_some();
        let piece = match header {
            Some(header) => self.first_line(header, &state),
            None => self.next_piece(&state),
        };

        match &piece {
            // The client only sees that the backup ends too early.
            Err(error) => log::error!("cannot make a backup: {error}"),
            Ok(_) if is_first || self.part.is_some() => self.state = Some(state),
            Ok(_) => {}
        }
        Some(piece)
    }
}

fn parts<D: Durable>(state: &D) -> impl Iterator<Item = D> {
    successors(state.part_after(None), |part| state.part_after(Some(part)))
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
        let mut decoder = Decoder::new(std::mem::take(&mut self.header.schema));
        let mut state = D::default();
        let mut first = None;
        let mut previous = D::default();
        while let Some(bytes) = self.next_part()? {
            let part: D = self.decode(&mut decoder, &bytes)?;
            state.add_part(part.clone());

            let first = first.get_or_insert_with(|| part.clone());
            if state.has_lost_parts(first, &previous, &part) {
                let problem =
                    "has several parts, but each replaces the earlier ones: implement `Durable::add_part`";
                return Err(invalid(self.path, problem));
            }
            previous = part;
        }
        Ok(state)
    }

    fn decode<D: Portable>(&self, decoder: &mut Decoder, bytes: &[u8]) -> Result<D, Error> {
        let problem = match decoder.decode(Root::State, bytes) {
            Ok((part, [])) => return Ok(part),
            Err(Unreadable::Changed(change)) => format!(
                "was written with other types: {change}. Restore it with the program that has made it, and convert that folder \
                 with `Migrations`"
            ),
            Ok(_) | Err(Unreadable::Invalid(_)) => {
                "has data that this version of the program cannot read".into()
            }
        };
        Err(invalid(self.path, problem))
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
        assert_eq!(pieces(Lossy(1, 2)), [false]);
    }
}
