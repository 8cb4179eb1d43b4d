//! A node of a cluster with its disk and timers, and the events that can happen to it.

use althing::machine::{Durable, Event, Machine, WriteOf};
use althing::node::NodeId;
use althing::outbox::Op;
use althing::relabel::{Relabel, Renaming};
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::trace;
use crate::trace::{Codec, Effect};

/// A node: the machine, and what its host keeps for it.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Cell<M: Machine> {
    /// The name of the node.
    pub node: NodeId,
    /// Its configuration, which it gets at each start.
    pub config: M::Config,
    /// The machine, which is what the node has in memory.
    pub machine: M,
    /// Its disk: every write that is durable.
    pub disk: M::Durable,
    /// The writes behind, in order: those that are not durable yet, and those that the host still has to
    /// [acknowledge](crate::Cluster::acknowledges).
    pub behind: Vec<WriteOf<M>>,
    /// How many of `behind`, from the first, are on the disk already, thanks to a later sync.
    pub synced: usize,
    /// Its armed timers, in ascending order.
    pub timers: Vec<M::Timer>,
    /// The timers that were stopped or restarted since the last start, in ascending order. Their old expiry may still
    /// come. Empty unless the cluster has [late timers](crate::Faults::late_timers).
    pub stopped: Vec<M::Timer>,
    /// For each armed timer, the ticks until its deadline or, without one, until it can expire. Empty
    /// in a cluster without [time](crate::time).
    pub clocks: Vec<u16>,
}

/// How a faulty host misbehaves, to test that the invariants notice.
///
/// The machines themselves are the ones that ship. Only their host is wrong.
#[derive(Clone, Copy, Debug)]
pub struct Tamper<M: Machine> {
    /// Which events it hides from the machine.
    pub ignores: fn(&M, &Event<M>) -> bool,
    /// Which of a step's operations it performs, and in which order.
    pub performs: fn(Vec<Op<M>>) -> Vec<Op<M>>,
    /// What it reads at a restart, if the disk has these contents.
    pub reads: fn(M::Durable) -> M::Durable,
    /// How many ticks late it may handle a timer, in a cluster with [time](crate::time).
    pub tardy: fn(&M::Timer) -> u16,
}

impl<M: Machine> Default for Tamper<M> {
    /// An honest host.
    fn default() -> Self {
        Self { ignores: |_, _| false, performs: |ops| ops, reads: |disk| disk, tardy: |_| 0 }
    }
}

impl<M: Machine> Cell<M> {
    /// A node without timers or writes behind.
    pub(crate) fn new(node: NodeId, config: M::Config, machine: M, disk: M::Durable) -> Self {
        Self {
            node,
            config,
            machine,
            disk,
            behind: Vec::new(),
            synced: 0,
            timers: Vec::new(),
            stopped: Vec::new(),
            clocks: Vec::new(),
        }
    }

    /// Starts a timer. `clock` is what its clock shows, in a cluster with time.
    pub(crate) fn arm(&mut self, timer: M::Timer, clock: Option<u16>) {
        let found = self.timers.binary_search(&timer);
        let place = found.unwrap_or_else(|place| place);
        if found.is_err() {
            self.timers.insert(place, timer);
        }
        match clock {
            Some(clock) if found.is_err() => self.clocks.insert(place, clock),
            Some(clock) => self.clocks[place] = clock,
            None => {}
        }
    }

    /// Returns whether the timer was running.
    pub(crate) fn disarm(&mut self, timer: &M::Timer) -> bool {
        let Ok(place) = self.timers.binary_search(timer) else { return false };
        self.timers.remove(place);
        if !self.clocks.is_empty() {
            self.clocks.remove(place);
        }
        true
    }

    /// Lets a tick pass. Returns whether any clock has changed.
    pub(crate) fn tick(&mut self) -> bool {
        let is_running = self.clocks.iter().any(|clock| *clock > 0);
        self.clocks.iter_mut().for_each(|clock| *clock = clock.saturating_sub(1));
        is_running
    }

    /// Remembers that this timer was stopped, so that it may expire late.
    pub(crate) fn stop(&mut self, timer: M::Timer) {
        if let Err(place) = self.stopped.binary_search(&timer) {
            self.stopped.insert(place, timer);
        }
    }
}

/// An event and the node that it is for.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Stimulus<M: Machine> {
    /// The node that it happens to.
    pub node: NodeId,
    /// The event.
    pub event: Event<M>,
}

/// A machine for [`Cluster::symmetric`](crate::Cluster::symmetric): the nodes can be renamed in all its
/// types. Derive [`Relabel`] for each of them.
pub trait Symmetric:
    Machine<
        Config: Relabel,
        Durable: Durable<Write: Relabel> + Relabel,
        Input: Relabel,
        Message: Relabel,
        Timer: Relabel,
    > + Relabel
{
}

impl<M> Symmetric for M where
    M: Machine<
            Config: Relabel,
            Durable: Durable<Write: Relabel> + Relabel,
            Input: Relabel,
            Message: Relabel,
            Timer: Relabel,
        > + Relabel
{
}

impl<M: Symmetric> Relabel for Cell<M> {
    fn relabel(&self, renaming: &Renaming) -> Self {
        let mut order: Vec<_> = self.timers.relabel(renaming).into_iter().zip(0..).collect();
        order.sort_unstable();
        let clocks = |(_, place): &(_, usize)| self.clocks.get(*place).copied();
        let mut stopped = self.stopped.relabel(renaming);
        stopped.sort_unstable();
        Self {
            node: self.node.relabel(renaming),
            config: self.config.relabel(renaming),
            machine: self.machine.relabel(renaming),
            disk: self.disk.relabel(renaming),
            behind: self.behind.relabel(renaming),
            synced: self.synced,
            stopped,
            clocks: order.iter().filter_map(clocks).collect(),
            timers: order.into_iter().map(|(timer, _)| timer).collect(),
        }
    }
}

impl<M: Symmetric> Relabel for Stimulus<M> {
    fn relabel(&self, renaming: &Renaming) -> Self {
        let event = match &self.event {
            Event::Message { from, message } => {
                Event::Message { from: from.relabel(renaming), message: message.relabel(renaming) }
            }
            Event::Timer(timer) => Event::Timer(timer.relabel(renaming)),
            Event::Input(input) => Event::Input(input.relabel(renaming)),
        };
        Self { node: self.node.relabel(renaming), event }
    }
}

/// A value that can be written as JSON and read back.
pub trait Written: Serialize + DeserializeOwned {}

impl<T: Serialize + DeserializeOwned> Written for T {}

/// A machine for [`Cluster::traceable`](crate::Cluster::traceable): all its types can be written as
/// JSON and read back. Derive serde's traits for each of them.
pub trait Traceable:
    Machine<Durable: Durable<Write: Written>, Input: Written, Message: Written, Timer: Written, Output: Written>
{
}

impl<M> Traceable for M where
    M: Machine<
            Durable: Durable<Write: Written>,
            Input: Written,
            Message: Written,
            Timer: Written,
            Output: Written,
        >
{
}

/// How traces write the values of a machine.
pub(crate) struct Codecs<M: Machine> {
    message: Codec<M::Message>,
    timer: Codec<M::Timer>,
    input: Codec<M::Input>,
    write: Codec<WriteOf<M>>,
    output: Codec<M::Output>,
}

impl<M: Machine> Codecs<M> {
    /// As text that cannot be read back.
    pub(crate) const WORDS: Self = Self {
        message: Codec::WORDS,
        timer: Codec::WORDS,
        input: Codec::WORDS,
        write: Codec::WORDS,
        output: Codec::WORDS,
    };

    pub(crate) fn event(&self, event: &Event<M>) -> trace::Event {
        match event {
            Event::Message { from, message } => {
                trace::Event::Message { from: *from, message: self.message.write(message) }
            }
            Event::Timer(timer) => trace::Event::Timer(self.timer.write(timer)),
            Event::Input(input) => trace::Event::Input(self.input.write(input)),
        }
    }

    pub(crate) fn read_event(&self, event: &trace::Event) -> Result<Event<M>, String> {
        Ok(match event {
            trace::Event::Message { from, message } => {
                Event::Message { from: *from, message: self.message.read(message)? }
            }
            trace::Event::Timer(timer) => Event::Timer(self.timer.read(timer)?),
            trace::Event::Input(input) => Event::Input(self.input.read(input)?),
        })
    }

    pub(crate) fn effect(&self, op: &Op<M>) -> Effect {
        match op {
            Op::Write(write) => Effect::Write(self.write.write(write)),
            Op::Sync => Effect::Sync,
            Op::Send { to, message } => Effect::Send { to: *to, message: self.message.write(message) },
            Op::Arm(timer) => Effect::Arm(self.timer.write(timer)),
            Op::Disarm(timer) => Effect::Disarm(self.timer.write(timer)),
            Op::Output(output) => Effect::Output(self.output.write(output)),
        }
    }

    /// Reads an effect, and writes it as this machine would.
    pub(crate) fn rewrite_effect(&self, effect: &Effect) -> Result<Effect, String> {
        Ok(match effect {
            Effect::Write(write) => Effect::Write(self.write.rewrite(write)?),
            Effect::Sync => Effect::Sync,
            Effect::Send { to, message } => Effect::Send { to: *to, message: self.message.rewrite(message)? },
            Effect::Arm(timer) => Effect::Arm(self.timer.rewrite(timer)?),
            Effect::Disarm(timer) => Effect::Disarm(self.timer.rewrite(timer)?),
            Effect::Output(output) => Effect::Output(self.output.rewrite(output)?),
        })
    }
}

impl<M: Traceable> Codecs<M> {
    /// As JSON.
    pub(crate) const JSON: Self = Self {
        message: Codec::JSON,
        timer: Codec::JSON,
        input: Codec::JSON,
        write: Codec::JSON,
        output: Codec::JSON,
    };
}
