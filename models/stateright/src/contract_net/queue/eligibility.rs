//! Works out who may take which task, by looking at every task and every member each time.
//!
//! An observer cannot know everything, such as whether a late answer has counted. In doubt, each function here favours the manager.

use std::ops::Range;

use althing::NodeId;
use althing::contract_net::manager::Timer;
use althing::contract_net::{Phase, TaskId, Terms};

use super::observer::{Answer, Auction, Observer, Silence};

impl Observer {
    /// Whether only its room and its own answer can keep this member from the task.
    pub(super) fn is_turn_of(&self, node: NodeId, auction: &Auction) -> bool {
        let may_answer = |rival| self.silences.get(&rival) != Some(&Silence::Certain);

        self.can_do(node, auction.task)
            && !self.must_back_off(node, auction)
            && !self.rivals_of(node, auction).any(may_answer)
            && self.has_free_things(auction)
    }

    /// The older tasks that nobody is bidding for, and that should get this contractor's next free slots.
    pub(super) fn queued_before(&self, auction: &Auction, node: NodeId) -> impl Iterator<Item = &Auction> {
        self.auctions.values().filter(move |older| {
            older.place < auction.place
                && !self.is_announced(older.task)
                && !older.has_passed(node)
                && self.is_turn_of(node, older)
        })
    }

    /// The other open tasks that are not younger. Those at the front of the queue are in no particular order.
    pub(super) fn possibly_before(&self, auction: &Auction) -> impl Iterator<Item = &Auction> {
        self.auctions.values().filter(|other| other.task != auction.task && other.place <= auction.place)
    }

    /// The members that have failed at the task less often than this one, and have not passed.
    pub(super) fn rivals_of(&self, node: NodeId, auction: &Auction) -> impl Iterator<Item = NodeId> {
        let failures_of =
            |node| self.failures_at(auction.task).iter().filter(|failed| **failed == node).count();
        let own_failures = failures_of(node);

        self.able(auction.task)
            .filter(move |rival| failures_of(*rival) < own_failures && !auction.has_passed(*rival))
    }

    pub(super) fn must_back_off(&self, node: NodeId, auction: &Auction) -> bool {
        let failures = self.failures_at(auction.task);
        auction.backoff.is_some() && (failures.contains(&node) || failures.len() > 1)
    }

    /// Whether somebody has passed, and so have all who can do the task. If the reserve can rise, they may be silent instead.
    pub(super) fn is_unwanted(&self, auction: &Auction, can_raise_reserve: bool) -> bool {
        let is_out = |node| match auction.answers.get(&node) {
            Some(Answer::Passed) => true,
            Some(Answer::Pending) => can_raise_reserve,
            Some(Answer::Busy | Answer::Bid | Answer::Lapsed) | None => false,
        };
        auction.with(Answer::Passed).next().is_some() && self.able(auction.task).all(is_out)
    }

    /// Whether no awarded, stopping or older task touches one of this task's things.
    fn has_free_things(&self, auction: &Auction) -> bool {
        let holders = self
            .ledger
            .tasks()
            .filter(|(task, record)| record.phase == Phase::Awarded || self.is_stopping(*task));
        let mut others =
            holders.map(|(task, _)| task).chain(self.possibly_before(auction).map(|older| older.task));

        let things = &self.terms(auction.task).touches;
        things.is_empty() || others.all(|other| self.terms(other).touches.is_disjoint(things))
    }

    /// The lowest task that has not ended, or that the host may still create.
    pub(super) fn lowest_awardable_task(&self) -> TaskId {
        let oldest = self.ledger.tasks().map(|(task, _)| task).find(|task| !self.has_ended(*task));
        oldest.map_or(self.first_new_task, |task| task.min(self.first_new_task))
    }

    /// The runs of forgotten tasks above the floor, in ascending order.
    pub(super) fn gaps(&self) -> Vec<Range<TaskId>> {
        let mut bounds: Vec<_> = self.ledger.tasks().map(|(task, _)| task).collect();
        bounds.retain(|task| (self.floor..self.first_new_task).contains(task));
        bounds.push(self.first_new_task);

        let between = bounds.array_windows().map(|&[below, above]| TaskId::new(below.get() + 1)..above);
        between.filter(|gap| !gap.is_empty()).collect()
    }

    /// Whether the latest award of a task in the ledger is this contractor's.
    pub(super) fn is_named(&self, node: NodeId) -> bool {
        self.ledger.tasks().any(|(_, record)| record.award.is_some_and(|award| award.agent.node() == node))
    }

    pub(super) fn members(&self) -> impl Iterator<Item = NodeId> {
        self.ledger.agents().filter(|(_, record)| record.is_member).map(|(agent, _)| agent.node())
    }

    pub(super) fn able(&self, task: TaskId) -> impl Iterator<Item = NodeId> {
        self.members().filter(move |node| self.can_do(*node, task))
    }

    pub(super) fn can_do(&self, node: NodeId, task: TaskId) -> bool {
        let needs = self.terms(task).needs;
        self.ledger
            .agent(node.into())
            .is_some_and(|agent| agent.is_member && agent.capabilities.covers(needs))
    }

    pub(super) fn free_slots(&self, node: NodeId) -> usize {
        self.ledger
            .agent(node.into())
            .map_or(0, |agent| agent.capacity.get().saturating_sub(agent.load) as usize)
    }

    pub(super) fn is_announced(&self, task: TaskId) -> bool {
        self.timers.contains(&Timer::Bids(task))
    }

    pub(super) fn is_stopping(&self, task: TaskId) -> bool {
        self.timers.contains(&Timer::Stopping(task))
    }

    pub(super) fn has_ended(&self, task: TaskId) -> bool {
        self.ledger.task(task).is_none_or(|record| record.phase.is_terminal())
    }

    pub(super) fn failures_at(&self, task: TaskId) -> &[NodeId] {
        self.failures.get(&task).map_or_default(Vec::as_slice)
    }

    pub(super) fn terms(&self, task: TaskId) -> &Terms {
        &self.ledger.task(task).expect("the task is in the ledger").terms
    }
}
