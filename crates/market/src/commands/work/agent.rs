use std::cell::Cell;
use std::fmt;
use std::sync::Mutex;
use std::time::Duration;

use althing::task_market::worker::Ending;
use althing_table::text::escaped;
use anyhow::{Context, Result, bail, ensure};
use axum::http::{Method, StatusCode};
use rustix::process::Pid;
use serde_json::{Value, json};
use tokio::sync::watch;
use tokio::time::{sleep, timeout};
use tracing::info;

use super::Work;
use super::attempt::{self, Renewal};
use crate::client::{Refused, Unavailable};
use crate::guard;
use crate::stopping::stopped;

/// How long to wait before the server is asked again if it cannot be reached.
const PAUSE: Duration = Duration::from_millis(500);
/// How long to wait after a failure. After each further one, it is twice as long.
const FIRST_PAUSE: Duration = Duration::from_millis(250);
/// The longest pause after a failure.
const LONGEST_PAUSE: Duration = Duration::from_secs(60);
/// How long to wait before asking for work again if the agent has too much of it.
const BUSY: Duration = Duration::from_secs(5);
/// How long a server may take to answer a renewal, at first.
const RENEWAL_TIMEOUT: Duration = Duration::from_secs(2);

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
    /// The length of its lease.
    lease: Duration,
    /// How long an attempt may take.
    limit: Option<Duration>,
    /// All that the program is told.
    text: String,
}

/// What has gone wrong since the last renewal that was answered.
#[derive(Clone, Copy, Default)]
struct Outage {
    timeouts: u32,
    is_logged: bool,
}

/// How an attempt has ended.
enum End {
    Result(Value),
    Failure(String),
    /// Something has come between, which is not the fault of the program.
    Interrupted(&'static str),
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
                    warn(format_args!("waits, because {error}"));
                    sleep(BUSY).await;
                }
                work => break work?,
            }
        };
        if work.is_null() {
            return Ok(None);
        }
        let number = |name: &str| work[name].as_u64().context("this is not a server of althing-market");
        let limit = work["time_limit"].as_u64().map(Duration::from_secs);
        let lease = Duration::from_secs(number("seconds")?);
        Ok(Some(Task {
            number: number("task")?,
            token: number("token")?,
            lease,
            limit,
            text: work.to_string(),
        }))
    }

    /// Runs the program for as long as the task belongs to this agent.
    async fn attempt(&self, task: &Task) -> Result<End> {
        let (program, stopping) = (&self.options.program, self.stopping.clone());
        let attempt = attempt::Attempt { program, input: &task.text, spared: &self.spared, stopping };
        let outage = Cell::new(Outage::default());
        let (ending, ended) = attempt.run(task.lease, task.limit, || self.renew(task, &outage)).await?;
        let expired = End::Interrupted("its agent was paused, or could not reach the server");
        Ok(match (ending, ended) {
            (Ending::Exited, Some(ended)) => match (ended.output, ended.end) {
                (Err(problem), _) => End::Failure(problem),
                (_, Some(guard::End::NotStarted(why))) => bail!(why),
                (Ok(output), Some(guard::End::Exited(0))) => End::Result(result(output)),
                (_, Some(guard::End::Exited(code))) => {
                    End::Failure(format!("exit code {code}{}", ended.last))
                }
                (_, Some(guard::End::Killed) | None) => expired,
            },
            (Ending::TooLong, _) => End::Failure("it took too long".into()),
            (Ending::Interrupted, _) => End::Interrupted("its agent was stopped"),
            (Ending::Lost, _) => End::Interrupted("the server has refused to renew its lease"),
            _ => expired,
        })
    }

    /// Asks one server to renew the lease. After each timeout the next one gets more time, in case all are slow.
    async fn renew(&self, task: &Task, outage: &Cell<Outage>) -> Result<Renewal> {
        let (client, body) = (&self.options.client, self.sign(json!({ "token": task.token })));
        let path = format!("/v1/tasks/{}/renew", task.number);
        let before = outage.take();
        let patience = RENEWAL_TIMEOUT.saturating_mul(2_u32.saturating_pow(before.timeouts));
        match client.within(patience, client.call::<Value>(Method::POST, &path, Some(&body))).await {
            None => {
                outage.set(Outage { timeouts: before.timeouts + 1, ..before });
                Ok(Renewal::Unanswered)
            }
            Some(Ok(renewed)) => {
                let seconds = renewed["seconds"].as_u64();
                let seconds =
                    seconds.context("the server doesn't say how long the task belongs to its agent")?;
                ensure!(seconds > 0, "the server's --lease is too short: it must be a second or more");
                Ok(Renewal::Granted(Duration::from_secs(seconds)))
            }
            Some(Err(error)) => {
                let is_gone = error.is::<Unavailable>();
                if !(is_gone && before.is_logged) {
                    warn(format_args!("{error:#}"));
                }
                outage.set(Outage { is_logged: true, ..before });
                Ok(if is_gone { Renewal::Unanswered } else { Renewal::Refused })
            }
        }
    }

    /// Tells the server how an attempt has ended. If the task was cancelled, this frees what it touches.
    async fn report(&self, task: &Task, end: End) {
        let number = task.number;
        let (failed, why) = match end {
            End::Result(result) => match self.tell(task, "result", json!({ "result": result })).await {
                Ok(_) => return info!("has done task {number}"),
                Err(error) => (true, error.to_string()), // It is too long, for example.
            },
            End::Failure(why) => (true, why),
            End::Interrupted(why) => (false, why.into()),
        };
        match self.tell(task, "give-back", json!({ "failed": failed, "why": why })).await {
            Ok(_) => warn(format_args!("gave task {number} back: {why}")),
            Err(error) => warn(format_args!("{error:#}")),
        }
    }

    /// Says something about a task.
    async fn tell(&self, task: &Task, what: &str, mut body: Value) -> Result<Value> {
        body["token"] = task.token.into();
        self.call(&format!("/v1/tasks/{}/{what}", task.number), body).await
    }

    /// Makes a request, and repeats it while the server is gone, unless the user wants to stop.
    async fn call(&self, path: &str, body: Value) -> Result<Value> {
        let (body, mut is_gone) = (self.sign(body), false);
        loop {
            match self.options.client.call(Method::POST, path, Some(&body)).await {
                Err(error) if error.is::<Unavailable>() && !*self.stopping.borrow() => {
                    if !is_gone {
                        warn(format_args!("{error:#}"));
                    }
                    is_gone = true;
                    sleep(PAUSE).await;
                }
                answer => return answer,
            }
        }
    }

    /// Adds the agent's name to a request.
    fn sign(&self, mut body: Value) -> Value {
        if let Some(name) = &self.options.name {
            body["agent"] = json!(name);
        }
        body
    }
}

fn is_refused(error: &anyhow::Error, status: StatusCode) -> bool {
    error.downcast_ref::<Refused>().is_some_and(|refused| refused.status == status)
}

/// JSON stays JSON, and everything else is a text, without the line break at its end.
fn result(text: String) -> Value {
    serde_json::from_str(&text).unwrap_or_else(|_| text.trim_end_matches(['\r', '\n']).into())
}

/// Logs a problem, which may quote the server or the program.
fn warn(problem: fmt::Arguments) {
    tracing::warn!("{}", escaped(&problem.to_string()));
}
