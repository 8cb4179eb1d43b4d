//! When a program must stop.

use std::time::Duration;

use rustix::time::{ClockId, clock_gettime};

/// On Linux, this clock goes on while the machine sleeps.
#[cfg(target_os = "linux")]
const CLOCK: ClockId = ClockId::Boottime;
#[cfg(not(target_os = "linux"))]
const CLOCK: ClockId = ClockId::Monotonic;

/// Ends the line of a deadline that asks the program to finish.
const FINISH: &str = " finish";

/// The time since this machine was started.
pub fn now() -> Duration {
    let now = clock_gettime(CLOCK);
    Duration::new(now.tv_sec.unsigned_abs(), now.tv_nsec.unsigned_abs() as u32)
}

/// When a program gets SIGTERM, and when SIGKILL at the latest, by the clock [`now`].
#[derive(Clone, Copy, Default, Debug)]
pub struct Deadline {
    /// `terminate <= kill`.
    pub(crate) terminate: Duration,
    pub(crate) kill: Duration,
    /// Whether the program gets SIGTERM now, ahead of its descendants.
    pub(crate) asks_to_finish: bool,
}

impl Deadline {
    /// SIGTERM never comes later than SIGKILL.
    pub fn new(terminate: Duration, kill: Duration) -> Self {
        Self { terminate: terminate.min(kill), kill, asks_to_finish: false }
    }

    /// Also sends SIGTERM to the program alone, at once, and starts its grace period. Its descendants get SIGTERM when it
    /// exits, or at the usual time.
    #[must_use]
    pub fn asking_to_finish(self) -> Self {
        Self { asks_to_finish: true, ..self }
    }

    /// Both times in nanoseconds, for the guard.
    pub(crate) fn line(self) -> String {
        let [terminate, kill] = [self.terminate, self.kill].map(|time| time.as_nanos().min(u64::MAX.into()));
        let request = if self.asks_to_finish { FINISH } else { "" };
        format!("{terminate} {kill}{request}\n")
    }

    /// A single time stands for both.
    pub(crate) fn parse(line: &str) -> Option<Self> {
        let asks_to_finish = line.ends_with(FINISH);
        let line = line.trim_end_matches(FINISH);
        let (terminate, kill) = line.split_once(' ').unwrap_or((line, line));
        let [terminate, kill] = [terminate, kill].map(|time| time.parse().ok().map(Duration::from_nanos));
        Some(Self { terminate: terminate?, kill: kill?, asks_to_finish }).filter(|it| it.terminate <= it.kill)
    }
}
