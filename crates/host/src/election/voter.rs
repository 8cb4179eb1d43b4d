//! Adds an offset to the terms of a [`Leadership`], so that the tokens of a new group begin at the Unix time.
//!
//! Each new folder proposes an offset from its clock. Messages carry offsets, and a voter stores the highest that it has seen
//! before it answers. A winner's token is its term plus the offset that it had when it won.
//!
//! The voters usually agree before the first election, but not if a folder is lost before all have met. Tokens grow even then.
//! A majority has stored a leader's offset before it granted the lease, and one of them passes it on with its vote for each
//! successor. A replacement learns the offsets of all others, as it learns their terms.
//!
//! The offset never reaches the `Leadership`, so that machine runs as it was checked.

use althing::raft::leadership::{self, Input, Leadership, Output, Timer};
use althing::raft::{Term, election};
use althing::{Durable, Event, Machine, Op, Outbox, Persistent};
use serde::{Deserialize, Serialize};

use crate::journal::Migrations;

/// The version of [`Disk`]. Version 1 had only the disk of the `Leadership`.
pub(super) const DATA_VERSION: u32 = 2;

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Config {
    pub(super) leadership: leadership::Config,
    /// The offset that this voter proposes if its folder is new.
    pub(super) proposal: u64,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct Disk {
    offset: u64,
    leadership: leadership::Disk,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Message {
    offset: u64,
    leadership: leadership::Message,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Voter {
    leadership: Leadership,
    disk: Persistent<Disk>,
    /// This voter's latest win.
    won: Option<Win>,
    /// The latest win of another voter, from its heartbeats.
    heard: Option<Win>,
}

/// A term, and the offset that its leader had when it won.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
struct Win {
    term: Term,
    offset: u64,
}

impl Config {
    /// A replacement joins a group that has its offset already, so it proposes none.
    pub(super) fn with_generation(self, generation: u32) -> Self {
        let proposal = if generation == 0 { self.proposal } else { 0 };
        Self { leadership: self.leadership.with_generation(generation), proposal }
    }
}

impl Disk {
    /// The tokens of a group in version 1 are its terms.
    pub(super) fn migrations() -> Migrations<Self> {
        Migrations::new().convert(1..=1, |leadership| Self { offset: 0, leadership })
    }
}

impl Durable for Disk {
    type Write = Self;

    fn apply(&mut self, write: &Self) {
        *self = *write;
    }
}

impl Machine for Voter {
    type Config = Config;
    type Durable = Disk;
    type Input = Input;
    type Message = Message;
    type Timer = Timer;
    type Output = Output;

    fn restart(config: Config, disk: Disk, out: &mut Outbox<Self>) -> Self {
        let mut ops = Outbox::new();
        let leadership = Leadership::restart(config.leadership, disk.leadership, &mut ops);
        let mut voter = Self { leadership, disk: Persistent::restored(disk), won: None, heard: None };

        // The proposal shares a write with the first settings, so that no crash can keep one without the other.
        let offset = if disk == Disk::default() { config.proposal } else { disk.offset };
        voter.pass_on(ops, offset, out);
        voter
    }

    fn durable(&self) -> Disk {
        *self.disk
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        let event = match event {
            Event::Message { from, message } => {
                if self.leadership.election().voters().contains(from) {
                    self.learn(&message, out);
                }
                Event::Message { from, message: message.leadership }
            }
            Event::Timer(timer) => Event::Timer(timer),
            Event::Input(input) => Event::Input(input),
        };
        let mut ops = Outbox::new();
        self.leadership.step(event, &mut ops);

        let election = self.leadership.election();
        let offset = self.disk.offset;
        if election.is_leader() && self.won.is_none_or(|win| win.term < election.term()) {
            self.won = Some(Win { term: election.term(), offset });
        }
        self.pass_on(ops, offset, out);
    }
}

impl Voter {
    pub(super) fn leadership(&self) -> &Leadership {
        &self.leadership
    }

    /// The fencing token of the current term, if this voter has won it or has heard its winner.
    pub(super) fn token(&self) -> Option<u64> {
        let term = self.leadership.election().term();
        [self.won, self.heard].into_iter().flatten().find(|win| win.term == term).map(Win::token)
    }

    /// At least every token that this voter has known.
    pub(super) fn highest_token(&self) -> u64 {
        Win { term: self.leadership.election().term(), offset: self.disk.offset }.token()
    }

    /// Like [`Leadership::confirmation`], for the token of the work that has stopped.
    pub(super) fn confirmation(&self, stopped: u64) -> Option<Input> {
        self.leadership.confirmation(self.won.filter(|win| win.token() == stopped)?.term)
    }

    fn learn(&mut self, message: &Message, out: &mut Outbox<Self>) {
        let offset = message.offset;
        if offset > self.disk.offset {
            self.disk.record(Disk { offset, ..*self.disk }, out);
        }
        if let Some(term) = heartbeat_term(&message.leadership) {
            self.heard = self.heard.max(Some(Win { term, offset }));
        }
    }

    fn pass_on(&mut self, mut ops: Outbox<Leadership>, offset: u64, out: &mut Outbox<Self>) {
        for op in ops.drain() {
            match op {
                Op::Write(leadership) => self.disk.record(Disk { offset, leadership }, out),
                Op::Sync => {} // `record` makes all later effects wait.
                Op::Send { to, message } => {
                    // A leader may have learnt a higher offset since it won, but its followers must name its token.
                    let win = self.won.filter(|win| heartbeat_term(&message) == Some(win.term));
                    out.send(
                        to,
                        Message { offset: win.map_or(offset, |win| win.offset), leadership: message },
                    );
                }
                Op::Arm(timer) => out.arm(timer),
                Op::Disarm(timer) => out.disarm(timer),
                Op::Output(output) => out.output(output),
            }
        }
    }
}

impl Win {
    fn token(self) -> u64 {
        self.term.get().saturating_add(self.offset)
    }
}

fn heartbeat_term(message: &leadership::Message) -> Option<Term> {
    let leadership::Message::Election(election::Message::Heartbeat { term }, _) = message else {
        return None;
    };
    Some(*term)
}

#[cfg(test)]
mod tests;
