//! Prints the results of `check` as JSON or as a table, and saves counterexamples.

use std::io::Write;

use anstyle::{AnsiColor, Style};
use comfy_table::{Cell, Table};
use serde_json::{Value, json};

use super::agreement::{Agreement, Difference};
use super::{CheckArgs, Engine, Explored, summary, verdict};
use crate::space::caveat::CaveatKind;
use crate::tools::cli::counterexample::{OutputArgs, to_json, with_origin};
use crate::tools::cli::error::CommandError;
use crate::tools::cli::notes::{Noted, acknowledged};
use crate::tools::cli::output::{grouped, stdout};
use crate::tools::cli::selection::{Selected, titled};
use crate::tools::cli::table::{right, table};
use crate::tools::cli::verdict::Verdict;
use crate::trace::printable;
use crate::verify::findings::Findings;
use crate::verify::report::{PropertyReport, Report, Status};

impl Explored<'_> {
    /// Prints the JSON lines and saves the counterexamples of one profile, as soon as it is explored.
    pub(crate) fn publish(&self, output: &OutputArgs) -> Result<(), CommandError> {
        let header = self.selected.model.header(&self.selected.bounds, None);
        for (engine, report) in &self.runs {
            if output.json {
                writeln!(stdout(), "{}", self.to_json(*engine, report))?;
            }
            for property in &report.properties {
                let Some(trace) = &property.trace else { continue };
                let trace = with_origin(trace, self.selected.model, &self.selected.bounds, None);
                output.save(&self.file(*engine, property), &trace, &header)?;
            }
        }
        Ok(())
    }

    /// The name under which a counterexample is saved.
    fn file(&self, engine: Engine, property: &PropertyReport) -> String {
        let Selected { model, profile, .. } = self.selected;
        let by = match engine {
            Engine::Althing => "",
            #[cfg(feature = "stateright")]
            Engine::Stateright => "-stateright",
        };
        format!("{}-{profile}-{}{by}", model.name, property.name)
    }

    fn noted<'a>(&'a self, findings: &'a Findings) -> Noted<'a> {
        Noted::new(self.selected.model, &self.selected.profile, findings)
    }

    fn to_json(&self, engine: Engine, report: &Findings) -> Value {
        let header = self.selected.model.header(&self.selected.bounds, None);
        let property = |property: &PropertyReport| {
            let kind = if property.is_witness { "sometimes" } else { "always" };
            let mut value = json!({ "name": property.name, "kind": kind, "status": property.status.name() });
            if let Some(trace) = &property.trace {
                value["trace"] = to_json(trace, &header);
                value["cause"] = json!(trace.cause());
            }
            value
        };
        let mut line = json!({
            "model": self.selected.model.name,
            "profile": self.selected.profile,
            "bounds": self.selected.bounds,
            "engine": engine.name(),
            "states": report.progress.states,
            "unique_states": report.progress.unique_states,
            "combinations": report.combinations(),
            "estimated_states": report.progress.estimate,
            "max_depth": report.progress.depth,
            "seconds": report.progress.elapsed.as_secs_f64(),
            "memory": report.progress.memory,
            "table_bytes": (report.table_bytes > 0).then_some(report.table_bytes),
            "complete": report.is_complete(),
            "incomplete": report.cut.map(|cut| cut.to_string()),
            "symmetry": report.symmetry,
            "collision_bound": report.collision_bound(),
            "properties": report.properties.iter().map(property).collect::<Value>(),
            "transitions_uncovered": report.transitions_uncovered,
            "scope": report.scope(),
            "caveats": report.caveats(),
            "acknowledged": acknowledged(self.noted(report)),
            "ok": report.is_ok(),
        });
        if let Some(Agreement { agrees, differences }) = &self.agreement {
            let difference = |d: &Difference| json!({ "figure": d.figure, "althing": d.althing, "stateright": d.stateright });
            line["agrees"] = json!(agrees);
            line["differences"] = differences.iter().map(difference).collect();
        }
        if let Some(max_states) = self.exceeds {
            line["agrees"] = Value::Null;
            line["differences"] = json!([]);
            line["not_compared"] = json!(too_large(max_states));
        }
        line
    }
}

/// Prints the table, then the details of every problem, then what was left out.
pub(crate) fn report(all: &[Explored], planned: usize, args: &CheckArgs) -> Result<(), CommandError> {
    let is_compared = args.compares();
    let runs = || all.iter().flat_map(|explored| explored.runs.iter().map(move |run| (explored, run)));
    let engine = is_compared.then_some("engine");
    let figures = ["states", "depth", "seconds", "invariants", "witnesses", "verdict"];
    let mut table = table(["model", "profile"].into_iter().chain(engine).chain(figures));
    for (Explored { selected, .. }, (engine, report)) in runs() {
        let names = [selected.model.name, &selected.profile].map(Cell::new);
        let engine = is_compared.then(|| Cell::new(engine.name()));
        table.add_row(names.into_iter().chain(engine).chain(row(report)));
    }
    print_coloured(&table, runs().map(|(_, (_, report))| &**report))?;
    for explored in all {
        explain(explored, planned == 1, args)?;
    }
    let noted = all.iter().filter_map(|explored| {
        let (_, findings) = explored.runs.first()?;
        (!is_told_in_full(findings, planned == 1)).then(|| explored.noted(findings))
    });
    args.notes.tell_notes(&noted.collect::<Vec<_>>())?;
    if let ([only], 1) = (all, planned) {
        print_guarantee(only)?;
    }
    let out = stdout();
    let with_goals = runs().filter(|(explored, (_, findings))| {
        !explored.selected.model.liveness.is_empty() && !findings.has_goals
            || findings.has_caveat(CaveatKind::GoalsUnchecked)
    });
    let mut unchecked: Vec<_> = with_goals.map(|(explored, _)| explored.selected.model.name).collect();
    unchecked.dedup();
    if !unchecked.is_empty() {
        writeln!(
            out,
            "Not checked: the liveness goals of {}. The command `liveness` checks them.",
            unchecked.join(", ")
        )?;
    }
    if is_compared {
        print_comparison(all, planned)?;
    }
    Ok(())
}

/// Says in words what a single profile has shown, and where its settings are not those that ship.
fn print_guarantee(explored: &Explored) -> std::io::Result<()> {
    let Selected { model, bounds, .. } = explored.selected;
    let out = stdout();
    if let Some(guarantee) = model.guarantee
        && summary::shows_guarantee(explored)
    {
        writeln!(out, "The guarantee holds for {}: {}.", summary::size_in_words(explored), guarantee.words)?;
    }
    model.warnings(bounds).try_for_each(|(setting, warning)| writeln!(out, "With {setting}, {warning}."))
}

/// Counts the profiles on which the engines agree, and names those that were too large to compare.
fn print_comparison(all: &[Explored], planned: usize) -> std::io::Result<()> {
    let out = stdout();
    let agree = all.iter().filter_map(|explored| explored.agreement.as_ref()?.agrees);
    let agree = agree.filter(|agrees| *agrees).count();
    writeln!(out, "The engines agree on {agree} of {planned}.")?;
    let Some(max_states) = all.iter().find_map(|explored| explored.exceeds) else { return Ok(()) };
    let left_out: Vec<_> = all.iter().filter(|it| it.exceeds.is_some()).map(|it| it.selected).collect();
    writeln!(out, "{} not compared, because {}:", left_out.len(), too_large(max_states))?;
    for of_model in left_out.chunk_by(|a, b| a.model.name == b.model.name) {
        let profiles: Vec<_> = of_model.iter().map(|selected| selected.profile.as_str()).collect();
        writeln!(out, "  {}: {}", of_model[0].model.name, profiles.join(", "))?;
    }
    writeln!(out, "One engine has checked them. --compare-up-to raises the limit.")
}

fn too_large(max_states: usize) -> String {
    format!("the full search has more than {} states", grouped(max_states))
}

fn row(report: &Report) -> [Cell; 6] {
    let count = |is_witness: bool, good: Status, name| {
        let of_kind = || report.properties.iter().filter(|property| property.is_witness == is_witness);
        let fine = of_kind().filter(|property| property.status == good).count();
        match of_kind().count() {
            all if all == fine => format!("{all} {name}"),
            all if is_witness => format!("{fine} of {all} {name}"),
            // A search that ends early leaves the other invariants undecided, and "0 hold" would read as a failure.
            _ => match of_kind().filter(|property| property.status == Status::Violated).count() {
                0 => "none violated".into(),
                violated => format!("{violated} violated"),
            },
        }
    };
    [
        right(grouped(report.progress.unique_states)),
        right(report.progress.depth.to_string()),
        right(format!("{:.2}", report.progress.elapsed.as_secs_f64())),
        Cell::new(count(false, Status::Holds, "hold")),
        Cell::new(count(true, Status::Witnessed, "witnessed")),
        Cell::new(described(report).0),
    ]
}

/// The verdict as text, and its colour.
fn described(report: &Report) -> (String, AnsiColor) {
    let found = |status| report.properties.iter().any(|property| property.status == status);
    match verdict(report) {
        Verdict::Good if report.may_have_collided() => ("PROBABLY COMPLETE".into(), AnsiColor::BrightYellow),
        Verdict::Good => ("COMPLETE".into(), AnsiColor::BrightGreen),
        Verdict::Bad if found(Status::Violated) => ("VIOLATED".into(), AnsiColor::BrightRed),
        Verdict::Bad if found(Status::Unwitnessed) => ("UNWITNESSED".into(), AnsiColor::BrightRed),
        Verdict::Bad => ("NOT COVERED".into(), AnsiColor::BrightRed),
        Verdict::Incomplete => {
            let why = report.cut.map_or_else(String::new, |cut| format!("INCOMPLETE ({cut})"));
            (why, AnsiColor::BrightYellow)
        }
    }
}

/// Prints the table. On a terminal with colours, the verdict of each report is coloured.
fn print_coloured<'a>(table: &Table, reports: impl Iterator<Item = &'a Report>) -> std::io::Result<()> {
    let (text, mut out) = (printable(&table.to_string()), anstream::stdout());
    // The first two lines are the header and the line below it. They have no verdict.
    let verdicts = [None, None].into_iter().chain(reports.map(|report| Some(described(report))));
    for (line, verdict) in text.lines().zip(verdicts) {
        match verdict.and_then(|(words, colour)| Some((line.rsplit_once(&words)?, words, colour))) {
            Some(((before, after), words, colour)) => {
                let style = Style::new().bold().fg_color(Some(colour.into()));
                writeln!(out, "{before}{style}{words}{style:#}{after}")?;
            }
            None => writeln!(out, "{line}")?,
        }
    }
    Ok(())
}

fn is_told_in_full(report: &Report, is_alone: bool) -> bool {
    is_alone || verdict(report) == Verdict::Bad || report.may_have_collided()
}

/// Prints every problem of one profile, with its counterexample if there is one. What was explored follows if it
/// has failed, or if there is no other profile.
pub(super) fn explain(explored: &Explored, is_alone: bool, args: &CheckArgs) -> Result<(), CommandError> {
    let out = stdout();
    let Selected { model, profile, bounds } = &explored.selected;
    let title = titled(&format!("{} {profile}", model.name), model, bounds);
    for (engine, report) in &explored.runs {
        let title = match explored.agreement {
            Some(_) => format!("{title}, engine {}", engine.name()),
            None => title.clone(),
        };
        for property in &report.properties {
            if property.status == Status::Unwitnessed {
                writeln!(out, "{title}: this should be possible, but never happened: {}", property.name)?;
            }
            if let Some(trace) = &property.trace {
                args.output.tell(
                    &title,
                    &explored.file(*engine, property),
                    &with_origin(trace, model, bounds, None),
                )?;
            }
        }
        if report.is_complete() && !report.transitions_uncovered.is_empty() {
            writeln!(
                out,
                "{title}: these transitions never happened: {}",
                report.transitions_uncovered.join("; ")
            )?;
        }
        if is_told_in_full(report, is_alone) {
            args.notes.tell_scope(&title, report.scope(), explored.noted(report))?;
        }
    }
    for difference in explored.agreement.iter().flat_map(|agreement| &agreement.differences) {
        writeln!(out, "{title}: the engines disagree on {difference}")?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use crate::base::limits::Progress;

    use super::*;

    #[test]
    fn a_search_that_may_have_a_collision_is_only_probably_complete() {
        for (unique_states, verdict, summary) in [
            (192_000_000, "COMPLETE", "s: complete"),
            (193_000_000, "PROBABLY COMPLETE", "s: probably complete"),
        ] {
            let report = Report {
                progress: Progress { unique_states, ..Progress::default() },
                cut: None,
                symmetry: false,
                table_bytes: 0,
                properties: Vec::new(),
                transitions_uncovered: Vec::new(),
            };
            assert_eq!(described(&report).0, verdict);
            assert!(report.to_string().ends_with(summary), "{report}");
        }
    }
}
