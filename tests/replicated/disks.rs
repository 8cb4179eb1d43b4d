//! Disks that are restored from a backup, converted for a new version, or searched by a host.

use std::cell::RefCell;

use althing::raft::{self, Batch, Index, LogWrite, Membership, Position, Snapshot, Term};
use althing::replicated::{Config, Disk, Input, Limits, Replicated, Timer, Write};
use althing::{Durable, Event, Machine, NodeId, NodeSet};
use althing_test_support::cluster::{Cluster, node};

use crate::keys::{KeySet, Keys};

/// A server that starts from this disk and stands for election. It knows its members only from the disk.
fn start(disk: Disk<Keys>) -> Cluster<Replicated<KeySet>> {
    let limits = Limits { log: 4, ..Limits::default() };
    let config = |id| Config::new(raft::Config::new(id, Membership::UNKNOWN), ()).with_limits(limits);
    let mut servers = Cluster::new(2, config);
    servers.restart(0, disk);
    servers.run(0, Event::Timer(Timer::Raft(raft::Timer::Election)), drop);
    servers
}

fn restored(keys: impl IntoIterator<Item = u64>) -> Disk<Keys> {
    Disk::restored(Keys::of(keys), node(0)).expect("the founder is a server")
}

#[test]
fn a_restored_state_is_served_by_its_founder_and_reaches_a_new_server() {
    let mut servers = start(restored([1, 2, 3]));
    assert_eq!(servers[0].machine().map(Machine::durable), Some(Keys::of([1, 2, 3])));

    let members = Membership::new(NodeSet::first(2), NodeSet::EMPTY).expect("some voters");
    servers.run(0, Event::Input(Input::Change(members)), drop);
    assert_eq!(servers[1].committed(), Some(Keys::of([1, 2, 3])));
}

#[test]
fn a_node_outside_the_cluster_cannot_found_it() {
    assert_eq!(Disk::restored(Keys::default(), NodeId::outside(200)), None);
}

/// As the log grows and is shortened, the keys move from its entries into the saved state.
#[test]
fn a_conversion_reaches_each_key_and_keeps_the_term_and_the_members() {
    let mut servers = start(restored([]));
    for last in 1..10 {
        servers.run(0, Event::Input(Input::one((last, last))), drop);
        let add_100 = |keys: Keys| Keys::of(keys.0.iter().map(|key| key + 100));
        let converted = start(servers[0].durable().convert(add_100, |key| key + 100));

        assert_eq!(converted[0].committed(), Some(Keys::of(101..=100 + last)));
        assert_eq!(Some(converted[0].raft().term()), servers[0].raft().term().next());
    }
}

#[test]
fn a_state_that_is_being_received_outlasts_the_compaction_of_earlier_entries() {
    let term = Term::new(1);
    let membership = Membership::new(NodeSet::first(1), NodeSet::EMPTY).expect("some voters");
    let up_to = |index| Snapshot { last: Position::new(term, Index::new(index)), membership };
    let part = |key, is_first, is_last| Write::Receive {
        term,
        index: Index::new(9),
        part: Keys::of([key]),
        is_first,
        is_last,
    };

    let mut disk = restored([1]);
    disk.apply(&Write::Raft(LogWrite::Append { after: Index::new(1), term, batch: Batch::Noop }.into()));
    disk.apply(&part(7, true, false));
    disk.apply(&Write::Raft(LogWrite::Compact(up_to(2)).into()));
    disk.apply(&part(8, false, true));
    disk.apply(&Write::Raft(LogWrite::Install(up_to(9)).into()));
    assert_eq!(start(disk)[0].committed(), Some(Keys::of([7, 8])));
}

#[test]
fn a_write_contains_its_commands_or_its_part_and_nothing_else() {
    let (term, index) = (Term::new(1), Index::new(1));
    let append = |batch| Write::Raft(LogWrite::Append { after: index, term, batch }.into());
    let has =
        |write: &Write<Keys>, key| write.contains(|written| *written == key, |part| part.0.contains(&key));

    let commands = append(Batch::Commands([7, 8].into_iter().collect()));
    let part = Write::Receive { term, index, part: Keys::of([7, 8]), is_first: true, is_last: true };
    for write in [commands, part] {
        assert_eq!([7, 8, 9].map(|key| has(&write, key)), [true, true, false], "{write:?}");
    }
    assert!(!append(Batch::Noop).contains(|_| true, |_| true));
}

#[test]
fn a_host_tests_each_part_of_the_saved_state() {
    let disk = restored([1, 2, 3]);
    let tested = RefCell::new(Vec::new());
    assert!(disk.all_parts_pass(&|part| {
        tested.borrow_mut().push(part.clone());
        true
    }));
    assert_eq!(tested.into_inner(), [1, 2, 3].map(|key| restored([key])));

    assert!(!disk.all_parts_pass(&|part| *part != restored([2])));
}
