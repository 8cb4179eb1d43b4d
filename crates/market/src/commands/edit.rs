use anyhow::{Context, Result, bail};
use axum::http::Method;
use clap::Args;

use super::fields::Fields;
use super::{naming, plan, tasks};
use crate::client::Client;
use crate::json::TaskRef;
use crate::wire::{Changes, TaskView};

const EXAMPLES: &str = r#"A task can be edited unless it is in progress or done. What you don't name stays as it is, and a list replaces the
earlier one. A task that has failed stays so until you retry it.

Examples:
  althing-market edit 7 --priority 10
  althing-market edit 7 --touches src/,Cargo.toml --after ""
  echo '{"input": {"pages": [1, 2]}}' | althing-market edit 7 -"#;

/// Changes a task.
#[derive(Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Edit {
    /// The task's number or key. `key:2` names the key 2
    #[arg(value_parser = naming::argument, value_name = "TASK")]
    task: TaskRef,
    /// Read the changes from this file, or from standard input with `-`: a JSON object with fields as for `post`
    #[arg(value_name = "FILE")]
    file: Option<String>,
    /// Print the task as JSON
    #[arg(long)]
    json: bool,
    #[command(flatten, next_help_heading = "New values")]
    fields: Fields,
    #[command(flatten)]
    client: Client,
}

impl Edit {
    pub(crate) async fn run(&self) -> Result<()> {
        let changes: Changes = match (&self.file, self.fields.changes()) {
            (None, Some(mut changes)) => {
                naming::disambiguate(&self.client, changes.after.as_deref_mut().unwrap_or_default()).await?;
                changes
            }
            (Some(file), None) => {
                plan::json::changes(&plan::read_text(file)?).context("cannot read the changes")?
            }
            (Some(_), Some(_)) => bail!("give the changes either as flags or in a file"),
            (None, None) => {
                bail!("there is nothing to change: give a flag such as --priority. `--help` has examples")
            }
        };
        let task = naming::number(&self.client, &self.task).await?;
        let (path, body) = (format!("/v1/tasks/{task}"), serde_json::to_string(&changes)?);
        let task: TaskView = self.client.call_raw(Method::PATCH, &path, body).await?;
        tasks::print_task(&task, self.json)
    }
}
