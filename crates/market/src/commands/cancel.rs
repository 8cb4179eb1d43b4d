use std::mem;

use anyhow::Result;
use axum::http::{Method, StatusCode};
use clap::Args;

use super::{naming, warn};
use crate::client::{Client, Refused};
use crate::json::TaskRef;

/// Cancels tasks.
#[derive(Args)]
pub(crate) struct Cancel {
    /// The numbers or keys of the tasks. `key:2` names the key 2
    #[arg(required = true, value_parser = naming::argument, value_name = "TASK")]
    tasks: Vec<TaskRef>,
    #[command(flatten)]
    client: Client,
}

impl Cancel {
    /// Cancels one after another. A task that has ended or doesn't exist does not stop the others.
    ///
    /// # Errors
    /// If a task was not cancelled.
    pub(crate) async fn run(&self) -> Result<()> {
        let mut outcome = Ok(());
        for task in naming::numbers(&self.client, &self.tasks).await? {
            match self.client.call::<()>(Method::DELETE, &format!("/v1/tasks/{task}"), None).await {
                Ok(()) => {}
                Err(error) if error.downcast_ref().is_some_and(concerns_one_task) => {
                    if let Err(earlier) = mem::replace(&mut outcome, Err(error)) {
                        warn(&earlier.to_string());
                    }
                }
                Err(error) => return Err(error),
            }
        }
        outcome
    }
}

fn concerns_one_task(refused: &Refused) -> bool {
    matches!(refused.status, StatusCode::NOT_FOUND | StatusCode::CONFLICT)
}
