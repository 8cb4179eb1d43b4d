//! A check that fits one screen. Each guarantee on it is one search, which must also catch a mutant of that guarantee.

use std::time::Duration;

use super::summary;
use super::{CheckArgs, EngineArg, Explored, at_once, print};
use crate::base::bounds::BoundsError;
use crate::base::limits::Limits;
use crate::tools::cli::error::CommandError;
use crate::tools::cli::output::{grouped, stdout};
use crate::tools::cli::selection::{Selected, changed, value_of};
use crate::tools::cli::session::Session;
use crate::tools::cli::{Conclusion, Program, Verdict, mutants};
use crate::tools::model::Mutant;
use crate::verify::report::Report;

/// Stateright and the search for the shortest counterexample visit every state. They manage this many in a few seconds.
const MAX_FULL_STATES: f64 = 20_000.0;

/// What `althing` shows without a command.
pub struct Overview<'a> {
    /// The guarantees that come first. Stateright repeats their searches, within smaller bounds if the model
    /// [estimates](crate::Model::sized) too many states.
    pub compared: &'a [Highlight],
    /// Text that follows them, and whether it reports a failure.
    pub section: (String, Verdict),
    /// The guarantees that follow `section`. Each gets one line.
    pub others: &'a [Highlight],
    /// What to try next: arguments, each with its purpose.
    pub next_steps: &'a [(&'static str, &'static str)],
}

/// The search that shows a model's [main guarantee](crate::Model::guarantees).
pub struct Highlight {
    /// The guarantee, as a heading.
    pub title: &'static str,
    /// The name of the model.
    pub model: &'static str,
    /// The bounds of the search, as `--bounds` takes them.
    pub bounds: &'static str,
    /// The mutant that must violate the guarantee within the same bounds.
    pub mutant: &'static str,
    /// What the mutant does wrong, as a clause that follows "if".
    pub fault: &'static str,
}

pub(crate) fn run(program: &Program, overview: &Overview) -> Result<Conclusion, CommandError> {
    let args = CheckArgs::quick();
    let compared = overview.compared.iter().map(|highlight| Search::new(program, highlight, EngineArg::Both));
    let others = overview.others.iter().map(|highlight| Search::new(program, highlight, EngineArg::Althing));
    let searches = compared.chain(others).collect::<Result<Vec<_>, _>>()?;

    let session = Session::start(&args.limits);
    let at_once = at_once(searches.len(), session.threads(), args.limits.memory());
    let explore = |search| Outcome::of(search, &session, session.threads() / at_once);
    let out = stdout();
    let print_section = || writeln!(out, "{}", overview.section.0);
    let mut outcomes = Vec::new();
    session.side_by_side(&searches, at_once, false, explore, |outcome| {
        outcome.print()?;
        outcomes.push(outcome);
        if outcomes.len() == overview.compared.len() {
            print_section()?;
        }
        Ok(())
    })?;
    if outcomes.len() < overview.compared.len() || overview.compared.is_empty() {
        print_section()?;
    }

    let explored = outcomes.iter().flat_map(Outcome::searches);
    let failures: Vec<_> = explored.filter(|explored| explored.verdict() == Verdict::Bad).collect();
    failures.iter().try_for_each(|failed| print::explain(failed, false, &args))?;

    let steps = failures.first().map(|failed| summary::repeat_failure(failed)).into_iter();
    let steps =
        steps.chain(overview.next_steps.iter().map(|(arguments, why)| ((*arguments).to_owned(), *why)));
    summary::print_next_steps(&program.name, &steps.collect::<Vec<_>>())?;

    Ok(conclusion(overview, &outcomes, session.elapsed()))
}

/// After Ctrl-C, the last searches have no outcome.
fn conclusion(overview: &Overview, outcomes: &[Outcome], time: Duration) -> Conclusion {
    let mut failures = Vec::new();
    for outcome in outcomes {
        failures.extend(outcome.searches().flat_map(|explored| explored.failures()));
        if outcome.mutant_verdict() == Verdict::Bad {
            failures.push(mutants::survival(&outcome.search.mutant));
        }
    }
    let (section, section_verdict) = &overview.section;
    if *section_verdict == Verdict::Bad {
        failures.push(format!("see \"{}\"", section.lines().next().unwrap_or_default()));
    }

    let planned = overview.compared.len() + overview.others.len();
    let passed = outcomes.iter().filter(|outcome| outcome.verdict() == Verdict::Good).count();
    let seconds = time.as_secs_f64();
    if !failures.is_empty() {
        Conclusion::failed(&failures)
    } else if passed < planned || *section_verdict == Verdict::Incomplete {
        Conclusion::incomplete(format!(
            "nothing was violated so far; {passed} of {planned} small searches passed"
        ))
    } else {
        Conclusion::passed(format!(
            "{passed} small searches in {seconds:.0} s, each of which also catches a mutant"
        ))
    }
}

/// A highlight whose model and mutant have been looked up.
struct Search<'a> {
    highlight: &'a Highlight,
    engine: EngineArg,
    selected: Selected<'a>,
    /// The bounds for the comparison with stateright, if those of `selected` are too large.
    smaller: Option<Selected<'a>>,
    /// It has the bounds of `selected`, and is expected to violate the model's guarantee.
    mutant: Mutant,
}

impl<'a> Search<'a> {
    fn new(program: &'a Program, highlight: &'a Highlight, engine: EngineArg) -> Result<Self, CommandError> {
        let model = program.model(highlight.model)?;
        let refused = |reason| CommandError::Bounds { model: model.name, reason };
        let bounds = model.bounds(highlight.bounds).map_err(refused)?;
        let invariant = model.guarantee.map(|guarantee| guarantee.invariant);
        let mutant = model.mutant(highlight.mutant).ok().filter(|mutant| Some(mutant.expected) == invariant);
        let Some(mut mutant) = mutant.cloned() else {
            let message = format!("{} is not a mutant of the guarantee of {}", highlight.mutant, model.name);
            return Err(CommandError::Usage(message));
        };
        mutant.bounds.clone_from(&bounds);
        mutant.at_random = false;
        let selected = Selected { model, profile: highlight.bounds.into(), bounds };
        let smaller =
            if matches!(engine, EngineArg::Both) { shrink(&selected).map_err(refused)? } else { None };
        Ok(Self { highlight, engine, selected, smaller, mutant })
    }
}

/// The bounds that the model suggests instead, if these are too large for a full search.
fn shrink<'a>(selected: &Selected<'a>) -> Result<Option<Selected<'a>>, BoundsError> {
    let Selected { model, bounds, .. } = selected;
    if model.estimate(bounds) <= MAX_FULL_STATES {
        return Ok(None);
    }
    let Some(change) = (model.smaller)(bounds, MAX_FULL_STATES) else { return Ok(None) };

    let is_kept = |pair: &&str| pair.split_once('=').is_some_and(|(key, _)| value_of(key, &change).is_none());
    let pairs: Vec<_> = bounds.split(',').filter(is_kept).chain([change.as_str()]).collect();
    let bounds = model.bounds(&pairs.join(","))?;
    Ok(Some(Selected { model, profile: changed(model, &bounds), bounds }))
}

/// The results of a search, for the shipped code and for the mutant.
struct Outcome<'a> {
    search: &'a Search<'a>,
    explored: Explored<'a>,
    /// The results for [`Search::smaller`].
    smaller: Option<Explored<'a>>,
    mutated: Report,
}

impl<'a> Outcome<'a> {
    fn of(search: &'a Search<'a>, session: &Session, threads: usize) -> Result<Self, CommandError> {
        let Search { selected, mutant, .. } = search;
        let explore = |selected, engine| {
            Explored::new(selected, &CheckArgs { engine, ..CheckArgs::quick() }, session, threads, None)
        };

        let is_large = search.smaller.is_some();
        let explored = explore(selected, if is_large { EngineArg::Althing } else { search.engine })?;
        let smaller = search.smaller.as_ref().map(|smaller| explore(smaller, search.engine)).transpose()?;

        let shortest_within = if is_large { 0 } else { usize::MAX };
        let mutated = session
            .explore(mutant.name, |limits| {
                mutant.check_with_shortest_within(shortest_within, &Limits { threads, ..limits.clone() })
            })
            .map_err(|reason| CommandError::Bounds { model: selected.model.name, reason })?;
        Ok(Self { search, explored, smaller, mutated })
    }

    /// The searches of the shipped code.
    fn searches(&self) -> impl Iterator<Item = &Explored<'a>> {
        std::iter::once(&self.explored).chain(&self.smaller)
    }

    fn verdict(&self) -> Verdict {
        self.searches().map(Explored::verdict).fold(self.mutant_verdict(), Verdict::max)
    }

    fn mutant_verdict(&self) -> Verdict {
        mutants::verdict(&self.search.mutant, &self.mutated)
    }

    fn print(&self) -> std::io::Result<()> {
        let verdict = match self.verdict() {
            Verdict::Good => "holds",
            Verdict::Incomplete => "INCOMPLETE",
            Verdict::Bad => "FAILED",
        };
        let out = stdout();
        writeln!(
            out,
            "{}: {verdict} for {}",
            self.search.highlight.title,
            summary::size_in_words(&self.explored)
        )?;

        let agreement = self.agreement();
        if let Some(agreement) = &agreement {
            writeln!(out, "  {agreement}")?;
        }
        // The further guarantees have one line, unless their mutant needs a remark.
        if agreement.is_some() || self.mutant_verdict() == Verdict::Bad {
            writeln!(out, "  {}", self.mutation())?;
        }
        Ok(())
    }

    fn agreement(&self) -> Option<String> {
        let compared = self.smaller.as_ref().unwrap_or(&self.explored);
        let (_, stateright) = compared.runs.get(1)?;
        let states = grouped(stateright.progress.unique_states);
        Some(match compared.agreement.as_ref()?.agrees {
            Some(true) if stateright.is_ok() && self.smaller.is_some() => {
                format!("Stateright agrees for {}: {states} states.", summary::size_in_words(compared))
            }
            Some(true) if stateright.is_ok() => {
                format!("Stateright agrees: its own search finds the same {states} states and verdicts.")
            }
            Some(true) => "FAILED: stateright's own search fails too.".into(),
            Some(false) => "FAILED: stateright's own search disagrees with ours.".into(),
            None => "INCOMPLETE: the comparison with stateright has ended early.".into(),
        })
    }

    fn mutation(&self) -> String {
        let Search { highlight, mutant, .. } = self.search;
        match mutants::expected_trace(&self.mutated, mutant) {
            Some(trace) => format!("{} steps break it if {}.", trace.lines.len(), highlight.fault),
            None if self.mutant_verdict() == Verdict::Incomplete => {
                format!("INCOMPLETE: the search of the mutant {} has ended early.", mutant.name)
            }
            None => {
                format!("FAILED: the mutant {} must violate {}, but does not.", mutant.name, mutant.expected)
            }
        }
    }
}
