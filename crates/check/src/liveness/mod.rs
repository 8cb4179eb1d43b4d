//! Liveness: what must happen once faults have ended. [`Cluster::live`](crate::Cluster::live) declares
//! the goals, and [`Space::check_liveness`] checks them.
//!
//! 1. The cluster is explored with all its faults, as for safety.
//! 2. From every combination of node states that was found, it runs on without faults. Messages in
//!    flight are lost. From then on messages are faster than timers, and all clocks run at the same
//!    speed (see `calm.rs`). Everything that can happen then, in every order, is a finite graph.
//! 3. In this graph, no fair endless run may miss a goal (see `runs.rs`). A run that does is a *lasso*:
//!    some first steps, and then a cycle.
//!
//! Losing the messages in flight is no restriction: if an old message arrives later, then faults end
//! later. It is only assumed that one day the last old message is gone.

mod calm;
mod runs;

use std::collections::HashSet;
use std::time::{Duration, Instant};

use althing::node::{NodeId, NodeSet};
use rustc_hash::FxBuildHasher;

use crate::check::Status;
use crate::claim::Claim;
use crate::goal::How;
use crate::limits::{Cut, LOOK, Limits, Progress, memory_held};
use crate::search::{Graph, Successors, search};
use crate::settings::MAX_NODES;
use crate::space::Space;
use crate::space::state::{Action, State};
use crate::trace::Trace;
use calm::{Calm, Happens, TICK};
use runs::{Lasso, Runs};

/// How many rounds of a cycle it may take until the state repeats. Some things grow at first, such as
/// the set of messages ever sent.
const ROUNDS: usize = 8;

/// The result of checking liveness.
#[derive(Clone, Debug)]
pub struct LivenessReport {
    /// How far the exploration with faults got.
    pub explored: Progress,
    /// In how many combinations of node states faults ended.
    pub ends: usize,
    /// How many states were explored after faults had ended.
    pub states: usize,
    /// How many steps there are between those states.
    pub steps: usize,
    /// Why it ended early. `None` if everything was explored.
    pub cut: Option<Cut>,
    /// The time that it took.
    pub elapsed: Duration,
    /// The results for the goals, in the order in which they were declared.
    pub goals: Vec<GoalReport>,
}

/// The result for one goal.
#[derive(Clone, Debug)]
pub struct GoalReport {
    /// The name of the goal.
    pub name: &'static str,
    /// [`Status::Holds`] if every fair run reaches it.
    pub status: Status,
    /// In how many states the goal is not reached yet. If there are none, the result shows nothing.
    pub missing: usize,
    /// A run that misses the goal, if there is one. It ends in a cycle, or in a state where nothing can
    /// happen. `None` also if a limit was reached before the run was reconstructed.
    pub trace: Option<Trace>,
}

impl LivenessReport {
    /// Whether everything was explored and every goal is reached. A goal that was true in all states
    /// from the beginning does not count, because that shows nothing.
    pub fn is_ok(&self) -> bool {
        let good = |goal: &GoalReport| goal.status == Status::Holds && goal.missing > 0;
        self.cut.is_none() && self.goals.iter().all(good)
    }
}

impl Space {
    /// Explores every reachable state, lets faults end in each of them, and reports which goals of
    /// [`Cluster::live`](crate::Cluster::live) every fair run reaches from there. Without goals, the
    /// report is empty.
    ///
    /// It uses a single thread, whatever the limits say. Once faults have ended, timers expire even if
    /// the environment forbids it. So a run that misses a goal may only be possible in a cluster with a
    /// more generous environment.
    ///
    /// # Panics
    /// If the environment or a goal panics.
    pub fn check_liveness(&self, limits: &Limits) -> LivenessReport {
        // Faults end in all node states that the search finds, so it must start with none. It need not ask
        // the properties, which takes long.
        self.anew().only("").explore_calm(limits)
    }

    fn explore_calm(&self, limits: &Limits) -> LivenessReport {
        let start = Instant::now();
        // A violated invariant does not end this search. It uses one thread because several would
        // number the states differently in each run, and the numbers decide which lasso is reported.
        let alone = Limits { until: Some(""), threads: 1, ..limits.clone() };
        let exploration = search(self, &alone);
        let mut report = LivenessReport {
            explored: exploration.progress,
            ends: 0,
            states: 0,
            steps: 0,
            cut: exploration.cut,
            elapsed: Duration::ZERO,
            goals: Vec::new(),
        };
        let ends = self.ends();
        report.ends = ends.len();
        let graph = match report.cut {
            None => self.calm_graph(ends.iter().copied(), limits, start),
            cut => Err(cut.unwrap_or(Cut::Interrupt)),
        };
        match &graph {
            Ok(graph) => {
                (report.states, report.steps) = (graph.len(), graph.edge_count());
                if graph.states().any(|state| self.is_beyond(state)) {
                    report.cut = Some(Cut::Bounds);
                } else if graph.goes_round_without(TICK) {
                    // Time stops in this cycle, so nobody knows what timers would do.
                    report.cut = Some(Cut::Restless);
                }
            }
            Err(cut) => report.cut = Some(*cut),
        }
        for (goal, (name, how)) in self.settings.goals.iter().copied().enumerate() {
            let graph = graph.as_ref().ok();
            let reached: Option<Vec<bool>> = graph.map(|graph| self.reached(graph, goal));
            let missing = reached.iter().flatten().filter(|reached| !**reached).count();
            let missed = |(graph, reached): (_, Vec<bool>)| self.missed(graph, how, &reached);
            let lasso = graph.zip(reached).and_then(missed);
            let trace = graph
                .zip(lasso.as_ref())
                .map(|(graph, lasso)| self.told(graph.state(lasso.start).cells, goal, limits, start));
            let status = match lasso {
                Some(_) => Status::Violated,
                None if report.cut.is_some() => Status::Unknown,
                None => Status::Holds,
            };
            report.goals.push(GoalReport { name, status, missing, trace: trace.flatten() });
        }
        report.elapsed = start.elapsed();
        report
    }

    /// The combinations of cells that the search found, in order. Under symmetry, one for all that are
    /// alike.
    fn ends(&self) -> Vec<[u32; MAX_NODES]> {
        let mut met = HashSet::with_hasher(FxBuildHasher);
        let all: Vec<_> = self.tables.nodes.iter().map(|nodes| nodes.cells).collect();
        let all = all.into_iter().map(|cells| self.cells_represented(cells));
        all.filter(|cells| met.insert(*cells)).collect()
    }

    fn calm_graph(
        &self,
        ends: impl Iterator<Item = [u32; MAX_NODES]>,
        limits: &Limits,
        start: Instant,
    ) -> Result<Runs<Calm, Happens>, Cut> {
        let (mut cut, mut looked) = (None, Instant::now());
        let go_on = |expanded| {
            if looked.elapsed() >= LOOK {
                looked = Instant::now();
                let (elapsed, memory) = (start.elapsed(), memory_held());
                let (states, unique_states) = (expanded, expanded);
                cut =
                    limits.look(&Progress { states, unique_states, elapsed, memory, ..Progress::default() });
            }
            cut.is_none()
        };
        let starts = ends.flat_map(|cells| self.calm(cells));
        let successors = |state: &Calm, next: &mut Vec<_>| self.go_on(state, next);
        Runs::explore(starts, successors, go_on).ok_or(cut.unwrap_or(Cut::Interrupt))
    }

    /// Which of the states have reached a goal.
    fn reached(&self, graph: &Runs<Calm, Happens>, goal: usize) -> Vec<bool> {
        let states = 0..graph.len() as u32;
        let reached = |state: &Calm| self.behaviour.has_reached(goal, &state.cells, state.up);
        states.map(|state| reached(graph.state(state))).collect()
    }

    /// A run that misses a goal, if there is one.
    fn missed(&self, graph: &Runs<Calm, Happens>, how: How, reached: &[bool]) -> Option<Lasso<Happens>> {
        let missing = |state: u32| !reached[state as usize];
        let is_end = |state: u32| !self.is_beyond(graph.state(state));
        match how {
            How::Eventually => graph.lasso(missing, |_| true, is_end),
            How::AtLast => graph.lasso(|_| true, missing, is_end),
        }
    }

    /// Reconstructs a run that misses a goal after faults end in these cells. Under symmetry the nodes
    /// may have other names. `None` if a limit is reached first.
    fn told(&self, cells: [u32; MAX_NODES], goal: usize, limits: &Limits, start: Instant) -> Option<Trace> {
        let (name, how) = self.settings.goals[goal];
        let left = limits.time.map(|limit| limit.saturating_sub(start.elapsed()));
        let mut before = self.way_to_nodes(cells, &Limits { time: left, ..limits.clone() })?;
        let mut state = self.state_after(&before);
        // From here on with the nodes' own names.
        let cells = self.tables.nodes.get(state.nodes).cells;
        let graph = self.calm_graph([cells].into_iter(), limits, start).ok()?;
        let lasso = self.missed(&graph, how, &self.reached(&graph, goal))?;
        before.extend(self.told_from(&mut state, &lasso.before));
        // The budgets that timers spend must run out, too.
        for _ in 0..ROUNDS + self.settings.budgets.finite() {
            let start = state.clone();
            let cycle = self.told_from(&mut state, &lasso.cycle);
            if state == start && !cycle.is_empty() {
                return Some(self.lasso(&before, &cycle, name));
            }
            before.extend(cycle);
        }
        Some(self.trace(&before, name))
    }

    fn state_after(&self, actions: &[Action]) -> State {
        let apply = |state, action: &Action| self.apply(&state, *action).unwrap_or(state);
        actions.iter().fold(self.initial(), apply)
    }

    /// Turns what happens into actions, and moves on to the state after them. Leaves out what changes
    /// nothing: ticks, and messages that may have been dropped because they are dead.
    fn told_from(&self, state: &mut State, happens: &[Happens]) -> Vec<Action> {
        let mut actions = Vec::new();
        for stimulus in happens.iter().filter(|happens| **happens != TICK) {
            let action = Action::Step(*stimulus);
            if !self.step(state, *stimulus).is_quiet
                && let Some(next) = self.apply(state, action)
            {
                *state = next;
                actions.push(action);
            }
        }
        actions
    }

    /// The shortest way from the initial state to these cells. Under symmetry the nodes may have other
    /// names.
    fn way_to_nodes(&self, cells: [u32; MAX_NODES], limits: &Limits) -> Option<Vec<Action>> {
        let towards = Towards { space: self, cells: self.cells_represented(cells) };
        let limits = Limits { until: Some(TOWARDS), watch: None, threads: 1, ..limits.clone() };
        let way = search(&towards, &limits).found.pop().flatten()?;
        Some(self.concrete(&way))
    }
}

const TOWARDS: &str = "faults end";

/// Searches a space for certain cells.
struct Towards<'a> {
    space: &'a Space,
    cells: [u32; MAX_NODES],
}

impl Graph for Towards<'_> {
    type State = State;
    type Action = Action;

    fn initial(&self) -> Vec<State> {
        Graph::initial(self.space)
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        self.space.actions(state, actions);
    }

    fn next(&self, state: &State, action: &Action) -> Option<State> {
        self.space.next(state, action)
    }

    fn represent(&self, state: &State) -> Option<State> {
        self.space.represent(state)
    }

    fn claims(&self) -> Vec<Claim> {
        vec![Claim::sometimes(TOWARDS)]
    }

    fn decide(&self, state: &State, asked: u64) -> u64 {
        let cells = self.space.tables.nodes.get(state.nodes).cells;
        asked & u64::from(self.space.cells_represented(cells) == self.cells)
    }

    fn kind(&self, state: &State) -> u32 {
        Graph::kind(self.space, state)
    }

    fn fingerprint(&self, state: &State) -> u64 {
        self.space.fingerprint(state)
    }

    fn expand(&self, states: &[State], successors: &mut impl Successors<State>) {
        self.space.expand(states, successors);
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

    /// Whether no timer is armed, so that nothing happens once all messages have arrived.
    pub(crate) fn stands_still(&self, state: &State) -> bool {
        let is_still = |node: NodeId| self.calm_cell(self.cell(state, node)).timers.is_empty();
        self.running(state).into_iter().any(|up| up.iter().all(is_still))
    }
}
