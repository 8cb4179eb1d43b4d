//! Servers that run the code of the real ones, on simulated disks and wires.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use althing::hosted::{Change, Obstacle};
use althing::raft::{self, Membership};
use althing::replicated::{self, Limits, Replicated, Timer};
use althing::{NodeId, NodeSet};
use althing_host::journal::simulated::Disk;
use althing_host::network;
use althing_host::network::simulated::Wires;
use althing_host::node::{Config, Node};
use althing_simulation::{Process, address, cut_power, isolate, lock, mend, socket};
use anyhow::{Context, Result};
use fastrand::Rng;
use kv::store::Store;
use kv::workload::ServerRules;
use tokio::time::{sleep, timeout};

use crate::hasty::Hasty;

const ELECTION_TIMEOUT: Duration = Duration::from_millis(100);

/// How many servers there can be, with those that are new and those that were removed.
const MOST: usize = 12;

pub struct Cluster {
    pub wires: Wires,
    servers: Vec<Server>,
    founders: usize,
    /// How many servers there are so far.
    count: AtomicUsize,
    rules: ServerRules,
    /// A bug: disks say too early that something is durable.
    has_hasty_disks: bool,
    random: Mutex<Rng>,
}

struct Server {
    disk: Disk,
    running: Mutex<Option<Running>>,
    /// It is no longer a member, and must not start again.
    is_removed: AtomicBool,
}

struct Running {
    node: Node<Replicated<Store, ServerRules>>,
    process: Process,
}

impl Cluster {
    pub fn new(founders: usize, rules: ServerRules, has_hasty_disks: bool, mut random: Rng) -> Self {
        let server = || Server {
            disk: Disk::default(),
            running: Mutex::new(None),
            is_removed: AtomicBool::new(false),
        };
        Self {
            wires: Wires::new(random.u64(..)),
            servers: (0..MOST).map(|_| server()).collect(),
            founders,
            count: AtomicUsize::new(founders),
            rules,
            has_hasty_disks,
            random: Mutex::new(random),
        }
    }

    pub fn len(&self) -> usize {
        self.count.load(Ordering::Relaxed)
    }

    /// One of the servers, if it is up.
    pub fn node(&self, server: usize) -> Option<Node<Replicated<Store, ServerRules>>> {
        let running = lock(&self.servers[server % self.len()].running);
        running.as_ref().map(|running| running.node.clone())
    }

    /// The server that believes that it is the leader.
    pub async fn leader(&self) -> Option<usize> {
        for server in 0..self.len() {
            let Some(node) = self.node(server) else { continue };
            let is_leader = node.inspect(|replica| replica.raft().is_leader());
            if let Ok(Ok(true)) = timeout(Duration::from_millis(1), is_leader).await {
                return Some(server);
            }
        }
        None
    }

    /// Adds a server or removes one, or both, while others may fail. Gives up after `persistence`.
    pub async fn change_members(
        &self,
        adds: bool,
        remove: Option<usize>,
        persistence: Duration,
        random: &mut Rng,
    ) -> Result<()> {
        let mut change = Change::default();
        if adds && self.len() < MOST {
            let new = self.count.fetch_add(1, Ordering::Relaxed);
            self.start(new).await?;
            change.add = Some(NodeId::new(new as u8)?);
        }
        if let Some(old) = remove {
            change.remove = Some(NodeId::new(old as u8)?);
        }
        let changing = async {
            loop {
                let result = match self.node(random.usize(..)) {
                    Some(node) => node.change_members(change).await,
                    None => Err(Obstacle::NoLeader),
                };
                match result {
                    Err(obstacle) if obstacle.may_pass() => sleep(Duration::from_millis(10)).await,
                    result => return result.is_ok(),
                }
            }
        };
        if let (Ok(true), Some(old)) = (timeout(persistence, changing).await, remove) {
            self.servers[old].is_removed.store(true, Ordering::Relaxed);
            self.kill(old).await;
        }
        Ok(())
    }

    pub fn is_removed(&self, server: usize) -> bool {
        self.servers[server].is_removed.load(Ordering::Relaxed)
    }

    /// Starts a server, unless it is up.
    pub async fn start(&self, server: usize) -> Result<()> {
        if self.node(server).is_some() || self.is_removed(server) {
            return Ok(());
        }
        let (network, machine) = self.config(server)?;
        let timers = |timer| match timer {
            Timer::Raft(timer) => raft::Timer::duration(timer, ELECTION_TIMEOUT),
            Timer::Machine(_, never) => match never {},
        };
        let seed = lock(&self.random).u64(..);
        let patience = Duration::from_secs(2);
        let config = Config { seed, patience, ..Config::new("", network, timers) };
        let (disk, sockets) = (self.servers[server].disk.clone(), self.wires.machine(address(server)));
        let process = Process::default();
        let node = if self.has_hasty_disks {
            let (node, run) = Node::simulate(Hasty(disk), sockets, config, machine).await?;
            process.spawn(run);
            node
        } else {
            let (node, run) = Node::simulate(disk, sockets, config, machine).await?;
            process.spawn(run);
            node
        };
        *lock(&self.servers[server].running) = Some(Running { node, process });
        Ok(())
    }

    fn config(&self, server: usize) -> Result<(network::Config, replicated::Config<Store, ServerRules>)> {
        // Those who were there before don't know a new server.
        let known = self.founders.max(server + 1);
        let ids = (0..known).map(|server| Ok((NodeId::new(server as u8)?, socket(server).to_string())));
        let peers: BTreeMap<_, _> = ids.collect::<Result<_>>()?;
        let id = *peers.keys().nth(server).context("there is such a server")?;
        let members = if server < self.founders {
            Membership::new(NodeSet::first(self.founders as u8), NodeSet::EMPTY)?
        } else {
            Membership::UNKNOWN
        };
        let machine = replicated::Config::new(raft::Config::new(id, members), ()).with_rules(self.rules);
        // Short logs, so that servers that were away need the state.
        let machine = machine.with_limits(Limits { log: 50, ..Limits::default() });
        Ok((network::Config { peers, ..network::Config::new("simulated", id, socket(server)) }, machine))
    }

    /// Asks a server to stop, which may take a while.
    pub async fn shut_down(&self, server: usize) {
        if let Some(node) = self.node(server) {
            let _ = node.shutdown().await; // It may have ended already.
        }
        self.kill(server).await;
    }

    /// Stops a server at once, as `kill -9` does.
    pub async fn kill(&self, server: usize) {
        self.stop(server).await;
        self.servers[server].disk.kill();
    }

    /// Cuts the power of a server. Anything that was not synced may be lost.
    pub async fn cut_power(&self, server: usize) {
        self.isolate(server);
        self.stop(server).await;
        cut_power(&self.servers[server].disk, lock(&self.random).fork());
    }

    async fn stop(&self, server: usize) {
        let running = lock(&self.servers[server].running).take();
        if let Some(running) = running {
            running.process.kill().await;
        }
    }

    pub fn disk(&self, server: usize) -> &Disk {
        &self.servers[server].disk
    }

    /// Stops the clock and everything else on a server, or lets it go on.
    pub fn pause(&self, server: usize, is_paused: bool) {
        if let Some(running) = &*lock(&self.servers[server].running) {
            running.process.pause(is_paused);
        }
    }

    /// Cuts all wires of a server.
    pub fn isolate(&self, server: usize) {
        isolate(&self.wires, server, 0..self.len());
    }

    pub fn mend(&self, server: usize) {
        mend(&self.wires, server, 0..self.len());
    }
}
