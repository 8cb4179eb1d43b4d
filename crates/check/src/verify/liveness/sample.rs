//! Checks the goals after one run with faults, by following one fair run from its end.
//!
//! At each state it picks one of the things that can happen, and at a random choice all of them. The edges that it passes by lead
//! to a state that stands for the unexplored rest. So the fairness of a cycle is judged as in the complete graph, and a miss in
//! this one is a miss there too. If no state repeats, nothing is known, and the run is given up.

use std::cell::RefCell;
use std::sync::atomic::Ordering;

use super::calm::{self, Breach, Calm, Happens, SILENT, TICK};
use super::graph::with_instants;
use super::runs::Runs;
use super::schedules::SETTLING_STEPS;
use super::{Miss, judge_goal};
use crate::base::claim::How;
use crate::base::dice::mix;
use crate::base::panics::catch;
use crate::space::Space;
use crate::space::caveat::{Caveat, CaveatKind};
use crate::space::state::State;

/// A run is given up once it has this many states.
const MAX_STATES: usize = 3000;

/// It is also given up after it has chosen among this many events in all, which happens if its messages multiply.
const MAX_OPTIONS: usize = 300_000;

/// A lower limit for nodes that are identified by their past, because their steps get slower as that past grows.
const MAX_STATES_BY_PAST: usize = 500;

/// How many ticks the goals must stay true before a run ends without a cycle, by variant. Most runs are brief, because a
/// protocol with a counter in its heartbeat never repeats a state.
const PATIENCE: [usize; 8] = [0, 0, 0, 0, 4, 4, 16, MAX_PATIENCE];
const MAX_PATIENCE: usize = 64;

/// Returns whether a fair run must end now, without a result.
pub(crate) type Stop<'a> = &'a dyn Fn() -> bool;

/// How a fair run has ended, unless it has reached its goals.
pub(super) enum Ending {
    /// It can go on for ever without the goals with these indices, or it ends without them, or they panic.
    Missed {
        graph: Box<Runs<Calm, Happens>>,
        misses: Vec<(usize, Miss)>,
        has_merged: bool,
    },
    Breach(Breach),
    /// It has no verdict on the goals with these indices.
    GivenUp(Vec<usize>),
}

/// How the run has gone so far.
struct Course {
    steps: usize,
    ticks: usize,
    options: usize,
    /// For each goal, the step at which it was last true, and the step and the tick at which it was last false.
    last_true: Vec<Option<usize>>,
    last_false: Vec<Option<(usize, usize)>>,
    is_settled: bool,
    is_given_up: bool,
    /// Whether the latest state lacks a goal, and has a successor. If the run ends there without a miss, it has entered an
    /// unfair cycle, which shows nothing: for example, ticks pass for ever while a timer without a deadline could expire.
    is_stalled: bool,
    /// Whether a message was left out, because too many equal ones were in flight.
    has_merged: bool,
    /// The first step that has violated `Contract`: its state, its event and the cause.
    breach: Option<(Calm, Happens, String)>,
}

/// The indices of the goals that the space asks for.
pub(crate) fn asked_goals(space: &Space) -> impl Iterator<Item = usize> {
    let goals = space.settings.goals.iter().enumerate();
    goals.filter(|(_, (name, _))| space.settings.only.as_deref().is_none_or(|it| it == *name)).map(|it| it.0)
}

/// A note that names the `eventually_always` goals, because a random run cannot show that they stay true.
pub(crate) fn watched_briefly(space: &Space) -> Option<Caveat> {
    let goals = asked_goals(space).map(|goal| space.settings.goals[goal]);
    let lasting = goals.filter(|(_, how)| *how == How::AtLast).map(|(name, _)| name.to_owned());
    let statement = format!(
        "a random run watches these goals for at most {MAX_PATIENCE} ticks or {SETTLING_STEPS} steps; only \
         test() or verify_liveness() decides whether they stay true"
    );
    Caveat::naming(CaveatKind::GoalsWatchedBriefly, &statement, lasting.collect())
}

/// One way in which faults can end in this state. The variant decides which nodes are down, and which is first.
pub(super) fn start(space: &Space, state: &State, variant: u8) -> Option<Calm> {
    let mut starts = starts(space, state);
    // Many sets of nodes may be down, but a node that is down also excuses many goals. So half of the variants have none.
    let most_up = starts.iter().map(|start| start.up.len()).max();
    starts.retain(|start| variant & 16 == 0 || Some(start.up.len()) == most_up);
    let starts = starts.into_iter().enumerate();
    let start = starts.min_by_key(|(place, _)| mix(variant.into(), *place as u64));
    if start.is_none() && calm::ends_in(space, state).next().is_some() {
        space.tables.has_no_first.store(true, Ordering::Relaxed);
    }
    start.map(|(_, start)| start)
}

/// Every way in which faults can end in this state, except for those that differ only in which node is first.
pub(super) fn distinct_starts(space: &Space, state: &State) -> Vec<Calm> {
    let mut starts = starts(space, state);
    starts.dedup_by(|later, earlier| (later.up, &later.flight) == (earlier.up, &earlier.flight));
    starts
}

fn starts(space: &Space, state: &State) -> Vec<Calm> {
    calm::ends_in(space, state).flat_map(|end| calm::calm(space, &end).collect::<Vec<_>>()).collect()
}

/// Follows the fair run whose order of events this variant decides. `None` if it shows nothing wrong.
pub(super) fn follow(space: &Space, start: &Calm, variant: u8, stop: Stop<'_>) -> Option<Ending> {
    let goals: Vec<_> = asked_goals(space).collect();
    let course = RefCell::new(Course::new(goals.len()));
    let successors = |state: &Calm, next: &mut Vec<_>| {
        if state.is_explored() {
            let mut course = course.borrow_mut();
            course.see(space, &goals, state, variant);
            course.go_on(space, state, variant, next);
        }
    };
    let graph = Runs::explore([start.clone()], successors, |_| !stop())?;
    let mut course = course.into_inner();
    for (goal, last_false) in goals.iter().zip(&course.last_false) {
        *space.tables.sampled_goals.lock().entry(space.settings.goals[*goal].0).or_default() |=
            last_false.is_some();
    }
    if let Some((state, event, cause)) = course.breach.take() {
        let (_, mut events) = graph.way_to(graph.states().position(|other| *other == state)? as u32);
        events.push(event);
        return Some(Ending::Breach(Breach { events, cause }));
    }
    // Without a draw the run has no branches, so it has settled on its only path.
    if course.is_settled && !space.settings.has_choices {
        return None;
    }
    let graph = with_instants(space, graph);
    let misses: Vec<_> =
        goals.iter().filter_map(|goal| Some((*goal, judge_goal(space, &graph, *goal).1?))).collect();
    if misses.is_empty() {
        let missing = course.unreached(space, &goals);
        let is_open = course.is_given_up || course.is_stalled;
        return (is_open && !missing.is_empty()).then_some(Ending::GivenUp(missing));
    }
    Some(Ending::Missed { graph: Box::new(graph), misses, has_merged: course.has_merged })
}

impl Course {
    fn new(goals: usize) -> Self {
        Self {
            steps: 0,
            ticks: 0,
            options: 0,
            last_true: vec![None; goals],
            last_false: vec![None; goals],
            is_settled: false,
            is_given_up: false,
            is_stalled: false,
            has_merged: false,
            breach: None,
        }
    }

    /// Evaluates the goals, and decides whether the run goes on.
    fn see(&mut self, space: &Space, goals: &[usize], state: &Calm, variant: u8) {
        let patience = PATIENCE[usize::from(variant) % PATIENCE.len()];
        let mut is_settled = self.ticks >= patience;
        for (place, goal) in goals.iter().enumerate() {
            // `judge_goal` reports a goal that panics.
            if catch(|| space.behaviour.has_reached(*goal, &state.cells, state.up)) == Ok(true) {
                self.last_true[place] = Some(self.steps);
            } else {
                self.last_false[place] = Some((self.steps, self.ticks));
                is_settled = false;
            }
            let must_stay = space.settings.goals[*goal].1 == How::AtLast;
            is_settled &=
                !must_stay || self.last_false[place].is_none_or(|(_, tick)| self.ticks >= tick + patience);
        }
        self.is_settled |= is_settled;
        let limit = if space.settings.is_by_past { MAX_STATES_BY_PAST } else { MAX_STATES };
        self.is_given_up |= !self.is_settled
            && (self.steps >= limit || self.options > MAX_OPTIONS || calm::is_beyond(space, state));
        self.steps += 1;
    }

    /// Adds the edges of a state.
    fn go_on(&mut self, space: &Space, state: &Calm, variant: u8, next: &mut Vec<(Happens, Calm)>) {
        if self.is_settled || self.is_given_up || self.breach.is_some() {
            self.is_stalled = false;
            return next.push((SILENT, Calm::unexplored()));
        }
        // Half of the variants keep their priorities, because many cycles need the same order in every round.
        let salt = mix(variant.into(), if variant & 8 == 0 { 0 } else { self.steps as u64 });
        let mut options = Vec::new();
        calm::go_on(space, state, false, &mut |happens, _| {
            options.push((priority(space, state, happens, options.len(), salt), options.len()));
        });
        self.options += options.len();
        let lacks_goal = self.last_false.iter().flatten().any(|(step, _)| step + 1 == self.steps);
        self.is_stalled = lacks_goal && !options.is_empty();
        let chosen = options.iter().min().map(|(_, place)| *place);
        let is_draw = !calm::draws(space, state).is_empty();
        calm::go_on(space, state, false, &mut |happens, after| {
            let is_chosen = chosen == Some(next.len());
            self.ticks += usize::from(is_chosen && happens == TICK);
            if !is_chosen && !is_draw {
                return next.push((happens, Calm::unexplored()));
            }
            let after = after();
            if ![TICK, SILENT].contains(&happens) {
                self.note_step(space, state, happens, &after);
            }
            next.push((happens, after));
        });
    }

    fn note_step(&mut self, space: &Space, before: &Calm, stimulus: u32, after: &Calm) {
        self.has_merged |= calm::has_merged(space, before, stimulus, after);
        let step = space.step_of(before.cells[space.node_of(stimulus).index()], stimulus);
        if let Some(cause) = calm::breach(space, step) {
            self.breach.get_or_insert((before.clone(), stimulus, cause));
        }
    }

    /// The goals that were missing towards the end of the run.
    fn unreached(&self, space: &Space, goals: &[usize]) -> Vec<usize> {
        let is_recent = |step: usize| step >= self.steps / 2;
        let is_missing = |(place, goal): &(usize, &usize)| match space.settings.goals[**goal].1 {
            How::Eventually => !self.last_true[*place].is_some_and(is_recent),
            How::AtLast => self.last_false[*place].is_some_and(|(step, _)| is_recent(step)),
        };
        goals.iter().enumerate().filter(is_missing).map(|(_, goal)| *goal).collect()
    }
}

/// The least comes first. It does not depend on how the space has numbered its values.
fn priority(space: &Space, state: &Calm, happens: Happens, place: usize, salt: u64) -> u64 {
    match happens {
        TICK => mix(salt, 0),
        // The choice of the first node.
        SILENT if state.flight.is_empty() => mix(salt, place as u64),
        // Messages to a node that is down are dropped, so their order does not matter.
        SILENT => 0,
        stimulus => {
            let contents = space.behaviour.signature(stimulus).contents;
            mix(salt, u64::from(contents) << 8 | u64::from(space.node_of(stimulus).get()))
        }
    }
}
