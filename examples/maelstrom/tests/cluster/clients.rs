//! Clients that read and write a few keys, and what they have seen.

use std::time::{Duration, Instant};

use althing_check::history::{Call, Specification, Verdict, judge};
use serde_json::{Value, json};

use crate::network::{LIMIT, NODES, Network};

const CLIENTS: usize = 9;
const KEYS: usize = 3;

/// What the key-value store should do with a single key.
#[derive(Clone, PartialEq, Eq, Hash)]
struct Key(Option<Value>);

impl Specification for Key {
    type Request = Value;
    type Answer = Value;

    fn step(&mut self, request: &Value) -> Value {
        let kind = request["type"].as_str();
        match &self.0 {
            _ if kind == Some("write") => {
                self.0 = Some(request["value"].clone());
                json!({ "type": "write_ok" })
            }
            None => json!({ "type": "error", "code": 20 }),
            Some(value) if kind == Some("read") => json!({ "type": "read_ok", "value": value }),
            Some(value) if *value != request["from"] => json!({ "type": "error", "code": 22 }),
            Some(_) => {
                self.0 = Some(request["to"].clone());
                json!({ "type": "cas_ok" })
            }
        }
    }

    fn is_read(_: &Value, answer: &Value) -> bool {
        answer["type"] == "read_ok" || answer["type"] == "error"
    }
}

/// All clients, with everything that they have asked. A call's position is also the number of its message.
pub struct Clients {
    begin: Instant,
    calls: Vec<Call<Value, Value>>,
    /// The latest call of each client.
    latest: [Option<usize>; CLIENTS],
}

impl Clients {
    pub fn new() -> Self {
        Self { begin: Instant::now(), calls: Vec::new(), latest: [None; CLIENTS] }
    }

    /// Goes on until this many new calls have an answer that says what has happened.
    pub fn go_on(&mut self, network: &mut Network, mut count: usize) {
        let (begin, first) = (Instant::now(), self.calls.len());
        while count > 0 {
            assert!(begin.elapsed() < LIMIT, "the nodes no longer answer");
            for client in 0..CLIENTS {
                if self.latest[client].is_none_or(|call| self.has_ended(call)) {
                    self.ask(client, network);
                }
            }
            let Some(mut reply) = network.next(Duration::from_millis(5)) else { continue };
            let body = reply["body"].as_object_mut().expect("a body is an object");
            let call = body.remove("in_reply_to").and_then(|number| number.as_u64()).expect("it is a number");
            body.remove("text");
            let answer = reply["body"].take();
            count -= usize::from(call as usize >= first && !is_unavailable(&answer));
            self.calls[call as usize].answer = Some((self.now(), answer));
        }
    }

    /// Asks for something at random.
    fn ask(&mut self, client: usize, network: &mut Network) {
        let value = || fastrand::u32(0..5);
        let mut request = match fastrand::u32(0..4) {
            0 => json!({ "type": "write", "value": value() }),
            1 => json!({ "type": "cas", "from": value(), "to": value() }),
            _ => json!({ "type": "read" }),
        };
        request["key"] = json!(fastrand::usize(0..KEYS));
        request["msg_id"] = json!(self.calls.len());
        self.latest[client] = Some(self.calls.len());
        self.calls.push(Call { start: self.now(), request: request.clone(), answer: None });
        network.send(&format!("c{client}"), NODES[client % 3], &request);
    }

    /// Whether the client of this call can go on. It waits for an answer, but not for ever, and is never in a hurry.
    fn has_ended(&self, call: usize) -> bool {
        let Call { start, answer, .. } = &self.calls[call];
        let time = Duration::from_millis(if answer.is_some() { 10 } else { 500 });
        self.now() - start >= time.as_nanos() as u64
    }

    fn now(&self) -> u64 {
        self.begin.elapsed().as_nanos() as u64
    }

    /// Judges everything that the clients have seen. Returns the first answer that nothing explains.
    pub fn judge(&self) -> Option<String> {
        (0..KEYS).find_map(|key| {
            let calls = self.calls.iter().filter(|call| call.request["key"] == key).cloned();
            let calls: Vec<_> = calls.filter_map(what_is_certain).collect();
            // On a slow machine, clients give up on many calls, and all of those overlap.
            match judge(Key(None), &calls, 200 * calls.len() + 10_000_000) {
                Verdict::Linearizable => None,
                Verdict::Wrong { call, possible } => {
                    Some(format!("{:?}, possible: {possible:?}", calls[call]))
                }
                Verdict::Undecided => panic!("{} calls are too many to judge", calls.len()),
            }
        })
    }
}

/// Whether there was no leader to ask. With code 11, nothing has happened; with 13, nobody knows.
fn is_unavailable(answer: &Value) -> bool {
    answer["code"] == 11 || answer["code"] == 13
}

/// Leaves out calls that have changed nothing, and answers that say nothing.
fn what_is_certain(mut call: Call<Value, Value>) -> Option<Call<Value, Value>> {
    let code = call.answer.as_ref().map_or(0, |(_, answer)| answer["code"].as_u64().unwrap_or(0));
    call.answer = call.answer.filter(|_| code != 13);
    (code != 11).then_some(call)
}
