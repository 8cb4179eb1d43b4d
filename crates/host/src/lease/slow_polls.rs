//! Warns of work that blocks for too long to be cancelled in time.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use crate::{lock, log};

const WARNING_INTERVAL: Duration = Duration::from_secs(60);

/// Limits the rate of the warning. All leases of one voter or contractor share it, so that many jobs cannot fill the log.
#[derive(Clone, Debug, Default)]
pub(crate) struct SlowPolls {
    next_warning: Arc<Mutex<Duration>>,
}

impl SlowPolls {
    pub(super) fn warn(&self, token: u64, poll_time: Duration, now: Duration) {
        let mut next_warning = lock(&self.next_warning);
        if now < *next_warning {
            return;
        }
        *next_warning = now + WARNING_INTERVAL;
        drop(next_warning); // Logging may block.
        log::warn!(
            token,
            "work ran for {poll_time:.2?} without yielding, which is over a quarter of its lease, so it could overlap with the \
             next holder's work: check `lease.is_valid()` before each slow step, or choose a longer lease"
        );
    }
}
