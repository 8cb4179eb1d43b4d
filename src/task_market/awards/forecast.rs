//! Estimates what agents would cost, and which of them the open tasks need.
//!
//! The cheapest way to start all tasks in time is a linear program. Its dual has a price for each sort of task, at which
//! each agent does what pays best for its time: `(price - score) / time`. So a fast agent can be worth more on one sort
//! although it is cheaper on another. The forecast approximates these prices by subgradient steps, anew for each award:
//! a price rises while too few tasks would start, and falls while too many would. For a single sort, it is exact.

use alloc::collections::BTreeMap;
use alloc::vec;
use alloc::vec::Vec;
use core::cmp::Reverse;

use crate::auction::cost_model::{Finite, ucb1};
use crate::contract_net::message::Bid;
use crate::task_market::Text;
use crate::task_market::rules::Rules;
use crate::task_market::server::{Estimate, Experience};

const MIN_SUCCESS: f64 = 0.02;
/// How often the prices are adjusted. The last step changes a price by at most 2 %.
const ROUNDS: usize = 32;
/// The largest change of the logarithm of a price in the first round.
const FIRST_STEP: f64 = 0.5;
const STEP_DECAY: f64 = 0.9;

/// Tasks of one sort.
pub(crate) struct Demand {
    pub tasks: u64,
    /// Within how many milliseconds they should start.
    pub within: u64,
    /// The agents that could do them, as indexes of their supplies.
    pub offers: Vec<(usize, Estimate)>,
}

/// An agent's time.
pub(crate) struct Supply {
    pub slots: u64,
    /// How many milliseconds of work it has left, over all slots.
    pub busy: u64,
}

/// A demand's marginal agent and its dual price.
pub(crate) struct Forecast {
    /// The most expensive agent that it needs, with the price as its score. `None` if all agents together are too slow.
    pub margin: Option<Estimate>,
    /// The price of a result, if the team gets at least the time that it needs.
    price: f64,
    typical_time: u64,
}

/// One agent's offer for one demand.
#[derive(Clone)]
struct Job {
    demand: usize,
    within: u64,
    score: f64,
    /// Milliseconds for each result.
    time: f64,
}

/// What to expect of an agent with this `profile`. `samples` counts the results and failures of all agents that compete
/// with it.
pub(crate) fn estimate(
    rules: impl Rules,
    profile: Option<&BTreeMap<Text, Experience>>,
    (kind, bid): (&str, &Bid),
    samples: u64,
) -> Estimate {
    let none = Experience::default();
    let known = profile.and_then(|kinds| kinds.get(kind)).unwrap_or(&none);
    let success = known.success_given(bid, profile.into_iter().flat_map(BTreeMap::values));
    let (cost, success) = (known.cost(bid).max(1.0), success.max(MIN_SUCCESS));
    let own = known.done.saturating_add(known.failed);
    let score = rules.score(cost, success, ucb1::bonus(own.max(1), samples.saturating_add(1)));
    Estimate {
        samples: own,
        cost: finite(cost),
        success: finite(success),
        time: known.time(bid),
        score: finite(score),
    }
}

/// Both comparisons must agree, so that no task waits for an agent only because little is known about it.
pub(crate) fn is_much_better(rules: impl Rules, one: &Estimate, other: &Estimate) -> bool {
    rules.is_much_better(one.score.get(), other.score.get())
        && rules.is_much_better(one.cost_per_result(), other.cost_per_result())
}

impl Demand {
    /// The geometric mean of the scores. Dividing by it makes scores comparable between sorts.
    pub(crate) fn mean_score(&self) -> f64 {
        let sum: f64 = self.estimates().map(|estimate| libm::log(estimate.score.get())).sum();
        libm::exp(sum / self.offers.len().max(1) as f64)
    }

    /// The mean time of the agents whose time is known.
    fn typical_time(&self) -> u64 {
        let times = || self.estimates().filter_map(|estimate| estimate.time);
        times().fold(0, u64::saturating_add).checked_div(times().count() as u64).unwrap_or(0)
    }

    fn estimates(&self) -> impl Iterator<Item = &Estimate> {
        self.offers.iter().map(|(_, estimate)| estimate)
    }

    /// The offers, each with its time for a result.
    fn times(&self) -> impl Iterator<Item = (usize, &Estimate, f64)> {
        let typical = self.typical_time();
        self.offers.iter().map(move |(agent, it)| (*agent, it, time_per_result(it, typical)))
    }

    /// The most expensive agent that it would need with the team to itself. `None` if all together are too slow.
    fn margin(&self, supplies: &[Supply], within: u64) -> Option<&Estimate> {
        let mut offers: Vec<_> = self.times().collect();
        offers.sort_by_key(|(_, estimate, _)| estimate.score);
        let mut started = 0.0;
        offers.into_iter().find_map(|(agent, estimate, time)| {
            started += libm::ceil(supplies[agent].free(0, within) as f64 / time);
            (started >= self.tasks as f64).then_some(estimate)
        })
    }
}

impl Supply {
    /// For how many milliseconds its slots are free between these times from now, in total.
    fn free(&self, from: u64, until: u64) -> u64 {
        let begin = from.saturating_mul(self.slots).max(self.busy);
        until.saturating_mul(self.slots).saturating_sub(begin)
    }
}

impl Forecast {
    /// What the team gains in each millisecond that this agent spends on such a task. It may be negative.
    pub(crate) fn gain(&self, estimate: &Estimate) -> f64 {
        (self.price - estimate.score.get()) / time_per_result(estimate, self.typical_time)
    }
}

/// The forecast for each demand.
pub(crate) fn forecasts(demands: &[&Demand], supplies: &[Supply]) -> Vec<Forecast> {
    let in_time = prices(demands, supplies, 0);
    // Tasks that will be late anyway should still go to the agents that suit them.
    let horizon = time_for_all(demands, supplies);
    let is_late = demands.iter().any(|demand| demand.within < horizon);
    let feasible = if is_late { prices(demands, supplies, horizon) } else { in_time.clone() };
    let forecast = |(index, demand): (usize, &&Demand)| {
        let margin = demand.margin(supplies, demand.within).map(|alone| {
            let needed = demand.estimates().filter(|it| it.score.get() <= in_time[index]);
            Estimate { score: finite(in_time[index]), ..*needed.max_by_key(|it| it.score).unwrap_or(alone) }
        });
        Forecast { margin, price: feasible[index], typical_time: demand.typical_time() }
    };
    demands.iter().enumerate().map(forecast).collect()
}

/// About how many milliseconds the team needs if it does one sort after another.
fn time_for_all(demands: &[&Demand], supplies: &[Supply]) -> u64 {
    let time = |demand: &&Demand| {
        let speed: f64 = demand.times().map(|(agent, _, time)| supplies[agent].slots as f64 / time).sum();
        if speed > 0.0 { demand.tasks as f64 / speed } else { 0.0 }
    };
    let total = |part: fn(&Supply) -> u64| supplies.iter().map(part).fold(0, u64::saturating_add);
    let busy = total(|it| it.busy).checked_div(total(|it| it.slots)).unwrap_or(0);
    busy.saturating_add(demands.iter().map(time).sum::<f64>() as u64)
}

/// The price of each demand at which the agents start about all of its tasks in time. Each has at least until `horizon`.
fn prices(demands: &[&Demand], supplies: &[Supply], horizon: u64) -> Vec<f64> {
    // A demand's price without competition is a lower bound.
    let floor = |demand: &&Demand| {
        let margin = demand.margin(supplies, demand.within.max(horizon));
        margin.or_else(|| demand.estimates().max_by_key(|it| it.score)).map_or(1.0, |it| it.score.get())
    };
    let floors: Vec<_> = demands.iter().map(floor).collect();
    if demands.len() < 2 {
        return floors;
    }
    let mut jobs = vec![Vec::new(); supplies.len()];
    for (index, demand) in demands.iter().enumerate() {
        for (agent, estimate, time) in demand.times() {
            let (within, score) = (demand.within.max(horizon), estimate.score.get());
            jobs[agent].push(Job { demand: index, within, score, time });
        }
    }
    jobs.iter_mut().for_each(|jobs| jobs.sort_by_key(|job| Reverse(job.within)));
    let (mut prices, mut step) = (floors.clone(), FIRST_STEP);
    for _ in 0..ROUNDS {
        let mut started = vec![0.0; demands.len()];
        jobs.iter().zip(supplies).for_each(|(jobs, supply)| schedule(jobs, supply, &prices, &mut started));
        for (index, demand) in demands.iter().enumerate() {
            let shortage = (1.0 - started[index] / demand.tasks.max(1) as f64).max(-1.0);
            prices[index] = (prices[index] * libm::exp(step * shortage)).max(floors[index]);
        }
        step *= STEP_DECAY;
    }
    prices
}

/// Adds the tasks that one agent starts if it always does what pays best. The `jobs` with the most time come first.
fn schedule(jobs: &[Job], supply: &Supply, prices: &[f64], started: &mut [f64]) {
    let gain = |job: &Job| (prices[job.demand] - job.score) / job.time;
    let (mut best, mut is_last) = (None, true);
    for (index, job) in jobs.iter().enumerate() {
        if best.map_or(gain(job) >= 0.0, |best| gain(job) > gain(best)) {
            best = Some(job);
        }
        let free = supply.free(jobs.get(index + 1).map_or(0, |next| next.within), job.within);
        if let Some(best) = best.filter(|_| free > 0) {
            // The agent's last task only has to start in time.
            let tasks = free as f64 / best.time;
            started[best.demand] += if is_last { libm::ceil(tasks) } else { tasks };
            is_last = false;
        }
    }
}

/// In milliseconds, including the attempts that fail.
fn time_per_result(estimate: &Estimate, typical_time: u64) -> f64 {
    (estimate.time.unwrap_or(typical_time) as f64 / estimate.success.get()).max(1.0)
}

fn finite(number: f64) -> Finite {
    Finite::new(number).unwrap_or(u64::MAX.into())
}
