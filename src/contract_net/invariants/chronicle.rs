//! Records the past of a contract net, so that invariants can refer to it.

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;

use crate::contract_net::award::AwardRule;
use crate::contract_net::contractor;
use crate::contract_net::ids::{AgentId, BidId, Claim, Epoch, Money, Round, TaskId, Tenure};
use crate::contract_net::invariants::hosts::Hosts;
use crate::contract_net::invariants::resource::Resource;
use crate::contract_net::ledger::{self, Command, NoAward, ReleaseReason};
use crate::contract_net::manager::{self, Auction, Manager, Timer};
use crate::contract_net::message::{Ack, Message, Outcome};
use crate::contract_net::participant::{self, Output, Participant, Write};
use crate::contract_net::rules::Rules;
use crate::contract_net::terms::Terms;
use crate::machine::{Event, Value};
use crate::node::NodeId;
use crate::observe::{Cause, History, Step};
use crate::outbox::Op;
use crate::relabel::Relabel;

/// Records the past of a contract net, so that invariants can refer to it.
///
/// It is derived from what the nodes wrote and sent, and not from any ledger. It forgets what no invariant
/// needs any more. Otherwise, a model checker would explore states twice that differ only in that.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Relabel)]
pub struct Chronicle {
    tasks: BTreeMap<TaskId, Story>,
    /// What each agent should have earned.
    owed: BTreeMap<AgentId, u128>,
    hosts: Hosts,
    resource: Resource,
    broken: Broken,
}

/// The past of one task.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Relabel)]
struct Story {
    /// Whether it is safe to begin the task twice.
    idempotent: bool,
    /// The tasks that must be done first.
    after: BTreeSet<TaskId>,
    /// The last possible round.
    last: Round,
    /// The current round, according to the manager's writes.
    round: Round,
    /// The latest bid of each agent that has reached the manager in this round.
    heard: BTreeMap<AgentId, BidId>,
    /// Whether an agent would have bid in this round if it had had room.
    lacks_room: bool,
    /// The latest epoch that the manager wrote.
    latest: Epoch,
    /// The award in force, according to the manager's writes.
    current: Option<Tenure>,
    /// The latest claim under this award that the manager has granted since its last start.
    granted: Claim,
    /// The price of the latest award.
    price: Money,
    /// The award whose result was accepted.
    accepted: Option<Tenure>,
    /// Whether the manager has emitted `Accepted`, or may have done so before a crash.
    is_result_told: bool,
    /// Whether the task was cancelled or given up.
    failed: bool,
    /// Whether the manager has created the task, and has not forgotten it.
    is_in_ledger: bool,
    /// The first node to which the award of each epoch was sent.
    sent: BTreeMap<Epoch, NodeId>,
    /// The bids for this and later rounds, and the declines of current and later awards.
    bids: BTreeSet<(Round, AgentId, BidId, Money)>,
    declines: BTreeSet<Tenure>,
    /// The latest epoch under which each agent started the task.
    starts: BTreeMap<AgentId, Epoch>,
}

/// The guarantees about the past that were broken.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Relabel)]
pub(super) struct Broken {
    pub(super) single_award: bool,
    pub(super) epochs_ascend: bool,
    pub(super) accepted_once: bool,
    pub(super) accepted_current: bool,
    pub(super) started_once: bool,
    pub(super) award_on_bid: bool,
    pub(super) rejects_losers: bool,
    pub(super) raise_is_needed: bool,
    pub(super) release_on_decline: bool,
    pub(super) release_on_failure: bool,
    pub(super) release_on_expiry: bool,
    pub(super) release_before_award: bool,
    pub(super) fenced: bool,
    pub(super) dependencies_first: bool,
}

impl Chronicle {
    /// The node to which the award of this epoch was sent first.
    pub fn awarded(&self, task: TaskId, epoch: Epoch) -> Option<NodeId> {
        self.tasks.get(&task)?.sent.get(&epoch).copied()
    }

    /// The award whose result was accepted.
    pub fn accepted(&self, task: TaskId) -> Option<Tenure> {
        self.tasks.get(&task)?.accepted
    }

    /// What an agent should have earned.
    pub fn owed(&self, agent: AgentId) -> u128 {
        self.owed.get(&agent).copied().unwrap_or_default()
    }

    /// What the hosts of contractors have promised and what they work on.
    pub const fn hosts(&self) -> &Hosts {
        &self.hosts
    }

    pub(super) const fn broken(&self) -> &Broken {
        &self.broken
    }

    /// How many tasks must still be done before this one.
    pub(super) fn waits_for(&self, task: TaskId) -> usize {
        let after = self.tasks.get(&task).into_iter().flat_map(|story| &story.after);
        after.filter(|task| self.accepted(**task).is_none()).count()
    }

    /// Whether a task that must be done first, directly or through others, was cancelled or given up.
    /// `visited` has the dependencies that earlier calls found intact, so that each is searched only once.
    pub(super) fn waits_in_vain(&self, task: TaskId, visited: &mut BTreeSet<TaskId>) -> bool {
        let mut stack: Vec<_> = self.tasks.get(&task).into_iter().flat_map(|story| &story.after).collect();

        while let Some(&dependency) = stack.pop() {
            let Some(story) = self.tasks.get(&dependency) else { continue };
            if story.failed {
                return true;
            }
            if visited.insert(dependency) {
                stack.extend(&story.after);
            }
        }
        false
    }

    /// Notes that somebody is asked for bids for this task, or is awarded it or starts it.
    fn begins(&mut self, task: TaskId) {
        let is_done = |task: &TaskId| self.accepted(*task).is_some();
        let early = self.tasks.get(&task).is_some_and(|story| !story.after.iter().all(is_done));
        self.broken.dependencies_first |= early;
    }

    fn writes<A: AwardRule, R: Rules>(&mut self, step: &Step<'_, Participant<A, R>>, command: &Command) {
        match command {
            Command::Create { task, terms } => drop(self.tasks.insert(*task, Story::of(terms))),
            Command::Join { .. } | Command::Detach { .. } => {}
            Command::ForgetAgent { agent } => {
                self.owed.remove(agent);
            }
            Command::Forget { task } => self.of(*task).is_in_ledger = false,
            Command::Leave { agent } => {
                for story in self.tasks.values_mut() {
                    story.heard.remove(agent);
                }
            }
            Command::Reannounce { task, why, .. } => {
                let is_restart = matches!(step.cause, Cause::Restart);
                let in_vain = *why == NoAward::NoBid && (is_restart || self.of(*task).lacks_room);
                self.broken.raise_is_needed |= in_vain || self.passes_over(step, *task);
                self.of(*task).next_round();
            }
            Command::Award { task, round, epoch, agent, bid, price, bids: _ } => {
                self.begins(*task);
                let tenure = Tenure { epoch: *epoch, agent: *agent };
                self.award(*task, *round, tenure, *bid, *price);
            }
            Command::Release { task, cause, .. } => self.release(*task, *cause, &step.cause),
            Command::Accept { task, tenure, .. } => self.accept(*task, *tenure),
            Command::Cancel { task } | Command::GiveUp { task, .. } => {
                let gives_up = matches!(command, Command::GiveUp { .. });
                self.broken.raise_is_needed |= gives_up && self.passes_over(step, *task);
                let story = self.of(*task);
                story.failed = true;
                story.ends_award();
            }
        }
    }

    /// Whether time is up for bids although one is acceptable: it is within the reserve, and from a member that has
    /// room.
    fn passes_over<A: AwardRule, R: Rules>(&self, step: &Step<'_, Participant<A, R>>, task: TaskId) -> bool {
        let is_late = matches!(
            step.cause,
            Cause::Event(Event::Timer(participant::Timer::Manager(Timer::Bids(of)))) if *of == task
        );
        let (Some(manager), Some(story)) = (step.before.manager(), self.tasks.get(&task)) else {
            return false;
        };
        let Some(known) = manager.ledger().task(task) else { return false };
        let fits = |agent: AgentId| {
            manager.ledger().agent(agent).is_some_and(|it| it.is_member && it.load < it.capacity.get())
        };
        // A contractor that forgets its numbers in a crash may use one again, for a bid with another cost.
        let is_acceptable = |(agent, id): (&AgentId, &BidId)| {
            let same =
                |bid: &&(Round, AgentId, BidId, Money)| (bid.0, bid.1, bid.2) == (story.round, *agent, *id);
            let mut costs = story.bids.iter().filter(same).map(|(.., cost)| *cost).peekable();
            costs.peek().is_some() && costs.all(|cost| cost <= known.reserve) && fits(*agent)
        };
        is_late && story.heard.iter().any(is_acceptable)
    }

    fn of(&mut self, task: TaskId) -> &mut Story {
        self.tasks.entry(task).or_default()
    }

    fn award(&mut self, task: TaskId, round: Round, tenure: Tenure, bid: BidId, price: Money) {
        let story = self.tasks.entry(task).or_default();
        let rests = |&(r, agent, id, cost): &(Round, AgentId, BidId, Money)| {
            (r, agent, id) == (round, tenure.agent, bid) && cost <= price
        };
        let is_latest = story.heard.get(&tenure.agent) == Some(&bid);
        self.broken.award_on_bid |= round != story.round || !story.bids.iter().any(rests) || !is_latest;
        self.broken.release_before_award |= story.current.is_some();
        self.broken.epochs_ascend |= tenure.epoch <= story.latest;
        story.latest = story.latest.max(tenure.epoch);
        story.ends_award();
        (story.current, story.price) = (Some(tenure), price);
    }

    fn release<A: AwardRule, R: Rules>(
        &mut self,
        task: TaskId,
        why: ReleaseReason,
        cause: &Cause<'_, Participant<A, R>>,
    ) {
        let story = self.tasks.entry(task).or_default();
        let current = story.current;
        match why {
            ReleaseReason::Declined => {
                let declined = current.is_some_and(|current| story.declines.contains(&current));
                self.broken.release_on_decline |= !declined;
            }
            ReleaseReason::Failed => self.broken.release_on_failure |= failed_award(cause, task) != current,
            ReleaseReason::Expired => {
                let running = current.map(|current| (current.epoch, story.granted));
                self.broken.release_on_expiry |= expired_lease(cause, task) != running;
            }
        }
        story.ends_award();
        story.failed |= story.round >= story.last;
        story.next_round();
        let latest = story.latest;
        story.declines.retain(|declined| declined.epoch > latest);
    }

    fn accept(&mut self, task: TaskId, tenure: Tenure) {
        let story = self.tasks.entry(task).or_default();
        if story.accepted.is_none() {
            *self.owed.entry(tenure.agent).or_default() += u128::from(story.price.get());
        }
        self.broken.accepted_once |= story.accepted.is_some();
        // A second result under the same award breaks only `accepted_once`.
        let current = story.current.or(story.accepted);
        self.broken.accepted_current |= current != Some(tenure);
        story.accepted = Some(tenure);
        story.ends_award();
    }

    /// One result in the ledger is not enough, because a host may pay for each `Accepted` that it gets.
    fn tells_result(&mut self, task: TaskId) {
        let story = self.tasks.entry(task).or_default();
        self.broken.accepted_once |= story.is_result_told;
        story.is_result_told = true;
    }

    fn says(&mut self, node: NodeId, to: NodeId, said: &Message) {
        let agent = AgentId::from(node);
        match *said {
            Message::Announce { task, .. } => {
                self.begins(task);
                // The contractor is asked anew, so its earlier bid no longer counts.
                self.of(task).heard.remove(&AgentId::from(to));
            }
            Message::Award { task, epoch, .. } => {
                let first = *self.of(task).sent.entry(epoch).or_insert(to);
                self.broken.single_award |= first != to;
            }
            Message::Go { task, claim, .. } => {
                let story = self.of(task);
                story.granted = story.granted.max(claim);
            }
            Message::Bid { task, round, bid } => {
                let story = self.of(task);
                if round >= story.round {
                    story.bids.insert((round, agent, bid.id, bid.cost));
                }
            }
            Message::Decline { task, epoch } => {
                let story = self.of(task);
                if story.current.is_some_and(|current| epoch >= current.epoch) {
                    story.declines.insert(Tenure { epoch, agent });
                }
            }
            Message::Reject { task, round } => {
                let story = self.of(task);
                let won = story.current.is_some_and(|current| current.agent == AgentId::from(to));
                self.broken.rejects_losers |= won && round == story.round;
            }
            Message::Refuse { .. } | Message::Claim { .. } => {}
            Message::ReportAck { task, epoch, ack } => {
                let own = Tenure { epoch, agent: AgentId::from(to) };
                let story = self.of(task);
                let is_true = match ack {
                    Ack::Accepted => story.accepted == Some(own),
                    Ack::Stale => story.accepted != Some(own),
                    Ack::Forgotten => !story.is_in_ledger,
                };
                self.broken.accepted_current |= !is_true;
            }
            Message::Report { .. } | Message::Cancel { .. } => {}
            Message::Floor { .. } | Message::Gap { .. } => {}
        }
    }

    /// A message reaches the manager.
    fn hears<A: AwardRule, R: Rules>(&mut self, manager: &Manager<A, R>, from: NodeId, said: &Message) {
        let (task, round, bid, busy) = match *said {
            Message::Bid { task, round, bid } => (task, round, Some(bid.id), false),
            Message::Refuse { task, round, busy } => (task, round, None, busy),
            Message::Announce { .. } | Message::Award { .. } | Message::Reject { .. } => return,
            Message::Claim { .. } | Message::Go { .. } | Message::Decline { .. } => return,
            Message::Report { .. } | Message::ReportAck { .. } | Message::Cancel { .. } => return,
            Message::Floor { .. } | Message::Gap { .. } => return,
        };
        let counts =
            |auction: &Auction| auction.round() == round && auction.invited().any(|node| node == from);
        if manager.auction(task).is_some_and(counts) {
            let (agent, story) = (AgentId::from(from), self.of(task));
            story.lacks_room |= busy;
            if let Some(bid) = bid {
                let latest = story.heard.get(&agent).map_or(bid, |latest| bid.max(*latest));
                story.heard.insert(agent, latest);
            }
        }
    }

    fn starts<R: Rules>(&mut self, config: &contractor::Config<R>, task: TaskId, epoch: Epoch) {
        self.begins(task);
        let latest = self.of(task).starts.insert(AgentId::from(config.id()), epoch);
        self.broken.started_once |= latest.is_some_and(|latest| latest >= epoch);
        self.broken.fenced |= !self.resource.change(config.rules(), task, epoch);
    }

    /// Handles a restart. A contractor may then start idempotent tasks once more under the same award. For a
    /// manager, all leases begin again.
    fn restarts(&mut self, node: NodeId, manages: bool) {
        for story in self.tasks.values_mut() {
            if manages {
                story.granted = Claim::default();
                story.forget_answers();
                // The manager cannot know whether its host got the result before the crash.
                story.is_result_told |= story.accepted.is_some();
            } else if story.idempotent {
                story.starts.remove(&AgentId::from(node));
            }
        }
    }
}

impl Story {
    fn of(terms: &Terms) -> Self {
        let Terms { idempotent, ref after, rounds, .. } = *terms;
        let (round, last) = (Round::new(1), Round::new(rounds.get()));
        Self { idempotent, after: after.clone(), round, last, is_in_ledger: true, ..Self::default() }
    }

    fn forget_answers(&mut self) {
        self.heard.clear();
        self.lacks_room = false;
    }

    fn next_round(&mut self) {
        self.forget_answers();
        self.round = self.round.next().unwrap_or(self.round);
        let round = self.round;
        self.bids.retain(|(r, ..)| *r >= round);
    }

    /// Ends an award, or the bidding.
    fn ends_award(&mut self) {
        self.forget_answers();
        (self.current, self.granted) = (None, Claim::default());
    }
}

/// The award of this task whose holder has just reported that it failed.
fn failed_award<A: AwardRule, R: Rules>(
    cause: &Cause<'_, Participant<A, R>>,
    task: TaskId,
) -> Option<Tenure> {
    match cause {
        Cause::Event(Event::Message {
            from,
            message: Message::Report { task: of, epoch, outcome: Outcome::Failed },
        }) if *of == task => Some(Tenure { epoch: *epoch, agent: AgentId::from(*from) }),
        Cause::Event(_) | Cause::Restart => None,
    }
}

/// The epoch and the claim of the manager's lease of this task that has just expired.
fn expired_lease<A: AwardRule, R: Rules>(
    cause: &Cause<'_, Participant<A, R>>,
    task: TaskId,
) -> Option<(Epoch, Claim)> {
    match cause {
        Cause::Event(Event::Timer(participant::Timer::Manager(Timer::Lease(of, epoch, claim))))
            if *of == task =>
        {
            Some((*epoch, *claim))
        }
        Cause::Event(_) | Cause::Restart => None,
    }
}

impl<A: AwardRule, R: Rules> History<Participant<A, R>> for Chronicle
where
    Participant<A, R>: Value,
{
    fn observe(&mut self, step: &Step<'_, Participant<A, R>>) {
        self.hosts.observe(step);
        match step.cause {
            Cause::Restart => self.restarts(step.node, step.before.manager().is_some()),
            // A search may skip a step that changes nothing, so the record must not depend on it.
            Cause::Event(Event::Message { message: Message::Refuse { .. }, .. })
                if step.before == step.after => {}
            Cause::Event(Event::Message { from, message }) => {
                if let Some(manager) = step.before.manager() {
                    self.hears(manager, *from, message);
                }
            }
            Cause::Event(Event::Timer(_) | Event::Input(_)) => {}
        }
        for op in step.performed {
            match op {
                Op::Write(Write::Manager(command)) => self.writes(step, command),
                Op::Write(Write::Contractor(_)) => {}
                Op::Send { to, message } => self.says(step.node, *to, message),
                Op::Output(Output::Contractor(contractor::Output::Start { task, epoch })) => {
                    if let Some(contractor) = step.before.contractor() {
                        self.starts(contractor.config(), *task, *epoch);
                    }
                }
                Op::Output(Output::Manager(manager::Output::Happened(ledger::Event::Accepted {
                    task,
                    ..
                }))) => {
                    self.tells_result(*task);
                }
                Op::Sync | Op::Arm(_) | Op::Disarm(_) | Op::Output(_) => {}
            }
        }
    }
}
