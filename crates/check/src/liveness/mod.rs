//! Liveness: what must happen once faults have ended. [`Cluster::live`](crate::Cluster::live) declares
//! the goals, and [`Space::verify_liveness`] checks them.
//!
//! 1. The cluster is explored with all its faults, as for safety.
//! 2. From every state that was found, it runs on without faults. Messages are faster than timers from then on,
//!    and all clocks run at the same speed (see `calm.rs`). Everything that can happen then, in every order, is a
//!    finite graph.
//! 3. In this graph, no fair endless run may miss a goal (see `runs.rs`). A run that does is a *lasso*:
//!    some first steps, and then a cycle.
//!
//! If the network can lose any number of messages, those in flight are lost when faults end. That is no restriction: if
//! an old message arrives later, then faults end later. It is only assumed that one day the last old message is gone.
//! If [`Faults::losses`](crate::Faults::losses) limits the losses of [`Network::InFlight`],
//! the messages in flight arrive, except that a cut may drop those across it. What a crash loses is lost before
//! faults end.
//!
//! Three reductions change no verdict:
//!
//! - With the default network, only the nodes remain when faults end, and the [reduced search](Space::verify) finds all
//!   their combinations.
//! - If every timer runs equally long at all nodes, it does not matter which node is first.
//! - Messages that can no longer matter are dropped (see `stale.rs`).

mod calm;
mod commutes;
mod graph;
mod report;
mod runs;
mod stale;
mod story;

use std::time::Duration;

use althing::node::{NodeId, NodeSet};
use parking_lot::Mutex;
use rustc_hash::FxHashSet;

use crate::check::Status;
use crate::claim::CONTRACT;
use crate::findings::Findings;
use crate::flaw::Flaw;
use crate::goal::How;
use crate::limits::{Cut, Limits, Progress};
use crate::panics::catch;
use crate::settings::Network;
use crate::space::Space;
use crate::space::behaviour::Causes;
use crate::space::commutes::Tester;
use crate::space::state::{Nodes, State};
use crate::watch::Watcher;
use calm::{Calm, End, Happens, TICK};
use graph::Reductions;
pub use report::{GoalReport, LivenessReport};
use runs::{Lasso, Runs};

pub(crate) const INVARIANTS_UNCHECKED: &str =
    "the invariants and witnesses were not checked; verify() does that";

/// A run that misses a goal, or one to a state where the goal panics, with that panic.
type Miss = (Lasso<Happens>, Option<String>);

impl Space {
    /// Explores every reachable state, lets faults end in each of them, and reports which goals of
    /// [`Cluster::live`](crate::Cluster::live) every fair run reaches from there. Without goals, the
    /// report is empty and not ok. It checks no invariants, but fails if a step panics or is not deterministic.
    ///
    /// It uses a single thread, whatever the limits say. Once faults have ended, timers expire even if
    /// the environment forbids it. So a run that misses a goal may only be possible in a cluster with a
    /// more generous environment.
    pub fn verify_liveness(&self, limits: &Limits) -> Findings<LivenessReport> {
        self.judge_liveness(limits, true)
    }

    pub(crate) fn judge_liveness(&self, limits: &Limits, is_reduced: bool) -> Findings<LivenessReport> {
        // The search skips the properties, because they are slow to evaluate.
        let space = self.asking(|_| false);
        let (explored, elapsed) = (Progress::default(), Duration::ZERO);
        let report =
            LivenessReport { explored, ends: 0, states: 0, steps: 0, cut: None, elapsed, goals: Vec::new() };
        let mut findings = Findings::new(report, space.scope(), Vec::new());
        findings.scope.only = None;
        findings.scope.subsumption = is_reduced && self.settings.network == Network::Monotone;
        if self.settings.goals.is_empty() {
            findings.caveats.push("liveness was not checked, because live() declares no goals".into());
            return findings;
        }
        let unknown = |&(name, _)| GoalReport { name, status: Status::Unknown, missing: 0, trace: None };
        findings.report.goals = self.settings.goals.iter().map(unknown).collect();
        let watcher = space.watcher(limits);
        let is_of_goal = self.settings.only.as_deref().is_some_and(|name| self.is_goal(name));
        let checked = if is_of_goal { Ok(()) } else { self.misnamed() };
        let checked = checked.and_then(|()| {
            space.unless_flawed(limits, || space.explore_calm(&mut findings, is_reduced, &watcher))
        });
        findings.caveats.extend(space.liveness_caveats(findings.report.cut));
        if !is_reduced && matches!(findings.report.cut, Some(Cut::Time | Cut::Memory | Cut::Interrupt)) {
            findings
                .caveats
                .push("verify_liveness() gives the same verdicts, often from far fewer states".into());
        }
        let checked = checked.and_then(|trusted| space.audit_goals(&mut findings, &watcher).and(trusted));
        let report = &mut findings.report;
        if let Err(flaw) = checked {
            for goal in report.goals.iter_mut().filter(|goal| goal.trace.is_none()) {
                goal.status = Status::Unknown;
            }
            let (name, trace) = (flaw.property, Some(flaw.trace(&space)));
            report.goals.push(GoalReport { name, status: Status::Violated, missing: 0, trace });
            report.cut = Some(Cut::Found);
        }
        report.elapsed = watcher.elapsed();
        findings
    }

    fn liveness_caveats(&self, cut: Option<Cut>) -> impl Iterator<Item = String> {
        let beginning = self.tables.beginning.get().into_iter().flatten().map(|beginning| &beginning.causes);
        let mut causes = self.tables.outcomes().map(|outcome| &outcome.causes).chain(beginning);
        let caveats = [
            (
                cut != Some(Cut::Found) && causes.any(|causes| causes.of(CONTRACT).is_some()),
                "a step violates Contract; verify() shows how",
            ),
            ((0..self.claims().len()).any(|index| !self.asks(index)), INVARIANTS_UNCHECKED),
            (
                cut == Some(Cut::Restless),
                "no time passes: either nodes answer each other for ever, or Liveness::expires returns 0, or a timer's deadline is 0",
            ),
        ];
        caveats.into_iter().filter(|(applies, _)| *applies).map(|(_, caveat)| caveat.into())
    }

    /// Fills in the findings.
    ///
    /// # Errors
    /// Why they cannot be trusted.
    fn explore_calm(
        &self,
        findings: &mut Findings<LivenessReport>,
        is_reduced: bool,
        watcher: &Watcher,
    ) -> Result<(), Flaw> {
        let Findings { report, caveats, scope, .. } = findings;
        let ends = self.ends(report, scope.subsumption, &watcher.limits);
        *caveats = self.caveats(&report.explored, report.cut, watcher);
        self.overspent()?;
        if report.cut.is_some() {
            return self.breach(watcher);
        }
        self.standstill(true, watcher)?;
        caveats.extend(self.unused_events());
        let after_faults =
            |panic| Flaw::of_declaration(format!("after faults have ended, the cluster {panic}"));
        let reductions =
            Reductions { merges_firsts: is_reduced, drops_stale: is_reduced && !self.is_ordered() };
        let graph = match catch(|| self.calm_graph(&ends, reductions, watcher)).map_err(after_faults)? {
            Ok(graph) => graph,
            Err(cut) => {
                report.cut = Some(cut);
                caveats.extend(watcher.hint());
                return self.breach(watcher);
            }
        };
        let more = self.calm_caveats(&graph, &ends, caveats);
        caveats.extend(more);
        (report.states, report.steps) = (graph.len(), graph.edge_count());
        if graph.states().any(|state| self.is_beyond(state)) {
            report.cut = Some(Cut::Bounds);
            if self.is_ordered() && graph.states().any(|state| self.overflows(&state.flight)) {
                caveats.push("no goal counts as reached, because a link overflows after faults have ended; raise the capacity of ordered_links()".into());
            }
        } else if graph.goes_round_without(TICK) {
            // Time stops in this cycle, so nobody knows what timers would do.
            report.cut = Some(Cut::Restless);
        }
        let (mut is_unconfirmed, mut has_panicked) = (false, false);
        for (index, goal) in report.goals.iter_mut().enumerate() {
            let miss;
            (goal.missing, miss) = self.judge_goal(&graph, index);
            if let Some((lasso, panic)) = miss {
                goal.status = Status::Violated;
                goal.trace = self.told_miss(&graph.state(lasso.start).end(), index, watcher);
                is_unconfirmed |= goal.trace.is_none();
                has_panicked |= panic.is_some();
            } else if report.cut.is_none() {
                goal.status = Status::Holds;
            }
        }
        self.breach(watcher)?;
        if self.settings.is_symmetric && !has_panicked {
            let is_over = || watcher.is_over(&report.explored);
            let limit = if is_unconfirmed { u64::MAX } else { self.settings.symmetry_tests };
            let mut tester = Tester::new(self, limit, &is_over);
            let ends: Vec<_> = ends.iter().map(|end| Nodes::without_history(end.cells)).collect();
            self.test_calm(&graph, &ends, &mut tester).map_err(Flaw::of_symmetry)?;
            caveats.extend(tester.caveat());
        }
        caveats.extend(self.revival());
        Ok(())
    }

    /// The caveats that only the graph shows, without those that are known.
    fn calm_caveats(&self, graph: &Runs<Calm, Happens>, ends: &[End], known: &[String]) -> Vec<String> {
        let mut caveats = self.behaviour.caveats();
        caveats.retain(|caveat| !known.contains(caveat));
        let undecided = graph.states().filter(|state| !state.has_first()).map(Calm::end);
        if ends
            .iter()
            .cloned()
            .chain(undecided)
            .any(|end| end.flight.is_empty() && self.up(end.cells).is_empty())
        {
            caveats.push(
                "the goals were not checked from some states, because may_be_first allows no node there"
                    .into(),
            );
        }
        caveats
    }

    /// Explores the cluster with its faults. Returns where they can end, in order. Under symmetry, one for all that are
    /// alike.
    fn ends(&self, report: &mut LivenessReport, subsumes: bool, limits: &Limits) -> Vec<End> {
        let ends = Mutex::new((Vec::new(), FxHashSet::default(), FxHashSet::default()));
        let see = |state: &State| {
            let (ends, met, nodes) = &mut *ends.lock();
            if nodes.insert(state.nodes) || self.settings.keeps_messages() {
                let all = self.ends_in(state).map(|end| self.represented_end(end));
                ends.extend(all.filter(|end| met.insert(end.clone())));
            }
            false
        };
        let exploration =
            if subsumes { self.reduced_towards(&see, limits) } else { self.towards(&see, limits) };
        let (ends, ..) = ends.into_inner();
        (report.explored, report.cut, report.ends) = (exploration.progress, exploration.cut, ends.len());
        ends
    }

    /// Whether a step has panicked or is not deterministic. The search has then gone on as if it had done nothing.
    fn breach(&self, watcher: &Watcher) -> Result<(), Flaw> {
        let flaw = |causes: &Causes| {
            Flaw::new(self.claims()[CONTRACT].name, causes.of(CONTRACT).unwrap_or_default().into())
        };
        if let Some(beginning) = self.beginning().iter().find(|it| it.causes.has_no_outcome) {
            return Err(flaw(&beginning.causes));
        }
        let Some(step) = self.tables.outcomes().find(|outcome| outcome.causes.has_no_outcome) else {
            return Ok(());
        };
        let failing = |state: &State| {
            let mut actions = Vec::new();
            self.enabled(state, &mut actions);
            let mut steps =
                actions.into_iter().filter_map(|action| Some((action, self.outcome(state, action)?)));
            steps.find(|(_, outcome)| outcome.causes.has_no_outcome)
        };
        let mut search = self.towards(&|state| failing(state).is_some(), &watcher.remaining());
        let run = search.found.pop().flatten().and_then(|way| self.concrete(&way));
        Err(match run.and_then(|(actions, end)| Some((actions, failing(&end)?))) {
            Some((actions, (last, step))) => flaw(&step.causes).after([actions, vec![last]].concat()),
            // The environment allows no run to this step.
            None => flaw(&step.causes).with(&self.told_step(step)),
        })
    }

    /// In how many states a goal is not reached, and a run that misses it.
    fn judge_goal(&self, graph: &Runs<Calm, Happens>, goal: usize) -> (usize, Option<Miss>) {
        let mut reached = Vec::with_capacity(graph.len());
        for (number, state) in (0..).zip(graph.states()) {
            match catch(|| self.behaviour.has_reached(goal, &state.cells, state.up)) {
                Ok(is_reached) => reached.push(is_reached),
                Err(panic) => {
                    let (start, before) = graph.way_to(number);
                    return (0, Some((Lasso { start, before, cycle: Vec::new() }, Some(panic))));
                }
            }
        }
        let missing = |state: u32| !reached[state as usize];
        let is_end = |state: u32| graph.state(state).has_first() && !self.is_beyond(graph.state(state));
        let lasso = match self.settings.goals[goal].1 {
            How::Eventually => graph.lasso(missing, |_| true, is_end),
            How::AtLast => graph.lasso(|_| true, missing, is_end),
        };
        // If no node is ever first, no run was followed to its end.
        let count =
            if graph.states().any(Calm::has_first) { reached.iter().filter(|it| !**it).count() } else { 0 };
        (count, lasso.map(|lasso| (lasso, None)))
    }
}

impl Space {
    pub(crate) fn is_goal(&self, name: &str) -> bool {
        self.settings.goals.iter().any(|(goal, _)| *goal == name)
    }

    /// Whether a run that repeats these states for ever misses the goal with this name.
    pub(crate) fn misses(&self, name: &str, states: &[State]) -> bool {
        let Some(goal) = self.settings.goals.iter().position(|(goal, _)| *goal == name) else {
            return false;
        };
        let misses = |up: NodeSet| {
            let reached = |state: &State| self.behaviour.has_reached(goal, self.cells(state), up);
            match self.settings.goals[goal].1 {
                How::Eventually => !states.iter().any(reached),
                How::AtLast => !states.iter().all(reached),
            }
        };
        states.first().is_some_and(|state| self.running(state).into_iter().any(misses))
    }

    /// Whether the cluster is quiescent once all messages have arrived: no timer is armed, and no random choice is pending.
    pub(crate) fn stands_still(&self, state: &State) -> bool {
        let rests = |cell| self.calm_cell(cell).timers.is_empty() && self.offers(cell).choices.is_empty();
        let is_still = |node: NodeId| rests(self.cell(state, node));
        self.running(state).into_iter().any(|up| up.iter().all(is_still))
    }
}
