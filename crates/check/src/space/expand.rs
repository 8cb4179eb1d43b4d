//! Computes the successors of many states at once.
//!
//! Most states differ only in their networks. So states with the same nodes are expanded together. What
//! can happen to the nodes, and how that changes a network, is looked up once for all of them. For each
//! single state, a few bit operations remain. They yield the [fingerprints](super::fingerprints) of its successors, and
//! only the successors that are new are built.

use std::ops::Range;

use crate::base::claim::Claim;
use crate::base::graph::{BATCH, Graph, Successors};
use crate::faults::network::Network;
use crate::space::Space;
use crate::space::fingerprints::{Sums, fingerprint};
use crate::space::messages::{Messages, split};
use crate::space::state::{Action, State};
use crate::space::transition::Effect;

/// With more effects than this at once, the tables of the space would not stay in the cache.
const EFFECTS: usize = 512;

impl Graph for Space {
    type State = State;
    type Action = Action;

    fn initial(&self) -> Vec<State> {
        vec![Space::initial(self)]
    }

    fn kind(&self, state: &State) -> u32 {
        state.nodes ^ state.left.mixed() ^ state.budgets.mixed()
    }

    fn fingerprint(&self, state: &State) -> u64 {
        self.fingerprint_of(state)
    }

    fn expand(&self, states: &[State], successors: &mut impl Successors<State>) {
        // Sorts states with the same nodes next to each other. If others get in between, it only takes
        // longer.
        let key = |state: &State| u64::from(self.kind(state)) << 32;
        let mut order: Vec<u64> = (0..).zip(states).map(|(i, state)| key(state) | i).collect();
        order.sort_unstable();
        let order: Vec<usize> = order.into_iter().map(|key| key as u32 as usize).collect();
        let is_monotone = self.settings.network == Network::Monotone;
        let belong_together = |a: &State, b| is_monotone && a.violated == 0 && a.is_like(b);
        let mut expansion = Expansion::default();
        for group in order.chunk_by(|a, b| belong_together(&states[*a], &states[*b])) {
            expansion.plan(self, states, group);
            let mut previous = &states[group[0]];
            for &from in group {
                expansion.sums.advance(&previous.network, &states[from].network);
                previous = &states[from];
                expansion.add(from, &states[from].network);
                if expansion.waiting >= BATCH {
                    expansion.offer(self, states, successors);
                }
            }
            if expansion.effects.len() >= EFFECTS {
                expansion.offer(self, states, successors);
                expansion.effects.clear();
            }
        }
        expansion.offer(self, states, successors);
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        self.enabled(state, actions);
    }

    fn next(&self, state: &State, action: &Action) -> Option<State> {
        self.apply(state, *action).filter(|next| next != state)
    }

    fn represent(&self, state: &State) -> Option<State> {
        (!self.is_representative(state)).then(|| self.representative(state).0)
    }

    fn claims(&self) -> Vec<Claim> {
        self.settings.claims.clone()
    }

    fn decide(&self, state: &State, asked: u64) -> u64 {
        self.judge(state, asked)
    }
}

/// Expands one group of states after another. The states of a group differ only in their networks.
#[derive(Default)]
struct Expansion {
    /// What can happen in the current group.
    actions: Vec<Action>,
    moves: Vec<Move>,
    /// The first sums are those of the state itself.
    sums: Sums,
    /// The effects of the current group, and of earlier ones.
    effects: Vec<Effect>,
    /// The first `waiting` successors have not been offered yet. The rest is spare capacity.
    origins: Vec<Origin>,
    fingerprints: Vec<u64>,
    waiting: usize,
}

/// Something that can happen to the nodes of a group of states.
struct Move {
    /// The index of its action, in a state that has all messages.
    number: u32,
    /// The message that must be in the network, as the index of a word and a bit in it. The bit is 0 if none must.
    needs: (usize, u64),
    /// The index of its effect.
    effect: u32,
    sums: Range<usize>,
    /// Whether it changes more than the network.
    changes_more: bool,
}

/// How to build a successor: the indices of a state, of an action in it, and of an effect.
#[derive(Clone, Copy, Default)]
struct Origin {
    from: u32,
    by: u32,
    effect: u32,
}

impl Expansion {
    /// Finds the moves of a group, and their sums for its first state.
    fn plan(&mut self, space: &Space, states: &[State], group: &[usize]) {
        let (first, mut varying) = (&states[group[0]], Messages::default());
        group[1..]
            .iter()
            .for_each(|i| first.network.compare(&states[*i].network, |word, bits| varying.add(word, bits)));
        // A state with the messages of all of them. What each can do is a part of what this one can do.
        let mut all = first.clone();
        varying.words().for_each(|(word, bits)| all.network.add(word, bits));
        self.moves.clear();
        self.sums.clear();
        let (index, nothing) = begin_effect(&mut self.effects, first);
        let own = self.sums.add(space, first, index, nothing);
        space.enabled_with_room(&all, &mut self.actions);
        let mut enabled = 0;
        for action in self.actions.drain(..) {
            let needs = action.stimulus().filter(|it| varying.contains(*it)).map_or((0, 0), split);
            let (index, effect) = begin_effect(&mut self.effects, first);
            let is_possible = space.work_out(&all, action, effect).is_some();
            let number = enabled;
            // `Space::enabled` leaves out what does not fit into its link.
            enabled += u32::from(is_possible || !space.is_ordered());
            if is_possible && (effect.changes(first) || effect.network.touches(&varying)) {
                let (sums, changes_more) =
                    (self.sums.add(space, first, index, effect), !effect.after.is_like(first));
                self.moves.push(Move { number, needs, effect: index as u32, sums, changes_more });
                continue;
            }
            self.effects.truncate(index);
            if needs.1 != 0 {
                // It leads nowhere, but the indices of the later actions depend on whether a state has it.
                self.moves.push(Move { number, needs, effect: 0, sums: own.clone(), changes_more: false });
            }
        }
        varying.iter().for_each(|message| self.sums.vary(space, &self.effects, message));
    }

    /// Adds the successors of the state that the sums are for.
    fn add(&mut self, from: usize, network: &Messages) {
        let room = self.waiting + self.moves.len();
        if self.origins.len() < room {
            self.origins.resize(room, Origin::default());
            self.fingerprints.resize(room, 0);
        }
        let (origins, fingerprints) = (&mut self.origins[..room], &mut self.fingerprints[..room]);
        let (sums, network) = (&self.sums.sums[..], network.as_words());
        let (own, mut waiting, mut disabled) = (sums[0], self.waiting, 0);
        // The processor cannot predict which moves are possible. So each is written, and overwritten if it does not count.
        for Move { number, needs: (word, bit), effect, sums: range, changes_more } in &self.moves {
            let after = &sums[range.clone()];
            origins[waiting] = Origin { from: from as u32, by: number - disabled, effect: *effect };
            fingerprints[waiting] = fingerprint(after);
            let is_enabled = network.get(*word).unwrap_or(&0) & bit == *bit;
            disabled += u32::from(!is_enabled);
            waiting += usize::from(is_enabled & (changes_more | (after[0] != own)));
        }
        self.waiting = waiting;
    }

    fn offer(&mut self, space: &Space, states: &[State], successors: &mut impl Successors<State>) {
        successors.offer(&self.fingerprints[..self.waiting], |i| {
            let Origin { from, by, effect } = self.origins[i];
            let next = self.effects[effect as usize].on(&states[from as usize]);
            (from as usize, by, space.represent(&next).unwrap_or(next))
        });
        self.waiting = 0;
    }
}

/// Adds an effect that changes nothing yet, and returns it with its index. `Vec::push` would build it on the stack and copy it.
#[inline]
fn begin_effect<'a>(effects: &'a mut Vec<Effect>, state: &State) -> (usize, &'a mut Effect) {
    let index = effects.len();
    effects.resize_with(index + 1, || Effect::none(state));
    (index, &mut effects[index])
}
