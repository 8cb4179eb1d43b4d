//! A scripted agent: a process that uses `/v1` as any agent does, but sleeps instead of working.

use std::time::Duration;

use anyhow::Result;
use axum::http::{Method, StatusCode};
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::time::sleep;

use super::script::{LEADER, LEADERS_TASK, Member};
use crate::client::{Client, Refused};
use crate::commands::print;

const RENEWAL_INTERVAL: Duration = Duration::from_millis(500);
const TIME_TO_FAIL: Duration = Duration::from_millis(300);

#[derive(Deserialize)]
struct Assignment {
    task: u64,
    token: u64,
    title: String,
    #[serde(default)]
    input: Value,
    price: u64,
    attempt: u32,
    /// The subtasks that were posted already.
    #[serde(default)]
    subtasks: Vec<Value>,
}

/// Works until the server is gone.
pub(super) async fn run(member: &Member, client: &Client) -> Result<()> {
    loop {
        let Some(work) = client.call(Method::POST, "/v1/work", Some(&member.ask())).await? else { continue };
        let attempt = Attempt { member, client, work };
        let outcome = tokio::select! {
            biased;
            () = attempt.pretend() => attempt.finish().await,
            lost = attempt.renew() => lost,
        };
        match outcome {
            Err(error)
                if error.downcast_ref::<Refused>().is_some_and(|it| it.status == StatusCode::CONFLICT) =>
            {
                attempt.say("has lost its lease on", "")?;
            }
            outcome => outcome?,
        }
    }
}

struct Attempt<'a> {
    member: &'a Member,
    client: &'a Client,
    work: Assignment,
}

impl Attempt<'_> {
    async fn pretend(&self) {
        if self.member.name == LEADER.name && self.work.task == LEADERS_TASK {
            std::future::pending::<()>().await; // The demo kills it here.
        }
        let time = Duration::from_millis(self.work.input["millis"].as_u64().unwrap_or(0));
        sleep(if self.fails() { TIME_TO_FAIL } else { time }).await;
    }

    fn fails(&self) -> bool {
        self.work.input["fails_once"] == true && self.work.attempt == 1
    }

    /// Keeps the lease, and ends only with an error.
    async fn renew(&self) -> Result<()> {
        loop {
            sleep(RENEWAL_INTERVAL).await;
            self.send("renew", json!({})).await?;
        }
    }

    async fn finish(&self) -> Result<()> {
        let Assignment { input, subtasks, price, token, .. } = &self.work;
        if let Some(tasks) = input["subtasks"].as_array().filter(|_| subtasks.is_empty()) {
            self.send("split", json!({ "tasks": tasks })).await?;
            self.say("splits", &format!(" into {} subtasks", tasks.len()))
        } else if self.fails() {
            self.send("give-back", json!({ "failed": true, "why": "a scripted failure" })).await?;
            self.say("fails at", ", which is tried again after a delay")
        } else {
            let basis = match subtasks.len() {
                0 => String::new(),
                count => format!(", with the results of its {count} subtasks"),
            };
            self.send("result", self.member.delivery(*token, &format!("done{basis}"))).await?;
            self.say("finishes", &format!(" for a price of {price}{basis}"))
        }
    }

    async fn send(&self, action: &str, mut body: Value) -> Result<()> {
        (body["agent"], body["token"]) = (self.member.name.into(), self.work.token.into());
        let path = format!("/v1/tasks/{}/{action}", self.work.task);
        self.client.call::<Value>(Method::POST, &path, Some(&body)).await.map(drop)
    }

    fn say(&self, verb: &str, rest: &str) -> Result<()> {
        Ok(print(&format!("  {} {verb} \"{}\"{rest}", self.member.name, self.work.title))?)
    }
}
