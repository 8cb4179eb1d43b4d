//! The clusters of random walks: see [`walk`](althing_check::walk).

use althing_check::Faults;
use althing_check::surroundings::ENDLESS_TERMS;
use althing_check::walk::Draw;

use super::Bounds;
use crate::walks::{RARELY, surroundings, usually};

/// One to five replicas with any options, one to four contractors with clocks of any drift, and many faults. The
/// leases are never too short.
pub(super) fn draw(draw: &mut Draw) -> Bounds {
    let around = surroundings(draw);
    Bounds {
        begin: draw.one_of([0, 1, 2]),
        takeovers: draw.one_of([0, 0, 0, 1, 2]),
        replicas: draw.one_of([1, 2, 3, 3, 3, 3, 5]),
        contractors: draw.within(1..=4),
        tasks: draw.within(1..=3),
        rounds: draw.within(1..=9),
        claims: draw.one_of([1, 2, 99]),
        terms: usually(draw, ENDLESS_TERMS, 1..=5),
        candidates: usually(draw, 0, 1..=3),
        repeats: usually(draw, Faults::ENDLESS, 0..=3),
        log: draw.one_of([8, 30, 10_000]),
        heartbeats: !draw.one_in(RARELY),
        patience: draw.one_of([0, 2, 5, 10, 20]),
        pre_vote: draw.within(0..=1),
        check_quorum: draw.within(0..=1),
        lapses: draw.within(0..=1),
        failures: draw.within(0..=1),
        idempotent: draw.within(0..=1),
        cancels: draw.one_of([0, 0, 1, 3]),
        contractor_lease: draw.within(1..=4),
        slack: draw.one_of([0, 0, 1]),
        drift: draw.within(0..=1),
        drift_of: draw.one_of([3, 5]),
        crashes: around.faults.crashes,
        in_flight: around.in_flight,
        losses: around.faults.losses,
        duplicates: around.faults.duplicates,
        cuts: around.faults.cuts,
        late_timers: around.faults.late_timers,
        reduce: draw.one_in(8),
        large_writes: draw.one_of([0, 0, 0, 2]),
    }
}
