//! The decisions that jobs add to the contract net.

use crate::clock::Timing;
use crate::contract_net::{self, Published, TaskId};

/// The rules of jobs. Use [`Published`]; mutants replace one rule each.
pub trait Rules: contract_net::Rules {
    /// Gray and Cheriton 1989: a restarted manager honours the leases that it has granted, whatever its new timing is.
    fn timing_in_force(&self, announced: Timing, _configured: Timing) -> Timing {
        announced
    }

    /// Guarantee G10, for keys: a job is offered only when no attempt has its key, not even one at a removed job.
    fn may_offer(&self, has_attempt: bool) -> bool {
        !has_attempt
    }

    /// Gray and Cheriton 1989: a lease that is released early skips its safety margin. So the attempt keeps its key for a
    /// grace period, unless the contractor has confirmed that all its work has stopped.
    fn waits_for_stop(&self, has_failed: bool, is_still_stopping: bool) -> bool {
        has_failed || is_still_stopping
    }

    /// Guarantee G4: the result of a removed job is not that of a new job with the same key.
    fn result_counts(&self, is_withdrawn: bool) -> bool {
        !is_withdrawn
    }

    /// Guarantee G5: a contractor ignores announcements up to the latest attempt that it has forgotten. Otherwise, copies of
    /// old messages could start that work again.
    fn is_new_attempt(&self, attempt: TaskId, forgotten: TaskId) -> bool {
        attempt > forgotten
    }
}

impl Rules for Published {}
