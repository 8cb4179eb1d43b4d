//! Thesis 10.2.1: the leader writes to its disk while its followers write to theirs.

use althing::observe::{Cause, History, Step};
use althing::raft::invariants::Chronicle;
use althing::raft::{Batch, Config, Input, LogWrite, Options, Output, Position, Timer, Write};
use althing::{Event, Machine, Op, Outbox};

use super::cluster::Cluster;
use super::subject::*;

fn behind(size: u8) -> Config {
    plain(size).with_options(Options { write_behind: true, ..PLAIN })
}

/// Thesis 10.2.1: a leader sends its entries before they are on its disk, with and without
/// `write_behind`.
#[test]
fn entries_are_sent_before_they_are_durable() {
    for config in [plain(3), behind(3)] {
        let mut leader = Subject::leader(config);
        leader.ask(propose(&[7]));
        assert_eq!(leader.written(), [writes(1, 1, commands(&[7]))]);
        let sync = leader.ops.iter().position(|op| *op == Op::Sync).unwrap_or(leader.ops.len());
        let sends = |op: &&Op<Server>| matches!(op, Op::Send { .. });
        assert_eq!(
            leader.ops[..sync].iter().filter(sends).count(),
            2,
            "the messages do not wait for the disk"
        );
        assert_eq!(leader.ops.contains(&Op::Sync), !config.options().write_behind);
    }
}

/// Thesis 10.2.1: a leader counts itself for an entry only once the entry is on its disk.
#[test]
fn a_leader_counts_itself_once_its_disk_has_the_entry() {
    let mut leader = Subject::leader(behind(3));
    leader.ask(Input::Persisted(at(1, 1)));
    leader.ask(propose(&[7]));
    leader.hear(1, reply(1, matches(2)));
    assert_eq!(leader.commit(), 1);
    leader.ask(Input::Persisted(at(1, 2)));
    assert_eq!(leader.told(), [Output::Committed(index(2))]);
    assert_eq!(leader.machine.leading().expect("the server leads").durable(), index(2));
}

/// Thesis 10.2.1: a majority of followers can commit an entry before it is on the leader's own disk.
#[test]
fn an_entry_can_be_committed_before_the_leader_has_it_on_its_disk() {
    let mut leader = Subject::leader(behind(3));
    leader.ask(propose(&[7]));
    leader.hear(1, reply(1, matches(2)));
    leader.hear(2, reply(1, matches(2)));
    assert_eq!(leader.commit(), 2);
    assert_eq!(leader.machine.leading().expect("the server leads").durable(), index(0));
}

/// Thesis 10.2.1: a single server commits only what is on its disk.
#[test]
fn a_single_server_waits_for_its_disk() {
    let mut leader = Subject::new(behind(1));
    leader.expire(Timer::Election);
    leader.ask(propose(&[7]));
    assert_eq!(leader.commit(), 0);
    leader.ask(Input::Persisted(at(1, 1)));
    assert_eq!(leader.commit(), 1);
    leader.ask(Input::Persisted(at(1, 2)));
    assert_eq!(leader.commit(), 2);
}

/// Thesis 10.2.1: the host may report several entries at once, late, or twice.
#[test]
fn disk_reports_may_be_combined_or_repeated() {
    let mut leader = Subject::leader(behind(3));
    leader.ask(propose(&[7, 8]));
    leader.ask(propose(&[9]));
    leader.ask(Input::Persisted(at(1, 3)));
    let before = leader.machine.clone();
    for late in [at(0, 0), at(1, 1), at(1, 3), at(1, 5), at(2, 4), at(0, 4)] {
        leader.ask(Input::Persisted(late));
        assert_eq!((&leader.machine, &leader.ops), (&before, &vec![]), "{late:?}");
    }
    assert_eq!(leader.machine.leading().expect("the server leads").durable(), index(3));
}

/// Thesis 10.2.1: each write names the position to report once it is durable.
#[test]
fn a_write_names_the_position_to_report() {
    assert_eq!(writes(1, 3, commands(&[7, 8])).last(), Some(at(3, 3)));
    assert_eq!(writes(4, 3, Batch::Noop).last(), Some(at(3, 5)));
    assert_eq!(Write::<u8>::Ballot(ballot(3, None)).last(), None);
    let kept = snapshot(at(1, 1), members(&[0], &[]));
    assert_eq!(Write::<u8>::Log(LogWrite::Compact(kept)).last(), None);
}

/// Thesis 10.2.1: a report about entries that have been replaced in the meantime does not count for the
/// new ones (as in etcd, `async_storage_writes_append_aba_race`).
#[test]
fn a_completion_for_replaced_entries_does_not_count() {
    let mut subject = Subject::leader(behind(3));
    subject.ask(propose(&[7, 8]));
    let reported = subject.written()[0].last().expect("the write has entries");
    assert_eq!(reported, at(1, 3));
    // The leader is deposed before its disk has reported the entries. A newer leader replaces both.
    subject.hear(1, append(2, at(1, 1), 2, &[20], 1));
    // It is elected again, and appends an entry at an index that the old report covers.
    subject.expire(Timer::Election);
    subject.hear(1, vote_reply(3));
    assert_eq!(subject.terms(), [1, 2, 3]);
    subject.hear(1, reply(3, matches(3)));
    assert_eq!(subject.commit(), 1);
    subject.ask(Input::Persisted(reported));
    assert_eq!(subject.commit(), 1, "the entry of term 3 is not on disk yet");
    assert_eq!(subject.machine.leading().expect("the server leads").durable(), index(2));
    subject.ask(Input::Persisted(at(3, 3)));
    assert_eq!(subject.commit(), 3);
}

/// Thesis 10.2.1: before a deposed leader votes or answers, it waits until its own entries are on its
/// disk.
#[test]
fn a_deposed_leader_waits_for_its_disk() {
    for message in [append(2, at(1, 2), 2, &[], 2), request_vote(2, at(1, 2), false)] {
        let mut leader = Subject::leader(behind(3));
        let mut out = Outbox::new();
        // The second event comes before the host has performed the operations of the first.
        leader.machine.step(Event::Input(propose(&[7])), &mut out);
        leader.machine.step(Event::Message { from: node(1), message }, &mut out);
        let ops: Vec<_> = out.drain().collect();
        let is_write = |op: &Op<Server>| matches!(op, Op::Write(Write::Log(_)));
        let answers = |op: &Op<Server>| matches!(op, Op::Send { message, .. } if message.term().get() == 2);
        let written = ops.iter().position(is_write).expect("there is a write");
        let answered = ops.iter().position(answers).expect("the server has answered");
        assert!(ops[written..answered].contains(&Op::Sync), "{ops:?}");
    }
}

/// Thesis 10.2.1: the entries that a leader had before its election count at once, because they are on
/// its disk.
#[test]
fn a_new_leader_counts_itself_for_its_old_entries() {
    let config = behind(3);
    let mut leader = Subject::elected(config, disk(3, &[1, 2]));
    assert_eq!(leader.machine.leading().expect("the server leads").durable(), index(2));
    leader.hear(1, reply(4, matches(3)));
    assert_eq!(leader.commit(), 0, "its entry of this term is not on disk yet");
    leader.ask(Input::Persisted(Position::new(leader.machine.term(), index(3))));
    assert_eq!(leader.commit(), 3);
}

/// Thesis 10.2.1: a cluster whose hosts all write behind commits entries and changes its members.
#[test]
fn a_cluster_that_writes_behind_commits() {
    let options = Options { write_behind: true, ..PLAIN };
    let mut cluster = Cluster::new(4, |id| Config::new(id, members(&[0, 1, 2], &[])).with_options(options));
    cluster.lead(0);
    cluster.ask(0, propose(&[7, 8]));
    cluster.ask(0, Input::Change(members(&[1, 2, 3], &[])));
    assert!(!cluster.server(0).is_leader());
    cluster.lead(2);
    let last = cluster.server(2).log().last().index.get();
    cluster.agree(&[1, 2, 3], last);
}

/// Thesis 4.3, 10.2.1: a joint membership may reach the leader's disk after the leader has left it. The invariants
/// must not demand a majority of the old voters for what is committed then.
#[test]
fn a_late_write_does_not_bring_the_old_voters_back() {
    let mut leader = Subject::leader(behind(3));
    leader.ask(Input::Change(members(&[1], &[])));
    leader.ask(propose(&[7]));
    leader.hear(1, reply(1, matches(3)));
    leader.hear(2, reply(1, matches(2)));
    assert_eq!((leader.commit(), leader.machine.membership()), (2, members(&[1], &[])));
    let (before, disk) = (leader.machine.clone(), leader.disk.clone());
    leader.ask(Input::Persisted(at(1, 2)));
    assert_eq!(leader.commit(), 3);
    let mut performed = vec![Op::Write(writes(1, 1, Batch::Change(joint(&[0, 1, 2], &[1], &[]))))];
    performed.extend(leader.ops.iter().cloned());
    let mut chronicle = Chronicle::default();
    chronicle.observe(&Step {
        node: node(0),
        cause: Cause::Event(&Event::Input(Input::Persisted(at(1, 2)))),
        before: &before,
        disk: &disk,
        performed: &performed,
        after: &leader.machine,
        crashed: false,
    });
    assert_eq!(chronicle.committed()[2].voters, members(&[1], &[]).voters());
}
