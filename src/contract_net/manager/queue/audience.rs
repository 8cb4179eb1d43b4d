//! Who may take a task in its current round.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;

use crate::capabilities::Capabilities;
use crate::contract_net::ids::AgentId;
use crate::contract_net::ledger::{Ledger, Task};
use crate::contract_net::manager::queue::View;
use crate::contract_net::manager::queue::team::Team;
use crate::contract_net::rules::Rules;
use crate::node::NodeId;
use crate::relabel::Relabel;

/// The members that can do a task and have not passed in this round. Of these, only those that have failed least are asked.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Relabel)]
pub(super) struct Audience {
    needs: Capabilities,
    /// The members that have passed in this round, or bid above the reserve.
    passed: BTreeSet<NodeId>,
    failures: Failures,
    /// Whether the task has failed before, and its backoff runs.
    is_backing_off: bool,
    /// Whether a round with a higher reserve follows if nobody wants the task in this one.
    can_raise_reserve: bool,
}

/// How many awards of one task each contractor has failed at, declined or let expire.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Relabel)]
pub(super) struct Failures {
    by_node: BTreeMap<NodeId, u32>,
    /// All failures, including those of contractors that are no longer in `by_node`.
    total: u32,
}

impl Audience {
    #[inline]
    pub(super) fn new(task: &Task, failures: Failures, is_backing_off: bool) -> Self {
        Self {
            needs: task.terms.needs,
            passed: BTreeSet::new(),
            is_backing_off: is_backing_off && !failures.by_node.is_empty(),
            failures,
            can_raise_reserve: task.can_raise_reserve(),
        }
    }

    pub(super) fn set_passed(&mut self, node: NodeId, has_passed: bool) {
        if has_passed {
            self.passed.insert(node);
        } else {
            self.passed.remove(&node);
        }
    }

    pub(super) fn has_passed(&self, node: NodeId) -> bool {
        self.passed.contains(&node)
    }

    pub(super) fn passers(&self) -> impl Iterator<Item = NodeId> {
        self.passed.iter().copied()
    }

    /// Whether a member has passed, and the next round has a higher reserve.
    pub(super) fn is_raise_due(&self) -> bool {
        self.can_raise_reserve && !self.passed.is_empty()
    }

    pub(super) fn end_backoff(&mut self) {
        self.is_backing_off = false;
    }

    /// The members that can do the task and have not passed. The manager's disk may list the manager itself; it is left out.
    pub(super) fn candidates(&self, view: View<'_, impl Rules>) -> impl Iterator<Item = NodeId> {
        let able = view.ledger.able(self.needs).map(AgentId::node);
        able.filter(move |node| *node != view.manager && !self.passed.contains(node))
    }

    /// The contractors to ask now.
    pub(super) fn with_room(&self, team: &Team, view: View<'_, impl Rules>) -> impl Iterator<Item = NodeId> {
        self.candidates(view).filter(move |node| team.has_room(*node) && self.is_turn_of(*node, team, view))
    }

    /// The same contractors, in ascending order. Most tasks exclude nobody, and then this needs no check for each contractor.
    pub(super) fn to_ask(&self, team: &Team, view: View<'_, impl Rules>) -> Vec<NodeId> {
        let mut nodes = Vec::with_capacity(view.ledger.count_able(self.needs));
        if self.passed.is_empty() && self.failures.by_node.is_empty() && team.is_idle() {
            view.ledger.able(self.needs).for_each(|agent| nodes.push(agent.node()));
            nodes.retain(|node| *node != view.manager);
        } else {
            nodes.extend(self.with_room(team, view));
        }

        nodes.sort_unstable();
        nodes
    }

    /// Whether this member may be asked once it has room.
    pub(super) fn includes(&self, node: NodeId, team: &Team, view: View<'_, impl Rules>) -> bool {
        let is_able =
            view.ledger.agent(node.into()).is_some_and(|agent| agent.capabilities.covers(self.needs));
        is_able && !self.passed.contains(&node) && self.is_turn_of(node, team, view)
    }

    /// Whether this member has passed, and may be asked again.
    pub(super) fn may_recall(&self, node: NodeId, team: &Team, view: View<'_, impl Rules>) -> bool {
        self.has_passed(node) && self.is_turn_of(node, team, view)
    }

    /// Whether another candidate has failed less often. A silent one does not count, because it may be dead.
    #[inline]
    pub(super) fn prefers_another(&self, node: NodeId, team: &Team, view: View<'_, impl Rules>) -> bool {
        let failures = self.failures.of(node);
        let is_preferred =
            |rival| !team.is_silent(rival) && view.rules.yields_to(failures, self.failures.of(rival));
        failures > 0 && self.candidates(view).any(is_preferred)
    }

    #[inline]
    fn is_turn_of(&self, node: NodeId, team: &Team, view: View<'_, impl Rules>) -> bool {
        let must_back_off =
            self.is_backing_off && view.rules.shares_backoff(self.failures.of(node), self.failures.total());
        !must_back_off && !self.prefers_another(node, team, view)
    }
}

impl Failures {
    pub(super) fn add(&mut self, node: NodeId) {
        let count = self.by_node.entry(node).or_default();
        *count = count.saturating_add(1);
        self.total = self.total.saturating_add(1);
    }

    /// Removes the entries of forgotten agents. Otherwise a task that always fails would keep one for every former member.
    pub(super) fn drop_forgotten_agents(&mut self, ledger: &Ledger) {
        self.by_node.retain(|node, _| ledger.agent((*node).into()).is_some());
    }

    pub(super) fn total(&self) -> u32 {
        self.total
    }

    #[inline]
    fn of(&self, node: NodeId) -> u32 {
        self.by_node.get(&node).copied().unwrap_or(0)
    }
}
