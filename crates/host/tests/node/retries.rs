//! Clients repeat requests with sequence numbers, as `AskError::may_have_happened` tells them to.

use std::collections::BTreeMap;
use std::time::Duration;

use althing::raft::{Command, Membership};
use althing::{Durable, NodeSet};
use althing_host::node::AskError;
use serde::{Deserialize, Serialize};
use tokio::time::sleep;

use super::cluster::Cluster;
use super::store::{Readable, Store};

/// A request times out before its silent connection is closed.
const REQUEST_TIMEOUT: Duration = Duration::from_millis(500);
const SETTLING_TIME: Duration = Duration::from_secs(3);

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Set {
    client: u64,
    sequence: u64,
    value: u64,
}

impl Command for Set {
    fn bytes(&self) -> u64 {
        24
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
struct Register {
    value: u64,
    highest_by_client: BTreeMap<u64, u64>,
    /// Shows the test that a late request has arrived.
    ignored: u64,
}

impl Durable for Register {
    type Write = Set;

    fn apply(&mut self, set: &Set) {
        let highest = self.highest_by_client.entry(set.client).or_default();
        if set.sequence > *highest {
            *highest = set.sequence;
            self.value = set.value;
        } else {
            self.ignored += 1;
        }
    }
}

impl Readable for Register {
    fn read(&self) -> u64 {
        self.value
    }
}

#[tokio::test(start_paused = true)]
async fn a_late_original_does_not_undo_the_next_request() {
    let cluster = Cluster::new();
    let members = Membership::new(NodeSet::first(3), NodeSet::EMPTY).expect("there are voters");
    let mut servers = Vec::new();
    for id in 0..3 {
        servers.push(cluster.start_machine::<Store<Register>>(id, REQUEST_TIMEOUT, members).await);
    }
    sleep(SETTLING_TIME).await;

    let status = servers[0].status().await.expect("it is up");
    let leader = status.machine.leader.expect("the election is over").index();
    let follower = (leader + 1) % 3;
    let from = cluster.addresses[follower].ip();
    let to = cluster.addresses[leader].ip();

    for client in [7, 8] {
        let first = Set { client, sequence: 1, value: 1 };
        let second = Set { client, sequence: 2, value: 2 };

        cluster.wires.cut(from, to);
        assert_eq!(servers[follower].ask(Some(first)).await, Err(AskError::Unknown));
        assert_eq!(servers[leader].ask(Some(first)).await, Ok(1));
        assert_eq!(servers[leader].ask(Some(second)).await, Ok(2));

        cluster.wires.mend(from, to);
        sleep(SETTLING_TIME).await;
        assert_eq!(servers[leader].ask(None).await, Ok(2));
    }

    let ignored = servers[leader].inspect(|replica| Some(replica.committed()?.ignored)).await;
    assert_eq!(ignored, Ok(Some(2)));
}
