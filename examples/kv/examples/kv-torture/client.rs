//! Clients, which speak the Redis protocol and write down what they see.

use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::Duration;

use fastrand::Rng;
use kv::client::Connection;
use kv::command::Reply;
use kv::history::Request;
use kv::workload::Workload;
use tokio::time::{sleep, timeout};

use crate::shared::Shared;

/// How long a client waits for an answer.
const PATIENCE: Duration = Duration::from_secs(2);
/// How long a client pauses at most, in microseconds.
const PAUSE: u64 = 10_000;

pub struct Client {
    shared: Arc<Shared>,
    random: Rng,
    number: i64,
    server: usize,
    connection: Option<Connection>,
}

impl Client {
    pub fn new(shared: Arc<Shared>, number: i64, mut random: Rng) -> Self {
        let server = random.usize(..shared.ports.len());
        Self { shared, random, number, server, connection: None }
    }

    /// Asks one thing after another, any server. Some clients only read, some only write, and others do both.
    pub async fn run(mut self) -> anyhow::Result<()> {
        let mut workload = Workload::new(self.number, [0, 50, 100][self.number as usize % 3]);
        while !self.shared.control.has_to_end() {
            let request = workload.next(self.shared.control.may_write_to(self.server), &mut self.random);
            let key = self.shared.any_key(&mut self.random);
            if let Some(reply) = self.ask(key, request).await {
                workload.hear(&reply);
            }
            if self.random.u8(..20) == 0 {
                self.change_server();
            }
            sleep(Duration::from_micros(self.random.u64(..PAUSE))).await;
        }
        Ok(())
    }

    /// Reads a key until there is an answer.
    pub async fn read(&mut self, key: u32) {
        while self.ask(key, Request::Get).await.is_none() {
            sleep(Duration::from_millis(10)).await;
        }
    }

    /// Asks a certain server to write, until it has.
    pub async fn write_to(&mut self, server: usize) {
        loop {
            (self.server, self.connection) = (server, None);
            let key = self.shared.any_key(&mut self.random);
            if self.ask(key, Request::Increment).await.is_some() {
                return;
            }
            sleep(Duration::from_millis(10)).await;
        }
    }

    /// Asks once, and writes down what became of it.
    async fn ask(&mut self, key: u32, request: Request) -> Option<Reply> {
        let command = command(key, &request);
        let number = self.shared.history().ask(key, request);
        let mut outcome = self.send(&command).await;
        // A bug: the client repeats a request that may have been carried out.
        while self.shared.repeats_requests && outcome == Outcome::Unknown {
            outcome = self.send(&command).await;
        }
        let mut history = self.shared.history();
        match outcome {
            Outcome::Answer(reply) => {
                history.answer(key, number, reply.clone());
                drop(history);
                self.shared.control.service().answered();
                return Some(reply);
            }
            Outcome::Nothing => history.forget(key, number),
            Outcome::Unknown => {}
        }
        None
    }

    async fn send(&mut self, command: &str) -> Outcome {
        let connection = match self.connection.take() {
            Some(connection) => Ok(connection),
            None => Connection::open((Ipv4Addr::LOCALHOST, self.shared.ports[self.server])).await,
        };
        let Ok(mut connection) = connection else {
            self.change_server();
            return Outcome::Nothing;
        };
        let outcome = match timeout(PATIENCE, connection.ask(command)).await {
            Ok(Ok(Reply::Error(error))) if error.starts_with("UNAVAILABLE") => {
                if error.contains("nothing was done") { Outcome::Nothing } else { Outcome::Unknown }
            }
            Ok(Ok(reply)) => Outcome::Answer(reply),
            Ok(Err(_)) | Err(_) => Outcome::Unknown,
        };
        match outcome {
            Outcome::Answer(_) => self.connection = Some(connection),
            Outcome::Nothing | Outcome::Unknown => self.change_server(),
        }
        outcome
    }

    fn change_server(&mut self) {
        self.connection = None;
        self.server = self.random.usize(..self.shared.ports.len());
    }
}

/// What became of a request.
#[derive(Clone, PartialEq, Eq, Debug)]
enum Outcome {
    Answer(Reply),
    /// It was not carried out.
    Nothing,
    Unknown,
}

/// The words of a request.
fn command(key: u32, request: &Request) -> String {
    let request = request.to_string();
    match request.split_once(' ') {
        Some((name, rest)) => format!("{name} key{key} {rest}"),
        None => format!("{request} key{key}"),
    }
}
