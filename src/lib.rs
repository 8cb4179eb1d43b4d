#![cfg_attr(feature = "raft", doc = include_str!("front_page.md"))]
#![cfg_attr(not(feature = "raft"), doc = "Coordination protocols as pure state machines, formally tested.")]
#![no_std]
#![forbid(unsafe_code)]
#![cfg_attr(docsrs, feature(doc_cfg))]

extern crate alloc;
// The code that `#[derive(Relabel)]` generates names this crate `althing`, even within the crate itself.
extern crate self as althing;
#[cfg(feature = "arbitrary")]
extern crate std;

#[cfg(feature = "auction")]
pub mod auction;
pub mod capabilities;
pub mod clock;
#[cfg(feature = "contract-net")]
pub mod contract_net;
#[cfg(feature = "coordination")]
pub mod coordination;
mod deprecated;
pub mod hosted;
pub mod machine;
pub mod node;
pub mod observe;
pub mod outbox;
#[cfg(feature = "paxos")]
pub mod paxos;
pub mod quorum;
#[cfg(feature = "raft")]
pub mod raft;
#[cfg(feature = "serde")]
pub mod recording;
pub mod relabel;
#[cfg(feature = "replicated")]
pub mod replicated;
#[cfg(feature = "contract-net")]
pub mod task_market;

pub use capabilities::Capabilities;
pub use hosted::Hosted;
pub use machine::{Durable, Event, Machine};
pub use node::{NodeId, NodeMap, NodeSet};
pub use outbox::{Op, Outbox, Persistent};

/// Compiles and runs the examples of the README.
#[cfg(all(doctest, feature = "raft"))]
#[doc = include_str!("../README.md")]
struct Readme;
