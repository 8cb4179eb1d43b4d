//! Leadership transfer (thesis 3.10).
//!
//! A transfer has two phases. Each may take an election timeout; then the leader gives up.
//!
//! 1. The leader brings the target up to date. The host can still cancel or redirect the transfer.
//! 2. The leader has sent [`Message::TimeoutNow`], and cannot take that back. It refuses to cancel or redirect
//!    the transfer, unless the host has reported the target as
//!    [unreachable](crate::raft::Input::Unreachable) since its last answer.

use crate::node::{NodeId, NodeSet};
use crate::outbox::Effects;
use crate::raft::ballot::Term;
use crate::raft::election::{Role, Timer};
use crate::raft::entry::Command;
use crate::raft::message::Message;
use crate::raft::progress::{Mode, Progress};
use crate::raft::refusal::{Refusal, Request};
use crate::raft::rules::Rules;
use crate::raft::server::{ForPart, Raft};

impl<T: Command, R: Rules> Raft<T, R> {
    /// Thesis 3.10, 1: the leader accepts no commands and no changes, and brings the target up to date. If this
    /// takes longer than an election timeout, which [`Timer::Quorum`] measures, the leader gives up and returns
    /// to normal work. Another request redirects the transfer, which gets no more time to catch up by that. If
    /// it names the leader itself, the leader stays.
    pub(super) fn transfer_leadership(&mut self, to: NodeId, out: &mut impl Effects<Self>) {
        if let Some(why) = self.reason_against_transfer(to) {
            return self.refuse(Request::Transfer(to), why, out);
        }
        if to == self.config.id {
            return self.end_transfer(Refusal::Cancelled, out);
        }
        let before = self.leading.as_mut().and_then(|leading| leading.transfer.replace(to));
        match before {
            Some(before) => self.refuse(Request::Transfer(before), Refusal::Cancelled, out),
            None => out.arm(Timer::Quorum),
        }
        self.hand_over_if_ready(to, before.is_some(), out);
    }

    fn reason_against_transfer(&self, to: NodeId) -> Option<Refusal> {
        let Some(leading) = &self.leading else {
            return Some(Refusal::NotLeader { leader: self.leader() });
        };
        let may_lead = if to == self.config.id {
            leading.transfer.is_some()
        } else {
            self.rules().may_take_over(to, self.membership().voters())
        };
        if !may_lead {
            return Some(Refusal::NotAVoter(to));
        }
        let target = leading.transfer?;
        let told = self.ready_target(target);
        // A follower with the complete log is probed only after it was reported as unreachable.
        let is_reachable = told.is_some_and(|progress| progress.mode == Mode::Replicate);
        let may_withdraw = self.rules().may_withdraw_transfer(told.is_some(), is_reachable);
        (target == to || !may_withdraw).then_some(Refusal::Transferring { to: target })
    }

    /// Thesis 3.10, 3: once the target has the complete log, the leader tells it to stand for election.
    /// `is_new` is false if the message is only repeated, or if the transfer's timer has just been armed.
    pub(super) fn hand_over_if_ready(&mut self, to: NodeId, is_new: bool, out: &mut impl Effects<Self>) {
        let (term, rules) = (self.term(), self.rules());
        if self.ready_target(to).is_some()
            && let Some(leading) = &mut self.leading
        {
            leading.handed_over = true;
            if rules.restarts_transfer_timeout(is_new) {
                out.arm(Timer::Quorum);
            }
            out.send(to, Message::TimeoutNow { term });
        }
    }

    /// The progress of this server, if it is the target of the transfer and has the complete log. The log does
    /// not grow during a transfer, so between two steps this means that it has been told to stand for election.
    fn ready_target(&self, node: NodeId) -> Option<&Progress> {
        let leading = self.leading.as_ref().filter(|leading| leading.transfer == Some(node))?;
        let (progress, last) = (leading.followers.get(node)?, self.log.last().index);
        self.rules().may_hand_over(progress.matched, last).then_some(progress)
    }

    /// Ends a transfer that has not succeeded. A membership change that has waited for it goes on.
    pub(super) fn end_transfer(&mut self, why: Refusal, out: &mut impl Effects<Self>) {
        if self.election.is_leader()
            && let Some(to) = self.leading.as_mut().and_then(|leading| leading.transfer.take())
        {
            self.refuse(Request::Transfer(to), why, out);
            self.leave_joint(out);
        }
    }

    /// The voter among `candidates` to which a leader leaves the cluster when it steps down. Voters that keep up come first,
    /// then the highest priority, and then the one with most of the log. Of those that have as much, it is the target of a
    /// transfer, or one that has answered lately.
    pub(crate) fn successor(&self, candidates: NodeSet) -> Option<NodeId> {
        let leading = self.leading.as_ref()?;
        // A transfer to a voter that is being removed would be refused.
        let voters = self.membership().voters().incoming.intersection(candidates);
        let others = leading.followers.iter().filter(|(node, _)| voters.contains(*node));
        let is_active = |node| match self.election.role() {
            Role::Leader { active } => active.contains(node),
            Role::Follower { .. } | Role::PreCandidate { .. } | Role::Candidate { .. } => false,
        };
        let best = others.max_by_key(|(node, progress)| {
            // A follower that was reported as unreachable is probed until it answers again. It may have the longest log,
            // and may have answered just before it died, so this test comes first.
            let keeps_up = progress.mode == Mode::Replicate;
            (
                keeps_up,
                self.priority_of(*node),
                progress.matched,
                leading.transfer == Some(*node),
                is_active(*node),
            )
        });
        best.map(|(node, _)| node)
    }

    /// Thesis 3.10, 3: the leader asks this server to take over. The server stands for election at once,
    /// without pre-votes. Its vote requests say that the leader asked for this, so that even servers that
    /// hear the leader vote (4.2.3).
    pub(super) fn handle_timeout_now(&mut self, from: NodeId, term: Term, out: &mut impl Effects<Self>) {
        if self.election.heard_from_leader(from, term, &mut ForPart(out))
            && self.rules().may_stand(self.config.id, self.membership().voters())
        {
            self.election.become_candidate(true, &mut ForPart(out));
        }
    }
}
