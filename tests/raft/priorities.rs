//! A preferred leader, on simulated time and under constant writes.

use std::collections::BTreeMap;
use std::time::Duration;

use althing::raft::{Config, Input, Membership, Message, Options, Raft, Timer};
use althing::{Event, Machine, NodeId, NodeSet, Op, Outbox};
use althing_test_support::sized;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

/// The election timeout, in ticks. A message takes one tick.
const TIMEOUT: u64 = 40;

struct Cluster {
    servers: Vec<Raft<u8>>,
    /// The servers that handle no events.
    down: NodeSet,
    timers: BTreeMap<(NodeId, Timer), u64>,
    /// Each message with its sender and its receiver.
    in_flight: Vec<(NodeId, NodeId, Message<u8>)>,
    now: u64,
    random: ChaCha8Rng,
    messages: u64,
    /// The ticks in which a leader has accepted the write.
    writes: u64,
}

impl Cluster {
    fn new(priorities: &[u8], options: Options, seed: u64) -> Self {
        let voters = NodeSet::first(priorities.len() as u8);
        let members = Membership::new(voters, NodeSet::EMPTY).expect("there are voters");
        let mut cluster = Self {
            servers: Vec::new(),
            down: NodeSet::EMPTY,
            timers: BTreeMap::new(),
            in_flight: Vec::new(),
            now: 0,
            random: ChaCha8Rng::seed_from_u64(seed),
            messages: 0,
            writes: 0,
        };
        for (id, priority) in voters.iter().zip(priorities) {
            let config = Config::new(id, members).with_options(options).with_priority(*priority);
            let mut out = Outbox::new();
            cluster.servers.push(Raft::restart(config, Default::default(), &mut out));
            cluster.perform(id, out);
        }
        cluster
    }

    fn leader(&self) -> Option<&Raft<u8>> {
        let leaders =
            self.servers.iter().filter(|server| server.is_leader() && !self.down.contains(server.id()));
        leaders.max_by_key(|server| server.term())
    }

    fn leading_priority(&self) -> Option<u8> {
        self.leader().map(|leader| leader.config().priority())
    }

    fn run(&mut self, timeouts: u64) {
        for _ in 0..timeouts * TIMEOUT {
            self.tick();
        }
    }

    fn tick(&mut self) {
        self.now += 1;
        for (from, to, message) in std::mem::take(&mut self.in_flight) {
            self.step(to, Event::Message { from, message });
        }

        let due: Vec<_> = self.timers.extract_if(.., |_, at| *at <= self.now).collect();
        for ((node, timer), _) in due {
            self.step(node, Event::Timer(timer));
        }

        if let Some(leader) = self.leader() {
            let id = leader.id();
            let last = leader.log().last();
            self.step(id, Event::Input(Input::Propose([0].into_iter().collect())));
            self.writes += u64::from(self.servers[id.index()].log().last() > last);
        }
    }

    fn restart(&mut self, node: NodeId) {
        let server = &mut self.servers[node.index()];
        let mut out = Outbox::new();
        *server = Raft::restart(*server.config(), server.durable(), &mut out);
        self.down = self.down.without(node);
        self.timers.retain(|(owner, _), _| *owner != node);
        self.perform(node, out);
    }

    fn step(&mut self, node: NodeId, event: Event<Raft<u8>>) {
        if !self.down.contains(node) {
            let mut out = Outbox::new();
            self.servers[node.index()].step(event, &mut out);
            self.perform(node, out);
        }
    }

    fn perform(&mut self, node: NodeId, mut out: Outbox<Raft<u8>>) {
        for op in out.drain() {
            match op {
                Op::Send { to, message } => {
                    self.messages += 1;
                    self.in_flight.push((node, to, message));
                }
                Op::Arm(timer) => {
                    let (shortest, longest) = timer.duration(Duration::from_secs(TIMEOUT)).into_inner();
                    let ticks = self.random.random_range(shortest.as_secs()..=longest.as_secs());
                    self.timers.insert((node, timer), self.now + ticks);
                }
                Op::Disarm(timer) => _ = self.timers.remove(&(node, timer)),
                Op::Write(_) | Op::Sync | Op::Output(_) => {}
            }
        }
    }
}

fn seeds() -> std::ops::Range<u64> {
    0..sized(4, 200)
}

#[test]
fn the_highest_live_server_comes_to_lead_and_stays() {
    let without_check_quorum = Options { check_quorum: false, ..Options::default() };
    for (seed, options) in seeds().flat_map(|seed| [(seed, Options::default()), (seed, without_check_quorum)])
    {
        let mut cluster = Cluster::new(&[3, 0, 200, 7, 3], options, seed);
        for (highest, priority) in [(2, 200), (3, 7), (0, 3)] {
            cluster.run(24);
            assert_eq!(cluster.leading_priority(), Some(priority), "seed {seed}");

            let term = cluster.leader().map(Raft::term);
            cluster.run(20);
            assert_eq!(cluster.leader().map(Raft::term), term, "seed {seed}");
            cluster.down = cluster.down.with(NodeId::outside(highest));
        }
    }
}

#[test]
fn equal_priorities_change_nothing_and_cost_no_message() {
    for seed in seeds() {
        let [without, equal] = [0, 9].map(|priority| {
            let mut cluster = Cluster::new(&[priority; 3], Options::default(), seed);
            cluster.run(24);
            (cluster.leader().map(|leader| (leader.id(), leader.term())), cluster.messages, cluster.writes)
        });
        assert!(without.0.is_some());
        assert_eq!(equal, without, "seed {seed}");
    }
}

#[test]
fn the_lowest_server_wins_if_only_it_has_the_complete_log() {
    for seed in seeds() {
        let mut cluster = Cluster::new(&[0, 5, 9], Options::default(), seed);
        cluster.run(24);
        cluster.down = NodeSet::only(NodeId::outside(1));
        cluster.run(2);

        cluster.down = cluster.down.with(NodeId::outside(2));
        cluster.restart(NodeId::outside(1));
        cluster.run(8);
        assert_eq!(cluster.leading_priority(), Some(0), "seed {seed}");
        cluster.run(16);
        assert_eq!(cluster.leading_priority(), Some(5), "seed {seed}");
    }
}

/// A server that restarts at once is the worst case, because it can win the election that its crash has caused.
#[test]
fn writes_mostly_succeed_although_the_preferred_server_crashes_whenever_it_leads() {
    let preferred = NodeId::outside(2);
    let mut writes = 0;
    let mut ticks = 0;
    for seed in seeds() {
        let mut cluster = Cluster::new(&[0, 0, 9], Options::default(), seed);
        let mut crashes = 0;
        while cluster.now < 1_000 * TIMEOUT {
            cluster.tick();
            if cluster.servers[preferred.index()].is_leader() {
                crashes += 1;
                cluster.restart(preferred);
            }
        }
        assert!(crashes >= 50, "seed {seed}: it has led only {crashes} times");
        writes += cluster.writes;
        ticks += cluster.now;
    }
    assert!(100 * writes >= 85 * ticks, "{writes} of {ticks}");
}
