//! `althing plan`: finds out how many agents a set of tasks needs, and how they should work together.
//!
//! | file | content |
//! |---|---|
//! | `problem.rs` | the problem: tasks, agents, and the cost of coordination |
//! | `input.rs`, `spreadsheet/` | read a problem from JSON, a Standard Task Graph or a table |
//! | `answer.rs` | puts the advice into sentences |
//! | `print.rs`, `json.rs`, `plot.rs` | show the result as text, JSON or pictures |
//!
//! The plan itself comes from [`althing::coordination::planner`].

mod answer;
mod input;
mod json;
mod plot;
mod print;
mod problem;
mod spreadsheet;
#[cfg(test)]
mod tests;

use std::path::PathBuf;

use althing::coordination::advisor::{Rejected, Why};
use althing::coordination::article;
use althing::coordination::planner::{NoSchedule, Plan, Row};
use althing::coordination::regimes::Regime;
use althing::coordination::schedule::ScheduleError;
use althing::coordination::sync_cost::Shape;
use althing::coordination::{Count, NonNegative};
use althing_check::cli::Verdict;
use clap::Args;

use crate::error::CommandError;
use crate::files;
use crate::text::{figure, quoted};
use input::Overrides;
use problem::{MOST_AGENTS, PlanProblem};
use spreadsheet::TableArgs;

pub const HELP: &str = "\
The simplest problem is a table, in CSV or Markdown:
  name,duration,predecessors
  design,2,
  parser,2.5,design
  tests,1,design;parser

  Columns are found by their names, in any order; others are ignored. If there is a column of IDs,
  predecessors may be listed by ID, and otherwise by row number, with 1 for the first task.
  Separate them with semicolons, commas or spaces. Totals and subtotals are left out.
  Predecessors may also fill several columns, such as `Predecessor 1` and `Predecessor 2`.
  Lags and link types other than finish-to-start are refused, even in columns of their own.
  `T1` finds the task `T1: Dig`, and `Phases 1-3` three tasks. A duration of `3-5h` counts as 4 hours.
  With outline levels or numbers such as 1.2, summary rows are not work: they stand for their tasks.

In JSON, you can also describe the agents and the cost of coordination. Only `tasks` is required:
  {
    \"agents\": [
      {\"name\": \"Ada\", \"capabilities\": [\"code\", \"test\"], \"speed\": 2},
      {\"name\": \"Bob\", \"capabilities\": [\"code\"]}
    ],
    \"tasks\": [
      {\"name\": \"parser\", \"time\": 2.5, \"needs\": [\"code\"]},
      {\"name\": \"tests\", \"time\": 1, \"needs\": [\"test\"], \"after\": [\"parser\"]},
      {\"name\": \"report\", \"time\": 0.5, \"by\": \"Bob\", \"after\": [{\"task\": \"parser\", \"delay\": 0.2}, \"tests\"]}
    ],
    \"sync\": {\"price\": 0.15, \"shape\": \"tree\"},
    \"rework\": 0.02
  }

  A file that ends in .stg is read as a Standard Task Graph. The limits are 16 MiB, 100,000 tasks
  (1,000 with delays) and 10,000 agents.

Fields of a task:
  time      how long an agent of speed 1 needs, in any unit
  needs     capabilities that the agent must have
  by        the only agent who may do the task
  after     tasks that must be done first; `delay` is how long their result takes to reach another agent

Other fields, with their defaults in brackets:
  agents    a list, or a number of equal agents [enough to reach the critical path]. A team of k agents
            is the first k of the list
  sync      what it costs a team of k agents to synchronise once: price * g(k) [nothing]. The shape g is
            constant, linear (k - 1), tree (ln k), k_log_k, all_to_all (k (k - 1) / 2), article
            (k ln(k + 1)), {\"power\": a} (k^a - 1) or {\"measured\": [0, g(2), g(3), ...]}
  rework    cost of working without the latest results: a task costs rework * g(k) more for each task
            before it in its batch [0]
  margin    how much faster than one agent a team must be: 0.2 means 20% [0]
  ticks     steps per unit of time, to which times are rounded [1000]
  context   {\"window\": w, \"each\": e}: an agent can keep w tokens in mind, and a task takes e [no limit].
            No agent gets more than w / e tasks, and no batch is larger
  decision  {\"faults\": f}: a shared, irreversible decision must survive f crashes [none]
  private   {\"spread\": s, \"bid\": b}: only the agents know their costs, which differ from the average by up
            to the part s; a bid costs b [costs are known]
  mean_time_between_failures    how long an agent works until it fails [no failures]
  pace      {\"rate\": r, \"resources\": n, \"delay\": d}: each agent acts r times per unit of time on one of n
            shared resources, and a sync takes d [none]

Columns of the table:
  regime        serial: one agent; parallel: a sync after each task; hybrid: a sync after each batch of tasks
  lower bound   no schedule is faster, and none may be as fast
  scheduled     the time of a verified schedule: a list schedule, or HEFT if results take time to travel.
                For up to a few hundred tasks, a local search shortens it by moving and swapping tasks, and
                for up to 12 tasks and agents, an exact search looks for the optimum
  upper bound   the scheduler is never slower
  overhead      what syncs and rework cost; all times include it. A last batch that is not full needs a
                whole sync

Examples:
  althing plan examples/data/release.csv --gantt release.svg
  althing plan examples/data/article-tax.json --details      the example of an article, next to its own figures
  althing plan examples/data/article-tax.json --agents 15 --price 0.3 --plot tax.svg

Exit codes:
  0  every schedule is valid and within its bounds, whatever the advice
  1  a schedule is invalid or out of its bounds (a bug in althing)
  2  wrong usage or input";

#[derive(Args)]
pub struct PlanArgs {
    /// File with tasks: a table, JSON or a Standard Task Graph (.stg); `-` for standard input
    problem: PathBuf,
    /// Plan for up to N equal agents instead of those in the file
    #[arg(long, value_name = "N", value_parser = parse_agents)]
    agents: Option<Count>,
    /// Replace the price of a sync, in the unit of the times
    #[arg(long, value_name = "PRICE", value_parser = parse_price, allow_negative_numbers = true)]
    price: Option<NonNegative>,
    /// Draw speed-up, overhead and efficiency against the number of agents, as an SVG picture
    #[arg(long, value_name = "FILE.svg")]
    plot: Option<PathBuf>,
    /// Draw the advised schedule with its critical path, as a Gantt chart in SVG
    #[arg(long, value_name = "FILE.svg")]
    gantt: Option<PathBuf>,
    /// Print all rows of the table, and every reason for the advice
    #[arg(long)]
    details: bool,
    /// Print one JSON object per line instead of tables
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    table: TableArgs,
}

fn parse_agents(text: &str) -> Result<Count, String> {
    let count = text.parse().ok().filter(|count| *count <= MOST_AGENTS);
    let count = count.and_then(|count| Count::new(count).ok());
    count.ok_or_else(|| format!("expected a whole number from 1 to {MOST_AGENTS}"))
}

fn parse_price(text: &str) -> Result<NonNegative, String> {
    let value = text.parse().map_err(|_| "expected a number".to_owned())?;
    NonNegative::new(value).map_err(|it| format!("the price must be {}", it.domain))
}

pub fn run(args: &PlanArgs) -> Result<Verdict, CommandError> {
    let refused = |reason| files::file_error(&args.problem, reason);
    let (bytes, overrides) =
        (files::read(&args.problem)?, Overrides { agents: args.agents, price: args.price });
    let problem = input::read(&args.problem, &bytes, overrides, &args.table).map_err(refused)?;
    let report = Report::new(&problem);
    if let Some(file) = &args.gantt {
        let unplanned =
            |error| files::file_error(file, format!("there is no schedule to draw; the work is {error}"));
        let recommendation = report.plan.recommendation.as_ref().map_err(unplanned)?;
        files::write_plot(file, &plot::gantt(&problem, recommendation))?;
    }
    if let Some(file) = &args.plot {
        let svg = plot::svg(&problem, &report.plan.rows).map_err(|error| files::file_error(file, error))?;
        files::write_plot(file, &svg)?;
    }
    if args.json {
        report.print_json()?;
    } else {
        report.print(args.details)?;
    }
    Ok(if report.is_valid() { Verdict::Good } else { Verdict::Bad })
}

struct Report<'a> {
    problem: &'a PlanProblem,
    plan: Plan,
    /// The calculation of the article, if the cost of a sync has the shape `article`.
    article: Option<[article::Row; 3]>,
}

impl<'a> Report<'a> {
    fn new(problem: &'a PlanProblem) -> Self {
        let workload = problem.workload();
        let is_article = workload.sync.shape == Shape::Article;
        let article = is_article.then(|| article::rows(&workload.job, workload.k_max, workload.sync.price));
        Self { problem, plan: problem.planner.plan(), article }
    }

    /// Whether every schedule passed its verification.
    fn is_valid(&self) -> bool {
        self.plan.rows.iter().all(|row| row.violation.is_none())
    }

    /// The row with the shortest time, or the first of several equal ones.
    fn fastest_row(&self) -> Option<(&Row, f64)> {
        let timed = self.plan.rows.iter().filter_map(|row| Some((row, row.times.ok()?.scheduled)));
        timed.reduce(|best, next| if next.1 < best.1 { next } else { best })
    }

    /// Why a row has no schedule. `None` if it has one.
    fn reason(&self, row: &Row) -> Option<String> {
        Some(match row.times.err()? {
            NoSchedule::Scheduler(ScheduleError::NoAgent { task, .. }) => {
                format!("no agent can do {}", quoted(&self.problem.task_names[task]))
            }
            other => other.to_string(),
        })
    }
}

const fn regime_name(regime: Regime) -> &'static str {
    match regime {
        Regime::Serial => "serial",
        Regime::Parallel => "parallel",
        Regime::Hybrid => "hybrid",
    }
}

fn why(rejected: &Rejected) -> String {
    match rejected.why {
        Why::Costs(costs) => format!("it would cost {}", figure(costs, 4)),
        Why::NeedsTeam => "one agent cannot do all tasks".into(),
        Why::NoTeam => "there is only one agent".into(),
        Why::NoAuction => "all costs are known, so there is nothing to find out by bids".into(),
        Why::NoGain(costs) => format!("no team is fast enough (a market would cost {})", figure(costs, 4)),
    }
}
