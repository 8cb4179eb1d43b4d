//! Runs many clusters under simulated time, each with other faults, and judges what their clients see.

mod clients;
mod cluster;
mod faults;
mod hasty;
mod run;
mod wipe;

use std::num::NonZero;
use std::ops::Range;
use std::process::ExitCode;
use std::sync::{Mutex, PoisonError, mpsc};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use clap::{Parser, ValueEnum};
use kv::history::Calls;
use kv::workload::Bug;

use run::{Outcome, run};

/// Runs the servers of `kv` under simulated time, on simulated disks and wires, while processes, disks and wires fail.
///
/// Each seed is a cluster with its clients and its faults, and always leads to the same run. The exit code is 0 if all
/// histories are linearizable, and 1 if one is not.
#[derive(Parser)]
#[command(version)]
struct Options {
    /// Which runs: a seed, or a range such as 0..1000
    #[arg(long, default_value = "0..1000", value_parser = read_seeds)]
    seeds: Range<u64>,
    /// Begin no further run after this time
    #[arg(long, value_parser = humantime::parse_duration, value_name = "DURATION")]
    time_limit: Option<Duration>,
    /// Add a bug, to see that it is noticed
    #[arg(long, value_enum)]
    bug: Option<Bug>,
}

fn read_seeds(text: &str) -> Result<Range<u64>> {
    if let Some((first, end)) = text.split_once("..") {
        return Ok(first.parse()?..end.parse()?);
    }
    let seed = text.parse()?;
    Ok(seed..seed + 1)
}

fn main() -> ExitCode {
    match simulate(&Options::parse()) {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            eprintln!("simulate: {error}");
            ExitCode::from(2)
        }
    }
}

/// Returns whether all went well.
fn simulate(options: &Options) -> Result<bool> {
    let (started, seeds) = (Instant::now(), Mutex::new(options.seeds.clone()));
    let next = || seeds.lock().unwrap_or_else(PoisonError::into_inner).next();
    let work = |outcomes: mpsc::Sender<(u64, Result<Outcome>)>| {
        while options.time_limit.is_none_or(|limit| started.elapsed() < limit)
            && let Some(seed) = next()
            && outcomes.send((seed, run(seed, options.bug))).is_ok()
        {}
    };
    thread::scope(|scope| {
        let (sender, outcomes) = mpsc::channel();
        for _ in 0..thread::available_parallelism().map_or(1, NonZero::get) {
            let (work, sender) = (&work, sender.clone());
            scope.spawn(move || work(sender));
        }
        drop(sender);
        judge(outcomes, options.bug)
    })
}

/// Takes outcomes until there are no more, or until one is wrong.
fn judge(outcomes: mpsc::Receiver<(u64, Result<Outcome>)>, bug: Option<Bug>) -> Result<bool> {
    let (mut runs, mut calls, mut elapsed) = (0, 0, Duration::ZERO);
    for (seed, outcome) in outcomes {
        let outcome = outcome?;
        if let Some(problem) = &outcome.problem {
            report(seed, bug, &outcome, problem);
            return Ok(false);
        }
        runs += 1;
        calls += outcome.calls.values().map(Calls::count).sum::<usize>();
        elapsed += outcome.elapsed;
        if runs % 100 == 0 {
            eprintln!("{runs} runs");
        }
    }
    ensure!(runs > 0, "there was no run");
    let minutes = elapsed.as_secs() / 60;
    println!("{runs} runs, {minutes} simulated minutes, {calls} calls: all histories are linearizable");
    Ok(true)
}

fn report(seed: u64, bug: Option<Bug>, outcome: &Outcome, problem: &str) {
    println!("Seed {seed}, {} servers: {problem}", outcome.servers);
    if !outcome.wiped.is_empty() {
        println!("First, the servers {:?} lost their disks", outcome.wiped);
    }
    for (time, fault, server) in &outcome.faults {
        println!("{:>10.6} s  {fault:?}, server {server}", time.as_secs_f64());
    }
    let bug = bug.and_then(|bug| bug.to_possible_value()).map(|bug| format!(" --bug {}", bug.get_name()));
    let bug = bug.unwrap_or_default();
    println!("Repeat it with: simulate --seeds {seed}{bug}");
}
