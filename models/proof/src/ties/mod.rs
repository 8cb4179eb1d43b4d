//! Translates steps of the machines into the words of the specifications. The explorations and the harness both use this.
//!
//! A tie judges nothing. If it chooses a wrong action or argument, a guard fails. Two things must be right: a state or a
//! message must stand for the same facts where it is made and where it is used, and every output that matters must claim its
//! fact. So each tie has one function for those facts, which takes the [`Mode`].

pub(crate) mod award;
pub(crate) mod bugs;
pub(crate) mod election;
pub(crate) mod log;
pub(crate) mod one_worker;
pub(crate) mod paxos;

use althing::contract_net::ledger::Command;
use althing::contract_net::{Ledger, Money, Published, TaskId, Terms};
use althing::{NodeId, NodeSet};

/// The constant `nobody` of `spec/nodes.lisp`.
const NOBODY: u128 = 1 << u32::BITS;

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Mode {
    /// The step may rely on this: it is about the state before, or about the message that arrives.
    Know,
    /// The step must justify this: it is about an effect, or about the state after.
    Claim,
}

pub(crate) trait Recorder {
    fn record(&mut self, verb: &'static str, name: &'static str, values: &[u128]);

    /// The node, its voters, and each `local` of the specification.
    fn state(&mut self, mode: Mode, values: &[u128]) {
        self.record(if mode == Mode::Know { "begin" } else { "state" }, "", values);
    }

    /// Claims that the state is an initial one.
    fn initial(&mut self) {
        self.record("initial", "", &[]);
    }

    fn act(&mut self, action: &'static str, arguments: &[u128]) {
        self.record("act", action, arguments);
    }

    fn fact(&mut self, mode: Mode, name: &'static str, arguments: &[u128]) {
        self.record(if mode == Mode::Know { "know" } else { "claim" }, name, arguments);
    }

    /// The first argument is a set, and there is a fact for each of its members.
    fn facts(&mut self, mode: Mode, name: &'static str, arguments: &[u128]) {
        self.record(if mode == Mode::Know { "know-all" } else { "claim-all" }, name, arguments);
    }
}

pub(crate) fn node(node: impl Into<Option<NodeId>>) -> u128 {
    node.into().map_or(NOBODY, |node| node.get().into())
}

/// Whether a task without a record was forgotten. The ledger shows that only by refusing to create the task again. If it
/// accepted the task with other `Terms`, the tie would fail on a finished task that reopens.
fn is_forgotten(ledger: &Ledger, task: TaskId) -> bool {
    let create = Command::Create { task, terms: Terms::new(Money::default()) };
    ledger.decide(Published, &create).is_err()
}

fn with(set: NodeSet, node: Option<NodeId>) -> NodeSet {
    node.map_or(set, |node| set.with(node))
}
