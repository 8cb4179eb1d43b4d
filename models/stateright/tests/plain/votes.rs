//! What the election's history records.
//!
//! A mutant with a late sync sends both kinds of vote too early, so either kind would hide a gap in the other's check.

use althing::raft::election::{Ballot, LeaderChanged, Message, Published, Term};
use althing::{NodeId, Op};
use althing_stateright::election::{History, Servers, three_servers};
use althing_stateright::system::Scenario;
use stateright::Model;

const SENDER: NodeId = NodeId::outside(0);
const RECEIVER: NodeId = NodeId::outside(1);
const TERM: Term = Term::new(2);

#[test]
fn a_candidate_must_sync_its_own_vote() {
    assert_needs_synced_vote(Message::RequestVote { term: TERM, credential: (), transfer: false }, SENDER);
}

#[test]
fn a_voter_must_sync_the_vote_that_it_grants() {
    assert_needs_synced_vote(Message::VoteReply { term: TERM, granted: true }, RECEIVER);
}

#[test]
fn a_term_has_a_leader_only_once_that_server_reports_itself() {
    let system = three_servers(Published);
    let has_leader = system.property("every term has a leader").condition;
    let mut state = system.init_states().remove(0);
    let report = Op::Output(LeaderChanged { term: Term::new(1), leader: Some(SENDER) });

    Servers::<Published>::observe_op(&mut state.history, RECEIVER, &report, &Ballot::default());
    assert!(!has_leader(&system, &state));

    Servers::<Published>::observe_op(&mut state.history, SENDER, &report, &Ballot::default());
    assert!(has_leader(&system, &state));
}

#[track_caller]
fn assert_needs_synced_vote(message: Message<()>, candidate: NodeId) {
    let is_flagged = |disk: Ballot| {
        let mut history = History::default();
        Servers::<Published>::observe_op(&mut history, SENDER, &Op::Send { to: RECEIVER, message }, &disk);
        history != History::default()
    };

    assert!(!is_flagged(Ballot { term: TERM, vote: Some(candidate) }));
    assert!(is_flagged(Ballot { term: TERM, vote: None }));
    assert!(is_flagged(Ballot { term: Term::new(1), vote: Some(candidate) }));
}
