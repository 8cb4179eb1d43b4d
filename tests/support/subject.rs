//! A machine under test, its disk, and the operations that it last asked its host to perform.

use std::fmt::Debug;
use std::marker::PhantomData;

use althing::machine::WriteOf;
use althing::{Durable, Event, Machine, Op, Outbox};

use crate::cluster::node;

/// Checks that run after every step of a machine, in every test.
pub trait Checks<M: Machine> {
    /// Applies a write to the disk, after checking that a machine with this disk could have made it.
    fn write(disk: &mut M::Durable, write: &WriteOf<M>) {
        disk.apply(write);
    }

    /// Asserts the invariants that hold between two steps.
    fn check(_machine: &M) {}
}

impl<M: Machine> Checks<M> for () {}

/// A machine under test. `C` adds checks to each of its steps.
pub struct Subject<M: Machine, C = ()> {
    /// The machine after the last event.
    pub machine: M,
    /// The configuration with which the machine restarts.
    pub config: M::Config,
    /// The disk with every write so far.
    pub disk: M::Durable,
    /// The operations caused by the last event, in order.
    pub ops: Vec<Op<M>>,
    checks: PhantomData<C>,
}

impl<M: Machine, C: Checks<M>> Subject<M, C> {
    /// Starts a machine from this disk.
    pub fn restart(config: M::Config, disk: M::Durable) -> Self {
        let mut out = Outbox::new();
        let machine = M::restart(config.clone(), disk.clone(), &mut out);
        let mut subject = Self { machine, config, disk, ops: out.drain().collect(), checks: PhantomData };
        subject.written().iter().for_each(|write| C::write(&mut subject.disk, write));
        subject
    }

    /// Crashes the machine and restarts it from its disk.
    pub fn crash(self) -> Self {
        Self::restart(self.config, self.disk)
    }

    /// Hands an event to the machine, and checks that its writes lead to its durable state.
    pub fn step(&mut self, event: Event<M>) {
        let mut out = Outbox::new();
        self.machine.step(event, &mut out);
        self.ops = out.drain().collect();
        self.written().iter().for_each(|write| C::write(&mut self.disk, write));
        assert_eq!(self.machine.durable(), self.disk);
        C::check(&self.machine);
    }

    /// Delivers a message from the node with this number.
    pub fn hear(&mut self, from: u8, message: M::Message) {
        self.step(Event::Message { from: node(from), message });
    }

    /// Hands an input to the machine.
    pub fn ask(&mut self, input: M::Input) {
        self.step(Event::Input(input));
    }

    /// Lets a timer expire, whether or not it is armed.
    pub fn expire(&mut self, timer: M::Timer) {
        self.step(Event::Timer(timer));
    }

    /// The messages caused by the last event, each with its receiver.
    pub fn sent(&self) -> Vec<(u8, M::Message)> {
        let sent = |op: &Op<M>| match op {
            Op::Send { to, message } => Some((to.get() as u8, message.clone())),
            Op::Write(_) | Op::Sync | Op::Arm(_) | Op::Disarm(_) | Op::Output(_) => None,
        };
        self.ops.iter().filter_map(sent).collect()
    }

    /// The messages to this node that the last event caused.
    pub fn sent_to(&self, to: u8) -> Vec<M::Message> {
        self.sent().into_iter().filter(|(receiver, _)| *receiver == to).map(|(_, message)| message).collect()
    }

    /// The writes caused by the last event.
    pub fn written(&self) -> Vec<WriteOf<M>> {
        let written = |op: &Op<M>| match op {
            Op::Write(write) => Some(write.clone()),
            Op::Sync | Op::Send { .. } | Op::Arm(_) | Op::Disarm(_) | Op::Output(_) => None,
        };
        self.ops.iter().filter_map(written).collect()
    }

    /// The outputs caused by the last event.
    pub fn told(&self) -> Vec<M::Output> {
        let told = |op: &Op<M>| match op {
            Op::Output(output) => Some(output.clone()),
            Op::Write(_) | Op::Sync | Op::Send { .. } | Op::Arm(_) | Op::Disarm(_) => None,
        };
        self.ops.iter().filter_map(told).collect()
    }

    /// Whether the last event armed this timer.
    pub fn armed(&self, timer: M::Timer) -> bool {
        self.ops.contains(&Op::Arm(timer))
    }

    /// Whether the last event disarmed this timer.
    pub fn disarmed(&self, timer: M::Timer) -> bool {
        self.ops.contains(&Op::Disarm(timer))
    }

    /// The position of the first matching operation among those of the last event.
    #[track_caller]
    pub fn place(&self, like: impl Fn(&Op<M>) -> bool) -> usize
    where
        Op<M>: Debug,
    {
        self.ops.iter().position(like).unwrap_or_else(|| panic!("no matching operation in {:?}", self.ops))
    }
}
