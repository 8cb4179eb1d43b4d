//! What a server tells an operator about the members.

use std::collections::BTreeMap;

use althing::{NodeId, NodeSet, hosted};
use serde::{Deserialize, Serialize};

use crate::node::Status;

/// A server, as `status --json` shows it.
#[derive(Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Member {
    /// Its number.
    pub server: u32,
    /// Its role, as the latest leader sees it.
    pub role: Role,
    /// Why a running server adds nothing to the cluster's fault tolerance: it does not keep up, its peers refuse it, or its folder was deleted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub problem: Option<String>,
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

/// The servers that any of these refuses, each with one reason.
pub(super) fn refusals(all: &BTreeMap<NodeId, Option<Status>>) -> BTreeMap<NodeId, String> {
    all.values().flatten().flat_map(|status| status.refused.clone()).collect()
}

/// `lagging` are the members that answer, but do not keep up.
pub(super) fn describe(mut all: BTreeMap<NodeId, Option<Status>>, lagging: NodeSet) -> Vec<Member> {
    let refusals = refusals(&all);
    for refused in refusals.keys() {
        all.entry(*refused).or_default();
    }

    let hosted::Status { voters, learners, leader, .. } = latest(&all);
    let committed = all.values().flatten().map(|status| status.machine.commit).max().unwrap_or(0);
    let member = |(id, status): (NodeId, Option<Status>)| {
        let role = match id {
            _ if Some(id) == leader => Role::Leader,
            _ if voters.contains(id) => Role::Follower,
            _ if learners.contains(id) => Role::Learner,
            _ => Role::Stranger,
        };
        let problem = match &status {
            None => refusals.get(&id).cloned(),
            Some(status) if status.has_lost_folder => Some(format!(
                "the data folder of server {} was deleted, so it refuses all writes. Take a backup before you stop it",
                id.get()
            )),
            Some(_) if lagging.contains(id) => Some(format!(
                "server {} does not keep up with the leader. If that lasts, look for the cause in the logs of both",
                id.get()
            )),
            Some(_) => None,
        };
        Member { server: id.get(), role, problem, state: status.map(|status| State::new(status, committed)) }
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
