//! In the steady state, a replica allocates nothing of its own.

use std::collections::VecDeque;

use allocation_counter::measure;
use althing::raft::{self, Membership};
use althing::replicated::{Config, Input, Inputs, Limits, Output, Replicated, Timer};
use althing::{Event, Machine, NodeSet, Op, Outbox};

use crate::replicas::node;
use crate::store::{Ask, Store};

const REPLICAS: u8 = 3;

/// Replicas whose host reuses its outbox and its queue. The first one leads.
struct Cluster {
    replicas: Vec<Replicated<Store>>,
    out: Outbox<Replicated<Store>>,
    in_flight: VecDeque<(u8, u8, <Replicated<Store> as Machine>::Message)>,
    answers: usize,
    /// What the leader has allocated.
    allocations: u64,
}

impl Cluster {
    fn new() -> Self {
        let members = Membership::new(NodeSet::first(REPLICAS), NodeSet::EMPTY).expect("some voters");
        let limits = Limits { log: 100, ..Limits::default() };
        let config = |id| Config::new(raft::Config::new(node(id), members), ()).with_limits(limits);
        let mut out = Outbox::new();
        let start = |id| Replicated::restart(config(id), Default::default(), &mut out);
        let replicas = (0..REPLICAS).map(start).collect();
        out.drain().for_each(drop);
        let mut cluster = Self { replicas, out, in_flight: VecDeque::new(), answers: 0, allocations: 0 };
        cluster.run(Event::Timer(Timer::Raft(raft::Timer::Election)));
        cluster
    }

    /// Hands an event to the leader, and delivers messages until there are none.
    fn run(&mut self, event: Event<Replicated<Store>>) {
        self.step(0, event);
        while let Some((from, to, message)) = self.in_flight.pop_front() {
            self.step(to, Event::Message { from: node(from), message });
        }
    }

    fn step(&mut self, id: u8, event: Event<Replicated<Store>>) {
        let replica = &mut self.replicas[usize::from(id)];
        let cost = measure(|| replica.step(event, &mut self.out)).count_total;
        self.allocations += if id == 0 { cost } else { 0 };
        for op in self.out.drain() {
            match op {
                Op::Send { to, message } => self.in_flight.push_back((id, to.get() as u8, message)),
                Op::Output(Output::Machine(_)) => self.answers += 1,
                Op::Write(_) | Op::Sync | Op::Arm(_) | Op::Disarm(_) | Op::Output(_) => {}
            }
        }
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
