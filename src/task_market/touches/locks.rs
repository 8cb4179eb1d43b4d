//! What tasks in progress touch, and what waiting tasks have reserved.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;

use crate::contract_net::ids::TaskId;
use crate::task_market::Text;
use crate::task_market::awards::queue::Rank;
use crate::task_market::rules::Rules;
use crate::task_market::touches::{Effort, Index, Pattern};

/// The locked patterns. A lock blocks all other tasks, and a reservation only those that rank after its owner.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(in crate::task_market) struct Locks {
    owners: BTreeMap<TaskId, Vec<Pattern>>,
    /// The owners that are not in progress yet.
    reservations: BTreeMap<TaskId, Rank>,
    /// The contents of `owners`.
    index: Index<TaskId>,
}

/// Why a task cannot start.
pub(in crate::task_market) struct Conflict<'a> {
    /// The task that blocks it.
    pub by: TaskId,
    pub theirs: &'a Pattern,
    pub ours: Pattern,
    /// The name from which `ours` was read.
    pub name: &'a Text,
}

impl Locks {
    /// Locks what a task touches. With a rank, only reserves it.
    pub(in crate::task_market) fn lock<R: Rules>(
        &mut self,
        task: TaskId,
        touches: &BTreeSet<Text>,
        reservation: Option<Rank>,
        rules: R,
    ) {
        if touches.is_empty() {
            return;
        }
        self.unlock(task);
        let patterns: Vec<_> = touches.iter().flat_map(|name| Pattern::parse(name, rules)).collect();
        patterns.iter().for_each(|pattern| self.index.insert(pattern, task));
        self.owners.insert(task, patterns);
        self.reservations.extend(reservation.map(|rank| (task, rank)));
    }

    pub(in crate::task_market) fn unlock(&mut self, task: TaskId) {
        self.reservations.remove(&task);
        for pattern in self.owners.remove(&task).unwrap_or_default() {
            self.index.remove(&pattern, task);
        }
    }

    /// How many patterns a task has locked or reserved.
    pub(in crate::task_market) fn count(&self, task: TaskId) -> usize {
        self.owners.get(&task).map_or(0, Vec::len)
    }

    pub(in crate::task_market) fn is_reservation(&self, task: TaskId) -> bool {
        self.reservations.contains_key(&task)
    }

    pub(in crate::task_market) fn reservations(&self) -> impl Iterator<Item = TaskId> {
        self.reservations.keys().copied()
    }

    /// A conflict that keeps the task of this rank from starting. If the comparisons take too long, the next candidate
    /// counts as overlapping. Only hundreds of globs that the index cannot tell apart get there.
    pub(in crate::task_market) fn conflict<'a, R: Rules>(
        &'a self,
        rank: Rank,
        touches: &'a BTreeSet<Text>,
        rules: R,
        effort: &mut Effort,
    ) -> Option<Conflict<'a>> {
        if self.owners.is_empty() {
            return None;
        }
        let mut comparisons = Effort::default();
        let mut patterns =
            touches.iter().flat_map(|name| Pattern::parse(name, rules).into_iter().map(move |it| (name, it)));
        let conflict = patterns.find_map(|(name, ours)| {
            effort.add(ours.effort());
            let (theirs, by) = self.index.find(&ours, effort, |theirs, by| {
                comparisons.add(1);
                self.blocks(by, rank, rules)
                    && (comparisons.is_spent() || ours.overlaps(theirs, &mut comparisons))
            })?;
            Some(Conflict { by: *by, theirs, ours, name })
        });
        effort.add(comparisons.units());
        conflict
    }

    /// A task that keeps this rank, and all later ones, from touching the pattern.
    pub(in crate::task_market) fn overlapping<R: Rules>(
        &self,
        ours: &Pattern,
        rank: Rank,
        rules: R,
        effort: &mut Effort,
    ) -> Option<TaskId> {
        let mut comparisons = Effort::default();
        let found = self.index.find(ours, effort, |theirs, by| {
            comparisons.add(1);
            self.blocks(by, rank, rules) && ours.overlaps(theirs, &mut comparisons)
        });
        effort.add(comparisons.units());
        found.map(|(_, by)| *by)
    }

    /// The same for a task that has exactly this pattern.
    pub(in crate::task_market) fn owner<R: Rules>(
        &self,
        pattern: &Pattern,
        rank: Rank,
        rules: R,
    ) -> Option<TaskId> {
        self.index.owners(pattern, TaskId::default()).find(|by| self.blocks(*by, rank, rules))
    }

    fn blocks<R: Rules>(&self, owner: TaskId, rank: Rank, rules: R) -> bool {
        owner != rank.task
            && self.reservations.get(&owner).is_none_or(|reserved| *reserved < rank)
            && !rules.may_touch(Some(owner))
    }
}
