//! Nodes outside the cluster that exchange messages with the machine.

use core::convert::identity;
use core::marker::PhantomData;

use crate::machine::{Event, Machine};
use crate::node::{NodeId, NodeSet};
use crate::outbox::Outbox;
use crate::part::{self, Part, Wiring};
use crate::replicated::message::Message;

/// A node outside the cluster. Its machine `C` talks to the replicated machine `M` as if that were a single node.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Outsider<C: Machine, M> {
    inner: Part<C>,
    service: Service,
    to: PhantomData<M>,
}

/// The configuration of an [`Outsider`].
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Config<C: Machine> {
    /// The configuration of the machine outside.
    pub inner: C::Config,
    /// How it reaches the replicated machine.
    pub service: Service,
}

/// How others reach a replicated machine.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Service {
    /// The node number by which others know the machine. No other node outside the cluster may have it, but a replica
    /// may.
    pub name: NodeId,
    /// The replicas.
    pub replicas: NodeSet,
}

impl<C: Machine, M: Machine<Message = C::Message>> Machine for Outsider<C, M> {
    type Config = Config<C>;
    type Durable = C::Durable;
    type Input = C::Input;
    type Message = Message<M>;
    type Timer = C::Timer;
    type Output = C::Output;

    fn restart(config: Config<C>, disk: C::Durable, out: &mut Outbox<Self>) -> Self {
        let Config { inner, service } = config;
        part::begin(out, |parts| Self {
            inner: parts.restart(&Self::INNER, inner, disk),
            service,
            to: PhantomData,
        })
    }

    fn durable(&self) -> C::Durable {
        self.inner.durable()
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        if let Some(event) = self.translate(event) {
            Self::INNER.step(self, event, out);
        }
    }
}

impl<C: Machine, M: Machine<Message = C::Message>> Outsider<C, M> {
    const INNER: Wiring<Self, C> = Wiring {
        part: |outsider| &mut outsider.inner,
        write: identity,
        timer: identity,
        send: Self::send,
        output: |_, output, out| out.output(output),
    };

    /// The machine outside.
    pub fn inner(&self) -> &C {
        &self.inner
    }

    /// The event as the inner machine sees it: a message from any replica comes from the service. `None` if the
    /// message is meant for replicas.
    pub fn translate(&self, event: Event<Self>) -> Option<Event<C>> {
        let Service { name, replicas } = self.service;
        Some(match event {
            Event::Message { from, message: Message::Machine(message) } => {
                Event::Message { from: if replicas.contains(from) { name } else { from }, message }
            }
            Event::Message { .. } => return None,
            Event::Timer(timer) => Event::Timer(timer),
            Event::Input(input) => Event::Input(input),
        })
    }

    /// A message to the service goes to every replica, because the sender need not know which of them runs the machine.
    fn send(&mut self, to: NodeId, message: C::Message, out: &mut Outbox<Self>) {
        if to == self.service.name {
            for replica in self.service.replicas {
                out.send(replica, Message::Machine(message.clone()));
            }
        } else {
            out.send(to, Message::Machine(message));
        }
    }
}
