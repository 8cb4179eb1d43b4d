//! A replica together with its operator and its connections.

use std::convert::identity;

use althing::clock::Timing;
use althing::contract_net::jobs::ManagerConfig;
use althing::contract_net::jobs::service::{self, Request};
use althing::raft::{self, Membership};
use althing::replicated::{self, Limits, Replicated};
use althing::{Durable, Event, Machine, NodeId, NodeSet, Outbox, outbox::Writes, role};
use serde::{Deserialize, Serialize};

use super::environment::{self, WRITE_LIMIT};
use super::mutants::Broken;
use super::{Bounds, MANAGER, Message, Service};

pub(super) type Inner = Replicated<Service, crate::replicated::mutants::Broken>;
type InnerDisk = replicated::Disk<service::Disk>;

/// The id of the queue until it is restored.
const FIRST_QUEUE: u64 = 1;
/// The host takes a start's first token from its clock, so it is above all tokens before the restore.
const FIRST_TOKEN_AFTER_RESTORE: u64 = 100;

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Replica {
    pub(super) inner: Inner,
    pub(super) bounds: Bounds,
    is_restored: bool,
    /// Whether the cut of the bound `cut` has begun.
    is_cut: bool,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Disk(InnerDisk);

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[expect(clippy::large_enum_variant, reason = "the small variant occurs once in a run")]
pub(super) enum Write {
    Replica(replicated::Write<service::Disk>),
    /// The operator replaces the disk.
    Restore(Box<InnerDisk>),
}

impl Durable for Disk {
    type Write = Write;

    fn apply(&mut self, write: &Write) {
        match write {
            Write::Replica(write) => self.0.apply(write),
            Write::Restore(disk) => self.0 = (**disk).clone(),
        }
    }
}

impl Machine for Replica {
    type Config = (NodeId, Bounds, Broken);
    type Durable = Disk;
    type Input = <Inner as Machine>::Input;
    type Message = Message;
    type Timer = <Inner as Machine>::Timer;
    type Output = <Inner as Machine>::Output;

    fn restart((node, bounds, rules): Self::Config, Disk(mut disk): Disk, out: &mut Outbox<Self>) -> Self {
        let is_restored = bounds.restores && disk != InnerDisk::default();
        if is_restored {
            disk = restored_backup(rules);
            out.write(Write::Restore(Box::new(disk.clone())));
        }

        let members = Membership::new(bounds.replicas(), NodeSet::EMPTY).expect("there is a replica");
        let Bounds { pre_vote, check_quorum, .. } = bounds;
        let options = raft::Options { pre_vote, check_quorum, ..raft::Options::default() };
        let limits = Limits { log: bounds.log, patience: 2, write_bytes: WRITE_LIMIT, ..Limits::default() };
        let config = replicated::Config::new(
            raft::Config::new(node, members).with_options(options),
            service(is_restored, rules),
        );
        let config = config.with_limits(limits).with_rules(rules.of_replicas());

        let inner = role::run::<Inner, _, _>(out, (Write::Replica, identity, identity), |out| {
            Inner::restart(config, disk, out)
        });
        Self { inner, bounds, is_restored, is_cut: false }
    }

    fn durable(&self) -> Disk {
        Disk(self.inner.durable())
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        self.is_cut |= event == Event::Input(cut());
        if let Some(event) = self.translate(event) {
            role::run::<Inner, _, _>(out, (Write::Replica, identity, identity), |out| {
                self.inner.step(event, out)
            });
        }
    }
}

impl Replica {
    /// The event as the replica sees it. `None` for a message that its host does not deliver.
    pub(super) fn translate(&self, event: Event<Self>) -> Option<Event<Inner>> {
        match &event {
            Event::Message { from, message } if !self.hears(*from, message) => None,
            Event::Input(input) if *input == cut() => None,
            _ => role::event::<Inner, Self>(event, Some, Some),
        }
    }

    fn hears(&self, from: NodeId, message: &Message) -> bool {
        match message {
            // The first contractor has its node from the first queue, and the others join the restored one.
            Message::Machine(_) if self.bounds.restores && from == self.bounds.first_contractor() => {
                self.inner.machine().is_some_and(|service| service.epoch().queue == FIRST_QUEUE)
            }
            Message::Machine(_) if self.bounds.restores => self.is_restored,
            _ => !self.is_cut_off(from, message),
        }
    }

    /// Whether the bound `cut` keeps this message from this replica.
    pub(super) fn is_cut_off(&self, from: NodeId, message: &Message) -> bool {
        let is_first_replica = self.inner.config().id() == MANAGER;
        let crosses = match message {
            Message::Machine(_) => (from == self.bounds.first_contractor()) != is_first_replica,
            _ => is_first_replica || from == MANAGER,
        };
        self.is_cut && crosses
    }
}

/// With this empty batch, the prologue tells a replica that the cut begins.
pub(super) fn cut() -> <Inner as Machine>::Input {
    replicated::Input::Machine(Vec::new().into())
}

fn service(is_restored: bool, rules: Broken) -> service::Config<Broken> {
    let manager = ManagerConfig::new(MANAGER, Timing::default());
    let has_new_tokens = is_restored && rules != Broken::KeepsTokens;
    let manager = if has_new_tokens { manager.with_first_token(FIRST_TOKEN_AFTER_RESTORE) } else { manager };
    service::Config::new(manager, FIRST_QUEUE + u64::from(is_restored)).with_slice(1).with_rules(rules)
}

/// The backup was taken after the first job's submission, before any contractor had joined.
fn restored_backup(rules: Broken) -> InnerDisk {
    let mut out = Outbox::new();
    let mut old = Service::restart(service(false, rules), service::Disk::default(), &mut out);
    let submission: Request = environment::call(0, 1);
    old.step(Event::Input((0, submission)), &mut out);

    let state = if rules == Broken::KeepsQueue { old.durable() } else { old.durable().restored() };
    InnerDisk::restored(state, MANAGER).expect("the first replica is a server")
}
