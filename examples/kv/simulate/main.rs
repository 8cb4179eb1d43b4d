//! Runs many clusters under simulated time, each with other faults, and judges what their clients see.

mod clients;
mod cluster;
mod faults;
mod hasty;
mod run;
mod wipe;

use std::ops::ControlFlow;
use std::process::ExitCode;
use std::time::Duration;

use althing_simulation::{Seeds, exit_code};
use anyhow::Result;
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
    #[command(flatten)]
    seeds: Seeds,
    /// Add a bug, to see that it is noticed
    #[arg(long, value_enum)]
    bug: Option<Bug>,
}

fn main() -> ExitCode {
    exit_code(simulate(&Options::parse()))
}

/// Takes outcomes until there are no more, or until one is wrong. Returns whether all went well.
fn simulate(options: &Options) -> Result<bool> {
    let mut calls = 0;
    let mut elapsed = Duration::ZERO;
    let mut has_passed = true;
    let judge = |seed, outcome: Outcome| {
        if let Some(problem) = &outcome.problem {
            report(seed, options.bug, &outcome, problem);
            has_passed = false;
            return ControlFlow::Break(());
        }
        calls += outcome.calls.values().map(Calls::count).sum::<usize>();
        elapsed += outcome.elapsed;
        ControlFlow::Continue(())
    };
    let runs = options.seeds.run(|seed| run(seed, options.bug), judge)?;
    if has_passed {
        let minutes = elapsed.as_secs() / 60;
        println!("{runs} runs, {minutes} simulated minutes, {calls} calls: all histories are linearizable");
    }
    Ok(has_passed)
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
