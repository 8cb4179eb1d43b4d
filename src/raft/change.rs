//! Membership changes by joint consensus (paper, 6; thesis 4.3).

use crate::outbox::Effects;
use crate::raft::election::Timer;
use crate::raft::entry::{Batch, Command};
use crate::raft::membership::Membership;
use crate::raft::message::Message;
use crate::raft::position::Index;
use crate::raft::progress::Progress;
use crate::raft::refusal::{Refusal, Request};
use crate::raft::rules::Rules;
use crate::raft::server::{ForPart, Raft};

impl<T: Command, R: Rules> Raft<T, R> {
    /// Starts a membership change. Its first step takes effect immediately.
    pub(super) fn change_membership(&mut self, target: Membership, out: &mut impl Effects<Self>) {
        match self.reason_against_change(target) {
            Some(why) => self.refuse(Request::Change, why, out),
            None => {
                let step = self.rules().step_towards(self.membership(), target);
                self.append_as_leader(Batch::Change(step), out);
            }
        }
    }

    fn reason_against_change(&self, target: Membership) -> Option<Refusal> {
        let Some(leading) = &self.leading else {
            return Some(Refusal::NotLeader { leader: self.leader() });
        };
        let (index, current) = self.membership;
        let (settled, committed) =
            (index <= self.commit && !current.is_joint(), self.has_committed_in_term());
        if !target.is_sound() || target.is_joint() {
            Some(Refusal::InvalidMembership)
        } else if let Some(to) = leading.transfer {
            Some(Refusal::Transferring { to })
        } else if !self.rules().may_change(settled, committed) {
            Some(if settled { Refusal::NotReady } else { Refusal::ChangeUnderWay(index) })
        } else if self.log.last().index >= Index::LIMIT {
            Some(Refusal::LogFull)
        } else {
            (target == current).then_some(Refusal::NoChange)
        }
    }

    /// Thesis 4.3: once the joint membership is committed, the current leader completes the change. No
    /// request is needed for this, so the change continues even if the leader that began it is gone.
    pub(super) fn leave_joint(&mut self, out: &mut impl Effects<Self>) {
        let (index, current) = self.membership;
        let transfers = self.leading.as_ref().is_some_and(|leading| leading.transfer.is_some());
        if current.is_joint() && self.rules().may_leave_joint(index, self.commit, transfers) {
            self.append_as_leader(Batch::Change(current.left()), out);
        }
    }

    /// Thesis 4.2.2: a leader that is no longer a voter steps down once that change is committed. It tells
    /// another server to stand for election (3.10), so that the cluster need not wait for a timeout.
    pub(super) fn resign_if_removed(&mut self, out: &mut impl Effects<Self>) {
        let (index, current) = self.membership;
        if self.leading.is_some()
            && self.rules().must_resign(self.config.id, current.voters(), index, self.commit)
        {
            if let Some(successor) = self.successor(current.all()) {
                out.send(successor, Message::TimeoutNow { term: self.term() });
            }
            let before = self.election.status();
            self.election.resign(&mut ForPart(out));
            self.update_leadership(before, out);
        }
    }

    /// Thesis 4.2.2: whether this server must stand for election although it has lost its vote. It may be the
    /// only one that has the entry with that change.
    pub(super) fn is_needed_without_vote(&self) -> bool {
        let (index, current) = self.membership;
        let (_, before) = self.log.membership_or(index.previous(), self.config.initial);
        let (before, now) = (before.voters(), current.voters());
        self.leading.is_none()
            && self.rules().may_campaign_without_vote(self.config.id, before, now, index, self.commit)
    }

    /// Updates everything that depends on the log. The election needs to know its last entry. If an entry
    /// with a membership was appended or deleted, the membership changes too (thesis 4.1).
    pub(super) fn log_changed(&mut self, may_have_changed: bool, out: &mut impl Effects<Self>) {
        if may_have_changed {
            let membership = self.rules().membership(&self.log, self.membership.1, self.config.initial);
            if self.membership != membership {
                self.membership = membership;
                self.update_followers(out);
                if self.election.is_leader() && self.config.options.check_quorum {
                    out.arm(Timer::Quorum); // The new voters have not had time to answer yet.
                }
            }
        }
        self.election.set_credential_and_voters(self.log.last(), self.membership.1.voters());
    }

    /// A leader keeps the progress of all other members, and of no other server.
    pub(super) fn update_followers(&mut self, out: &mut impl Effects<Self>) {
        let (last, current) = (self.log.last().index, self.membership.1);
        let others = current.all().without(self.config.id);
        let Some(leading) = self.leading.as_mut().filter(|_| self.election.is_leader()) else { return };
        let known = leading.followers.keys();
        for node in others.iter().filter(|node| !known.contains(*node)) {
            leading.followers.insert(node, Progress::unknown(last));
        }
        for node in known.iter().filter(|node| !others.contains(*node)) {
            leading.followers.remove(node);
        }
        if known.is_empty() && !others.is_empty() {
            out.arm(Timer::Heartbeat); // While it was alone, it needed no heartbeats.
        }
    }
}
