//! The host of a [`Worker`] for one attempt: its timers, its renewals and its program.

use std::collections::BTreeMap;
use std::future::pending;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use althing::contract_net::Published;
use althing::task_market::worker::{Ending, Input, Output, Stateless, Timer, Worker};
use althing::{Event, Machine, Op, Outbox};
use anyhow::Result;
use rustix::process::Pid;
use tokio::io::AsyncWriteExt;
use tokio::net::unix::OwnedWriteHalf;
use tokio::sync::watch;
use tokio::time::sleep;

use super::program::{Ended, Program};
use crate::guard::{self, now};
use crate::stopping::stopped;

/// One attempt at a task.
pub(super) struct Attempt<'a> {
    pub(super) program: &'a [String],
    /// What the program gets on its standard input.
    pub(super) input: &'a str,
    /// The children of this process that belong to no program.
    pub(super) spared: &'a Mutex<Vec<Pid>>,
    pub(super) stopping: watch::Receiver<bool>,
}

/// What has become of a renewal.
pub(super) enum Renewal {
    Granted(Duration),
    Refused,
    Unanswered,
}

/// A program below its guard.
struct Running {
    program: Program,
    /// Tells the guard the deadlines. When it is dropped, the guard kills the program.
    guard: OwnedWriteHalf,
}

struct Host {
    worker: Worker,
    out: Outbox<Worker>,
    /// When each timer expires, by the guard's clock.
    timers: BTreeMap<Timer, Duration>,
    running: Option<Running>,
    ended: Option<Ended>,
}

impl Attempt<'_> {
    /// Runs the program for as long as the worker allows, and returns when it is dead. `renew` makes one request.
    pub(super) async fn run<F: Future<Output = Result<Renewal>>>(
        &self,
        lease: Duration,
        limit: Option<Duration>,
        renew: impl Fn() -> F,
    ) -> Result<(Ending, Option<Ended>)> {
        let mut out = Outbox::new();
        let worker = Worker::restart(Published, Stateless::default(), &mut out);
        let mut host = Host { worker, out, timers: BTreeMap::new(), running: None, ended: None };
        host.step(Event::Input(Input::Awarded { lease, limit }));
        let ending = self.drive(&mut host, renew).await;
        host.kill(self.spared).await; // After an error, the program may still run.
        Ok((ending?, host.ended))
    }

    async fn drive<F: Future<Output = Result<Renewal>>>(
        &self,
        host: &mut Host,
        renew: impl Fn() -> F,
    ) -> Result<Ending> {
        let mut renewal = None;
        loop {
            for op in host.out.drain().collect::<Vec<_>>() {
                match op {
                    Op::Arm(timer) => drop(host.timers.insert(timer, now().saturating_add(timer.duration()))),
                    Op::Disarm(timer) => drop(host.timers.remove(&timer)),
                    Op::Output(Output::Renew(claim)) => renewal = Some((claim, Box::pin(renew()))),
                    Op::Output(Output::Run { lease, limit }) => self.let_run(host, lease, limit).await?,
                    Op::Output(Output::Kill) => host.kill(self.spared).await,
                    Op::Output(Output::Ended(ending)) => return Ok(ending),
                    Op::Output(_) | Op::Write(_) | Op::Sync | Op::Send { .. } => {}
                }
            }
            if !host.out.is_empty() {
                continue;
            }
            let next = host.timers.values().min().map_or(Duration::MAX, |at| at.saturating_sub(now()));
            let answered = async {
                let Some((claim, request)) = &mut renewal else { return pending().await };
                (*claim, request.await)
            };
            let exited = async {
                let Some(running) = &mut host.running else { return pending().await };
                running.program.ended().await;
            };
            tokio::select! {
                biased;
                () = exited => host.kill(self.spared).await,
                () = stopped(self.stopping.clone()) => host.step(Event::Input(Input::Interrupt)),
                (claim, answer) = answered => {
                    let input = match answer? {
                        Renewal::Granted(lease) => Input::Renewed(claim, lease),
                        Renewal::Refused => Input::Refused(claim),
                        Renewal::Unanswered => Input::Unanswered(claim),
                    };
                    renewal = None;
                    host.expire();
                    host.step(Event::Input(input));
                }
                () = sleep(next) => host.expire(),
            }
        }
    }

    /// Starts the program unless it runs, and tells its guard the deadline.
    async fn let_run(&self, host: &mut Host, lease: Timer, limit: Option<Timer>) -> Result<()> {
        let ends = [Some(lease), limit].into_iter().flatten();
        let deadline = ends.map(|timer| host.timers.get(&timer).copied().unwrap_or_default()).min();
        let mut lines = format!("{}\n", deadline.unwrap_or_default().as_nanos().min(u64::MAX.into()));
        let running = match &mut host.running {
            Some(running) => running,
            None => {
                let (program, guard) = Program::start(self.program)?;
                self.spared.lock().unwrap_or_else(PoisonError::into_inner).push(program.guard());
                lines = format!("{}\n{lines}", self.input);
                host.running.insert(Running { program, guard })
            }
        };
        // A guard that is paused doesn't read. If it has ended, `drive` notices that.
        let left = deadline.unwrap_or_default().saturating_sub(now());
        let _ = tokio::time::timeout(left, running.guard.write_all(lines.as_bytes())).await;
        Ok(())
    }
}

impl Host {
    fn step(&mut self, event: Event<Worker>) {
        self.worker.step(event, &mut self.out);
    }

    /// Hands the worker the timers that have expired.
    fn expire(&mut self) {
        let now = now();
        let expired: Vec<_> = self.timers.extract_if(.., |_, at| *at <= now).collect();
        expired.into_iter().for_each(|(timer, _)| self.step(Event::Timer(timer)));
    }

    /// Kills what is left of the program, and tells the worker when all of it is dead.
    async fn kill(&mut self, spared: &Mutex<Vec<Pid>>) {
        let Some(Running { program, guard }) = self.running.take() else { return };
        drop(guard);
        let ended = program.wait(spared).await;
        // If the guard has stopped the program, a deadline is the cause. If not, the program has ended in time.
        if matches!(ended.end, Some(guard::End::Killed) | None) {
            self.expire();
        }
        self.ended = Some(ended);
        self.step(Event::Input(Input::Exited));
    }
}
