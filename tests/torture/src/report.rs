//! The options of a program that tortures servers, and what it says in the end.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::process::ExitCode;
use std::time::Duration;

use anyhow::Result;
use clap::Args;
use fastrand::Rng;
use serde_json::json;

use crate::Problem;
use crate::control::Service;

/// How to run.
#[derive(Args, Debug)]
#[group(skip)]
pub struct Options {
    /// How many servers
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u8).range(1..=5))]
    pub servers: u8,
    /// How long things go wrong
    #[arg(long, default_value = "1min", value_parser = humantime::parse_duration, value_name = "DURATION")]
    pub time: Duration,
    /// Determines the faults and the requests, but not how fast everything is
    #[arg(long, value_name = "NUMBER")]
    pub seed: Option<u64>,
    /// Print the summary as JSON
    #[arg(long)]
    pub json: bool,
    /// Keep logs and data even if nothing is wrong
    #[arg(long)]
    pub keep: bool,
}

/// What happened.
#[derive(Debug)]
pub struct Outcome {
    /// How often each fault has happened.
    pub faults: BTreeMap<&'static str, u64>,
    /// How well the clients were served.
    pub service: Service,
    /// What was shown if nothing was wrong. Otherwise a [`Problem`], or why the run could not go on.
    pub result: Result<String>,
}

impl Options {
    /// Runs in a new folder, and says what happened. The exit code is 1 if there was a [`Problem`].
    ///
    /// # Errors
    /// Why the run could not go on.
    pub async fn report(&self, run: impl AsyncFnOnce(&Path, Rng) -> Result<Outcome>) -> Result<ExitCode> {
        let seed = self.seed.unwrap_or_else(|| fastrand::u64(..1 << 32));
        let folder = std::env::temp_dir().join(format!("althing-torture-{}", std::process::id()));
        fs::create_dir_all(&folder)?;
        eprintln!("{} servers, {:?}, --seed {seed}, in {}", self.servers, self.time, folder.display());
        let outcome = run(&folder, Rng::with_seed(seed)).await?;
        self.print(seed, &outcome);
        let Err(error) = outcome.result else {
            if !self.keep {
                fs::remove_dir_all(&folder)?;
            }
            return Ok(ExitCode::SUCCESS);
        };
        let Some(problem) = error.downcast_ref::<Problem>() else { return Err(error) };
        if let Problem::Wrong { details, .. } = problem {
            fs::write(folder.join("calls.log"), details)?;
        }
        eprintln!("logs and data are in {}", folder.display());
        Ok(ExitCode::FAILURE)
    }

    fn print(&self, seed: u64, Outcome { faults, service, result }: &Outcome) {
        let Service { answers, longest_pause, end_of_pause, .. } = service;
        if self.json {
            let summary = json!({
                "servers": self.servers,
                "seed": seed,
                "answers": answers,
                "faults": faults,
                "longest_pause_ms": longest_pause.as_millis() as u64,
                "problem": result.as_ref().err().map(ToString::to_string),
            });
            println!("{summary}");
            return;
        }
        println!("{answers} answers, at most {longest_pause:.1?} without one (until {end_of_pause:.1?})");
        let faults: Vec<_> = faults.iter().map(|(name, count)| format!("{count} x {name}")).collect();
        println!("faults: {}", faults.join(", "));
        match result {
            Ok(shown) => println!("{shown}"),
            Err(error) => println!("{error}"),
        }
    }
}
