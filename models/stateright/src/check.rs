//! Ways to check a [`System`]: [`search`] visits every state, [`fuzz`] follows one random run, and [`sample`] follows many.

use std::io::{self, Write};
use std::num::NonZeroUsize;
use std::ops::Range;
use std::{error, fmt, thread};

use stateright::Expectation;

pub use crate::mistakes::Mistake;
use crate::run::{Bug, Run};
use crate::system::{Scenario, System};
use crate::{mistakes, odds};

/// How often [`search`] shows its progress. Most tests end sooner, and so stay silent.
const SECONDS_BETWEEN_LINES: u32 = 10;

/// The length of the input of each run of [`sample`]. Each byte makes the run longer.
const SAMPLE_BYTES: usize = 2_000;

/// Lets stateright visit every reachable state, on one thread, and returns the number of states.
///
/// It first looks for a [`Mistake`] in the scenario. For wrong hashes and nondeterminism, that is a test on a few random runs.
///
/// Every ten seconds, it shows its progress on standard error. It fails at the scenario's [limit](Scenario::max_states).
pub fn search<S: Scenario + Send + Sync + 'static>(system: System<S>) -> Result<usize, Failure> {
    let mut seconds = 0;

    search_on_threads(system, 1, &mut |states| {
        seconds += 1;
        if seconds % SECONDS_BETWEEN_LINES == 0 {
            // `cargo test` would hide the output of `eprintln!` until the test has failed.
            _ = writeln!(io::stderr(), "searching: {states} states after {seconds} s");
        }
    })
}

/// Returns the same result as [`search`], but uses all cores. Each second, `progress` gets the number of states so far.
pub fn search_on_all_cores<S: Scenario + Clone + Send + Sync + 'static>(
    system: System<S>,
    mut progress: impl FnMut(usize),
) -> Result<usize, Failure> {
    let cores = thread::available_parallelism().map_or(1, NonZeroUsize::get);

    match search_on_threads(system.clone(), cores, &mut progress) {
        // A parallel search can find a different counterexample each time. A single thread is deterministic.
        Err(Failure::Violated { .. } | Failure::Panicked { .. }) if cores > 1 => {
            search_on_threads(system, 1, &mut progress)
        }
        result => result,
    }
}

/// Follows one long random run, and checks the invariants in each of its states. Call it from a fuzz target or a property test.
///
/// The bytes choose the first actions and seed the rest of the run, so a few bytes are enough. The same bytes give the same
/// run on every platform and with every Rust release.
///
/// One run need not reach the `sometimes` properties, so only [`search`] and [`sample`] check those. A machine's panic is returned as a
/// [`Failure`], with its run.
pub fn fuzz<S: Scenario>(system: &System<S>, bytes: &[u8]) -> Result<(), Failure> {
    verdict(system, Run::follow_states(system, odds::sampler(system, bytes)))
}

/// Follows one long random run for each seed, taking the systems in turn. The same seeds always give the same runs.
///
/// This checks the invariants as [`fuzz`] does. In addition, some run must reach each `sometimes` property.
///
/// # Panics
/// If there are no systems.
pub fn sample<S: Scenario>(systems: &[System<S>], seeds: Range<u32>) -> Result<(), Failure> {
    assert!(!systems.is_empty(), "a sample needs at least one system");
    let mut unreached = S::properties();
    unreached.retain(|property| property.expectation == Expectation::Sometimes);

    for seed in seeds {
        let system = &systems[seed as usize % systems.len()];
        let mut bytes = seed.to_le_bytes().to_vec();
        bytes.resize(SAMPLE_BYTES, 0);

        let mut choose = odds::sampler(system, &bytes);
        let run = Run::follow_states(system, |state| {
            if state.paused_node().is_none() {
                unreached.retain(|witness| !(witness.condition)(system, state));
            }
            choose(state)
        });
        verdict(system, run)?;
    }

    unreached.first().map_or(Ok(()), |witness| Err(Failure::Unreached { property: witness.name }))
}

/// Like [`fuzz`], but each pair of bytes chooses the next action, and the run ends with the bytes. It finds fewer bugs per second.
pub fn walk<S: Scenario>(system: &System<S>, bytes: &[u8]) -> Result<(), Failure> {
    verdict(system, random_run(system, bytes))
}

/// Like [`walk`], but returns only the name of the violated invariant. That is faster, because nothing is shrunk.
///
/// # Panics
/// If `walk` would return any other failure.
pub fn violated_by_walk<S: Scenario>(system: &System<S>, bytes: &[u8]) -> Option<&'static str> {
    let run = random_run(system, bytes);
    if let Some(Bug::Violation(property)) = run.bug {
        return Some(property);
    }

    verdict(system, run).unwrap_or_else(|failure| panic!("{failure}"));
    None
}

/// Why a check has failed.
#[derive(Clone, PartialEq, Eq)]
#[non_exhaustive]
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
    /// A machine or the scenario panics, or a node sends a message that no host could deliver.
    Panicked {
        /// The location and the message of the panic.
        panic: String,
        /// The steps that lead to the panic, shrunk like those of a violation.
        steps: Vec<String>,
    },
    /// The scenario cannot be checked as it is.
    Mistaken(Mistake),
    /// A search has reached the scenario's limit without finding a bug. The remaining states are unchecked.
    TooLarge {
        /// The value of [`Scenario::max_states`].
        max_states: usize,
    },
}

impl From<Mistake> for Failure {
    fn from(mistake: Mistake) -> Self {
        Self::Mistaken(mistake)
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Violated { property, steps } => {
                write!(f, "This run violates \"{property}\":")?;
                write_steps(f, steps)
            }
            Self::Unreached { property } => write!(f, "No run reaches \"{property}\"."),
            Self::Panicked { panic, steps } => {
                write!(f, "This run ends in a panic:")?;
                write_steps(f, steps)?;
                write!(f, "\nIt {panic}")
            }
            Self::Mistaken(mistake) => mistake.fmt(f),
            Self::TooLarge { max_states } => write!(
                f,
                "The search is incomplete: it has too many states, or too long runs, for a limit of {max_states} states.\n\
                 Bound the scenario: limit its timeouts and inputs, so that no counter and no pile of messages grows for ever. \
                 If it is bounded already, raise `Scenario::max_states`."
            ),
        }
    }
}

/// `unwrap`, and a test that returns a failure, print it with `Debug`. A derived one would put the run on one line.
impl fmt::Debug for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

fn write_steps(f: &mut fmt::Formatter<'_>, steps: &[String]) -> fmt::Result {
    if steps.is_empty() {
        write!(f, "\n      The nodes start, and get the inputs of the setup.")?;
    }
    for (number, step) in (1..).zip(steps) {
        write!(f, "\n{number:>4}. {step}")?;
    }
    Ok(())
}

impl error::Error for Failure {}

fn search_on_threads<S: Scenario + Send + Sync + 'static>(
    system: System<S>,
    threads: usize,
    progress: &mut dyn FnMut(usize),
) -> Result<usize, Failure> {
    // An empty run finds the bugs of the start and the setup, and the mistakes that every check refuses.
    verdict(&system, Run::follow(&system, |_| None))?;
    mistakes::test_assumptions(&system)?;

    crate::search::run(system, threads, progress)
}

fn verdict<S: Scenario>(system: &System<S>, run: Run<'_, S>) -> Result<(), Failure> {
    mistakes::refuse_liveness(system)?;

    if run.bug.is_some() {
        return Err(counterexample(run));
    }
    // A fuzzer calls this for each input, so the slower test runs only if it can fail.
    if !run.has_message_or_input() {
        mistakes::refuse_standstill(system)?;
    }
    Ok(())
}

pub(crate) fn counterexample<S: Scenario>(run: Run<'_, S>) -> Failure {
    let shrunk = run.shrink();
    let steps = shrunk.steps_in_words();

    match shrunk.bug {
        Some(Bug::Violation(property)) => Failure::Violated { property, steps },
        Some(Bug::Panic(panic)) => Failure::Panicked { panic, steps },
        None => Mistake::Nondeterminism { step: format!("one of {steps:?}") }.into(),
    }
}

fn random_run<'a, S: Scenario>(system: &'a System<S>, bytes: &[u8]) -> Run<'a, S> {
    let (pairs, _) = bytes.as_chunks();
    let mut pairs = pairs.iter();
    Run::follow(system, |actions| odds::choose(actions, *pairs.next()?))
}
