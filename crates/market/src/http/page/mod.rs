//! The page: its files, which are in the folder `page` of this package, and the demonstrations behind it.
//!
//! The server remembers nothing about a demonstration. Each request lists all that the visitor has done, and the server runs
//! the machines again from their start. None of this touches the real tasks, so it needs no token.

mod election;
mod market;
mod recordings;
mod script;
mod tax;

use althing_check::trace::SHARED_PAGE_FILES;
use axum::Router;
use axum::http::StatusCode;
use axum::http::header::{CACHE_CONTROL, CONTENT_SECURITY_POLICY, CONTENT_TYPE, X_CONTENT_TYPE_OPTIONS};
use axum::response::{IntoResponse, Response};
use axum::routing::{MethodRouter, get};
use serde::de::DeserializeOwned;
use serde_json::Value;
use tokio::sync::{Mutex, Semaphore};
use tokio::task::spawn_blocking;

use super::answer::{Failure, Parameters};

/// The browser may load only our own files, and must never turn a string into markup.
const POLICY: &str = "default-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; \
                      require-trusted-types-for 'script'";

macro_rules! files {
    ($($name:literal),* $(,)?) => {
        &[$(($name, include_str!(concat!("../../../page/", $name)))),*]
    };
}

/// The names and contents of the files that `index.html` needs, besides those of the checking kit.
const FILES: &[(&str, &str)] = files![
    "chart.js",
    "cluster.js",
    "disaster.js",
    "dom.js",
    "election.js",
    "icon.svg",
    "link.js",
    "main.js",
    "market.js",
    "player.js",
    "rules.js",
    "run.js",
    "sequence.js",
    "server.js",
    "style.css",
    "tasks.js",
    "tasks/choice.js",
    "tasks/detail.js",
    "tasks/focus.js",
    "tasks/graph.js",
    "tasks/json.js",
    "tasks/layout.js",
    "tasks/list.js",
    "tasks/output.js",
    "tasks/overview.js",
    "tasks/parts.js",
    "tasks/patch.js",
    "tasks/report.js",
    "tasks/store.js",
    "tasks/style.css",
    "tasks/timeline.js",
    "tax.js",
    "words.js",
];

pub(super) fn router() -> Router {
    let files = FILES.iter().copied().chain(SHARED_PAGE_FILES);
    files
        .fold(Router::new(), |router, (name, text)| {
            router.route(&format!("/page/{name}"), get(async move || file(name, text)))
        })
        .route("/", get(async || file("index.html", include_str!("../../../page/index.html"))))
        .route("/demo/mutants", demonstration(recordings::list))
        .route("/demo/recording", demonstration(recordings::find))
        .route("/demo/election", demonstration(election::run))
        .route("/demo/market", demonstration(market::run))
        .route("/demo/tax", demonstration(tax::calculate))
        .route("/demo/fit", demonstration(tax::fit))
}

fn file(name: &str, text: &'static str) -> Response {
    let kind = match name.rsplit('.').next() {
        Some("js") => "text/javascript; charset=utf-8",
        Some("css") => "text/css; charset=utf-8",
        Some("svg") => "image/svg+xml",
        _ => "text/html; charset=utf-8",
    };
    let headers = [
        (CONTENT_TYPE, kind),
        (CONTENT_SECURITY_POLICY, POLICY),
        (X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (CACHE_CONTROL, "no-cache"),
    ];
    (headers, text).into_response()
}

/// Runs one demonstration at a time, on another thread than the one that serves the agents.
fn demonstration<Q: DeserializeOwned + Send + 'static>(run: fn(Q) -> anyhow::Result<Value>) -> MethodRouter {
    static QUEUE: Semaphore = Semaphore::const_new(32);
    static TURN: Mutex<()> = Mutex::const_new(());
    get(move |Parameters(query): Parameters<Q>| async move {
        let busy = |_| Failure::new(StatusCode::SERVICE_UNAVAILABLE, "too many demonstrations are running");
        let _place = QUEUE.try_acquire().map_err(busy)?;
        let turn = TURN.lock().await;
        let answer = spawn_blocking(move || {
            let _turn = turn; // The work goes on even if the visitor hangs up.
            run(query).map(|answer| answer.to_string())
        });
        match answer.await {
            Ok(Ok(json)) => Ok(([(CONTENT_TYPE, "application/json")], json)),
            Ok(Err(error)) => Err(Failure::new(StatusCode::BAD_REQUEST, error.to_string())),
            Err(error) => Err(Failure::new(StatusCode::INTERNAL_SERVER_ERROR, error.to_string())),
        }
    })
}
