//! A check that fits one screen: a few models in detail, and a line for each of the others.

use std::collections::BTreeSet;
use std::io;

use super::summary::{self, Outcome};
use super::{CheckArgs, EngineArg, Explored, explore_all, print};
use crate::space::Space;
use crate::tools::cli::error::CommandError;
use crate::tools::cli::output::{grouped, stdout};
use crate::tools::cli::selection::{self, Selected};
use crate::tools::cli::session::Session;
use crate::tools::cli::table::table;
use crate::tools::cli::{Program, Verdict, mutants};
use crate::tools::model::{Model, Mutant};
use crate::verify::report::Report;

/// What `althing` shows without a command.
pub struct Overview<'a> {
    /// The models that come first.
    highlights: &'a [Highlight],
    /// Text that follows them, and whether it reports a failure.
    section: (String, Verdict),
    /// Whether this model leaves this quick profile to `check`.
    is_slow: fn(&str, &str) -> bool,
    /// What to try next: arguments, each with its purpose.
    next_steps: &'a [(&'static str, &'static str)],
}

impl<'a> Overview<'a> {
    /// Takes the models to show in detail, the text after them, a test for slow profiles, and the commands to suggest.
    pub fn new(
        highlights: &'a [Highlight],
        section: (String, Verdict),
        is_slow: fn(&str, &str) -> bool,
        next_steps: &'a [(&'static str, &'static str)],
    ) -> Self {
        Self { highlights, section, is_slow, next_steps }
    }
}

/// A model that stateright searches too, and that is shown to fail without a rule.
pub struct Highlight {
    /// The name of the model.
    pub model: &'static str,
    /// Its guarantee, as a heading.
    title: &'static str,
    /// The profile that both engines search in full.
    profile: &'static str,
    /// The name of the mutant.
    mutant: &'static str,
    /// What the mutant does wrong, as a clause that follows "if".
    fault: &'static str,
}

impl Highlight {
    /// Both engines search `profile`. `fault` says what `mutant` does wrong.
    pub const fn new(
        model: &'static str,
        title: &'static str,
        profile: &'static str,
        mutant: &'static str,
        fault: &'static str,
    ) -> Self {
        Self { model, title, profile, mutant, fault }
    }
}

/// The results for a highlight, apart from those of its quick profiles.
struct Highlighted<'a> {
    highlight: &'a Highlight,
    compared: Explored<'a>,
    /// The most crashes in a run of the compared profile.
    crashes: usize,
    mutant: &'a Mutant,
    mutated: Report,
}

pub(crate) fn run(program: &Program, overview: &Overview) -> Result<Verdict, CommandError> {
    let args = CheckArgs::quick();
    let mut selected = selection::select(&program.models, false, "quick")?;
    selected.retain(|it| !(overview.is_slow)(it.model.name, &it.profile));
    // The highlights run first, so that an interrupted run is more likely to have their verdicts.
    selected.sort_by_key(|it| overview.highlights.iter().all(|highlight| highlight.model != it.model.name));
    let mut to_compare = Vec::new();
    for highlight in overview.highlights {
        to_compare.extend(selection::profiles(program.model(highlight.model)?, highlight.profile)?.pop());
    }

    let session = Session::start(&args.limits);
    let mut highlights = Vec::new();
    for (highlight, selected) in overview.highlights.iter().zip(&to_compare) {
        highlights.push(Highlighted::new(program, highlight, selected, &session)?);
    }
    let all = explore_all(&selected, &args, &session)?;

    // Stories come first, so that the verdicts stay on the screen.
    let searches = || all.iter().chain(highlights.iter().map(|it| &it.compared));
    let mut failures: Vec<_> = searches().filter(|it| it.verdict() == Verdict::Bad).collect();
    failures.sort_by_key(|it| it.selected.model.name);
    // One bug usually breaks many profiles of its model in the same way.
    failures.dedup_by_key(|it| it.selected.model.name);
    failures.iter().try_for_each(|failed| print::explain(failed, false, &args))?;

    let results = Results { selected: &selected, all: &all };
    let mut worst = overview.section.1;
    for highlighted in &highlights {
        worst = worst.max(highlighted.print(&results)?);
    }
    writeln!(stdout(), "\n{}\n", overview.section.0)?;
    let is_other = |model: &&Model| overview.highlights.iter().all(|it| it.model != model.name);
    worst = worst.max(results.print_table(program.models.iter().filter(is_other))?);
    results.print_total(program, &session)?;
    let steps = failures.first().map(|failed| summary::repeat_failure(failed)).into_iter();
    let steps =
        steps.chain(overview.next_steps.iter().map(|(arguments, why)| ((*arguments).to_owned(), *why)));
    summary::print_next_steps(&program.name, &steps.collect::<Vec<_>>())?;
    Ok(worst)
}

/// The quick profiles that were planned, and the results of those that were begun.
struct Results<'a> {
    selected: &'a [Selected<'a>],
    all: &'a [Explored<'a>],
}

impl Results<'_> {
    fn outcome(&self, model: &Model) -> Outcome {
        let planned = self.selected.iter().filter(|it| it.model.name == model.name);
        Outcome::of(model, planned.count(), self.all)
    }

    fn print_table<'m>(&self, models: impl Iterator<Item = &'m Model>) -> io::Result<Verdict> {
        let mut table = table(["model", "main guarantee", "verdict", "largest bounds"]);
        // The widest words and bounds must fit into 110 columns together.
        table.column_iter_mut().for_each(|column| _ = column.set_padding((1, 0)));
        let mut worst = Verdict::Good;
        for model in models {
            let outcome = self.outcome(model);
            worst = worst.max(outcome.verdict);
            table.add_row(outcome.row(model));
        }
        writeln!(stdout(), "{}", table.trim_fmt())?;
        writeln!(stdout(), "Each bound is the largest in any search; one search need not reach them all.")?;
        Ok(worst)
    }

    fn print_total(&self, program: &Program, session: &Session) -> io::Result<()> {
        let passed = self.all.iter().filter(|it| it.verdict() == Verdict::Good).count();
        let planned = self.selected.len();
        let seconds = session.elapsed().as_secs_f64();
        let slow = program.models.iter().map(|model| model.quick.len()).sum::<usize>() - planned;
        let name = &program.name;
        writeln!(
            stdout(),
            "{passed} of {planned} searches passed in {seconds:.0} s. `{name} liveness` checks liveness.\n\
             `{name} check` adds {slow} slower searches, with larger bounds and more kinds of fault.\n"
        )
    }
}

impl<'a> Highlighted<'a> {
    fn new(
        program: &Program,
        highlight: &'a Highlight,
        selected: &'a Selected<'a>,
        session: &Session,
    ) -> Result<Self, CommandError> {
        let model = selected.model;
        let both = CheckArgs { engine: EngineArg::Both, ..CheckArgs::quick() };
        let compared = Explored::new(selected, &both, session, session.threads(), None)?;
        let (_, mutant) =
            program.mutants(std::slice::from_ref(model), Some(highlight.mutant), |it| &it.mutants)?[0];
        let mutated = session.explore(mutant.name, |limits| mutant.check(limits));
        let refused = |reason| CommandError::Bounds { model: model.name, reason };
        let crashes = max_crashes(&model.space(&selected.bounds).map_err(refused)?);
        Ok(Self { highlight, compared, crashes, mutant, mutated: mutated.map_err(refused)? })
    }

    fn print(&self, results: &Results) -> io::Result<Verdict> {
        let model = self.compared.selected.model;
        let Outcome { verdict, words, bounds } = results.outcome(model);
        let bounds = if bounds.is_empty() { bounds } else { format!("; largest bounds: {bounds}") };
        let out = stdout();
        writeln!(out, "{} ({}): {words}{bounds}", self.highlight.title, model.name)?;
        writeln!(out, "  {}\n  {}", self.agreement(), self.mutation())?;
        Ok(verdict.max(self.compared.verdict()).max(mutants::verdict(self.mutant, &self.mutated)))
    }

    fn agreement(&self) -> String {
        let (_, stateright) = &self.compared.runs[1];
        let scope = stateright.scope();
        let cluster = match self.crashes {
            1 => format!("{} nodes and a crash", scope.nodes),
            crashes => format!("{} nodes and {crashes} crashes", scope.nodes),
        };
        let states = grouped(stateright.progress.unique_states);
        match self.compared.agreement.as_ref().and_then(|it| it.agrees) {
            Some(true) if stateright.is_ok() => {
                format!(
                    "Stateright agrees: with {cluster}, its own search finds the same {states} states and verdicts."
                )
            }
            Some(true) => format!("FAILED: with {cluster}, stateright's own search fails too."),
            Some(false) => format!("FAILED: with {cluster}, stateright's own search disagrees with ours."),
            None => "INCOMPLETE: the comparison with stateright has ended early.".into(),
        }
    }

    fn mutation(&self) -> String {
        let Highlight { fault, mutant, .. } = self.highlight;
        match mutants::expected_trace(&self.mutated, self.mutant) {
            Some(trace) => format!("{} steps break it if {fault}.", trace.lines.len()),
            None if mutants::verdict(self.mutant, &self.mutated) == Verdict::Incomplete => {
                format!("INCOMPLETE: the search of the mutant {mutant} has ended early.")
            }
            None => {
                format!("FAILED: the mutant {mutant} must violate {}, but does not.", self.mutant.expected)
            }
        }
    }
}

/// Budgets can allow fewer crashes than the faults do.
fn max_crashes(space: &Space) -> usize {
    let settings = &space.settings;
    let budgets: BTreeSet<_> = space.nodes().iter().map(settings.crash_spends).collect();
    let allowed =
        |budget: Option<usize>| budget.map_or(settings.faults.crashes, |it| settings.budgets.left(it));
    budgets.into_iter().map(allowed).map(usize::from).sum::<usize>().min(settings.faults.crashes.into())
}
