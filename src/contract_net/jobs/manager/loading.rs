//! Gives the market the open jobs after a restart, in the order of their submission.
//!
//! That takes seconds for a million jobs. A new leader must renew leases and send heartbeats meanwhile, so it loads in slices.

use alloc::vec::Vec;

use super::{JobManager, Rules, Text, Timer};
use crate::outbox::Outbox;

impl<R: Rules> JobManager<R> {
    pub(super) fn begin_loading(&mut self, out: &mut Outbox<Self>) {
        let jobs = &self.disk.jobs;
        let is_abandoned = |key: &str| jobs.extension.limits.contains_key(key) && !self.is_open(key);
        let open = jobs.by_key.iter().filter(|(key, job)| job.result.is_none() && !is_abandoned(key));
        self.unloaded = open.map(|(key, job)| (job.number, key.clone())).collect();
        self.load_slice(out);

        // An attempt can end at any moment, and its job must be in the market by then.
        let attempted = self.disk.jobs.attempts.values().filter_map(|attempt| self.job(&attempt.key));
        for number in attempted.map(|job| job.number).collect::<Vec<_>>() {
            if let Some(key) = self.unloaded.remove(&number) {
                self.enqueue(&key, out);
            }
        }
    }

    pub(super) fn load_slice(&mut self, out: &mut Outbox<Self>) {
        for _ in 0..self.slice {
            let Some((_, key)) = self.unloaded.pop_first() else { return };
            self.enqueue(&key, out);
        }
        if !self.unloaded.is_empty() {
            out.arm(Timer::Load);
        }
    }

    /// Adds the job that was just submitted. It must not overtake older jobs.
    pub(super) fn enqueue_after_unloaded(&mut self, key: Text, out: &mut Outbox<Self>) {
        // The attempt at a removed job with this key enqueues the new job when it ends, so then the market needs it at once.
        if self.unloaded.is_empty() || self.workers.of(&key).is_some() {
            self.enqueue(&key, out);
        } else {
            self.unloaded.insert(self.disk.jobs.submitted, key);
        }
    }
}
