//! What the queue knows of the contractors: who has room, for which tasks their slots are held, and who does not answer.

use alloc::collections::{BTreeMap, BTreeSet, VecDeque};
use alloc::vec::Vec;

use crate::contract_net::ids::{Round, TaskId};
use crate::contract_net::manager::queue::{Place, View};
use crate::contract_net::rules::Rules;
use crate::node::NodeId;
use crate::relabel::Relabel;

/// The members. All fields but `seats` list exceptions, so that an idle team needs no search for each contractor.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Relabel)]
pub(super) struct Team {
    seats: BTreeMap<NodeId, Seat>,
    /// How many seats have no free slot.
    full: usize,
    /// The members that have let the time for bids pass, and have not answered since.
    silent: BTreeSet<NodeId>,
    /// The members on whose account no task is announced until their timer expires. They still hear other announcements.
    /// For a silent member, the value is the announcement with which its pause began.
    paused: BTreeMap<NodeId, Option<(TaskId, Round)>>,
    /// How many tasks a member is offered beyond its free slots. Each pass adds one, so the offers double with each round trip,
    /// and a thousand unwanted tasks delay the next one by ten round trips.
    lookahead: BTreeMap<NodeId, usize>,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Relabel)]
struct Seat {
    /// The number of free slots in the ledger.
    free: u32,
    /// The tasks for which they are held, the oldest first.
    held: VecDeque<Place>,
}

impl Team {
    /// Reads the contractor's membership and load from the ledger.
    pub(super) fn update(&mut self, node: NodeId, view: View<'_, impl Rules>) {
        let member = view.ledger.agent(node.into()).filter(|agent| agent.is_member && node != view.manager);
        let Some(agent) = member else { return self.remove(node) };

        // Under other rules, a contractor can have room beyond its capacity.
        let capacity = agent.capacity.get();
        let has_room = view.rules.has_room(agent.load, capacity);
        let free = capacity.saturating_sub(agent.load).max(has_room.into());

        let seat = self.seats.entry(node).or_insert_with(|| Seat { free: capacity, held: VecDeque::new() });
        self.full = self.full + usize::from(free == 0) - usize::from(seat.free == 0);
        seat.free = free;
    }

    fn remove(&mut self, node: NodeId) {
        if self.seats.remove(&node).is_some_and(|seat| seat.free == 0) {
            self.full -= 1;
        }
        self.silent.remove(&node);
        self.paused.remove(&node);
        self.lookahead.remove(&node);
    }

    /// Whether this member has a free slot in the ledger.
    #[inline]
    pub(super) fn has_room(&self, node: NodeId) -> bool {
        self.is_idle() || self.free_slots(node) > 0
    }

    /// Whether every member has a free slot.
    pub(super) fn is_idle(&self) -> bool {
        self.full == 0
    }

    /// Whether another task should be announced on this contractor's account. A window needs bids for all tasks.
    pub(super) fn wants_task(&self, node: NodeId, view: View<'_, impl Rules>) -> bool {
        let Some(seat) = self.seats.get(&node).filter(|seat| seat.free > 0) else { return false };
        let lookahead = self.lookahead.get(&node).copied().unwrap_or(0);
        let is_below_limit = seat.held.len().saturating_sub(lookahead) < seat.free as usize;

        !self.paused.contains_key(&node) && (view.windows || is_below_limit)
    }

    #[inline]
    pub(super) fn free_slots(&self, node: NodeId) -> u32 {
        self.seats.get(&node).map_or(0, |seat| seat.free)
    }

    /// How many of the contractor's slots are held for older tasks.
    pub(super) fn count_held_before(&self, place: Place, node: NodeId) -> usize {
        self.seats.get(&node).map_or(0, |seat| seat.held.partition_point(|held| *held < place))
    }

    /// The youngest task that the contractor holds, if it holds more than it has free slots.
    pub(super) fn held_in_vain(&self, node: NodeId) -> Option<TaskId> {
        let seat = self.seats.get(&node).filter(|seat| seat.held.len() > seat.free as usize)?;
        seat.held.back().map(|place| place.task)
    }

    pub(super) fn hold(&mut self, node: NodeId, place: Place) {
        if let Some(seat) = self.seats.get_mut(&node) {
            seat.held.insert(seat.held.partition_point(|held| *held < place), place);
        }
    }

    pub(super) fn let_go(&mut self, node: NodeId, place: Place) {
        if let Some(seat) = self.seats.get_mut(&node)
            && let Ok(position) = seat.held.binary_search(&place)
        {
            seat.held.remove(position);
        }
    }

    /// The tasks for which any slot is held.
    pub(super) fn held_tasks(&self) -> impl Iterator<Item = TaskId> {
        self.seats.values().flat_map(|seat| &seat.held).map(|place| place.task)
    }

    pub(super) fn tasks_held_by(&self, node: NodeId) -> Vec<TaskId> {
        self.seats.get(&node).into_iter().flat_map(|seat| &seat.held).map(|place| place.task).collect()
    }

    pub(super) fn count_silent(&self) -> u64 {
        self.silent.len() as u64
    }

    pub(super) fn is_silent(&self, node: NodeId) -> bool {
        self.silent.contains(&node)
    }

    /// Returns whether this is a change.
    #[inline]
    pub(super) fn set_silent(&mut self, node: NodeId, is_silent: bool) -> bool {
        if is_silent {
            self.silent.insert(node)
        } else {
            !self.silent.is_empty() && self.silent.remove(&node)
        }
    }

    pub(super) fn is_paused(&self, node: NodeId) -> bool {
        self.paused.contains_key(&node)
    }

    pub(super) fn probe(&self, node: NodeId) -> Option<(TaskId, Round)> {
        self.paused.get(&node).copied().flatten()
    }

    /// Returns `false` if the contractor is paused already.
    pub(super) fn pause(&mut self, node: NodeId, probe: Option<(TaskId, Round)>) -> bool {
        let is_new = !self.is_paused(node);
        if is_new {
            self.paused.insert(node, probe);
        }
        is_new
    }

    pub(super) fn resume(&mut self, node: NodeId) {
        self.paused.remove(&node);
    }

    pub(super) fn extend_lookahead(&mut self, node: NodeId) {
        let lookahead = self.lookahead.entry(node).or_default();
        *lookahead = lookahead.saturating_add(1);
    }

    #[inline]
    pub(super) fn reset_lookahead(&mut self, node: NodeId) {
        if !self.lookahead.is_empty() {
            self.lookahead.remove(&node);
        }
    }

    /// A contractor that has answered all its offers begins again with its free slots.
    pub(super) fn reset_lookahead_if_idle(&mut self, node: NodeId) {
        if !self.lookahead.is_empty() && self.seats.get(&node).is_some_and(|seat| seat.held.is_empty()) {
            self.lookahead.remove(&node);
        }
    }
}
