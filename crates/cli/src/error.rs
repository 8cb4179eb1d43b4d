//! The errors of the commands in this package.

use std::io;

use crate::commands::amdahl::SolveError;

/// Why a command did not run. It prints one line on standard error and exits with 2.
#[derive(Debug, thiserror::Error)]
pub enum CommandError {
    #[error("{path}: {reason}")]
    File { path: String, reason: String },
    #[error(transparent)]
    Output(#[from] io::Error),
    #[error(transparent)]
    Amdahl(#[from] SolveError),
}
