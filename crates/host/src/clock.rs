//! The clock of timers and leases.

use std::time::Duration;

use tokio::time::Instant;

/// A reading is the time since some fixed moment.
#[derive(Clone, Debug)]
pub(crate) enum Clock {
    /// tokio's time since this instant. A test can pause it, and it may stop while the computer is suspended.
    Runtime(Instant),
    /// Goes on during a suspend, as a lease must: its successor's clock does not stop either.
    Boot,
    #[cfg(any(feature = "election", feature = "jobs"))]
    Simulated(crate::simulation::Simulated),
}

impl Clock {
    pub(crate) fn now(&self) -> Duration {
        match self {
            Self::Runtime(origin) => origin.elapsed(),
            Self::Boot => boot_time(),
            #[cfg(any(feature = "election", feature = "jobs"))]
            Self::Simulated(simulation) => simulation.0.now(),
        }
    }

    /// When to wake up for this reading. A suspend makes that too late, so ask again after each wake-up.
    pub(crate) fn instant_of(&self, time: Duration) -> Instant {
        match self {
            Self::Runtime(origin) => *origin + time,
            Self::Boot => Instant::now() + time.saturating_sub(boot_time()),
            #[cfg(any(feature = "election", feature = "jobs"))]
            Self::Simulated(simulation) => simulation.0.instant_of(time),
        }
    }
}

#[cfg(unix)]
fn boot_time() -> Duration {
    use rustix::time::{ClockId, clock_gettime};

    #[cfg(any(target_os = "linux", target_os = "android"))]
    const CLOCK: ClockId = ClockId::Boottime;
    // On macOS, this one counts sleep, and the clock of `Instant` does not.
    #[cfg(not(any(target_os = "linux", target_os = "android")))]
    const CLOCK: ClockId = ClockId::Monotonic;

    let now = clock_gettime(CLOCK);
    let now = Duration::new(now.tv_sec.unsigned_abs(), now.tv_nsec.unsigned_abs() as u32);
    if cfg!(target_vendor = "apple") {
        // Apple derives this clock from the time of day, and it can step back (https://github.com/erlang/otp/pull/5825).
        // That would revive an expired lease. rustix offers `CLOCK_MONOTONIC_RAW` only on Linux.
        static LATEST: std::sync::Mutex<Duration> = std::sync::Mutex::new(Duration::ZERO);
        let mut latest = crate::lock(&LATEST);
        *latest = now.max(*latest);
        return *latest;
    }
    now
}

/// On Windows, `Instant` reads the performance counter, which counts sleep.
#[cfg(not(unix))]
fn boot_time() -> Duration {
    static ORIGIN: std::sync::LazyLock<std::time::Instant> =
        std::sync::LazyLock::new(std::time::Instant::now);
    ORIGIN.elapsed()
}

/// The time since 1970, or zero if the clock is set before that.
#[cfg(any(feature = "election", feature = "jobs", feature = "operator"))]
pub(crate) fn unix_time() -> Duration {
    std::time::UNIX_EPOCH.elapsed().unwrap_or_default()
}
