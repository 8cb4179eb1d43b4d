//! The format of all files: a head, then frames.
//!
//! | part | bytes |
//! |---|---|
//! | head | 8 `althing` and a line feed, 4 format version, 4 length of the rest, 8 checksum, the rest, 8 checksum |
//! | frame | 8 number, 4 length of the content, 4 writes in it, 8 checksum of the content, 8 checksum of these four |
//!
//! Numbers are little-endian. The first 24 bytes are the same in every version of the format, so that a version can be
//! told from damage.
//!
//! The contents are encoded by `postcard`, and decoded only if their checksum is right: `postcard` does not limit how deeply
//! values are nested.

use std::hash::{BuildHasher, RandomState};
use std::ops::Range;

use postcard::ser_flavors::Flavor;
use serde::{Deserialize, Serialize};
use twox_hash::XxHash3_64;

use crate::EncodingError;
use crate::journal::error::Error;

/// The version of the format that this program reads and writes.
pub(super) const VERSION: u32 = 1;
const MAGIC: [u8; 8] = *b"althing\n";
const HEAD: usize = 24;
const FRAME_HEAD: usize = 32;
const SUM: usize = 8;

/// What the head of a file says.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Head {
    /// The version of the format, which is among the first 24 bytes.
    #[serde(skip)]
    pub version: u32,
    /// Who the folder belongs to.
    pub identity: String,
    /// The name of this file.
    pub name: String,
    /// The number of the first group that comes after the checkpoint, or that is in the segment.
    pub first: u64,
    /// A random number. Without it, nobody can write bytes that look like a frame. So no client can
    /// hide one in its data.
    #[serde(with = "postcard::fixint::le")]
    pub salt: u64,
}

impl Head {
    pub(super) fn new(identity: &str, name: &str, first: u64) -> Self {
        let salt = RandomState::new().hash_one(name);
        Self { version: VERSION, identity: identity.to_string(), name: name.to_string(), first, salt }
    }

    pub(super) fn encode(&self) -> Result<Vec<u8>, Error> {
        let rest = postcard::to_vec(self).map_err(Error::encode)?;
        let length = u32::try_from(rest.len()).map_err(|_| Error::TooLarge)?;
        let mut bytes = [&MAGIC[..], &self.version.to_le_bytes(), &length.to_le_bytes()].concat();
        bytes.extend(checksum(0, &bytes).to_le_bytes());
        bytes.extend(&rest);
        bytes.extend(checksum(0, &rest).to_le_bytes());
        Ok(bytes)
    }

    /// Reads the head of a file and checks that it has this name. Also returns where the frames begin.
    pub(super) fn decode(bytes: &[u8], file: &str, name: &str) -> Result<(Self, usize), Error> {
        Self::decode_up_to(VERSION, bytes, file, name)
    }

    /// The same for a kind of file that has later versions.
    pub(super) fn decode_up_to(
        supported: u32,
        bytes: &[u8],
        file: &str,
        name: &str,
    ) -> Result<(Self, usize), Error> {
        let damaged = |problem| Error::Damaged { file: file.to_string(), offset: 0, problem };
        let start = bytes.get(..HEAD).ok_or(damaged("the file is too short"))?;
        if start[..8] != MAGIC || checksum(0, &start[..16]) != u64_at(start, 16) {
            return Err(damaged("this is not the head of a journal"));
        }
        let found = u32_at(start, 8);
        if !(VERSION..=supported).contains(&found) {
            return Err(Error::Version { file: file.to_string(), found, supported });
        }
        let end = HEAD.saturating_add(u32_at(start, 12) as usize);
        let rest = bytes.get(HEAD..end).ok_or(damaged("the head is cut"))?;
        let sum = bytes.get(end..end.saturating_add(SUM)).ok_or(damaged("the head is cut"))?;
        if checksum(0, rest) != u64_at(sum, 0) {
            return Err(damaged("the checksum of the head is wrong"));
        }
        let head: Self = postcard::from_bytes(rest).map_err(|error| Error::Unreadable {
            file: file.to_string(),
            offset: HEAD as u64,
            source: EncodingError::of_decoder(error),
        })?;
        if head.name != name {
            return Err(damaged("the file was renamed"));
        }
        Ok((Self { version: found, ..head }, end + SUM))
    }
}

/// A frame that is being filled.
pub(super) struct Frame {
    /// Room for the head, then the content.
    bytes: Vec<u8>,
}

impl Frame {
    pub(super) fn new() -> Self {
        Self { bytes: vec![0; FRAME_HEAD] }
    }

    /// The size of the content.
    pub(super) fn len(&self) -> usize {
        self.bytes.len() - FRAME_HEAD
    }

    /// The content.
    pub(super) fn content(&self) -> &[u8] {
        &self.bytes[FRAME_HEAD..]
    }

    /// Removes what comes after the first `length` bytes of the content.
    pub(super) fn truncate(&mut self, length: usize) {
        self.bytes.truncate(FRAME_HEAD + length);
    }

    /// Fills in the head, and returns what to write at this offset.
    pub(super) fn seal(&mut self, at: Place, writes: u32) -> Result<&[u8], Error> {
        let length = u32::try_from(self.len()).map_err(|_| Error::TooLarge)?;
        let content = checksum(0, self.content());
        let head = FrameHead { number: at.number, length, writes, content };
        self.bytes[..FRAME_HEAD].copy_from_slice(&head.encode(at.salt, at.offset));
        Ok(&self.bytes)
    }
}

/// `postcard` writes values into it.
impl Flavor for Frame {
    type Output = ();
    type PushError = !;
    type FinalizeError = !;

    fn try_extend(&mut self, bytes: &[u8]) -> Result<(), !> {
        self.bytes.extend_from_slice(bytes);
        Ok(())
    }

    fn try_push(&mut self, byte: u8) -> Result<(), !> {
        self.bytes.push(byte);
        Ok(())
    }

    fn finalize(self) -> Result<(), !> {
        Ok(())
    }
}

/// Where the next frame of a file goes, and its number.
#[derive(Clone, Copy)]
pub(super) struct Place {
    pub salt: u64,
    pub offset: u64,
    pub number: u64,
}

struct FrameHead {
    number: u64,
    length: u32,
    writes: u32,
    content: u64,
}

impl FrameHead {
    fn encode(&self, salt: u64, offset: u64) -> [u8; FRAME_HEAD] {
        let mut bytes = [0; FRAME_HEAD];
        bytes[..8].copy_from_slice(&self.number.to_le_bytes());
        bytes[8..12].copy_from_slice(&self.length.to_le_bytes());
        bytes[12..16].copy_from_slice(&self.writes.to_le_bytes());
        bytes[16..24].copy_from_slice(&self.content.to_le_bytes());
        let sum = checksum(salt ^ offset, &bytes[..24]);
        bytes[24..].copy_from_slice(&sum.to_le_bytes());
        bytes
    }

    /// Reads the head at the beginning of these bytes, if there is one that was written for this offset.
    fn decode(bytes: &[u8], salt: u64, offset: u64) -> Option<Self> {
        let bytes = bytes.get(..FRAME_HEAD)?;
        (checksum(salt ^ offset, &bytes[..24]) == u64_at(bytes, 24)).then(|| Self {
            number: u64_at(bytes, 0),
            length: u32_at(bytes, 8),
            writes: u32_at(bytes, 12),
            content: u64_at(bytes, 16),
        })
    }
}

/// Reads the intact frames of a file. Their numbers must be consecutive.
pub(super) struct Frames<'a> {
    pub bytes: &'a [u8],
    /// Where the next frame begins: `offset <= bytes.len()`.
    pub offset: usize,
    pub salt: u64,
    /// The number of the next frame.
    pub number: u64,
}

/// An intact frame.
#[derive(Clone)]
pub(super) struct Found {
    /// Where it begins.
    pub offset: usize,
    /// Where its content is.
    pub content: Range<usize>,
    /// How many writes that is.
    pub writes: u32,
}

/// What comes after the intact frames of a file.
pub(super) enum Tail {
    /// Nothing, or zeros.
    Empty,
    /// Remains of a single frame. It may be the one that was being written during a power cut.
    LastFrame {
        /// Where they end. Only zeros follow.
        end: usize,
    },
    /// A damaged frame with others behind it.
    MoreFrames,
}

impl Iterator for Frames<'_> {
    type Item = Found;

    fn next(&mut self) -> Option<Found> {
        let head = self.head_at(self.offset).filter(|head| head.number == self.number)?;
        let content = self.content(&head);
        if checksum(0, self.bytes.get(content.clone())?) != head.content {
            return None;
        }
        let found = Found { offset: self.offset, content, writes: head.writes };
        self.number = self.number.wrapping_add(1);
        self.offset = found.content.end;
        Some(found)
    }
}

impl Frames<'_> {
    /// Judges what comes after the last intact frame.
    ///
    /// Every frame is durable before the next one is written. So if anything was written after the damaged frame, no
    /// power cut has damaged it.
    pub(super) fn tail(&self) -> Tail {
        let Some(last) = self.bytes.iter().rposition(|byte| *byte != 0).filter(|last| *last >= self.offset)
        else {
            return Tail::Empty;
        };
        let is_followed = match self.head_at(self.offset) {
            Some(head) => last >= self.content(&head).end,
            // Its length is not known, so the next frame may begin anywhere.
            None => (self.offset + 1..=last).any(|offset| self.head_at(offset).is_some()),
        };
        if is_followed { Tail::MoreFrames } else { Tail::LastFrame { end: last + 1 } }
    }

    fn head_at(&self, offset: usize) -> Option<FrameHead> {
        FrameHead::decode(&self.bytes[offset..], self.salt, offset as u64)
    }

    /// Where the content of the next frame is, if the file is long enough.
    fn content(&self, head: &FrameHead) -> Range<usize> {
        let start = self.offset.saturating_add(FRAME_HEAD);
        start..start.saturating_add(head.length as usize)
    }
}

/// XXH3 with 64 bits. Of all damaged frames, one in 2^64 would pass, compared with one in 2^32 for a CRC.
fn checksum(seed: u64, bytes: &[u8]) -> u64 {
    XxHash3_64::oneshot_with_seed(seed, bytes)
}

/// Reads a number from bytes that are known to be long enough.
fn u32_at(bytes: &[u8], offset: usize) -> u32 {
    bytes[offset..offset + 4].iter().rev().fold(0, |number, byte| number << 8 | u32::from(*byte))
}

fn u64_at(bytes: &[u8], offset: usize) -> u64 {
    bytes[offset..offset + 8].iter().rev().fold(0, |number, byte| number << 8 | u64::from(*byte))
}
