//! Saturation: takes at once every step that only adds messages. `search/reduced` says why that is sound.

use crate::faults::budget::Budgets;
use crate::space::Space;
use crate::space::messages::{Messages, numbers};
use crate::space::state::State;

/// Nodes that don't change may still answer each other with ever new messages. So saturation gives up when it has added
/// this many, and leaves the rest to the search, which watches its limits.
const MAX_ADDED: u32 = 256;

impl Space {
    /// Takes the steps that change no node, leave the history as it is and spend nothing, until they send nothing new.
    /// `taken` gets their stimuli, in a possible order. Returns `false` if it gave up before the end.
    ///
    /// It works in rounds, so that the result does not depend on how messages are numbered or nodes are named.
    pub(crate) fn saturate(&self, state: &mut State, mut taken: impl FnMut(u32)) -> bool {
        if !self.is_free_running(state) {
            return true;
        }
        let nodes = self.tables.nodes.get(state.nodes);
        let (mut stimuli, mut added) = (state.network.clone(), 0);
        for cell in &nodes.cells[..self.settings.nodes] {
            let offers = self.offers(*cell);
            let free = offers.events.iter().filter(|it| self.is_free(**it) && !offers.late.contains(it));
            free.for_each(|stimulus| stimuli.insert(*stimulus));
        }
        while !stimuli.is_empty() {
            if added >= MAX_ADDED {
                return false;
            }
            let round = std::mem::take(&mut stimuli);
            let before = state.network.clone();
            let sending = |(word, bits)| numbers(word, self.only_send(&nodes.cells, word, bits));
            for stimulus in round.words().flat_map(sending) {
                let outcome = self.step(state, stimulus);
                let unsent = |(word, sent): (usize, u64)| (word, sent & !state.network.word(word));
                let mut new = Messages::default();
                for (word, sent) in outcome.sends.words().map(unsent) {
                    new.add(word, sent & !self.deaths(&nodes.cells, word, sent).0);
                }
                if new.is_empty() || self.observed(nodes.history, outcome.deed) != nodes.history {
                    continue;
                }
                new.words().for_each(|(word, bits)| state.network.add(word, bits));
                taken(stimulus);
            }
            if self.settings.has_choices {
                self.take_round_trips(state, &round, &mut taken);
            }
            before.compare(&state.network, |word, bits| {
                stimuli.add(word, bits);
                added += bits.count_ones();
            });
        }
        true
    }

    /// Whether no budget ever limits this timer or input.
    fn is_free(&self, stimulus: u32) -> bool {
        let is_endless = |budget| self.settings.budgets.left(budget) == Budgets::ENDLESS;
        !self.settings.has_budgets || self.spent_by(stimulus).is_none_or(is_endless)
    }
}
