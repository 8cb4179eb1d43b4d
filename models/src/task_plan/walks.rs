//! The plans of random walks: see [`walk`](althing_check::walk).

use althing_check::Faults;
use althing_check::walk::Draw;

use super::Bounds;

/// Mostly any plan, and sometimes a full list or a team, which allow only some of the requests.
pub(super) fn draw(draw: &mut Draw) -> Bounds {
    let plan = any_plan(draw);
    match draw.within::<u8>(0..=9) {
        0 => Bounds { full: true, tasks: 1, subtasks: 0, edits: 0, parts: 1, crashes: 0, ..plan },
        1 => team(draw, &plan),
        _ => plan,
    }
}

/// The same plan and faults, with agents that act on their own.
fn team(draw: &mut Draw, plan: &Bounds) -> Bounds {
    Bounds {
        team: 1,
        refusers: !plan.skills && draw.one_in(2),
        award: draw.within(0..=2),
        capacity: 1,
        priorities: false,
        hang_ups: false,
        nested: false,
        merges: 0,
        promises: false,
        late: false,
        retries: false,
        edits: 0,
        posts: false,
        until: 0,
        readers: false,
        parts: 1,
        ..*plan
    }
}

/// Any plan, with everything that can happen to it.
fn any_plan(draw: &mut Draw) -> Bounds {
    Bounds {
        agents: draw.within(1..=3),
        capacity: draw.within(1..=2),
        tasks: draw.within(1..=5),
        shape: draw.one_of([0, 0, 1, 2, 3]),
        paths: draw.within(0..=5),
        priorities: draw.one_in(2),
        skills: draw.one_in(3),
        attempts: draw.within(1..=4),
        setbacks: draw.within(2..=9),
        failures: draw.one_in(2),
        expiries: draw.one_in(2),
        declines: draw.one_in(2),
        later: draw.one_in(3),
        hang_ups: draw.one_in(4),
        subtasks: draw.within(0..=2),
        nested: draw.one_in(2),
        merges: draw.one_of([0, 0, 1, 2]),
        late: draw.one_in(4),
        changes: draw.one_of([0, 2, 9, Faults::ENDLESS]),
        retries: draw.one_in(2),
        cancels: draw.one_in(3),
        edits: draw.within(0..=4),
        posts: draw.one_in(4),
        until: draw.within(0..=2),
        dated: draw.one_in(2),
        readers: draw.one_in(2),
        // A task that fills a part makes a walk slow.
        parts: if draw.one_in(16) { 2 } else { draw.one_of([0, 1, 1]) },
        tidy: draw.one_of([0, 0, 0, 2]),
        crashes: draw.one_of([0, 2, Faults::ENDLESS]),
        late_timers: draw.one_of([0, Faults::ENDLESS, Faults::ENDLESS]),
        promises: draw.one_in(8),
        leaves: draw.one_in(4),
        ..Bounds::DEFAULT
    }
}
