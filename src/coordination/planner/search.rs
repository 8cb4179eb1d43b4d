//! Searches for the fastest team.
//!
//! A list schedule can get longer with more agents (Graham 1969), so only trying every size is sure to find
//! the best. The search schedules the sizes of the table, and bisects between them as if more agents never
//! did harm. Then, if that is affordable, it tries every size that the lower bound does not rule out.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use super::overhead::Overhead;
use super::rows::{NoSchedule, ROUNDING, Row, Scheduled, rows_of};
use super::{NEAR, Planner};
use crate::coordination::numbers::Count;
use crate::coordination::regimes::Point;

/// The table has every team up to this size. Above it, each team is a third larger than the last.
const TABULATED: u32 = 16;
/// The most schedules for each of the two bisections: for the best team, and for the smallest one near it.
const MAX_BISECTIONS: usize = 24;
/// The most tasks, edges and agents that an exhaustive search may visit, summed over its schedules.
/// The local search has a budget of its own.
const MAX_STEPS: u64 = 20_000_000;

/// Numbers from 1 to `most`: all of them up to `each`. Above it, each number is larger than the last by one
/// `part`th, and `most` comes last.
pub fn team_sizes(most: Count, each: u32, part: u32) -> impl Iterator<Item = Count> {
    let next = move |size: &u32| {
        let step = if *size < each { 1 } else { (size / part.max(1)).max(1) };
        (*size < most.get()).then(|| size.saturating_add(step).min(most.get()))
    };
    core::iter::successors(Some(1), next).map(Count::nearest)
}

pub(super) struct Search<'a> {
    planner: &'a Planner,
    overhead: Overhead,
    /// The smallest and the largest team that can do the work.
    fewest: Count,
    most: Count,
    /// The critical path at the speed of the fastest agent, in ticks.
    span: u64,
    /// The total speed of each team, from that of one agent.
    speeds: Vec<u64>,
    /// The makespan of each team that has been tried, in ticks. `None` if it has no valid schedule.
    makespans: BTreeMap<Count, Option<u64>>,
    table: BTreeMap<Count, Vec<Row>>,
}

impl<'a> Search<'a> {
    /// Schedules the teams that every table has.
    pub(super) fn new(planner: &'a Planner, overhead: Overhead, fewest: Count, most: Count) -> Self {
        let (graph, speeds) = (&planner.graph, planner.team(most).iter().map(|it| u64::from(it.speed.get())));
        let fastest = speeds.clone().max().unwrap_or(1);
        let span = graph.levels(|task| graph.tasks()[task].time.div_ceil(fastest)).into_iter().max();
        let speeds = speeds.scan(0, |sum, speed| {
            *sum += speed;
            Some(*sum)
        });
        let (span, speeds) = (span.unwrap_or_default(), speeds.collect());
        let (makespans, table) = (BTreeMap::new(), BTreeMap::new());
        let mut search = Self { planner, overhead, fewest, most, span, speeds, makespans, table };
        for size in team_sizes(most, TABULATED, 3).chain([fewest]) {
            search.tabulate(size);
        }
        search
    }

    /// Adds a team to the table, unless it is there.
    pub(super) fn tabulate(&mut self, size: Count) {
        if !self.table.contains_key(&size) {
            self.tabulate_anew(size);
        }
    }

    /// Schedules a team, verifies the schedule, and adds it to the table.
    pub(super) fn tabulate_anew(&mut self, size: Count) -> Scheduled {
        let mut scheduled = self.planner.schedule(size);
        scheduled.verify(&self.planner.graph, self.planner.team(size), self.planner.window());
        if size < self.fewest {
            scheduled.rule_out(NoSchedule::TooFewAgents { needed: self.fewest });
        }
        self.makespans.insert(size, scheduled.makespan());
        self.table.insert(size, rows_of(self.planner, &self.overhead, size, &scheduled));
        scheduled
    }

    pub(super) fn into_rows(self) -> Vec<Row> {
        self.table.into_values().flatten().collect()
    }

    pub(super) const fn span(&self) -> u64 {
        self.span
    }

    /// The time of a team that has been tried, with its best batch.
    pub(super) fn point(&self, size: Count) -> Option<Point> {
        let makespan = (*self.makespans.get(&size)?)?;
        Some(Point { time: self.time(makespan, size), ..self.overhead.best_batch(size) })
    }

    /// The fastest team of two or more so far. Of equally fast ones, the smallest.
    pub(super) fn fastest_team(&self) -> Option<Point> {
        let teams = self.points().filter(|point| point.agents > Count::ONE);
        teams.reduce(|best, next| if next.time < best.time { next } else { best })
    }

    /// The smallest team so far that is nearly as fast as this one.
    pub(super) fn smallest_near(&self, best: Point) -> Point {
        self.points().find(|point| point.time <= near(best.time)).unwrap_or(best)
    }

    /// Whether a larger team has a shorter schedule.
    pub(super) fn has_shorter(&self, size: Count, makespan: u64) -> bool {
        self.makespans.range(size..).any(|(_, other)| other.is_some_and(|other| other < makespan))
    }

    /// Looks for the fastest team, and for the smallest one near it. Returns whether it was exhaustive.
    pub(super) fn run(&mut self) -> bool {
        self.bisect(|_, best, (first, time)| time < best.time || (time == best.time && first < best.agents));
        self.bisect(|search, best, (first, time)| {
            time <= near(best.time) && first < search.smallest_near(best).agents
        });
        let mut steps_left = MAX_STEPS;
        // A faster team that is larger can bring smaller teams into question again.
        loop {
            let open = self.open_sizes();
            if open.is_empty() {
                return true;
            }
            let steps = open.iter().map(|size| self.steps(*size)).fold(0, u64::saturating_add);
            let Some(left) = steps_left.checked_sub(steps) else { return false };
            steps_left = left;
            open.into_iter().for_each(|size| self.try_size(size));
        }
    }

    /// Halves the most promising gap between two sizes that have been tried, again and again. The test
    /// gets the best team, the first size in a gap, and the best time that can be expected in it.
    fn bisect(&mut self, is_promising: impl Fn(&Self, Point, (Count, f64)) -> bool) {
        for _ in 0..MAX_BISECTIONS {
            let Some(best) = self.fastest_team() else { return };
            let pairs = self.makespans.keys().zip(self.makespans.iter().skip(1));
            let gaps = pairs.filter_map(|(below, (above, makespan))| {
                let first = Count::nearest(below.get() + 1);
                let time = self.time((*makespan)?, first);
                let is_open = self.fewest <= first && first < *above;
                let middle = Count::nearest(below.get().midpoint(above.get()));
                (is_open && is_promising(self, best, (first, time))).then_some((time, middle))
            });
            let Some((_, middle)) = gaps.min_by(|one, other| one.0.total_cmp(&other.0)) else { return };
            self.try_size(middle);
        }
    }

    /// The untried sizes whose lower bound allows them to be the best team, or the smallest one near it.
    fn open_sizes(&self) -> Vec<Count> {
        let Some(best) = self.fastest_team() else { return Vec::new() };
        let graph = &self.planner.graph;
        // Identical agents beyond one for each task stay idle.
        let useful = if self.planner.are_alike() { graph.tasks().len() } else { usize::MAX };
        let sizes = (1..=self.most.get()).map(Count::nearest).zip(&self.speeds).take(useful);
        let is_open = |(size, speed): &(Count, &u64)| {
            let bound = self.time(self.span.max(graph.work().div_ceil(**speed)), *size);
            let may_win = bound < best.time || (*size < best.agents && bound <= near(best.time));
            may_win && *size >= self.fewest && !self.makespans.contains_key(size)
        };
        sizes.filter(is_open).map(|(size, _)| size).collect()
    }

    /// Roughly how much work it is to schedule a team.
    fn steps(&self, size: Count) -> u64 {
        let (graph, agents) = (&self.planner.graph, u64::from(size.get()));
        let items = (graph.tasks().len() + graph.edges()) as u64;
        if graph.delays() > 0 { items.saturating_mul(agents) } else { items + agents }
    }

    /// The schedule is verified later, if the team gets into the table.
    fn try_size(&mut self, size: Count) {
        self.makespans.insert(size, self.planner.schedule(size).makespan());
    }

    fn points(&self) -> impl Iterator<Item = Point> {
        self.makespans.keys().filter_map(|size| self.point(*size))
    }

    /// A makespan plus the least overhead of a team of this size.
    fn time(&self, makespan: u64, size: Count) -> f64 {
        self.planner.time(makespan) + self.overhead.best_batch(size).overhead
    }
}

/// The longest time that is near this one.
fn near(time: f64) -> f64 {
    time * (1.0 + NEAR) * (1.0 + ROUNDING)
}
