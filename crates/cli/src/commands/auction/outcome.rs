//! The outcome of a market: who did which task, when and at what price.

use althing::contract_net::ledger::UnallocatedReason;
use althing::contract_net::{Ledger, Money, Phase, TaskId};
use serde::Serialize;

use super::market::Market;

#[derive(Clone, PartialEq, Debug)]
pub struct MarketOutcome {
    /// In the order of the market's tasks.
    pub tasks: Vec<TaskOutcome>,
    pub agents: Vec<AgentOutcome>,
    /// Number of tasks done.
    pub done: usize,
    /// Total value of the tasks done.
    pub value: u128,
    /// Total cost of these tasks to the agents.
    pub cost: u128,
    /// Total amount paid to the agents.
    pub paid: u128,
    /// `value - cost`.
    pub surplus: i128,
    /// The time when the last task was done, or 0 if no task was done.
    pub makespan: u64,
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub struct TaskOutcome {
    pub task: String,
    pub value: u64,
    #[serde(flatten)]
    pub fate: Fate,
}

#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
#[serde(tag = "fate", rename_all = "snake_case")]
pub enum Fate {
    Done {
        agent: String,
        /// The epoch of the award.
        epoch: u64,
        /// The round of the award.
        round: u32,
        /// Number of bids within the reserve in that round.
        bids: usize,
        /// What the work cost the agent.
        cost: u64,
        /// What the agent was paid.
        price: u64,
        /// `value - cost`.
        surplus: i128,
        start: u64,
        end: u64,
    },
    Unallocated {
        reason: String,
    },
}

#[derive(Clone, PartialEq, Debug, Serialize)]
pub struct AgentOutcome {
    pub agent: String,
    /// Number of tasks done.
    pub tasks: usize,
    /// Total duration of its tasks.
    pub busy: u64,
    /// `busy / (makespan * capacity)`
    pub utilisation: f64,
    pub cost: u128,
    pub paid: u128,
    /// `paid - cost`.
    pub profit: i128,
}

/// Facts about a task that the simulation records, because the ledger does not contain them.
#[derive(Clone, Copy, Default, Debug)]
pub struct Seen {
    pub bids: usize,
    pub start: u64,
    pub end: u64,
}

impl MarketOutcome {
    /// Reads the outcome from the final ledger.
    pub fn of(market: &Market, ledger: &Ledger, seen: &[Seen]) -> Self {
        let tasks: Vec<_> = (0..market.tasks.len())
            .map(|number| TaskOutcome::of(market, ledger, number, seen[number]))
            .collect();
        Self::sum(market, tasks)
    }

    /// Computes the totals of the market and of each agent.
    pub fn sum(market: &Market, tasks: Vec<TaskOutcome>) -> Self {
        let mut all =
            Self { agents: Vec::new(), done: 0, value: 0, cost: 0, paid: 0, surplus: 0, makespan: 0, tasks };
        for task in &all.tasks {
            if let Fate::Done { cost, price, surplus, end, .. } = task.fate {
                all.done += 1;
                all.value += u128::from(task.value);
                all.cost += u128::from(cost);
                all.paid += u128::from(price);
                all.surplus += surplus;
                all.makespan = all.makespan.max(end);
            }
        }
        all.agents = market.agents.iter().map(|agent| all.agent(&agent.name, agent.capacity.get())).collect();
        all
    }

    fn agent(&self, name: &str, capacity: u32) -> AgentOutcome {
        let mut it = AgentOutcome {
            agent: name.to_owned(),
            tasks: 0,
            busy: 0,
            utilisation: 0.0,
            cost: 0,
            paid: 0,
            profit: 0,
        };
        for task in &self.tasks {
            if let Fate::Done { agent, cost, price, start, end, .. } = &task.fate
                && agent == name
            {
                it.tasks += 1;
                it.busy += end - start;
                it.cost += u128::from(*cost);
                it.paid += u128::from(*price);
                it.profit += i128::from(*price) - i128::from(*cost);
            }
        }
        if self.makespan > 0 {
            it.utilisation = it.busy as f64 / (self.makespan as f64 * f64::from(capacity));
        }
        it
    }
}

impl TaskOutcome {
    fn of(market: &Market, ledger: &Ledger, number: usize, seen: Seen) -> Self {
        let (id, task) = (TaskId::new(number as u64), &market.tasks[number]);
        let value = task.terms.value.get();
        let known = ledger.task(id);
        let fate = match known.map(|known| (known.phase, known.award)) {
            Some((Phase::Done, Some(award))) => {
                let agent = &market.agents[award.agent.get() as usize - 1];
                let cost = agent.costs[number].map_or(0, Money::get);
                Fate::Done {
                    agent: agent.name.clone(),
                    epoch: known.map_or(0, |known| known.epoch.get()),
                    round: award.round.get(),
                    bids: seen.bids,
                    cost,
                    price: award.price.get(),
                    surplus: i128::from(value) - i128::from(cost),
                    start: seen.start,
                    end: seen.end,
                }
            }
            Some((Phase::Unallocated(reason), _)) => Fate::Unallocated { reason: why(market, reason) },
            // The simulation cancels only the tasks that no agent can do.
            Some((Phase::Cancelled, _)) => {
                Fate::Unallocated { reason: why(market, UnallocatedReason::NobodyCapable) }
            }
            Some((phase, _)) => Fate::Unallocated { reason: phase.to_string() },
            None => Fate::Unallocated { reason: "the manager refused the task".into() },
        };
        Self { task: task.name.clone(), value, fate }
    }
}

/// The reason as text, with the name of a task instead of its number.
fn why(market: &Market, reason: UnallocatedReason) -> String {
    let name = |task: TaskId| usize::try_from(task.get()).ok().and_then(|task| market.tasks.get(task));
    match reason {
        UnallocatedReason::Dependency(task) => {
            let name = name(task).map_or("another task", |task| task.name.as_str());
            format!("it depends on `{name}`, which was not done")
        }
        UnallocatedReason::NobodyCapable | UnallocatedReason::NoBid | UnallocatedReason::NoRoom => {
            reason.to_string()
        }
        UnallocatedReason::ReserveTooLow { .. } | UnallocatedReason::Released(_) => reason.to_string(),
    }
}
