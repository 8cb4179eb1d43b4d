//! Follows the manager's steps, and compares its auctions, backoffs and log lines with what the manual promises.

use std::collections::BTreeSet;
use std::time::Duration;

use althing::clock::Timing;
use althing::contract_net::jobs::{ManagerOutput, Message, Timer};
use althing::contract_net::{self as net, Claim, Money, TaskId, manager};
use althing::observe::Step;
use althing::{Event, NodeId, NodeSet};

use super::queue::{Next, Queue};
use crate::effects::{armed, event, has_write, outputs, sent, try_step};
use crate::jobs::manager::Manager;
use crate::jobs::{Node, REPLACEMENT, TASKS};

/// A promise that depends on earlier steps.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(super) enum Promise {
    TokensGrow,
    OnlyOpenJobsRun,
    OfferedInOrder,
    LowestBidWins,
    BacksOff,
    RenewedUntilRemoved,
    ResultsAreTaken,
    AsAnnounced,
    NothingIsSilent,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Schedule {
    queue: Queue,
    /// The attempts that were announced and are still in the ledger, oldest first.
    attempts: Vec<Attempt>,
    latest: TaskId,
    /// Who has yet to answer in the auction of `latest`. It is open until this is empty.
    awaited: NodeSet,
    pub(super) broken: BTreeSet<Promise>,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) struct Attempt {
    id: TaskId,
    pub(super) task: &'static str,
    pub(super) timing: Timing,
    winner: Option<NodeId>,
}

/// A line for the manager's log.
#[derive(PartialEq, Eq)]
enum Setback<'a> {
    Unanswered(NodeId),
    Retried(&'a str, TaskId, NodeId),
    Unwanted(&'a str),
}

impl Schedule {
    pub(super) fn attempt(&self, id: TaskId) -> Option<Attempt> {
        self.attempts.iter().copied().find(|it| it.id == id)
    }

    pub(super) fn require(&mut self, promise: Promise, is_kept: bool) {
        if !is_kept {
            self.broken.insert(promise);
        }
    }

    /// What a crash has left of a step shows in the restart.
    pub(super) fn observe(&mut self, step: &Step<'_, Node>) {
        let (false, Node::Manager(before), Node::Manager(after)) = (step.crashed, step.before, step.after)
        else {
            return;
        };
        let mut log = Vec::new();
        match event(step) {
            None => self.restart(step, after),
            Some(event) => {
                self.follow_auction(event, before, after, &mut log);
                self.follow_event(event, before, after);
            }
        }
        let open: Vec<_> =
            TASKS.into_iter().chain([REPLACEMENT]).filter(|task| after.is_open(task)).collect();
        self.queue.set_open(&open);
        self.end_attempts(step, after, &mut log);
        self.begin_attempt(step, after);
        if event(step).is_none() || has_write(step.performed) {
            self.try_renewals(after);
        }
        let logged = outputs(step.performed).filter_map(|output| match output.as_manager()? {
            ManagerOutput::Unanswered(node) => Some(Setback::Unanswered(*node)),
            ManagerOutput::Retried { key, attempt, contractor, .. } => {
                Some(Setback::Retried(key, *attempt, *contractor))
            }
            ManagerOutput::Unwanted(key) => Some(Setback::Unwanted(key)),
            _ => None,
        });
        self.require(Promise::NothingIsSilent, logged.eq(log.into_iter().filter(|_| after.logs)));
    }

    /// A restart forgets passes and backoffs, and keeps the order of submission.
    fn restart(&mut self, step: &Step<'_, Node>, after: &Manager) {
        self.queue = Queue::default();
        self.awaited = NodeSet::EMPTY;
        // If the crash came while an award ended, its job may or may not back off.
        let backs_off = backoffs(step).next().is_some();
        self.attempts.retain(|it| backs_off || after.ledger().task(it.id).is_some());
    }

    /// An auction ends with its last answer, its timer or the removal of its job. The lowest bid wins then, and not before.
    fn follow_auction(
        &mut self,
        event: &Event<Node>,
        before: &Manager,
        after: &Manager,
        log: &mut Vec<Setback<'_>>,
    ) {
        let Some(Attempt { id, task, .. }) = self.attempt(self.latest).filter(|_| !self.awaited.is_empty())
        else {
            return;
        };
        let earlier = before.inner.manager().auction(id).into_iter().flat_map(manager::Auction::bids);
        let mut bids: Vec<(Money, NodeId)> = earlier.map(|(node, bid)| (bid.cost, node)).collect();
        match *event {
            Event::Message { from, message: Message::Net(answer) }
                if answer.task() == id && self.awaited.contains(from) =>
            {
                self.awaited = self.awaited.without(from);
                match answer {
                    net::Message::Bid { bid, .. } => bids.push((bid.cost, from)),
                    net::Message::Refuse { busy: false, .. } => self.queue.pass(task, from),
                    _ => {}
                }
            }
            // It has restarted with another capacity, and so has forgotten the announcement.
            Event::Message { from, message: Message::Hello(capacity) }
                if before.ledger().agent(from.into()).is_some_and(|it| it.capacity != capacity) =>
            {
                self.awaited = self.awaited.without(from);
            }
            Event::Timer(Node::Manager(Timer::Manager(manager::Timer::Bids(due), _))) if due == id => {
                for node in std::mem::take(&mut self.awaited) {
                    self.queue.pass(task, node);
                    log.push(Setback::Unanswered(node));
                }
            }
            _ if !after.has_task(task) => {
                self.awaited = NodeSet::EMPTY;
                bids.clear();
            }
            _ => {}
        }
        // A bidder can have lost its room by restarting with a smaller capacity.
        bids.retain(|(_, node)| before.ledger().agent((*node).into()).is_some_and(|it| it.has_room()));
        let lowest = bids.iter().map(|(cost, _)| *cost).min().filter(|_| self.awaited.is_empty());
        let is_right = match (lowest, after.holder(id)) {
            (Some(lowest), Some(winner)) => bids.contains(&(lowest, winner)),
            (lowest, winner) => lowest.is_none() && winner.is_none(),
        };
        let has_ended = after.inner.manager().auction(id).is_none();
        self.require(Promise::LowestBidWins, is_right && has_ended == self.awaited.is_empty());
    }

    fn follow_event(&mut self, event: &Event<Node>, before: &Manager, after: &Manager) {
        match *event {
            Event::Timer(Node::Manager(Timer::Reoffer(..))) => self.queue.expire_passes(),
            Event::Timer(Node::Manager(timer)) => self.queue.wake(|it| it == timer),
            Event::Message { from, message: Message::Hello(_) }
                if before.ledger().agent(from.into()).is_none() =>
            {
                self.queue.wake(|_| true);
            }
            Event::Message { from, message: Message::Result(report, _) }
                if before.holder(report.task()) == Some(from) =>
            {
                let is_taken = self.attempt(report.task()).is_some_and(|it| !after.is_open(it.task));
                self.require(Promise::ResultsAreTaken, is_taken);
            }
            _ => {}
        }
    }

    /// A job backs off if its award has brought no result, or if all members have passed on it.
    fn end_attempts(&mut self, step: &Step<'_, Node>, after: &Manager, log: &mut Vec<Setback<'_>>) {
        let mut tired = Vec::new();
        for attempt @ Attempt { id, task, winner, .. } in std::mem::take(&mut self.attempts) {
            if after.ledger().task(id).is_some() {
                self.attempts.push(Attempt { winner: winner.or(after.holder(id)), ..attempt });
            } else if !after.has_task(task) {
                // A new job has waited for the key, and joins the queue now.
                self.queue.requeue(&task[..1]);
            } else if let Some(winner) = winner.filter(|_| after.is_open(task)) {
                log.push(Setback::Retried(&task[..1], id, winner));
                self.queue.requeue(task);
                tired.push(task);
            }
        }
        for task in self.queue.unwanted(members(after, |_| true), &self.busy_keys()) {
            log.push(Setback::Unwanted(&task[..1]));
            tired.push(task);
        }
        let mut timers = backoffs(step);
        for task in tired {
            let timer = timers.next();
            let expected = backoff(after.timing, self.queue.back_off(task, timer));
            self.require(Promise::BacksOff, timer.map(Timer::duration) == Some(expected));
        }
        self.require(Promise::BacksOff, timers.next().is_none());
    }

    fn begin_attempt(&mut self, step: &Step<'_, Node>, after: &Manager) {
        let idle = members(after, net::ledger::Agent::has_room);
        let next =
            if self.awaited.is_empty() { self.queue.next(idle, &self.busy_keys()) } else { Next::Wait };
        let mut announced = None;
        let mut asked = NodeSet::EMPTY;
        for (to, message) in sent(step.performed) {
            let Message::Announce(call, timing, text) = message else { continue };
            let task =
                TASKS.into_iter().chain([REPLACEMENT]).find(|task| **task == **text && after.is_open(task));
            self.require(Promise::OnlyOpenJobsRun, task.is_some());
            self.require(Promise::TokensGrow, call.task() > self.latest);
            self.require(Promise::AsAnnounced, *timing == after.timing);
            announced = task.map(|task| Attempt { id: call.task(), task, timing: *timing, winner: None });
            asked = asked.with(to);
        }
        let (announcement, reoffer) = match next {
            Next::Announce(task, contractors) => (Some((task, contractors)), None),
            Next::Reoffer(doublings) => (None, Some(backoff(after.timing, doublings))),
            Next::Wait => (None, None),
        };
        self.require(Promise::OfferedInOrder, announced.map(|it| (it.task, asked)) == announcement);
        let reoffers = timers(step).filter(|it| matches!(it, Timer::Reoffer(..)));
        self.require(Promise::BacksOff, reoffers.map(Timer::duration).eq(reoffer));
        if let Some(attempt) = announced {
            self.latest = attempt.id;
            self.awaited = asked;
            self.attempts.push(attempt);
        }
    }

    /// A history never sees a claim that the manager ignores, so this tries one for each award.
    fn try_renewals(&mut self, manager: &Manager) {
        let are_right = self.attempts.iter().all(|&Attempt { id, task, .. }| {
            let Some((from, known)) = manager.holder(id).zip(manager.ledger().task(id)) else { return true };
            let message =
                Message::Net(net::Message::Claim { task: id, epoch: known.epoch, claim: Claim::default() });
            let (_, ops) = try_step(manager, Event::Message { from, message });
            sent(&ops).any(|(_, it)| matches!(it, Message::Net(net::Message::Go { .. })))
                == manager.has_task(task)
        });
        self.require(Promise::RenewedUntilRemoved, are_right);
    }

    fn busy_keys(&self) -> Vec<&'static str> {
        self.attempts.iter().map(|it| &it.task[..1]).collect()
    }
}

/// `MembersAreCurrent` checks that the ledger has the right ones.
fn members(manager: &Manager, is_chosen: fn(&net::ledger::Agent) -> bool) -> NodeSet {
    let chosen = manager.ledger().agents().filter(|(_, agent)| agent.is_member && is_chosen(agent));
    chosen.map(|(id, _)| id.node()).collect()
}

pub(super) fn timers<'a>(step: &Step<'a, Node>) -> impl Iterator<Item = Timer> + use<'a> {
    armed(step.performed).map(|(Node::Manager(timer) | Node::Contractor(timer))| timer)
}

fn backoffs<'a>(step: &Step<'a, Node>) -> impl Iterator<Item = Timer> + use<'a> {
    timers(step).filter(|timer| matches!(timer, Timer::Backoff(..)))
}

fn backoff(timing: Timing, doublings: u8) -> Duration {
    timing.lease() * 2_u32.pow(doublings.into()) / 4
}
