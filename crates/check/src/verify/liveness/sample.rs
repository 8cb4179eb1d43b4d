//! Checks the goals after one run with faults, by following one fair run from its end.
//!
//! At each state it picks one of the things that can happen, and at a random choice all of them. The edges that it passes by lead
//! to a state that stands for the unexplored rest. So the fairness of a cycle is judged as in the complete graph, and a miss in
//! this one is a miss there too. If no state repeats, nothing is known: the goal was only not reached in time.

use std::cell::RefCell;

use rustc_hash::FxHashMap;

use super::calm::{self, Calm, Happens, SILENT, TICK};
use super::graph::with_instants;
use super::runs::Runs;
use super::{Miss, judge_goal, story};
use crate::base::claim::How;
use crate::base::dice::mix;
use crate::base::panics::catch;
use crate::space::Space;
use crate::space::state::{Action, State};
use crate::trace::Trace;

/// A run is given up once it has this many states and this many ticks. Catching up can take many messages before any time
/// passes, so until then it may have ten times as many states.
const MAX_STATES: usize = 3000;
const MIN_TICKS: usize = 32;

/// It is also given up after it has chosen among this many events in all, which happens if its messages multiply.
const MAX_OPTIONS: usize = 300_000;

/// A lower limit for nodes that are identified by their past, because their steps get slower as that past grows.
const MAX_STATES_BY_PAST: usize = 500;

/// How many ticks the goals must stay true before a run ends without a cycle, by schedule. Most runs are brief, because a
/// protocol with a counter in its heartbeat never repeats a state.
const PATIENCE: [usize; 8] = [0, 0, 0, 0, 4, 4, 16, 64];

/// How many fair steps the story of a goal that was not reached in time shows.
const STEPS_SHOWN: usize = 40;

/// How many fair runs may go into shrinking a story. Those that are given up take much longer than cycles.
const MAX_SHRINKING_RUNS: usize = 1000;
const MAX_SHRINKING_RUNS_IN_TIME: usize = 50;

/// Returns whether a fair run must end now, without a result.
pub(crate) type Stop<'a> = &'a dyn Fn() -> bool;

/// What a fair run has shown about the goal with this index.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Missed {
    /// It can go on for ever without the goal, or it ends without it, or the goal panics.
    Forever(usize),
    /// It was given up without the goal.
    InTime(usize),
}

/// One fair run. The schedule decides which node is first, which is down, and the order of events.
struct FairRun {
    graph: Runs<Calm, Happens>,
    /// The first events, and how many there were in all.
    events: Vec<Happens>,
    steps: usize,
    missed: Missed,
    miss: Option<Miss>,
}

/// How the run has gone so far.
struct Course {
    events: Vec<Happens>,
    steps: usize,
    ticks: usize,
    options: usize,
    /// For each goal, the step at which it was last true, and the step and the tick at which it was last false.
    last_true: Vec<Option<usize>>,
    last_false: Vec<Option<(usize, usize)>>,
    is_settled: bool,
    is_given_up: bool,
}

/// The indices of the goals that the space asks for.
pub(crate) fn asked_goals(space: &Space) -> impl Iterator<Item = usize> {
    let goals = space.settings.goals.iter().enumerate();
    goals.filter(|(_, (name, _))| space.settings.only.as_deref().is_none_or(|it| it == *name)).map(|it| it.0)
}

/// Ends the faults in this state, and follows the fair run with this schedule.
pub(crate) fn missed(space: &Space, state: &State, schedule: u8, stop: Stop<'_>) -> Option<Missed> {
    follow(space, state, schedule, stop).map(|run| run.missed)
}

/// How the user's code panics in some fair run from this state.
pub(crate) fn panic_after(space: &Space, state: &State) -> Option<String> {
    (0..=u8::MAX).find_map(|schedule| catch(|| missed(space, state, schedule, &|| false)).err())
}

/// The shrunk story of a goal that some schedule misses like this after these actions.
pub(crate) fn tell(space: &Space, actions: &[Action], wanted: Missed, stop: Stop<'_>) -> Option<Trace> {
    let state = space.after(actions)?;
    let schedule = (0..=u8::MAX).find(|schedule| missed(space, &state, *schedule, stop) == Some(wanted))?;
    let runs =
        if matches!(wanted, Missed::Forever(_)) { MAX_SHRINKING_RUNS } else { MAX_SHRINKING_RUNS_IN_TIME };
    let known = RefCell::new(FxHashMap::default());
    let actions = space.shrink(actions.to_vec(), |state| {
        let mut known = known.borrow_mut();
        let key: Vec<_> = calm::ends_in(space, state).collect();
        let may_run = known.len() < runs;
        *known.entry(key).or_insert_with(|| may_run && missed(space, state, schedule, stop) == Some(wanted))
    });
    let state = space.after(&actions)?;
    let FairRun { graph, events, steps, miss, .. } = follow(space, &state, schedule, &|| false)?;
    match wanted {
        Missed::Forever(goal) => story::tell(space, (actions, state), &graph, miss?, goal),
        Missed::InTime(goal) => {
            story::tell_unreached(space, (actions, state), (graph.state(0), &events), goal, steps)
        }
    }
}

/// `None` unless the run misses a goal.
fn follow(space: &Space, state: &State, schedule: u8, stop: Stop<'_>) -> Option<FairRun> {
    let goals: Vec<_> = asked_goals(space).collect();
    let starts = calm::ends_in(space, state).flat_map(|end| calm::calm(space, &end).collect::<Vec<_>>());
    let (_, start) = starts.enumerate().min_by_key(|(place, _)| mix(schedule.into(), *place as u64))?;
    let course = RefCell::new(Course::new(goals.len()));
    let successors = |state: &Calm, next: &mut Vec<_>| {
        if state.is_explored() {
            let mut course = course.borrow_mut();
            course.see(space, &goals, state, schedule);
            course.go_on(space, state, schedule, next);
        }
    };
    let graph = Runs::explore([start], successors, |_| !stop())?;
    let course = course.into_inner();
    // Without a draw the run has no branches, so it has settled on its only path.
    if course.is_settled && !space.settings.has_choices {
        return None;
    }
    let graph = with_instants(space, graph);
    let proved = goals.iter().find_map(|goal| Some((*goal, judge_goal(space, &graph, *goal).1?)));
    let missed = match &proved {
        Some((goal, _)) => Missed::Forever(*goal),
        None => Missed::InTime(course.unreached(space, &goals)?),
    };
    Some(FairRun { graph, events: course.events, steps: course.steps, missed, miss: proved.map(|it| it.1) })
}

impl Course {
    fn new(goals: usize) -> Self {
        Self {
            events: Vec::new(),
            steps: 0,
            ticks: 0,
            options: 0,
            last_true: vec![None; goals],
            last_false: vec![None; goals],
            is_settled: false,
            is_given_up: false,
        }
    }

    /// Evaluates the goals, and decides whether the run goes on.
    fn see(&mut self, space: &Space, goals: &[usize], state: &Calm, schedule: u8) {
        let patience = PATIENCE[usize::from(schedule) % PATIENCE.len()];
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
        let limit = if self.ticks < MIN_TICKS { 10 * limit } else { limit };
        self.is_given_up |= !self.is_settled
            && (self.steps >= limit || self.options > MAX_OPTIONS || calm::is_beyond(space, state));
        self.steps += 1;
    }

    /// Adds the edges of a state.
    fn go_on(&mut self, space: &Space, state: &Calm, schedule: u8, next: &mut Vec<(Happens, Calm)>) {
        if self.is_settled || self.is_given_up {
            return next.push((SILENT, Calm::unexplored()));
        }
        // Half of the schedules keep their priorities, because many cycles need the same order in every round.
        let salt = mix(schedule.into(), if schedule & 8 == 0 { 0 } else { self.steps as u64 });
        let mut options = Vec::new();
        calm::go_on(space, state, &mut |happens, _| {
            options.push((priority(space, state, happens, options.len(), salt), options.len()));
        });
        self.options += options.len();
        let chosen = options.iter().min().map(|(_, place)| *place);
        let is_draw = !calm::draws(space, state).is_empty();
        calm::go_on(space, state, &mut |happens, after| {
            let is_chosen = chosen == Some(next.len());
            self.ticks += usize::from(is_chosen && happens == TICK);
            if is_chosen && self.events.len() + 1 == self.steps && self.steps <= STEPS_SHOWN {
                self.events.push(happens);
            }
            next.push((happens, if is_chosen || is_draw { after() } else { Calm::unexplored() }));
        });
    }

    /// A goal that was missing towards the end of a run that was given up.
    fn unreached(&self, space: &Space, goals: &[usize]) -> Option<usize> {
        let is_recent = |step: usize| step >= self.steps / 2;
        let is_missing = |(place, goal): &(usize, &usize)| match space.settings.goals[**goal].1 {
            How::Eventually => !self.last_true[*place].is_some_and(is_recent),
            How::AtLast => self.last_false[*place].is_some_and(|(step, _)| is_recent(step)),
        };
        goals.iter().enumerate().find(is_missing).map(|(_, goal)| *goal).filter(|_| self.is_given_up)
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
