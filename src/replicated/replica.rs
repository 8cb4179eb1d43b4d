//! A replica: a server of the log, and perhaps the machine.

use alloc::vec::Vec;
use core::hash::{Hash, Hasher};

use crate::machine::{Durable, Event, Machine, WriteOf};
use crate::node::{NodeId, NodeMap};
use crate::outbox::{Effects, Op, Outbox, Writes};
use crate::raft::{self, Command, Index, LogWrite, Raft, Request};
use crate::replicated::config::Config;
use crate::replicated::disk::{Disk, Saved, Write};
use crate::replicated::message::{Incarnation, Input, Message, Offer, Output, Timer};
use crate::replicated::refusal::Refusal;
use crate::replicated::rules::{Published, Rules};
use crate::replicated::seat::Seat;
use crate::replicated::snapshot::{Counted, Sending};

/// A machine that can be replicated: its writes tell their size, so that the log can limit what it sends at once.
pub trait Replicable: Machine<Durable: Durable<Write: Command>> {}

impl<M: Machine<Durable: Durable<Write: Command>>> Replicable for M {}

/// A replica of the machine `M`. [The module's page](crate::replicated) shows how to use it.
///
/// Each write of `M` is atomic, but a step is not: a new leader may have only a prefix of a step's writes.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Replicated<M: Replicable, R = Published> {
    pub(super) config: Config<M, R>,
    pub(super) raft: Server<M>,
    /// The committed state up to some entry. The log contains all later ones.
    pub(super) saved: Saved<M::Durable>,
    /// The machine, if it runs here.
    pub(super) seat: Option<Seat<M>>,
    /// The latest incarnation in the current term of this leader.
    pub(super) latest: Incarnation,
    /// The states that this leader is sending.
    pub(super) sending: NodeMap<Sending<M::Durable>>,
    /// The log is being shortened up to this entry, a piece in each step.
    pub(super) shorten_to: Option<Index>,
    pub(super) counted: Counted,
    pub(super) buffers: Buffers<M>,
}

pub(super) type Server<M> = Raft<WriteOf<M>>;
pub(super) type Out<M, R> = Outbox<Replicated<M, R>>;

impl<M: Replicable, R: Rules> Machine for Replicated<M, R> {
    type Config = Config<M, R>;
    type Durable = Disk<M::Durable>;
    type Input = Input<M::Input>;
    type Message = Message<M>;
    type Timer = Timer<M::Timer>;
    type Output = Output<M>;

    fn restart(config: Config<M, R>, disk: Disk<M::Durable>, out: &mut Out<M, R>) -> Self {
        let raft =
            Raft::start(config.raft, disk.raft, &mut ForServer { out, installs: false, offers: Vec::new() });
        let (latest, sending) = (Incarnation::default(), NodeMap::new());
        let buffers = Buffers::default();
        let (saved, seat, shorten_to) = (disk.saved, None, None);
        let counted = Counted { through: raft.log().snapshot().last.index, bytes: 0 };
        Self { config, raft, saved, seat, latest, sending, shorten_to, counted, buffers }
    }

    fn durable(&self) -> Disk<M::Durable> {
        Disk { raft: self.raft.durable(), saved: self.saved.clone() }
    }

    fn step(&mut self, event: Event<Self>, out: &mut Out<M, R>) {
        match event {
            Event::Message { from, message } => self.handle_message(from, message, out),
            Event::Timer(Timer::Raft(timer)) => {
                if timer == raft::Timer::Heartbeat {
                    self.count_heartbeat();
                }
                self.replicate(Event::Timer(timer), out);
            }
            Event::Timer(Timer::Machine(of, timer)) => self.expire(of, timer, out),
            Event::Input(Input::Machine(inputs)) => self.ask(inputs, out),
            Event::Input(Input::Change(members)) => self.request(raft::Input::Change(members), out),
            Event::Input(Input::Transfer(to)) => self.request(raft::Input::Transfer(to), out),
            Event::Input(Input::Unreachable(node)) => {
                self.send_again(node);
                self.request(raft::Input::Unreachable(node), out);
            }
            Event::Input(Input::InTransit(node)) => self.renew_patience(node),
        }
        self.update_seat(out);
        self.shorten_log(out);
    }
}

/// The replica's state.
impl<M: Replicable, R: Rules> Replicated<M, R> {
    /// The configuration.
    pub fn config(&self) -> &Config<M, R> {
        &self.config
    }

    /// The server of the log.
    pub fn raft(&self) -> &Server<M> {
        &self.raft
    }

    /// The machine's state after the latest entry that this replica knows to be committed. A read from it may be out
    /// of date. `None` if the disk contradicts itself: its log begins after its state ends.
    ///
    /// Applies the log to a copy of the saved state, which takes a while if the log is long.
    pub fn committed(&self) -> Option<M::Durable> {
        self.state_after(self.raft.commit())
    }

    /// The machine's state after the last entry of this replica's log. The latest writes may never have been committed. This is
    /// for emergencies: if the majority is gone for good, nobody can tell any more.
    pub fn latest(&self) -> Option<M::Durable> {
        self.state_after(self.raft.log().last().index)
    }

    pub(super) fn state_after(&self, index: Index) -> Option<M::Durable> {
        let mut state = self.saved.state.clone();
        let caught_up = state.catch_up(self.raft.log(), index, |state, _, write| state.apply(write));
        caught_up.is_ok().then(|| state.into_state())
    }

    /// The machine, if it runs on this replica. Its state may not be committed, so tell nobody what you see.
    pub fn machine(&self) -> Option<&M> {
        self.seat.as_ref().map(|seat| &seat.machine)
    }

    /// How many messages and outputs of the machine wait until something is committed.
    pub fn waiting(&self) -> usize {
        self.seat.as_ref().map_or(0, |seat| seat.count)
    }

    /// The incarnation of the machine that runs on this replica.
    pub fn incarnation(&self) -> Option<Incarnation> {
        self.seat.as_ref().map(|seat| seat.incarnation)
    }
}

/// Dispatch of events.
impl<M: Replicable, R: Rules> Replicated<M, R> {
    fn handle_message(&mut self, from: NodeId, message: Message<M>, out: &mut Out<M, R>) {
        match message {
            Message::Machine(message) if self.reason_against_step().is_none() => {
                self.run([Event::Message { from, message }], out);
            }
            // To those outside, the machine is down, or the message was lost.
            Message::Machine(_) => {}
            // A snapshot comes with its state, as a `Part`. And only the machine decides what to write.
            Message::Raft(raft::Message::Snapshot { .. } | raft::Message::Propose { .. }) => {
                self.refuse(Request::Message(from), raft::Refusal::Malformed.into(), out);
            }
            Message::Raft(message) => {
                if matches!(message, raft::Message::AppendReply { .. }) {
                    self.note_answer(from);
                }
                self.replicate(Event::Message { from, message }, out);
            }
            Message::Part { offer, version, number, part, is_last } => {
                self.receive(from, offer, version, (number, part, is_last), out);
            }
            Message::Received { term, index, parts } => self.send_next_part(from, (term, index), parts, out),
        }
    }

    fn request(&mut self, input: raft::Input<WriteOf<M>>, out: &mut Out<M, R>) {
        self.replicate(Event::Input(input), out);
    }

    pub(super) fn refuse(&self, what: Request, why: Refusal, out: &mut Out<M, R>) {
        out.output(Output::Refused(what, why));
    }

    /// Hands an event to the server.
    #[inline]
    pub(super) fn replicate(&mut self, event: Event<Server<M>>, out: &mut Out<M, R>) {
        let mut for_server = ForServer { out, installs: false, offers: Vec::new() };
        self.raft.handle(event, &mut for_server);
        let ForServer { installs, offers, .. } = for_server;
        if installs {
            self.saved.install();
        }
        for (to, offer) in offers {
            self.offer_state(to, offer, out);
        }
    }
}

/// The replica's outbox, as its server sees it.
struct ForServer<'a, M: Replicable, R: Rules> {
    out: &'a mut Out<M, R>,
    /// Whether the server takes up the received state.
    installs: bool,
    /// The snapshots that the server offers. Instead, the replica sends the state in parts.
    offers: Vec<(NodeId, Offer)>,
}

impl<M: Replicable, R: Rules> Writes<raft::Write<WriteOf<M>>> for ForServer<'_, M, R> {
    fn write(&mut self, write: raft::Write<WriteOf<M>>) {
        self.installs |= matches!(write, raft::Write::Log(LogWrite::Install(_)));
        self.out.write(Write::Raft(write));
    }

    fn write_behind(&mut self, write: raft::Write<WriteOf<M>>) {
        self.installs |= matches!(write, raft::Write::Log(LogWrite::Install(_)));
        self.out.write_behind(Write::Raft(write));
    }

    fn barrier(&mut self) {
        self.out.barrier();
    }
}

impl<M: Replicable, R: Rules> Effects<Server<M>> for ForServer<'_, M, R> {
    #[inline]
    fn send(&mut self, to: NodeId, message: raft::Message<WriteOf<M>>) {
        if let raft::Message::Snapshot { term, snapshot, round } = message {
            self.offers.push((to, Offer { term, snapshot, round }));
        } else {
            self.out.send(to, Message::Raft(message));
        }
    }

    fn arm(&mut self, timer: raft::Timer) {
        self.out.arm(Timer::Raft(timer));
    }

    fn disarm(&mut self, timer: raft::Timer) {
        self.out.disarm(Timer::Raft(timer));
    }

    #[inline]
    fn output(&mut self, output: raft::Output) {
        match output {
            raft::Output::Leader(changed) => self.out.output(Output::Leader(changed)),
            // A refused proposal ends the incarnation, and only the replica itself asks for reads.
            raft::Output::Refused(Request::Proposal | Request::Read(_), _) => {}
            raft::Output::Refused(what, why) => self.out.output(Output::Refused(what, why.into())),
            raft::Output::Committed(_) | raft::Output::Restore(_) | raft::Output::Read { .. } => {}
        }
    }
}

/// Buffers that are used again and again, so that a step allocates nothing. They are empty between steps, and no part
/// of the state.
#[derive(Debug)]
pub(super) struct Buffers<M: Replicable> {
    /// For the next step of the machine.
    pub(super) machine: Outbox<M>,
    /// For later steps, while the effects of earlier ones wait.
    pub(super) spare: Vec<Vec<Op<M>>>,
}

impl<M: Replicable> Buffers<M> {
    /// Keeps an empty list. A few are enough, because a busy machine handles many events in a step.
    pub(super) fn keep(&mut self, list: Vec<Op<M>>) {
        const ENOUGH: usize = 1_000;
        if self.spare.len() < ENOUGH {
            self.spare.push(list);
        }
    }
}

impl<M: Replicable> Default for Buffers<M> {
    fn default() -> Self {
        Self { machine: Outbox::inner(), spare: Vec::new() }
    }
}

impl<M: Replicable> Clone for Buffers<M> {
    fn clone(&self) -> Self {
        Self::default()
    }
}

impl<M: Replicable> PartialEq for Buffers<M> {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl<M: Replicable> Eq for Buffers<M> {}

impl<M: Replicable> Hash for Buffers<M> {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}
