//! Bad input: a server refuses it with a reason or ignores it. Its state does not change, and it never
//! panics.

use althing::raft::invariants::ordering;
use althing::raft::{
    Batch, Config, Disk, Index, Input, Limits, Log, LogError, LogWrite, Membership, MembershipError, Message,
    Options, Output, Position, Refusal, Request, Term, Timer,
};
use althing::{Durable, Event, Machine, NodeId, NodeSet, Outbox};

use crate::server::subject::*;

/// A leader in term 1 and a follower in term 3, both with committed entries.
fn each_role() -> [Subject; 2] {
    let mut leader = Subject::leader(plain(3));
    leader.ask(propose(&[7, 8]));
    leader.hear(1, reply(1, matches(2)));
    let mut follower = Subject::restart(plain(3), disk(3, &[1, 2, 3]));
    follower.hear(1, append(3, at(3, 3), 3, &[], 2));
    [leader, follower]
}

/// Asserts that the message is refused for this reason and has no other effect.
#[track_caller]
fn refuses(subject: &mut Subject, message: Message<u8>, why: Refusal) {
    let before = subject.machine.clone();
    subject.hear(1, message);
    assert!(subject.told().contains(&Output::Refused(Request::Message(node(1)), why)), "{:?}", subject.ops);
    assert_eq!((subject.machine.log(), subject.commit()), (before.log(), before.commit().get()));
    assert_eq!((subject.written(), subject.sent()), (vec![], vec![]));
    assert_eq!(subject.machine, before);
}

#[test]
fn a_message_from_a_non_member_is_ignored() {
    for mut subject in each_role() {
        let (before, term) = (subject.machine.clone(), subject.term());
        for answer in [matches(3), lacks(1, at(0, 0)), lacks(9, at(9, 9)), althing::raft::Answer::Stale] {
            for stranger in [3, 63] {
                subject.hear(stranger, reply_in(term, answer, 9));
                assert_eq!((&subject.machine, &subject.ops), (&before, &vec![]));
                subject.hear(stranger, vote_reply(term));
                assert_eq!((&subject.machine, &subject.ops), (&before, &vec![]));
            }
        }
    }
}

/// In 7 or 8 bits, these numbers would be that of a member.
#[test]
fn a_node_outside_the_cluster_is_not_taken_for_a_member() {
    for subject in each_role() {
        let (mut server, term, mut out) = (subject.machine.clone(), subject.term(), Outbox::new());
        for from in [129, 257, u32::MAX].map(NodeId::outside) {
            for message in [reply(term, matches(3)), vote_reply(term)] {
                server.step(Event::Message { from, message }, &mut out);
                assert!(server == subject.machine && out.is_empty());
            }
        }
    }
}

#[test]
fn a_message_from_the_server_itself_is_refused() {
    for mut subject in each_role() {
        let before = subject.machine.clone();
        for message in [append(9, at(0, 0), 9, &[7], 9), reply(9, matches(2)), vote_reply(9)] {
            subject.hear(0, message);
            subject.refused(Request::Message(node(0)), Refusal::OwnMessage);
            assert_eq!(subject.machine, before);
        }
    }
}

#[test]
fn a_bare_heartbeat_is_refused() {
    use althing::raft::election::Message::{Heartbeat, HeartbeatReply};
    for mut subject in each_role() {
        let term = Term::new(9);
        refuses(&mut subject, Message::Election(Heartbeat { term }), Refusal::BareHeartbeat);
        refuses(&mut subject, Message::Election(HeartbeatReply { term }), Refusal::BareHeartbeat);
    }
}

#[test]
fn an_index_beyond_the_limit_is_refused() {
    let [_, mut follower] = each_role();
    for far in [Index::LIMIT.get() + 1, u64::MAX - 1, u64::MAX] {
        refuses(&mut follower, append(3, at(3, far), 3, &[], 0), Refusal::Malformed);
        refuses(&mut follower, append(3, at(3, far), 3, &[1, 2], u64::MAX), Refusal::Malformed);
        refuses(&mut follower, offer(3, snapshot(at(3, far), members(&[0], &[]))), Refusal::Malformed);
    }
    refuses(&mut follower, append(3, at(3, Index::LIMIT.get()), 3, &[1], 0), Refusal::Malformed);
}

#[test]
fn an_index_beyond_the_log_is_reported_as_missing() {
    let [_, mut follower] = each_role();
    let before = follower.machine.clone();
    follower.hear(1, append(3, at(3, Index::LIMIT.get()), 3, &[7], u64::MAX - 1));
    refuses(&mut follower, append(3, at(3, Index::LIMIT.get()), 3, &[7], u64::MAX), Refusal::Malformed);
    follower.hear(1, append(3, at(3, Index::LIMIT.get()), 3, &[], 0));
    assert_eq!(follower.sent(), [(1, reply(3, lacks(Index::LIMIT.get(), at(3, 3))))]);
    assert_eq!(follower.machine, before);
    follower.hear(1, append(3, at(3, 3), 3, &[7], u64::MAX));
    assert_eq!(follower.commit(), 4, "it commits only up to the end of its log");
}

#[test]
fn an_answer_beyond_the_log_is_refused() {
    let [mut leader, _] = each_role();
    for far in [4, Index::LIMIT.get(), u64::MAX] {
        refuses(&mut leader, reply(1, matches(far)), Refusal::Contradiction);
    }
    for round in [1, u64::MAX] {
        refuses(&mut leader, reply_in(1, matches(2), round), Refusal::Contradiction);
    }
    for (prev, hint) in [(u64::MAX, at(u64::MAX, u64::MAX)), (4, at(9, u64::MAX)), (u64::MAX, at(0, 0))] {
        leader.hear(2, reply(1, lacks(prev, hint)));
        assert!(leader.progress(2).next <= index(4));
    }
    assert!(leader.machine.is_leader());
}

#[test]
fn contradictory_terms_are_refused() {
    let [_, mut follower] = each_role();
    for (prev, of) in [
        (at(4, 3), 4), // The previous entry is newer than the sender's term.
        (at(3, 3), 4),
        (at(3, 3), 2), // The new entry's term is lower than the previous entry's.
        (at(1, 0), 3), // Index 0, before the first entry, has no term.
    ] {
        refuses(&mut follower, append(3, prev, of, &[7], 0), Refusal::Malformed);
    }
    let taken = snapshot(at(4, 9), members(&[0], &[]));
    refuses(&mut follower, offer(3, taken), Refusal::Malformed);
    for last in [at(4, 2), at(0, 0), at(3, (1 << 62) + 1)] {
        refuses(&mut follower, Message::Committed { term: Term::new(3), last }, Refusal::Malformed);
    }
}

#[test]
fn no_election_starts_after_the_last_term() {
    let last = u64::MAX;
    for message in [
        append(last, at(0, 0), last, &[7], 0),
        reply(last, matches(u64::MAX)),
        vote_reply(last),
        request_vote(last, at(last, last), true),
        Message::Committed { term: Term::new(last), last: at(last, 1 << 62) },
        Message::TimeoutNow { term: Term::new(last) },
        offer(last, snapshot(at(last, 9), members(&[0], &[]))),
    ] {
        for mut subject in each_role() {
            subject.hear(1, message.clone());
            assert_eq!(subject.term(), last, "{message:?}");
            for timer in [Timer::Lease, Timer::Election, Timer::Heartbeat, Timer::Quorum] {
                subject.expire(timer);
            }
            assert!(subject.term() == last && !subject.machine.is_leader());
        }
    }
}

#[test]
fn a_snapshot_older_than_the_log_changes_nothing() {
    let [_, mut follower] = each_role();
    follower.ask(Input::Compact(index(2)));
    let before = follower.machine.clone();
    for last in [at(0, 0), at(1, 1), at(3, 1), at(2, 2), at(3, 2)] {
        follower.hear(1, offer(3, snapshot(last, members(&[0, 5], &[]))));
        assert_eq!((&follower.machine, follower.written()), (&before, vec![]));
    }
}

#[test]
fn a_configuration_without_voters_is_refused() {
    assert_eq!(Membership::new(NodeSet::EMPTY, nodes(&[1])), Err(MembershipError::NoVoters));
    let [mut leader, mut follower] = each_role();
    leader.ask(Input::Change(Membership::UNKNOWN));
    leader.refused(Request::Change, Refusal::InvalidMembership);
    let nobody = Batch::Change(Membership::UNKNOWN);
    refuses(&mut follower, append_batch(3, at(3, 3), nobody, 0), Refusal::Malformed);
    refuses(&mut follower, offer(3, snapshot(at(3, 9), Membership::UNKNOWN)), Refusal::Malformed);
}

#[test]
fn a_configuration_with_a_server_twice_is_refused() {
    let both = MembershipError::VotersAndLearners(nodes(&[1]));
    assert_eq!(Membership::new(nodes(&[0, 1]), nodes(&[1, 2])), Err(both));
}

#[test]
fn a_restart_from_a_disk_that_breaks_an_invariant_is_refused() {
    let log = disk(3, &[1, 3]).log().clone();
    let why = Disk::new(ballot(2, None), log).expect_err("an entry is of a later term than the ballot");
    assert_eq!(why.to_string(), "an entry has term 3, but the server is only in term 2");
}

#[test]
fn an_invalid_input_is_refused() {
    for mut subject in each_role() {
        let before = subject.machine.clone();
        for far in [9, u64::MAX] {
            subject.ask(Input::Compact(index(far)));
            assert!(matches!(
                subject.told()[..],
                [Output::Refused(Request::Compaction(_), Refusal::NotCommitted { .. })]
            ));
            subject.ask(Input::Persisted(at(far, far)));
            subject.ask(Input::Unreachable(node(63)));
        }
        subject.ask(propose(&[]));
        assert_eq!(subject.machine, before);
    }
}

/// A server that joins without knowing the members learns them from its log. If it compacted the log
/// before that, its snapshot would list no members, and no server could restart from it.
#[test]
fn a_log_without_members_is_not_compacted() {
    let mut joining = Subject::new(Config::new(node(5), Membership::UNKNOWN).with_options(PLAIN));
    joining.hear(1, append(1, at(0, 0), 1, &[7, 8], 2));
    let before = joining.machine.clone();
    joining.ask(Input::Compact(index(2)));
    joining.refused(Request::Compaction(index(2)), Refusal::UnknownMembership);
    assert_eq!(joining.machine, before);
    joining.hear(1, append_batch(1, at(1, 2), Batch::Change(members(&[1], &[5])), 3));
    joining.ask(Input::Compact(index(3)));
    assert_eq!(joining.machine.log().snapshot().membership, members(&[1], &[5]));
}

/// A full log accepts no entries, not even the no-op with which a leader begins its term.
#[test]
fn a_full_log_accepts_nothing() {
    for alone in [true, false] {
        let voters = if alone { members(&[0], &[]) } else { members(&[0, 1, 2], &[]) };
        let mut subject = Subject::new(plain(3));
        let full = Position::new(Term::new(1), Index::LIMIT);
        subject.hear(1, offer(1, snapshot(full, voters)));
        assert_eq!(subject.last(), full);
        subject.expire(Timer::Election);
        subject.hear(1, vote_reply(2));
        assert!(subject.machine.is_leader());
        assert_eq!(subject.last(), full);
        subject.ask(propose(&[7]));
        subject.refused(Request::Proposal, Refusal::LogFull);
        subject.ask(Input::Change(members(&[0, 1], &[])));
        assert_eq!(subject.last(), full);
        subject.expire(Timer::Heartbeat);
        assert!(subject.machine.is_leader());
    }
}

/// A limit of 0 acts like a limit of 1.
#[test]
fn limits_of_zero_do_not_stop_a_leader() {
    let limits = Limits {
        message_entries: 0,
        message_bytes: 0,
        in_flight_entries: 0,
        in_flight_bytes: 0,
        uncommitted_bytes: 0,
    };
    let mut leader = Subject::leader(plain(3).with_limits(limits));
    for command in 1..4 {
        leader.ask(propose(&[command]));
        leader.hear(1, reply(1, matches(u64::from(command) + 1)));
        assert_eq!(leader.commit(), u64::from(command) + 1);
    }
    assert_eq!(leader.progress(2).next, index(3), "one entry is in flight to server 2");
}

/// A server that is the only voter wins its election at once, even if it was already leading when it was
/// told to start one. It begins the new term like any other leader.
#[test]
fn a_leader_that_is_told_to_stand_begins_its_new_term() {
    let mut leader = Subject::leader(Config::new(node(0), members(&[0], &[1])).with_options(PLAIN));
    leader.ask(Input::Read(5));
    leader.hear(1, Message::TimeoutNow { term: Term::new(7) });
    assert!(leader.machine.is_leader());
    assert_eq!((leader.term(), leader.last()), (8, at(8, 2)));
    assert!(leader.ops.contains(&althing::Op::Arm(Timer::Heartbeat)));
    assert_eq!(leader.commit(), 2);
}

/// A leader whose followers have all been removed needs no answers to confirm a read.
#[test]
fn a_read_is_answered_once_the_leader_is_the_only_server() {
    let options = Options { write_behind: true, ..PLAIN };
    let mut leader = Subject::leader(plain(2).with_options(options));
    leader.ask(Input::Persisted(at(1, 1)));
    leader.ask(Input::Change(members(&[0], &[])));
    leader.ask(Input::Read(5));
    leader.hear(1, reply(1, matches(2))); // This answers a message from before the read.
    assert!(leader.machine.membership().is_joint());
    leader.ask(Input::Persisted(at(1, 2)));
    assert_eq!(leader.machine.membership(), members(&[0], &[]));
    assert!(leader.told().contains(&Output::Read { token: 5, index: index(1) }), "{:?}", leader.ops);
}

/// `Log::apply` checks no limit, so a host that bypasses `Disk::replay` can make the indexes overflow.
#[test]
fn the_invariants_notice_a_log_whose_indexes_overflow() {
    let mut log = Log::default();
    log.apply(&LogWrite::Install(snapshot(at(1, u64::MAX - 1), members(&[0], &[]))));
    log.apply(&adds(u64::MAX - 1, 1, &[7]));
    let disk = Disk::new(ballot(1, None), log).expect("the terms fit");
    assert!(!ordering(&Server::restart(plain(3), disk, &mut Outbox::new())));
}

#[test]
fn a_log_can_be_filled_up_to_its_limit_and_no_further() {
    let limit = Index::LIMIT.get();
    let mut subject = Subject::new(plain(3));
    subject.hear(1, offer(1, snapshot(at(1, limit - 3), members(&[0], &[]))));
    subject.expire(Timer::Election);

    subject.ask(propose(&[7, 8, 9]));
    subject.refused(Request::Proposal, Refusal::LogFull);
    subject.ask(propose(&[7, 8]));
    assert_eq!(subject.commit(), limit);

    let stored = serde_json::to_string(&subject.disk).expect("a disk can be written");
    assert_eq!(serde_json::from_str::<Disk<u8>>(&stored).expect("a full log can be read"), subject.disk);

    let beyond = subject.disk.replay(&adds(limit, 2, &[9]).into());
    assert_eq!(beyond, Err(LogError::TooLong(Index::LIMIT.next())));
}

#[test]
fn a_follower_commits_the_last_entry_of_a_full_log() {
    let limit = Index::LIMIT.get();
    let mut follower = Subject::new(plain(3));
    follower.hear(1, offer(1, snapshot(at(1, limit - 1), members(&[0, 1, 2], &[]))));
    follower.hear(1, append(1, at(1, limit - 1), 1, &[7], limit - 1));
    follower.hear(1, committed(1, at(1, limit)));
    assert_eq!(follower.commit(), limit);
}
