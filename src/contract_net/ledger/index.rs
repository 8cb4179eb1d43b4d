//! Finds tasks and agents by capabilities, without searching all of them.
//!
//! There may be a million open tasks and ten thousand agents, but they have few distinct sets of
//! capabilities. So the index groups them by these sets. A query checks each group once
//! and returns everything in the groups that match. The time per result does not depend on the number of tasks.

use alloc::collections::btree_map::Entry;
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::sync::Arc;

use crate::capabilities::Capabilities;
use crate::contract_net::ids::{AgentId, TaskId};
use crate::contract_net::terms::Terms;
use crate::relabel::Relabel;

/// The index depends only on the current tasks and agents, not on the history. So equal ledgers have equal
/// indexes.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Relabel)]
pub(super) struct Index {
    /// The tasks that are open for bids, grouped by the capabilities that they need. No group is empty.
    open: BTreeMap<Capabilities, BTreeSet<TaskId>>,
    /// The things that awarded tasks touch, with the latest of these tasks.
    #[relabel(keep)]
    touched: BTreeMap<Arc<str>, TaskId>,
    /// The members, grouped by their capabilities. No group is empty.
    members: BTreeMap<Capabilities, BTreeSet<AgentId>>,
    /// The tasks that directly depend on each task, in any phase. No set is empty.
    dependents: BTreeMap<TaskId, BTreeSet<TaskId>>,
    /// For each agent, the number of tasks whose latest award is its own. No number is 0.
    named: BTreeMap<AgentId, u64>,
}

impl Index {
    pub(super) fn open(&mut self, terms: &Terms, task: TaskId) {
        self.open.entry(terms.needs).or_default().insert(task);
    }

    pub(super) fn close(&mut self, terms: &Terms, task: TaskId) {
        remove(&mut self.open, terms.needs, task);
    }

    /// Notes that the task is awarded.
    pub(super) fn hold(&mut self, terms: &Terms, task: TaskId) {
        self.touched.extend(terms.touches.iter().map(|thing| (thing.clone(), task)));
    }

    /// Notes that the task is no longer awarded.
    pub(super) fn let_go(&mut self, terms: &Terms, task: TaskId) {
        for thing in &terms.touches {
            if self.touched.get(thing) == Some(&task) {
                self.touched.remove(thing);
            }
        }
    }

    pub(super) fn toucher(&self, thing: &str) -> Option<TaskId> {
        self.touched.get(thing).copied()
    }

    /// Forgets a task that has ended.
    pub(super) fn forget(&mut self, terms: &Terms, task: TaskId) {
        terms.after.iter().for_each(|on| remove(&mut self.dependents, *on, task));
    }

    pub(super) fn join(&mut self, capabilities: Capabilities, agent: AgentId) {
        self.members.entry(capabilities).or_default().insert(agent);
    }

    pub(super) fn leave(&mut self, capabilities: Capabilities, agent: AgentId) {
        remove(&mut self.members, capabilities, agent);
    }

    /// Notes that this agent has the latest award of one more task.
    pub(super) fn name(&mut self, agent: AgentId) {
        *self.named.entry(agent).or_default() += 1;
    }

    /// Undoes [`Index::name`].
    pub(super) fn unname(&mut self, agent: AgentId) {
        if let Entry::Occupied(mut count) = self.named.entry(agent) {
            *count.get_mut() -= 1;
            if *count.get() == 0 {
                count.remove();
            }
        }
    }

    pub(super) fn is_named(&self, agent: AgentId) -> bool {
        self.named.contains_key(&agent)
    }

    pub(super) fn depends(&mut self, task: TaskId, on: TaskId) {
        self.dependents.entry(on).or_default().insert(task);
    }

    pub(super) fn open_with(&self, matches: impl Fn(Capabilities) -> bool) -> impl Iterator<Item = TaskId> {
        self.open.iter().filter(move |(needs, _)| matches(**needs)).flat_map(|(_, tasks)| tasks).copied()
    }

    /// The groups of members that have these capabilities.
    pub(super) fn able(&self, needs: Capabilities) -> impl Iterator<Item = &BTreeSet<AgentId>> {
        self.members.iter().filter(move |(has, _)| has.covers(needs)).map(|(_, agents)| agents)
    }

    pub(super) fn dependents(&self, task: TaskId) -> impl Iterator<Item = TaskId> {
        self.dependents.get(&task).into_iter().flatten().copied()
    }
}

/// Removes a member of a group, and the group if that was the last one.
fn remove<K: Ord, V: Ord>(groups: &mut BTreeMap<K, BTreeSet<V>>, key: K, member: V) {
    if let Entry::Occupied(mut group) = groups.entry(key) {
        group.get_mut().remove(&member);
        if group.get().is_empty() {
            group.remove();
        }
    }
}
