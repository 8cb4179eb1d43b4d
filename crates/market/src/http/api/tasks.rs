//! The routes of those who want something done.

use std::num::NonZeroU32;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::State;
use axum::http::StatusCode;
use axum::routing::{delete, get, patch, post};
use axum::{Extension, Json};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Answer, Routes};
use crate::http::answer::{self, Body, Failure, Number, Parameters, Unread};
use crate::http::events;
use crate::http::route::Route;
use crate::json;
use crate::service::{Caller, PAGE, Service};
use crate::wire::{Changes, NewTask, Page, Posted, TaskView};

pub(super) fn routes() -> Routes {
    let task = "/v1/tasks/{task}";
    vec![
        (
            Route::new("post", "/v1/tasks", "Add a task, or several in any order: all of them or none")
                .takes::<Postings>()
                .gives::<Posted>().conflicts("A dependency is unknown or has failed, the tasks form a cycle, or the list is full"),
            post(add),
        ),
        (
            Route::new("get", "/v1/tasks", "List tasks in the order of their numbers, without inputs and results")
                .asks::<Selection>()
                .gives::<Page>(),
            get(list),
        ),
        (
            Route::new("get", task, "Read a task with its attempts, perhaps after its end")
                .asks::<Patience>()
                .gives::<TaskView>(),
            get(read),
        ),
        (
            Route::new("patch", task, "Edit a task that is neither in progress nor done. May need a manager's token")
                .takes::<Changes>()
                .gives::<TaskView>()
                .conflicts("The task is in progress or done, or the list refuses the new values"),
            patch(edit),
        ),
        (
            Route::new("delete", task, "Cancel a task and its subtasks. The tasks that depend on it fail. May need a manager's token")
                .gives_nothing("The task is cancelled")
                .conflicts("The task has ended in another way"),
            delete(cancel),
        ),
        (
            Route::new(
                "post",
                "/v1/tasks/{task}/retry",
                "Revive a failed or cancelled task with its dependents, or end a task's delay. May need a manager's token",
            )
            .gives::<Revived>()
            .conflicts("The task is done, its agent has not stopped yet, or a dependency has no result"),
            post(retry),
        ),
        (
            Route::new(
                "get",
                "/v1/events",
                "Follow all changes: server-sent events, each with a task as its data. To go on where you stopped, repeat \
                 the last `id` in the header Last-Event-ID",
            )
            .asks::<events::Since>()
            .streams("text/event-stream", "An `id` at once, and then events called `task`"),
            get(events::follow),
        ),
    ]
}

/// One task or several.
#[derive(JsonSchema)]
#[serde(untagged)]
#[schemars(inline)]
#[expect(dead_code, reason = "it describes what `add` reads")]
enum Postings {
    One(Box<NewTask>),
    Several(Vec<NewTask>),
}

async fn add(State(service): State<Arc<Service>>, Unread(body): Unread) -> Answer<Posted> {
    let is_list = body.trim_ascii_start().starts_with(b"[");
    let tasks = if is_list { answer::read(&body)? } else { vec![answer::read(&body)?] };
    Ok(Json(service.post_tasks(tasks).await?))
}

/// Which tasks to list.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct Selection {
    /// Only tasks with higher numbers. To read all, repeat this with the last number until there are no more tasks.
    after: Option<u64>,
    /// How many tasks at most: up to 1000, and 100 if you don't say.
    limit: Option<NonZeroU32>,
    /// Only tasks in these states, with commas between them: `failed,cancelled`.
    state: Option<String>,
    /// With `true`, each task has `posted`, `started` and `history`. Its attempts have no notes and no output.
    #[serde(default)]
    history: bool,
    /// With `true`, each task has the same as with `history`, and its attempts have their notes and output.
    #[serde(default)]
    output: bool,
}

async fn list(
    State(service): State<Arc<Service>>,
    Parameters(selection): Parameters<Selection>,
) -> Answer<Page> {
    let limit = selection.limit.map_or(100, NonZeroU32::get);
    if limit > PAGE {
        return Err(Failure::invalid(format!("`limit` may be {PAGE} at most")));
    }
    let states = selection.state.iter().flat_map(|states| states.split(',')).map(json::State::parse);
    let states = states.collect::<Result<Vec<_>, _>>().map_err(Failure::invalid)?;
    let describe = match (selection.output, selection.history) {
        (true, _) => TaskView::all_with_output,
        (false, true) => TaskView::all_with_history,
        (false, false) => TaskView::all,
    };
    Ok(Json(service.list_tasks_as(describe, selection.after, limit, &states).await?))
}

/// How long to wait.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct Patience {
    /// Wait up to this many seconds for the end of the task, at most 60.
    #[serde(default)]
    wait: u32,
}

async fn read(
    State(service): State<Arc<Service>>,
    Number(task): Number,
    Parameters(Patience { wait }): Parameters<Patience>,
) -> Answer<TaskView> {
    Ok(Json(service.read_task(task, Duration::from_secs(wait.into())).await?))
}

async fn edit(
    State(service): State<Arc<Service>>,
    Extension(caller): Extension<Caller>,
    Number(task): Number,
    Body(changes): Body<Changes>,
) -> Answer<TaskView> {
    Ok(Json(service.edit_task(&caller, task, changes).await?))
}

async fn cancel(
    State(service): State<Arc<Service>>,
    Extension(caller): Extension<Caller>,
    Number(task): Number,
) -> Result<StatusCode, Failure> {
    service.cancel(&caller, task).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// What a retry has done.
#[derive(Serialize, JsonSchema)]
struct Revived {
    /// The tasks that can run again. It is empty if the task had not ended.
    tasks: Vec<u64>,
}

async fn retry(
    State(service): State<Arc<Service>>,
    Extension(caller): Extension<Caller>,
    Number(task): Number,
) -> Answer<Revived> {
    Ok(Json(Revived { tasks: service.retry_task(&caller, task).await? }))
}
