//! A manager and its contractors in one process. Messages arrive in order, work takes no time, and no timer expires.
//!
//! Each role has its own type and outbox, as in a host, so that no enum around the two roles is measured.

use std::num::NonZeroU32;

use althing::contract_net::contractor::{self, Contractor, Input, Output};
use althing::contract_net::manager::{self, Manager};
use althing::contract_net::{Bid, Digest, Ledger, Message, Promises, TaskId};
use althing::{Capabilities, Event, Machine, NodeId, Op, Outbox};

use crate::cluster::{InFlight, consume, route};

/// Contractors have the numbers from 1.
const MANAGER: NodeId = NodeId::outside(0);

/// A manager, its contractors, and the messages between them.
#[derive(Clone)]
pub struct Net<B> {
    manager: Manager,
    contractors: Vec<Contractor>,
    manager_out: Outbox<Manager>,
    contractor_out: Outbox<Contractor>,
    /// The messages that have not arrived yet, oldest first.
    pub in_flight: InFlight<Message>,
    /// Returns a contractor's bid for a task, or `None` if it passes.
    bid: B,
    /// How many reports the manager has acknowledged.
    pub settled: u64,
}

impl<B: Fn(u32, TaskId) -> Option<Bid>> Net<B> {
    /// Starts a manager and contractors that have joined it. Each can work on `capacity` tasks at once.
    pub fn new(contractors: u32, capacity: NonZeroU32, bid: B) -> Self {
        let start = |number| {
            let config = contractor::Config::new(NodeId::outside(number), MANAGER, capacity);
            Contractor::restart(
                config.expect("it is not the manager"),
                Promises::default(),
                &mut Outbox::new(),
            )
        };
        Self {
            manager: manager(contractors, capacity),
            contractors: (1..=contractors).map(start).collect(),
            manager_out: Outbox::new(),
            contractor_out: Outbox::new(),
            in_flight: InFlight::new(),
            bid,
            settled: 0,
        }
    }

    /// Hands a message to the manager or to a contractor.
    pub fn deliver(&mut self, from: NodeId, to: NodeId, message: Message) {
        if to == MANAGER {
            self.step_manager(Event::Message { from, message });
        } else {
            self.step_contractor(to, Event::Message { from, message });
        }
    }

    /// Hands an event to the manager, and queues its messages.
    pub fn step_manager(&mut self, event: Event<Manager>) {
        self.manager.step(event, &mut self.manager_out);
        route(MANAGER, self.manager_out.drain(), &mut self.in_flight, consume);
    }

    /// The contractor's application bids, or finishes its work, at once.
    fn step_contractor(&mut self, id: NodeId, event: Event<Contractor>) {
        let mut next = Some(event);
        while let Some(event) = next.take() {
            self.contractors[id.index() - 1].step(event, &mut self.contractor_out);
            route(id, self.contractor_out.drain(), &mut self.in_flight, |op| match op {
                Op::Output(Output::Asked { task, round, .. }) => {
                    next = Some(Event::Input(match (self.bid)(id.get(), task) {
                        Some(bid) => Input::Bid { task, round, bid },
                        None => Input::Pass { task, round },
                    }));
                }
                Op::Output(Output::Start { task, epoch }) => {
                    next =
                        Some(Event::Input(Input::Finished { task, epoch, result: Digest::new(task.get()) }));
                }
                Op::Output(Output::Settled { .. }) => self.settled += 1,
                other => consume(other),
            });
        }
    }
}

/// A manager that contractors `1..=contractors` have joined.
pub fn manager(contractors: u32, capacity: NonZeroU32) -> Manager {
    let mut out = Outbox::new();
    let mut manager = Manager::restart(manager::Config::new(MANAGER), Ledger::default(), &mut out);
    for node in (1..=contractors).map(NodeId::outside) {
        let join = manager::Input::Join { node, capabilities: Capabilities::NONE, capacity };
        manager.step(Event::Input(join), &mut out);
    }
    manager
}
