//! The host of a [`Worker`]: it renews a lease, and tells a job for how long its programs may run.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::future::pending;
use std::pin::pin;
use std::time::Duration;

use althing::contract_net::Published;
use althing::contract_net::ids::Claim;
use althing::task_market::worker::{Ending, Input, Output, Stateless, Timer, Worker};
use althing::{Event, Machine, Op, Outbox};
use althing_guard::{Deadline, now};
use anyhow::{Context, Result, bail, ensure};
use axum::http::Method;
use serde_json::{Value, json};
use tokio::sync::watch;
use tokio::time::sleep;

use super::link::Link;
use super::warn;
use crate::client::Unavailable;

/// How long a server may take to answer a renewal, at first.
const RENEWAL_TIMEOUT: Duration = Duration::from_secs(2);

/// An agent's hold on a task.
pub(super) struct Lease<'a> {
    pub(super) link: &'a Link,
    pub(super) task: u64,
    pub(super) token: u64,
    /// Its length, as the server has told it.
    pub(super) length: Duration,
    /// When the time limit of the attempt passes, by the guard's clock.
    pub(super) limit: Option<Duration>,
}

/// Lets a job run programs. Once it is revoked, the job must stop them and return [`Stopped`].
#[derive(Clone)]
pub(super) struct Permit(watch::Receiver<Grant>);

#[derive(Clone, Copy, Default)]
struct Grant {
    deadline: Deadline,
    is_revoked: bool,
}

/// A job was stopped before its end.
#[derive(Debug, thiserror::Error)]
#[error("{}", match .0 {
    Ending::TooLong => "it took too long",
    Ending::Interrupted => "its agent was stopped",
    Ending::Lost => "the server has refused to renew its lease",
    _ => "its agent was paused, or could not reach the server",
})]
pub(super) struct Stopped(pub(super) Ending);

/// What has gone wrong since the last renewal that was answered.
#[derive(Clone, Copy, Default)]
struct Outage {
    timeouts: u32,
    is_logged: bool,
}

struct Host {
    worker: Worker,
    out: Outbox<Worker>,
    /// When each timer expires, by the guard's clock.
    timers: BTreeMap<Timer, Duration>,
}

impl Lease<'_> {
    /// Runs a job while the task belongs to this agent, and returns when its programs are dead. To the worker, the job is
    /// the program. An attempt may consist of several jobs, which share its time limit.
    pub(super) async fn hold<T>(&self, job: impl AsyncFnOnce(&Permit) -> Result<T>) -> Result<T> {
        let (grant, permit) = watch::channel(Grant::default());
        let (permit, outage) = (Permit(permit), Cell::default());
        let mut job = pin!(job(&permit));
        let mut host = Host::new(self.length, self.limit.map(|end| end.saturating_sub(now())));
        let (mut renewal, mut outcome, mut problem) = (None, None, None);
        let (mut has_begun, mut is_interrupted) = (false, false);
        loop {
            for output in host.outputs() {
                match output {
                    Output::Renew(claim) => renewal = Some(Box::pin(self.renew(claim, &outage))),
                    Output::Run { lease, limit } => {
                        grant.send_modify(|grant| grant.deadline = host.deadline(lease, limit));
                        has_begun = true;
                    }
                    Output::Kill => grant.send_modify(|grant| grant.is_revoked = true),
                    // A job that has finished in time counts, even if the worker hears of it late.
                    Output::Ended(ending) => {
                        return outcome.unwrap_or_else(|| Err(problem.unwrap_or(Stopped(ending).into())));
                    }
                    _ => {}
                }
            }
            let next = host.next_expiry();
            let answered = async {
                let Some(request) = &mut renewal else { return pending().await };
                request.await
            };
            tokio::select! {
                biased;
                result = &mut job, if has_begun => {
                    // If a guard has stopped its program, a deadline is the cause.
                    outcome = Some(result).filter(|it| !it.as_ref().is_err_and(anyhow::Error::is::<Stopped>));
                    host.expire();
                    host.tell(Input::Exited);
                }
                () = self.link.stopped(), if !is_interrupted => {
                    is_interrupted = true;
                    host.tell(Input::Interrupt);
                }
                answer = answered => {
                    renewal = None;
                    host.expire();
                    host.tell(answer.unwrap_or_else(|error| {
                        problem = Some(error);
                        Input::Interrupt
                    }));
                }
                () = sleep(next) => host.expire(),
            }
        }
    }

    /// Asks one server to renew the lease. After each timeout the next one gets more time, in case all are slow.
    async fn renew(&self, claim: Claim, outage: &Cell<Outage>) -> Result<Input> {
        let (client, body) = (&self.link.client, self.link.sign(json!({ "token": self.token }))?);
        let path = format!("/v1/tasks/{}/renew", self.task);
        let before = outage.take();
        let patience = RENEWAL_TIMEOUT.saturating_mul(2_u32.saturating_pow(before.timeouts));
        match client.within(patience, client.call_raw(Method::POST, &path, body)).await {
            None => {
                outage.set(Outage { timeouts: before.timeouts + 1, ..before });
                Ok(Input::Unanswered(claim))
            }
            Some(Ok(renewed)) => Ok(Input::Renewed(claim, length(&renewed)?)),
            Some(Err(error)) => {
                let is_gone = error.is::<Unavailable>();
                if !(is_gone && before.is_logged) {
                    warn(format_args!("{error:#}"));
                }
                outage.set(Outage { is_logged: true, ..before });
                Ok(if is_gone { Input::Unanswered(claim) } else { Input::Refused(claim) })
            }
        }
    }
}

/// Runs a job that belongs to no task, and revokes its permit when `stop` completes.
pub(super) async fn run_until<T>(stop: impl Future<Output = ()>, job: impl AsyncFnOnce(&Permit) -> T) -> T {
    let deadline = Deadline::new(Duration::MAX, Duration::MAX);
    let (grant, permit) = watch::channel(Grant { deadline, is_revoked: false });
    let permit = Permit(permit);
    let mut job = pin!(job(&permit));
    tokio::select! {
        outcome = &mut job => return outcome,
        () = stop => grant.send_modify(|grant| grant.is_revoked = true),
    }
    job.await
}

/// The length of the lease in the answer to a renewal.
pub(super) fn length(renewed: &Value) -> Result<Duration> {
    let seconds = renewed["seconds"].as_u64();
    let seconds = seconds.context("the server doesn't say how long the task belongs to its agent")?;
    ensure!(seconds > 0, "the server's --lease is too short: it must be a second or more");
    Ok(Duration::from_secs(seconds))
}

impl Permit {
    /// Runs a step that starts no program, and drops it if the permit is revoked.
    pub(super) async fn during<T>(&self, step: impl Future<Output = Result<T>>) -> Result<T> {
        tokio::select! {
            biased;
            () = self.revoked() => bail!(Stopped(Ending::Expired)),
            result = step => result,
        }
    }

    pub(super) async fn revoked(&self) {
        let _ = self.0.clone().wait_for(|grant| grant.is_revoked).await; // Without a host, it is revoked.
    }

    pub(super) fn deadline(&self) -> Deadline {
        self.0.borrow().deadline
    }

    /// Waits until the deadline may have changed.
    pub(super) async fn changed(&mut self) {
        if self.0.changed().await.is_err() {
            pending().await
        }
    }
}

impl Host {
    fn new(lease: Duration, limit: Option<Duration>) -> Self {
        let mut out = Outbox::new();
        let worker = Worker::restart(Published, Stateless::default(), &mut out);
        let mut host = Self { worker, out, timers: BTreeMap::new() };
        host.tell(Input::Awarded { lease, limit });
        host
    }

    fn tell(&mut self, input: Input) {
        self.worker.step(Event::Input(input), &mut self.out);
    }

    /// Starts and stops the worker's timers, and returns its other effects.
    fn outputs(&mut self) -> Vec<Output> {
        let mut outputs = Vec::new();
        for op in self.out.drain() {
            match op {
                Op::Arm(timer) => drop(self.timers.insert(timer, now().saturating_add(timer.duration()))),
                Op::Disarm(timer) => drop(self.timers.remove(&timer)),
                Op::Output(output) => outputs.push(output),
                Op::Write(_) | Op::Sync | Op::Send { .. } => {}
            }
        }
        outputs
    }

    /// The earlier of two timers. One that no longer runs has expired.
    fn deadline(&self, lease: Timer, limit: Option<Timer>) -> Deadline {
        let end = |timer| self.timers.get(&timer).copied().unwrap_or_default();
        let warning = |timer| end(timer).saturating_sub(timer.grace());
        let limit = limit.unwrap_or(lease);
        Deadline::new(warning(lease).min(warning(limit)), end(lease).min(end(limit)))
    }

    fn next_expiry(&self) -> Duration {
        let next = self.timers.iter().map(|(timer, at)| at.saturating_sub(timer.grace())).min();
        next.map_or(Duration::MAX, |at| at.saturating_sub(now()))
    }

    /// Hands the worker the timers that have expired. A deadline counts as expired when its grace period begins.
    fn expire(&mut self) {
        let now = now();
        let expired: Vec<_> =
            self.timers.extract_if(.., |timer, at| at.saturating_sub(timer.grace()) <= now).collect();
        expired.into_iter().for_each(|(timer, _)| self.worker.step(Event::Timer(timer), &mut self.out));
    }
}
