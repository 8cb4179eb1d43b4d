//! The clusters of random walks: see [`walk`](althing_check::walk).

use althing_check::walk::Draw;
use althing_check::{Faults, MAX_NODES};

use super::Bounds;
use crate::walks::usually;

/// Any number of contractors with clocks of any drift, and many rounds and claims. The leases are never too short.
pub(super) fn draw(draw: &mut Draw) -> Bounds {
    let large = draw.within(4..=MAX_NODES as u64 - 1);
    Bounds {
        contractors: draw.one_of([1, 2, 2, 2, 3, large]),
        rounds: draw.one_of([2, 10, 100]),
        claims: draw.one_of([1, 3, 100]),
        contractor_lease: draw.within(1..=5),
        slack: draw.within(0..=3),
        drift: draw.within(0..=4),
        drift_of: draw.within(5..=10),
        manager_clock: draw.within(0..=2),
        contractor_clock: draw.within(0..=2),
        expiry: draw.within(0..=1),
        failures: draw.within(0..=1),
        idempotent: draw.within(0..=1),
        pauses: !draw.one_in(4),
        successor: draw.one_in(3),
        short: 0,
        grain: draw.one_of([1, 1, 1, 2, 3]),
        crashes: usually(draw, Faults::ENDLESS, 0..=3),
        late_timers: usually(draw, Faults::ENDLESS, 0..=3),
    }
}
