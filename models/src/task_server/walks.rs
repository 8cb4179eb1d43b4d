//! The clusters of random walks: see [`walk`](althing_check::walk).

use althing_check::Faults;
use althing_check::surroundings::ENDLESS_TERMS;
use althing_check::walk::Draw;

use super::{Bounds, worker};
use crate::walks::{surroundings, usually};

/// Mostly a cluster, and sometimes one of the [other shapes](super#profiles).
pub(super) fn draw(draw: &mut Draw) -> Bounds {
    match draw.within::<u8>(0..=9) {
        0 => Bounds { renewals: draw.within(2..=20), late_timers: Faults::ENDLESS, ..worker::BOUNDS },
        1 | 2 => single_server(draw),
        _ => cluster(draw),
    }
}

/// Three or five replicas, with any options, clocks and faults. They may begin with a snapshot, or with old data.
fn cluster(draw: &mut Draw) -> Bounds {
    let Faults { crashes, losses, duplicates, cuts, late_timers } = surroundings(draw).faults;
    let old = draw.one_of([0, 0, 0, 0, 0, 0, 1, 2, 3]);
    let begin = if old > 0 { 2 } else { draw.within(0..=2) };
    let restored = old == 0 && begin > 0 && draw.one_in(4);
    Bounds {
        begin,
        restored,
        old,
        replicas: draw.one_of([3, 5]),
        agents: draw.within(2..=4),
        tasks: draw.within(1..=4),
        touches: !draw.one_in(4),
        attempts: draw.within(2..=9),
        asks: usually(draw, 99, 1..=3),
        renewals: usually(draw, 99, 1..=3),
        repeats: usually(draw, Faults::ENDLESS, 0..=3),
        lease: draw.within(1..=5),
        options: draw.one_of([0, 1, 1, 2]),
        windows: draw.one_in(4),
        limits: draw.within(0..=1),
        timed: draw.one_in(5),
        cancels: draw.one_in(3),
        interrupts: draw.one_in(4),
        tidy: draw.one_of([0, 0, 9]),
        full: draw.one_in(8),
        room: 0,
        restores: 0,
        terms: usually(draw, ENDLESS_TERMS, 2..=5),
        candidates: usually(draw, 0, 1..=3),
        patience: draw.one_of([0, 1, 2, 5, 20]),
        heartbeats: usually(draw, Faults::ENDLESS, 0..=3),
        log: if restored { draw.within(1..=2) } else { draw.one_of([2, 8, 10_000]) },
        slack: draw.one_of([0, 0, 1]),
        drift: draw.within(0..=1),
        drift_of: draw.one_of([3, 5]),
        crashes,
        losses,
        duplicates,
        cuts,
        late_timers,
        worker: false,
        leaves: !draw.one_in(4),
    }
}

/// One server that restores a backup, or has a limit on bytes.
fn single_server(draw: &mut Draw) -> Bounds {
    let is_limited = draw.one_in(2);
    Bounds {
        begin: draw.within(0..=1),
        agents: draw.within(1..=4),
        tasks: draw.within(1..=4),
        attempts: draw.within(1..=4),
        renewals: draw.within(1..=4),
        cancels: draw.one_in(3),
        tidy: draw.one_of([0, 0, 9]),
        room: if is_limited { draw.within(1..=4) } else { 0 },
        restores: if is_limited { 0 } else { draw.within(1..=3) },
        crashes: usually(draw, Faults::ENDLESS, 0..=3),
        ..Bounds::DEFAULT
    }
}
