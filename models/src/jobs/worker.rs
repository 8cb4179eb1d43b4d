//! A contractor together with its application's threads.

use althing::clock::Timing;
use althing::contract_net::TaskId;
use althing::contract_net::jobs::{ContractorInput, ContractorOutput, JobContractor, Message, Timer};
use althing::{Event, Machine, Outbox, role};

use super::mutants::Broken;

type Inner = JobContractor<Broken>;

/// Work that `lingers` goes on after its lease, until a [`Timer::Grace`] expires. The contractor ignores that timer.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Worker {
    pub(super) inner: Inner,
    lingers: bool,
}

impl Machine for Worker {
    type Config = (<Inner as Machine>::Config, bool);
    type Durable = <Inner as Machine>::Durable;
    type Input = ContractorInput;
    type Message = Message;
    type Timer = Timer;
    type Output = ContractorOutput;

    fn restart((config, lingers): Self::Config, disk: Self::Durable, out: &mut Outbox<Self>) -> Self {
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
            role::run::<Inner, _, _>(out, (|it| it, |it| it, |it| it), |out| self.inner.step(event, out));
        }
        for attempt in before.into_iter().filter(|attempt| lingers && !self.executing().contains(attempt)) {
            out.arm(Timer::Grace(attempt, Timing::default()));
        }
    }
}

impl Worker {
    fn executing(&self) -> Vec<TaskId> {
        self.inner
            .contractor()
            .works()
            .filter(|(_, work)| work.executing)
            .map(|(attempt, _)| attempt)
            .collect()
    }
}
