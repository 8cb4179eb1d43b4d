//! Processes, ports and log folders for tests and benches. A test that passes prints nothing and leaves nothing behind.

use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, Read};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::thread;

use tempfile::TempDir;
use tokio::net::TcpSocket;

/// The shell's own `kill`, to which you add a signal and processes. Minimal systems lack the program of that name.
pub fn kill_command() -> Command {
    let mut command = Command::new("sh");
    command.args(["-c", r#"kill "$@""#, "kill"]);
    command
}

/// The children of a process on Linux. This reads the status of each process, because some kernels keep no lists of children.
pub fn children(parent: u32) -> impl Iterator<Item = i32> {
    let parent_line = format!("\nPPid:\t{parent}\n");

    fs::read_dir("/proc").expect("this is Linux").flatten().filter_map(move |entry| {
        let process = entry.file_name().to_str()?.parse().ok()?;
        let status = fs::read_to_string(entry.path().join("status")).ok()?;
        status.contains(&parent_line).then_some(process)
    })
}

/// A process that is killed when this is dropped.
///
/// Fields are dropped in order, so declare it before the folder and the ports that it uses.
#[derive(Debug)]
pub struct Process(pub Child);

impl Process {
    /// Starts a process that appends its standard error to this file.
    pub fn start(command: &mut Command, log: &Path) -> Self {
        let log = File::options().create(true).append(true).open(log).expect("there is room");
        Self(command.stderr(log).spawn().expect("it starts"))
    }

    /// Waits for the first line of the standard output, which must be piped, and closes the pipe.
    pub fn first_line(&mut self) -> io::Result<String> {
        let mut lines = BufReader::new(self.0.stdout.take().expect("it is piped")).lines();
        lines.next().unwrap_or_else(|| Err(io::Error::other("the process has ended without printing a line")))
    }

    /// Sends a signal, such as `-STOP`. Panics if the process does not get it.
    pub fn signal(&self, signal: &str) {
        assert!(self.try_signal(signal).expect("there is such a program").success());
    }

    /// Sends a signal, and returns the exit status of [`kill_command`].
    pub fn try_signal(&self, signal: &str) -> io::Result<ExitStatus> {
        kill_command().args([signal, &self.0.id().to_string()]).status()
    }

    /// Kills the process, and waits until it has ended.
    pub fn kill(&mut self) -> io::Result<()> {
        self.0.kill()?;
        self.0.wait().map(drop)
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.kill(); // The test may be panicking already.
    }
}

/// Starts a process whose log is shown only if the test fails.
pub fn spawn_logged(command: &mut Command) -> Child {
    let mut child = command.stderr(Stdio::piped()).spawn().expect("it starts");
    let id = child.id();
    // The harness captures what the threads of a test print, but not what its processes print.
    for_each_line(child.stderr.take(), move |line| eprintln!("[{id}] {}", String::from_utf8_lossy(&line)));
    child
}

/// Reads the lines of a process's pipe on a new thread.
pub fn for_each_line(pipe: Option<impl Read + Send + 'static>, handle: impl FnMut(Vec<u8>) + Send + 'static) {
    let lines = BufReader::new(pipe.expect("it is piped")).split(b'\n');
    thread::spawn(move || lines.map_while(Result::ok).for_each(handle));
}

/// A port on loopback that stays free while nobody listens on it.
pub struct Port {
    /// Where a server can listen.
    pub address: SocketAddr,
    /// Linux gives the port of a bound socket to nobody else, but lets a listener that names it share it. Other systems
    /// would refuse the listener, so there the port is only likely to stay free.
    _reservation: Option<TcpSocket>,
}

impl Port {
    /// Lets the system choose a port.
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
    /// Creates an empty folder.
    pub fn create() -> Self {
        Self(TempDir::new().expect("there is room"))
    }

    /// The path of a file in the folder, as an argument for a command.
    pub fn path(&self, name: &str) -> String {
        self.0.path().join(name).display().to_string()
    }

    /// The path of a server's log.
    pub fn log(&self, id: usize) -> PathBuf {
        self.0.path().join(format!("{id}.log"))
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        if !thread::panicking() {
            return;
        }
        let files = fs::read_dir(self.0.path()).into_iter().flatten().flatten().map(|file| file.path());
        for log in files.filter(|file| file.extension().is_some_and(|extension| extension == "log")) {
            eprintln!("{}:\n{}", log.display(), fs::read_to_string(&log).unwrap_or_default());
        }
    }
}
