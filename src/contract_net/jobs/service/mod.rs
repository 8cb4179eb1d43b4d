//! A job queue that survives the loss of its manager. [`JobService`] is a [`JobManager`] that answers numbered requests, so
//! `Replicated` can run it on the leader of three or five replicas. `althing_host::jobs::Manager::join` does that for you.
//!
//! To contractors, a failover looks like a restart of the manager: their awards stay in force, and they join the new leader
//! under the leases that they have. The service adds three rules.
//!
//! 1. **A submission or removal takes effect at most once.** A caller that gets no answer repeats its request with the same
//!    [`Ticket`], and the service stores each ticket together with its effect.
//! 2. **A request counts only in its own [`Epoch`].** So a copy that was on its way to an earlier leader does no harm.
//! 3. **A [restored](Disk::restored) queue gets a new id, after it has waited for one and a half leases.** By then, the old
//!    queue's contractors have stopped working, provided that you stopped all old replicas first.
//!
//! # What the host does
//!
//! - After [`Answer::Serving`], it lets contractors connect. It refuses a contractor that another queue id has enrolled.
//! - It delivers one caller's requests to one leader in order, if later calls must not overtake an abandoned one.
//!
//! The model `task-market` checks `Replicated<JobService>` with drifting clocks and with a caller that repeats its requests.

mod disk;
mod request;
mod rules;

use core::cmp::Ordering;
use core::time::Duration;

use super::{JobManager, ManagerConfig, ManagerInput, ManagerOutput, Message};
use crate::clock::Timing;
use crate::contract_net::{Published, jobs};
use crate::machine::{Event, Machine};
use crate::outbox::{Op, Outbox, Persistent, Writes};

use disk::Records;
pub use disk::{Disk, Write};
pub use request::{Answer, Epoch, Progress, Request, Submission, Ticket};
pub use rules::Rules;

/// The number of the outputs that answer no request.
const UNASKED: u64 = 0;
/// A step loads this many jobs of the backlog by default, which takes a few milliseconds.
const SLICE: usize = 2_000;

/// A [`JobManager`] that answers requests. Each input and each output has the request's number: see the [module](self).
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct JobService<R = Published> {
    config: Config<R>,
    records: Persistent<Records>,
    manager: JobManager,
    /// The manager's effects. It is empty between steps.
    effects: Outbox<JobManager>,
}

/// The configuration of a [`JobService`].
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Config<R = Published> {
    manager: ManagerConfig,
    new_queue: u64,
    slice: usize,
    rules: R,
}

/// The timers of a [`JobService`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
#[non_exhaustive]
pub enum Timer {
    /// A timer of the manager.
    Manager(jobs::Timer),
    /// A restored queue has waited until all leases of the old queue have expired.
    Restored(Timing),
}

impl Config {
    /// `new_queue` is a random number. It becomes the queue's id if the queue is new or restored. A service always
    /// [reports setbacks](ManagerConfig::with_setback_reports).
    pub fn new(manager: ManagerConfig, new_queue: u64) -> Self {
        Self { manager: manager.with_setback_reports(true), new_queue, slice: SLICE, rules: Published }
    }

    /// Sets how many waiting jobs a new leader loads in one step. The default is 2,000, and 0 means 1.
    #[must_use]
    pub fn with_slice(self, jobs: usize) -> Self {
        Self { slice: jobs.max(1), ..self }
    }

    /// Replaces the rules, to check a mutant.
    pub fn with_rules<R: Rules>(self, rules: R) -> Config<R> {
        let Self { manager, new_queue, slice, rules: _ } = self;
        Config { manager, new_queue, slice, rules }
    }
}

impl Timer {
    /// How long this timer runs.
    pub fn duration(self) -> Duration {
        match self {
            Self::Manager(timer) => timer.duration(),
            Self::Restored(timing) => timing.wait(),
        }
    }
}

impl<R: Rules> Machine for JobService<R> {
    type Config = Config<R>;
    type Durable = Disk;
    type Input = (u64, Request);
    type Message = Message;
    type Timer = Timer;
    type Output = (u64, Answer);

    fn restart(config: Config<R>, disk: Disk, out: &mut Outbox<Self>) -> Self {
        let mut records = Persistent::restored(disk.records);
        if records.epochs == 0 && records.queue.is_none() {
            records.record(Write::Queue(config.new_queue), out);
        }
        records.record(Write::Epoch, out);

        let mut effects = Outbox::new();
        let manager = JobManager::restart_in_slices(config.manager, disk.manager, config.slice, &mut effects);
        let mut service = Self { config, records, manager, effects };
        service.pass_on(None, out);

        match service.records.queue {
            Some(_) => out.output((UNASKED, Answer::Serving(service.epoch()))),
            None => out.arm(Timer::Restored(config.manager.timing)),
        }
        service
    }

    fn durable(&self) -> Disk {
        Disk { records: (*self.records).clone(), manager: self.manager.durable() }
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        let is_serving = self.records.queue.is_some();
        match event {
            Event::Input((number, request)) => {
                if let Some(answer) = self.answer(request, out) {
                    out.output((number, answer));
                }
            }
            Event::Message { from, message } if is_serving => self.run(Event::Message { from, message }, out),
            Event::Message { .. } => {} // Rule 3: no contractor gets an award yet.
            Event::Timer(Timer::Manager(timer)) => self.run(Event::Timer(timer), out),
            Event::Timer(Timer::Restored(_)) if is_serving => {} // A host may let a timer expire twice.
            Event::Timer(Timer::Restored(_)) => {
                self.records.record(Write::Queue(self.config.new_queue), out);
                out.output((UNASKED, Answer::Serving(self.epoch())));
            }
        }
    }
}

impl<R: Rules> JobService<R> {
    /// The manager. In a replica, its state may not be committed yet.
    pub fn manager(&self) -> &JobManager {
        &self.manager
    }

    /// The current epoch. Its queue id is 0 while a restored queue waits.
    pub fn epoch(&self) -> Epoch {
        Epoch { queue: self.records.queue.unwrap_or_default(), number: self.records.epochs }
    }

    fn answer(&mut self, request: Request, out: &mut Outbox<Self>) -> Option<Answer> {
        Some(match request {
            Request::Register => {
                self.records.record(Write::Caller, out);
                Answer::Registered(self.records.callers, self.epoch())
            }
            Request::Change { epoch, ticket, input } => self.change(epoch, ticket, input, out),
            Request::Job { key, max_bytes } => Answer::job(&self.manager, &key, max_bytes),
            Request::Keys(last) => Answer::keys(&self.manager, last.as_ref()),
            Request::Counts => Answer::Counts(self.manager.counts()),
            Request::Notify(input) => {
                self.run(Event::Input(input), out);
                return None;
            }
            Request::Relay(from, message) => {
                self.step(Event::Message { from, message }, out);
                return None;
            }
        })
    }

    /// Rules 1 and 2.
    fn change(&mut self, epoch: u64, ticket: Ticket, input: ManagerInput, out: &mut Outbox<Self>) -> Answer {
        let rules = self.config.rules;
        if let Some(latest) = self.records.receipts.get(&ticket.slot) {
            match rules.ticket_order(ticket.serial, latest.serial) {
                Ordering::Equal if latest.has_changed => return Answer::Changed,
                // Nobody waits for the answer to an older ticket, because its slot has gone on to a later request.
                Ordering::Equal | Ordering::Less => return Answer::Void(self.epoch()),
                Ordering::Greater => {}
            }
        }

        // The ticket is stored even if it has no effect, so that no other copy of the request can have one later.
        if !rules.is_current_epoch(epoch, self.records.epochs) {
            self.records.record(Write::Request(ticket, None), out);
            return Answer::Void(self.epoch());
        }
        self.manager.step(Event::Input(input.clone()), &mut self.effects);
        if self.pass_on(Some(ticket), out).is_none() {
            return Answer::Changed;
        }
        self.records.record(Write::Request(ticket, None), out);
        Answer::Unchanged(Submission::find(&self.manager, &input))
    }

    fn run(&mut self, event: Event<JobManager>, out: &mut Outbox<Self>) {
        self.manager.step(event, &mut self.effects);
        self.pass_on(None, out);
    }

    /// Passes on the manager's effects. A submission or removal is its step's first write, so that write gets the ticket.
    /// Returns the ticket if the manager has written nothing.
    fn pass_on(&mut self, mut ticket: Option<Ticket>, out: &mut Outbox<Self>) -> Option<Ticket> {
        for op in self.effects.drain() {
            match op {
                Op::Write(write) => match ticket.take() {
                    Some(ticket) => self.records.record(Write::Request(ticket, Some(write)), out),
                    None => out.write(Write::Manager(write)),
                },
                Op::Sync => {} // All effects after a write wait for it anyway.
                Op::Send { to, message } => out.send(to, message),
                Op::Arm(timer) => out.arm(Timer::Manager(timer)),
                Op::Disarm(timer) => out.disarm(Timer::Manager(timer)),
                Op::Output(ManagerOutput::Ended(_)) => {} // Replicas learn this from the log.
                Op::Output(news) => {
                    if let ManagerOutput::Abandoned(key) = &news {
                        out.write(Write::Abandoned(key.clone()));
                    }
                    out.output((UNASKED, Answer::News(news)));
                }
            }
        }
        ticket
    }
}
