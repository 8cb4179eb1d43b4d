//! Ties `Manager` to `spec/one-worker.lisp`.

use std::mem::take;

use althing::contract_net::ledger::Command;
use althing::contract_net::manager::Timer;
use althing::contract_net::{AwardRule, Claim, Ledger, Manager, Message, Phase, TaskId};
use althing::{Durable, Event, Machine, NodeId, Op};

use super::{Locals, message_facts, rank};
use crate::any::Any;
use crate::one_worker::manager::is_consistent;
use crate::ties::{Mode, Recorder, node};

/// The constant `manager` of the specification.
const MANAGER: u128 = (1 << u32::BITS) + 1;

/// One step or restart.
pub(crate) struct Tie {
    task: TaskId,
    /// Any number that differs between the starts of the manager.
    life: u64,
    /// What is durable so far.
    disk: Ledger,
    unsynced: Vec<Command>,
    out: Any,
}

/// What a ledger says about the judged task.
#[derive(Clone, Copy, PartialEq, Default)]
struct Standing {
    epoch: u128,
    holder: Option<NodeId>,
    is_closed: bool,
}

impl Tie {
    /// After a crash, no lease is `running`.
    pub(crate) fn begin(task: TaskId, life: u64, disk: Ledger, running: Option<Claim>, out: &Any) -> Self {
        let standing = Standing::of(task, &disk);
        let mut tie = Self { task, life, disk, unsynced: Vec::new(), out: Any { ..*out } };
        tie.state(Mode::Know, standing, running);
        if tie.disk.task(task).is_none() {
            tie.out.initial();
        }
        tie.facts(Mode::Know, standing);
        tie
    }

    pub(crate) fn receive(&mut self, event: &Event<Manager<impl AwardRule>>) {
        match *event {
            Event::Message { from, message } => {
                message_facts(Mode::Know, self.task, from, message, &mut self.out)
            }
            Event::Timer(Timer::Lease(task, epoch, claim)) if task == self.task => {
                self.out.fact(Mode::Know, "waited", &[epoch.get().into(), rank(claim), self.life.into()]);
            }
            Event::Timer(_) | Event::Input(_) => {}
        }
    }

    pub(crate) fn finish<A: AwardRule>(
        mut self,
        ops: impl Iterator<Item = Op<Manager<A>>>,
        after: &Manager<A>,
    ) {
        ops.for_each(|op| self.perform(op));
        assert!(self.unsynced.is_empty());
        // The next step begins with the copy in memory, and a checkpoint stores `durable()`.
        for ledger in [&*after.ledger, &after.durable()] {
            self.state(Mode::Claim, Standing::of(self.task, ledger), after.lease(self.task));
        }
    }

    /// A crash can leave any write as the last one, so the disk must match the specification after each.
    pub(crate) fn store(&mut self, command: &Command) {
        let before = Standing::of(self.task, &self.disk);
        Durable::apply(&mut self.disk, command);
        assert!(is_consistent(&self.disk));
        let after = Standing::of(self.task, &self.disk);
        if after == before {
            return;
        }
        match after {
            Standing { is_closed: true, .. } => self.out.act("close", &[]),
            Standing { holder: Some(holder), epoch, .. } => self.out.act("award", &[node(holder), epoch]),
            Standing { holder: None, .. } => self.out.act("release", &[]),
        }
        self.facts(Mode::Claim, after);
        self.state(Mode::Claim, after, None);
    }

    fn perform(&mut self, op: Op<Manager<impl AwardRule>>) {
        match op {
            Op::Write(command) => self.unsynced.push(command),
            Op::Sync => take(&mut self.unsynced).iter().for_each(|command| self.store(command)),
            Op::Send { to, message } => self.send(to, message),
            Op::Arm(Timer::Lease(task, epoch, claim)) if task == self.task => {
                self.out.act("wait", &[epoch.get().into(), rank(claim)]);
            }
            // The specification lets a stopped timer expire all the same.
            Op::Arm(_) | Op::Disarm(_) | Op::Output(_) => {}
        }
    }

    fn send(&mut self, to: NodeId, message: Message) {
        match message {
            Message::Go { task, epoch, claim } if task == self.task => {
                self.out.act("grant", &[node(to), epoch.get().into(), rank(claim)]);
            }
            Message::ReportAck { task, epoch, .. } | Message::Cancel { task, epoch } if task == self.task => {
                self.out.act("dismiss", &[node(to), epoch.get().into()]);
            }
            // Any other message may only repeat facts.
            _ => {}
        }
        message_facts(Mode::Claim, self.task, to, message, &mut self.out);
    }

    fn state(&mut self, mode: Mode, Standing { epoch, holder, is_closed }: Standing, running: Option<Claim>) {
        let locals = Locals {
            epoch,
            holder,
            is_closed,
            running: rank(running),
            life: self.life.into(),
            ..Locals::default()
        };
        locals.record(mode, MANAGER, &mut self.out);
    }

    fn facts(&mut self, mode: Mode, Standing { epoch, holder, .. }: Standing) {
        if holder.is_some() {
            self.out.fact(mode, "awarded", &[node(holder), epoch]);
        }
    }
}

impl Standing {
    fn of(task: TaskId, ledger: &Ledger) -> Self {
        let Some(record) = ledger.task(task) else {
            return Self { is_closed: ledger.forgotten >= Some(task), ..Self::default() };
        };
        let is_closed = record.phase.is_terminal();
        let in_force = record.award.filter(|_| record.phase == Phase::Awarded);
        Self {
            // A closed task may be forgotten, so nothing may depend on its epoch.
            epoch: if is_closed { 0 } else { record.epoch.get().into() },
            holder: in_force.map(|award| award.agent.node()),
            is_closed,
        }
    }
}
