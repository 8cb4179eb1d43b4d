//! What a server needs to run as a process: ports, a folder, and somebody who waits for it.

use std::fs::{self, File};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::{Child, Command};
use std::thread::{panicking, sleep};
use std::time::{Duration, Instant};

use tempfile::TempDir;
use tokio::net::TcpSocket;

/// How long anything may take. It only ends tests that would hang.
pub const LIMIT: Duration = Duration::from_secs(60);

/// Repeats an attempt until it succeeds. If it never does, the test fails with the last error.
#[track_caller]
pub fn eventually<T>(mut attempt: impl FnMut() -> Result<T, String>) -> T {
    let started = Instant::now();
    loop {
        match attempt() {
            Ok(value) => return value,
            Err(error) => assert!(started.elapsed() < LIMIT, "{error}"),
        }
        sleep(Duration::from_millis(20));
    }
}

/// Repeats a question until the reply is right.
#[track_caller]
pub fn ask_until(mut ask: impl FnMut() -> String, is_right: impl Fn(&str) -> bool) -> String {
    eventually(|| {
        let reply = ask();
        if is_right(&reply) { Ok(reply) } else { Err(reply) }
    })
}

pub fn kv() -> Command {
    Command::new(env!("CARGO_BIN_EXE_kv"))
}

/// A port on loopback that stays free while its server is down.
pub struct Port {
    pub address: SocketAddr,
    /// Linux gives the port of a bound socket to nobody else, but lets a listener that names it share it. Other systems
    /// would refuse the listener, so there the port is only likely to stay free.
    _reservation: Option<TcpSocket>,
}

impl Port {
    pub fn reserve() -> Self {
        let socket = TcpSocket::new_v4().expect("there is a socket");
        socket.set_reuseaddr(true).expect("the option exists");
        socket.bind(([127, 0, 0, 1], 0).into()).expect("a port is free");
        let address = socket.local_addr().expect("it is bound");
        Self { address, _reservation: cfg!(target_os = "linux").then_some(socket) }
    }
}

/// A temporary folder. If the test fails, it prints the logs of the servers.
pub struct Folder(TempDir);

impl Folder {
    pub fn new() -> Self {
        Self(tempfile::tempdir().expect("there is room"))
    }

    pub fn path(&self, name: &str) -> String {
        self.0.path().join(name).display().to_string()
    }

    /// The log of a server, with all its restarts.
    pub fn log(&self, id: usize) -> PathBuf {
        self.0.path().join(format!("{id}.log"))
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        if !panicking() {
            return;
        }
        let files = fs::read_dir(self.0.path()).into_iter().flatten().flatten().map(|file| file.path());
        for log in files.filter(|file| file.extension().is_some_and(|extension| extension == "log")) {
            eprintln!("{}:\n{}", log.display(), fs::read_to_string(&log).unwrap_or_default());
        }
    }
}

/// A server. Dropping it kills it.
pub struct Process(Child);

impl Process {
    pub fn start(command: &mut Command, log: &Path) -> Self {
        let log = File::options().create(true).append(true).open(log).expect("there is room");
        Self(command.stderr(log).spawn().expect("the server can be started"))
    }

    /// Sends a signal such as `TERM`.
    pub fn signal(&self, signal: &str) {
        let sent = Command::new("kill").args([&format!("-{signal}"), &self.0.id().to_string()]).output();
        assert!(sent.expect("there is such a program").status.success());
    }

    /// Waits until the server has ended by itself. Returns whether it has succeeded.
    pub fn wait(mut self) -> bool {
        eventually(|| self.0.try_wait().expect("it is ours").ok_or("the server goes on".into())).success()
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}
