use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use axum::http::{Method, StatusCode};
use clap::Args;
use serde_json::json;

use super::{naming, print, print_json, tasks, warn};
use crate::client::{Client, Refused};
use crate::json::{State, TaskRef};
use crate::wire::Posted;

const EXAMPLES: &str = "\
A task that has used up its attempts gets as many again. If a task only waits for its next attempt, that can begin at once.

Examples:
  althing-market retry 7
  althing-market retry --failed";

/// Revives tasks.
#[derive(Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Retry {
    /// The numbers or keys of the tasks. `key:2` names the key 2
    #[arg(required_unless_present = "failed", value_parser = naming::argument, value_name = "TASK")]
    tasks: Vec<TaskRef>,
    /// Retry all tasks that have failed
    #[arg(long, conflicts_with = "tasks")]
    failed: bool,
    /// Print a line of JSON for each task, with the tasks that it has revived
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    client: Client,
}

impl Retry {
    pub(crate) async fn run(&self) -> Result<()> {
        self.client.find_server().await?;
        if self.failed {
            return self.retry_failed().await;
        }
        for task in naming::numbers(&self.client, &self.tasks).await? {
            self.report(task, &self.retry(task).await?)?;
        }
        Ok(())
    }

    /// A task whose dependency has failed is refused, and then revived with that one. Only a cancelled one leaves it failed.
    async fn retry_failed(&self) -> Result<()> {
        let (mut failed, mut refused) = (BTreeSet::new(), BTreeMap::new());
        tasks::for_each(&self.client, |task| {
            failed.extend((task.summary.state == State::Failed).then_some(task.summary.task));
            Ok(())
        })
        .await?;
        if failed.is_empty() {
            warn("no task has failed");
        }
        while let Some(task) = failed.pop_first() {
            match self.retry(task).await {
                Ok(revived) => {
                    revived.iter().for_each(|task| _ = (failed.remove(task), refused.remove(task)));
                    self.report(task, &revived)?;
                }
                Err(error)
                    if error
                        .downcast_ref::<Refused>()
                        .is_some_and(|it| it.status == StatusCode::CONFLICT) =>
                {
                    refused.insert(task, error);
                }
                Err(error) => return Err(error),
            }
        }
        let count = refused.len();
        refused
            .into_values()
            .next()
            .map_or(Ok(()), |error| Err(error.context(format!("{count} of the tasks stay failed"))))
    }

    async fn retry(&self, task: u64) -> Result<Vec<u64>> {
        Ok(self.client.call::<Posted>(Method::POST, &format!("/v1/tasks/{task}/retry"), None).await?.tasks)
    }

    fn report(&self, task: u64, revived: &[u64]) -> Result<()> {
        Ok(match revived.len() {
            _ if self.json => print_json(&json!({ "task": task, "revived": revived })),
            0 => print(&format!("Task {task} has not failed. If it was delayed, an agent can have it now.")),
            1 => print(&format!("Task {task} runs again.")),
            2 => print(&format!("Task {task} runs again, with 1 task that depends on it.")),
            all => print(&format!("Task {task} runs again, with {} tasks that depend on it.", all - 1)),
        }?)
    }
}
