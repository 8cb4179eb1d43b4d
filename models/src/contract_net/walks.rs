//! The clusters of random walks: see [`walk`](althing_check::walk).

use althing_check::Faults;
use althing_check::walk::Draw;

use super::{Bounds, ENDLESS_RECALLS, MAX_ROUNDS, MAX_TASKS, gap, liveness};
use crate::walks::{or_liveness_profile, surroundings, usually};

/// Any number of contractors, tasks and rounds, and hosts that may do anything.
pub(super) fn draw(draw: &mut Draw) -> Bounds {
    let around = surroundings(draw);
    let rounds = draw.within(1..=MAX_ROUNDS);
    let drawn = Bounds {
        contractors: draw.one_of([1, 1, 2, 2, 2, 3, 3, 4, 5]),
        tasks: draw.within(1..=MAX_TASKS),
        rounds,
        other_rounds: if draw.one_in(4) { draw.within(1..=rounds.into()) } else { 0 },
        claims: draw.one_of([1, 2, 99]),
        bids: draw.within(1..=2),
        capacity: draw.within(1..=MAX_TASKS),
        alike: draw.one_in(4),
        touches: draw.one_in(4),
        chain: draw.one_in(4),
        last_waits: draw.one_in(4),
        idempotent: draw.within(0..=1),
        second_price: draw.within(0..=1),
        created: draw.within(0..=1),
        passes: draw.within(0..=1),
        lapses: draw.within(0..=1),
        failures: draw.within(0..=1),
        expiries: draw.within(0..=1),
        lost_leases: draw.within(0..=1),
        pauses: !draw.one_in(4),
        cancels: draw.one_of([0, 0, 1, MAX_TASKS]),
        forgets: draw.one_in(3),
        windows: draw.within(0..=1),
        leaves: draw.one_in(4),
        manager_crashes: around.faults.crashes,
        contractor_crashes: usually(draw, Faults::ENDLESS, 0..=3),
        reduce: draw.one_in(8),
        in_flight: around.in_flight,
        losses: around.faults.losses,
        duplicates: around.faults.duplicates,
        cuts: around.faults.cuts,
        late_timers: around.faults.late_timers,
        recalls: usually(draw, ENDLESS_RECALLS, 0..=2),
        absences: usually(draw, true, 0..=1),
        new_ledger: draw.one_in(8),
        gap: draw.one_in(10),
        live_rounds: 0,
    };
    let drawn = if drawn.gap { gap::with_needed_bounds(drawn) } else { drawn };
    or_liveness_profile(draw, drawn, liveness::PROFILES)
}
