//! Handles an award until it ends.

use core::time::Duration;

use crate::contract_net::ids::{AgentId, Claim, Epoch, TaskId, Tenure};
use crate::contract_net::ledger::{Award, Command, Event, Phase, ReleaseReason};
use crate::contract_net::rules::Rules;
use crate::task_market::server::Change;
use crate::task_market::{Answer, Holding, Lease, Out, Refusal, TaskServer, Text, Timer, Write};

impl<R: Rules> TaskServer<R> {
    /// The agent is still working, so its lease begins again. Returns the length of the lease.
    pub(super) fn renew(&mut self, holding: &Holding, out: &mut Out<R>) -> Result<Duration, Refusal> {
        let said = self.tenure(holding, out)?;
        let task = holding.task;
        let current = self.holder(task).map(|(epoch, agent)| Tenure { epoch, agent });
        let counts = current.is_some_and(|current| self.rules().claim_counts(said, current));
        let Some(&Lease { claim: running, length }) = self.leases.get(&task).filter(|_| counts) else {
            return Err(self.over(holding));
        };
        self.unheard.remove(&task);
        if let Some(next) = running.next() {
            self.disarm(Timer::Lease(task, said.epoch, running), out);
            self.leases.insert(task, Lease { claim: next, length });
            self.arm(Timer::Lease(task, said.epoch, next), out);
        }
        if running == Claim::default() {
            // Now the agent has surely begun. It counts the time of the attempt from when it asked for this.
            self.time_attempt(task, said.epoch, out);
        }
        Ok(length)
    }

    /// Accepts a result. If it was accepted before, the answer is the same, but it is not paid again.
    pub(super) fn deliver(
        &mut self,
        holding: &Holding,
        result: Text,
        out: &mut Out<R>,
    ) -> Result<Answer, Refusal> {
        let (task, tenure) = (holding.task, self.tenure(holding, out)?);
        self.check_length(result.len())?;
        if let Some(award) = self.accepted(task, tenure) {
            let is_same = self.list().entry(task).is_some_and(|entry| entry.result.as_ref() == Some(&result));
            return if is_same {
                Ok(Answer::Accepted { paid: award.price })
            } else {
                Err(Refusal::Ended { task, phase: Phase::Done })
            };
        }
        let accept = Command::Accept { task, tenure, result: Default::default() };
        let Ok(Event::Accepted { paid, .. }) = self.ledger().decide(self.rules(), &accept) else {
            self.confirm_stop(task, tenure, out);
            return Err(self.over(holding));
        };
        self.record(Write::Deliver { task, tenure, result }, out);
        self.end_attempt(task, tenure, out);
        Ok(Answer::Accepted { paid })
    }

    /// The award under which the result was accepted, if it is this one.
    fn accepted(&self, task: TaskId, tenure: Tenure) -> Option<Award> {
        let known = self.ledger().task(task)?;
        known.award.filter(|_| known.phase == Phase::Done && known.tenure() == Some(tenure))
    }

    /// An agent gives a task back, because it has failed or has to stop.
    pub(super) fn give_back(
        &mut self,
        holding: &Holding,
        failed: bool,
        why: Text,
        out: &mut Out<R>,
    ) -> Result<Answer, Refusal> {
        let (task, tenure) = (holding.task, self.tenure(holding, out)?);
        self.check_length(why.len())?;
        if self.rules().epoch_after_restore(tenure.epoch, self.state.first_token()) != tenure.epoch {
            return Err(self.over(holding));
        }
        let cause = if failed { ReleaseReason::Failed } else { ReleaseReason::Declined };
        let release = Command::Release { task, tenure, cause };
        if self.ledger().decide(self.rules(), &release).is_ok() {
            self.record(Write::GiveBack { task, tenure, cause, why: self.fitted_note(why) }, out);
            self.end_attempt(task, tenure, out);
        } else {
            self.confirm_stop(task, tenure, out);
        }
        Ok(Answer::GivenBack)
    }

    /// Cancels a task. Its agent hears of it when it renews or delivers.
    pub(super) fn cancel(&mut self, task: TaskId, out: &mut Out<R>) -> Result<Answer, Refusal> {
        let phase = self.ledger().task(task).ok_or(Refusal::UnknownTask(task))?.phase;
        match self.ledger().decide(self.rules(), &Command::Cancel { task }) {
            Ok(Event::Cancelled { tenure, .. }) => {
                self.record(Write::Command(Command::Cancel { task }), out);
                match tenure {
                    Some(tenure) if self.state.is_stopping(task) => self.begin_stopping(task, tenure.agent),
                    Some(tenure) => self.end_attempt(task, tenure, out),
                    None => {}
                }
                Ok(Answer::Cancelled)
            }
            Ok(_) | Err(_) if phase == Phase::Cancelled => Ok(Answer::Cancelled),
            Ok(_) | Err(_) => Err(Refusal::Ended { task, phase }),
        }
    }

    /// The task was cancelled. Its agent has room for another one, but the lease runs on, and protects what it touches.
    pub(super) fn begin_stopping(&mut self, task: TaskId, agent: AgentId) {
        self.held.remove(&(agent, task));
        self.update_offers(agent);
        let keeps = self.rules().cancelled_task_keeps_touches();
        let touches =
            self.state.list().ledger().task(task).filter(|_| keeps).map(|known| &known.terms.touches);
        self.reserved.extend(touches.into_iter().flatten().map(|thing| (thing.clone(), task)));
    }

    /// This award's agent no longer works on the task. If that was cancelled, others can now have what it touches.
    fn confirm_stop(&mut self, task: TaskId, tenure: Tenure, out: &mut Out<R>) {
        if self.state.is_stopping(task) && self.lessee(task) == Some(tenure) {
            self.record(Change::Stopped(task), out);
            let touches = self.state.list().ledger().task(task).map(|known| &known.terms.touches);
            touches.into_iter().flatten().for_each(|thing| _ = self.reserved.remove(thing));
            self.end_attempt(task, tenure, out);
            self.award_open_tasks(out);
        }
    }

    /// The award that has the active lease.
    pub(super) fn lessee(&self, task: TaskId) -> Option<Tenure> {
        self.ledger().task(task).filter(|_| self.leases.contains_key(&task))?.tenure()
    }

    /// The agent has given no sign of life.
    pub(super) fn lease_ran_out(&mut self, task: TaskId, epoch: Epoch, claim: Claim, out: &mut Out<R>) {
        if let (Some(current), Some(running)) = (self.lessee(task), self.lease(task))
            && self.rules().expiry_counts((epoch, claim), (current.epoch, running))
        {
            self.take_away(task, ReleaseReason::Expired, "the agent gave no sign of life in time", out);
        }
    }

    /// The attempt takes longer than the task allows. Its timer names the award, so a late expiry does no harm.
    pub(super) fn attempt_took_too_long(&mut self, task: TaskId, epoch: Epoch, out: &mut Out<R>) {
        if self.lessee(task).is_some_and(|current| current.epoch == epoch) {
            self.take_away(task, ReleaseReason::Expired, "the attempt took too long", out);
        }
    }

    /// A caller is gone. The agent may have asked again with another call, and then it keeps what it has heard of.
    pub(super) fn hang_up(&mut self, call: u64, out: &mut Out<R>) -> Answer {
        let waits = self.asking.iter().find(|asking| asking.ask.call == Some(call));
        if let Some(request) = waits.map(|asking| asking.request) {
            self.stop_waiting(request, out);
        }
        let unheard = self.unheard.iter().find(|(_, it)| **it == call);
        if let Some(task) = unheard.map(|(task, _)| *task) {
            self.take_away(task, ReleaseReason::Declined, "the agent was gone before it got the task", out);
        }
        Answer::HungUp
    }

    fn take_away(&mut self, task: TaskId, cause: ReleaseReason, why: &str, out: &mut Out<R>) {
        if let Some((epoch, agent)) = self.holder(task) {
            let tenure = Tenure { epoch, agent };
            self.record(Write::GiveBack { task, tenure, cause, why: why.into() }, out);
            self.end_attempt(task, tenure, out);
        } else if let Some(tenure) = self.lessee(task) {
            self.confirm_stop(task, tenure, out);
        }
    }

    /// Stops the timers of an award.
    fn end_attempt(&mut self, task: TaskId, Tenure { epoch, agent }: Tenure, out: &mut Out<R>) {
        self.held.remove(&(agent, task));
        self.update_offers(agent);
        self.unheard.remove(&task);
        if let Some(claim) = self.lease(task) {
            self.disarm(Timer::Lease(task, epoch, claim), out);
            self.leases.remove(&task);
        }
        if let Some(seconds) = self.list().entry(task).and_then(|entry| entry.seconds) {
            self.disarm(Timer::Attempt(task, epoch, seconds), out);
        }
    }

    /// The award that the agent speaks of. This is a sign of life, too.
    fn tenure(&self, holding: &Holding, out: &mut Out<R>) -> Result<Tenure, Refusal> {
        let Some(agent) = self.list().agent(&holding.agent) else { return Err(self.over(holding)) };
        self.arm(Timer::Presence(agent), out);
        Ok(Tenure { epoch: holding.epoch, agent })
    }

    fn over(&self, Holding { agent, task, epoch }: &Holding) -> Refusal {
        match self.ledger().task(*task) {
            None => Refusal::UnknownTask(*task),
            Some(known) => {
                Refusal::Over { agent: agent.clone(), task: *task, epoch: *epoch, phase: known.phase }
            }
        }
    }

    pub(super) fn check_length(&self, bytes: usize) -> Result<(), Refusal> {
        let most = self.longest_text();
        if bytes > most { Err(Refusal::TooLong { bytes, most }) } else { Ok(()) }
    }
}
