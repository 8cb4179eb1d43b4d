//! Decides how many awards a contractor holds beyond its capacity.
//!
//! Between two jobs, a contractor waits for a round trip and a sync. That matters only if the jobs are shorter. So it prefetches
//! only after a run of such jobs, and a queued job waits little.

use std::collections::BTreeMap;
use std::time::Duration;

use althing::contract_net::TaskId;
use althing::contract_net::jobs::session::MAX_PREFETCH;

const SHORT_JOB: Duration = Duration::from_millis(2);
const LONG_JOB: Duration = Duration::from_millis(20);
/// Prefetching begins after this many short jobs.
const WARM_UP: u32 = 4;

#[derive(Default)]
pub(super) struct Prefetch {
    started: BTreeMap<TaskId, Duration>,
    /// Grows with each short job.
    streak: u32,
}

impl Prefetch {
    pub(super) fn start(&mut self, attempt: TaskId, now: Duration) {
        self.started.insert(attempt, now);
    }

    /// Returns how many awards to prefetch from now on.
    pub(super) fn end(&mut self, attempt: TaskId, now: Duration) -> u32 {
        self.streak = match self.started.remove(&attempt).map(|start| now.saturating_sub(start)) {
            Some(time) if time < SHORT_JOB => (self.streak + 1).min(WARM_UP + MAX_PREFETCH),
            Some(time) if time < LONG_JOB => self.streak * 3 / 4,
            _ => 0,
        };
        self.streak.saturating_sub(WARM_UP)
    }
}
