//! A leader that leaves never hands over to a server that it knows to be dead.
//!
//! No election timer expires in these tests, so a cluster that chooses the wrong successor stays without a new leader.

use althing::hosted::{Change, Hosted};
use althing::raft::{self, Membership};
use althing::replicated::{Config, Input, Replicated, Timer};
use althing::{Event, NodeSet};
use althing_test_support::cluster::{Cluster, node, nodes};
use althing_test_support::sized;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use crate::keys::KeySet;

/// Enough heartbeats for a transfer and for both phases of a change.
const ROUNDS: usize = 5;

#[test]
fn a_removal_skips_the_dead_follower_with_the_highest_number() {
    let mut servers = Servers::new(5);
    servers.expire(raft::Timer::Quorum);
    servers.dead = nodes(&[4]);
    servers.report_the_dead();

    let step = servers.cluster[0].change(remove_leader(), servers.living());
    assert_eq!(step, Ok(Some(Input::Transfer(node(3)))));
}

/// `Hosted::change` is told who is connected, so this holds even for a host that reports no lost messages.
#[test]
fn a_removal_hands_over_to_a_connected_server() {
    for seed in 0..sized(300, 10_000) {
        let mut servers = Servers::generate(seed);
        for _ in 0..ROUNDS {
            if let Some(leader) = servers.leader()
                && let Ok(Some(input)) = servers.cluster[leader].change(remove_leader(), servers.living())
            {
                servers.cluster.step(leader, Event::Input(input), drop);
            }
            servers.settle();
        }

        let leader = servers.new_leader(seed);
        assert_eq!(
            servers.cluster[leader].change(remove_leader(), servers.living()),
            Ok(None),
            "seed {seed}"
        );
    }
}

#[test]
fn a_graceful_stop_hands_over_to_a_living_server() {
    for seed in 0..sized(300, 10_000) {
        let mut servers = Servers::generate(seed);
        servers.report_the_dead();

        servers.input(servers.cluster[0].hand_over().expect("there are other voters"));
        servers.settle();
        servers.new_leader(seed);
    }
}

#[test]
fn a_leader_that_removes_itself_hands_over_to_a_living_server() {
    for seed in 0..sized(300, 10_000) {
        let mut servers = Servers::generate(seed);
        servers.change_voters(servers.voters.without(node(0)));

        // The leader appends the final configuration, and only the followers that are about to die acknowledge it.
        while servers.cluster[0].raft().membership().is_joint() {
            let (to, event) = servers.cluster.next_message().expect("the change goes on");
            servers.cluster.step(to, event, drop);
        }
        servers.deliver_among(servers.dead.with(node(0)));
        servers.report_the_dead();

        servers.settle();
        servers.new_leader(seed);
    }
}

/// The leader would refuse its own transfer to a server that is losing its vote.
#[test]
fn a_graceful_stop_during_a_change_hands_over_to_a_server_that_stays() {
    for leaving in 1..5 {
        let mut servers = Servers::new(5);
        servers.change_voters(servers.voters.without(node(leaving)));

        servers.input(servers.cluster[0].hand_over().expect("there are other voters"));
        servers.settle();
        assert!(servers.leader().is_some_and(|leader| leader != 0), "server {leaving} leaves");
    }
}

/// A second candidate could make the first one lose its election.
#[test]
fn a_graceful_stop_during_a_transfer_keeps_its_target() {
    for target in (1..5).map(node) {
        let mut servers = Servers::new(5);
        servers.input(Input::Transfer(target));
        assert_eq!(servers.cluster[0].hand_over(), Some(Input::Transfer(target)));
    }
}

fn remove_leader() -> Change {
    Change { add: None, remove: Some(node(0)) }
}

/// Some voters, of which the first one leads at the start.
struct Servers {
    cluster: Cluster<Replicated<KeySet>>,
    voters: NodeSet,
    /// The servers that send and receive nothing.
    dead: NodeSet,
}

impl Servers {
    fn new(size: u8) -> Self {
        let voters = NodeSet::first(size);
        let members = Membership::new(voters, NodeSet::EMPTY).expect("some voters");
        let mut cluster = Cluster::new(size, |id| Config::new(raft::Config::new(id, members), ()));
        cluster.run(0, Event::Timer(Timer::Raft(raft::Timer::Election)), drop);
        Self { cluster, voters, dead: NodeSet::EMPTY }
    }

    /// An idle or busy cluster in which some followers have just died. They may have more of the log than the others, and
    /// may be the only ones that have answered since the leader last checked its quorum.
    fn generate(seed: u64) -> Self {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let size = random.random_range(4..=7);
        let mut servers = Self::new(size);
        servers.expire(raft::Timer::Quorum);

        for request in 0..random.random_range(0..=3) {
            if random.random() {
                servers.input(Input::one((request, 0)));
            } else {
                servers.expire(raft::Timer::Heartbeat);
            }
            let quick = servers.voters.iter().filter(|_| random.random()).collect();
            servers.deliver_among(NodeSet::only(node(0)).union(quick));
        }

        // A majority of the followers survives, so the cluster can do without the leader.
        let deaths = random.random_range(1..=(size - 2) / 2);
        while servers.dead.len() < deaths {
            servers.dead = servers.dead.with(node(random.random_range(1..size)));
        }
        servers
    }

    fn living(&self) -> NodeSet {
        self.voters.iter().filter(|voter| !self.dead.contains(*voter)).collect()
    }

    fn leader(&self) -> Option<usize> {
        self.cluster.machines.iter().position(|server| server.raft().is_leader())
    }

    /// Asserts that another server has taken over, and returns it.
    fn new_leader(&self, seed: u64) -> usize {
        match self.leader() {
            None | Some(0) => panic!("seed {seed}: nobody has taken over, and {:?} are dead", self.dead),
            Some(leader) => leader,
        }
    }

    fn input(&mut self, input: Input<(u64, u64)>) {
        self.cluster.step(0, Event::Input(input), drop);
    }

    fn expire(&mut self, timer: raft::Timer) {
        self.cluster.step(0, Event::Timer(Timer::Raft(timer)), drop);
    }

    fn change_voters(&mut self, voters: NodeSet) {
        self.input(Input::Change(Membership::new(voters, NodeSet::EMPTY).expect("some voters")));
    }

    fn report_the_dead(&mut self) {
        for server in self.dead {
            self.input(Input::Unreachable(server));
        }
    }

    /// Delivers all messages between the living servers, and then the leader's next heartbeat.
    fn settle(&mut self) {
        self.deliver_among(self.living());
        if let Some(leader) = self.leader() {
            self.cluster.step(leader, Event::Timer(Timer::Raft(raft::Timer::Heartbeat)), drop);
            self.deliver_among(self.living());
        }
    }

    /// Delivers the messages between these servers in order, until none is left. The other messages stay in flight.
    fn deliver_among(&mut self, servers: NodeSet) {
        while let Some(place) = self
            .cluster
            .in_flight
            .iter()
            .position(|(from, to, _)| servers.contains(*from) && servers.contains(*to))
            && let Some((from, to, message)) = self.cluster.in_flight.remove(place)
        {
            self.cluster.step(to.index(), Event::Message { from, message }, drop);
        }
    }
}
