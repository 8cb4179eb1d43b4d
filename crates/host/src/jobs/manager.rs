//! Submits tasks, and awaits their results.

use std::collections::BTreeMap;
use std::marker::PhantomData;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use althing::NodeSet;
use althing::contract_net::jobs::{JobManager, ManagerConfig, ManagerInput, ManagerOutput, Timer};
use metrics::counter;
use tokio::sync::{RwLock, watch};

use super::payload::{Outcome, decode, encode};
use super::warnings::Warnings;
use super::{KIND, MANAGER_ID, duration};
use crate::network::Trust;
use crate::round_trip::Portable;
use crate::runner::{Observer, Timers};
use crate::{Error, Runner, Setup, Timing, lock};

const MAX_KEY_BYTES: usize = 1 << 10;

/// A channel for each open job that was awaited. It closes when the job gets its result or is removed.
type Waiters = Arc<Mutex<BTreeMap<Arc<str>, watch::Sender<()>>>>;

/// Keeps tasks of type `T` and their results of type `R` in its journal. Its clones are the same manager.
pub struct Manager<T, R> {
    runner: Runner<JobManager>,
    waiters: Waiters,
    /// Blocks removals until each running submission has read its outcome.
    removals: Arc<RwLock<()>>,
    types: PhantomData<fn(T) -> R>,
}

impl<T, R> Clone for Manager<T, R> {
    fn clone(&self) -> Self {
        Self {
            runner: self.runner.clone(),
            waiters: self.waiters.clone(),
            removals: self.removals.clone(),
            types: PhantomData,
        }
    }
}

impl<T: Portable + PartialEq, R: Portable> Manager<T, R> {
    /// Listens for contractors at this address, and goes on with the jobs in the folder. The manager's id is 0. Its timing
    /// also applies to the contractors, and may change at any restart.
    ///
    /// # Errors
    /// If the id is not 0, or the address or the folder cannot be used.
    pub async fn start(setup: Setup, address: impl ToString, timing: Timing) -> Result<Self, Error> {
        if setup.id != MANAGER_ID {
            return Err(Error::Invalid(format!("the manager has the id {MANAGER_ID}, not {}", setup.id)));
        }
        let network = setup.network(KIND, vec![(MANAGER_ID, address.to_string())], Duration::ZERO).await?;
        let machine = ManagerConfig::new(network.id, timing).with_setback_reports(true);
        // Any process can connect as a contractor, so none may stop the manager.
        let trust = Trust { configured: Some(NodeSet::EMPTY), is_contractor: false, generation: None };
        let waiters = Waiters::default();
        let woken = waiters.clone();
        let group = setup.name.clone();
        let observer = move || Publisher {
            group: group.clone(),
            waiters: woken.clone(),
            has_contractors: None,
            unanswered: Warnings::new(&group),
            unwanted: Warnings::new(&group),
        };
        let runner = setup.start(network, trust, machine, duration, observer).await?;
        Ok(Self { runner, waiters, removals: Arc::default(), types: PhantomData })
    }

    /// Where the manager listens.
    pub fn address(&self) -> SocketAddr {
        self.runner.address()
    }

    /// Adds a job, and returns when it is durable. Submitting the same task under the same key again changes nothing, so
    /// repeat your submissions after a restart.
    ///
    /// # Errors
    /// - The key is longer than 1 KiB, or is already used for a different task.
    /// - The task's JSON is larger than 1 MiB, or deserialises to a different value.
    /// - The manager is full or has stopped.
    pub async fn submit(&self, key: &str, task: &T) -> Result<(), Error> {
        if key.len() > MAX_KEY_BYTES {
            return Err(Error::Invalid(format!(
                "the key has {} bytes, but {MAX_KEY_BYTES} are allowed",
                key.len()
            )));
        }
        let json = encode("task", task).map_err(Error::Invalid)?;
        let owned: Arc<str> = key.into();
        let _no_removal = self.removals.read().await;
        self.runner.input(ManagerInput::Submit(owned.clone(), json.clone())).await?;
        let stored =
            self.runner.inspect(move |manager| manager.job(&owned).cloned()).await?.ok_or(Error::Full)?.task;
        // Equal tasks can have different JSON, for example with a `HashMap`.
        if stored == json || decode(&stored).is_ok_and(|stored: T| stored == *task) {
            return Ok(());
        }
        Err(Error::Invalid(format!(
            "the job {key:?} has another task: remove it first, or choose another key"
        )))
    }

    /// Waits for the result of a job. It is durable, and stays the same until you remove the job. If no contractor bids,
    /// this waits for one that does.
    ///
    /// # Errors
    /// If there is no such job, the work has [failed](Error::Failed), or the manager has stopped.
    pub async fn result(&self, key: &str) -> Result<R, Error> {
        loop {
            let owned: Arc<str> = key.into();
            let waiters = self.waiters.clone();
            // This runs on the machine's thread, so the result cannot arrive between the lookup and the subscription.
            let look = move |manager: &JobManager| {
                let result = manager.job(&owned)?.result.clone();
                Some(result.ok_or_else(|| lock(&waiters).entry(owned).or_default().subscribe()))
            };
            match self.runner.inspect(look).await?.ok_or_else(|| Error::UnknownJob(key.into()))? {
                Ok(json) => {
                    let unreadable = |error| Err(format!("its result has another type: {error}"));
                    return decode::<Outcome<R>>(&json).unwrap_or_else(unreadable).map_err(Error::Failed);
                }
                Err(mut waiter) => tokio::select! {
                    biased;
                    _ = waiter.changed() => {}
                    error = self.runner.why_stopped() => return Err(error.into()),
                },
            }
        }
    }

    /// Forgets a job and its result, if there is one. Work on it is cancelled when its lease ends.
    ///
    /// # Errors
    /// If the manager has stopped.
    pub async fn remove(&self, key: &str) -> Result<(), Error> {
        let turn = self.removals.write().await;
        self.runner.input(ManagerInput::Remove(key.into())).await?;
        drop(turn);
        Ok(self.runner.inspect(|_| ()).await?)
    }

    /// The keys of all jobs, with or without a result, in ascending order.
    ///
    /// # Errors
    /// If the manager has stopped.
    pub async fn keys(&self) -> Result<Vec<String>, Error> {
        Ok(self.runner.inspect(|manager| manager.keys().map(String::from).collect()).await?)
    }

    /// Stops the manager, and waits until its port and its folder are free again.
    ///
    /// # Errors
    /// If it had to stop before.
    pub async fn shutdown(&self) -> Result<(), Error> {
        Ok(self.runner.shutdown().await?)
    }
}

/// Wakes those who wait for a job, and tells the operator of setbacks.
struct Publisher {
    group: String,
    waiters: Waiters,
    /// As it was last logged.
    has_contractors: Option<bool>,
    unanswered: Warnings,
    unwanted: Warnings,
}

impl Observer<JobManager> for Publisher {
    fn output(&mut self, output: ManagerOutput) {
        match output {
            ManagerOutput::Ended(key) => drop(lock(&self.waiters).remove(&key)),
            ManagerOutput::Retried { key, attempt, contractor, .. } => {
                let contractor = contractor.get();
                tracing::warn!(group = self.group, ?key, token = attempt.get(), contractor, "an attempt has no result, so the job is offered again");
                counter!("althing_jobs_retried_total", "group" => self.group.clone()).increment(1);
            }
            ManagerOutput::Unanswered(contractor) => self.unanswered.add(format_args!(
                "contractor {} has not bid within half a lease: it is down, or the lease is too short for its link or its bid",
                contractor.get()
            )),
            ManagerOutput::Unwanted(key) => self.unwanted.add(format_args!("no contractor has bid for the job {key:?}, so it backs off")),
            _ => {}
        }
    }

    fn settled(&mut self, machine: &JobManager, _: &mut Timers<Timer>) {
        let has_contractors = machine.manager().ledger().agents().any(|(_, agent)| agent.is_member);
        if self.has_contractors.replace(has_contractors) != Some(has_contractors) {
            let news = if has_contractors {
                "a contractor has joined"
            } else {
                "jobs wait until a contractor joins"
            };
            tracing::info!(group = self.group, "{news}");
        }
    }
}
