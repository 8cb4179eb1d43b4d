//! Data that does not read back is never acknowledged, sent, or put in the place of other data.

use std::fmt::Display;
use std::time::Duration;

use althing::machine::Value;
use althing::raft::{self, Membership};
use althing::replicated::{self, Replicated};
use althing::{Durable, Event, Machine, NodeId, NodeSet, Outbox, Persistent};
use althing_host::journal::simulated::Disk;
use althing_host::journal::{Group, Journal, Migrations};
use althing_host::network::Network;
use althing_host::network::simulated::Wires;
use althing_host::node::{Config, Node, Portable};
use serde::{Deserialize, Serialize};

use super::{address, network};

trait Item: Value + Portable + From<u64> {}

macro_rules! item {
    ($name:ident, $make:expr, $($definition:tt)*) => {
        #[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
        $($definition)*
        impl From<u64> for $name {
            fn from(number: u64) -> Self {
                $make(number)
            }
        }
        impl Item for $name {}
    };
}

item!(
    Plain,
    |number| Plain { number },
    struct Plain {
        number: u64,
    }
);
item!(
    SkipIf,
    |it| SkipIf(None, it),
    struct SkipIf(#[serde(skip_serializing_if = "Option::is_none")] Option<u8>, u64);
);
item!(Skip, |it| Skip(it, 0), struct Skip(#[serde(skip)] u64, u8););
item!(Unread, |it| Unread(it, 0), struct Unread(u64, #[serde(skip_deserializing)] u8););
item!(
    Flatten,
    |it| Flatten { inner: Plain::from(it) },
    struct Flatten {
        #[serde(flatten)]
        inner: Plain,
    }
);
item!(
    Untagged,
    Untagged::Number,
    #[serde(untagged)]
    enum Untagged {
        Number(u64),
    }
);

/// An empty state reads back, and so do its writes.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Items<T>(Vec<T>);

impl<T> Default for Items<T> {
    fn default() -> Self {
        Self(Vec::new())
    }
}

impl<T: Item> Durable for Items<T> {
    type Write = u64;

    fn apply(&mut self, number: &u64) {
        self.0.push((*number).into());
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Store<T>(Persistent<Items<T>>);

impl<T: Item> Machine for Store<T> {
    type Config = ();
    type Durable = Items<T>;
    type Input = (u64, u64);
    type Message = ();
    type Timer = !;
    type Output = (u64, ());

    fn restart((): (), disk: Items<T>, _: &mut Outbox<Self>) -> Self {
        Self(Persistent::restored(disk))
    }

    fn durable(&self) -> Items<T> {
        (*self.0).clone()
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        if let Event::Input((request, number)) = event {
            self.0.record(number, out);
            out.output((request, ()));
        }
    }
}

fn names_the_cause(result: Result<(), impl Display>) -> bool {
    result.inspect_err(|error| assert!(error.to_string().contains("attribute of serde"), "{error}")).is_err()
}

/// Whether a write, a checkpoint and a message with such an item are refused. Snapshots travel as messages.
async fn refusals<T: Item>() -> [bool; 3] {
    let disk = Disk::default();
    let open = || Journal::<Items<T>, _>::open_in(disk.clone(), "test").expect("the journal opens");
    let state = Items(vec![T::from(7)]);
    let mut journal = open().journal;
    let mut group = Group::default();
    group.push(&7).and_then(|()| journal.commit(&mut group)).expect("a number reads back");
    let checkpoint = journal.checkpoint(state.clone()).and_then(|checkpoint| checkpoint.write());
    drop(journal);
    assert_eq!(open().state, state, "nothing is lost");

    let id = NodeId::default();
    let started = Network::start_with(Wires::new(0).machine(address(id).ip()), network(id, 2)).await;
    let message = started.expect("the port is free").0.send(NodeId::outside(1), &state);
    [
        names_the_cause(Group::default().push(&T::from(7))),
        names_the_cause(checkpoint),
        names_the_cause(message),
    ]
}

#[tokio::test]
async fn each_unsupported_attribute_is_refused_and_nothing_is_lost() {
    assert_eq!(refusals::<Plain>().await, [false; 3]);
    assert_eq!(refusals::<SkipIf>().await, [true; 3]);
    assert_eq!(refusals::<Skip>().await, [true; 3]);
    assert_eq!(refusals::<Unread>().await, [true; 3]);
    assert_eq!(refusals::<Flatten>().await, [true; 3]);
    assert_eq!(refusals::<Untagged>().await, [true; 3]);
}

#[tokio::test(start_paused = true)]
async fn a_replicated_service_is_told_at_its_first_write() {
    let id = NodeId::default();
    let config = Config::new("", network(id, 1), |_| Duration::from_millis(50)..=Duration::from_millis(50));
    let members = Membership::new(NodeSet::only(id), NodeSet::EMPTY).expect("there is a voter");
    let machine = replicated::Config::new(raft::Config::new(id, members), ());
    let sockets = Wires::new(0).machine(address(id).ip());
    let started = Node::<Replicated<Store<Skip>>>::simulate(Disk::default(), sockets, config, machine).await;
    let (node, run) = started.expect("the empty state reads back");
    tokio::spawn(run);
    assert!(node.ask(7).await.is_err());
    assert!(names_the_cause(node.ended().await));
}

item!(Unskipped, |number| Unskipped(number, 0), struct Unskipped(u64, u8););

#[test]
fn a_migration_removes_an_attribute_after_a_checkpoint() {
    let disk = Disk::default();
    let opened = Journal::<Items<Skip>, _>::open_migrating(disk.clone(), "test", 1, Migrations::new());
    let mut old = opened.expect("the journal opens");

    // A checkpoint reads back for as long as the skipped fields have their default.
    for (numbers, is_refused) in [([0, 0], false), ([7, 8], true)] {
        let mut group = Group::default();
        for number in numbers {
            old.state.apply(&number);
            group.push(&number).expect("a number reads back");
        }
        old.journal.commit(&mut group).expect("the disk works");

        let written = old.journal.checkpoint(old.state.clone()).and_then(|checkpoint| checkpoint.write());
        assert_eq!(names_the_cause(written), is_refused);
    }
    drop(old);

    let open = |version, migrations| Journal::open_migrating(disk.clone(), "test", version, migrations);
    assert!(open(1, Migrations::new()).is_err(), "removing the attribute is not enough");

    let convert = |old: Items<Skip>| Items(old.0.iter().map(|item| Unskipped(item.0, item.1)).collect());
    let expected = Items([0, 0, 7, 8].map(Unskipped::from).to_vec());
    assert_eq!(open(2, Migrations::new().convert(1..=1, convert)).expect("it converts").state, expected);
    assert_eq!(open(2, Migrations::new()).expect("it was converted").state, expected);
}

#[test]
fn a_failed_conversion_locks_the_earlier_program_out_but_can_be_repeated() {
    fn convert_to<T: Item>(disk: &Disk) -> Option<Items<T>> {
        let convert = |old: Items<Plain>| Items(old.0.iter().map(|item| T::from(item.number)).collect());
        let migrations = Migrations::new().convert(1..=1, convert);
        Some(Journal::open_migrating(disk.clone(), "test", 2, migrations).ok()?.state)
    }

    let disk = Disk::default();
    let open_old = || Journal::<Items<Plain>, _>::open_migrating(disk.clone(), "test", 1, Migrations::new());
    let mut group = Group::default();
    for number in [7, 8] {
        group.push(&number).expect("a number reads back");
    }
    open_old().expect("the journal opens").journal.commit(&mut group).expect("the disk works");

    assert_eq!(convert_to::<Skip>(&disk), None);
    assert!(open_old().is_err());
    assert_eq!(convert_to(&disk), Some(Items([7, 8].map(Unskipped::from).to_vec())));
}

item!(Large, |it| Large("x".repeat(17 << 20), it), struct Large(String, #[serde(skip)] u64););

#[test]
fn a_large_checkpoint_of_a_replica_is_tested_in_parts() {
    let is_refused = |skipped| {
        let folder = tempfile::tempdir().expect("there is room");
        let disk = replicated::Disk::restored(Items(vec![Large::from(skipped)]), NodeId::default());
        let mut journal = Journal::open(&folder, "test").expect("the journal opens").journal;
        names_the_cause(
            journal.checkpoint(disk.expect("it is a server")).and_then(|checkpoint| checkpoint.write()),
        )
    };
    assert_eq!([0, 7].map(is_refused), [false, true]);
}
