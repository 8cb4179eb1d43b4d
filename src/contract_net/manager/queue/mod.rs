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
mod matching;
mod recalls;
mod team;
mod things;
mod tickets;
mod unanswered;

use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;

use crate::contract_net::ids::{AgentId, Round, TaskId};
use crate::contract_net::ledger::{Event, Ledger, Task};
use crate::contract_net::manager::auction::Auction;
use crate::contract_net::manager::cancelled::Kept;
use crate::contract_net::manager::unawarded::Outlook;
use crate::contract_net::rules::Rules;
use crate::node::NodeId;
use crate::relabel::Relabel;

use audience::{Audience, Failures};
use matching::Lead;
use recalls::Recall;
use team::Team;
use things::Things;
use tickets::{Place, Spot, Ticket};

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
    /// The members that have been left with only tasks that they have passed on.
    recalls: BTreeMap<NodeId, Recall>,
    things: Things,
    /// What [`Queue::propose`] has yet to look at. It is empty between two steps.
    leads: Vec<Lead>,
    /// A task that has entered the empty queue in this step. It is announced before all others.
    first: Option<TaskId>,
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
    /// Asks these contractors to bid, in ascending order.
    Ask { task: TaskId, nodes: Vec<NodeId> },
    /// Starts the timer that ends this contractor's pause.
    Pause(NodeId),
    /// Asks this contractor again for the task, if there is one, and starts the wait before its next recall.
    Recall { node: NodeId, task: Option<TaskId>, doublings: u8 },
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
        let place = self.last_place(task);
        let failures = self.failures.get(&task).cloned().unwrap_or_default();
        let audience = Audience::new(known, failures, is_backing_off);

        // Without a backlog, `propose` would only take the task out of its group again.
        let is_alone =
            self.tickets.is_empty() && known.terms.touches.is_empty() && self.team.count_silent() == 0;
        let holder = if is_alone { self.find_free_slot(&audience, view) } else { None };
        self.first = self.first.or(holder.map(|_| task));
        let spot = holder.map_or(Spot::Waiting, Spot::Held);
        self.file(Ticket { place, audience, spot, missed_deadlines: 0 });
    }

    /// Moves a task that has just entered the queue ahead of all others.
    pub(super) fn move_to_front(&mut self, task: TaskId) {
        if self.tickets.len() > 1
            && let Some(ticket) = self.take(task)
        {
            self.file(Ticket { place: Place::front(task), ..ticket });
        }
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
                let failures = self.failures.entry(task).or_default();
                failures.drop_forgotten_agents(view.ledger);
                failures.add(tenure.agent.node());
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
            Event::Created { .. } | Event::Detached { .. } => {}
            Event::Forgotten { .. } | Event::AgentForgotten { .. } => {}
        }
    }

    /// Notes a bid within the reserve.
    #[inline]
    pub(super) fn note_bid(&mut self, node: NodeId) {
        self.hear_from(node);
        self.team.reset_lookahead(node);
        self.end_wait(node, 0);
    }

    /// Notes that the contractor does not want the task in this round. A slot that it holds for the task goes to the next one.
    pub(super) fn note_pass(&mut self, task: TaskId, node: NodeId) {
        self.hear_from(node);
        self.delay_recall(node);
        let Some(mut ticket) = self.take(task) else { return };

        if ticket.spot == Spot::Held(node) {
            ticket.spot = Spot::Waiting;
            self.team.extend_lookahead(node);
        }
        ticket.audience.set_passed(node, true);
        self.file(ticket);
    }

    /// Forgets the pass of a contractor that has left, so that it is asked at once if it joins again.
    pub(super) fn forget_pass(&mut self, task: TaskId, node: NodeId) {
        if self.tickets.get(&task).is_some_and(|ticket| ticket.audience.has_passed(node))
            && let Some(mut ticket) = self.take(task)
        {
            ticket.audience.set_passed(node, false);
            self.file(ticket);
        }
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

    /// Lets the contractors that had to wait for the task's backoff bid for it.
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

    /// Lets younger tasks have the things of a task that no contractor is expected to take.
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
    /// Whether the task may start now: no other task has one of its things, and no older one waits for them.
    pub(super) fn may_start(&self, task: TaskId, known: &Task, view: View<'_, impl Rules>) -> bool {
        known.terms.touches.is_empty()
            || self.tickets.get(&task).is_none_or(|ticket| self.has_things(ticket.place, known, view))
    }

    /// Whether this bidder may win: nobody who has failed less often is left, and no older task needs its room.
    pub(super) fn may_win(&self, task: TaskId, node: NodeId, view: View<'_, impl Rules>) -> bool {
        self.tickets.get(&task).is_none_or(|ticket| {
            // A window chooses among its tasks by their costs, not by their age.
            let has_rivals = !view.windows && self.tickets.len() > 1;
            // A slow bid must still win after its task has given way, or a slow team would do nothing.
            let has_room =
                !has_rivals || ticket.has_given_way() || self.has_room_for(ticket.place, node, view);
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

    /// Whether some contractor may still take the task in this round.
    pub(super) fn outlook(&self, task: TaskId, auction: &Auction, view: View<'_, impl Rules>) -> Outlook {
        // With the published rules, every open task has a ticket. A mutant's rules may break that.
        let Some(Ticket { audience, spot, .. }) = self.tickets.get(&task) else { return Outlook::Unwanted };
        let is_gone = |node: NodeId| self.team.is_silent(node) && auction.is_silent(node);
        let is_awaited = |node: NodeId| !is_gone(node) && view.rules.waits_for(self.team.has_room(node));
        if matches!(spot, Spot::Held(_)) || audience.candidates(view).any(is_awaited) {
            return Outlook::Awaited;
        }

        let has_pass = audience.passers().next().is_some();
        let is_unstaffed = !has_pass && audience.candidates(view).next().is_none();
        let is_absent = is_unstaffed || audience.candidates(view).any(is_gone);

        // A higher reserve may win over those who have passed, so a dead member must not hold it down.
        if is_absent && view.rules.waits_for_absent(audience.is_raise_due()) {
            Outlook::Absent
        } else {
            Outlook::Unwanted
        }
    }

    /// How many awards of the task have ended without a result.
    pub(super) fn failures(&self, task: TaskId) -> u32 {
        self.failures.get(&task).map_or(0, Failures::total)
    }

    /// Whether the contractor was silent when it got this announcement, and its pause has run since.
    pub(super) fn expects_answer(&self, node: NodeId, task: TaskId, round: Round) -> bool {
        self.team.probe(node) == Some((task, round))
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
        self.recalls.remove(&node);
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
}
