//! Matches waiting tasks with free slots.
//!
//! Each change records the task or contractor that it may have unblocked, as a [`Lead`]. Matching looks only at those, and not at
//! the whole backlog.

use alloc::collections::BTreeSet;
use alloc::vec::Vec;

use crate::contract_net::ids::TaskId;
use crate::contract_net::ledger::Task;
use crate::contract_net::manager::queue::{Audience, Place, Proposal, Queue, Spot, Ticket, View};
use crate::contract_net::rules::Rules;
use crate::node::NodeId;
use crate::relabel::Relabel;

/// A change that may call for a proposal.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Relabel)]
pub(super) enum Lead {
    /// This contractor may have a free slot.
    Room(NodeId),
    /// A contractor with a free slot may belong to this audience.
    Work(Audience),
    /// A contractor has joined while this task is announced.
    Newcomer(TaskId),
    /// This contractor has just been paused.
    Pause(NodeId),
}

impl Queue {
    /// The next thing to do. The manager asks at the end of each step, until there is none.
    #[inline]
    pub(in crate::contract_net::manager) fn propose(
        &mut self,
        view: View<'_, impl Rules>,
    ) -> Option<Proposal> {
        if self.first.is_none() && self.leads.is_empty() { None } else { self.follow_leads(view) }
    }

    fn follow_leads(&mut self, view: View<'_, impl Rules>) -> Option<Proposal> {
        if let Some(task) = self.first.take() {
            return Some(self.ask(task, view));
        }

        while let Some(lead) = self.leads.pop() {
            let node = match &lead {
                Lead::Room(node) => Some(*node),
                Lead::Work(audience) if self.waiting.contains_key(audience) => {
                    self.find_free_slot(audience, view)
                }
                Lead::Work(_) => None,
                Lead::Newcomer(task) => return Some(self.ask(*task, view)),
                Lead::Pause(node) => return Some(Proposal::Pause(*node)),
            };

            if let Some(node) =
                node.filter(|node| !self.waiting.is_empty() && self.team.wants_task(*node, view))
                && let Some(place) = self.oldest_for(node, view)
            {
                // The contractor may have further slots, and the audience further tasks.
                self.leads.push(lead);
                if self.offer(place, node, view) {
                    return Some(self.ask(place.task, view));
                }
            } else if let Lead::Room(node) = lead {
                self.team.reset_lookahead_if_idle(node);
            }
        }
        None
    }

    /// A contractor in this audience that has a free slot.
    pub(super) fn find_free_slot(&self, audience: &Audience, view: View<'_, impl Rules>) -> Option<NodeId> {
        audience.with_room(&self.team, view).find(|node| self.team.wants_task(*node, view))
    }

    /// The groups of waiting tasks that this contractor may take.
    fn groups_for(&self, node: NodeId, view: View<'_, impl Rules>) -> impl Iterator<Item = &BTreeSet<Place>> {
        let groups =
            self.waiting.iter().filter(move |(audience, _)| audience.includes(node, &self.team, view));
        groups.map(|(_, places)| places)
    }

    fn oldest_for(&self, node: NodeId, view: View<'_, impl Rules>) -> Option<Place> {
        self.groups_for(node, view).filter_map(BTreeSet::first).min().copied()
    }

    /// Whether the contractor has more free slots than there are older tasks that hold one or wait for one.
    pub(super) fn has_room_for(&self, place: Place, node: NodeId, view: View<'_, impl Rules>) -> bool {
        let free = self.team.free_slots(node);
        let waiting = self.groups_for(node, view).flat_map(|places| places.range(..place));
        let older = self.team.count_held_before(place, node) + waiting.take(free as usize).count();

        view.rules.leaves_room(u32::try_from(older).unwrap_or(u32::MAX), free)
    }

    pub(super) fn has_things(&self, place: Place, known: &Task, view: View<'_, impl Rules>) -> bool {
        !view.kept.is_disturbed(known, view.ledger, view.rules)
            && self.things.is_first(place, &known.terms.touches, view.rules)
    }

    /// Gives the task a slot of this contractor. Returns `false` if the task turns out to be blocked.
    fn offer(&mut self, place: Place, node: NodeId, view: View<'_, impl Rules>) -> bool {
        // A silent contractor may be dead. It is asked now and then, but the task stays available to the others.
        if self.team.is_silent(node) {
            return true;
        }

        let Some(ticket) = self.take(place.task) else { return false };
        let Some(known) = view.ledger.task(place.task) else { return false };
        self.things.line_up(place, &known.terms.touches);

        let may_start = self.has_things(place, known, view);
        self.file(Ticket { spot: if may_start { Spot::Held(node) } else { Spot::Blocked }, ..ticket });
        may_start
    }

    /// Proposes to announce the task to all of its audience that have room.
    fn ask(&mut self, task: TaskId, view: View<'_, impl Rules>) -> Proposal {
        let nodes =
            self.tickets.get(&task).map_or_else(Vec::new, |ticket| ticket.audience.to_ask(&self.team, view));

        // The auction will not wait for the silent ones. So each gets a timer of its own, within which its answer counts as a sign of life.
        if self.team.count_silent() > 0 {
            let probe = view.ledger.task(task).map(|known| (task, known.round));
            for &node in &nodes {
                if self.team.is_silent(node) {
                    self.pause(node, probe);
                }
            }
        }
        Proposal::Ask { task, nodes }
    }
}
