//! A register whose writes use two-phase commit (Gray 1978). The server that gets a write coordinates it, and a server that
//! is prepared for another write votes no. An aborted write is never answered.

use std::borrow::Cow;
use std::collections::BTreeSet;

use stateright::actor::register::RegisterMsg::{self, Get, GetOk, Internal, Put, PutOk};
use stateright::actor::{Actor, Id, Out};

use super::Peers;

#[derive(Clone)]
pub(super) struct TwoPhase(pub(super) Peers);

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(super) struct Write {
    client: Id,
    request: u64,
    value: char,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(super) enum Message {
    Prepare(Write),
    Vote(Write, bool),
    Decision(Write, bool),
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct State {
    value: char,
    prepared: Option<Write>,
    /// The writes that it has voted on, or whose decision it knows.
    seen: BTreeSet<Write>,
    in_favour: BTreeSet<Id>,
}

impl Actor for TwoPhase {
    type Msg = RegisterMsg<u64, char, Message>;
    type State = State;
    type Timer = ();
    type Storage = ();
    type Random = ();

    fn on_start(&self, _: Id, _: &Option<()>, _: &mut Out<Self>) -> State {
        State::default()
    }

    fn on_msg(&self, _: Id, state: &mut Cow<State>, from: Id, message: Self::Msg, out: &mut Out<Self>) {
        let Self(peers) = self;
        match message {
            Get(request) if state.prepared.is_none() => out.send(from, GetOk(request, state.value)),
            Put(request, value) if state.prepared.is_none() => {
                let write = Write { client: from, request, value };
                if !state.seen.contains(&write) && state.to_mut().prepare(write) {
                    peers.tell(Message::Prepare(write), out);
                }
            }
            Internal(Message::Prepare(write)) if !state.seen.contains(&write) => {
                out.send(from, Internal(Message::Vote(write, state.to_mut().prepare(write))));
            }
            Internal(Message::Vote(write, is_yes)) if state.prepared == Some(write) => {
                state.to_mut().in_favour.insert(from);
                if !is_yes || state.in_favour.len() == peers.0.len() {
                    state.to_mut().decide(write, is_yes);
                    peers.tell(Message::Decision(write, is_yes), out);
                    if is_yes {
                        out.send(write.client, PutOk(write.request));
                    }
                }
            }
            Internal(Message::Decision(write, commits)) if state.prepared == Some(write) => {
                state.to_mut().decide(write, commits);
            }
            Internal(Message::Decision(write, _)) if !state.seen.contains(&write) => {
                state.to_mut().seen.insert(write);
            }
            _ => {}
        }
    }
}

impl State {
    /// Returns its vote.
    fn prepare(&mut self, write: Write) -> bool {
        self.seen.insert(write);
        *self.prepared.get_or_insert(write) == write
    }

    fn decide(&mut self, write: Write, commits: bool) {
        if commits {
            self.value = write.value;
        }
        self.prepared = None;
        self.in_favour.clear();
    }
}
