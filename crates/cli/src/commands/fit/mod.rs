//! `althing fit`: fits the universal scalability law to measurements.
//!
//! [`althing_table::measurements`] reads the file. `althing_table::fitted` fits the law, words the answer, and warns about
//! conclusions that the data do not support. `print.rs` and `plot.rs` show the result as tables, JSON or a picture.

mod plot;
mod print;
#[cfg(test)]
mod tests;

use std::path::PathBuf;

use althing_check::cli::Verdict;
use althing_table::Error;
use althing_table::fitted::Fitted;
use althing_table::measurements::{AGENTS, Meaning, Measurements, Options, VALUE, WORK};
use althing_table::text::quoted;
use clap::{Args, ValueEnum};

use crate::choices::{ColumnFlags, Decimal, with_flag, with_flags};
use crate::error::CommandError;
use crate::files;

const FLAGS: ColumnFlags = &[(AGENTS, "--k-column"), (VALUE, "--value-column"), (WORK, "--work-column")];

pub const HELP: &str = "\
The law:
  X(k) = lambda k / (1 + sigma (k - 1) + kappa k (k - 1)) is the throughput of k agents.

  lambda  throughput of one agent (above 0)
  sigma   contention: the part of the work that only one agent can do at a time (0 to 1)
  kappa   coherency: the cost per pair of agents (0 or more)

  Throughput peaks at k = sqrt((1 - sigma) / kappa). If kappa is 0, there is no peak and this is Amdahl's law.

The answer:
  The first line names the best team if the rows prove a peak. Otherwise it names the smallest measured team
  within 5% of the best measured one. Each team counts with the median of its rows.

Measurements:
  threads,seconds
  1,100
  2,53
  4,29
  8,18

  Give it a table in CSV or Markdown, or hyperfine's export of a parameter scan in CSV or JSON. The header
  says which columns to read, and what was measured. If it does not, you are asked for a flag:

  throughput   throughput, requests/s, ops, ...   used as it is, in any unit
  time         seconds, run time, elapsed, ...    the time T of a fixed job; X = 1 / T
  latency      latency, response time, ...        the time R of one request; X = k / R by Little's law

  For run times, the law is T(k) = W (s + (1 - s) / k) + c (k - 1): the work W, its serial fraction s, and the
  cost c of coordinating each further agent.

  If the job grows with k (weak scaling), name its size with --work-column. X is then the work per unit of time.

  If k is only part of a label, such as `make -j 4`, name that column with --k-column.

  Rows with the same k are repetitions. If a column such as `version` divides them into series that differ,
  the table is refused: fit one series at a time.

  Without a header, the columns are k and throughput. k may be any real number from 1. At least 4 rows with
  3 different k are needed. The limits are 16 MiB, 100,000 rows and 1,000 columns.

Statistics:
  Throughputs are fitted with equal errors; run times and latencies with errors in proportion to the value.
  If a coefficient is at its bound, the others are fitted again with it fixed there. Intervals are two-sided,
  at 95%, by Student's t; the interval of the peak is by profile likelihood. Each interval is widened for
  other kinds of errors, unless the rows rule those out. With repetitions, it also contains the interval for
  the mean of each k. An F test at 5% decides whether kappa is needed. If it is not, the serial fraction
  is that of Amdahl's law, from a fit without kappa. That law counts any cost of coordination as serial work,
  so the interval is that of sigma. You get a single fraction only if both ends of the interval are within a
  factor of two of it, and otherwise the range.

  Warnings name rows that were left out, and conclusions of the law that the measurements do not support. If
  the law misses a tenth of the team sizes by more than a quarter, you get only the measured team. If such
  rows do not even lie on one curve, the table is refused.

Examples:
  althing fit examples/data/specsdm91.csv --plot law.svg     measurements with a peak
  althing fit examples/data/raytracer.csv                    measurements without a peak
  althing fit examples/data/build-times.csv                  run times

Exit codes:
  0  there is an answer, with or without warnings
  2  wrong usage or input";

#[derive(Args)]
pub struct FitArgs {
    /// Table with a number of agents and a throughput, run time or latency in each row; `-` for standard input
    data: PathBuf,
    /// Draw the measurements and the fitted law as an SVG picture
    #[arg(long, value_name = "FILE.svg")]
    plot: Option<PathBuf>,
    /// Print one JSON object instead of tables
    #[arg(long)]
    json: bool,
    /// The column with the number of agents, by its name or its number from 1
    #[arg(long, value_name = "COLUMN")]
    k_column: Option<String>,
    /// The column with the measured value
    #[arg(long, value_name = "COLUMN")]
    value_column: Option<String>,
    /// The column with the amount of work, if the job grows with k (weak scaling). The value must be a run time
    #[arg(long, value_name = "COLUMN", conflicts_with = "meaning")]
    work_column: Option<String>,
    /// What was measured, if the header leaves it open
    #[arg(long = "as", value_name = "MEANING")]
    meaning: Option<Measured>,
    /// The decimal mark, if the numbers leave it open
    #[arg(long, value_name = "MARK")]
    decimal: Option<Decimal>,
}

#[derive(Clone, Copy, ValueEnum)]
enum Measured {
    /// Items per unit of time, for all agents together
    Throughput,
    /// The run time of a fixed job
    Time,
    /// The time of one request, while each agent has one under way
    Latency,
}

impl FitArgs {
    fn options(&self) -> Options {
        let mut options = Options::default();
        (options.agents, options.value) = (self.k_column.clone(), self.value_column.clone());
        options.work.clone_from(&self.work_column);
        options.decimal_mark = self.decimal.map(Into::into);
        options.meaning = self.meaning.map(|it| match it {
            Measured::Throughput => Meaning::Throughput,
            Measured::Time => Meaning::Time,
            Measured::Latency => Meaning::Latency,
        });
        options
    }
}

pub fn run(args: &FitArgs) -> Result<Verdict, CommandError> {
    let bytes = files::read(&args.data)?;
    let data = Measurements::read(&bytes, &args.options());
    let data = data.map_err(|error| files::file_error(&args.data, with_remedy(&error, args)))?;
    let fitted = Fitted::new(&data).map_err(|refusal| {
        // The warnings may explain the error. For example, dropping failed runs can leave too few rows.
        let causes: Vec<_> = [refusal].into_iter().chain(data.warnings.iter().cloned()).collect();
        files::file_error(&args.data, with_flags(&causes, FLAGS).join("; "))
    })?;
    if let Some(file) = &args.plot {
        let svg = plot::svg(&data, &fitted).map_err(|error| files::file_error(file, error))?;
        files::write_plot(file, &svg)?;
    }
    if args.json {
        print::json(args, &data, &fitted)?;
    } else {
        print::tables(args, &data, &fitted)?;
    }
    Ok(Verdict::Good)
}

/// The message of an error in the table, followed by what the user can do about it.
fn with_remedy(error: &Error, args: &FitArgs) -> String {
    const OR_ADD: &str = "or add the column if it is missing";
    let message = with_flag(error, error.choice(), FLAGS);

    match error {
        Error::GrowingWork { .. } => {
            let instead = if args.meaning.is_some() { " instead of --as" } else { "" };
            format!("{error}, or else name it with --work-column COLUMN{instead}")
        }
        Error::NoColumn { role: AGENTS, .. } => format!("{message}, {OR_ADD}"),
        Error::AgentsInLabel { name, place, label, .. } => {
            // The flag can be pasted into any shell.
            let is_one_word = name.chars().all(|char| char.is_alphanumeric() || char == '_');
            let column = if is_one_word { name.clone() } else { place.to_string() };
            format!(
                "{error}; if the number that varies in labels such as {} counts the agents, choose with --k-column \
                 {column}; otherwise choose another column, {OR_ADD}",
                quoted(label)
            )
        }
        _ => message,
    }
}
