//! How bytes choose the actions of a random run.

use std::{iter, slice};

use althing::{Event, Machine};

use crate::system::{Action, Kind, Scenario, StateOf, System};

/// Timeouts and crashes are rare, or a run would seldom get as far as a leader or an award.
const WEIGHTS: [(Kind, usize); 5] =
    [(Kind::Delivery, 40), (Kind::Input, 30), (Kind::Continue, 20), (Kind::Timeout, 6), (Kind::Crash, 1)];

/// A run of `fuzz` has this many draws, and one more for each byte of its input. About a quarter of them yield an action.
const MIN_DRAWS: usize = 1_000;
/// After this many draws, `fuzz` decides again what to pause.
const DRAWS_PER_PAUSE: usize = 50;

/// Chooses the actions for `fuzz`.
///
/// Each draw picks a node, a kind of action, and one such action of that node. If the node has none, the draw is skipped.
/// That is much faster than listing all possible actions for each step.
///
/// Rare bugs often need a node that falls far behind. So at any time, each kind of action is paused on a quarter of the nodes.
/// For example, one node gets no messages for a while, although its timers still expire.
pub(crate) fn sampler<S: Scenario>(
    system: &System<S>,
    bytes: &[u8],
) -> impl FnMut(&StateOf<S>) -> Option<Action<S::Node>> {
    let tickets = tickets(|_| true);
    let mut dice = Dice { input: bytes.iter(), state: 0 };
    let mut draws = 0..MIN_DRAWS + bytes.len();
    let mut pauses = 0;
    let mut options = Vec::new();

    move |state| loop {
        if draws.next()? % DRAWS_PER_PAUSE == 0 {
            pauses = dice.roll() & dice.roll();
        }

        let kind = tickets[dice.below(tickets.len())];
        let id = match state.paused_node() {
            // No other node can act now. The pauses of this sampler don't apply, or the step would always end in a crash.
            Some(id) => id,
            None => {
                let position = dice.below(state.ids().len());
                let bit = (position * WEIGHTS.len() + kind as usize) % 64;
                if pauses & (1 << bit) != 0 {
                    continue;
                }
                state.ids().nth(position)?
            }
        };

        options.clear();
        system.add_actions(state, id, kind, &mut options);
        if !options.is_empty() {
            return Some(options.swap_remove(dice.below(options.len())));
        }
    }
}

/// Chooses an action for `walk`. The first byte draws a kind of action by its weight, and the second draws an action of that
/// kind. If each action had a weight of its own, a network full of messages would crowd out the timeouts and crashes.
///
/// One byte can select only among the first 256 actions of a kind.
pub(crate) fn choose<M: Machine>(mut actions: Vec<Action<M>>, bytes: [u8; 2]) -> Option<Action<M>> {
    let tickets = tickets(|kind| actions.iter().any(|action| kind_of(action) == kind));
    let kind = draw(tickets, bytes[0])?;

    actions.retain(|action| kind_of(action) == kind);
    draw(actions, bytes[1])
}

/// Each possible kind, repeated as often as its weight.
fn tickets(is_possible: impl Fn(Kind) -> bool) -> Vec<Kind> {
    let mut tickets = Vec::new();
    for (kind, weight) in WEIGHTS {
        if is_possible(kind) {
            tickets.extend(iter::repeat_n(kind, weight));
        }
    }
    tickets
}

fn draw<T>(mut options: Vec<T>, byte: u8) -> Option<T> {
    let index = usize::from(byte).checked_rem(options.len())?;
    Some(options.swap_remove(index))
}

fn kind_of<M: Machine>(action: &Action<M>) -> Kind {
    match action {
        Action::Step(_, Event::Message { .. }) => Kind::Delivery,
        Action::Step(_, Event::Input(_)) => Kind::Input,
        Action::Step(_, Event::Timer(_)) => Kind::Timeout,
        Action::Continue(_) => Kind::Continue,
        Action::Crash { .. } => Kind::Crash,
    }
}

/// A random generator that mixes one byte of the input into each number, until the input ends.
///
/// Inputs that begin alike give runs that begin alike, so a fuzzer can keep the beginning of a run and vary the rest.
/// The generator is written out here, so that no update of Rust or of a crate changes the run of a saved input.
struct Dice<'a> {
    input: slice::Iter<'a, u8>,
    state: u64,
}

impl Dice<'_> {
    /// The constants and shifts are those of SplitMix64.
    fn roll(&mut self) -> u64 {
        // No byte equals 256, so appending any byte to an input changes its run.
        let byte = self.input.next().map_or(256, |&byte| u64::from(byte));

        let mut bits = (self.state ^ byte).wrapping_add(0x9e37_79b9_7f4a_7c15);
        bits = (bits ^ (bits >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        bits = (bits ^ (bits >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        self.state = bits ^ (bits >> 31);
        self.state
    }

    /// A number in `0..limit`. Scaling is faster than taking the remainder.
    fn below(&mut self, limit: usize) -> usize {
        ((u128::from(self.roll()) * limit as u128) >> 64) as usize
    }
}
