//! An agent's event loop, and the worker threads that do its tasks.

use std::collections::BTreeMap;
use std::sync::mpsc::{Sender, channel};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::Instant;

use althing::contract_net::contractor::{Config, Contractor, Input, Output, Promises, Timer};
use althing::contract_net::{Ack, Bid, BidId, Digest, Epoch, Round, TaskId};
use althing::{Event, Machine, NodeId, Outbox};
use anyhow::{Result, anyhow};

use super::host::{Host, MANAGER, Mail, Outgoing, Report};
use super::{Plan, bid};

/// Runs an agent until it is shut down. The loop never waits for the work, because it must keep renewing the lease.
pub(crate) fn run(plan: &Plan, mut host: Host<Contractor>, promises: Promises) -> Result<()> {
    let agent = host.id;
    let workers = &Workers::new(plan, host.outgoing.clone());
    let inbox = &host.inbox.clone();

    let mut out = Outbox::new();
    let mut machine = Contractor::restart(Config::new(agent, MANAGER, plan.capacity)?, promises, &mut out);
    let mut answers = 0;

    // The scope waits for the workers, even after an error. All work must have stopped before a restart, which reports
    // unfinished tasks as failed.
    thread::scope(|scope| {
        loop {
            let outputs = host.perform(&mut out, |timer| timer.duration(plan.timing))?;
            *lock(&workers.deadlines) = deadlines(&machine, &host);

            for output in outputs {
                match output {
                    Output::Asked { task, round, .. } => {
                        answers += 1;
                        let input = answer(plan, agent, task, round, BidId::new(answers));
                        inbox.send(Mail::Event(Event::Input(input)))?;
                    }
                    // The result is sent only after the work has stopped, because it frees the task for another agent.
                    Output::Start { task, epoch } => {
                        scope.spawn(move || {
                            let input = workers.work_on(Attempt { agent, task, epoch });
                            inbox.send(Mail::Event(Event::Input(input)))
                        });
                    }
                    // The task has just lost its deadline, so its worker begins no further step.
                    Output::Stop { .. } => {}
                    Output::Settled { task, epoch, ack: Ack::Accepted } => {
                        workers.log(Attempt { agent, task, epoch }, Progress::Accepted);
                    }
                    // Late messages are normal.
                    Output::Settled { ack: Ack::Stale | Ack::Forgotten, .. } | Output::Refused(_) => {}
                }
            }

            let Mail::Event(mut event) = host.wait() else { return Ok(()) };

            // After `Stop`, the machine refuses a result, and only `Failed` frees the slot.
            if let Event::Input(Input::Finished { task, epoch, .. }) = event
                && machine.work(task).is_some_and(|work| work.stopping)
            {
                event = Event::Input(Input::Failed { task, epoch });
            }
            machine.step(event, &mut out);
        }
    })
}

/// When the work on each task must stop.
fn deadlines(machine: &Contractor, host: &Host<Contractor>) -> BTreeMap<TaskId, Instant> {
    let mut deadlines = BTreeMap::new();
    for (task, work) in machine.works() {
        // Only a granted claim extends the work. The timer of a pending claim runs too, but permits nothing.
        if let Some(claim) = work.granted
            && let Some(expiry) = host.expiry(Timer::Lease(task, claim))
        {
            deadlines.insert(task, expiry);
        }
    }
    deadlines
}

/// Answers the announcement of a task. To leave the task to the others, return `Input::Pass`.
fn answer(plan: &Plan, agent: NodeId, task: TaskId, round: Round, id: BidId) -> Input {
    let bid = Bid {
        id,
        cost: bid(plan.agent(agent), plan.task(task)),
        capability_match: 1_000,
        time_estimate: plan.task(task).steps,
    };
    Input::Bid { task, round, bid }
}

/// One agent's work on a task. Each award of the task has a higher epoch.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) struct Attempt {
    pub(crate) agent: NodeId,
    pub(crate) task: TaskId,
    pub(crate) epoch: Epoch,
}

#[derive(Clone, PartialEq, Debug)]
pub(crate) enum Progress {
    /// The worker found its lease valid at this time, and began the step.
    Step { number: u64, began: Instant },
    /// The step has exceeded a quarter of the lease, and may still be running.
    Overdue,
    /// The work returned this error, or panicked.
    Failed(String),
    /// The lease ended before the work did.
    Stopped,
    /// The manager accepted the result.
    Accepted,
}

/// What an agent's worker threads share with its event loop.
pub(crate) struct Workers<'a> {
    plan: &'a Plan,
    outgoing: Sender<Outgoing>,
    /// When the work on each task must stop. `Instant` may stand still while a computer is suspended. If yours can be
    /// suspended, use a clock that keeps running, such as Linux's `CLOCK_BOOTTIME`.
    pub(crate) deadlines: Mutex<BTreeMap<TaskId, Instant>>,
}

impl<'a> Workers<'a> {
    pub(crate) fn new(plan: &'a Plan, outgoing: Sender<Outgoing>) -> Self {
        Self { plan, outgoing, deadlines: Mutex::default() }
    }

    /// Does a task step by step, and returns what to tell the machine.
    pub(crate) fn work_on(&self, attempt: Attempt) -> Input {
        let Attempt { task, epoch, .. } = attempt;
        let steps = self.plan.task(task).steps;

        for number in 1..=steps {
            // The worker reads the clock itself, because `Stop` comes late if the event loop is stuck in a sync.
            let began = Instant::now();
            let has_lease = lock(&self.deadlines).get(&task).is_some_and(|deadline| began < *deadline);
            if !has_lease {
                self.log(attempt, Progress::Stopped);
                return Input::Failed { task, epoch };
            }

            self.log(attempt, Progress::Step { number, began });
            if let Err(error) = self.do_step(attempt, number, began) {
                self.log(attempt, Progress::Failed(format!("{error:#}")));
                return Input::Failed { task, epoch };
            }
        }

        // Real work stores its result durably, and reports a hash of it.
        Input::Finished { task, epoch, result: Digest::new(steps) }
    }

    /// Runs a step on a thread of its own. So a panic becomes an error, and even a call that never returns is reported.
    fn do_step(&self, attempt: Attempt, number: u64, began: Instant) -> Result<()> {
        let plan = self.plan;
        let limit = began + plan.longest_step();
        let (running, ended) = channel::<()>();

        thread::scope(|scope| {
            let call = scope.spawn(move || {
                let _running = running; // Dropping this wakes the worker, also after a panic.
                (plan.work)(plan.agent(attempt.agent), plan.task(attempt.task), number, attempt.epoch)
            });

            let _ = ended.recv_timeout(limit.saturating_duration_since(Instant::now()));
            if Instant::now() >= limit {
                self.log(attempt, Progress::Overdue);
            }

            match call.join() {
                Ok(outcome) => outcome,
                Err(_) => Err(anyhow!("the work panicked")),
            }
        })
    }

    fn log(&self, attempt: Attempt, progress: Progress) {
        // This fails only if nobody reads the reports any more.
        let _ = self.outgoing.send(Outgoing::Report(Report::Progress(attempt, progress)));
    }
}

/// Ignores poisoning, because no panic can leave the map half changed.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
