//! The library's `raft::leadership`, compiled a second time. The harness and the tie are its children here, so they can reach
//! its private fields.
#![allow(unused, unreachable_pub, reason = "the library is linted by itself")]

#[warn(unused, unreachable_pub)]
pub(crate) mod harness;
#[warn(unused, unreachable_pub)]
mod tie;

include!(concat!(env!("OUT_DIR"), "/raft/leadership/mod.rs"));
