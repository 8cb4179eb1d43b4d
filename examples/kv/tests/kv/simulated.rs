//! Servers in this process, on simulated disks and wires. Their tests need a paused clock.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use althing::raft::{self, Membership};
use althing::replicated::{self, Timer};
use althing::{NodeId, NodeSet};
use althing_host::journal::simulated::Disk;
use althing_host::network;
use althing_host::network::simulated::Wires;
use althing_host::node::{Config, Recorder};
use althing_host::operator::FOUNDERS;
use kv::connection;
use kv::security::Security;
use kv::workload::ServerRules;
use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream, duplex};
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep};

pub const ELECTION_TIMEOUT: Duration = Duration::from_millis(300);

/// How many servers a cluster can have. The first three are its founders.
const ROOM: usize = 5;

type Server = connection::Server<ServerRules>;

pub struct Cluster {
    /// Where servers are recorded, if they are.
    pub recordings: Option<PathBuf>,
    /// The rules of servers that start from now on.
    pub rules: ServerRules,
    random: fastrand::Rng,
    wires: Wires,
    disks: [Disk; ROOM],
    servers: [Option<(Server, JoinHandle<()>)>; ROOM],
}

impl Cluster {
    /// A cluster whose servers were not started yet.
    pub fn new(seed: u64) -> Self {
        Self {
            recordings: None,
            rules: ServerRules { confirms_reads: true },
            random: fastrand::Rng::with_seed(seed),
            wires: Wires::new(seed),
            disks: Default::default(),
            servers: Default::default(),
        }
    }

    /// Three servers that have a leader. Every run is the same.
    pub async fn founded() -> Self {
        let mut cluster = Self::new(1);
        for id in 0..3 {
            cluster.start(id).await;
        }
        for id in 0..3 {
            assert_eq!(cluster.ask(id, "GET a").await, "$-1");
        }
        cluster
    }

    /// Starts a server. Server 0 becomes the first leader, because the others wait longer.
    pub async fn start(&mut self, id: usize) {
        let peers = (0..3.max(id + 1)).map(|peer| (node(peer), address(peer).to_string())).collect();
        let name = format!("kv{FOUNDERS}0,1,2");
        let network = network::Config { peers, ..network::Config::new(&name, node(id), address(id)) };
        let timers = move |timer| match timer {
            Timer::Raft(timer @ raft::Timer::Election) if id > 0 => timer.duration(ELECTION_TIMEOUT * 4),
            Timer::Raft(timer) => timer.duration(ELECTION_TIMEOUT),
            Timer::Machine(_, never) => match never {},
        };
        let recorder = self.recordings.as_ref().map(Recorder::new);
        let config = Config { recorder, seed: self.random.u64(..), ..Config::new("", network, timers) };
        let founders = Membership::new(NodeSet::first(3), NodeSet::EMPTY).expect("there are voters");
        let members = if id < 3 { founders } else { Membership::UNKNOWN };
        let machine =
            replicated::Config::new(raft::Config::new(node(id), members), ()).with_rules(self.rules);
        let sockets = self.wires.machine(address(id).ip());
        let started = Server::simulate(self.disks[id].clone(), sockets, config, machine).await;
        let (server, run) = started.expect("disk and port are free");
        self.servers[id] = Some((server, tokio::spawn(run)));
    }

    pub async fn shutdown(&mut self, id: usize) {
        let (server, _) = self.servers[id].take().expect("the server is running");
        server.shutdown().await.expect("its disk is fine");
    }

    /// Kills a server, and waits until the others have noticed that its connections are closed.
    pub async fn kill(&mut self, id: usize) {
        let (_server, run) = self.servers[id].take().expect("the server is running");
        run.abort();
        sleep(Duration::from_millis(100)).await;
    }

    /// Holds up everything that is sent to a server, or lets it arrive again.
    pub fn set_deaf(&self, id: usize, is_deaf: bool) {
        let change = if is_deaf { Wires::cut } else { Wires::mend };
        (0..ROOM).for_each(|other| change(&self.wires, address(other).ip(), address(id).ip()));
    }

    /// Waits for a leader.
    pub async fn leader(&self) -> usize {
        for _ in 0..1_000 {
            for id in (0..ROOM).filter(|id| self.servers[*id].is_some()) {
                if self.ask(id, "INFO").await.contains("role:leader") {
                    return id;
                }
            }
            sleep(ELECTION_TIMEOUT / 10).await;
        }
        panic!("there is no leader");
    }

    /// Sends a request on a new connection. Returns the reply as it is on the wire, without its last line break.
    pub async fn ask(&self, id: usize, request: &str) -> String {
        ask(self.server(id), request).await
    }

    pub fn connect(&self, id: usize, security: &Security) -> DuplexStream {
        connect(self.server(id), security)
    }

    /// Starts a client that counts, with this pause after each reply. Any error fails the test.
    pub fn count(&self, id: usize, pause: Duration) -> Counter {
        let server = self.server(id).clone();
        let has_to_stop = Arc::new(AtomicBool::new(false));
        let stop = has_to_stop.clone();
        let task = tokio::spawn(async move {
            let mut count = Count { sum: 0, longest: Duration::ZERO };
            assert!(ask(&server, &format!("DEL counter{id}")).await.starts_with(':'));
            while !has_to_stop.load(Ordering::Relaxed) {
                let asked = Instant::now();
                count.sum += 1;
                assert_eq!(ask(&server, &format!("INCR counter{id}")).await, format!(":{}", count.sum));
                count.longest = count.longest.max(asked.elapsed());
                sleep(pause).await;
            }
            count
        });
        Counter { stop, task }
    }

    fn server(&self, id: usize) -> &Server {
        &self.servers[id].as_ref().expect("the server is running").0
    }
}

/// A client that increments the key `counter` followed by the number of its server.
pub struct Counter {
    stop: Arc<AtomicBool>,
    task: JoinHandle<Count>,
}

pub struct Count {
    pub sum: u64,
    /// The longest wait for a reply.
    pub longest: Duration,
}

impl Counter {
    pub async fn stop(self) -> Count {
        self.stop.store(true, Ordering::Relaxed);
        let count = self.task.await.expect("the client has noticed nothing");
        assert!(count.sum > 0);
        count
    }
}

async fn ask(server: &Server, request: &str) -> String {
    let mut stream = connect(server, &Security::default());
    stream.write_all(format!("{request}\r\n").as_bytes()).await.expect("it listens");
    stream.shutdown().await.expect("it listens");
    let mut reply = String::new();
    stream.read_to_string(&mut reply).await.expect("it answers");
    reply.trim_end().to_string()
}

fn connect(server: &Server, security: &Security) -> DuplexStream {
    let session = security.welcome(server.id()).expect("the files are there").session();
    let (near, far) = duplex(4_096);
    tokio::spawn(connection::serve(far, server.clone(), session));
    near
}

fn node(id: usize) -> NodeId {
    NodeId::new(id as u8).expect("it is small")
}

fn address(id: usize) -> SocketAddr {
    SocketAddr::from(([127, 0, 0, 1 + id as u8], 7400))
}
