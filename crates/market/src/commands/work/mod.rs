//! `althing-market work`.

mod agent;
mod attempt;
mod program;

use std::num::NonZeroU32;
use std::path::Path;
use std::process::{self, ExitCode};

use althing_host::told_to_stop;
use anyhow::Result;
use clap::Args;
use futures_util::future::join_all;
use rustix::process::{getpid, set_child_subreaper};
use tokio::sync::watch;

use crate::client::Client;
use agent::Agent;

/// The exit code of what somebody has interrupted, as in a shell.
const INTERRUPTED: u8 = 130;

const EXAMPLES: &str = r#"The program gets the task as a JSON object on standard input. What it prints is the result, if it ends with
exit code 0. Otherwise, another agent gets the task, or the same one.

Examples:
  althing-market work -- ./agent.py
  althing-market work --can python,review --capacity 4 -- claude -p "Do the task that you get on standard input"
  althing-market work --until-idle -- jq .input.pages

The program runs for as long as the task belongs to you. Then it is killed, with everything that it has started. This
also happens if you stop this command. Ctrl-C gives the tasks back; press it again if the server doesn't answer."#;

/// Turns a program into an agent.
#[derive(Args)]
#[command(after_help = EXAMPLES)]
pub struct Work {
    /// What the program can do. It only gets tasks that need nothing else
    #[arg(long, value_delimiter = ',', value_name = "NAME,...")]
    can: Vec<String>,
    /// How many tasks it works on at the same time
    #[arg(long, default_value = "1", value_name = "NUMBER")]
    capacity: NonZeroU32,
    /// What it asks for a task
    #[arg(long, default_value_t = 0, value_name = "PRICE")]
    cost: u64,
    /// A name that only this agent uses [default: that of the token, or of the program with a random number]
    #[arg(long, value_name = "NAME")]
    name: Option<String>,
    /// Stop when there is no work
    #[arg(long)]
    until_idle: bool,
    #[command(flatten)]
    client: Client,
    /// The program and its arguments
    #[arg(required = true, last = true, value_name = "PROGRAM")]
    program: Vec<String>,
}

impl Work {
    /// Works until the user stops it.
    ///
    /// # Errors
    /// If the server refuses the agent, or the program cannot be started.
    pub async fn run(mut self) -> Result<ExitCode> {
        if self.name.is_none() && !self.client.has_token() {
            let program = Path::new(&self.program[0]).file_name().unwrap_or_default();
            self.name = Some(format!("{}-{:012x}", program.to_string_lossy(), fastrand::u64(..1 << 48)));
        }
        set_child_subreaper(Some(getpid()))?; // So this inherits a program whose guard is killed.
        let (stop, stopping) = watch::channel(false);
        let interrupted = stop.clone();
        tokio::spawn(async move {
            let _ = told_to_stop().await;
            interrupted.send_replace(true);
            let _ = told_to_stop().await;
            process::exit(INTERRUPTED.into()); // The guards notice it.
        });
        let (capacity, until_idle) = (self.capacity.get(), self.until_idle);
        let agent = Agent::new(self, stopping);
        // If one cannot go on, the others give their tasks back.
        let work = || async { agent.work().await.inspect_err(|_| _ = stop.send_replace(true)) };
        join_all((0..capacity).map(|_| work())).await.into_iter().collect::<Result<()>>()?;
        let is_unfinished = until_idle && *stop.borrow();
        Ok(if is_unfinished { INTERRUPTED.into() } else { ExitCode::SUCCESS })
    }
}
