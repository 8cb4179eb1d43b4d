//! What a server tells an operator about the members.

use std::collections::BTreeMap;

use althing::{NodeId, hosted};
use serde::{Deserialize, Serialize};

use crate::node::Status;

/// A server, as `status --json` shows it.
#[derive(Debug, Serialize, Deserialize)]
pub struct Member {
    /// Its number.
    pub server: u32,
    /// Its role, as the latest leader sees it.
    pub role: Role,
    /// `None` if the server does not answer.
    #[serde(flatten)]
    pub state: Option<State>,
}

/// The role of a server.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Role {
    /// It leads.
    Leader,
    /// It has a vote.
    Follower,
    /// It receives the data, but has no vote yet.
    Learner,
    /// It is not a member.
    Stranger,
}

/// What a server says about itself.
#[derive(Debug, Serialize, Deserialize)]
pub struct State {
    /// The leader that the server knows.
    pub leader: Option<u32>,
    /// Its term.
    pub term: u64,
    /// How many log entries the server knows to be committed.
    pub commit: u64,
    /// How many committed entries it lacks, compared with the others.
    pub behind: u64,
    /// How long it has been running.
    pub up_seconds: u64,
    /// How long it has known the leader.
    pub led_seconds: u64,
    /// The servers that it is connected to.
    pub connected: Vec<u32>,
    /// The name and version of its program.
    pub program: String,
    /// Where its peers reach it, if it knows that.
    pub address: Option<String>,
}

/// How far a change of the members has come.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Progress {
    /// If not, the change goes on when you repeat it.
    pub complete: bool,
    /// The result, or what the change waits for.
    pub message: String,
}

impl Progress {
    /// The change is complete.
    pub fn complete(result: impl Into<String>) -> Self {
        Self { complete: true, message: result.into() }
    }

    /// The change waits for something.
    pub fn waiting(reason: impl Into<String>) -> Self {
        Self { complete: false, message: reason.into() }
    }
}

/// Who leads, and who the members are.
pub(super) fn latest(all: &BTreeMap<NodeId, Option<Status>>) -> hosted::Status {
    Status::latest(all).map(|(_, status)| status.machine).unwrap_or_default()
}

pub(super) fn describe(all: BTreeMap<NodeId, Option<Status>>) -> Vec<Member> {
    let hosted::Status { voters, learners, leader, .. } = latest(&all);
    let committed = all.values().flatten().map(|status| status.machine.commit).max().unwrap_or(0);
    let member = |(id, status): (NodeId, Option<Status>)| {
        let role = match id {
            _ if Some(id) == leader => Role::Leader,
            _ if voters.contains(id) => Role::Follower,
            _ if learners.contains(id) => Role::Learner,
            _ => Role::Stranger,
        };
        Member { server: id.get(), role, state: status.map(|status| State::new(status, committed)) }
    };
    all.into_iter().map(member).collect()
}

impl State {
    fn new(status: Status, committed: u64) -> Self {
        Self {
            leader: status.machine.leader.map(NodeId::get),
            term: status.machine.term,
            commit: status.machine.commit,
            behind: committed - status.machine.commit,
            up_seconds: status.up_for.as_secs(),
            led_seconds: status.led_for.as_secs(),
            connected: status.connected.iter().map(NodeId::get).collect(),
            program: status.program,
            address: status.address,
        }
    }
}
