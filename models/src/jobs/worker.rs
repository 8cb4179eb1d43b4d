//! A contractor together with its application's threads.

use std::num::NonZeroU32;

use althing::clock::Timing;
use althing::contract_net::jobs::{ContractorInput, ContractorOutput, JobContractor, Message, Timer};
use althing::contract_net::{TaskId, contractor};
use althing::{Event, Machine, NodeId, Outbox, role};

use super::Bounds;
use super::mutants::Broken;
use crate::effects::try_restart;

type Inner = JobContractor<Broken>;

/// Work that `lingers` goes on after its lease, until a [`Timer::Grace`] expires. The contractor ignores that timer.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Worker {
    pub(super) inner: Inner,
    lingers: bool,
}

impl Machine for Worker {
    type Config = (NodeId, Bounds, Broken);
    type Durable = <Inner as Machine>::Durable;
    type Input = ContractorInput;
    type Message = Message;
    type Timer = Timer;
    type Output = ContractorOutput;

    fn restart((node, bounds, rules): Self::Config, disk: Self::Durable, out: &mut Outbox<Self>) -> Self {
        let Bounds { capacity, lingers, .. } = bounds;
        let is_new = disk == Self::Durable::default();
        let capacity = if bounds.resizes && !is_new { 3 - capacity } else { capacity };
        let capacity = NonZeroU32::new(capacity.into()).expect("it is 1 or 2");
        let config = contractor::Config::new(node, NodeId::default(), capacity)
            .expect("it is not the manager")
            .with_rules(rules);
        if bounds.newcomer && is_new && node.get() > 1 {
            // The prologue would deliver its first greeting.
            out.arm(Timer::Hello);
            return Self { inner: try_restart(&config, &disk), lingers };
        }
        let inner = role::run::<Inner, _, _>(out, (|it| it, |it| it, |it| it), |out| {
            Inner::restart(config, disk, out)
        });
        Self { inner, lingers }
    }

    fn durable(&self) -> Self::Durable {
        self.inner.durable()
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        // Only with this input does the application say that everything has stopped.
        let lingers = self.lingers && !matches!(event, Event::Input(ContractorInput::Ended(_, Some(_))));
        let before = self.executing();
        if let Some(event) = role::event::<Inner, Self>(event, Some, Some) {
            let event = self.inner.contractor().config().rules().distort_for_contractor(event);
            role::run::<Inner, _, _>(out, (|it| it, |it| it, |it| it), |out| self.inner.step(event, out));
        }
        for attempt in before.into_iter().filter(|attempt| lingers && !self.executing().contains(attempt)) {
            out.arm(Timer::Grace(attempt, Timing::default()));
        }
    }
}

impl Worker {
    /// Whether it knows of no attempt.
    pub(super) fn is_idle(&self) -> bool {
        let contractor = self.inner.contractor();
        contractor.calls().next().is_none() && contractor.promises().iter().next().is_none()
    }

    pub(super) fn executing(&self) -> Vec<TaskId> {
        self.inner
            .contractor()
            .works()
            .filter(|(_, work)| work.executing)
            .map(|(attempt, _)| attempt)
            .collect()
    }
}
