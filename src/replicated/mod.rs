//! Any machine, kept alive by a majority of its replicas.
//!
//! You write a service as one [`Machine`](crate::Machine), as if it ran alone. [`Replicated`] runs it on one of
//! several replicas. If that one fails, another goes on from the same state. Whoever talks to the service sees one
//! machine that occasionally restarts, and every machine must cope with restarts anyway.
//!
//! # How it works
//!
//! The replicas are the servers of a [`Raft`](crate::raft::Raft) cluster. Their log contains the *writes* of the
//! machine. So the machine decides only once, and the other replicas merely copy the result.
//!
//! - **Beginning.** A leader whose complete log is committed restarts the machine from the committed state. This begins
//!   an [`Incarnation`].
//! - **Writes** of the machine become entries of the log.
//! - **Messages and outputs** wait until the entries of their step are committed. If the step has written nothing, the
//!   leader asks the others whether they still follow it, and they wait for a majority's answers. So even a read is never
//!   answered by a leader that has been replaced without noticing. Inputs that arrive together are one step.
//! - **Timers** take effect at once. Nobody outside can see them, and what an expiry causes waits like everything else.
//! - **Ending.** A leader that is deposed forgets the machine, and everything that still waits.
//!
//! # Which machines fit
//!
//! Most do. Two things don't work:
//!
//! - The machine must not give orders to its own host that have to be obeyed in time, because its outputs wait.
//! - It must not use [`record_behind`](crate::Persistent::record_behind). Nobody reports when such a write is durable.
//!
//! **Each write is atomic, but a step is not.** A new leader may have only the first writes of a step, as a single node may after
//! a crash. So put changes that belong together into one write.
//!
//! Answers leave in a later step, and some never leave. So give each request a number that its answer repeats.
//!
//! # What your host does
//!
//! The same as for [every machine](crate::machine). The timers of the servers run as long as [the
//! election](crate::raft::election#timers) says. Snapshots need nothing from you.
//!
//! If your machine exchanges messages with nodes outside the cluster, run each of those as an [`Outsider`]. Then it
//! believes that your machine is a single node.
//!
//! # How to check your service
//!
//! First check your machine alone, with crashes. That search is small, and tries a crash between any two writes. The manual's
//! page "Check a protocol of your own" then has a cluster of three replicas to copy.
#![doc = include_str!("example.md")]

pub mod config;
pub mod disk;
mod hosted;
pub mod invariants;
mod members;
pub mod message;
pub mod outsider;
pub mod refusal;
mod replica;
pub mod rules;
mod seat;
mod snapshot;

pub use config::{Config, Limits};
pub use disk::{Disk, Write};
pub use message::{Incarnation, Input, Inputs, Message, Offer, Output, Timer};
pub use outsider::Outsider;
pub use refusal::Refusal;
pub use replica::{Replicable, Replicated};
pub use rules::{Published, Rules};
