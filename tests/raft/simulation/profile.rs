//! The parameters of a run, drawn from its seed.

use althing::raft::{Config, Limits, Membership, Options};
use althing::{NodeId, NodeSet};
use rand::RngExt;
use rand_chacha::ChaCha8Rng;

use super::lease::{Leases, Missing};
use super::random::Draw;
use super::world::T;

#[derive(Clone, Copy, Debug)]
pub(crate) struct Profile {
    pub(crate) hosts: u8,
    /// The first members. Servers outside this membership start without knowing it.
    pub(crate) initial: Membership,
    pub(crate) options: Options,
    /// Whether servers may start with other options than these, each with its own.
    pub(crate) mixed: bool,
    pub(crate) limits: Limits,
    /// The chances of loss, repetition and delay, per thousand messages.
    pub(crate) loss: u64,
    pub(crate) repeat: u64,
    pub(crate) slow: u64,
    /// The chance of a crash in the middle of a step, per thousand steps.
    pub(crate) crash_within_step: u64,
    /// The maximum time until a write is on disk, in microseconds.
    pub(crate) disk_latency: u64,
    /// The maximum time to transfer a snapshot.
    pub(crate) transfer_time: u64,
    /// The maximum times between two faults, and between two client requests.
    pub(crate) fault_every: u64,
    pub(crate) ask_every: u64,
    /// The length of the storm.
    pub(crate) storm: u64,
    pub(crate) leases: Option<Leases>,
}

impl Profile {
    pub(crate) fn draw(rng: &mut ChaCha8Rng, leases: Option<Leases>) -> Self {
        let hosts = rng.pick(&[1, 2, 3, 3, 3, 4, 5, 5, 6, 7, 9]);
        let voters = rng.random_range(1..u64::from(hosts) + 1) as u8;
        let voters = NodeSet::first(if rng.permille(500) { hosts } else { voters });
        let learners = match NodeId::new(voters.len()) {
            Ok(next) if voters.len() < hosts && rng.permille(500) => NodeSet::only(next),
            _ => NodeSet::EMPTY,
        };
        let options = Options {
            pre_vote: rng.permille(750),
            check_quorum: rng.permille(750) || leases.is_some(),
            prompt_commit: rng.permille(750),
            forward: rng.permille(400),
            write_behind: rng.permille(400),
        };
        // Without pre-vote and check-quorum, a removed server disturbs the others with ever newer terms
        // (thesis 4.2.3), so a transfer that takes longer than a term would never finish.
        let calm = options.pre_vote || options.check_quorum;
        let transfers: &[u64] = if calm { &[1_000, 50_000, 600_000, 2_000_000] } else { &[1_000, 20_000] };
        Self {
            hosts,
            initial: Membership::new(voters, learners).expect("no voter is a learner"),
            options,
            mixed: false,
            limits: Limits {
                message_entries: rng.pick(&[1, 2, 5, 4_096]),
                message_bytes: rng.pick(&[8, 40, 1 << 20]),
                in_flight_entries: rng.pick(&[1, 3, 65_536]),
                in_flight_bytes: rng.pick(&[8, 50, u64::MAX]),
                uncommitted_bytes: rng.pick(&[16, 100, u64::MAX]),
            },
            loss: rng.pick(&[0, 10, 50, 200]),
            repeat: rng.pick(&[0, 10, 100]),
            slow: rng.pick(&[0, 20, 100]),
            crash_within_step: rng.pick(&[0, 1, 3, 8]),
            disk_latency: rng.pick(&[100, 5_000, 60_000]),
            transfer_time: rng.pick(transfers),
            fault_every: rng.pick(&[100_000, 400_000, 1_500_000]),
            ask_every: rng.pick(&[3_000, 20_000, 80_000]),
            storm: rng.random_range(1_000_000..6_000_000),
            leases,
        }
    }

    /// Every server has its own options. Nothing keeps a new leader from committing soon: messages may be
    /// long, and snapshots arrive quickly.
    pub(crate) fn mixed(rng: &mut ChaCha8Rng) -> Self {
        let drawn = Self::draw(rng, None);
        Self { mixed: true, limits: Limits::default(), transfer_time: T / 3, ..drawn }
    }

    /// The configuration of a server that starts. It may get new options.
    pub(crate) fn reconfigure(&self, config: Config<Missing>, rng: &mut ChaCha8Rng) -> Config<Missing> {
        if !(self.mixed && rng.permille(500)) {
            return config;
        }
        config.with_options(Options {
            pre_vote: rng.permille(500),
            check_quorum: rng.permille(500),
            prompt_commit: rng.permille(500),
            forward: rng.permille(500),
            write_behind: rng.permille(500),
        })
    }

    /// A cluster of three without random faults.
    pub(crate) fn drill(rng: &mut ChaCha8Rng, leases: Leases) -> Self {
        let drawn = Self::draw(rng, Some(leases));
        Self {
            hosts: 3,
            initial: Membership::new(NodeSet::first(3), NodeSet::EMPTY).expect("three voters"),
            limits: Limits::default(),
            loss: 0,
            repeat: 0,
            slow: 0,
            crash_within_step: 0,
            ..drawn
        }
    }

    pub(crate) fn configs(self) -> impl Iterator<Item = Config<Missing>> {
        let rules = self.leases.map_or(Missing::Nothing, |leases| leases.missing);
        let config = move |node: NodeId| {
            let initial = if self.initial.contains(node) { self.initial } else { Membership::UNKNOWN };
            Config::new(node, initial).with_options(self.options).with_limits(self.limits).with_rules(rules)
        };
        NodeSet::first(self.hosts).iter().map(config)
    }
}
