//! Draws the speed-up against the number of agents.

use althing::coordination::Count;
use althing::coordination::laws::{amdahl, amdahl_limit};
use althing::coordination::planner::team_sizes;

use super::job::Job;
use crate::chart::{Axis, BLUE, ChartError, Figure, GREEN, GREY, Mark, ORANGE, Panel, series};

/// Curves have a point for each number of agents up to this one. Above it, each team is 5 % larger than the last.
const MAX_EXACT: u32 = 100;

/// For more agents than this, a curve that levels off would look like a right angle on a linear axis.
const MAX_LINEAR: u32 = 100;

pub fn svg(job: &Job) -> Result<String, ChartError> {
    let ideal = |agents: Count| amdahl(job.parallel, agents.into());
    // A limit far above the curves would squeeze them, so it is left out.
    let limit = amdahl_limit(job.parallel).filter(|limit| *limit <= 3.0 * ideal(job.agents));
    let (up, up_scale) = Axis::up_to(limit.unwrap_or(ideal(job.agents)), "speed-up over one agent", "");

    let is_logarithmic = job.agents.get() > MAX_LINEAR && limit.is_some();
    let (linear, across_scale) = Axis::up_to(job.agents.real(), "number of agents", "");
    let across =
        if is_logarithmic { Axis::logarithmic(job.agents.real(), "number of agents") } else { linear };

    let point = |agents: Count, speedup: f64| {
        let position = if is_logarithmic { agents.real().log10() } else { agents.real() / across_scale };
        (position, speedup / up_scale)
    };
    let curve = |speedup: &dyn Fn(Count) -> f64| {
        team_sizes(job.agents, MAX_EXACT, 20).map(|agents| point(agents, speedup(agents))).collect()
    };

    let mut all = vec![series("Amdahl's law", BLUE, Mark::Line, curve(&ideal))];
    if let Some(limit) = limit {
        all.push(series(
            "its limit",
            GREY,
            Mark::Dashes,
            vec![point(Count::ONE, limit), point(job.agents, limit)],
        ));
    }
    if job.sync.is_some() {
        let best = job.best();
        all.push(series("with the sync", ORANGE, Mark::Line, curve(&|agents| job.team(agents).speedup)));
        all.push(series("best team", GREEN, Mark::Points, vec![point(best.agents, best.speedup)]));
    }

    let panel = Panel { title: "Speed-up".into(), across, up, right: None, series: all };
    // With all its digits, a calculated fraction would not fit into the title.
    let parallel = (job.parallel.get() * 1e10).round() / 1e10;
    Figure {
        title: format!("Amdahl's law: a parallel fraction of {parallel}"),
        description: "A chart of the speed-up over one agent, against the number of agents.".into(),
        panels: vec![vec![panel]],
    }
    .svg()
}
