//! Decides which task is announced next, and to whom. The queue only proposes: it can read the ledger, but neither write nor send.
//!
//! A task that is open for bids is in one of three spots:
//!
//! ```text
//!            a contractor has room                  the ledger accepts an award
//! Waiting ---------------------------> Held(contractor) ---------------------------> leaves the queue
//!  |   ^  <---------------------------
//!  |   |     that contractor passes, or no bid can win
//!  v   |
//! Blocked    another task has a thing that it touches
//! ```
//!
//! Each free slot of a contractor is *held* for the oldest task that the contractor may take. That task is announced to all
//! contractors with room, and any of them may win it. So only as many tasks are announced at a time as the team has free slots.

mod audience;
mod team;
mod things;

use alloc::collections::btree_map::Entry;
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;

use crate::contract_net::ids::{AgentId, Round, TaskId};
use crate::contract_net::ledger::{Event, Ledger, Task};
use crate::contract_net::manager::auction::Auction;
use crate::contract_net::manager::cancelled::Kept;
use crate::contract_net::rules::Rules;
use crate::node::NodeId;
use crate::relabel::Relabel;

use audience::{Audience, Failures};
use team::Team;
use things::Things;

/// The tasks that are open for bids, in the order in which their rounds began.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Relabel)]
pub(super) struct Queue {
    tickets: BTreeMap<TaskId, Ticket>,
    /// The number of the latest ticket. It begins again when the queue is empty, so that equal situations are equal states.
    issued: u64,
    /// The tasks in [`Spot::Waiting`]. A backlog has few audiences, so a contractor finds its next task without looking at those
    /// that it cannot take. No group is empty.
    waiting: BTreeMap<Audience, BTreeSet<Place>>,
    /// The failures at the tasks that have not ended.
    failures: BTreeMap<TaskId, Failures>,
    team: Team,
    things: Things,
    /// What [`Queue::propose`] has yet to look at. It is empty between two steps.
    leads: Vec<Lead>,
    /// A task that has entered the empty queue in this step, with the contractor that holds it. It is announced before all others.
    first: Option<(TaskId, NodeId)>,
}

/// What the queue reads of its manager.
#[derive(Clone, Copy)]
pub(super) struct View<'a, R> {
    pub(super) manager: NodeId,
    pub(super) ledger: &'a Ledger,
    pub(super) kept: &'a Kept,
    pub(super) windows: bool,
    pub(super) rules: R,
}

/// What the queue asks its manager to do.
pub(super) enum Proposal {
    /// Asks these contractors to bid, in ascending order. The `sponsor` is among them, and must get the full time for its bid.
    Ask { task: TaskId, nodes: Vec<NodeId>, sponsor: Option<NodeId> },
    /// Starts the timer that ends this contractor's pause.
    Pause(NodeId),
}

/// A task's part in the queue, for one round.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Relabel)]
struct Ticket {
    place: Place,
    audience: Audience,
    spot: Spot,
}

/// A place in the queue. Older tasks have lower places.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Relabel)]
struct Place {
    number: u64,
    task: TaskId,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Relabel)]
enum Spot {
    /// The task waits for a contractor with room.
    Waiting,
    /// The task waits for a thing that it touches.
    Blocked,
    /// The task is announced, and a slot of this contractor is held for it.
    Held(NodeId),
}

/// A change that may call for a proposal.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Relabel)]
enum Lead {
    /// This contractor may have a free slot.
    Room(NodeId),
    /// A contractor with a free slot may belong to this audience.
    Work(Audience),
    /// A contractor has joined while this task is announced.
    Newcomer(TaskId),
    /// This contractor has just been paused.
    Pause(NodeId),
}

/// What the manager tells the queue.
impl Queue {
    /// The queue of a restarted manager, without tasks. The ledger remembers only the latest failure at each task.
    pub(super) fn restored(view: View<'_, impl Rules>) -> Self {
        let mut queue = Self::default();
        for (agent, _) in view.ledger.agents() {
            queue.team.update(agent.node(), view);
        }

        for (task, known) in view.ledger.tasks() {
            if let Some(award) = known.award.filter(|_| view.rules.is_open(known.phase)) {
                queue.failures.entry(task).or_default().add(award.agent.node());
            }
        }
        queue
    }

    /// Puts a task whose round begins at the end of the queue.
    pub(super) fn enter(&mut self, task: TaskId, is_backing_off: bool, view: View<'_, impl Rules>) {
        let Some(known) = view.ledger.task(task) else { return };
        self.issued = self.issued.saturating_add(1);
        let place = Place { number: self.issued, task };
        let failures = self.failures.get(&task).cloned().unwrap_or_default();
        let audience = Audience::new(known.terms.needs, failures, is_backing_off);

        // Without a backlog, `propose` would only take the task out of its group again.
        let is_alone =
            self.tickets.is_empty() && known.terms.touches.is_empty() && self.team.count_silent() == 0;
        let sponsor = if is_alone { self.find_sponsor(&audience, view) } else { None };
        self.first = self.first.or(sponsor.map(|node| (task, node)));
        self.file(Ticket { place, audience, spot: sponsor.map_or(Spot::Waiting, Spot::Held) });
    }

    /// Follows a change of the ledger.
    pub(super) fn observe(&mut self, event: Event, view: View<'_, impl Rules>) {
        match event {
            Event::Joined { agent } => self.join(agent.node(), view),
            Event::Left { agent } => self.leave(agent.node(), view),
            Event::Reannounced { task, .. } => self.end_round(task, view),
            Event::Awarded { task, tenure, .. } => {
                self.end_round(task, view);
                self.fill_slot(tenure.agent.node(), view);
            }
            Event::Released { task, tenure, next: Some(_), .. } => {
                self.failures.entry(task).or_default().add(tenure.agent.node());
                self.end_award(task, tenure.agent, view);
            }
            Event::Released { task, tenure, next: None, .. }
            | Event::Accepted { task, tenure, .. }
            | Event::Cancelled { task, tenure: Some(tenure) } => {
                self.failures.remove(&task);
                self.end_award(task, tenure.agent, view);
            }
            Event::Cancelled { task, tenure: None } | Event::Unallocated { task, .. } => {
                self.failures.remove(&task);
                self.end_round(task, view);
            }
            Event::Created { .. } | Event::Forgotten { .. } => {}
        }
    }

    /// Notes a bid within the reserve.
    #[inline]
    pub(super) fn note_bid(&mut self, node: NodeId) {
        self.hear_from(node);
        self.team.reset_lookahead(node);
    }

    /// Notes that the contractor does not want the task in this round. A slot that it holds for the task goes to the next one.
    pub(super) fn note_pass(&mut self, task: TaskId, node: NodeId) {
        self.hear_from(node);
        let Some(mut ticket) = self.take(task) else { return };

        if ticket.spot == Spot::Held(node) {
            ticket.spot = Spot::Waiting;
            self.team.extend_lookahead(node);
        }
        ticket.audience.set_passed(node, true);
        self.file(ticket);
    }

    /// Notes a refusal for lack of room. If the ledger shows room, no later change of it will tell when to ask again.
    pub(super) fn note_busy(&mut self, node: NodeId) {
        self.hear_from(node);
        if self.team.has_room(node) {
            self.pause(node, None);
        }
    }

    /// Notes an answer that comes after its round has ended. Returns whether it was expected, as a silent contractor's sign of life.
    pub(super) fn note_late_answer(&mut self, node: NodeId, task: TaskId, round: Round) -> bool {
        let is_expected = self.expects_answer(node, task, round);
        if is_expected {
            self.hear_from(node);
        }
        is_expected
    }

    /// Notes that the contractor has let the time for bids pass. Nothing waits for it until it has answered again.
    pub(super) fn note_silence(&mut self, node: NodeId) {
        if self.team.set_silent(node, true) {
            self.review_all_groups();
        }
    }

    /// Ends the pause of a contractor.
    pub(super) fn resume(&mut self, node: NodeId) {
        self.team.resume(node);
        self.leads.push(Lead::Room(node));
    }

    /// Lets the contractors that have failed at the task try again.
    pub(super) fn end_backoff(&mut self, task: TaskId) {
        if let Some(mut ticket) = self.take(task) {
            ticket.audience.end_backoff();
            self.file(ticket);
        }
    }

    /// Takes back a task that no bid has won. It keeps its place. The bidders in `lapsed` will be asked again, and those in
    /// `unchosen` will not.
    pub(super) fn put_back(&mut self, task: TaskId, lapsed: &[NodeId], unchosen: &[NodeId]) {
        let Some(mut ticket) = self.take(task) else { return };

        for &node in lapsed {
            ticket.audience.set_passed(node, false);
        }
        for &node in unchosen {
            ticket.audience.set_passed(node, true);
        }
        self.file(Ticket { spot: Spot::Waiting, ..ticket });
    }

    /// Lets younger tasks have the things of a task that nobody wants.
    pub(super) fn note_unwanted(&mut self, task: TaskId, view: View<'_, impl Rules>) {
        if let Some(ticket) = self.tickets.get(&task) {
            self.release_things(ticket.place, view);
            self.unblock(task);
        }
    }

    /// Wakes the tasks that are next in line for the things that this one touches.
    pub(super) fn free_things(&mut self, task: TaskId, view: View<'_, impl Rules>) {
        if self.things.is_empty() {
            return;
        }

        for thing in view.ledger.task(task).into_iter().flat_map(|known| &known.terms.touches) {
            if let Some(next) = self.things.first_in_line(thing) {
                self.unblock(next.task);
            }
        }
    }
}

/// What the manager asks the queue.
impl Queue {
    /// The next thing to do. The manager asks at the end of each step, until there is none.
    #[inline]
    pub(super) fn propose(&mut self, view: View<'_, impl Rules>) -> Option<Proposal> {
        if self.first.is_none() && self.leads.is_empty() { None } else { self.follow_leads(view) }
    }

    fn follow_leads(&mut self, view: View<'_, impl Rules>) -> Option<Proposal> {
        if let Some((task, node)) = self.first.take() {
            return Some(self.ask(task, Some(node), view));
        }

        while let Some(lead) = self.leads.pop() {
            let node = match &lead {
                Lead::Room(node) => Some(*node),
                Lead::Work(audience) if self.waiting.contains_key(audience) => {
                    self.find_sponsor(audience, view)
                }
                Lead::Work(_) => None,
                Lead::Newcomer(task) => return Some(self.ask(*task, None, view)),
                Lead::Pause(node) => return Some(Proposal::Pause(*node)),
            };

            if let Some(node) =
                node.filter(|node| !self.waiting.is_empty() && self.team.wants_task(*node, view))
                && let Some(place) = self.oldest_for(node, view)
            {
                // The contractor may have further slots, and the audience further tasks.
                self.leads.push(lead);
                if self.offer(place, node, view) {
                    return Some(self.ask(place.task, Some(node), view));
                }
            } else if let Lead::Room(node) = lead {
                self.team.reset_lookahead_if_idle(node);
            }
        }
        None
    }

    /// Whether the task may start now: no other task has one of its things, and no older one waits for them.
    pub(super) fn may_start(&self, task: TaskId, known: &Task, view: View<'_, impl Rules>) -> bool {
        known.terms.touches.is_empty()
            || self.tickets.get(&task).is_none_or(|ticket| self.has_things(ticket.place, known, view))
    }

    /// Whether this bidder may win: nobody who has failed less often is left, and no older task needs its room.
    pub(super) fn may_win(&self, task: TaskId, node: NodeId, view: View<'_, impl Rules>) -> bool {
        self.tickets.get(&task).is_none_or(|ticket| {
            // A window chooses among its tasks by their costs, not by their age.
            let has_room = view.windows || self.has_room_for(ticket.place, node, view);
            has_room && !ticket.audience.prefers_another(node, &self.team, view)
        })
    }

    /// Whether all contractors have answered, except those that were already silent.
    #[inline]
    pub(super) fn has_heard_enough(&self, auction: &Auction) -> bool {
        auction.is_complete()
            || auction.count_silent() <= self.team.count_silent()
                && auction.silent().all(|node| self.team.is_silent(node))
    }

    /// Whether some contractor may still take the task in this round, once it has room or its turn.
    pub(super) fn is_awaited(&self, task: TaskId, auction: &Auction, view: View<'_, impl Rules>) -> bool {
        let is_gone = |node: NodeId| self.team.is_silent(node) && auction.is_silent(node);
        self.tickets.get(&task).is_some_and(|ticket| {
            if matches!(ticket.spot, Spot::Held(_)) {
                return true;
            }
            let mut left = ticket.audience.candidates(view).filter(|node| !is_gone(*node));
            left.any(|node| view.rules.waits_for(self.team.has_room(node)))
        })
    }

    /// How often this contractor has failed at the task.
    pub(super) fn failures(&self, task: TaskId, node: NodeId) -> u32 {
        self.failures.get(&task).map_or(0, |failures| failures.of(node))
    }

    /// Whether an answer to this announcement would show that a silent contractor is alive.
    pub(super) fn expects_answer(&self, node: NodeId, task: TaskId, round: Round) -> bool {
        self.team.is_silent(node) && self.team.probe(node) == Some((task, round))
    }

    /// Whether the contractor has let the time for bids pass, and has not answered since.
    pub(super) fn is_silent(&self, node: NodeId) -> bool {
        self.team.is_silent(node)
    }

    /// Whether the contractor waits for its [`Timer::Pause`](super::Timer::Pause).
    pub(super) fn is_paused(&self, node: NodeId) -> bool {
        self.team.is_paused(node)
    }
}

/// Matching tasks and slots.
impl Queue {
    /// A contractor in this audience that has a free slot.
    fn find_sponsor(&self, audience: &Audience, view: View<'_, impl Rules>) -> Option<NodeId> {
        audience.with_room(&self.team, view).find(|node| self.team.wants_task(*node, view))
    }

    /// The groups of waiting tasks that this contractor may take.
    fn groups_for(&self, node: NodeId, view: View<'_, impl Rules>) -> impl Iterator<Item = &BTreeSet<Place>> {
        let groups =
            self.waiting.iter().filter(move |(audience, _)| audience.includes(node, &self.team, view));
        groups.map(|(_, places)| places)
    }

    fn oldest_for(&self, node: NodeId, view: View<'_, impl Rules>) -> Option<Place> {
        self.groups_for(node, view).filter_map(BTreeSet::first).min().copied()
    }

    /// Whether the contractor has more free slots than there are older tasks that hold one or wait for one.
    fn has_room_for(&self, place: Place, node: NodeId, view: View<'_, impl Rules>) -> bool {
        let free = self.team.free_slots(node);
        let waiting = self.groups_for(node, view).flat_map(|places| places.range(..place));
        let older = self.team.count_held_before(place, node) + waiting.take(free as usize).count();

        view.rules.leaves_room(u32::try_from(older).unwrap_or(u32::MAX), free)
    }

    fn has_things(&self, place: Place, known: &Task, view: View<'_, impl Rules>) -> bool {
        !view.kept.is_disturbed(known, view.ledger, view.rules)
            && self.things.is_first(place, &known.terms.touches, view.rules)
    }

    /// Gives the task a slot of this contractor. Returns `false` if the task turns out to be blocked.
    fn offer(&mut self, place: Place, node: NodeId, view: View<'_, impl Rules>) -> bool {
        // A silent contractor may be dead. It is asked now and then, but the task stays available to the others.
        if self.team.is_silent(node) {
            return true;
        }

        let Some(ticket) = self.take(place.task) else { return false };
        let Some(known) = view.ledger.task(place.task) else { return false };
        self.things.line_up(place, &known.terms.touches);

        let may_start = self.has_things(place, known, view);
        self.file(Ticket { spot: if may_start { Spot::Held(node) } else { Spot::Blocked }, ..ticket });
        may_start
    }

    /// Proposes to announce the task to all of its audience that have room.
    fn ask(&mut self, task: TaskId, sponsor: Option<NodeId>, view: View<'_, impl Rules>) -> Proposal {
        let nodes =
            self.tickets.get(&task).map_or_else(Vec::new, |ticket| ticket.audience.to_ask(&self.team, view));

        // The auction will not wait for the silent ones. So each gets a timer of its own, within which its answer counts as a sign of life.
        if self.team.count_silent() > 0 {
            let probe = view.ledger.task(task).map(|known| (task, known.round));
            for &node in &nodes {
                if self.team.is_silent(node) {
                    self.pause(node, probe);
                }
            }
        }
        Proposal::Ask { task, nodes, sponsor }
    }
}

/// Bookkeeping.
impl Queue {
    fn join(&mut self, node: NodeId, view: View<'_, impl Rules>) {
        self.team.update(node, view);
        self.leads.push(Lead::Room(node));
        self.leads.extend(self.team.held_tasks().map(Lead::Newcomer));
    }

    fn leave(&mut self, node: NodeId, view: View<'_, impl Rules>) {
        for task in self.team.tasks_held_by(node) {
            self.put_back(task, &[], &[]);
        }
        self.team.update(node, view);
        self.review_all_groups();
    }

    fn end_round(&mut self, task: TaskId, view: View<'_, impl Rules>) {
        if let Some(ticket) = self.take(task) {
            self.release_things(ticket.place, view);
        }
        if self.tickets.is_empty() {
            self.issued = 0;
        }
    }

    /// The slot may have been held for a younger task, which then needs another one.
    fn fill_slot(&mut self, node: NodeId, view: View<'_, impl Rules>) {
        self.team.update(node, view);
        while !self.tickets.is_empty()
            && let Some(task) = self.team.held_in_vain(node).filter(|_| !view.windows)
        {
            self.put_back(task, &[], &[]);
        }
    }

    fn end_award(&mut self, task: TaskId, agent: AgentId, view: View<'_, impl Rules>) {
        self.team.update(agent.node(), view);
        self.resume(agent.node());
        self.free_things(task, view);
    }

    #[inline]
    fn hear_from(&mut self, node: NodeId) {
        if self.team.set_silent(node, false) {
            self.leads.push(Lead::Room(node));
        }
    }

    fn pause(&mut self, node: NodeId, probe: Option<(TaskId, Round)>) {
        if self.team.pause(node, probe) {
            self.leads.push(Lead::Pause(node));
        }
    }

    /// A contractor is gone, so those that have failed more often than it may now be asked.
    fn review_all_groups(&mut self) {
        self.leads.extend(self.waiting.keys().cloned().map(Lead::Work));
    }

    fn release_things(&mut self, place: Place, view: View<'_, impl Rules>) {
        if !self.things.is_empty()
            && let Some(known) = view.ledger.task(place.task)
        {
            self.things.leave(place, &known.terms.touches);
            self.free_things(place.task, view);
        }
    }

    fn unblock(&mut self, task: TaskId) {
        if self.tickets.get(&task).is_some_and(|ticket| ticket.spot == Spot::Blocked) {
            self.put_back(task, &[], &[]);
        }
    }

    /// Stores a ticket, and lists its task in its spot.
    fn file(&mut self, ticket: Ticket) {
        match ticket.spot {
            Spot::Waiting => {
                let group = self.waiting.entry(ticket.audience.clone()).or_default();
                // A contractor with a free slot would have taken the earlier tasks of the group.
                if group.is_empty() {
                    self.leads.push(Lead::Work(ticket.audience.clone()));
                }
                group.insert(ticket.place);
            }
            Spot::Held(node) => self.team.hold(node, ticket.place),
            Spot::Blocked => {}
        }
        self.tickets.insert(ticket.place.task, ticket);
    }

    /// Undoes [`Queue::file`].
    fn take(&mut self, task: TaskId) -> Option<Ticket> {
        let ticket = self.tickets.remove(&task)?;
        match ticket.spot {
            Spot::Waiting => {
                if let Entry::Occupied(mut group) = self.waiting.entry(ticket.audience.clone()) {
                    group.get_mut().remove(&ticket.place);
                    if group.get().is_empty() {
                        group.remove();
                    }
                }
            }
            Spot::Held(node) => {
                self.team.let_go(node, ticket.place);
                self.leads.push(Lead::Room(node));
            }
            Spot::Blocked => {}
        }
        Some(ticket)
    }
}
