//! Log entries and the commands in them.

use smallvec::SmallVec;

use crate::machine::Value;
use crate::raft::membership::Membership;
use crate::relabel::Relabel;

/// A command of the application. Commands are cloned often, so use a type that is cheap to clone, such as
/// [`Payload`](crate::raft::Payload) or `Arc<[u8]>`. If the host stores the commands itself,
/// by their index, use `()`.
pub trait Command: Value {
    /// The size in bytes, which counts towards the [`Limits`](crate::raft::Limits). Include what the command
    /// keeps on the heap.
    fn bytes(&self) -> u64;
}

/// The host stores the command. Here it counts as one byte, so that a limit in bytes limits the number of
/// commands.
impl Command for () {
    fn bytes(&self) -> u64 {
        1
    }
}

impl Command for u8 {
    fn bytes(&self) -> u64 {
        1
    }
}

impl Command for u64 {
    fn bytes(&self) -> u64 {
        8
    }
}

impl Command for alloc::sync::Arc<[u8]> {
    fn bytes(&self) -> u64 {
        self.len() as u64
    }
}

impl Command for alloc::string::String {
    fn bytes(&self) -> u64 {
        self.len() as u64
    }
}

impl Command for alloc::vec::Vec<u8> {
    fn bytes(&self) -> u64 {
        self.len() as u64
    }
}

/// A list of commands. A single one needs no allocation.
pub type Commands<T> = SmallVec<T, 1>;

/// Consecutive entries of one kind and term.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Relabel)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(rename_all = "snake_case", bound(deserialize = "T: serde::Deserialize<'de>"))
)]
#[cfg_attr(feature = "arbitrary", derive(arbitrary::Arbitrary))]
pub enum Batch<T> {
    /// An entry without a command. Each leader begins its term with one (thesis 6.4).
    Noop,
    /// An entry that changes the membership.
    Change(Membership),
    /// One entry for each command.
    Commands(#[relabel(keep)] Commands<T>),
}

impl<T> Batch<T> {
    /// The number of entries.
    pub fn len(&self) -> u64 {
        match self {
            Self::Noop | Self::Change(_) => 1,
            Self::Commands(commands) => commands.len() as u64,
        }
    }

    /// Whether there are no entries.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Whether a correct server could have created these entries.
    pub(crate) fn is_sound(&self) -> bool {
        match self {
            Self::Noop | Self::Commands(_) => true,
            Self::Change(membership) => membership.is_sound(),
        }
    }

    /// The same entries without the first `count`.
    #[must_use]
    #[inline]
    pub(crate) fn without_first(self, count: u64) -> Self {
        match self {
            Self::Noop => Self::Noop,
            Self::Change(membership) => Self::Change(membership),
            Self::Commands(mut commands) => {
                let count = usize::try_from(count).unwrap_or(usize::MAX).min(commands.len());
                commands.drain(..count);
                Self::Commands(commands)
            }
        }
    }
}
