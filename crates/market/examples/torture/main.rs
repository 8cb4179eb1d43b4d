//! Tortures the servers of a task list, and checks that no task is lost, paid twice, or held by two agents at once.
//!
//! | file | what it does |
//! |---|---|
//! | `run` | a run: servers, faults, and those who use the list |
//! | `flags` | the flags that differ between servers and restarts |
//! | `poster`, `agent`, `canceller` | add tasks, work on them, and cancel some |
//! | `programs` | a run with `althing-market work` instead of these agents |
//! | `api` | makes requests, some of whose answers are lost |
//! | `notes` | what everybody has seen |
//! | `judge` | whether that makes sense |
//! | `replicas` | what is on the disks in the end |

mod agent;
mod api;
#[cfg(target_os = "linux")]
#[path = "../../tests/server/beats.rs"]
mod beats;
mod canceller;
mod editor;
mod flags;
mod judge;
mod notes;
mod poster;
#[cfg(target_os = "linux")]
mod programs;
mod replicas;
mod run;

use std::process::ExitCode;

use althing_market::serve;
use althing_torture::cluster::end_with_parent;
use althing_torture::disk::{Disk, Kind};
use althing_torture::report;
use clap::{Args, Parser, Subcommand, ValueEnum};

/// Tortures the servers of a task list, and checks that no task is lost, paid twice, or held by two agents at once.
///
/// Servers are killed, paused and cut off from each other, and their disks lose what was not synced. Each start has other
/// flags. Meanwhile, agents work on tasks: some are late, some vanish, some tasks are cancelled, and many answers are lost. The
/// exit code is 0 if everything that they have seen makes sense, 1 if not, and 2 if the servers cannot run.
#[derive(Parser)]
#[command(version, args_conflicts_with_subcommands = true)]
struct Options {
    #[command(flatten)]
    common: report::Options,
    /// How many agents
    #[arg(long, default_value_t = 20, value_name = "NUMBER")]
    agents: u32,
    /// The agents are processes of `althing-market work`, which are killed and paused, too (on Linux)
    #[arg(long, required_if_eq("bug", "no-guards"))]
    programs: bool,
    /// Run with a bug, which must be noticed
    #[arg(long, value_enum)]
    bug: Option<Bug>,
    #[command(subcommand)]
    command: Option<Hidden>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
enum Bug {
    /// The disks say too early that something is durable
    EarlyAnswers,
    /// Agents are told that a task belongs to them for longer than it does
    LongDeadlines,
    /// The result of an agent that has lost its task counts
    LateResults,
    /// With --programs: nobody kills the children of a dead agent's program
    NoGuards,
}

#[derive(Subcommand)]
enum Hidden {
    /// Runs one of the servers
    #[command(hide = true)]
    Serve(Box<Serve>),
    /// Any other command of `althing-market`: an agent, or its guard
    #[command(external_subcommand)]
    Other(Vec<String>),
}

/// What `althing-market serve` runs, perhaps with a worse disk.
#[derive(Args)]
struct Serve {
    #[command(flatten)]
    options: serve::Options,
    #[arg(long, value_enum)]
    disk: Kind,
}

#[tokio::main(flavor = "current_thread")]
async fn main() -> ExitCode {
    tracing_subscriber::fmt().with_writer(std::io::stderr).with_ansi(false).init();
    let mut options = Options::parse();
    let result = match options.command.take() {
        Some(Hidden::Serve(server)) => {
            end_with_parent();
            let disk = server.disk;
            server.options.run(move |folder| Disk::open(&folder, disk)).await.map(|()| ExitCode::SUCCESS)
        }
        Some(Hidden::Other(arguments)) => {
            if arguments[0] == "work" {
                end_with_parent();
            }
            althing_market::Arguments::parse().run().await
        }
        None if options.programs && options.bug == Some(Bug::LateResults) => {
            Err(anyhow::anyhow!("programs deliver no late results: leave out --programs"))
        }
        None => options.common.report(async |folder, random| run::run(&options, folder, random).await).await,
    };
    result.unwrap_or_else(|error| {
        eprintln!("torture: {error:#}");
        ExitCode::from(2)
    })
}
