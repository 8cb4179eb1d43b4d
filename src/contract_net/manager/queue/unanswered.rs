//! Keeps a task that nobody answers for from blocking the tasks behind it.
//!
//! A silent member is asked only about its oldest task. It may be alive, and stuck on the bid for just that task. So a task that has
//! missed many bid deadlines *gives way*: it moves to the end of the queue, in the same round.

use crate::contract_net::ids::TaskId;
use crate::contract_net::manager::queue::{Place, Queue, Ticket};

/// These deadlines take four to eight leases. So a short outage does not reorder the queue, and a slow bidder is asked about few
/// other tasks.
const DEADLINES_BEFORE_GIVING_WAY: u8 = 16;

impl Queue {
    /// Notes that the task's bid deadline has passed while it waits for absent members.
    pub(in crate::contract_net::manager) fn note_missed_deadline(&mut self, task: TaskId) {
        // A task that is alone blocks nothing.
        if self.tickets.len() > 1
            && let Some(mut ticket) = self.take(task)
        {
            ticket.missed_deadlines = DEADLINES_BEFORE_GIVING_WAY.min(ticket.missed_deadlines + 1);
            if ticket.has_given_way() {
                ticket.place = self.last_place(task);
            }
            self.file(ticket);
        }
    }

    pub(in crate::contract_net::manager) fn missed_deadlines(&self, task: TaskId) -> u8 {
        self.tickets.get(&task).map_or(0, |ticket| ticket.missed_deadlines)
    }

    /// A new place at the end of the queue.
    #[inline]
    pub(super) fn last_place(&mut self, task: TaskId) -> Place {
        self.issued = self.issued.saturating_add(1);
        Place { number: self.issued, task }
    }
}

impl Ticket {
    pub(super) fn has_given_way(&self) -> bool {
        self.missed_deadlines == DEADLINES_BEFORE_GIVING_WAY
    }
}
