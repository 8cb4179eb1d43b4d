//! How long the leases last, in ticks of real time.
//!
//! Hosts measure leases in *units* of their own clocks, which run at rates within `1 - rho ..= 1 + rho`. So a
//! unit lasts longer on the slowest clock than on the fastest, by the factor `(1 + rho)/(1 - rho)`. The model
//! writes this factor as a ratio of whole numbers, `slow : fast`, and chooses its ticks accordingly: a unit
//! lasts `slow` ticks on the slowest clock, and `fast` ticks on the fastest. So no lease is ever rounded:
//!
//! | lease | in units | expires, in ticks after it begins |
//! |---|---|---|
//! | a contractor's | `L_c`, and its host stops up to `slack` later | between `L_c * fast` and `(L_c + slack) * slow` |
//! | the manager's, also for the things of a cancelled task | at least `L_m` | at `L_m * fast` or later |
//!
//! This covers clocks of any rate within the limits, even if the rate changes all the time. The bounds
//! `manager_clock` and `contractor_clock` can fix a clock at the slowest or the fastest rate instead, for the
//! worst and the best case.
//!
//! # The shortest safe lease
//!
//! Suppose that a contractor sends a claim at time `s`. Under this claim it works only before
//! `s + (L_c + slack) * slow`. The manager grants the claim at `s` or later, so it awards the task again at
//! `s + L_m * fast` or later. Two agents never work at the same time if `L_m * fast >= (L_c + slack) * slow`,
//! which is `L_m >= (L_c + slack)(1 + rho)/(1 - rho)`. The least such `L_m` is
//! [`manager_minimum`](althing::contract_net::lease::manager_minimum).
//!
//! If `L_m` is one unit shorter, the manager may award the task at least one tick before the first contractor
//! must have stopped. The checker finds this tick.
//!
//! # Why whole ticks are enough
//!
//! Real events also happen between ticks. That makes no difference here: whether two agents can work at the
//! same time depends only on the inequality above, which compares two whole numbers. To confirm this, the
//! bound `grain` divides each tick into smaller ones.
//!
//! If a lease must have expired by some tick, it expires before anything else happens at that tick. That is
//! why `>=` is enough, and `>` is not needed. It agrees with the contractor, which works while
//! `now < s + L_c`. See [`time`](althing_check::time).

use althing::clock::Drift;
use althing::contract_net::participant::Timer;
use althing::contract_net::rules::Rules;
use althing::contract_net::{contractor, manager};

use althing_check::bounds::{BoundsError, Key};
use althing_check::time::Window;

use super::Bounds;

/// The contractors' lease.
pub const CONTRACTOR_LEASE: Key = Key::new("the contractors' lease L_c, in units of their clocks", 1, 100, 2);
/// How long a contractor's host may take to stop.
pub const SLACK: Key = Key::new("units that a host may take to stop after its lease has expired", 0, 100, 0);
/// The numerator of rho.
pub const DRIFT: Key =
    Key::new("clocks run at rates from 1 - rho to 1 + rho, with rho = drift / drift_of", 0, 99, 1);
/// The denominator of rho.
pub const DRIFT_OF: Key = Key::new("the denominator of rho, greater than drift", 1, 100, 5);
/// By how much the manager's lease falls short of the safe minimum.
pub const SHORT: Key = Key::new("units by which the manager's lease L_m is too short", 0, 1000, 0);
/// The rate of the manager's clock.
pub const MANAGER_CLOCK: Key = Key::new(
    "the manager's clock: 0: has changing rates; 1: is always the slowest; 2: is always the fastest",
    0,
    2,
    0,
);
/// The rate of the contractors' clocks.
pub const CONTRACTOR_CLOCK: Key =
    Key::new("the contractors' clocks: 0, 1 or 2, as for the manager's", 0, 2, 0);
/// How finely time is divided.
pub const GRAIN: Key = Key::new("parts that each tick is divided into", 1, 8, 1);

/// How many ticks a unit lasts on the fastest and on the slowest clock.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Unit {
    pub(crate) fast: u64,
    pub(crate) slow: u64,
}

impl Unit {
    /// The ratio `fast : slow = (1 - rho) : (1 + rho)` in lowest terms, with `rho = p / q`, and both
    /// multiplied by `grain`.
    pub(crate) fn new(p: u64, q: u64, grain: u64) -> Self {
        let (fast, slow) = (q - p, q + p);
        let common = (1..=fast).rev().find(|n| fast.is_multiple_of(*n) && slow.is_multiple_of(*n));
        let common = common.unwrap_or(1);
        Self { fast: grain * fast / common, slow: grain * slow / common }
    }

    /// The same for a clock with this value of `manager_clock` or `contractor_clock`.
    fn of_clock(self, rates: u8) -> Self {
        match rates {
            1 => Self { fast: self.slow, ..self },
            2 => Self { slow: self.fast, ..self },
            _ => self,
        }
    }
}

/// When the leases expire.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Clocks {
    contractor: Window,
    manager: Window,
}

impl Clocks {
    /// The leases within these bounds. The rules say how long the manager's lease must be.
    ///
    /// # Errors
    /// [`BoundsError::Contradiction`] if clocks could stand still, `short` exceeds the manager's lease, or a
    /// lease has too many ticks.
    pub fn new<R: Rules>(bounds: &Bounds, rules: R) -> Result<Self, BoundsError> {
        let (p, q) = (u64::from(bounds.drift), u64::from(bounds.drift_of));
        let drift = Drift::new(u32::from(bounds.drift), u32::from(bounds.drift_of)).map_err(|_| {
            BoundsError::Contradiction("drift must be less than drift_of, or clocks could stand still")
        })?;
        let (lease, slack) = (bounds.contractor_lease, bounds.slack);
        let of_manager = rules
            .manager_lease(lease, slack, drift)
            .ok()
            .and_then(|least| least.checked_sub(bounds.short))
            .ok_or(BoundsError::Contradiction("short must be at most the manager's lease"))?;
        let unit = Unit::new(p, q, bounds.grain);
        let (manager, contractor) =
            (unit.of_clock(bounds.manager_clock), unit.of_clock(bounds.contractor_clock));
        let ticks = |ticks: u64| {
            u16::try_from(ticks).map_err(|_| {
                BoundsError::Contradiction(
                    "a lease can have at most 65535 ticks: lower contractor_lease, slack, drift_of or grain",
                )
            })
        };
        let (earliest, latest) = (ticks(lease * contractor.fast)?, ticks((lease + slack) * contractor.slow)?);
        Ok(Self {
            contractor: Window::between(earliest, latest),
            manager: Window::from(ticks(of_manager * manager.fast)?),
        })
    }

    /// When this timer expires, in ticks after it is armed.
    pub fn window(&self, timer: Timer) -> Window {
        match timer {
            Timer::Contractor(contractor::Timer::Lease(..)) => self.contractor,
            Timer::Manager(manager::Timer::Lease(..) | manager::Timer::Stopping(_)) => self.manager,
            Timer::Manager(manager::Timer::Backoff(..)) => Window::between(0, 0),
            Timer::Contractor(
                contractor::Timer::Bid(_) | contractor::Timer::Claim(_) | contractor::Timer::Report(_),
            )
            | Timer::Manager(
                manager::Timer::Bids(_)
                | manager::Timer::Resend(_)
                | manager::Timer::Pause(_)
                | manager::Timer::Recall(..),
            ) => Window::ANY,
        }
    }
}

#[cfg(test)]
mod tests {
    use althing::contract_net::Published;

    use super::*;

    fn clocks(bounds: Bounds) -> Result<Clocks, BoundsError> {
        Clocks::new(&bounds, Published)
    }

    #[test]
    fn a_unit_lasts_whole_ticks_on_every_clock() {
        assert_eq!(Unit::new(1, 5, 1), Unit { fast: 2, slow: 3 });
        assert_eq!(Unit::new(0, 7, 1), Unit { fast: 1, slow: 1 });
        assert_eq!(Unit::new(1, 10, 1), Unit { fast: 9, slow: 11 });
        assert_eq!(Unit::new(1, 5, 4), Unit { fast: 8, slow: 12 });
        // The ratio is exact: fast / slow = (q - p) / (q + p).
        for (p, q) in (1..20).flat_map(|q| (0..q).map(move |p| (p, q))) {
            let Unit { fast, slow } = Unit::new(p, q, 3);
            assert_eq!(fast * (q + p), slow * (q - p), "{p}/{q}");
        }
    }

    /// With `L_c = 2`, one unit of slack, and units of 2 to 3 ticks, `L_m` is 3 * 3/2, rounded up to 5.
    #[test]
    fn leases_are_converted_to_ticks_by_the_rate_of_their_clock() {
        let of = |manager: u8, contractor: u8| {
            clocks(Bounds {
                slack: 1,
                manager_clock: manager,
                contractor_clock: contractor,
                ..Bounds::DEFAULT
            })
        };
        let expected = |(earliest, latest), manager| {
            let (contractor, manager) = (Window::between(earliest, latest), Window::from(manager));
            Ok(Clocks { contractor, manager })
        };
        assert_eq!(of(0, 0), expected((4, 9), 10));
        assert_eq!(of(1, 1), expected((6, 9), 15));
        assert_eq!(of(2, 2), expected((4, 6), 10));
    }

    #[test]
    fn impossible_clocks_and_leases_are_refused() {
        let refused = |bounds| clocks(bounds).expect_err("refused").to_string();
        let still = "drift must be less than drift_of, or clocks could stand still";
        assert_eq!(refused(Bounds { drift: 5, drift_of: 5, ..Bounds::DEFAULT }), still);
        let none = Bounds { short: 9, ..Bounds::DEFAULT };
        assert_eq!(refused(none), "short must be at most the manager's lease");
        let largest =
            Bounds { contractor_lease: 100, slack: 100, drift: 99, drift_of: 100, ..Bounds::DEFAULT };
        assert!(clocks(largest).is_ok());
        assert_eq!(
            refused(Bounds { grain: 2, ..largest }),
            "a lease can have at most 65535 ticks: lower contractor_lease, slack, drift_of or grain"
        );
    }
}
