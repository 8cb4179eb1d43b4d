//! The tools that only read.

use std::num::NonZeroU32;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use super::fields::{Fields, quote, unquote};
use super::shorten::{MAX_ANSWER_BYTES, Omission, prefix, shorten};
use super::tool::{Arguments, Reply, clamp_wait, invalid};
use super::transport::Call;
use crate::json::State;
use crate::service::Problem;
use crate::wire::{Counts, Page, TaskView};

/// The room for the tasks of a page. The rest is for `next` and the counts.
const PAGE_BYTES: usize = MAX_ANSWER_BYTES - 1_500;
/// The room for one task in a page.
const LISTED_BYTES: usize = 1_500;
/// The room for a piece of a field, together with the task's title.
const PIECE_BYTES: usize = MAX_ANSWER_BYTES - 2_500;
/// The fields of a task that can be read in pieces.
const PARTS: [&str; 12] = [
    "input", "result", "history", "note", "why", "touches", "needs", "after", "subtasks", "key", "agent",
    "commit",
];

/// See which tasks there are, how many are in each state, who works on them, and why others wait or have failed. To see the
/// input, result and attempts of a task, call read_task.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct ListTasks {
    /// Only tasks with higher numbers.
    after: Option<u64>,
    /// How many tasks at most.
    #[serde(default = "page")]
    limit: NonZeroU32,
    /// Only tasks in these states, for example `["failed"]`.
    #[serde(default)]
    state: Vec<State>,
}

fn page() -> NonZeroU32 {
    NonZeroU32::MIN.saturating_add(49)
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Listing {
    /// The tasks, in the order of their numbers.
    #[schemars(with = "Vec<Listed>")]
    tasks: Vec<Box<RawValue>>,
    /// How many tasks in the whole list have not ended yet.
    unfinished: usize,
    /// How many tasks in the whole list are in each state.
    counts: Counts,
    /// The highest number of a task in the whole list, or 0 if it is empty.
    last: u64,
    /// The version of the list. `/v1/events?since=` goes on from here.
    version: u64,
}

#[derive(Serialize, JsonSchema)]
struct Listed {
    #[serde(flatten)]
    task: TaskView,
    /// Fields that were left out because they are too long. Call read_task to get them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    omitted: Vec<Omission>,
}

impl Arguments for ListTasks {
    type Output = Listing;

    async fn call(self, call: &Call) -> Result<Reply<Listing>, Problem> {
        let states = self.state;
        let Page { tasks: found, unfinished, counts, last, version } =
            call.service.list_tasks(self.after, self.limit.get(), &states).await?;
        let (mut tasks, mut bytes, mut shown, mut is_shortened) = (Vec::new(), 0, None, false);
        for task in found {
            let number = task.summary.task;
            let mut fields = Fields::of(&Listed { task, omitted: Vec::new() }).map_err(invalid)?;
            let has_omissions = shorten(&mut fields, LISTED_BYTES);
            bytes += fields.bytes();
            if bytes > PAGE_BYTES && shown.is_some() {
                break;
            }
            tasks.push(RawValue::from_string(fields.to_string()).map_err(invalid)?);
            (shown, is_shortened) = (Some(number), is_shortened || has_omissions);
        }
        let matching: u64 =
            counts.all().iter().filter(|(state, _)| states.contains(state)).map(|(_, count)| count).sum();
        let mut next = match shown.filter(|shown| *shown < last && matching != tasks.len() as u64) {
            Some(shown) if states.is_empty() => {
                format!("There are later tasks. You see them with `after`: {shown}.")
            }
            Some(shown) => format!("Later tasks may match, too. You see them with `after`: {shown}."),
            None => "This is the last page.".into(),
        };
        if is_shortened {
            next += " Call read_task for the fields that a task has `omitted`.";
        }
        next += &failures(counts).unwrap_or_default();
        Ok(Reply::new(next, Listing { tasks, unfinished, counts, last, version }))
    }
}

/// Sentences to append if tasks have failed.
pub(super) fn failures(counts: Counts) -> Option<String> {
    if counts.failed == 0 {
        return None;
    }
    let total: u64 = counts.all().iter().map(|(_, count)| count).sum();
    Some(format!(
        " {} of {total} tasks have failed. list_tasks with `state` [\"failed\"] shows them, read_task shows their attempts, \
         and edit_task with `retry` revives one with its dependents.",
        counts.failed
    ))
}

/// Read everything about a task, including its result and its attempts. To wait for the result, set `wait`. To read a field that
/// is too long for one answer, set `part`.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct ReadTask {
    /// The number of the task.
    task: u64,
    /// How many seconds to wait for the end of the task, at most 45.
    #[serde(default)]
    wait: u64,
    /// The field to read in pieces.
    #[schemars(extend("enum" = PARTS))]
    part: Option<String>,
    /// Where the piece of `part` begins: 0, or the `next_offset` of the piece before.
    #[serde(default)]
    offset: u64,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Reading {
    #[serde(flatten)]
    task: TaskView,
    /// The piece that you have asked for. The task's other long fields are then left out.
    #[serde(skip_serializing_if = "Option::is_none")]
    part: Option<Piece>,
}

#[derive(Serialize, JsonSchema)]
struct Piece {
    /// The piece. Join all pieces to get the field.
    text: String,
    /// Whether the joined pieces are JSON, and not plain text.
    is_json: bool,
    /// The size of all pieces together.
    bytes: usize,
    /// The `offset` of the next piece, unless this is the last.
    #[serde(skip_serializing_if = "Option::is_none")]
    next_offset: Option<usize>,
}

impl Arguments for ReadTask {
    type Output = Reading;

    async fn call(self, call: &Call) -> Result<Reply<Reading>, Problem> {
        if self.part.is_none() && self.offset > 0 {
            return Err(invalid("`offset` needs a `part`"));
        }
        let task = call.service.read_task(self.task, clamp_wait(self.wait)).await?;
        let reply = match self.part {
            Some(part) => read_part(task, &part, self.offset)?,
            None => Reply::new(advice(&task), Reading { task, part: None }),
        };
        Ok(reply.or_read_on(format!(
            "To read such a field, call read_task with task {} and its name as `part`.",
            self.task
        )))
    }
}

fn advice(task: &TaskView) -> &'static str {
    match task.summary.state {
        State::Done => "The task is done.",
        State::Failed => {
            "The task has failed, and has ended without a result: see `why` and `history`. To run it again, call edit_task \
             with `retry`."
        }
        State::Cancelled => "The task was cancelled, and has ended without a result.",
        State::Waiting | State::Open | State::InProgress => {
            "The task has not ended. To wait for it, set `wait`."
        }
    }
}

fn read_part(mut task: TaskView, part: &str, offset: u64) -> Result<Reply<Reading>, Problem> {
    let (number, fields) = (task.summary.task, Fields::of(&task).map_err(invalid)?);
    let json = fields.get(part).ok_or_else(|| invalid(format!("task {number} has no `{part}`")))?;
    let plain = unquote(json);
    let whole = plain.as_deref().unwrap_or(json);
    let rest = usize::try_from(offset).ok().and_then(|offset| whole.get(offset..)).ok_or_else(|| {
        invalid(format!("`offset` must be 0 or a `next_offset`: `{part}` has {} bytes", whole.len()))
    })?;
    let room = PIECE_BYTES - quote(&task.summary.title).len().min(PIECE_BYTES / 2);
    let text = prefix(rest, room);
    let next_offset = Some(whole.len() - rest.len() + text.len()).filter(|end| *end < whole.len());
    let next = match next_offset {
        Some(offset) => {
            format!("To read on, call read_task with task {number}, part \"{part}\" and offset {offset}.")
        }
        None => format!("This is the end of `{part}`."),
    };
    let piece = Piece { text: text.into(), is_json: plain.is_none(), bytes: whole.len(), next_offset };
    (task.input, task.result, task.commit, task.history, task.subtasks) = Default::default();
    (task.summary.note, task.summary.why, task.summary.key, task.summary.agent) = Default::default();
    Ok(Reply::new(next, Reading { task, part: Some(piece) }))
}
