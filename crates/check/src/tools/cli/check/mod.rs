//! `check`: explores every state of the models and checks every property.

mod agreement;
mod conclusion;
mod list;
#[cfg(feature = "stateright")]
pub(super) mod overview;
mod print;
mod summary;

use std::path::{Path, PathBuf};

use bytesize::ByteSize;
use clap::{Args, ValueEnum};

use crate::base::limits::Limits;
use crate::faults::network::Network;
use crate::search::Spill;
use crate::space::Space;
use crate::tools::cli::counterexample::OutputArgs;
use crate::tools::cli::error::CommandError;
use crate::tools::cli::notes::NoteArgs;
use crate::tools::cli::output::{file_name, ignore_closed_pipe};
use crate::tools::cli::selection::Selected;
use crate::tools::cli::session::{LimitArgs, Session};
use crate::tools::cli::symmetry::SymmetryArgs;
use crate::tools::cli::verdict::{Conclusion, Verdict};
use crate::tools::cli::{Program, hints, selection};
use crate::tools::model::Model;
use crate::verify::findings::Findings;
use crate::verify::report::{Report, Status};
use crate::verify::verify_up_to;
use agreement::{Agreement, compare};

/// The part of the help that is only shown if a model has bounds.
pub(crate) const BOUNDS_HELP: &str = "\
Models and bounds:
  A model is a protocol together with what can happen to it, such as crashes and lost messages. Bounds
  limit it, for example the number of nodes. A profile is a set of bounds with a name. The quick
  profiles take seconds each, the full ones minutes. --list shows those of a model.
  If you check a single profile, the report also says what it has explored and what it has left out.";

pub(crate) const HELP: &str = "\
The last line begins with PASSED (exit code 0), FAILED (1) or INCOMPLETE (3).

Verdicts in the table:
  COMPLETE     every state was explored and every invariant holds; the last line says if goals were checked
               (PROBABLY COMPLETE if the chance that two states shared a fingerprint is over 0.1 %)
  VIOLATED     a property is violated; the output shows a run that leads there
  UNWITNESSED  something that should be possible never happened, so the check proves too little
  NOT COVERED  some transition of the protocol never happened
  INCOMPLETE   a limit or Ctrl-C ended the search early";

/// Models estimate the states of the full search. The reduced search of a large election has about that number to this
/// power. Other models gain less, so some bounds that don't fit are not refused, and end at the memory limit instead.
const REDUCED_EXPONENT: f64 = 0.65;

/// Measured like [`Engine::bytes_per_state`], with `replace-one-of-three-two-terms`. Smaller searches need more.
const REDUCED_BYTES_PER_STATE: f64 = 270.0;

/// The default of `--compare-up-to`. A profile is quick with the reduced search, but the engines are compared without it,
/// which can take far more states.
const MAX_COMPARED_STATES: usize = 1_000_000;

#[derive(Args, Default)]
pub(crate) struct CheckArgs {
    /// Models to check [default: all]
    models: Vec<String>,
    /// `quick`, `full`, the name of a profile, or bounds as KEY=N,...
    ///
    /// If no model is named, models without such a profile or bound are skipped.
    #[arg(long, default_value = "quick", verbatim_doc_comment)]
    bounds: String,
    /// Which search explores the states
    ///
    /// `both` runs one search after the other and compares them. If both are complete, their
    /// states, transitions and verdicts must be the same. If a limit ended one of them, only the
    /// properties that both have decided are compared. A difference exits with 1.
    ///
    /// With --json, each search prints a line of its own, with `agrees` and `differences`. `agrees`
    /// is null if a limit ended one search and no difference was found.
    #[cfg_attr(
        feature = "stateright",
        arg(long, value_name = "ENGINE", value_enum, default_value_t, verbatim_doc_comment)
    )]
    #[cfg_attr(not(feature = "stateright"), arg(skip))]
    engine: EngineArg,
    /// With --engine both, compare only profiles with at most this many states
    ///
    /// A larger profile gets the usual search alone, and the report names it. With --json, its line
    /// has `not_compared`. The default is 1000000 for several quick profiles. There is no default
    /// limit for a single profile, for other bounds, or with --full-search.
    #[cfg_attr(feature = "stateright", arg(long, value_name = "STATES", verbatim_doc_comment))]
    #[cfg_attr(not(feature = "stateright"), arg(skip))]
    compare_up_to: Option<usize>,
    /// Visit every state, also those that another state subsumes
    ///
    /// By default, the search skips a state if another has the same nodes and more messages. That
    /// gives the same verdicts much sooner. The full search counts the same states as other model
    /// checkers. --spill always uses it, and so does stateright.
    #[arg(long, verbatim_doc_comment)]
    full_search: bool,
    /// Start even if the states will probably not fit into memory
    ///
    /// At the memory limit, the check stops, shows what it has found so far, and exits with 3.
    #[arg(long, verbatim_doc_comment)]
    force: bool,
    /// Keep the states in this folder, and resume if it has a checkpoint
    ///
    /// For searches that outgrow memory, or that take so long that a crash would hurt. After Ctrl-C,
    /// a limit, a crash or a full disk, run the same command again. You may change the limits and
    /// threads, but not the build of the program. Plan for 35 bytes of disk per state, and delete the
    /// folder when you have the result. Avoid /tmp if your system keeps it in memory.
    #[arg(long, value_name = "DIR", verbatim_doc_comment)]
    spill: Option<PathBuf>,
    #[command(flatten)]
    symmetry: SymmetryArgs,
    #[command(flatten)]
    limits: LimitArgs,
    #[command(flatten)]
    pub(super) output: OutputArgs,
    #[command(flatten)]
    notes: NoteArgs,
    /// List the models, or the bounds, profiles and mutants of those that you name
    #[arg(long)]
    pub(crate) list: bool,
}

impl CheckArgs {
    /// The arguments for the program without a command.
    pub(crate) fn quick() -> Self {
        Self { bounds: "quick".into(), ..Self::default() }
    }

    fn compares(&self) -> bool {
        self.engine.engines().len() > 1
    }

    /// The engines are not compared on a profile whose full search has more states than this.
    fn max_compared_states(&self, profiles: usize) -> Option<usize> {
        let has_default = self.compares() && self.bounds == "quick" && profiles > 1 && !self.full_search;
        self.compare_up_to.or(has_default.then_some(MAX_COMPARED_STATES))
    }

    /// Whether to use the reduced search where it is sound.
    fn reduces(&self) -> bool {
        !self.full_search && self.spill.is_none() && matches!(self.engine, EngineArg::Althing)
    }
}

#[derive(Clone, Copy, Default, ValueEnum)]
enum EngineArg {
    /// Althing's own search
    #[default]
    Althing,
    /// The search of the crate stateright, for reference
    #[cfg(feature = "stateright")]
    Stateright,
    /// Both searches; their results must agree
    #[cfg(feature = "stateright")]
    Both,
}

impl EngineArg {
    /// The engines to run, in this order.
    fn engines(self) -> &'static [Engine] {
        match self {
            Self::Althing => &[Engine::Althing],
            #[cfg(feature = "stateright")]
            Self::Stateright => &[Engine::Stateright],
            #[cfg(feature = "stateright")]
            Self::Both => &[Engine::Althing, Engine::Stateright],
        }
    }
}

#[derive(Clone, Copy)]
enum Engine {
    Althing,
    #[cfg(feature = "stateright")]
    Stateright,
}

impl Engine {
    fn name(self) -> &'static str {
        match self {
            Self::Althing => "althing",
            #[cfg(feature = "stateright")]
            Self::Stateright => "stateright",
        }
    }

    fn check(self, space: &Space, limits: &Limits, reduces: bool) -> Findings {
        match self {
            Self::Althing if reduces => space.verify(limits),
            Self::Althing => space.verify_in_full(limits),
            #[cfg(feature = "stateright")]
            Self::Stateright => space.verify_by_stateright(limits),
        }
    }

    /// Bytes of memory per state of a large exploration. This includes the tables, the queue, and the stored
    /// machines and messages.
    ///
    /// Each value is rounded up from measurements: the peak memory of the process (`ru_maxrss`) with two threads,
    /// divided by the number of states.
    ///
    /// | profile | states | althing | stateright |
    /// |---|---|---|---|
    /// | `three-terms-check-quorum` | 0.6 M | 68 | 128 |
    /// | `faults-both` | 0.8 M | 67 | 118 |
    /// | `five-servers-crash` | 0.9 M | 70 | 117 |
    /// | `counted-faults-two-terms` | 6.7 M | 56 | 122 |
    /// | `four-terms` | 19.3 M | 46 | |
    fn bytes_per_state(self) -> f64 {
        match self {
            Self::Althing => 80.0,
            #[cfg(feature = "stateright")]
            Self::Stateright => 150.0,
        }
    }
}

/// The results for one profile, from one engine or from two that are compared.
struct Explored<'a> {
    selected: &'a Selected<'a>,
    runs: Vec<(Engine, Findings)>,
    agreement: Option<Agreement>,
    /// The limit on states that has kept the profile out of the comparison.
    exceeds: Option<usize>,
}

pub(super) fn list(program: &Program, args: &CheckArgs) -> Result<(), CommandError> {
    let models = program.models(&args.models)?;
    if args.models.is_empty() && models.len() > 1 && !args.output.json {
        return list::print_names(&program.name, &models);
    }
    list::print(&models, args.output.json)
}

pub(super) fn run(program: &Program, args: &CheckArgs) -> Result<Conclusion, CommandError> {
    let models = program.models(&args.models)?;
    let selected = select(&models, args)?;
    if selected.is_empty() {
        let has = |model: &Model| selection::profiles(model, &args.bounds).is_ok_and(|it| !it.is_empty());
        let what = format!("{} profiles", args.bounds);
        return program.nothing_to_check(&what, has, "add some with Model::profiles", args.output.json);
    }
    args.output.prepare()?;

    let session = Session::start(&args.limits);
    if !args.output.json {
        match &selected[..] {
            [only] => {
                session.hint(hints::symmetry(only));
                session.hint(hints::release());
            }
            _ => session.hint(hints::for_command(program, "check", &args.models)),
        }
    }
    let all = explore_all(&selected, args, &session)?;

    let planned = selected.len();
    if !args.output.json {
        ignore_closed_pipe(print_results(program, &models, &all, planned, args))?;
    }
    Ok(conclusion::of(&all, planned, session.elapsed()))
}

fn print_results(
    program: &Program,
    models: &[Model],
    all: &[Explored],
    planned: usize,
    args: &CheckArgs,
) -> Result<(), CommandError> {
    print::report(all, planned, args)?;
    if args.bounds == "quick" {
        summary::print(&program.name, models, all)?;
    }
    Ok(conclusion::print_how_to_go_on(&program.name, all, args)?)
}

/// Refuses what [`run`] would refuse, without a search.
pub(super) fn validate(program: &Program, args: &CheckArgs) -> Result<(), CommandError> {
    for Selected { model, bounds, .. } in select(&program.models(&args.models)?, args)? {
        model.space(&bounds).map_err(|reason| CommandError::Bounds { model: model.name, reason })?;
    }
    Ok(())
}

/// Selects the profiles to explore. Refuses options that contradict each other, and searches that are too large.
fn select<'a>(models: &'a [Model], args: &CheckArgs) -> Result<Vec<Selected<'a>>, CommandError> {
    let selected = selection::select(models, !args.models.is_empty(), &args.bounds)?;
    if selected.is_empty() {
        return Ok(selected);
    }
    if args.spill.is_some() && !matches!(args.engine, EngineArg::Althing) {
        return Err(CommandError::SpillEngine);
    }
    if args.compare_up_to.is_some() && !args.compares() {
        return Err(CommandError::Usage("--compare-up-to needs --engine both".into()));
    }
    if !args.force && args.spill.is_none() {
        // A profile that is too large to compare only has to fit with the reduced search.
        let reduces =
            args.reduces() || !args.full_search && args.max_compared_states(selected.len()).is_some();
        selected.iter().try_for_each(|selected| refuse_too_large(selected, args, reduces))?;
    }
    Ok(selected)
}

/// Explores the profiles, and publishes each result. After Ctrl-C, some are missing.
fn explore_all<'a>(
    selected: &'a [Selected<'a>],
    args: &CheckArgs,
    session: &Session<'a>,
) -> Result<Vec<Explored<'a>>, CommandError> {
    let is_quick = args.bounds == "quick" && args.spill.is_none();
    let at_once = if is_quick { at_once(selected.len(), session.threads(), args.limits.memory()) } else { 1 };
    let max_states = args.max_compared_states(selected.len());
    let explore = |selected| Explored::new(selected, args, session, session.threads() / at_once, max_states);
    let mut all = Vec::new();
    // JSON lines show the progress themselves.
    let counts = selected.len() > 1 && !args.output.json;
    session.side_by_side(selected, at_once, counts, explore, |explored| {
        explored.publish(&args.output)?;
        all.push(explored);
        Ok(())
    })?;
    Ok(all)
}

/// How many quick profiles to explore at once. Threads that share a small search get in each other's way, so one search for
/// each is best. But that takes more memory, and with few profiles, most threads would soon wait for the longest one.
fn at_once(profiles: usize, threads: usize, memory: Option<u64>) -> usize {
    const BYTES_EACH: u64 = 1 << 30;
    let fit = memory.map_or(threads, |bytes| (bytes / BYTES_EACH) as usize);
    let most = threads.min(profiles / 4).min(fit).max(1);
    threads / threads.div_ceil(most)
}

/// Refuses bounds whose states would probably not fit into memory, before the user waits for hours.
fn refuse_too_large(selected: &Selected, args: &CheckArgs, reduces: bool) -> Result<(), CommandError> {
    let Some(limit) = args.limits.memory() else { return Ok(()) };
    let Selected { model, bounds, .. } = selected;
    let is_monotone = || model.space(bounds).is_ok_and(|space| space.scope().network == Network::Monotone);
    let (exponent, bytes) = match reduces && is_monotone() {
        true => (REDUCED_EXPONENT, REDUCED_BYTES_PER_STATE),
        false => {
            (1.0, args.engine.engines().iter().map(|engine| engine.bytes_per_state()).fold(0.0, f64::max))
        }
    };
    let states = model.estimate(bounds).powf(exponent);
    let needed = states * bytes;
    if needed <= limit as f64 {
        return Ok(());
    }
    Err(CommandError::TooLarge {
        model: model.name,
        bounds: selection::brief(model, bounds),
        states,
        needed: if needed < 1e18 { ByteSize(needed as u64).to_string() } else { "over 1 EB".into() },
        limit: ByteSize(limit),
        advice: model.advice(bounds, (limit as f64 / bytes).powf(exponent.recip())),
    })
}

/// Each search gets a folder of its own, named after its model and bounds.
fn spill(folder: &Path, selected: &Selected) -> Spill {
    let Selected { model, bounds, .. } = selected;
    let folder = folder.join(file_name(model.name)).join(selection::brief(model, bounds));
    Spill { folder, name: format!("{} {bounds}", model.name), buffer: None }
}

impl<'a> Explored<'a> {
    fn new(
        selected: &'a Selected<'a>,
        args: &CheckArgs,
        session: &Session,
        threads: usize,
        max_states: Option<usize>,
    ) -> Result<Self, CommandError> {
        let Selected { model, profile, bounds } = selected;
        let name = if profile == "custom" || model.keys.is_empty() { model.name } else { profile };
        let new_space = || match model.space(bounds) {
            Ok(space) => Ok(args.symmetry.apply(space)),
            Err(reason) => Err(CommandError::Bounds { model: model.name, reason }),
        };
        let shared = |limits: &Limits| Limits { threads, ..limits.clone() };
        let mut runs = Vec::new();
        for &engine in args.engine.engines() {
            let space = new_space()?;
            let is_default = matches!(args.engine, EngineArg::Althing);
            let title = if is_default { name.to_owned() } else { format!("{name} ({})", engine.name()) };
            let report = session.explore(&title, move |limits| match (&args.spill, engine, max_states) {
                (Some(folder), ..) => space.verify_on_disk(limits, &spill(folder, selected)).map(Some),
                (None, Engine::Althing, Some(max)) => Ok(verify_up_to(&space, max, &shared(limits))),
                (None, ..) => Ok(Some(engine.check(&space, &shared(limits), args.reduces()))),
            });
            let Some(report) = report? else {
                let space = new_space()?;
                let report =
                    session.explore(name, |limits| engine.check(&space, &shared(limits), !args.full_search));
                return Ok(Self {
                    selected,
                    runs: vec![(engine, report)],
                    agreement: None,
                    exceeds: max_states,
                });
            };
            runs.push((engine, report));
        }
        let agreement = match &runs[..] {
            [(_, althing), (_, stateright)] => Some(compare(althing, stateright)),
            _ => None,
        };
        Ok(Self { selected, runs, agreement, exceeds: None })
    }

    fn verdict(&self) -> Verdict {
        let differ = self.agreement.as_ref().is_some_and(|agreement| agreement.agrees == Some(false));
        let worst = self.runs.iter().map(|(_, report)| verdict(report)).max();
        if differ { Verdict::Bad } else { worst.unwrap_or(Verdict::Good) }
    }
}

fn verdict(report: &Report) -> Verdict {
    let found = |status| report.properties.iter().any(|property| property.status == status);
    if found(Status::Violated) || found(Status::Unwitnessed) {
        Verdict::Bad
    } else if report.cut.is_some() {
        Verdict::Incomplete
    } else if report.is_ok() {
        Verdict::Good
    } else {
        Verdict::Bad
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[cfg(feature = "stateright")]
    fn by_default_only_a_comparison_of_several_quick_profiles_is_limited() {
        let both = || CheckArgs { engine: EngineArg::Both, ..CheckArgs::quick() };
        assert_eq!(both().max_compared_states(2), Some(MAX_COMPARED_STATES));
        assert_eq!(both().max_compared_states(1), None);
        assert_eq!(CheckArgs { full_search: true, ..both() }.max_compared_states(2), None);
        assert_eq!(CheckArgs { bounds: "full".into(), ..both() }.max_compared_states(2), None);
        assert_eq!(CheckArgs::quick().max_compared_states(2), None);
    }

    #[test]
    fn profiles_share_the_threads_and_the_memory() {
        assert_eq!(at_once(141, 8, None), 8);
        assert_eq!(at_once(141, 8, Some(5 << 30)), 4, "with five, three threads would be idle");
        assert_eq!(at_once(141, 8, Some(300 << 20)), 1);
        assert_eq!(at_once(3, 8, None), 1);
    }
}
