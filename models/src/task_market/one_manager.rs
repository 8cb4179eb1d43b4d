//! The manager as contractors and callers see it: one node, which crashes now and then.
//!
//! [`OneManager`] runs an unreplicated service beside the replicas. It takes the steps that the replicated one takes, as soon as
//! they are committed. When another replica takes over, it crashes and restarts from its disk. In each step, the service that
//! really runs must be equal to this one.

use std::collections::VecDeque;
use std::mem;

use althing::contract_net::jobs::Message;
use althing::contract_net::jobs::service::{Answer, Disk};
use althing::observe::{Cause, History, Step};
use althing::raft::{self, Command as _, Index, LogWrite, Position};
use althing::replicated::{self, Incarnation, Input, Output as Reported, Timer};
use althing::{Durable, Event, Machine, NodeId, Op, Outbox};

use super::environment::KEY;
use super::replica::{Inner, Replica, Write};
use super::{MANAGER, Node, Service};

/// What has happened to a single manager, as `H` records it.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct OneManager<H> {
    /// What has happened so far.
    pub(super) past: H,
    /// The manager after the steps in `past`. `None` until it first runs.
    manager: Option<Service>,
    /// Its disk.
    disk: Disk,
    /// The latest incarnation that has begun.
    latest: Incarnation,
    /// What it has done since. These steps are not known to be committed yet.
    open: VecDeque<Taken>,
    /// What it has said, and to whom.
    said: Vec<(NodeId, Message)>,
    /// What it has reported to its application.
    reported: Vec<(u64, Answer)>,
    /// Whether the manager that really runs has ever differed from this one.
    pub(super) differs: bool,
    /// Whether they have ever differed in the task or the result of the caller's job.
    pub(super) has_other_job: bool,
    /// Whether a contractor or the application has heard anything that this manager had not said.
    pub(super) is_contradicted: bool,
}

/// A step of the manager.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Taken {
    /// `None` for a restart.
    event: Option<Event<Service>>,
    ops: Vec<Op<Service>>,
    after: Service,
    /// The last entry of the log before the step.
    last: Index,
    /// The entry for which the effects of the step wait. Then it has happened, even if its effects are still held back and
    /// may get lost.
    until: Index,
}

impl Taken {
    fn new(event: Option<Event<Service>>, mut out: Outbox<Service>, after: Service, last: Index) -> Self {
        Self { event, ops: out.drain().collect(), after, last, until: last }
    }

    fn writes(&self) -> u64 {
        self.ops.iter().filter(|op| matches!(op, Op::Write(_))).count() as u64
    }
}

impl<H: History<Service>> History<Node> for OneManager<H> {
    fn observe(&mut self, step: &Step<'_, Node>) {
        match (step.before, step.after) {
            // A restore begins another history.
            (Node::Replica(before), Node::Replica(after)) if !after.bounds.restores => {
                self.follow(step, before, &after.inner)
            }
            (Node::Replica(_), _) => {}
            (Node::Contractor(_), _) => {
                // The checker skips a step that changes nothing and has no effects, so a history must not react to it.
                let is_ignored = step.performed.is_empty() && step.before == step.after;
                if let Cause::Event(Event::Message {
                    message: replicated::Message::Machine(message), ..
                }) = step.cause
                {
                    self.is_contradicted |= !is_ignored && !self.said.contains(&(step.node, message.clone()));
                }
            }
        }
    }
}

impl<H: History<Service>> OneManager<H> {
    /// Follows a step of a replica.
    fn follow(&mut self, step: &Step<'_, Node>, replica: &Replica, after: &Inner) {
        let before = &replica.inner;
        if let Cause::Event(event) = step.cause
            && before.incarnation() == Some(self.latest)
            && let Some(event) =
                althing::role::event::<Replica, Node>(event.clone(), Node::into_replica, Node::into_replica)
            && let Some(event) = replica.translate(event)
            && before.handles(&event)
        {
            self.take(event, before.raft().log().last().index, before.config().limits().write_bytes);
        }
        self.count_committed(step, before, after);
        if let Some(incarnation) = after.incarnation()
            && incarnation > self.latest
        {
            self.take_over(incarnation, before, after);
            self.count_committed(step, before, after);
        }
        self.is_contradicted |= step.performed.iter().any(|op| match op {
            Op::Output(Node::Replica(Reported::Machine(told))) => !self.reported.contains(told),
            _ => false,
        });
        if after.incarnation() == Some(self.latest) {
            let latest = self.open.back().map(|taken| &taken.after);
            let expected = latest.or(self.manager.as_ref());
            self.differs |= after.machine() != expected;
            self.has_other_job |= after.machine().map(callers_job) != expected.map(callers_job);
        }
    }

    /// The manager handles an event. `last` is the last entry of the log, which refuses writes above `write_bytes`.
    fn take(&mut self, event: Event<Inner>, last: Index, write_bytes: u64) {
        let events = match event {
            Event::Message { from, message: replicated::Message::Machine(message) } => {
                vec![Event::Message { from, message }]
            }
            Event::Timer(Timer::Machine(_, timer)) => vec![Event::Timer(timer)],
            Event::Input(Input::Machine(inputs)) => inputs.into_iter().map(Event::Input).collect(),
            Event::Message { .. } | Event::Timer(_) | Event::Input(_) => Vec::new(),
        };
        // Events that arrive together are one step: their effects wait for the last write of all.
        let (first, mut last) = (self.open.len(), last);
        for event in events {
            let latest = self.open.back().map(|taken| &taken.after);
            let Some(mut manager) = latest.or(self.manager.as_ref()).cloned() else { return };
            let mut out = Outbox::new();
            manager.step(event.clone(), &mut out);
            let taken = Taken::new(Some(event), out, manager, last);
            last = last.plus(taken.writes());
            self.open.push_back(taken);
        }
        self.open.range_mut(first..).for_each(|taken| taken.until = last);

        // A refused step never happens. The next incarnation has the same term, so its entries could be taken for these.
        let is_too_large = |op: &Op<Service>| matches!(op, Op::Write(write) if write.bytes() > write_bytes);
        if self.open.range(first..).flat_map(|taken| &taken.ops).any(is_too_large) {
            self.open.truncate(first);
        }
    }

    /// Steps are final once any replica knows that they are committed.
    fn count_committed(&mut self, step: &Step<'_, Node>, before: &Inner, after: &Inner) {
        // If a leader without followers crashes in the middle of a step, it has committed only what it told or removed
        // from the log.
        let shows = |op: &Op<Node>| match op {
            Op::Send { message: replicated::Message::Machine(_), .. } => true,
            Op::Output(Node::Replica(Reported::Machine(_))) => true,
            Op::Write(Node::Replica(Write::Replica(replicated::Write::Raft(raft::Write::Log(
                LogWrite::Compact(_),
            ))))) => true,
            Op::Write(_) | Op::Sync | Op::Send { .. } => false,
            Op::Arm(_) | Op::Disarm(_) | Op::Output(_) => false,
        };
        let is_known = !step.crashed || step.performed.iter().any(shows);
        let commit = if is_known { after.raft().commit() } else { before.raft().commit() };
        let runs = after.incarnation() == Some(self.latest);
        while let Some(taken) = self.open.front()
            && taken.until <= commit
            && (runs || self.is_in_log(before, taken.until) || self.is_in_log(after, taken.until))
        {
            if let Some(taken) = self.open.pop_front() {
                self.happened(taken, false);
            }
        }
    }

    /// Whether this entry of the log comes from the latest incarnation.
    fn is_in_log(&self, replica: &Inner, index: Index) -> bool {
        replica.raft().log().contains(Position { term: self.latest.term, index })
    }

    /// Another replica runs the manager now. To contractors, the earlier one has crashed after its last write that is in
    /// the new log. Perhaps that was in the middle of a step.
    fn take_over(&mut self, incarnation: Incarnation, before: &Inner, after: &Inner) {
        let mut open = mem::take(&mut self.open);
        let last_write = open.iter().enumerate().rev().find_map(|(step, taken)| {
            let survives = |write: &u64| {
                let index = taken.last.plus(*write);
                // The log may have been shortened in this step.
                self.is_in_log(before, index) || self.is_in_log(after, index)
            };
            let survivors = (1..=taken.writes()).take_while(survives).count();
            (survivors > 0).then_some((step, survivors))
        });
        if let Some((step, survivors)) = last_write {
            open.truncate(step + 1);
            let last = open.pop_back();
            open.into_iter().for_each(|taken| self.happened(taken, false));
            if let Some(mut taken) = last {
                let places = taken.ops.iter().enumerate().filter(|(_, op)| matches!(op, Op::Write(_)));
                let end = places.take(survivors).last().map_or(0, |(place, _)| place + 1);
                taken.ops.truncate(end);
                self.happened(taken, true);
            }
        }
        self.latest = incarnation;
        let mut out = Outbox::new();
        let manager = Service::restart(*after.config().machine(), self.disk.clone(), &mut out);
        let mut taken = Taken::new(None, out, manager, Index::default());
        taken.until = after.raft().log().last().index;
        taken.last = Index::new(taken.until.get().saturating_sub(taken.writes()));
        self.open.push_back(taken);
    }

    fn happened(&mut self, taken: Taken, crashed: bool) {
        let Taken { event, ops, after, .. } = taken;
        self.past.observe(&Step {
            node: MANAGER,
            cause: event.as_ref().map_or(Cause::Restart, Cause::Event),
            before: self.manager.as_ref().unwrap_or(&after),
            disk: &self.disk,
            performed: &ops,
            after: &after,
            crashed,
        });
        for op in ops {
            match op {
                Op::Write(write) => self.disk.apply(&write),
                Op::Send { to, message } if !self.said.contains(&(to, message.clone())) => {
                    self.said.push((to, message))
                }
                Op::Output(output) if !self.reported.contains(&output) => self.reported.push(output),
                Op::Sync | Op::Arm(_) | Op::Disarm(_) | Op::Send { .. } | Op::Output(_) => {}
            }
        }
        self.manager = Some(after);
    }
}

fn callers_job(service: &Service) -> Option<(&str, Option<&str>)> {
    service.manager().job(KEY).map(|job| (&*job.task, job.result.as_deref()))
}
