//! `liveness`: checks that protocols reach their goals once faults stop, and that no mutant does.

use clap::Args;
use comfy_table::Cell;
use serde_json::{Value, json};

use crate::base::limits::Limits;
use crate::tools::cli::counterexample::{OutputArgs, with_origin};
use crate::tools::cli::error::CommandError;
use crate::tools::cli::notes::{NoteArgs, Noted, acknowledged};
use crate::tools::cli::output::{grouped, ignore_closed_pipe, stdout};
use crate::tools::cli::session::{LimitArgs, Session};
use crate::tools::cli::symmetry::SymmetryArgs;
use crate::tools::cli::table::{right, table};
use crate::tools::cli::verdict::{Conclusion, Verdict};
use crate::tools::cli::{Program, counterexample, hints, mutants, selection};
use crate::tools::model::{Model, Mutant};
use crate::trace::Header;
use crate::verify::findings::Findings;
use crate::verify::liveness::{GoalReport, LivenessReport};
use crate::verify::report::Status;

pub(crate) const HELP: &str = "\
A goal is something that must happen in the end, such as the election of a leader. The check explores every
state that faults can lead to, and then lets the faults stop: from there, every fair run must reach the goal.
Each mutant has a broken rule and must miss a goal.

Columns:
  starts   combinations of node states in which the faults stop
  states   states after the faults have stopped
  steps    steps between these states";

#[derive(Args)]
pub(crate) struct LivenessArgs {
    /// Models to check [default: all that have goals]
    models: Vec<String>,
    /// Check only this mutant, and show a run that never reaches its goal
    #[arg(long, value_name = "NAME")]
    mutant: Option<String>,
    #[command(flatten)]
    symmetry: SymmetryArgs,
    #[command(flatten)]
    limits: LimitArgs,
    #[command(flatten)]
    pub(super) output: OutputArgs,
    #[command(flatten)]
    notes: NoteArgs,
}

/// A profile of the protocol, or a mutant.
struct Case<'a> {
    model: &'a Model,
    name: &'static str,
    bounds: &'a str,
    mutant: Option<&'a Mutant>,
}

pub(crate) fn run(program: &Program, args: &LivenessArgs) -> Result<Conclusion, CommandError> {
    let models = program.models(&args.models)?;
    let cases = cases(program, &models, args.mutant.as_deref())?;
    if cases.is_empty() {
        let how =
            "declare them with Cluster::live, and for a model with bounds add profiles with Model::live";
        let has = |model: &Model| !model.liveness.is_empty();
        return program.nothing_to_check("liveness goals", has, how, args.output.json);
    }
    args.output.prepare()?;
    let session = Session::start(&args.limits);
    if !args.output.json && args.mutant.is_none() {
        session.hint(hints::for_command(program, "liveness", &args.models));
    }

    let mut reports = Vec::new();
    for case in &cases {
        reports.push(case.check(&session, args)?);
        if session.is_interrupted() {
            break;
        }
    }

    if !args.output.json {
        ignore_closed_pipe(print(&cases, &reports, args))?;
    }
    Ok(conclusion(&cases, &reports))
}

/// Prints the table, the runs that miss their goals, and the notes.
fn print(
    cases: &[Case],
    reports: &[Findings<LivenessReport>],
    args: &LivenessArgs,
) -> Result<(), CommandError> {
    let header = ["model", "profile or mutant", "starts", "states", "steps", "seconds", "goals", "verdict"];
    let mut table = table(header);
    for (case, report) in cases.iter().zip(reports) {
        table.add_row(case.row(report, case.verdict(report)));
    }
    writeln!(stdout(), "{table}")?;

    let mut noted = Vec::new();
    for (case, report) in cases.iter().zip(reports) {
        let notes = Noted::new(case.model, case.name, report);
        if case.verdict(report) != Verdict::Bad && cases.len() > 1 {
            if case.mutant.is_none() {
                noted.push(notes);
            }
            continue;
        }

        let title = selection::titled(&case.title(), case.model, case.bounds);
        for goal in &report.goals {
            let Some(trace) = &goal.trace else { continue };
            let trace = with_origin(trace, case.model, case.bounds, case.mutant);
            args.output.tell(&title, &case.file(goal), &trace)?;
        }
        args.notes.tell_scope(&title, report.scope(), notes)?;
    }
    Ok(args.notes.tell_notes(&noted)?)
}

/// After Ctrl-C, the last cases have no report.
fn conclusion(cases: &[Case], reports: &[Findings<LivenessReport>]) -> Conclusion {
    let mut passed = 0;
    let mut failures = Vec::new();
    for (case, report) in cases.iter().zip(reports) {
        match case.verdict(report) {
            Verdict::Good => passed += 1,
            Verdict::Incomplete => {}
            Verdict::Bad => failures.extend(case.failures(report)),
        }
    }

    let mutants = cases.iter().filter(|case| case.mutant.is_some()).count();
    let mut counts = Vec::new();
    for (count, words) in
        [(cases.len() - mutants, "profiles reach their goals"), (mutants, "mutants miss the expected goal")]
    {
        if count > 0 {
            counts.push(format!("{count} of {count} {words}"));
        }
    }

    if !failures.is_empty() {
        Conclusion::failed(&failures)
    } else if passed < cases.len() {
        Conclusion::incomplete(format!(
            "nothing has failed so far; {passed} of {} checks finished",
            cases.len()
        ))
    } else {
        Conclusion::passed(counts.join(", and "))
    }
}

/// For each model, its profiles and then its mutants. If a mutant is named, only that one.
fn cases<'a>(
    program: &Program,
    models: &'a [Model],
    name: Option<&str>,
) -> Result<Vec<Case<'a>>, CommandError> {
    let mutants = program.mutants(models, name, |model| &model.liveness_mutants)?;
    let mutants = |model: &'a Model| {
        let of_model = mutants.iter().filter(move |(of, _)| std::ptr::eq(*of, model));
        of_model.map(move |(_, mutant)| Case {
            model,
            name: mutant.name,
            bounds: &mutant.bounds,
            mutant: Some(mutant),
        })
    };
    let published = |model: &'a Model| {
        let profiles = model.liveness.iter().filter(|_| name.is_none());
        profiles.map(move |(name, bounds)| Case { model, name, bounds, mutant: None })
    };
    Ok(models.iter().flat_map(|model| published(model).chain(mutants(model))).collect())
}

impl Case<'_> {
    /// Checks the goals, prints the JSON line, and saves the runs that miss a goal.
    fn check(
        &self,
        session: &Session,
        args: &LivenessArgs,
    ) -> Result<Findings<LivenessReport>, CommandError> {
        let Self { model, name, bounds, mutant } = self;
        let space = mutant.map_or_else(|| model.space(bounds), Mutant::space);
        let space = space.map_err(|reason| CommandError::Bounds { model: model.name, reason })?;
        let space = args.symmetry.apply(space);
        let until = mutant.map(|mutant| mutant.expected);
        let report =
            session.explore(name, |limits| space.verify_liveness(&Limits { until, ..limits.clone() }));

        if args.output.json {
            writeln!(stdout(), "{}", self.to_json(&report, self.verdict(&report)))?;
        }
        for goal in &report.goals {
            let Some(trace) = &goal.trace else { continue };
            let trace = with_origin(trace, model, bounds, *mutant);
            args.output.save(&self.file(goal), &trace, &self.header())?;
        }
        Ok(report)
    }

    /// A goal that was missed counts as missed even if a limit ended the check later.
    fn verdict(&self, report: &LivenessReport) -> Verdict {
        let mut missed = report.goals.iter().filter(|goal| goal.status == Status::Violated);
        match self.mutant {
            None if report.is_ok() => Verdict::Good,
            None if missed.next().is_some() => Verdict::Bad,
            Some(mutant) if missed.any(|goal| goal.name == mutant.expected) => Verdict::Good,
            None | Some(_) if report.cut.is_some() => Verdict::Incomplete,
            None | Some(_) => Verdict::Bad,
        }
    }

    /// Why the verdict is bad. There is at least one reason.
    fn failures(&self, report: &LivenessReport) -> Vec<String> {
        if let Some(mutant) = self.mutant {
            return vec![mutants::survival(mutant)];
        }

        let title = self.title();
        let missed = report.goals.iter().filter(|goal| goal.status == Status::Violated);
        let mut failures: Vec<_> =
            missed.map(|goal| format!("{} is violated in {title}", goal.name)).collect();
        if failures.is_empty() {
            let goals: Vec<_> = report.goals.iter().map(describe).collect();
            failures.push(format!("the check of {title} is vacuous: {}", goals.join(", ")));
        }
        failures
    }

    fn title(&self) -> String {
        format!("{} {}", self.model.name, self.name)
    }

    /// The name under which a run that misses this goal is saved.
    fn file(&self, goal: &GoalReport) -> String {
        format!("{}-{}-{}", self.model.name, self.name, goal.name)
    }

    fn header(&self) -> Header {
        self.model.endless_header(self.bounds, self.mutant.map(|mutant| mutant.name))
    }

    fn row(&self, report: &LivenessReport, verdict: Verdict) -> [Cell; 8] {
        let goals: Vec<_> = report.goals.iter().map(describe).collect();
        let is_missed = report.goals.iter().any(|goal| goal.status == Status::Violated);
        [
            Cell::new(self.model.name),
            Cell::new(self.name),
            right(grouped(report.ends)),
            right(grouped(report.states)),
            right(grouped(report.steps)),
            right(format!("{:.2}", report.elapsed.as_secs_f64())),
            Cell::new(goals.join("\n")),
            Cell::new(match (verdict, self.mutant) {
                (Verdict::Good, None) if report.may_have_collided() => "PROBABLY COMPLETE",
                (Verdict::Good, None) => "COMPLETE",
                (Verdict::Good, Some(_)) => "caught",
                (Verdict::Bad, None) if is_missed => "VIOLATED",
                (Verdict::Bad, None) => "VACUOUS",
                (Verdict::Bad, Some(_)) => "NOT CAUGHT",
                (Verdict::Incomplete, _) => "INCOMPLETE",
            }),
        ]
    }

    fn to_json(&self, report: &Findings<LivenessReport>, verdict: Verdict) -> Value {
        let goal = |goal: &GoalReport| {
            let mut value = json!({
                "name": goal.name, "status": goal.status.name(), "states_without": goal.missing,
            });
            if let Some(trace) = &goal.trace {
                value["steps"] = trace.lines.len().into();
                value["cycle"] = trace.cycle.into();
                value["cause"] = trace.cause().into();
                value["trace"] = counterexample::to_json(trace, &self.header());
            }
            value
        };
        json!({
            "model": self.model.name,
            "profile": self.mutant.is_none().then_some(self.name),
            "mutant": self.mutant.map(|mutant| mutant.name),
            "expected": self.mutant.map(|mutant| mutant.expected),
            "bounds": self.bounds,
            "explored": report.explored.unique_states,
            "faults_end_in": report.ends,
            "unique_states": report.states,
            "steps": report.steps,
            "seconds": report.elapsed.as_secs_f64(),
            "complete": report.cut.is_none(),
            "incomplete": report.cut.map(|cut| cut.to_string()),
            "goals": report.goals.iter().map(goal).collect::<Value>(),
            "scope": report.scope(),
            "caveats": report.caveats(),
            "acknowledged": acknowledged(Noted::new(self.model, self.name, report)),
            "ok": verdict == Verdict::Good,
        })
    }
}

fn describe(goal: &GoalReport) -> String {
    let name = goal.name;
    match (goal.status, &goal.trace) {
        (Status::Violated, _) if goal.missing == 0 => format!("{name} violated"),
        (Status::Violated, None) => format!("{name} missed"),
        (Status::Violated, Some(trace)) => match trace.cycle {
            Some(cycle) => {
                format!("{name} missed: {cycle} steps, then {} forever", trace.lines.len() - cycle)
            }
            None => format!("{name} missed: no further step is possible"),
        },
        (Status::Holds, _) if goal.missing == 0 => format!("{name} is never false, or no node may be first"),
        (status, _) => format!("{name} {}", status.name()),
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use althing::raft::election::Election;

    use super::*;
    use crate::base::limits::{Cut, Progress};
    use crate::tools::cli::tests::{empty_model, unexplorable};
    use crate::tools::model::plain::NoBounds;
    use crate::tools::model::{Missing, Mutation};

    #[derive(Clone, Copy)]
    struct NoRule;

    impl Missing for NoRule {
        const NOTHING: Self = Self;
    }

    fn model() -> Model {
        let missing = |name, goal| Mutation::<_, _, Election>::of_rules(name, "", NoRule, goal, NoBounds);
        let mutants = [missing("first", "LeaderEmerges"), missing("second", "LeaderStays")];
        empty_model().mutants(|bounds, _, _| unexplorable(bounds), &mutants, &[])
    }

    fn verdict_on(mutant: Option<&Mutant>, status: Status, cut: Option<Cut>) -> Verdict {
        let model = model();
        let (name, bounds) = &model.quick[0];
        let goals = vec![GoalReport { name: "LeaderEmerges", status, missing: 1, trace: None }];
        let (states, elapsed) = (1, Duration::ZERO);
        let explored = Progress { states, unique_states: states, elapsed, ..Progress::default() };
        let report = LivenessReport { explored, ends: 1, states, steps: 1, cut, elapsed, goals };
        Case { model: &model, name, bounds, mutant }.verdict(&report)
    }

    #[test]
    fn a_missed_goal_counts_even_if_a_limit_ended_the_check() {
        let model = model();
        for cut in [None, Some(Cut::Bounds), Some(Cut::Time)] {
            assert_eq!(verdict_on(None, Status::Violated, cut), Verdict::Bad);
            for mutant in &model.mutants {
                let is_caught = mutant.expected == "LeaderEmerges";
                let otherwise = if cut.is_some() { Verdict::Incomplete } else { Verdict::Bad };
                let expected = if is_caught { Verdict::Good } else { otherwise };
                assert_eq!(verdict_on(Some(mutant), Status::Violated, cut), expected);
            }
        }
        assert_eq!(verdict_on(None, Status::Unknown, Some(Cut::Bounds)), Verdict::Incomplete);
        assert_eq!(verdict_on(None, Status::Holds, None), Verdict::Good);
    }
}
