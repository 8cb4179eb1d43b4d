use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;
use std::time::Duration;

use tokio::time::Instant;

use crate::clock::Clock;

/// The timers of a machine.
pub(crate) struct Timers<T> {
    pub(crate) clock: Clock,
    /// When each one expires.
    running: BTreeMap<T, Duration>,
    /// The same, in the order in which they expire.
    due: BTreeSet<(Duration, T)>,
    duration: Box<dyn Fn(T) -> RangeInclusive<Duration> + Send>,
    random: fastrand::Rng,
}

impl<T: Copy + Ord> Timers<T> {
    pub(crate) fn new(
        duration: Box<dyn Fn(T) -> RangeInclusive<Duration> + Send>,
        random: fastrand::Rng,
        clock: Clock,
    ) -> Self {
        Self { clock, running: BTreeMap::new(), due: BTreeSet::new(), duration, random }
    }

    pub(crate) fn arm(&mut self, timer: T) {
        let (shortest, longest) = (self.duration)(timer).into_inner();
        let duration = shortest + longest.saturating_sub(shortest).mul_f64(self.random.f64());
        self.set(timer, self.clock.now() + duration);
    }

    pub(crate) fn set(&mut self, timer: T, at: Duration) {
        if let Some(before) = self.running.insert(timer, at) {
            self.due.remove(&(before, timer));
        }
        self.due.insert((at, timer));
    }

    pub(crate) fn disarm(&mut self, timer: T) {
        if let Some(at) = self.running.remove(&timer) {
            self.due.remove(&(at, timer));
        }
    }

    /// When the next one expires.
    pub(crate) fn next(&self) -> Option<Instant> {
        self.due.first().map(|(at, _)| self.clock.instant_of(*at))
    }

    /// When this one expires, if it is running.
    pub(crate) fn deadline(&self, timer: T) -> Option<Duration> {
        self.running.get(&timer).copied()
    }

    /// Those that are due, in order.
    pub(crate) fn expired(&self) -> Vec<(Duration, T)> {
        let now = self.clock.now();
        self.due.iter().take_while(|(at, _)| *at <= now).copied().collect()
    }
}
