//! Agreement without a leader: Paxos.
//!
//! [Raft](crate::raft) elects a leader, and then agrees on many commands. Paxos agrees on one value, and needs no leader, no
//! log and no timeout for that. Any participant can propose at any time, and if one dies, nobody has to wait.
//!
//! | you want | use |
//! |---|---|
//! | a value that changes, such as a lock or the name of the orchestrator | [`Register`] |
//! | to agree once on a value that never changes again | [`Synod`] |
//! | a service with much state and many requests | [`Replicated`](crate::replicated::Replicated) |
//!
//! # Who is the orchestrator?
//!
//! Three agents agree, and replace the orchestrator when it is gone. The register holds its name and a beat, which it raises
//! as long as it lives. A successor raises the beat too, so the beat never falls:
//!
//! ```
//! use althing::paxos::{Change, Config, Outcome, Register, Timer};
//! use althing::{Event, Machine, NodeId, NodeSet, Op, Outbox};
//!
//! let (everyone, mut out) = (NodeSet::first(3), Outbox::new());
//! let start = |id| {
//!     let config = Config::new(id, everyone).expect("a member");
//!     Register::restart(config, Default::default(), &mut out)
//! };
//! let mut agents: Vec<Register<(&str, u64)>> = everyone.iter().map(start).collect();
//!
//! // Asks an agent to change the register. Only those that are awake hear each other.
//! let mut ask = |asked: usize, awake: NodeSet, expected, new| {
//!     let mut event = Event::Input((0, Change::CompareAndSet { expected, new }));
//!     let mut answer = None;
//!     while answer.is_none() {
//!         let mut events = vec![(asked, event)];
//!         while let Some((agent, event)) = events.pop() {
//!             agents[agent].step(event, &mut out);
//!             let from = agents[agent].id();
//!             for op in out.drain() {
//!                 match op {
//!                     Op::Send { to, message } if awake.contains(to) => {
//!                         events.push((to.index(), Event::Message { from, message }));
//!                     }
//!                     Op::Output((_, outcome)) => answer = Some(outcome),
//!                     _ => {} // A real host also writes to its disk, and runs the timer.
//!                 }
//!             }
//!         }
//!         event = Event::Timer(Timer); // If it had no success, it tries again.
//!     }
//!     answer
//! };
//!
//! // Ada and Bob want to be the orchestrator. Ada is, and Bob is told so.
//! assert_eq!(ask(0, everyone, None, ("Ada", 1)), Some(Outcome::Set));
//! assert_eq!(ask(1, everyone, None, ("Bob", 1)), Some(Outcome::Is(Some(("Ada", 1)))));
//! // Ada goes on.
//! assert_eq!(ask(0, everyone, Some(("Ada", 1)), ("Ada", 2)), Some(Outcome::Set));
//!
//! // Then she falls asleep. Bob and Cleo see the same beat for too long, and both try to
//! // replace her.
//! let awake = everyone.without(NodeId::new(0)?);
//! assert_eq!(ask(2, awake, Some(("Ada", 2)), ("Cleo", 3)), Some(Outcome::Set));
//! assert_eq!(ask(1, awake, Some(("Ada", 2)), ("Bob", 3)), Some(Outcome::Is(Some(("Cleo", 3)))));
//!
//! // Ada wakes up, and still believes that she is the orchestrator. So the store refuses beats
//! // below the highest.
//! let mut highest = 0;
//! let mut admits = |beat| {
//!     highest = u64::max(highest, beat);
//!     beat == highest
//! };
//! assert!(admits(2), "Ada's write, before she fell asleep");
//! assert!(admits(3), "Cleo's write");
//! assert!(!admits(2), "Ada's late write");
//!
//! // Ada's next beat fails. So she knows that she has been replaced.
//! let outcome = ask(0, everyone, Some(("Ada", 2)), ("Ada", 3));
//! assert_eq!(outcome, Some(Outcome::Is(Some(("Cleo", 3)))));
//! # Ok::<(), althing::node::NodeOutOfRange>(())
//! ```
//!
//! The beat is a fencing token. With each write, send the latest beat for which you have received [`Outcome::Set`]. Never send
//! one that you have only proposed: Bob and Ada both proposed beat 3, but it is Cleo's.
//!
//! # How it works
//!
//! A value is *chosen* once a majority has accepted it. If everybody simply accepted the first value that they hear, three
//! values could get one vote each, and nothing would ever be chosen. So participants must be able to accept another value
//! later. But once one is chosen, no other may be. Paxos does this with numbers, questions and promises.
//!
//! Each participant is a proposer and an acceptor. A proposer takes a new, higher number, its [`Ballot`], and goes through two
//! phases (Lamport, "Paxos Made Simple", 2001, section 2.2):
//!
//! ```text
//!  proposer                        acceptors, of which a majority must answer
//!
//!  1. Prepare(2)          ──►      "I promise to accept nothing below 2.
//!                         ◄──       The latest that I have accepted is 1: blue."
//!  2. Accept(2, blue)     ──►      "I have accepted 2: blue."
//!                         ◄──
//! ```
//!
//! **The question** shows the proposer what may be chosen already. If anybody has accepted a value, it must propose the latest
//! one instead of its own:
//!
#![doc = include_str!("majorities.svg")]
//!
//! **The promise** keeps the answer true. If Ada's messages are still on their way when Bob asks, he hears of nothing and
//! proposes red. Then blue must not be chosen any more, and it can't be: B and C have promised to accept nothing below 2.
//!
//! A [`Register`] does the same again and again: whoever hears of a value proposes a *changed* one (Rystsov, "CASPaxos:
//! Replicated State Machines without logs", 2018). Each chosen value follows from the one before.
//!
//! | purpose | source | file |
//! |---|---|---|
//! | the acceptor, which is all that the disk needs | Made Simple, 2.2 and 2.5 | [`acceptor`] |
//! | the proposer | Made Simple, 2.2 | `proposer` |
//! | every decision, as a predicate | both papers | [`rules`] |
//! | proposes one value | Made Simple, 2.2 | [`synod`] |
//! | proposes changes of a value | CASPaxos, 2.2 | [`register`] |
//!
//! # Your host
//!
//! - **The timer.** There is one: [`Timer`], for when a proposal has no success. If two proposers interrupt each other again and
//!   again, none of them comes to an end (Made Simple, 2.4). So let it run for a random time, of at least some round trips, and
//!   longer after each expiry.
//! - **Crashes.** A participant that restarts has forgotten what it was asked. Perhaps the change was made, perhaps it will be.
//!   Read the register before you ask again.
//!
//! # What it leaves out
//!
//! - **Other members.** The set of acceptors is fixed. If it has to change, use Raft, whose changes are checked.
//! - **A shorter way** for the proposer that was successful last (CASPaxos, 2.2.1). It would save a round trip, but then each
//!   acceptor has to remember for whom it made an exception.

pub mod acceptor;
mod ballot;
mod proposer;
pub mod register;
pub mod rules;
pub mod synod;

use alloc::collections::VecDeque;

use crate::machine::{Event, Machine, Value};
use crate::node::{NodeId, NodeSet};
use crate::outbox::{Outbox, Persistent};

pub use acceptor::Acceptor;
pub use ballot::Ballot;
pub use proposer::Attempt;
pub use register::{Change, Outcome, Register, State};
pub use rules::{Published, Rules};
pub use synod::{Synod, Wish};

/// What somebody wants to propose.
pub trait Proposal: Value {
    /// What acceptors accept.
    type Value: Value;
    /// What the proposer is told in the end.
    type Answer: Value;

    /// The value to propose. `accepted` is the latest one that any of the acceptors has accepted. `id` is the same in
    /// all attempts with this proposal, and no other proposal has it.
    fn propose<R: Rules>(&self, rules: R, id: Ballot, accepted: Option<&Self::Value>) -> Self::Value;

    /// What it means that this value was chosen.
    fn answer(&self, id: Ballot, chosen: &Self::Value) -> Self::Answer;

    /// Whether this is a question, and changes nothing.
    fn is_read(&self) -> bool {
        false
    }
}

/// The configuration of a participant.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Config<R = Published> {
    id: NodeId,
    members: NodeSet,
    rules: R,
}

/// The participant is not one of the members.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
#[error("node {id} must be one of the members {members:?}")]
pub struct NotAMember {
    /// The participant.
    pub id: NodeId,
    /// The members that were given.
    pub members: NodeSet,
}

impl Config {
    /// A participant, and all members, which must be the same for all of them.
    ///
    /// # Errors
    /// [`NotAMember`] if `id` is not one of the members.
    pub const fn new(id: NodeId, members: NodeSet) -> Result<Self, NotAMember> {
        if !members.contains(id) {
            return Err(NotAMember { id, members });
        }
        Ok(Self { id, members, rules: Published })
    }
}

impl<R: Rules> Config<R> {
    /// Replaces the rules, so that tests can show what a rule is good for.
    pub fn with_rules<S: Rules>(self, rules: S) -> Config<S> {
        Config { id: self.id, members: self.members, rules }
    }
}

/// The timer of a participant. When it expires, the participant tries again, with a higher number.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "arbitrary", derive(arbitrary::Arbitrary))]
pub struct Timer;

/// What participants tell each other.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(rename_all = "snake_case", bound(deserialize = "V: serde::Deserialize<'de>"))
)]
#[cfg_attr(feature = "arbitrary", derive(arbitrary::Arbitrary))]
pub enum Message<V> {
    /// Asks for a promise to accept nothing with a lower number.
    Prepare(Ballot),
    /// Makes that promise.
    Promise {
        /// The number.
        ballot: Ballot,
        /// What the acceptor has accepted before. Required when it is read, so that a damaged message can't look as if there
        /// were nothing.
        #[cfg_attr(feature = "serde", serde(deserialize_with = "serde::Deserialize::deserialize"))]
        accepted: Option<(Ballot, V)>,
    },
    /// Asks to accept a value.
    Accept(Ballot, V),
    /// It is accepted.
    Accepted(Ballot),
    /// Refuses, because of a promise for this higher number.
    Refused(Ballot),
}

/// A participant: a proposer and an acceptor. See [`Synod`] and [`Register`].
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Participant<P: Proposal, R = Published> {
    config: Config<R>,
    acceptor: Persistent<Acceptor<P::Value>>,
    /// The highest number for which others have refused it. It is higher than the own promise, or `None`.
    heard: Option<Ballot>,
    attempt: Option<Attempt<P>>,
    /// Proposals whose turn comes later.
    waiting: VecDeque<(u64, P)>,
}

type Out<P, R> = Outbox<Participant<P, R>>;

impl<P: Proposal, R: Rules> Machine for Participant<P, R> {
    type Config = Config<R>;
    type Durable = Acceptor<P::Value>;
    type Input = (u64, P);
    type Message = Message<P::Value>;
    type Timer = Timer;
    type Output = (u64, P::Answer);

    fn restart(config: Config<R>, acceptor: Acceptor<P::Value>, _: &mut Out<P, R>) -> Self {
        let (acceptor, waiting) = (Persistent::restored(acceptor), VecDeque::new());
        Self { config, acceptor, heard: None, attempt: None, waiting }
    }

    fn durable(&self) -> Acceptor<P::Value> {
        (*self.acceptor).clone()
    }

    fn step(&mut self, event: Event<Self>, out: &mut Out<P, R>) {
        match event {
            Event::Input((request, proposal)) => {
                self.waiting.push_back((request, proposal));
                self.begin_next(out);
            }
            Event::Timer(Timer) => self.prepare(out),
            Event::Message { from, message } if !self.is_plausible(from, &message) => {}
            Event::Message { from, message } => match message {
                Message::Prepare(ballot) => self.promise(from, ballot, out),
                Message::Accept(ballot, value) => self.accept(from, ballot, value, out),
                Message::Promise { ballot, accepted } => self.count_promise(from, ballot, accepted, out),
                Message::Accepted(ballot) => self.count_acceptance(from, ballot, out),
                Message::Refused(promised) if Some(promised) > self.latest() => self.heard = Some(promised),
                Message::Refused(_) => {}
            },
        }
    }
}

impl<P: Proposal, R: Rules> Participant<P, R> {
    /// This participant.
    pub fn id(&self) -> NodeId {
        self.config.id
    }

    /// All participants.
    pub fn members(&self) -> NodeSet {
        self.config.members
    }

    /// What it has promised and accepted.
    pub fn acceptor(&self) -> &Acceptor<P::Value> {
        &self.acceptor
    }

    /// The highest number that it knows of.
    pub fn latest(&self) -> Option<Ballot> {
        self.heard.max(self.acceptor.promised)
    }

    /// What it proposes at the moment.
    pub fn attempt(&self) -> Option<&Attempt<P>> {
        self.attempt.as_ref()
    }

    /// Whether another member can have sent this. A proposer uses only its own numbers, and an acceptor tells only of
    /// proposals below the number that it promises.
    fn is_plausible(&self, from: NodeId, message: &Message<P::Value>) -> bool {
        let is_known = |ballot: &Ballot| self.config.members.contains(ballot.node);
        let may_say = match message {
            Message::Prepare(ballot) | Message::Accept(ballot, _) => ballot.node == from,
            Message::Promise { ballot, accepted } => {
                accepted.as_ref().is_none_or(|(earlier, _)| earlier < ballot && is_known(earlier))
            }
            Message::Accepted(_) => true,
            Message::Refused(promised) => is_known(promised),
        };
        may_say && self.others().contains(from)
    }

    fn others(&self) -> NodeSet {
        self.config.members.without(self.config.id)
    }

    fn record(&mut self, write: acceptor::Write<P::Value>, out: &mut Out<P, R>) {
        self.acceptor.record(write, out);
        self.heard = self.heard.filter(|heard| Some(*heard) > self.acceptor.promised);
    }
}
