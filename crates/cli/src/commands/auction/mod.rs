//! `althing auction`: runs a market in one process, with the manager and the contractors of the library. The network
//! loses no messages, and the clock is a counter.
//!
//! | file | content |
//! |---|---|
//! | `market.rs` | the agents and tasks |
//! | `input.rs` | reads a market from JSON |
//! | `simulation.rs` | runs one auction per task: delivers messages, bids, and lets time pass |
//! | `clearing.rs` | assigns all tasks of a wave together instead |
//! | `outcome.rs` | who did which task, when and at what price |
//! | `print.rs`, `plot.rs` | show the outcome as tables, JSON or a picture |

mod clearing;
mod input;
mod market;
mod outcome;
mod plot;
mod print;
mod simulation;

use std::path::PathBuf;

use althing::contract_net::{LowestCost, SecondPrice};
use althing_check::cli::Verdict;
use clap::{Args, ValueEnum};

use crate::error::CommandError;
use crate::files;
use clearing::{Clearing, Payment};
use market::Market;
use outcome::MarketOutcome;

pub const HELP: &str = "\
A problem is a JSON object with agents and tasks:
  {
    \"agents\": [
      {\"name\": \"Ada\", \"capabilities\": [\"code\", \"test\"], \"cost\": {\"min\": 2, \"max\": 5}, \"speed\": 2},
      {\"name\": \"Bob\", \"capabilities\": [\"code\"], \"cost\": 3, \"fixed\": 1, \"capacity\": 2}
    ],
    \"tasks\": [
      {\"name\": \"parser\", \"needs\": [\"code\"], \"work\": 6, \"value\": 60},
      {\"name\": \"tests\", \"needs\": [\"test\"], \"work\": 4, \"value\": 40, \"reserve\": 10, \"after\": [\"parser\"]}
    ]
  }

Fields of an agent, with their defaults in brackets:
  cost        cost per unit of work; from a range, a cost is drawn for each task
  fixed       cost per task, on top of that [0]
  speed       units of work per unit of time [1]
  capacity    number of tasks at the same time [1]

Fields of a task, with their defaults in brackets:
  work        units of work
  value       what the task is worth
  reserve     the highest price that is accepted [the value]
  after       tasks that must be done first [none]
  escalation  [3, 2] multiplies the reserve by 3/2 after each round without an award [no change]
  rounds      the highest number of rounds [no limit]

  A list `capabilities` next to `agents` is optional. With it, any other capability is an error.

One auction per task (--rule first and --rule second):
  A manager announces each task, and agents with the capabilities and room for it bid what it costs them.
  These are the machines of althing::contract_net that you can use in your own program.

All tasks together (--rule vcg and --rule epsilon):
  All tasks that can start are assigned at once, so that the total gain (reserves minus costs) is as high as
  possible. This is a wave. When all its tasks are done, the next wave starts, with the tasks that depend on
  them and those that found no agent with room. Reserves do not grow. A task whose lowest bid equals its
  reserve adds nothing to this gain, so it may stay unplaced, whatever its value.

  A certificate proves that each wave is optimal. For comparison, the output also shows the gain from selling
  the tasks of each wave one at a time. Tasks that cannot be placed are also reported on standard error.

  With vcg (payments by Vickrey, Clarke and Groves), no agent gains within a wave by asking for more than its
  cost. With epsilon (the auction of Bertsekas), some may.

  Limits: 2000 tasks; a reserve at most 1073741823 above the lowest cost of its task.

Examples:
  althing auction examples/data/article-market.json                           the market of an article
  althing auction examples/data/article-market.json --rule vcg --plot market.svg

Exit codes:
  0  every task was done, or the output says why not
  1  a certificate does not prove its wave optimal (a bug in althing)
  2  wrong usage or input";

#[derive(Args)]
pub struct AuctionArgs {
    /// JSON file with agents and tasks; `-` for standard input
    problem: PathBuf,
    /// How tasks are assigned, and what agents are paid
    #[arg(long, value_enum, default_value_t)]
    rule: RuleArg,
    /// Seed for drawing the costs that are given as a range
    #[arg(long, value_name = "N", default_value_t = 1)]
    seed: u64,
    /// Draw the value of each task against its cost, as an SVG picture
    #[arg(long, value_name = "FILE.svg")]
    plot: Option<PathBuf>,
    /// Print one JSON object per line instead of tables
    #[arg(long)]
    json: bool,
}

#[derive(Clone, Copy, Default, ValueEnum)]
enum RuleArg {
    /// One auction per task: the lowest bidder wins and is paid its bid
    #[default]
    First,
    /// The same, but the winner is paid the second lowest bid, or the reserve (Vickrey)
    Second,
    /// All tasks together, at the lowest total cost; an agent is paid what it saves the others
    Vcg,
    /// All tasks together, at the lowest total cost; each task is paid at its market-clearing price
    Epsilon,
}

impl RuleArg {
    const fn name(self) -> &'static str {
        match self {
            Self::First => "first",
            Self::Second => "second",
            Self::Vcg => "vcg",
            Self::Epsilon => "epsilon",
        }
    }
}

pub fn run(args: &AuctionArgs) -> Result<Verdict, CommandError> {
    let text = files::read(&args.problem)?;
    let market = input::read(&text, args.seed).map_err(|error| files::file_error(&args.problem, error))?;
    let clear = |payment| {
        let clearing = clearing::clear(&market, payment);
        clearing.map_err(|error| files::file_error(&args.problem, error))
    };
    let (outcome, cleared) = match args.rule {
        RuleArg::First => (simulation::run(&market, LowestCost), None),
        RuleArg::Second => (simulation::run(&market, SecondPrice), None),
        RuleArg::Vcg => compared(clear(Payment::Vcg)?, &market),
        RuleArg::Epsilon => compared(clear(Payment::Clearing)?, &market),
    };
    if let Some(file) = &args.plot {
        let title = format!("Value and cost of each task (rule {})", args.rule.name());
        files::write_plot(file, &plot::svg(&outcome, &title))?;
    }
    if args.json {
        print::json(args, &outcome, cleared.as_ref())?;
    } else {
        print::tables(&outcome, cleared.as_ref())?;
    }
    let Some(Cleared { clearing, .. }) = cleared else { return Ok(Verdict::Good) };
    print::unplaced(&outcome);
    Ok(if clearing.unproven.is_none() { Verdict::Good } else { Verdict::Bad })
}

/// The result of assigning the tasks together, and for comparison the result of one auction per task.
struct Cleared {
    clearing: Clearing,
    contract_net: MarketOutcome,
}

fn compared(clearing: Clearing, market: &Market) -> (MarketOutcome, Option<Cleared>) {
    let contract_net = simulation::run(market, LowestCost);
    (clearing.outcome.clone(), Some(Cleared { clearing, contract_net }))
}
