//! Runs a simulation on many seeds.

use std::num::NonZero;
use std::ops::{ControlFlow, Range};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::ExitCode;
use std::sync::{Mutex, mpsc};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, anyhow, ensure};

use crate::lock;

/// The flags that choose the runs.
#[derive(clap::Args)]
pub struct Seeds {
    /// Which runs: a seed, or a range such as 0..1000
    #[arg(long, default_value = "0..1000", value_parser = read_seeds)]
    seeds: Range<u64>,
    /// Begin no further run after this time
    #[arg(long, value_parser = humantime::parse_duration, value_name = "DURATION")]
    time_limit: Option<Duration>,
}

impl Seeds {
    /// Runs the seeds on all cores, and gives each outcome to `judge` until that breaks. Returns the number of runs.
    ///
    /// # Errors
    /// If a run fails or panics, or there was none.
    pub fn run<T: Send>(
        &self,
        run: impl Fn(u64) -> Result<T> + Sync,
        mut judge: impl FnMut(u64, T) -> ControlFlow<()>,
    ) -> Result<u64> {
        let started = Instant::now();
        let seeds = Mutex::new(self.seeds.clone());
        let next = || lock(&seeds).next();
        let run =
            |seed| catch_unwind(AssertUnwindSafe(|| run(seed))).map_err(|_| anyhow!("it has panicked"))?;
        let work = &|outcomes: mpsc::Sender<(u64, Result<T>)>| {
            while self.time_limit.is_none_or(|limit| started.elapsed() < limit)
                && let Some(seed) = next()
                && outcomes.send((seed, run(seed))).is_ok()
            {}
        };
        thread::scope(|scope| {
            let (sender, outcomes) = mpsc::channel();
            for sender in std::iter::repeat_n(sender, thread::available_parallelism().map_or(1, NonZero::get))
            {
                scope.spawn(move || work(sender));
            }
            let mut runs = 0;
            for (seed, outcome) in outcomes {
                runs += 1;
                if judge(seed, outcome.with_context(|| format!("seed {seed}"))?).is_break() {
                    break;
                }
                if runs % 100 == 0 {
                    eprintln!("{runs} runs");
                }
            }
            ensure!(runs > 0, "there was no run");
            Ok(runs)
        })
    }
}

/// 0 if all runs have passed, 1 if one has not, and 2 after an error, which this prints.
pub fn exit_code(has_passed: Result<bool>) -> ExitCode {
    match has_passed {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            eprintln!("simulate: {error:#}");
            ExitCode::from(2)
        }
    }
}

fn read_seeds(text: &str) -> Result<Range<u64>> {
    if let Some((first, end)) = text.split_once("..") {
        return Ok(first.parse()?..end.parse()?);
    }
    let seed: u64 = text.parse()?;
    Ok(seed..seed.checked_add(1).context("the seed is too large")?)
}
