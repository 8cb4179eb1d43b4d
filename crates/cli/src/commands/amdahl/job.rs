//! The question that `althing amdahl` answers, and the time that each team takes.

use althing::coordination::laws::{Load, amdahl};
use althing::coordination::numbers::{GREATEST, LEAST};
use althing::coordination::sync_cost::SyncCost;
use althing::coordination::{Count, Fraction, NonNegative, OutOfDomain, Positive};
use serde::Serialize;

pub struct Job {
    pub parallel: Fraction,
    /// The largest team.
    pub agents: Count,
    /// The time of one agent. Without it, times are fractions of that time.
    pub work: Option<Positive>,
    pub sync: Option<SyncCost>,
}

#[derive(Serialize)]
pub struct Team {
    pub agents: Count,
    pub speedup: f64,
    /// The speed-up per agent.
    pub efficiency: f64,
    /// This includes the overhead.
    pub time: f64,
    /// The time that the sync takes.
    pub overhead: f64,
}

impl Job {
    pub fn work(&self) -> f64 {
        self.work.map_or(1.0, Positive::get)
    }

    pub fn team(&self, agents: Count) -> Team {
        let overhead = self.sync.as_ref().map_or(0.0, |sync| sync.at(agents));
        let time = self.work() / amdahl(self.parallel, agents.into()) + overhead;
        let speedup = self.work() / time;
        Team { agents, speedup, efficiency: speedup / agents.real(), time, overhead }
    }

    /// The fastest team. Of several, the smallest.
    pub fn best(&self) -> Team {
        let shared = self.work() * self.parallel.get();
        let agents = match &self.sync {
            _ if shared == 0.0 => Count::ONE,
            Some(sync) if sync.price.get() > 0.0 => {
                best_size(sync, shared, self.agents).expect("the price is clamped to its domain")
            }
            Some(_) | None => self.agents,
        };
        self.team(agents)
    }
}

/// The serial part takes every team equally long, so only the `shared` time matters. The library gets that as a load
/// of 1 with the shortest possible span, because Amdahl's law divides the work evenly among any number of agents.
fn best_size(sync: &SyncCost, shared: f64, largest: Count) -> Result<Count, OutOfDomain> {
    let load = Load::new(Positive::new(1.0)?, Positive::new(LEAST)?)?;
    // Clamping changes no answer: at such a price, the best team is already the largest or the smallest possible.
    let price = NonNegative::new((sync.price.get() / shared).clamp(LEAST, GREATEST))?;
    Ok(SyncCost { price, shape: sync.shape.clone() }.optimum(&load, largest).agents)
}

#[cfg(test)]
mod tests {
    use althing::coordination::sync_cost::Shape;
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    proptest! {
        #![proptest_config(ProptestConfig {
            rng_seed: RngSeed::Fixed(1),
            failure_persistence: None,
            ..ProptestConfig::default()
        })]

        #[test]
        fn no_team_beats_the_best_one(
            parallel in prop_oneof![Just(0.0), Just(1.0), 0.001..1.0],
            agents in 1..200_u32,
            work in prop_oneof![Just(LEAST), Just(GREATEST), 1.0..1000.0],
            price in prop_oneof![Just(0.0), Just(LEAST), Just(GREATEST), 0.01..1.0, 1.0..100.0],
            shape in prop::sample::select(vec![Shape::Constant, Shape::Linear, Shape::Tree, Shape::KLogK, Shape::AllToAll]),
        ) {
            let job = Job {
                parallel: Fraction::new(parallel)?,
                agents: Count::new(agents)?,
                work: Some(Positive::new(work)?),
                sync: Some(SyncCost { price: NonNegative::new(price)?, shape }),
            };

            let best = job.best();
            prop_assert!(best.agents <= job.agents);
            for size in 1..=agents {
                prop_assert!(best.time <= job.team(Count::new(size)?).time * (1.0 + 1e-12), "{size} agents are faster");
            }
        }
    }
}
