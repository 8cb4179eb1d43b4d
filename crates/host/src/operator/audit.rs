//! Checks afterwards what recorded servers have seen and done.

use std::path::{Path, PathBuf};

use althing::replicated::invariants::{self, Past};
use althing::replicated::{Replicable, Replicated};
use althing_check::Cluster;
use althing_check::audit::{AuditError, Audited, Recorded};
use clap::Args;

use super::commands::print;
use super::error::Error;
use crate::cluster_name::numbers;

/// The command `audit`.
#[derive(Args)]
#[group(skip)]
#[command(about = None, long_about = None)]
pub struct Audit {
    /// The files of all servers. Early ones may be missing
    #[arg(required = true, value_name = "FILE")]
    files: Vec<PathBuf>,
    /// Print the counts as JSON
    #[arg(long)]
    json: bool,
}

impl Audit {
    /// The files to audit. A program can replace those in an older format with translations.
    pub fn files_mut(&mut self) -> &mut [PathBuf] {
        &mut self.files
    }

    /// Audits replicas of `M`, and prints the result.
    ///
    /// # Errors
    /// The first violation, or why the files cannot be read.
    pub fn run<M: Replicable>(&self) -> Result<(), Error>
    where
        Replicated<M>: Recorded,
    {
        let audited = audit::<M>(&self.files).map_err(|error| Error::Audit(error.into()))?;
        if !self.json {
            return print_audit(audited);
        }
        let Audited { servers, starts, steps, skipped } = audited;
        let servers: Vec<_> = servers.iter().map(althing::NodeId::get).collect();
        print(
            &serde_json::json!({ "servers": servers, "starts": starts, "steps": steps, "skipped": skipped })
                .to_string(),
        )
    }
}

/// Runs recorded replicas of `M` again. They must do the same, and every invariant of replicas must hold.
///
/// # Errors
/// The first violation, with its server and line.
pub fn audit<M: Replicable>(files: impl IntoIterator<Item = impl AsRef<Path>>) -> Result<Audited, AuditError>
where
    Replicated<M>: Recorded,
{
    let mut cluster = Cluster::<Replicated<M>, Past>::recorded();
    for (name, holds) in invariants::of_steps() {
        cluster = cluster.each_step(name, holds);
    }
    for (name, holds) in invariants::OF_PAST {
        cluster = cluster.always(name, move |view| holds(view.history()));
    }
    cluster.audit(files)
}

/// Prints what an audit has checked.
///
/// # Errors
/// If standard output is closed.
pub fn print_audit(Audited { servers, starts, steps, skipped }: Audited) -> Result<(), Error> {
    if skipped > 0 {
        print(&format!("{skipped} lines were skipped, because the start before them is missing"))?;
    }
    print(&format!("servers {}, {starts} starts, {steps} steps: no rule is violated", numbers(servers)))
}
