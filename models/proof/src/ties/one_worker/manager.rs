//! Ties `Manager` to `spec/one-worker.lisp`.

use std::mem::take;

use althing::contract_net::ledger::Command;
use althing::contract_net::manager::Timer;
use althing::contract_net::{
    AwardRule, Claim, Ledger, Manager, Message, Participant, Phase, TaskId, participant,
};
use althing::observe::{Cause, Step};
use althing::{Durable, Event, Machine, NodeId, Op};

use super::{Locals, message_facts, rank};
use crate::ties::{Mode, Recorder, is_forgotten, node};

/// The constant `manager` of the specification.
const MANAGER: u128 = (1 << u32::BITS) + 1;

/// One step or restart.
pub(crate) struct Tie<'a, O> {
    task: TaskId,
    /// Any number that differs between the starts of the manager.
    life: u64,
    /// What is durable so far.
    disk: Ledger,
    unsynced: Vec<Command>,
    out: &'a mut O,
}

/// What a ledger says about the judged task.
#[derive(Clone, Copy, PartialEq, Default)]
struct Standing {
    epoch: u128,
    holder: Option<NodeId>,
    is_closed: bool,
}

/// An explored step of a participant that is a manager.
pub(super) fn step<A: AwardRule>(
    step: &Step<'_, Participant<A>>,
    before: &Manager<A>,
    after: &Manager<A>,
    task: TaskId,
    out: &mut impl Recorder,
) {
    // `life` counts restarts. Each step is judged by itself and contains none, so any value will do.
    let life = 0;
    let running = match step.cause {
        Cause::Event(_) => before.lease(task),
        Cause::Restart => None,
    };
    let mut tie = Tie::begin(task, life, step.disk.ledger.clone(), running, out);

    match step.cause {
        Cause::Event(&Event::Message { from, message }) => {
            tie.receive::<A>(&Event::Message { from, message })
        }
        Cause::Event(&Event::Timer(participant::Timer::Manager(timer))) => {
            tie.receive::<A>(&Event::Timer(timer))
        }
        // No input justifies a release or a grant.
        Cause::Event(Event::Timer(_) | Event::Input(_)) | Cause::Restart => {}
    }

    let ops = step.performed.iter().map(|op| match *op {
        Op::Write(participant::Write::Manager(ref command)) => Op::Write(command.clone()),
        Op::Sync => Op::Sync,
        Op::Send { to, message } => Op::Send { to, message },
        Op::Arm(participant::Timer::Manager(timer)) => Op::Arm(timer),
        Op::Disarm(participant::Timer::Manager(timer)) => Op::Disarm(timer),
        Op::Output(participant::Output::Manager(output)) => Op::Output(output),
        Op::Write(_) | Op::Arm(_) | Op::Disarm(_) | Op::Output(_) => panic!("a manager acts as a contractor"),
    });
    if step.crashed {
        // A write can survive a crash without its sync.
        ops.for_each(|op| tie.perform(op));
        tie.sync();
    } else {
        tie.finish(ops, after);
    }
}

/// The invariant of the disk: a task is open or awarded only if its dependencies are done, and an awarded task has a holder.
pub(crate) fn is_consistent(ledger: &Ledger) -> bool {
    let is_done = |task: &TaskId| ledger.task(*task).is_some_and(|record| record.phase == Phase::Done);
    let mut begun =
        ledger.tasks().filter(|(_, record)| matches!(record.phase, Phase::Bidding | Phase::Awarded));
    begun.all(|(_, record)| {
        record.terms.after.iter().all(is_done) && (record.phase == Phase::Bidding || record.award.is_some())
    })
}

impl<'a, O: Recorder> Tie<'a, O> {
    /// After a crash, no lease is `running`.
    pub(crate) fn begin(
        task: TaskId,
        life: u64,
        disk: Ledger,
        running: Option<Claim>,
        out: &'a mut O,
    ) -> Self {
        let standing = Standing::of(task, &disk);
        let mut tie = Self { task, life, disk, unsynced: Vec::new(), out };
        tie.state(Mode::Know, standing, running);
        if tie.disk.task(task).is_none() {
            tie.out.initial();
        }
        tie.facts(Mode::Know, standing);
        tie
    }

    pub(crate) fn receive<A: AwardRule>(&mut self, event: &Event<Manager<A>>) {
        match *event {
            Event::Message { from, message } => message_facts(Mode::Know, self.task, from, message, self.out),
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
        for ledger in [after.ledger(), &after.durable()] {
            self.state(Mode::Claim, Standing::of(self.task, ledger), after.lease(self.task));
        }
    }

    /// A crash can leave any write as the last one, so the disk must match the specification after each.
    fn store(&mut self, command: &Command) {
        let before = Standing::of(self.task, &self.disk);
        Durable::apply(&mut self.disk, command);
        assert!(
            is_consistent(&self.disk),
            "a task has begun before its dependencies are done, or lacks its holder"
        );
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
            Op::Sync => self.sync(),
            Op::Send { to, message } => self.send(to, message),
            Op::Arm(Timer::Lease(task, epoch, claim)) if task == self.task => {
                self.out.act("wait", &[epoch.get().into(), rank(claim)]);
            }
            // The specification lets a stopped timer expire all the same.
            Op::Arm(_) | Op::Disarm(_) | Op::Output(_) => {}
        }
    }

    fn sync(&mut self) {
        take(&mut self.unsynced).iter().for_each(|command| self.store(command));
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
        message_facts(Mode::Claim, self.task, to, message, self.out);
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
        locals.record(mode, MANAGER, self.out);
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
            return Self { is_closed: is_forgotten(ledger, task), ..Self::default() };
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
