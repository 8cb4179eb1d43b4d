//! What a search needs to know of the thing that it searches.

use std::fmt::Debug;
use std::hash::{BuildHasher, Hash};

use foldhash::quality::FixedState;

use crate::base::claim::Claim;

/// The most properties that one search can check.
pub const MAX_PROPERTIES: usize = u64::BITS as usize;

/// It pays to look up this many successors at once: the processor then waits for many reads from memory at the same time.
pub(crate) const BATCH: usize = 2048;

/// Something to search: states, and the actions that lead from one to the next.
pub trait Graph: Sync {
    /// A state. Equal states are explored once.
    type State: Clone + Hash + Eq + Debug + Send + Sync;
    /// Something that can happen in a state.
    type Action: Clone + PartialEq + Debug;

    /// The initial states.
    fn initial(&self) -> Vec<Self::State>;

    /// Adds everything that can happen in a state. It must add the same actions in the same order every
    /// time.
    fn actions(&self, state: &Self::State, actions: &mut Vec<Self::Action>);

    /// The state after an action. `None` if the action changes nothing.
    fn next(&self, state: &Self::State, action: &Self::Action) -> Option<Self::State>;

    /// The properties, at most [`MAX_PROPERTIES`].
    fn claims(&self) -> Vec<Claim>;

    /// Checks the properties in `asked`, where bit `i` is property `i`. Returns the invariants that are
    /// false in this state and the `sometimes` properties that are true.
    fn decide(&self, state: &Self::State, asked: u64) -> u64;

    /// The state to explore instead of this one, if they are alike: it must have the same properties,
    /// and successors that are alike.
    fn represent(&self, _: &Self::State) -> Option<Self::State> {
        None
    }

    /// A key for grouping states. The search tries to pass states with the same one to [`Self::expand`] together.
    fn kind(&self, _: &Self::State) -> u32 {
        0
    }

    /// 64 bits that stand for a state that represents itself. States with the same bits count as one, so all bits must look
    /// random.
    fn fingerprint(&self, state: &Self::State) -> u64 {
        FixedState::default().hash_one(state)
    }

    /// Offers the successors of several states. Implement it if your graph is faster with many states at once, or knows the
    /// fingerprint of a successor without building it.
    fn expand(&self, states: &[Self::State], successors: &mut impl Successors<Self::State>) {
        let (mut actions, mut fingerprints, mut batch) = (Vec::new(), Vec::new(), Vec::new());
        for (from, state) in states.iter().enumerate() {
            self.actions(state, &mut actions);
            for (by, action) in (0..).zip(actions.drain(..)) {
                let Some(next) = self.next(state, &action) else { continue };
                let next = self.represent(&next).unwrap_or(next);
                fingerprints.push(self.fingerprint(&next));
                batch.push(Some((from, by, next)));
            }
            // These states may be large, and should still be in the cache when they are dropped.
            if batch.len() >= BATCH / 16 || from + 1 == states.len() {
                successors.offer(&fingerprints, |i| batch[i].take().expect("a successor is built only once"));
                fingerprints.clear();
                batch.clear();
            }
        }
    }
}

/// Takes the successors that [`Graph::expand`] finds.
pub trait Successors<T> {
    /// Offers successors by the [fingerprints](Graph::fingerprint) of their representatives. For each that is new, `build` is
    /// called with its index. It returns the index of the state that the successor comes from, the index of the action, and
    /// the representative.
    fn offer(&mut self, fingerprints: &[u64], build: impl FnMut(usize) -> (usize, u32, T));
}
