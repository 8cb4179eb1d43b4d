//! A busy leader sends a large state over a link that loses messages, and nobody reports the losses. Time is simulated.

use std::mem;

use althing::raft::{self, Index, Membership};
use althing::replicated::{Config, Input, Limits, Message, Replicated, Timer};
use althing::{Event, NodeSet};
use althing_test_support::cluster::Cluster;
use althing_test_support::sized;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use crate::keys::KeySet;

const PARTS: u64 = 300;
/// The server that needs the state.
const FOLLOWER: usize = 2;
/// The length at which the leader usually shortens its log.
const LOG: u64 = 200;

/// Times are in ticks. A message takes one tick, and the leader gets one write in each.
const ROUND_TRIP: u64 = 2;
const HEARTBEAT: u64 = 6;
const PATIENCE: u64 = 10 * HEARTBEAT;

/// This is the time that an idle leader needs, too. Without the load, the state would never be replaced.
#[test]
fn a_lost_part_costs_one_wait_and_never_restarts_the_snapshot() {
    for seed in 0..sized(5, 200) {
        for loss in [0.01, 0.1] {
            let mut servers = Servers::new(seed, 0);
            servers.loss = loss;

            // The follower may also have to wait for the first part.
            let allowed = |losses| PARTS * ROUND_TRIP + (losses + 2) * PATIENCE;
            while servers.cluster[FOLLOWER].raft().commit() == Index::default() {
                servers.tick();
                let losses = servers.lost_parts;
                assert!(servers.now <= allowed(losses), "seed {seed}: still not done after {losses} losses");
            }

            // The leader has also kept the entries that follow the state.
            let installed = servers.cluster[FOLLOWER].raft().commit();
            assert_eq!(servers.cluster[0].raft().log().snapshot().last.index, installed, "seed {seed}");
        }
    }
}

#[test]
fn a_follower_that_dies_keeps_the_log_long_for_one_wait() {
    for seed in 0..sized(10, 200) {
        let mut servers = Servers::new(seed, 0);
        servers.loss = 0.01;
        let death = servers.random.random_range(LOG..PARTS * ROUND_TRIP);
        servers.run_for(death);

        servers.loss = 1.0;
        servers.run_for(PATIENCE + HEARTBEAT);
        servers.assert_that_the_log_stays_short(seed);
    }
}

/// It answers every heartbeat, but refuses the state until an operator upgrades it.
#[test]
fn a_follower_of_another_version_does_not_keep_the_log_long() {
    let mut servers = Servers::new(0, 1);
    servers.run_for(PATIENCE + HEARTBEAT);
    servers.assert_that_the_log_stays_short(0);
}

/// Three servers, of which the first one leads.
struct Servers {
    cluster: Cluster<Replicated<KeySet>>,
    now: u64,
    random: ChaCha8Rng,
    /// The probability that a message to or from the follower is lost.
    loss: f64,
    /// How many parts, and answers to parts, were lost.
    lost_parts: u64,
}

impl Servers {
    /// The follower has missed everything, and the leader's saved state has all keys.
    fn new(seed: u64, followers_version: u32) -> Self {
        let members = Membership::new(NodeSet::first(3), NodeSet::EMPTY).expect("some voters");
        let limits = Limits { log: LOG, patience: (PATIENCE / HEARTBEAT) as u32, ..Limits::default() };
        let mut cluster = Cluster::new(3, |id| {
            let version = if id.index() == FOLLOWER { followers_version } else { 0 };
            Config::new(raft::Config::new(id, members), ()).with_limits(limits).with_version(version)
        });
        cluster.step(0, Event::Timer(Timer::Raft(raft::Timer::Election)), drop);

        let random = ChaCha8Rng::seed_from_u64(seed);
        let mut servers = Self { cluster, now: 0, random, loss: 1.0, lost_parts: 0 };
        servers.run_for(PARTS + 2 * LOG);
        Self { now: 0, loss: 0.0, lost_parts: 0, ..servers }
    }

    fn run_for(&mut self, ticks: u64) {
        for _ in 0..ticks {
            self.tick();
        }
    }

    fn tick(&mut self) {
        self.now += 1;
        for (from, to, message) in mem::take(&mut self.cluster.in_flight) {
            let is_lossy = from.index() == FOLLOWER || to.index() == FOLLOWER;
            if !(is_lossy && self.random.random_bool(self.loss)) {
                self.cluster.step(to.index(), Event::Message { from, message }, drop);
            } else if matches!(message, Message::Part { .. } | Message::Received { .. }) {
                self.lost_parts += 1;
            }
        }

        self.cluster.step(0, Event::Input(Input::one((self.now, self.now % PARTS))), drop);
        if self.now.is_multiple_of(HEARTBEAT) {
            self.cluster.step(0, Event::Timer(Timer::Raft(raft::Timer::Heartbeat)), drop);
        }
    }

    fn assert_that_the_log_stays_short(&mut self, seed: u64) {
        for _ in 0..2 * LOG {
            self.tick();
            let leader = self.cluster[0].raft();
            let length = leader.commit().beyond(leader.log().snapshot().last.index);
            assert!(length < LOG, "seed {seed}: the log has {length} entries");
        }
    }
}
