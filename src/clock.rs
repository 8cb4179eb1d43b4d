//! Clocks that run too fast or too slow.
//!
//! A lease is measured by the clocks of two nodes, so it is only as long as their [`Drift`] allows.

use core::time::Duration;

/// The most that any clock gains or loses: `parts` in every `of` units of time.
///
/// It is always less than one. A clock that may stand still measures nothing.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(try_from = "Unchecked"))]
pub struct Drift {
    parts: u32,
    of: u32,
}

#[cfg(feature = "serde")]
#[derive(serde::Deserialize)]
struct Unchecked {
    parts: u32,
    of: u32,
}

#[cfg(feature = "serde")]
impl TryFrom<Unchecked> for Drift {
    type Error = DriftTooGreat;

    fn try_from(Unchecked { parts, of }: Unchecked) -> Result<Self, DriftTooGreat> {
        Self::new(parts, of)
    }
}

/// The error for a drift of one or more: such a clock may stand still, or even go back.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
#[error("a clock drift of {parts}/{of} is too large: it must be less than 1")]
pub struct DriftTooGreat {
    /// How many units the clock may gain or lose.
    pub parts: u32,
    /// In how many units of time.
    pub of: u32,
}

impl Drift {
    /// No drift: all clocks are exact.
    pub const NONE: Self = Self { parts: 0, of: 1 };

    /// A drift of at most `parts` in `of`. For example, `Drift::new(1, 1_000)` means one millisecond per
    /// second.
    ///
    /// # Errors
    /// [`DriftTooGreat`] unless `parts < of`.
    pub const fn new(parts: u32, of: u32) -> Result<Self, DriftTooGreat> {
        if parts < of { Ok(Self { parts, of }) } else { Err(DriftTooGreat { parts, of }) }
    }

    /// The shortest time that one clock may show while another shows `duration`, rounded down.
    pub fn least(self, duration: u64) -> u64 {
        let (slow, fast) = self.rates();
        // This is at most `duration`, so it fits.
        (u128::from(duration) * slow / fast) as u64
    }

    /// The longest time that one clock may show while another shows `duration`, rounded up. `duration` must
    /// be below 2⁹⁵. The sum of a few `u64` always is.
    pub fn most(self, duration: u128) -> u128 {
        let (slow, fast) = self.rates();
        (duration * fast).div_ceil(slow)
    }

    /// How far the slowest and the fastest clock go in the same time.
    fn rates(self) -> (u128, u128) {
        let (parts, of) = (u128::from(self.parts), u128::from(self.of));
        (of - parts, of + parts)
    }
}

/// The length of a lease, from which a protocol derives all its durations. No value is unsafe.
///
/// A holder counts its lease from before it asks for it. Its successor [waits](Self::wait) half as long again. That is
/// enough under two assumptions:
///
/// - No clock is off by more than 9 %, which is one part in 11.
/// - The holder stops within a quarter of the lease after its end.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(try_from = "Duration", into = "Duration")
)]
pub struct Timing(Duration);

/// The error for a lease that is too short to renew, or longer than a day.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
#[error("a lease of {0:?} is out of range: choose 10 milliseconds to 24 hours")]
pub struct LeaseOutOfRange(Duration);

impl Timing {
    /// Choose a lease of at least ten round trips, each with a write to the disk. A longer one rides out longer stalls, and a
    /// shorter one replaces a dead holder sooner.
    ///
    /// # Errors
    /// [`LeaseOutOfRange`] unless it lasts 10 milliseconds to 24 hours.
    pub fn new(lease: Duration) -> Result<Self, LeaseOutOfRange> {
        let allowed = Duration::from_millis(10)..=Duration::from_secs(24 * 60 * 60);
        if allowed.contains(&lease) { Ok(Self(lease)) } else { Err(LeaseOutOfRange(lease)) }
    }

    /// How long a holder may act without a renewal.
    pub const fn lease(self) -> Duration {
        self.0
    }

    /// How long others wait until the holder has surely stopped: `(1 + 1/4) × 12/10` leases, rounded up.
    pub fn wait(self) -> Duration {
        self.0 * 2 - self.0 / 2
    }

    /// How long others wait after they have heard that a lease has ended: `1/4 × 12/10` leases, rounded up.
    #[cfg(any(feature = "jobs", feature = "raft"))]
    pub(crate) fn grace(self) -> Duration {
        self.0 - self.0 * 7 / 10
    }
}

/// A lease of one second.
impl Default for Timing {
    fn default() -> Self {
        Self(Duration::from_secs(1))
    }
}

impl TryFrom<Duration> for Timing {
    type Error = LeaseOutOfRange;

    fn try_from(lease: Duration) -> Result<Self, LeaseOutOfRange> {
        Self::new(lease)
    }
}

impl From<Timing> for Duration {
    fn from(timing: Timing) -> Self {
        timing.lease()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn drift(parts: u32, of: u32) -> Drift {
        Drift::new(parts, of).expect("less than one")
    }

    #[test]
    fn every_timing_waits_for_the_slowest_holder() {
        for nanos in (7..14).flat_map(|digits| (0..9).map(move |more| 10_u64.pow(digits) + more)) {
            let timing = Timing::new(Duration::from_nanos(nanos)).expect("it is in range");
            assert!(4 * timing.wait().as_nanos() >= drift(1, 11).most(5 * u128::from(nanos)), "{timing:?}");
            #[cfg(feature = "jobs")]
            assert!(4 * timing.grace().as_nanos() >= drift(1, 11).most(u128::from(nanos)), "{timing:?}");
        }
        assert_eq!(Timing::default().wait(), Duration::from_millis(1_500));
        assert!(Timing::new(Duration::ZERO).is_err() && Timing::new(Duration::MAX).is_err());
    }

    #[test]
    fn exact_clocks_agree() {
        assert_eq!((Drift::NONE.least(7), Drift::NONE.most(7)), (7, 7));
        assert_eq!(drift(0, u32::MAX).least(u64::MAX), u64::MAX);
    }

    #[test]
    fn the_least_is_rounded_down_and_the_most_up() {
        assert_eq!((drift(1, 9).least(1_000), drift(1, 9).most(800)), (800, 1_000));
        assert_eq!(drift(1, 1_000).least(1_000), 998, "998.002 is rounded down");
        assert_eq!(drift(1, 1_000).most(1_000), 1_003, "1,002.002 is rounded up");
        assert_eq!(drift(1, 3).least(u64::MAX), u64::MAX / 2);
        assert_eq!(drift(u32::MAX - 1, u32::MAX).most(1), 2 * u128::from(u32::MAX) - 1);
    }

    #[test]
    fn a_clock_that_may_stand_still_is_refused() {
        let refused = Drift::new(3, 3).expect_err("one is too much");
        assert_eq!(alloc::format!("{refused}"), "a clock drift of 3/3 is too large: it must be less than 1");
        for (parts, of) in [(0, 0), (1, 1), (2, 1), (1, 0), (u32::MAX, u32::MAX)] {
            assert_eq!(Drift::new(parts, of), Err(DriftTooGreat { parts, of }));
        }
    }
}
