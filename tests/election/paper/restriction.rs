//! Paper 5.4.1, election restriction: which candidates a server may vote for.

use althing::raft::election::{Config, Election, Input, Message, Role, Term, Timer};
use althing::{Event, Machine, NodeSet, Outbox};

use super::subject::*;

/// Paper 5.4.1: a server refuses its vote to a candidate with a smaller credential than its own.
#[test]
fn a_less_up_to_date_candidate_is_denied() {
    let mut subject = Subject::new(plain(3));
    subject.hear(1, request_vote(1, OWN - 1));
    assert_eq!(subject.sent(), [(1, vote_reply(1, false))]);
    assert_eq!(subject.disk, ballot(1, None));
}

/// Paper 5.4.1: a candidate with the same credential as the voter gets the vote.
#[test]
fn an_equally_up_to_date_candidate_is_granted() {
    let mut subject = Subject::new(plain(3));
    subject.hear(1, request_vote(1, OWN));
    assert_eq!(subject.sent(), [(1, vote_reply(1, true))]);
    assert_eq!(subject.disk, ballot(1, Some(1)));
}

/// Paper 5.4.1: a candidate with a greater credential than the voter gets the vote.
#[test]
fn a_more_up_to_date_candidate_is_granted() {
    let mut subject = Subject::new(plain(3));
    subject.hear(1, request_vote(1, OWN + 1));
    assert_eq!(subject.sent(), [(1, vote_reply(1, true))]);
}

/// Paper 5.2, 5.4.1: a server that has refused one candidate can still vote for a better one.
#[test]
fn a_server_that_refused_one_candidate_can_vote_for_another() {
    let mut subject = Subject::new(plain(3));
    subject.hear(1, request_vote(1, OWN - 1));
    subject.hear(2, request_vote(1, OWN));
    assert_eq!(subject.sent(), [(2, vote_reply(1, true))]);
}

/// Paper 5.4.1, Figure 2: the restriction also applies to a candidate that already has this server's
/// vote.
#[test]
fn the_restriction_applies_to_repeated_requests() {
    let mut subject = Subject::restart(plain(3), ballot(1, Some(1)));
    subject.hear(1, request_vote(1, OWN - 1));
    assert_eq!(subject.sent(), [(1, vote_reply(1, false))]);
}

/// Paper 5.4.1: the voter compares its current credential with the candidate's. The credential never
/// decreases, because a log does not shrink.
#[test]
fn the_credential_grows_with_the_log() {
    let mut subject = Subject::new(plain(3));
    let advance = |credential| Event::Input(Input::Advance(credential));
    subject.step(advance(OWN + 2));
    subject.step(advance(OWN + 1));
    assert!(subject.ops.is_empty());
    assert_eq!(subject.machine.credential(), OWN + 2);
    subject.hear(1, request_vote(1, OWN + 1));
    assert_eq!(subject.sent(), [(1, vote_reply(1, false))]);
    subject.hear(1, request_vote(2, OWN + 2));
    assert_eq!(subject.sent(), [(1, vote_reply(2, true))]);
    subject.expire(Timer::Election);
    assert_eq!(subject.sent()[0], (1, request_vote(3, OWN + 2)));
    let crashed = subject.crash();
    assert_eq!(crashed.machine.credential(), OWN, "after a crash, the host has to advance it again");
}

/// Paper 5.4.1: the log with the later last term is more up-to-date, whatever its length. If the last
/// terms are equal, the longer log is.
#[test]
fn a_later_last_term_beats_a_longer_log() {
    type Position = (Term, u64);
    let at = |term, index| (Term::new(term), index);
    let granted = |candidate: Position| {
        let config = Config::new(node(0), NodeSet::first(3)).unwrap().with_credential(at(2, 7));
        let mut out = Outbox::new();
        let mut voter: Election<Position> =
            Election::restart(config.with_pre_vote(false), ballot(2, None), &mut out);
        let message = Message::RequestVote { term: Term::new(3), credential: candidate, transfer: false };
        voter.step(Event::Message { from: node(1), message }, &mut out);
        voter.vote() == Some(node(1))
    };
    assert!(granted(at(3, 1)), "a later last term, a shorter log");
    assert!(!granted(at(1, 99)), "an earlier last term, a longer log");
    assert!(granted(at(2, 8)) && granted(at(2, 7)), "the same last term, not shorter");
    assert!(!granted(at(2, 6)), "the same last term, shorter");
}

/// Thesis 9.6: the restriction also applies to pre-votes.
#[test]
fn the_restriction_applies_to_pre_votes() {
    for (credential, granted) in [(OWN - 1, false), (OWN, true), (OWN + 1, true)] {
        let mut subject = Subject::new(careful(3));
        subject.hear(1, pre_vote(0, credential));
        assert_eq!(subject.sent(), [(1, pre_vote_reply(0, granted))]);
    }
}

/// Thesis 9.6, paper 5.4.1: pre-votes, too, are requested and granted by the current credential.
#[test]
fn a_pre_vote_uses_the_current_credential() {
    let mut subject = Subject::new(careful(3));
    subject.step(Event::Input(Input::Advance(OWN + 2)));
    subject.hear(1, pre_vote(0, OWN + 1));
    assert_eq!(subject.sent(), [(1, pre_vote_reply(0, false))]);
    subject.expire(Timer::Election);
    assert_eq!(subject.sent()[0], (1, pre_vote(0, OWN + 2)));
}

/// Paper 5.4.1: only the voter applies the restriction. A candidate counts every vote that it gets.
#[test]
fn a_candidate_counts_the_vote_of_a_better_server() {
    let mut subject = Subject::candidate(3);
    subject.hear(1, vote_reply(1, true));
    assert!(matches!(subject.role(), Role::Leader { .. }));
}
