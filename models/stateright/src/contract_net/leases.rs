//! The order in which the leases of the contractors and of the manager begin.
//!
//! Each side has its own lease for an award: the contractor's begins when it sends a claim, and the manager's when it
//! grants that claim. The contractor's lease is shorter. So if it begins first, it also ends first:
//!
//! ```text
//! contractor   claim sent ----------------------| stops the work
//! manager            claim granted ---------------------------| awards the task again
//! ```
//!
//! A lease begins when its timer is armed, so this order needs no clock.

use std::collections::BTreeMap;

use althing::NodeId;
use althing::contract_net::{Claim, TaskId};

/// The contractors' leases whose timers are running.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Leases(BTreeMap<Lease, Backing>);

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(super) struct Lease {
    pub(super) holder: NodeId,
    pub(super) task: TaskId,
    pub(super) claim: Claim,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Backing {
    /// The manager has not granted the claim yet, so its lease may expire before this one.
    Pending,
    /// The manager's lease started later, so this one expires first.
    Backed,
}

impl Leases {
    /// Whether this contractor holds a lease on the task that will expire before the manager's lease.
    pub(super) fn cover(&self, holder: NodeId, task: TaskId) -> bool {
        self.0.iter().any(|(lease, &backing)| {
            lease.holder == holder && lease.task == task && backing == Backing::Backed
        })
    }

    /// Re-arming a timer postpones its expiry, so the lease becomes pending again.
    pub(super) fn begin(&mut self, lease: Lease) {
        self.0.insert(lease, Backing::Pending);
    }

    /// The manager begins its lease for this claim. It outlasts the holder's running leases for this and earlier claims.
    pub(super) fn back(&mut self, granted: Lease) {
        let first = Lease { claim: Claim::default(), ..granted };
        for (_, backing) in self.0.range_mut(first..=granted) {
            *backing = Backing::Backed;
        }
    }

    pub(super) fn end(&mut self, lease: Lease) {
        self.0.remove(&lease);
    }

    pub(super) fn end_all_of(&mut self, holder: NodeId) {
        self.0.retain(|lease, _| lease.holder != holder);
    }
}
