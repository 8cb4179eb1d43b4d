//! The broken rules of the mutants. The proofs compile this file too, so it needs only the library.

use althing::node::{NodeId, NodeSet};
use althing::raft::election::{Ballot, Credential, Published, Role, Rules, Term};
use althing::relabel::Relabel;

/// The published rules with one of them broken.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Relabel)]
pub enum Broken {
    /// No rule is broken: for mutants of the host.
    Nothing,
    /// 5.1: a server ignores newer terms.
    IsNewer,
    /// 5.1: a server treats every term as newer.
    IsNewerAlways,
    /// 5.1: a server treats earlier terms like newer ones.
    IsNewerIfOther,
    /// 5.1: stale requests are handled like current ones.
    IsStale,
    /// 5.2: replies from older terms count.
    IsOfTerm,
    /// Figure 2: a server that changes its role forgets its vote.
    BallotEntering,
    /// 5.2: a server votes for several candidates in a term.
    MayVoteFor,
    /// 5.2: a candidate that repeats its request is refused the vote that it already has.
    MayVoteForAgain,
    /// 5.4.1: a server votes for candidates that are less up-to-date than itself.
    IsUpToDate,
    /// Thesis 4.2.3 and 9.6: a server helps to depose a leader that it still hears.
    SticksToLeader,
    /// Thesis 4.2.3: a follower takes over the newer term of a late answer, and forgets its leader.
    HeedsAnswers,
    /// Thesis 9.6: a pre-candidate already begins the next term.
    TermToStandIn,
    /// 5.2: a vote that arrives twice counts twice.
    Tally,
    /// 5.2: half of the votes are enough.
    Wins,
    /// 5.2: no number of votes is enough.
    WinsNever,
    /// Thesis 6.2: a leader keeps leading even if it hears from nobody.
    KeepsLeading,
}

impl Rules for Broken {
    fn is_newer(&self, seen: Term, current: Term) -> bool {
        match self {
            Self::IsNewer => false,
            Self::IsNewerAlways => true,
            Self::IsNewerIfOther => seen != current,
            _ => Published.is_newer(seen, current),
        }
    }

    fn is_stale(&self, seen: Term, current: Term) -> bool {
        *self != Self::IsStale && Published.is_stale(seen, current)
    }

    fn is_of_term(&self, reply: Term, current: Term) -> bool {
        *self == Self::IsOfTerm && reply < current || Published.is_of_term(reply, current)
    }

    fn ballot_entering(&self, term: Term, ballot: Ballot) -> Ballot {
        let entering = Published.ballot_entering(term, ballot);
        if *self == Self::BallotEntering { Ballot { vote: None, ..entering } } else { entering }
    }

    fn may_vote_for(&self, candidate: NodeId, vote: Option<NodeId>) -> bool {
        match self {
            Self::MayVoteFor => true,
            Self::MayVoteForAgain => vote.is_none(),
            _ => Published.may_vote_for(candidate, vote),
        }
    }

    fn is_up_to_date<C: Credential>(&self, candidate: &C, own: &C) -> bool {
        *self == Self::IsUpToDate || Published.is_up_to_date(candidate, own)
    }

    fn sticks_to_leader(&self, leader: Option<NodeId>, transfer: bool) -> bool {
        *self != Self::SticksToLeader && Published.sticks_to_leader(leader, transfer)
    }

    fn accepts_answers(&self, role: Role) -> bool {
        *self == Self::HeedsAnswers || Published.accepts_answers(role)
    }

    fn term_to_stand_in(&self, current: Term, pre_vote: bool) -> Option<Term> {
        match self {
            Self::TermToStandIn if pre_vote => current.next().or(Some(current)),
            _ => Published.term_to_stand_in(current, pre_vote),
        }
    }

    fn tally(&self, votes: NodeSet, voter: NodeId) -> NodeSet {
        if *self == Self::Tally && votes.contains(voter) {
            // Like a plain counter, which adds one whoever the voter is.
            let uncounted = NodeSet::first(NodeId::LIMIT).iter().find(|node| !votes.contains(*node));
            return uncounted.map_or(votes, |node| votes.with(node));
        }
        Published.tally(votes, voter)
    }

    fn wins(&self, votes: NodeSet, voters: NodeSet) -> bool {
        match self {
            Self::Wins => 2 * votes.intersection(voters).len() >= voters.len(),
            Self::WinsNever => false,
            _ => Published.wins(votes, voters),
        }
    }

    fn keeps_leading(&self, active: NodeSet, voters: NodeSet) -> bool {
        *self == Self::KeepsLeading || Published.keeps_leading(active, voters)
    }
}
