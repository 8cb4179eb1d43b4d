//! Bugs that show only beyond the explored bounds. The ties must reject each.

use althing::contract_net::{self, Tenure};
use althing::raft::election::{self, Published, Term};
use althing::{NodeSet, paxos};

/// Each allows two leaders in one term.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) enum ElectionBug {
    HalfIsEnoughAboveSixVoters,
    OnlyTheFirst64VotersCount,
    TermsHave8Bits,
    TermsHave32Bits,
    OldVotesCountInOneTerm,
}

impl ElectionBug {
    pub(crate) const ALL: [Self; 5] = [
        Self::HalfIsEnoughAboveSixVoters,
        Self::OnlyTheFirst64VotersCount,
        Self::TermsHave8Bits,
        Self::TermsHave32Bits,
        Self::OldVotesCountInOneTerm,
    ];
}

impl election::Rules for ElectionBug {
    fn wins(&self, votes: NodeSet, voters: NodeSet) -> bool {
        let count = votes.intersection(voters).len();
        match self {
            Self::HalfIsEnoughAboveSixVoters if voters.len() > 6 => count >= voters.len().div_ceil(2),
            Self::OnlyTheFirst64VotersCount => count > voters.intersection(NodeSet::first(64)).len() / 2,
            _ => Published.wins(votes, voters),
        }
    }

    fn is_of_term(&self, reply: Term, current: Term) -> bool {
        match self {
            Self::TermsHave8Bits => reply.get() as u8 == current.get() as u8,
            Self::TermsHave32Bits => reply.get() as u32 == current.get() as u32,
            Self::OldVotesCountInOneTerm if current.get() == 1_000_003 => true,
            _ => Published.is_of_term(reply, current),
        }
    }
}

/// Compares the epochs of reports, and the rounds of Paxos, in 16 bits.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Truncating;

impl contract_net::Rules for Truncating {
    fn report_counts(&self, said: Tenure, current: Tenure) -> bool {
        said.agent == current.agent && said.epoch.get() as u16 == current.epoch.get() as u16
    }
}

impl paxos::Rules for Truncating {
    fn may_accept(&self, ballot: paxos::Ballot, promised: Option<paxos::Ballot>) -> bool {
        promised.is_none_or(|it| (ballot.round as u16, ballot.node) >= (it.round as u16, it.node))
    }
}
