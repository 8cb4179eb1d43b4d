use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use axum::http::{Method, StatusCode};
use rustix::process::Pid;
use serde_json::{Value, json};
use tokio::io::AsyncWriteExt;
use tokio::net::unix::OwnedWriteHalf;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};
use tracing::{info, warn};

use super::Work;
use super::program::Program;
use crate::client::{Refused, Unavailable};
use crate::connections::stopped;
use crate::guard::{self, now};

/// How long to wait before the server is asked again if it cannot be reached.
const PAUSE: Duration = Duration::from_millis(500);
/// How long to wait after a failure. After each further one, it is twice as long.
const FIRST_PAUSE: Duration = Duration::from_millis(250);
/// The longest pause after a failure.
const LONGEST_PAUSE: Duration = Duration::from_secs(60);
/// How long to wait before asking for work again if the agent has too much of it.
const BUSY: Duration = Duration::from_secs(5);
/// The longest time between two renewals. Only then does the agent hear that its task was cancelled.
const RENEWAL: Duration = Duration::from_secs(2);

/// Gets tasks from the server, and has the program do them.
pub(super) struct Agent {
    options: Work,
    stopping: watch::Receiver<bool>,
    /// The children that are none of the program's: its guards, and those of a shell that has replaced itself with this.
    spared: Mutex<Vec<Pid>>,
}

/// A task that belongs to this agent.
struct Task {
    number: u64,
    token: u64,
    /// How long an attempt may take.
    limit: Option<Duration>,
    /// All that the program is told.
    text: String,
}

/// Until when a task belongs to this agent.
struct Lease {
    end: Duration,
    /// When to renew it.
    renewal: Duration,
}

/// How an attempt has ended.
enum End {
    Result(Value),
    Failure(String),
    /// Something has come between, which is not the fault of the program.
    Interrupted(&'static str),
    /// The task belongs to somebody else.
    Lost,
}

impl Agent {
    pub(super) fn new(options: Work, stopping: watch::Receiver<bool>) -> Self {
        Self { options, stopping, spared: Mutex::new(guard::children()) }
    }

    /// Does one task after another.
    pub(super) async fn work(&self) -> Result<()> {
        let mut failures = 0;
        loop {
            let task = tokio::select! {
                task = self.ask() => task?,
                () = stopped(self.stopping.clone()) => return Ok(()),
            };
            let Some(task) = task else {
                if self.options.until_idle {
                    return Ok(());
                }
                continue;
            };
            info!("begins task {}", task.number);
            match self.attempt(&task).await {
                Ok(end) => {
                    failures = if let End::Failure(_) = end { failures + 1 } else { 0 };
                    self.report(&task, end).await;
                }
                Err(error) => {
                    // Every other task would fail, too.
                    self.report(&task, End::Interrupted("its agent cannot work")).await;
                    return Err(error);
                }
            }
            // Perhaps the program is broken. Then it must not use up the attempts of all tasks.
            if failures > 0 {
                let pause = FIRST_PAUSE.saturating_mul(2_u32.saturating_pow(failures - 1)).min(LONGEST_PAUSE);
                let _ = timeout(pause, stopped(self.stopping.clone())).await;
            }
        }
    }

    /// Asks for work. If the answer is lost, repeats the same request.
    async fn ask(&self) -> Result<Option<Task>> {
        let Work { can, cost, capacity, until_idle, .. } = &self.options;
        let (wait, id) = (if *until_idle { 0 } else { 50 }, fastrand::u64(..));
        let ask = json!({ "can": can, "cost": cost, "capacity": capacity, "wait": wait, "id": id });
        let work = loop {
            match self.call("/v1/work", ask.clone()).await {
                // An agent of the same name was killed a moment ago, for example.
                Err(error) if is_refused(&error, StatusCode::CONFLICT) => {
                    warn!("waits, because {error}");
                    sleep(BUSY).await;
                }
                work => break work?.0,
            }
        };
        if work.is_null() {
            return Ok(None);
        }
        let number = |name: &str| work[name].as_u64().context("this is not a server of althing-market");
        let limit = work["time_limit"].as_u64().map(Duration::from_secs);
        Ok(Some(Task { number: number("task")?, token: number("token")?, limit, text: work.to_string() }))
    }

    /// Runs the program for as long as the task belongs to this agent.
    async fn attempt(&self, task: &Task) -> Result<End> {
        // The server counts the time of the attempt from when it hears of the first renewal.
        let latest = task.limit.map_or(Duration::MAX, |limit| now() + limit);
        let Some(lease) = self.renew(task).await? else { return Ok(End::Lost) };
        let (mut program, mut guard) = Program::start(&self.options.program)?;
        self.spared.lock().unwrap_or_else(PoisonError::into_inner).push(program.guard());
        let end = tokio::select! {
            end = self.keep(task, lease, latest, &mut guard) => Some(end?),
            () = program.ended() => None,
            () = stopped(self.stopping.clone()) => Some(End::Interrupted("its agent was stopped")),
        };
        drop(guard); // If something of the program is left, the guard kills it now.
        let ended = program.wait(&self.spared).await;
        Ok(match (end, ended.output, ended.end) {
            (Some(end), ..) => end,
            (None, Err(problem), _) => End::Failure(problem),
            (None, _, Some(guard::End::NotStarted(why))) => bail!(why),
            (None, Ok(output), Some(guard::End::Exited(0))) => End::Result(result(output)),
            (None, _, Some(guard::End::Exited(code))) => {
                End::Failure(format!("exit code {code}{}", ended.last))
            }
            (None, _, Some(guard::End::Killed) | None) => out_of_time(latest),
        })
    }

    /// Tells the guard what to do and until when, for as long as the server agrees.
    async fn keep(
        &self,
        task: &Task,
        mut lease: Lease,
        latest: Duration,
        guard: &mut OwnedWriteHalf,
    ) -> Result<End> {
        let _ = guard.write_all(format!("{}\n", task.text).as_bytes()).await; // If it has ended, `attempt` notices it.
        loop {
            let end = lease.end.min(latest);
            let _ = guard.write_all(format!("{}\n", end.as_nanos()).as_bytes()).await;
            let renewal = async {
                sleep(lease.renewal).await;
                self.renew_anywhere(task).await
            };
            match timeout(end.saturating_sub(now()), renewal).await {
                Ok(Ok(Some(renewed))) => lease = renewed,
                Ok(Ok(None)) => return Ok(End::Lost),
                Ok(Err(error)) => return Err(error),
                Err(_) => return Ok(out_of_time(latest)),
            }
        }
    }

    /// Renews the lease, with another server if one is silent. Each gets more time than the last, in case all are slow.
    async fn renew_anywhere(&self, task: &Task) -> Result<Option<Lease>> {
        let mut patience = RENEWAL;
        loop {
            match self.options.client.within(patience, self.renew(task)).await {
                Some(renewed) => return renewed,
                None => patience *= 2,
            }
        }
    }

    /// Begins the lease again. It counts from before the request, so it ends here before it ends on the server.
    async fn renew(&self, task: &Task) -> Result<Option<Lease>> {
        match self.tell(task, "renew", json!({})).await {
            Ok((renewed, asked)) => {
                let seconds = renewed["seconds"].as_u64();
                let seconds =
                    seconds.context("the server doesn't say how long the task belongs to its agent")?;
                ensure!(seconds > 0, "the server's --lease is too short: it must be a second or more");
                let length = Duration::from_secs(seconds);
                Ok(Some(Lease { end: asked + length, renewal: RENEWAL.min(length / 2) }))
            }
            Err(error) => {
                warn!("{error:#}");
                Ok(None)
            }
        }
    }

    /// Tells the server how an attempt has ended.
    async fn report(&self, task: &Task, end: End) {
        let number = task.number;
        let (failed, why) = match end {
            End::Lost => return,
            End::Result(result) => match self.tell(task, "result", json!({ "result": result })).await {
                Ok(_) => return info!("has done task {number}"),
                Err(error) => (true, error.to_string()), // It is too long, for example.
            },
            End::Failure(why) => (true, why),
            End::Interrupted(why) => (false, why.into()),
        };
        match self.tell(task, "give-back", json!({ "failed": failed, "why": why })).await {
            Ok(_) => warn!("gave task {number} back: {why}"),
            Err(error) => warn!("{error:#}"),
        }
    }

    /// Says something about a task.
    async fn tell(&self, task: &Task, what: &str, mut body: Value) -> Result<(Value, Duration)> {
        body["token"] = task.token.into();
        self.call(&format!("/v1/tasks/{}/{what}", task.number), body).await
    }

    /// Makes a request, and repeats it while the server is gone, unless the user wants to stop. Also returns when it made the
    /// request that was answered.
    async fn call(&self, path: &str, mut body: Value) -> Result<(Value, Duration)> {
        if let Some(name) = &self.options.name {
            body["agent"] = json!(name);
        }
        let mut is_gone = false;
        loop {
            let asked = now();
            match self.options.client.call(Method::POST, path, Some(&body)).await {
                Err(error) if error.is::<Unavailable>() && !*self.stopping.borrow() => {
                    if !is_gone {
                        warn!("{error:#}");
                    }
                    is_gone = true;
                    sleep(PAUSE).await;
                }
                answer => return Ok((answer?, asked)),
            }
        }
    }
}

fn is_refused(error: &anyhow::Error, status: StatusCode) -> bool {
    error.downcast_ref::<Refused>().is_some_and(|refused| refused.status == status)
}

/// Why a program was killed.
fn out_of_time(latest: Duration) -> End {
    if now() >= latest {
        End::Failure("it took too long".into())
    } else {
        End::Interrupted("its agent was paused, or could not reach the server")
    }
}

/// JSON stays JSON, and everything else is a text, without the line break at its end.
fn result(text: String) -> Value {
    serde_json::from_str(&text).unwrap_or_else(|_| text.trim_end_matches(['\r', '\n']).into())
}
