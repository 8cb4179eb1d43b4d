//! Two ways to check a [`System`]: [`search`] visits every state, and [`fuzz`] follows one random run.

use std::num::NonZeroUsize;
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};
use std::{error, fmt, panic};

use stateright::{Checker, Expectation, HasDiscoveries, Model};

use crate::odds;
use crate::run::Run;
use crate::system::{Scenario, System};

/// Lets stateright visit every reachable state, on one thread, and returns the number of states.
///
/// # Panics
/// If a machine panics. The message names the step that caused it.
pub fn search<S: Scenario + Send + Sync + 'static>(system: System<S>) -> Result<usize, Failure> {
    search_on_threads(system, 1, &mut |_| {})
}

/// Returns the same result as [`search`], but uses all cores. Each second, `progress` gets the number of states so far.
pub fn search_on_all_cores<S: Scenario + Clone + Send + Sync + 'static>(
    system: System<S>,
    mut progress: impl FnMut(usize),
) -> Result<usize, Failure> {
    let cores = thread::available_parallelism().map_or(1, NonZeroUsize::get);

    match search_on_threads(system.clone(), cores, &mut progress) {
        // A parallel search can find a different counterexample each time. A single thread is deterministic.
        Err(Failure::Violated { .. }) if cores > 1 => search_on_threads(system, 1, &mut progress),
        result => result,
    }
}

/// Follows one long random run, and checks the invariants in each of its states. Call it from a fuzz target or a property test.
///
/// The bytes choose the first actions and seed the rest of the run, so a few bytes are enough. The same bytes give the same
/// run on every platform and with every Rust release.
///
/// One run need not reach the `sometimes` properties, so only [`search`] checks those.
pub fn fuzz<S: Scenario>(system: &System<S>, bytes: &[u8]) -> Result<(), Failure> {
    verdict(Run::follow_states(system, odds::sampler(system, bytes)))
}

/// Like [`fuzz`], but each pair of bytes chooses the next action, and the run ends with the bytes. It finds fewer bugs per second.
pub fn walk<S: Scenario>(system: &System<S>, bytes: &[u8]) -> Result<(), Failure> {
    verdict(random_run(system, bytes))
}

/// Like [`walk`], but returns only the name of the violated invariant. That is faster, because nothing is shrunk.
pub fn violated_by_walk<S: Scenario>(system: &System<S>, bytes: &[u8]) -> Option<&'static str> {
    random_run(system, bytes).violated
}

/// Why a check has failed.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Failure {
    /// A run violates an invariant.
    Violated {
        /// The name of the invariant.
        property: &'static str,
        /// The steps of the counterexample, each with its writes and outputs. It is shrunk until no single step can be removed.
        steps: Vec<String>,
    },
    /// No run reaches a `sometimes` property, so the invariants may hold only because too little happens.
    Unreached {
        /// The name of the property.
        property: &'static str,
    },
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Violated { property, steps } => {
                write!(f, "This run violates \"{property}\":")?;
                for (number, step) in (1..).zip(steps) {
                    write!(f, "\n{number:>4}. {step}")?;
                }
                Ok(())
            }
            Self::Unreached { property } => write!(f, "No run reaches \"{property}\"."),
        }
    }
}

impl error::Error for Failure {}

fn search_on_threads<S: Scenario + Send + Sync + 'static>(
    system: System<S>,
    threads: usize,
    progress: &mut dyn FnMut(usize),
) -> Result<usize, Failure> {
    let mut checker = system.checker().threads(threads).finish_when(HasDiscoveries::AnyFailures).spawn_bfs();
    join(checker.handles(), &mut || progress(checker.unique_state_count()));
    let system = checker.model();

    let mut unreached = None;
    for property in system.properties() {
        match (property.expectation, checker.discovery(property.name)) {
            (Expectation::Always, Some(path)) => {
                return Err(violation(Run::replay(system, path.into_actions())));
            }
            (Expectation::Sometimes, None) => unreached = Some(property.name),
            (Expectation::Always, None) | (Expectation::Sometimes, Some(_)) => {}
            (Expectation::Eventually, _) => panic!("a system has no fairness, so it cannot check liveness"),
        }
    }

    match unreached {
        Some(property) => Err(Failure::Unreached { property }),
        None => Ok(checker.unique_state_count()),
    }
}

/// Waits for the checker's threads. Unlike stateright's own `join`, this keeps the message of a thread's panic.
fn join(threads: Vec<JoinHandle<()>>, each_second: &mut dyn FnMut()) {
    let mut last_call = Instant::now();
    while !threads.iter().all(JoinHandle::is_finished) {
        thread::sleep(Duration::from_millis(2));

        if last_call.elapsed() >= Duration::from_secs(1) {
            last_call = Instant::now();
            each_second();
        }
    }

    if let Err(payload) = threads.into_iter().try_for_each(JoinHandle::join) {
        panic::resume_unwind(payload);
    }
}

fn verdict<S: Scenario>(run: Run<'_, S>) -> Result<(), Failure> {
    match run.violated {
        Some(_) => Err(violation(run)),
        None => Ok(()),
    }
}

fn violation<S: Scenario>(run: Run<'_, S>) -> Failure {
    let shrunk = run.shrink();
    Failure::Violated {
        property: shrunk.violated.expect("the run violates an invariant"),
        steps: shrunk.steps_in_words(),
    }
}

fn random_run<'a, S: Scenario>(system: &'a System<S>, bytes: &[u8]) -> Run<'a, S> {
    let (pairs, _) = bytes.as_chunks();
    let mut pairs = pairs.iter();
    Run::follow(system, |actions| odds::choose(actions, *pairs.next()?))
}
