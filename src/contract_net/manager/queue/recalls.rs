//! Asks a contractor again for the tasks that it has passed on. Such an announcement is a *recall*.
//!
//! A contractor may pass for a while, for example at a rate limit. Its tasks then wait for the other contractors, in rounds that do
//! not end, so only a recall can bring it back to work.
//!
//! A recall holds no slot, and no auction waits for its answer. So it delays neither a fresh task nor the end of a round.

use alloc::collections::BTreeSet;
use core::ops::Bound::{self, Excluded, Unbounded};

use crate::contract_net::manager::queue::{Audience, Lead, Place, Proposal, Queue, View};
use crate::contract_net::manager::timer::doublings;
use crate::contract_net::rules::Rules;
use crate::node::NodeId;
use crate::relabel::Relabel;

/// When one contractor is recalled next, and for which task.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Relabel)]
pub(super) struct Recall {
    wait: Wait,
    /// How often the current wait has doubled, or the next wait if the current one is over.
    doublings: u8,
    /// The task of the previous recall. The tasks take turns, because the contractor may never want some of them.
    previous: Option<Place>,
}

/// The wait before a recall.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Relabel)]
enum Wait {
    /// The wait begins once the contractor has room and no other task to bid for.
    #[default]
    NotBegun,
    /// [`Timer::Recall`](crate::contract_net::manager::Timer::Recall) runs.
    Running,
    /// The recall is sent once the contractor has room and no other task to bid for.
    Over,
}

impl Queue {
    /// The doublings of the contractor's recall timer, while that timer runs.
    pub(in crate::contract_net::manager) fn recall_timer(&self, node: NodeId) -> Option<u8> {
        let recall = self.recalls.get(&node)?;
        (recall.wait == Wait::Running).then_some(recall.doublings)
    }

    /// Handles the expiry of a recall timer. A timer that expires after a bid has ended its wait changes nothing.
    pub(in crate::contract_net::manager) fn recall_is_due(&mut self, node: NodeId, expired: u8) {
        if self.recall_timer(node) == Some(expired) {
            self.end_wait(node, doublings(u32::from(expired) + 1));
        }
    }

    /// Lets the contractor be recalled at once. The wait after that recall doubles this many times.
    #[inline]
    pub(super) fn end_wait(&mut self, node: NodeId, doublings: u8) {
        if let Some(recall) = self.recalls.get_mut(&node) {
            recall.wait = Wait::Over;
            recall.doublings = doublings;
            self.leads.push(Lead::Room(node));
        }
    }

    /// Makes a contractor that has just passed wait again. Otherwise it could be recalled for that task at once.
    pub(super) fn delay_recall(&mut self, node: NodeId) {
        if let Some(recall) = self.recalls.get_mut(&node).filter(|recall| recall.wait == Wait::Over) {
            recall.wait = Wait::NotBegun;
        }
    }

    /// Reviews the contractors that have passed on this audience's tasks, because no other contractor can take one now.
    pub(super) fn review_passers(&mut self, audience: &Audience) {
        for node in audience.passers() {
            if self.recall_timer(node).is_none() {
                self.leads.push(Lead::Room(node));
            }
        }
    }

    /// Proposes the next step for a contractor that has room and no other task to bid for: a wait, or a recall and another wait.
    pub(super) fn recall(&mut self, node: NodeId, view: View<'_, impl Rules>) -> Option<Proposal> {
        let mut recall = self.recalls.get(&node).copied().unwrap_or_default();
        if recall.wait == Wait::Running || !view.rules.recalls() {
            return None;
        }
        let Some(place) = self.next_passed(node, recall.previous, view) else {
            self.recalls.remove(&node);
            return None;
        };

        let mut task = None;
        if recall.wait == Wait::Over {
            task = Some(place.task);
            recall.previous = Some(place);
        }
        recall.wait = Wait::Running;
        self.recalls.insert(node, recall);
        Some(Proposal::Recall { node, task, doublings: recall.doublings })
    }

    /// Of the waiting tasks that the contractor has passed on, the next one after `previous`, or else the oldest.
    fn next_passed(
        &self,
        node: NodeId,
        previous: Option<Place>,
        view: View<'_, impl Rules>,
    ) -> Option<Place> {
        let groups = self.waiting.iter().filter(|(audience, _)| audience.may_recall(node, &self.team, view));
        let groups = groups.map(|(_, places)| places);

        let avoided = self.places_to_avoid(previous);
        let next_after = |start: Bound<Place>| {
            let later = groups.clone().map(|places| places.range((start, Unbounded)));
            later.filter_map(|mut places| places.find(|place| !avoided.contains(place))).min()
        };

        let next = previous.and_then(|previous| next_after(Excluded(previous)));
        let next = next.or_else(|| next_after(Unbounded));
        next.or_else(|| groups.clone().filter_map(BTreeSet::first).min()).copied()
    }

    /// The tasks that the next recall should skip, because contractors were last recalled for them. Only one contractor can win a
    /// task, and the bids of the others would come too late to end their waits.
    ///
    /// While the task of its own `previous` recall is still open, a contractor skips none, so that it gets to every task in turn.
    fn places_to_avoid(&self, previous: Option<Place>) -> BTreeSet<Place> {
        if previous.is_some_and(|place| self.tickets.contains_key(&place.task)) {
            return BTreeSet::new();
        }
        self.recalls.values().filter_map(|recall| recall.previous).collect()
    }
}
