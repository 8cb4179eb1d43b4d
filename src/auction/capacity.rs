//! Optimal assignments and payments for agents that can each take several tasks.
//!
//! An agent with room for `k` tasks counts as `k` places with room for one task and the same costs. This
//! turns the transportation problem into an assignment (Bertsekas and Castañon, "The auction algorithm
//! for the transportation problem", 1989). An agent gets more places only as long as it could use them.
//!
//! **Theorem.** With the payments of Vickrey, Clarke and Groves, no agent gains by misstating its costs,
//! whatever the others ask. An agent that asks for its true costs never makes a loss.
//!
//! **Conditions.** Costs are additive: an agent's costs are the sum over its tasks, as long as it stays
//! within its capacity. Its capacity is known, or at least not overstated. The agent may misstate any
//! cost and may leave out tasks. It is paid for all its tasks together:
//! `C(N without it) - (C(N) - its own costs)`. This can be more than the sum of what its places are worth
//! one by one, because all of them disappear with the agent.
//!
//! **Not promised.** Nothing is said about agents that collude or bid under several names, about budgets,
//! or about repeated auctions. Costs that depend on the agent's other tasks, such as set-up costs or
//! discounts, are a different and hard problem.

use alloc::vec;
use alloc::vec::Vec;

use crate::auction::certificate::{self, Certificate};
use crate::auction::problem::{AssignmentProblem, InvalidProblem, Row};
use crate::auction::shortest_path::Infeasible;
use crate::auction::solve;

/// The most arcs that a problem may have if each place of an agent has its own. They take 1 GB in a dense
/// problem, and 2 GB in a sparse one.
pub const MAX_ARCS: usize = 1 << 28;

/// Which agent does which task within its capacity, what that costs, and why it cannot cost less.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Placement {
    /// The agent that does each task; `None` if the task stays unplaced.
    pub agent_of: Vec<Option<u32>>,
    /// The costs of the agents for their tasks, plus the reserves of the tasks that stay unplaced.
    pub cost: i128,
    /// The price of each task, and the rent of one place of each agent. An agent counts as having at most
    /// one place per task. If it has a place, another one would save at most the rent. The rent is 0 if one
    /// of its places stays free.
    pub certificate: Certificate,
}

/// An optimal placement and its payments.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outcome {
    /// Which agent does which task.
    pub placement: Placement,
    /// What each agent is paid in total: at least its costs and at most the reserves of its tasks, or 0
    /// if it has no task.
    ///
    /// `None` if the agent is indispensable: without it, some tasks that must be placed cannot all be
    /// placed.
    pub payments: Vec<Option<i128>>,
}

/// Why there is no placement.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Unsolved {
    /// The capacities do not match the agents, or there are too many places.
    #[error(transparent)]
    Invalid(#[from] InvalidProblem),
    /// The problem is too large once agents have as many places as they could use.
    #[error(
        "counting each place of an agent separately, the problem has {arcs} arcs; the limit is {MAX_ARCS}"
    )]
    TooLarge {
        /// How many arcs there would be, counting each place separately.
        arcs: usize,
    },
    /// Some tasks that must be placed cannot all be placed.
    #[error(
        "tasks {tasks:?} must all be placed, but the agents have room for only {} of them",
        tasks.len().saturating_sub(1)
    )]
    Infeasible {
        /// These tasks, in ascending order. There is one more of them than there are places for them, so
        /// no placement exists (Hall's theorem).
        tasks: Vec<usize>,
    },
}

/// Why a placement is invalid, or its certificate does not prove it optimal.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Unproven {
    /// An agent has more tasks than its capacity allows.
    #[error("the load of agent {agent} is {load}, above its capacity of {capacity}")]
    Overloaded {
        /// The agent.
        agent: usize,
        /// How many tasks it has.
        load: u32,
        /// How many tasks it can take.
        capacity: u32,
    },
    /// Any of the reasons that also apply to an assignment.
    #[error(transparent)]
    Other(#[from] certificate::Unproven),
}

/// Finds an optimal placement in which no agent has more tasks than its capacity.
///
/// Time: that of [`solve`](fn@solve::solve) with one column per place, and the same again whenever agents
/// need more places. Places double each time, so an agent needs at most the logarithm of its capacity in
/// rounds, and usually none. Memory: that of the problem with one column per place. If the agents share
/// the tasks evenly, there are about as many places as tasks and agents together.
///
/// # Errors
/// [`Unsolved`] if there is no placement, or if the input is invalid or too large.
pub fn solve(problem: &AssignmentProblem, capacities: &[u32]) -> Result<Placement, Unsolved> {
    let mut places = places(problem, capacities)?;
    place(problem, capacities, &mut places)
}

/// Finds an optimal placement and the payments of Vickrey, Clarke and Groves for it.
///
/// Time: that of [`solve`](solve()) for all agents, plus once more for each agent that has a task.
///
/// # Errors
/// [`Unsolved`] if there is no placement, or if the input is invalid or too large.
pub fn vcg(problem: &AssignmentProblem, capacities: &[u32]) -> Result<Outcome, Unsolved> {
    let mut places = places(problem, capacities)?;
    let placement = place(problem, capacities, &mut places)?;
    let mut own = vec![(false, 0_i128); problem.agents()];
    for (task, agent) in placement.agent_of.iter().enumerate() {
        if let Some(agent) = agent.map(|agent| agent as usize) {
            own[agent].0 = true;
            own[agent].1 += problem.cost(task, agent).map_or(0, i128::from);
        }
    }
    let mut payments = Vec::with_capacity(own.len());
    for (agent, (has_task, own)) in own.into_iter().enumerate() {
        payments.push(if has_task {
            let (mut capacities, mut places) = (capacities.to_vec(), places.clone());
            (capacities[agent], places[agent]) = (0, 0);
            match place(problem, &capacities, &mut places) {
                Ok(without) => Some(without.cost - (placement.cost - own)),
                Err(Unsolved::Infeasible { .. }) => None,
                Err(other) => return Err(other),
            }
        } else {
            Some(0)
        });
    }
    Ok(Outcome { placement, payments })
}

/// How many places each agent has at first: enough if all agents do about the same number of tasks.
fn places(problem: &AssignmentProblem, capacities: &[u32]) -> Result<Vec<u32>, InvalidProblem> {
    let (expected, found) = (problem.agents(), capacities.len());
    if expected != found {
        return Err(InvalidProblem::WrongLength { what: "capacities", expected, found });
    }
    let share = problem.tasks().div_ceil(expected.max(1)).max(1);
    Ok(capacities.iter().map(|capacity| useful(*capacity, share)).collect())
}

/// The capacity that an agent can use: at most one place per task.
fn useful(capacity: u32, tasks: usize) -> u32 {
    capacity.min(u32::try_from(tasks).unwrap_or(u32::MAX))
}

/// Finds an optimal placement, adding places as long as they could help.
///
/// More places cannot help once every agent that could still get some has a rent of 0. The certificate is
/// then valid for those places, too.
fn place(problem: &AssignmentProblem, capacities: &[u32], places: &mut [u32]) -> Result<Placement, Unsolved> {
    loop {
        let (wanted, found) = match solve::solve(&laid_out(problem, places)?) {
            Ok(assignment) => {
                let placement = folded(assignment, places);
                let wanted = placement.certificate.rents.iter().map(|rent| *rent > 0).collect();
                (wanted, Ok(placement))
            }
            Err(Infeasible { tasks }) => {
                let mut wanted = vec![false; places.len()];
                for (agent, cost) in tasks.iter().flat_map(|task| problem.row(*task).arcs()) {
                    wanted[agent] |= cost <= AssignmentProblem::MAX_COST;
                }
                (wanted, Err(Unsolved::Infeasible { tasks }))
            }
        };
        if !grow(wanted, capacities, places, problem.tasks()) {
            return found;
        }
    }
}

/// Doubles the places of each agent that could use more. Returns whether there was any such agent.
fn grow(wanted: Vec<bool>, capacities: &[u32], places: &mut [u32], tasks: usize) -> bool {
    let mut any = false;
    for ((wanted, capacity), places) in wanted.into_iter().zip(capacities).zip(places) {
        let most = useful(*capacity, tasks);
        if wanted && *places < most {
            *places = places.saturating_mul(2).min(most);
            any = true;
        }
    }
    any
}

/// The problem with one column per place. The places of an agent are next to each other.
fn laid_out(problem: &AssignmentProblem, places: &[u32]) -> Result<AssignmentProblem, Unsolved> {
    let all: usize = places.iter().map(|places| *places as usize).sum();
    let rows = || (0..problem.tasks()).map(|task| problem.row(task));
    let is_dense = rows().all(|row| matches!(row, Row::Dense(_)));
    let of_row = |row: Row<'_>| row.arcs().map(|(agent, _)| places[agent] as usize).sum::<usize>();
    let arcs = if is_dense { all.saturating_mul(problem.tasks()) } else { rows().map(of_row).sum() };
    if arcs > MAX_ARCS {
        return Err(Unsolved::TooLarge { arcs });
    }
    let wide = if is_dense {
        let mut costs = Vec::with_capacity(arcs);
        for (agent, cost) in rows().flat_map(Row::arcs) {
            costs.resize(costs.len() + places[agent] as usize, cost);
        }
        AssignmentProblem::dense(problem.tasks(), all, costs)?
    } else {
        let mut first = vec![0_u32; places.len()];
        (1..places.len()).for_each(|agent| first[agent] = first[agent - 1].saturating_add(places[agent - 1]));
        let (mut starts, mut wide) = (vec![0], Vec::with_capacity(arcs));
        for row in rows() {
            for (agent, cost) in row.arcs() {
                wide.extend((0..places[agent]).map(|place| (first[agent] + place, cost)));
            }
            starts.push(wide.len());
        }
        AssignmentProblem::sparse(all, starts, wide)?
    };
    Ok(wide.with_reserves((0..problem.tasks()).map(|task| problem.reserve(task)).collect())?)
}

/// Turns an assignment to places into a placement on agents.
///
/// All places of an agent have the same costs, and therefore the same rent: if one were cheaper, a task
/// would take that one instead.
fn folded(assignment: certificate::Assignment, places: &[u32]) -> Placement {
    let agents = || places.iter().zip(0_u32..);
    let owner: Vec<_> = agents().flat_map(|(places, agent)| (0..*places).map(move |_| agent)).collect();
    let of = |place: u32| owner.get(place as usize).copied();
    let mut rents = vec![0; places.len()];
    for (agent, rent) in owner.iter().zip(&assignment.certificate.rents) {
        rents[*agent as usize] = *rent;
    }
    let certificate = Certificate { prices: assignment.certificate.prices, rents };
    let agent_of = assignment.agent_of.into_iter().map(|place| place.and_then(of)).collect();
    Placement { agent_of, cost: assignment.cost, certificate }
}

impl Placement {
    /// Checks that the placement is valid and within the capacities, that its stated cost is right, and
    /// that its certificate proves it optimal. The proof is weak duality: every placement costs at least
    /// the prices minus the rent of each place.
    ///
    /// The check does not rely on the solver. It takes linear time in tasks, agents and arcs.
    ///
    /// # Errors
    /// [`Unproven`] for the first check that fails.
    pub fn verify(&self, problem: &AssignmentProblem, capacities: &[u32]) -> Result<(), Unproven> {
        use certificate::Unproven::{Gap, WrongCost, WrongLength};
        let Certificate { prices, rents } = &self.certificate;
        for (what, expected, found) in [
            ("entries in `agent_of`", problem.tasks(), self.agent_of.len()),
            ("prices", problem.tasks(), prices.len()),
            ("rents", problem.agents(), rents.len()),
            ("capacities", problem.agents(), capacities.len()),
        ] {
            if found != expected {
                return Err(WrongLength { what, expected, found }.into());
            }
        }
        let cost = self.cost_of(problem, capacities)?;
        if cost != self.cost {
            return Err(WrongCost { stated: self.cost, found: cost }.into());
        }
        self.check_prices(problem, capacities)?;
        let useful = |capacity: &u32| i128::from(useful(*capacity, problem.tasks()));
        let rents: i128 =
            rents.iter().zip(capacities).map(|(rent, capacity)| i128::from(*rent) * useful(capacity)).sum();
        let bound = prices.iter().copied().map(i128::from).sum::<i128>() - rents;
        if bound == cost { Ok(()) } else { Err(Gap { cost, bound }.into()) }
    }

    fn cost_of(&self, problem: &AssignmentProblem, capacities: &[u32]) -> Result<i128, Unproven> {
        use certificate::Unproven::{NoSuchArc, Unplaced};
        let (mut loads, mut sum) = (vec![0_u32; capacities.len()], 0);
        for (task, agent) in self.agent_of.iter().enumerate() {
            sum += i128::from(match *agent {
                None => problem.reserve(task).ok_or(Unplaced { task })?,
                Some(agent) => {
                    let cost = problem.cost(task, agent as usize).ok_or(NoSuchArc { task, agent })?;
                    loads[agent as usize] += 1;
                    cost
                }
            });
        }
        let mut loads = loads.into_iter().zip(capacities).enumerate();
        match loads.find(|(_, (load, capacity))| load > capacity) {
            Some((agent, (load, capacity))) => Err(Unproven::Overloaded { agent, load, capacity: *capacity }),
            None => Ok(sum),
        }
    }

    /// Checks that the prices are feasible. An agent without room cannot undercut a price.
    fn check_prices(
        &self,
        problem: &AssignmentProblem,
        capacities: &[u32],
    ) -> Result<(), certificate::Unproven> {
        use certificate::Unproven::{AboveReserve, NegativeRent, Undercut};
        let Certificate { prices, rents } = &self.certificate;
        if let Some((agent, &rent)) = rents.iter().enumerate().find(|(_, rent)| **rent < 0) {
            return Err(NegativeRent { agent, rent });
        }
        for (task, &price) in prices.iter().enumerate() {
            if let Some(reserve) = problem.reserve(task).filter(|reserve| price > i64::from(*reserve)) {
                return Err(AboveReserve { task, price, reserve });
            }
            // A sum that overflows is above any price, so saturating is right.
            let undercuts = |agent: usize, cost: u32| {
                let has_room = capacities[agent] > 0 && cost <= AssignmentProblem::MAX_COST;
                has_room && i64::from(cost).saturating_add(rents[agent]) < price
            };
            let mut arcs = problem.row(task).arcs();
            if let Some((agent, cost)) = arcs.find(|(agent, cost)| undercuts(*agent, *cost)) {
                return Err(Undercut { task, agent, cost, rent: rents[agent], price });
            }
        }
        Ok(())
    }
}
