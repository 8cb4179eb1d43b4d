//! `walk`: takes long random walks through clusters that are too large to explore.

mod print;
mod seeds;

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use clap::Args;

use crate::space::Space;
use crate::space::caveat::Caveat;
use crate::tools::cli::counterexample::{OutputArgs, with_origin};
use crate::tools::cli::error::CommandError;
use crate::tools::cli::notes::NoteArgs;
use crate::tools::cli::output::{grouped, ignore_closed_pipe, stdout};
use crate::tools::cli::parallel::in_order;
use crate::tools::cli::session::{LimitArgs, Session};
use crate::tools::cli::verdict::Conclusion;
use crate::tools::cli::{Program, hints, selection};
use crate::tools::model::{Model, Mutant};
use crate::walk::{Kind, Sightings, Walk};
use print::Summary;
use seeds::{Seeds, Shard};

pub(crate) const HELP: &str = "\
A walk takes one random step after another and checks every invariant after each. Its seed draws the bounds, if
the model has any, and divides the walk into phases. Each phase leaves out some of the faults that the cluster
allows, and makes others frequent: nodes crash, timers expire late, and the network loses, repeats and delays
messages or is cut in two. A walk ends early if nothing can change any more.

Then the faults end, and a fair run must reach the liveness goals, if the cluster has any. A run that can go on
for ever without a goal is a violation. If the run has no verdict, 73 schedules with random delays and timeouts
start from the same state. If none of them reaches the goal, that counts as a violation too, but it is no proof.

The same seed and options always give the same walk. Long walks get slower, so rather take more seeds.

Columns:
  faults   crashes, lost and repeated messages, cuts of the network, and timers that expired late";

#[derive(Args)]
pub(crate) struct WalkArgs {
    /// Models to walk [default: all]
    models: Vec<String>,
    /// Seeds: a range such as 0..100, which ends with 99, or a single one
    #[arg(long, value_name = "A..B", default_value = "0..100", value_parser = Seeds::parse)]
    seeds: Seeds,
    /// Take only one part of the seeds: 2/5 takes every fifth, beginning with the second
    #[arg(long, value_name = "I/N", default_value = "1/1", hide_default_value = true, value_parser = Shard::parse)]
    shard: Shard,
    /// Most steps of a walk. Ticks of time in a row count as one
    #[arg(long, value_name = "N", default_value_t = 1000)]
    steps: usize,
    /// Fix these bounds. Each seed draws the others
    ///
    /// If no model is named, models without such a bound are skipped.
    #[arg(long, value_name = "KEY=N,...", default_value = "", hide_default_value = true, value_parser = parse_bounds, verbatim_doc_comment)]
    bounds: String,
    /// Walk this mutant instead of the protocol itself
    #[arg(long, value_name = "NAME")]
    mutant: Option<String>,
    /// Also print the steps of each model's first walk that passes
    ///
    /// With --trace-out, that walk is saved too. --seeds selects another one, and --steps a shorter one.
    /// With --json, the walk is saved but not printed.
    #[arg(long, verbatim_doc_comment)]
    show: bool,
    #[command(flatten)]
    limits: LimitArgs,
    #[command(flatten)]
    notes: NoteArgs,
    #[command(flatten)]
    pub(super) output: OutputArgs,
}

fn parse_bounds(text: &str) -> Result<String, &'static str> {
    let is_valid = text.is_empty() || text.contains('=');
    is_valid.then(|| text.to_owned()).ok_or("expected bounds as KEY=N,...")
}

/// What to walk through: a model, or a mutant of it.
struct Course<'a> {
    model: &'a Model,
    mutant: Option<&'a Mutant>,
    sightings: Sightings,
}

/// What happened on a walk.
struct Walked {
    /// The index of the course.
    course: usize,
    seed: u64,
    bounds: String,
    steps: usize,
    faults: usize,
    crashes: usize,
    /// How often each transition was taken.
    transitions: Vec<(&'static str, usize)>,
    /// The invariant or the goal that is violated.
    violated: Option<&'static str>,
    caveats: Vec<Caveat>,
}

pub(crate) fn run(program: &Program, args: &WalkArgs) -> Result<Conclusion, CommandError> {
    let models = program.models(&args.models)?;
    let courses = courses(program, &models, args)?;
    args.output.prepare()?;
    let (session, stop, steps) = (Session::start(&args.limits), AtomicBool::new(false), AtomicUsize::new(0));
    if !args.output.json && args.mutant.is_none() {
        session.hint(hints::for_command(program, "walk", &args.models));
    }
    let seeds = args.seeds.count(args.shard);
    let walk = |job: u64| {
        let course = (job / seeds) as usize;
        let is_stopped = || stop.load(Ordering::Relaxed);
        let walked = courses[course].walk(args.seeds.get(args.shard, job % seeds), args, is_stopped);
        steps.fetch_add(walked.iter().flatten().map(|walked| walked.steps).sum(), Ordering::Relaxed);
        walked.map(|walked| Some(Walked { course, ..walked? }))
    };
    let (mut summary, bar) = (Summary::new(&courses, seeds), session.progress_bar());
    let receive = |walked: Result<Option<Walked>, CommandError>| match walked? {
        Some(walked) => bar.suspend(|| {
            let is_news = summary.add(&walked);
            courses[walked.course].publish(&walked, is_news, args)
        }),
        None => Ok(()),
    };
    let look = || {
        bar.set_message(format!("{} steps", grouped(steps.load(Ordering::Relaxed))));
        bar.tick();
        session.show_due_hints();
        !session.is_over()
    };
    in_order(seeds.saturating_mul(courses.len() as u64), session.threads(), &stop, walk, receive, look)?;
    bar.finish_and_clear();
    if !args.output.json {
        ignore_closed_pipe(summary.print(&args.notes))?;
    }
    Ok(summary.conclusion())
}

/// Refuses the models and bounds that [`run`] would refuse at its first seed, without a walk.
pub(super) fn validate(program: &Program, args: &WalkArgs) -> Result<(), CommandError> {
    let models = program.models(&args.models)?;
    for course in courses(program, &models, args)? {
        course.draw(args.seeds.first(), args)?;
    }
    Ok(())
}

/// The models or mutants that have the fixed bounds.
fn courses<'a>(
    program: &Program,
    models: &'a [Model],
    args: &WalkArgs,
) -> Result<Vec<Course<'a>>, CommandError> {
    let selected = selection::select(models, !args.models.is_empty(), &args.bounds)?;
    let is_selected = |model: &Model| selected.iter().any(|it| std::ptr::eq(it.model, model));
    let course = |model, mutant| Course { model, mutant, sightings: Sightings::default() };
    let courses: Vec<_> = match &args.mutant {
        Some(name) => {
            let mutants = program.mutants(models, Some(name), |model| &model.mutants);
            let of_goals =
                |error| program.mutants(models, Some(name), |it| &it.liveness_mutants).or(Err(error));
            let mutants = mutants.or_else(of_goals)?.into_iter();
            mutants.map(|(model, mutant)| course(model, Some(mutant))).collect()
        }
        None => models.iter().map(|model| course(model, None)).collect(),
    };
    Ok(courses.into_iter().filter(|course| is_selected(course.model)).collect())
}

impl Course<'_> {
    /// Takes the walk with this seed. Returns `None` if it was stopped before it had an end.
    fn walk(
        &self,
        seed: u64,
        args: &WalkArgs,
        is_stopped: impl Fn() -> bool,
    ) -> Result<Option<Walked>, CommandError> {
        let (bounds, space) = self.draw(seed, args)?;
        let mut walk = self.sightings.walk(&space);
        let violated = walk.wander(seed, args.steps, &is_stopped).err().map(|violation| violation.property);
        if violated.is_none() && is_stopped() {
            return Ok(None);
        }
        self.sightings.add(&walk);
        let taken = |which: fn(Kind) -> bool| {
            Kind::ALL.into_iter().filter(|kind| which(*kind)).map(|kind| walk.taken(kind)).sum()
        };
        Ok(Some(Walked {
            course: 0,
            seed,
            bounds,
            steps: walk.steps(),
            faults: taken(Kind::is_fault),
            crashes: taken(Kind::is_crash),
            transitions: walk.transitions().collect(),
            violated,
            caveats: walk.caveats(),
        }))
    }

    fn draw(&self, seed: u64, args: &WalkArgs) -> Result<(String, Space), CommandError> {
        let drawn = self.model.drawn(seed, self.mutant, &args.bounds);
        let drawn = drawn.map(|(bounds, space)| (bounds, space.by_pasts().unwrap_or(space)));
        drawn.map_err(|reason| CommandError::Bounds { model: self.model.name, reason })
    }

    /// Prints or saves what the user wants to know of this walk right away. `is_news` means that no earlier walk had its outcome.
    fn publish(&self, walked: &Walked, is_news: bool, args: &WalkArgs) -> Result<(), CommandError> {
        if args.output.json {
            writeln!(stdout(), "{}", self.to_json(walked))?;
        }

        let is_shown = is_news && (walked.violated.is_some() || args.show);
        let tells = is_shown && !args.output.json;
        let saves = (is_shown || walked.violated.is_some()) && args.output.saves();
        if !tells && !saves {
            return Ok(());
        }

        // Only now, take the same walk again and look for the steps that matter.
        let (bounds, space) = self.draw(walked.seed, args)?;
        let title = selection::titled(&format!("{}, seed {}", self.name(), walked.seed), self.model, &bounds);
        let mut walk = Walk::new(&space);
        let (trace, is_endless) = match walk.wander(walked.seed, args.steps, || false) {
            Ok(()) => (space.trace(walk.actions(), ""), false),
            Err(violation) => {
                let is_endless = space.is_goal(violation.property) || violation.is_in_fair_run(&space);
                (violation.trace(&space), is_endless)
            }
        };

        let trace = with_origin(&trace, self.model, &bounds, self.mutant);
        let mutant = self.mutant.map(|mutant| mutant.name);
        let name = format!("{}-{}", self.name(), walked.seed);
        let header = match is_endless {
            true => self.model.endless_header(&bounds, mutant),
            false => self.model.header(&bounds, mutant),
        };
        args.output.save(&name, &trace, &header)?;
        if tells {
            args.output.tell(&title, &name, &trace)?;
        }
        Ok(())
    }

    /// The name of the model and of the mutant.
    fn name(&self) -> String {
        let mutant = self.mutant.map_or_else(String::new, |mutant| format!("-{}", mutant.name));
        format!("{}{mutant}", self.model.name)
    }
}
