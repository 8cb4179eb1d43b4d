//! Rules 4 and 5: a winner acts as soon as a majority knows that all earlier work has stopped.

use super::{Leadership, Message, Renewal, Rules, Tenure, Timer};
use crate::node::{NodeId, NodeSet};
use crate::outbox::Outbox;
use crate::raft::{Election, Term, election};

/// What a voter knows about the leases that it has granted.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) struct Failover {
    /// The latest one. Number 0 stands for those before the start, which were in this term at most.
    pub(super) granted: Renewal,
    /// Whether the work under all of them has stopped. Until then, the [`Timer::Silence`] of `granted` runs.
    pub(super) is_vacant: bool,
    /// The term that this server has handed over, until its application says that the work has stopped.
    pub(super) handed_over: Option<Term>,
}

/// Rule 4.
impl<R: Rules> Leadership<R> {
    /// Grants are not stored, so a server assumes that it has just made one.
    pub(super) fn start_failover(&mut self, out: &mut Outbox<Self>) {
        let granted = Renewal { term: self.election.term(), number: 0 };
        self.failover = Some(Failover { granted, is_vacant: false, handed_over: None });
        out.arm(Timer::Silence(granted));
    }

    pub(super) fn note_grant(&mut self, renewal: Renewal, out: &mut Outbox<Self>) {
        let rules = self.config.rules;
        let Some(failover) = self.failover.as_mut().filter(|it| rules.breaks_silence(renewal, it.granted))
        else {
            return;
        };
        out.disarm(Timer::Silence(failover.granted));
        out.arm(Timer::Silence(renewal));
        failover.granted = renewal;
        failover.is_vacant = false;
    }

    /// Each heartbeat gets these reports, which makes up for lost ones.
    pub(super) fn report_to(&mut self, leader: NodeId, out: &mut Outbox<Self>) {
        let Some(failover) = self.failover else { return };
        self.is_yielding = false; // Another server has taken over.
        if failover.is_vacant {
            out.send(leader, Message::Vacant(self.election.term()));
        }
        self.volunteer(out);
    }

    pub(super) fn end_silence(&mut self, renewal: Renewal, out: &mut Outbox<Self>) {
        let Some(failover) = self.failover.as_mut().filter(|it| it.granted == renewal && !it.is_vacant)
        else {
            return;
        };
        failover.is_vacant = true;
        match self.election.role() {
            election::Role::Follower { leader: Some(leader) } => {
                out.send(leader, Message::Vacant(self.election.term()))
            }
            election::Role::Follower { leader: None }
            | election::Role::PreCandidate { .. }
            | election::Role::Candidate { .. }
            | election::Role::Leader { .. } => self.skip_wait(out),
        }
    }

    pub(super) fn count_vacancy(&mut self, voter: NodeId, term: Term, out: &mut Outbox<Self>) {
        if let Some(tenure) = self.tenure.as_mut().filter(|it| it.latest == Renewal { term, number: 0 }) {
            tenure.vacant = tenure.vacant.with(voter);
            self.skip_wait(out);
        }
    }

    /// Ends a winner's wait, if a majority has reported a vacancy.
    pub(super) fn skip_wait(&mut self, out: &mut Outbox<Self>) {
        let (Some(tenure), Some(failover)) = (&self.tenure, self.failover) else { return };
        let own = if failover.is_vacant { NodeSet::only(self.election.id()) } else { NodeSet::EMPTY };
        if tenure.latest.number == 0
            && self.config.rules.is_vacant(tenure.vacant.union(own), self.config.settings.voters)
        {
            out.disarm(Timer::Wait(tenure.latest.term));
            self.renew(out);
        }
    }
}

/// Rule 5.
impl<R: Rules> Leadership<R> {
    pub(super) fn volunteer(&self, out: &mut Outbox<Self>) {
        if let election::Role::Follower { leader: Some(leader) } = self.election.role()
            && self.is_campaigning
        {
            let term = self.election.term();
            let message = match self.config.priority {
                0 => Message::Volunteer(term),
                priority => Message::VolunteerWithPriority(term, priority),
            };
            out.send(leader, message);
        }
    }

    pub(super) fn note_volunteer(&mut self, voter: NodeId, term: Term, priority: u8, out: &mut Outbox<Self>) {
        let Some(tenure) = self.tenure.as_mut().filter(|it| it.latest.term == term) else { return };
        if priority < tenure.preference.priority {
            return;
        }

        let is_higher = priority > tenure.preference.priority;
        tenure.preference.hear(priority);
        if core::mem::take(&mut tenure.is_successor_stale) || tenure.successor.is_none() || is_higher {
            tenure.successor = Some(voter);
        }

        // Rule 7. This happens on a message and not on a timer, so the successor is known to be alive and to campaign.
        if self.config.rules.is_steady(tenure.preference.timeouts) {
            let tenure = Tenure { successor: Some(voter), ..*tenure };
            self.drive(None, out, Election::resign);
            self.announce_step_down(&tenure, out);
        }
    }

    /// The tenure has ended, and the application was told.
    pub(super) fn hand_over(&mut self, &Tenure { latest, successor, .. }: &Tenure, out: &mut Outbox<Self>) {
        let Some(failover) = &mut self.failover else { return };
        let term = latest.term;
        let has_waited = self.config.rules.may_hand_over(latest);
        if has_waited {
            failover.handed_over = Some(term);
            out.arm(Timer::Grace(term));
        }
        out.arm(Timer::Standby(term));
        self.broadcast(Message::Resigned { term, successor, has_waited }, out);
    }

    /// The tenure has ended for lack of answers, or for a higher priority. The others may still hear this server, and would wait
    /// for their election timers. The application has not chosen this moment, so its work keeps the whole wait.
    pub(super) fn announce_step_down(&self, tenure: &Tenure, out: &mut Outbox<Self>) {
        let Tenure { latest, successor, .. } = *tenure;
        self.broadcast(Message::Resigned { term: latest.term, successor, has_waited: false }, out);
    }

    pub(super) fn hear_resignation(
        &mut self,
        term: Term,
        successor: Option<NodeId>,
        has_waited: bool,
        out: &mut Outbox<Self>,
    ) {
        // The successor's request for a vote may have come first, so this does not depend on the server's term.
        if has_waited && self.awaited_grant(term).is_some() {
            out.arm(Timer::Grace(term));
        }
        if !self.follows_in(term) {
            return;
        }
        // If all candidates stood at once, they would split the vote.
        if successor == Some(self.election.id()) && self.is_campaigning {
            self.drive(None, out, |election, ops| election.become_candidate(true, ops));
        } else {
            self.drive(None, out, Election::resign); // It forgets its leader, and so grants pre-votes.
            out.arm(Timer::Standby(term));
        }
    }

    /// The server that has resigned lets one turn pass. One that only votes may still begin to campaign.
    pub(super) fn stand_in(&mut self, term: Term, out: &mut Outbox<Self>) {
        if !self.follows_in(term) {
            return;
        }
        if core::mem::take(&mut self.is_yielding) || !self.is_campaigning {
            out.arm(Timer::Standby(term));
        } else {
            self.election_timeout(election::Timer::Election, out);
        }
    }

    pub(super) fn announce_stop(&mut self, out: &mut Outbox<Self>) {
        let Some(failover) = &mut self.failover else { return };
        let Some(term) = failover.handed_over else { return };
        failover.handed_over = None;
        self.broadcast(Message::Stopped(term), out);
        self.end_grace(term, out);
    }

    /// All work up to this term has stopped.
    pub(super) fn end_grace(&mut self, term: Term, out: &mut Outbox<Self>) {
        if let Some(granted) = self.awaited_grant(term) {
            out.disarm(Timer::Grace(term));
            out.disarm(Timer::Silence(granted));
            self.end_silence(granted, out);
        }
    }

    /// The latest grant, if its work may still run and ends with the hand-over of this term.
    fn awaited_grant(&self, resigned: Term) -> Option<Renewal> {
        let Failover { granted, is_vacant, .. } = self.failover?;
        (!is_vacant && self.config.rules.hand_over_covers(resigned, granted.term)).then_some(granted)
    }

    fn follows_in(&self, term: Term) -> bool {
        self.failover.is_some()
            && term == self.election.term()
            && matches!(self.election.role(), election::Role::Follower { .. })
    }
}
