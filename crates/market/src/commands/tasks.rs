use althing_table::text::escaped;
use anyhow::Result;
use axum::http::Method;
use clap::Args;
use serde::Deserialize;
use serde_json::Value;

use super::{print, print_json};
use crate::client::Client;
use crate::json::{State, Task};
use crate::service::PAGE;

/// Shows the list, or a task.
#[derive(Args)]
pub struct List {
    /// Show everything about this task
    #[arg(value_name = "TASK")]
    task: Option<u64>,
    /// Show ended tasks, too
    #[arg(long, conflicts_with = "task")]
    all: bool,
    /// Print JSON, with a task in each line
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    client: Client,
}

#[derive(Deserialize)]
struct Page {
    tasks: Vec<Task>,
}

impl List {
    /// Prints what the user wants to see.
    ///
    /// # Errors
    /// If the server has no answer, or there is no such task.
    pub async fn run(&self) -> Result<()> {
        if let Some(task) = self.task {
            let task: Task = self.client.call(Method::GET, &format!("/v1/tasks/{task}"), None).await?;
            return self.print(&task, describe);
        }
        let (mut after, mut ended, mut shown) = (0, 0, 0);
        loop {
            let path = format!("/v1/tasks?after={after}&limit={PAGE}");
            let Page { tasks } = self.client.call(Method::GET, &path, None).await?;
            let Some(last) = tasks.last() else { break };
            after = last.task;
            for task in &tasks {
                if task.state.has_ended() && !self.all {
                    ended += 1;
                    continue;
                }
                if shown == 0 && !self.json {
                    print(&format!("{:>6}  {:<11}  TITLE", "TASK", "STATE"))?;
                }
                shown += 1;
                self.print(task, line)?;
            }
        }
        if !self.json && shown == 0 && ended == 0 {
            print("The list is empty. Add a task: althing-market post --title \"Write the tests\"")?;
        } else if !self.json && ended > 0 {
            print(&format!("Ended: {ended} (--all shows them, too)"))?;
        }
        Ok(())
    }

    fn print(&self, task: &Task, describe: fn(&Task) -> String) -> Result<()> {
        Ok(if self.json { print_json(task) } else { print(&describe(task)) }?)
    }
}

fn name(state: State) -> &'static str {
    match state {
        State::Waiting => "waiting",
        State::Open => "open",
        State::InProgress => "in progress",
        State::Done => "done",
        State::Cancelled => "cancelled",
        State::Failed => "failed",
    }
}

/// A line of the table.
fn line(task: &Task) -> String {
    const TITLE: usize = 40;
    let mut title: String = task.title.chars().take(TITLE).collect();
    if task.title.chars().count() > TITLE {
        title.pop();
        title.push('…');
    }
    let remark = match (&task.why, &task.agent) {
        (Some(why), _) => why.clone(),
        (None, Some(agent)) => format!("by {agent}"),
        (None, None) => String::new(),
    };
    let (title, remark) = (escaped(&title), escaped(&remark));
    format!("{:>6}  {:<11}  {title:<TITLE$}  {remark}", task.task, name(task.state)).trim_end().to_string()
}

/// Everything about a task.
fn describe(task: &Task) -> String {
    let list = |names: &mut dyn Iterator<Item = String>| Some(names.collect::<Vec<_>>().join(", "));
    let text = |value: &Value| value.as_str().map_or_else(|| format!("{value:#}"), ToString::to_string);
    let fields = [
        ("state", Some(name(task.state).to_string())),
        ("why", task.why.clone()),
        ("agent", task.agent.as_ref().map(ToString::to_string)),
        ("price", task.price.map(|price| price.to_string())),
        ("attempt", Some(format!("{} of {}", task.attempt, task.attempts))),
        ("needs", list(&mut task.needs.iter().map(ToString::to_string))),
        ("after", list(&mut task.after.iter().map(ToString::to_string))),
        ("touches", list(&mut task.touches.iter().map(ToString::to_string))),
        ("price limit", task.price_limit.map(|limit| limit.to_string())),
        ("time limit", task.time_limit.map(|limit| format!("{limit} s"))),
        ("key", task.key.as_ref().map(ToString::to_string)),
        ("last problem", task.note.as_ref().map(ToString::to_string)),
    ];
    let fields =
        fields.into_iter().filter_map(|(name, value)| Some((name, value.filter(|it| !it.is_empty())?)));
    let fields: String = fields.map(|(name, value)| format!("\n{name:>12}: {}", escaped(&value))).collect();
    let texts = [("Input", &task.input), ("Result", &task.result)];
    let texts = texts.into_iter().filter_map(|(name, value)| Some((name, text(value.as_ref()?))));
    let texts: String =
        texts.filter(|(_, it)| !it.is_empty()).map(|(name, it)| format!("\n\n{name}:\n{it}")).collect();
    format!("Task {}: {}{fields}{texts}", task.task, escaped(&task.title))
}
