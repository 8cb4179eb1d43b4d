//! Each clause of each rule, tested directly. Through the machine some arguments never occur, so an
//! off-by-one error in a rule could stay hidden there.

use althing::NodeSet;
use althing::raft::election::{Ballot, Published, Role, Rules, Term};

use super::subject::{ballot, node, nodes};

const OLD: Term = Term::new(3);
const NOW: Term = Term::new(4);
const NEW: Term = Term::new(5);

/// Paper 5.1: a term is newer than the current one, equal to it, or stale.
#[test]
fn terms_are_newer_current_or_stale() {
    assert_eq!([OLD, NOW, NEW].map(|term| Published.is_newer(term, NOW)), [false, false, true]);
    assert_eq!([OLD, NOW, NEW].map(|term| Published.is_stale(term, NOW)), [true, false, false]);
    assert_eq!([OLD, NOW, NEW].map(|term| Published.is_of_term(term, NOW)), [false, true, false]);
}

/// Paper, Figure 2: only a newer term clears the vote, and the term never goes back.
#[test]
fn a_ballot_is_emptied_by_a_newer_term_only() {
    let cast = ballot(4, Some(2));
    assert_eq!(Published.ballot_entering(NEW, cast), Ballot { term: NEW, vote: None });
    assert_eq!(Published.ballot_entering(NOW, cast), cast);
    assert_eq!(Published.ballot_entering(OLD, cast), cast);
}

/// Paper 5.2: a server that has not voted may vote for anyone; after that, only for the same candidate
/// again.
#[test]
fn a_server_may_repeat_its_vote_but_not_change_it() {
    assert!(Published.may_vote_for(node(1), None));
    assert!(Published.may_vote_for(node(1), Some(node(1))));
    assert!(!Published.may_vote_for(node(1), Some(node(2))));
}

/// Paper 5.4.1: a candidate must be at least as up-to-date as the voter.
#[test]
fn an_equal_credential_is_enough() {
    assert_eq!([4, 5, 6].map(|candidate| Published.is_up_to_date(&candidate, &5)), [false, true, true]);
}

/// Thesis 4.2.3, 9.6, 3.10: a server sticks to the leader that it hears, whichever server that is, unless
/// the leader is handing over its leadership.
#[test]
fn a_server_sticks_to_the_leader_that_it_heard_from() {
    for leader in [Some(node(0)), Some(node(127))] {
        assert!(Published.sticks_to_leader(leader, false) && !Published.sticks_to_leader(leader, true));
    }
    assert!(!Published.sticks_to_leader(None, false) && !Published.sticks_to_leader(None, true));
}

/// Thesis 4.2.3: a follower with a leader ignores answers, because it is not waiting for any. All other
/// roles process them.
#[test]
fn only_a_follower_with_a_leader_ignores_answers() {
    let (leader, votes) = (Some(node(1)), nodes(&[0]));
    assert!(!Published.accepts_answers(Role::Follower { leader }));
    assert!(Published.accepts_answers(Role::Follower { leader: None }));
    assert!(Published.accepts_answers(Role::PreCandidate { votes }));
    assert!(Published.accepts_answers(Role::Candidate { votes }));
    assert!(Published.accepts_answers(Role::Leader { active: votes }));
}

/// Paper 5.2, thesis 9.6: a candidate requests votes in the next term; a pre-candidate requests pre-votes
/// in the current one.
#[test]
fn a_candidate_enters_a_new_term_and_a_pre_candidate_does_not() {
    let last = Term::new(u64::MAX);
    assert_eq!([NOW, last].map(|term| Published.term_to_stand_in(term, true)), [Some(NOW), Some(last)]);
    assert_eq!([NOW, last].map(|term| Published.term_to_stand_in(term, false)), [Some(NEW), None]);
}

/// Paper 5.2: each voter counts once.
#[test]
fn a_tally_adds_a_voter_once() {
    assert_eq!(Published.tally(nodes(&[0]), node(2)), nodes(&[0, 2]));
    assert_eq!(Published.tally(nodes(&[0, 2]), node(2)), nodes(&[0, 2]));
}

/// Paper 5.2, thesis 6.2: a majority is more than half of the voters; other servers do not count.
#[test]
fn a_majority_is_more_than_half_of_the_voters() {
    for size in 1..=64 {
        let (voters, half) = (NodeSet::first(size), size / 2);
        for decides in [Published::wins, Published::keeps_leading] {
            assert!(decides(&Published, NodeSet::first(half + 1), voters), "{half} + 1 of {size}");
            assert!(!decides(&Published, NodeSet::first(half), voters), "{half} of {size}");
        }
    }
    let voters = nodes(&[0, 1, 2]);
    for decides in [Published::wins, Published::keeps_leading] {
        assert!(!decides(&Published, nodes(&[0, 3, 4, 5]), voters));
        assert!(decides(&Published, nodes(&[0, 2, 9]), voters));
    }
}
