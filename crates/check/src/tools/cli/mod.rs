//! A command line for your own models. It needs the feature `cli`.
//!
//! ```no_run
//! # use althing::{NodeSet, raft::election::{Config, Election}};
//! # fn cluster() -> althing_check::Cluster<Election> {
//! #     althing_check::Cluster::new(NodeSet::first(3).iter().map(|id| Config::new(id, NodeSet::first(3)).unwrap()))
//! # }
//! # use cluster as broken_cluster;
//! use althing_check::{Model, cli};
//!
//! fn main() -> std::process::ExitCode {
//!     cli::main([Model::of("election", cluster).with_mutant("second-vote", "OneLeader", broken_cluster)])
//! }
//! ```
//!
//! | command | what it does | what it needs |
//! |---|---|---|
//! | `check`, or none | explores every state, and checks every invariant and witness | |
//! | `walk` | takes long random runs | |
//! | `liveness` | checks the goals, and that each liveness mutant misses its goal | [`Cluster::live`](crate::Cluster::live) |
//! | `mutants` | checks that each other mutant violates its invariant | [`Model::with_mutant`] or [`Model::mutants`](Model::mutants()) |
//! | `replay` | runs a saved counterexample again | [`Cluster::traceable`](crate::Cluster::traceable) |
//! | `explore` | shows the states in a browser | the feature `stateright`, as does `check --engine` |
//!
//! `--trace-out DIR` saves each counterexample, also as [a page](crate::trace::Trace::html). `--json` prints one object
//! per line. Progress goes to standard error, and Ctrl-C ends a search with the results so far.
//!
//! The exit code is that of the [`Verdict`], or 2 for wrong usage. It is also 2 if no model has anything for the command
//! to check. Without `--json`, the last line gives the verdict too: it begins with `PASSED`, `FAILED` or `INCOMPLETE`.

mod check;
mod correction;
mod counterexample;
mod error;
#[cfg(feature = "stateright")]
mod explore;
mod help;
mod hints;
mod liveness;
mod mutants;
mod notes;
mod output;
mod parallel;
mod progress;
mod replay;
mod selection;
mod session;
mod symmetry;
mod table;
#[cfg(test)]
mod tests;
mod verdict;
mod walk;

use std::path::PathBuf;
use std::process::ExitCode;

use clap::{ArgMatches, FromArgMatches, Subcommand};

use crate::tools::model::Model;
/// For `althing` without a command. They may change in any version.
#[cfg(feature = "stateright")]
#[doc(hidden)]
pub use check::overview::{Highlight, Overview};
use error::CommandError;
use output::{ignore_closed_pipe, is_closed_pipe};
/// For the other commands of `althing`, so that their tables look the same. It may change in any version.
#[doc(hidden)]
pub use table::table;
use verdict::Conclusion;
pub use verdict::Verdict;

/// Runs the command that the arguments of the process ask for, and returns its exit code. After `--help` or an unknown
/// argument, it ends the process itself. A command that searches installs a handler for Ctrl-C.
pub fn main(models: impl IntoIterator<Item = Model>) -> ExitCode {
    let program = Program::new(models);
    match program.command().try_get_matches() {
        Ok(matches) => program.run(&matches),
        Err(error) => match correction::of_bounds(&program) {
            Some(correction) if error.use_stderr() => program.exit_code(Err(correction)),
            Some(_) | None => error.exit(),
        },
    }
}

/// The parts of [`main`], for a program that has further commands or its own help. They use version 4 of `clap`.
///
/// ```
/// # use althing::{NodeSet, raft::election::{Config, Election}};
/// # let cluster = || althing_check::Cluster::<Election>::new(Config::new(Default::default(), NodeSet::first(1)));
/// use althing_check::Model;
/// use althing_check::cli::{Program, Verdict};
///
/// let program = Program::new([Model::of("election", cluster)]).named("vote");
/// let command = program.command().subcommand(clap::Command::new("serve"));
/// let matches = command.get_matches_from(["vote", "check", "--list"]);
/// let code = match matches.subcommand_name() {
///     Some("serve") => Verdict::Good.into(),
///     _ => program.run(&matches),
/// };
/// assert_eq!(code, std::process::ExitCode::SUCCESS);
/// ```
pub struct Program {
    name: String,
    models: Vec<Model>,
    examples: fn(&str) -> Option<&'static str>,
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
    #[cfg(feature = "stateright")]
    #[command(after_long_help = explore::HELP)]
    Explore(explore::ExploreArgs),
    /// Run a recorded trace again and compare every step
    #[command(after_long_help = replay::HELP)]
    Replay(replay::ReplayArgs),
}

impl Program {
    /// A program that checks these models.
    pub fn new(models: impl IntoIterator<Item = Model>) -> Self {
        Self { name: executable_name(), models: models.into_iter().collect(), examples: |_| None }
    }

    /// Sets the name that help and errors use. The default is the name of the executable.
    #[must_use]
    pub fn named(self, name: &str) -> Self {
        Self { name: name.to_owned(), ..self }
    }

    /// Replaces the examples at the end of `COMMAND --help`. The function gets the name of a command and returns the text,
    /// with its heading. If it returns `None`, the examples are made from your models.
    #[must_use]
    pub fn examples(self, examples: fn(command: &str) -> Option<&'static str>) -> Self {
        Self { examples, ..self }
    }

    /// The commands with their flags and help.
    pub fn command(&self) -> clap::Command {
        let root = clap::Command::new("check").bin_name(&self.name).display_name(&self.name);
        help::add(self, Command::augment_subcommands(root))
    }

    /// Runs the command that [`command`](Self::command) has parsed, or `check` if there is none. Prints any error, and
    /// returns the exit code.
    pub fn run(&self, matches: &ArgMatches) -> ExitCode {
        let command = match matches.subcommand() {
            None => Ok(Command::Check(check::CheckArgs::quick())),
            Some(_) => Command::from_arg_matches(matches),
        };
        let command = command.map_err(|error| CommandError::Usage(error.to_string()));
        let outcome = self.validate().and(command).and_then(|command| command.run(self));
        self.exit_code(outcome.map_err(|error| match error {
            CommandError::Model { .. } | CommandError::Bounds { .. } => {
                correction::of_bounds(self).unwrap_or(error)
            }
            error => error,
        }))
    }

    /// What `althing` does without a command. It may change in any version.
    #[cfg(feature = "stateright")]
    #[doc(hidden)]
    pub fn run_overview(&self, overview: &Overview) -> ExitCode {
        let outcome = self.validate().and_then(|()| check::overview::run(self, overview));
        self.exit_code(conclude(outcome, false))
    }

    fn exit_code(&self, outcome: Result<Verdict, CommandError>) -> ExitCode {
        match outcome {
            Ok(verdict) => verdict.into(),
            Err(error) => {
                let _ = writeln!(output::stderr(), "{}: {error}", self.name);
                ExitCode::from(2)
            }
        }
    }
}

impl Command {
    fn run(&self, program: &Program) -> Result<Verdict, CommandError> {
        match self {
            Self::Check(args) if args.list => {
                ignore_closed_pipe(check::list(program, args)).map(|()| Verdict::Good)
            }
            Self::Check(args) => conclude(check::run(program, args), args.output.json),
            Self::Mutants(args) => conclude(mutants::run(program, args), args.output.json),
            Self::Liveness(args) => conclude(liveness::run(program, args), args.output.json),
            Self::Walk(args) => conclude(walk::run(program, args), args.output.json),
            #[cfg(feature = "stateright")]
            Self::Explore(args) => explore::run(program, args),
            Self::Replay(args) => conclude(replay::run(program, args), args.json),
        }
    }
}

/// Prints the last line of a checking command, unless the output is JSON.
fn conclude(outcome: Result<Conclusion, CommandError>, as_json: bool) -> Result<Verdict, CommandError> {
    let conclusion = match outcome {
        // A closed pipe is no error, but it has ended the command before its verdict.
        Err(CommandError::Output(error)) if is_closed_pipe(&error) => return Ok(Verdict::Incomplete),
        outcome => outcome?,
    };
    if !as_json {
        ignore_closed_pipe(writeln!(output::stdout(), "{conclusion}"))?;
    }
    Ok(conclusion.verdict)
}

fn executable_name() -> String {
    let path = std::env::args_os().next().map(PathBuf::from).unwrap_or_default();
    path.file_stem().map_or_else(|| "program".into(), |name| name.to_string_lossy().into_owned())
}
