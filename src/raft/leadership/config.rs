//! What a server is told, and what it stores.

use core::fmt;

use super::Rules;
use crate::clock::Timing;
use crate::machine::Durable;
use crate::node::{NodeId, NodeSet};
use crate::raft::election::{self, ConfigError};
use crate::raft::{Ballot, Published, Term};

/// The configuration of one server.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Config<R = Published> {
    pub(super) election: election::Config,
    pub(super) settings: Settings,
    pub(super) generation: u32,
    pub(super) priority: u8,
    pub(super) rules: R,
}

/// What all voters must agree on. It is fixed for the life of their disks.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
pub struct Settings {
    pub(super) voters: NodeSet,
    pub(super) timing: Timing,
    pub(super) base_term: Term,
}

/// The disk of a server. It is small, so each write replaces all of it.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
pub struct Disk {
    pub(super) ballot: Ballot,
    /// The settings of the first start.
    pub(super) settings: Option<Settings>,
    /// Whether all voters are known to have stored the same settings.
    pub(super) is_bootstrapped: bool,
}

impl Config {
    /// A configuration for server `id`.
    ///
    /// # Errors
    /// [`ConfigError::NotAVoter`] if `id` is not one of `voters`.
    pub fn new(id: NodeId, voters: NodeSet, timing: Timing) -> Result<Self, ConfigError> {
        let settings = Settings { voters, timing, base_term: Term::default() };
        let election = election::Config::new(id, voters)?;
        Ok(Self { election, settings, generation: 0, priority: 0, rules: Published })
    }
}

impl<R: Rules> Config<R> {
    /// Uses only later terms, so that fencing tokens keep growing when this cluster replaces another one.
    #[must_use]
    pub fn with_terms_above(mut self, term: Term) -> Self {
        self.settings.base_term = term;
        self
    }

    /// Says that this server's disk [replaces a lost one](super#replace-a-disk). The first disk has generation 0, and each
    /// replacement needs a higher one than all before it. Keep it for the life of the disk.
    #[must_use]
    pub fn with_generation(self, generation: u32) -> Self {
        Self { generation, ..self }
    }

    /// Makes this server a [preferred leader](super#a-preferred-leader). The default priority is 0. It is not stored, so it may
    /// change at any restart.
    #[must_use]
    pub fn with_priority(self, priority: u8) -> Self {
        Self { priority, ..self }
    }

    /// Replaces the rules, for mutants.
    pub fn with_rules<S: Rules>(self, rules: S) -> Config<S> {
        let Self { election, settings, generation, priority, rules: _ } = self;
        Config { election, settings, generation, priority, rules }
    }
}

impl Disk {
    pub(super) fn new(settings: Settings) -> Self {
        Self {
            ballot: Ballot { term: settings.base_term, vote: None },
            settings: Some(settings),
            is_bootstrapped: false,
        }
    }
}

impl Durable for Disk {
    type Write = Self;

    fn apply(&mut self, write: &Self) {
        *self = *write;
    }
}

impl fmt::Display for Settings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "the voters {:?}, a lease of {:?} and tokens above {}",
            self.voters,
            self.timing.lease(),
            self.base_term.get()
        )
    }
}
