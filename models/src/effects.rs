//! Reads the effects of a step, and tries out steps on copies of a machine.

use althing::observe::{Cause, Step};
use althing::{Event, Machine, NodeId, Op, Outbox};

/// A node that is in no cluster.
pub(crate) const STRANGER: NodeId = NodeId::outside(100);

/// `None` for a start.
pub(crate) fn event<'a, M: Machine>(step: &Step<'a, M>) -> Option<&'a Event<M>> {
    match step.cause {
        Cause::Event(event) => Some(event),
        Cause::Restart => None,
    }
}

pub(crate) fn outputs<M: Machine>(ops: &[Op<M>]) -> impl Iterator<Item = &M::Output> {
    ops.iter().filter_map(|op| if let Op::Output(output) = op { Some(output) } else { None })
}

pub(crate) fn sent<M: Machine>(ops: &[Op<M>]) -> impl Iterator<Item = (NodeId, &M::Message)> {
    ops.iter().filter_map(|op| if let Op::Send { to, message } = op { Some((*to, message)) } else { None })
}

pub(crate) fn armed<M: Machine>(ops: &[Op<M>]) -> impl Iterator<Item = M::Timer> {
    ops.iter().filter_map(|op| if let Op::Arm(timer) = op { Some(*timer) } else { None })
}

pub(crate) fn has_write<M: Machine>(ops: &[Op<M>]) -> bool {
    ops.iter().any(|op| matches!(op, Op::Write(_)))
}

/// What would become of the machine after this event, and what it would do.
pub(crate) fn try_step<M: Machine>(machine: &M, event: Event<M>) -> (M, Vec<Op<M>>) {
    let mut copy = machine.clone();
    let mut out = Outbox::new();
    copy.step(event, &mut out);
    (copy, out.drain().collect())
}

/// The machine that would start from this disk.
pub(crate) fn try_restart<M: Machine>(config: &M::Config, disk: &M::Durable) -> M {
    M::restart(config.clone(), disk.clone(), &mut Outbox::new())
}

/// For a mutant of the host: leaves out some operations.
pub(crate) fn without<M: Machine>(mut ops: Vec<Op<M>>, is_dropped: fn(&Op<M>) -> bool) -> Vec<Op<M>> {
    ops.retain(|op| !is_dropped(op));
    ops
}
