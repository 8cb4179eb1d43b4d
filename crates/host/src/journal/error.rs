use std::io;

use crate::EncodingError;
use crate::round_trip::LIKELY_CAUSE;
use crate::schema::Unreadable;

/// Why a journal cannot be opened, or cannot go on.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The file system has refused something, for example because the disk is full.
    #[error("{file}: {source}")]
    Io {
        /// The file or folder.
        file: String,
        /// Its answer.
        source: io::Error,
    },
    /// Another process, or another journal of this process, uses the folder.
    #[error("{folder} is in use by another process")]
    InUse {
        /// The folder.
        folder: String,
    },
    /// The folder belongs to another node.
    #[error("{file} belongs to {found:?}, not to {expected:?}")]
    Identity {
        /// The file that says so.
        file: String,
        /// The identity in the file.
        found: String,
        /// The identity that the journal was opened with.
        expected: String,
    },
    /// The file has another format.
    #[error("{file} has format version {found}, but this program needs version {supported}")]
    Version {
        /// The file.
        file: String,
        /// Its version.
        found: u32,
        /// The version that this program reads and writes.
        supported: u32,
    },
    /// The machine's data has a version for which there is no [migration](super::Migrations).
    #[error(
        "{file} has data of version {found}, but this program reads only version {oldest} to version {current}"
    )]
    DataVersion {
        /// The file.
        file: String,
        /// The version of its data.
        found: u32,
        /// The oldest version that has a migration.
        oldest: u32,
        /// The version that this program writes.
        current: u32,
    },
    /// The file is not as it was written, and no power cut explains it.
    #[error("{file} is damaged at byte {offset}: {problem}")]
    Damaged {
        /// The file.
        file: String,
        /// Where the damaged part begins.
        offset: u64,
        /// What is wrong.
        problem: &'static str,
    },
    /// A restore into this folder was interrupted, so the data is incomplete.
    #[error("the restore into {folder} was interrupted: run it again")]
    InterruptedRestore {
        /// The folder.
        folder: String,
    },
    /// A file that must be there is not.
    #[error("{file} is missing")]
    Missing {
        /// The file.
        file: String,
    },
    /// The file is intact, but its content is not of the expected type. Another version of the program, with other
    /// types, may have written it.
    #[error("{file} has content at byte {offset} that this program cannot read: {source}")]
    Unreadable {
        /// The file.
        file: String,
        /// Where the content begins.
        offset: u64,
        /// What the decoder says.
        source: EncodingError,
    },
    /// The stored types have changed, but the data's version has not, so this program would misread the file.
    #[error(
        "{file} was written with other types: {change}. Undo that change, or raise the version of the data and convert it with \
         `Migrations`"
    )]
    #[non_exhaustive]
    TypesChanged {
        /// The file.
        file: String,
        /// The type, and how it has changed.
        change: String,
    },
    /// The journal's file has no name any more, so a restart would not find what is written to it.
    #[error("the journal in {folder} was deleted or replaced, so no write can be confirmed")]
    #[non_exhaustive]
    Deleted {
        /// The folder.
        folder: String,
    },
    /// The value cannot be encoded, so nothing of it was stored.
    #[error("the value cannot be stored: {0}. {LIKELY_CAUSE}")]
    Encode(EncodingError),
    /// The value would be read back as another one. Its type may use an attribute of serde that `postcard` does not
    /// support, such as `skip_serializing_if`. Nothing was removed for it.
    #[error("the value would not be the same when it is read back. {LIKELY_CAUSE}")]
    NotReversible,
    /// A group can have up to 4 GiB.
    #[error("the group would be larger than 4 GiB")]
    TooLarge,
    /// Only one checkpoint can be written at a time.
    #[error("the previous checkpoint is still being written")]
    Busy,
    /// There was an error before, so nobody knows what is on the disk. Open the journal again to find out.
    #[error("the journal has stopped after an earlier error")]
    Stopped,
}

impl Error {
    pub(super) fn encode<Push, Finalize>(error: postcard::SerializerError<Push, Finalize>) -> Self {
        Self::Encode(EncodingError::of_encoder(error))
    }

    pub(super) fn unreadable(file: &str, offset: usize, cause: Unreadable) -> Self {
        let file = file.to_string();
        match cause {
            Unreadable::Changed(change) => Self::TypesChanged { file, change },
            Unreadable::Invalid(source) => Self::Unreadable { file, offset: offset as u64, source },
        }
    }
}
