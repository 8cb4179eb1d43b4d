//! The search that `crates/check/ARCHITECTURE.md` works by hand. The page must show what the checker finds.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

use althing::observe::Cause;
use althing::{Durable, Event, Machine, NodeId, NodeSet, Op, Outbox, Persistent};
use althing_check::{Cluster, Network, State, World};

use crate::{check_by_both, quiet};

const PAGE: &str = include_str!("../../crates/check/ARCHITECTURE.md");

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
struct HasPing(bool);

impl Durable for HasPing {
    type Write = ();

    fn apply(&mut self, (): &()) {
        self.0 = true;
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Message {
    Ping,
    Pong,
}

/// Node 0 sends `Ping` until it gets a `Pong`. Node 1 stores the first `Ping`, and answers each.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Peer {
    is_sender: bool,
    has_pong: bool,
    has_ping: Persistent<HasPing>,
}

impl Peer {
    /// The page's name for the cell that holds this machine.
    fn cell(&self) -> &'static str {
        match (self.is_sender, self.has_pong, self.has_ping.0) {
            (true, false, _) => "waiting",
            (true, true, _) => "done",
            (false, _, false) => "empty",
            (false, _, true) => "stored",
        }
    }
}

impl Machine for Peer {
    type Config = NodeId;
    type Durable = HasPing;
    type Input = ();
    type Message = Message;
    type Timer = ();
    type Output = ();

    fn restart(id: NodeId, disk: HasPing, out: &mut Outbox<Self>) -> Self {
        let is_sender = id.index() == 0;
        if is_sender {
            out.arm(());
        }
        Self { is_sender, has_pong: false, has_ping: Persistent::restored(disk) }
    }

    fn durable(&self) -> HasPing {
        *self.has_ping
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        match event {
            Event::Timer(()) => {
                out.send(NodeId::new(1).expect("it is a valid id"), Message::Ping);
                out.arm(());
            }
            Event::Message { from, message: Message::Ping } => {
                if !self.has_ping.0 {
                    self.has_ping.record((), out);
                }
                out.send(from, Message::Pong);
            }
            Event::Message { message: Message::Pong, .. } if !self.has_pong => {
                self.has_pong = true;
                out.disarm(());
            }
            Event::Message { message: Message::Pong, .. } | Event::Input(()) => {}
        }
    }
}

fn cluster() -> Cluster<Peer> {
    Cluster::<Peer>::new(NodeSet::first(2).iter())
        .crashes(0)
        .sometimes("done", |view| view.machines().any(|peer| peer.has_pong))
}

#[test]
fn the_page_lists_every_deed() {
    let deeds = Arc::new(Mutex::new(BTreeSet::new()));
    let recorded = Arc::clone(&deeds);
    let cluster = cluster().each_step("Recorded", move |step| {
        if let Cause::Event(event) = step.cause {
            let operations = list(step.performed.iter().map(operation));
            let row = [step.before.cell(), &stimulus(event), &operations, step.after.cell()].join(" | ");
            recorded.lock().unwrap().insert(row);
        }
        true
    });

    let findings = cluster.verify(&quiet());
    assert!(findings.is_ok(), "{findings}");
    assert_eq!(*deeds.lock().unwrap(), table("| cell |").into_iter().collect());
}

#[test]
fn the_page_lists_every_state_of_the_full_search() {
    let world = cluster().world();
    let states = reachable(&world);
    let rows = ('A'..).zip(&states).map(|(name, state)| format!("{name} | {}", describe(&world, state)));
    assert_eq!(rows.collect::<Vec<_>>(), table("| state |"));

    assert_eq!(check_by_both(&world).progress.unique_states, 4);
    assert!(PAGE.contains("The full search finds 4 states"));
}

/// Only A and B have the same cells, and C can be reached only from B. So the state that is skipped is A.
#[test]
fn the_reduced_search_skips_one_state_and_no_combination_of_cells() {
    let findings = cluster().verify(&quiet());
    assert!(findings.is_ok(), "{findings}");
    assert_eq!(findings.progress.unique_states, 3);
    assert_eq!(findings.combinations(), Some(3));
    assert!(PAGE.contains("The reduced search keeps 3 states"));
}

#[test]
fn a_delivery_empties_the_inbox_if_the_network_counts_messages() {
    let world = cluster().network(Network::InFlight).copies(1).world();
    let states: Vec<_> = reachable(&world).iter().map(|state| describe(&world, state)).collect();
    assert_eq!(states[1..3], ["waiting | empty | Ping", "waiting | stored | Pong"]);
}

/// The rows of the page's table whose head begins like this, without their outer bars.
fn table(head: &str) -> Vec<String> {
    let lines = PAGE.lines().skip_while(|line| !line.starts_with(head)).skip(2);
    let rows = lines.take_while(|line| line.starts_with('|'));
    rows.map(|row| row.trim_matches(['|', ' ']).to_owned()).collect()
}

/// All states, in breadth-first order.
fn reachable(world: &World<Peer>) -> Vec<State> {
    let mut states = vec![world.initial()];
    let mut expanded = 0;
    while let Some(state) = states.get(expanded).cloned() {
        let mut actions = Vec::new();
        world.enabled(&state, &mut actions);
        for next in actions.into_iter().filter_map(|action| world.apply(&state, action)) {
            if !states.contains(&next) {
                states.push(next);
            }
        }
        expanded += 1;
    }
    states
}

fn describe(world: &World<Peer>, state: &State) -> String {
    let view = world.view(state);
    let cells: Vec<_> = view.machines().map(Peer::cell).collect();
    let messages: BTreeSet<_> = view.messages().map(|message| format!("{message:?}")).collect();
    format!("{} | {}", cells.join(" | "), list(messages.into_iter()))
}

fn stimulus(event: &Event<Peer>) -> String {
    match event {
        Event::Message { message, .. } => format!("{message:?}"),
        Event::Timer(()) => "timer".to_owned(),
        Event::Input(()) => "input".to_owned(),
    }
}

fn operation(op: &Op<Peer>) -> String {
    match op {
        Op::Write(()) => "write".to_owned(),
        Op::Sync => "sync".to_owned(),
        Op::Send { message, .. } => format!("send {message:?}"),
        Op::Arm(()) => "arm".to_owned(),
        Op::Disarm(()) => "disarm".to_owned(),
        Op::Output(()) => "output".to_owned(),
    }
}

fn list(items: impl Iterator<Item = String>) -> String {
    let items: Vec<_> = items.collect();
    if items.is_empty() { "none".to_owned() } else { items.join(", ") }
}
