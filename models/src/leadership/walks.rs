//! The clusters of random walks: see [`walk`](althing_check::walk).

use althing_check::Faults;
use althing_check::walk::Draw;

use super::{Bounds, liveness};
use crate::walks::{RARELY, or_liveness_profile, usually};

/// Up to five servers that begin in any way, some of them set up wrongly.
pub(super) fn draw(draw: &mut Draw) -> Bounds {
    let begin = draw.within(0..=2);
    // Only a cluster that has yet to meet can be set up wrongly.
    let is_new = begin == 0;
    let lingers = draw.one_in(2);

    let drawn = Bounds {
        begin,
        lingers,
        nodes: draw.one_of([1, 2, 2, 3, 3, 3, 4, 5]),
        terms: usually(draw, 200, 1..=5),
        candidates: draw.within(1..=5),
        heartbeats: usually(draw, Faults::ENDLESS, 0..=3),
        resigns: draw.one_in(2),
        outdated: if is_new { draw.one_of([0, 0, 1]) } else { 0 },
        differs: if is_new { draw.one_of([0, 0, 0, 0, 1, 2]) } else { 0 },
        reconfigures: if is_new { draw.one_of([0, 0, 0, 0, 0, 0, 1, 2, 3]) } else { 0 },
        above: draw.one_of([0, 0, 0, 3]),
        crashes: draw.one_of([0, 2, Faults::ENDLESS]),
        late_timers: draw.one_of([0, Faults::ENDLESS]),
        cut: draw.one_in(6),
        fast: draw.one_of([0, 2, 5, 5]),
        confirms: lingers && draw.one_in(2),
        priorities: 0,
        works: false,
        endless: draw.one_in(RARELY),
    };
    let allows_priorities = drawn.nodes == 2 && drawn.fast >= 2 && !is_new;
    let drawn =
        if allows_priorities { Bounds { priorities: draw.one_of([0, 1, 2, 2]), ..drawn } } else { drawn };
    or_liveness_profile(draw, drawn, liveness::PROFILES)
}
