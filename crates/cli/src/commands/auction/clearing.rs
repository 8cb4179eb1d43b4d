//! For `althing auction --rule vcg` and `--rule epsilon`: assigns many tasks at once, instead of holding an auction
//! for each task.
//!
//! A wave consists of all tasks whose predecessors are done. The next wave starts when every task of this one is
//! done, so all agents are free again. A task that finds no agent with room waits for the next wave. The theorems of
//! [`capacity`] hold within each wave, not across waves.

use althing::auction::AssignmentProblem;
use althing::auction::capacity::{self, Placement, Unproven, Unsolved};
use althing::auction::sequential::{Offer, sequential};

use super::market::Market;
use super::outcome::{Fate, MarketOutcome, TaskOutcome};
use crate::text::one_line;

/// The highest number of tasks in a market that is cleared.
pub const MOST_TASKS: usize = 2_000;

/// How much an agent is paid.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Payment {
    /// What the others save because the agent takes part (Vickrey, Clarke, Groves).
    Vcg,
    /// The price at which the market clears, found by the auction of Bertsekas.
    Clearing,
}

#[derive(Clone, PartialEq, Debug)]
pub struct Clearing {
    /// The round of a task is its wave.
    pub outcome: MarketOutcome,
    /// The price at which each task cleared. `None` if the task was in no wave.
    pub prices: Vec<Option<u64>>,
    pub waves: u32,
    /// Reserves minus costs, summed over all waves. No other assignment of these waves gains more.
    pub gain: i128,
    /// The gain if the tasks of the same waves are sold one at a time.
    pub sequential: i128,
    /// The first wave that its certificate does not prove optimal. Any value here is a bug.
    pub unproven: Option<(u32, Unproven)>,
}

#[derive(Clone, Debug, thiserror::Error)]
pub enum ClearingError {
    #[error("tasks: there are {count}, but --rule vcg and epsilon take at most {MOST_TASKS}")]
    TooMany { count: usize },
    #[error(
        "tasks: the reserve of `{name}` is {spread} above its lowest cost, but the limit is {}",
        AssignmentProblem::MAX_COST
    )]
    TooFarApart { name: String, spread: u64 },
    #[error("the tasks cannot be assigned together: {0}")]
    Unsolved(#[from] Unsolved),
}

/// Assigns all tasks, one wave after the other.
pub fn clear(market: &Market, payment: Payment) -> Result<Clearing, ClearingError> {
    let count = market.tasks.len();
    if count > MOST_TASKS {
        return Err(ClearingError::TooMany { count });
    }
    let mut state = State {
        market,
        payment,
        capacities: market.agents.iter().map(|agent| agent.capacity.get()).collect(),
        fates: market.tasks.iter().map(|_| None).collect(),
        prices: vec![None; count],
        now: 0,
        waves: 0,
        gain: 0,
        sequential: 0,
        unproven: None,
    };
    loop {
        let wave = state.next_wave();
        if wave.is_empty() {
            break;
        }
        state.clear_wave(&wave)?;
    }
    Ok(state.finish())
}

struct State<'a> {
    market: &'a Market,
    payment: Payment,
    capacities: Vec<u32>,
    fates: Vec<Option<Fate>>,
    prices: Vec<Option<u64>>,
    now: u64,
    waves: u32,
    gain: i128,
    sequential: i128,
    unproven: Option<(u32, Unproven)>,
}

impl State<'_> {
    /// The tasks that can start now. Gives up tasks that no agent can do for the reserve, and tasks that depend on
    /// them.
    fn next_wave(&mut self) -> Vec<usize> {
        let mut wave = Vec::new();
        for (number, task) in self.market.tasks.iter().enumerate() {
            if self.fates[number].is_some() {
                continue;
            }
            let mut before = task.terms.after.iter().map(|after| after.get() as usize);
            let failed = before.clone().find(|it| matches!(self.fates[*it], Some(Fate::Unallocated { .. })));
            let reason = match (failed, self.lowest_cost(number)) {
                (Some(failed), _) => {
                    format!("it depends on `{}`, which was not done", self.market.tasks[failed].name)
                }
                (None, None) => "no agent can do it".to_owned(),
                (None, Some(least)) if least > task.terms.reserve.get() => {
                    format!("the lowest cost, {least}, is above the reserve, {}", task.terms.reserve)
                }
                (None, Some(_)) => {
                    if before.all(|it| matches!(self.fates[it], Some(Fate::Done { .. }))) {
                        wave.push(number);
                    }
                    continue;
                }
            };
            self.fates[number] = Some(Fate::Unallocated { reason });
        }
        wave
    }

    fn lowest_cost(&self, task: usize) -> Option<u64> {
        self.market.agents.iter().filter_map(|agent| agent.costs[task]).map(|cost| cost.get()).min()
    }

    fn clear_wave(&mut self, wave: &[usize]) -> Result<(), ClearingError> {
        self.waves += 1;
        let (assignment, base) = self.assignment(wave)?;
        let (placement, payments) = match self.payment {
            Payment::Clearing => (capacity::solve(&assignment, &self.capacities)?, Vec::new()),
            Payment::Vcg => {
                let outcome = capacity::vcg(&assignment, &self.capacities)?;
                (outcome.placement, outcome.payments)
            }
        };
        if let (Err(unproven), None) = (placement.verify(&assignment, &self.capacities), self.unproven) {
            self.unproven = Some((self.waves, unproven));
        }
        let reserves = (0..wave.len()).filter_map(|task| assignment.reserve(task));
        let most: i128 = reserves.clone().map(i128::from).sum();
        self.gain += most - placement.cost;
        self.sequential += self.one_at_a_time(&assignment, reserves.map(u64::from).collect());
        let prices = self.paid(&assignment, &placement, payments);
        let begins = self.now;
        for (place, &number) in wave.iter().enumerate() {
            let price = |above: i64| base[place].saturating_add(u64::try_from(above).unwrap_or(0));
            self.prices[number] = Some(price(placement.certificate.prices[place]));
            if let Some(agent) = placement.agent_of[place] {
                let bids = assignment.row(place).len();
                self.fates[number] =
                    Some(self.done(number, agent as usize, bids, price(prices[place]), begins));
            }
        }
        if placement.agent_of.iter().all(Option::is_none) {
            for &number in wave {
                let reserve = self.market.tasks[number].terms.reserve;
                let reason = format!("the lowest bid equals the reserve, {reserve}");
                self.fates[number] = Some(Fate::Unallocated { reason });
            }
        }
        Ok(())
    }

    /// The wave as an assignment problem, without agents whose cost exceeds the reserve. Costs and reserves are
    /// relative to the lowest cost of the task, so that absolute amounts can have any size. Returns the lowest costs
    /// too.
    fn assignment(&self, wave: &[usize]) -> Result<(AssignmentProblem, Vec<u64>), ClearingError> {
        let (mut starts, mut arcs, mut reserves, mut base) = (vec![0], Vec::new(), Vec::new(), Vec::new());
        for &number in wave {
            let task = &self.market.tasks[number];
            let (reserve, least) = (task.terms.reserve.get(), self.lowest_cost(number).unwrap_or(0));
            let spread = reserve - least;
            let most = u32::try_from(spread).ok().filter(|most| *most <= AssignmentProblem::MAX_COST);
            let too_far = || ClearingError::TooFarApart { name: one_line(&task.name), spread };
            reserves.push(Some(most.ok_or_else(too_far)?));
            for (it, agent) in self.market.agents.iter().zip(0..) {
                if let Some(cost) = it.costs[number].filter(|cost| cost.get() <= reserve) {
                    arcs.push((agent, (cost.get() - least) as u32));
                }
            }
            starts.push(arcs.len());
            base.push(least);
        }
        let assignment = AssignmentProblem::sparse(self.market.agents.len(), starts, arcs);
        let assignment = assignment.and_then(|it| it.with_reserves(reserves)).map_err(Unsolved::from)?;
        Ok((assignment, base))
    }

    fn one_at_a_time(&self, assignment: &AssignmentProblem, values: Vec<u64>) -> i128 {
        let offers = (0..assignment.tasks()).flat_map(|task| {
            let arcs = assignment.row(task).arcs();
            arcs.map(move |(agent, cost)| Offer { agent: agent as u32, task: task as u32, cost: cost.into() })
        });
        let sales = sequential(&values, &self.capacities, offers).unwrap_or_default();
        let sold = sales.iter().zip(&values);
        sold.filter_map(|(sale, value)| Some(i128::from(*value) - i128::from(sale.as_ref()?.price))).sum()
    }

    /// What is paid for each task, above its lowest cost. The payment of an agent is divided among its tasks: first
    /// each task gets its cost, then the rest fills them up to their reserves, in order.
    fn paid(
        &self,
        assignment: &AssignmentProblem,
        placement: &Placement,
        payments: Vec<Option<i128>>,
    ) -> Vec<i64> {
        if self.payment == Payment::Clearing {
            return placement.certificate.prices.clone();
        }
        let tasks = || placement.agent_of.iter().enumerate();
        let cost = |task, agent: u32| assignment.cost(task, agent as usize).map_or(0, i64::from);
        let mut left: Vec<_> =
            payments.into_iter().map(|it| i64::try_from(it.unwrap_or(0)).unwrap_or(i64::MAX)).collect();
        for (task, agent) in tasks() {
            if let Some(agent) = *agent {
                left[agent as usize] -= cost(task, agent);
            }
        }
        let share = |(task, agent): (usize, &Option<u32>)| {
            let Some(agent) = *agent else { return 0 };
            let (cost, left) = (cost(task, agent), &mut left[agent as usize]);
            let share = (*left).min(assignment.reserve(task).map_or(0, i64::from) - cost);
            *left -= share;
            cost + share
        };
        tasks().map(share).collect()
    }

    fn done(&mut self, number: usize, agent: usize, bids: usize, price: u64, start: u64) -> Fate {
        let (task, agent) = (&self.market.tasks[number], &self.market.agents[agent]);
        let cost = agent.costs[number].map_or(0, |cost| cost.get());
        let end = start.saturating_add(task.work.div_ceil(u64::from(agent.speed.get())));
        self.now = self.now.max(end);
        Fate::Done {
            agent: agent.name.clone(),
            epoch: 1,
            round: self.waves,
            bids,
            cost,
            price,
            surplus: i128::from(task.terms.value.get()) - i128::from(cost),
            start,
            end,
        }
    }

    fn finish(self) -> Clearing {
        let fate = |fate: Option<Fate>| {
            fate.unwrap_or(Fate::Unallocated { reason: "it was never ready to start".into() })
        };
        let tasks = self.market.tasks.iter().zip(self.fates).map(|(task, it)| TaskOutcome {
            task: task.name.clone(),
            value: task.terms.value.get(),
            fate: fate(it),
        });
        let Self { prices, waves, gain, sequential, unproven, .. } = self;
        let outcome = MarketOutcome::sum(self.market, tasks.collect());
        Clearing { outcome, prices, waves, gain, sequential, unproven }
    }
}
