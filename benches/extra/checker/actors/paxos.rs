//! A register that is written once, by single-decree Paxos (Lamport 2001). Each server proposes at most one value.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use stateright::actor::register::RegisterMsg::{self, Get, GetOk, Internal, Put, PutOk};
use stateright::actor::{Actor, Id, Out};

use super::Peers;

#[derive(Clone)]
pub(super) struct Paxos(pub(super) Peers);

type Ballot = (u8, Id);

/// A client's write under some ballot.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(super) struct Vote {
    ballot: Ballot,
    request: u64,
    client: Id,
    value: char,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(super) enum Message {
    Prepare(Ballot),
    Promise(Ballot, Option<Vote>),
    Accept(Vote),
    Accepted(Ballot),
    Chosen(Vote),
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct State {
    promised: Ballot,
    vote: Option<Vote>,
    is_chosen: bool,
    proposal: Option<Vote>,
    promises: BTreeMap<Id, Option<Vote>>,
    acceptors: BTreeSet<Id>,
}

impl Actor for Paxos {
    type Msg = RegisterMsg<u64, char, Message>;
    type State = State;
    type Timer = ();
    type Storage = ();
    type Random = ();

    fn on_start(&self, _: Id, _: &Option<()>, _: &mut Out<Self>) -> State {
        State::default()
    }

    fn on_msg(&self, id: Id, state: &mut Cow<State>, from: Id, message: Self::Msg, out: &mut Out<Self>) {
        let Self(peers) = self;
        match (message, state.vote.filter(|_| state.is_chosen), state.proposal) {
            (Get(request), Some(chosen), _) => out.send(from, GetOk(request, chosen.value)),
            (Put(request, value), None, None) => {
                let state = state.to_mut();
                state.promised = (state.promised.0 + 1, id);
                state.proposal = Some(Vote { ballot: state.promised, request, client: from, value });
                state.promises.insert(id, state.vote);
                peers.tell(Message::Prepare(state.promised), out);
            }
            (Internal(Message::Prepare(ballot)), None, _) if ballot > state.promised => {
                state.to_mut().promised = ballot;
                out.send(from, Internal(Message::Promise(ballot, state.vote)));
            }
            (Internal(Message::Promise(ballot, vote)), None, Some(own)) if ballot == state.promised => {
                let state = state.to_mut();
                if state.promises.insert(from, vote).is_none() && state.promises.len() == peers.quorum() {
                    let vote = Vote { ballot, ..*state.promises.values().flatten().max().unwrap_or(&own) };
                    state.proposal = Some(vote);
                    state.vote = Some(vote);
                    state.acceptors.insert(id);
                    peers.tell(Message::Accept(vote), out);
                }
            }
            (Internal(Message::Accept(vote)), None, _) if vote.ballot >= state.promised => {
                state.to_mut().cast(vote);
                out.send(from, Internal(Message::Accepted(vote.ballot)));
            }
            (Internal(Message::Accepted(ballot)), None, Some(vote)) if ballot == state.promised => {
                let state = state.to_mut();
                state.acceptors.insert(from);
                state.is_chosen = state.acceptors.len() == peers.quorum();
                if state.is_chosen {
                    peers.tell(Message::Chosen(vote), out);
                    out.send(vote.client, PutOk(vote.request));
                }
            }
            (Internal(Message::Chosen(vote)), None, _) => {
                state.to_mut().cast(vote);
                state.to_mut().is_chosen = true;
            }
            _ => {}
        }
    }
}

impl State {
    fn cast(&mut self, vote: Vote) {
        self.promised = vote.ballot;
        self.vote = Some(vote);
    }
}
