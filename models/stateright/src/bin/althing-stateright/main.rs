//! Checks the election, the contract net and Amdahl's law, and prints the results on one screen.

mod amdahl;
mod examples;
mod screen;

use std::env;
use std::io::{self, Write};
use std::net::{Ipv4Addr, TcpListener};
use std::process::ExitCode;

use crate::examples::Example;

const USAGE: &str = "\
Checks Raft's election, the contract net and Amdahl's law.

Usage: cargo run -p althing-stateright [-- COMMAND]

Commands:
  (none)                 runs all checks, and prints one screen
  explore MODEL [PORT]   opens a model in stateright's Explorer, by default at
                         http://127.0.0.1:3000; port 0 picks a free port
  mutant MODEL           puts a bug into a model, and prints a run that shows it

Models:
  election               three servers, without pre-vote and check-quorum
  election-defaults      two servers, with the default settings
  contract-net           a manager, two contractors and one task

Exit codes: 0 if everything holds and every mutant is caught, 1 if not, and 2
for wrong usage or another error.";

const DEFAULT_PORT: &str = "3000";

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

fn run(arguments: &[&str], out: &mut impl Write) -> io::Result<Verdict> {
    match *arguments {
        [] => screen::check_all(out, &examples::all(), &amdahl::teams()),
        ["mutant", model] => screen::show_mutant(out, &find(model)?),
        ["explore", model] => explore(out, &find(model)?, DEFAULT_PORT),
        ["explore", model, port] => explore(out, &find(model)?, port),
        ["--help" | "-h" | "help"] => {
            writeln!(out, "{USAGE}")?;
            Ok(Verdict::Passed)
        }
        [command @ ("mutant" | "explore")] => Err(usage_error(&format!("`{command}` needs a model"))),
        _ => Err(usage_error(&format!("unexpected arguments {arguments:?}"))),
    }
}

fn find(name: &str) -> io::Result<Example> {
    let example = examples::all().into_iter().find(|example| example.name == name);
    example.ok_or_else(|| usage_error(&format!("there is no model {name:?}")))
}

fn explore(out: &mut impl Write, example: &Example, port: &str) -> io::Result<Verdict> {
    let port: u16 =
        port.parse().map_err(|_| usage_error(&format!("{port:?} is not a port from 0 to 65535")))?;

    // The Explorer panics if it cannot listen, so try the port first.
    let address = match TcpListener::bind((Ipv4Addr::LOCALHOST, port)) {
        Ok(listener) => listener.local_addr()?,
        Err(error) => return Err(usage_error(&format!("cannot listen on port {port}: {error}"))),
    };

    writeln!(out, "Open http://{address} in a browser. Press Ctrl-C to stop.")?;
    (example.explore)(address);
    Ok(Verdict::Passed)
}

fn usage_error(cause: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidInput, format!("{cause}\n\n{USAGE}"))
}
