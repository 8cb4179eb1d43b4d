//! The clusters of random walks: see [`walk`](althing_check::walk).

use althing_check::Faults;
use althing_check::walk::Draw;

use super::{Bounds, liveness};
use crate::walks::{RARELY, or_liveness_profile, usually};

/// Up to five voters, with any further folders and any candidates.
pub(super) fn draw(draw: &mut Draw) -> Bounds {
    let drawn = Bounds {
        voters: draw.one_of([3, 3, 4, 5]),
        more: draw.within(0..=5),
        begin: draw.within(0..=3),
        candidates: draw.within(1..=255),
        terms: usually(draw, 200, 1..=5),
        leases: draw.within(0..=3),
        resigns: draw.one_in(4),
        heartbeats: usually(draw, Faults::ENDLESS, 0..=3),
        cut: draw.one_of([0, 0, 0, 0, 0, 1, 2, 3]),
        differs: draw.one_in(8),
        crashes: draw.one_of([0, 2, Faults::ENDLESS]),
        works: false,
        endless: draw.one_in(RARELY),
    };
    or_liveness_profile(draw, drawn, liveness::PROFILES)
}
