//! Lets stateright search a [`System`], and stops it at the first bug or at the scenario's limit.

use std::panic;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use stateright::{Checker, Expectation, HasDiscoveries, Model, Property};

use crate::check::{Failure, counterexample};
use crate::panics;
use crate::run::{Bug, Run};
use crate::system::{Action, Scenario, StateOf, System};

/// The only property that stateright sees. It stands for all invariants, and for the absence of panics.
const NO_BUG: &str = "no bug";

/// How much work each of [`Scenario::max_states`] allows. An ordinary state has about 10 successors, at a depth of about 50.
const WORK_PER_STATE: usize = 1_000;

/// Visits every reachable state, and returns their number. Each second, `progress` gets the number so far.
pub(crate) fn run<S: Scenario + Send + Sync + 'static>(
    system: System<S>,
    threads: usize,
    progress: &mut dyn FnMut(usize),
) -> Result<usize, Failure> {
    let max_states = system.scenario.max_states();
    let builder = Search::new(system).checker().threads(threads);
    let mut checker = builder.finish_when(HasDiscoveries::AnyFailures).spawn_bfs();
    let threads = checker.handles();
    let search = checker.model();

    // Each transition copies the path to its state, and the messages that have piled up on the way. So a counter that
    // makes the runs ever longer would take days to reach a limit on states alone.
    let is_too_large = || {
        let work = checker.state_count().saturating_mul(checker.max_depth());
        checker.unique_state_count() > max_states || work / WORK_PER_STATE > max_states
    };

    join(threads, &mut |is_new_second| {
        search.is_stopping.store(is_too_large(), Relaxed);
        if is_new_second {
            progress(checker.unique_state_count());
        }
    });
    // stateright needs the actions again, to rebuild the path to a bug.
    search.is_stopping.store(false, Relaxed);

    if let Some(path) = checker.discovery(NO_BUG) {
        let panic = search.judge(path.last_state()).err();
        let mut run = Run::replay(&search.system, path.into_actions().into_iter().flatten().collect());

        // A replay checks only the invariants, so it does not repeat a panic of a `sometimes` property.
        run.bug = run.bug.or(panic.map(Bug::Panic));
        return Err(counterexample(run));
    }
    // The counts only grow, so this holds for every search that was stopped.
    if is_too_large() {
        return Err(Failure::TooLarge { max_states });
    }

    match search.witnesses.iter().rfind(|(_, is_reached)| !is_reached.load(Relaxed)) {
        Some((witness, _)) => Err(Failure::Unreached { property: witness.name }),
        None => Ok(checker.unique_state_count()),
    }
}

/// Waits for the checker's threads, and calls `poll` meanwhile. Its argument is true once per second.
fn join(threads: Vec<JoinHandle<()>>, poll: &mut dyn FnMut(bool)) {
    let mut second = Instant::now();
    while !threads.iter().all(JoinHandle::is_finished) {
        thread::sleep(Duration::from_millis(2));

        let is_new_second = second.elapsed() >= Duration::from_secs(1);
        if is_new_second {
            second = Instant::now();
        }
        poll(is_new_second);
    }

    if let Err(payload) = threads.into_iter().try_for_each(JoinHandle::join) {
        panic::resume_unwind(payload);
    }
}

/// A system in which a panic is a state, so that stateright finds the path to it.
struct Search<S: Scenario> {
    system: System<S>,
    invariants: Vec<Property<System<S>>>,
    /// The `sometimes` properties, each with whether a state has satisfied it.
    witnesses: Vec<(Property<System<S>>, AtomicBool)>,
    /// While this is set, no state has successors, so stateright runs out of work.
    is_stopping: AtomicBool,
}

impl<S: Scenario> Search<S> {
    fn new(system: System<S>) -> Self {
        let mut invariants = Vec::new();
        let mut witnesses = Vec::new();

        for property in system.properties() {
            if property.expectation == Expectation::Always {
                invariants.push(property);
            } else {
                witnesses.push((property, AtomicBool::new(false)));
            }
        }
        Self { system, invariants, witnesses, is_stopping: AtomicBool::new(false) }
    }

    /// Records the witnesses that the state satisfies, and returns whether all invariants hold. An error describes a panic.
    fn judge(&self, state: &Result<StateOf<S>, String>) -> Result<bool, String> {
        let state = state.as_ref()?;
        if state.paused_node().is_some() {
            return Ok(true);
        }

        panics::catch(|| {
            for (witness, is_reached) in &self.witnesses {
                if (witness.condition)(&self.system, state) && !is_reached.load(Relaxed) {
                    is_reached.store(true, Relaxed);
                }
            }
            self.invariants.iter().all(|invariant| (invariant.condition)(&self.system, state))
        })
    }
}

impl<S: Scenario> Model for Search<S> {
    /// An error is the panic of a step.
    type State = Result<StateOf<S>, String>;
    /// An error is a panic of the scenario while it lists its inputs or timeouts.
    type Action = Result<Action<S::Node>, String>;

    fn init_states(&self) -> Vec<Self::State> {
        self.system.init_states().into_iter().map(Ok).collect()
    }

    fn actions(&self, state: &Self::State, actions: &mut Vec<Self::Action>) {
        if let Ok(state) = state
            && !self.is_stopping.load(Relaxed)
        {
            let mut possible = Vec::with_capacity(actions.capacity());
            match panics::catch(|| self.system.actions(state, &mut possible)) {
                Ok(()) => actions.extend(possible.into_iter().map(Ok)),
                Err(panic) => actions.push(Err(panic)),
            }
        }
    }

    fn next_state(&self, state: &Self::State, action: Self::Action) -> Option<Self::State> {
        let state = state.as_ref().ok()?;
        action.and_then(|action| panics::catch(|| self.system.successor(state, action))).transpose()
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![Property::<Self>::always(NO_BUG, |search, state| search.judge(state) == Ok(true))]
    }
}
