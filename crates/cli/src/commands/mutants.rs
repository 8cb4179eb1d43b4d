//! `althing mutants`: checks that every mutant, a protocol with one broken rule, is caught.

use std::io::{Write, stdout};

use althing_check::check::Status;
use althing_check::model::Mutant;
use althing_check::trace::Trace;
use althing_check::{Model, Report};
use clap::Args;
use comfy_table::Cell;
use serde_json::json;

use crate::counterexample::OutputArgs;
use crate::error::CommandError;
use crate::selection;
use crate::session::{LimitArgs, Session};
use crate::table::{right, table};
use crate::text::grouped;
use crate::verdict::Verdict;

pub const HELP: &str = "\
A mutant is a protocol with one rule missing or broken. Each must violate the property that is expected to
notice; otherwise nothing would check that rule. The column `steps` is the length of the shortest violation, and
`states` is the number of states that were explored to find it.

Examples:
  althing mutants raft-election                          every mutant of one model
  althing mutants raft --mutant commit-earlier-term      one mutant, with the run that catches it
  althing mutants raft-election --mutant old-vote --trace-out traces
  althing replay traces/raft-election-old-vote.jsonl     run it again";

#[derive(Args)]
pub struct MutantsArgs {
    /// Models whose mutants to check [default: all]
    models: Vec<String>,
    /// Check only this mutant, and show the run that catches it
    #[arg(long, value_name = "NAME")]
    mutant: Option<String>,
    #[command(flatten)]
    limits: LimitArgs,
    #[command(flatten)]
    output: OutputArgs,
}

pub fn run(args: &MutantsArgs) -> Result<Verdict, CommandError> {
    let models = selection::models(&args.models)?;
    let mutants = selection::mutants(&models, args.mutant.as_deref(), |model| &model.mutants)?;
    args.output.prepare()?;
    let session = Session::start(&args.limits);
    let are_several = mutants.iter().any(|(model, _)| model.name != mutants[0].0.name);
    let header = ["mutant", "broken rule", "must violate", "caught", "steps", "states", "seconds"];
    let mut table = table(are_several.then_some("model").into_iter().chain(header));
    let (mut caught, mut worst) = (0, Verdict::Good);
    for (model, mutant) in &mutants {
        let report = session.explore(mutant.name, |limits| mutant.check(limits));
        let report = report.map_err(|reason| CommandError::Bounds { model: model.name, reason })?;
        let trace = expected_trace(&report, mutant);
        match trace {
            Some(_) => caught += 1,
            None if report.cut.is_some() => worst = worst.max(Verdict::Incomplete),
            None => worst = Verdict::Bad,
        }
        if args.output.json {
            writeln!(stdout(), "{}", to_json(model, mutant, &report))?;
        }
        if let Some(trace) = trace {
            let header = model.header(&mutant.bounds, Some(mutant.name));
            args.output.save(&format!("{}-{}", model.name, mutant.name), trace, &header)?;
            if args.mutant.is_some() && !args.output.json {
                args.output
                    .tell(&format!("{} ({})", mutant.name, selection::brief(model, &mutant.bounds)), trace)?;
            }
        }
        let model = are_several.then(|| Cell::new(model.name));
        table.add_row(model.into_iter().chain(row(mutant, &report)));
        if session.is_interrupted() {
            worst = worst.max(Verdict::Incomplete);
            break;
        }
    }
    if !args.output.json {
        let all = mutants.len();
        writeln!(stdout(), "{table}\n{caught} of {all} mutants caught, each by the expected property")?;
    }
    Ok(worst)
}

/// The run that violates the expected property, if one was found.
fn expected_trace<'a>(report: &'a Report, mutant: &Mutant) -> Option<&'a Trace> {
    report.properties.iter().find(|property| property.name == mutant.expected)?.trace.as_ref()
}

fn row(mutant: &Mutant, report: &Report) -> [Cell; 7] {
    let trace = expected_trace(report, mutant);
    [
        Cell::new(mutant.name),
        Cell::new(mutant.rule),
        Cell::new(mutant.expected),
        Cell::new(match (trace, report.cut) {
            (Some(_), _) => "yes",
            (None, Some(_)) => "unknown",
            (None, None) => "NO",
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
