//! The store, written as if it ran alone. Its requests and answers are those of Maelstrom.

use std::collections::BTreeMap;

use althing::raft::Command;
use althing::{Durable, Event, Machine, Outbox, Persistent};
use serde::{Deserialize, Serialize};
use serde_json::Value;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Request {
    Read {
        key: Value,
    },
    Write {
        key: Value,
        value: Value,
    },
    /// Changes the value only if it is `from`.
    Cas {
        key: Value,
        from: Value,
        to: Value,
        #[serde(default)]
        create_if_not_exists: bool,
    },
}

impl Request {
    /// Reads a request of a client, or says what is wrong with it.
    pub fn read(body: &Value) -> Result<Self, Answer> {
        match body["type"].as_str() {
            Some("read" | "write" | "cas") => {
                Self::deserialize(body).map_err(|error| Answer::error(12, error))
            }
            Some(other) => Err(Answer::error(10, format!("{other} is not supported"))),
            None => Err(Answer::error(12, "a request needs a type")),
        }
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Answer {
    ReadOk { value: Value },
    WriteOk,
    CasOk,
    Error { code: u32, text: String },
}

impl Answer {
    pub fn error(code: u32, text: impl ToString) -> Self {
        Self::Error { code, text: text.to_string() }
    }
}

/// The value of each key, both as the text of their JSON.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Table(BTreeMap<String, String>);

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Entry {
    key: String,
    value: String,
}

impl Durable for Table {
    type Write = Entry;

    fn apply(&mut self, Entry { key, value }: &Entry) {
        self.0.insert(key.clone(), value.clone());
    }
}

impl Command for Entry {
    fn bytes(&self) -> u64 {
        (self.key.len() + self.value.len()) as u64
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Store(Persistent<Table>);

impl Machine for Store {
    type Config = ();
    type Durable = Table;
    type Message = ();
    type Timer = !;
    type Input = (u64, Request); // The number of the request, and the request.
    type Output = (u64, Answer); // The same number, and the answer.

    fn restart((): (), table: Table, _: &mut Outbox<Self>) -> Self {
        Self(Persistent::restored(table))
    }

    fn durable(&self) -> Table {
        (*self.0).clone()
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        let Event::Input((number, request)) = event else { return };
        let answer = match request {
            Request::Read { key } => match self.get(&key) {
                Some(value) => Answer::ReadOk { value },
                None => Answer::error(20, "the key does not exist"),
            },
            Request::Write { key, value } => {
                self.set(&key, &value, out);
                Answer::WriteOk
            }
            Request::Cas { key, from, to, create_if_not_exists } => match self.get(&key) {
                Some(value) if value != from => Answer::error(22, format!("the value is {value}")),
                None if !create_if_not_exists => Answer::error(20, "the key does not exist"),
                Some(_) | None => {
                    self.set(&key, &to, out);
                    Answer::CasOk
                }
            },
        };
        out.output((number, answer));
    }
}

impl Store {
    fn get(&self, key: &Value) -> Option<Value> {
        let text = self.0.0.get(&key.to_string())?;
        Some(serde_json::from_str(text).expect("`set` has written it"))
    }

    fn set(&mut self, key: &Value, value: &Value, out: &mut Outbox<Self>) {
        self.0.record(Entry { key: key.to_string(), value: value.to_string() }, out);
    }
}
