//! Looks for a violation at random.

use std::collections::HashSet;
use std::convert::Infallible;
use std::hash::BuildHasher;
use std::time::Duration;

use foldhash::quality::FixedState;
use rustc_hash::FxBuildHasher;

use crate::base::limits::{Cut, LOOK, Limits, Progress, memory_held};
use crate::search::Exploration;
use crate::search::watch::Watcher;
use crate::space::Space;
use crate::space::messages::numbers;
use crate::space::state::{Action, State};
use crate::verify::findings::Findings;
use crate::verify::{Searched, Verifier, guarded};
use crate::walk::Walk;

/// The clock is read only once in this many steps.
const STEPS_PER_LOOK: usize = 64;

impl Space {
    /// Takes up to this many random walks, until an invariant is violated. Use it if a complete search would take too
    /// long to find the violation. It finds the same one each time, unless a limit ends it early. The counterexample has
    /// only the steps that are needed, but a shorter one may exist.
    ///
    /// Each walk has at most `steps` steps. Short walks find more if the [prologue](crate::Cluster::prologue) leads to
    /// an interesting moment. Walks don't use symmetry. They prove no invariant, but they can find witnesses. Each distinct
    /// state takes about 16 bytes.
    pub fn verify_at_random(&self, walks: u64, steps: usize, limits: &Limits) -> Findings {
        if let Some(space) = self.by_pasts() {
            return space.verify_at_random(walks, steps, limits);
        }
        let Ok(findings) = guarded(self, limits, || {
            let watcher = Watcher::new(self, limits);
            Ok::<_, Infallible>(Verifier::new(self, &watcher).conclude(
                sample(self, (0..walks).map(|seed| (Walk::new(self), seed, steps)), &watcher),
                Searched::AtRandom,
            ))
        });
        findings
    }
}

/// Takes these walks, each with its seed and its greatest length.
pub(super) fn sample<'a>(
    space: &Space,
    walks: impl Iterator<Item = (Walk<'a>, u64, usize)>,
    watcher: &Watcher,
) -> Exploration<Action> {
    let mut found = vec![None; space.claims().len()];
    let (mut seen, mut unwitnessed) = (HashSet::with_hasher(FxBuildHasher), space.witnesses());
    let (mut progress, mut cut, mut next_look) = (Progress::default(), None, Duration::ZERO);
    for (mut walk, seed, steps) in walks {
        let mut see = |state: &State, way: &[Action]| {
            if seen.insert(FixedState::default().hash_one(state)) {
                for index in numbers(0, unwitnessed).filter(|index| space.is_true(*index as usize, state)) {
                    unwitnessed &= !(1 << index);
                    found[index as usize] = Some(way.to_vec());
                }
            }
            progress.states += 1;
            progress.depth = progress.depth.max(way.len());
            if progress.states % STEPS_PER_LOOK == 1 && watcher.elapsed() >= next_look {
                (progress.unique_states, progress.elapsed) = (seen.len(), watcher.elapsed());
                next_look = progress.elapsed + LOOK;
                progress.memory = progress.memory.max(memory_held());
                cut = cut.or(watcher.limits.look(&progress));
            }
            cut.is_some()
        };
        let violation = walk.wander_seeing(seed, steps, &mut see).err();
        see(walk.state(), walk.actions());
        if let Some(violation) = violation {
            // Several properties may have the same name. A flaw has the name of none, and is found again later.
            let named = space.claims().iter().enumerate();
            let named = named.filter(|(_, claim)| claim.name == violation.property && !claim.is_witness());
            if let Some((index, _)) = named.min_by_key(|(index, _)| space.is_true(*index, walk.state())) {
                found[index] = Some(violation.actions);
            }
            cut = Some(Cut::Found);
        }
        if cut.is_some() {
            break;
        }
    }
    (progress.unique_states, progress.elapsed) = (seen.len(), watcher.elapsed());
    progress.memory = progress.memory.max(memory_held());
    // Walks prove nothing.
    Exploration { progress, cut: cut.or(Some(Cut::Sampled)), found, table_bytes: 0 }
}
