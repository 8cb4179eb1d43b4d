//! A naive ledger. It has no index and no running count, and searches all tasks for each answer.

use std::collections::BTreeMap;
use std::num::NonZeroU32;

use althing::Capabilities;
use althing::contract_net::ledger::{Agent, Award, Command, Event, NoAward, Task, UnallocatedReason};
use althing::contract_net::{AgentId, Epoch, Money, Phase, Round, TaskId, Tenure, Terms};

use super::runs::Act;
use crate::subject::count;

#[derive(Clone, Default)]
pub(crate) struct LedgerTwin {
    pub(crate) tasks: BTreeMap<TaskId, Task>,
    pub(crate) agents: BTreeMap<AgentId, Member>,
    pub(crate) forgotten: Vec<TaskId>,
    payments: Vec<(AgentId, Money)>,
    /// The rounds that a task had used up when it last got new ones.
    spent_rounds: BTreeMap<TaskId, u32>,
}

#[derive(Clone, Copy)]
pub(crate) struct Member {
    pub(crate) capabilities: Capabilities,
    capacity: NonZeroU32,
    has_left: bool,
}

pub(crate) fn has_failed(task: &Task) -> bool {
    matches!(task.phase, Phase::Cancelled | Phase::Unallocated(_))
}

pub(crate) fn has_ended(task: &Task) -> bool {
    has_failed(task) || task.phase == Phase::Done
}

pub(crate) fn is_in_last_round(task: &Task) -> bool {
    task.round.get() == task.terms.rounds.get()
}

/// The latest award, even if it is over.
pub(crate) fn latest_tenure(task: &Task) -> Option<Tenure> {
    Some(Tenure { epoch: task.epoch, agent: task.award?.agent })
}

/// Questions.
impl LedgerTwin {
    pub(crate) fn in_phase(&self, phase: Phase) -> impl Iterator<Item = (TaskId, &Task)> {
        self.tasks.iter().filter(move |(_, task)| task.phase == phase).map(|(id, task)| (*id, task))
    }

    /// The task's award, if it is in force.
    pub(crate) fn tenure(&self, task: TaskId) -> Option<Tenure> {
        self.tasks.get(&task).filter(|task| task.phase == Phase::Awarded).and_then(latest_tenure)
    }

    pub(crate) fn dependents(&self, task: TaskId) -> Vec<TaskId> {
        let dependents = self.tasks.iter().filter(|(_, other)| other.terms.after.contains(&task));
        dependents.map(|(id, _)| *id).collect()
    }

    pub(crate) fn failed_dependency(&self, task: TaskId) -> Option<TaskId> {
        self.tasks[&task].terms.after.iter().copied().find(|after| has_failed(&self.tasks[after]))
    }

    pub(crate) fn toucher(&self, thing: &str) -> Option<TaskId> {
        self.in_phase(Phase::Awarded).find(|(_, task)| task.terms.touches.contains(thing)).map(|(id, _)| id)
    }

    /// An awarded task that touches the same thing as this one.
    pub(crate) fn blocker(&self, task: TaskId) -> Option<TaskId> {
        self.tasks[&task].terms.touches.iter().find_map(|thing| self.toucher(thing))
    }

    pub(crate) fn is_member(&self, agent: AgentId) -> bool {
        self.agents.get(&agent).is_some_and(|member| !member.has_left)
    }

    /// Whether the agent has the latest award of some task.
    pub(crate) fn is_named(&self, agent: AgentId) -> bool {
        self.tasks.values().filter_map(|task| task.award).any(|award| award.agent == agent)
    }

    pub(crate) fn has_left(&self, agent: AgentId) -> bool {
        self.agents.get(&agent).is_some_and(|member| member.has_left)
    }

    pub(crate) fn able(&self, needs: Capabilities) -> Vec<AgentId> {
        let is_able = |member: &Member| !member.has_left && member.capabilities.covers(needs);
        self.agents.iter().filter(|(_, member)| is_able(member)).map(|(id, _)| *id).collect()
    }

    pub(crate) fn account(&self, agent: AgentId) -> Agent {
        let Member { capabilities, capacity, has_left } = self.agents[&agent];
        let awards = self.in_phase(Phase::Awarded).filter_map(|(_, task)| task.award);
        let payments = self.payments.iter().filter(|(payee, _)| *payee == agent);
        Agent {
            capabilities,
            capacity,
            is_member: !has_left,
            load: awards.filter(|award| award.agent == agent).count() as u32,
            done: payments.clone().count() as u64,
            earned: payments.map(|(_, price)| u128::from(price.get())).sum(),
        }
    }

    /// How many more tasks the agent can take.
    pub(crate) fn room(&self, agent: AgentId) -> u32 {
        let account = self.account(agent);
        account.capacity.get().saturating_sub(account.load)
    }

    fn waits(&self, terms: &Terms) -> u32 {
        terms.after.iter().filter(|after| self.tasks[after].phase != Phase::Done).count() as u32
    }

    fn reason_to_give_up(&self, task: TaskId, why: NoAward, lowest: Option<Money>) -> UnallocatedReason {
        if why == NoAward::NoRoom {
            UnallocatedReason::NoRoom
        } else if let Some(lowest) = lowest {
            UnallocatedReason::ReserveTooLow { lowest }
        } else if self.able(self.tasks[&task].terms.needs).is_empty() {
            UnallocatedReason::NobodyCapable
        } else {
            UnallocatedReason::NoBid
        }
    }
}

/// Commands.
impl LedgerTwin {
    /// Applies a valid command. Returns its event, and then one for each task that is given up with it.
    pub(crate) fn apply(&mut self, command: &Command) -> Vec<Event> {
        let mut events = vec![self.change_record(command)];
        if let Command::Release { task, .. } | Command::Cancel { task } | Command::GiveUp { task, .. } =
            *command
        {
            events.extend(self.give_up_dependents(task, task));
        }
        self.count_waits();
        events
    }

    fn change_record(&mut self, command: &Command) -> Event {
        match *command {
            Command::Create { task, ref terms } => self.create(task, terms),
            Command::Join { agent, capabilities, capacity } => {
                self.agents.insert(agent, Member { capabilities, capacity, has_left: false });
                Event::Joined { agent }
            }
            Command::Leave { agent } => {
                self.agents.entry(agent).and_modify(|member| member.has_left = true);
                Event::Left { agent }
            }
            Command::Reannounce { task, why, .. } => self.reannounce(task, why),
            Command::Award { task, round, epoch, agent, bid, price, bids } => {
                let record = self.record(task);
                record.phase = Phase::Awarded;
                record.epoch = epoch;
                record.award = Some(Award { agent, round, bid, price, bids });
                Event::Awarded { task, tenure: Tenure { epoch, agent }, price }
            }
            Command::Release { task, tenure, cause } => {
                let record = self.record(task);
                if is_in_last_round(record) {
                    record.phase = Phase::Unallocated(UnallocatedReason::Released(cause));
                    return Event::Released { task, tenure, cause, next: None };
                }
                record.phase = Phase::Bidding;
                record.round = Round::new(record.round.get() + 1);
                Event::Released { task, tenure, cause, next: Some(record.round) }
            }
            Command::Accept { task, tenure, result } => {
                let record = self.record(task);
                record.phase = Phase::Done;
                record.result = Some(result);
                let paid = record.award.expect("the task was awarded").price;
                self.payments.push((tenure.agent, paid));
                Event::Accepted { task, tenure, result, paid }
            }
            Command::Cancel { task } => {
                let tenure = self.tenure(task);
                self.record(task).phase = Phase::Cancelled;
                Event::Cancelled { task, tenure }
            }
            Command::Forget { task } => {
                self.tasks.remove(&task);
                self.forgotten.push(task);
                Event::Forgotten { task }
            }
            Command::Detach { task } => {
                self.record(task).terms.after.clear();
                Event::Detached { task }
            }
            Command::ForgetAgent { agent } => {
                self.agents.remove(&agent);
                self.payments.retain(|(payee, _)| *payee != agent);
                Event::AgentForgotten { agent }
            }
            Command::GiveUp { task, why, lowest, .. } => {
                let reason = self.reason_to_give_up(task, why, lowest);
                self.record(task).phase = Phase::Unallocated(reason);
                Event::Unallocated { task, reason }
            }
        }
    }

    fn create(&mut self, task: TaskId, terms: &Terms) -> Event {
        let record = Task {
            terms: terms.clone(),
            phase: Phase::Bidding,
            round: Round::new(1),
            reserve: terms.reserve,
            epoch: Epoch::new(0),
            award: None,
            result: None,
        };
        self.tasks.insert(task, record);
        Event::Created { task, waits: self.waits(terms) }
    }

    fn reannounce(&mut self, task: TaskId, why: NoAward) -> Event {
        let record = self.record(task);
        record.round = Round::new(record.round.get() + 1);
        if why == NoAward::NoBid {
            let (numerator, denominator): (u32, u32) = record.terms.escalation.into();
            let product = record.reserve.get() * u64::from(numerator);
            record.reserve = Money::new(product.div_ceil(denominator.into()));
        }
        Event::Reannounced { task, round: record.round, reserve: record.reserve }
    }

    /// If the task has failed, so have all that depend on it, directly or through others.
    fn give_up_dependents(&mut self, task: TaskId, cause: TaskId) -> Vec<Event> {
        let reason = UnallocatedReason::Dependency(cause);
        let mut events = Vec::new();
        for dependent in self.dependents(task) {
            if has_failed(&self.tasks[&task]) && !has_ended(&self.tasks[&dependent]) {
                self.record(dependent).phase = Phase::Unallocated(reason);
                events.push(Event::Unallocated { task: dependent, reason });
                events.extend(self.give_up_dependents(dependent, cause));
            }
        }
        events
    }

    /// A task that has neither ended nor begun is open for bids exactly if all its dependencies are done.
    fn count_waits(&mut self) {
        for task in Vec::from_iter(self.tasks.keys().copied()) {
            if matches!(self.tasks[&task].phase, Phase::Waiting { .. } | Phase::Bidding) {
                self.record(task).phase = match self.waits(&self.tasks[&task].terms) {
                    0 => Phase::Bidding,
                    on => Phase::Waiting { on },
                };
            }
        }
    }

    fn record(&mut self, task: TaskId) -> &mut Task {
        self.tasks.get_mut(&task).expect("the task exists")
    }
}

/// The changes that only the task list makes.
impl LedgerTwin {
    pub(super) fn perform(&mut self, act: &Act) {
        match act {
            Act::Command(command) => {
                self.apply(command);
            }
            Act::Edit(task, terms) => {
                let record = self.record(*task);
                record.terms = terms.clone();
                record.reserve = terms.reserve;
            }
            Act::Revoke(task) => self.record(*task).phase = Phase::Bidding,
            Act::Revive(tasks) => self.revive(tasks),
            Act::ForgetAgents => self.forget_agents(),
        }
        self.count_waits();
    }

    /// A task that has used up its rounds gets as many again. One that depends on another failed task ends again.
    fn revive(&mut self, tasks: &[TaskId]) {
        for &task in tasks {
            if matches!(self.tasks[&task].phase, Phase::Unallocated(UnallocatedReason::Released(_))) {
                let spent = self.tasks[&task].round.get();
                let more =
                    self.tasks[&task].terms.rounds.get() - self.spent_rounds.insert(task, spent).unwrap_or(0);
                self.record(task).round = Round::new(spent + 1);
                self.record(task).terms.rounds = count(spent + more);
            }
            self.record(task).phase = Phase::Bidding;
        }

        for &task in tasks {
            if let Some(cause) = self.failed_dependency(task).filter(|_| !has_ended(&self.tasks[&task])) {
                self.record(task).phase = Phase::Unallocated(UnallocatedReason::Dependency(cause));
                self.give_up_dependents(task, task);
            }
        }
    }

    /// An agent that has left stays only while a task names it.
    fn forget_agents(&mut self) {
        let named = Vec::from_iter(self.tasks.values().filter_map(|task| Some(task.award?.agent)));
        self.agents.retain(|agent, member| !member.has_left || named.contains(agent));
        self.payments.retain(|(agent, _)| self.agents.contains_key(agent));
    }
}
