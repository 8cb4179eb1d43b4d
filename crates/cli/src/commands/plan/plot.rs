//! Draws the two charts of section 3 of the article against the number of agents: speed-up, and overhead with
//! efficiency. If the cost of a sync has the shape `article`, the article's own charts are drawn too. Also draws the
//! advised schedule.

use althing::coordination::Count;
use althing::coordination::article;
use althing::coordination::planner::{Recommendation, Row, team_sizes};
use althing::coordination::regimes::{Point, Regime};
use althing::coordination::schedule::gantt::{Labels, gantt_with_critical_path};
use althing::coordination::sync_cost::Shape;
use plotters::style::RGBColor;

use super::answer::{duration, of_agents};
use super::problem::PlanProblem;
use crate::chart::{Axis, BLUE, ChartError, Figure, GREEN, GREY, Mark, ORANGE, Panel, Series, series};

/// The charts show at least this many agents, as the charts of the article do.
const AGENTS: u32 = 15;
/// Curves have a point for each number of agents up to this one. Above it, each is a twentieth larger than the last.
const EACH: u32 = 100;

struct Curve {
    name: &'static str,
    colour: RGBColor,
    points: Vec<Place>,
}

struct Place {
    agents: f64,
    time: f64,
    overhead: f64,
}

/// The advised schedule, with its critical path.
pub fn gantt(problem: &PlanProblem, recommendation: &Recommendation) -> String {
    let (schedule, point) = (&recommendation.schedule, recommendation.advice.point);
    let makespan = duration(problem, problem.planner.time(schedule.makespan));
    let mut title = format!("Schedule for {}: {makespan}", of_agents(point.agents));
    if point.overhead > 0.0 {
        title += &format!(", plus {} for syncs and rework", duration(problem, point.overhead));
    }
    let numbered: Vec<_> = (1..=schedule.agents).map(|number| format!("agent {number}")).collect();
    let agents = if problem.agent_names.is_empty() { &numbered } else { &problem.agent_names };
    let labels = Labels { title: &title, agents, tasks: &problem.task_names, ticks: problem.ticks.get() };
    gantt_with_critical_path(schedule, labels, &problem.graph().critical_path())
}

pub fn svg(problem: &PlanProblem, rows: &[Row]) -> Result<String, ChartError> {
    let workload = problem.workload();
    let most = workload.k_max.max(Count::new(AGENTS).unwrap_or(Count::ONE));
    let numbers: Vec<_> = team_sizes(most, EACH, 20).collect();
    let charts = |title, curves, rows| {
        let (work, agents) = (workload.job.load().work(), workload.k_max.real());
        Charts { title, curves, rows, work, most: most.real(), agents }.panels()
    };
    let mut panels = vec![charts("Model", of_surface(problem, &numbers), rows)];
    if workload.sync.shape == Shape::Article {
        panels.push(charts("The article's calculation", of_article(problem, &numbers), &[]));
    }
    let title = format!("The coordination tax: {} tasks, {} agents", workload.job.tasks(), workload.k_max);
    let description = "Two charts against the number of agents. The first shows the speed-up over one agent, in \
        parallel and in batches, and linear speed-up for comparison. The second shows overhead and efficiency.";
    Figure { title, description: description.into(), panels }.svg()
}

fn of_surface(problem: &PlanProblem, numbers: &[Count]) -> [Curve; 2] {
    let surface = problem.workload().surface();
    let numbers = || numbers.iter().filter(|agents| **agents <= problem.workload().sync.known());
    let parallel = numbers().map(|agents| surface.at(*agents, Count::ONE));
    let hybrid = numbers().map(|agents| surface.best_batch(*agents));
    let point = |it: Point| Place { agents: it.agents.real(), time: it.time, overhead: it.overhead };
    [
        Curve { name: "parallel", colour: BLUE, points: parallel.map(point).collect() },
        Curve { name: "best batches", colour: ORANGE, points: hybrid.map(point).collect() },
    ]
}

fn of_article(problem: &PlanProblem, numbers: &[Count]) -> [Curve; 2] {
    let curve = |name, colour, place: usize, fewest: Count| {
        let point = |agents: &Count| {
            let row = article::rows(&problem.workload().job, *agents, problem.workload().sync.price)[place];
            Place { agents: agents.real(), time: row.time, overhead: row.overhead }
        };
        let points = numbers.iter().filter(|agents| **agents >= fewest).map(point).collect();
        Curve { name, colour, points }
    };
    // In the article, the hybrid regime takes the same time for any number of agents. That cannot hold for one.
    let two = Count::new(2).unwrap_or(Count::ONE);
    [curve("parallel", BLUE, 1, Count::ONE), curve("hybrid", ORANGE, 2, two)]
}

struct Charts<'a> {
    title: &'a str,
    curves: [Curve; 2],
    rows: &'a [Row],
    /// One agent's time.
    work: f64,
    /// The largest number of agents drawn.
    most: f64,
    /// The number of agents in the problem.
    agents: f64,
}

impl Charts<'_> {
    fn panels(&self) -> Vec<Panel> {
        vec![self.speed_up(), self.overhead()]
    }

    fn across(&self) -> Axis {
        Axis::linear(self.most * 1.02, "number of agents")
    }

    fn all(&self) -> impl Iterator<Item = &Place> {
        self.curves.iter().flat_map(|curve| &curve.points)
    }

    fn speed_up(&self) -> Panel {
        // Cut off the line of linear speed-up. Otherwise curves far below it would be squeezed.
        let scheduled = self.rows.iter().filter_map(|row| Some(row.times.as_ref().ok()?.speedup));
        let fastest = self.all().map(|at| self.work / at.time).chain(scheduled).fold(1.0, f64::max);
        let top = (fastest * 1.5).min(fastest.max(self.most) * 1.06);
        let up = Axis::linear(top, "speed-up over one agent");
        let (end, there) = (self.most.min(up.most), vec![(self.agents, 0.0), (self.agents, up.most)]);
        let mut all = vec![
            series("linear (ideal)", GREY, Mark::Dashes, vec![(1.0, 1.0), (end, end)]),
            series("available agents", GREEN, Mark::Dashes, there),
        ];
        for curve in &self.curves {
            let points = curve.points.iter().map(|at| (at.agents, self.work / at.time)).collect();
            all.push(series(curve.name, curve.colour, Mark::Line, points));
        }
        for (regime, name, colour) in
            [(Regime::Parallel, "parallel, scheduled", BLUE), (Regime::Hybrid, "batches, scheduled", ORANGE)]
        {
            let rows = self.rows.iter().filter(|row| row.regime == regime);
            let speed = |row: &Row| Some((row.point.agents.real(), row.times.as_ref().ok()?.speedup));
            let points: Vec<_> = rows.filter_map(speed).collect();
            if !points.is_empty() {
                all.push(series(name, colour, Mark::Points, points));
            }
        }
        let title = format!("{}: speed-up", self.title);
        Panel { title, across: self.across(), up, right: None, series: all }
    }

    fn overhead(&self) -> Panel {
        let most = self.all().map(|at| at.overhead).fold(0.0, f64::max);
        let (up, scale) = Axis::up_to(most, "overhead", "unit of the times");
        let mut all = Vec::new();
        for curve in &self.curves {
            let line = curve.points.iter().map(|at| (at.agents, at.overhead / scale));
            let ends = [curve.points.last(), curve.points.first()].into_iter().flatten();
            let area = line.chain(ends.map(|at| (at.agents, 0.0))).collect();
            all.push(series(&format!("{}: overhead", curve.name), curve.colour, Mark::Area, area));
        }
        for curve in &self.curves {
            let efficiency = |at: &Place| (at.agents, 100.0 * self.work / at.time / at.agents);
            let points = curve.points.iter().map(efficiency).collect();
            let line = series(&format!("{}: efficiency", curve.name), curve.colour, Mark::Line, points);
            all.push(Series { is_right: true, ..line });
        }
        let right = Some(Axis::linear(106.0, "efficiency (% of each agent's time)"));
        let title = format!("{}: overhead and efficiency", self.title);
        Panel { title, across: self.across(), up, right, series: all }
    }
}
