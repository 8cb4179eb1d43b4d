//! The process on one folder: a server, and the part of its host that keeps the roster.

use std::collections::BTreeMap;

use althing::clock::Timing;
use althing::raft::leadership::{self, Config, Disk, Input, Leadership, Message, Output};
use althing::raft::{Published, Term, election};
use althing::roster::{self, Folder, Roster};
use althing::{Durable, Event, Machine, NodeId, NodeSet, Op, Outbox};
use serde::{Deserialize, Serialize};

use super::Bounds;
use crate::leadership::{is_of_failover, lose_failover, lose_step_down};

pub(super) const ELECTION: Timer = Timer::Server(leadership::Timer::Election(election::Timer::Election));
pub(super) const HEARTBEAT: Timer = Timer::Server(leadership::Timer::Election(election::Timer::Heartbeat));
pub(super) const QUORUM: Timer = Timer::Server(leadership::Timer::Election(election::Timer::Quorum));
pub(super) const HELLO: Timer = Timer::Server(leadership::Timer::Hello);

/// A list, because a map in JSON has only strings as keys.
pub(super) type Folders = Vec<(NodeId, Folder)>;

/// The rules of both parts.
pub(super) trait Rules: leadership::Rules {
    type OfRoster: roster::Rules;

    fn of_roster(self) -> Self::OfRoster;

    /// For a mutant: the timers of the first replacement may expire early.
    fn is_hasty(self) -> bool {
        false
    }
}

impl Rules for Published {
    type OfRoster = roster::Published;

    fn of_roster(self) -> roster::Published {
        roster::Published
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Process<R: Rules> {
    pub(super) bounds: Bounds,
    pub(super) node: NodeId,
    pub(super) voter: NodeId,
    pub(super) folder: Folder,
    pub(super) roster: Roster<R::OfRoster>,
    pub(super) server: Leadership<R>,
    /// A new folder is offline until its first [`Timer::Dial`], so that it stays out of the prologue.
    pub(super) is_online: bool,
    /// The server has started its election timer.
    pub(super) takes_part: bool,
    /// With `works=1`, until a candidate has had a lease.
    pub(super) wants_lease: bool,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Packet {
    /// The receiver has dialled the sender, and reads its roster.
    Roster(Folders),
    Server(Message),
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Timer {
    /// The others dial a new folder.
    Dial,
    Server(leadership::Timer),
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct Stored {
    known: Folders,
    server: Disk,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Write {
    Roster(Folders),
    Server(Disk),
}

impl Durable for Stored {
    type Write = Write;

    fn apply(&mut self, write: &Write) {
        match write {
            Write::Roster(known) => self.known.clone_from(known),
            Write::Server(disk) => self.server = *disk,
        }
    }
}

impl<R: Rules> Machine for Process<R> {
    type Config = (NodeId, Bounds, R);
    type Durable = Stored;
    type Input = Input;
    type Message = Packet;
    type Timer = Timer;
    type Output = Output;

    fn restart((node, bounds, rules): Self::Config, mut stored: Stored, out: &mut Outbox<Self>) -> Self {
        let (voter, folder) = bounds.identity(node);
        let voters = NodeSet::first(bounds.voters);
        if stored.known.is_empty() {
            let met = if voters.contains(node) { voters } else { NodeSet::only(node) };
            stored.known = met.iter().map(|node| bounds.identity(node)).collect();
            store(stored.known.clone(), out);
        }
        let divisor = if bounds.differs && node == bounds.replacement() { 2 } else { 1 };
        let timing = Timing::new(Timing::default().lease() / divisor).expect("it is in range");
        let config = Config::new(voter, voters, timing).expect("it is a voter");
        let mut ops = Outbox::new();
        let mut process = Self {
            bounds,
            node,
            voter,
            folder,
            roster: Roster::new(voter, voters, stored.known.into_iter().collect())
                .with_rules(rules.of_roster()),
            server: Leadership::restart(
                config.with_generation(folder.generation).with_rules(rules),
                stored.server,
                &mut ops,
            ),
            is_online: false,
            takes_part: false,
            wants_lease: bounds.works && bounds.is_candidate(node),
        };
        process.pass_on(ops, out);
        if bounds.is_candidate(node) {
            process.drive(Event::Input(Input::Campaign), out);
        }
        if process.roster.awaited().is_empty() {
            process.show(out);
        } else {
            out.arm(Timer::Dial);
        }
        process
    }

    fn durable(&self) -> Stored {
        Stored { known: list(self.roster.known()), server: self.server.durable() }
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        match event {
            Event::Message { .. } if !self.is_online => {}
            Event::Message { from, message: Packet::Roster(theirs) } => {
                let before = self.roster.known().clone();
                let peer = self.bounds.identity(from).0;
                self.roster.meet(peer, &theirs.into_iter().collect(), true);
                if *self.roster.known() != before {
                    store(list(self.roster.known()), out);
                    self.show(out);
                } else if self.bounds.works
                    && self.folder.generation == 0
                    && from == self.bounds.replacement()
                {
                    // When faults end, the messages in flight are lost.
                    out.send(from, Packet::Roster(list(&self.roster.show(peer))));
                }
            }
            Event::Message { from, message: Packet::Server(message) } => {
                let (from, folder) = self.bounds.identity(from);
                let is_lost = is_of_failover(&message) && !self.bounds.is_fast(self.node);
                if self.roster.admits(from, folder) && !is_lost {
                    self.drive(Event::Message { from, message }, out);
                }
            }
            Event::Timer(Timer::Dial) => self.show(out),
            Event::Timer(Timer::Server(timer)) => self.drive(Event::Timer(timer), out),
            Event::Input(input) => self.drive(Event::Input(input), out),
        }
        if self.bounds.works && self.server.lease().is_some() {
            self.wants_lease = false;
            self.drive(Event::Input(Input::Resign), out);
        }
    }
}

impl<R: Rules> Process<R> {
    pub(super) fn term(&self) -> Term {
        self.server.election().term()
    }

    pub(super) fn has_won(&self) -> bool {
        self.server.election().is_leader()
    }

    /// Whether it has stored this node's folder. Unlike `Roster::admits`, this asks no rule.
    pub(super) fn knows(&self, node: NodeId) -> bool {
        self.roster.known().values().any(|folder| folder.id == u64::from(node.get()))
    }

    pub(super) fn describe(&self) -> String {
        let known: Vec<_> = self.roster.known().values().map(|folder| folder.id).collect();
        let role = if self.takes_part { self.server.election().role().to_string() } else { "waits".into() };
        format!("voter {}, knows the folders {known:?}, term {}, {role}", self.voter.get(), self.term())
    }

    /// A message can arrive at any later time, so one stands for all handshakes until the roster changes.
    fn show(&mut self, out: &mut Outbox<Self>) {
        self.is_online = true;
        for (node, voter, _) in self.bounds.folders().filter(|(_, voter, _)| *voter != self.voter) {
            out.send(node, Packet::Roster(list(&self.roster.show(voter))));
        }
        if self.roster.awaited().is_empty() {
            out.disarm(Timer::Dial);
        } else {
            out.arm(Timer::Dial);
        }
    }

    fn drive(&mut self, event: Event<Leadership<R>>, out: &mut Outbox<Self>) {
        let mut ops = Outbox::new();
        let is_timer = matches!(event, Event::Timer(_));
        self.server.step(event, &mut ops);
        if is_timer && !self.bounds.endless && self.term().get() >= self.bounds.terms.into() {
            lose_step_down(&mut ops);
        }
        self.pass_on(ops, out);
    }

    fn pass_on(&mut self, mut ops: Outbox<Leadership<R>>, out: &mut Outbox<Self>) {
        if !self.bounds.is_fast(self.node) {
            lose_failover(&mut ops);
        }
        for op in ops.drain() {
            match op {
                Op::Write(disk) => out.relay(Op::Write(Write::Server(disk))),
                Op::Sync => out.relay(Op::Sync),
                Op::Send { to, message } => self.send(to, message, out),
                Op::Arm(timer) => {
                    self.takes_part |= Timer::Server(timer) == ELECTION;
                    out.arm(Timer::Server(timer));
                }
                Op::Disarm(timer) => out.disarm(Timer::Server(timer)),
                Op::Output(output) => out.output(output),
            }
        }
    }

    /// A message can wait in a queue until the host has admitted a later folder.
    fn send(&self, to: NodeId, message: Message, out: &mut Outbox<Self>) {
        let known = self.roster.known().get(&to);
        for (node, _, folder) in self.bounds.folders().filter(|(_, voter, _)| *voter == to) {
            if matches!(message, Message::Election(..)) && self.bounds.is_cut([self.node, node]) {
                continue;
            }
            if self.roster.admits(to, folder) || known.is_none_or(|it| it.generation < folder.generation) {
                out.send(node, Packet::Server(message));
            }
        }
    }
}

fn list(folders: &BTreeMap<NodeId, Folder>) -> Folders {
    folders.clone().into_iter().collect()
}

fn store<R: Rules>(known: Folders, out: &mut Outbox<Process<R>>) {
    out.push(Op::Write(Write::Roster(known)));
}
