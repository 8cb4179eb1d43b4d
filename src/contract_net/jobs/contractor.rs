//! The contractor's side: joins, and carries tasks and results.

use alloc::collections::BTreeMap;
use alloc::vec::Vec;

use super::disk::{ContractorDisk, ContractorWrite, Results};
use super::message::STILL_STOPPING;
use super::{Message, Rules, Text, Timer};
use crate::clock::Timing;
use crate::contract_net::{
    self as net, Bid, BidId, Contractor, Digest, Money, Outcome, Published, TaskId, contractor,
};
use crate::machine::{Event, Machine};
use crate::outbox::{Op, Outbox, Persistent};

/// Bids for jobs, and says when work on them may run. See the [module](super).
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct JobContractor<R = Published> {
    inner: Contractor<R>,
    results: Persistent<Results>,
    /// The timing and the task of each attempt that `inner` bids for or works on.
    offers: BTreeMap<TaskId, (Timing, Text)>,
}

/// An answer of the application. Each names its attempt.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub enum ContractorInput {
    /// Bids this cost, or passes.
    Bid(TaskId, Option<Money>),
    /// The work has ended, with this result or without one. A result after [`ContractorOutput::Stop`] does not count.
    ///
    /// Without a result, the job backs off, and the attempt [counts against this contractor](super#failures).
    ///
    /// With a result, all of the work must have stopped. Without one, it has a quarter of a lease from now, from `Stop` or
    /// from the deadline of its [lease](JobContractor::lease), whichever came first.
    Ended(TaskId, Option<Text>),
    /// The work has returned this result, but its threads may still run. They have as long as after `Ended` without a result.
    Stopping(TaskId, Text),
}

/// A request to the application. Each names its attempt.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub enum ContractorOutput {
    /// Answer with [`ContractorInput::Bid`] for this task.
    Asked(TaskId, Text),
    /// Work on this task, and then answer with [`ContractorInput::Ended`].
    Start(TaskId, Text),
    /// Stop the work, and then answer with [`ContractorInput::Ended`].
    Stop(TaskId),
    /// For the log: an announcement was ignored, because this attempt or a later one is over.
    Outdated(TaskId),
}

impl<R: Rules> Machine for JobContractor<R> {
    type Config = contractor::Config<R>;
    type Durable = ContractorDisk;
    type Input = ContractorInput;
    type Message = Message;
    type Timer = Timer;
    type Output = ContractorOutput;

    fn restart(config: Self::Config, disk: ContractorDisk, out: &mut Outbox<Self>) -> Self {
        let mut ops = Outbox::new();
        let inner = Contractor::restart(config, disk.promises, &mut ops);
        let mut contractor =
            Self { inner, results: Persistent::restored(disk.results), offers: BTreeMap::new() };
        contractor.pass_on(ops, out);
        for attempt in contractor.inner.promises().iter().map(|(id, _)| id).collect::<Vec<_>>() {
            contractor.tidy(attempt, out);
        }
        contractor.say_hello(out);
        contractor
    }

    fn durable(&self) -> ContractorDisk {
        ContractorDisk { promises: self.inner.durable(), results: (*self.results).clone() }
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        let attempt = attempt_of(&event);
        match event {
            Event::Message { from, message } if from == self.inner.config().manager() => {
                self.receive(message, out)
            }
            Event::Input(ContractorInput::Bid(attempt, cost)) => self.bid(attempt, cost, out),
            Event::Input(ContractorInput::Ended(attempt, result)) => {
                self.end_work(attempt, result, Digest::default(), out)
            }
            Event::Input(ContractorInput::Stopping(attempt, result)) => {
                self.end_work(attempt, Some(result), STILL_STOPPING, out)
            }
            Event::Timer(Timer::Contractor(timer, _)) => self.drive(Event::Timer(timer), out),
            Event::Timer(Timer::Report(attempt)) => {
                self.drive(Event::Timer(contractor::Timer::Report(attempt)), out)
            }
            Event::Timer(Timer::Hello) => self.say_hello(out),
            Event::Message { .. }
            | Event::Timer(
                Timer::Manager(..)
                | Timer::Backoff(..)
                | Timer::Grace(..)
                | Timer::Reoffer(..)
                | Timer::Delay(..)
                | Timer::Session(..),
            ) => {}
        }
        if let Some(attempt) = attempt {
            self.tidy(attempt, out);
        }
    }
}

impl<R: Rules> JobContractor<R> {
    /// The timer until which work on this attempt may run.
    pub fn lease(&self, attempt: TaskId) -> Option<Timer> {
        self.timer(contractor::Timer::Lease(attempt, self.inner.work(attempt)?.granted?))
    }

    /// The contractor within. Its tasks are attempts.
    pub fn contractor(&self) -> &Contractor<R> {
        &self.inner
    }

    /// An application that has not answered the last announcement would only hold up the next auction, too.
    fn say_hello(&self, out: &mut Outbox<Self>) {
        let config = self.inner.config();
        let has_room = self.inner.works().count() < config.capacity().get() as usize;
        if has_room && self.inner.calls().all(|(_, call)| call.bid.is_some()) {
            out.send(config.manager(), Message::Hello(config.capacity()));
        }
        out.arm(Timer::Hello);
    }

    fn receive(&mut self, message: Message, out: &mut Outbox<Self>) {
        let from = self.inner.config().manager();
        match message {
            Message::Announce(message, timing, task) => {
                let attempt = message.task();
                let is_new = self.inner.config().rules().is_new_attempt(attempt, self.results.forgotten);
                if !is_new {
                    out.output(ContractorOutput::Outdated(attempt));
                } else if self.inner.promises().get(attempt).is_none() {
                    self.offers.entry(attempt).or_insert((timing, task));
                    self.drive(Event::Message { from, message }, out);
                }
            }
            Message::Net(net::Message::Announce { .. })
            | Message::Hello(_)
            | Message::Result(..)
            | Message::Session(_) => {}
            Message::Net(message) => {
                self.drive(Event::Message { from, message }, out);
                if let net::Message::Award { task, round, .. } = message {
                    // The bid is used up. If it outlived the attempt, a copy of the award would be taken again.
                    self.drive(Event::Message { from, message: net::Message::Reject { task, round } }, out);
                }
            }
        }
    }

    fn bid(&mut self, task: TaskId, cost: Option<Money>, out: &mut Outbox<Self>) {
        let Some(round) = self.inner.call(task).map(|call| call.round) else { return };
        let input = cost.map_or(contractor::Input::Pass { task, round }, |cost| {
            let bid = Bid { id: BidId::default(), cost, capability_match: 0, time_estimate: 0 };
            contractor::Input::Bid { task, round, bid }
        });
        self.drive(Event::Input(input), out);
    }

    fn end_work(&mut self, task: TaskId, result: Option<Text>, digest: Digest, out: &mut Outbox<Self>) {
        let Some(&contractor::Work { epoch, executing, .. }) = self.inner.work(task) else { return };
        let input = match result.filter(|_| executing) {
            Some(result) => {
                self.results.record(ContractorWrite::Result(task, result), out);
                contractor::Input::Finished { task, epoch, result: digest }
            }
            None => contractor::Input::Failed { task, epoch },
        };
        self.drive(Event::Input(input), out);
    }

    /// Forgets an attempt that is over.
    fn tidy(&mut self, attempt: TaskId, out: &mut Outbox<Self>) {
        if self.inner.work(attempt).is_some() {
            return;
        }
        if self.inner.promises().get(attempt).is_some_and(|it| it.settled) {
            self.results.record(ContractorWrite::Forget(attempt), out);
            self.inner.forget(attempt);
        }
        if self.inner.call(attempt).is_none() {
            self.offers.remove(&attempt);
        }
    }

    fn drive(&mut self, event: Event<Contractor<R>>, out: &mut Outbox<Self>) {
        let mut ops = Outbox::new();
        self.inner.step(event, &mut ops);
        self.pass_on(ops, out);
    }

    fn pass_on(&mut self, mut ops: Outbox<Contractor<R>>, out: &mut Outbox<Self>) {
        for op in ops.drain() {
            match op {
                Op::Write(write) => self.results.record(ContractorWrite::Promises(write), out),
                Op::Sync => {}
                Op::Send { to, message } => out.send(to, self.message(message)),
                Op::Arm(timer) => self.timer(timer).into_iter().for_each(|timer| out.arm(timer)),
                Op::Disarm(timer) => self.timer(timer).into_iter().for_each(|timer| out.disarm(timer)),
                Op::Output(output) => self.output(output).into_iter().for_each(|output| out.output(output)),
            }
        }
    }

    fn message(&self, message: net::Message) -> Message {
        let is_done = matches!(message, net::Message::Report { outcome: Outcome::Done(_), .. });
        let result = self.results.by_attempt.get(&message.task()).filter(|_| is_done);
        result.map_or(Message::Net(message), |result| Message::Result(message, result.clone()))
    }

    fn timer(&self, timer: contractor::Timer) -> Option<Timer> {
        use contractor::Timer::{Bid, Claim, Lease, Report};
        match timer {
            Bid(attempt) | Claim(attempt) | Lease(attempt, _) => {
                Some(Timer::Contractor(timer, self.offers.get(&attempt)?.0))
            }
            Report(attempt) => Some(Timer::Report(attempt)),
        }
    }

    fn output(&self, output: contractor::Output) -> Option<ContractorOutput> {
        let text = |attempt| self.offers.get(&attempt).map(|(_, task)| task.clone());
        match output {
            contractor::Output::Asked { task, .. } => Some(ContractorOutput::Asked(task, text(task)?)),
            contractor::Output::Start { task, .. } => Some(ContractorOutput::Start(task, text(task)?)),
            contractor::Output::Stop { task, .. } => Some(ContractorOutput::Stop(task)),
            contractor::Output::Settled { .. } | contractor::Output::Refused(_) => None,
        }
    }
}

/// The only attempt that an event can change.
fn attempt_of<R: Rules>(event: &Event<JobContractor<R>>) -> Option<TaskId> {
    use ContractorInput::{Ended, Stopping};
    use contractor::Timer::{Bid, Claim, Lease, Report};
    if let Event::Message { message: Message::Announce(message, ..) | Message::Net(message), .. } = event {
        return Some(message.task());
    }
    let (Event::Input(ContractorInput::Bid(id, _) | Ended(id, _) | Stopping(id, _))
    | Event::Timer(Timer::Contractor(Bid(id) | Claim(id) | Lease(id, _) | Report(id), _))) = event
    else {
        return None;
    };
    Some(*id)
}
