//! Keeps each open task listed in exactly one spot.

use alloc::collections::BTreeSet;

use crate::contract_net::ids::TaskId;
use crate::contract_net::manager::queue::{Audience, Lead, Queue};
use crate::node::NodeId;
use crate::relabel::Relabel;

/// A task's part in the queue, for one round.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Relabel)]
pub(super) struct Ticket {
    pub(super) place: Place,
    pub(super) audience: Audience,
    pub(super) spot: Spot,
    /// How many bid deadlines have expired unanswered while other tasks were open.
    pub(super) missed_deadlines: u8,
}

/// A place in the queue. Older tasks have lower places.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Relabel)]
pub(super) struct Place {
    pub(super) number: u64,
    pub(super) task: TaskId,
}

impl Place {
    /// A place ahead of all ordinary tickets, whose numbers begin at 1.
    pub(super) const fn front(task: TaskId) -> Self {
        Self { number: 0, task }
    }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Relabel)]
pub(super) enum Spot {
    /// The task waits for a contractor with room.
    Waiting,
    /// The task waits for a thing that it touches.
    Blocked,
    /// The task is announced, and a slot of this contractor is held for it.
    Held(NodeId),
}

impl Queue {
    /// Stores a ticket, and lists its task in its spot.
    pub(super) fn file(&mut self, ticket: Ticket) {
        match ticket.spot {
            Spot::Waiting => {
                if let Some(group) = self.waiting.get_mut(&ticket.audience) {
                    // A contractor with a free slot would have taken the earlier tasks of the group.
                    group.insert(ticket.place);
                } else {
                    self.waiting.insert(ticket.audience.clone(), BTreeSet::from([ticket.place]));
                    self.leads.push(Lead::Work(ticket.audience.clone()));
                }
            }
            Spot::Held(node) => self.team.hold(node, ticket.place),
            Spot::Blocked => {}
        }
        self.tickets.insert(ticket.place.task, ticket);
    }

    /// Undoes [`Queue::file`].
    pub(super) fn take(&mut self, task: TaskId) -> Option<Ticket> {
        let ticket = self.tickets.remove(&task)?;
        match ticket.spot {
            Spot::Waiting => {
                if let Some(group) = self.waiting.get_mut(&ticket.audience) {
                    group.remove(&ticket.place);
                    if group.is_empty() {
                        self.waiting.remove(&ticket.audience);
                    }
                }
            }
            Spot::Held(node) => {
                self.team.let_go(node, ticket.place);
                self.leads.push(Lead::Room(node));
            }
            Spot::Blocked => {}
        }
        Some(ticket)
    }
}
