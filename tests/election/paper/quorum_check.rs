//! Thesis 6.2, check-quorum: a leader that gets no answers from a majority steps down.

use althing::observe::{Cause, History, Step};
use althing::raft::election::invariants::{Elections, check_quorum};
use althing::raft::election::{Election, Role, Timer};
use althing::{Event, Machine};

use super::subject::*;

/// Thesis 6.2: a leader that gets no answers from a majority for an election timeout steps down. It stays
/// in its term, keeps its vote, and waits like any follower.
#[test]
fn a_leader_that_is_not_answered_steps_down() {
    let mut leader = Subject::leader(careful(3));
    leader.expire(Timer::Quorum);
    assert_eq!(leader.role(), Role::Follower { leader: None });
    assert_eq!(leader.disk, ballot(1, Some(0)));
    assert_eq!(leader.told(), [changed(1, None)]);
    assert!(leader.written().is_empty() && leader.sent().is_empty());
    assert!(leader.disarmed(Timer::Heartbeat) && leader.armed(Timer::Election));
}

/// Thesis 6.2: a leader keeps leading if a majority, including itself, has answered. Fewer answers are
/// not enough.
#[test]
fn a_leader_that_a_majority_answers_keeps_leading() {
    for (size, answers) in [(2, 1), (3, 1), (4, 2), (5, 2), (6, 3), (7, 3)] {
        let mut leader = Subject::leader(careful(size));
        for follower in 1..=answers {
            leader.hear(follower, heartbeat_reply(1));
        }
        leader.expire(Timer::Quorum);
        assert_eq!(leader.role(), Role::Leader { active: nodes(&[0]) }, "{answers} of {size}");
        assert!(leader.armed(Timer::Quorum) && leader.told().is_empty());
        for follower in 1..answers {
            leader.hear(follower, heartbeat_reply(1));
        }
        leader.expire(Timer::Quorum);
        assert!(!leader.machine.is_leader(), "{} of {size}", answers - 1);
    }
}

/// Thesis 6.2: only answers since the last expiry of the quorum timer count.
#[test]
fn answers_of_an_earlier_period_do_not_count() {
    let mut leader = Subject::leader(careful(3));
    leader.hear(1, heartbeat_reply(1));
    leader.expire(Timer::Quorum);
    assert!(leader.machine.is_leader());
    leader.expire(Timer::Quorum);
    assert!(!leader.machine.is_leader());
}

/// Thesis 6.2: the votes that elected a leader do not count as answers to its heartbeats.
#[test]
fn votes_do_not_count_as_answers() {
    let mut leader = Subject::leader(careful(3));
    leader.hear(1, vote_reply(1, true));
    leader.hear(2, vote_reply(1, true));
    leader.expire(Timer::Quorum);
    assert!(!leader.machine.is_leader());
}

/// Thesis 6.2, paper 5.2: repeated answers from one follower count once.
#[test]
fn repeated_answers_count_once() {
    let mut leader = Subject::leader(careful(5));
    for _ in 0..5 {
        leader.hear(1, heartbeat_reply(1));
    }
    leader.expire(Timer::Quorum);
    assert!(!leader.machine.is_leader());
}

/// Thesis 6.2, paper 5.1: an answer from an earlier term does not count in the current one.
#[test]
fn an_answer_of_an_earlier_term_does_not_count() {
    let mut leader = Subject::leader(careful(3));
    leader.hear(1, heartbeat_reply(0));
    leader.expire(Timer::Quorum);
    assert!(!leader.machine.is_leader());
}

/// Thesis 6.2: a server starts the quorum timer when it becomes leader.
#[test]
fn the_winner_starts_the_check() {
    assert!(Subject::leader(careful(3)).armed(Timer::Quorum));
    assert!(!Subject::leader(plain(3)).armed(Timer::Quorum));
}

/// Paper 5.2: without check-quorum, a leader does not count answers.
#[test]
fn without_check_quorum_answers_are_not_counted() {
    let mut leader = Subject::leader(plain(3));
    leader.hear(1, heartbeat_reply(1));
    assert_eq!(leader.role(), Role::Leader { active: nodes(&[0]) });
}

/// Thesis 4.2.3, 6.2: a leader that has stepped down helps to elect another one.
#[test]
fn a_leader_that_stepped_down_votes_for_another() {
    let mut leader = Subject::leader(careful(3));
    leader.expire(Timer::Quorum);
    leader.hear(2, pre_vote(1, OWN));
    assert_eq!(leader.sent(), [(2, pre_vote_reply(1, true))]);
    leader.hear(2, request_vote(2, OWN));
    assert_eq!(leader.sent(), [(2, vote_reply(2, true))]);
}

/// Thesis 4.2.3, 6.2: a leader ignores vote requests, even from a server in a newer term. It learns of
/// the newer term when that server answers its heartbeat.
#[test]
fn a_leader_learns_of_a_newer_term_from_an_answer() {
    let mut ahead = Subject::restart(careful(3), ballot(5, None));
    ahead.hear(1, heartbeat(1));
    let mut leader = Subject::leader(careful(3));
    leader.hear(2, ahead.sent()[0].1);
    assert_eq!(leader.role(), Role::Follower { leader: None });
    assert_eq!(leader.term(), 5);
}

/// Thesis 6.2: only answers since the last quorum timeout count. The invariant keeps its own list of them, so
/// it notices a leader whose list is out of date.
#[test]
fn a_leader_that_keeps_old_answers_is_noticed() {
    let mut elections = Elections::default();
    let leader = |active: &[u8]| {
        Election::from_parts(careful(3), ballot(1, Some(0)), OWN, Role::Leader { active: nodes(active) })
    };
    let mut holds_after = |event: Event<Election<u8>>, [before, after]: [&[u8]; 2]| {
        let (before, after) = (leader(before), leader(after));
        let (cause, disk) = (Cause::Event(&event), before.durable());
        let step = Step {
            node: node(0),
            cause,
            before: &before,
            disk: &disk,
            performed: &[],
            after: &after,
            crashed: false,
        };
        elections.observe(&step);
        check_quorum(&elections)
    };
    let answer = Event::Message { from: node(1), message: heartbeat_reply(1) };
    assert!(holds_after(answer, [&[0], &[0, 1]]));
    let timeout = || Event::Timer(Timer::Quorum);
    assert!(holds_after(timeout(), [&[0, 1], &[0, 1]]), "a majority has answered");
    assert!(!holds_after(timeout(), [&[0, 1], &[0, 1]]), "nobody has answered since");
}
