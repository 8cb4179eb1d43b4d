//! What a manager must do, according to the state table and the docs of `Refusal`.
//!
//! The twin does not know for which tasks the queue holds a slot or a thing. So it takes these from the real manager:
//!
//! - the moments at which tasks are announced, and the pauses of contractors. [`queue`](super::queue) bounds both;
//! - the moments and tasks of recalls, which [`recalls`](super::recalls) bounds;
//! - whether a bidder loses because its room is held for older tasks that are announced too;
//! - whether a task waits for an older one that touches the same thing;
//! - whether a window's award without a gain has ended the time for bids;
//! - the order in which one step forgets and detaches several tasks.
//!
//! It predicts everything else, including who hears each announcement.

use std::collections::{BTreeMap, BTreeSet};

use althing::NodeId;
use althing::contract_net::award::Pricing;
use althing::contract_net::ledger::{self, Command, ReleaseReason};
use althing::contract_net::manager::{Input, Timer};
use althing::contract_net::window::ClearError;
use althing::contract_net::{
    AgentId, Claim, Epoch, Manager, Message, Outcome, Phase, Refusal, Round, TaskId, Tenure,
};

use super::bidding::{OpenRound, Performed};
use super::forgetting::Gaps;
use super::recalls::Recalls;
use crate::laws::MANAGER;
use crate::laws::ledger::twin::{LedgerTwin, has_ended};

pub(super) type Event = althing::Event<Manager<Pricing>>;

#[derive(Clone)]
pub(super) struct ManagerTwin {
    pub(super) pricing: Pricing,
    pub(super) has_windows: bool,
    pub(super) first_epoch: Epoch,
    pub(super) ledger: LedgerTwin,
    /// The writes that the latest event calls for.
    pub(super) writes: Vec<Command>,
    /// One for each open task, the oldest first.
    pub(super) rounds: Vec<OpenRound>,
    /// One entry for each released award. It loses its agent if that is forgotten by the task's next release.
    releases: Vec<(TaskId, Option<AgentId>)>,
    /// The members that have let the time for bids pass, and have not answered since.
    pub(super) silent: BTreeSet<AgentId>,
    /// For each member that was silent when its pause began, the announcement with which it began.
    pub(super) probes: BTreeMap<AgentId, (TaskId, Round)>,
    pub(super) recalls: Recalls,
    /// The highest claim of each award in force.
    claims: BTreeMap<TaskId, Claim>,
    /// The awards that were claimed since the manager last sent them.
    pub(super) claimed: BTreeSet<TaskId>,
    /// The tasks in the ledger that touch something, and were cancelled while they were awarded.
    pub(super) interrupted: BTreeSet<TaskId>,
    /// Those of them whose workers may still run.
    pub(super) stopping: BTreeSet<TaskId>,
    pub(super) to_forget: BTreeSet<TaskId>,
    pub(super) floor: TaskId,
    pub(super) gaps: Gaps,
}

/// Follows a run.
impl ManagerTwin {
    pub(super) fn new(pricing: Pricing, has_windows: bool, first_epoch: Epoch) -> Self {
        Self {
            pricing,
            has_windows,
            first_epoch,
            ledger: LedgerTwin::default(),
            writes: Vec::new(),
            rounds: Vec::new(),
            releases: Vec::new(),
            silent: BTreeSet::new(),
            probes: BTreeMap::new(),
            recalls: Recalls::default(),
            claims: BTreeMap::new(),
            claimed: BTreeSet::new(),
            interrupted: BTreeSet::new(),
            stopping: BTreeSet::new(),
            to_forget: BTreeSet::new(),
            floor: TaskId::new(0),
            gaps: Gaps::default(),
        }
    }

    /// A restart keeps the latest failure at each open task. Cancelled tasks keep their things for another lease.
    pub(super) fn restarted(&self, first_epoch: Epoch) -> Self {
        let open = self.ledger.in_phase(Phase::Bidding);
        let mut twin = Self {
            ledger: self.ledger.clone(),
            releases: open.filter_map(|(task, record)| Some((task, Some(record.award?.agent)))).collect(),
            interrupted: self.interrupted.clone(),
            stopping: self.interrupted.clone(),
            ..Self::new(self.pricing, self.has_windows, first_epoch)
        };
        twin.begin_rounds(None);
        twin.raise_floor();
        twin.find_all_gaps();
        twin
    }

    /// Notes what the manager keeps only in memory. Returns `false` if the event is refused, stale, or a late or repeated answer.
    pub(super) fn hear(&mut self, event: &Event) -> bool {
        self.writes.clear();
        self.gaps.due.clear();
        if self.refusal(event).is_some() || self.is_stale(event) {
            return false;
        }

        match *event {
            Event::Message {
                from,
                message: Message::Bid { task, round, .. } | Message::Refuse { task, round, .. },
            } if self.check_answer(from, task, round).is_err() => {
                self.silent.remove(&from.into());
                return false;
            }
            Event::Timer(Timer::Pause(node)) => {
                self.probes.remove(&node.into());
            }
            Event::Message { from, message: Message::Bid { task, bid, .. } } => {
                return self.hear_bid(task, from.into(), bid);
            }
            Event::Message { from, message: Message::Refuse { task, busy, .. } } => {
                return self.hear_refusal(task, from.into(), busy);
            }
            Event::Message { message: Message::Claim { task, claim, .. }, .. } => {
                self.claims.insert(task, claim.max(self.highest_claim(task)));
                self.claimed.insert(task);
            }
            Event::Timer(Timer::Resend(task)) => {
                self.claimed.remove(&task);
            }
            Event::Message { .. } | Event::Timer(_) | Event::Input(_) => {}
        }
        true
    }

    /// Does what the state table says about an event that it has heard.
    pub(super) fn decide(&mut self, event: &Event, performed: Performed<'_>) {
        match *event {
            Event::Input(Input::Clear(ref tasks)) => self.clear(tasks, performed),
            Event::Input(Input::Forget(task)) => {
                self.to_forget.insert(task);
            }
            Event::Input(Input::ForgetAll(ref tasks)) => {
                let ended = tasks.iter().filter(|task| self.ledger.tasks.get(task).is_some_and(has_ended));
                self.to_forget.extend(ended);
            }
            Event::Input(ref input) => self.write(requested(input).expect("the input is a command")),
            Event::Timer(Timer::Bids(task)) => self.close(task, performed),
            Event::Timer(Timer::Lease(task, ..)) => self.release(task, ReleaseReason::Expired),
            Event::Timer(Timer::Backoff(task, _)) => {
                self.round_mut(task).backoff = None;
                self.count_down_if_unwanted(task);
            }
            Event::Timer(Timer::Recall(node, doublings)) => self.recalls.expire(node.into(), doublings),
            Event::Timer(Timer::Stopping(task)) => {
                self.stopping.remove(&task);
            }
            Event::Message { message: Message::Bid { task, .. } | Message::Refuse { task, .. }, .. } => {
                self.weigh_answers(task, performed);
            }
            Event::Message { message: Message::Decline { task, .. }, .. } => {
                self.release(task, ReleaseReason::Declined);
            }
            Event::Message { message: Message::Report { task, outcome, .. }, .. } => match outcome {
                Outcome::Done(result) => {
                    self.write(Command::Accept { task, tenure: self.tenure(task), result })
                }
                Outcome::Failed => self.release(task, ReleaseReason::Failed),
            },
            Event::Message { .. } | Event::Timer(Timer::Resend(_) | Timer::Pause(_)) => {}
        }

        self.forget_requested(performed);
    }

    fn release(&mut self, task: TaskId, cause: ReleaseReason) {
        self.write(Command::Release { task, tenure: self.tenure(task), cause });
    }

    pub(super) fn write(&mut self, command: Command) {
        assert_eq!(self.ledger.check(&command), Ok(()), "the manager has written {command:?}");
        let old_reserve = subject(&command).and_then(|task| Some(self.ledger.tasks.get(&task)?.reserve));

        // Each command about a task ends its round or its award.
        if let Some(task) = subject(&command) {
            self.rounds.retain(|round| round.task != task);
            self.claims.remove(&task);
            self.claimed.remove(&task);
            if let Some(holder) = self.ledger.tenure(task) {
                self.probes.remove(&holder.agent); // The pause ends with the award.
            }
        }

        let mut doublings = None;
        match self.ledger.apply(&command)[0] {
            ledger::Event::Left { agent } => self.leave(agent),
            ledger::Event::Released { task, tenure, .. } => {
                doublings = Some(self.all_failures(task).min(5) as u8);
                self.note_release(task, tenure.agent);
            }
            ledger::Event::Awarded { tenure, .. } => self.gaps.take_turn(tenure.agent),
            ledger::Event::Reannounced { round, reserve, .. }
                if round.get() >= 3 && Some(reserve) == old_reserve =>
            {
                doublings = Some(round.get() as u8 - 2);
            }
            ledger::Event::Cancelled { task, tenure: Some(_) }
                if !self.ledger.tasks[&task].terms.touches.is_empty() =>
            {
                self.interrupted.insert(task);
                self.stopping.insert(task);
            }
            _ => {}
        }
        self.begin_rounds(doublings);
        if let Command::Release { task, cause: ReleaseReason::Expired, .. } = command
            && self.ledger.open(task).is_ok()
        {
            self.move_to_front();
        }
        self.writes.push(command);
    }

    fn note_release(&mut self, task: TaskId, holder: AgentId) {
        for (_, agent) in self.releases.iter_mut().filter(|(released, _)| *released == task) {
            agent.take_if(|agent| !self.ledger.agents.contains_key(agent));
        }
        self.releases.push((task, Some(holder)));
    }

    fn begin_rounds(&mut self, backoff: Option<u8>) {
        for task in Vec::from_iter(self.ledger.in_phase(Phase::Bidding).map(|(task, _)| task)) {
            if self.rounds.iter().all(|round| round.task != task) {
                self.begin_round(task, backoff);
            }
        }
    }

    fn leave(&mut self, agent: AgentId) {
        self.silent.remove(&agent);
        self.probes.remove(&agent);
        self.recalls.forget(agent);
        self.gaps.forget(agent);
        for task in Vec::from_iter(self.rounds.iter().map(|round| round.task)) {
            if self.ledger.agents[&agent].capabilities.covers(self.ledger.tasks[&task].terms.needs) {
                self.round_mut(task).replies.remove(&agent);
                self.round_mut(task).unwilling.remove(&agent);
                self.count_down_if_unwanted(task);
            }
        }
    }
}

fn subject(command: &Command) -> Option<TaskId> {
    match *command {
        Command::Join { .. } | Command::Leave { .. } | Command::ForgetAgent { .. } => None,
        Command::Create { task, .. }
        | Command::Reannounce { task, .. }
        | Command::Award { task, .. }
        | Command::Release { task, .. }
        | Command::Accept { task, .. }
        | Command::Cancel { task }
        | Command::Forget { task }
        | Command::Detach { task }
        | Command::GiveUp { task, .. } => Some(task),
    }
}

/// Judges an event.
impl ManagerTwin {
    pub(super) fn refusal(&self, event: &Event) -> Option<Refusal> {
        match *event {
            Event::Message { from, message } => self.check_message(from, message).err(),
            Event::Input(Input::Join { node, .. }) if node == MANAGER => Some(Refusal::ManagerItself(node)),
            Event::Input(Input::Clear(_)) if matches!(self.pricing, Pricing::SecondScore(_)) => {
                Some(Refusal::Window(ClearError::Scored))
            }
            // An ended task that is still needed is forgotten later.
            Event::Input(Input::Forget(task)) if self.ledger.tasks.get(&task).is_some_and(has_ended) => None,
            Event::Input(ref input) => self.ledger.check(&requested(input)?).err().map(Refusal::Ledger),
            Event::Timer(_) => None,
        }
    }

    fn check_message(&self, from: NodeId, message: Message) -> Result<(), Refusal> {
        let agent = AgentId::from(from);
        match message {
            _ if from == MANAGER => Err(Refusal::ManagerItself(from)),
            // A late answer may still show that a silent member is alive.
            Message::Bid { task, round, .. } | Message::Refuse { task, round, .. }
                if self.expects_answer(agent, task, round) =>
            {
                Ok(())
            }
            Message::Bid { task, round, .. } | Message::Refuse { task, round, .. } => {
                self.check_answer(from, task, round)
            }
            Message::Claim { .. } | Message::Decline { .. } | Message::Report { .. }
                if !self.ledger.agents.contains_key(&agent) =>
            {
                Err(Refusal::Stranger(from))
            }
            Message::Decline { task, epoch } => {
                let tenure = Tenure { epoch, agent };
                Ok(self.ledger.check(&Command::Release { task, tenure, cause: ReleaseReason::Declined })?)
            }
            // Late claims and reports are answered, and not refused.
            Message::Claim { .. } | Message::Report { .. } => Ok(()),
            Message::Announce { .. }
            | Message::Award { .. }
            | Message::Reject { .. }
            | Message::Go { .. }
            | Message::ReportAck { .. }
            | Message::Cancel { .. }
            | Message::Floor { .. }
            | Message::Gap { .. } => Err(Refusal::Misdirected(from)),
        }
    }

    fn check_answer(&self, from: NodeId, task: TaskId, said: Round) -> Result<(), Refusal> {
        let current = self.ledger.open(task)?.round;
        if said != current {
            return Err(Refusal::Round { task, said, current });
        }
        if !self.invited(task).contains(&from.into()) {
            return Err(Refusal::NotInvited { task, agent: from });
        }
        Ok(())
    }

    /// Whether this is a claim, a report or an expiry that belongs to no current round or award.
    pub(super) fn is_stale(&self, event: &Event) -> bool {
        match *event {
            Event::Message {
                from,
                message: Message::Claim { task, epoch, .. } | Message::Report { task, epoch, .. },
            } => self.ledger.tenure(task) != Some(Tenure { epoch, agent: from.into() }),
            Event::Timer(Timer::Bids(task)) => !self.is_running(task),
            Event::Timer(Timer::Backoff(task, doublings)) => {
                !self.rounds.iter().any(|round| round.task == task && round.backoff == Some(doublings))
            }
            Event::Timer(Timer::Stopping(task)) => !self.stopping.contains(&task),
            Event::Timer(Timer::Recall(node, doublings)) => {
                self.recalls.timer(node.into()) != Some(doublings)
            }
            Event::Timer(Timer::Resend(task)) => self.ledger.tenure(task).is_none(),
            Event::Timer(lease @ Timer::Lease(task, ..)) => self.lease(task) != Some(lease),
            Event::Message { .. } | Event::Timer(Timer::Pause(_)) | Event::Input(_) => false,
        }
    }
}

fn requested(input: &Input) -> Option<Command> {
    match input.clone() {
        Input::Create { task, terms } => Some(Command::Create { task, terms }),
        Input::Cancel(task) => Some(Command::Cancel { task }),
        Input::Join { node, capabilities, capacity } => {
            Some(Command::Join { agent: node.into(), capabilities, capacity })
        }
        Input::Leave(node) => Some(Command::Leave { agent: node.into() }),
        Input::Forget(task) => Some(Command::Forget { task }),
        Input::ForgetAgent(node) => Some(Command::ForgetAgent { agent: node.into() }),
        Input::Clear(_) | Input::ForgetAll(_) => None,
    }
}

/// Questions.
impl ManagerTwin {
    /// How many awards of the task this agent has failed at, declined or let expire.
    pub(super) fn failures(&self, task: TaskId, agent: AgentId) -> usize {
        self.releases.iter().filter(|release| **release == (task, Some(agent))).count()
    }

    pub(super) fn all_failures(&self, task: TaskId) -> usize {
        self.releases.iter().filter(|(released, _)| *released == task).count()
    }

    pub(super) fn expects_answer(&self, agent: AgentId, task: TaskId, round: Round) -> bool {
        self.probes.get(&agent) == Some(&(task, round))
    }

    fn tenure(&self, task: TaskId) -> Tenure {
        self.ledger.tenure(task).expect("the task is awarded")
    }

    pub(super) fn highest_claim(&self, task: TaskId) -> Claim {
        self.claims.get(&task).copied().unwrap_or_default()
    }

    /// The lease of the task's award, if that is in force.
    pub(super) fn lease(&self, task: TaskId) -> Option<Timer> {
        Some(Timer::Lease(task, self.ledger.tenure(task)?.epoch, self.highest_claim(task)))
    }
}
