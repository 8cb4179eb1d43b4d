//! When timers expire, in ticks of real time. A second lasts `fast` ticks on the fastest clock, and `slow` on the slowest.

use std::time::Duration;

use althing::clock::Drift;
use althing::replicated;
use althing::task_market::server::Purpose;

use althing_check::bounds::BoundsError;
use althing_check::time::Window;

use super::Bounds;
use super::member::Timer;
use crate::contract_net_timed::clocks::Unit;

/// The lease of the tasks that are held when the list migrates to version 2.
pub(super) const UPGRADE_LEASE: Duration = Duration::from_secs(600);

#[derive(Clone, Copy)]
pub(super) struct Clocks {
    pub(super) drift: Drift,
    pub(super) slack: Duration,
    second: Unit,
    patience: u16,
    /// Ten minutes would be too many ticks. So this many ticks are subtracted from every duration of ten minutes or
    /// more. That keeps their order, and they stay longer than all others.
    skipped: u64,
}

impl Clocks {
    pub(super) fn new(bounds: &Bounds) -> Result<Self, BoundsError> {
        let drift = Drift::new(bounds.drift.into(), bounds.drift_of.into()).map_err(|_| {
            BoundsError::Contradiction("drift must be less than drift_of, or clocks could stand still")
        })?;
        let second = Unit::new(bounds.drift.into(), bounds.drift_of.into(), 1);
        let skipped = (UPGRADE_LEASE.as_secs() - u64::from(bounds.lease) - 1) * second.slow;
        Ok(Self {
            drift,
            slack: Duration::from_secs(bounds.slack),
            second,
            patience: bounds.patience.into(),
            skipped,
        })
    }

    pub(super) fn window(&self, timer: &Timer) -> Window {
        let Unit { fast, slow } = self.second;
        match *timer {
            Timer::Replica(replicated::Timer::Raft(althing::raft::Timer::Heartbeat)) => Window::ANY,
            Timer::Replica(replicated::Timer::Raft(_)) => Window::from(self.patience),
            Timer::Replica(replicated::Timer::Machine(_, timer)) => match timer.purpose() {
                Purpose::Lease(..) | Purpose::Attempt(..) => Window::from(self.ticks(timer.duration(), fast)),
                _ => Window::ANY,
            },
            Timer::Worker(timer) if timer.is_deadline() => Window::between(
                self.ticks(timer.duration(), fast),
                self.ticks(timer.duration() + self.slack, slow),
            ),
            Timer::Worker(_) => Window::ANY,
            // The agent with the slowest clock relies on a deadline for longest.
            Timer::Deadline(_, time) | Timer::TimeLimit(time) => {
                Window::between(self.ticks(time, slow), self.ticks(time, slow))
            }
        }
    }

    /// Rounds down. Only the server's times have fractions, and that makes them shorter than they are.
    fn ticks(&self, time: Duration, per_second: u64) -> u16 {
        let ticks = time.as_millis() as u64 * per_second / 1_000;
        let is_long = ticks >= UPGRADE_LEASE.as_secs() * self.second.fast;
        u16::try_from(if is_long { ticks.saturating_sub(self.skipped) } else { ticks }).unwrap_or(u16::MAX)
    }
}
