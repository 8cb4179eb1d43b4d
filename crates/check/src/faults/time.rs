//! Time in ticks, for protocols that depend on how long timers take.
//!
//! Without time, an armed timer can expire at any moment. This covers every possible duration, and is
//! right for properties that must hold whatever the durations are. With
//! [`Cluster::timed`](crate::Cluster::timed), time passes in *ticks*, and each timer expires within its
//! [`Window`]: not before some tick and, if it has a deadline, not after another. To allow for clocks
//! that run fast or slow, or for a host that is late, make the windows wider. Messages still take any
//! amount of time, unless an [ordered link](crate::Cluster::ordered_links) fills up.
//!
//! # Within one tick
//!
//! Between two ticks anything can happen, in any order and any number of times, except that timers
//! which have reached their deadline expire first. So what a node may do until the timer expires, it
//! does *before* the tick of the deadline, not at it. If your rule is `now < until`, the deadline is
//! `until`. If it is `now <= until`, the deadline is one tick later.
//!
//! # What this leaves out
//!
//! | assumption | what is missed |
//! |---|---|
//! | everything happens at whole ticks | orders of events that are only possible with fractions of a tick |
//! | a tick is the same at every node | nothing: give a node whose clock differs other windows |
//! | a timer that has reached its deadline expires at once | nothing: give a late host a later deadline |
//!
//! The first assumption misses nothing if the property compares two sums of windows, such as the
//! lengths of two leases, because those are whole ticks. Otherwise, try finer ticks: multiply all
//! windows by the same number.
//!
//! A timer of zero ticks that is armed again whenever it expires stops time. A check reports that as a wrong
//! declaration.
//!
//! [Liveness](crate::liveness) uses the same clocks and windows. Once faults have ended, messages arrive within the tick
//! in which they were sent, and a timer without a deadline expires some time.

use althing::machine::Machine;
use althing::node::NodeId;

/// When a timer expires, in ticks since it was armed.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Window {
    /// It does not expire earlier.
    earliest: u16,
    /// Its deadline, if it has one: `earliest <= latest`.
    latest: Option<u16>,
}

impl Window {
    /// The timer expires at any moment, or never.
    pub const ANY: Self = Self::from(0);

    /// The timer expires at any moment from this tick on, or never.
    pub const fn from(earliest: u16) -> Self {
        Self { earliest, latest: None }
    }

    /// The timer expires at any moment from `earliest` on, and by `latest`. If `latest` is before
    /// `earliest`, it expires at `earliest`.
    pub const fn between(earliest: u16, latest: u16) -> Self {
        Self { earliest, latest: Some(if latest < earliest { earliest } else { latest }) }
    }

    pub(crate) fn later(self, ticks: u16) -> Self {
        Self { latest: self.latest.map(|latest| latest.saturating_add(ticks)), ..self }
    }

    /// Where the clock of the timer starts its countdown to 0: at the deadline or, without one, at the
    /// earliest tick. At 0 the clock stops, so states no longer differ in when the timer was armed.
    pub(crate) fn clock(self) -> u16 {
        self.latest.unwrap_or(self.earliest)
    }

    /// Whether the timer may expire now.
    pub(crate) fn is_open(self, clock: u16) -> bool {
        clock <= self.clock() - self.earliest
    }

    /// Whether this is the first tick in which the timer may expire. Without a deadline, the clock stops there, so later ticks count too.
    pub(crate) fn has_just_opened(self, clock: u16) -> bool {
        self.earliest > 0 && clock == self.clock() - self.earliest
    }

    /// The ticks from a moment with this clock until the timer may expire, and until it must.
    pub(crate) fn remaining(self, clock: u16) -> (u16, Option<u16>) {
        (clock.saturating_sub(self.clock() - self.earliest), self.latest.map(|_| clock))
    }

    /// Whether these durations of [`Liveness::expires`](crate::Liveness::expires) apply. They only add what a window leaves
    /// open: a limit for a timer without a deadline, and luck for the node that is first.
    pub(crate) fn leaves_open(self, [if_first, otherwise]: [u8; 2]) -> bool {
        !self.has_deadline() || if_first != otherwise
    }

    pub(crate) fn has_deadline(self) -> bool {
        self.latest.is_some()
    }

    /// When the timer expires, in words.
    pub(crate) fn describe(self) -> String {
        let ticks = |count| if count == 1 { "1 tick".to_owned() } else { format!("{count} ticks") };
        match self.latest {
            None if self.earliest == 0 => "for any time".into(),
            None => format!("for at least {}", ticks(self.earliest)),
            Some(latest) if latest == self.earliest => format!("for {}", ticks(latest)),
            Some(latest) => format!("for {} to {latest} ticks", self.earliest),
        }
    }

    /// Whether the timer must expire now.
    pub(crate) fn is_due(self, clock: u16) -> bool {
        self.latest.is_some() && clock == 0
    }
}

/// When the timers of each node expire.
pub(crate) type Windows<M> = dyn Fn(NodeId, &<M as Machine>::Timer) -> Window + Send + Sync;

#[cfg(test)]
mod tests {
    use super::*;

    /// The ticks at which the timer may expire, and those at which it must.
    fn told(window: Window, ticks: u16) -> (Vec<u16>, Vec<u16>) {
        let clock = |tick: u16| window.clock().saturating_sub(tick);
        let open = (0..ticks).filter(|tick| window.is_open(clock(*tick))).collect();
        (open, (0..ticks).filter(|tick| window.is_due(clock(*tick))).collect())
    }

    #[test]
    fn a_timer_may_expire_from_its_earliest_tick_on_and_must_by_its_deadline() {
        assert_eq!(told(Window::between(2, 4), 5), (vec![2, 3, 4], vec![4]));
        assert_eq!(told(Window::between(3, 3), 4), (vec![3], vec![3]));
        assert_eq!(told(Window::from(2), 5), (vec![2, 3, 4], vec![]));
        assert_eq!(told(Window::ANY, 2), (vec![0, 1], vec![]));
    }

    #[test]
    fn a_deadline_is_never_before_a_timer_can_expire() {
        assert_eq!(Window::between(4, 2), Window::between(4, 4));
        assert_eq!(told(Window::between(1, 1).later(2), 4), (vec![1, 2, 3], vec![3]));
    }
}
