//! Any call to an outbox that already holds any number of operations.
//!
//! The machines are proved with an empty outbox, and a host shares one among many steps. This shows that it makes no
//! difference: a call only appends, and a write that effects wait for is followed by a `Sync` before any of them.

mod vec;

/// The library's outbox, compiled a second time with the stand-in for `Vec`.
#[allow(unused, unreachable_pub, private_interfaces, clippy::all, reason = "the library is linted by itself")]
mod outbox {
    mod alloc {
        pub(super) mod vec {
            pub(crate) use crate::batch::vec::{Drain, Vec};
        }
    }
    include!(concat!(env!("OUT_DIR"), "/outbox.rs"));

    /// These two name every field, so a new one does not compile.
    pub(super) fn with<M: Machine>(ops: Vec<Op<M>>, behind: Vec<WriteOf<M>>) -> Outbox<M> {
        Outbox { ops, behind, keeps_writes_apart: false }
    }

    pub(super) fn rest<M: Machine>(Drain(rest): Drain<'_, M>) -> Vec<Op<M>> {
        rest.0
    }
}

use althing::NodeId;
use althing::raft::election::{Ballot, Election, LeaderChanged, Message, Term, Timer};

use crate::any::{Any, one_of};
use outbox::{Effects, Op, Outbox, Persistent, Writes};
use vec::Part;

/// What an outbox must contain. It is generic, so the type of its machine makes no difference.
#[derive(Default)]
struct Expected {
    ops: Vec<Part<Op<Election>>>,
    behind: Vec<Part<Ballot>>,
}

pub(crate) fn call(any: &Any) {
    let mut expected = Expected::any(any);
    let mut out = expected.outbox();
    assert!(out.is_empty() == (expected.ops.is_empty() && expected.behind.is_empty()));
    let op = op(any.choice("op"), 0);
    let mut disk = Persistent::restored(Ballot::default());
    match (any.choice("call"), op.clone()) {
        (0, _) => return drain(out, expected),
        (1, Op::Write(write)) => {
            disk.record(write, &mut out);
            expected.add(op);
            expected.add(Op::Sync);
            return assert!(out == expected.outbox());
        }
        (3, Op::Write(_)) => {
            out.push(op.clone());
            expected.add(op);
            expected.add(Op::Sync);
            return assert!(out == expected.outbox());
        }
        (2, Op::Write(write)) => disk.record_behind(write, &mut out),
        (2, Op::Sync) => Writes::<Ballot>::barrier(&mut out),
        (2, Op::Send { to, message }) => Effects::<Election>::send(&mut out, to, message),
        (2, Op::Arm(timer)) => Effects::<Election>::arm(&mut out, timer),
        (2, Op::Disarm(timer)) => Effects::<Election>::disarm(&mut out, timer),
        (2, Op::Output(output)) => Effects::<Election>::output(&mut out, output),
        (3, op) => out.push(op),
        (_, op) => out.relay(op),
    }
    expected.add(op);
    assert!(out == expected.outbox());
}

/// A drain has all operations, and gives out the first one, however many follow it.
fn drain(mut out: Outbox<Election>, mut expected: Expected) {
    expected.flush(false);
    assert!(outbox::rest(out.drain()).0 == expected.ops && out == Outbox::new());
    for first in (0..6).map(|kind| op(kind, 4)) {
        let ops = [Part::One(first.clone())].into_iter().chain(expected.ops.clone()).collect();
        let mut out = Expected { ops, behind: Vec::new() }.outbox();
        let mut drain = out.drain();
        assert!(drain.next() == Some(first) && outbox::rest(drain).0 == expected.ops);
    }
}

impl Expected {
    fn any(any: &Any) -> Self {
        // No memory holds 2⁶⁰ operations, and the sum of two such lengths cannot overflow.
        let length = |name| Some((any.number(name) >> 4) as usize).filter(|length| *length > 0);
        let mut expected = Self::default();
        if any.flag("has-ops") {
            expected.ops.extend(length("earlier").map(|length| Part::Run(Op::Write(ballot(1)), length)));
            expected.ops.push(Part::One(op(any.choice("last"), 2)));
        }
        expected.behind.extend(length("behind").map(|length| Part::Run(ballot(3), length)));
        expected
    }

    fn outbox(&self) -> Outbox<Election> {
        outbox::with(vec::Vec(self.ops.clone()), vec::Vec(self.behind.clone()))
    }

    fn add(&mut self, op: Op<Election>) {
        match op {
            Op::Write(write) => self.behind.push(Part::One(write)),
            Op::Sync => self.flush(true),
            effect => self.ops.push(Part::One(effect)),
        }
    }

    /// A `Sync` at the end moves behind the new writes, and so still covers all that it did.
    fn flush(&mut self, is_awaited: bool) {
        if self.behind.is_empty() {
            return;
        }
        let had_sync = self.ops.pop_if(|last| matches!(last, Part::One(Op::Sync))).is_some();
        self.ops.extend(vec::Vec(std::mem::take(&mut self.behind)).drain(..).map(Op::Write).0);
        self.ops.extend((had_sync || is_awaited).then_some(Part::One(Op::Sync)));
    }
}

/// Operations with different marks differ, so none can be mistaken for another.
fn op(kind: usize, mark: u64) -> Op<Election> {
    let write = ballot(mark);
    let to = NodeId::default();
    let message = Message::Heartbeat { term: write.term };
    let timer = if mark == 0 { Timer::Election } else { Timer::Lease };
    let output = LeaderChanged { term: write.term, leader: None };
    one_of!(
        kind,
        [
            (Op::Write(write)),
            (Op::Sync),
            (Op::Send { to, message }),
            (Op::Arm(timer)),
            (Op::Disarm(timer)),
            (Op::Output(output))
        ]
    )
}

fn ballot(mark: u64) -> Ballot {
    Ballot { term: Term::new(mark), vote: None }
}
