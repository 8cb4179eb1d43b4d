//! The end of the output of `check`: how to go on after an incomplete search, and the verdict.

use std::io;
use std::path::Path;
use std::time::Duration;

use super::{CheckArgs, Explored};
use crate::base::limits::Cut;
use crate::tools::cli::output::{stdout, word};
use crate::tools::cli::selection::{Selected, changed};
use crate::tools::cli::verdict::{Conclusion, Verdict};
use crate::verify::report::Status;

/// After Ctrl-C, `all` has fewer profiles than were planned.
pub(super) fn of(all: &[Explored], planned: usize, time: Duration) -> Conclusion {
    let failures: Vec<_> = all.iter().flat_map(Explored::failures).collect();
    if !failures.is_empty() {
        return Conclusion::failed(&failures);
    }

    let complete: Vec<_> = all.iter().filter(|explored| explored.verdict() == Verdict::Good).collect();
    let is_doubtful =
        |explored: &Explored| explored.runs.iter().any(|(_, report)| report.may_have_collided());
    let doubt = match complete.iter().filter(|explored| is_doubtful(explored)).count() {
        0 => String::new(),
        count => format!(" ({count} only probably)"),
    };
    let count = format!("{} of {planned} explored completely{doubt}", complete.len());
    let seconds = time.as_secs_f64();

    if complete.len() < planned {
        Conclusion::incomplete(format!("nothing was violated so far; {count}, in {seconds:.1} s"))
    } else if all.iter().all(Explored::has_checked_goals) {
        Conclusion::passed(format!(
            "{count}, with every invariant true and every goal reached, in {seconds:.1} s"
        ))
    } else {
        Conclusion::passed(format!("{count} for safety, with every invariant true, in {seconds:.1} s"))
    }
}

impl Explored<'_> {
    pub(super) fn has_checked_goals(&self) -> bool {
        self.runs.iter().all(|(_, findings)| findings.has_goals)
    }

    /// Why the verdict is bad, with the name of each property. Empty for any other verdict.
    pub(super) fn failures(&self) -> Vec<String> {
        let Selected { model, profile, .. } = self.selected;
        let is_named = profile != "custom" && !model.keys.is_empty();
        let place = if is_named { format!("{} {profile}", model.name) } else { model.name.to_owned() };

        let mut failures = Vec::new();
        for (_, report) in self.runs.iter().filter(|(_, report)| super::verdict(report) == Verdict::Bad) {
            let with_status =
                |status| report.properties.iter().filter(move |property| property.status == status);
            let violated =
                with_status(Status::Violated).map(|property| format!("{} is violated", property.name));
            let unwitnessed = with_status(Status::Unwitnessed)
                .map(|property| format!("the witness \"{}\" never happened", property.name));
            let mut clauses: Vec<_> = violated.chain(unwitnessed).collect();
            if clauses.is_empty() {
                let transitions = report.transitions_uncovered.join("\", \"");
                clauses.push(format!("the transitions \"{transitions}\" never happened"));
            }

            // Two engines usually find the same failures.
            for failure in clauses.into_iter().map(|clause| format!("{clause} in {place}")) {
                if !failures.contains(&failure) {
                    failures.push(failure);
                }
            }
        }

        if let Some(difference) = self.agreement.as_ref().and_then(|agreement| agreement.differences.first())
        {
            failures.push(format!("the engines disagree on {} in {place}", difference.figure));
        }
        failures
    }
}

/// Says what to do about the searches that a limit or Ctrl-C has ended.
pub(super) fn print_how_to_go_on(program: &str, all: &[Explored], args: &CheckArgs) -> io::Result<()> {
    let Some(unfinished) = all.iter().find(|explored| explored.verdict() == Verdict::Incomplete) else {
        return Ok(());
    };
    let mut reports = all.iter().flat_map(|explored| &explored.runs);
    let lacks_memory = reports.any(|(_, report)| report.cut == Some(Cut::Memory));

    let out = stdout();
    match args.spill.as_deref().map(Path::display) {
        Some(folder) if lacks_memory => writeln!(
            out,
            "Saved in {folder}. The states of the nodes must stay in memory: resume with a higher --memory-limit."
        ),
        Some(folder) => writeln!(out, "Saved in {folder}. Run the same command again to resume."),
        None => {
            if lacks_memory {
                writeln!(out, "With --spill DIR, the search keeps the states on disk.")?;
            }
            // The quick profiles are small enough to explore, so a walk would be poor advice.
            if args.bounds == "quick" && all.len() > 1 {
                return Ok(());
            }
            let walk = walk_arguments(unfinished.selected, &args.bounds);
            writeln!(out, "Random walks can test what is too large to explore:\n  {program} {walk}")
        }
    }
}

/// The arguments for walks within the bounds of this search. `typed` is the value of `--bounds`.
fn walk_arguments(Selected { model, bounds, .. }: &Selected, typed: &str) -> String {
    let name = word(model.name);
    let brief = if typed.contains('=') { typed.to_owned() } else { changed(model, bounds) };
    // A walk draws the bounds that it is not given. If every draw contradicts the given ones, pass every bound.
    let fixed = if model.drawn(0, None, &brief).is_ok() { &brief } else { bounds };
    if fixed.is_empty() { format!("walk {name}") } else { format!("walk {name} --bounds {}", word(fixed)) }
}
