//! Runs `althing_host::election` and `althing_host::jobs` under simulated time, and judges what their applications see.
//!
//! A seed becomes a [`Scenario`](scenario::Scenario), and that a [`World`](world::World) of computers. They run the generated
//! applications in `voter`, `manager` and `contractor`, which use only public interfaces and report to the
//! [`Judge`](judge::Judge). `run` lets the faults happen.
//!
//! A seed chooses:
//!
//! - **The group:** 1 to 5 voters, 1 to 3 contractors, or 3 or 5 elected managers that are also contractors; priorities; a lease of 10 ms to 24 hours; payloads
//!   of up to 1 MiB; clocks that are off by 9 %.
//! - **The links:** round trips of up to 5 s, 100 kB/s or more, lookups of up to 6 s, a silent first address, mutual TLS.
//! - **The applications:** calls in any order, dropped at any `await`; work that returns early, panics, hangs, or leaves a
//!   thread that stops late; contractors that leave or give back; limits of attempts.
//! - **The faults:** kills, power cuts, full disks, pauses, suspends and cut wires; processes that are wiped, doubled or
//!   left from an earlier group.
//! - **The operator:** replaces voters, also one whose last replacement is not complete; retired folders return, at their
//!   old address or another.
//!
//! The properties are called *laws*, and `judge.rs` lists them. A run that violates one is printed with the host's log. For
//! each law, a test breaks an assumption and checks that the law then fails.

mod certificates;
mod contractor;
mod faults;
mod judge;
mod manager;
mod program;
mod replacement;
mod run;
mod scenario;
mod telemetry;
#[cfg(test)]
mod tests;
mod voter;
mod work;
mod world;

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::process::ExitCode;

use althing_simulation::{Seeds, exit_code};
use anyhow::Result;
use clap::Parser;
use serde_json::json;

use judge::{Law, Verdict};
use scenario::Scenario;

/// Runs elections and contract nets under simulated time, with generated applications and faults.
///
/// An even seed is an election and an odd one a contract net, of which every fourth has elected managers. A seed always leads to the same run. The exit code is 0 if all
/// laws hold, and 1 if one is broken.
#[derive(Parser)]
struct Options {
    #[command(flatten)]
    seeds: Seeds,
    /// Go on after a broken law, and count the runs that break each one
    #[arg(long)]
    keep_going: bool,
    /// Print each broken law and the totals as a line of JSON, without stories
    #[arg(long)]
    json: bool,
}

fn main() -> ExitCode {
    exit_code(simulate(&Options::parse()))
}

fn simulate(options: &Options) -> Result<bool> {
    let mut broken = BTreeMap::<Law, BTreeMap<u64, String>>::new();
    let mut seen = BTreeMap::<&str, u64>::new();
    let judge = |seed, verdict: Verdict| {
        for (event, count) in &verdict.seen {
            *seen.entry(event).or_default() += count;
        }
        for (law, problem) in verdict.broken {
            broken.entry(law).or_default().insert(seed, problem);
        }
        if broken.is_empty() || options.keep_going {
            return ControlFlow::Continue(());
        }
        if !options.json {
            println!("{:?}\n{}\n", Scenario::draw(seed), verdict.story.join("\n"));
        }
        ControlFlow::Break(())
    };
    let runs = options.seeds.run(|seed| run::run(Scenario::draw(seed)), judge)?;
    for (law, problems) in &broken {
        let Some((seed, problem)) = problems.first_key_value() else { continue };
        if options.json {
            let law = format!("{law:?}");
            println!("{}", json!({ "law": law, "runs": problems.len(), "seed": seed, "problem": problem }));
        } else {
            println!(
                "{law:?} is broken in {} of {runs} runs. With --seeds {seed}: {problem}",
                problems.len()
            );
        }
    }
    if options.json {
        println!("{}", json!({ "runs": runs, "ok": broken.is_empty(), "seen": seen }));
    } else if broken.is_empty() {
        seen.iter().for_each(|(event, count)| println!("{count:>10}  {event}"));
        println!("{runs} runs: all laws hold");
    }
    Ok(broken.is_empty())
}
