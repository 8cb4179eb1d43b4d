//! A replicated key-value store that Maelstrom can test. Maelstrom is Jepsen's workbench, and its workload `lin-kv` finds out
//! whether such a store is linearizable.
//!
//! Maelstrom is also the network between the nodes: they read messages from standard input and write them to standard
//! output, as lines of JSON. This file is the host. It would do the same for another machine than the one in `store.rs`,
//! and on another network.
//!
//! ```text
//! lin-kv [FOLDER]      keeps its data in FOLDER, and finds it again after a restart (default: a new temporary one)
//! ```

mod store;

use std::collections::BTreeMap;
use std::io::{BufRead, Write, stdin, stdout};
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::time::{Duration, Instant};
use std::{env, thread};

use althing::machine::WriteOf;
use althing::raft::{self, Membership};
use althing::replicated::{self, Config, Disk, Input, Output, Replicated, Timer};
use althing::{Event, Machine, NodeId, NodeSet, Op, Outbox};
use althing_host::journal::{self, Group, Journal, Opened};
use anyhow::{Context, Result};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use store::{Answer, Request, Store, Table};

type Replica = Replicated<Store>;

/// The minimum election timeout. It must be much longer than it takes to send a message and get an answer.
const TIMEOUT: Duration = Duration::from_millis(300);

/// A line of Maelstrom's protocol.
#[derive(Serialize, Deserialize)]
struct Message {
    src: String,
    dest: String,
    body: Value,
}

impl Message {
    fn answer(&self, body: impl Serialize) -> Self {
        let mut body = json!(body);
        body["in_reply_to"] = self.body["msg_id"].clone();
        Self { src: self.dest.clone(), dest: self.src.clone(), body }
    }

    fn send(&self) {
        let _ = writeln!(stdout(), "{}", json!(self)); // If nobody reads it, it is lost like others.
    }
}

/// What nodes say to each other.
#[derive(Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
enum Packet {
    /// From one replica to another.
    Replica { message: replicated::Message<Store> },
    /// A client's request, for the leader. Maelstrom may lose it, but never delivers it twice.
    Request { message: Message },
    /// The leader's answer, for the node that the client has asked.
    Answer { message: Message },
}

fn main() -> ExitCode {
    let Err(error) = serve() else { return ExitCode::SUCCESS };
    eprintln!("lin-kv: {error:#}");
    ExitCode::FAILURE
}

fn serve() -> Result<()> {
    let (sender, messages) = channel::<Message>();
    thread::spawn(move || {
        for line in stdin().lock().split(b'\n').map_while(Result::ok) {
            match serde_json::from_slice(&line) {
                Ok(message) => drop(sender.send(message)), // If nobody receives it, the node has ended.
                Err(error) => eprintln!("ignored a line that is not a message: {error}"),
            }
        }
    });
    while let Ok(message) = messages.recv() {
        if message.body["type"] == "init" {
            return run(&message, messages);
        }
        message.answer(Answer::error(11, "this node is not initialised yet")).send();
    }
    Ok(())
}

/// Runs a replica until Maelstrom closes the input.
fn run(init: &Message, messages: Receiver<Message>) -> Result<()> {
    let name = String::deserialize(&init.body["node_id"]).context("`node_id` is not a name")?;
    let mut names = Vec::<String>::deserialize(&init.body["node_ids"]).context("`node_ids` are not names")?;
    names.sort();
    let position = names.binary_search(&name).ok().context("`node_ids` lacks this node")?;
    let id = NodeId::new(u8::try_from(position)?)?;
    let members = Membership::new(NodeSet::first(u8::try_from(names.len())?), NodeSet::EMPTY)?;

    let temporary = || env::temp_dir().join(format!("lin-kv-{:x}", fastrand::u64(..)));
    let folder = env::args_os().nth(1).map_or_else(temporary, PathBuf::from).join(&name);
    let Opened { state, journal, .. } = Journal::open(folder, &name)?;
    init.answer(json!({ "type": "init_ok" })).send();

    // If a node writes to one that has not been started yet, Maelstrom never listens to it again. So wait until somebody
    // else has begun to talk: clients do so when all nodes are there.
    let Ok(first) = messages.recv() else { return Ok(()) };
    let (timers, waiting, group) = (BTreeMap::new(), BTreeMap::new(), Group::default());
    let mut host = Host { name, names, messages, journal, group, timers, leader: None, waiting, latest: 0 };
    let mut out = Outbox::new();
    let config = Config::new(raft::Config::new(id, members), ());
    let mut replica = Replica::restart(config, state, &mut out);
    if let Some(event) = host.receive(first) {
        replica.step(event, &mut out);
    }
    loop {
        for op in out.drain() {
            host.perform(op)?;
        }
        let Some(event) = host.next_event() else { return Ok(()) };
        replica.step(event, &mut out);
    }
}

/// What a replica needs: a network, a disk, timers, and somebody who asks it something.
struct Host {
    name: String,
    /// The names of all nodes, sorted. Their positions are their numbers.
    names: Vec<String>,
    messages: Receiver<Message>,
    /// It has no checkpoints, because tests are short.
    journal: Journal<Disk<Table>>,
    /// What is not in the journal yet.
    group: Group<WriteOf<Replica>>,
    /// When each timer expires.
    timers: BTreeMap<Timer<!>, Instant>,
    leader: Option<NodeId>,
    /// Requests that the replica on this node has not answered yet, by their numbers.
    waiting: BTreeMap<u64, Message>,
    latest: u64,
}

impl Host {
    /// Does what the replica wants. If its disk fails, the node must stop.
    fn perform(&mut self, op: Op<Replica>) -> Result<(), journal::Error> {
        match op {
            Op::Write(write) => self.group.push(&write)?,
            Op::Sync => self.journal.commit(&mut self.group)?, // Everything after it relies on these writes.
            Op::Send { to, message } => self.send(&self.names[to.index()], Packet::Replica { message }),
            Op::Arm(timer) => {
                let Timer::Raft(of) = timer; // The store has none.
                let (shortest, longest) = of.duration(TIMEOUT).into_inner();
                let duration = shortest + (longest - shortest).mul_f64(fastrand::f64());
                self.timers.insert(timer, Instant::now() + duration);
            }
            Op::Disarm(timer) => drop(self.timers.remove(&timer)),
            Op::Output(output) => self.report(output),
        }
        Ok(())
    }

    /// Waits until something happens to the replica. Returns `None` when Maelstrom has closed the input.
    fn next_event(&mut self) -> Option<Event<Replica>> {
        loop {
            let next = self.timers.iter().min_by_key(|(_, at)| **at).map(|(timer, at)| (*timer, *at));
            let left = next.map_or(Duration::MAX, |(_, at)| at.saturating_duration_since(Instant::now()));
            match (self.messages.recv_timeout(left), next) {
                (Ok(message), _) => {
                    if let Some(event) = self.receive(message) {
                        return Some(event);
                    }
                }
                (Err(RecvTimeoutError::Timeout), Some((timer, _))) => {
                    self.timers.remove(&timer);
                    return Some(Event::Timer(timer));
                }
                (Err(_), _) => return None,
            }
        }
    }

    fn receive(&mut self, message: Message) -> Option<Event<Replica>> {
        let Some(from) = self.number(&message.src) else { return self.ask(message, self.leader) };
        match Packet::deserialize(message.body) {
            Ok(Packet::Replica { message }) => return Some(Event::Message { from, message }),
            // It travels only once. Otherwise, it could go round in circles.
            Ok(Packet::Request { message }) => return self.ask(message, None),
            Ok(Packet::Answer { message }) => message.send(),
            Err(error) => eprintln!("ignored a message from {}: {error}", message.src),
        }
        None
    }

    fn number(&self, name: &str) -> Option<NodeId> {
        let position = self.names.iter().position(|other| other == name)?;
        NodeId::new(position as u8).ok()
    }

    /// Passes a request on to the leader if that is another node. Otherwise, it is for the replica on this node, which
    /// refuses it if it doesn't lead.
    fn ask(&mut self, message: Message, leader: Option<NodeId>) -> Option<Event<Replica>> {
        match (Request::read(&message.body), leader.map(|leader| &self.names[leader.index()])) {
            (Err(error), _) => self.answer(&message, error),
            (Ok(_), Some(leader)) if *leader != self.name => self.send(leader, Packet::Request { message }),
            (Ok(request), _) => {
                self.latest += 1;
                self.waiting.insert(self.latest, message);
                return Some(Event::Input(Input::one((self.latest, request))));
            }
        }
        None
    }

    fn report(&mut self, output: Output<Store>) {
        match output {
            Output::Machine((number, answer)) => self.end(number, answer),
            Output::Returned(requests, why) => {
                requests.into_iter().for_each(|(number, _)| self.end(number, Answer::error(11, why)));
            }
            Output::Ended(_) => {
                let unknown =
                    Answer::error(13, "this node no longer leads; the request may have been carried out");
                for request in std::mem::take(&mut self.waiting).into_values() {
                    self.answer(&request, unknown.clone());
                }
            }
            Output::Leader(changed) => self.leader = changed.leader,
            Output::Begun(_) | Output::Refused(..) => {}
        }
    }

    fn end(&mut self, number: u64, answer: Answer) {
        if let Some(request) = self.waiting.remove(&number) {
            self.answer(&request, answer);
        }
    }

    /// Answers a request. The client hears from the node that it has asked.
    fn answer(&self, request: &Message, answer: Answer) {
        let message = request.answer(answer);
        if message.src == self.name {
            message.send();
        } else {
            self.send(&request.dest, Packet::Answer { message });
        }
    }

    fn send(&self, to: &str, packet: Packet) {
        Message { src: self.name.clone(), dest: to.to_string(), body: json!(packet) }.send();
    }
}
