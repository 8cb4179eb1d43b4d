//! Prints the results of `walk`.

use std::collections::{BTreeMap, BTreeSet};

use comfy_table::Cell;
use serde_json::{Value, json};

use super::{Course, Walked};
use crate::space::caveat::Caveat;
use crate::tools::cli::error::CommandError;
use crate::tools::cli::notes::{NoteArgs, Noted};
use crate::tools::cli::output::{counted, grouped, stdout};
use crate::tools::cli::table::{right, table};
use crate::tools::cli::verdict::{Conclusion, Verdict};

impl Course<'_> {
    /// The line of a walk. It depends on nothing but the model, the seed and the options that change the walk.
    pub(super) fn to_json(&self, walked: &Walked) -> Value {
        json!({
            "model": self.model.name,
            "mutant": self.mutant.map(|mutant| mutant.name),
            "seed": walked.seed,
            "bounds": walked.bounds,
            "steps": walked.steps,
            "faults": walked.faults,
            "crashes": walked.crashes,
            "transitions": walked.transitions.iter().copied().collect::<BTreeMap<_, _>>(),
            "property": walked.violated,
            // The manual lists this field. A walk that ends has a verdict on its goals.
            "unreached": Value::Null,
            "caveats": walked.caveats,
            "ok": walked.violated.is_none(),
        })
    }
}

/// All walks so far.
pub(super) struct Summary<'a> {
    /// How many walks each course should have.
    seeds: u64,
    totals: Vec<Total<'a>>,
}

struct Total<'a> {
    course: &'a Course<'a>,
    walks: u64,
    has_passed: bool,
    steps: usize,
    faults: usize,
    crashes: usize,
    transitions: BTreeMap<&'static str, usize>,
    /// The seeds that violate each property.
    violated: BTreeMap<&'static str, BTreeSet<u64>>,
    /// One of each kind.
    caveats: Vec<Caveat>,
}

impl<'a> Summary<'a> {
    pub(super) fn new(courses: &'a [Course<'a>], seeds: u64) -> Self {
        let total = |course| Total {
            course,
            walks: 0,
            has_passed: false,
            steps: 0,
            faults: 0,
            crashes: 0,
            transitions: BTreeMap::new(),
            violated: BTreeMap::new(),
            caveats: Vec::new(),
        };
        Self { seeds, totals: courses.iter().map(total).collect() }
    }

    /// Returns whether this walk is the first of its model or mutant to pass, or to violate its property.
    pub(super) fn add(&mut self, walked: &Walked) -> bool {
        let total = &mut self.totals[walked.course];
        total.walks += 1;
        total.steps += walked.steps;
        total.faults += walked.faults;
        total.crashes += walked.crashes;
        for (name, times) in &walked.transitions {
            *total.transitions.entry(name).or_default() += times;
        }
        for caveat in &walked.caveats {
            if !total.caveats.iter().any(|known| known.is_like(caveat)) {
                total.caveats.push(caveat.clone());
            }
        }
        let Some(property) = walked.violated else { return !std::mem::replace(&mut total.has_passed, true) };
        let seeds = total.violated.entry(property).or_default();
        seeds.insert(walked.seed);
        seeds.len() == 1
    }

    pub(super) fn conclusion(&self) -> Conclusion {
        let mut failures = Vec::new();
        for total in &self.totals {
            let name = total.course.name();
            failures
                .extend(total.violated.keys().map(|property| format!("{property} is violated in {name}")));
        }
        if !failures.is_empty() {
            return Conclusion::failed(&failures);
        }

        let walks: u64 = self.totals.iter().map(|total| total.walks).sum();
        let planned = self.seeds.saturating_mul(self.totals.len() as u64);
        if walks < planned {
            return Conclusion::incomplete(format!(
                "nothing was violated so far; {walks} of {planned} walks finished"
            ));
        }
        if planned == 0 {
            return Conclusion::passed("nothing to check: the options select no walk".into());
        }

        let mut reason = format!("nothing was violated in {}", counted(walks, "random walks"));
        if self.totals.iter().any(|total| total.course.mutant.is_some()) {
            reason += ", so the mutant's bug was not found";
        }
        Conclusion::passed(reason)
    }

    /// Prints a table, the seeds with violations, the transitions that no walk took, and the notes.
    pub(super) fn print(&self, notes: &NoteArgs) -> Result<(), CommandError> {
        let mut table = table(["model", "walks", "steps", "faults", "crashes", "verdict"]);
        for total in &self.totals {
            table.add_row([
                Cell::new(total.course.name()),
                right(grouped(total.walks as usize)),
                right(grouped(total.steps)),
                right(grouped(total.faults)),
                right(grouped(total.crashes)),
                Cell::new(match total.verdict(self.seeds) {
                    Verdict::Good => "no violation",
                    Verdict::Incomplete => "INCOMPLETE",
                    Verdict::Bad => "VIOLATED",
                }),
            ]);
        }
        let out = stdout();
        writeln!(out, "{table}")?;
        for total in &self.totals {
            let name = total.course.name();
            for (property, seeds) in &total.violated {
                writeln!(out, "{name}: {property} is violated by {}", listed(seeds))?;
            }
            if total.walks > 0 && total.steps == 0 {
                writeln!(out, "{name}: no walk took a step, so only the initial state was checked")?;
            }
            let untaken: Vec<_> =
                total.transitions.iter().filter(|(_, times)| **times == 0).map(|(name, _)| *name).collect();
            if !untaken.is_empty() {
                writeln!(out, "{name}: no walk took these transitions: {}", untaken.join("; "))?;
            }
        }
        let with_sightings =
            |total: &Total<'_>| [total.caveats.clone(), total.course.sightings.notes()].concat();
        let caveats: Vec<_> = self.totals.iter().map(with_sightings).collect();
        let noted = self
            .totals
            .iter()
            .zip(&caveats)
            .map(|(total, caveats)| Noted::of_walks(total.course.model, caveats));
        Ok(notes.tell_notes(&noted.collect::<Vec<_>>())?)
    }
}

impl Total<'_> {
    fn verdict(&self, seeds: u64) -> Verdict {
        if !self.violated.is_empty() {
            Verdict::Bad
        } else if self.walks < seeds {
            Verdict::Incomplete
        } else {
            Verdict::Good
        }
    }
}

/// The first few seeds, and how many more there are.
fn listed(seeds: &BTreeSet<u64>) -> String {
    const MOST: usize = 10;
    let first: Vec<_> = seeds.iter().take(MOST).map(u64::to_string).collect();
    let more = seeds.len().saturating_sub(MOST);
    let more = if more > 0 { format!(" and {more} more") } else { String::new() };
    format!("{} {}{more}", if seeds.len() == 1 { "seed" } else { "seeds" }, first.join(", "))
}
