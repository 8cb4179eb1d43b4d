//! The clusters of random walks: see [`walk`](althing_check::walk).

use althing_check::Faults;
use althing_check::surroundings::ENDLESS_TERMS;
use althing_check::walk::Draw;

use super::Bounds;
use crate::walks::{RARELY, surroundings, usually};

/// One to five replicas with any options, one to three contractors, a caller, and many faults.
pub(super) fn draw(draw: &mut Draw) -> Bounds {
    let around = surroundings(draw);
    let begin = draw.one_of([0, 1, 2]);
    let drawn = Bounds {
        begin,
        takeovers: if begin == 0 { 0 } else { draw.one_of([0, 0, 0, 1, 2]) },
        backlog: if begin == 0 { 0 } else { draw.within(0..=2) },
        replicas: draw.one_of([1, 2, 3, 3, 3, 3, 5]),
        contractors: draw.within(1..=3),
        requests: usually(draw, Faults::ENDLESS, 0..=3),
        joins: usually(draw, 200, 1..=3),
        results: !draw.one_in(3),
        terms: usually(draw, ENDLESS_TERMS, 1..=5),
        candidates: usually(draw, 0, 1..=3),
        repeats: usually(draw, Faults::ENDLESS, 0..=3),
        retries: usually(draw, Faults::ENDLESS, 0..=3),
        log: draw.one_of([8, 30, 10_000]),
        heartbeats: !draw.one_in(RARELY),
        patience: draw.one_of([0, 2, 5, 10, 20]),
        pre_vote: draw.within(0..=1),
        check_quorum: draw.within(0..=1),
        cut: false,
        restores: false,
        crashes: around.faults.crashes,
        in_flight: around.in_flight,
        losses: around.faults.losses,
        duplicates: around.faults.duplicates,
        cuts: around.faults.cuts,
        late_timers: around.faults.late_timers,
        reduce: draw.one_in(8),
        large_writes: draw.one_of([0, 0, 0, 2]),
    };

    // A restore and a cut each need bounds of their own.
    match draw.within::<u8>(0..=15) {
        0 => Bounds { restores: true, begin: 2, replicas: 1, takeovers: 0, crashes: 1, requests: 0, ..drawn },
        1 => Bounds {
            cut: true,
            begin: 2,
            replicas: 3,
            takeovers: drawn.takeovers.min(1),
            crashes: 0,
            ..drawn
        },
        _ => drawn,
    }
}
