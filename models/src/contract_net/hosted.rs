//! A participant together with a host that bids and works by itself.
//!
//! Once faults have ended, the checker gives no inputs. But a contractor gets nowhere without its host's answers.
//! So each answer that the host owes is a timer here, and its expiry gives the input.

use std::collections::BTreeMap;
use std::fmt;

use althing::contract_net::award::Pricing;
use althing::contract_net::contractor::{self, Work};
use althing::contract_net::participant::{self, Config, Disk, Input, Output};
use althing::contract_net::{Message, Rules, TaskId};
use althing::machine::{Event, Machine};
use althing::outbox::{Op, Outbox};
use serde::{Deserialize, Serialize};

use super::{Bids, Node, RESULT};

/// The participant that ships, and its host.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) struct Hosted<R> {
    pub(super) node: Node<R>,
    bids: Bids,
}

/// A story's page takes the role of a node from the first word of this text.
impl<R: fmt::Debug> fmt::Debug for Hosted<R> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.node.fmt(f)
    }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Timer {
    /// The host gives this answer.
    Host(Answer),
    /// A timer of the participant.
    #[serde(untagged)]
    Participant(participant::Timer),
}

/// An answer of a contractor's host.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Answer {
    /// It makes its highest bid for the task.
    Bids(TaskId),
    /// It has finished the task.
    Finishes(TaskId),
    /// It has stopped its work, as it was told.
    Stops(TaskId),
}

impl<R: Rules> Machine for Hosted<R> {
    type Config = (Config<Pricing, R>, Bids);
    type Durable = Disk;
    type Input = Input;
    type Message = Message;
    type Timer = Timer;
    type Output = Output;

    /// After a restart, the host owes nothing until it is asked again.
    fn restart((config, bids): Self::Config, disk: Disk, out: &mut Outbox<Self>) -> Self {
        let mut inner = Outbox::new();
        let node = Node::restart(config, disk, &mut inner);
        forward(inner, out);
        Self { node, bids }
    }

    fn durable(&self) -> Disk {
        self.node.durable()
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        let Some(event) = self.translate(&event) else { return };
        let (before, mut inner) = (self.owed(), Outbox::new());
        self.node.step(event, &mut inner);
        forward(inner, out);
        let after = self.owed();
        before.keys().filter(|it| !after.contains_key(it)).for_each(|it| out.disarm(Timer::Host(*it)));
        after.keys().filter(|it| !before.contains_key(it)).for_each(|it| out.arm(Timer::Host(*it)));
    }
}

impl<R: Rules> Hosted<R> {
    /// The event as the participant sees it. `None` for an answer that the host does not owe.
    pub(super) fn translate(&self, event: &Event<Self>) -> Option<Event<Node<R>>> {
        Some(match event {
            Event::Message { from, message } => Event::Message { from: *from, message: *message },
            Event::Input(input) => Event::Input(input.clone()),
            Event::Timer(Timer::Participant(timer)) => Event::Timer(*timer),
            Event::Timer(Timer::Host(answer)) => Event::Input(self.owed().remove(answer)?.into()),
        })
    }

    /// The answers that the host owes, each with its input.
    fn owed(&self) -> BTreeMap<Answer, contractor::Input> {
        let mut owed = BTreeMap::new();
        let Some(contractor) = self.node.contractor() else { return owed };
        for (task, call) in contractor.calls().filter(|(_, call)| call.bid.is_none()) {
            let bid = self.bids.of(contractor.id(), self.bids.highest);
            owed.insert(Answer::Bids(task), contractor::Input::Bid { task, round: call.round, bid });
        }
        for (task, &Work { epoch, executing, stopping, .. }) in contractor.works() {
            if executing {
                owed.insert(
                    Answer::Finishes(task),
                    contractor::Input::Finished { task, epoch, result: RESULT },
                );
            } else if stopping {
                owed.insert(Answer::Stops(task), contractor::Input::Failed { task, epoch });
            }
        }
        owed
    }
}

fn forward<R: Rules>(mut inner: Outbox<Node<R>>, out: &mut Outbox<Hosted<R>>) {
    for op in inner.drain() {
        out.relay(match op {
            Op::Write(write) => Op::Write(write),
            Op::Sync => Op::Sync,
            Op::Send { to, message } => Op::Send { to, message },
            Op::Arm(timer) => Op::Arm(Timer::Participant(timer)),
            Op::Disarm(timer) => Op::Disarm(Timer::Participant(timer)),
            Op::Output(output) => Op::Output(output),
        });
    }
}
