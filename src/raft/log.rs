//! The log of a server, in memory and on disk (paper, 5.3).
//!
//! Terms are run-length encoded, because one leader usually creates many entries in a row. So even a log of
//! millions of commands has few runs. All commands are in one queue.
//!
//! A [`Snapshot`] can replace old entries. It contains the position of the last one and the membership at
//! that point. The host stores the application's state.

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use crate::machine::Durable;
use crate::raft::ballot::{Ballot, Term};
use crate::raft::entry::{Batch, Command, Commands};
use crate::raft::membership::Membership;
use crate::raft::position::{Index, Position};
use crate::relabel::Relabel;

/// The last entry that a snapshot replaces, and the membership at that point. The host stores the state
/// itself.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Relabel)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "arbitrary", derive(arbitrary::Arbitrary))]
pub struct Snapshot {
    /// The last entry that the snapshot replaces (paper, 7: last included index and term).
    pub last: Position,
    /// The membership at that entry.
    pub membership: Membership,
}

/// A change of the log. It must reach the disk completely or not at all.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Relabel)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(rename_all = "snake_case", bound(deserialize = "T: serde::Deserialize<'de>"))
)]
pub enum LogWrite<T> {
    /// Delete every entry after `after`, and append these.
    Append {
        /// The index of the entry before the new ones.
        after: Index,
        /// The term of the new entries.
        term: Term,
        /// The new entries.
        batch: Batch<T>,
    },
    /// Delete the entries that this snapshot replaces. The host has made it from its own state.
    Compact(Snapshot),
    /// Delete all entries, and begin after this snapshot. The host has received it from the leader.
    Install(Snapshot),
}

/// Why a stored log, or a write from a journal, is refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum LogError {
    /// Entries are missing or overlap, or a list of entries is empty.
    #[error("the log is not continuous at index {0}")]
    NotContinuous(Index),
    /// An entry has an earlier term than the entry before it.
    #[error("the entry at index {0} has an earlier term than the entry before it")]
    TermGoesBack(Index),
    /// The log would go beyond [`Index::LIMIT`].
    #[error("index {0} is beyond the limit, {limit}", limit = Index::LIMIT)]
    TooLong(Index),
    /// A membership in a snapshot or an entry has no voters, or a voter is also a learner.
    #[error("the membership at index {0} is invalid: it needs voters, and no voter may be a learner")]
    NoMembership(Index),
    /// The log already contains everything that the snapshot replaces.
    #[error("the log already contains everything in the snapshot up to index {0}")]
    OldSnapshot(Index),
    /// The ballot would return to an earlier term, or change its vote within a term.
    #[error("{from:?} cannot change to {to:?}: the term never goes back, and a vote is final")]
    BallotGoesBack {
        /// The ballot on the disk.
        from: Ballot,
        /// The ballot that would replace it.
        to: Ballot,
    },
    /// An entry has a later term than the server.
    #[error("an entry has term {entry}, but the server is only in term {current}")]
    TermAhead {
        /// The term of the last entry.
        entry: Term,
        /// The term of the ballot.
        current: Term,
    },
}

/// Consecutive entries of one term and kind. A run ends where the next one begins, or at the end of the log.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Relabel)]
struct Run {
    first: Index,
    term: Term,
    kind: Kind,
    /// The position of the run's first command in [`Log::commands`].
    commands: usize,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Relabel)]
enum Kind {
    Noop,
    Change(Membership),
    Commands,
}

/// The entries after the latest snapshot.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Relabel)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(
        into = "image::Image<T>",
        try_from = "image::Image<T>",
        bound(
            serialize = "T: Command + serde::Serialize",
            deserialize = "T: Command + serde::Deserialize<'de>"
        )
    )
)]
pub struct Log<T> {
    snapshot: Snapshot,
    /// Ascending in `first` and in `term`. The first run begins right after the snapshot.
    runs: VecDeque<Run>,
    /// The commands of all runs.
    #[relabel(keep)]
    commands: VecDeque<T>,
    /// `last >= snapshot.last.index`.
    last: Index,
}

impl<T> Default for Log<T> {
    fn default() -> Self {
        let (snapshot, last) = (Snapshot::default(), Index::default());
        Self { snapshot, runs: VecDeque::new(), commands: VecDeque::new(), last }
    }
}

#[cfg(feature = "replicated")]
impl<T> Log<T> {
    /// The same log, with each command converted.
    pub(super) fn convert<U>(self, convert: impl FnMut(T) -> U) -> Log<U> {
        let Self { snapshot, runs, commands, last } = self;
        Log { snapshot, runs, commands: commands.into_iter().map(convert).collect(), last }
    }
}

impl<T: Command> Log<T> {
    /// The last entry. If there are no entries after the snapshot, this is the last one that it replaced.
    pub fn last(&self) -> Position {
        match self.runs.back() {
            Some(run) => Position::new(run.term, self.last),
            None => self.snapshot.last,
        }
    }

    /// The latest snapshot. It replaces all entries before the first one in the log.
    pub const fn snapshot(&self) -> Snapshot {
        self.snapshot
    }

    /// The term of an entry, or `None` if the log does not contain it. The last entry that the snapshot
    /// replaced still has a term.
    pub fn term_at(&self, index: Index) -> Option<Term> {
        if index == self.snapshot.last.index {
            return Some(self.snapshot.last.term);
        }
        Some(self.runs[self.run_at(index)?].term)
    }

    /// Whether the log contains this entry, or it is the last one that the snapshot replaced.
    pub fn contains(&self, position: Position) -> bool {
        self.term_at(position.index) == Some(position.term)
    }

    /// The latest membership in the log or its snapshot, with the index of its entry.
    pub fn membership(&self) -> (Index, Membership) {
        self.membership_at(self.last)
    }

    /// The membership in use at this index, with the index of the entry that set it.
    pub fn membership_at(&self, index: Index) -> (Index, Membership) {
        let before = self.runs.iter().rev().filter(|run| run.first <= index);
        let change = before.filter_map(|run| match run.kind {
            Kind::Change(membership) => Some((run.first, membership)),
            Kind::Noop | Kind::Commands => None,
        });
        change.into_iter().next().unwrap_or((self.snapshot.last.index, self.snapshot.membership))
    }

    /// Like [`Log::membership_at`], but returns `initial` if the log contains no membership.
    pub fn membership_or(&self, index: Index, initial: Membership) -> (Index, Membership) {
        match self.membership_at(index) {
            (_, Membership::UNKNOWN) => (Index::default(), initial),
            known => known,
        }
    }

    /// The commands after index `after`, up to and including `through`, each with its index. Compacted
    /// commands are left out.
    pub fn commands(&self, after: Index, through: Index) -> impl Iterator<Item = (Index, &T)> {
        let after = after.max(self.snapshot.last.index);
        let runs = self.run_at(after.next()).unwrap_or(self.runs.len())..self.runs.len();
        let of_run = move |at: usize| {
            let (run, end) = (self.runs[at], self.end_of(at).min(through));
            let start = run.first.max(after.next());
            let (offset, count) = match run.kind {
                Kind::Commands => (start.beyond(run.first) as usize, end.next().beyond(start) as usize),
                Kind::Noop | Kind::Change(_) => (0, 0),
            };
            let from = run.commands + offset;
            let commands = self.commands.range(from..from + count);
            commands.enumerate().map(move |(i, command)| (start.plus(i as u64), command))
        };
        runs.take_while(move |at| self.runs[*at].first <= through).flat_map(of_run)
    }

    /// Entries from index `from` on, for a message. They have the same term and kind. There are at most
    /// `entries` of them, with at most `bytes` bytes of commands, but always at least one.
    pub(crate) fn batch(&self, from: Index, entries: u64, bytes: u64) -> Option<(Term, Batch<T>)> {
        let at = self.run_at(from)?;
        let run = self.runs[at];
        let batch = match run.kind {
            Kind::Noop => Batch::Noop,
            Kind::Change(membership) => Batch::Change(membership),
            Kind::Commands => {
                let offset = run.commands + from.beyond(run.first) as usize;
                let count = self.end_of(at).next().beyond(from).min(entries.max(1)) as usize;
                let end = self.fitting(offset, count, bytes);
                Batch::Commands(self.copy(offset, end))
            }
        };
        Some((run.term, batch))
    }

    /// The commands in `offset..end`. A `Vec` is filled faster, but a single command needs no allocation.
    fn copy(&self, offset: usize, end: usize) -> Commands<T> {
        let commands = self.commands.range(offset..end).cloned();
        if commands.len() > 1 { Vec::from_iter(commands).into() } else { commands.collect() }
    }

    /// Returns where to stop so that the commands from `offset` on have at most `bytes` bytes, but at least
    /// one command is included.
    fn fitting(&self, offset: usize, count: usize, bytes: u64) -> usize {
        let commands = self.commands.range(offset..offset + count);
        if bytes == u64::MAX || size(commands.clone()) <= bytes {
            return offset + count;
        }
        let sums = commands.map(Command::bytes).scan(0_u64, |sum, size| {
            *sum = sum.saturating_add(size);
            Some(*sum)
        });
        offset + sums.take_while(|sum| *sum <= bytes).count().max(1)
    }

    /// The size in bytes of the commands after index `after`, up to and including `through`.
    pub fn bytes(&self, after: Index, through: Index) -> u64 {
        if through <= after {
            return 0;
        }
        size(self.commands.range(self.commands_up_to(after)..self.commands_up_to(through)))
    }

    /// The number of commands in the log up to and including this index.
    fn commands_up_to(&self, index: Index) -> usize {
        if index >= self.last {
            return self.commands.len();
        }
        let Some(run) = self.run_at(index).map(|at| self.runs[at]) else { return 0 };
        let in_run = match run.kind {
            Kind::Commands => index.next().beyond(run.first) as usize,
            Kind::Noop | Kind::Change(_) => 0,
        };
        run.commands + in_run
    }

    /// The last of the consecutive entries of this term that begin at `from`. If there are none, the index
    /// before `from`.
    pub(crate) fn last_of_term(&self, from: Index, term: Term) -> Index {
        let Some(at) = self.run_at(from) else { return from.previous() };
        let of_term = (at..self.runs.len()).take_while(|at| self.runs[*at].term == term);
        of_term.last().map_or(from.previous(), |at| self.end_of(at))
    }

    /// The last entry up to `index` whose term is at most `term`; if there is none, the last one that the
    /// snapshot replaced. With it, a leader can go back a complete term at a time instead of one entry (5.3).
    pub(crate) fn last_up_to(&self, index: Index, term: Term) -> Position {
        let index = index.min(self.last);
        let runs = self.runs.partition_point(|run| run.first <= index && run.term <= term);
        match runs.checked_sub(1) {
            Some(at) => Position::new(self.runs[at].term, self.end_of(at).min(index)),
            None => self.snapshot.last,
        }
    }

    /// Checks that a server with this log, in term `current`, could have made this write.
    pub(crate) fn accepts(&self, write: &LogWrite<T>, current: Term) -> Result<(), LogError> {
        match write {
            LogWrite::Append { after, term, batch } => {
                let before = self.term_at(*after).ok_or(LogError::NotContinuous(after.next()))?;
                let (first, end) = (after.next(), after.plus(batch.len()));
                if batch.is_empty() {
                    Err(LogError::NotContinuous(first))
                } else if !batch.is_sound() {
                    Err(LogError::NoMembership(first))
                } else if *term < before {
                    Err(LogError::TermGoesBack(first))
                } else if *term > current {
                    Err(LogError::TermAhead { entry: *term, current })
                } else if end > Index::LIMIT {
                    Err(LogError::TooLong(end))
                } else {
                    Ok(())
                }
            }
            LogWrite::Compact(snapshot) | LogWrite::Install(snapshot) => {
                let Position { term: entry, index } = snapshot.last;
                let (compacts, there) = (matches!(write, LogWrite::Compact(_)), self.contains(snapshot.last));
                if !snapshot.membership.is_sound() {
                    Err(LogError::NoMembership(index))
                } else if entry > current {
                    Err(LogError::TermAhead { entry, current })
                } else if index > Index::LIMIT {
                    Err(LogError::TooLong(index))
                } else if index <= self.snapshot.last.index || there && !compacts {
                    Err(LogError::OldSnapshot(index))
                } else if compacts && !there {
                    Err(LogError::NotContinuous(index))
                } else {
                    Ok(())
                }
            }
        }
    }

    /// Whether no run is empty, and each begins where the one before ends.
    pub(crate) fn is_sound(&self) -> bool {
        let begins = self.runs.iter().map(|run| run.first).chain([self.last.next()]);
        let ends = begins.clone().skip(1);
        begins.clone().next() == Some(self.snapshot.last.index.next())
            && begins.zip(ends).all(|(first, next)| first < next)
    }

    /// The run that contains an entry.
    fn run_at(&self, index: Index) -> Option<usize> {
        if index > self.last {
            return None;
        }
        match self.runs.back() {
            Some(run) if run.first <= index => Some(self.runs.len() - 1), // By far the most frequent case.
            Some(_) | None => self.runs.partition_point(|run| run.first <= index).checked_sub(1),
        }
    }

    /// The last entry of a run.
    fn end_of(&self, at: usize) -> Index {
        self.runs.get(at + 1).map_or(self.last, |next| next.first.previous())
    }

    fn truncate(&mut self, after: Index) {
        while let Some(run) = self.runs.back()
            && run.first > after
        {
            self.commands.truncate(run.commands);
            self.runs.pop_back();
        }
        if let Some(run) = self.runs.back()
            && run.kind == Kind::Commands
            && after < self.last
        {
            self.commands.truncate(run.commands + after.next().beyond(run.first) as usize);
        }
        self.last = self.last.min(after);
    }

    fn append(&mut self, term: Term, batch: &Batch<T>) {
        let (first, commands) = (self.last.next(), self.commands.len());
        let kind = match batch {
            Batch::Noop => Kind::Noop,
            Batch::Change(membership) => Kind::Change(*membership),
            Batch::Commands(added) => {
                self.commands.extend(added.iter().cloned());
                Kind::Commands
            }
        };
        let extends = matches!(self.runs.back(), Some(run) if run.term == term && run.kind == kind);
        if !(batch.is_empty() || extends && kind == Kind::Commands) {
            self.runs.push_back(Run { first, term, kind, commands });
        }
        self.last = self.last.plus(batch.len());
    }

    fn compact(&mut self, snapshot: Snapshot) {
        while self.runs.len() > 1 && self.end_of(0) <= snapshot.last.index {
            self.runs.pop_front();
        }
        let Some(run) = self.runs.front_mut() else { return };
        let gone = snapshot.last.index.next().beyond(run.first);
        let mut dropped = run.commands;
        if run.kind == Kind::Commands {
            dropped += gone as usize;
        }
        if self.last <= snapshot.last.index {
            self.runs.clear();
            self.commands.clear();
        } else {
            run.first = run.first.max(snapshot.last.index.next());
            run.commands += if run.kind == Kind::Commands { gone as usize } else { 0 };
            self.commands.drain(..dropped);
            self.runs.iter_mut().for_each(|run| run.commands -= dropped);
        }
        self.snapshot = snapshot;
    }
}

/// The size of all these commands in bytes, or `u64::MAX` if it is larger. As the sum has 128 bits, the compiler can replace
/// the loop by a product if all commands have the same size.
fn size<'a, T: Command>(commands: impl Iterator<Item = &'a T>) -> u64 {
    let sum = commands.fold(0_u128, |sum, command| sum.wrapping_add(u128::from(command.bytes())));
    u64::try_from(sum).unwrap_or(u64::MAX)
}

impl<T: Command> Durable for Log<T> {
    type Write = LogWrite<T>;

    /// A write that does not fit leaves the log unchanged. No correct server makes one.
    fn apply(&mut self, write: &LogWrite<T>) {
        match write {
            LogWrite::Append { after, term, batch } => {
                if *after >= self.snapshot.last.index && *after <= self.last {
                    self.truncate(*after);
                    self.append(*term, batch);
                }
            }
            LogWrite::Compact(snapshot) => {
                if snapshot.last.index > self.snapshot.last.index && snapshot.last.index <= self.last {
                    self.compact(*snapshot);
                }
            }
            LogWrite::Install(snapshot) => {
                let last = snapshot.last.index;
                *self = Self { snapshot: *snapshot, last, ..Self::default() };
            }
        }
    }
}

/// The serialised form of a log. Decoding refuses anything that cannot be a log.
#[cfg(feature = "serde")]
mod image {
    use alloc::vec::Vec;

    use super::{Batch, Command, Index, Log, LogError, Snapshot, Term};
    use crate::raft::entry::Commands;

    #[derive(Clone, serde::Serialize, serde::Deserialize)]
    #[serde(bound(deserialize = "T: serde::Deserialize<'de>"))]
    pub(super) struct Image<T> {
        snapshot: Snapshot,
        entries: Vec<(Index, Term, Batch<T>)>,
    }

    impl<T: Command> From<Log<T>> for Image<T> {
        fn from(log: Log<T>) -> Self {
            let batch = |at: usize| {
                let run = log.runs[at];
                let batch = log.batch(run.first, u64::MAX, u64::MAX).map(|(_, batch)| batch);
                (run.first, run.term, batch.unwrap_or(Batch::Commands(Commands::new())))
            };
            Self { snapshot: log.snapshot, entries: (0..log.runs.len()).map(batch).collect() }
        }
    }

    impl<T: Command> TryFrom<Image<T>> for Log<T> {
        type Error = LogError;

        fn try_from(image: Image<T>) -> Result<Self, LogError> {
            let Image { snapshot, entries } = image;
            let start = snapshot.last.index;
            if snapshot != Snapshot::default() && !snapshot.membership.is_sound() {
                return Err(LogError::NoMembership(start));
            }
            if snapshot != Snapshot::default() && start == Index::default() {
                return Err(LogError::NotContinuous(start));
            }
            let mut log = Self { snapshot, last: start, ..Self::default() };
            for (first, term, batch) in entries {
                if first != log.last.next() || batch.is_empty() {
                    return Err(LogError::NotContinuous(first));
                }
                if !batch.is_sound() {
                    return Err(LogError::NoMembership(first));
                }
                if term < log.last().term {
                    return Err(LogError::TermGoesBack(first));
                }
                log.append(term, &batch);
                if log.last > Index::LIMIT {
                    return Err(LogError::TooLong(log.last));
                }
            }
            if log.last > Index::LIMIT { Err(LogError::TooLong(log.last)) } else { Ok(log) }
        }
    }
}
