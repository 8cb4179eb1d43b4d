//! Ties `Contractor` to `spec/one-worker.lisp`.

use std::mem::take;

use althing::contract_net::contractor::{Input, Output, Promise, Timer, Work, Write};
use althing::contract_net::{
    AwardRule, Claim, Contractor, Epoch, Participant, Promises, TaskId, participant,
};
use althing::observe::{Cause, Step};
use althing::{Durable, Event, Machine, NodeId, Op};

use super::{Locals, message_facts, rank};
use crate::ties::{Mode, Recorder, node};

/// The fence of a task below the floor or in a gap. The contractor takes no award of it, as if it had declined one with an epoch
/// above all others. So any floor and any gap are safe, and the manager need not justify those that it announces.
const ABOVE_ALL_EPOCHS: u128 = 1 << u64::BITS;

/// One step or restart.
pub(crate) struct Tie<'a, O> {
    id: NodeId,
    manager: NodeId,
    task: TaskId,
    /// What is durable so far.
    disk: Promises,
    unsynced: Vec<Write>,
    /// The work before the step.
    before: Option<Work>,
    /// The epoch under which the host works, judged by its inputs and the machine's outputs.
    working: Option<Epoch>,
    /// Lease timers that have expired or were stopped. The host must hear `Stop` before the next sync, or the step's end.
    ended_leases: Vec<Claim>,
    out: &'a mut O,
}

/// An explored step of a participant that is a contractor.
pub(super) fn step<A: AwardRule>(
    step: &Step<'_, Participant<A>>,
    before: &Contractor,
    after: &Contractor,
    task: TaskId,
    out: &mut impl Recorder,
) {
    let work = match step.cause {
        Cause::Event(_) => before.work(task).copied(),
        Cause::Restart => None,
    };
    let disk = step.disk.promises.clone();
    let mut tie = Tie::begin(step.node, before.config().manager(), task, disk, work, out);

    match step.cause {
        Cause::Event(&Event::Message { from, message }) => tie.receive(&Event::Message { from, message }),
        Cause::Event(&Event::Timer(participant::Timer::Contractor(timer))) => {
            tie.receive(&Event::Timer(timer))
        }
        Cause::Event(&Event::Input(participant::Input::Contractor(input))) => {
            tie.receive(&Event::Input(input))
        }
        Cause::Event(Event::Timer(_) | Event::Input(_)) | Cause::Restart => {}
    }

    let ops = step.performed.iter().map(|op| match *op {
        Op::Write(participant::Write::Contractor(write)) => Op::Write(write),
        Op::Sync => Op::Sync,
        Op::Send { to, message } => Op::Send { to, message },
        Op::Arm(participant::Timer::Contractor(timer)) => Op::Arm(timer),
        Op::Disarm(participant::Timer::Contractor(timer)) => Op::Disarm(timer),
        Op::Output(participant::Output::Contractor(output)) => Op::Output(output),
        Op::Write(_) | Op::Arm(_) | Op::Disarm(_) | Op::Output(_) => panic!("a contractor acts as a manager"),
    });
    if step.crashed {
        // A write can survive a crash without its sync.
        tie.perform_all(ops, after);
        tie.sync();
    } else {
        tie.finish(ops, after);
    }
}

impl<'a, O: Recorder> Tie<'a, O> {
    /// After a crash, there is no `work`.
    pub(crate) fn begin(
        id: NodeId,
        manager: NodeId,
        task: TaskId,
        disk: Promises,
        work: Option<Work>,
        out: &'a mut O,
    ) -> Self {
        let mut tie = Self {
            id,
            manager,
            task,
            disk,
            unsynced: Vec::new(),
            before: work,
            working: working(work),
            ended_leases: Vec::new(),
            out,
        };
        let promise = tie.disk.get(task).copied();
        locals(&tie.disk, task, work).record(Mode::Know, node(id), tie.out);
        if promise.is_none() {
            tie.out.initial();
        }
        tie.facts(Mode::Know, promise, work);
        tie
    }

    pub(crate) fn receive(&mut self, event: &Event<Contractor>) {
        match *event {
            // Another node may be the manager of other tasks with the same numbers.
            Event::Message { from, message } if from == self.manager => {
                message_facts(Mode::Know, self.task, self.id, message, self.out);
            }
            Event::Timer(Timer::Lease(task, claim)) if task == self.task => self.ended_leases.push(claim),
            // After `Stop`, only `Failed` says that the work has ended.
            Event::Input(Input::Finished { .. }) if self.before.is_some_and(|work| work.stopping) => {}
            Event::Input(Input::Finished { task, epoch, .. } | Input::Failed { task, epoch })
                if task == self.task && self.working == Some(epoch) =>
            {
                self.working = None;
                self.out.act("finish", &[]);
            }
            Event::Message { .. } | Event::Timer(_) | Event::Input(_) => {}
        }
    }

    pub(crate) fn finish(mut self, ops: impl Iterator<Item = Op<Contractor>>, after: &Contractor) {
        let work = after.work(self.task).copied();
        self.perform_all(ops, after);
        self.end_leases();
        if work.is_none_or(|work| work.stopping) {
            self.out.act("forget-claims", &[]);
        }
        assert!(self.unsynced.is_empty());
        // The next step begins with the copy in memory, and a checkpoint stores `durable()`.
        for disk in [after.promises(), &after.durable()] {
            let promise = disk.get(self.task).copied();
            assert!(promise.is_some() == self.disk.get(self.task).is_some());
            self.facts(Mode::Claim, promise, work);
            locals(disk, self.task, work).record(Mode::Claim, node(self.id), self.out);
        }
    }

    fn perform_all(&mut self, ops: impl Iterator<Item = Op<Contractor>>, after: &Contractor) {
        let held = granted(after.work(self.task).copied());
        // A renewal has no output, so only the new claim shows it.
        let was_held = granted(self.before);
        if let Some(epoch) = self.working.filter(|_| (was_held > 0) & (held > 0) & (held != was_held)) {
            self.out.act("work", &[epoch.get().into(), held]);
        }
        ops.for_each(|op| self.perform(op, held));
    }

    fn perform(&mut self, op: Op<Contractor>, held: u128) {
        match op {
            Op::Write(write) => self.unsynced.push(write),
            Op::Sync => {
                self.end_leases();
                self.sync();
            }
            Op::Send { to, message } => {
                assert!(to == self.manager);
                message_facts(Mode::Claim, self.task, self.id, message, self.out);
            }
            Op::Arm(Timer::Lease(task, claim)) if task == self.task => self.out.act("ask", &[rank(claim)]),
            Op::Disarm(Timer::Lease(task, claim)) if task == self.task => self.ended_leases.push(claim),
            Op::Output(Output::Start { task, epoch }) if task == self.task => {
                assert!(self.working.replace(epoch).is_none(), "the host would work on the task twice");
                self.out.act("work", &[epoch.get().into(), held]);
            }
            Op::Output(Output::Stop { task, epoch }) if task == self.task && self.working == Some(epoch) => {
                self.out.act("stop", &[]);
            }
            Op::Arm(_) | Op::Disarm(_) | Op::Output(_) => {}
        }
    }

    fn sync(&mut self) {
        take(&mut self.unsynced).iter().for_each(|write| self.store(write));
    }

    /// A crash can leave any write as the last one, so each must justify all that a restart learns from it.
    fn store(&mut self, write: &Write) {
        self.disk.apply(write);
        let promise = self.disk.get(self.task).copied();
        let Locals { fence, limit, is_open, .. } = locals(&self.disk, self.task, None);
        assert!(promise.is_none() || fence > 0);
        self.out.act("store", &[fence, limit, is_open.into()]);
        self.facts(Mode::Claim, promise, None);
    }

    fn end_leases(&mut self) {
        for claim in take(&mut self.ended_leases) {
            self.out.act("end-lease", &[rank(claim)]);
        }
    }

    fn facts(&mut self, mode: Mode, promise: Option<Promise>, work: Option<Work>) {
        let Some(promise) = promise else { return };
        let me = node(self.id);
        let fence = promise.fence.get().into();
        self.out.fact(mode, "awarded", &[me, fence]);
        if !is_open(&promise) {
            self.out.fact(mode, "ended", &[me, fence]);
        }
        if let Some(work) = work.filter(|work| !work.stopping) {
            self.out.fact(mode, "asked", &[me, fence, rank(work.latest)]);
        }
    }
}

/// Whether the contractor may still work under this award.
pub(crate) fn is_open(promise: &Promise) -> bool {
    promise.outcome.is_none() & !promise.settled
}

/// Without a `work`, the locals are as the fault `crash` leaves them.
fn locals(disk: &Promises, task: TaskId, work: Option<Work>) -> Locals {
    let promise = disk.get(task).copied();
    let without_promise = u128::from(task < disk.floor_of(task)) * ABOVE_ALL_EPOCHS;
    let limit = rank(promise.map(|promise| Claim { start: promise.start, number: u32::MAX }));
    Locals {
        fence: promise.map_or(without_promise, |promise| promise.fence.get().into()),
        limit,
        is_open: promise.as_ref().is_some_and(is_open),
        latest: work.filter(|work| !work.stopping).map_or(limit, |work| rank(work.latest)),
        pending: rank(work.and_then(|work| work.pending)),
        held: granted(work),
        working: working(work).unwrap_or_default().get().into(),
        ..Locals::default()
    }
}

fn granted(work: Option<Work>) -> u128 {
    rank(work.and_then(|work| work.granted))
}

fn working(work: Option<Work>) -> Option<Epoch> {
    work.filter(|work| work.executing | work.stopping).map(|work| work.epoch)
}
