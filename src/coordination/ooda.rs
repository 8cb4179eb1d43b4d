//! How often agents should sync while they act: Boyd's OODA loop (observe, orient, decide, act).
//!
//! Each of `k` agents acts at the rate `mu`. Every action picks one of `R` resources at random. After each
//! interval `tau` all agents stop and sync, which takes `delta`.
//!
//! An action is wasted if another agent has touched the same resource since the last sync, because it was
//! based on outdated information. An agent's knowledge of a resource therefore goes stale at the rate
//! `lambda = (k-1) mu/R`. Tight loops waste fewer actions, and loose loops spend less time on syncs.
//!
//! The loop comes from Boyd and from section 4 of [the article](super). The formulas are our own. The other agents
//! touch a resource as a Poisson process of rate `lambda`, so an action at time `t` after a sync is useful
//! with probability `e^(-lambda t)`. The average over an interval gives the fraction of useful actions.
//! Setting the derivative of the goodput to 0 gives the best interval, by Lambert's W (Corless et al.
//! 1996). In the tests, [`simulate`] runs the loop itself and agrees within 1%.

use alloc::collections::BTreeMap;

use rand::{Rng, RngExt};

use crate::coordination::lambert;
use crate::coordination::numbers::{Count, Positive};
use crate::coordination::simulator::{self, Queue};

/// A team of agents that act and sync. Rates are per unit of time, in the unit of `delay`.
#[derive(Clone, Copy, PartialEq, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(deny_unknown_fields))]
pub struct Loop {
    /// `k`, the number of agents.
    pub agents: Count,
    /// `mu`, the rate at which each agent acts.
    pub rate: Positive,
    /// `R`, the number of resources they act on.
    pub resources: Count,
    /// `delta`, the time a sync takes.
    pub delay: Positive,
}

/// The best time between two syncs, and what it achieves.
#[derive(Clone, Copy, PartialEq, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct BestInterval {
    /// `tau*`, the time between two syncs.
    pub interval: f64,
    /// `U*`, the number of useful actions per unit of time.
    pub goodput: f64,
}

impl Loop {
    /// `lambda = (k-1) mu/R`, the rate at which other agents touch a given resource. 0 for one agent.
    pub fn conflict_rate(&self) -> f64 {
        (self.agents.real() - 1.0) * self.rate.get() / self.resources.real()
    }

    /// `tau/2`, the average age of what an agent knows.
    pub fn staleness(&self, interval: Positive) -> f64 {
        interval.get() / 2.0
    }

    /// The fraction of actions that are wasted, `1 - (1 - e^(-lambda tau))/(lambda tau)`.
    pub fn conflict(&self, interval: Positive) -> f64 {
        wasted(self.conflict_rate() * interval.get())
    }

    /// Useful actions per unit of time, `U(tau) = k mu (1 - e^(-lambda tau))/(lambda (tau + delta))`.
    pub fn goodput(&self, interval: Positive) -> f64 {
        let (lambda, tau) = (self.conflict_rate(), interval.get());
        // How long an agent acts, on average, before its resource goes stale or the next sync begins.
        let fresh = if lambda == 0.0 { tau } else { -libm::expm1(-lambda * tau) / lambda };
        self.agents.real() * self.rate.get() * fresh / (tau + self.delay.get())
    }

    /// The interval with the greatest goodput. `None` for one agent, which never needs to sync.
    ///
    /// The interval is `tau* = (-1 - lambda delta - W-1(-e^(-1 - lambda delta)))/lambda`, which is about
    /// `sqrt(2 delta/lambda)`. The goodput is `U* = k mu e^(-lambda tau*)`.
    ///
    /// The interval gets shorter with more agents and faster actions, and longer with more resources and
    /// slower syncs. For small `lambda delta` it is computed from a series, see [`lambert::SERIES_UP_TO`].
    pub fn best_interval(&self) -> Option<BestInterval> {
        let lambda = self.conflict_rate();
        if lambda == 0.0 {
            return None;
        }
        let tau = lambert::exponential_excess(lambda * self.delay.get()) / lambda;
        let goodput = self.agents.real() * self.rate.get() * libm::exp(-lambda * tau);
        Some(BestInterval { interval: tau, goodput })
    }
}

/// Below this value of `lambda tau`, [`Loop::conflict`] is computed from a series. The difference in its
/// formula would multiply the rounding error by `2/(lambda tau)`.
pub const CONFLICT_SERIES_UP_TO: f64 = 0.5;

/// `1 - (1 - e^(-x))/x`, which is `x/2! - x^2/3! + ..`. Fourteen terms are enough: the next one is below
/// `1e-16` of the sum.
fn wasted(x: f64) -> f64 {
    if x >= CONFLICT_SERIES_UP_TO {
        return 1.0 + libm::expm1(-x) / x;
    }
    // x/2 (1 - x/3 (1 - x/4 (1 - ..
    (3..=15).rev().fold(1.0, |inner, i| 1.0 - x / f64::from(i) * inner) * x / 2.0
}

/// The result of a simulated loop.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Observed {
    /// All actions, including wasted ones.
    actions: u64,
    /// Useful actions. Never more than `actions`.
    useful: u64,
    /// The simulated time, including syncs.
    time: f64,
}

impl Observed {
    /// The number of actions, including wasted ones.
    pub fn actions(&self) -> u64 {
        self.actions
    }

    /// The simulated time, including syncs.
    pub fn time(&self) -> f64 {
        self.time
    }

    /// Useful actions per unit of time.
    pub fn goodput(&self) -> f64 {
        self.useful as f64 / self.time
    }

    /// The fraction of actions that were wasted, or 0 if there were none.
    pub fn conflict(&self) -> f64 {
        (self.actions - self.useful) as f64 / self.actions.max(1) as f64
    }
}

enum Event {
    Act(u32),
    Sync,
}

/// Simulates the loop for the given number of syncs, drawing random numbers from the caller's generator.
/// With `a` actions between two syncs, each sync costs O(k + a log a).
pub fn simulate(it: &Loop, interval: Positive, syncs: Count, random: &mut impl Rng) -> Observed {
    let mut seen = Observed { actions: 0, useful: 0, time: 0.0 };
    for _ in 0..syncs.get() {
        // For each touched resource, the agent that touched it, or `None` if there were several.
        let mut touched: BTreeMap<u32, Option<u32>> = BTreeMap::new();
        let mut events = Queue::default();
        events.set(interval.into(), Event::Sync);
        for agent in 0..it.agents.get() {
            events.set(simulator::exponential(it.rate, random), Event::Act(agent));
        }
        // Actions scheduled after the sync are dropped. That is correct because exponential times have no
        // memory.
        while let Some(Event::Act(agent)) = events.pop() {
            let by = touched.entry(random.random_range(0..it.resources.get())).or_insert(Some(agent));
            let mine = *by == Some(agent);
            if !mine {
                *by = None;
            }
            seen.actions += 1;
            seen.useful += u64::from(mine);
            events.set(simulator::exponential(it.rate, random), Event::Act(agent));
        }
        seen.time += interval.get() + it.delay.get();
    }
    seen
}
