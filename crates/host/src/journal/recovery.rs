//! Reads a folder when a journal is opened.

use althing::machine::Durable;
use serde::de::DeserializeOwned;

use crate::EncodingError;
use crate::journal::Dropped;
use crate::journal::error::Error;
use crate::journal::files::{self, Files};
use crate::journal::format::{Found, Frames, Head, Place, Tail};
use crate::journal::migration::{self, Migrations, Owner};
use crate::journal::output::Output;
use crate::journal::schema_file;
use crate::journal::storage::{Storage, StoredFile};
use crate::schema::{Decoder, Schema, Unreadable};

const TRAILING_BYTES: Unreadable = Unreadable::Invalid(EncodingError::TRAILING_BYTES);

/// What was found in a folder.
pub(super) struct Recovered<D, F> {
    pub state: D,
    /// The number of the last segment, and the segment itself, ready for the next group.
    pub number: u64,
    pub segment: Output<F>,
    pub dropped: Option<Dropped>,
    /// The size of the checkpoint, and of the segments between it and the last one.
    pub checkpoint_bytes: u64,
    pub earlier_bytes: u64,
    /// The versions of the first file and of the last.
    pub versions: (u32, u32),
    /// Whether the state was converted from other types.
    pub is_converted: bool,
    /// The types of all that was read. It is empty after a conversion, which replaces those files.
    pub schema: Schema,
}

/// Reads the newest checkpoint and the segments after it, and removes all other files.
pub(super) fn recover<D, S>(
    storage: &S,
    owner: &Owner<'_>,
    migrations: Migrations<D>,
) -> Result<Recovered<D, S::File>, Error>
where
    D: Durable<Write: DeserializeOwned> + DeserializeOwned,
    S: Storage,
{
    let mut files = Files::list(storage)?;
    if files.is_restoring {
        return Err(Error::InterruptedRestore { folder: storage.describe("") });
    }
    let newest = files.checkpoints.last().copied();
    match (newest, files.segments.first()) {
        (None, None) => {
            files.remove_disk_ids(storage)?;
            clean(storage, &files)?;
            let version = migrations.oldest_extended().unwrap_or(owner.current());
            new_segment(storage, &owner.identity(version), 1, 0)?;
            // The old list names unfinished files that are gone now, and removing them again would fail.
            files = Files::list(storage)?;
        }
        (None, Some(first)) if *first > 1 => {
            return Err(Error::Missing { file: storage.describe(&files::checkpoint(*first)) });
        }
        _ => {}
    }
    let start = newest.unwrap_or(1);
    let first = File::read(storage, owner, &newest.map_or(files::segment(start), files::checkpoint))?;
    let oldest = first.version;
    let data = migrations.reader(oldest, owner.current());
    // An interrupted conversion, or a release without schemas, can leave the schema of another version.
    let stored = schema_file::read(storage)?.filter(|(version, _)| data.versions.contains(version));
    let decoder = Decoder::new(stored.map(|(_, schema)| schema).unwrap_or_default());
    let mut reader = Reader { owner, data, decoder, next: 0 };
    let (checkpoint_bytes, mut file) = match newest {
        Some(_) => (reader.checkpoint(first)?, File::read(storage, owner, &files::segment(start))?),
        None => (0, first),
    };

    let number = files.segments.last().copied().unwrap_or(start).max(start);
    let mut earlier_bytes = 0;
    for next in start + 1..=number {
        earlier_bytes += reader.segment(file, false)?.0.next().offset;
        file = File::read(storage, owner, &files::segment(next))?;
    }
    let versions = (oldest, file.version);
    let (segment, dropped) = reader.segment(file, true)?;

    clean(storage, &files)?;
    files.remove_before(storage, start)?;
    let (state, is_converted) = (reader.data.replay.finish(), reader.data.converts);
    let schema = if is_converted { Schema::default() } else { reader.decoder.found };
    Ok(Recovered {
        state,
        number,
        segment,
        dropped,
        checkpoint_bytes,
        earlier_bytes,
        versions,
        is_converted,
        schema,
    })
}

/// Removes unfinished files, and makes all names durable. An earlier process may have been killed before it could do
/// this, and what we have read must not get lost now. Nor may an unfinished file come back under a name that is used again.
fn clean(storage: &impl Storage, files: &Files) -> Result<(), Error> {
    files.remove_unfinished(storage)?;
    storage.sync().map_err(|source| Error::Io { file: storage.describe(""), source })
}

/// Creates a segment, whose first group has this number.
pub(super) fn new_segment<S: Storage>(
    storage: &S,
    identity: &str,
    number: u64,
    first: u64,
) -> Result<Output<S::File>, Error> {
    let name = files::segment(number);
    Output::create(storage, &Head::new(identity, &name, first), first)?.publish(storage, &name)
}

/// A file of the journal, with its content.
struct File<F> {
    /// What error messages call it.
    file: String,
    handle: F,
    bytes: Vec<u8>,
    head: Head,
    /// Where its frames begin.
    offset: usize,
    /// The version of the machine's data.
    version: u32,
}

impl<F: StoredFile> File<F> {
    fn read(storage: &impl Storage<File = F>, owner: &Owner<'_>, name: &str) -> Result<Self, Error> {
        let opened = storage.open(name).and_then(|mut handle| Ok((handle.read()?, handle)));
        let file = storage.describe(name);
        let (bytes, handle) = match opened {
            Ok(opened) => opened,
            Err(source) if source.kind() == std::io::ErrorKind::NotFound => {
                return Err(Error::Missing { file });
            }
            Err(source) => return Err(Error::Io { file, source }),
        };
        let (head, offset) = Head::decode(&bytes, &file, name)?;
        let version = owner.version_of(&file, &head.identity)?;
        Ok(Self { file, handle, bytes, head, offset, version })
    }
}

struct Reader<'a, D> {
    owner: &'a Owner<'a>,
    data: migration::Reader<D>,
    decoder: Decoder,
    /// The number of the next group.
    next: u64,
}

impl<D> Reader<'_, D> {
    /// Reads a checkpoint and returns its size.
    fn checkpoint<F>(&mut self, checkpoint: File<F>) -> Result<u64, Error> {
        let File { file, mut bytes, head, offset, version, .. } = checkpoint;
        self.check_version(&file, version)?;
        let end = bytes.len();
        join_parts(&file, &mut bytes, offset, head.salt)?;
        let complete = self.data.replay.restore(&mut self.decoder, &bytes).and_then(|rest| match rest {
            [] => Ok(()),
            _ => Err(TRAILING_BYTES),
        });
        complete.map_err(|cause| Error::unreadable(&file, offset, cause))?;
        self.next = head.first;
        Ok(end as u64)
    }

    /// Applies the groups of a segment. Only the last group of the last segment may be damaged. It is removed.
    fn segment<F: StoredFile>(
        &mut self,
        segment: File<F>,
        is_last: bool,
    ) -> Result<(Output<F>, Option<Dropped>), Error> {
        let File { file, mut handle, bytes, head, offset, version } = segment;
        let damaged = |offset, problem| Error::Damaged { file: file.clone(), offset: offset as u64, problem };
        if head.first != self.next {
            return Err(damaged(0, "groups are missing between this segment and what comes before it"));
        }
        let mut frames = Frames { bytes: &bytes, offset, salt: head.salt, number: self.next };
        let mut last = None;
        for group in frames.by_ref() {
            // An interrupted conversion leaves an empty segment of a later version, so only groups are checked.
            self.check_version(&file, version)?;
            self.apply(&file, &bytes, &group)?;
            last = Some(group);
        }
        self.next = frames.number;
        let end = frames.offset;
        let dropped = match frames.tail() {
            Tail::Empty => None,
            Tail::LastFrame { end: last } if is_last => {
                Some(Dropped { file: file.clone(), offset: end as u64, bytes: (last - end) as u64 })
            }
            Tail::LastFrame { .. } | Tail::MoreFrames => {
                return Err(damaged(end, "this group is not as it was written, and others follow"));
            }
        };
        if is_last {
            let last = last.map_or(end, |group| group.offset);
            let settled = settle(&mut handle, &bytes[last..end], last as u64);
            settled.map_err(|source| Error::Io { file: file.clone(), source })?;
        }
        let next = Place { salt: head.salt, offset: end as u64, number: self.next };
        Ok((Output::at(file, handle, next), dropped))
    }

    fn apply(&mut self, file: &str, bytes: &[u8], group: &Found) -> Result<(), Error> {
        let unreadable = |cause| Error::unreadable(file, group.offset, cause);
        let mut rest = &bytes[group.content.clone()];
        for _ in 0..group.writes {
            rest = self.data.replay.apply(&mut self.decoder, rest).map_err(unreadable)?;
        }
        if rest.is_empty() { Ok(()) } else { Err(unreadable(TRAILING_BYTES)) }
    }

    fn check_version(&self, file: &str, version: u32) -> Result<(), Error> {
        if self.data.versions.contains(&version) { Ok(()) } else { Err(self.owner.refuse(file, version)) }
    }
}

/// Turns the bytes of a checkpoint into those of its state. This happens in place, because the state may be large.
pub(super) fn join_parts(file: &str, bytes: &mut Vec<u8>, offset: usize, salt: u64) -> Result<(), Error> {
    let mut frames = Frames { bytes, offset, salt, number: 0 };
    let parts: Vec<Found> = frames.by_ref().collect();
    let end = frames.offset;
    if end != bytes.len() || parts.last().is_none_or(|last| last.writes != 1) {
        return Err(Error::Damaged {
            file: file.into(),
            offset: end as u64,
            problem: "the checkpoint is not complete",
        });
    }
    let mut length = 0;
    for part in parts {
        let start = length;
        length += part.content.len();
        bytes.copy_within(part.content, start);
    }
    bytes.truncate(length);
    Ok(())
}

/// Removes everything after the last group, and writes this group again.
///
/// After a failed sync, the group may be only in the system's memory, where we have just read it. It looks written,
/// so a sync alone would not write it.
fn settle(file: &mut impl StoredFile, last: &[u8], offset: u64) -> std::io::Result<()> {
    file.truncate(offset + last.len() as u64)?;
    file.write_at(offset, last)?;
    file.sync()
}
