//! The hidden command `detach`, which runs a program without a controlling terminal. Safe Rust cannot ask that of a child.

use std::ffi::OsString;
use std::os::unix::process::CommandExt;

use anyhow::{Context, Result};
use clap::Args;
use tokio::process::Command;

#[derive(Args)]
pub(crate) struct Detach {
    program: OsString,
    #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
    arguments: Vec<OsString>,
}

impl Detach {
    /// Replaces this process with the program, so it only returns errors.
    pub(crate) fn run(&self) -> Result<()> {
        rustix::process::setsid()?;
        let error = std::process::Command::new(&self.program).args(&self.arguments).exec();
        Err(error).with_context(|| format!("cannot start {}", self.program.display()))
    }
}

/// A command whose program leads a new process group without a terminal.
pub(crate) fn command(program: &str) -> Result<Command> {
    let mut command = althing_guard::command().context("cannot find althing-market's own file")?;
    command.args(["detach", "--", program]);
    Ok(command)
}
