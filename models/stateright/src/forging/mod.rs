//! Larger searches, on a network that also *forges* messages: it can deliver them although nobody has sent them.
//!
//! Most states of a search differ only in which messages are in flight. A forged message can always arrive, so a state
//! need not record whether it was sent, and those states become one. Every run without forging is still possible, so
//! forging hides no violation. It could cause a false alarm, so the network forges only messages on which safety does
//! not depend. Every other message, such as one that a fork adds, arrives only after a node has sent it.
//!
//! The contract net also [holds back](crate::system::Scenario::holds_back) some forged messages, until they can matter.
//! That leaves out the states of contractors that bid and lose, but no history that the properties judge.
//!
//! These systems have any number of crashes and timeouts, and lost, reordered and repeated messages.

mod contract_net;
mod election;

use crate::system::System;

pub use contract_net::ForgingMarket;
pub use election::ForgingServers;

fn with_all_faults<S>(scenario: S) -> System<S> {
    // Neither scenario counts its crashes, so no run reaches this limit.
    System { scenario, max_crashes: 1, max_timeouts: None, duplicates: true }
}
