//! Looks for a violation at random.

use std::time::Instant;

use crate::check::Report;
use crate::limits::{Cut, Limits, Progress, memory_held};
use crate::search::Exploration;
use crate::space::Space;
use crate::walk::Walk;

impl Space {
    /// Takes up to this many random walks, until an invariant is violated. Use it if a complete search would take too
    /// long to find the violation. It finds the same one each time, unless a limit ends it early. The counterexample has
    /// only the steps that are needed, but a shorter one may exist.
    ///
    /// Each walk has at most `steps` steps. Short walks find more if the [prologue](crate::Cluster::prologue) leads to
    /// an interesting moment.
    pub fn check_at_random(&self, walks: u64, steps: usize, limits: &Limits) -> Report {
        let start = Instant::now();
        let mut found = vec![None; self.claims().len()];
        let (mut taken, mut cut) = (0, None);
        for seed in 0..walks {
            let mut walk = Walk::new(self);
            let violated = walk.wander(seed, steps, || false).err();
            taken += walk.actions().len();
            cut = limits.look(&progress(taken, steps, start));
            if let Some(violation) = violated {
                let place = self.claims().iter().position(|claim| claim.name == violation.property);
                if let Some(found) = place.and_then(|place| found.get_mut(place)) {
                    *found = Some(violation.actions);
                }
                cut = Some(Cut::Found);
            }
            if cut.is_some() {
                break;
            }
        }
        let progress = progress(taken, steps, start);
        // Walks prove nothing.
        let cut = cut.or(Some(Cut::Sampled));
        self.report(Exploration { progress, cut, found, table_bytes: 0 }, |property, actions| {
            let name = self.claims()[property].name;
            self.shrink(actions, |state| self.violates(state, name))
        })
    }
}

/// How far the walks have come. Each step counts as a state, although many are the same.
fn progress(taken: usize, depth: usize, start: Instant) -> Progress {
    let (elapsed, memory) = (start.elapsed(), memory_held());
    Progress { states: taken, unique_states: taken, queue: 0, depth, elapsed, memory, estimate: None }
}
