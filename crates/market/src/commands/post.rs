use std::io::{self, IsTerminal};
use std::process::ExitCode;
use std::time::Duration;

use althing_table::text::quoted;
use anyhow::{Context, Error, Result, bail, ensure};
use axum::http::{Method, StatusCode};
use clap::Args;
use tokio::time::{Instant, sleep};

use super::fields::Fields;
use super::{naming, plan, print, print_json, tasks, warn};
use crate::client::{Client, Refused, Unavailable};
use crate::json::State;
use crate::wire::{Known, NewTask, Page, Posted, TaskView};

/// How long the server may be unavailable while we wait for a result.
const PATIENCE: Duration = Duration::from_secs(60);

const EXAMPLES: &str = r#"Examples:
  althing-market post --title "Write the tests" --needs python --touches tests/
  echo '{"title": "Review the tests", "input": {"pages": [1, 2]}, "after": [1]}' | althing-market post --wait | jq .result
  althing-market post plan.md --order sections

In Markdown, the tasks are headings such as `## Task 1: Title`, or else the open checkboxes, or else the list items.
The first line is the title, and the text below it is the input. Sections such as `Notes` and `Out of scope` are skipped,
with a message. If a list may be either tasks or notes, nothing is posted. A flat checklist without any sign of an order
runs in parallel. A plan with sections, numbers or words such as `depends on` needs --order.
In JSON, each task is an object with these fields, of which only `title` is needed:
  title, input (any JSON), needs, after (numbers or keys of other tasks), touches, priority, kind, price_limit, attempts,
  time_limit (seconds), key (a name of your choice: posting the same key again changes nothing)
A file may list its tasks in any order."#;

/// Adds tasks.
#[derive(Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Post {
    /// Read tasks from this file: Markdown, or JSON objects, one after another or in an array [default: standard input]
    #[arg(conflicts_with = "title", value_name = "FILE")]
    file: Option<String>,
    /// Which tasks of a Markdown plan wait for which. Only a flat checklist without any sign of an order can do without it
    #[arg(long, value_enum, conflicts_with = "title")]
    order: Option<plan::Order>,
    /// Wait until the tasks have ended, and print them with their results. The exit code is 1 if one has no result
    #[arg(long)]
    wait: bool,
    /// Print JSON: the numbers, and the tasks whose keys were in the list already
    #[arg(long, conflicts_with = "wait")]
    json: bool,
    #[command(flatten, next_help_heading = "A single task")]
    fields: Fields,
    /// A name that no other task has. Posting it again changes nothing
    #[arg(long, requires = "title", value_name = "NAME")]
    key: Option<String>,
    #[command(flatten)]
    client: Client,
}

impl Post {
    /// Adds the tasks, and perhaps waits for them.
    ///
    /// # Errors
    /// If the input is wrong, or the server refuses it.
    pub(crate) async fn run(&self) -> Result<ExitCode> {
        let mut tasks = self.read()?;
        self.client.find_server().await?;
        // In JSON, quotation marks tell a key from a number.
        if let (Some(_), [task]) = (self.fields.changes(), &mut tasks[..]) {
            naming::disambiguate(&self.client, &mut task.after).await?;
        }
        let posted = self.post(&tasks).await?;
        if tasks.len() > 1 {
            naming::warn_of_unquoted_key(&tasks, &posted.tasks);
        }
        if self.json {
            print_json(&posted)?;
            return Ok(ExitCode::SUCCESS);
        }
        posted.known.iter().for_each(|known| warn(&describe(known, &tasks)));
        let mut code = ExitCode::SUCCESS;
        for number in posted.tasks {
            if !self.wait {
                print(&number.to_string())?;
                continue;
            }
            let task = self.wait_for(number).await?;
            print_json(&task)?;
            if task.summary.state != State::Done {
                code = ExitCode::FAILURE;
            }
        }
        Ok(code)
    }

    /// The task that the flags describe, or those in a file or on standard input.
    fn read(&self) -> Result<Vec<NewTask>> {
        if let Some(changes) = self.fields.changes() {
            let task = changes.into_task(self.key.as_deref().map(Into::into));
            return Ok(vec![task.context("these flags describe a single task, which needs a --title")?]);
        }
        if self.file.is_none() && io::stdin().is_terminal() {
            bail!("there is no task: say at least --title, or name a file. `--help` has examples");
        }
        let plan = plan::parse(&plan::read_text(self.file.as_deref().unwrap_or("-"))?, self.order)?;
        plan.notes.iter().for_each(|note| warn(note));
        ensure!(
            !plan.tasks.is_empty(),
            "there is no task in the input: tasks must be JSON objects, open items of a Markdown list, or headings such as `## Task 1: Title`"
        );
        Ok(plan.tasks)
    }

    /// Each request is added completely or not at all. The numbers are in the order of `tasks`.
    async fn post(&self, tasks: &[NewTask]) -> Result<Posted> {
        let parts = plan::parts(tasks)?;
        if let Some(number) = plan::doubtful_number(tasks, &parts) {
            let Page { last, .. } = self.client.call(Method::GET, "/v1/tasks?limit=1", None).await?;
            ensure!(
                number <= last,
                "task {number} does not exist yet. A plan of this size is posted in another order than it is written, so name its tasks by their keys"
            );
        }
        let (mut numbers, mut known) = (Vec::new(), Vec::new());
        for part in parts {
            let answer = self.client.call_raw(Method::POST, "/v1/tasks", part.body).await;
            let posted: Posted = match answer.map_err(|error| name_largest(error, tasks, &part.indexes)) {
                Err(error) if !numbers.is_empty() => {
                    numbers
                        .iter()
                        .filter(|_| !self.wait && !self.json)
                        .try_for_each(|(_, task): &(_, u64)| print(&task.to_string()))?;
                    return Err(error.context(format!(
                        "only {} of the {} tasks were added",
                        numbers.len(),
                        tasks.len()
                    )));
                }
                posted => posted?,
            };
            numbers.extend(part.indexes.into_iter().zip(posted.tasks));
            known.extend(posted.known);
        }
        numbers.sort_unstable();
        Ok(Posted { tasks: numbers.into_iter().map(|(_, task)| task).collect(), known })
    }

    /// Waits for the end of a task. The server may be restarted in the meantime.
    async fn wait_for(&self, task: u64) -> Result<TaskView> {
        let mut gone_since = None;
        loop {
            let path = format!("/v1/tasks/{task}?wait=60");
            match self.client.call::<TaskView>(Method::GET, &path, None).await {
                Ok(task) if task.summary.state.has_ended() => return Ok(task),
                Ok(_) => gone_since = None,
                Err(error) if error.is::<Unavailable>() => {
                    ensure!(gone_since.get_or_insert_with(Instant::now).elapsed() < PATIENCE, error);
                    sleep(Duration::from_millis(200)).await;
                }
                Err(error) => return Err(error),
            }
        }
    }
}

/// The server doesn't say which task of a request is too large.
fn name_largest(error: Error, tasks: &[NewTask], sent: &[usize]) -> Error {
    let is_too_large =
        error.downcast_ref::<Refused>().is_some_and(|it| it.status == StatusCode::PAYLOAD_TOO_LARGE);
    let size = |task: &NewTask| {
        let texts = [&task.title, &task.input.0].into_iter().chain(&task.needs).chain(&task.touches);
        texts.map(|text| text.len()).sum::<usize>()
    };
    match sent.iter().max_by_key(|index| size(&tasks[**index])) {
        Some(&index) if is_too_large && tasks.len() > 1 => {
            error.context(format!("task {} of the plan ({})", index + 1, quoted(&tasks[index].title)))
        }
        _ => error,
    }
}

fn describe(Known { task, key, state, differs }: &Known, plan: &[NewTask]) -> String {
    if *differs && plan.iter().filter(|task| task.key.as_ref() == Some(key)).nth(1).is_some() {
        return format!(
            "several tasks of this plan have the key `{key}`, and the list has only one of them, as task {task}. Give the others their own keys, and post again"
        );
    }
    let advice = if *differs {
        format!(", but its content differs. Change it with `althing-market edit {task}`")
    } else {
        String::new()
    };
    format!("task {task} ({}) has the key `{key}` already, so nothing was added{advice}", tasks::name(*state))
}
