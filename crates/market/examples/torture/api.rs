//! Makes requests, some of whose answers are lost.

use std::net::Ipv4Addr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use althing_torture::Problem;
use althing_torture::control::Control;
use anyhow::Result;
use fastrand::Rng;
use http_body_util::{BodyExt, Full};
use hyper::Request;
use hyper::body::Bytes;
use hyper::client::conn::http1;
use hyper_util::rt::TokioIo;
use serde_json::{Value, json};
use tokio::net::TcpStream;
use tokio::time::{sleep, timeout};

use crate::Bug;
use crate::notes::{Notes, Time};

/// How long a client waits for an answer.
const PATIENCE: Duration = Duration::from_secs(2);

/// What everybody shares.
pub(crate) struct Shared {
    /// Where the servers listen.
    pub(crate) ports: Vec<u16>,
    pub(crate) bug: Option<Bug>,
    pub(crate) control: Control,
    notes: Mutex<Notes>,
}

impl Shared {
    pub(crate) fn new(ports: Vec<u16>, bug: Option<Bug>) -> Self {
        Self { ports, bug, control: Control::default(), notes: Mutex::default() }
    }

    pub(crate) fn notes(&self) -> MutexGuard<'_, Notes> {
        self.notes.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A client with a bad connection.
pub(crate) struct Api {
    pub(crate) shared: Arc<Shared>,
    pub(crate) random: Rng,
    pub(crate) name: String,
    server: usize,
}

/// An answer to a request, which may have been repeated.
#[derive(Debug)]
pub(crate) struct Answer {
    /// When the request was made for the first time.
    pub(crate) asked: Time,
    /// When the answer came.
    pub(crate) came: Time,
    /// Whether the server refuses it.
    pub(crate) is_refused: bool,
    /// Whether an earlier try had no answer. That one may take effect even if this one is refused.
    pub(crate) is_repeated: bool,
    pub(crate) body: Value,
}

impl Api {
    pub(crate) fn new(shared: Arc<Shared>, name: String, mut random: Rng) -> Self {
        let server = random.usize(..shared.ports.len());
        Self { shared, random, name, server }
    }

    /// Repeats a `POST` until there is an answer.
    pub(crate) async fn ask(&mut self, path: &str, body: &Value) -> Result<Answer> {
        self.request("POST", path, body).await
    }

    /// Repeats a request until there is an answer.
    pub(crate) async fn request(&mut self, method: &str, path: &str, body: &Value) -> Result<Answer> {
        let (asked, mut is_repeated) = (self.shared.notes().now(), false);
        loop {
            if let Some((status, body)) = self.ask_once(method, path, body).await {
                let came = self.shared.notes().now();
                return match status {
                    200..300 | 409 => {
                        Ok(Answer { asked, came, is_refused: status == 409, is_repeated, body })
                    }
                    _ => {
                        let text = format!("the answer to {path} is {status}: {body}");
                        Err(Problem::Wrong { text, details: self.shared.notes().calls.join("\n") }.into())
                    }
                };
            }
            is_repeated = true;
            self.server = self.random.usize(..self.shared.ports.len());
            sleep(Duration::from_millis(self.random.u64(..50))).await;
        }
    }

    /// Reads something, until there is an answer.
    pub(crate) async fn read(&mut self, path: &str) -> Value {
        loop {
            if let Some((200, body)) = self.ask_once("GET", path, &Value::Null).await {
                return body;
            }
            self.server = self.random.usize(..self.shared.ports.len());
            sleep(Duration::from_millis(10)).await;
        }
    }

    /// Returns the status and the answer, unless that is lost.
    async fn ask_once(&mut self, method: &str, path: &str, body: &Value) -> Option<(u16, Value)> {
        let is_write = method != "GET" && !path.ends_with("renew");
        while is_write && !self.shared.control.may_write_to(self.server) {
            sleep(Duration::from_millis(5)).await;
        }
        let asked = self.shared.notes().now();
        let calm = self.shared.control.has_to_end();
        let wait = Duration::from_secs(body["wait"].as_u64().unwrap_or(0));
        // Some clients hang up before there can be an answer, and some answers are lost on their way.
        let hangs_up = !calm && self.random.u8(..100) < 4;
        let is_lost = !calm && self.random.u8(..100) < 6;
        let patience = if hangs_up { Duration::from_millis(self.random.u64(..100)) } else { PATIENCE + wait };
        let exchange = exchange(self.shared.ports[self.server], method, path, body);
        let answer = timeout(patience, exchange).await.ok().and_then(Result::ok);

        let mut notes = self.shared.notes();
        let came = notes.now();
        let what = match &answer {
            None => "no answer".into(),
            Some((status, answer)) => format!("{}{status} {answer}", if is_lost { "lost: " } else { "" }),
        };
        let (name, server) = (&self.name, self.server);
        notes
            .calls
            .push(format!("{asked:.3?} to {came:.3?}: {name} to {server}: {method} {path} {body} -> {what}"));
        drop(notes);
        // 503 means that the server has no answer. Perhaps it has done something nevertheless.
        let answer = answer.filter(|(status, _)| !is_lost && *status != 503);
        if answer.is_some() {
            self.shared.control.service().answered();
        }
        answer
    }
}

/// Makes a request with a connection of its own.
pub(crate) async fn exchange(port: u16, method: &str, path: &str, body: &Value) -> Result<(u16, Value)> {
    let body = if body.is_null() { String::new() } else { body.to_string() };
    let request = Request::builder().method(method).uri(path).header("host", format!("127.0.0.1:{port}"));
    let request = request.body(Full::new(Bytes::from(body)))?;
    let stream = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).await?;
    let (mut sender, connection) = http1::handshake(TokioIo::new(stream)).await?;
    let answer = async {
        let answer = sender.send_request(request).await?;
        let status = answer.status().as_u16();
        Ok::<_, hyper::Error>((status, answer.into_body().collect().await?.to_bytes()))
    };
    // If the caller stops waiting, this closes the connection.
    let (status, text) = tokio::select! {
        answer = answer => answer?,
        ended = connection => {
            ended?;
            anyhow::bail!("the connection has ended");
        }
    };
    let text = serde_json::from_slice(&text).unwrap_or_else(|_| json!(String::from_utf8_lossy(&text)));
    Ok((status, text))
}
