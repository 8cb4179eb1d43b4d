//! The last screen of a quick check: what was shown of each model, within which bounds, and what to try next.

use std::io;

use super::Explored;
use crate::faults::network::Faults;
use crate::tools::cli::output::{counted, stdout};
use crate::tools::cli::selection::{Selected, value_of};
use crate::tools::cli::table::table;
use crate::tools::cli::verdict::Verdict;
use crate::tools::model::Model;
use crate::verify::report::Status;

/// Prints nothing unless a model names its [guarantee](Model::guarantees).
pub(super) fn print(program: &str, models: &[Model], all: &[Explored]) -> io::Result<()> {
    if models.iter().all(|model| model.guarantee.is_none()) {
        return Ok(());
    }
    let mut table = table(["model", "main guarantee", "verdict", "largest bounds"]);
    for model in models.iter().filter(|model| !model.quick.is_empty()) {
        table.add_row(row(model, all));
    }
    let out = stdout();
    writeln!(out, "\n{}", table.trim_fmt())?;
    writeln!(out, "Each bound is the largest in any profile; one profile need not reach them all.")?;
    print_next_steps(program, &next_steps(models, all))
}

/// What the quick profiles of one model have shown. The bounds are empty unless the guarantee holds.
fn row(model: &Model, all: &[Explored]) -> [String; 4] {
    let own: Vec<_> = all.iter().filter(|explored| explored.selected.model.name == model.name).collect();
    let proofs: Vec<_> = own.iter().copied().filter(|explored| shows_guarantee(explored)).collect();
    let has_all = own.len() == model.quick.len();
    let (verdict, bounds) = match own.iter().map(|explored| explored.verdict()).max() {
        Some(Verdict::Bad) => ("FAILED", String::new()),
        Some(Verdict::Good) if has_all && proofs.is_empty() => ("NOT CHECKED", String::new()),
        Some(Verdict::Good) if has_all => ("holds", largest_bounds(model, &proofs)),
        Some(Verdict::Good | Verdict::Incomplete) | None => ("INCOMPLETE", String::new()),
    };
    let guarantee = model.guarantee.map_or(model.about, |guarantee| guarantee.words);
    [model.name.into(), guarantee.into(), verdict.into(), bounds]
}

pub(super) fn print_next_steps(program: &str, steps: &[(String, &str)]) -> io::Result<()> {
    let out = stdout();
    writeln!(out, "Try next:")?;
    let width = steps.iter().map(|(arguments, _)| arguments.len()).max().unwrap_or(0);
    steps.iter().try_for_each(|(arguments, why)| writeln!(out, "  {program} {arguments:width$}  {why}"))
}

/// Whether the profile passed and includes the invariant behind its model's guarantee.
pub(super) fn shows_guarantee(explored: &Explored) -> bool {
    let mut properties = explored.runs.iter().flat_map(|(_, report)| &report.properties);
    explored.verdict() == Verdict::Good
        && explored.selected.model.guarantee.is_none_or(|guarantee| {
            properties.any(|it| it.name == guarantee.invariant && it.status == Status::Holds)
        })
}

/// The largest value of each bound that the guarantee names, or else the largest number of nodes.
fn largest_bounds(model: &Model, proofs: &[&Explored]) -> String {
    let keys = model.guarantee.map_or(&[][..], |guarantee| guarantee.bounds);
    if keys.is_empty() {
        let nodes = proofs.iter().flat_map(|it| &it.runs).map(|(_, report)| report.scope().nodes);
        return format!("nodes={}", nodes.max().unwrap_or(0));
    }
    let largest = |key: &&str| {
        let values = proofs.iter().filter_map(|explored| value_of(key, &explored.selected.bounds));
        Some(format!("{key}={}", values.max()?))
    };
    keys.iter().filter_map(largest).collect::<Vec<_>>().join(" ")
}

/// Describes the size of a search by the bounds that its guarantee names, as in "3 nodes, 1 term and no crashes".
/// If the guarantee names no bounds, this gives the number of nodes.
pub(super) fn size_in_words(explored: &Explored) -> String {
    let Selected { model, bounds, .. } = explored.selected;
    let keys = model.guarantee.map_or(&[][..], |guarantee| guarantee.bounds);
    let has_endless_crashes =
        explored.runs.iter().any(|(_, report)| report.scope().faults.crashes == Faults::ENDLESS);
    let in_words = |key: &&str| {
        let value = value_of(key, bounds)?;
        if *key == "crashes" && value == u64::from(Faults::ENDLESS) && has_endless_crashes {
            return Some("any number of crashes".to_owned());
        }

        // Other bounds stay as KEY=N: a name that is no plural counts nothing, and 255 can mean any number.
        let is_count = key.ends_with('s') && value < u64::from(Faults::ENDLESS);
        Some(if is_count { counted(value, &key.replace('_', " ")) } else { format!("{key}={value}") })
    };

    let mut parts: Vec<_> = keys.iter().filter_map(in_words).collect();
    let Some(last) = parts.pop() else {
        let nodes = explored.runs.first().map_or(0, |(_, report)| report.scope().nodes);
        return counted(nodes as u64, "nodes");
    };
    if parts.is_empty() { last } else { format!("{} and {last}", parts.join(", ")) }
}

/// Arguments for the program, each with its purpose.
fn next_steps(models: &[Model], all: &[Explored]) -> Vec<(String, &'static str)> {
    let first = if let Some(failed) = all.iter().find(|explored| explored.verdict() == Verdict::Bad) {
        Some(repeat_failure(failed))
    } else {
        models.iter().find_map(|model| {
            let invariant = model.guarantee?.invariant;
            let mutant = model.mutants.iter().find(|mutant| mutant.expected == invariant)?;
            Some((format!("mutants {} --mutant {}", model.name, mutant.name), "see a guarantee break"))
        })
    };
    first.into_iter().chain([("--help".into(), "list all commands")]).collect()
}

pub(super) fn repeat_failure(failed: &Explored) -> (String, &'static str) {
    let Selected { model, profile, .. } = failed.selected;
    let mut arguments = format!("check {}", model.name);
    if !model.keys.is_empty() {
        arguments += &format!(" --bounds {profile}");
    }
    if failed.agreement.is_some() {
        arguments += " --engine both";
    }
    (arguments, "see the first failure alone")
}
