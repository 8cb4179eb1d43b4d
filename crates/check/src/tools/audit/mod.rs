//! Judges a run of real servers.
//!
//! `althing_host` can record what each machine sees and does. [`Cluster::audit`] runs the machines again. They must do the
//! same, and the [invariants](Cluster::audit) must hold. Otherwise, you learn which server broke it, and where.
//!
//! ```no_run
//! # use althing::raft::election::Election;
//! # use althing_check::{Cluster, audit::{AuditError, Recorded}};
//! # fn audit<YourMachine: Recorded>() -> Result<(), AuditError> {
//! let audited = Cluster::<YourMachine>::recorded()
//!     .each_node("AtMostTenTimers", |node| node.timers.len() <= 10)
//!     .audit(["run/0-1766466647000000.jsonl", "run/1-1766466647003000.jsonl"])?;
//! println!("{} steps", audited.steps);
//! # Ok(())
//! # }
//! ```
//!
//! All types of the machine need serde's traits. The type `!` has none, so a machine without timers needs an empty enum. For a
//! `Replicated` machine, `althing::replicated::invariants` has the invariants; the command `audit` in `althing_host::operator`
//! shows how to use them.
//!
//! # What a recording need not have
//!
//! Each start begins a new file, with one JSON object per line. Read it with the version that wrote it.
//!
//! At each start, a recording has everything that was on the disk. So you can leave out early files, and files of servers.
//! Whatever comes before the first start in a file is skipped, and so is a file without a start. [`Audited::skipped`] counts
//! those lines. Then your invariants see only a part of the run: a [`History`] must not rely on having seen the beginning.
//! After `kill -9`, the last line may be incomplete, and is ignored.
//!
//! # What invariants see
//!
//! A recording does not say when its server has stopped. So [`always`](Cluster::always) still sees a killed server, in its last
//! state, until that server restarts. It does not see a server before its first start. An invariant such as "at most one
//! server holds the lease" therefore blames the successor of a killed holder. The error names each server that may have
//! stopped, or that starts later.
//!
//! In a restart, [`Step::disk`](althing::observe::Step::disk) is the disk that the server has read, if a crash can leave that
//! disk: it has all synced writes, and the first few of the later ones. Otherwise `Step::disk` has the synced writes of the
//! recording, so an invariant can see a loss by comparing it with the restarted machine.
//!
//! # In which order
//!
//! Files are read side by side, so memory does not grow with the length of the run. What happened first comes first, by
//! the clocks of the servers. But no message arrives before it was sent, even if the clocks differ by a few seconds.

mod judge;
mod order;
mod recording;

use std::path::{Path, PathBuf};

use althing::machine::{Durable, Machine};
use althing::node::{NodeId, NodeSet};
use althing::observe::History;
use althing::recording::VERSION;

use crate::declare::cluster::Cluster;
use crate::declare::property::PropertyKind;
use crate::faults::cell::{Traceable, Written};
use judge::Judge;
use order::Streams;
use recording::{What, sort};

/// A machine for [`Cluster::audit`]: all its types can be written as JSON and read back.
pub trait Recorded: Traceable + Machine<Config: Written, Durable: Durable + Written> {}

impl<M: Traceable + Machine<Config: Written, Durable: Durable + Written>> Recorded for M {}

/// What an audit has seen.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Audited {
    /// The servers.
    pub servers: NodeSet,
    /// How often one of them has started.
    pub starts: u64,
    /// How many events they have handled.
    pub steps: u64,
    /// How many lines were not checked because the start before them is missing.
    pub skipped: u64,
}

/// Why an audit ends early.
#[derive(Debug, thiserror::Error)]
pub enum AuditError {
    /// A server did something that it must not do.
    #[error(transparent)]
    Violated(#[from] Violation),
    /// This is not a recording, or was changed.
    #[error("{}, line {line}: {reason}", file.display())]
    Malformed {
        /// The file.
        file: PathBuf,
        /// The number of the line, from 1.
        line: u64,
        /// What is wrong with the line.
        reason: String,
    },
    /// There is nothing to judge.
    #[error("these files have no start of a server, so nothing can be checked")]
    Nothing,
    /// The recording has another version of the format.
    #[error("{}: the format has version {found}; only {VERSION} can be read", file.display())]
    Version {
        /// The file.
        file: PathBuf,
        /// Its version.
        found: u32,
    },
    /// A file cannot be read.
    #[error("{}: {source}", file.display())]
    Unreadable {
        /// The file.
        file: PathBuf,
        /// Why not.
        source: std::io::Error,
    },
}

/// The first line that shows a broken rule.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("server {}, {} line {line}: violates {rule}\n{what}", node.get(), file.display())]
pub struct Violation {
    /// The server.
    pub node: NodeId,
    /// The file.
    pub file: PathBuf,
    /// The number of the line, from 1.
    pub line: u64,
    /// The name of the property.
    pub rule: &'static str,
    /// What the server did.
    pub what: String,
}

impl<M: Recorded, H: History<M>> Cluster<M, H> {
    /// Runs recorded machines again, and checks that they do the same and that the invariants of [`always`](Self::always),
    /// [`each_node`](Self::each_node) and [`each_step`](Self::each_step) hold. It skips liveness goals, witnesses,
    /// recoverability and deadlocks. It refuses a cluster with [`linearizable`](Self::linearizable), by a violation of
    /// `Declaration`.
    ///
    /// Unlike in a search, `always` [can see a server that has stopped](crate::audit#what-invariants-see), and does not see one
    /// that starts later.
    ///
    /// If a server has done something else than its machine, that violates `Contract`. But if what it did violates an
    /// invariant, that one is named instead.
    ///
    /// # Errors
    /// The first violation, or why a file cannot be read.
    pub fn audit(&self, files: impl IntoIterator<Item = impl AsRef<Path>>) -> Result<Audited, AuditError> {
        let sorted = sort(files)?;
        let mut streams = Streams::open(sorted.files)?;
        let mut judge = Judge::new(self);
        let mut audited = Audited { skipped: sorted.lines_without_start, ..Audited::default() };
        while let Some(item) = streams.next()? {
            audited.servers = audited.servers.with(item.node);
            match item.what {
                What::Skipped => audited.skipped += 1,
                What::Start(_) => audited.starts += 1,
                What::Step(_) => audited.steps += 1,
            }
            let performed = match judge.judge(item) {
                Err(AuditError::Violated(mut violation)) if self.looks_at_all_servers(violation.rule) => {
                    // The real cause may be a server that did not run at that moment.
                    for absence in streams.absences(judge.started()) {
                        violation.what += &format!("\n{absence}");
                    }
                    return Err(violation.into());
                }
                judged => judged?,
            };
            streams.add_sent(&performed);
        }
        if audited.starts == 0 { Err(AuditError::Nothing) } else { Ok(audited) }
    }

    fn looks_at_all_servers(&self, rule: &str) -> bool {
        self.options.properties.iter().any(|(name, kind)| *name == rule && *kind == PropertyKind::Always)
    }
}
