//! The application: its arguments, its tasks and results, and its work.

use std::io::Write;
use std::path::PathBuf;
use std::time::Duration;
use std::{fmt, io};

use clap::Parser;
use serde::{Deserialize, Serialize};
use tracing_subscriber::filter::{LevelFilter, Targets};
use tracing_subscriber::prelude::*;

/// One of three agents that count words. Start each in a terminal of its own, and then kill or pause any of them.
#[derive(Parser)]
pub struct Agent {
    /// This agent's place in --peers, from 0. A lower number bids less
    pub id: u8,
    /// The addresses of all agents. The first election waits until all of them have started
    #[arg(long, value_delimiter = ',', default_value = "127.0.0.1:7500,127.0.0.1:7501,127.0.0.1:7502")]
    pub peers: Vec<String>,
    /// The running agent with the highest priority comes to lead [default: its id]
    #[arg(long)]
    priority: Option<u8>,
    /// How long an agent may work on a text without hearing from the leader
    #[arg(long, default_value = "1s", value_parser = humantime::parse_duration)]
    pub lease: Duration,
    /// How many texts this agent submits
    #[arg(long, default_value_t = 40)]
    texts: u16,
    /// The folder for the agents' journals
    #[arg(long, default_value = "word-count-data")]
    data: PathBuf,
}

#[derive(PartialEq, Serialize, Deserialize)]
pub struct Text {
    pub title: String,
    pub body: String,
}

#[derive(PartialEq, Serialize, Deserialize)]
pub struct Count {
    words: usize,
    contractor: u8,
    token: u64,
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

    pub fn priority(&self) -> u8 {
        self.priority.unwrap_or(self.id)
    }

    pub fn texts(&self) -> Vec<Text> {
        let text =
            |number: usize| Text { title: format!("text-{number}"), body: "word ".repeat(20 + number % 5) };
        (0..self.texts.into()).map(text).collect()
    }
}

/// Counts slowly, so that there is time to interrupt it.
pub async fn count(text: Text, contractor: u8, token: u64) -> Count {
    let mut words = 0;
    for _ in text.body.split_whitespace() {
        tokio::time::sleep(Duration::from_millis(40)).await;
        words += 1;
        print_line(&format!("contractor {contractor} with token {token}: {} word {words}", text.title));
    }
    Count { words, contractor, token }
}

/// `println!` would panic if nobody reads the output any more, and a panic fails a job for good.
pub fn print_line(line: &str) {
    let _ = writeln!(io::stdout(), "{line}");
}

impl fmt::Display for Count {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} words, counted by contractor {} with token {}", self.words, self.contractor, self.token)
    }
}
