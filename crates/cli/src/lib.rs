//! The command line of althing. `althing --help` explains it to users.
//!
//! Each command is a module in `commands`; the other modules are shared by several commands. `main.rs` only
//! calls this library, because cargo can compile a library while its dependencies are still being optimised.
#![allow(unreachable_pub, reason = "only `main` is used from outside")]

mod chart;
mod choices;
mod commands;
mod counterexample;
mod error;
mod files;
mod parallel;
mod selection;
mod session;
mod symmetry;
mod table;
mod text;
mod verdict;

use std::io::{self, Write};
use std::process::ExitCode;

use clap::{Parser, Subcommand};

use commands::{auction, check, explore, fit, liveness, mutants, plan, replay, walk};
use error::CommandError;
use verdict::Verdict;

const ABOUT: &str = "\
Checks coordination protocols, such as Raft and the contract net, by exploring every state that the
shipped code can reach. Also runs task markets, plans teams and fits measurements of scalability.

Without a command, `althing` checks every model within quick bounds, in less than a minute.";

const HELP: &str = "\
Examples:
  althing                                                check every model within quick bounds
  althing check raft-election --bounds nodes=3,terms=3   check one model within your own bounds
  althing check --list                                   list models, bounds, profiles and mutants
  althing mutants raft-election                          remove one rule at a time and see what breaks
  althing walk raft                                      take long random walks through large clusters
  althing auction examples/data/article-market.json      let 5 agents bid for 12 tasks
  althing plan examples/data/article-tax.json            find out how many agents 12 tasks need
  althing fit examples/data/specsdm91.csv                find the number of workers with the highest throughput

Exit codes:
  0  everything was explored and every property holds
  1  a property is violated, a mutant is not caught, two searches disagree, or a trace does not conform
  2  wrong usage or input
  3  a limit or Ctrl-C ended the search early

`althing COMMAND --help` explains each command with examples.";

#[derive(Parser)]
#[command(
    name = "althing",
    version,
    about = "Check coordination protocols exhaustively, run task markets and plan teams",
    long_about = ABOUT,
    after_help = HELP
)]
struct Cli {
    #[command(subcommand)]
    command: Option<Command>,
}

#[derive(Subcommand)]
enum Command {
    /// Explore every state of the models and check every property
    #[command(after_long_help = check::HELP)]
    Check(check::CheckArgs),
    /// Remove one rule at a time and check that a property notices
    #[command(after_long_help = mutants::HELP)]
    Mutants(mutants::MutantsArgs),
    /// Check that protocols reach their goals once faults stop
    #[command(after_long_help = liveness::HELP)]
    Liveness(liveness::LivenessArgs),
    /// Take long random walks through clusters that are too large to explore
    #[command(after_long_help = walk::HELP)]
    Walk(walk::WalkArgs),
    /// Browse the states of a model in a web browser
    #[command(after_long_help = explore::HELP)]
    Explore(explore::ExploreArgs),
    /// Run a recorded trace again and compare every step
    #[command(after_long_help = replay::HELP)]
    Replay(replay::ReplayArgs),
    /// Let agents bid for tasks, and show who does what at what price
    #[command(after_long_help = auction::HELP)]
    Auction(auction::AuctionArgs),
    /// Find out how many agents your tasks need, and how they should work together
    #[command(after_long_help = plan::HELP)]
    Plan(plan::PlanArgs),
    /// Fit the universal scalability law to measurements, and find where throughput peaks
    #[command(after_long_help = fit::HELP)]
    Fit(fit::FitArgs),
}

impl Command {
    /// Whether the command explores states, so that it is incomplete if it ends early.
    fn explores(&self) -> bool {
        match self {
            Self::Check(args) => !args.list,
            Self::Mutants(_) | Self::Liveness(_) | Self::Walk(_) => true,
            Self::Explore(_) | Self::Replay(_) => false,
            Self::Auction(_) | Self::Plan(_) | Self::Fit(_) => false,
        }
    }
}

/// Runs the command that the arguments of the process ask for, and returns its exit code.
pub fn main() -> ExitCode {
    let command = Cli::parse().command.unwrap_or_else(|| Command::Check(check::CheckArgs::quick()));
    let outcome = match &command {
        Command::Check(args) => check::run(args),
        Command::Mutants(args) => mutants::run(args),
        Command::Liveness(args) => liveness::run(args),
        Command::Walk(args) => walk::run(args),
        Command::Explore(args) => explore::run(args),
        Command::Replay(args) => replay::run(args),
        Command::Auction(args) => auction::run(args),
        Command::Plan(args) => plan::run(args),
        Command::Fit(args) => fit::run(args),
    };
    match outcome {
        Ok(verdict) => verdict.into(),
        // The reader closed the pipe, as `head` does. That is no error, but an exploration is incomplete.
        Err(CommandError::Output(error)) if error.kind() == io::ErrorKind::BrokenPipe => {
            if command.explores() { Verdict::Incomplete } else { Verdict::Good }.into()
        }
        Err(error) => {
            let _ = writeln!(io::stderr(), "althing: {error}");
            ExitCode::from(2)
        }
    }
}
