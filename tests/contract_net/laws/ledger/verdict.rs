//! When a ledger must refuse a command, according to the docs of `Command` and `CommandError`.

use althing::contract_net::ledger::CommandError::{self, *};
use althing::contract_net::ledger::{Agent, Command, Task};
use althing::contract_net::{Money, Phase, Round, TaskId, Tenure, Terms};

use super::twin::{LedgerTwin, has_ended, has_failed, is_in_last_round};

type Verdict<T = ()> = Result<T, CommandError>;

fn require(condition: bool, refusal: CommandError) -> Verdict {
    if condition { Ok(()) } else { Err(refusal) }
}

impl LedgerTwin {
    /// The first check that the command fails.
    pub(crate) fn check(&self, command: &Command) -> Verdict {
        match *command {
            Command::Create { task, ref terms } => self.check_creation(task, terms),
            Command::Join { agent, .. } => require(!self.is_member(agent), AgentExists(agent)),
            Command::Leave { agent } => require(self.is_member(agent), NotAMember(agent)),
            Command::Reannounce { task, round, .. } => {
                require(!is_in_last_round(self.in_round(task, round)?), LastRound { task, round })
            }
            Command::Award { task, round, epoch, agent, price, .. } => {
                self.check_award(task, round, Tenure { epoch, agent }, price)
            }
            Command::Release { task, tenure: said, .. } | Command::Accept { task, tenure: said, .. } => {
                let phase = self.known(task)?.phase;
                let current = self.tenure(task).ok_or(WrongPhase { task, phase })?;
                require(said == current, WrongTenure { task, said, current })
            }
            Command::Cancel { task } => {
                let record = self.known(task)?;
                require(!has_ended(record), WrongPhase { task, phase: record.phase })
            }
            Command::Forget { task } => {
                require(has_ended(self.known(task)?) && self.dependents(task).is_empty(), StillNeeded(task))
            }
            Command::Detach { task } => {
                let record = self.known(task)?;
                require(has_ended(record), WrongPhase { task, phase: record.phase })?;
                require(!record.terms.after.is_empty(), NoDependencies(task))
            }
            Command::ForgetAgent { agent } => {
                require(self.agents.contains_key(&agent), UnknownAgent(agent))?;
                require(!self.is_member(agent) && !self.is_named(agent), AgentStillNeeded(agent))
            }
            Command::GiveUp { task, round, lowest, .. } => {
                let record @ &Task { reserve, .. } = self.in_round(task, round)?;
                let last = Round::new(record.terms.rounds.get());
                require(round == last, NotLastRound { task, round, last })?;
                lowest.map_or(Ok(()), |cost| require(cost > reserve, WithinReserve { task, cost, reserve }))
            }
        }
    }

    fn check_creation(&self, task: TaskId, terms: &Terms) -> Verdict {
        require(!self.tasks.contains_key(&task), TaskExists(task))?;
        require(self.forgotten.iter().all(|forgotten| *forgotten < task), TaskExists(task))?;
        require(!terms.after.contains(&task), Cycle(task))?;

        for &after in &terms.after {
            let dependency = self.tasks.get(&after).ok_or(UnknownDependency { task, after })?;
            require(!has_failed(dependency), DependencyFailed { task, after })?;
        }
        Ok(())
    }

    fn check_award(&self, task: TaskId, round: Round, tenure: Tenure, price: Money) -> Verdict {
        let &Task { epoch: latest, reserve, terms: Terms { needs, .. }, .. } = self.in_round(task, round)?;
        let Tenure { epoch: said, agent } = tenure;
        require(said > latest, WrongEpoch { task, said, latest })?;
        require(self.is_member(agent), NotAMember(agent))?;

        let Agent { capabilities: has, capacity, load, .. } = self.account(agent);
        require(has.covers(needs), NotCapable { task, agent, has, needs })?;
        require(load < capacity.get(), NoRoom { agent, load, capacity: capacity.get() })?;

        if let Some(by) = self.blocker(task) {
            return Err(Touched { task, by });
        }
        require(price <= reserve, AboveReserve { task, price, reserve })
    }

    fn in_round(&self, task: TaskId, said: Round) -> Verdict<&Task> {
        let record = self.open(task)?;
        require(said == record.round, WrongRound { task, said, current: record.round })?;
        Ok(record)
    }

    pub(crate) fn open(&self, task: TaskId) -> Verdict<&Task> {
        let record = self.known(task)?;
        require(record.phase == Phase::Bidding, WrongPhase { task, phase: record.phase })?;
        Ok(record)
    }

    fn known(&self, task: TaskId) -> Verdict<&Task> {
        self.tasks.get(&task).ok_or(UnknownTask(task))
    }
}
