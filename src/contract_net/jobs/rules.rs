//! The decisions that jobs add to the contract net.

use crate::clock::Timing;
use crate::contract_net::{self, Published, TaskId};

/// The rules of jobs. Use [`Published`]; mutants replace one rule each.
pub trait Rules: contract_net::Rules {
    /// A lease has the length that the contractor was told, even if the manager has restarted with another one.
    fn timing_in_force(&self, announced: Timing, _configured: Timing) -> Timing {
        announced
    }

    /// A job is offered only when no attempt has its key. That may be an attempt at a removed job.
    fn may_offer(&self, has_attempt: bool) -> bool {
        !has_attempt
    }

    /// The result of a removed job is not that of a new job with the same key.
    fn result_counts(&self, is_withdrawn: bool) -> bool {
        !is_withdrawn
    }

    /// A contractor ignores announcements up to the latest attempt that it has forgotten. Otherwise, copies of old messages
    /// could start that work again.
    fn is_new_attempt(&self, attempt: TaskId, forgotten: TaskId) -> bool {
        attempt > forgotten
    }
}

impl Rules for Published {}
