//! Checks the election, the contract net and Amdahl's law, and prints the results on one screen.

mod amdahl;
mod bugs;
mod examples;
mod progress;
mod screen;
mod searches;
mod words;

use std::env;
use std::io::{self, Write};
use std::net::{Ipv4Addr, TcpListener};
use std::process::ExitCode;

const USAGE: &str = "\
Checks Raft's election, the contract net and Amdahl's law.

Usage: cargo run -p althing-stateright [-- COMMAND]

Commands:
  (none)                 runs all checks, and prints one screen
  check MODEL [SIZE...]  searches one model, for example `check election 5 1`
  explore MODEL [PORT]   opens a model in stateright's Explorer, by default at
                         http://127.0.0.1:3000; port 0 picks a free port
  mutant MODEL           puts a bug into a model, and prints a counterexample

Models, their sizes for `check`, and the default sizes:
  election-defaults SERVERS TERMS   3 2   the default settings
  election SERVERS TERMS            4 1   no pre-vote or check-quorum
  contract-net CONTRACTORS ROUNDS   2 2   a manager with one task

The default sizes, `election 5 1` and `election-defaults 4 1` each finish within
a minute on two cores. One more server, term, contractor or round can take many
minutes, or more memory than you have. `cargo run` checks larger clusters.

Exit codes: 0 if everything holds and every mutant is caught, 1 if not, and 2
for wrong usage or another error.";

/// Follows the usage in `--help`. The screen names only the main omissions.
const SCOPE: &str = "\
The exhaustive searches do not model:
  the election       clocks, the replicated log and leadership transfer
  the contract net   clocks, lease renewal, cancellation, dependencies, shared
                     resources, batch auctions, forgetting ended tasks, work
                     that resumes after a crash, contractors that decline or
                     leave, rounds without an award, the timer `Pause`, and
                     timers that fire after they were stopped

In the contract net's search, work can finish or fail, and leases can expire.
The random runs through the manager's queue add dependencies, shared resources,
cancellation, forgetting, and contractors that decline, leave or join.

To keep a search small, messages that cannot affect safety may arrive although
nobody sent them. A counterexample marks those as `(forged)`. They are:
  the election       pre-votes and their replies, refused votes, and replies to
                     heartbeats
  the contract net   announcements, bids, refusals and rejections

`explore` and `mutant` use smaller models, which deliver only sent messages.
models/stateright/README.md has the invariants and the exact limits.";

const DEFAULT_PORT: &str = "3000";
const MAX_SIZE: u8 = 9;

fn main() -> ExitCode {
    let arguments: Vec<String> = env::args_os().skip(1).map(|text| text.to_string_lossy().into()).collect();
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();

    match run(&arguments, &mut io::stdout()) {
        Ok(Verdict::Passed) => ExitCode::SUCCESS,
        Ok(Verdict::Failed) => ExitCode::from(1),
        Err(error) => {
            // A reader such as `head` may close the pipe, and wants no complaint about that.
            if error.kind() != io::ErrorKind::BrokenPipe {
                eprintln!("error: {error}");
            }
            ExitCode::from(2)
        }
    }
}

#[derive(Clone, Copy, PartialEq, Debug)]
enum Verdict {
    Passed,
    Failed,
}

#[derive(Clone, Copy, PartialEq)]
enum Model {
    Election,
    ElectionDefaults,
    ContractNet,
}

fn run(arguments: &[&str], out: &mut impl Write) -> io::Result<Verdict> {
    match *arguments {
        [] => screen::check_all(out, &searches::of_screen(), &amdahl::teams()),
        ["check", model, ref sizes @ ..] => check(out, parse_model(model)?, sizes),
        ["mutant", model] => screen::show_mutant(out, &examples::of(parse_model(model)?)),
        ["explore", model] => explore(out, parse_model(model)?, DEFAULT_PORT),
        ["explore", model, port] => explore(out, parse_model(model)?, port),
        ["--help" | "-h" | "help"] => {
            writeln!(out, "{USAGE}\n\n{SCOPE}")?;
            Ok(Verdict::Passed)
        }
        [command @ ("check" | "mutant" | "explore")] => {
            Err(usage_error(&format!("`{command}` needs a model")))
        }
        _ => Err(usage_error(&format!("unexpected arguments {arguments:?}"))),
    }
}

fn parse_model(name: &str) -> io::Result<Model> {
    match name {
        "election" => Ok(Model::Election),
        "election-defaults" => Ok(Model::ElectionDefaults),
        "contract-net" => Ok(Model::ContractNet),
        _ => Err(usage_error(&format!("there is no model {name:?}"))),
    }
}

fn check(out: &mut impl Write, model: Model, sizes: &[&str]) -> io::Result<Verdict> {
    if sizes.len() > 2 {
        return Err(usage_error("a model takes at most two sizes"));
    }

    let sizes = sizes.iter().copied().map(parse_size).collect::<io::Result<Vec<_>>>()?;
    let search = searches::with_sizes(model, &sizes).map_err(usage_error)?;
    screen::check_one(out, search)
}

fn parse_size(text: &str) -> io::Result<u8> {
    let size = text.parse().ok().filter(|size| *size <= MAX_SIZE);
    size.ok_or_else(|| usage_error(&format!("a size must be a whole number up to {MAX_SIZE}, not {text:?}")))
}

fn explore(out: &mut impl Write, model: Model, port: &str) -> io::Result<Verdict> {
    let port: u16 =
        port.parse().map_err(|_| usage_error(&format!("{port:?} is not a port from 0 to 65535")))?;

    // The Explorer panics if it cannot listen, so try the port first.
    let address = match TcpListener::bind((Ipv4Addr::LOCALHOST, port)) {
        Ok(listener) => listener.local_addr()?,
        Err(error) => return Err(usage_error(&format!("cannot listen on port {port}: {error}"))),
    };

    writeln!(out, "Open http://{address} in a browser. Press Ctrl-C to stop.")?;
    (examples::of(model).explore)(address);
    Ok(Verdict::Passed)
}

fn usage_error(cause: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidInput, format!("{cause}\n\n{USAGE}"))
}
