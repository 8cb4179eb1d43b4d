use std::io;
use std::path::PathBuf;
use std::sync::Arc;

#[cfg(feature = "audit")]
use althing_check::audit::AuditError;

use crate::journal;
use crate::node::{self, AskError};

/// Why an operation has failed. The text says what to do, and includes the cause.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The flags contradict each other, or the data.
    #[error("{0}")]
    Usage(String),
    /// The node cannot start, or had to stop.
    #[error("{0}")]
    Node(Arc<node::Error>),
    /// This server has lost its disk, and a peer has refused it.
    #[error("{0}")]
    LostDisk(String),
    /// The cluster, or this server, cannot answer at the moment.
    #[error("{0}")]
    Unavailable(String),
    /// The cluster refuses a change of its members.
    #[error("{0}")]
    Refused(String),
    /// `status` has found that the cluster doesn't serve.
    #[error("nothing is served: {0}")]
    NotServing(String),
    /// A file cannot be read or written.
    #[error("cannot use {}: {error}", file.display())]
    File {
        /// The file or folder.
        file: PathBuf,
        /// Why not.
        error: io::Error,
    },
    /// The file is no backup that this program can restore.
    #[error("{} {problem}", file.display())]
    Backup {
        /// The file.
        file: PathBuf,
        /// What is wrong with it.
        problem: String,
    },
    /// An audit has found a violation, or cannot read its files.
    #[cfg(feature = "audit")]
    #[error("{0}")]
    Audit(Box<AuditError>),
    /// Standard output cannot be written.
    #[error("cannot write the output: {0}")]
    Output(io::Error),
}

impl Error {
    /// Whether the command worked, and found something wrong with the cluster.
    pub fn is_finding(&self) -> bool {
        match self {
            #[cfg(feature = "audit")]
            Self::Audit(error) => matches!(**error, AuditError::Violated(_)),
            other => matches!(other, Self::NotServing(_)),
        }
    }

    pub(super) fn of_file(file: &std::path::Path) -> impl Fn(io::Error) -> Self + '_ {
        |error| Self::File { file: file.to_path_buf(), error }
    }
}

impl From<node::Error> for Error {
    fn from(error: node::Error) -> Self {
        Self::Node(error.into())
    }
}

impl From<journal::Error> for Error {
    fn from(error: journal::Error) -> Self {
        node::Error::from(error).into()
    }
}

impl From<AskError> for Error {
    fn from(error: AskError) -> Self {
        Self::Unavailable(error.to_string())
    }
}
