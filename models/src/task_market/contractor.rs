//! A contractor together with its application, which bids at once.

use std::collections::{BTreeSet, VecDeque};
use std::num::NonZeroU32;

use althing::contract_net::jobs::session::{self, Input, SessionContractor};
use althing::contract_net::jobs::{self, ContractorInput, ContractorOutput, Timer};
use althing::contract_net::{Money, TaskId, contractor};
use althing::replicated::outsider::{self, Outsider};
use althing::{Event, Machine, NodeId, Op, Outbox};

use super::{Bounds, MANAGER, Message, Service};

type Inner = Outsider<SessionContractor, Service>;

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Contractor {
    pub(super) id: NodeId,
    inner: Inner,
    pub(super) running: BTreeSet<TaskId>,
    /// How often it may still ask to join. The network loses all further requests.
    pub(super) joins_left: u8,
    /// The number of the latest request to join that it has sent.
    latest_join: u64,
}

impl Machine for Contractor {
    type Config = (NodeId, Bounds);
    type Durable = ();
    type Input = Input;
    type Message = Message;
    type Timer = Timer;
    type Output = ContractorOutput;

    /// Its first request to join would reach no leader. So it joins when it is told that it has a connection.
    fn restart((id, bounds): Self::Config, (): (), _: &mut Outbox<Self>) -> Self {
        let inner = contractor::Config::new(id, MANAGER, NonZeroU32::MIN).expect("it is not the manager");
        let config = outsider::Config {
            inner,
            service: outsider::Service { name: MANAGER, replicas: bounds.replicas() },
        };
        let inner = Inner::restart(config, (), &mut Outbox::new());
        Self { id, inner, running: BTreeSet::new(), joins_left: bounds.joins, latest_join: 0 }
    }

    fn durable(&self) {}

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        let mut events: VecDeque<_> =
            althing::role::event::<Inner, Self>(event, Some, Some).into_iter().collect();
        while let Some(event) = events.pop_front() {
            if let Event::Input(Input::Answer(ContractorInput::Ended(attempt, _))) = &event {
                self.running.remove(attempt);
            }

            let mut ops = Outbox::new();
            self.inner.step(event, &mut ops);
            for op in ops.drain() {
                events.extend(self.perform(op, out).map(|answer| Event::Input(Input::Answer(answer))));
            }
        }
    }
}

impl Contractor {
    /// Returns the application's answer, if it gives one at once.
    fn perform(&mut self, op: Op<Inner>, out: &mut Outbox<Self>) -> Option<ContractorInput> {
        match op {
            Op::Send { to, message } if self.may_send(&message) => out.send(to, message),
            Op::Arm(timer) => out.arm(timer),
            Op::Disarm(timer) => out.disarm(timer),
            Op::Output(ContractorOutput::Asked(question, _)) => {
                return Some(ContractorInput::Bid(question, Some(Money::new(self.id.get().into()))));
            }
            // The window of the lease's timer includes the time that the work takes to stop.
            Op::Output(output @ ContractorOutput::Stop(attempt)) => {
                out.output(output);
                return Some(ContractorInput::Ended(attempt, None));
            }
            Op::Output(output) => {
                if let ContractorOutput::Start(attempt, _) = output {
                    self.running.insert(attempt);
                }
                out.output(output);
            }
            Op::Send { .. } | Op::Write(()) | Op::Sync => {}
        }
        None
    }

    fn may_send(&mut self, message: &Message) -> bool {
        let Message::Machine(jobs::Message::Session(session::Message::Join { number, .. })) = *message else {
            return true;
        };
        if number != self.latest_join && self.joins_left > 0 {
            self.joins_left -= 1;
            self.latest_join = number;
        }
        number == self.latest_join
    }
}
