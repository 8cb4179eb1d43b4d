//! In the steady state, a replica allocates nothing of its own.

use allocation_counter::measure;
use althing::raft::{self, Membership};
use althing::replicated::{Config, Input, Inputs, Limits, Output, Replicated, Timer};
use althing::{Event, NodeSet};
use althing_test_support::cluster::{self, on_output};

use crate::store::{Ask, Store};

const REPLICAS: u8 = 3;

/// The first replica leads.
struct Cluster {
    replicas: cluster::Cluster<Replicated<Store>>,
    answers: usize,
    /// What the leader has allocated.
    allocations: u64,
}

impl Cluster {
    fn new() -> Self {
        let members = Membership::new(NodeSet::first(REPLICAS), NodeSet::EMPTY).expect("some voters");
        let limits = Limits { log: 100, ..Limits::default() };
        let config = |id| Config::new(raft::Config::new(id, members), ()).with_limits(limits);
        let mut cluster =
            Self { replicas: cluster::Cluster::new(REPLICAS, config), answers: 0, allocations: 0 };
        cluster.run(Event::Timer(Timer::Raft(raft::Timer::Election)));
        cluster
    }

    /// Hands an event to the leader, and delivers messages until there are none.
    fn run(&mut self, event: Event<Replicated<Store>>) {
        self.step(0, event);
        while let Some((to, event)) = self.replicas.next_message() {
            self.step(to, event);
        }
    }

    fn step(&mut self, id: usize, event: Event<Replicated<Store>>) {
        let host = on_output(|output| self.answers += usize::from(matches!(output, Output::Machine(_))));
        let cost = measure(|| self.replicas.step(id, event, host)).count_total;
        self.allocations += if id == 0 { cost } else { 0 };
    }

    /// What the leader allocates for each of these requests, once the buffers have grown.
    fn cost(&mut self, requests: &Inputs<Ask>) -> f64 {
        const TIMES: u32 = 1_000;
        for _ in 0..2 {
            (self.answers, self.allocations) = (0, 0);
            for _ in 0..TIMES {
                self.run(Event::Input(Input::Machine(requests.clone())));
                self.run(Event::Timer(Timer::Raft(raft::Timer::Heartbeat)));
            }
            assert_eq!(self.answers, requests.len() * TIMES as usize);
        }
        self.allocations as f64 / f64::from(TIMES)
    }
}

/// With raw `Raft`, a batch costs a list for the proposal and one for each follower, and a single command costs
/// nothing. `Store` allocates nothing when a key gets a new value.
#[test]
fn a_replica_allocates_no_more_than_its_server_and_its_machine() {
    let mut cluster = Cluster::new();
    let batch = |count: u8| (0..count).map(|value| Ask::Put(1, value)).collect();
    assert_eq!(cluster.cost(&batch(1)), 0.0);
    assert_eq!(cluster.cost(&Inputs::from_iter([Ask::Get(1)])), 0.0);
    assert_eq!(cluster.cost(&batch(64)), f64::from(REPLICAS));
    assert!(cluster.replicas[0].raft().log().snapshot().last.index.get() > 0, "the log was shortened");
}
