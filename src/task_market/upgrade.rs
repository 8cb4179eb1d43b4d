//! Switches a cluster to version 2, and records the leader's policy.

use alloc::vec::Vec;
use core::time::Duration;

use crate::contract_net::rules::Rules;
use crate::node::{NodeId, NodeSet};
use crate::task_market::server::{self, Announcement, Change, Policy, Purpose, VERSION};
use crate::task_market::{Out, TaskServer, Timer};

impl<R: Rules> TaskServer<R> {
    /// A server says what it can read. The leader's own announcement says who the members are.
    ///
    /// A member may have been rolled back since it was heard. So once all have announced themselves, each has to do that
    /// again. A list that has never had a task doesn't wait for this.
    pub(super) fn hear(&mut self, announcement: Announcement, out: &mut Out<R>) {
        let Announcement { node, version, .. } = announcement;
        if self.state.version() == VERSION || version < VERSION || node.server().is_err() {
            return;
        }
        out.arm(expiry(node));
        self.announced.insert(node, announcement);
        let (rules, own) = (self.rules(), self.announced.get(&self.options.node));
        let members = own.map_or(NodeSet::EMPTY, |own| own.members);
        if members.is_empty() || !rules.may_upgrade(self.announced.keys().copied().collect(), members) {
            self.confirmed = NodeSet::EMPTY;
            return;
        }
        self.confirmed = self.confirmed.with(node);
        if self.list().version() == 0 || rules.may_upgrade(self.confirmed, members) {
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
        self.confirmed = NodeSet::EMPTY;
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

/// The timer at which an announcement expires.
fn expiry(node: NodeId) -> server::Timer {
    server::Timer { purpose: Purpose::Announcement(node), duration: Duration::from_secs(3) }
}
