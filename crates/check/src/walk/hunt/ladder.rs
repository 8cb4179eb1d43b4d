//! Raises the budgets and the faults of a cluster step by step, from none to those that were declared.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use crate::faults::budget::Budgets;
use crate::faults::network::{Faults, Network};
use crate::space::settings::Settings;

/// The size of each budget, and then of each fault.
pub(super) type Rung = Vec<u8>;

pub(super) struct Ladder {
    /// What never changes: an endless fault is another kind of network, and the default network ignores some faults.
    pub(super) bottom: Rung,
    pub(super) top: Rung,
    /// The rungs to try, each with the time that it is likely to take at least.
    open: BTreeMap<Rung, Duration>,
    /// Those of them whose search a limit has ended.
    postponed: BTreeSet<Rung>,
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
        let open = [(bottom.clone(), Duration::ZERO)].into();
        Self { open, postponed: BTreeSet::new(), bottom, top, completed: Vec::new(), has_postponed: false }
    }

    /// The rung that is likely to be cheapest. `None` once the top is completed.
    ///
    /// A rung that includes a postponed one waits for it. It is larger still, and would only take time from cheap budgets.
    pub(super) fn next(&self) -> Option<Rung> {
        let waits = |rung: &Rung| self.postponed.iter().any(|other| other != rung && includes(rung, other));
        let ready = self.open.iter().filter(|(rung, _)| !waits(rung));
        ready.min_by_key(|(_, time)| **time).map(|(rung, _)| rung.clone())
    }

    /// A limit has ended the search of this rung after this time. One of its sizes may be to blame, so this opens each rung that
    /// goes without one.
    pub(super) fn postpone(&mut self, rung: Rung, time: Duration) {
        self.has_postponed = true;
        for index in (0..rung.len()).filter(|index| rung[*index] > self.bottom[*index]) {
            let mut without = rung.clone();
            without[index] = self.bottom[index];
            self.open.entry(without).or_default();
        }
        self.open.entry(rung.clone()).and_modify(|known| *known = time.max(*known).saturating_mul(2));
        self.postponed.insert(rung);
        self.close_included();
    }

    /// Opens each rung that has one more of something, with the rest and without it.
    /// While all sizes have grown together, so may the next rung, which
    /// reaches the top of a small cluster soon.
    pub(super) fn complete(&mut self, rung: Rung, time: Duration) {
        self.completed.retain(|other| !includes(&rung, other));
        self.completed.push(rung.clone());
        self.open.remove(&rung);
        for index in (0..rung.len()).filter(|index| rung[*index] < self.top[*index]) {
            let mut higher = rung.clone();
            higher[index] += 1;
            // It takes no less than a rung that it includes, however quick this one was without the costly size.
            let smaller = self.open.iter().filter(|(other, _)| includes(&higher, other));
            let least = smaller.map(|(_, time)| *time).fold(time, Duration::max);
            self.open.insert(higher, least);
            let mut alone = self.bottom.clone();
            alone[index] = rung[index] + 1;
            self.open.entry(alone).or_default();
        }
        if let Some(level) = (0..u8::MAX).find(|level| self.level(*level) == rung) {
            self.open.insert(self.level(level + 1), Duration::ZERO);
        }
        self.close_included();
    }

    fn close_included(&mut self) {
        self.open.retain(|open, _| !self.completed.iter().any(|completed| includes(completed, open)));
        self.postponed.retain(|rung| self.open.contains_key(rung));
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

#[cfg(test)]
mod tests {
    use super::*;

    /// Climbs for this many searches. A rung is too large if it has two of the first budget, or one and much of the others.
    fn climb(top: &[u8], searches: usize) -> (Ladder, Vec<Rung>) {
        let bottom = vec![0; top.len()];
        let mut ladder = Ladder {
            open: [(bottom.clone(), Duration::ZERO)].into(),
            postponed: BTreeSet::new(),
            bottom,
            top: top.to_vec(),
            completed: Vec::new(),
            has_postponed: false,
        };
        let mut too_large: Vec<Rung> = Vec::new();
        for _ in 0..searches {
            let Some(rung) = ladder.next() else { break };
            assert!(
                too_large.iter().all(|it| *it == rung || !includes(&rung, it)),
                "{rung:?} after {too_large:?}"
            );
            let rest: u8 = rung[1..].iter().sum();
            if rung[0] > 1 || rung[0] == 1 && rest > 3 {
                too_large.push(rung.clone());
                ladder.postpone(rung, Duration::from_millis(250));
            } else {
                ladder.complete(rung, Duration::from_millis(rest.into()));
            }
        }
        (ladder, too_large)
    }

    #[test]
    fn a_costly_budget_does_not_starve_the_cheap_ones() {
        for top in [&[5, 9][..], &[5, 6, 6], &[2, 3, 3, 3]] {
            let (ladder, _) = climb(top, 150);
            let cheap = [&[0], &top[1..]].concat();
            assert!(ladder.completed.contains(&cheap), "{top:?}: {:?}", ladder.completed);
        }
    }

    #[test]
    fn a_rung_that_was_too_large_gets_another_turn() {
        let (_, too_large) = climb(&[2, 1], 20);
        assert!(too_large.iter().filter(|rung| **rung == [2, 0]).count() > 1, "{too_large:?}");
    }
}
