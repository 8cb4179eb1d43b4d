//! The manager as contractors see it: one node, which crashes now and then.
//!
//! This is where the guarantee of [`Replicated`](althing::replicated) meets those of the contract net. [`OneManager`]
//! runs a single, plain manager beside the replicas. It takes the steps that the replicated one takes, as soon as they
//! are committed. When another replica takes over, it crashes and restarts from its disk. So everything that was claimed
//! about a plain manager can be checked here, with the same functions. And in each step, the manager that really runs
//! must be equal to this one.

use std::collections::{BTreeSet, VecDeque};
use std::mem;

use althing::contract_net::Message;
use althing::contract_net::participant::{Disk, Output as Told};
use althing::observe::{Cause, History, Step};
use althing::raft::{self, Command as _, Index, LogWrite, Position};
use althing::replicated::{self, Incarnation, Input, Output as Reported, Rules, Timer};
use althing::{Durable, Event, Machine, NodeId, Op, Outbox};

use crate::contract_net::Node;

use super::MANAGER;
use super::member::{Member, Output, Replica, Write, for_contractor, for_replica};

/// What has happened to a single manager and its contractors, as `H` records it.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct OneManager<H> {
    /// What has happened so far.
    pub past: H,
    /// The manager after the steps in `past`. `None` until it first runs.
    manager: Option<Node>,
    /// Its disk.
    disk: Disk,
    /// The latest incarnation that has begun.
    latest: Incarnation,
    /// What it has done since. These steps are not known to be committed yet.
    open: VecDeque<Taken>,
    /// What it has said, and to whom.
    said: BTreeSet<(NodeId, Message)>,
    /// What it has reported to its application.
    reported: Vec<Told>,
    /// Whether the manager that really runs has ever differed from this one.
    pub differs: bool,
    /// Whether a contractor or the application has heard anything that this manager had not said.
    pub is_contradicted: bool,
}

/// A step of the manager.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Taken {
    /// `None` for a restart.
    event: Option<Event<Node>>,
    ops: Vec<Op<Node>>,
    after: Node,
    /// The last entry of the log before the step.
    last: Index,
    /// The entry for which the effects of the step wait. Then it has happened, even if its effects are still held back and
    /// may get lost.
    until: Index,
}

impl Taken {
    fn new(event: Option<Event<Node>>, mut out: Outbox<Node>, after: Node, last: Index) -> Self {
        Self { event, ops: out.drain().collect(), after, last, until: last }
    }

    fn writes(&self) -> u64 {
        self.ops.iter().filter(|op| matches!(op, Op::Write(_))).count() as u64
    }
}

impl<H: History<Node>, R: Rules> History<Member<R>> for OneManager<H> {
    fn observe(&mut self, step: &Step<'_, Member<R>>) {
        match (step.before, step.after) {
            (Member::Contractor(before), Member::Contractor(after)) => {
                let event = match step.cause {
                    Cause::Restart => None,
                    Cause::Event(event) => match for_contractor(event.clone()).map(|it| before.translate(it))
                    {
                        Some(Some(event)) => Some(event),
                        Some(None) | None => return,
                    },
                };
                if let Some(Event::Message { from: MANAGER, message }) = &event {
                    self.is_contradicted |= !self.said.contains(&(step.node, *message));
                }
                self.past.observe(&Step {
                    node: step.node,
                    cause: event.as_ref().map_or(Cause::Restart, Cause::Event),
                    before: before.inner(),
                    disk: &step.disk.contractor,
                    performed: &said_by_contractor(step.performed),
                    after: after.inner(),
                    crashed: step.crashed,
                });
            }
            (Member::Replica(before), Member::Replica(after)) => self.follow(step, before, after),
            (Member::Contractor(_), Member::Replica(_)) | (Member::Replica(_), Member::Contractor(_)) => {}
        }
    }
}

/// What a contractor has done, as if there were only one manager.
fn said_by_contractor<R: Rules>(performed: &[Op<Member<R>>]) -> Vec<Op<Node>> {
    let translate = |op: &Op<Member<R>>| {
        Some(match op {
            Op::Write(Write::Contractor(write)) => Op::Write(write.clone()),
            Op::Output(Output::Contractor(output)) => Op::Output(*output),
            // It sends the same to each replica. The first is enough.
            Op::Send { to, message: replicated::Message::Machine(message) } if *to == MANAGER => {
                Op::Send { to: MANAGER, message: *message }
            }
            // No property of the contract net looks at these.
            Op::Sync | Op::Arm(_) | Op::Disarm(_) => return None,
            Op::Write(_) | Op::Output(_) | Op::Send { .. } => return None,
        })
    };
    performed.iter().filter_map(translate).collect()
}

impl<H: History<Node>> OneManager<H> {
    /// The manager. `None` until it first runs.
    pub fn manager(&self) -> Option<&Node> {
        self.manager.as_ref()
    }

    /// Follows a step of a replica.
    fn follow<R: Rules>(&mut self, step: &Step<'_, Member<R>>, before: &Replica<R>, after: &Replica<R>) {
        if let Cause::Event(event) = step.cause
            && before.incarnation() == Some(self.latest)
            && let Some(event) = for_replica(event.clone())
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
            Op::Output(Output::Replica(Reported::Machine(told))) => !self.reported.contains(told),
            _ => false,
        });
        if after.incarnation() == Some(self.latest) {
            let latest = self.open.back().map(|taken| &taken.after);
            self.differs |= after.machine() != latest.or(self.manager.as_ref());
        }
    }

    /// The manager handles an event. `last` is the last entry of the log, which refuses writes above `write_bytes`.
    fn take<R: Rules>(&mut self, event: Event<Replica<R>>, last: Index, write_bytes: u64) {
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
        let is_too_large = |op: &Op<Node>| matches!(op, Op::Write(write) if write.bytes() > write_bytes);
        if self.open.range(first..).flat_map(|taken| &taken.ops).any(is_too_large) {
            self.open.truncate(first);
        }
    }

    /// Steps are final once any replica knows that they are committed.
    fn count_committed<R: Rules>(
        &mut self,
        step: &Step<'_, Member<R>>,
        before: &Replica<R>,
        after: &Replica<R>,
    ) {
        // If a leader without followers crashes in the middle of a step, it has committed only what it told or removed
        // from the log.
        let shows = |op: &Op<Member<R>>| match op {
            Op::Send { message: replicated::Message::Machine(_), .. } => true,
            Op::Output(Output::Replica(Reported::Machine(_))) => true,
            Op::Write(Write::Replica(replicated::Write::Raft(raft::Write::Log(LogWrite::Compact(_))))) => {
                true
            }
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
    fn is_in_log<R: Rules>(&self, replica: &Replica<R>, index: Index) -> bool {
        replica.raft().log().contains(Position { term: self.latest.term, index })
    }

    /// Another replica runs the manager now. To contractors, the earlier one has crashed after its last write that is in
    /// the new log. Perhaps that was in the middle of a step.
    fn take_over<R: Rules>(&mut self, incarnation: Incarnation, before: &Replica<R>, after: &Replica<R>) {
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
        let manager = Node::restart(*after.config().machine(), self.disk.clone(), &mut out);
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
                Op::Send { to, message } => drop(self.said.insert((to, message))),
                Op::Output(output) if !self.reported.contains(&output) => self.reported.push(output),
                Op::Sync | Op::Arm(_) | Op::Disarm(_) | Op::Output(_) => {}
            }
        }
        self.manager = Some(after);
    }
}
