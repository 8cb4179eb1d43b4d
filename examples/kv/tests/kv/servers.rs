//! Clusters of processes, and clients that speak to them.

use std::fs;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::process::Command;

use crate::process::{Folder, LIMIT, Port, Process, ask_until, eventually, kv};

/// How many servers a cluster has at its beginning.
const FOUNDERS: usize = 3;

pub struct Cluster {
    servers: Vec<Option<Process>>,
    pub ports: Vec<Ports>,
    pub folder: Folder,
    election_timeout: &'static str,
}

/// Where a server listens.
pub struct Ports {
    pub clients: Port,
    pub peers: Port,
    pub http: Port,
}

impl Cluster {
    /// Starts three servers. There is room for others.
    pub fn new(room: usize) -> Self {
        Self::with_election_timeout(room, "300ms")
    }

    pub fn with_election_timeout(room: usize, election_timeout: &'static str) -> Self {
        let mut cluster = Self { election_timeout, ..Self::stopped(room) };
        cluster.start_all(0..FOUNDERS);
        cluster
    }

    /// A cluster whose servers were not started yet.
    pub fn stopped(room: usize) -> Self {
        let ports = |_| Ports { clients: Port::reserve(), peers: Port::reserve(), http: Port::reserve() };
        Self {
            servers: (0..room).map(|_| None).collect(),
            ports: (0..room).map(ports).collect(),
            folder: Folder::create(),
            election_timeout: "300ms",
        }
    }

    /// Where the clients of a server connect.
    pub fn address(&self, id: usize) -> SocketAddr {
        self.ports[id].clients.address
    }

    /// Starts a server, and waits until it accepts clients and handles signals.
    pub fn start(&mut self, id: usize) {
        self.start_all(id..id + 1);
    }

    pub fn start_all(&mut self, ids: std::ops::Range<usize>) {
        ids.clone().for_each(|id| self.spawn(id, &[]));
        ids.for_each(|id| assert_eq!(self.ask(id, "PING"), "+PONG"));
    }

    /// Starts a server with further arguments, and does not wait for it.
    pub fn spawn(&mut self, id: usize, arguments: &[&str]) {
        self.servers[id] = Some(Process::start(self.command(id).args(arguments), &self.folder.log(id)));
    }

    /// Starts a server after a command of the shell, such as `ulimit -n 256`, and does not wait for it.
    #[cfg(unix)]
    pub fn spawn_after(&mut self, id: usize, prelude: &str) {
        let server = self.command(id);
        let mut shell = Command::new("sh");
        shell.args(["-c", &format!(r#"{prelude} && exec "$0" "$@""#)]);
        shell.arg(server.get_program()).args(server.get_args());
        self.servers[id] = Some(Process::start(&mut shell, &self.folder.log(id)));
    }

    /// Starts a server that must end with an error. Returns its last line.
    pub fn fail_to_start(&mut self, id: usize) -> String {
        self.spawn(id, &[]);
        assert!(!self.wait(id));
        let log = fs::read_to_string(self.folder.log(id)).expect("it is text");
        log.lines().last().unwrap_or_default().to_string()
    }

    /// The founders know only each other, and later servers also those before them.
    fn command(&self, id: usize) -> Command {
        let known = self.ports.iter().take(FOUNDERS.max(id + 1)).enumerate();
        let peers: Vec<_> = known.map(|(id, ports)| format!("{id}={}", ports.peers.address)).collect();
        let mut server = kv();
        server
            .args(["--id", &id.to_string()])
            .args(["--listen", &self.address(id).to_string()])
            .args(["--peer-listen", &self.ports[id].peers.address.to_string()])
            .args(["--http", &self.ports[id].http.address.to_string()])
            .args(["--founders", "0,1,2", "--peers", &peers.join(",")])
            .args(["--election-timeout", self.election_timeout])
            .args(["--data", &self.folder.path(&id.to_string())]);
        server
    }

    pub fn kill(&mut self, id: usize) {
        drop(self.take(id));
    }

    /// Tells a server to stop, and waits until it has.
    pub fn terminate(&mut self, id: usize) {
        self.signal(id, "-TERM");
        assert!(self.wait(id));
    }

    pub fn signal(&self, id: usize, signal: &str) {
        self.servers[id].as_ref().expect("the server is running").signal(signal);
    }

    /// Waits until a server has ended by itself. Returns whether it has succeeded.
    fn wait(&mut self, id: usize) -> bool {
        let mut server = self.take(id);
        eventually(|| server.0.try_wait().expect("it is ours").ok_or("the server goes on".into())).success()
    }

    fn take(&mut self, id: usize) -> Process {
        self.servers[id].take().expect("the server is running")
    }

    /// Runs `kv` as an operator does, for this server. Returns whether it has succeeded, and what it has printed.
    pub fn operate(&self, id: usize, arguments: &[&str]) -> (bool, String) {
        let output = kv().args(arguments).args(["--server", &self.address(id).to_string()]).output();
        let output = output.expect("it can be started");
        let text = [output.stdout, output.stderr].concat();
        (output.status.success(), String::from_utf8_lossy(&text).into_owned())
    }

    /// Repeats a command of an operator until it succeeds.
    pub fn operate_until_done(&self, id: usize, arguments: &[&str]) {
        eventually(|| match self.operate(id, arguments) {
            (true, _) => Ok(()),
            (false, text) => Err(text),
        });
    }

    /// Waits for a leader. It may lose its place at any moment.
    pub fn leader(&self) -> usize {
        let leads = |id: &usize| self.servers[*id].is_some() && self.ask(*id, "INFO").contains("role:leader");
        eventually(|| (0..self.servers.len()).find(leads).ok_or("there is no leader".into()))
    }

    /// Asks a server once, as soon as it is up.
    pub fn ask(&self, id: usize, request: &str) -> String {
        Client::connect_when_up(self.address(id)).ask(request).expect("it answers")
    }

    /// Asks again for as long as an election is in the way. So the request may be carried out more than once.
    pub fn insist(&self, id: usize, request: &str) -> String {
        ask_until(|| self.ask(id, request), |reply| !reply.starts_with("-UNAVAILABLE"))
    }
}

pub struct Client(BufReader<TcpStream>);

impl Client {
    pub fn connect(address: SocketAddr) -> io::Result<Self> {
        let stream = TcpStream::connect(address)?;
        stream.set_read_timeout(Some(LIMIT))?;
        stream.set_nodelay(true)?;
        Ok(Self(BufReader::new(stream)))
    }

    pub fn connect_when_up(address: SocketAddr) -> Self {
        eventually(|| Self::connect(address).map_err(|error| format!("{address} is not up: {error}")))
    }

    /// Sends a request, and returns a reply that is a line or a string.
    pub fn ask(&mut self, request: &str) -> io::Result<String> {
        self.0.get_mut().write_all(format!("{request}\r\n").as_bytes())?;
        self.receive()
    }

    /// Sends a request for each line, all at once.
    pub fn ask_all(&mut self, lines: &str) -> io::Result<Vec<String>> {
        self.0.get_mut().write_all(lines.as_bytes())?;
        lines.lines().map(|_| self.receive()).collect()
    }

    /// Fails with [`io::ErrorKind::UnexpectedEof`] if the server closes the connection.
    pub fn receive(&mut self) -> io::Result<String> {
        let mut reply = String::new();
        self.0.read_line(&mut reply)?;
        if let Some(length) = reply.strip_prefix('$').and_then(|length| length.trim().parse::<usize>().ok()) {
            let mut text = vec![0; length + 2];
            self.0.read_exact(&mut text)?;
            reply = String::from_utf8_lossy(&text).into_owned();
        }
        if reply.is_empty() { Err(io::ErrorKind::UnexpectedEof.into()) } else { Ok(reply.trim_end().into()) }
    }
}
