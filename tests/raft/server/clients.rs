//! Paper 8, thesis 6.2 and 6.4: client requests.

use althing::raft::{Answer, Config, Input, Message, Options, Output, Refusal, Request, Term, Timer};

use super::subject::*;

fn read(token: u64, up_to: u64) -> Output {
    Output::Read { token, index: index(up_to) }
}

fn reads(subject: &Subject) -> Vec<Output> {
    subject.told().into_iter().filter(|output| matches!(output, Output::Read { .. })).collect()
}

/// Paper 8, thesis 6.2: a server that is not the leader refuses requests, and names the leader.
#[test]
fn a_follower_names_the_leader() {
    let mut subject = Subject::new(plain(3));
    for leader in [None, Some(2)] {
        if let Some(leader) = leader {
            subject.hear(leader, append(1, at(0, 0), 1, &[], 0));
        }
        let why = Refusal::NotLeader { leader: leader.map(node) };
        subject.ask(propose(&[7]));
        subject.refused(Request::Proposal, why);
        subject.ask(Input::Read(5));
        subject.refused(Request::Read(5), why);
        subject.ask(Input::Transfer(node(1)));
        subject.refused(Request::Transfer(node(1)), why);
    }
}

/// Thesis 6.2: with `forward`, a follower passes proposals on to the leader, which appends them like its
/// own.
#[test]
fn a_follower_passes_proposals_on() {
    let options = Options { forward: true, ..PLAIN };
    let mut subject = Subject::new(plain(3).with_options(options));
    subject.ask(propose(&[7]));
    subject.refused(Request::Proposal, Refusal::NotLeader { leader: None });
    subject.hear(2, append(1, at(0, 0), 1, &[], 0));
    subject.ask(propose(&[7, 8]));
    let passed = Message::Propose { term: Term::new(1), commands: [7, 8].into_iter().collect() };
    assert_eq!(subject.sent(), [(2, passed.clone())]);
    assert_eq!(subject.written(), []);
    let mut leader = Subject::leader(plain(3));
    leader.hear(1, passed.clone());
    assert_eq!(leader.entries(), [(2, 7), (3, 8)]);
    assert_eq!(leader.sent_to(1), [append(1, at(1, 1), 1, &[7, 8], 1)]);
    subject.hear(1, passed);
    subject.refused(Request::Forwarded(node(1)), Refusal::NotLeader { leader: Some(node(2)) });
}

/// Paper 5.1: a leader that receives a forwarded proposal from a newer term steps down, and does not
/// append it.
#[test]
fn a_proposal_from_a_newer_term_deposes_the_leader() {
    let mut leader = Subject::leader(plain(3));
    leader.hear(1, Message::Propose { term: Term::new(2), commands: [7].into_iter().collect() });
    assert!(!leader.machine.is_leader());
    assert_eq!(leader.last(), at(1, 1));
    let refused = Output::Refused(Request::Forwarded(node(1)), Refusal::NotLeader { leader: None });
    assert!(leader.told().contains(&refused));
}

/// Paper 8, thesis 6.4: a leader does not know the commit index before it has committed an entry of its
/// own term.
#[test]
fn a_read_waits_for_an_entry_of_the_term() {
    let mut leader = Subject::elected(plain(3), disk(3, &[1, 2]));
    leader.ask(Input::Read(5));
    leader.refused(Request::Read(5), Refusal::NotReady);
    leader.hear(1, reply(4, matches(2)));
    leader.ask(Input::Read(5));
    leader.refused(Request::Read(5), Refusal::NotReady);
    leader.hear(1, reply(4, matches(3)));
    leader.ask(Input::Read(5));
    leader.hear(1, reply_in(4, matches(3), 1));
    assert_eq!(reads(&leader), [read(5, 3)]);
}

/// Paper 8, thesis 6.4: before a leader answers a read, a majority (including the leader) must confirm
/// that it still leads.
#[test]
fn a_read_needs_a_majority() {
    for size in 2..=6_u8 {
        let mut leader = Subject::leader(plain(size));
        leader.ask(Input::Read(5));
        for follower in 1..size {
            let majority = 2 * (follower + 1) > size && 2 * follower <= size;
            leader.hear(follower, reply_in(1, matches(1), 1));
            assert_eq!(reads(&leader).len(), usize::from(majority), "{follower} of {size}");
        }
    }
    let mut alone = Subject::leader(plain(1));
    alone.ask(Input::Read(5));
    assert_eq!(alone.told(), [read(5, 1)]);
}

/// Thesis 6.4: for each read the leader asks all others at once, and its message carries the number of
/// the round.
#[test]
fn a_read_asks_at_once() {
    let mut leader = Subject::leader(plain(3));
    for round in 1..4 {
        leader.ask(Input::Read(5));
        let asked =
            Message::Append { term: Term::new(1), prev: at(1, 1), entries: None, commit: index(1), round };
        assert_eq!(leader.sent(), [(1, asked.clone()), (2, asked)]);
    }
}

/// Thesis 6.4: a follower's answer repeats the round of the message that it answers.
#[test]
fn an_answer_repeats_the_round() {
    let mut subject = Subject::new(plain(3));
    for (prev, answer) in [(at(0, 0), matches(0)), (at(1, 4), lacks(4, at(0, 0)))] {
        let asked = Message::Append { term: Term::new(1), prev, entries: None, commit: index(0), round: 7 };
        subject.hear(1, asked);
        assert_eq!(subject.sent(), [(1, reply_in(1, answer, 7))]);
    }
}

/// Thesis 6.4: an answer to a message from before the read does not confirm it, even if the host has
/// reused the read's number (as in etcd issue 20418).
#[test]
fn a_late_answer_confirms_no_later_read() {
    let mut leader = Subject::leader(plain(3));
    leader.ask(Input::Read(5));
    leader.hear(1, reply_in(1, matches(1), 1));
    assert_eq!(reads(&leader), [read(5, 1)]);
    leader.ask(Input::Read(5));
    for late in [0, 1] {
        leader.hear(2, reply_in(1, matches(1), late));
        leader.hear(1, reply_in(1, matches(1), late));
        assert_eq!(reads(&leader), []);
    }
    leader.hear(2, reply_in(1, matches(1), 2));
    assert_eq!(reads(&leader), [read(5, 1)]);
}

/// Thesis 6.4: an answer confirms all reads up to its round.
#[test]
fn one_answer_confirms_several_reads() {
    let mut leader = Subject::leader(plain(5));
    leader.ask(Input::Read(5));
    leader.ask(propose(&[7]));
    leader.ask(Input::Read(6));
    leader.hear(1, reply_in(1, matches(2), 2));
    assert_eq!(reads(&leader), []);
    leader.hear(2, reply_in(1, matches(2), 1));
    assert_eq!(reads(&leader), [read(5, 1)], "as of the commit index when the read came in");
    leader.hear(3, reply_in(1, matches(2), 2));
    assert_eq!(reads(&leader), [read(6, 1)]);
}

/// Thesis 6.4: answers from other terms or from servers without a vote confirm nothing.
#[test]
fn only_voters_of_the_term_confirm() {
    let config = Config::new(node(0), members(&[0, 1, 2], &[3])).with_options(PLAIN);
    let mut leader = Subject::elected(config, disk(3, &[]));
    leader.hear(1, reply(4, matches(1)));
    leader.ask(Input::Read(5));
    for (from, term) in [(3, 4), (9, 4), (1, 3), (2, 0)] {
        leader.hear(from, reply_in(term, matches(1), 1));
        assert_eq!(reads(&leader), []);
    }
    leader.hear(2, reply_in(4, lacks(1, at(0, 0)), 1));
    assert_eq!(reads(&leader), [read(5, 1)], "a voter that lacks entries still confirms the leader");
}

/// Thesis 4.3, 6.4: during a membership change a read needs both majorities.
#[test]
fn a_read_needs_both_majorities() {
    let mut leader = Subject::leader(plain(3));
    leader.ask(Input::Change(members(&[2, 3, 4], &[])));
    leader.ask(Input::Read(5));
    for from in [1, 3] {
        leader.hear(from, reply_in(1, matches(0), 1));
        assert_eq!(reads(&leader), []);
    }
    leader.hear(4, reply_in(1, matches(0), 1));
    assert_eq!(reads(&leader), [read(5, 1)]);
}

/// Thesis 6.4: a deposed leader does not answer its pending reads, but refuses them.
#[test]
fn a_deposed_leader_answers_no_read() {
    let mut leader = Subject::leader(plain(3));
    leader.ask(Input::Read(5));
    leader.ask(Input::Read(6));
    leader.hear(1, reply_in(2, Answer::Stale, 1));
    let told = leader.told();
    for token in [5, 6] {
        assert!(told.contains(&Output::Refused(Request::Read(token), Refusal::NotLeader { leader: None })));
    }
    assert_eq!(reads(&leader), []);
}

/// Thesis 6.4: the numbering of rounds restarts with each leadership, so an answer from an earlier term
/// confirms nothing.
#[test]
fn an_answer_from_an_earlier_term_confirms_no_read() {
    let mut leader = Subject::leader(plain(3));
    leader.ask(Input::Read(5));
    leader.hear(1, append(2, at(1, 1), 2, &[], 0));
    leader.expire(Timer::Election);
    leader.hear(1, vote_reply(3));
    leader.hear(1, reply(3, matches(2)));
    leader.ask(Input::Read(5));
    leader.hear(1, reply_in(1, matches(1), 1));
    leader.hear(1, reply_in(2, matches(1), 1));
    assert_eq!(reads(&leader), []);
    leader.hear(2, reply_in(3, matches(2), 1));
    assert_eq!(reads(&leader), [read(5, 2)]);
}

/// Thesis 6.4: any answer of the current term shows that the follower still follows this leader.
#[test]
fn a_follower_that_has_lost_its_log_still_confirms_a_read() {
    let mut leader = Subject::leader(plain(3));
    leader.ask(Input::Read(5));
    leader.hear(1, reply_in(1, Answer::Lost, 1));
    assert_eq!(leader.told(), [read(5, 1)]);
}
