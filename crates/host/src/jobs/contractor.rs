//! Calls the functions that bid and work.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::net::SocketAddr;
use std::num::NonZeroU32;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::Duration;

use althing::contract_net::jobs::{ContractorInput, ContractorOutput, JobContractor, Timer};
use althing::contract_net::{Money, TaskId, contractor};
use althing::{NodeId, NodeSet};
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};

use super::attempt::{Attempt, perform};
use super::payload::decode;
use super::warnings::Warnings;
use super::{KIND, MANAGER_ID, duration};
use crate::lease::{Grant, Lease};
use crate::network::Trust;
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
    /// on loopback unless its setup names another one. Without `Setup::listen`, it also listens at this address.
    pub fn address(self, address: impl ToString) -> Self {
        Self { address: address.to_string(), ..self }
    }

    /// Joins the manager, and bids and works until you drop this future. It waits for a manager that is down.
    ///
    /// - `bid` returns the cost of a task, or `None` to pass. Each auction waits for it, for up to half a lease. A panic
    ///   counts as a pass.
    /// - `work` returns the result. It is dropped when its lease ends, and the task is then offered again. If it panics, the job
    ///   [fails](Error::Failed). A value or a panic after the end of the lease does not count.
    ///
    /// # Errors
    /// If the id, an address or the folder cannot be used, the runtime has no timers, or the journal fails.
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
        let group: Arc<str> = self.setup.name.as_str().into();
        let (runner, mut requests) = self.start().await?;
        let mut running = JoinSet::new();
        let mut attempts = BTreeMap::<_, Attempt>::new();
        let mut warnings = Warnings::new(&group);
        loop {
            let input = tokio::select! {
                biased;
                Some(ended) = running.join_next_with_id() => {
                    let id = ended.as_ref().map_or_else(|error| error.id(), |(id, _)| *id);
                    let Some(attempt) = attempts.remove(&id) else { continue };
                    attempt.end(ended.map(|(_, ending)| ending))
                }
                request = requests.recv() => match request {
                    None => return Err(runner.why_stopped().await.into()),
                    Some(Request::Bid(attempt, task)) => {
                        let cost = ask(&mut bid, &task, &mut warnings);
                        ContractorInput::Bid(attempt, cost.map(Money::new))
                    }
                    Some(Request::Work(lease, task)) => {
                        let attempt = Attempt::new(group.clone(), lease.clone());
                        let task = decode(&task).ok().filter(|_| lease.is_valid());
                        let work = task.map(|task| catch_unwind(AssertUnwindSafe(|| work(task, lease.clone()))));
                        attempts.insert(running.spawn(perform(lease, work)).id(), attempt);
                        continue;
                    }
                },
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
        // tokio reports missing timers only by panicking, which would otherwise fail each job for good.
        catch_unwind(|| drop(sleep(Duration::ZERO))).map_err(|_| {
            Error::Invalid("a contractor needs a tokio runtime with timers: call `enable_time`".into())
        })?;
        // This is only a warning, because the manager may be on this computer under another name.
        if is_local(&address) && !is_local(&manager) {
            tracing::warn!(
                "a manager on another computer cannot reach {address:?}: set `Contractor::address`"
            );
        }
        let network =
            setup.network(KIND, vec![(MANAGER_ID, manager), (setup.id, address)], Duration::ZERO).await?;
        let trust = Trust {
            configured: Some(NodeSet::only(node(MANAGER_ID))),
            is_contractor: true,
            generation: None,
        };
        let (sender, requests) = mpsc::unbounded_channel();
        let observer =
            move || Publisher { requests: sender.clone(), started: Vec::new(), grants: BTreeMap::new() };
        Ok((setup.start(network, trust, machine, duration, observer).await?, requests))
    }
}

/// Whether an address is loopback or unspecified.
fn is_local(address: &str) -> bool {
    address.starts_with("localhost:")
        || address
            .parse()
            .is_ok_and(|address: SocketAddr| address.ip().is_loopback() || address.ip().is_unspecified())
}

/// Another contractor may be able to read the task or to bid for it, so this one only passes if it cannot.
fn ask<T: Portable>(
    bid: &mut impl FnMut(&T) -> Option<u64>,
    task: &str,
    warnings: &mut Warnings,
) -> Option<u64> {
    let task = decode(task)
        .map_err(|error| warnings.add(format_args!("passed on a task of another type: {error}")))
        .ok()?;
    let start = Instant::now();
    let cost = catch_unwind(AssertUnwindSafe(|| bid(&task)))
        .inspect_err(|_| warnings.add("passed on a task, because the bid panicked"))
        .unwrap_or_default();
    let time = start.elapsed();
    if time > SLOW_BID {
        warnings.add(format_args!(
            "a bid took {time:.0?}: it holds up all auctions, and is void after half a lease"
        ));
    }
    cost
}

/// Passes the machine's requests and leases on to the application.
struct Publisher {
    requests: mpsc::UnboundedSender<Request>,
    /// The work that the current batch has started.
    started: Vec<(TaskId, Arc<str>)>,
    grants: BTreeMap<TaskId, Grant>,
}

impl Observer<JobContractor> for Publisher {
    fn output(&mut self, output: ContractorOutput) {
        match output {
            ContractorOutput::Asked(attempt, task) => drop(self.requests.send(Request::Bid(attempt, task))),
            ContractorOutput::Start(attempt, task) => self.started.push((attempt, task)),
            ContractorOutput::Stop(attempt) => drop(self.grants.remove(&attempt)),
            ContractorOutput::Outdated(attempt) => {
                tracing::warn!(
                    "ignored attempt {attempt}, which is over: the manager may run on an old copy of its folder"
                );
            }
            _ => {}
        }
    }

    fn settled(&mut self, machine: &JobContractor, timers: &mut Timers<Timer>) {
        let deadline = |attempt| timers.deadline(machine.lease(attempt)?);
        for (attempt, task) in self.started.drain(..) {
            // If the same batch has stopped the work, the machine still waits to hear that it has ended.
            let (grant, lease) =
                Lease::new(attempt.get(), deadline(attempt).unwrap_or_default(), timers.clock.clone());
            self.grants.insert(attempt, grant);
            drop(self.requests.send(Request::Work(lease, task)));
        }
        self.grants.retain(|attempt, grant| deadline(*attempt).is_some_and(|at| grant.renew(at)));
    }
}
