//! Tortures a cluster of key-value servers, and looks for lost writes and old reads.

mod client;
mod run;
mod serve;
mod shared;

use std::process::ExitCode;

use althing_torture::report;
use clap::{Parser, Subcommand};
use kv::workload::Bug;

use serve::Serve;

/// Tortures a cluster of key-value servers, and looks for lost writes and old reads.
///
/// Processes are killed, paused and cut off from each other, and their disks lose what was not synced. Meanwhile, clients read
/// and write. The exit code is 0 if everything that they have seen makes sense, 1 if not, and 2 if the servers cannot run.
#[derive(Parser)]
#[command(version, args_conflicts_with_subcommands = true)]
struct Options {
    #[command(flatten)]
    common: report::Options,
    /// Record what the servers do, and audit it in the end
    #[arg(long)]
    audit: bool,
    /// Run with a bug, which must be noticed
    #[arg(long, value_enum)]
    bug: Option<Bug>,
    #[command(subcommand)]
    command: Option<Hidden>,
}

#[derive(Subcommand)]
enum Hidden {
    /// Runs one of the servers
    #[command(hide = true)]
    Serve(Serve),
}

fn main() -> ExitCode {
    tracing_subscriber::fmt().with_writer(std::io::stderr).with_ansi(false).init();
    let mut options = Options::parse();
    let result = match options.command.take() {
        Some(Hidden::Serve(server)) => server.run().map(|()| ExitCode::SUCCESS),
        None => run::torture(&options),
    };
    result.unwrap_or_else(|error| {
        eprintln!("torture: {error:#}");
        ExitCode::from(2)
    })
}
