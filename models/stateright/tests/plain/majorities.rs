//! A leader needs a majority of the votes of its own term.
//!
//! If a candidate keeps its votes for the next term, two leaders need four servers, two terms and two candidates. That is
//! too large for a quick search, and too unlikely for random runs. But one candidate is enough to break the rule above.

use std::collections::{BTreeMap, BTreeSet};

use althing::raft::election::{Ballot, Config, Election, Message, Published, Term, Timer};
use althing::{NodeId, NodeSet, Op};
use althing_stateright::check::{Failure, search};
use althing_stateright::election::Servers;
use althing_stateright::forging::ForgingServers;
use althing_stateright::system::{Envelope, Scenario, System};
use stateright::Property;

use crate::bugs;
use crate::mutated::{NAMED_INVARIANT, with_bug};
use crate::searches::steps_to_violate;

const LEADER_HAS_MAJORITY: &str = "a majority has voted for the leader in its term";

const SERVERS: u8 = 4;
const CANDIDATE: NodeId = NodeId::outside(0);

const DEFAULT_SETTINGS: Servers<Published> =
    Servers { count: SERVERS, last_term: Term::new(2), is_basic: false, rules: Published };
/// Only without pre-vote does a candidate go straight into the next term.
const BASIC: Servers<Published> = Servers { is_basic: true, ..DEFAULT_SETTINGS };

#[test]
fn a_leader_has_a_majority_in_its_term() -> Result<(), Failure> {
    search(one_candidate(BASIC))?;
    search(one_candidate(DEFAULT_SETTINGS))?;
    Ok(())
}

#[test]
fn the_search_catches_a_candidate_that_keeps_its_votes() {
    steps_to_violate(
        NAMED_INVARIANT,
        with_bug(one_candidate(BASIC), bugs::candidate_keeps_votes, LEADER_HAS_MAJORITY),
    );
}

fn one_candidate(servers: Servers<Published>) -> System<OneCandidate> {
    let scenario = OneCandidate(ForgingServers::system(servers).scenario);
    System { scenario, max_crashes: 0, max_timeouts: None, duplicates: true }
}

/// Servers of which only [`CANDIDATE`] times out.
#[derive(Clone)]
struct OneCandidate(ForgingServers<Published>);

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct History {
    /// The other servers that have voted for the candidate, in each term.
    voters: BTreeMap<Term, NodeSet>,
    terms_won: BTreeSet<Term>,
}

impl Scenario for OneCandidate {
    type Node = Election;
    type History = History;

    fn properties() -> Vec<Property<System<Self>>> {
        vec![
            Property::<System<Self>>::always(LEADER_HAS_MAJORITY, |_, state| {
                state.history.terms_won.iter().all(|term| {
                    let others = state.history.voters.get(term).copied().unwrap_or_default();
                    others.with(CANDIDATE).iter().count() > usize::from(SERVERS) / 2
                })
            }),
            Property::<System<Self>>::sometimes("the candidate wins only its second term", |_, state| {
                state.history.terms_won == BTreeSet::from([Term::new(2)])
            }),
        ]
    }

    fn observe_op(history: &mut History, id: NodeId, op: &Op<Election>, _disk: &Ballot) {
        match *op {
            Op::Send { message: Message::VoteReply { term, granted: true }, .. } => {
                let voters = history.voters.entry(term).or_default();
                *voters = voters.with(id);
            }
            Op::Output(report) if report.leader == Some(id) => {
                history.terms_won.insert(report.term);
            }
            _ => {}
        }
    }

    fn configs(&self) -> BTreeMap<NodeId, Config> {
        self.0.configs()
    }

    fn timeouts(&self, server: &Election, armed: &BTreeSet<Timer>) -> Vec<Timer> {
        if server.id() == CANDIDATE { self.0.timeouts(server, armed) } else { Vec::new() }
    }

    fn forged(&self) -> &[Envelope<Message<()>>] {
        self.0.forged()
    }
}
