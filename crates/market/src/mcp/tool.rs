//! What a tool is, and how its answer becomes a result.
//!
//! Schemas, the repair of arguments and the shortening of answers all follow from the types. A new field needs only its
//! comment.

use std::pin::Pin;
use std::time::Duration;

use althing::task_market::Refusal;
use rmcp::model::{CallToolResult, ContentBlock, ToolAnnotations};
use schemars::JsonSchema;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::arguments::repair;
use super::fields::{Fields, quote};
use super::schema::{Direction, exact, portable};
use super::shorten::{MAX_ANSWER_BYTES, Omission, abbreviate, shorten};
use super::transport::Call;
use crate::service::Problem;
use crate::wire::Assignment;

/// Clients give up after 60 seconds, and finding a new leader may add 10 to a wait.
const MAX_WAIT: Duration = Duration::from_secs(45);
/// The longest reason in an error.
const MAX_REASON_BYTES: usize = 4_000;

/// The arguments of a tool. Models read the comments on the type, which describe the tool, and those on its fields.
pub(super) trait Arguments: DeserializeOwned + JsonSchema + Send + 'static {
    /// What the tool returns.
    type Output: Serialize + JsonSchema;

    /// Does what the agent wants.
    fn call(self, call: &Call) -> impl Future<Output = Result<Reply<Self::Output>, Problem>> + Send;
}

/// What an agent gets. Some clients show models only the text of a result, others only the structured output. So both are the
/// same.
#[derive(Serialize, JsonSchema)]
pub(super) struct Reply<T> {
    /// What to do next.
    next: String,
    #[serde(flatten)]
    output: T,
    /// The fields that were too long for this answer. `next` says how to read them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    omitted: Vec<Omission>,
    /// Is added to `next` if the answer is shortened.
    #[serde(skip)]
    read_on: String,
}

impl<T: Serialize> Reply<T> {
    pub(super) fn new(next: impl Into<String>, output: T) -> Self {
        let read_on = "Call list_tasks to see all tasks.".into();
        Self { next: next.into(), output, omitted: Vec::new(), read_on }
    }

    /// Says how to get what a shortened answer lacks.
    pub(super) fn or_read_on(self, read_on: String) -> Self {
        Self { read_on, ..self }
    }

    fn to_json(&self) -> serde_json::Result<String> {
        let json = serde_json::to_string(self)?;
        if json.len() <= MAX_ANSWER_BYTES {
            return Ok(json);
        }
        let mut fields: Fields = serde_json::from_str(&json)?;
        let next = format!("This answer is shortened: see `omitted`. {} {}", self.read_on, self.next);
        fields.set("next", quote(&next));
        shorten(&mut fields, MAX_ANSWER_BYTES);
        Ok(fields.to_string())
    }
}

/// How long a tool waits if the agent asks for this many seconds.
pub(super) fn clamp_wait(seconds: u64) -> Duration {
    Duration::from_secs(seconds).min(MAX_WAIT)
}

/// A tool.
pub(super) struct Tool {
    pub(super) description: rmcp::model::Tool,
    /// The [`exact`] schema of its arguments.
    schema: Value,
    run: for<'a> fn(&'a Call, String) -> Answer<'a>,
}

type Answer<'a> = Pin<Box<dyn Future<Output = Result<String, Problem>> + Send + 'a>>;

impl Tool {
    pub(super) fn new<T: Arguments>(name: &'static str) -> Self {
        let schema = exact::<T>(Direction::Input);
        let text = schema["description"].as_str().unwrap_or_default().replace('\n', " ");
        let output = portable(exact::<Reply<T::Output>>(Direction::Output), Direction::Output);
        let hints = ToolAnnotations::new().destructive(false).open_world(false);
        let description = rmcp::model::Tool::new(name, text, portable(schema.clone(), Direction::Input));
        let description = description.with_raw_output_schema(output.into()).with_annotations(hints);
        Self { description, schema, run: |call, arguments| Box::pin(run::<T>(call, arguments)) }
    }

    /// Clients needn't ask a person before they use this.
    pub(super) fn that_only_reads(mut self) -> Self {
        self.description.annotations = self.description.annotations.map(|hints| hints.read_only(true));
        self
    }

    /// The tool replaces what others have written.
    pub(super) fn that_overwrites(mut self) -> Self {
        self.description.annotations = self.description.annotations.map(|hints| hints.destructive(true));
        self
    }

    /// Calls the tool. Agents see problems as its results, because clients often hide other errors from them.
    pub(super) async fn call(&self, call: &Call) -> CallToolResult {
        let answer = match repair(&call.arguments, &self.schema) {
            Ok(arguments) => (self.run)(call, arguments).await,
            Err(problem) => Err(invalid(problem)),
        };
        match answer {
            Ok(json) => {
                let mut result = CallToolResult::success(vec![ContentBlock::text(json.clone())]);
                result.structured_content = Some(json!({}));
                call.output.get_or_init(|| json);
                result
            }
            Err(problem) => CallToolResult::error(vec![ContentBlock::text(explain(&problem))]),
        }
    }
}

async fn run<T: Arguments>(call: &Call, arguments: String) -> Result<String, Problem> {
    let arguments: T = serde_json::from_str(&arguments).map_err(invalid)?;
    arguments.call(call).await?.to_json().map_err(invalid)
}

pub(super) fn invalid(problem: impl ToString) -> Problem {
    Problem::Invalid(problem.to_string())
}

fn explain(problem: &Problem) -> String {
    let reason = abbreviate(&problem.to_string(), MAX_REASON_BYTES);
    match problem {
        // An agent that has forgotten what it was doing can go on with this.
        Problem::Busy { tasks, .. } => format!(
            "{reason}. If you go on, call still_working at once, with that agent, task and token. read_task has anything \
             that is missing here. What there is to do: [{}]",
            reminders(tasks).join(",")
        ),
        Problem::Refused(Refusal::UnknownDependency { .. }) => {
            format!("{reason}. In `after`, a string is a key: write the number of a task without quotes")
        }
        _ => reason,
    }
}

/// The first of an agent's tasks that fit into an answer, as JSON.
fn reminders(tasks: &[Assignment]) -> Vec<String> {
    let mut bytes = 0;
    let tasks = tasks.iter().filter_map(|work| Fields::of(work).ok()).map_while(|mut work| {
        shorten(&mut work, MAX_ANSWER_BYTES);
        bytes += work.bytes();
        (bytes <= MAX_ANSWER_BYTES).then(|| work.to_string())
    });
    tasks.collect()
}
