//! Where a crash can interrupt the operations of a step or a start.
//!
//! [The contract](althing::machine) allows a crash between any two operations. The disk then has every write up to the last
//! sync, and the first few of the later ones. Three kinds of point need no exploring:
//!
//! - Timers die with the node, so a crash before `Arm` or `Disarm` is the same as one after it.
//! - If the node has sent and output nothing since a write, losing that write is the same as crashing before it.
//! - A step that has left no trace has not happened. `space/crashes.rs` handles the message that it may have used up.
//!
//! A crash before a send or an output leaves the same node as a crash before the next write, or after the step. That later
//! crash is its *cover*. With the default network, the cover's extra messages may never arrive, so only an observer can tell
//! the two apart. Such a point is *optional*: it is explored wherever it violates a property of steps, or leaves another
//! history than its cover does. The interpreter computes both, and assumes nothing about what observers look at.

use althing::machine::Machine;
use althing::node::NodeId;
use althing::outbox::Op;

/// An action names a point with one byte.
const MAX_POINTS: usize = 256;

/// In [`Action::Restart`](crate::Action::Restart), a first start or the end of an outage, without a crash. Crashes have lower numbers.
pub(crate) const FIRST_START: u8 = u8::MAX - 1;

/// An operation without its contents, so that this module is compiled once for all machines.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum OpKind {
    Write,
    Sync,
    Send(NodeId),
    Timer,
    Output,
}

impl OpKind {
    pub(crate) fn of<M: Machine>(op: &Op<M>) -> Self {
        match op {
            Op::Write(_) => Self::Write,
            Op::Sync => Self::Sync,
            Op::Send { to, .. } => Self::Send(*to),
            Op::Arm(_) | Op::Disarm(_) => Self::Timer,
            Op::Output(_) => Self::Output,
        }
    }

    /// Whether it leaves the node.
    pub(crate) fn is_external(self) -> bool {
        matches!(self, Self::Send(_) | Self::Output)
    }

    /// Whether it can outlast a crash.
    pub(crate) fn leaves_trace(self) -> bool {
        self == Self::Write || self.is_external()
    }
}

#[derive(Clone, Copy)]
pub(crate) struct CrashPoint {
    /// How many operations are performed before the crash.
    pub(crate) performed: usize,
    /// How many of the writes that no sync has followed reach the disk.
    pub(crate) kept: usize,
}

/// A point that only an observer can tell from its cover.
pub(crate) struct Optional {
    pub(crate) point: CrashPoint,
    /// `None` if the cover is a crash after the step.
    pub(crate) cover: Option<CrashPoint>,
    /// Whether it lies within a run of messages to several nodes. Their order goes by name, which is not symmetric.
    pub(crate) splits_broadcast: bool,
    /// Whether it violates a property of steps. The interpreter sets this.
    pub(crate) violates: bool,
}

/// The points of one step. An action names a point by its index in `required`, followed by `optional`.
#[derive(Default)]
pub(crate) struct CrashPoints {
    pub(crate) required: Vec<CrashPoint>,
    pub(crate) optional: Vec<Optional>,
    /// If `required` is only a sample, the number of all points and their limit.
    pub(crate) excess: Option<(usize, usize)>,
    /// Whether the node can crash at these points and then restart.
    pub(crate) can_restart: bool,
    /// Whether the node can stop for good at these points.
    pub(crate) can_stop: bool,
    /// How many operations come before the first that leaves a trace.
    traceless: usize,
}

impl CrashPoints {
    /// The points between two steps of a node with this many writes behind.
    pub(crate) fn between_steps(unsynced: usize) -> Self {
        let required = (0..=unsynced).map(|kept| CrashPoint { performed: 0, kept }).collect();
        Self { required, ..Self::default() }.thinned(FIRST_START.into())
    }

    /// The points within these operations, which follow `unsynced` writes behind. Without covers, no point is optional.
    pub(crate) fn within(ops: &[OpKind], unsynced: usize, is_start: bool, has_covers: bool) -> Self {
        // Only a dishonest host has a sync that does not follow a write.
        let changes_disk = |next: usize| {
            ops[next] == OpKind::Write || ops[next] == OpKind::Sync && ops[next - 1] != OpKind::Write
        };
        let traceless = ops.iter().take_while(|op| !op.leaves_trace()).count();
        let mut points = Self { traceless, ..Self::default() };
        for performed in 1..ops.len() {
            let is_distinct =
                performed > traceless && (changes_disk(performed) || ops[performed].is_external());
            // Stored traces may name these points, even if they are not distinct.
            let may_be_stored = !is_start && (!has_covers || ops[performed] == OpKind::Write);
            if !is_distinct && !may_be_stored {
                continue;
            }
            for kept in survivors(&ops[..performed], unsynced) {
                let point = CrashPoint { performed, kept };
                if !has_covers || changes_disk(performed) {
                    points.required.push(point);
                    continue;
                }
                let cover = (performed..ops.len()).find(|next| changes_disk(*next));
                points.optional.push(Optional {
                    point,
                    cover: cover.map(|performed| CrashPoint { performed, kept }),
                    splits_broadcast: splits_broadcast(ops, performed),
                    violates: false,
                });
            }
        }
        points.thinned(if is_start { usize::from(FIRST_START) - 1 } else { MAX_POINTS })
    }

    /// Keeps an even sample if there are too many required points. That is enough for a walk, but fails a search.
    fn thinned(mut self, limit: usize) -> Self {
        let count = self.required.len();
        if count > limit {
            self.excess = Some((count, limit));
            self.required = self.required.into_iter().step_by(count.div_ceil(limit)).collect();
        }
        self
    }

    /// Whether the step has left a trace by the point with this index.
    pub(crate) fn has_trace(&self, index: usize) -> bool {
        self.get(index).performed > self.traceless
    }

    pub(crate) fn get(&self, index: usize) -> CrashPoint {
        self.required.get(index).copied().unwrap_or_else(|| self.optional[index - self.required.len()].point)
    }
}

/// The numbers of unsynced writes that can survive a crash after these operations, and that make a difference.
fn survivors(performed: &[OpKind], unsynced: usize) -> impl Iterator<Item = usize> {
    let sync = performed.iter().rposition(|op| *op == OpKind::Sync);
    let (earlier, ops) = sync.map_or((unsynced, performed), |place| (0, &performed[place + 1..]));
    let writes = |ops: &[OpKind]| earlier + ops.iter().filter(|op| **op == OpKind::Write).count();
    let exposed = ops.iter().rposition(|op| op.is_external()).map_or(0, |last| writes(&ops[..last]));
    (0..exposed).chain([writes(ops)])
}

fn splits_broadcast(ops: &[OpKind], performed: usize) -> bool {
    let OpKind::Send(next) = ops[performed] else { return false };
    let is_in_run = |op: &&OpKind| matches!(op, OpKind::Send(_) | OpKind::Timer);
    let before = ops[..performed].iter().rev().take_while(is_in_run);
    let after = ops[performed..].iter().take_while(is_in_run);
    before.clone().any(|op| op.is_external())
        && before.chain(after).any(|op| matches!(op, OpKind::Send(to) if *to != next))
}
