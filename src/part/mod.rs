//! Machines inside a machine of your own.
//!
//! Keep each inner machine in a [`Part`], and describe it with a [`Wiring`]: which variants of the outer machine carry its writes
//! and timers, and how the outer machine handles its messages and outputs. Start the parts with [`begin`], and give them events
//! with [`Wiring::step`]. Whatever the outer machine emits in reaction to a message or an output waits for the writes that the part
//! has made before it.
//!
//! | you need | use |
//! |---|---|
//! | one disk for several parts | a tuple of their disks, whose writes are [`OneOf2`], [`OneOf3`] or [`OneOf4`] |
//! | a part that runs only now and then | [`OnDemand`] |
//! | a message to a part that may be on the same node | [`deliver`] |
//!
//! This machine contains an election, and reports each term that its node wins. The manual's page "Combine machines" has an
//! example with two parts.
//!
//! ```
//! # #[cfg(feature = "raft")] {
//! use std::convert::identity;
//!
//! use althing::part::{self, Part, Wiring};
//! use althing::raft::election::{Ballot, Config, Election, Message, Term, Timer};
//! use althing::{Event, Machine, NodeId, NodeSet, Op, Outbox};
//!
//! #[derive(Clone, PartialEq, Eq, Hash, Debug)]
//! struct Agent {
//!     election: Part<Election>,
//! }
//!
//! const ELECTION: Wiring<Agent, Election> = Wiring {
//!     part: |agent| &mut agent.election,
//!     write: identity,
//!     timer: identity,
//!     send: |_, to, message, out| out.send(to, message),
//!     output: |agent, change, out| {
//!         if change.leader == Some(agent.election.id()) {
//!             out.output(change.term);
//!         }
//!     },
//! };
//!
//! impl Machine for Agent {
//!     type Config = Config;
//!     type Durable = Ballot;
//!     type Input = ();
//!     type Message = Message<()>;
//!     type Timer = Timer;
//!     type Output = Term;
//!
//!     fn restart(config: Config, ballot: Ballot, out: &mut Outbox<Self>) -> Self {
//!         part::begin(out, |parts| Self { election: parts.restart(&ELECTION, config, ballot) })
//!     }
//!
//!     fn durable(&self) -> Ballot {
//!         self.election.durable()
//!     }
//!
//!     fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
//!         match event {
//!             Event::Message { from, message } => {
//!                 ELECTION.step(self, Event::Message { from, message }, out);
//!             }
//!             Event::Timer(timer) => ELECTION.step(self, Event::Timer(timer), out),
//!             Event::Input(()) => {}
//!         }
//!     }
//! }
//!
//! let mut out = Outbox::new();
//! let config = Config::new(NodeId::new(0)?, NodeSet::first(1))?;
//! let mut agent = Agent::restart(config, Ballot::default(), &mut out);
//! agent.step(Event::Timer(Timer::Election), &mut out);
//!
//! // The report waits until the vote is durable.
//! let mut after_sync = out.drain().skip_while(|op| *op != Op::Sync);
//! assert!(after_sync.any(|op| op == Op::Output(Term::new(1))));
//! # }
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

mod on_demand;
mod start;
mod timer_check;
mod tuples;
mod wiring;

pub use on_demand::{OnDemand, Switch, TimerOfRun};
pub use start::{Parts, begin};
pub use tuples::{OneOf2, OneOf3, OneOf4};
pub use wiring::{Part, Wiring, deliver};
