//! What invariants can see: the steps of a machine, and what has happened before.
//!
//! The checker, the property tests, the fuzzer and the trace validator all report what happened as [`Step`]s.
//! An invariant of a protocol is a function of a step, or of a [`History`] that has observed every step.
//!
//! # What a host must report
//!
//! Invariants judge only what you report. If you copy the machine's outbox into [`Step::performed`], you test the machine, and
//! even a host that never syncs passes. To test your host, record what its disk and its network really do:
//!
//! | report | when |
//! |---|---|
//! | a write | When it has become durable, even if that is in a later step. Invariants ignore [`Op::Sync`] |
//! | a message or an output | When it leaves the host |
//! | a crash | At once, even if the node stays down. Report it as a step with [`Cause::Restart`], [`Step::crashed`], no operations, and the last machine and disk |
//! | a restart | When it happens, with the disk that was really read |
//!
//! Show a history the steps of all nodes in the order in which they happened. The module `raft::election::invariants` has an
//! example that catches a send before its sync.

use crate::machine::{Durable, Event, Machine, Value};
use crate::node::NodeId;
use crate::outbox::Op;

/// What caused a step.
#[derive(Debug)]
pub enum Cause<'a, M: Machine> {
    /// The participant handled this event.
    Event(&'a Event<M>),
    /// The participant crashed and restarted from its disk. The checker also shows a first start this way, with `before` equal
    /// to `after`. So a history that records only changes misses whatever holds from the start.
    Restart,
}

/// One step of one participant.
#[derive(Debug)]
pub struct Step<'a, M: Machine> {
    /// The participant's name.
    pub node: NodeId,
    /// What caused the step.
    pub cause: Cause<'a, M>,
    /// The participant before the step.
    pub before: &'a M,
    /// Its disk before the step, with only the writes that were durable.
    pub disk: &'a M::Durable,
    /// The operations that the host performed, in order. If the participant crashed during the step, these
    /// are only the first of those it asked for.
    ///
    /// Invariants take each write in this list as durable, so [list it where it became durable](self#what-a-host-must-report).
    pub performed: &'a [Op<M>],
    /// The participant's memory after the step. If it crashed during the step, this is lost.
    pub after: &'a M,
    /// Whether the participant crashed during the step, so that it has not done everything it wanted to.
    pub crashed: bool,
}

impl<M: Machine> Step<'_, M> {
    /// Each message that was sent, with its receiver and the sender's disk at that moment.
    pub fn sends(&self) -> impl Iterator<Item = (M::Durable, NodeId, &M::Message)> {
        let mut disk = self.disk.clone();
        self.performed.iter().filter_map(move |op| match op {
            Op::Write(write) => {
                disk.apply(write);
                None
            }
            Op::Send { to, message } => Some((disk.clone(), *to, message)),
            Op::Sync | Op::Arm(_) | Op::Disarm(_) | Op::Output(_) => None,
        })
    }

    /// The disk after the step.
    pub fn disk_after(&self) -> M::Durable {
        let mut disk = self.disk.clone();
        for op in self.performed {
            if let Op::Write(write) = op {
                disk.apply(write);
            }
        }
        disk
    }
}

/// Facts about the past that an invariant needs, but that no participant remembers.
pub trait History<M: Machine>: Value + Default {
    /// Records one step. Steps that change nothing and have no effects may be left out.
    fn observe(&mut self, step: &Step<'_, M>);
}

/// Remembers nothing, for protocols whose invariants need no history.
impl<M: Machine> History<M> for () {
    fn observe(&mut self, _: &Step<'_, M>) {}
}
