//! The clusters of random walks: see [`walk`](althing_check::walk).

use althing_check::surroundings::ENDLESS_TERMS;
use althing_check::walk::Draw;

use super::Bounds;
use crate::walks::{RARELY, surroundings, usually};

/// Any number of servers with any options and requests. The members are fixed.
pub(super) fn draw(draw: &mut Draw) -> Bounds {
    let around = surroundings(draw);
    // A step of a large cluster takes many times as long, and few bugs need one.
    let large = draw.within(6..=9);
    let nodes = draw.one_of([1, 2, 2, 3, 3, 3, 3, 3, 3, 3, 4, 5, 5, large]);
    let any_servers = draw.within(1..=(1 << nodes) - 1);
    Bounds {
        nodes,
        terms: usually(draw, ENDLESS_TERMS, 1..=5),
        candidates: usually(draw, 0, 1..=nodes.into()),
        log: draw.one_of([5, 20, 100]),
        pre_vote: draw.one_in(3),
        check_quorum: draw.one_in(3),
        plain: draw.one_of([0, 0, 0, any_servers]),
        prompt_commit: draw.within(0..=1),
        write_behind: draw.within(0..=1),
        message: draw.one_of([1, 2, 1_000]),
        flight: draw.one_of([1, 4, 1_000]),
        heartbeats: !draw.one_in(RARELY),
        compactions: !draw.one_in(3),
        again: !draw.one_in(RARELY),
        reads: draw.one_of([0, 0, 3, 255]),
        transfers: draw.one_in(3),
        unreachable: draw.one_in(3),
        uncommitted: draw.one_in(8),
        voters: 0,
        change: 0,
        learners: 0,
        second: 0,
        reduce: draw.one_in(8),
        symmetry: around.symmetry,
        crashes: around.faults.crashes,
        in_flight: around.in_flight,
        losses: around.faults.losses,
        duplicates: around.faults.duplicates,
        cuts: around.faults.cuts,
        late_timers: around.faults.late_timers,
        priorities: draw.one_of([0, 0, 1, 2, 3]),
    }
}

/// The same with any members at first, and two memberships that leaders change to again and again.
pub(super) fn draw_members(random: &mut Draw) -> Bounds {
    let bounds = draw(random);
    let all = (1 << bounds.nodes) - 1;
    let change = random.within(1..=all);
    Bounds {
        voters: random.within(1..=bounds.nodes.into()),
        change,
        learners: random.within::<u64>(0..=all) & !change,
        second: random.within(0..=all),
        ..bounds
    }
}
