//! Paper 5.1 and Figure 2, "all servers": terms.

use althing::Op;
use althing::raft::election::{Message, Role, Term, Timer};

use super::subject::*;

/// Paper, Figure 2: a new server is in term 0 and has not voted.
#[test]
fn a_disk_that_was_never_written_is_term_0_without_a_vote() {
    assert_eq!(Subject::new(plain(3)).disk, ballot(0, None));
}

/// Paper 5.2: servers start as followers, and wait before they do anything.
#[test]
fn a_server_starts_as_a_follower_that_waits() {
    let subject = Subject::new(plain(3));
    assert_eq!(subject.role(), Role::Follower { leader: None });
    assert_eq!(subject.ops, [Op::Arm(Timer::Election)]);
}

/// Paper 5.1: servers exchange their terms whenever they communicate.
#[test]
fn every_message_carries_its_senders_term() {
    let mut kinds = Vec::new();
    for seen in 0..=4 {
        for message in each_kind(seen) {
            for mut subject in each_role(careful(3)) {
                subject.hear(2, message);
                kinds.extend(subject.sent());
                assert!(subject.sent().iter().all(|(_, sent)| sent.term() == subject.machine.term()));
            }
        }
    }
    for mut subject in each_role(careful(3)) {
        subject.expire(Timer::Election);
        kinds.extend(subject.sent());
        assert!(subject.sent().iter().all(|(_, sent)| sent.term() == subject.machine.term()));
    }
    for sample in each_kind(0) {
        let kind = std::mem::discriminant(&sample);
        assert!(
            kinds.iter().any(|(_, sent)| std::mem::discriminant(sent) == kind),
            "{sample:?} was never sent"
        );
    }
}

/// Every message of a newer term, with a server in each role that receives it. The one exception is a
/// pre-vote request to a server that has a leader: that server ignores the request and its term (thesis
/// 9.6).
fn each_sight_of_a_newer_term(newer: u64) -> impl Iterator<Item = (Message<u8>, Subject)> {
    let content = |subject: &Subject| subject.machine.leader().is_some();
    each_kind(newer)
        .into_iter()
        .flat_map(|message| each_role(plain(3)).into_iter().map(move |subject| (message, subject)))
        .filter(move |(message, subject)| *message != pre_vote(newer, OWN) || !content(subject))
}

/// Paper 5.1: a server that sees a newer term in any message adopts it.
#[test]
fn a_newer_term_is_adopted_from_every_message_in_every_role() {
    for (message, mut subject) in each_sight_of_a_newer_term(7) {
        subject.hear(2, message);
        assert_eq!(subject.term(), 7, "{message:?}");
    }
}

/// Paper 5.1: a candidate or leader that learns of a newer term becomes a follower at once.
#[test]
fn a_newer_term_makes_a_follower_of_every_role() {
    for (message, mut subject) in each_sight_of_a_newer_term(7) {
        subject.hear(2, message);
        let leader = (message == heartbeat(7)).then_some(node(2));
        assert_eq!(subject.role(), Role::Follower { leader }, "{message:?}");
    }
}

/// Paper, Figure 2: a vote belongs to one term, so a server enters a newer term without a vote.
#[test]
fn a_newer_term_begins_without_a_vote() {
    for mut subject in each_role(plain(3)) {
        subject.hear(2, heartbeat(4));
        assert_eq!(subject.disk, ballot(4, None));
    }
}

/// Paper, Figure 2: a new term is on stable storage before the server sends anything in it.
#[test]
fn a_newer_term_is_durable_before_it_is_acknowledged() {
    let mut subject = Subject::new(plain(3));
    subject.hear(1, heartbeat(4));
    let answer = Op::Send { to: node(1), message: heartbeat_reply(4) };
    assert_eq!(subject.ops[..2], [Op::Write(ballot(4, None)), Op::Sync]);
    assert!(subject.ops[2..].contains(&answer));
}

/// Paper 5.1: a server refuses requests from an older term, and the refusal carries its newer term.
#[test]
fn a_stale_request_is_refused_with_the_newer_term() {
    for mut subject in each_role(plain(3)) {
        subject.hear(2, request_vote(2, u8::MAX));
        assert_eq!(subject.sent(), [(2, vote_reply(3, false))]);
        subject.hear(2, pre_vote(2, u8::MAX));
        assert_eq!(subject.sent(), [(2, pre_vote_reply(3, false))]);
        subject.hear(2, heartbeat(2));
        assert_eq!(subject.sent(), [(2, heartbeat_reply(3))]);
    }
}

/// Paper 5.1: terms only grow, and a message from an older term changes nothing.
#[test]
fn a_stale_message_changes_nothing() {
    for message in each_kind(2) {
        for mut subject in each_role(careful(3)) {
            let before = subject.machine;
            subject.hear(2, message);
            assert_eq!(subject.machine, before, "{message:?}");
            assert_eq!(subject.ops.len(), subject.sent().len(), "{message:?} causes at most an answer");
        }
    }
}

/// Paper 5.1: a message from the leader's own term does not make it step down.
#[test]
fn a_message_of_the_same_term_does_not_depose_a_leader() {
    let mut leader = Subject::leader(plain(5));
    for message in each_kind(1).into_iter().filter(|message| *message != heartbeat(1)) {
        leader.hear(4, message);
        assert!(leader.machine.is_leader() && leader.term() == 1, "{message:?}");
    }
}

/// Paper, Figure 4: a deposed leader stops its heartbeats and waits like any follower.
#[test]
fn a_deposed_leader_changes_its_timers() {
    let mut leader = Subject::leader(careful(3));
    leader.hear(2, heartbeat_reply(2));
    assert!(leader.disarmed(Timer::Heartbeat) && leader.disarmed(Timer::Quorum));
    assert!(leader.armed(Timer::Election));
    let mut leader = Subject::leader(plain(3));
    leader.hear(2, heartbeat_reply(2));
    assert!(leader.disarmed(Timer::Heartbeat) && !leader.disarmed(Timer::Quorum));
    assert!(leader.armed(Timer::Election));
}

/// Paper 5.1: terms are 64-bit numbers, and only a forged message could reach the last one. In that term
/// servers still answer, but elect no new leader.
#[test]
fn the_last_term_neither_panics_nor_elects() {
    assert_eq!(Term::new(u64::MAX).next(), None);
    for config in [plain(1), careful(1), plain(3), careful(3)] {
        let mut subject = Subject::restart(config, ballot(u64::MAX - 1, None));
        if config.voters().len() > 1 {
            subject.hear(1, heartbeat(u64::MAX));
            subject.expire(Timer::Lease);
        } else {
            subject.expire(Timer::Election);
            assert!(subject.machine.is_leader(), "a leader can be elected in the last term");
            subject = subject.crash();
        }
        for _ in 0..3 {
            subject.expire(Timer::Election);
            assert!(subject.armed(Timer::Election));
            for message in each_kind(u64::MAX) {
                subject.hear(2, message);
                assert_eq!(subject.term(), u64::MAX);
                assert!(!subject.machine.is_leader(), "{message:?}");
            }
        }
    }
}
