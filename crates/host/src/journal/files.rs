//! The names of the files.

use std::collections::BTreeSet;

use crate::journal::error::Error;
use crate::journal::output::TEMPORARY;
use crate::journal::storage::Storage;

const SEGMENT: &str = ".journal";
const CHECKPOINT: &str = ".checkpoint";
/// The name of the file with the disk ids.
pub(super) const DISK_IDS: &str = "disk-ids";
/// The name of the file which says that a peer has refused this disk for good.
pub(super) const REFUSED: &str = "refused";
/// The name of the file with the addresses that a node has learnt from its peers.
pub(super) const ADDRESSES: &str = "addresses";
/// The name of the file that describes the types of the data.
pub(super) const SCHEMA: &str = "schema";
/// An empty file that is there for as long as a restore is incomplete.
pub(super) const RESTORING: &str = "restoring";
pub(super) const LOCK: &str = "lock";
/// Patterns for git that match the files in the folder, also while they are unfinished.
pub(super) const PATTERNS: [&str; 12] = [
    "[0-9]*.journal*",
    "[0-9]*.checkpoint*",
    DISK_IDS,
    "disk-ids.new",
    REFUSED,
    "refused.new",
    ADDRESSES,
    "addresses.new",
    SCHEMA,
    "schema.new",
    RESTORING,
    LOCK,
];

/// The name of the segment with this number.
pub(super) fn segment(number: u64) -> String {
    file(number, SEGMENT)
}

/// The name of the checkpoint that this segment continues.
pub(super) fn checkpoint(number: u64) -> String {
    file(number, CHECKPOINT)
}

/// The files in the folder of a journal. Others are ignored.
pub(super) struct Files {
    pub segments: BTreeSet<u64>,
    pub checkpoints: BTreeSet<u64>,
    /// Files that were not completed.
    unfinished: Vec<String>,
    /// The files about the identity of the disk.
    identity: Vec<String>,
    pub is_restoring: bool,
}

impl Files {
    pub(super) fn list(storage: &impl Storage) -> Result<Self, Error> {
        let names = storage.list().map_err(|source| Error::Io { file: storage.describe(""), source })?;
        let segments = names.iter().filter_map(|name| number(name, SEGMENT)).collect();
        let checkpoints = names.iter().filter_map(|name| number(name, CHECKPOINT)).collect();
        let is_unfinished = |name: &&String| {
            let name = name.strip_suffix(TEMPORARY);
            name.is_some_and(|name| {
                [DISK_IDS, REFUSED, ADDRESSES, SCHEMA].contains(&name)
                    || number(name, SEGMENT).or(number(name, CHECKPOINT)).is_some()
            })
        };
        let unfinished = names.iter().filter(is_unfinished).cloned().collect();
        let is_identity = |name: &&String| [DISK_IDS, REFUSED, ADDRESSES].contains(&name.as_str());
        Ok(Self {
            segments,
            checkpoints,
            unfinished,
            is_restoring: names.iter().any(|name| name == RESTORING),
            identity: names.iter().filter(is_identity).cloned().collect(),
        })
    }

    /// Removes the files that are older than a checkpoint.
    pub(super) fn remove_before(&self, storage: &impl Storage, number: u64) -> Result<(), Error> {
        let segments = self.segments.range(..number).copied().map(segment);
        let checkpoints = self.checkpoints.range(..number).copied().map(checkpoint);
        segments.chain(checkpoints).try_for_each(|name| remove(storage, &name))
    }

    /// Removes the disk ids, their refusal and the learnt addresses. If they outlived their journal, an empty one would pass for it.
    pub(super) fn remove_disk_ids(&self, storage: &impl Storage) -> Result<(), Error> {
        self.identity.iter().try_for_each(|name| remove(storage, name))
    }

    /// Removes the files that an earlier process has not completed.
    pub(super) fn remove_unfinished(&self, storage: &impl Storage) -> Result<(), Error> {
        self.unfinished.iter().try_for_each(|name| remove(storage, name))
    }
}

/// The number of a file with this ending, if the name is ours.
fn number(name: &str, ending: &str) -> Option<u64> {
    let number = name.strip_suffix(ending)?.parse().ok()?;
    // No journal gets that far. So there is always a next number, whatever the names say.
    (number <= u64::MAX / 2 && file(number, ending) == name).then_some(number)
}

fn file(number: u64, ending: &str) -> String {
    format!("{number:08}{ending}")
}

fn remove(storage: &impl Storage, name: &str) -> Result<(), Error> {
    storage.remove(name).map_err(|source| Error::Io { file: storage.describe(name), source })
}
