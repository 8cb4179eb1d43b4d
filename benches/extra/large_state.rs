//! Measures how a follower that has lost its disk gets 1 GB of state, while the leader keeps serving.
//!
//! The follower is slow: after each part of the state, the others replicate 512 more writes before it gets the
//! next one. Prints the longest step of the leader and of the follower, with the time to drop its effects.
//!
//! The state is in a persistent map. A clone shares everything with the original, and a change copies only
//! the path to it. The replicas share the values, so this needs about 2 GB.
//!
//! Other maps would do, too. `rpds` needs twice the memory for its nodes. `immutable-chunkmap` needs half, but
//! finds the beginning of a part more slowly the larger the map is.

mod clock;

use std::collections::VecDeque;
use std::ops::Bound::{Excluded, Unbounded};
use std::sync::Arc;
use std::time::Duration;

use althing::raft::{self, Command, Index, Membership};
use althing::replicated::{Config, Input, Inputs, Limits, Message, Replicated, Timer};
use althing::{Durable, Event, Machine, NodeId, NodeSet, Outbox, Persistent};
use althing_test_support::cluster::{Cluster, on_output};
use imbl::OrdMap;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use clock::thread_time;

const VALUES: u64 = 1_000_000;
const BYTES: usize = 1_000;
/// The slow follower.
const SLOW: usize = 2;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Values(OrdMap<u64, Arc<[u8]>>);

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Put(u64, Arc<[u8]>);

impl Command for Put {
    fn bytes(&self) -> u64 {
        8 + self.1.len() as u64
    }
}

impl Durable for Values {
    type Write = Put;

    fn apply(&mut self, Put(key, value): &Put) {
        self.0.insert(*key, value.clone());
    }

    /// A part has about a megabyte.
    fn part_after(&self, before: Option<&Self>) -> Option<Self> {
        let last = before.and_then(|part| part.0.get_max()).map(|(key, _)| *key);
        let rest = self.0.range((last.map_or(Unbounded, Excluded), Unbounded));
        let part: OrdMap<_, _> = rest.take(1_000).map(|(key, value)| (*key, value.clone())).collect();
        (!part.is_empty()).then_some(Self(part))
    }

    fn add_part(&mut self, part: Self) {
        self.0.extend(part.0);
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Store(Persistent<Values>);

impl Machine for Store {
    type Config = ();
    type Durable = Values;
    type Input = Put;
    type Message = ();
    type Timer = ();
    type Output = u64;

    fn restart((): (), values: Values, _: &mut Outbox<Self>) -> Self {
        Self(Persistent::restored(values))
    }

    fn durable(&self) -> Values {
        (*self.0).clone()
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        if let Event::Input(put) = event {
            out.output(put.0);
            self.0.record(put, out);
        }
    }
}

type Replica = Replicated<Store>;

struct Replicas {
    cluster: Cluster<Replica>,
    /// Messages to the slow follower. `None` if it is down.
    slow: Option<VecDeque<Event<Replica>>>,
    longest: [Duration; 3],
    answers: usize,
}

fn config(id: NodeId) -> Config<Store> {
    let members = Membership::new(NodeSet::first(3), NodeSet::EMPTY).expect("there are voters");
    Config::new(raft::Config::new(id, members), ())
}

impl Replicas {
    fn step(&mut self, id: usize, event: Event<Replica>) {
        let start = thread_time();
        self.cluster.step(id, event, on_output(|_| self.answers += 1));
        self.longest[id] = self.longest[id].max(thread_time() - start);
    }

    /// Hands an event to the leader, and delivers all messages, except those to the slow follower.
    fn run(&mut self, event: Event<Replica>) {
        self.step(0, event);
        while let Some((to, event)) = self.cluster.next_message() {
            if to != SLOW {
                self.step(to, event);
            } else if let Some(waiting) = &mut self.slow {
                waiting.push_back(event);
            }
        }
    }

    /// Puts new values at these keys, 64 at once.
    fn put(&mut self, keys: impl Iterator<Item = u64>) {
        let mut puts = keys.map(|key| Put(key, Arc::from([key as u8; BYTES])));
        loop {
            let batch: Inputs<Put> = puts.by_ref().take(64).collect();
            if batch.is_empty() {
                return;
            }
            self.run(Event::Input(Input::Machine(batch)));
        }
    }

    fn heartbeat(&mut self) {
        self.run(Event::Timer(Timer::Raft(raft::Timer::Heartbeat)));
    }

    /// The slow follower receives a part of the state, or else all messages that wait for it.
    fn feed_slow(&mut self) {
        while let Some(event) = self.slow.as_mut().and_then(VecDeque::pop_front) {
            let is_part = matches!(event, Event::Message { message: Message::Part { .. }, .. });
            self.step(SLOW, event);
            if is_part {
                return;
            }
        }
    }

    fn commit(&self, id: usize) -> Index {
        self.cluster[id].raft().commit()
    }

    /// How many entries the leader's log has.
    fn log(&self) -> u64 {
        let log = self.cluster[0].raft().log();
        log.last().index.beyond(log.snapshot().last.index)
    }
}

fn main() {
    althing_test_support::exit_unless_benchmarking();

    let mut random = ChaCha8Rng::seed_from_u64(1);
    let mut replicas =
        Replicas { cluster: Cluster::new(3, config), slow: None, longest: Default::default(), answers: 0 };
    replicas.run(Event::Timer(Timer::Raft(raft::Timer::Election)));
    replicas.put(0..VALUES);
    println!(
        "The state has {VALUES} values of {BYTES} bytes. Now the third replica starts with an empty disk."
    );
    replicas.slow = Some(VecDeque::new());
    (replicas.longest, replicas.answers) = (Default::default(), 0);
    let (begin, mut turns, mut caught_up) = (thread_time(), 0_u64, None);
    // At the end, the leader shortens the log that it has kept for the follower.
    while caught_up.is_none() || replicas.log() > 2 * Limits::default().log {
        replicas.put((0..512).map(|_| random.random_range(0..VALUES)));
        if turns.is_multiple_of(8) {
            replicas.heartbeat();
        }
        replicas.feed_slow();
        turns += 1;
        // The follower learns of each commit with the next entries, so its own index always lags.
        if replicas.cluster[SLOW].raft().log().last().index >= replicas.commit(0) {
            caught_up = caught_up.or(Some(thread_time() - begin));
        }
    }
    let Replicas { longest: [leader, _, follower], answers, .. } = replicas;
    replicas.heartbeat();
    replicas.feed_slow();
    let [expected, received] = [0, SLOW].map(|id| replicas.cluster[id].committed());
    assert!(received == expected, "the follower has another state");
    println!("It caught up in {:.1?}.", caught_up.unwrap_or_default());
    println!(
        "The leader answered {answers} requests. Its longest step took {leader:.1?}, the follower's {follower:.1?}."
    );
}
