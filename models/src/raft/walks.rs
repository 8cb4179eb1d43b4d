//! The clusters of random walks: see [`walk`](althing_check::walk).

use althing_check::walk::Draw;

use super::Bounds;

/// Any number of servers with any options and requests, and endless faults.
pub(super) fn draw(draw: &mut Draw) -> Bounds {
    // A step of a large cluster takes many times as long, and few bugs need one.
    let large = draw.within(6..=9);
    Bounds {
        nodes: draw.one_of([1, 2, 2, 3, 3, 3, 3, 3, 3, 3, 4, 5, 5, large]),
        log: draw.one_of([5, 20, 100]),
        pre_vote: draw.one_in(3),
        check_quorum: draw.one_in(3),
        prompt_commit: draw.within(0..=1),
        write_behind: draw.within(0..=1),
        message: draw.one_of([1, 2, 1_000]),
        flight: draw.one_of([1, 4, 1_000]),
        compactions: !draw.one_in(3),
        reads: draw.one_of([0, 0, 3, 255]),
        transfers: draw.one_in(3),
        unreachable: draw.one_in(3),
        uncommitted: draw.one_in(8),
        reduce: draw.one_in(8),
        ..Bounds::ENDLESS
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
