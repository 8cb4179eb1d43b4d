//! Remembers how each state was first reached, and finds the way to it.

use serde::{Deserialize, Serialize};

use super::Graph;

/// Where a state was found.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(super) struct Place {
    pub(super) level: usize,
    pub(super) reached: Reached,
}

/// The step that led to a state, in 8 bytes.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(super) struct Reached {
    /// The number of the previous state, in the level before. 0 in the first level.
    pub(super) from: u32,
    /// The index of the action that led here. In the first level, the index of the initial state.
    pub(super) by: u32,
}

/// The actions that lead to a state. Its steps are followed back to the initial state, and the actions are then read off
/// forwards. `step` gets a level and the number of a state in it, and says how that state was reached.
pub(super) fn way<G: Graph, E>(
    graph: &G,
    place: Place,
    step: impl Fn(usize, usize) -> Result<Reached, E>,
) -> Result<Vec<G::Action>, E> {
    let (mut reached, mut numbers) = (place.reached, Vec::new());
    for level in (0..place.level).rev() {
        numbers.push(reached.by);
        reached = step(level, reached.from as usize)?;
    }
    let represent = |state: G::State| graph.represent(&state).unwrap_or(state);
    let steady = "the model gives the same answers every time";
    let mut state = represent(graph.initial().into_iter().nth(reached.by as usize).expect(steady));
    let mut way = Vec::new();
    for number in numbers.into_iter().rev() {
        let mut actions = Vec::new();
        graph.actions(&state, &mut actions);
        let action = actions.into_iter().nth(number as usize).expect(steady);
        state = represent(graph.next(&state, &action).expect(steady));
        way.push(action);
    }
    Ok(way)
}
