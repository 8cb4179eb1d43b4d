//! Follows a manager from outside. It reads events, operations and the disk, and never asks the manager what it believes.

use std::collections::{BTreeMap, BTreeSet};
use std::mem;

use althing::contract_net::ledger::{CommandError, Event as Change, ReleaseReason};
use althing::contract_net::manager::{self, Timer};
use althing::contract_net::participant::{self, Input, Output, Participant};
use althing::contract_net::{Ledger, LowestCost, Message, Phase, Refusal, Round, Rules, TaskId};
use althing::{Event, NodeId, Op};

use crate::contract_net::MANAGER;

/// A backoff, or the wait before a recall, doubles at most this often.
const MAX_DOUBLINGS: usize = 5;
/// The place of a task whose worker's lease has expired. All other places are higher.
pub(super) const FRONT: u64 = 0;

/// What the manager's host has seen since the manager's latest start.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Observer {
    /// A copy of the manager's disk.
    pub(super) ledger: Ledger,
    /// One for each task in `ledger` that is open for bids.
    pub(super) auctions: BTreeMap<TaskId, Auction>,
    /// For each task, the holders of the awards that have ended without a result. `MANAGER` stands in for forgotten ones.
    pub(super) failures: BTreeMap<TaskId, Vec<NodeId>>,
    /// The members that have missed a bid deadline.
    pub(super) silences: BTreeMap<NodeId, Silence>,
    /// The armed timers, without the recall timers whose wait has ended early.
    pub(super) timers: BTreeSet<Timer>,
    /// The ended tasks that the host has asked to forget.
    pub(super) to_forget: BTreeSet<TaskId>,
    /// The number above the highest forgotten task, or 0.
    pub(super) first_new_task: TaskId,
    /// The lowest task that could still be awarded when the manager last forgot one, or started.
    pub(super) floor: TaskId,
    /// The start of the latest gap that each member was told of.
    last_gaps: BTreeMap<NodeId, TaskId>,
    pub(super) step: Step,
    /// Whether the latest step was the manager's. Otherwise there is nothing new to judge.
    pub(super) has_news: bool,
    /// Until a restarted manager's first operation, `ledger` may lack the last writes before the crash.
    pub(super) has_read_disk: bool,
    last_place: u64,
}

/// One round of a task.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Auction {
    pub(super) task: TaskId,
    pub(super) round: Round,
    /// Older tasks have lower places.
    pub(super) place: u64,
    /// The contractors that were asked in this round.
    pub(super) answers: BTreeMap<NodeId, Answer>,
    /// The doublings of the backoff that must be running.
    pub(super) backoff: Option<u8>,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Answer {
    Pending,
    Busy,
    /// The contractor has passed, or bid above the reserve.
    Passed,
    Bid,
    /// The contractor has bid, but the task has gone back to the queue.
    Lapsed,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Silence {
    Certain,
    /// Only late answers have arrived since the deadline. The manager may count them as a sign of life, but need not.
    Possible,
}

/// What has happened in the manager's latest step.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Step {
    /// The auction that has got an answer or reached its deadline, as it was before the manager acted.
    pub(super) auction: Option<Auction>,
    /// Whether that auction had nothing left to wait for.
    pub(super) is_closing: bool,
    pub(super) expired: Option<Timer>,
    /// The timers that have run throughout the step.
    pub(super) uninterrupted: BTreeSet<Timer>,
    /// The contractor whose account the host has asked to forget.
    pub(super) agent_to_forget: Option<NodeId>,
    /// If a contractor was told of a gap, the start of the one that it was told of before.
    pub(super) previous_gap: Option<TaskId>,
    pub(super) syncs: usize,
    pub(super) changes: Vec<Change>,
    pub(super) sent: Vec<(NodeId, Message)>,
}

/// Events and crashes.
impl Observer {
    pub(super) fn observe_event<R: Rules>(&mut self, id: NodeId, event: &Event<Participant<LowestCost, R>>) {
        self.has_news = id == MANAGER;
        if !self.has_news {
            return;
        }

        self.step = Step { uninterrupted: self.timers.clone(), ..Step::default() };
        match *event {
            Event::Message {
                from,
                message: message @ (Message::Bid { task, round, .. } | Message::Refuse { task, round, .. }),
            } => {
                self.hear(from, task, round, message);
            }
            Event::Timer(participant::Timer::Manager(timer)) => self.expire(timer),
            Event::Input(Input::Manager(manager::Input::Forget(task))) => {
                self.to_forget.insert(task);
            }
            Event::Input(Input::Manager(manager::Input::ForgetAll(ref tasks))) => {
                self.to_forget.extend(tasks)
            }
            Event::Input(Input::Manager(manager::Input::ForgetAgent(node))) => {
                self.step.agent_to_forget = Some(node);
            }
            _ => {}
        }
    }

    pub(super) fn observe_crash(&mut self) {
        // The next reading of the disk needs the old ledger, to tell which tasks are forgotten.
        let Self { ledger, first_new_task, .. } = mem::take(self);
        *self = Self { ledger, first_new_task, has_news: true, ..Self::default() };
    }

    fn hear(&mut self, node: NodeId, task: TaskId, round: Round, message: Message) {
        if let Some(silence) = self.silences.get_mut(&node) {
            *silence = Silence::Possible;
        }
        let Some(auction) = self.auctions.get_mut(&task).filter(|auction| auction.round == round) else {
            return; // The answer is late.
        };

        let is_affordable = |cost| self.ledger.task(task).is_some_and(|record| cost <= record.reserve);
        let answer = match message {
            Message::Bid { bid, .. } if is_affordable(bid.cost) => Answer::Bid,
            Message::Refuse { busy: true, .. } => Answer::Busy,
            _ => Answer::Passed,
        };

        // A contractor's first answer to an announcement counts, and a bid also overrides a refusal.
        let counts = match auction.answers.get(&node) {
            Some(Answer::Pending) => true,
            Some(Answer::Busy | Answer::Passed) => matches!(message, Message::Bid { .. }),
            Some(Answer::Bid | Answer::Lapsed) | None => false,
        };
        let is_news = counts && auction.answers.insert(node, answer) != Some(answer);
        if is_news {
            self.silences.remove(&node);
        }

        let is_silent = |node| self.silences.get(&node) == Some(&Silence::Certain);
        let is_running = self.timers.contains(&Timer::Bids(task));
        self.step.is_closing = is_news && (!is_running || auction.with(Answer::Pending).all(is_silent));
        self.step.auction = Some(auction.clone());

        if is_news && answer == Answer::Bid {
            self.end_recall_wait(node);
        }
        if !is_running {
            self.lapse_bids(task);
        }
    }

    fn expire(&mut self, timer: Timer) {
        if self.stop(timer) {
            self.step.expired = Some(timer);
        }

        if let Timer::Backoff(task, _) = timer
            && let Some(auction) = self.auctions.get_mut(&task)
        {
            auction.backoff = None;
        }
        if let Timer::Bids(task) = timer
            && let Some(auction) = self.auctions.get(&task)
        {
            self.silences.extend(auction.with(Answer::Pending).map(|node| (node, Silence::Certain)));
            self.step.auction = Some(auction.clone());
            self.step.is_closing = true;
            self.lapse_bids(task);
        }
    }
}

/// Operations.
impl Observer {
    pub(super) fn observe_op<R: Rules>(&mut self, op: &Op<Participant<LowestCost, R>>, disk: &Ledger) {
        if !self.has_read_disk {
            self.restart(disk);
        }

        match *op {
            Op::Sync => self.step.syncs += 1,
            Op::Send { to, message } => self.send(to, message),
            Op::Arm(participant::Timer::Manager(timer)) => {
                self.timers.insert(timer);
            }
            Op::Disarm(participant::Timer::Manager(timer)) => self.disarm(timer),
            Op::Output(Output::Manager(manager::Output::Happened(change))) => self.follow(change, disk),
            Op::Output(Output::Manager(manager::Output::Refused(Refusal::Ledger(
                CommandError::StillNeeded(task),
            )))) if !self.has_ended(task) => {
                self.to_forget.remove(&task);
            }
            _ => {}
        }
    }

    fn send(&mut self, to: NodeId, message: Message) {
        self.step.sent.push((to, message));

        if let Message::Gap { start, .. } = message {
            self.step.previous_gap = self.last_gaps.insert(to, start);
        }

        // A recall leaves the pass in force.
        if let Message::Announce { task, .. } = message
            && let Some(auction) = self.auctions.get_mut(&task)
            && !auction.has_passed(to)
        {
            auction.answers.insert(to, Answer::Pending);
        }
    }

    fn disarm(&mut self, timer: Timer) {
        self.stop(timer);
        if let Timer::Bids(task) = timer {
            self.lapse_bids(task);
        }
    }

    /// Returns whether the timer was running.
    fn stop(&mut self, timer: Timer) -> bool {
        self.step.uninterrupted.remove(&timer);
        self.timers.remove(&timer)
    }

    fn end_recall_wait(&mut self, node: NodeId) {
        if let Some(doublings) = recall_of(node, &self.timers) {
            self.stop(Timer::Recall(node, doublings));
        }
    }

    fn lapse_bids(&mut self, task: TaskId) {
        let answers =
            self.auctions.get_mut(&task).into_iter().flat_map(|auction| auction.answers.values_mut());
        for answer in answers.filter(|answer| **answer == Answer::Bid) {
            *answer = Answer::Lapsed;
        }
    }
}

/// Changes of the ledger.
impl Observer {
    /// A restarted manager knows only each open task's latest failure.
    fn restart(&mut self, disk: &Ledger) {
        self.has_read_disk = true;
        self.read(disk);
        self.floor = self.lowest_awardable_task();

        for (task, record) in disk.tasks() {
            if let (Phase::Bidding, Some(award)) = (record.phase, record.award) {
                self.failures.insert(task, vec![award.agent.node()]);
            }
        }
    }

    fn follow(&mut self, change: Change, disk: &Ledger) {
        self.step.changes.push(change);
        let old_ledger = self.read(disk);

        match change {
            Change::Released { task, tenure, cause, next: Some(_) } => {
                let failures = self.failures.entry(task).or_default();
                let auction = self.auctions.get_mut(&task).expect("a release begins a round");

                for failed in failures.iter_mut().filter(|node| disk.agent((**node).into()).is_none()) {
                    *failed = MANAGER;
                }

                auction.backoff = Some(doublings(failures.len()));
                failures.push(tenure.agent.node());
                if cause == ReleaseReason::Expired {
                    auction.place = FRONT;
                }
            }
            // From the third round on, a task backs off unless its reserve has risen.
            Change::Reannounced { task, round, reserve } if round.get() >= 3 => {
                if old_ledger.task(task).is_some_and(|old| old.reserve == reserve) {
                    let auction = self.auctions.get_mut(&task).expect("the round has begun");
                    auction.backoff = Some(doublings(round.get() as usize - 2));
                }
            }
            Change::Left { agent } => {
                self.silences.remove(&agent.node());
                self.last_gaps.remove(&agent.node());
                self.end_recall_wait(agent.node());
                for auction in self.auctions.values_mut() {
                    auction.answers.remove(&agent.node());
                }
            }
            Change::Forgotten { .. } => self.floor = self.lowest_awardable_task(),
            _ => {}
        }
    }

    /// Copies the disk, puts the rounds that have begun at the end of the queue, and returns the previous copy.
    fn read(&mut self, disk: &Ledger) -> Ledger {
        let mut old_auctions = mem::take(&mut self.auctions);
        for (task, record) in disk.tasks().filter(|(_, record)| record.phase == Phase::Bidding) {
            let round = record.round;
            let auction = old_auctions.remove(&task).filter(|old| old.round == round).unwrap_or_else(|| {
                self.last_place += 1;
                Auction { task, round, place: self.last_place, answers: BTreeMap::new(), backoff: None }
            });
            self.auctions.insert(task, auction);
        }

        for (forgotten, _) in self.ledger.tasks().filter(|(task, _)| disk.task(*task).is_none()) {
            self.first_new_task = self.first_new_task.max(TaskId::new(forgotten.get() + 1));
        }
        mem::replace(&mut self.ledger, disk.clone())
    }

    /// The queue in its order, and the timers that bear on it.
    pub(super) fn describe(&self) -> String {
        let mut auctions: Vec<_> = self.auctions.values().collect();
        auctions.sort_by_key(|auction| auction.place);
        let queue: Vec<_> =
            auctions.iter().map(|auction| format!("{:?} {:?}", auction.task, auction.answers)).collect();

        let mut timers = self.timers.clone();
        timers.retain(|timer| !matches!(timer, Timer::Lease(..) | Timer::Resend(_)));
        format!("queue: [{}], timers: {timers:?}", queue.join(", "))
    }
}

impl Auction {
    pub(super) fn has_passed(&self, node: NodeId) -> bool {
        self.answers.get(&node) == Some(&Answer::Passed)
    }

    /// The contractors whose latest answer is this one.
    pub(super) fn with(&self, wanted: Answer) -> impl Iterator<Item = NodeId> {
        self.answers.iter().filter(move |(_, answer)| **answer == wanted).map(|(node, _)| *node)
    }
}

/// The doublings of the contractor's recall timer, if it is among these.
pub(super) fn recall_of(node: NodeId, timers: &BTreeSet<Timer>) -> Option<u8> {
    timers.iter().find_map(|timer| match *timer {
        Timer::Recall(recalled, doublings) if recalled == node => Some(doublings),
        _ => None,
    })
}

/// The doublings of a wait after this many earlier ones.
pub(super) fn doublings(earlier_waits: usize) -> u8 {
    earlier_waits.min(MAX_DOUBLINGS) as u8
}
