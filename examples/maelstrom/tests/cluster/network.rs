//! Does what Maelstrom does: starts nodes, and carries messages between them and to their clients.

use std::collections::BTreeMap;
use std::io::Write;
use std::process::{Command, Stdio};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::time::{Duration, Instant};

use althing_test_support::is_large;
use althing_test_support::process::{Folder, Process, for_each_line};
use serde_json::{Value, json};

/// How long a message between nodes takes at most, in milliseconds. So messages overtake each other.
const DELAY: u64 = 10;

/// How long anything may take. It only ends tests that would hang.
pub const LIMIT: Duration = Duration::from_secs(60);

pub const NODES: [&str; 3] = ["n1", "n2", "n3"];

pub struct Network {
    nodes: BTreeMap<&'static str, Process>,
    folder: Folder,
    /// What the nodes have written.
    written: (Sender<Value>, Receiver<Value>),
    /// Messages between nodes, by the time at which they arrive.
    under_way: BTreeMap<(Instant, u64), Value>,
    sent: u64,
    /// This node can reach clients, but no other node.
    pub cut_off: Option<&'static str>,
    pub lost: u64,
}

impl Network {
    /// In a quick run, this also fixes the random choices of the test. Those of the nodes differ from run to run.
    pub fn new() -> Self {
        if !is_large() {
            fastrand::seed(1);
        }
        Self {
            folder: Folder::create(),
            nodes: BTreeMap::new(),
            written: channel(),
            under_way: BTreeMap::new(),
            sent: 0,
            cut_off: None,
            lost: 0,
        }
    }

    /// Starts all nodes. Those that are running are killed first, all at once.
    pub fn start(&mut self) {
        self.nodes.values_mut().for_each(kill);
        NODES.into_iter().for_each(|node| self.restart(node, &NODES));
    }

    /// Starts a node, and tells it who belongs to the cluster. If it is running, kills it first.
    pub fn restart(&mut self, node: &'static str, all: &[&str]) {
        self.nodes.get_mut(node).into_iter().for_each(kill);
        let mut command = Command::new(env!("CARGO_BIN_EXE_lin-kv"));
        command.arg(self.folder.path("data"));
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = command.spawn().expect("the program can be started");
        let written = self.written.0.clone();
        for_each_line(child.stdout.take(), move |line| {
            let _ = written.send(serde_json::from_slice(&line).expect("a node writes only JSON"));
        });
        // The harness captures this, and shows it if the test fails.
        for_each_line(child.stderr.take(), move |log| eprintln!("{node}: {}", String::from_utf8_lossy(&log)));
        self.nodes.insert(node, Process(child));
        assert_eq!(self.ask(node, json!({ "type": "read", "key": 1 }))["code"], 11); // It knows nobody yet.
        let init = json!({ "type": "init", "node_id": node, "node_ids": all });
        assert_eq!(self.ask(node, init)["type"], "init_ok");
    }

    /// Asks a node something, and waits for the answer. Whatever else arrives in the meantime is dropped.
    pub fn ask(&mut self, node: &'static str, mut body: Value) -> Value {
        body["msg_id"] = json!(self.sent);
        self.send("c99", node, &body);
        loop {
            let reply = self.next(LIMIT).expect("a node answers");
            if reply["dest"] == "c99" && reply["body"]["in_reply_to"] == body["msg_id"] {
                assert_eq!(reply["src"], node);
                return reply["body"].clone();
            }
        }
    }

    /// Sends a message of a client, which arrives at once.
    pub fn send(&mut self, client: &str, node: &str, body: &Value) {
        self.write(node, json!({ "src": client, "dest": node, "body": body }).to_string().as_bytes());
    }

    /// Writes a line to a node.
    pub fn write(&mut self, node: &str, line: &[u8]) {
        let node = self.nodes.get_mut(node).expect("there is such a node");
        if let Some(input) = &mut node.0.stdin {
            let _ = input.write_all(&[line, b"\n"].concat()); // If the node was killed, the message is lost.
        }
    }

    /// Carries messages until there is one for a client, or the time is over.
    pub fn next(&mut self, time: Duration) -> Option<Value> {
        let end = Instant::now() + time;
        loop {
            let next = self.under_way.first_key_value().map_or(end, |((at, _), _)| end.min(*at));
            let left = next.saturating_duration_since(Instant::now());
            if let Ok(message) = self.written.1.recv_timeout(left) {
                if message["dest"].as_str().is_some_and(|name| name.starts_with('c')) {
                    return Some(message);
                }
                let is_known = message["dest"].as_str().is_some_and(|node| self.nodes.contains_key(node));
                assert!(is_known, "Maelstrom would not listen to this node any more: {message}");
                let arrival = Instant::now() + Duration::from_millis(fastrand::u64(0..=DELAY));
                self.under_way.insert((arrival, self.sent), message);
                self.sent += 1;
            }
            while let Some(next) = self.under_way.first_entry().filter(|next| next.key().0 <= Instant::now())
            {
                let message = next.remove();
                self.deliver(&message);
            }
            if Instant::now() >= end {
                return None;
            }
        }
    }

    fn deliver(&mut self, message: &Value) {
        if self.cut_off.is_some_and(|node| message["src"] == node || message["dest"] == node) {
            self.lost += 1;
        } else {
            let node = message["dest"].as_str().expect("it is a name");
            self.write(node, message.to_string().as_bytes());
        }
    }
}

fn kill(node: &mut Process) {
    node.kill().expect("it can be killed");
}
