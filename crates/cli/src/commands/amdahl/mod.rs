//! `althing amdahl`: how much faster a team is than one agent, and which team is best if syncs take time.
//!
//! `solve.rs` works backwards from a speed-up, `job.rs` calculates the times, and `print.rs` and `plot.rs` show them.

mod job;
mod plot;
mod print;
mod solve;

use std::path::PathBuf;

use althing::coordination::sync_cost::{Shape, SyncCost};
use althing::coordination::{Count, Fraction, NonNegative, Positive};
use althing_check::cli::Verdict;
use clap::{Args, ValueEnum};

use crate::error::CommandError;
use crate::files;
use job::Job;
pub use solve::SolveError;

pub const HELP: &str = "\
Give any two of --parallel, --agents and --speedup, and this command calculates the third.

By Amdahl's law, k agents share the parallel part p of the work W, and one agent does the rest.
With --sync, the team also spends the price c times the shape g(k) on staying in sync:
  time = W (1 - p) + W p / k + c g(k)

One agent needs no sync. The law assumes that the parallel part divides evenly, so a real team can be
slower. `althing plan` schedules actual tasks, and `althing fit` finds p and c from measurements.

Columns of the table:
  speed-up     the time of one agent divided by the time of the team
  efficiency   the speed-up per agent

Examples:
  althing amdahl --parallel 0.9 --agents 8    how much faster are 8 agents?
  althing amdahl --parallel 0.9 --speedup 5   how many agents are 5 times as fast?
  althing amdahl --agents 8 --speedup 4       how much of the work is serial?
  althing amdahl --parallel 90% --agents 32 --work 100 --sync 2.5
  althing amdahl --parallel 90% --agents 32 --work 100 --sync 2.5 --shape tree --plot team.svg";

#[derive(Args)]
pub struct AmdahlArgs {
    /// The part of the work that agents can share, such as 0.9 or 90%. A decimal comma works too
    #[arg(long, value_name = "P", value_parser = parse_fraction, allow_hyphen_values = true)]
    parallel: Option<Fraction>,
    /// The size of the team. With --sync, the best team of up to this size is found
    #[arg(long, value_name = "N", value_parser = parse_agents, allow_negative_numbers = true)]
    agents: Option<Count>,
    /// A target or measured speed-up, in place of --agents or --parallel. Not with --sync
    #[arg(long, value_name = "S", value_parser = parse_positive, allow_negative_numbers = true)]
    #[arg(conflicts_with_all = ["sync", "shape"])]
    speedup: Option<Positive>,
    /// How long one agent takes for all the work, as a number without a unit
    #[arg(long, value_name = "TIME", value_parser = parse_positive, allow_negative_numbers = true)]
    work: Option<Positive>,
    /// The price of a sync, in the unit of --work. By default, each further agent adds this much time
    #[arg(long, value_name = "PRICE", value_parser = parse_price, allow_negative_numbers = true, requires = "work")]
    sync: Option<NonNegative>,
    /// How the time of the sync grows with the number of agents k
    #[arg(long, value_enum, default_value = "linear", requires = "sync")]
    shape: ShapeArg,
    /// Draw the speed-up against the number of agents, as an SVG picture
    #[arg(long, value_name = "FILE.svg")]
    plot: Option<PathBuf>,
    /// Print one JSON object per line instead of text
    #[arg(long)]
    json: bool,
}

/// The shapes have the same names as in the JSON that `plan` reads.
#[derive(Clone, Copy, ValueEnum)]
#[value(rename_all = "snake_case")]
enum ShapeArg {
    /// 1: one broadcast
    Constant,
    /// k - 1: one agent talks to each of the others
    Linear,
    /// ln k: messages travel along a tree
    Tree,
    /// k ln k: gossip
    KLogK,
    /// k (k - 1) / 2: every pair of agents talks
    AllToAll,
}

impl From<ShapeArg> for Shape {
    fn from(shape: ShapeArg) -> Self {
        match shape {
            ShapeArg::Constant => Self::Constant,
            ShapeArg::Linear => Self::Linear,
            ShapeArg::Tree => Self::Tree,
            ShapeArg::KLogK => Self::KLogK,
            ShapeArg::AllToAll => Self::AllToAll,
        }
    }
}

fn parse_fraction(text: &str) -> Result<Fraction, &'static str> {
    // Dividing by 100 would round a second time, so that 99.9% would differ from 0.999.
    let number =
        text.strip_suffix('%').map_or_else(|| text.to_owned(), |percent| format!("{}e-2", percent.trim()));
    let fraction = number.replace(',', ".").parse().ok().and_then(|value| Fraction::new(value).ok());
    fraction.ok_or("expected a number from 0 to 1, or a percentage from 0% to 100%, such as 0.9 or 90%")
}

fn parse_agents(text: &str) -> Result<Count, String> {
    let count = text.parse().ok().and_then(|count| Count::new(count).ok());
    count.ok_or_else(|| format!("expected a whole number from 1 to {}", u32::MAX))
}

fn parse_positive(text: &str) -> Result<Positive, String> {
    Positive::new(parse_number(text)?)
        .map_err(|error| format!("expected a number without a unit, {}", error.domain))
}

fn parse_price(text: &str) -> Result<NonNegative, String> {
    NonNegative::new(parse_number(text)?)
        .map_err(|error| format!("expected a number without a unit, {}", error.domain))
}

/// Accepts a decimal point or a decimal comma. Other text gives NaN, so that the caller's error names the allowed range.
fn parse_number(text: &str) -> Result<f64, &'static str> {
    if text.split_once(',').is_some_and(|(whole, decimals)| whole != "0" && decimals.len() == 3) {
        return Err("the comma could separate thousands or decimals; leave it out, or write a point");
    }
    Ok(text.replace(',', ".").parse().unwrap_or(f64::NAN))
}

pub fn run(args: &AmdahlArgs) -> Result<Verdict, CommandError> {
    let (parallel, agents, solution) = match (args.parallel, args.agents, args.speedup) {
        (Some(parallel), Some(agents), None) => (parallel, agents, None),
        (Some(parallel), None, Some(speedup)) => {
            let agents = solve::smallest_team(parallel, speedup)?;
            (parallel, agents, Some(format!("A speed-up of {speedup} needs a team of {agents}.")))
        }
        (None, Some(agents), Some(speedup)) => {
            let parallel = solve::parallel_fraction(agents, speedup)?;
            let serial = print::number(100.0 * (1.0 - parallel.get()));
            (parallel, agents, Some(format!("By Amdahl's law, {serial}% of the work is serial.")))
        }
        _ => return Err(SolveError::NotTwoValues.into()),
    };

    let job = Job {
        parallel,
        agents,
        work: args.work,
        sync: args.sync.map(|price| SyncCost { price, shape: args.shape.into() }),
    };

    if let Some(file) = &args.plot {
        let svg = plot::svg(&job).map_err(|error| files::file_error(file, error))?;
        files::write_plot(file, &svg)?;
    }
    if args.json {
        print::json(&job)?;
    } else {
        print::text(&job, solution.as_deref())?;
    }
    Ok(Verdict::Good)
}
