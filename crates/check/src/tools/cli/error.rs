//! The errors of all commands.

use std::io;
use std::path::Path;

use bytesize::ByteSize;

use crate::base::bounds::BoundsError;
use crate::search::SpillError;

/// Why a command did not run. It prints one line on standard error and exits with 2.
#[derive(Debug, thiserror::Error)]
pub(crate) enum CommandError {
    #[error("unknown model `{name}`; the models are: {}", .known.join(", "))]
    Model { name: String, known: Vec<&'static str> },
    #[error("unknown mutant `{name}`; {}{hint}", choices(.program, .name, .known))]
    Mutant { program: String, name: String, known: Vec<&'static str>, hint: String },
    #[error("nothing to check: {0}")]
    Nothing(String),
    #[error("{0}")]
    Usage(String),
    #[error("{model}: {reason}")]
    Bounds { model: &'static str, reason: BoundsError },
    #[error(
        "{model}: unknown profile `{name}`; use quick, full, your own bounds (KEY=N,...), or one of: {}",
        .known.join(", ")
    )]
    Profile { model: &'static str, name: String, known: Vec<&'static str> },
    #[error(
        "{model} with {bounds} has about {states:.0e} states, which take {needed} of memory, but the limit is \
         {limit}. {advice}. With --spill DIR the states go to disk; with --force the check starts anyway and \
         stops at the limit"
    )]
    TooLarge {
        model: &'static str,
        bounds: String,
        states: f64,
        needed: String,
        limit: ByteSize,
        advice: String,
    },
    #[error("--spill works only with --engine althing")]
    SpillEngine,
    #[error(transparent)]
    Spill(#[from] SpillError),
    #[cfg(feature = "stateright")]
    #[error("cannot listen on {address}: {reason}")]
    Listen { address: std::net::SocketAddr, reason: io::Error },
    #[error("{path}: {reason}")]
    File { path: String, reason: String },
    #[error(transparent)]
    Output(#[from] io::Error),
}

impl CommandError {
    /// An error about a file or its content.
    pub(crate) fn file(path: &Path, reason: impl ToString) -> Self {
        Self::File { path: path.display().to_string(), reason: reason.to_string() }
    }
}

/// The names to choose from: all of them, or if there are many, those that resemble this one.
fn choices(program: &str, name: &str, known: &[&'static str]) -> String {
    const MOST: usize = 30;
    let mut names: Vec<_> = known.to_vec();
    names.sort_unstable();
    names.dedup();
    if names.is_empty() {
        return "the chosen models have no mutants for this command".into();
    }
    if names.len() <= MOST {
        return format!("the mutants are: {}", names.join(", "));
    }
    let words: Vec<_> = name.split('-').filter(|word| word.len() > 2).collect();
    names.retain(|known| words.iter().any(|word| known.contains(word)));
    names.truncate(MOST);
    let similar =
        if names.is_empty() { String::new() } else { format!("similar ones: {}; ", names.join(", ")) };
    format!("{similar}`{program} check MODEL --list` shows those of a model")
}
