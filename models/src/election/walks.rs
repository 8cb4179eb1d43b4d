//! The clusters of random walks: see [`walk`](althing_check::walk).

use althing_check::surroundings::ENDLESS_TERMS;
use althing_check::walk::Draw;

use super::Bounds;
use crate::walks::{surroundings, usually};

/// Any number of servers with any options.
pub(super) fn draw(draw: &mut Draw) -> Bounds {
    let nodes = draw.one_of([1, 2, 2, 3, 3, 3, 4, 5, 5, 6, 7, 8, 9]);
    let credentials = draw.within(1..=4);
    let pre_vote = draw.within(0..=1);
    let check_quorum = draw.within(0..=1);
    let reduce = draw.one_in(4);
    let around = surroundings(draw);
    Bounds {
        nodes,
        credentials,
        pre_vote,
        check_quorum,
        reduce,
        terms: usually(draw, ENDLESS_TERMS, 1..=5),
        symmetry: around.symmetry,
        crashes: around.faults.crashes,
        in_flight: around.in_flight,
        losses: around.faults.losses,
        duplicates: around.faults.duplicates,
        cuts: around.faults.cuts,
        late_timers: around.faults.late_timers,
    }
}
