//! The commands for people and shell scripts.

mod agents;
mod audit;
mod cancel;
mod certificates;
mod demo;
mod edit;
mod fields;
mod naming;
mod plan;
mod post;
mod report;
mod restore;
mod retry;
mod tasks;
mod token;
#[cfg(unix)]
mod work;

use std::io::{self, Write};

use althing_table::text::{escaped_json, escaped_lines};
use serde::Serialize;

pub(crate) use agents::Agents;
pub(crate) use audit::audit;
pub(crate) use cancel::Cancel;
pub(crate) use certificates::Certify;
pub(crate) use demo::Demo;
pub(crate) use edit::Edit;
pub(crate) use post::Post;
pub(crate) use report::Measure;
pub(crate) use restore::Restore;
pub(crate) use retry::Retry;
pub(crate) use tasks::List;
pub(crate) use token::Token;
#[cfg(unix)]
pub(crate) use work::Work;
#[cfg(unix)]
pub(crate) use work::{Finish, Prepare};

/// The exit code after Ctrl-C, as in a shell.
const INTERRUPTED: u8 = 130;

/// Writes a line to standard output. It is an error if nobody reads it any more. Control and direction characters are
/// escaped, except for line breaks and tabs: what agents write could otherwise move the cursor or reorder the text.
fn print(line: &str) -> io::Result<()> {
    writeln!(io::stdout(), "{}", escaped_lines(line))
}

/// Tells the user something that is not part of the result.
fn warn(line: &str) {
    let _ = writeln!(io::stderr(), "althing-market: {}", escaped_lines(line)); // There is no other place to say it.
}

/// Writes a value as a line of JSON, with `\u` escapes for those characters.
fn print_json(value: &impl Serialize) -> io::Result<()> {
    print(&escaped_json(&serde_json::to_string(value)?))
}
