//! The decisions that a service adds to its manager.

use core::cmp::Ordering;

use crate::contract_net::Published;
use crate::machine::Value;

/// The rules of a [`JobService`](super::JobService). Use [`Published`]; mutants replace one rule each.
pub trait Rules: Value + Copy {
    /// Guarantee `RequestsCountOnce`: a request counts only in its own epoch. A copy that was sent to an earlier leader could
    /// otherwise arrive after its caller has given it up, and undo what that caller has done since.
    fn is_current_epoch(&self, requested: u64, current: u64) -> bool {
        requested == current
    }

    /// Guarantee `RequestsCountOnce`: only a ticket above the latest one of its slot is new. A repeated request could otherwise
    /// hit a later job under the same key.
    fn ticket_order(&self, ticket: (u64, u64), latest: (u64, u64)) -> Ordering {
        ticket.cmp(&latest)
    }
}

impl Rules for Published {}
