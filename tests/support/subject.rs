//! A machine under test, its disk, and the operations that it last asked its host to perform.
#![allow(dead_code, unused_imports, reason = "each test that includes this file uses a part of it")]

use std::fmt::Debug;

use althing::machine::WriteOf;
use althing::{Durable, Event, Machine, Op, Outbox};

pub(crate) use crate::cluster::{node, nodes};

/// Checks that run after every step of a machine, in every test.
pub(crate) trait Checked: Machine {
    /// Applies a write to the disk, after checking that a machine with this disk could have made it.
    fn write(disk: &mut Self::Durable, write: &WriteOf<Self>) {
        disk.apply(write);
    }

    /// Asserts the invariants that hold between two steps.
    fn check(&self) {}
}

pub(crate) struct Subject<M: Machine> {
    pub(crate) machine: M,
    pub(crate) config: M::Config,
    /// The disk with every write so far.
    pub(crate) disk: M::Durable,
    /// The operations caused by the last event, in order.
    pub(crate) ops: Vec<Op<M>>,
}

impl<M: Checked> Subject<M> {
    pub(crate) fn restart(config: M::Config, disk: M::Durable) -> Self {
        let mut out = Outbox::new();
        let machine = M::restart(config.clone(), disk.clone(), &mut out);
        let mut subject = Self { machine, config, disk, ops: out.drain().collect() };
        subject.written().iter().for_each(|write| M::write(&mut subject.disk, write));
        subject
    }

    /// Crashes the machine and restarts it from its disk.
    pub(crate) fn crash(self) -> Self {
        Self::restart(self.config, self.disk)
    }

    pub(crate) fn step(&mut self, event: Event<M>) {
        let mut out = Outbox::new();
        self.machine.step(event, &mut out);
        self.ops = out.drain().collect();
        self.written().iter().for_each(|write| M::write(&mut self.disk, write));
        assert_eq!(self.machine.durable(), self.disk);
        self.machine.check();
    }

    pub(crate) fn hear(&mut self, from: u8, message: M::Message) {
        self.step(Event::Message { from: node(from), message });
    }

    pub(crate) fn ask(&mut self, input: M::Input) {
        self.step(Event::Input(input));
    }

    pub(crate) fn expire(&mut self, timer: M::Timer) {
        self.step(Event::Timer(timer));
    }

    /// The messages caused by the last event, each with its receiver.
    pub(crate) fn sent(&self) -> Vec<(u8, M::Message)> {
        let sent = |op: &Op<M>| match op {
            Op::Send { to, message } => Some((to.get() as u8, message.clone())),
            Op::Write(_) | Op::Sync | Op::Arm(_) | Op::Disarm(_) | Op::Output(_) => None,
        };
        self.ops.iter().filter_map(sent).collect()
    }

    pub(crate) fn sent_to(&self, to: u8) -> Vec<M::Message> {
        self.sent().into_iter().filter(|(receiver, _)| *receiver == to).map(|(_, message)| message).collect()
    }

    /// The writes caused by the last event.
    pub(crate) fn written(&self) -> Vec<WriteOf<M>> {
        let written = |op: &Op<M>| match op {
            Op::Write(write) => Some(write.clone()),
            Op::Sync | Op::Send { .. } | Op::Arm(_) | Op::Disarm(_) | Op::Output(_) => None,
        };
        self.ops.iter().filter_map(written).collect()
    }

    /// The outputs caused by the last event.
    pub(crate) fn told(&self) -> Vec<M::Output> {
        let told = |op: &Op<M>| match op {
            Op::Output(output) => Some(output.clone()),
            Op::Write(_) | Op::Sync | Op::Send { .. } | Op::Arm(_) | Op::Disarm(_) => None,
        };
        self.ops.iter().filter_map(told).collect()
    }

    pub(crate) fn armed(&self, timer: M::Timer) -> bool {
        self.ops.contains(&Op::Arm(timer))
    }

    pub(crate) fn disarmed(&self, timer: M::Timer) -> bool {
        self.ops.contains(&Op::Disarm(timer))
    }

    /// The position of the first matching operation among those of the last event.
    #[track_caller]
    pub(crate) fn place(&self, like: impl Fn(&Op<M>) -> bool) -> usize
    where
        Op<M>: Debug,
    {
        self.ops.iter().position(like).unwrap_or_else(|| panic!("no matching operation in {:?}", self.ops))
    }
}
