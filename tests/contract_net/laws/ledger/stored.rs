//! A stored ledger is read exactly if its records agree with each other.

use std::collections::BTreeMap;

use althing::contract_net::ledger::{Agent, Award, ImageError, Task};
use althing::contract_net::{AgentId, Digest, Epoch, Ledger, Money, Phase, Round, TaskId};
use althing_test_support::sized;
use serde::Serialize;

use super::runs;
use super::twin::{LedgerTwin, has_failed};
use crate::random::Random;

#[derive(Clone, Debug, Serialize)]
struct Stored {
    tasks: BTreeMap<TaskId, Task>,
    agents: BTreeMap<AgentId, Agent>,
}

#[test]
fn a_damaged_ledger_is_refused_if_its_records_contradict_each_other() {
    for seed in 0..sized(40, 500) {
        let mut random = Random::new(seed);
        let intact = Stored::generate(&mut random);
        assert_eq!(intact.fault(), None, "{intact:?}");

        for _ in 0..80 {
            let mut damaged = intact.clone();
            damaged.damage(&mut random);

            let text = serde_json::to_string(&damaged).expect("it serialises");
            match (serde_json::from_str::<Ledger>(&text), damaged.fault()) {
                (Ok(_), None) => {}
                (Err(error), Some(fault)) if error.to_string().starts_with(&fault.to_string()) => {}
                (read, fault) => panic!("expected {fault:?}, but got {:?} for {text}", read.err()),
            }
        }
    }
}

impl Stored {
    fn generate(random: &mut Random) -> Self {
        let mut twin = LedgerTwin::default();
        while twin.tasks.len() < 6 || twin.agents.is_empty() {
            let command = runs::command(random, &twin);
            if twin.check(&command).is_ok() {
                twin.apply(&command);
            }
        }

        let agents = twin.agents.keys().map(|&agent| (agent, twin.account(agent))).collect();
        Self { tasks: twin.tasks, agents }
    }

    /// Changes one field a little.
    fn damage(&mut self, random: &mut Random) {
        let task = random.pick(self.tasks.values_mut()).expect("there are tasks");
        let (&id, agent) = random.pick(self.agents.iter_mut()).expect("there are agents");
        let step = random.one_of([-1, 1]);
        let shift = |number: u64| number.saturating_add_signed(step);
        let shift_round = |round: Round| Round::new(shift(round.get().into()) as u32);

        match random.below(14) {
            0 | 1 => task.phase = Phase::Waiting { on: random.one_of([0, 1, 2]) },
            2 | 3 => {
                task.phase = random.one_of([Phase::Bidding, Phase::Awarded, Phase::Done, Phase::Cancelled])
            }
            4 => task.round = shift_round(task.round),
            5 => task.reserve = Money::new(shift(task.reserve.get())),
            6 => task.epoch = Epoch::new(shift(task.epoch.get())),
            7 => task.result = task.result.xor(Some(Digest::new(0))),
            8 => task.award = task.award.map(|award| Award { round: shift_round(award.round), ..award }),
            9 => task.award = task.award.map(|award| Award { price: runs::amount(random), ..award }),
            10 => agent.load = shift(agent.load.into()) as u32,
            11 => agent.done = shift(agent.done),
            12 => agent.earned = shift(agent.earned as u64).into(),
            _ => {
                self.agents.remove(&id);
            }
        }
    }

    fn fault(&self) -> Option<ImageError> {
        if let Some((&task, _)) = self.tasks.iter().find(|(_, task)| !self.is_consistent(task)) {
            return Some(ImageError::Task(task));
        }

        let miscounted = self.agents.keys().copied().find(|agent| !self.is_counted_right(*agent));
        let winners = self.tasks.values().filter_map(|task| Some(task.award?.agent));
        let missing = winners.filter(|agent| !self.agents.contains_key(agent)).min();
        miscounted.or(missing).map(ImageError::Agent)
    }

    /// These are the relations in the docs of the fields of `Task`.
    fn is_consistent(&self, task: &Task) -> bool {
        let dependencies = || task.terms.after.iter().map(|after| &self.tasks[after]);
        let waits = dependencies().filter(|dependency| dependency.phase != Phase::Done).count() as u32;
        let is_untouched =
            task.round.get() == 1 && task.reserve == task.terms.reserve && task.award.is_none();

        let fits_phase = match task.phase {
            Phase::Waiting { on } => on == waits && on > 0 && is_untouched && !dependencies().any(has_failed),
            Phase::Bidding => waits == 0,
            Phase::Awarded | Phase::Done => {
                waits == 0 && task.award.is_some_and(|award| award.round == task.round)
            }
            Phase::Cancelled | Phase::Unallocated(_) => true,
        };

        fits_phase
            && (1..=task.terms.rounds.get()).contains(&task.round.get())
            && task.reserve >= task.terms.reserve
            && task.award.is_some() == (task.epoch.get() > 0)
            && task.award.is_none_or(|award| award.round <= task.round && award.price <= task.reserve)
            && task.result.is_some() == (task.phase == Phase::Done)
    }

    /// An account may also include results of forgotten tasks, but no payment without a result.
    fn is_counted_right(&self, agent: AgentId) -> bool {
        let awards = |phase| {
            let tasks = self.tasks.values().filter(move |task| task.phase == phase);
            tasks.filter_map(|task| task.award).filter(move |award| award.agent == agent)
        };
        let done = awards(Phase::Done).count() as u64;
        let earned = awards(Phase::Done).map(|award| u128::from(award.price.get())).sum();

        let account = self.agents[&agent];
        let has_forgotten_results = account.done > done && account.earned >= earned;
        account.load as usize == awards(Phase::Awarded).count()
            && ((account.done, account.earned) == (done, earned) || has_forgotten_results)
    }
}
