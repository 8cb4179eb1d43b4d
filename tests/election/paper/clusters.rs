//! Edge cases that the papers leave open: unusual cluster sizes, messages from non-members, stale timers,
//! and the notifications to the application.

use althing::raft::election::{Config, ConfigError, Role, Timer};
use althing::{NodeSet, Op};

use super::subject::*;

/// Paper 5.2: a single server is the majority of its cluster, and sends no messages.
#[test]
fn a_single_server_elects_itself_at_its_first_timeout() {
    for config in [plain(1), careful(1)] {
        let mut subject = Subject::new(config);
        subject.expire(Timer::Election);
        assert_eq!(subject.role(), Role::Leader { active: nodes(&[0]) });
        let expected = [
            Op::Write(ballot(1, Some(0))),
            Op::Sync,
            Op::Disarm(Timer::Election),
            Op::Output(changed(1, Some(0))),
        ];
        assert_eq!(subject.ops, expected);
    }
}

/// Paper 5.2: of two servers, one is not a majority.
#[test]
fn two_servers_need_each_other() {
    let mut subject = Subject::candidate(2);
    subject.expire(Timer::Election);
    assert!(!subject.machine.is_leader());
    subject.hear(1, vote_reply(2, true));
    assert!(subject.machine.is_leader());
}

/// Paper 5.2: the largest cluster has 128 servers, of which 65 are a majority.
#[test]
fn of_128_servers_65_elect() {
    let mut subject = Subject::candidate(128);
    assert_eq!(subject.sent().len(), 127);
    for voter in (64..=126).rev() {
        subject.hear(voter, vote_reply(1, true));
    }
    assert!(!subject.machine.is_leader(), "64 votes");
    subject.hear(127, vote_reply(1, true));
    assert!(subject.machine.is_leader(), "65 votes");
    assert_eq!(subject.sent().len(), 127);
}

/// Paper 5.2, 6: only members of the cluster take part in an election. A message from a non-member, or
/// from the server itself, is ignored.
#[test]
fn messages_from_non_members_and_from_oneself_are_ignored() {
    for message in each_kind(3).into_iter().chain(each_kind(9)) {
        for mut subject in each_role(careful(3)) {
            for from in [0, 3, 127] {
                let before = subject.machine;
                subject.hear(from, message);
                assert_eq!(subject.machine, before, "{message:?} from n{from}");
                assert!(subject.ops.is_empty(), "{message:?} from n{from}");
            }
        }
    }
}

/// Paper 5.2, 6: a server that is not a voter cannot take part in elections.
#[test]
fn a_server_that_does_not_vote_is_refused() {
    let voters = nodes(&[1, 2]);
    let refused = Config::new(node(0), voters).expect_err("n0 is not a voter");
    assert_eq!(refused, ConfigError::NotAVoter { id: node(0), voters });
    assert_eq!(refused.to_string(), "server n0 must be one of the voters {n1, n2}");
    assert!(Config::new(node(0), NodeSet::EMPTY).is_err());
    assert!(Config::new(node(2), voters).is_ok());
}

/// Paper 5.2, Figure 4: each timer belongs to a role. A host cannot always cancel a timer in time, so a
/// timer that expires after the role has changed is ignored.
#[test]
fn a_timer_of_another_role_is_ignored() {
    for mut subject in each_role(careful(3)) {
        let stale: &[Timer] = match subject.role() {
            Role::Follower { leader: Some(_) } => &[Timer::Heartbeat, Timer::Quorum],
            Role::Follower { leader: None } => &[Timer::Heartbeat, Timer::Quorum, Timer::Lease],
            Role::PreCandidate { .. } => &[Timer::Heartbeat, Timer::Quorum, Timer::Lease],
            Role::Candidate { .. } => &[Timer::Heartbeat, Timer::Quorum, Timer::Lease],
            Role::Leader { .. } => &[Timer::Election, Timer::Lease],
        };
        for &timer in stale {
            let before = subject.machine;
            subject.expire(timer);
            assert_eq!(subject.machine, before, "{timer:?}");
            assert!(subject.ops.is_empty(), "{timer:?}");
        }
    }
}

/// Paper 5.1, 5.2: the application is told exactly once about every change of term or leader, as the last
/// operation of the step, and is told nothing else.
#[test]
fn the_application_is_told_of_each_change_of_term_or_leader() {
    let mut changes = 0;
    let mut check = |subject: &Subject, before, cause: &dyn std::fmt::Debug| {
        let after = (subject.machine.term(), subject.machine.leader());
        let outputs: Vec<_> = subject.told().iter().map(|told| (told.term, told.leader)).collect();
        if after == before {
            assert_eq!(outputs, [], "{cause:?}");
        } else {
            changes += 1;
            assert_eq!(outputs, [after], "{cause:?}");
            assert!(matches!(subject.ops.last(), Some(Op::Output(_))), "{cause:?}");
        }
    };
    for config in [plain(3), careful(3)] {
        for term in 2..=4 {
            for message in each_kind(term) {
                for mut subject in each_role(config) {
                    let before = (subject.machine.term(), subject.machine.leader());
                    subject.hear(2, message);
                    check(&subject, before, &message);
                }
            }
        }
        for timer in [Timer::Election, Timer::Lease, Timer::Heartbeat, Timer::Quorum] {
            for mut subject in each_role(config) {
                let before = (subject.machine.term(), subject.machine.leader());
                subject.expire(timer);
                check(&subject, before, &timer);
            }
        }
    }
    assert!(changes > 20, "{changes} changes");
}
