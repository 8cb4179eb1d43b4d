//! Finds mistakes that would let a scenario pass without being checked.

use std::collections::HashMap;
use std::hash::{BuildHasher, Hash, RandomState};
use std::{fmt, iter};

use althing::{Event, Op};
use stateright::{Expectation, Model};

use crate::run::Run;
use crate::system::{Action, Scenario, StateOf, System};
use crate::{odds, panics};

/// Before a search, this many random runs test the hashes and the determinism.
const RUNS: u8 = 32;
/// Each of those runs is repeated this often.
const REPETITIONS: usize = 3;

/// A mistake in a scenario or its machine that would make a verdict meaningless.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Mistake {
    /// The scenario has an `eventually` property. A [`System`] has no fairness, so it cannot check liveness.
    Liveness {
        /// The name of the property.
        property: &'static str,
    },
    /// No node gets a message or an input, no crash changes a machine, and each timeout only stops or restarts its own timer.
    NothingHappens,
    /// Two different values have the same hash. stateright knows a state only by its hash, so it would skip one of them.
    IncompleteHash {
        /// The two values, as `Debug` prints them.
        values: [String; 2],
    },
    /// The same actions lead to different states. A search would explore only one of them.
    Nondeterminism {
        /// The first action whose result varies.
        step: String,
    },
}

impl fmt::Display for Mistake {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Liveness { property } => write!(
                f,
                "\"{property}\" is an `eventually` property, but a system has no fairness, so it cannot check liveness. \
                 Use `sometimes`, or a liveness goal of althing-check."
            ),
            Self::NothingHappens => {
                write!(
                    f,
                    "Nothing happens once the nodes have started. Does the scenario lack its `inputs` or its `setup`?"
                )
            }
            Self::IncompleteHash { values: [first, second] } => write!(
                f,
                "These two values differ, but have the same hash, so a search would skip one. Derive `Hash` for every field.\n  \
                 {first}\n  {second}"
            ),
            Self::Nondeterminism { step } => write!(
                f,
                "This step is not deterministic: {step}\nDoes it depend on the order of a `HashSet` or `HashMap`, on a clock, \
                 or on randomness?"
            ),
        }
    }
}

pub(crate) fn refuse_liveness<S: Scenario>(system: &System<S>) -> Result<(), Mistake> {
    match system.properties().iter().find(|property| property.expectation == Expectation::Eventually) {
        Some(property) => Err(Mistake::Liveness { property: property.name }),
        None => Ok(()),
    }
}

/// Refuses a system without a setup if every action of its initial state [is idle](is_idle).
pub(crate) fn refuse_standstill<S: Scenario>(system: &System<S>) -> Result<(), Mistake> {
    let start = system.initial_state();
    let mut actions = Vec::new();
    system.actions(&start, &mut actions);

    if system.scenario.setup().is_empty() && actions.iter().all(|action| is_idle(system, &start, action)) {
        return Err(Mistake::NothingHappens);
    }
    Ok(())
}

/// An idle action leaves every machine as it is. It is a crash, or a timeout that only stops or restarts its own timer.
fn is_idle<S: Scenario>(system: &System<S>, state: &StateOf<S>, action: &Action<S::Node>) -> bool {
    let expired_timer = match action {
        Action::Crash { .. } => None,
        Action::Step(_, Event::Timer(timer)) => Some(*timer),
        Action::Step(..) | Action::Continue(_) => return false,
    };

    let mut next = state.clone();
    let mut ops = Vec::new();
    let outcome =
        panics::catch(|| system.apply_and_observe(&mut next, action, &mut |op| ops.push(op.clone())));

    if let Some(timer) = expired_timer {
        ops.retain(|op| *op != Op::Arm(timer) && *op != Op::Disarm(timer));
        if !ops.is_empty() {
            return false;
        }
    }
    outcome.is_ok() && next.machines().eq(state.machines())
}

/// Tests two assumptions of a search on random runs: different states have different hashes, and a step has one result.
pub(crate) fn test_assumptions<S: Scenario>(system: &System<S>) -> Result<(), Mistake> {
    let mut machines = Hashes::new();
    let mut histories = Hashes::new();
    let mut events = Hashes::new();

    for seed in 0..RUNS {
        let run = random_run(system, seed);

        for (action, state) in &run {
            for machine in iter::zip(state.ids(), state.machines().cloned()) {
                machines.insert(machine)?;
            }
            histories.insert(state.history.clone())?;
            if let Some(Action::Step(_, event)) = action {
                events.insert(event.clone())?;
            }
        }

        // A repetition begins with new nodes, because the clone of a `HashSet` keeps its order.
        for _ in 0..REPETITIONS {
            let repetition = random_run(system, seed);

            if let Some(((action, _), _)) = iter::zip(&run, &repetition).find(|(first, again)| first != again)
            {
                let step = action
                    .as_ref()
                    .map_or("the start or the setup".to_owned(), |action| system.format_action(action));
                return Err(Mistake::Nondeterminism { step });
            }
        }
    }
    Ok(())
}

/// A state of a run, and the action that has led to it. The first state has none.
type Visit<S> = (Option<Action<<S as Scenario>::Node>>, StateOf<S>);

/// The run ends early at a bug, which the search will report.
fn random_run<S: Scenario>(system: &System<S>, seed: u8) -> Vec<Visit<S>> {
    let seed = [seed];
    let mut sample = odds::sampler(system, &seed);
    let mut visits = Vec::new();
    let mut latest_action = None;

    Run::follow_states(system, |state| {
        visits.push((latest_action.take(), state.clone()));
        latest_action = sample(state);
        latest_action.clone()
    });
    visits
}

/// The values that have been seen, by their hashes.
struct Hashes<T> {
    hasher: RandomState,
    values: HashMap<u64, T>,
}

impl<T: Clone + Eq + Hash + fmt::Debug> Hashes<T> {
    fn new() -> Self {
        Self { hasher: RandomState::new(), values: HashMap::new() }
    }

    fn insert(&mut self, value: T) -> Result<(), Mistake> {
        let earlier = self.values.entry(self.hasher.hash_one(&value)).or_insert_with(|| value.clone());

        if *earlier != value {
            return Err(Mistake::IncompleteHash { values: [format!("{earlier:?}"), format!("{value:?}")] });
        }
        Ok(())
    }
}
