//! A replicated machine changes the types of its state and its writes.

use std::time::Duration;

use althing::raft::{self, Command, Membership};
use althing::replicated::{self, Limits, Replicable, Replicated, Timer};
use althing::{Durable, Event, Machine, NodeSet, Outbox, Persistent};
use althing_host::journal::Migrations;
use althing_host::journal::simulated::Disk;
use althing_host::network;
use althing_host::node::{Config, Node, Runnable};
use serde::{Deserialize, Serialize};

use super::{Add, Counter, Sum, fix_seeds, node};
use crate::support::LONG;

/// The state of version 2, and its write: as many marks as version 1 has counted.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
struct Marks(String);

impl Command for Marks {
    fn bytes(&self) -> u64 {
        self.0.len() as u64
    }
}

impl Durable for Marks {
    type Write = Self;

    fn apply(&mut self, more: &Self) {
        self.0 += &more.0;
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Tally(Persistent<Marks>);

impl Machine for Tally {
    type Config = ();
    type Durable = Marks;
    type Input = (u64, String);
    type Message = ();
    type Timer = !;
    type Output = (u64, String);

    fn restart((): (), disk: Marks, _: &mut Outbox<Self>) -> Self {
        Self(Persistent::restored(disk))
    }

    fn durable(&self) -> Marks {
        (*self.0).clone()
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        if let Event::Input((number, more)) = event {
            self.0.record(Marks(more), out);
            out.output((number, self.0.0.clone()));
        }
    }
}

async fn start<M>(
    disk: &Disk,
    version: u32,
    migrations: Migrations<<Replicated<M> as Machine>::Durable>,
) -> Node<Replicated<M>>
where
    M: Replicable + Machine<Config = (), Timer = !>,
    Replicated<M>: Runnable + Machine<Config = replicated::Config<M>, Timer = Timer<!>>,
{
    let members = Membership::new(NodeSet::only(node(0)), NodeSet::EMPTY).expect("there is a voter");
    let network = network::Config::new("migration", node(0), ([127, 0, 0, 1], 0).into());
    let timers = |timer| match timer {
        Timer::Raft(timer) => raft::Timer::duration(timer, Duration::from_millis(10)),
        Timer::Machine(_, never) => match never {},
    };
    let config = Config { version, patience: LONG, ..Config::new("", network, timers) };
    // Some writes are in the saved state, and some in the log.
    let limits = Limits { log: 4, ..Limits::default() };
    let (machine, disk) = (replicated::Config::new(raft::Config::new(node(0), members), ()), disk.clone());
    let started = Node::start_migrating(move || Ok(disk), migrations, config, machine.with_limits(limits));
    started.await.expect("the disk is free")
}

#[tokio::test]
async fn the_state_and_the_log_of_a_replica_are_converted() {
    fix_seeds();
    let disk = Disk::default();
    let old = start::<Counter>(&disk, 1, Migrations::new()).await;
    for sum in 1..=6 {
        assert_eq!(old.ask(1).await, Ok(sum));
    }
    old.shutdown().await.expect("the disk works");
    for expected in ["||||||!", "||||||!!"] {
        let marks = |count| Marks("|".repeat(count as usize));
        let convert =
            move |old: replicated::Disk<Sum>| old.convert(|Sum(sum)| marks(sum), |Add(more)| marks(more));
        let new = start::<Tally>(&disk, 2, Migrations::new().convert(1..=1, convert)).await;
        assert_eq!(new.ask("!".into()).await.as_deref(), Ok(expected));
        new.shutdown().await.expect("the disk works");
    }
}
