//! Computes the fingerprints of successors without building them.
//!
//! Every message has a random key. The *sum* of a state is a hash of everything but its network, combined with the keys of
//! its messages by exclusive or (Zobrist 1970). So if two states differ in a few messages, the sums of their successors
//! differ by a few keys.
//!
//! With symmetry, a state has one sum for each renaming that leads to the nodes of its representative. States that are alike
//! have the same sums, in another order.

use std::hash::BuildHasher;
use std::ops::Range;

use foldhash::quality::FixedState;

use crate::space::Space;
use crate::space::messages::{Messages, numbers};
use crate::space::state::State;
use crate::space::transition::Effect;

/// The sums of the successors of one state after another. These states differ only in their networks.
#[derive(Default)]
pub(super) struct Sums {
    /// For each effect, one sum for each of its renamings.
    pub(super) sums: Vec<u64>,
    /// For each sum, the index of its effect, and that of its renaming in `networks`.
    columns: Vec<(usize, usize)>,
    /// The keys of the first state's network, for the renamings that were needed so far.
    networks: Vec<(u16, u64)>,
    /// The keys of a single message, for the same renamings.
    keys: Vec<u64>,
    /// For each message that only some of the states have, a row that says how it changes each sum.
    rows: Vec<u64>,
    /// Where the row of such a message starts.
    starts: Vec<usize>,
}

impl Sums {
    pub(super) fn clear(&mut self) {
        self.sums.clear();
        self.columns.clear();
        self.networks.clear();
        self.rows.clear();
    }

    /// Adds the sums of the first state after the effect with this index. Returns where they are.
    pub(super) fn add(
        &mut self,
        space: &Space,
        first: &State,
        index: usize,
        effect: &Effect,
    ) -> Range<usize> {
        let start = self.sums.len();
        let (rest, renamings) = space.hash_but_network(&effect.after);
        for &renaming in renamings {
            let place = self.networks.iter().position(|(known, _)| *known == renaming).unwrap_or_else(|| {
                self.networks.push((renaming, space.keys(first.network.words(), renaming)));
                self.networks.len() - 1
            });
            let (_, before) = self.networks[place];
            self.sums.push(rest ^ before ^ space.keys(effect.network.flips(&first.network), renaming));
            self.columns.push((index, place));
        }
        start..self.sums.len()
    }

    /// Prepares for states that differ in this message. All effects must have been added.
    pub(super) fn vary(&mut self, space: &Space, effects: &[Effect], message: u32) {
        self.starts.resize(self.starts.len().max(message as usize + 1), 0);
        self.starts[message as usize] = self.rows.len();
        self.keys.clear();
        self.keys.extend(self.networks.iter().map(|(renaming, _)| space.key(message, *renaming)));
        // If an effect adds or removes the message, it does not matter whether it was there.
        self.rows.extend(self.columns.iter().map(|(effect, place)| {
            if effects[*effect].network.decides(message) { 0 } else { self.keys[*place] }
        }));
    }

    /// Goes on from the state with one network to that with another.
    #[inline]
    pub(super) fn advance(&mut self, from: &Messages, to: &Messages) {
        let (sums, rows, starts) = (&mut self.sums[..], &self.rows[..], &self.starts[..]);
        from.compare(to, |word, bits| {
            for message in numbers(word, bits) {
                sums.iter_mut().zip(&rows[starts[message as usize]..]).for_each(|(sum, key)| *sum ^= key);
            }
        });
    }
}

impl Space {
    /// The fingerprint of a single state. States that are alike have the same one.
    pub(super) fn fingerprint_of(&self, state: &State) -> u64 {
        let (rest, renamings) = self.hash_but_network(state);
        let sums = renamings.iter().map(|renaming| rest ^ self.keys(state.network.words(), *renaming));
        fingerprint(&sums.collect::<Vec<_>>())
    }

    /// A hash of the representative without its network, and the renamings that lead to its nodes.
    fn hash_but_network(&self, state: &State) -> (u64, &[u16]) {
        let State { nodes, network: _, violated, left, budgets, cut } = *state;
        let (nodes, renamings) = self.nodes_represented(nodes);
        (FixedState::default().hash_one((nodes, budgets, violated, left.bits(), cut)), renamings)
    }

    #[inline]
    fn keys(&self, words: impl Iterator<Item = (usize, u64)>, renaming: u16) -> u64 {
        let mut keys = 0;
        for (word, bits) in words {
            numbers(word, bits).for_each(|message| keys ^= self.key(message, renaming));
        }
        keys
    }

    #[inline]
    fn key(&self, message: u32, renaming: u16) -> u64 {
        scramble(
            (u64::from(self.renamed_stimulus(message, renaming)) + 1).wrapping_mul(0x9e37_79b9_7f4a_7c15),
        )
    }
}

/// The fingerprint of a state with these sums, in any order.
#[inline]
pub(super) fn fingerprint(sums: &[u64]) -> u64 {
    if let [sum] = sums {
        return scramble(*sum);
    }
    // They are added modulo the prime 2⁶⁴ − 59. Modulo 2⁶⁴, a sum that occurs twice would lose a bit.
    let total: u128 = sums.iter().map(|sum| u128::from(scramble(*sum))).sum();
    (total as u64).wrapping_add(59 * (total >> 64) as u64)
}

/// A permutation that looks random: the last step of SplitMix64 (Steele, Lea and Flood 2014).
#[inline]
fn scramble(bits: u64) -> u64 {
    let bits = (bits ^ bits >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let bits = (bits ^ bits >> 27).wrapping_mul(0x94d0_49bb_1331_11eb);
    bits ^ bits >> 31
}
