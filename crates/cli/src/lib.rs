//! The command line of althing. `althing --help` explains it to users.
//!
//! The commands that check models are those of [`althing_check::cli`]. Each other command is a module in `commands`.
//! `main.rs` only calls this library, because cargo can compile a library while its dependencies are still being
//! optimised.
#![allow(unreachable_pub, reason = "only `main` is used from outside")]

mod chart;
mod choices;
mod commands;
mod error;
mod examples;
mod files;
mod spelling;
mod table;
mod text;

use std::io::{self, Write};
use std::process::ExitCode;

use althing_check::cli::Program;
use clap::{Arg, ArgAction, FromArgMatches, Subcommand};

use commands::{amdahl, auction, fit, overview, plan};
use error::CommandError;

const ABOUT: &str = "\
Checks coordination protocols, such as Raft and the contract net, by exploring every state that the
shipped code can reach. Also runs task markets, plans teams and fits measurements of scalability.

Without a command, `althing` prints one screen in some seconds: it checks the main guarantees within small
bounds, lets stateright confirm the election and the contract net, and shows what coordination costs.";

const HELP: &str = "\
Examples:
  althing                                                check the main guarantees, on one screen
  althing check                                          all quick profiles, with a line for each
  althing check raft-election --bounds nodes=3,terms=3   check one model within your own bounds
  althing check --list                                   list the models; name one for its bounds and mutants
  althing mutants raft-election                          remove one rule at a time and see what breaks
  althing walk raft                                      take long random walks through large clusters
  althing auction examples/data/article-market.json      let 5 agents bid for 12 tasks
  althing amdahl --parallel 0.9 --agents 8               find the speed-up of a team
  althing plan examples/data/article-tax.json            find out how many agents 12 tasks need
  althing fit examples/data/specsdm91.csv                find the number of workers with the highest throughput

Exit codes, and how the last line of a checking command begins:
  0  PASSED      everything was explored and every property holds
  1  FAILED      a property is violated, a mutant is not caught, two searches disagree, or a trace does not conform
  2              wrong usage or input
  3  INCOMPLETE  a limit or Ctrl-C ended the search early

`althing COMMAND --help` explains each command with examples.";

#[derive(Subcommand)]
enum Command {
    /// Let agents bid for tasks, and show who does what at what price
    #[command(after_long_help = auction::HELP)]
    Auction(auction::AuctionArgs),
    /// Calculate how much faster a team is than one agent, and which team is best if syncs take time
    #[command(after_long_help = amdahl::HELP)]
    Amdahl(amdahl::AmdahlArgs),
    /// Find out how many agents your tasks need, and how they should work together
    #[command(after_long_help = plan::HELP)]
    Plan(plan::PlanArgs),
    /// Fit the universal scalability law to measurements, and find where throughput peaks
    #[command(after_long_help = fit::HELP)]
    Fit(fit::FitArgs),
}

/// The newest release in the changelog. It is not the package's version: `docs/project/compatibility.md` says why.
const RELEASE: &str = "0.11.0";

/// Runs the command that the arguments of the process ask for, and returns its exit code.
pub fn main() -> ExitCode {
    let program = Program::new(althing_models::all()).named("althing").examples(examples::of);
    let matches = Command::augment_subcommands(program.command())
        .version(RELEASE)
        .about("Check coordination protocols exhaustively, run task markets and plan teams")
        .long_about(ABOUT)
        .after_help(HELP)
        .arg(
            Arg::new("json")
                .long("json")
                .action(ArgAction::SetTrue)
                .help("The same as `check --json`. With a command, put --json after it"),
        )
        .args_conflicts_with_subcommands(true)
        .try_get_matches();
    let matches = match matches {
        Ok(matches) => matches,
        // The kit refuses the same arguments, but it can correct bounds that are written as options.
        Err(error) if error.use_stderr() && is_checking_command(&program) => {
            return althing_check::cli::main(althing_models::all());
        }
        Err(error) => error.exit(),
    };

    if matches.get_flag("json") {
        return program.run(&program.command().get_matches_from(["althing", "check", "--json"]));
    }
    if matches.subcommand().is_none() {
        return overview::run(&program);
    }
    if !matches.subcommand_name().is_some_and(Command::has_subcommand) {
        return program.run(&matches);
    }
    let outcome = match Command::from_arg_matches(&matches).unwrap_or_else(|error| error.exit()) {
        Command::Auction(args) => auction::run(&args),
        Command::Amdahl(args) => amdahl::run(&args),
        Command::Plan(args) => plan::run(&args),
        Command::Fit(args) => fit::run(&args),
    };
    match outcome {
        Ok(verdict) => verdict.into(),
        // The reader closed the pipe, as `head` does. That isn't an error.
        Err(CommandError::Output(error)) if error.kind() == io::ErrorKind::BrokenPipe => ExitCode::SUCCESS,
        Err(error) => {
            let _ = writeln!(io::stderr(), "althing: {error}");
            ExitCode::from(2)
        }
    }
}

/// Whether the first argument of the process names a command of the kit.
fn is_checking_command(program: &Program) -> bool {
    std::env::args_os().nth(1).is_some_and(|name| program.command().find_subcommand(name).is_some())
}
