//! `mutants`: checks that every mutant, a protocol with one broken rule, is caught.

use clap::Args;
use comfy_table::Cell;
use serde_json::json;

use crate::base::limits::Cut;
use crate::tools::cli::counterexample::{OutputArgs, with_origin};
use crate::tools::cli::error::CommandError;
use crate::tools::cli::output::{grouped, ignore_closed_pipe, stdout};
use crate::tools::cli::session::{LimitArgs, Session};
use crate::tools::cli::table::{right, table};
use crate::tools::cli::verdict::{Conclusion, Verdict};
use crate::tools::cli::{Program, hints, selection};
use crate::tools::model::{Model, Mutant};
use crate::trace::Trace;
use crate::verify::report::{Report, Status};

pub(crate) const HELP: &str = "\
A mutant is a protocol with one rule missing or broken. Each must violate the property that is expected to
notice; otherwise nothing would check that rule. The column `steps` is the length of the violation, which is the
shortest one unless the mutant is searched at random. `states` is the number of states that were explored to find it.";

#[derive(Args)]
pub(crate) struct MutantsArgs {
    /// Models whose mutants to check [default: all]
    models: Vec<String>,
    /// Check only this mutant, and show the run that catches it
    #[arg(long, value_name = "NAME")]
    mutant: Option<String>,
    #[command(flatten)]
    limits: LimitArgs,
    #[command(flatten)]
    pub(super) output: OutputArgs,
}

pub(crate) fn run(program: &Program, args: &MutantsArgs) -> Result<Conclusion, CommandError> {
    let models = program.models(&args.models)?;
    let mutants = program.mutants(&models, args.mutant.as_deref(), |model| &model.mutants)?;
    if mutants.is_empty() {
        let (has, how) = (|model: &Model| !model.mutants.is_empty(), "add one with Model::with_mutant");
        return program.nothing_to_check("mutants of invariants", has, how, args.output.json);
    }
    args.output.prepare()?;
    let session = Session::start(&args.limits);
    if !args.output.json && args.mutant.is_none() {
        session.hint(hints::for_command(program, "mutants", &args.models));
    }

    let mut reports = Vec::new();
    for &(model, mutant) in &mutants {
        let report = session.explore(mutant.name, |limits| mutant.check(limits));
        let report = report.map_err(|reason| CommandError::Bounds { model: model.name, reason })?;
        publish(model, mutant, &report, args)?;
        reports.push(report);
        if session.is_interrupted() {
            break;
        }
    }
    if !args.output.json {
        ignore_closed_pipe(print(&mutants, &reports))?;
        if args.mutant.is_none() && models.iter().any(|model| !model.liveness_mutants.is_empty()) {
            let name = &program.name;
            ignore_closed_pipe(writeln!(
                stdout(),
                "`{name} liveness` checks the mutants that must miss a goal"
            ))?;
        }
    }
    Ok(conclusion(&mutants, &reports))
}

/// After Ctrl-C, the last mutants have no report.
fn conclusion(mutants: &[(&Model, &Mutant)], reports: &[Report]) -> Conclusion {
    let mut caught = 0;
    let mut failures = Vec::new();
    for ((_, mutant), report) in mutants.iter().zip(reports) {
        match verdict(mutant, report) {
            Verdict::Good => caught += 1,
            Verdict::Incomplete => {}
            Verdict::Bad => failures.push(survival(mutant)),
        }
    }

    let count = format!("{caught} of {} mutants caught, each by the expected property", mutants.len());
    if !failures.is_empty() {
        Conclusion::failed(&failures)
    } else if caught < mutants.len() {
        Conclusion::incomplete(format!("no mutant has survived so far; {count}"))
    } else {
        Conclusion::passed(count)
    }
}

/// The failure that a mutant is if it survives.
pub(super) fn survival(mutant: &Mutant) -> String {
    format!("{} does not catch the mutant {}", mutant.expected, mutant.name)
}

pub(super) fn verdict(mutant: &Mutant, report: &Report) -> Verdict {
    match (expected_trace(report, mutant), report.cut) {
        (Some(_), _) => Verdict::Good,
        (None, None | Some(Cut::Found)) => Verdict::Bad,
        (None, Some(_)) => Verdict::Incomplete,
    }
}

/// Prints the JSON line and saves the counterexample of one mutant, as soon as it is checked.
fn publish(model: &Model, mutant: &Mutant, report: &Report, args: &MutantsArgs) -> Result<(), CommandError> {
    if args.output.json {
        writeln!(stdout(), "{}", to_json(model, mutant, report))?;
    }
    let Some(trace) = expected_trace(report, mutant) else { return Ok(()) };
    let trace = &with_origin(trace, model, &mutant.bounds, Some(mutant));
    let name = format!("{}-{}", model.name, mutant.name);
    args.output.save(&name, trace, &model.header(&mutant.bounds, Some(mutant.name)))?;
    if args.mutant.is_some() && !args.output.json {
        args.output.tell(&selection::titled(mutant.name, model, &mutant.bounds), &name, trace)?;
    }
    Ok(())
}

/// Prints the table, and what the surviving mutants violate instead.
fn print(mutants: &[(&Model, &Mutant)], reports: &[Report]) -> Result<(), CommandError> {
    let are_several = mutants.iter().any(|(model, _)| model.name != mutants[0].0.name);
    let have_rules = mutants.iter().any(|(_, mutant)| !mutant.rule.is_empty());
    let names = [are_several.then_some("model"), Some("mutant"), have_rules.then_some("broken rule")];
    let mut table =
        table(names.into_iter().flatten().chain(["must violate", "caught", "steps", "states", "seconds"]));
    let mut instead = String::new();
    for ((model, mutant), report) in mutants.iter().zip(reports) {
        let names = [are_several.then_some(model.name), Some(mutant.name), have_rules.then_some(mutant.rule)];
        table.add_row(names.into_iter().flatten().map(Cell::new).chain(row(mutant, report)));
        if expected_trace(report, mutant).is_some() {
            continue;
        }
        for trace in report.properties.iter().filter_map(|property| property.trace.as_ref()) {
            instead += &format!("{} does not violate {}, but {trace}\n\n", mutant.name, mutant.expected);
        }
    }
    Ok(write!(stdout(), "{table}\n{instead}")?)
}

/// The run that violates the expected property, if one was found.
pub(super) fn expected_trace<'a>(report: &'a Report, mutant: &Mutant) -> Option<&'a Trace> {
    report.properties.iter().find(|property| property.name == mutant.expected)?.trace.as_ref()
}

fn row(mutant: &Mutant, report: &Report) -> [Cell; 5] {
    let trace = expected_trace(report, mutant);
    [
        Cell::new(mutant.expected),
        Cell::new(match verdict(mutant, report) {
            Verdict::Good => "yes",
            Verdict::Incomplete => "unknown",
            Verdict::Bad => "NO",
        }),
        right(trace.map_or_else(String::new, |trace| trace.lines.len().to_string())),
        right(grouped(report.progress.unique_states)),
        right(format!("{:.2}", report.progress.elapsed.as_secs_f64())),
    ]
}

fn to_json(model: &Model, mutant: &Mutant, report: &Report) -> serde_json::Value {
    let trace = expected_trace(report, mutant);
    let other = report.properties.iter().find(|property| property.status == Status::Violated);
    json!({
        "mutant": mutant.name,
        "model": model.name,
        "bounds": mutant.bounds,
        "scope": mutant.space().ok().map(|space| space.only(mutant.expected).scope()),
        "rule": mutant.rule,
        "expected": mutant.expected,
        "caught_by": trace.map(|_| mutant.expected).or(other.map(|property| property.name)),
        "depth": trace.map(|trace| trace.lines.len()),
        "unique_states": report.progress.unique_states,
        "seconds": report.progress.elapsed.as_secs_f64(),
        "caught": trace.is_some(),
    })
}
