//! Servers as processes, and clients that speak to them.

use std::fs;
use std::io::{self, BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::thread::sleep;
use std::time::{Duration, Instant};

/// How long anything may take. It only ends tests that would hang.
pub const LIMIT: Duration = Duration::from_secs(30);

/// How many servers a cluster has at its beginning.
const FOUNDERS: usize = 3;

pub struct Cluster {
    folder: PathBuf,
    /// Where clients connect, and where servers do.
    pub ports: Vec<(u16, u16)>,
    /// Where monitoring connects.
    pub http: Vec<u16>,
    servers: Vec<Option<Child>>,
    election_timeout: &'static str,
}

impl Cluster {
    /// Starts three servers. There is room for others.
    pub fn new(room: usize, election_timeout: &'static str) -> Self {
        static CLUSTERS: AtomicUsize = AtomicUsize::new(0);
        let number = CLUSTERS.fetch_add(1, Ordering::Relaxed);
        let free: Vec<_> =
            (0..3 * room).map(|_| TcpListener::bind("127.0.0.1:0").expect("a port is free")).collect();
        let ports: Vec<_> = free.iter().map(|port| port.local_addr().expect("it is bound").port()).collect();
        let mut cluster = Self {
            folder: std::env::temp_dir().join(format!("althing-kv-{}-{number}", std::process::id())),
            ports: ports.chunks(3).map(|ports| (ports[0], ports[1])).collect(),
            http: ports.chunks(3).map(|ports| ports[2]).collect(),
            servers: (0..room).map(|_| None).collect(),
            election_timeout,
        };
        drop(free);
        (0..FOUNDERS).for_each(|id| cluster.start(id));
        cluster
    }

    /// Starts a server. Those of the beginning know only each other, and later ones also those before them.
    pub fn start(&mut self, id: usize) {
        self.servers[id] =
            Some(self.command(id).stderr(Stdio::null()).spawn().expect("the server can be started"));
    }

    /// Starts a server that must end with an error. Returns its last line.
    pub fn fail_to_start(&mut self, id: usize) -> String {
        let (log, started) = (self.file("log"), Instant::now());
        let server = self.command(id).stderr(fs::File::create(&log).expect("there is room")).spawn();
        let server = self.servers[id].insert(server.expect("the server can be started"));
        while server.try_wait().expect("it is ours").is_none() {
            assert!(started.elapsed() < LIMIT, "server {id} goes on");
            sleep(Duration::from_millis(10));
        }
        assert!(!self.servers[id].take().expect("it was started").wait().expect("it has ended").success());
        fs::read_to_string(log).expect("it is text").lines().last().unwrap_or_default().to_string()
    }

    fn command(&self, id: usize) -> Command {
        let (clients, servers) = self.ports[id];
        let known = self.ports.iter().take(FOUNDERS.max(id + 1)).enumerate();
        let peers: Vec<_> = known.map(|(id, (_, port))| format!("{id}=127.0.0.1:{port}")).collect();
        let mut server = Command::new(env!("CARGO_BIN_EXE_kv"));
        server
            .args(["--id", &id.to_string()])
            .args(["--listen", &format!("127.0.0.1:{clients}")])
            .args(["--peer-listen", &format!("127.0.0.1:{servers}")])
            .args(["--http", &format!("127.0.0.1:{}", self.http[id])])
            .args(["--founders", "0,1,2", "--peers", &peers.join(",")])
            .args(["--election-timeout", self.election_timeout])
            .arg("--data")
            .arg(self.folder.join(id.to_string()));
        server
    }

    pub fn kill(&mut self, id: usize) {
        let mut server = self.servers[id].take().expect("the server is running");
        server.kill().expect("it can be killed");
        server.wait().expect("it has ended");
    }

    /// Sends a signal such as `TERM`.
    pub fn signal(&self, id: usize, signal: &str) {
        let server = self.servers[id].as_ref().expect("the server is running");
        let sent = Command::new("kill").args([&format!("-{signal}"), &server.id().to_string()]).status();
        assert!(sent.expect("there is such a program").success());
    }

    /// Waits until a server has ended by itself.
    pub fn wait(&mut self, id: usize) {
        let mut server = self.servers[id].take().expect("the server is running");
        assert!(server.wait().expect("it ends").success());
    }

    /// Runs `kv` as an operator does, for this server. Returns whether it has succeeded, and what it has printed.
    pub fn operate(&self, id: usize, arguments: &[&str]) -> (bool, String) {
        let mut command = Command::new(env!("CARGO_BIN_EXE_kv"));
        command.args(arguments).args(["--server", &format!("127.0.0.1:{}", self.ports[id].0)]);
        let output = command.output().expect("it can be started");
        let text = [output.stdout, output.stderr].concat();
        (output.status.success(), String::from_utf8_lossy(&text).into_owned())
    }

    /// A file that belongs to the cluster.
    pub fn file(&self, name: &str) -> String {
        self.folder.join(name).display().to_string()
    }

    /// Waits for a leader.
    pub fn leader(&self) -> usize {
        let started = Instant::now();
        loop {
            assert!(started.elapsed() < LIMIT, "there is no leader");
            for (id, (port, _)) in self.ports.iter().enumerate() {
                let info = Client::connect(*port).and_then(|mut client| client.ask("INFO"));
                if info.is_ok_and(|info| info.contains("role:leader")) {
                    return id;
                }
            }
            sleep(Duration::from_millis(5));
        }
    }

    /// Asks a server, as soon as it is up.
    pub fn ask(&self, id: usize, request: &str) -> String {
        let started = Instant::now();
        let mut client = loop {
            match Client::connect(self.ports[id].0) {
                Ok(client) => break client,
                Err(error) => assert!(started.elapsed() < LIMIT, "server {id} is not up: {error}"),
            }
            sleep(Duration::from_millis(5));
        };
        client.ask(request).expect("it answers")
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        for server in self.servers.iter_mut().flatten() {
            let _ = server.kill();
            let _ = server.wait();
        }
        let _ = fs::remove_dir_all(&self.folder);
    }
}

pub struct Client(BufReader<TcpStream>);

impl Client {
    pub fn connect(port: u16) -> io::Result<Self> {
        let stream = TcpStream::connect(("127.0.0.1", port))?;
        stream.set_read_timeout(Some(LIMIT))?;
        stream.set_nodelay(true)?;
        Ok(Self(BufReader::new(stream)))
    }

    /// Sends a request, and returns a reply that is a line or a string.
    pub fn ask(&mut self, request: &str) -> io::Result<String> {
        self.0.get_mut().write_all(format!("{request}\r\n").as_bytes())?;
        let mut reply = String::new();
        self.0.read_line(&mut reply)?;
        if let Some(length) = reply.strip_prefix('$').and_then(|length| length.trim().parse::<usize>().ok()) {
            let mut text = vec![0; length + 2];
            io::Read::read_exact(&mut self.0, &mut text)?;
            reply = String::from_utf8_lossy(&text).into_owned();
        }
        if reply.is_empty() { Err(io::ErrorKind::UnexpectedEof.into()) } else { Ok(reply.trim_end().into()) }
    }
}

/// What became of the requests of a client that counts.
#[derive(Debug, Default)]
pub struct Count {
    /// The latest number that was acknowledged.
    pub latest: u64,
    /// How many requests may have been carried out.
    pub asked: u64,
    /// The longest time between two answers.
    pub longest: Duration,
    /// Replies that were errors, and lost connections.
    pub errors: Vec<String>,
}

impl Count {
    /// Counts with `INCR` until it is told to stop.
    pub fn run(key: &str, port: u16, stop: &AtomicBool) -> Self {
        let (mut client, mut count) = (None, Self::default());
        let (started, mut answered) = (Instant::now(), None);
        while !stop.load(Ordering::Relaxed) && started.elapsed() < LIMIT {
            let Some(connected) = &mut client else {
                client = Client::connect(port).ok();
                sleep(Duration::from_millis(1));
                continue;
            };
            count.asked += 1;
            match connected.ask(&format!("INCR {key}")) {
                Ok(reply) if reply.starts_with(':') => {
                    let sum = reply[1..].parse().expect("it is a number");
                    assert!(count.latest < sum && sum <= count.asked, "{key}: {sum} after {count:?}");
                    count.latest = sum;
                    let now = Instant::now();
                    count.longest = count.longest.max(answered.map_or(Duration::ZERO, |before| now - before));
                    answered = Some(now);
                }
                Ok(error) => {
                    assert!(error.starts_with("-UNAVAILABLE"), "{error}");
                    count.asked -= u64::from(error.contains("nothing was done"));
                    count.errors.push(error);
                }
                Err(error) => {
                    client = None;
                    count.errors.push(error.to_string());
                }
            }
        }
        count
    }
}
