//! The servers as processes.

use std::ffi::OsString;
use std::fs::File;
use std::io::{self, Read, Write};
use std::net::{Ipv4Addr, TcpListener, UdpSocket};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use althing_test_support::process::Process;
use anyhow::{Context, Result, ensure};
use fastrand::Rng;
use tokio::time::timeout;

use crate::disk::Kind;
use crate::links::Links;

/// How long it takes a server to say how it is.
const PATIENCE: Duration = Duration::from_millis(200);

/// Draws more options for one start of one server.
pub type DrawOptions = fn(&mut Rng) -> Vec<OsString>;

/// Servers that run this very program, with the command `serve`. It has these options: `--id`, `--disk`, `--listen`,
/// `--peer-listen`, `--peers` and `--data`.
#[derive(Debug)]
pub struct Cluster {
    folder: PathBuf,
    /// More options for all servers.
    options: Vec<OsString>,
    draw: DrawOptions,
    random: Mutex<Rng>,
    /// A bug: the disks say too early that something is durable.
    is_hasty: bool,
    processes: Vec<Mutex<Option<Process>>>,
    /// Where clients connect, and where servers do.
    ports: Vec<(u16, u16)>,
    _port_locks: Vec<UdpSocket>,
    /// The connections between the servers.
    pub links: Links,
    has_real_disks: AtomicBool,
}

impl Cluster {
    /// Starts all servers, with their data in this folder.
    ///
    /// # Errors
    /// If they cannot run here. The same holds for all methods.
    pub async fn start(
        folder: &Path,
        servers: usize,
        is_hasty: bool,
        options: Vec<OsString>,
    ) -> Result<Self> {
        Self::start_varied(folder, servers, is_hasty, options, |_| Vec::new(), Rng::with_seed(0)).await
    }

    /// Like [`start`](Self::start), but each start of each server also gets the options that `draw` returns. They are
    /// noted in the server's log.
    pub async fn start_varied(
        folder: &Path,
        servers: usize,
        is_hasty: bool,
        options: Vec<OsString>,
        draw: DrawOptions,
        random: Rng,
    ) -> Result<Self> {
        let (ports, _port_locks) = free_ports(servers * 2)?;
        let ports: Vec<_> = ports.chunks(2).map(|ports| (ports[0], ports[1])).collect();
        let links = Links::start(&ports.iter().map(|(_, port)| *port).collect::<Vec<_>>()).await?;
        let (folder, has_real_disks) = (folder.to_path_buf(), AtomicBool::new(false));
        let processes = (0..servers).map(|_| Mutex::default()).collect();
        let random = Mutex::new(random);
        let cluster = Self {
            folder,
            options,
            draw,
            random,
            is_hasty,
            ports,
            _port_locks,
            processes,
            links,
            has_real_disks,
        };
        cluster.run_all()?;
        Ok(cluster)
    }

    /// The numbers of the servers.
    pub fn servers(&self) -> std::ops::Range<usize> {
        0..self.ports.len()
    }

    /// Where clients connect.
    pub fn client_ports(&self) -> Vec<u16> {
        self.ports.iter().map(|(port, _)| *port).collect()
    }

    /// The folder with a server's data.
    pub fn data(&self, server: usize) -> PathBuf {
        self.folder.join(server.to_string())
    }

    /// The disk of all servers that are started now.
    pub fn disk(&self) -> Kind {
        match (self.is_hasty, self.has_real_disks.load(Ordering::Relaxed)) {
            (true, _) => Kind::Hasty,
            (_, true) => Kind::Real,
            (_, false) => Kind::Forgetful,
        }
    }

    /// Gives the servers real disks instead of forgetful ones, or the other way round. None of them may be running.
    pub fn change_disks(&self) {
        self.has_real_disks.fetch_xor(true, Ordering::Relaxed);
    }

    /// Starts the processes of all servers.
    pub fn run_all(&self) -> Result<()> {
        self.servers().try_for_each(|server| self.run(server))
    }

    /// Starts the process of a server.
    pub fn run(&self, server: usize) -> Result<()> {
        let (clients, own) = self.ports[server];
        let port = |peer| if peer == server { own } else { self.links.port(server, peer) };
        let peers: Vec<_> = self.servers().map(|peer| format!("{peer}=127.0.0.1:{}", port(peer))).collect();
        let mut log =
            File::options().append(true).create(true).open(self.folder.join(format!("{server}.log")))?;
        let drawn = (self.draw)(&mut self.random.lock().unwrap_or_else(PoisonError::into_inner));
        if !drawn.is_empty() {
            writeln!(log, "starting with {drawn:?}")?;
        }
        let mut command = Command::new(std::env::current_exe()?);
        command
            .args(["serve", "--id", &server.to_string()])
            .args(["--disk", &format!("{:?}", self.disk()).to_lowercase()])
            .args(["--listen", &format!("127.0.0.1:{clients}")])
            .args(["--peer-listen", &format!("127.0.0.1:{own}"), "--peers", &peers.join(",")])
            .arg("--data")
            .arg(self.data(server))
            .args(&self.options)
            .args(drawn);
        // The process ends when this pipe does, so none is left behind.
        let child = command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(log).spawn();
        *self.process(server) = Some(Process(child.context("cannot start a server")?));
        Ok(())
    }

    /// Kills processes at the same time.
    pub fn kill(&self, servers: impl IntoIterator<Item = usize>) -> Result<()> {
        let mut killed = Vec::new();
        for server in servers {
            if let Some(mut process) = self.process(server).take() {
                process.0.kill()?;
                killed.push(process);
            }
        }
        killed.iter_mut().try_for_each(|process| Ok(process.0.wait().map(drop)?))
    }

    /// Lets the process stand still, or go on.
    pub fn pause(&self, server: usize, pause: bool) -> Result<()> {
        if let Some(process) = &*self.process(server) {
            process.try_signal(if pause { "-STOP" } else { "-CONT" })?;
        }
        Ok(())
    }

    /// A server that has stopped on its own.
    pub fn stopped(&self) -> Result<Option<usize>> {
        for server in self.servers() {
            if let Some(process) = &mut *self.process(server)
                && process.0.try_wait()?.is_some()
            {
                return Ok(Some(server));
            }
        }
        Ok(None)
    }

    /// The server that calls itself the leader of the latest term. `term` asks the server at a port which term it leads.
    pub async fn leader(&self, term: impl AsyncFn(u16) -> Option<u64>) -> Option<usize> {
        let mut leader = None;
        for (server, (port, _)) in self.ports.iter().enumerate() {
            if let Ok(Some(term)) = timeout(PATIENCE, term(*port)).await {
                leader = leader.max(Some((term, server)));
            }
        }
        leader.map(|(_, server)| server)
    }

    fn process(&self, server: usize) -> MutexGuard<'_, Option<Process>> {
        self.processes[server].lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Ends this process as soon as the one that has started it is gone. Its standard input must be a pipe from there.
pub fn end_with_parent() {
    std::thread::spawn(|| {
        let _ = io::stdin().read(&mut [0]);
        std::process::exit(0);
    });
}

/// Ports that nobody uses. They are below those that the system gives to outgoing connections, so that they stay free while a
/// server is down. Processes that run at the same time begin their search at different ones.
///
/// Each comes with the UDP socket of the same number, which keeps other clusters from choosing it.
pub(crate) fn free_ports(count: usize) -> Result<(Vec<u16>, Vec<UdpSocket>)> {
    let first = 10_000 + (std::process::id() % 1_250) as u16 * 16;
    let reserve = |port: u16| {
        let lock = UdpSocket::bind((Ipv4Addr::LOCALHOST, port)).ok()?;
        TcpListener::bind((Ipv4Addr::LOCALHOST, port)).is_ok().then_some((port, lock))
    };
    let (ports, locks): (Vec<_>, Vec<_>) = (first..32_000).filter_map(reserve).take(count).unzip();
    ensure!(ports.len() == count, "there are not enough free ports");
    Ok((ports, locks))
}
