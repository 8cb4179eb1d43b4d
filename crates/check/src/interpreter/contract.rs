//! The property `Contract`: see [`Cluster::new`](crate::Cluster::new).

use std::sync::atomic::Ordering;

use althing::machine::Machine;
use althing::node::NodeId;
use althing::observe::History;
use althing::outbox::Op;

use crate::base::panics::catch;
use crate::base::unflushed;
use crate::faults::cell::Cell;
use crate::interpreter::Interpreter;
use crate::trace::describe_effects;

/// A step with two equally likely outcomes passes this many runs once in 5·10¹¹ checks.
const MAX_RUNS: usize = 40;

/// The `n`th distinct step of a search runs `RUN_BUDGET / n` times, but at least twice.
const RUN_BUDGET: usize = 4096;

/// A node after a step or a start, and the operations that it asks for.
pub(super) type Ran<M> = (Cell<M>, Vec<Op<M>>);

impl<M: Machine, H: History<M>> Interpreter<M, H> {
    /// Runs a step or a start several times. Its outcome is reused, so it must always be the same.
    ///
    /// # Errors
    /// The panic, or two outcomes that differ.
    pub(super) fn repeated(&self, run: &dyn Fn() -> Ran<M>) -> Result<Ran<M>, String> {
        let runs = match self.is_thorough.load(Ordering::Relaxed) {
            true => (RUN_BUDGET / (self.values.deeds() + 1)).clamp(2, MAX_RUNS),
            false => 2,
        };
        unflushed::take();
        let once = catch(run)?;
        self.note_unflushed();
        for _ in 1..runs {
            let again = catch(run)?;
            if again != once {
                return Err(self.difference(&once, &again));
            }
        }
        Ok(once)
    }

    /// Adds a caveat if a step has left writes in a storage since the last call of [`unflushed::take`].
    pub(super) fn note_unflushed(&self) {
        if unflushed::take() > 0 {
            self.note(
                "a step wrote to a storage without flush(), so those writes did not reach the disk, and no crash came \
                 between them; call flush() in start and in step",
            );
        }
    }

    #[cold]
    fn difference(&self, once: &Ran<M>, again: &Ran<M>) -> String {
        let told = |(cell, ops): &Ran<M>| {
            let effects: Vec<_> = ops.iter().map(|op| self.cluster.codecs.effect(op)).collect();
            format!("does: {}; now: {:?}", describe_effects(&effects, true), cell.machine)
        };
        let mut both = [told(once), told(again)];
        both.sort();
        let [one, other] = both;
        format!(
            "does something else when it is repeated, as if it used a HashMap, a clock or a random number\n\
             one run {one}\nanother {other}"
        )
    }

    /// What is wrong with these operations, or with the node after them.
    pub(super) fn broken_contract(&self, after: &Cell<M>, ops: &[Op<M>]) -> Option<String> {
        let node = after.node;
        self.misdirected(node, ops).or_else(|| {
            match catch(|| (after.machine.durable(), after.disk_at_last())) {
                Ok((durable, disk)) => (durable != disk).then(|| {
                    format!(
                        "durable() of {node} returns {durable:?}, but its writes leave {disk:?} on the disk; \
                     change durable state only with Persistent::record"
                    )
                }),
                Err(panic) => Some(format!("durable() or Durable::apply {panic}")),
            }
        })
    }

    /// The first message that this node sends to itself, or to a node that does not exist.
    pub(super) fn misdirected(&self, node: NodeId, ops: &[Op<M>]) -> Option<String> {
        ops.iter().find_map(|op| match op {
            Op::Send { to, message } if *to == node => Some(format!("{node} sends {message:?} to itself")),
            Op::Send { to, message } if to.index() >= self.settings.nodes => {
                let all = self.cluster.nodes();
                Some(format!("{node} sends {message:?} to {to}, which does not exist: the nodes are {all:?}"))
            }
            Op::Send { .. } | Op::Write(_) | Op::Sync | Op::Arm(_) | Op::Disarm(_) | Op::Output(_) => None,
        })
    }
}
