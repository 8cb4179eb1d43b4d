//! Calls the functions that bid and work.

use std::collections::{BTreeMap, HashMap};
use std::convert::Infallible;
use std::num::NonZeroU32;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::Arc;
use std::time::Duration;

use althing::NodeId;
use althing::contract_net::jobs::{ContractorInput, ContractorOutput, JobContractor, Timer};
use althing::contract_net::{Money, TaskId, contractor};
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;
use tokio::time::Instant;

use super::{KIND, MANAGER_ID, duration, encode};
use crate::lease::{self, Lease};
use crate::round_trip::Portable;
use crate::runner::{Observer, Timers};
use crate::{Error, Runner, Setup};

/// A bid that takes longer is logged.
const SLOW_BID: Duration = Duration::from_millis(100);

/// A contractor that is ready to [run](Self::run).
#[derive(Clone, Debug)]
#[must_use = "a contractor does nothing until it runs"]
pub struct Contractor {
    setup: Setup,
    manager: String,
    address: String,
    capacity: u32,
}

/// What the machine's thread asks of the application. There is one for each auction or slot, so few can wait.
enum Request {
    Bid(TaskId, Arc<str>),
    Work(Lease, Arc<str>),
}

impl Contractor {
    /// A contractor of the manager at this address, for one task at a time. Its id is from 1 to 127.
    pub fn new(setup: Setup, manager: impl ToString) -> Self {
        let address = setup.listen.map_or("127.0.0.1:0".into(), |listen| listen.to_string());
        Self { setup, manager: manager.to_string(), address, capacity: 1 }
    }

    /// Works on up to this many tasks at once.
    pub fn capacity(self, capacity: u32) -> Self {
        Self { capacity, ..self }
    }

    /// Sets the address at which the manager reaches this contractor. The default is where it listens, which is any free port
    /// on loopback unless its setup names another one.
    pub fn address(self, address: impl ToString) -> Self {
        Self { address: address.to_string(), ..self }
    }

    /// Joins the manager, and bids and works until you drop this future. It waits for a manager that is down.
    ///
    /// - `bid` returns the cost of a task, or `None` to pass. Each auction waits for it, for up to half a lease. A panic
    ///   counts as a pass.
    /// - `work` returns the result. It is dropped when its lease ends, and the task is then offered again. If it panics, the job
    ///   [fails](Error::Failed).
    ///
    /// # Errors
    /// If the id, an address or the folder cannot be used, or the journal fails.
    pub async fn run<T, R, F>(
        self,
        mut bid: impl FnMut(&T) -> Option<u64>,
        mut work: impl FnMut(T, Lease) -> F,
    ) -> Result<Infallible, Error>
    where
        T: Portable,
        R: Portable + PartialEq,
        F: Future<Output = R> + Send + 'static,
    {
        let (runner, mut requests) = self.start().await?;
        let mut running = JoinSet::new();
        let mut attempts = HashMap::new();
        let mut warnings = Warnings::default();
        loop {
            let input = tokio::select! {
                request = requests.recv() => match request {
                    None => return Err(runner.why_stopped().await.into()),
                    Some(Request::Bid(attempt, task)) => {
                        let cost = ask(&mut bid, &task, &mut warnings);
                        ContractorInput::Bid(attempt, cost.map(Money::new))
                    }
                    Some(Request::Work(lease, task)) => {
                        let attempt = TaskId::new(lease.token());
                        let task = serde_json::from_str(&task).ok().filter(|_| lease.is_valid());
                        let work = task.map(|task| catch_unwind(AssertUnwindSafe(|| work(task, lease.clone()))));
                        attempts.insert(running.spawn(finish(lease, work)).id(), attempt);
                        continue;
                    }
                },
                // The work has been dropped by now, so the manager may give the task to another contractor.
                Some(ended) = running.join_next_with_id() => {
                    let (id, result) = ended.unwrap_or_else(|error| {
                        (error.id(), error.is_panic().then(|| failure(&error.to_string())))
                    });
                    let Some(attempt) = attempts.remove(&id) else { continue };
                    ContractorInput::Ended(attempt, result)
                }
            };
            runner.input(input).await?;
        }
    }

    async fn start(self) -> Result<(Runner<JobContractor>, mpsc::UnboundedReceiver<Request>), Error> {
        let Self { setup, manager, address, capacity } = self;
        let capacity = NonZeroU32::new(capacity)
            .ok_or_else(|| Error::Invalid("the capacity must be at least 1".into()))?;
        let node = |id: u8| NodeId::outside(id.into());
        let machine = contractor::Config::new(node(setup.id), node(MANAGER_ID), capacity).map_err(|_| {
            Error::Invalid("the id 0 is the manager's: give each contractor one from 1 to 127".into())
        })?;
        let peers = vec![(MANAGER_ID, manager), (setup.id, address)];
        let simulation = setup.simulation.clone();
        let config = setup.config(KIND, peers, duration).await?;
        let (sender, requests) = mpsc::unbounded_channel();
        let publisher = Publisher { requests: sender, started: Vec::new(), deadlines: BTreeMap::new() };
        Ok((Runner::start_in(simulation, config, machine, publisher).await.map_err(Arc::new)?, requests))
    }
}

/// Logs the first problem, and then ever fewer, because each job of a backlog can repeat it.
#[derive(Default)]
struct Warnings(u64);

impl Warnings {
    fn add(&mut self, problem: impl std::fmt::Display) {
        self.0 += 1;
        if self.0.is_power_of_two() {
            tracing::warn!(problems = self.0, "{problem}");
        }
    }
}

/// Another contractor may be able to read the task or to bid for it, so this one only passes if it cannot.
fn ask<T: Portable>(
    bid: &mut impl FnMut(&T) -> Option<u64>,
    task: &str,
    warnings: &mut Warnings,
) -> Option<u64> {
    let task = serde_json::from_str(task)
        .map_err(|error| warnings.add(format_args!("passed on a task of another type: {error}")))
        .ok()?;
    let start = Instant::now();
    let cost = catch_unwind(AssertUnwindSafe(|| bid(&task))).unwrap_or_default();
    let time = start.elapsed();
    if time > SLOW_BID {
        warnings.add(format_args!(
            "a bid took {time:.0?}: it holds up all auctions, and is void after half a lease"
        ));
    }
    cost
}

/// Returns the JSON of an [`Outcome`](super::Outcome). A panic from making the future goes on here, like one within it.
async fn finish<F: Future<Output: Portable + PartialEq>>(
    lease: Lease,
    work: Option<std::thread::Result<F>>,
) -> Option<Arc<str>> {
    let result = lease.hold(work?.unwrap_or_else(|panic| resume_unwind(panic))).await?;
    Some(
        encode("result", &result)
            .map_or_else(|why| failure(&why), |json| format!("{{\"Ok\":{json}}}").into()),
    )
}

/// The JSON of an outcome without a result. The message of a panic can have any length.
fn failure(why: &str) -> Arc<str> {
    serde_json::json!({ "Err": format!("{why:.4096}") }).to_string().into()
}

/// Passes the machine's requests and leases on to the application.
struct Publisher {
    requests: mpsc::UnboundedSender<Request>,
    /// The work that the current batch has started.
    started: Vec<(TaskId, Arc<str>)>,
    deadlines: BTreeMap<TaskId, watch::Sender<Instant>>,
}

impl Observer<JobContractor> for Publisher {
    fn output(&mut self, output: ContractorOutput) {
        match output {
            ContractorOutput::Asked(attempt, task) => drop(self.requests.send(Request::Bid(attempt, task))),
            ContractorOutput::Start(attempt, task) => self.started.push((attempt, task)),
            ContractorOutput::Stop(attempt) => drop(self.deadlines.remove(&attempt)),
            ContractorOutput::Outdated(attempt) => {
                tracing::warn!(
                    "ignored attempt {attempt}, which is over: the manager may run on an old copy of its folder"
                );
            }
            _ => {}
        }
    }

    fn settled(&mut self, machine: &JobContractor, timers: &Timers<Timer>) {
        let deadline = |attempt| timers.deadline(machine.lease(attempt)?);
        for (attempt, task) in self.started.drain(..) {
            // If the same batch has stopped the work, the machine still waits to hear that it has ended.
            let (sender, lease) = Lease::new(attempt.get(), deadline(attempt).unwrap_or_else(Instant::now));
            self.deadlines.insert(attempt, sender);
            drop(self.requests.send(Request::Work(lease, task)));
        }
        self.deadlines
            .retain(|attempt, sender| deadline(*attempt).is_some_and(|at| lease::renew(sender, at)));
    }
}
