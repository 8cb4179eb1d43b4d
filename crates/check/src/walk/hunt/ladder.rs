//! Raises the budgets and the faults of a cluster step by step, from none to those that were declared.

use std::collections::BTreeMap;

use crate::faults::budget::Budgets;
use crate::faults::network::{Faults, Network};
use crate::space::settings::Settings;

/// The size of each budget, and then of each fault.
pub(super) type Rung = Vec<u8>;

pub(super) struct Ladder {
    /// What never changes: an endless fault is another kind of network, and the default network ignores some faults.
    pub(super) bottom: Rung,
    pub(super) top: Rung,
    /// The rungs to try, each with the number of states that it has at least.
    open: BTreeMap<Rung, usize>,
    /// The completed rungs that no other one includes.
    pub(super) completed: Vec<Rung>,
    pub(super) has_postponed: bool,
}

impl Ladder {
    pub(super) fn new(settings: &Settings) -> Self {
        let budgets = (0..settings.budget_count).map(|budget| (0, settings.budgets.left(budget)));
        let is_ignored =
            |name| settings.network == Network::Monotone && ["losses", "duplicates"].contains(&name);
        let mut faults = settings.faults;
        let faults = faults.named().map(|(name, &mut most)| {
            (if is_ignored(name) || name == "losses" && most == Faults::ENDLESS { most } else { 0 }, most)
        });
        let (bottom, top): (Rung, Rung) = budgets.chain(faults).unzip();
        Self { open: [(bottom.clone(), 0)].into(), bottom, top, completed: Vec::new(), has_postponed: false }
    }

    /// The rung that is likely to be cheapest. `None` once the top is completed.
    pub(super) fn next(&self) -> Option<Rung> {
        self.open.iter().min_by_key(|(_, states)| **states).map(|(rung, _)| rung.clone())
    }

    /// A limit has ended the search of this rung.
    pub(super) fn postpone(&mut self, rung: Rung, states: usize) {
        self.has_postponed = true;
        self.open.entry(rung).and_modify(|known| *known = states.max(*known).saturating_mul(2));
    }

    /// Opens each rung that has one more of something, with the rest and without it.
    /// While all sizes have grown together, so may the next rung, which
    /// reaches the top of a small cluster soon.
    pub(super) fn complete(&mut self, rung: Rung, states: usize) {
        self.completed.retain(|other| !includes(&rung, other));
        self.completed.push(rung.clone());
        for index in (0..rung.len()).filter(|index| rung[*index] < self.top[*index]) {
            let mut higher = rung.clone();
            higher[index] += 1;
            let known = self.open.entry(higher).or_default();
            *known = states.max(*known);
            let mut alone = self.bottom.clone();
            alone[index] = rung[index] + 1;
            self.open.entry(alone).or_default();
        }
        if let Some(level) = (0..u8::MAX).find(|level| self.level(*level) == rung) {
            self.open.insert(self.level(level + 1), 0);
        }
        self.open.retain(|open, _| !self.completed.iter().any(|completed| includes(completed, open)));
    }

    fn level(&self, level: u8) -> Rung {
        self.bottom.iter().zip(&self.top).map(|(least, most)| level.clamp(*least, *most)).collect()
    }
}

pub(super) fn split(rung: &[u8]) -> (Budgets, Faults) {
    let mut faults = Faults::default();
    let (budgets, counts) = rung.split_at(rung.len() - faults.named().len());
    faults.named().into_iter().zip(counts).for_each(|((_, fault), count)| *fault = *count);
    (Budgets::new(budgets.iter().copied()), faults)
}

fn includes(larger: &[u8], smaller: &[u8]) -> bool {
    larger.iter().zip(smaller).all(|(larger, smaller)| larger >= smaller)
}
