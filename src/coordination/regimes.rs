//! Serial, parallel or hybrid? One cost model that covers all three ways to work.
//!
//! `k` agents work through `n` tasks and sync after every `b` tasks. This takes them
//!
//! ```text
//! T(k, b) = max(L, W/k) + (n/b) c g(k) + n q(k) (b - 1)/2
//! ```
//!
//! The first term is the work itself, and the second is the cost of the syncs. The third is rework: a task
//! was done without knowing the results of the tasks before it in the same batch, and each of these costs
//! `q(k)`. Without this term, a larger batch would always be better. One agent pays for neither syncs nor
//! rework.
//!
//! Serial, parallel and hybrid are regions of this surface: `k = 1`, `b = 1`, and everything else.
//!
//! # What the model assumes
//!
//! During a sync nobody works, and rework is done one task after the other. So neither cost is divided by
//! `k`. If agents could redo their own tasks at the same time, the rework would take up to `k` times less.
//! If tasks could go on during a sync, part of the sync would be hidden. In both cases a run can be faster
//! than `T`.
//!
//! # How close it is to a real run
//!
//! `T` is a lower bound, because `max(L, W/k)` is one for every schedule. A
//! [simulated run](super::simulator::run) whose tasks [pause](super::simulator::Running::Held) during syncs
//! has `ceil(n/b)` syncs, while `T` counts `n/b`. The last batch can be smaller: it has `m = n mod b`
//! tasks. If `O(k, b)` stands for the last two terms of `T`, then
//!
//! ```text
//! max(L, W/k) + P <= run <= (W - L)/k + L + P,  P = ((n - m) O(k, b) + m O(k, m))/n
//! ```
//!
//! - If `b` divides `n`, then `P = O(k, b)`, and so `T(k, b) <= run`.
//! - No run is faster than the best point of the surface, whatever its batch size, because `P` is an
//!   average of points on it.
//! - A run with the best `k*` and `b*` takes at most `(1 - 1/k*) L` longer than `T(k*, b*)`. If
//!   `m = n mod b*` is not 0, add `(1 - m/b*) c g(k*)`.
//! - For equal, independent tasks, a run takes exactly `max(L, W/k) + P` if `k` divides `n`. If `b` divides
//!   `n` as well, that is `T(k, b)`, apart from rounding.
//!
//! The two bounds are from Graham 1969, and the best batch is the economic order quantity (Harris 1913).
//! The rest is our own derivation, which the tests check against the simulator.

use crate::coordination::laws::Load;
use crate::coordination::numbers::{Count, OutOfDomain, Positive};
use crate::coordination::sync_cost::SyncCost;

/// How a team works.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
pub enum Regime {
    /// One agent does everything.
    Serial,
    /// Several agents sync after each task.
    Parallel,
    /// Several agents sync after each batch of tasks.
    Hybrid,
}

/// Work that is divided into tasks.
#[derive(Clone, Copy, PartialEq, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(try_from = "Parts"))]
pub struct Job {
    load: Load,
    tasks: Count,
}

#[cfg(feature = "serde")]
#[derive(serde::Deserialize)]
struct Parts {
    load: Load,
    tasks: Count,
}

#[cfg(feature = "serde")]
impl TryFrom<Parts> for Job {
    type Error = OutOfDomain;

    fn try_from(parts: Parts) -> Result<Self, OutOfDomain> {
        Self::new(parts.load, parts.tasks)
    }
}

impl Job {
    /// Takes the load and the number of tasks it is divided into.
    ///
    /// # Errors
    /// [`OutOfDomain`] if the span is less than the average task, `W/n`. At least one task is that long,
    /// and the span includes it.
    pub fn new(load: Load, tasks: Count) -> Result<Self, OutOfDomain> {
        // Adding the same numbers in another order can change the last digits.
        if load.span() * tasks.real() < load.work() * (1.0 - 1e-9) {
            let domain = "at least the average time of a task";
            return Err(OutOfDomain { what: "the span", value: load.span(), domain });
        }
        Ok(Self { load, tasks })
    }

    /// The total work and the critical path.
    pub fn load(&self) -> &Load {
        &self.load
    }

    /// `n`, the number of tasks.
    pub fn tasks(&self) -> Count {
        self.tasks
    }
}

/// The cost model `T(k, b)` for one job.
///
/// If `sync` or `staleness` is a table of measured costs, the methods that take `k_max` consider only the teams
/// that [the table covers](SyncCost::known).
#[derive(Clone, PartialEq, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(deny_unknown_fields))]
pub struct Surface {
    /// The work: its total time `W`, its critical path `L`, and the number of tasks `n`.
    pub job: Job,
    /// `c g(k)`, what each sync costs.
    pub sync: SyncCost,
    /// `q(k)`, what a task costs for every task that was done before it in the same batch.
    pub staleness: SyncCost,
    /// The largest batch allowed. Values above the number of tasks have no effect.
    pub batch_limit: Count,
}

/// The time for one number of agents and one batch size.
#[derive(Clone, Copy, PartialEq, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Point {
    /// `k`, the number of agents.
    pub agents: Count,
    /// `b`, the number of tasks in a batch. 1 for a single agent.
    pub batch: Count,
    /// `T(k, b)`, the time in total.
    pub time: f64,
    /// The part of the time that goes into syncs and rework.
    pub overhead: f64,
}

/// The best point of each regime.
#[derive(Clone, Copy, PartialEq, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Regimes {
    /// One agent.
    pub serial: Point,
    /// The best team that syncs after each task. `None` if there is only one agent.
    pub parallel: Option<Point>,
    /// The best team with batches of at least two tasks. `None` if there is only one agent, or if batches
    /// that large are not allowed.
    pub hybrid: Option<Point>,
}

impl Regimes {
    /// The fastest regime. If several are equally fast, serial wins, and then parallel.
    pub fn best(&self) -> (Regime, Point) {
        let others = [(Regime::Parallel, self.parallel), (Regime::Hybrid, self.hybrid)];
        let others = others.into_iter().filter_map(|(regime, point)| Some((regime, point?)));
        others.fold(
            (Regime::Serial, self.serial),
            |best, next| if next.1.time < best.1.time { next } else { best },
        )
    }
}

/// The prices of a sync at which another regime becomes the best for `k` agents.
#[derive(Clone, Copy, PartialEq, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Crossovers {
    /// Above this price, batches are better than syncing after each task. Ignore it if the largest batch
    /// allowed is 1.
    pub hybrid_above: f64,
    /// Above this price, one agent is faster than the team with any batch size.
    pub serial_above: f64,
}

impl Surface {
    /// `T(k, b)`. A batch size above the limit, or above the number of tasks, is reduced to it.
    pub fn at(&self, k: Count, b: Count) -> Point {
        let batch = if k == Count::ONE { Count::ONE } else { b.min(self.largest_batch()) };
        let (n, b) = (self.job.tasks.real(), batch.real());
        let overhead = n / b * self.sync.at(k) + n * self.staleness.at(k) * (b - 1.0) / 2.0;
        Point { agents: k, batch, time: self.job.load.at_least(k.into()) + overhead, overhead }
    }

    /// The best batch size for `k` agents, `b* = sqrt(2 c g/q)`, as a real number of at least 1. This is
    /// the economic order quantity (Harris 1913). `None` if rework costs nothing, because then larger is
    /// always better.
    pub fn real_batch(&self, k: Count) -> Option<f64> {
        let (sync, staleness) = (self.sync.at(k), self.staleness.at(k));
        (staleness > 0.0).then(|| (libm::sqrt(2.0 * sync) / libm::sqrt(staleness)).max(1.0))
    }

    /// The best whole batch size for `k` agents. If several are equally good, the smallest. O(1).
    pub fn best_batch(&self, k: Count) -> Point {
        self.best_batch_from(k, Count::ONE)
    }

    /// The best point of each regime with at most `k_max` agents. O(min(k_max, W/L)), which is at most
    /// O(n), because more than `W/L` agents save nothing.
    pub fn regimes(&self, k_max: Count) -> Regimes {
        let two = Count::nearest(2);
        let batches = self.largest_batch() >= two;
        Regimes {
            serial: self.at(Count::ONE, Count::ONE),
            parallel: self.fastest(k_max, |k| self.at(k, Count::ONE)),
            hybrid: self.fastest(k_max, |k| self.best_batch_from(k, two)).filter(|_| batches),
        }
    }

    /// The best number of agents, up to `k_max`, and their best batch size. O(min(k_max, W/L)).
    pub fn optimum(&self, k_max: Count) -> Point {
        self.regimes(k_max).best().1
    }

    /// The prices of a sync at which the best regime for `k` agents changes. `None` if these agents never
    /// pay for a sync, because there is only one or because the shape is 0.
    pub fn crossovers(&self, k: Count) -> Option<Crossovers> {
        let (n, g, q) = (self.job.tasks.real(), self.sync.shape.at(k), self.staleness.at(k));
        if g == 0.0 {
            return None;
        }
        let gain = self.job.load.work() - self.job.load.at_least(k.into());
        let (largest, half) = (self.largest_batch(), n * q / 2.0);
        // At this price, a team with batches of b is as slow as one agent. As a function of b it is a
        // parabola, so the whole number nearest to the vertex is the best. Without rework, the largest
        // batch is.
        let price = |b: Count| (gain - half * (b.real() - 1.0)) * b.real() / (n * g);
        let best = Count::floor(gain / (2.0 * half) + 1.0).min(largest);
        Some(Crossovers { hybrid_above: q / g, serial_above: price(best) })
    }

    /// The price of a sync above which one agent is faster than any team of up to `k_max` agents. `None` if
    /// a team is faster at every price, because for some number of agents a sync is free. O(min(k_max,
    /// W/L)).
    pub fn serial_above(&self, k_max: Count) -> Option<f64> {
        let mut prices = self.teams(k_max).map(|k| Some(self.crossovers(k)?.serial_above));
        prices.try_fold(0.0, |most, price| Some(f64::max(most, price?)))
    }

    fn best_batch_from(&self, k: Count, least: Count) -> Point {
        let largest = self.largest_batch();
        let candidates = match self.real_batch(k) {
            Some(b) => [Count::floor(b), Count::ceil(b)],
            None => [least, largest],
        };
        let [first, second] = candidates.map(|b| self.at(k, b.clamp(least.min(largest), largest)));
        // Compare the overhead: next to a long working time, a small difference would be lost to rounding.
        if second.overhead < first.overhead { second } else { first }
    }

    fn fastest(&self, k_max: Count, of: impl Fn(Count) -> Point) -> Option<Point> {
        self.teams(k_max).map(of).reduce(|best, next| if next.time < best.time { next } else { best })
    }

    /// The team sizes that can be the best. A table of measured costs says nothing about larger teams.
    fn teams(&self, k_max: Count) -> impl Iterator<Item = Count> + use<> {
        let useful = self.job.load.useful().get().max(2);
        let known = self.sync.known().min(self.staleness.known());
        (2..=useful.min(k_max.min(known).get())).map(Count::nearest)
    }

    fn largest_batch(&self) -> Count {
        self.batch_limit.min(self.job.tasks)
    }
}

/// A measured or simulated time, together with the bounds it must lie between.
#[derive(Clone, Copy, PartialEq, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Sandwich {
    /// The lower bound, `max(L, W/k) + c g(k)`. No schedule is faster.
    pub lower: f64,
    /// The time the schedule or simulation took, including one sync.
    pub simulated: f64,
    /// The upper bound, `(W-L)/k + L + c g(k)`. No greedy schedule is slower.
    pub upper: f64,
}

impl Sandwich {
    /// Takes the makespan of `k` agents without syncs, and adds one sync. The makespan must be in the same
    /// unit as the load.
    pub fn new(load: &Load, k: Count, makespan: Positive, sync: &SyncCost) -> Self {
        let cost = sync.at(k);
        Self {
            lower: load.at_least(k.into()) + cost,
            simulated: makespan.get() + cost,
            upper: load.at_most(k.into()) + cost,
        }
    }

    /// Whether `lower <= simulated <= upper`. The `tolerance` is relative, such as 1e-12, and allows for
    /// rounding.
    pub fn is_ordered(&self, tolerance: f64) -> bool {
        self.lower <= self.simulated * (1.0 + tolerance) && self.simulated <= self.upper * (1.0 + tolerance)
    }
}
