//! Checks a deserialised ledger: some sequence of commands must lead to it.

use alloc::collections::BTreeMap;

use crate::contract_net::ids::{AgentId, Epoch, Round, TaskId};
use crate::contract_net::ledger::{Agent, Ledger, Phase, Task};
use crate::contract_net::plan;

/// The serialised form of a ledger, without the index.
#[derive(serde::Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Image {
    tasks: BTreeMap<TaskId, Task>,
    agents: BTreeMap<AgentId, Agent>,
    #[serde(default)]
    forgotten: Option<TaskId>,
}

/// Why a deserialised ledger is invalid.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum ImageError {
    /// The tasks depend on each other in a cycle, or a dependency is missing.
    #[error(transparent)]
    Plan(#[from] plan::PlanError),
    /// The record of a task contradicts itself, or those of the tasks that it depends on.
    #[error("the record of task {0} is inconsistent")]
    Task(TaskId),
    /// The load or the earnings of an agent do not match the awards of the tasks.
    #[error("the record of agent {0} does not match the tasks")]
    Agent(AgentId),
}

impl TryFrom<Image> for Ledger {
    type Error = ImageError;

    fn try_from(Image { tasks, agents, forgotten }: Image) -> Result<Self, ImageError> {
        let ledger = Self::of(tasks, agents, forgotten);
        plan::in_order(ledger.tasks().map(|(id, task)| (id, &task.terms)))?;
        for (id, task) in ledger.tasks() {
            ledger.is_sound(id, task)?;
        }
        let mut sums: BTreeMap<AgentId, (u32, u64, u128)> = BTreeMap::new();
        for (award, task) in ledger.records().values().filter_map(|task| Some((task.award?, task))) {
            let (load, done, earned) = sums.entry(award.agent).or_default();
            *load += u32::from(task.phase == Phase::Awarded);
            *done += u64::from(task.phase == Phase::Done);
            *earned += if task.phase == Phase::Done { u128::from(award.price.get()) } else { 0 };
        }
        for (id, agent) in ledger.agents() {
            let (load, done, earned) = sums.remove(&id).unwrap_or_default();
            // The agent may have done tasks that were forgotten since.
            let others = agent.done.checked_sub(done).zip(agent.earned.checked_sub(earned));
            if agent.load != load || others.is_none_or(|(done, earned)| done == 0 && earned > 0) {
                return Err(ImageError::Agent(id));
            }
        }
        sums.first_key_value().map_or(Ok(ledger), |(id, _)| Err(ImageError::Agent(*id)))
    }
}

/// Stores a ledger without checks, because a part of one would not pass them.
pub(crate) mod unchecked {
    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    use super::{Image, Ledger};

    pub(crate) fn serialize<S: Serializer>(ledger: &Ledger, to: S) -> Result<S::Ok, S::Error> {
        ledger.serialize(to)
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<Ledger, D::Error> {
        Image::deserialize(from).map(|it| Ledger::of(it.tasks, it.agents, it.forgotten))
    }
}

impl Ledger {
    /// Checks the record of a task against itself and its dependencies.
    fn is_sound(&self, id: TaskId, task: &Task) -> Result<(), ImageError> {
        let (mut open, mut failed) = (0, false);
        for after in &task.terms.after {
            let phase = self.task(*after).map(|it| it.phase);
            open += u32::from(phase != Some(Phase::Done));
            failed |= phase.is_none_or(|phase| phase.is_terminal() && phase != Phase::Done);
        }
        let is_new = task.round == Round::new(1) && task.reserve == task.terms.reserve;
        let phase = match task.phase {
            Phase::Waiting { on } => on == open && on > 0 && !failed && is_new,
            Phase::Bidding | Phase::Awarded | Phase::Done => open == 0,
            Phase::Cancelled | Phase::Unallocated(_) => true,
        };
        let awarded = match task.phase {
            Phase::Awarded | Phase::Done => task.award.is_some(),
            Phase::Waiting { .. } => task.award.is_none(),
            Phase::Bidding | Phase::Cancelled | Phase::Unallocated(_) => true,
        };
        let sound = phase
            && awarded
            && task.award.is_none() == (task.epoch == Epoch::default())
            && task.result.is_some() == (task.phase == Phase::Done)
            && (Round::new(1)..=task.last_round()).contains(&task.round)
            && task.reserve >= task.terms.reserve
            && task.award.is_none_or(|award| {
                let in_round = matches!(task.phase, Phase::Awarded | Phase::Done);
                award.price <= task.reserve
                    && award.round <= task.round
                    && !(in_round && award.round < task.round)
            });
        if sound { Ok(()) } else { Err(ImageError::Task(id)) }
    }
}
