//! Thesis 9.6, pre-vote: before a server starts an election in a new term, it asks the others whether
//! they would vote for it.

use althing::Op;
use althing::raft::election::{Role, Timer};

use super::subject::*;

/// A pre-candidate in term 1.
fn asking(size: u8) -> Subject {
    let mut subject = Subject::restart(careful(size), ballot(1, Some(2)));
    subject.expire(Timer::Election);
    subject
}

/// Thesis 9.6: a server raises its term only after a majority would vote for it. Until then, nothing is
/// written.
#[test]
fn a_pre_vote_changes_neither_term_nor_vote() {
    let subject = asking(5);
    assert_eq!(subject.role(), Role::PreCandidate { votes: nodes(&[0]) });
    assert_eq!(subject.disk, ballot(1, Some(2)));
    assert!(subject.written().is_empty());
}

/// Thesis 9.6: a pre-candidate asks all other servers, with its current term and its credential.
#[test]
fn a_pre_candidate_asks_all_others_at_once() {
    let subject = asking(3);
    assert_eq!(subject.sent(), [(1, pre_vote(1, OWN)), (2, pre_vote(1, OWN))]);
    assert!(subject.armed(Timer::Election) && subject.disarmed(Timer::Lease));
}

/// Thesis 9.6: with pre-votes from a majority the server starts a real election; with fewer it does not.
#[test]
fn a_majority_of_pre_votes_begins_the_election_and_fewer_do_not() {
    for (size, votes_of_others) in [(2, 1), (3, 1), (4, 2), (5, 2)] {
        let mut subject = asking(size);
        for voter in 1..=votes_of_others {
            assert_eq!(subject.term(), 1, "{voter} of {size} pre-votes");
            subject.hear(voter, pre_vote_reply(1, true));
        }
        assert_eq!(subject.role(), Role::Candidate { votes: nodes(&[0]) });
        assert_eq!(subject.disk, ballot(2, Some(0)));
        assert_eq!(subject.sent()[0], (1, request_vote(2, OWN)));
    }
}

/// Thesis 9.6: a refusal does not count, and repeated pre-votes from one server count once.
#[test]
fn refused_and_repeated_pre_votes_do_not_count() {
    let mut subject = asking(5);
    subject.hear(1, pre_vote_reply(1, true));
    subject.hear(1, pre_vote_reply(1, true));
    subject.hear(2, pre_vote_reply(1, false));
    subject.hear(3, pre_vote_reply(1, false));
    assert_eq!(subject.role(), Role::PreCandidate { votes: nodes(&[0, 1]) });
    assert_eq!(subject.term(), 1);
}

/// Thesis 9.6, paper 5.2: pre-votes from an earlier term do not count in the current one.
#[test]
fn a_pre_vote_of_an_earlier_term_does_not_count() {
    let mut subject = asking(3);
    subject.hear(1, pre_vote_reply(0, true));
    assert_eq!(subject.role(), Role::PreCandidate { votes: nodes(&[0]) });
}

/// Thesis 9.6: a server that is not a pre-candidate ignores pre-votes.
#[test]
fn only_a_pre_candidate_counts_pre_votes() {
    for mut subject in each_role(careful(3)) {
        let (before, asking) = (subject.machine, matches!(subject.role(), Role::PreCandidate { .. }));
        subject.hear(1, pre_vote_reply(3, true));
        assert_eq!(subject.machine != before, asking);
    }
}

/// Thesis 9.6: a pre-candidate that times out asks again, still in its old term.
#[test]
fn a_pre_candidate_without_answers_asks_again_in_the_same_term() {
    let mut subject = asking(5);
    for _ in 0..3 {
        subject.hear(1, pre_vote_reply(1, true));
        subject.expire(Timer::Election);
        assert_eq!(subject.role(), Role::PreCandidate { votes: nodes(&[0]) });
        assert_eq!(subject.disk, ballot(1, Some(2)));
        assert_eq!(subject.sent().len(), 4);
        assert!(subject.armed(Timer::Election));
    }
}

/// Thesis 9.6, paper 5.2: a candidate that times out asks for pre-votes again before it starts another
/// term.
#[test]
fn a_candidate_that_times_out_asks_for_pre_votes_first() {
    let mut subject = asking(3);
    subject.hear(1, pre_vote_reply(1, true));
    subject.expire(Timer::Election);
    assert_eq!(subject.role(), Role::PreCandidate { votes: nodes(&[0]) });
    assert_eq!(subject.disk, ballot(2, Some(0)));
    assert_eq!(subject.sent()[0], (1, pre_vote(2, OWN)));
}

/// Thesis 9.6, paper 5.2: a pre-candidate that hears from a leader of its term follows it.
#[test]
fn a_pre_candidate_gives_way_to_a_leader() {
    let mut subject = asking(3);
    subject.hear(2, heartbeat(1));
    assert_eq!(subject.role(), Role::Follower { leader: Some(node(2)) });
    assert_eq!(subject.disk, ballot(1, Some(2)));
}

/// Thesis 9.6: granting a pre-vote is neither a vote nor a sign of a live leader. A server may grant it
/// to any number of eligible candidates, and does not restart its election timer.
#[test]
fn a_server_can_grant_several_pre_votes() {
    let mut subject = Subject::restart(careful(3), ballot(1, Some(2)));
    let before = subject.machine;
    for pre_candidate in [1, 2, 1] {
        subject.hear(pre_candidate, pre_vote(1, OWN));
        let granted = Op::Send { to: node(pre_candidate), message: pre_vote_reply(1, true) };
        assert_eq!(subject.ops, [granted]);
        assert_eq!(subject.machine, before);
    }
}

/// Thesis 9.6, paper 5.1: a server that grants a pre-vote for a newer term first adopts that term.
#[test]
fn a_pre_vote_of_a_newer_term_is_granted_in_that_term() {
    let mut subject = Subject::restart(careful(3), ballot(1, Some(2)));
    subject.hear(1, pre_vote(4, OWN));
    assert_eq!(subject.sent(), [(1, pre_vote_reply(4, true))]);
    assert_eq!(subject.disk, ballot(4, None));
    assert!(!subject.armed(Timer::Election), "granting a pre-vote does not restart the election timer");
}

/// Thesis 9.6: a server that returns from a partition does not depose the leader. Every server that hears
/// the leader refuses its pre-vote, and the refusal tells it the current term.
#[test]
fn a_server_that_was_cut_off_comes_back_without_disturbance() {
    let mut returning = asking(3);
    let mut voter = Subject::restart(careful(3), ballot(4, None));
    voter.hear(1, heartbeat(4));
    voter.hear(2, returning.sent()[0].1);
    assert_eq!((voter.term(), voter.machine.leader()), (4, Some(node(1))));
    assert_eq!(voter.sent(), [(2, pre_vote_reply(4, false))]);
    returning.hear(1, voter.sent()[0].1);
    assert_eq!(returning.role(), Role::Follower { leader: None });
    assert_eq!(returning.term(), 4);
}
