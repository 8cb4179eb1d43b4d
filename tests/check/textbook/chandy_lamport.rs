//! Distributed snapshots (Chandy and Lamport, 1985), of banks that send each other equal coins.
//!
//! A bank records its balance, and then sends a marker on each channel. It also records the coins that arrive
//! on a channel before that channel's marker. A consistent snapshot contains every coin exactly once.
//! Channels are reliable and FIFO, and no node crashes.

use althing::{Event, Machine, NodeId, NodeSet, Outbox};
use althing_check::{Cluster, Network, View};

use super::violated;

const BANKS: NodeSet = NodeSet::first(2);
const OPENING_BALANCE: u8 = 3;

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Input {
    Pay(NodeId),
    TakeSnapshot,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Message {
    Coin,
    Marker,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Config {
    id: NodeId,
    /// Without this, the snapshot misses the coins in flight. That is the bug.
    records_channels: bool,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Bank {
    config: Config,
    balance: u8,
    recorded_balance: Option<u8>,
    recorded_in_channels: u8,
    /// The peers whose channels are being recorded, because their marker has not arrived yet.
    recording: NodeSet,
}

impl Bank {
    fn has_finished(&self) -> bool {
        self.recorded_balance.is_some() && self.recording.is_empty()
    }

    fn record_once(&mut self, out: &mut Outbox<Self>) {
        if self.recorded_balance.is_none() {
            self.recorded_balance = Some(self.balance);
            self.recording = BANKS.without(self.config.id);
            for peer in self.recording {
                out.send(peer, Message::Marker);
            }
        }
    }
}

impl Machine for Bank {
    type Config = Config;
    type Durable = ();
    type Input = Input;
    type Message = Message;
    type Timer = ();
    type Output = ();

    fn restart(config: Config, (): (), _: &mut Outbox<Self>) -> Self {
        Self {
            config,
            balance: OPENING_BALANCE,
            recorded_balance: None,
            recorded_in_channels: 0,
            recording: NodeSet::EMPTY,
        }
    }

    fn durable(&self) {}

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        match event {
            Event::Input(Input::Pay(to)) if to != self.config.id && self.balance > 0 => {
                self.balance -= 1;
                out.send(to, Message::Coin);
            }
            Event::Input(Input::TakeSnapshot) => self.record_once(out),
            Event::Message { from, message: Message::Coin } => {
                self.balance += 1;
                if self.config.records_channels && self.recording.contains(from) {
                    self.recorded_in_channels += 1;
                }
            }
            Event::Message { from, message: Message::Marker } => {
                self.record_once(out);
                self.recording = self.recording.without(from);
            }
            Event::Input(Input::Pay(_)) | Event::Timer(()) => {}
        }
    }
}

/// The number of coins in the snapshot, once it is complete.
fn snapshot_total(view: &View<'_, Bank, ()>) -> Option<u8> {
    if !view.machines().all(Bank::has_finished) {
        return None;
    }
    view.machines().map(|bank| Some(bank.recorded_balance? + bank.recorded_in_channels)).sum()
}

/// Each test adds a network.
fn cluster(records_channels: bool) -> Cluster<Bank> {
    Cluster::<Bank>::new(BANKS.iter().map(|id| Config { id, records_channels }))
        .inputs(BANKS.iter().map(Input::Pay).chain([Input::TakeSnapshot]))
        .budget("payments", 3, |event| matches!(event, Event::Input(Input::Pay(_))))
        .always("CoinsAreConserved", |view| {
            snapshot_total(view).is_none_or(|total| total == BANKS.len() * OPENING_BALANCE)
        })
        .eventually("SnapshotEnds", |banks| {
            banks.iter().all(|bank| bank.recorded_balance.is_none())
                || banks.iter().all(|bank| bank.has_finished())
        })
        .sometimes("a snapshot has three coins in one channel", |view| {
            snapshot_total(view).is_some() && view.machines().any(|bank| bank.recorded_in_channels == 3)
        })
}

/// Three coins and a marker fit into a link, so no sender ever waits.
const CAPACITY: u8 = 4;

#[test]
fn a_snapshot_contains_every_coin_once() {
    let findings = cluster(true).ordered_links(CAPACITY).verify(&crate::quiet());
    assert!(findings.is_ok(), "{findings}");
}

#[test]
fn a_snapshot_without_the_channels_loses_coins() {
    let findings = cluster(false).ordered_links(CAPACITY).verify(&crate::quiet());
    assert_eq!(violated(&findings), ["CoinsAreConserved"], "{findings}");
}

#[test]
fn channels_that_reorder_coins_and_markers_break_the_snapshot() {
    let findings = cluster(true).network(Network::InFlight).verify(&crate::quiet());
    assert_eq!(violated(&findings), ["CoinsAreConserved"], "{findings}");
}
