//! Switches a cluster to version 2, and records the leader's policy.

use alloc::vec::Vec;

use crate::contract_net::rules::Rules;
use crate::node::NodeId;
use crate::task_market::server::{self, Announcement, Change, Policy, Purpose, VERSION};
use crate::task_market::{Out, TaskServer, Timer};

impl<R: Rules> TaskServer<R> {
    /// A server says what it can read. The leader's own announcement says who the members are.
    pub(super) fn hear(&mut self, announcement: Announcement, out: &mut Out<R>) {
        if self.state.version() == VERSION || announcement.version < VERSION {
            return;
        }
        out.arm(expiry(announcement.node));
        self.announced.insert(announcement.node, announcement);
        let ready = self.announced.keys().copied().filter(|node| node.server().is_ok()).collect();
        let own = self.announced.get(&self.options.node).filter(|own| !own.members.is_empty());
        if own.is_some_and(|own| self.rules().may_upgrade(ready, own.members)) {
            self.upgrade(out);
        }
    }

    /// Records one policy for everything so far, because replicas must not each guess from their own options.
    fn upgrade(&mut self, out: &mut Out<R>) {
        let mut policy = self.options.policy();
        for (node, Announcement { policy: theirs, .. }) in core::mem::take(&mut self.announced) {
            (policy.lease, policy.keep) = (policy.lease.max(theirs.lease), policy.keep.max(theirs.keep));
            out.disarm(expiry(node));
        }
        self.record(
            Change::Upgrade(Policy { lease: self.rules().lease_at_upgrade(policy.lease), ..policy }),
            out,
        );
        self.record_policy(out);
        for (task, mut lease) in self.leases.iter().map(|(task, lease)| (*task, *lease)).collect::<Vec<_>>() {
            let Some(tenure) = self.lessee(task) else { continue };
            let timer = Timer::Lease(task, tenure.epoch, lease.claim);
            self.disarm(timer, out);
            lease.length = self.lease_length(task);
            self.leases.insert(task, lease);
            self.arm(timer, out);
        }
    }

    /// New tasks and awards get this server's options.
    pub(super) fn record_policy(&mut self, out: &mut Out<R>) {
        let own = self.options.policy();
        if self.state.policy().is_some_and(|recorded| recorded != own) {
            self.record(Change::Policy(own), out);
        }
    }
}

fn expiry(node: NodeId) -> server::Timer {
    server::Timer { purpose: Purpose::Announcement(node), duration: 6 * Announcement::INTERVAL }
}
