//! The register of Attiya, Bar-Noy and Dolev (1995), with several writers. A server works on one request at a time.

use std::borrow::Cow;
use std::collections::BTreeSet;

use stateright::actor::register::RegisterMsg::{self, Get, GetOk, Internal, Put, PutOk};
use stateright::actor::{Actor, Id, Out};

use super::Peers;

#[derive(Clone)]
pub(super) struct Abd(pub(super) Peers);

/// A client, and its number for the request.
type Request = (Id, u64);

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub(super) struct Stamped {
    time: u8,
    writer: Id,
    value: char,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(super) enum Message {
    Query(Request),
    Holds(Request, Stamped),
    Store(Request, Stamped),
    Stored(Request),
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct State {
    held: Stamped,
    /// A repeated request is not carried out again.
    begun: BTreeSet<Request>,
    call: Option<Call>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Call {
    request: Request,
    written: Option<char>,
    /// `None` during the query.
    storing: Option<Stamped>,
    answered: BTreeSet<Id>,
}

impl Actor for Abd {
    type Msg = RegisterMsg<u64, char, Message>;
    type State = State;
    type Timer = ();
    type Storage = ();
    type Random = ();

    fn on_start(&self, _: Id, _: &Option<()>, _: &mut Out<Self>) -> State {
        State::default()
    }

    fn on_msg(&self, id: Id, state: &mut Cow<State>, from: Id, message: Self::Msg, out: &mut Out<Self>) {
        let phase = state.call.as_ref().map(|call| (call.request, call.storing.is_some()));
        match message {
            Put(number, _) | Get(number) if phase.is_none() && !state.begun.contains(&(from, number)) => {
                let request = (from, number);
                let written = if let Put(_, value) = message { Some(value) } else { None };
                state.to_mut().begun.insert(request);
                state.to_mut().call = Some(Call { request, written, storing: None, answered: [id].into() });
                self.0.tell(Message::Query(request), out);
            }
            Internal(Message::Query(request)) => {
                out.send(from, Internal(Message::Holds(request, state.held)))
            }
            Internal(Message::Store(request, stamped)) => {
                if stamped > state.held {
                    state.to_mut().held = stamped;
                }
                out.send(from, Internal(Message::Stored(request)));
            }
            Internal(Message::Holds(request, stamped)) if phase == Some((request, false)) => {
                state.to_mut().held = state.held.max(stamped);
                self.count_answer(id, state.to_mut(), from, out);
            }
            Internal(Message::Stored(request)) if phase == Some((request, true)) => {
                self.count_answer(id, state.to_mut(), from, out);
            }
            _ => {}
        }
    }
}

impl Abd {
    fn count_answer(&self, id: Id, state: &mut State, from: Id, out: &mut Out<Self>) {
        let Some(call) = &mut state.call else { return };
        call.answered.insert(from);
        if call.answered.len() < self.0.quorum() {
            return;
        }
        if let Some(stored) = call.storing {
            let (client, number) = call.request;
            out.send(
                client,
                if call.written.is_some() { PutOk(number) } else { GetOk(number, stored.value) },
            );
            state.call = None;
            return;
        }
        if let Some(value) = call.written {
            state.held = Stamped { time: state.held.time + 1, writer: id, value };
        }
        call.storing = Some(state.held);
        call.answered = [id].into();
        self.0.tell(Message::Store(call.request, state.held), out);
    }
}
