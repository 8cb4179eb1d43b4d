//! What nodes ask each other for an operator, and their answers.

use std::collections::BTreeMap;
use std::time::Duration;

use althing::hosted::{self, Change, Obstacle};
use althing::{NodeId, NodeSet};
use serde::{Deserialize, Serialize};
use tokio::sync::oneshot;
use tokio::time::Instant;

/// How many questions may wait for answers.
const MOST: usize = 1 << 10;

/// The state of a node.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Status {
    /// The machine, as this node sees it.
    pub machine: hosted::Status,
    /// The cluster's name.
    pub cluster: String,
    /// The [program](super::Config::program) that the node runs.
    pub program: String,
    /// Where others reach the node, if it knows that.
    pub address: Option<String>,
    /// The peers to which it is connected.
    pub connected: NodeSet,
    /// How many requests wait for an answer.
    pub waiting: u32,
    /// How many messages wait until a peer takes them.
    pub unsent: u32,
    /// How long it has been running.
    pub up_for: Duration,
    /// How long it has known the current leader.
    pub led_for: Duration,
    /// The running servers that it refuses [because of their versions or types](super#upgrades), each with the reason.
    pub refused: BTreeMap<NodeId, String>,
    /// The numbers whose [folders it knows](super#lost-disks). No new folder can have one of them.
    pub used_numbers: NodeSet,
    /// Whether its [folder was deleted](super#deleted-folders).
    pub has_lost_folder: bool,
}

impl Status {
    /// The node that knows best who leads and who the members are: the latest leader, if it has answered. A node that was
    /// removed or cut off may believe something else.
    pub fn latest(all: &BTreeMap<NodeId, Option<Self>>) -> Option<(NodeId, &Self)> {
        let known = all.iter().filter_map(|(id, status)| Some((*id, status.as_ref()?)));
        known.max_by_key(|(id, Self { machine, .. })| {
            (machine.term, machine.leader == Some(*id), machine.commit)
        })
    }
}

/// What nodes ask each other for an operator.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(crate) enum Operation {
    Report,
    /// Take the next step of this change.
    Change(Change),
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(crate) enum Outcome {
    /// Every packet is as large as its largest variant, so this one is boxed.
    Status(Box<Status>),
    /// Whether the change is complete.
    Change(Result<bool, Obstacle>),
}

/// Where an outcome is wanted.
pub(super) type Operator = oneshot::Sender<Outcome>;

/// Answers operators, and knows those who wait for other nodes. They give up by themselves.
pub(super) struct Operators {
    /// What always stays the same. The rest is empty.
    about: Status,
    started: Instant,
    /// When the leader changed for the last time.
    pub(super) leader_changed: Instant,
    /// The latest number. Numbers begin anywhere, so that an answer to an earlier process on this node reaches nobody.
    latest: u64,
    waiting: BTreeMap<u64, Operator>,
}

impl Operators {
    pub(super) fn new(about: Status, first: u64) -> Self {
        let now = Instant::now();
        Self { about, started: now, leader_changed: now, latest: first, waiting: BTreeMap::new() }
    }

    /// Adds what the operators know.
    pub(super) fn complete(&self, status: Status) -> Status {
        let Status { cluster, program, address, .. } = self.about.clone();
        Status {
            cluster,
            program,
            address,
            up_for: self.started.elapsed(),
            led_for: self.leader_changed.elapsed(),
            ..status
        }
    }

    /// Returns the number of the question. If there are too many, the operator hears nothing.
    pub(super) fn add(&mut self, operator: Operator) -> Option<u64> {
        self.waiting.retain(|_, operator| !operator.is_closed());
        if self.waiting.len() >= MOST {
            return None;
        }
        self.latest = self.latest.wrapping_add(1);
        self.waiting.insert(self.latest, operator);
        Some(self.latest)
    }

    pub(super) fn hear(&mut self, number: u64, outcome: Outcome) {
        if let Some(operator) = self.waiting.remove(&number) {
            let _ = operator.send(outcome); // The operator may have stopped waiting.
        }
    }
}
