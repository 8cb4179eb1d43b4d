//! What it costs `k` agents to stay in sync, and how many agents are worth that cost.
//!
//! The cost is `c g(k)`. The price `c` is a time, and the shape `g` says how the cost grows with the number
//! of agents. One agent pays nothing, `g(1) = 0`, and adding agents never makes a sync cheaper. A team
//! takes `T(k) = max(L, W/k) + c g(k)`, where `W` is the work and `L` its critical path.
//!
//! | shape | source |
//! |---|---|
//! | `k - 1` | the universal scalability law without contention: Gunther 2007 |
//! | `ln k` | broadcast along a tree: Karp, Sahay, Santos and Schauser, "Optimal broadcast and summation in the LogP model", 1993 |
//! | `k ln k` | gossip by pushing: Karp, Schindelhauer, Shenker and Vocking, "Randomized rumor spreading", 2000 |
//! | `k(k-1)/2` | everyone talks to everyone: Brooks, "The Mythical Man-Month", 1975 |
//! | `k ln(k+1)` | [the article](super), section 3 |
//! | `1`, `k^a - 1`, a table | our own |
//!
//! The formulas for the best number of agents, `k*`, are our own. Each is the root of the derivative of
//! `W/k + c g(k)`; for `k ln k` this takes Lambert's W (Corless et al. 1996). Break-even points and the
//! optimum for equal tasks are our own as well. The tests compare all of them with a search through every
//! number of agents.

use alloc::vec::Vec;
use core::f64::consts::E;

use crate::coordination::lambert;
use crate::coordination::laws::Load;
use crate::coordination::numbers::{Agents, Count, Exponent, GREATEST, LEAST, NonNegative, Positive};

/// How the cost of a sync grows with the number of agents. Where a variant gives a `k*`, that is the real
/// number of agents that minimises `W/k + c g(k)`.
#[derive(Clone, PartialEq, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
pub enum Shape {
    /// `1` for any team: a broadcast. A team of `k` agents pays off if and only if `c < W(1 - 1/k)`.
    Constant,
    /// `k - 1`: one agent talks to each of the others in turn. `k* = sqrt(W/c)`, where
    /// `T = 2 sqrt(Wc) - c`. This is the universal scalability law with `sigma = 0` and `kappa = c/W`.
    Linear,
    /// `ln k`: messages travel along a tree, see [`FAN_OUT`]. `k* = W/c`.
    Tree,
    /// `k ln k`. `k* = exp(W0(2 e^2 W/c)/2 - 1)`.
    KLogK,
    /// `k^a - 1`. `k* = (W/(ac))^(1/(1+a))`.
    Power(Exponent),
    /// `k(k-1)/2`: every pair of agents talks. `k*` is the root of `k^3 - k^2/2 = W/c`.
    AllToAll,
    /// `k ln(k+1)` for any team, as in the article's demonstration. `k*` is the root of
    /// `k^2 (ln(k+1) + k/(k+1)) = W/c`.
    Article,
    /// Values that were measured, or that come from your own model.
    Measured(Table),
}

/// The best number of branches at each node of a tree. With fan-out `f`, a message to `k` agents passes
/// `log_f k` levels and takes `f ln k / ln f` steps. Among whole numbers, 3 makes that smallest. This is
/// our own derivation.
pub const FAN_OUT: u32 = 3;

impl Shape {
    /// `g(k)`, which is 0 for one agent and never falls. Between the values of a [`Table`] it is a straight
    /// line.
    pub fn at(&self, k: impl Into<Agents>) -> f64 {
        let k = k.into().get();
        if k == 1.0 {
            return 0.0;
        }
        match self {
            Self::Constant => 1.0,
            Self::Linear => k - 1.0,
            Self::Tree => libm::log(k),
            Self::KLogK => k * libm::log(k),
            // For small exponents, `k^a - 1` would lose all its digits.
            Self::Power(a) => libm::expm1(a.get() * libm::log(k)),
            Self::AllToAll => k * (k - 1.0) / 2.0,
            Self::Article => k * libm::log1p(k),
            Self::Measured(table) => table.at(k),
        }
    }

    /// The real number of agents, at least 1, that minimises `m/k + g(k)`, where `m` is `W/c`. `None` if
    /// more agents are always better, or if there is no formula.
    fn least(&self, m: f64) -> Option<f64> {
        let k = match self {
            Self::Constant | Self::Measured(_) => return None,
            Self::Linear => libm::sqrt(m),
            Self::Tree => m,
            Self::KLogK => libm::exp(lambert::w0(2.0 * E * E * m)? / 2.0 - 1.0),
            Self::Power(a) => libm::pow(m / a.get(), 1.0 / (1.0 + a.get())),
            Self::AllToAll => root_of_pairs(m),
            Self::Article => root_of_article(m),
        };
        Some(k.max(1.0))
    }
}

/// The root of `k^3 - k^2/2 = m`, by Cardano's formula. Written as `k = 1/6 + u + 1/(36 u)`, it loses no
/// digits.
fn root_of_pairs(m: f64) -> f64 {
    let half = m / 2.0;
    let u = libm::cbrt(1.0 / 216.0 + half + libm::sqrt(half) * libm::sqrt(half + 1.0 / 108.0));
    1.0 / 6.0 + u + 1.0 / (36.0 * u)
}

/// The root of `k^2 (ln(k+1) + k/(k+1)) = m`, or 1 if the root is smaller. The left side grows with `k` and
/// exceeds `k^2` from 1 on, so bisection finds the root to the last digit.
fn root_of_article(m: f64) -> f64 {
    let (mut low, mut high) = (1.0, libm::sqrt(m).max(1.0));
    loop {
        let k = low + (high - low) / 2.0;
        if k <= low || k >= high {
            return low;
        }
        if k * k * (libm::log1p(k) + k / (k + 1.0)) <= m {
            low = k;
        } else {
            high = k;
        }
    }
}

/// A measured shape: the values `g(1), g(2), ..`.
#[derive(Clone, PartialEq, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(try_from = "Vec<f64>"))]
pub struct Table(Vec<f64>);

/// Why a list of values is not a valid shape.
#[derive(Clone, Copy, PartialEq, Debug, thiserror::Error)]
pub enum NotAShape {
    /// The list is empty.
    #[error("a shape needs at least one value, g(1) = 0")]
    Empty,
    /// The first value is not 0.
    #[error("g(1) is {0}, but must be 0: one agent has nobody to sync with")]
    Lone(f64),
    /// A value is out of range.
    #[error("g({agents}) is {value}: it must be 0 or from 1e-60 to 1e60")]
    Magnitude {
        /// The number of agents it belongs to.
        agents: usize,
        /// The value.
        value: f64,
    },
    /// A value is smaller than the one before it.
    #[error(
        "g({agents}) is {value}, but g({}) is {before}: adding an agent must not make a sync cheaper",
        .agents - 1
    )]
    Falls {
        /// The number of agents it belongs to.
        agents: usize,
        /// The value.
        value: f64,
        /// The value for one agent fewer.
        before: f64,
    },
}

impl TryFrom<Vec<f64>> for Table {
    type Error = NotAShape;

    fn try_from(values: Vec<f64>) -> Result<Self, NotAShape> {
        Self::new(values)
    }
}

impl Table {
    /// Takes the values for 1, 2, .. agents. O(n).
    ///
    /// # Errors
    /// [`NotAShape`] for the first value that is out of range or smaller than the one before it, or if the
    /// value for one agent is not 0.
    pub fn new(values: Vec<f64>) -> Result<Self, NotAShape> {
        let first = *values.first().ok_or(NotAShape::Empty)?;
        if first != 0.0 {
            return Err(NotAShape::Lone(first));
        }
        let mut before = 0.0;
        for (index, &value) in values.iter().enumerate() {
            let agents = index + 1;
            if value != 0.0 && !(LEAST..=GREATEST).contains(&value) {
                return Err(NotAShape::Magnitude { agents, value });
            }
            if value < before {
                return Err(NotAShape::Falls { agents, value, before });
            }
            before = value;
        }
        Ok(Self(values))
    }

    /// Takes the values of a function for 1 to `k_max` agents. O(k_max).
    ///
    /// # Errors
    /// As [`Table::new`].
    pub fn of(g: impl FnMut(u32) -> f64, k_max: Count) -> Result<Self, NotAShape> {
        Self::new((1..=k_max.get()).map(g).collect())
    }

    /// Interpolates between two values. Beyond the end of the table, the last value applies.
    fn at(&self, k: f64) -> f64 {
        let (below, part) = (libm::floor(k), k - libm::floor(k));
        let value = |k: f64| self.0.get(k as usize - 1).or(self.0.last()).copied().unwrap_or(0.0);
        let (from, to) = (value(below), value(below + 1.0));
        from + part * (to - from)
    }
}

/// What a sync costs: the price times the shape.
#[derive(Clone, PartialEq, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(deny_unknown_fields))]
pub struct SyncCost {
    /// `c`, the price, as a time.
    pub price: NonNegative,
    /// `g`, how the cost grows with the number of agents.
    pub shape: Shape,
}

/// The best number of agents.
#[derive(Clone, Copy, PartialEq, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Optimum {
    /// The number of agents. If several are equally good, the smallest.
    pub agents: Count,
    /// The time they take.
    pub time: f64,
}

/// The range of team sizes that are faster than one agent.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct BreakEven {
    /// The smallest such team.
    pub fewest: Count,
    /// The largest such team.
    pub most: Count,
}

impl SyncCost {
    /// `c g(k)`, what one sync costs `k` agents, as a time.
    pub fn at(&self, k: impl Into<Agents>) -> f64 {
        self.price.get() * self.shape.at(k)
    }

    /// `T(k) = max(L, W/k) + c g(k)`, a lower bound for the time `k` agents take.
    pub fn time(&self, load: &Load, k: impl Into<Agents>) -> f64 {
        let k = k.into();
        load.at_least(k) + self.at(k)
    }

    /// `k*`, the real number of agents that minimises [`SyncCost::time`]. It is at least 1 and at most
    /// `W/L`.
    ///
    /// `None` if more agents always help, because syncs are free or their cost is constant. Also `None` for
    /// a [`Table`], which has no formula; use [`SyncCost::optimum`].
    ///
    /// The constant shape and the article's shape jump between one agent and two, so even the best team may
    /// be slower than one agent. [`SyncCost::optimum`] takes that into account.
    pub fn real_optimum(&self, load: &Load) -> Option<f64> {
        let price = self.price.get();
        let least = if price == 0.0 { None } else { self.shape.least(load.work() / price) };
        least.map(|k| k.min(load.parallelism()))
    }

    /// The best whole number of agents, up to `k_max`. O(1), or linear in the length of a [`Table`]. Never
    /// more agents than the table covers.
    pub fn optimum(&self, load: &Load, k_max: Count) -> Optimum {
        let lone = Optimum { agents: Count::ONE, time: load.work() };
        self.team_optimum(load, Count::ONE, k_max).filter(|team| team.time < lone.time).unwrap_or(lone)
    }

    /// The best team of at least `fewest` and at most `most` agents, and never fewer than two. `None` if no
    /// team is that large, or if a [`Table`] does not cover `fewest` agents.
    pub fn team_optimum(&self, load: &Load, fewest: Count, most: Count) -> Option<Optimum> {
        let (fewest, most) = (fewest.get().max(2), most.min(self.known()).get());
        if most < fewest {
            return None;
        }
        // If more agents cost nothing extra, take as many as can be useful. Otherwise the time first falls
        // and then rises with the number of agents, so the best whole number is next to the real optimum.
        let useful = load.useful().get();
        let (from, to) = match (&self.shape, self.real_optimum(load)) {
            (Shape::Measured(_), _) => (fewest, most),
            (_, Some(k)) => (Count::floor(k).get(), Count::ceil(k).get().min(useful)),
            (_, None) => (useful, useful),
        };
        let candidates = (from.clamp(fewest, most)..=to.clamp(fewest, most)).map(Count::nearest);
        let each = candidates.map(|agents| Optimum { agents, time: self.time(load, agents) });
        each.reduce(|best, next| if next.time < best.time { next } else { best })
    }

    /// The largest number of agents for which the cost is known: the length of a [`Table`]. The other
    /// shapes have no limit.
    pub fn known(&self) -> Count {
        match &self.shape {
            Shape::Measured(Table(values)) => Count::nearest(u32::try_from(values.len()).unwrap_or(u32::MAX)),
            _ => Count::nearest(u32::MAX),
        }
    }

    /// The team sizes, up to `k_max`, that are faster than one agent. `None` if there are none. O(log
    /// k_max), or linear in the length of a [`Table`].
    ///
    /// Every size in the range is faster, except that a [`Table`] can have gaps.
    pub fn break_even(&self, load: &Load, k_max: Count) -> Option<BreakEven> {
        let pays = |k: u32| self.time(load, Count::nearest(k)) < load.work();
        if let Shape::Measured(_) = &self.shape {
            let last = k_max.min(self.known()).get();
            let fewest = (2..=last).find(|k| pays(*k))?;
            let most = (2..=last).rev().find(|k| pays(*k))?;
            return Some(BreakEven { fewest: Count::nearest(fewest), most: Count::nearest(most) });
        }
        let best = self.optimum(load, k_max).agents.get();
        if best == 1 {
            return None;
        }
        // One agent is not faster than itself, and the best team is. In between, the answer changes once.
        let fewest = turn(1, best, |k| !pays(k)) + 1;
        let most = if pays(k_max.get()) { k_max.get() } else { turn(best, k_max.get(), pays) };
        Some(BreakEven { fewest: Count::nearest(fewest), most: Count::nearest(most) })
    }

    /// The best number of agents, up to `k_max`, for `n` equal, independent tasks that take `each`. O(sqrt
    /// n).
    ///
    /// The time is `T(k) = ceil(n/k) each + c g(k)`. It drops only when an additional agent saves a
    /// complete round, so only the smallest team for each number of rounds needs to be tried.
    pub fn optimum_of_equal_tasks(&self, n: Count, each: Positive, k_max: Count) -> Optimum {
        let most = k_max.min(self.known()).get();
        let of = |agents| Optimum { agents, time: equal_tasks(n, each, agents) + self.at(agents) };
        let mut best = of(Count::ONE);
        let mut rounds = n.get();
        while rounds > 1 {
            // The smallest team that saves a round. It may save more than one.
            let k = n.get().div_ceil(rounds - 1);
            if k > most {
                break;
            }
            let next = of(Count::nearest(k));
            if next.time < best.time {
                best = next;
            }
            rounds = n.get().div_ceil(k);
        }
        best
    }
}

/// The time `k` agents take for `n` equal, independent tasks: `ceil(n/k)` rounds that take `each`. No
/// schedule is faster, because some agent must do that many tasks.
pub fn equal_tasks(n: Count, each: Positive, k: Count) -> f64 {
    f64::from(n.get().div_ceil(k.get())) * each.get()
}

/// The last number for which `holds` is true. It must be true for `low`, false for `high`, and change only
/// once in between.
fn turn(mut low: u32, mut high: u32, holds: impl Fn(u32) -> bool) -> u32 {
    while high - low > 1 {
        let middle = low + (high - low) / 2;
        if holds(middle) { low = middle } else { high = middle }
    }
    low
}
