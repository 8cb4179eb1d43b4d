//! The clusters of random walks: see [`walk`](althing_check::walk).

use althing_check::walk::Draw;

use super::Bounds;

/// Any number of servers with any options, and endless faults.
pub(super) fn draw(draw: &mut Draw) -> Bounds {
    Bounds {
        nodes: draw.one_of([1, 2, 2, 3, 3, 3, 4, 5, 5, 6, 7, 8, 9]),
        credentials: draw.within(1..=4),
        pre_vote: draw.within(0..=1),
        check_quorum: draw.within(0..=1),
        reduce: draw.one_in(4),
        ..Bounds::ENDLESS
    }
}
