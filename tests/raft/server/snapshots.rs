//! Paper 7 and Figure 13: compaction, and snapshots for followers that are too far behind.

use althing::Op;
use althing::raft::{
    Answer, Batch, Config, Input, LogWrite, Membership, Message, Mode, Output, Refusal, Request, Snapshot,
    Term, Timer, Write,
};

use super::cluster::Cluster;
use super::subject::*;

/// A follower in term 3 with these entries, of which the first `commit` are committed.
fn follower(entries: &[u64], commit: u64) -> Subject {
    let mut subject = Subject::restart(plain(3), disk(3, entries));
    let last = subject.last();
    subject.hear(1, append(3, last, 3, &[], commit));
    assert_eq!(subject.commit(), commit);
    subject
}

fn three() -> Membership {
    members(&[0, 1, 2], &[])
}

/// A snapshot may take long to transfer, so the leader sends a heartbeat along with the offer: here in
/// term 1, with 4 entries committed.
fn offered_with_heartbeat(snapshot: Snapshot) -> [Message<u8>; 2] {
    [offer(1, snapshot), append(1, at(0, 0), 1, &[], 4)]
}

/// Paper 7: each server can compact its own log up to the commit index.
#[test]
fn committed_entries_can_be_compacted() {
    let mut subject = follower(&[1, 1, 2, 3], 3);
    subject.ask(Input::Compact(index(2)));
    let kept = snapshot(at(1, 2), three());
    assert_eq!(subject.written(), [Write::Log(LogWrite::Compact(kept))]);
    assert_eq!(subject.machine.log().snapshot(), kept);
    assert_eq!(subject.entries(), [(3, 3), (4, 4)]);
    subject.ask(Input::Compact(index(3)));
    assert_eq!((subject.terms(), subject.last()), (vec![3], at(3, 4)));
}

/// Paper 7: a server refuses to compact entries that are not committed or already compacted.
#[test]
fn uncommitted_entries_are_not_compacted() {
    let mut subject = follower(&[1, 1, 2, 3], 3);
    subject.ask(Input::Compact(index(4)));
    subject.refused(Request::Compaction(index(4)), Refusal::NotCommitted { commit: index(3) });
    subject.ask(Input::Compact(index(0)));
    subject.refused(Request::Compaction(index(0)), Refusal::Compacted(index(0)));
    subject.ask(Input::Compact(index(2)));
    for gone in [1, 2] {
        subject.ask(Input::Compact(index(gone)));
        subject.refused(Request::Compaction(index(gone)), Refusal::Compacted(index(2)));
    }
}

/// Paper 7: a snapshot records the index and term of its last entry, for the consistency check of the
/// next entry, and the membership at that point.
#[test]
fn the_last_entry_of_a_snapshot_is_remembered() {
    let mut subject = follower(&[1, 1, 2], 3);
    subject.ask(Input::Compact(index(3)));
    assert_eq!((subject.last(), subject.entries()), (at(2, 3), vec![]));
    subject.hear(1, append(3, at(2, 3), 3, &[9], 3));
    assert_eq!(subject.sent(), [(1, reply(3, matches(4)))]);
    let mut subject = subject.crash();
    assert_eq!((subject.commit(), subject.machine.membership()), (3, three()));
    subject.hear(1, append(3, at(1, 3), 3, &[9], 3));
    assert_eq!(
        answers(&subject.sent()),
        [lacks(3, at(2, 3))],
        "a leader cannot have a different entry there"
    );
    subject.expire(Timer::Election);
    assert_eq!(subject.sent_to(1), [request_vote(4, at(3, 4), false)]);
}

/// Paper 7: a snapshot has the membership at its last entry, not the latest one.
#[test]
fn a_snapshot_has_the_membership_at_its_last_entry() {
    let mut subject = follower(&[1, 1, 3], 3);
    let later = members(&[0, 1, 2], &[5]);
    subject.hear(1, append_batch(3, at(3, 3), Batch::Change(later), 4));
    subject.ask(Input::Compact(index(3)));
    assert_eq!(subject.machine.log().snapshot().membership, three());
    assert_eq!(subject.machine.membership(), later);
    subject.ask(Input::Compact(index(4)));
    assert_eq!(subject.machine.log().snapshot().membership, later);
}

/// Paper 7: if the next entry for a follower has been compacted, the leader offers its snapshot.
#[test]
fn a_follower_that_is_too_far_behind_is_offered_the_snapshot() {
    let mut leader = Subject::leader(plain(3));
    leader.ask(propose(&[7, 8, 9]));
    leader.hear(1, reply(1, matches(4)));
    leader.ask(Input::Compact(index(3)));
    leader.hear(2, reply(1, lacks(4, at(1, 1))));
    let kept = snapshot(at(1, 3), three());
    assert_eq!(leader.sent(), [(2, offer(1, kept))]);
    assert_eq!(leader.progress(2).mode, Mode::Snapshot(index(3)));
    leader.ask(propose(&[10]));
    assert_eq!(leader.sent_to(2), []);
    leader.expire(Timer::Heartbeat);
    assert_eq!(
        leader.sent_to(2),
        offered_with_heartbeat(kept),
        "the offer is repeated, because it may have been lost"
    );
    leader.hear(2, reply(1, matches(3)));
    assert_eq!(
        leader.sent_to(2),
        [append(1, at(1, 3), 1, &[9, 10], 4)],
        "then come the entries after the snapshot"
    );
}

/// Paper 7: a leader that has compacted its complete log offers its snapshot to a follower with an empty
/// log.
#[test]
fn a_leader_without_entries_offers_its_snapshot() {
    let mut subject = Subject::restart(plain(3), disk(3, &[1, 2]));
    subject.hear(1, append(3, at(2, 2), 3, &[], 2));
    subject.ask(Input::Compact(index(2)));
    let mut leader = Subject::elected(plain(3), subject.disk);
    leader.hear(2, reply(4, lacks(2, at(0, 0))));
    assert_eq!(leader.sent_to(2), [offer(4, snapshot(at(2, 2), three()))]);
    leader.hear(2, reply(4, matches(2)));
    assert_eq!(leader.sent_to(2), [append_batch(4, at(2, 2), Batch::Noop, 2)]);
}

/// Paper 7: if the leader has made a newer snapshot in the meantime, it offers that one.
#[test]
fn the_latest_snapshot_is_offered() {
    let mut leader = Subject::leader(plain(3));
    leader.ask(propose(&[7, 8, 9]));
    leader.hear(1, reply(1, matches(4)));
    leader.ask(Input::Compact(index(3)));
    leader.hear(2, reply(1, lacks(4, at(0, 0))));
    leader.ask(Input::Compact(index(4)));
    leader.hear(2, reply(1, matches(3)));
    leader.expire(Timer::Heartbeat);
    assert_eq!(leader.sent_to(2), offered_with_heartbeat(snapshot(at(1, 4), three())));
    leader.hear(2, reply(1, matches(3)));
    assert_eq!(leader.progress(2).mode, Mode::Snapshot(index(4)), "the follower has only the first snapshot");
    leader.hear(2, reply(1, matches(4)));
    assert_eq!(leader.progress(2).mode, Mode::Replicate);
}

/// Paper 7: if the host reports that a transfer failed, the leader offers the snapshot again.
#[test]
fn a_snapshot_that_did_not_get_through_is_offered_again() {
    let mut leader = Subject::leader(plain(3));
    leader.ask(propose(&[7, 8, 9]));
    leader.hear(1, reply(1, matches(4)));
    leader.ask(Input::Compact(index(3)));
    leader.hear(2, reply(1, lacks(4, at(1, 1))));
    leader.ask(Input::Unreachable(node(2)));
    assert_eq!(leader.sent(), []);
    leader.expire(Timer::Heartbeat);
    assert_eq!(leader.sent_to(2), offered_with_heartbeat(snapshot(at(1, 3), three())));
}

/// Paper 7, Figure 13 (receiver 7, 8): if the log does not contain the snapshot's last entry, the
/// snapshot replaces the complete log, the state, and the membership.
#[test]
fn a_snapshot_replaces_a_log_without_its_last_entry() {
    for entries in [&[1, 1][..], &[1, 1, 1, 1], &[1, 1, 1, 1, 1, 1]] {
        let mut subject = follower(entries, 1);
        let taken = snapshot(at(3, 4), members(&[0, 1, 2, 4], &[5]));
        subject.hear(1, offer(3, taken));
        assert_eq!((subject.last(), subject.entries(), subject.commit()), (at(3, 4), vec![], 4));
        assert_eq!(subject.machine.membership(), taken.membership);
        assert_eq!(subject.told(), [Output::Restore(taken)]);
        assert_eq!(subject.sent(), [(1, reply(3, matches(4)))]);
        let write = subject.place(|op| *op == Op::Write(Write::Log(LogWrite::Install(taken))));
        let restore = subject.place(|op| matches!(op, Op::Output(Output::Restore(_))));
        let answer = subject.place(|op| matches!(op, Op::Send { .. }));
        assert!(
            subject.ops[write..restore.min(answer)].contains(&Op::Sync),
            "the snapshot is durable before it is used or acknowledged"
        );
        let subject = subject.crash();
        assert_eq!((subject.last(), subject.commit()), (at(3, 4), 4));
    }
}

/// Paper 7, Figure 13 (receiver 6): if the log contains the snapshot's last entry, the entries after it
/// are kept, because the follower may have acknowledged them.
#[test]
fn a_snapshot_keeps_the_entries_after_it() {
    let mut subject = follower(&[1, 1, 3, 3], 1);
    subject.hear(1, offer(3, snapshot(at(1, 2), three())));
    assert_eq!((subject.terms(), subject.written()), (vec![1, 1, 3, 3], vec![]));
    assert_eq!(subject.told(), [Output::Committed(index(2))], "the snapshot's entries are committed");
    assert_eq!(subject.sent(), [(1, reply(3, matches(2)))]);
}

/// Paper 7, Figure 13: a late snapshot whose entries are already committed changes nothing.
#[test]
fn an_old_snapshot_changes_nothing() {
    let mut subject = follower(&[1, 1, 3, 3], 3);
    subject.ask(Input::Compact(index(2)));
    let before = subject.machine.clone();
    for last in [at(1, 1), at(1, 2), at(3, 3), at(0, 0)] {
        subject.hear(1, offer(3, snapshot(last, three())));
        assert_eq!(subject.machine, before);
        assert_eq!(subject.ops.iter().filter(|op| matches!(op, Op::Write(_) | Op::Output(_))).count(), 0);
        assert_eq!(subject.sent(), [(1, reply(3, matches(3)))]);
    }
}

/// Paper 7, Figure 13 (receiver 1): a snapshot from an older term is refused. One from a newer term
/// restarts the election timer, like an `Append`.
#[test]
fn a_snapshot_has_a_term_like_an_append() {
    let mut subject = follower(&[1], 1);
    subject.hear(2, offer(2, snapshot(at(2, 9), three())));
    assert_eq!(subject.ops, [Op::Send { to: node(2), message: reply(3, Answer::Stale) }]);
    subject.hear(2, offer(4, snapshot(at(2, 9), three())));
    assert_eq!(subject.machine.leader(), Some(node(2)));
    assert!(subject.ops.contains(&Op::Arm(Timer::Election)));
    assert_eq!(subject.machine.term(), Term::new(4));
}

/// Paper 5.2, 7: the heartbeat that goes with a snapshot fits every log, and the answer to it confirms
/// only committed entries.
#[test]
fn the_heartbeat_with_a_snapshot_fits_every_log() {
    for (entries, commit) in [(&[][..], 0), (&[1, 1], 0), (&[1, 1], 2)] {
        let mut subject = follower(entries, commit);
        subject.hear(1, append(3, at(0, 0), 3, &[], 9));
        assert_eq!(answers(&subject.sent()), [matches(commit)]);
        assert!(subject.ops.contains(&Op::Arm(Timer::Election)));
        assert_eq!(subject.commit(), commit);
    }
}

/// Paper 7: a server that was cut off for long, or that is new, gets the snapshot and then the entries
/// after it.
#[test]
fn a_cluster_goes_on_after_a_compaction() {
    let mut cluster = Cluster::new(4, |id| {
        let known = if id == node(3) { Membership::UNKNOWN } else { three() };
        Config::new(id, known).with_options(PLAIN)
    });
    cluster.lead(0);
    cluster.cut = nodes(&[2]);
    cluster.ask(0, propose(&[1, 2, 3, 4]));
    cluster.ask(0, Input::Compact(index(4)));
    cluster.cut = nodes(&[]);
    cluster.expire(0, Timer::Heartbeat);
    cluster.expire(0, Timer::Heartbeat);
    cluster.ask(0, Input::Change(members(&[0, 1, 2, 3], &[])));
    cluster.ask(0, propose(&[5]));
    for number in 0..4 {
        assert_eq!(cluster.server(number).commit(), index(8), "{number}");
        assert_eq!(cluster.server(number).log().last(), at(1, 8));
        assert_eq!(cluster.server(number).membership(), members(&[0, 1, 2, 3], &[]));
    }
    assert!(cluster.told.contains(&(2, Output::Restore(snapshot(at(1, 4), three())))));
    cluster.lead(3);
}

/// Thesis 4.1: only an entry with a membership changes the one in use.
#[test]
fn a_running_server_remembers_which_compacted_entry_set_its_membership() {
    let mut subject = Subject::new(plain(3));
    subject.hear(1, append_batch(1, at(0, 0), Batch::Change(members(&[0, 1, 2], &[3])), 0));
    subject.hear(1, append(1, at(1, 1), 1, &[7], 2));
    subject.ask(Input::Compact(index(2)));
    subject.hear(1, append(1, at(1, 2), 1, &[8], 2));
    assert_eq!(subject.machine.membership_index(), index(1));
}
