//! The application: its arguments, its tasks and results, and its work.

use std::io::Write;
use std::path::PathBuf;
use std::time::Duration;
use std::{fmt, io};

use clap::Parser;
use serde::{Deserialize, Serialize};
use tracing_subscriber::filter::{LevelFilter, Targets};
use tracing_subscriber::prelude::*;

/// The manager or a contractor of a contract net that counts words. Start each in a terminal of its own, and then kill or
/// pause any of them.
#[derive(Parser)]
pub struct Arguments {
    /// 0 for the manager, any other number for a contractor. A lower number bids less
    pub id: u8,
    /// The manager's address
    #[arg(long, default_value = "127.0.0.1:7500")]
    pub manager: String,
    /// For the manager: how long a contractor may work without hearing from it
    #[arg(long, default_value = "1s", value_parser = humantime::parse_duration)]
    pub lease: Duration,
    /// For the manager: how many texts it submits
    #[arg(long, default_value_t = 40)]
    texts: u16,
    /// For the manager: the folder for its journal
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
}

impl Arguments {
    pub fn read() -> Self {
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
    Count { words, contractor }
}

/// `println!` would panic if nobody reads the output any more, and a panic fails a job for good.
pub fn print_line(line: &str) {
    let _ = writeln!(io::stdout(), "{line}");
}

impl fmt::Display for Count {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} words, counted by contractor {}", self.words, self.contractor)
    }
}
