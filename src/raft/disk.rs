//! What a server stores on its disk: its ballot and its log (paper, Figure 2, persistent state).

use crate::machine::Durable;
use crate::raft::ballot::Ballot;
use crate::raft::entry::{Batch, Command};
use crate::raft::log::{Log, LogError, LogWrite};
use crate::relabel::Relabel;

/// The contents of a server's disk. Decoding refuses contents that no server could have written.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Relabel)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(
        try_from = "Image<T>",
        bound(
            serialize = "T: Command + serde::Serialize",
            deserialize = "T: Command + serde::Deserialize<'de>"
        )
    )
)]
pub struct Disk<T> {
    ballot: Ballot,
    /// No entry has a later term than the ballot.
    log: Log<T>,
}

/// A write to the disk. It must reach the disk completely or not at all.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Relabel)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(rename_all = "snake_case", bound(deserialize = "T: serde::Deserialize<'de>"))
)]
pub enum Write<T> {
    /// Replace the ballot.
    Ballot(Ballot),
    /// Change the log.
    Log(LogWrite<T>),
}

impl<T> Default for Disk<T> {
    fn default() -> Self {
        Self { ballot: Ballot::default(), log: Log::default() }
    }
}

#[cfg(feature = "replicated")]
impl<T> Disk<T> {
    /// The same disk, with each command converted.
    pub(crate) fn convert<U>(self, convert: impl FnMut(T) -> U) -> Disk<U> {
        Disk { ballot: self.ballot, log: self.log.convert(convert) }
    }
}

impl<T: Command> Disk<T> {
    /// A disk with these contents.
    ///
    /// # Errors
    /// [`LogError::TermAhead`] if an entry has a later term than the ballot.
    pub fn new(ballot: Ballot, log: Log<T>) -> Result<Self, LogError> {
        let (entry, current) = (log.last().term, ballot.term);
        if entry > current { Err(LogError::TermAhead { entry, current }) } else { Ok(Self { ballot, log }) }
    }

    /// The server's term and vote.
    pub const fn ballot(&self) -> Ballot {
        self.ballot
    }

    /// The log.
    pub const fn log(&self) -> &Log<T> {
        &self.log
    }

    pub(crate) fn into_parts(self) -> (Ballot, Log<T>) {
        (self.ballot, self.log)
    }

    /// Like [`Disk::new`], for the ballot and log of a running server, which always match.
    pub(crate) const fn from_parts(ballot: Ballot, log: Log<T>) -> Self {
        Self { ballot, log }
    }

    /// Applies a write that was read from a journal.
    ///
    /// # Errors
    /// [`LogError`] if no server with this disk would have made this write. The disk is then unchanged.
    pub fn replay(&mut self, write: &Write<T>) -> Result<(), LogError> {
        match write {
            Write::Ballot(ballot) => {
                let (entry, current) = (self.log.last().term, ballot.term);
                if entry > current {
                    return Err(LogError::TermAhead { entry, current });
                }
                let (from, to) = (self.ballot, *ballot);
                if to.term < from.term || to.term == from.term && from.vote.is_some() && to.vote != from.vote
                {
                    return Err(LogError::BallotGoesBack { from, to });
                }
            }
            Write::Log(write) => self.log.accepts(write, self.ballot.term)?,
        }
        self.apply(write);
        Ok(())
    }
}

impl<T: Command> Durable for Disk<T> {
    type Write = Write<T>;

    fn apply(&mut self, write: &Write<T>) {
        match write {
            Write::Ballot(ballot) => self.ballot.apply(ballot),
            Write::Log(write) => self.log.apply(write),
        }
    }
}

impl<T> From<Ballot> for Write<T> {
    fn from(ballot: Ballot) -> Self {
        Self::Ballot(ballot)
    }
}

impl<T> From<LogWrite<T>> for Write<T> {
    fn from(write: LogWrite<T>) -> Self {
        Self::Log(write)
    }
}

impl<T> Write<T> {
    /// The last entry that this write appends, if any. With
    /// [`Options::write_behind`](crate::raft::Options::write_behind), the host reports it in
    /// [`Input::Persisted`](crate::raft::Input::Persisted) once the write is durable.
    pub fn last(&self) -> Option<crate::raft::Position> {
        match self {
            Self::Log(LogWrite::Append { after, term, batch }) => {
                Some(crate::raft::Position::new(*term, after.plus(Batch::len(batch))))
            }
            Self::Ballot(_) | Self::Log(LogWrite::Compact(_) | LogWrite::Install(_)) => None,
        }
    }
}

#[cfg(feature = "serde")]
#[derive(serde::Deserialize)]
#[serde(bound(deserialize = "T: Command + serde::Deserialize<'de>"))]
struct Image<T> {
    ballot: Ballot,
    log: Log<T>,
}

#[cfg(feature = "serde")]
impl<T: Command> TryFrom<Image<T>> for Disk<T> {
    type Error = LogError;

    fn try_from(Image { ballot, log }: Image<T>) -> Result<Self, LogError> {
        Self::new(ballot, log)
    }
}
