//! The checks that a command must pass before it changes the ledger.

use crate::contract_net::ids::{AgentId, Epoch, Money, Round, TaskId, Tenure};
use crate::contract_net::ledger::{
    Command, CommandError, Event, NoAward, Phase, ReleaseReason, Survey, Task, UnallocatedReason,
};
use crate::contract_net::rules::Rules;
use crate::contract_net::terms::{Ratio, Terms};

/// All that the checks can see of a ledger.
pub(super) struct Case<'a, S> {
    /// The record of the command's task, if it has one.
    pub(super) record: Option<&'a Task>,
    /// The highest number of a task that was forgotten.
    pub(super) forgotten: Option<TaskId>,
    pub(super) survey: &'a S,
}

impl<S: Survey> Case<'_, S> {
    pub(super) fn decide<R: Rules>(&self, rules: R, command: &Command) -> Result<Event, CommandError> {
        match command {
            Command::Create { task, terms } => self.may_create(*task, terms),
            Command::Join { agent, .. } => self.may_join(*agent),
            Command::Leave { agent } => self.may_leave(*agent),
            Command::Reannounce { task, round, why } => self.may_reannounce(rules, *task, *round, *why),
            Command::Award { task, round, epoch, agent, price, bid: _, bids: _ } => {
                self.may_award(rules, *task, *round, Tenure { epoch: *epoch, agent: *agent }, *price)
            }
            Command::Release { task, tenure, cause } => self.may_release(rules, *task, *tenure, *cause),
            Command::Accept { task, tenure, result } => {
                let paid = self.may_accept(rules, *task, *tenure)?;
                Ok(Event::Accepted { task: *task, tenure: *tenure, result: *result, paid })
            }
            Command::Cancel { task } => self.may_cancel(*task),
            Command::Forget { task } => self.may_forget(*task),
            Command::Detach { task } => self.may_detach(*task),
            Command::ForgetAgent { agent } => self.may_forget_agent(rules, *agent),
            Command::GiveUp { task, round, why, lowest } => {
                self.may_give_up(rules, *task, *round, *why, *lowest)
            }
        }
    }

    fn known(&self, task: TaskId) -> Result<&Task, CommandError> {
        self.record.ok_or(CommandError::UnknownTask(task))
    }

    fn may_create(&self, task: TaskId, terms: &Terms) -> Result<Event, CommandError> {
        if self.record.is_some() || self.forgotten >= Some(task) {
            return Err(CommandError::TaskExists(task));
        }
        let waits = self.survey.open_dependencies(task, terms)?;
        Ok(Event::Created { task, waits })
    }

    fn may_join(&self, agent: AgentId) -> Result<Event, CommandError> {
        if self.survey.is_member(agent) {
            return Err(CommandError::AgentExists(agent));
        }
        Ok(Event::Joined { agent })
    }

    fn may_leave(&self, agent: AgentId) -> Result<Event, CommandError> {
        if !self.survey.is_member(agent) {
            return Err(CommandError::NotAMember(agent));
        }
        Ok(Event::Left { agent })
    }

    /// Checks that the task is open for bids and in this round.
    fn in_round<R: Rules>(&self, rules: R, task: TaskId, said: Round) -> Result<&Task, CommandError> {
        let known = self.known(task)?;
        let current = known.round;
        if !rules.is_open(known.phase) {
            return Err(CommandError::WrongPhase { task, phase: known.phase });
        }
        if said != current {
            return Err(CommandError::WrongRound { task, said, current });
        }
        Ok(known)
    }

    fn may_reannounce<R: Rules>(
        &self,
        rules: R,
        task: TaskId,
        round: Round,
        why: NoAward,
    ) -> Result<Event, CommandError> {
        let known = self.in_round(rules, task, round)?;
        let next = known.next_round().ok_or(CommandError::LastRound { task, round })?;
        Ok(Event::Reannounced { task, round: next, reserve: known.next_reserve(why) })
    }

    fn may_give_up<R: Rules>(
        &self,
        rules: R,
        task: TaskId,
        round: Round,
        why: NoAward,
        lowest: Option<Money>,
    ) -> Result<Event, CommandError> {
        let known = self.in_round(rules, task, round)?;
        if known.next_round().is_some() {
            return Err(CommandError::NotLastRound { task, round, last: known.last_round() });
        }
        if let Some(cost) = lowest.filter(|lowest| rules.is_affordable(*lowest, known.reserve)) {
            return Err(CommandError::WithinReserve { task, cost, reserve: known.reserve });
        }
        let reason = reason(why, lowest, self.survey.is_anybody_able(known));
        Ok(Event::Unallocated { task, reason })
    }

    fn may_award<R: Rules>(
        &self,
        rules: R,
        task: TaskId,
        round: Round,
        tenure: Tenure,
        price: Money,
    ) -> Result<Event, CommandError> {
        let known = self.in_round(rules, task, round)?;
        if known.next_epoch(rules).is_none_or(|lowest| tenure.epoch < lowest) {
            return Err(CommandError::WrongEpoch { task, said: tenure.epoch, latest: known.epoch });
        }
        self.survey.may_start(rules, task, known, tenure.agent)?;
        if !rules.is_affordable(price, known.reserve) {
            return Err(CommandError::AboveReserve { task, price, reserve: known.reserve });
        }
        Ok(Event::Awarded { task, tenure, price })
    }

    fn may_release<R: Rules>(
        &self,
        rules: R,
        task: TaskId,
        said: Tenure,
        cause: ReleaseReason,
    ) -> Result<Event, CommandError> {
        let known = self.known(task)?;
        let current = match (known.phase, known.tenure()) {
            (Phase::Awarded, Some(current)) => current,
            (phase, _) => return Err(CommandError::WrongPhase { task, phase }),
        };
        let counts = match cause {
            ReleaseReason::Declined => rules.decline_counts(said, current),
            ReleaseReason::Failed => rules.report_counts(said, current),
            ReleaseReason::Expired => said == current,
        };
        if !counts {
            return Err(CommandError::WrongTenure { task, said, current });
        }
        Ok(Event::Released { task, tenure: said, cause, next: known.next_round() })
    }

    /// Checks that the result belongs to the current award, and returns its price.
    fn may_accept<R: Rules>(&self, rules: R, task: TaskId, said: Tenure) -> Result<Money, CommandError> {
        let known = self.known(task)?;
        let (award, epoch) = match known.award {
            Some(award) if rules.awaits_report(known.phase) => (award, known.epoch),
            Some(_) | None => return Err(CommandError::WrongPhase { task, phase: known.phase }),
        };
        let current = Tenure { epoch, agent: award.agent };
        if !rules.report_counts(said, current) {
            return Err(CommandError::WrongTenure { task, said, current });
        }
        Ok(award.price)
    }

    /// A task that ended is needed for as long as another one depends on it.
    fn may_forget(&self, task: TaskId) -> Result<Event, CommandError> {
        if !self.known(task)?.phase.is_terminal() || self.survey.has_dependents(task) {
            return Err(CommandError::StillNeeded(task));
        }
        Ok(Event::Forgotten { task })
    }

    /// Only a task that has ended may be detached, because any other still needs its dependencies.
    fn may_detach(&self, task: TaskId) -> Result<Event, CommandError> {
        let known = self.known(task)?;
        if !known.phase.is_terminal() {
            return Err(CommandError::WrongPhase { task, phase: known.phase });
        }
        if known.terms.after.is_empty() {
            return Err(CommandError::NoDependencies(task));
        }
        Ok(Event::Detached { task })
    }

    fn may_forget_agent<R: Rules>(&self, rules: R, agent: AgentId) -> Result<Event, CommandError> {
        if !self.survey.has_account(agent) {
            return Err(CommandError::UnknownAgent(agent));
        }
        if self.survey.is_member(agent) || rules.keeps_account(self.survey.is_named(agent)) {
            return Err(CommandError::AgentStillNeeded(agent));
        }
        Ok(Event::AgentForgotten { agent })
    }

    fn may_cancel(&self, task: TaskId) -> Result<Event, CommandError> {
        let known = self.known(task)?;
        let tenure = match known.phase {
            Phase::Waiting { .. } | Phase::Bidding => None,
            Phase::Awarded => known.tenure(),
            Phase::Done | Phase::Cancelled | Phase::Unallocated(_) => {
                return Err(CommandError::WrongPhase { task, phase: known.phase });
            }
        };
        Ok(Event::Cancelled { task, tenure })
    }
}

/// Why nobody does the task, after its last round ended without an award.
pub(super) fn reason(why: NoAward, lowest: Option<Money>, is_anybody_able: bool) -> UnallocatedReason {
    match (why, lowest) {
        (NoAward::NoRoom, _) => UnallocatedReason::NoRoom,
        (NoAward::NoBid | NoAward::Restart, Some(lowest)) => UnallocatedReason::ReserveTooLow { lowest },
        (NoAward::NoBid | NoAward::Restart, None) if !is_anybody_able => UnallocatedReason::NobodyCapable,
        (NoAward::NoBid | NoAward::Restart, None) => UnallocatedReason::NoBid,
    }
}

impl Task {
    /// The next round, or `None` if this is the last.
    pub(super) fn next_round(&self) -> Option<Round> {
        self.round.next().filter(|next| *next <= self.last_round())
    }

    /// The reserve of the next round, if this one ends for this reason.
    pub(super) fn next_reserve(&self, why: NoAward) -> Money {
        match why {
            NoAward::NoBid => self.terms.escalation.raise(self.reserve),
            NoAward::NoRoom | NoAward::Restart => self.reserve,
        }
    }

    /// Whether another round with a higher reserve follows if nobody wants the task in this one.
    #[inline]
    pub(crate) fn can_raise_reserve(&self) -> bool {
        // Most reserves are fixed, and need no division.
        self.terms.escalation != Ratio::ONE
            && self.next_round().is_some()
            && self.next_reserve(NoAward::NoBid) > self.reserve
    }

    /// The lowest epoch for the next award, or `None` if the epochs are used up.
    pub(crate) fn next_epoch<R: Rules>(&self, rules: R) -> Option<Epoch> {
        rules.award_epoch(self.epoch)
    }
}
