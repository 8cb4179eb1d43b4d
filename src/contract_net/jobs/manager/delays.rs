//! Waits out the delay of a retry in stages.
//!
//! The manager has no clock, so after a restart it knows only what it has stored. It stores the rest of a delay after each
//! stage, and a restart repeats only the stage that it interrupts. The first stage is short, so that even a manager that restarts
//! often makes progress. Each further stage is an eighth longer, so that a delay takes at most 42 stages without a restart.

use core::time::Duration;

use super::{JobManager, ManagerWrite, Rules, Sleep};
use crate::contract_net::jobs::session::MAX_DELAY;
use crate::outbox::Outbox;

const MIN_FIRST_STAGE: Duration = Duration::from_secs(2);

impl<R: Rules> JobManager<R> {
    /// How the job must sleep now, if it has a stored delay.
    pub(super) fn first_stage(&self, key: &str) -> Option<Sleep> {
        let delay = self.stored_delay(key)?;
        let stage = MIN_FIRST_STAGE.max(delay / 1_000);
        Some(Sleep::Delayed(stage.min(delay)))
    }

    pub(super) fn end_stage(&mut self, timer: u64, stage: Duration, out: &mut Outbox<Self>) {
        let Some(key) = self.market.wake(timer).cloned() else { return };
        let Some(delay) = self.stored_delay(&key) else { return };

        let rest = delay.saturating_sub(stage);
        if rest.is_zero() {
            self.jobs.record(ManagerWrite::EndDelay(key), out);
        } else {
            let next_stage = rest.min(stage + stage / 8);
            self.jobs.record(ManagerWrite::Delay(key.clone(), rest), out);
            self.back_off(&key, Sleep::Delayed(next_stage), out);
        }
    }

    fn stored_delay(&self, key: &str) -> Option<Duration> {
        self.jobs.delays.get(key).map(|delay| MAX_DELAY.min(*delay))
    }
}
