use std::fs;
use std::io::{self, IsTerminal};
use std::num::NonZeroU32;
use std::process::ExitCode;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use axum::http::Method;
use clap::Args;
use serde::Deserialize;
use serde_json::{Map, Value, json};
use tokio::time::{Instant, sleep};

use super::{print, print_json};
use crate::client::{Client, Unavailable};
use crate::http::BODY;
use crate::json::{State, Task};

/// How long the server may be unavailable while we wait for a result.
const PATIENCE: Duration = Duration::from_secs(60);

const EXAMPLES: &str = r#"Examples:
  althing-market post --title "Write the tests" --needs python --touches tests/
  echo '{"title": "Review the tests", "input": {"pages": [1, 2]}, "after": [1]}' | althing-market post --wait | jq .result

Each task is a JSON object with these fields, of which only `title` is needed:
  title, input (any JSON), needs, after (numbers or keys of other tasks), touches, price_limit, attempts,
  time_limit (seconds), key (a name of your choice: posting the same key again changes nothing)"#;

/// Adds tasks.
#[derive(Args)]
#[command(after_help = EXAMPLES)]
pub struct Post {
    /// Read tasks from this file: JSON objects, one after another or in an array [default: standard input]
    #[arg(conflicts_with = "title", value_name = "FILE")]
    file: Option<String>,
    /// Wait until the tasks have ended, and print them with their results. The exit code is 1 if one has no result
    #[arg(long)]
    wait: bool,
    #[command(flatten)]
    task: Single,
    #[command(flatten)]
    client: Client,
}

/// A single task.
#[derive(Args)]
#[command(next_help_heading = "A single task")]
struct Single {
    /// What is to be done, in a few words
    #[arg(long, value_name = "TEXT")]
    title: Option<String>,
    /// Everything that an agent needs to know
    #[arg(long, requires = "title", value_name = "TEXT")]
    input: Option<String>,
    /// The capabilities that an agent needs
    #[arg(long, requires = "title", value_delimiter = ',', value_name = "NAME,...")]
    needs: Vec<String>,
    /// The tasks that must be done first
    #[arg(long, requires = "title", value_delimiter = ',', value_name = "TASK,...")]
    after: Vec<String>,
    /// What it changes. Two tasks that touch the same thing are never in progress at the same time
    #[arg(long, requires = "title", value_delimiter = ',', value_name = "THING,...")]
    touches: Vec<String>,
    /// The highest price to pay
    #[arg(long, requires = "title", value_name = "PRICE")]
    price_limit: Option<u64>,
    /// How many times it is given to an agent at most
    #[arg(long, requires = "title", value_name = "NUMBER")]
    attempts: Option<NonZeroU32>,
    /// How many seconds an attempt may take
    #[arg(long, requires = "title", value_name = "SECONDS")]
    time_limit: Option<NonZeroU32>,
    /// A name that no other task has. Posting it again changes nothing
    #[arg(long, requires = "title", value_name = "NAME")]
    key: Option<String>,
}

#[derive(Deserialize)]
struct Posted {
    tasks: Vec<u64>,
}

impl Post {
    /// Adds the tasks, and perhaps waits for them.
    ///
    /// # Errors
    /// If the input is wrong, or the server refuses it.
    pub async fn run(&self) -> Result<ExitCode> {
        let tasks = self.task.read().map_or_else(|| self.read(), |task| Ok(vec![task]))?;
        self.client.find_server().await?;
        let mut numbers = Vec::new();
        for part in parts(tasks) {
            let posted: Posted = self.client.call(Method::POST, "/v1/tasks", Some(&part.into())).await?;
            if !self.wait {
                posted.tasks.iter().try_for_each(|task| print(&task.to_string()))?;
            }
            numbers.extend(posted.tasks);
        }
        let mut code = ExitCode::SUCCESS;
        for number in numbers.into_iter().filter(|_| self.wait) {
            let task = self.wait_for(number).await?;
            print_json(&task)?;
            if task.state != State::Done {
                code = ExitCode::FAILURE;
            }
        }
        Ok(code)
    }

    /// Reads tasks from a file or from standard input.
    fn read(&self) -> Result<Vec<Value>> {
        let text = match self.file.as_deref() {
            Some(file) if file != "-" => {
                fs::read_to_string(file).with_context(|| format!("cannot read {file}"))?
            }
            None if io::stdin().is_terminal() => {
                bail!("there is no task: say at least --title, or name a file. `--help` has examples")
            }
            Some(_) | None => io::read_to_string(io::stdin()).context("cannot read standard input")?,
        };
        let mut tasks = Vec::new();
        for value in serde_json::Deserializer::from_str(&text).into_iter() {
            match value.context("the tasks must be JSON")? {
                Value::Array(several) => tasks.extend(several),
                task => tasks.push(task),
            }
        }
        ensure!(!tasks.is_empty(), "there is no task in the input");
        Ok(tasks)
    }

    /// Waits for the end of a task. The server may be restarted in the meantime.
    async fn wait_for(&self, task: u64) -> Result<Task> {
        let mut gone_since = None;
        loop {
            let path = format!("/v1/tasks/{task}?wait=60");
            match self.client.call::<Task>(Method::GET, &path, None).await {
                Ok(task) if task.state.has_ended() => return Ok(task),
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

impl Single {
    fn read(&self) -> Option<Value> {
        let Self { title, input, needs, after, touches, price_limit, attempts, time_limit, key } = self;
        let after: Vec<_> =
            after.iter().map(|it| it.parse::<u64>().map_or_else(|_| json!(it), |it| json!(it))).collect();
        let fields = [
            ("title", json!(title.as_ref()?)),
            ("input", json!(input)),
            ("needs", json!(needs)),
            ("after", json!(after)),
            ("touches", json!(touches)),
            ("price_limit", json!(price_limit)),
            ("attempts", json!(attempts)),
            ("time_limit", json!(time_limit)),
            ("key", json!(key)),
        ];
        let given = fields.into_iter().filter(|(_, value)| !value.is_null());
        Some(given.map(|(name, value)| (name.to_string(), value)).collect::<Map<_, _>>().into())
    }
}

/// As many tasks together as fit into a request. Each part is added completely or not at all.
fn parts(tasks: Vec<Value>) -> Vec<Vec<Value>> {
    let (mut parts, mut bytes) = (vec![Vec::new()], 0);
    for task in tasks {
        let length = task.to_string().len() + 1;
        if bytes + length > BODY - 1 && bytes > 0 {
            parts.push(Vec::new());
            bytes = 0;
        }
        bytes += length;
        parts.last_mut().expect("there is one").push(task);
    }
    parts
}
