//! What a manager must do, according to the state table and the docs of `Refusal`.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use althing::NodeId;
use althing::contract_net::award::{Pricing, digest};
use althing::contract_net::ledger::{self, Command, NoAward, ReleaseReason, Task};
use althing::contract_net::manager::{Input, Timer};
use althing::contract_net::window::ClearError;
use althing::contract_net::{
    AgentId, Bid, Claim, Epoch, Manager, Message, Money, Outcome, Phase, Refusal, Round, TaskId, Tenure,
};

use crate::laws::MANAGER;
use crate::laws::ledger::twin::{LedgerTwin, is_in_last_round};

pub(super) type Event = althing::Event<Manager<Pricing>>;

#[derive(Clone)]
pub(super) struct ManagerTwin {
    pub(super) pricing: Pricing,
    pub(super) has_windows: bool,
    pub(super) ledger: LedgerTwin,
    /// The answers in the current round of each open task. A refusal is `None`.
    answers: BTreeMap<(TaskId, AgentId), Option<Bid>>,
    /// The open tasks that an agent has refused in this round for lack of room.
    found_busy: BTreeSet<TaskId>,
    /// The highest claim of each award in force.
    claims: BTreeMap<TaskId, Claim>,
    /// The awards that were claimed since the manager last sent them.
    pub(super) claimed: BTreeSet<TaskId>,
}

/// Follows a run.
impl ManagerTwin {
    pub(super) fn new(pricing: Pricing, has_windows: bool, ledger: LedgerTwin) -> Self {
        Self {
            pricing,
            has_windows,
            ledger,
            answers: BTreeMap::new(),
            found_busy: BTreeSet::new(),
            claims: BTreeMap::new(),
            claimed: BTreeSet::new(),
        }
    }

    /// Notes what the manager keeps only in memory.
    pub(super) fn hear(&mut self, event: &Event) {
        if self.refusal(event).is_some() || self.is_stale(event) {
            return;
        }

        match *event {
            Event::Message { from, message: Message::Bid { task, bid, .. } } => {
                let answer = self.answers.entry((task, from.into())).or_default();
                if answer.is_none_or(|earlier| earlier.id < bid.id) {
                    *answer = Some(bid);
                }
            }
            Event::Message { from, message: Message::Refuse { task, busy, .. } } => {
                self.answers.entry((task, from.into())).or_default();
                if busy {
                    self.found_busy.insert(task);
                }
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
    }

    /// Applies a write, and returns the changes of the ledger.
    pub(super) fn write(&mut self, command: &Command) -> Vec<ledger::Event> {
        assert_eq!(self.ledger.check(command), Ok(()), "the manager has written {command:?}");

        if let Command::Leave { agent } = *command {
            self.answers.retain(|(_, bidder), _| *bidder != agent);
        }
        // Each command about a task ends its round or its award.
        if let Some(task) = subject(command) {
            self.answers.retain(|(other, _), _| *other != task);
            self.found_busy.remove(&task);
            self.claims.remove(&task);
            self.claimed.remove(&task);
        }
        self.ledger.apply(command)
    }
}

pub(super) fn subject(command: &Command) -> Option<TaskId> {
    match *command {
        Command::Join { .. } | Command::Leave { .. } => None,
        Command::Create { task, .. }
        | Command::Reannounce { task, .. }
        | Command::Award { task, .. }
        | Command::Release { task, .. }
        | Command::Accept { task, .. }
        | Command::Cancel { task }
        | Command::Forget { task }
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
            Event::Input(ref input) => self.ledger.check(&requested(input)?).err().map(Refusal::Ledger),
            Event::Timer(_) => None,
        }
    }

    fn check_message(&self, from: NodeId, message: Message) -> Result<(), Refusal> {
        let agent = AgentId::from(from);
        match message {
            _ if from == MANAGER => Err(Refusal::ManagerItself(from)),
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
            | Message::Floor { .. } => Err(Refusal::Misdirected(from)),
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
            Event::Timer(Timer::Bids(task)) => self.ledger.open(task).is_err(),
            Event::Timer(Timer::Resend(task)) => self.ledger.tenure(task).is_none(),
            Event::Timer(lease @ Timer::Lease(task, ..)) => self.lease(task) != Some(lease),
            Event::Message { .. } | Event::Timer(_) | Event::Input(_) => false,
        }
    }

    /// The state table's write for an event that is neither refused nor stale, nor the end of a window.
    pub(super) fn decision(&self, event: &Event) -> Option<Command> {
        let release = |task, cause| Some(Command::Release { task, tenure: self.ledger.tenure(task)?, cause });
        match *event {
            Event::Input(ref input) => requested(input),
            Event::Timer(Timer::Bids(task)) => self.close(task),
            Event::Timer(Timer::Lease(task, ..)) => release(task, ReleaseReason::Expired),
            Event::Message { message: Message::Bid { task, .. } | Message::Refuse { task, .. }, .. } => {
                let is_complete = self.answered(task) == self.invited(task);
                if is_complete && !self.has_windows { self.best_award(task) } else { None }
            }
            Event::Message { message: Message::Decline { task, .. }, .. } => {
                release(task, ReleaseReason::Declined)
            }
            Event::Message { message: Message::Report { task, outcome, .. }, .. } => match outcome {
                Outcome::Done(result) => {
                    Some(Command::Accept { task, tenure: self.ledger.tenure(task)?, result })
                }
                Outcome::Failed => release(task, ReleaseReason::Failed),
            },
            Event::Message { .. } | Event::Timer(_) => None,
        }
    }

    /// A restart begins the next round of each open task that has one left.
    pub(super) fn decisions_at_restart(&self) -> Vec<Command> {
        let open = self.ledger.in_phase(Phase::Bidding).filter(|(_, record)| !is_in_last_round(record));
        open.map(|(task, record)| Command::Reannounce { task, round: record.round, why: NoAward::Restart })
            .collect()
    }

    /// The write when the time for bids is over. A blocked task stays in its round.
    pub(super) fn close(&self, task: TaskId) -> Option<Command> {
        if self.ledger.blocker(task).is_some() {
            return None;
        }
        if let Some(award) = self.best_award(task) {
            return Some(award);
        }

        let record @ &Task { round, reserve, .. } = &self.ledger.tasks[&task];
        let lowest = self.bids(task).iter().map(|(_, bid)| bid.cost).min();
        let lacked_room = self.found_busy.contains(&task) || lowest.is_some_and(|cost| cost <= reserve);
        let (why, lowest) = if lacked_room { (NoAward::NoRoom, None) } else { (NoAward::NoBid, lowest) };

        if is_in_last_round(record) {
            Some(Command::GiveUp { task, round, why, lowest })
        } else {
            Some(Command::Reannounce { task, round, why })
        }
    }

    fn best_award(&self, task: TaskId) -> Option<Command> {
        let reserve = self.ledger.tasks[&task].reserve;
        let mut bids = self.bids(task);
        bids.retain(|(agent, bid)| self.ledger.room(*agent) > 0 && bid.cost <= reserve);
        if bids.is_empty() || self.ledger.blocker(task).is_some() {
            return None;
        }

        let price = if self.pricing == Pricing::AsBid {
            bids.sort_by_key(|(agent, bid)| {
                (bid.cost, Reverse(bid.capability_match), bid.time_estimate, *agent)
            });
            bids[0].1.cost
        } else {
            bids.sort_by_key(|(agent, bid)| (bid.cost, *agent));
            bids.get(1).map_or(reserve, |(_, second)| second.cost)
        };
        Some(self.award(task, bids[0].0, price))
    }

    /// The command that awards the task to this agent. The twin checks which bids enter the digest, but not the hash function.
    pub(super) fn award(&self, task: TaskId, agent: AgentId, price: Money) -> Command {
        let Task { round, epoch, .. } = self.ledger.tasks[&task];
        let bid = self.bid(task, agent).id;
        let bids = digest(self.bids(task).iter().map(|(agent, bid)| (*agent, bid)));
        Command::Award { task, round, epoch: Epoch::new(epoch.get() + 1), agent, bid, price, bids }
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
        Input::Clear(_) => None,
    }
}

/// Questions.
impl ManagerTwin {
    pub(super) fn invited(&self, task: TaskId) -> Vec<AgentId> {
        self.ledger.able(self.ledger.tasks[&task].terms.needs)
    }

    pub(super) fn answered(&self, task: TaskId) -> Vec<AgentId> {
        self.answers.keys().filter(|(other, _)| *other == task).map(|(_, agent)| *agent).collect()
    }

    pub(super) fn bids(&self, task: TaskId) -> Vec<(AgentId, Bid)> {
        let answers = self.answers.iter().filter(|((other, _), _)| *other == task);
        answers.filter_map(|((_, agent), bid)| Some((*agent, (*bid)?))).collect()
    }

    pub(super) fn bid(&self, task: TaskId, agent: AgentId) -> Bid {
        self.answers[&(task, agent)].expect("the agent has bid")
    }

    pub(super) fn highest_claim(&self, task: TaskId) -> Claim {
        self.claims.get(&task).copied().unwrap_or_default()
    }

    /// The lease of the task's award, if that is in force.
    pub(super) fn lease(&self, task: TaskId) -> Option<Timer> {
        Some(Timer::Lease(task, self.ledger.tenure(task)?.epoch, self.highest_claim(task)))
    }
}
