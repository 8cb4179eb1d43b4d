//! Searches a space for a certain state, whatever its properties say.

use crate::base::claim::Claim;
use crate::base::graph::{Graph, Successors};
use crate::base::limits::Limits;
use crate::faults::network::Network;
use crate::search::{Exploration, search, search_reduced_towards, search_until};
use crate::space::Space;
use crate::space::state::{Action, State};

const WANTED: &str = "wanted";

/// Shows `is_wanted` each reachable state until it returns `true`. The only entry of `found` is the shortest way there.
///
/// It uses one thread, because several would number the states differently in each run.
pub(crate) fn towards(
    space: &Space,
    is_wanted: &(dyn Fn(&State) -> bool + Sync),
    limits: &Limits,
) -> Exploration<Action> {
    search(&Towards { space, is_wanted }, &alone(limits))
}

/// The same with the reduced search, so `is_wanted` must look only at the nodes. The way has the nodes' own names.
pub(crate) fn reduced_towards(
    space: &Space,
    is_wanted: &(dyn Fn(&State) -> bool + Sync),
    limits: &Limits,
) -> Exploration<Action> {
    search_reduced_towards(space, is_wanted, &alone(limits))
}

/// A run to a wanted state with the nodes' own names, and that state. With the default network, `is_wanted` must look
/// only at the nodes, and the run is only shrunk if the shortest takes [too many](Space::shortest_within) states, or
/// more than half of the time.
pub(crate) fn run_to(
    space: &Space,
    is_wanted: &(dyn Fn(&State) -> bool + Sync),
    limits: &Limits,
) -> Option<(Vec<Action>, State)> {
    let can_reduce = space.settings.network == Network::Monotone;
    let is_enough = |states, _| can_reduce && states > space.settings.shortest_within;
    let time = limits.time.map(|time| if can_reduce { time / 2 } else { time });
    let mut full = search_until(&Towards { space, is_wanted }, &Limits { time, ..alone(limits) }, is_enough);
    if let Some(way) = full.found.pop()? {
        return space.concrete(&way);
    }
    let limits = can_reduce.then(|| limits.after(full.progress.elapsed))?;
    let run = space.shrink(reduced_towards(space, is_wanted, &limits).found.pop()??, is_wanted);
    space.follow(&run).map(|end| (run, end))
}

fn alone(limits: &Limits) -> Limits {
    Limits { until: Some(WANTED), threads: 1, ..limits.clone() }
}

struct Towards<'a> {
    space: &'a Space,
    is_wanted: &'a (dyn Fn(&State) -> bool + Sync),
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
        vec![Claim::sometimes(WANTED)]
    }

    fn decide(&self, state: &State, asked: u64) -> u64 {
        u64::from(asked != 0 && (self.is_wanted)(state))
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
