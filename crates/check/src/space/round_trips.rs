//! Saturation across random draws.
//!
//! A node that gossips to a random peer changes twice: it waits for a draw, and is then as it was. Such a *round trip* only
//! adds messages, although none of its steps does only that. So saturation takes it like a single step. The argument of
//! `search/reduced` needs no more than that these are real steps, and that their result subsumes their start. The search
//! still reaches and judges the states in between, when it expands the saturated state.

use crate::space::Space;
use crate::space::behaviour::{Life, Outcome};
use crate::space::messages::{Messages, numbers};
use crate::space::state::{Action, State};

/// Longer or more numerous sequences of draws are left to the search.
const MAX_DRAWS: usize = 4;
const MAX_SEQUENCES: usize = 256;

/// A step of a node that waits for no draw, and draws that lead it back to the same cell.
#[derive(Clone, Default)]
pub(crate) struct RoundTrip {
    stimuli: Vec<u32>,
    sends: Messages,
}

impl RoundTrip {
    fn then(&self, step: &Outcome) -> Self {
        let mut longer = self.clone();
        longer.stimuli.extend(step.stimulus);
        step.sends.words().for_each(|(word, bits)| longer.sends.add(word, bits));
        longer
    }
}

impl Space {
    /// Takes the round trips that begin with these stimuli and do nothing but add messages.
    pub(super) fn take_round_trips(
        &self,
        state: &mut State,
        stimuli: &Messages,
        taken: &mut impl FnMut(u32),
    ) {
        for (word, bits) in stimuli.words() {
            let cell = self.cells(state)[self.locate(word).0];
            let returning =
                self.known(cell, word).returns.yes(word, bits, |it| !self.round_trips(cell, it).is_empty());
            for trip in numbers(word, returning).flat_map(|stimulus| self.round_trips(cell, stimulus)) {
                if let Some(network) = self.network_after(state, trip) {
                    state.network = network;
                    trip.stimuli.iter().for_each(|stimulus| taken(*stimulus));
                }
            }
        }
    }

    /// `None` if it sends nothing new, if the history notices it, or if a message is dropped as dead on the way.
    fn network_after(&self, state: &State, trip: &RoundTrip) -> Option<Messages> {
        if state.network.includes(&trip.sends) {
            return None;
        }
        let end =
            trip.stimuli.iter().try_fold(state.clone(), |state, it| self.apply(&state, Action::Step(*it)))?;
        (end.nodes == state.nodes && end.network.includes(&state.network)).then_some(end.network)
    }

    fn round_trips(&self, cell: u32, stimulus: u32) -> &[RoundTrip] {
        let first = self.step_of(cell, stimulus);
        if self.draws(first.after).is_empty() || !self.draws(cell).is_empty() {
            return &[];
        }
        self.tables.round_trips.at(first.deed).get_or_init(|| {
            let mut trips = Vec::new();
            let mut open = vec![(RoundTrip::default().then(first), first.after)];
            for _ in 0..MAX_DRAWS {
                if open.len() > MAX_SEQUENCES {
                    break;
                }
                for (trip, at) in std::mem::take(&mut open) {
                    for step in self.draws(at).iter().map(|draw| self.step_of(at, *draw)) {
                        if step.after == cell {
                            trips.push(trip.then(step))
                        } else {
                            open.push((trip.then(step), step.after))
                        }
                    }
                }
            }
            trips
        })
    }

    /// The draws that a cell can take at once. A bound or a deadline comes first.
    fn draws(&self, cell: u32) -> &[u32] {
        let can_draw = self.behaviour.life(cell) == Life::Up && self.offers(cell).overdue.is_empty();
        if can_draw { &self.offers(cell).choices } else { &[] }
    }
}
