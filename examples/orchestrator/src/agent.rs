//! The application: its arguments, its work, and a shared resource that checks fencing tokens.

use std::fs::File;
use std::io::{self, Seek, Write};
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, Result};
use clap::Parser;
use tracing_subscriber::filter::{LevelFilter, Targets};
use tracing_subscriber::prelude::*;

/// One of several agents that elect an orchestrator. Start each in a terminal of its own, and then kill or pause the leader.
#[derive(Parser)]
pub struct Agent {
    /// This agent's place in --peers, from 0
    pub id: u8,
    /// The addresses of all agents. The first election waits until all of them have started
    #[arg(long, value_delimiter = ',', default_value = "127.0.0.1:7300,127.0.0.1:7301,127.0.0.1:7302")]
    pub peers: Vec<String>,
    /// How long a leader may act without hearing from a majority
    #[arg(long, default_value = "1s", value_parser = humantime::parse_duration)]
    pub lease: Duration,
    /// Replaces this agent's lost folder: 1 the first time, and a higher number each time after
    #[arg(long, default_value_t = 0)]
    pub generation: u32,
    /// The folder for the agents' journals and their shared plan
    #[arg(long, default_value = "orchestrator-data")]
    data: PathBuf,
}

impl Agent {
    pub fn from_arguments() -> Self {
        let levels = std::env::var("RUST_LOG").ok().and_then(|levels| levels.parse::<Targets>().ok());
        let levels = levels.unwrap_or_else(|| Targets::new().with_default(LevelFilter::INFO));
        tracing_subscriber::registry()
            .with(levels)
            .with(tracing_subscriber::fmt::layer().with_writer(io::stderr))
            .init();
        Self::parse()
    }

    pub fn folder(&self) -> PathBuf {
        self.data.join(self.id.to_string())
    }

    pub async fn orchestrate(&self, token: u64) -> Result<()> {
        loop {
            let is_accepted = self.write_plan(token).context("cannot write the plan")?;
            let outcome = if is_accepted { "wrote the plan" } else { "fenced off" };
            // `println!` would panic if nobody reads the output any more.
            let _ = writeln!(io::stdout(), "agent {} with token {token}: {outcome}", self.id);
            tokio::time::sleep(self.lease / 10).await;
        }
    }

    /// The process may be paused right here, and wake up long after its lease. So the resource itself compares tokens, in one
    /// atomic step with the change. A database would do that with `UPDATE ... WHERE token <= $1`.
    fn write_plan(&self, token: u64) -> Result<bool> {
        let mut file = File::options()
            .read(true)
            .write(true)
            .create(true)
            .truncate(false)
            .open(self.data.join("plan"))?;
        file.lock()?;
        let highest: u64 = io::read_to_string(&file)?.split_whitespace().next().unwrap_or("0").parse()?;
        if token >= highest {
            file.rewind()?;
            file.write_all(format!("{token:20} is the token of agent {:3}\n", self.id).as_bytes())?;
        }
        Ok(token >= highest)
    }
}
