//! The history that the invariants of an election need.

use alloc::collections::{BTreeMap, BTreeSet};

use crate::machine::{Event, Machine};
use crate::node::{NodeId, NodeSet};
use crate::observe::{Cause, History, Step};
use crate::outbox::Op;
use crate::raft::ballot::{Ballot, Term};
use crate::raft::election::invariants::{hears_leader, is_majority, sticks_to_leader};
use crate::raft::election::message::Message;
use crate::raft::election::rules::Rules;
use crate::raft::election::{Credential, Election, LeaderChanged, Role, Timer};
use crate::relabel::Relabel;

/// The history of an election, as far as the invariants need it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Relabel)]
pub struct Elections {
    /// The leader of each term.
    won: BTreeMap<Term, NodeId>,
    /// The first term that had a second leader.
    split: Option<Term>,
    /// The pre-votes that have reached a pre-candidate and still count, as (term, voter, pre-candidate).
    /// A correct server remembers the same, so this adds no states to an exploration. A record of those that
    /// were sent would add every subset of them.
    pre_votes: BTreeSet<(Term, NodeId, NodeId)>,
    /// The latest term in which a server has voted for itself.
    begun: Term,
    /// The first term that a server began without the pre-votes of a majority, or entered although no server
    /// had begun it.
    unearned: Option<Term>,
    heard: Heard,
    /// Whether a leader went on leading without hearing from a majority.
    led_unheard: bool,
    /// Whether a server helped to replace a leader that it heard.
    disloyal: bool,
}

/// Who has heard from whom, according to the messages that arrived.
///
/// A correct server remembers the same, so this adds no states to an exploration.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Relabel)]
pub struct Heard {
    /// The followers that have heard the leader of their term since their lease last expired.
    leader: NodeSet,
    /// With check-quorum, pairs of a leader and a server. The server's answer of the current term has reached
    /// the leader since its last quorum timeout.
    answers: BTreeSet<(NodeId, NodeId)>,
}

impl Elections {
    /// The leader of this term, if there was one.
    pub fn winner(&self, term: Term) -> Option<NodeId> {
        self.won.get(&term).copied()
    }

    /// The number of terms that had a leader.
    pub fn terms_led(&self) -> usize {
        self.won.len()
    }

    /// Who has heard from whom.
    pub const fn heard(&self) -> &Heard {
        &self.heard
    }

    /// A history that contains only these leaders, to check claims about arbitrary states.
    pub fn of_winners(won: impl IntoIterator<Item = (Term, NodeId)>) -> Self {
        let mut elections = Self::default();
        for (term, leader) in won {
            elections.led(term, leader);
        }
        elections
    }

    /// A history in which the server has heard what it remembers, to check single steps out of arbitrary
    /// states.
    pub fn of_memory<C: Credential, R: Rules>(server: &Election<C, R>) -> Self {
        let (id, mut heard) = (server.id(), Heard::default());
        match server.role() {
            Role::Follower { leader: Some(_) } => heard.leader = NodeSet::only(id),
            Role::Leader { active } if server.config().check_quorum() => {
                heard.answers.extend(active.without(id).iter().map(|from| (id, from)));
            }
            Role::Leader { .. } | Role::Follower { leader: None } => {}
            Role::PreCandidate { .. } | Role::Candidate { .. } => {}
        }
        Self { heard, ..Self::default() }
    }

    pub(super) const fn is_split(&self) -> bool {
        self.split.is_some()
    }

    pub(super) const fn has_unearned_term(&self) -> bool {
        self.unearned.is_some()
    }

    pub(super) const fn has_unheard_leader(&self) -> bool {
        self.led_unheard
    }

    pub(super) const fn is_disloyal(&self) -> bool {
        self.disloyal
    }

    fn led(&mut self, term: Term, leader: NodeId) {
        if *self.won.entry(term).or_insert(leader) != leader {
            self.split = self.split.or(Some(term));
        }
    }

    /// Records a pre-vote that arrives, and judges each term that the server begins in this step.
    fn observe_pre_votes<C: Credential, R: Rules>(&mut self, step: &Step<'_, Election<C, R>>) {
        let id = step.node;
        let before = step.before.durable();

        if let Cause::Event(Event::Message { from, message }) = step.cause
            && *message == (Message::PreVoteReply { term: before.term, granted: true })
        {
            self.pre_votes.insert((before.term, *from, id));
        }

        // A host may report a write in a later step, when its pre-votes are forgotten. So a ballot is judged
        // when it first appears, in memory or on disk.
        let in_memory = matches!(step.cause, Cause::Event(_)).then(|| step.after.durable());
        let written = step
            .performed
            .iter()
            .filter_map(|op| if let Op::Write(ballot) = op { Some(*ballot) } else { None });
        for ballot in written.chain(in_memory) {
            let is_new = ballot.term >= before.term && ballot != before;
            if is_new && ballot.vote == Some(id) {
                self.began(step, ballot.term);
            }
        }

        // The server's own tally can only remove pre-votes from the record, so a wrong tally earns nothing.
        let counted = match step.after.role() {
            Role::PreCandidate { votes } => votes,
            Role::Follower { .. } | Role::Candidate { .. } | Role::Leader { .. } => NodeSet::EMPTY,
        };
        self.pre_votes.retain(|(_, voter, candidate)| *candidate != id || counted.contains(*voter));
    }

    /// A server begins a term. Checks that it has received the pre-votes of a majority. It needs none if
    /// the leader has just told it to stand for election (3.10), which looks like a heartbeat here.
    fn began<C: Credential, R: Rules>(&mut self, step: &Step<'_, Election<C, R>>, term: Term) {
        let (server, id) = (step.before, step.node);
        let earned: NodeSet = self
            .pre_votes
            .iter()
            .filter(|(t, _, candidate)| t.next() == Some(term) && *candidate == id)
            .map(|(_, voter, _)| *voter)
            .chain([id])
            .collect();
        let is_earned = is_majority(earned, server.voters());
        if server.config().pre_vote() && !is_earned && !hears_leader(step) {
            self.unearned = self.unearned.or(Some(term));
        }
    }
}

impl<C: Credential, R: Rules> History<Election<C, R>> for Elections {
    fn observe(&mut self, step: &Step<'_, Election<C, R>>) {
        let id = step.node;
        self.disloyal |= !sticks_to_leader(step, self.heard.has_leader(step));
        self.led_unheard |= self.heard.leads_unheard(step);
        self.heard.observe(step);
        self.observe_pre_votes(step);
        for op in step.performed {
            match op {
                Op::Write(Ballot { term, vote }) if *vote == Some(id) => self.begun = self.begun.max(*term),
                Op::Write(Ballot { term, .. }) if *term > self.begun => {
                    self.unearned = self.unearned.or(Some(*term));
                }
                Op::Output(LeaderChanged { term, leader }) if *leader == Some(id) => self.led(*term, id),
                Op::Send { message: Message::Heartbeat { term }, .. } => self.led(*term, id),
                Op::Write(_) | Op::Sync | Op::Send { .. } => {}
                Op::Arm(_) | Op::Disarm(_) | Op::Output(_) => {}
            }
        }
    }
}

impl Heard {
    /// Whether the server leads, or hears its leader.
    fn has_leader<C: Credential, R: Rules>(&self, step: &Step<'_, Election<C, R>>) -> bool {
        step.before.is_leader() || self.leader.contains(step.node)
    }

    /// Whether a leader keeps leading after a quorum timeout, although no majority has answered it.
    fn leads_unheard<C: Credential, R: Rules>(&self, step: &Step<'_, Election<C, R>>) -> bool {
        let (id, server) = (step.node, step.before);
        let answered = self.answers.iter().filter(|(leader, _)| *leader == id).map(|(_, from)| *from);
        is_quorum_timeout(step)
            && server.config().check_quorum()
            && server.is_leader()
            && step.after.is_leader()
            && !is_majority(answered.chain([id]).collect(), server.voters())
    }

    fn observe<C: Credential, R: Rules>(&mut self, step: &Step<'_, Election<C, R>>) {
        let (id, before, after) = (step.node, step.before, step.after);
        let same_term = before.term() == after.term();
        let hears = match &step.cause {
            Cause::Event(Event::Message { message: Message::Heartbeat { term }, .. })
                if *term >= before.term() =>
            {
                true
            }
            Cause::Event(Event::Timer(Timer::Lease)) | Cause::Restart => false,
            Cause::Event(_) => same_term && self.leader.contains(id),
        };
        let follows = hears && matches!(after.role(), Role::Follower { .. });
        self.leader = if follows { self.leader.with(id) } else { self.leader.without(id) };

        if !(before.is_leader() && after.is_leader() && same_term) || is_quorum_timeout(step) {
            self.answers.retain(|(leader, _)| *leader != id);
        } else if let Cause::Event(Event::Message { from, message: Message::HeartbeatReply { term } }) =
            &step.cause
            && *term == before.term()
            && before.config().check_quorum()
        {
            self.answers.insert((id, *from));
        }
    }
}

fn is_quorum_timeout<C: Credential, R: Rules>(step: &Step<'_, Election<C, R>>) -> bool {
    matches!(step.cause, Cause::Event(Event::Timer(Timer::Quorum)))
}
