//! The twin's rounds: who may be asked, what they have answered, and how the bidding ends.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use althing::Op;
use althing::contract_net::award::{Pricing, digest};
use althing::contract_net::ledger::{Command, NoAward, Task};
use althing::contract_net::manager::Timer;
use althing::contract_net::{AgentId, Bid, BidId, Epoch, Manager, Money, TaskId};

use super::twin::ManagerTwin;
use crate::laws::ledger::twin::is_in_last_round;

/// What the real manager has done in this step. The twin looks only where the queue's order leaves it a choice.
pub(super) type Performed<'a> = &'a [Op<Manager<Pricing>>];

/// The current round of a task that is open for bids.
#[derive(Clone, Default)]
pub(super) struct OpenRound {
    pub(super) task: TaskId,
    /// The contractors that were asked.
    pub(super) replies: BTreeMap<AgentId, Reply>,
    /// The contractors that have passed or bid above the reserve.
    pub(super) unwilling: BTreeSet<AgentId>,
    has_lacked_room: bool,
    pub(super) is_running: bool,
    pub(super) backoff: Option<u8>,
    /// Whether the task has overtaken others, because its worker's lease has expired.
    is_in_front: bool,
}

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Reply {
    Awaited,
    Refused,
    Bid(Bid),
    Lapsed(BidId),
}

/// Follows a round.
impl ManagerTwin {
    pub(super) fn begin_round(&mut self, task: TaskId, backoff: Option<u8>) {
        self.rounds.push(OpenRound { task, backoff, ..OpenRound::default() });
        self.count_down_if_unwanted(task);
    }

    /// Moves the newest round ahead of the others. The rounds in front are in the order of their tasks' numbers.
    pub(super) fn move_to_front(&mut self) {
        let mut round = self.rounds.pop().expect("a round has just begun");
        round.is_in_front = !self.rounds.is_empty();

        let place = self.rounds.partition_point(|other| other.is_in_front && other.task < round.task);
        self.rounds.insert(place, round);
    }

    /// Notes that the task is announced now, and returns the contractors that must hear of it.
    pub(super) fn announce(&mut self, task: TaskId) -> Vec<AgentId> {
        let mut asked = self.audience(task);
        let round = self.round_mut(task);
        asked.retain(|agent| match round.replies.get(agent) {
            Some(Reply::Bid(_)) => false,
            Some(Reply::Awaited) => !round.is_running,
            Some(Reply::Refused | Reply::Lapsed(_)) | None => true,
        });

        round.replies.extend(asked.iter().map(|agent| (*agent, Reply::Awaited)));
        round.is_running = true;
        asked
    }

    /// Returns whether the bid is new.
    pub(super) fn hear_bid(&mut self, task: TaskId, agent: AgentId, bid: Bid) -> bool {
        let reserve = self.ledger.tasks[&task].reserve;
        let round = self.round_mut(task);
        if matches!(round.replies[&agent], Reply::Bid(Bid { id, .. }) | Reply::Lapsed(id) if id >= bid.id) {
            return false;
        }

        round.replies.insert(agent, Reply::Bid(bid));
        if bid.cost > reserve {
            round.unwilling.insert(agent);
            self.recalls.hear_pass(agent);
        } else {
            self.recalls.hear_bid(agent);
        }
        self.silent.remove(&agent);
        true
    }

    /// Returns whether the refusal is the contractor's first answer since it was asked.
    pub(super) fn hear_refusal(&mut self, task: TaskId, agent: AgentId, is_busy: bool) -> bool {
        let round = self.round_mut(task);
        round.has_lacked_room |= is_busy;
        if round.replies[&agent] != Reply::Awaited {
            return false;
        }

        round.replies.insert(agent, Reply::Refused);
        if !is_busy {
            round.unwilling.insert(agent);
            self.recalls.hear_pass(agent);
        }
        self.silent.remove(&agent);
        true
    }

    /// The last answer ends the bidding, except in a window. Silent contractors are not waited for, and neither is anybody after
    /// the time for bids.
    pub(super) fn weigh_answers(&mut self, task: TaskId, performed: Performed<'_>) {
        let is_complete = self.unanswered(task).iter().all(|agent| self.silent.contains(agent));
        if self.is_running(task) && (self.has_windows || !is_complete) {
            return;
        }
        if let Some(award) = self.best_award(task, performed) {
            return self.write(award);
        }

        self.let_bids_lapse(task);
        if self.is_awaited(task) {
            self.round_mut(task).is_running = false;
        }
        self.count_down_if_unwanted(task);
    }

    /// The time for bids is over.
    pub(super) fn close(&mut self, task: TaskId, performed: Performed<'_>) {
        self.silent.extend(self.unanswered(task));
        if let Some(award) = self.best_award(task, performed) {
            return self.write(award);
        }

        self.let_bids_lapse(task);
        if self.is_awaited(task) || self.round(task).backoff.is_some() {
            self.round_mut(task).is_running = false;
            return;
        }

        let record @ &Task { round, .. } = &self.ledger.tasks[&task];
        let (why, lowest) = if self.round(task).has_lacked_room {
            (NoAward::NoRoom, None)
        } else {
            (NoAward::NoBid, self.bids(task).iter().map(|(_, bid)| bid.cost).min())
        };
        if is_in_last_round(record) {
            self.write(Command::GiveUp { task, round, why, lowest });
        } else {
            self.write(Command::Reannounce { task, round, why });
        }
    }

    pub(super) fn count_down_if_unwanted(&mut self, task: TaskId) {
        if !self.is_awaited(task) && self.round(task).backoff.is_none() {
            self.round_mut(task).is_running = true;
        }
    }

    /// The bids within the reserve have not won, so their bidders have lacked room, and will be asked again.
    fn let_bids_lapse(&mut self, task: TaskId) {
        for (agent, bid) in self.affordable_bids(task) {
            let round = self.round_mut(task);
            round.replies.insert(agent, Reply::Lapsed(bid.id));
            round.unwilling.remove(&agent);
            round.has_lacked_room = true;
        }
    }

    pub(super) fn round_mut(&mut self, task: TaskId) -> &mut OpenRound {
        self.rounds.iter_mut().find(|round| round.task == task).expect("the task is open")
    }
}

/// Chooses the winner.
impl ManagerTwin {
    /// An older task may have a claim on this one's things, or on a bidder's room. Then the twin accepts either outcome.
    fn best_award(&self, task: TaskId, performed: Performed<'_>) -> Option<Command> {
        let actual = awards(performed).find(|(awarded, ..)| *awarded == task);
        if self.is_disturbed(task) || actual.is_none() && self.has_older_rival(task) {
            return None;
        }

        let mut bids = self.eligible_bids(task);
        bids.retain(|(bidder, _)| {
            !self.is_needed(task, *bidder, |older| self.waits_for(older.task, *bidder))
        });

        let mut choices = vec![bids.clone()];
        for (bidder, _) in bids.iter().filter(|(bidder, _)| self.may_be_needed(task, *bidder)) {
            for mut choice in choices.clone() {
                choice.retain(|(agent, _)| agent != bidder);
                choices.push(choice);
            }
        }

        let actual = actual.map(|(_, agent, price)| (agent, price));
        let matching = choices.into_iter().find(|choice| self.winner(task, choice.clone()) == actual);
        let (agent, price) = self.winner(task, matching.unwrap_or(bids))?;
        Some(self.award(task, agent, price))
    }

    fn winner(&self, task: TaskId, mut bids: Vec<(AgentId, Bid)>) -> Option<(AgentId, Money)> {
        if self.pricing == Pricing::AsBid {
            bids.sort_by_key(|(agent, bid)| {
                (bid.cost, Reverse(bid.capability_match), bid.time_estimate, *agent)
            });
            bids.first().map(|(agent, bid)| (*agent, bid.cost))
        } else {
            bids.sort_by_key(|(agent, bid)| (bid.cost, *agent));
            let price = bids.get(1).map_or(self.ledger.tasks[&task].reserve, |(_, second)| second.cost);
            bids.first().map(|(agent, _)| (*agent, price))
        }
    }

    /// The command that awards the task to this agent. The twin checks which bids enter the digest, but not the hash function.
    pub(super) fn award(&self, task: TaskId, agent: AgentId, price: Money) -> Command {
        let Task { round, epoch, .. } = self.ledger.tasks[&task];
        let bid = self.bid(task, agent).id;
        let bids = digest(self.bids(task).iter().map(|(agent, bid)| (*agent, bid)));
        Command::Award {
            task,
            round,
            epoch: Epoch::new(epoch.get() + 1).max(self.first_epoch),
            agent,
            bid,
            price,
            bids,
        }
    }

    /// Whether the older tasks that the agent could take would fill its room. The queue may hold other slots for some of them.
    fn may_be_needed(&self, task: TaskId, agent: AgentId) -> bool {
        self.is_needed(task, agent, |older| {
            older.is_offered_to(agent) || self.audience(older.task).contains(&agent)
        })
    }

    /// Whether the older tasks that count would fill the agent's room. A window ignores their age.
    fn is_needed(&self, task: TaskId, agent: AgentId, counts: impl Fn(&OpenRound) -> bool) -> bool {
        let older = self.older_rounds(task).filter(|older| counts(older));
        !self.has_windows && older.count() >= self.ledger.room(agent) as usize
    }
}

/// The task, winner and price of each award in a step.
pub(super) fn awards(performed: Performed<'_>) -> impl Iterator<Item = (TaskId, AgentId, Money)> {
    performed.iter().filter_map(|op| match *op {
        Op::Write(Command::Award { task, agent, price, .. }) => Some((task, agent, price)),
        _ => None,
    })
}

/// Questions.
impl ManagerTwin {
    pub(super) fn round(&self, task: TaskId) -> &OpenRound {
        self.rounds.iter().find(|round| round.task == task).expect("the task is open")
    }

    pub(super) fn older_rounds(&self, task: TaskId) -> impl Iterator<Item = &OpenRound> {
        self.rounds.iter().take_while(move |round| round.task != task)
    }

    pub(super) fn is_running(&self, task: TaskId) -> bool {
        self.rounds.iter().any(|round| round.task == task && round.is_running)
    }

    /// The contractors that an announcement would go to.
    pub(super) fn audience(&self, task: TaskId) -> Vec<AgentId> {
        self.candidates(task).into_iter().filter(|agent| self.may_be_asked(task, *agent)).collect()
    }

    /// Whether the agent may win, and need not wait for the task's backoff.
    pub(super) fn may_be_asked(&self, task: TaskId, agent: AgentId) -> bool {
        let shares_backoff = self.failures(task, agent) > 0 || self.all_failures(task) > 1;
        self.may_win(task, agent) && !(self.round(task).backoff.is_some() && shares_backoff)
    }

    /// Whether the task is not announced, although this agent could take it, and no other task can have a claim on its things.
    pub(super) fn waits_for(&self, task: TaskId, agent: AgentId) -> bool {
        self.is_queued(task) && self.audience(task).contains(&agent)
    }

    /// Whether the task is not announced, and no other task can have a claim on its things.
    pub(super) fn is_queued(&self, task: TaskId) -> bool {
        !self.is_running(task) && !self.is_disturbed(task) && !self.has_older_rival(task)
    }

    /// The members that can do the task, and have not passed.
    fn candidates(&self, task: TaskId) -> Vec<AgentId> {
        let able = self.ledger.able(self.ledger.tasks[&task].terms.needs);
        able.into_iter().filter(|agent| !self.round(task).unwilling.contains(agent)).collect()
    }

    /// Whether the agent has room, and no candidate that answers has failed less often.
    pub(super) fn may_win(&self, task: TaskId, agent: AgentId) -> bool {
        let is_preferred = |rival: &AgentId| {
            !self.silent.contains(rival) && self.failures(task, *rival) < self.failures(task, agent)
        };
        self.ledger.room(agent) > 0 && !self.candidates(task).iter().any(is_preferred)
    }

    /// Whether the round goes on: until all who can do the task have passed, and at least one has. If the reserve can rise after a
    /// pass, the candidates that were asked in vain don't count.
    pub(super) fn is_awaited(&self, task: TaskId) -> bool {
        let is_gone = |agent: &AgentId| {
            self.silent.contains(agent) && self.round(task).replies.get(agent) == Some(&Reply::Awaited)
        };

        self.round(task).unwilling.is_empty()
            || self.candidates(task).iter().any(|agent| !(self.is_raise_due(task) && is_gone(agent)))
    }

    pub(super) fn is_raise_due(&self, task: TaskId) -> bool {
        let record = &self.ledger.tasks[&task];
        let can_rise =
            !is_in_last_round(record) && record.terms.escalation.raise(record.reserve) > record.reserve;
        can_rise && !self.round(task).unwilling.is_empty()
    }

    /// Whether an awarded task, or a cancelled one whose worker may still run, touches one of this task's things.
    pub(super) fn is_disturbed(&self, task: TaskId) -> bool {
        self.ledger.blocker(task).is_some() || self.stopping.iter().any(|other| self.are_rivals(task, *other))
    }

    fn has_older_rival(&self, task: TaskId) -> bool {
        self.older_rounds(task).any(|older| self.are_rivals(task, older.task))
    }

    /// Whether another open task touches one of this task's things.
    pub(super) fn has_rival(&self, task: TaskId) -> bool {
        self.rounds.iter().any(|other| other.task != task && self.are_rivals(task, other.task))
    }

    fn are_rivals(&self, task: TaskId, other: TaskId) -> bool {
        !self.ledger.tasks[&task].terms.touches.is_disjoint(&self.ledger.tasks[&other].terms.touches)
    }

    pub(super) fn invited(&self, task: TaskId) -> Vec<AgentId> {
        self.round(task).replies.keys().copied().collect()
    }

    pub(super) fn answered(&self, task: TaskId) -> Vec<AgentId> {
        let replies = self.round(task).replies.iter();
        replies.filter(|(_, reply)| **reply != Reply::Awaited).map(|(agent, _)| *agent).collect()
    }

    pub(super) fn unanswered(&self, task: TaskId) -> Vec<AgentId> {
        self.invited(task).into_iter().filter(|agent| !self.answered(task).contains(agent)).collect()
    }

    pub(super) fn bids(&self, task: TaskId) -> Vec<(AgentId, Bid)> {
        let bid = |(agent, reply): (&AgentId, &Reply)| match *reply {
            Reply::Bid(bid) => Some((*agent, bid)),
            Reply::Awaited | Reply::Refused | Reply::Lapsed(_) => None,
        };
        self.round(task).replies.iter().filter_map(bid).collect()
    }

    fn affordable_bids(&self, task: TaskId) -> Vec<(AgentId, Bid)> {
        self.bids(task).into_iter().filter(|(_, bid)| bid.cost <= self.ledger.tasks[&task].reserve).collect()
    }

    pub(super) fn eligible_bids(&self, task: TaskId) -> Vec<(AgentId, Bid)> {
        self.affordable_bids(task).into_iter().filter(|(agent, _)| self.may_win(task, *agent)).collect()
    }

    pub(super) fn bid(&self, task: TaskId, agent: AgentId) -> Bid {
        self.bids(task).into_iter().find(|(bidder, _)| *bidder == agent).expect("the agent has bid").1
    }
}

impl OpenRound {
    /// Whether the task is announced to this agent, which has not passed.
    pub(super) fn is_offered_to(&self, agent: AgentId) -> bool {
        self.is_running && self.replies.contains_key(&agent) && !self.unwilling.contains(&agent)
    }

    /// The contractors that have bid since they were last asked, even if their bids have lapsed.
    pub(super) fn bidders(&self) -> impl Iterator<Item = AgentId> {
        let replies = self.replies.iter();
        replies
            .filter(|(_, reply)| matches!(reply, Reply::Bid(_) | Reply::Lapsed(_)))
            .map(|(agent, _)| *agent)
    }

    pub(super) fn timers(&self) -> impl Iterator<Item = Timer> {
        let bids = self.is_running.then_some(Timer::Bids(self.task));
        bids.into_iter().chain(self.backoff.map(|doublings| Timer::Backoff(self.task, doublings)))
    }
}
