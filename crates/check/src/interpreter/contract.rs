//! The property `Contract`: see [`Cluster::new`](crate::Cluster::new).

use std::fmt::Debug;
use std::sync::atomic::Ordering;

use althing::node::{NodeId, NodeSet};

use crate::base::panics::catch;
use crate::base::unflushed;
use crate::interpreter::Interpreter;
use crate::interpreter::machines::Ran;
use crate::space::gaps;
use crate::trace::describe_effects;

/// A step with two equally likely outcomes passes this many runs once in 5·10¹¹ checks.
const MAX_RUNS: usize = 40;

/// The `n`th distinct step of a search runs `RUN_BUDGET / n` times, but at least twice.
const RUN_BUDGET: usize = 4096;

impl Interpreter {
    /// Runs a step or a start several times. Its outcome is reused, so it must always be the same.
    ///
    /// # Errors
    /// The panic, or two outcomes that differ.
    pub(super) fn repeated(&self, run: &dyn Fn() -> Ran) -> Result<Ran, String> {
        let runs = match self.is_thorough.load(Ordering::Relaxed) {
            true => (RUN_BUDGET / (self.values.deeds() + 1)).clamp(2, MAX_RUNS),
            false => 2,
        };
        unflushed::take();
        let once = catch(run)?;
        self.note_unflushed();
        for _ in 1..runs {
            let again = catch(run)?;
            if again.0 != once.0 || !self.machines.are_equal(again.1.all(), once.1.all()) {
                return Err(self.difference(&once, &again));
            }
        }
        Ok(once)
    }

    /// Adds a caveat if a step has left writes in a storage since the last call of [`unflushed::take`].
    pub(super) fn note_unflushed(&self) {
        if unflushed::take() > 0 {
            self.note(gaps::unflushed_storage());
        }
    }

    #[cold]
    fn difference(&self, once: &Ran, again: &Ran) -> String {
        let told = |(cell, ops): &Ran| {
            let effects = self.machines.write_effects(ops.all());
            format!(
                "does: {}; now: {:?}",
                describe_effects(&effects, true),
                self.machines.parts(cell).machine
            )
        };
        let mut both = [told(once), told(again)];
        both.sort();
        let [one, other] = both;
        format!(
            "does something else when it is repeated, as if it used a HashMap, a clock or a random number\n\
             one run {one}\nanother {other}"
        )
    }
}

/// Describes a message that a node sends to itself, or to a node that does not exist.
pub(super) fn misdirected(node: NodeId, message: &dyn Debug, to: NodeId, nodes: usize) -> String {
    if to == node {
        return format!(
            "{node} sends {message:?} to itself, but no host delivers such a message; handle it in the same step \
             instead, and send only to the other nodes. In a `Wiring`, `part::deliver` does that"
        );
    }
    let all = NodeSet::first(nodes as u8);
    format!("{node} sends {message:?} to {to}, which does not exist: the nodes are {all:?}")
}

/// Describes a machine whose durable state differs from its disk.
pub(super) fn unrecorded(node: NodeId, durable: &dyn Debug, disk: &dyn Debug) -> String {
    format!(
        "durable() of {node} returns {durable:?}, but its writes leave {disk:?} on the disk; \
         change durable state only with Persistent::record. If the disk is a tuple, also check that each `Wiring`, \
         restart() and durable() use the same field for a part"
    )
}

/// Describes a panic in the comparison of a machine's durable state with its disk.
pub(super) fn unreadable(panic: &str) -> String {
    format!("durable() or Durable::apply {panic}")
}
