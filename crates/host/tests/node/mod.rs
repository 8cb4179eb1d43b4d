//! Machines that run as processes do, with their journals, networks and timers.

#[cfg(all(unix, feature = "operator"))]
mod busy_deletion;
mod cluster;
#[cfg(feature = "operator")]
mod data_versions;
mod disk;
mod double_stop;
mod founding;
#[cfg(feature = "operator")]
mod joining;
#[cfg(feature = "operator")]
mod large_state;
#[cfg(all(unix, feature = "operator"))]
mod lost_folder;
mod migration;
#[cfg(feature = "operator")]
mod operator;
#[cfg(all(target_os = "linux", feature = "operator"))]
mod other_users;
mod panics;
#[cfg(feature = "operator")]
mod parts;
#[cfg(feature = "operator")]
mod restore;
mod retries;
mod sampling;
#[cfg(feature = "operator")]
mod servers;
mod simulated;
mod store;
mod successor;
#[cfg(feature = "operator")]
mod upgrades;

use althing::hosted::{Hosted, Report};
use althing::raft::Command;
use althing::{Durable, Event, Machine, NodeId, Outbox, Persistent};
use althing_test_support::is_large;
use serde::{Deserialize, Serialize};

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
struct Sum(u64);

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Add(u64);

impl Command for Add {
    fn bytes(&self) -> u64 {
        8
    }
}

impl Durable for Sum {
    type Write = Add;

    fn apply(&mut self, add: &Add) {
        self.0 += add.0;
    }
}

/// Each request adds a number, and its answer is the sum.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Counter(Persistent<Sum>);

impl Machine for Counter {
    type Config = ();
    type Durable = Sum;
    type Input = (u64, u64);
    type Message = ();
    type Timer = !;
    type Output = (u64, u64);

    fn restart((): (), disk: Sum, _: &mut Outbox<Self>) -> Self {
        Self(Persistent::restored(disk))
    }

    fn durable(&self) -> Sum {
        (*self.0).clone()
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        if let Event::Input((number, more)) = event {
            self.0.record(Add(more), out);
            out.output((number, self.0.0));
        }
    }
}

/// So that a counter can also run without a cluster.
impl Hosted for Counter {
    type Request = u64;
    type Answer = u64;

    fn inputs(requests: Vec<(u64, u64)>) -> impl IntoIterator<Item = (u64, u64)> {
        requests
    }

    fn report((number, sum): (u64, u64)) -> Report<Self> {
        Report::Answer(number, sum)
    }
}

/// Makes the seeds of this test's nodes the same in every quick run. A large run draws new ones.
fn fix_seeds() {
    if !is_large() {
        fastrand::seed(1);
    }
}

fn node(id: u8) -> NodeId {
    NodeId::new(id).expect("there are 128 nodes")
}
