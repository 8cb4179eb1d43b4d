//! Protocols with one deliberate bug. If a check misses such a *mutant*, it would miss the same bug in the real code.

use std::{env, process};

use althing::contract_net::{self, Epoch, Phase, Tenure};
use althing::raft::election::{self, Ballot, Term};
use althing::{NodeId, NodeSet};

/// A bug in Raft's election.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum ElectionMutant {
    /// A server votes for every candidate that asks.
    SecondVote,
    /// A server forgets its vote when it becomes a follower within a term.
    StepDownForgetsVote,
    /// A candidate counts votes from earlier terms.
    OldVote,
    /// Half of the votes win, which matters only with an even number of servers.
    HalfQuorum,
    /// A vote that arrives twice counts twice, which matters only if the network repeats messages.
    DuplicateVote,
}

impl ElectionMutant {
    /// Every mutant, with its name.
    pub const ALL: [(&str, Self); 5] = [
        ("second-vote", Self::SecondVote),
        ("step-down-forgets-vote", Self::StepDownForgetsVote),
        ("old-vote", Self::OldVote),
        ("half-quorum", Self::HalfQuorum),
        ("duplicate-vote", Self::DuplicateVote),
    ];
}

impl election::Rules for ElectionMutant {
    fn may_vote_for(&self, candidate: NodeId, vote: Option<NodeId>) -> bool {
        *self == Self::SecondVote || election::Published.may_vote_for(candidate, vote)
    }

    fn ballot_entering(&self, term: Term, ballot: Ballot) -> Ballot {
        let mut entered = election::Published.ballot_entering(term, ballot);
        if *self == Self::StepDownForgetsVote {
            entered.vote = None;
        }
        entered
    }

    fn is_of_term(&self, reply: Term, current: Term) -> bool {
        *self == Self::OldVote || election::Published.is_of_term(reply, current)
    }

    fn wins(&self, votes: NodeSet, voters: NodeSet) -> bool {
        if *self == Self::HalfQuorum {
            return 2 * votes.len() >= voters.len();
        }
        election::Published.wins(votes, voters)
    }

    fn tally(&self, votes: NodeSet, voter: NodeId) -> NodeSet {
        if *self == Self::DuplicateVote && votes.contains(voter) {
            // A set cannot hold a voter twice, so the repeated vote is credited to another server.
            let uncounted = NodeSet::first(NodeId::LIMIT).iter().find(|id| !votes.contains(*id));
            return votes.with(uncounted.unwrap_or(voter));
        }
        election::Published.tally(votes, voter)
    }
}

/// A bug in the contract net's manager.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum ContractNetMutant {
    /// The manager takes bids for a task that it has awarded.
    AwardedTwice,
    /// The manager takes bids for a task that is done, which matters only in runs with results.
    AwardedWhenDone,
    /// Every award has the same epoch.
    SameEpochAgain,
    /// A failure under an old award releases the current one.
    LateFailure,
    /// A former holder still gets `Go`.
    LateClaim,
}

impl ContractNetMutant {
    /// Every mutant, with its name.
    pub const ALL: [(&str, Self); 5] = [
        ("awarded-twice", Self::AwardedTwice),
        ("awarded-when-done", Self::AwardedWhenDone),
        ("same-epoch-again", Self::SameEpochAgain),
        ("late-failure", Self::LateFailure),
        ("late-claim", Self::LateClaim),
    ];
}

impl contract_net::Rules for ContractNetMutant {
    fn is_open(&self, phase: Phase) -> bool {
        match (self, phase) {
            (Self::AwardedTwice, Phase::Awarded) | (Self::AwardedWhenDone, Phase::Done) => true,
            _ => contract_net::Published.is_open(phase),
        }
    }

    fn award_epoch(&self, latest: Epoch) -> Option<Epoch> {
        if *self == Self::SameEpochAgain {
            return Some(Epoch::new(1));
        }
        contract_net::Published.award_epoch(latest)
    }

    fn report_counts(&self, said: Tenure, current: Tenure) -> bool {
        *self == Self::LateFailure || contract_net::Published.report_counts(said, current)
    }

    fn claim_counts(&self, said: Tenure, current: Tenure) -> bool {
        *self == Self::LateClaim || contract_net::Published.claim_counts(said, current)
    }
}

/// For the fuzz targets: the mutant that the variable `ALTHING_MUTANT` names, if it is set. An unknown name ends the
/// process with exit code 2, because fuzzing the real protocol instead would look as if the mutant had survived.
pub fn from_env<M: Copy>(mutants: &[(&str, M)]) -> Option<M> {
    let wanted = env::var_os("ALTHING_MUTANT").filter(|name| !name.is_empty())?;
    if let Some(&(_, mutant)) = mutants.iter().find(|(name, _)| wanted == *name) {
        return Some(mutant);
    }

    let names: Vec<_> = mutants.iter().map(|(name, _)| *name).collect();
    eprintln!("error: ALTHING_MUTANT is {wanted:?}, but the mutants of this target are {}", names.join(", "));
    process::exit(2)
}
