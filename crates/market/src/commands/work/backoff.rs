//! Slows an agent down while its program keeps failing, so that a broken program doesn't use up the attempts of all tasks.

use althing_guard::now;
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::{Instant, sleep, sleep_until};
use tracing::info;

use super::attempt::Verdict;

/// The pause after one setback. It doubles with each further one.
const FIRST_PAUSE: Duration = Duration::from_millis(250);
const MAX_PAUSE: Duration = Duration::from_secs(60);
/// Shorter pauses are not logged.
const LOGGED_PAUSE: Duration = Duration::from_secs(2);

/// One pause for all slots of an agent. Until an attempt succeeds, each pause allows one more attempt.
pub(super) struct Backoff(watch::Sender<State>);

#[derive(Clone, Copy)]
struct State {
    /// How many attempts have failed or said "later" since the last success.
    setbacks: u32,
    /// When an attempt last began or had a setback.
    since: Instant,
    /// When the program's usage limit ends, by the guard's clock.
    reset: Duration,
}

impl Backoff {
    pub(super) fn new() -> Self {
        Self(watch::Sender::new(State { setbacks: 0, since: Instant::now(), reset: Duration::ZERO }))
    }

    pub(super) fn begin(&self) {
        self.0.send_modify(|state| state.since = Instant::now());
    }

    pub(super) fn end(&self, verdict: Verdict) {
        self.0.send_modify(|state| match verdict {
            Verdict::Success => state.setbacks = 0,
            Verdict::Setback => state.count_setback(),
            Verdict::Limited(wait) => {
                info!(
                    "pauses for {}, until the usage limit ends",
                    humantime::format_duration(Duration::from_secs(wait.as_secs()))
                );
                state.count_setback();
                state.reset = now() + wait;
            }
            Verdict::Interrupted => {}
        });
    }

    /// Waits until the agent may ask for another task.
    pub(super) async fn wait(&self) {
        let mut changes = self.0.subscribe();
        loop {
            let State { setbacks, since, reset } = *changes.borrow_and_update();
            if let Some(rest) = reset.checked_sub(now()) {
                sleep(rest.min(MAX_PAUSE)).await; // One long timer would not count the time that a laptop sleeps.
                continue;
            }
            let Some(doublings) = setbacks.checked_sub(1) else { return };
            let pause = FIRST_PAUSE.saturating_mul(2_u32.saturating_pow(doublings)).min(MAX_PAUSE);
            if pause >= LOGGED_PAUSE && Instant::now() < since + pause {
                info!("pauses for {} s, because {setbacks} attempts in a row had no result", pause.as_secs());
            }
            tokio::select! {
                () = sleep_until(since + pause) => return,
                _ = changes.changed() => {}
            }
        }
    }
}

impl State {
    fn count_setback(&mut self) {
        self.setbacks = self.setbacks.saturating_add(1);
        self.since = Instant::now();
    }
}
