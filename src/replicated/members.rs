//! How a change of the members that an operator wants becomes inputs, one after another.

use crate::hosted::{Change, Obstacle};
use crate::node::{NodeId, NodeSet};
use crate::quorum::is_majority;
use crate::raft::Membership;
use crate::raft::progress::Mode;
use crate::replicated::message::Input;
use crate::replicated::replica::{Replicable, Replicated};
use crate::replicated::rules::Rules;

impl<M: Replicable, R: Rules> Replicated<M, R> {
    /// The next input on the way to the wanted members, or what stands in the way. `None` if the members are as wanted.
    ///
    /// This depends only on the log and on who is up. So another leader can go on with a change, and an operator can
    /// repeat one that was interrupted.
    pub(super) fn next_step(
        &self,
        change: Change,
        reachable: NodeSet,
    ) -> Result<Option<Input<M::Input>>, Obstacle> {
        let (raft, current) = (&self.raft, self.raft.membership());
        if !raft.has_committed_in_term() || raft.leading().is_none_or(|leading| leading.transfer().is_some())
        {
            return Err(Obstacle::NoLeader);
        }
        if current.is_joint() || raft.membership_index() > raft.commit() {
            return Err(Obstacle::UnderWay);
        }
        let (old, learners) = (current.voters().incoming, current.learners());
        let new = change.add.filter(|node| !old.contains(*node));
        let voters = without(new.map_or(old, |new| old.with(new)), change.remove);
        if voters != old {
            // In a cluster of one or two, the new server is always needed.
            let needed = new.filter(|_| old.len() <= 2);
            self.check_voters(voters, change, needed, reachable)?;
        }
        if let Some(new) = new {
            if !reachable.contains(new) {
                return Err(Obstacle::Unreachable(new));
            }
            // First it gets the log, and then a vote. Otherwise, the others might have to wait for it.
            if !learners.contains(new) {
                return Ok(members(old, learners.with(new)));
            }
            self.has_log(new)?;
        }
        let learners = without(without(learners, new), change.remove);
        if (voters, learners) == (old, current.learners()) {
            return Ok(None);
        }
        // Another leader removes this one. So nobody waits while there is none.
        match raft.successor(reachable) {
            Some(successor) if change.remove == Some(raft.id()) => Ok(Some(Input::Transfer(successor))),
            _ => Ok(members(voters, learners)),
        }
    }

    /// Whether the cluster could go on with these voters, even if a new one dies at once. `new` counts as up.
    fn check_voters(
        &self,
        voters: NodeSet,
        change: Change,
        new: Option<NodeId>,
        reachable: NodeSet,
    ) -> Result<(), Obstacle> {
        if let (Some(_), Some(gone)) = (change.add, change.remove)
            && !self.raft.membership().contains(gone)
        {
            return Err(Obstacle::NotAMember(gone));
        }
        if let Some(gone) = change.remove
            && voters.is_empty()
        {
            return Err(Obstacle::LastVoter(gone));
        }
        let is_up = |node: &NodeId| {
            *node == self.raft.id()
                || Some(*node) == new
                || reachable.contains(*node) && self.has_log(*node).is_ok()
        };
        let up: NodeSet = voters.iter().filter(is_up).collect();
        if is_majority(up, voters) {
            return Ok(());
        }

        // A new leader is ready as soon as a majority has answered, so a healthy voter's reply may still be in flight.
        // Return `Unreachable`, which the host retries briefly. `Behind` is retried for ever, and the voter may be stuck.
        let awaited = self.probed_followers().intersection(voters).intersection(reachable);
        if is_majority(up.union(awaited), voters)
            && let Some(node) = awaited.iter().find(|node| !up.contains(*node))
        {
            return Err(Obstacle::Unreachable(node));
        }
        Err(Obstacle::NoMajority { up: up.len(), voters: voters.len() })
    }

    /// The followers that have yet to confirm where their logs match the leader's.
    fn probed_followers(&self) -> NodeSet {
        let followers = self.raft.leading().into_iter().flat_map(|leading| leading.followers());
        let probed = followers.filter(|(_, progress)| matches!(progress.mode, Mode::Probe { .. }));
        probed.map(|(node, _)| node).collect()
    }

    /// Whether a follower lacks no more than what fits into a message.
    fn has_log(&self, node: NodeId) -> Result<(), Obstacle> {
        let (all, limits) = (self.raft.commit(), self.raft.config().limits());
        let mut followers = self.raft.leading().into_iter().flat_map(|leading| leading.followers());
        let progress = followers.find(|(follower, _)| *follower == node).map(|(_, progress)| *progress);
        let has = progress.map_or(0, |progress| progress.matched.get());
        let is_close = all.get().saturating_sub(has) <= limits.message_entries;
        if is_close && progress.is_some_and(|progress| progress.mode == Mode::Replicate) {
            Ok(())
        } else {
            Err(Obstacle::Behind { node, has, all: all.get() })
        }
    }
}

fn without(nodes: NodeSet, node: Option<NodeId>) -> NodeSet {
    node.map_or(nodes, |node| nodes.without(node))
}

fn members<I>(voters: NodeSet, learners: NodeSet) -> Option<Input<I>> {
    Membership::new(voters, learners).ok().map(Input::Change)
}
