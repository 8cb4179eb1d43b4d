//! `/v1`: the task list for programs.

use std::num::NonZeroU32;
use std::sync::Arc;
use std::time::Duration;

use althing::task_market::Text;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use axum::routing::{MethodRouter, delete, get, post};
use axum::{Extension, Json, Router};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::answer::{Body, Failure, Number, Parameters};
use super::events;
use super::route::Route;
use crate::json::{Ask, Deadline, Posting, Task, Tasks, Work};
use crate::service::{Caller, PAGE, Service};

type Answer<T> = Result<Json<T>, Failure>;

pub(super) fn router(service: Service) -> Router {
    let add = |router: Router<Arc<Service>>, (route, handler): (Route, MethodRouter<Arc<Service>>)| {
        router.route(route.path, handler)
    };
    routes().into_iter().fold(Router::new(), add).with_state(Arc::new(service))
}

/// All that there is, with its description.
pub(super) fn routes() -> Vec<(Route, MethodRouter<Arc<Service>>)> {
    let task = "/v1/tasks/{task}";
    vec![
        (
            Route::new("post", "/v1/tasks", "Add a task, or several at once: all of them or none")
                .takes::<Postings>()
                .gives::<Numbers>(),
            post(add),
        ),
        (
            Route::new("get", "/v1/tasks", "List tasks in the order of their numbers, without inputs and results")
                .asks::<Page>()
                .gives::<Tasks>(),
            get(list),
        ),
        (
            Route::new("get", task, "Read a task, perhaps after its end").asks::<Patience>().gives::<Task>(),
            get(read),
        ),
        (
            Route::new("delete", task, "Cancel a task, and all tasks that depend on it. May need a manager's token"),
            delete(cancel),
        ),
        (
            Route::new("post", "/v1/work", "Ask for work. The answer is a task, or 204 if there is none")
                .takes::<Ask>()
                .gives::<Work>(),
            post(ask),
        ),
        (
            Route::new("post", "/v1/tasks/{task}/renew", "Say that you are still working")
                .takes::<Renewal>()
                .gives::<Deadline>(),
            post(renew),
        ),
        (
            Route::new("post", "/v1/tasks/{task}/result", "Deliver a result. It is paid once")
                .takes::<Delivery>()
                .gives::<Payment>(),
            post(deliver),
        ),
        (
            Route::new("post", "/v1/tasks/{task}/give-back", "Give a task back, so that another agent gets it")
                .takes::<Return>(),
            post(give_back),
        ),
        (
            Route::new(
                "get",
                "/v1/events",
                "Follow all changes: server-sent events, each with a task as its data. To go on where you stopped, repeat \
                 the last `id` in the header Last-Event-ID",
            )
            .asks::<events::Since>(),
            get(events::follow),
        ),
    ]
}

/// One task or several.
#[derive(Deserialize, JsonSchema)]
#[serde(untagged)]
#[schemars(inline)]
#[expect(dead_code, reason = "it describes what `add` reads")]
enum Postings {
    One(Posting),
    Several(Vec<Posting>),
}

/// The numbers of the new tasks, in the same order.
#[derive(Serialize, JsonSchema)]
struct Numbers {
    tasks: Vec<u64>,
}

async fn add(State(service): State<Arc<Service>>, Body(body): Body<Value>) -> Answer<Numbers> {
    // So the error says which field is wrong. It would not with an untagged `enum`.
    let tasks = match body {
        Value::Array(tasks) => tasks.into_iter().map(serde_json::from_value).collect(),
        task => serde_json::from_value(task).map(|task| vec![task]),
    };
    let tasks = tasks.map_err(|error| Failure::new(StatusCode::BAD_REQUEST, format!("the body: {error}")))?;
    Ok(Json(Numbers { tasks: service.post(tasks).await? }))
}

/// Which tasks to list.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct Page {
    /// Only tasks with higher numbers. To read all, repeat this with the last number until there are no more tasks.
    after: Option<u64>,
    /// How many tasks at most: up to 1000, and 100 if you don't say.
    limit: Option<NonZeroU32>,
}

async fn list(State(service): State<Arc<Service>>, Parameters(page): Parameters<Page>) -> Answer<Tasks> {
    let limit = page.limit.map_or(100, NonZeroU32::get);
    if limit > PAGE {
        return Err(Failure::new(StatusCode::BAD_REQUEST, format!("`limit` may be {PAGE} at most")));
    }
    Ok(Json(service.list(page.after, limit).await?))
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
) -> Answer<Task> {
    Ok(Json(service.read(task, Duration::from_secs(wait.into())).await?))
}

async fn cancel(
    State(service): State<Arc<Service>>,
    Extension(caller): Extension<Caller>,
    Number(task): Number,
) -> Result<StatusCode, Failure> {
    service.cancel(&caller, task).await?;
    Ok(StatusCode::NO_CONTENT)
}

async fn ask(
    State(service): State<Arc<Service>>,
    Extension(caller): Extension<Caller>,
    Body(ask): Body<Ask>,
) -> Result<Response, Failure> {
    let work = service.ask(&caller, ask).await?;
    Ok(work.map_or_else(|| StatusCode::NO_CONTENT.into_response(), |work| Json(work).into_response()))
}

/// An agent is still working on a task.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct Renewal {
    /// Your name, unless your token says it.
    agent: Option<Text>,
    /// The token of the task.
    token: u64,
}

async fn renew(
    State(service): State<Arc<Service>>,
    Extension(caller): Extension<Caller>,
    Number(task): Number,
    Body(Renewal { agent, token }): Body<Renewal>,
) -> Answer<Deadline> {
    Ok(Json(service.renew(&caller, agent, task, token).await?))
}

/// An agent has done a task.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct Delivery {
    /// Your name, unless your token says it.
    agent: Option<Text>,
    /// The token of the task.
    token: u64,
    /// The result: a text, or any JSON value.
    result: Value,
}

/// What an agent is paid.
#[derive(Serialize, JsonSchema)]
struct Payment {
    paid: u64,
}

async fn deliver(
    State(service): State<Arc<Service>>,
    Extension(caller): Extension<Caller>,
    Number(task): Number,
    Body(Delivery { agent, token, result }): Body<Delivery>,
) -> Answer<Payment> {
    Ok(Json(Payment { paid: service.deliver(&caller, agent, task, token, result).await? }))
}

/// An agent gives a task back.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct Return {
    /// Your name, unless your token says it.
    agent: Option<Text>,
    /// The token of the task.
    token: u64,
    /// Whether you have tried and failed.
    #[serde(default)]
    failed: bool,
    /// Why, for people and for the next agent.
    #[serde(default)]
    why: Text,
}

async fn give_back(
    State(service): State<Arc<Service>>,
    Extension(caller): Extension<Caller>,
    Number(task): Number,
    Body(Return { agent, token, failed, why }): Body<Return>,
) -> Result<StatusCode, Failure> {
    service.give_back(&caller, agent, task, token, failed, why).await?;
    Ok(StatusCode::NO_CONTENT)
}
