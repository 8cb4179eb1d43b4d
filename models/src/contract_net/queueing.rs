//! Judges the manager's queue: when a round may end, who is asked, and which task and bidder come first.
//!
//! The history follows what the manager hears, writes and sends. It never asks the queue or the rules.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use althing::contract_net::award::Pricing;
use althing::contract_net::ledger::{Command, Ledger, Phase, ReleaseReason};
use althing::contract_net::participant::{Input, Timer, Write};
use althing::contract_net::{AgentId, Bid, Manager, Message, Round, Rules, TaskId, manager};
use althing::machine::Event;
use althing::node::NodeId;
use althing::observe::{Cause, History, Step};
use althing::outbox::Op;

use super::Node;

/// The invariants of the queue.
pub(crate) const INVARIANTS: [(&str, fn(&Queueing) -> bool); 6] = [
    ("BestWins", |queue| !queue.broken.best_wins),
    ("WaitingIsFree", |queue| !queue.broken.waiting_is_free),
    ("OldestFirst", |queue| !queue.broken.oldest_first),
    ("ExpiredGoesFirst", |queue| !queue.broken.expired_goes_first),
    ("LeastFailedWins", |queue| !queue.broken.least_failed_wins),
    ("BacksOff", |queue| !queue.broken.backs_off),
];

/// The past of the manager's queue. A correct manager remembers nearly the same, so this adds few states to a search.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Queueing {
    /// The tasks that are open for bids, in the order in which their rounds began. Those of dead workers come first.
    open: Vec<Open>,
    /// How many awards of a task that has not ended were taken back from each contractor.
    failures: BTreeMap<(TaskId, NodeId), u32>,
    /// The failures at such a task that count against no contractor any more, because their contractors are forgotten.
    former_failures: BTreeMap<TaskId, u32>,
    broken: Broken,
}

/// The current round of a task.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Open {
    task: TaskId,
    round: Round,
    /// The contractors that have passed, or bid above the reserve.
    unwilling: BTreeSet<NodeId>,
    /// Whether the round began with a release, and no backoff has expired since.
    is_backing_off: bool,
    /// Whether the task is announced and must keep its room. It may lose that to an older task, to a pass, or to a contractor that
    /// leaves or falls silent.
    has_turn: bool,
    /// Whether the round began with an expired lease, and so went ahead of other tasks.
    is_at_front: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
struct Broken {
    best_wins: bool,
    waiting_is_free: bool,
    oldest_first: bool,
    expired_goes_first: bool,
    least_failed_wins: bool,
    backs_off: bool,
}

/// A step of the manager.
struct ManagerStep<'a, R: Rules> {
    cause: &'a Cause<'a, Node<R>>,
    before: &'a Manager<Pricing, R>,
    after: &'a Manager<Pricing, R>,
}

impl<R: Rules> History<Node<R>> for Queueing {
    fn observe(&mut self, step: &Step<'_, Node<R>>) {
        let (Some(before), Some(after)) = (step.before.manager(), step.after.manager()) else { return };
        let of_manager = ManagerStep { cause: &step.cause, before, after };

        self.note_cause(&of_manager);
        let mut released = BTreeMap::new();
        for op in step.performed {
            if let Op::Write(Write::Manager(command)) = op {
                self.note_write(command, &of_manager, &mut released);
            }
        }

        // A task is announced only after the writes that begin its round.
        self.follow_rounds(after.ledger(), &released);
        for op in step.performed {
            self.note_announcement(op);
        }

        if after.ledger().agents().any(|(agent, _)| after.is_silent(agent.node())) {
            self.end_turns(0);
        }
    }
}

impl Queueing {
    /// Whether an announced task must keep its room from a younger one that is open too.
    pub(super) fn has_rivals(&self) -> bool {
        self.open.iter().rev().skip(1).any(|open| open.has_turn)
    }

    /// Whether a dead worker's task is ahead of another one.
    pub(super) fn has_moved_to_front(&self) -> bool {
        self.open.iter().rev().skip(1).any(|open| open.is_at_front)
    }

    /// Whether a member must wait for the backoff of a task at which it has never failed.
    pub(super) fn shares_a_backoff(&self, ledger: &Ledger) -> bool {
        self.open.iter().filter(|open| open.is_backing_off).any(|open| {
            self.all_failures(open.task) > 1
                && able(ledger, open.task).any(|node| self.failures_of(open.task, node) == 0)
        })
    }

    /// Whether a task's backoff is over, and one contractor has failed at it more often than another that is still willing.
    pub(super) fn prefers_a_contractor(&self, ledger: &Ledger) -> bool {
        self.open
            .iter()
            .filter(|open| !open.is_backing_off)
            .any(|open| able(ledger, open.task).any(|node| self.rivals(open, node, ledger).next().is_some()))
    }

    fn note_cause<R: Rules>(&mut self, step: &ManagerStep<'_, R>) {
        match step.cause {
            Cause::Restart => self.restart(step.after.ledger()),
            // The manager ignores copies and overtaken answers.
            Cause::Event(Event::Message { from, message }) if step.before != step.after => {
                if is_unwilling(message, step.before.ledger())
                    && let Some(open) = self.open_mut(message.task())
                {
                    open.unwilling.insert(*from);
                    open.has_turn = false;
                }
            }
            Cause::Event(Event::Timer(Timer::Manager(manager::Timer::Backoff(task, _)))) => {
                if let Some(open) = self.open_mut(*task) {
                    open.is_backing_off = false;
                }
            }
            Cause::Event(Event::Timer(Timer::Manager(manager::Timer::Bids(task)))) => {
                if let Some(open) = self.open_mut(*task) {
                    open.has_turn = false;
                }
            }
            // A window chooses among its tasks by their costs, not by their age.
            Cause::Event(Event::Input(Input::Manager(
                manager::Input::Clear(_) | manager::Input::Leave(_),
            ))) => {
                self.end_turns(0);
            }
            Cause::Event(Event::Message { .. } | Event::Timer(_) | Event::Input(_)) => {}
        }
    }

    /// A restarted manager knows only the latest failure at each open task.
    fn restart(&mut self, ledger: &Ledger) {
        let open = ledger.tasks().filter(|(_, known)| known.phase == Phase::Bidding);
        self.failures =
            open.filter_map(|(task, known)| Some(((task, known.award?.agent.node()), 1))).collect();
        self.former_failures.clear();
        self.open.clear();
    }

    fn note_write<R: Rules>(
        &mut self,
        command: &Command,
        step: &ManagerStep<'_, R>,
        released: &mut BTreeMap<TaskId, ReleaseReason>,
    ) {
        match *command {
            Command::Award { task, agent, .. } => {
                let Some(place) = self.open.iter().position(|open| open.task == task) else { return };
                self.broken.best_wins |= !self.is_best(place, agent.node(), step);
                self.broken.oldest_first |= self.overtakes(place, step.after.ledger());
                self.broken.expired_goes_first |= self.overtakes_expired(place, agent.node(), step);
                self.broken.least_failed_wins |= self.must_yield(place, agent.node(), step);
                self.end_turns(place);
            }
            Command::Reannounce { task, .. } | Command::GiveUp { task, .. } => {
                self.broken.waiting_is_free |= !self.is_unwanted(task, step.before);
            }
            Command::Release { task, tenure, cause } => {
                self.drop_forgotten_agents(task, step.before.ledger());
                *self.failures.entry((task, tenure.agent.node())).or_default() += 1;
                released.insert(task, cause);
            }
            Command::Leave { agent } => {
                for open in &mut self.open {
                    open.unwilling.remove(&agent.node());
                }
            }
            Command::Create { .. } | Command::Accept { .. } | Command::Cancel { .. } => {}
            Command::Forget { .. } | Command::Join { .. } => {}
            Command::Detach { .. } | Command::ForgetAgent { .. } => {}
        }
    }

    /// From the task's next failure on, a forgotten contractor is like a new one if it joins again.
    fn drop_forgotten_agents(&mut self, task: TaskId, ledger: &Ledger) {
        let forgotten = self
            .failures
            .extract_if(.., |(failed, node), _| *failed == task && ledger.agent((*node).into()).is_none());
        for (_, count) in forgotten {
            *self.former_failures.entry(task).or_default() += count;
        }
    }

    /// Drops the rounds that have ended, and puts new ones at the end, or at the front if a lease has expired.
    fn follow_rounds(&mut self, ledger: &Ledger, released: &BTreeMap<TaskId, ReleaseReason>) {
        let goes_on = |task| ledger.task(task).is_some_and(|known| !known.phase.is_terminal());
        self.failures.retain(|(task, _), _| goes_on(*task));
        self.former_failures.retain(|task, _| goes_on(*task));
        self.open.retain(|open| {
            ledger
                .task(open.task)
                .is_some_and(|known| known.phase == Phase::Bidding && known.round == open.round)
        });

        for (task, known) in ledger.tasks().filter(|(_, known)| known.phase == Phase::Bidding) {
            if self.open_mut(task).is_some() {
                continue;
            }

            let is_at_front = released.get(&task) == Some(&ReleaseReason::Expired) && !self.open.is_empty();
            // The tasks at the front are in the order of their numbers.
            let place =
                self.open.partition_point(|other| !is_at_front || other.is_at_front && other.task < task);
            let open = Open {
                task,
                round: known.round,
                unwilling: BTreeSet::new(),
                is_backing_off: released.contains_key(&task),
                has_turn: false,
                is_at_front,
            };
            self.open.insert(place, open);
        }
    }

    fn note_announcement<R: Rules>(&mut self, op: &Op<Node<R>>) {
        match *op {
            Op::Send { to, message: Message::Announce { task, .. } } => {
                let must_back_off = self.failures_of(task, to) > 0 || self.all_failures(task) > 1;
                let Some(open) = self.open_mut(task) else { return };
                // A recall holds no slot.
                open.has_turn |= !open.unwilling.contains(&to);
                self.broken.backs_off |= must_back_off && open.is_backing_off;
            }
            Op::Disarm(Timer::Manager(manager::Timer::Bids(task))) => {
                if let Some(open) = self.open_mut(task) {
                    open.has_turn = false;
                }
            }
            Op::Send { .. } | Op::Write(_) | Op::Sync | Op::Arm(_) | Op::Disarm(_) | Op::Output(_) => {}
        }
    }

    /// Ends the turns of all tasks from this place on.
    fn end_turns(&mut self, place: usize) {
        for open in &mut self.open[place..] {
            open.has_turn = false;
        }
    }

    fn open_mut(&mut self, task: TaskId) -> Option<&mut Open> {
        self.open.iter_mut().find(|open| open.task == task)
    }

    fn failures_of(&self, task: TaskId, node: NodeId) -> u32 {
        self.failures.get(&(task, node)).copied().unwrap_or(0)
    }

    fn all_failures(&self, task: TaskId) -> u32 {
        let of_task = self.failures.iter().filter(|((failed, _), _)| *failed == task);
        of_task.map(|(_, count)| count).chain(self.former_failures.get(&task)).sum()
    }
}

/// The judgements. `place` is the position of the awarded task in the queue.
impl Queueing {
    /// Whether every bidder with room and a better bid had to stand back: it has failed more often than another member, or older
    /// tasks may need all its room. A better bid is cheaper, or as cheap and suits the task better.
    fn is_best<R: Rules>(&self, place: usize, winner: NodeId, step: &ManagerStep<'_, R>) -> bool {
        let manager = step.before;
        let task = self.open[place].task;

        let mut bids: BTreeMap<_, _> =
            manager.auction(task).into_iter().flat_map(|auction| auction.bids()).collect();
        match step.cause {
            Cause::Event(Event::Message { from, message: Message::Bid { bid, .. } }) => {
                bids.insert(*from, bid);
            }
            // A window awards several tasks together, so a single one may go to somebody else.
            Cause::Event(Event::Input(Input::Manager(manager::Input::Clear(_)))) => return true,
            Cause::Event(_) | Cause::Restart => {}
        }

        // With the second price, nothing in a bid may break a tie.
        let matches_count = *manager.config() == manager.config().with_award(Pricing::AsBid);
        let rank = |node: NodeId, bid: &Bid| {
            (bid.cost, Reverse(if matches_count { bid.capability_match } else { 0 }), node)
        };
        let Some(winning) = bids.get(&winner).map(|bid| rank(winner, bid)) else { return false };

        let stands_back = |node: NodeId| {
            let has_failed_less = |rival| self.failures_of(task, rival) < self.failures_of(task, node);
            free_slots(manager.ledger(), node) <= place || able(manager.ledger(), task).any(has_failed_less)
        };
        bids.iter().all(|(node, bid)| rank(*node, bid) >= winning || stands_back(*node))
    }

    /// Whether the award has taken a thing or the last room from an older task whose turn it is.
    fn overtakes(&self, place: usize, ledger: &Ledger) -> bool {
        let things = |task| ledger.task(task).into_iter().flat_map(|known| &known.terms.touches);
        let awarded = self.open[place].task;

        self.open[..place].iter().filter(|older| older.has_turn).any(|older| {
            let has_room = able(ledger, older.task).any(|node| free_slots(ledger, node) > 0);
            !has_room || things(older.task).any(|thing| things(awarded).any(|taken| taken == thing))
        })
    }

    /// Whether the award has taken the winner's last free slot from a dead worker's task that waits for just such a slot.
    fn overtakes_expired<R: Rules>(&self, place: usize, winner: NodeId, step: &ManagerStep<'_, R>) -> bool {
        let ledger = step.after.ledger();
        let is_window =
            matches!(step.cause, Cause::Event(Event::Input(Input::Manager(manager::Input::Clear(_)))));
        if is_window || free_slots(ledger, winner) > 0 {
            return false;
        }

        let waits_only_for_room = |open: &Open| {
            let auction = step.before.auction(open.task);
            auction.is_some_and(|auction| !auction.is_running() && auction.backoff().is_none())
                && ledger.task(open.task).is_some_and(|known| known.terms.touches.is_empty())
        };
        let may_go_to_winner = |open: &Open| {
            let failures = self.failures_of(open.task, winner);
            !open.unwilling.contains(&winner)
                && able(ledger, open.task).all(|rival| self.failures_of(open.task, rival) >= failures)
        };
        self.open[..place]
            .iter()
            .any(|open| open.is_at_front && waits_only_for_room(open) && may_go_to_winner(open))
    }

    /// Whether the task had to wait for a member that has failed less often than the winner, and is not silent.
    fn must_yield<R: Rules>(&self, place: usize, winner: NodeId, step: &ManagerStep<'_, R>) -> bool {
        let mut rivals = self.rivals(&self.open[place], winner, step.before.ledger());
        rivals.any(|rival| !step.before.is_silent(rival) && !step.after.is_silent(rival))
    }

    /// The members that may still want the task, and have failed at it less often than this contractor.
    fn rivals(&self, open: &Open, node: NodeId, ledger: &Ledger) -> impl Iterator<Item = NodeId> {
        let failures = self.failures_of(open.task, node);
        able(ledger, open.task).filter(move |rival| {
            self.failures_of(open.task, *rival) < failures && !open.unwilling.contains(rival)
        })
    }

    /// Whether some member is unwilling, and so is each other one that can do the task. If the reserve can rise, the others may
    /// be silent instead.
    fn is_unwanted<R: Rules>(&self, task: TaskId, manager: &Manager<Pricing, R>) -> bool {
        let open = self.open.iter().find(|open| open.task == task);
        let (Some(open), Some(auction)) = (open, manager.auction(task)) else { return false };

        let can_rise = manager.ledger().task(task).is_some_and(|known| {
            known.round.get() < known.terms.rounds.get()
                && known.terms.escalation.raise(known.reserve) > known.reserve
        });
        let is_silent = |member| {
            let is_asked = auction.invited().any(|node| node == member);
            manager.is_silent(member) || is_asked && auction.answered().all(|node| node != member)
        };

        !open.unwilling.is_empty()
            && able(manager.ledger(), task)
                .all(|member| open.unwilling.contains(&member) || can_rise && is_silent(member))
    }
}

/// Whether the message is a pass, or a bid above the reserve, in the task's current round.
fn is_unwilling(message: &Message, ledger: &Ledger) -> bool {
    let Some(known) = ledger.task(message.task()) else { return false };
    if let Message::Bid { round, bid, .. } = message {
        return *round == known.round && bid.cost > known.reserve;
    }
    matches!(message, Message::Refuse { round, busy: false, .. } if *round == known.round)
}

/// The members that can do the task.
fn able(ledger: &Ledger, task: TaskId) -> impl Iterator<Item = NodeId> {
    let needs = ledger.task(task).map(|known| known.terms.needs);
    let members = ledger.agents().filter(|(_, agent)| agent.is_member);
    members
        .filter(move |(_, agent)| needs.is_some_and(|needs| agent.capabilities.covers(needs)))
        .map(|(agent, _)| agent.node())
}

fn free_slots(ledger: &Ledger, node: NodeId) -> usize {
    ledger
        .agent(AgentId::from(node))
        .map_or(0, |agent| agent.capacity.get().saturating_sub(agent.load) as usize)
}
