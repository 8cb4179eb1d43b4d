//! Which inputs and timers have occurred in the walks and searches of a hunt. They are kept by name, because each round numbers
//! them anew.

use std::collections::{BTreeMap, BTreeSet};

use rustc_hash::FxHashSet;

use crate::faults::network::MAX_NODES;
use crate::space::Space;
use crate::space::live::LiveRun;
use crate::space::state::Action;
use crate::verify::coverage::{Coverage, name};

/// A variant of a timer with more values than this has a counter in it, such as a term. Its last values are bound to be missed.
const MAX_TIMERS_PER_SHAPE: usize = 8;

pub(super) struct Occurred {
    /// The declared inputs that have not had an effect yet.
    inputs: BTreeSet<String>,
    /// By shape, the timers that were armed, and whether each has expired.
    timers: BTreeMap<u32, BTreeMap<String, bool>>,
}

/// The same for one round of walks, by number.
#[derive(Default)]
pub(super) struct Round {
    armed: FxHashSet<u32>,
    taken: FxHashSet<u32>,
    versions: [u32; MAX_NODES],
    timers: Vec<u32>,
}

impl Round {
    /// Call it at the beginning of a run, and after each action.
    pub(super) fn see(&mut self, run: &LiveRun<'_>) {
        match run.actions().last() {
            None => self.versions = [0; MAX_NODES],
            Some(action @ (Action::Step(_) | Action::StepThenCrash(..))) => {
                self.taken.extend(action.stimulus())
            }
            Some(Action::Tick) => return,
            Some(_) => {}
        }
        for node in run.up() {
            if std::mem::replace(&mut self.versions[node.index()], run.version(node)) != run.version(node) {
                run.armed(node, &mut self.timers);
            }
        }
        self.armed.extend(self.timers.drain(..));
    }
}

impl Occurred {
    pub(super) fn new(space: &Space) -> Self {
        Self { inputs: space.behaviour.inputs().iter().filter_map(name).collect(), timers: BTreeMap::new() }
    }

    pub(super) fn add_round(&mut self, space: &Space, round: &Round) {
        let behaviour = &space.behaviour;
        for stimulus in round.armed.union(&round.taken).filter(|it| behaviour.sender(**it).is_none()) {
            let Some(name) = name(&behaviour.event(*stimulus)) else { continue };
            if !behaviour.is_timer(*stimulus) {
                self.inputs.remove(&name);
                continue;
            }
            let timers = self.timers.entry(behaviour.signature(*stimulus).shape).or_default();
            let has_expired = round.taken.contains(stimulus);
            if timers.len() <= MAX_TIMERS_PER_SHAPE || timers.contains_key(&name) {
                *timers.entry(name).or_default() |= has_expired;
            } else if has_expired {
                timers.values_mut().for_each(|it| *it = true);
            }
        }
    }

    pub(super) fn add_search(&mut self, coverage: &[Coverage]) {
        for name in coverage.iter().flat_map(|it| &it.covered) {
            self.inputs.remove(name);
            self.timers.values_mut().filter_map(|it| it.get_mut(name)).for_each(|it| *it = true);
        }
    }

    /// The inputs that never had an effect, and the timers that were armed but never expired.
    pub(super) fn missing(self) -> Vec<String> {
        let has_counter = |timers: &BTreeMap<_, bool>| {
            timers.len() > MAX_TIMERS_PER_SHAPE && timers.values().any(|has_expired| *has_expired)
        };
        let timers = self.timers.into_values().filter(|timers| !has_counter(timers)).flatten();
        self.inputs.into_iter().chain(timers.filter(|(_, has_expired)| !has_expired).map(|it| it.0)).collect()
    }
}
