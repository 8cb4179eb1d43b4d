//! Switches a cluster to version 2, and records the leader's policy.

use alloc::collections::BTreeMap;
use core::time::Duration;

use crate::contract_net::rules::Rules;
use crate::node::{NodeId, NodeSet};
use crate::task_market::server::{self, Announcement, Change, Policy, Purpose, VERSION};
use crate::task_market::{Out, TaskServer, Timer};

/// Who is ready for version 2. Every server in `confirmed` is also in `announced`, and both are empty after the switch.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(crate) struct Upgrade {
    /// The servers that can read version 2.
    announced: BTreeMap<NodeId, Announcement>,
    /// The servers that have announced themselves again after all members had done so.
    confirmed: NodeSet,
}

/// Who can read [`Change::Forget`], according to the announcements since the list was last tidied.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(crate) struct Forgetters {
    ready: NodeSet,
    /// Empty until the leader's own announcement tells them.
    members: NodeSet,
}

impl Forgetters {
    /// A server of release 0.2.0 announces itself when it starts, so a rollback is noticed.
    fn count(&mut self, announcement: Announcement, leader: NodeId) {
        let Announcement { node, version, members, .. } = announcement;
        if version < Announcement::FORGETTING {
            self.ready = self.ready.without(node);
            return;
        }
        self.ready = self.ready.with(node);
        if node == leader {
            self.members = members;
        }
    }

    /// Returns whether all members are ready. Clears the followers' announcements, because a silent
    /// follower may be in the middle of a rollback.
    pub(crate) fn take_consent(&mut self, leader: NodeId) -> bool {
        let are_ready = !self.members.is_empty() && self.ready.intersection(self.members) == self.members;
        self.ready = self.ready.intersection(NodeSet::only(leader));
        are_ready
    }
}

impl Upgrade {
    /// Returns whether the list may switch. The leader's own announcement says who the members are.
    ///
    /// A member may have been rolled back since it was heard. So once all have announced themselves, each has to do that
    /// again. A list that has never had a task doesn't wait for this.
    fn count(&mut self, announcement: Announcement, leader: NodeId, is_new: bool, rules: impl Rules) -> bool {
        self.announced.insert(announcement.node, announcement);
        let members = self.announced.get(&leader).map_or(NodeSet::EMPTY, |own| own.members);
        if members.is_empty() || !rules.may_upgrade(self.announced.keys().copied().collect(), members) {
            self.confirmed = NodeSet::EMPTY;
            return false;
        }
        self.confirmed = self.confirmed.with(announcement.node);
        is_new || rules.may_upgrade(self.confirmed, members)
    }

    pub(crate) fn expire(&mut self, node: NodeId) {
        self.announced.remove(&node);
        self.confirmed = NodeSet::EMPTY;
    }
}

impl<R: Rules> TaskServer<R> {
    /// A server says what it can read.
    pub(crate) fn hear(&mut self, announcement: Announcement, out: &mut Out<R>) {
        let Announcement { node, version, .. } = announcement;
        if version < VERSION || node.server().is_err() {
            return;
        }
        self.forgetters.count(announcement, self.options.node);
        if self.state.version() == VERSION {
            return;
        }
        out.arm(expiry(node));
        if self.upgrade.count(announcement, self.options.node, self.list().version() == 0, self.rules()) {
            self.upgrade(out);
        }
    }

    /// Records one policy for everything so far, because replicas must not each guess from their own options.
    fn upgrade(&mut self, out: &mut Out<R>) {
        let mut policy = self.options.policy();
        for (node, Announcement { policy: theirs, .. }) in core::mem::take(&mut self.upgrade).announced {
            (policy.lease, policy.keep) = (policy.lease.max(theirs.lease), policy.keep.max(theirs.keep));
            out.disarm(expiry(node));
        }
        self.record(
            Change::Upgrade(Policy { lease: self.rules().lease_at_upgrade(policy.lease), ..policy }),
            out,
        );
        self.record_policy(out);
        for (task, mut lease) in self.leases.active().clone() {
            let Some(tenure) = self.lessee(task) else { continue };
            let timer = Timer::Lease(task, tenure.epoch, lease.claim);
            self.disarm(timer, out);
            lease.length = self.lease_length(task);
            self.leases.update(task, lease);
            self.arm(timer, out);
        }
    }

    /// New tasks and awards get this server's options.
    pub(crate) fn record_policy(&mut self, out: &mut Out<R>) {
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
