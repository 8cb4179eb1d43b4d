//! Measures the machines and their disks.

use std::fmt::Debug;

use althing::contract_net::{Promises, Rules};

use super::Host;

impl<R: Rules> Host<'_, R> {
    /// The size of all machines, disks and timers.
    pub(in crate::queue) fn size(&self) -> usize {
        self.nodes.iter().map(|node| size_of_text(&(&node.machine, &node.disk, &node.timers))).sum()
    }

    /// The size of the manager, its ledger and its timers.
    pub(in crate::queue) fn manager_size(&self) -> usize {
        size_of_text(&(self.manager(), &self.nodes[0].timers))
    }

    /// The disk of each agent.
    pub(in crate::queue) fn promises(&self) -> impl Iterator<Item = &Promises> {
        self.nodes[1..].iter().map(|node| &node.disk.promises)
    }
}

/// It leaves out the digits, because the numbers grow although their types don't.
fn size_of_text(value: &impl Debug) -> usize {
    format!("{value:?}").chars().filter(|letter| !letter.is_ascii_digit()).count()
}
