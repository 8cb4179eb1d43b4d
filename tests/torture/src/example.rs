//! Runs the processes of an example. All append to one file, so its lines are in the order of real time.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::net::UdpSocket;
use std::process::{Command, ExitStatus};
use std::time::{Duration, Instant};

use althing_test_support::process::Process;
use anyhow::{Context, Result, ensure};
use tempfile::TempDir;

use crate::cluster::free_ports;
use crate::links::Links;

/// Only ends tests that would hang.
const TIMEOUT: Duration = Duration::from_secs(300);

/// The processes, which are killed when this is dropped. The methods fail if a process or a file cannot be used.
pub struct Example {
    processes: BTreeMap<usize, Process>,
    /// The connections between the processes.
    pub links: Links,
    program: &'static str,
    folder: TempDir,
    ports: Vec<u16>,
    _reservations: Vec<UdpSocket>,
}

/// A line such as `agent 1 with token 7: text`, which a process prints while it holds a lease.
#[derive(Debug)]
pub struct Action {
    /// The number of the process.
    pub process: usize,
    /// Its fencing token.
    pub token: u64,
    /// The rest of the line.
    pub text: String,
}

impl Example {
    /// Prepares ports and links for this many processes.
    pub async fn new(program: &'static str, count: usize) -> Result<Self> {
        let (ports, _reservations) = free_ports(count)?;
        let links = Links::start(&ports).await?;
        Ok(Self { links, program, folder: TempDir::new()?, ports, _reservations, processes: BTreeMap::new() })
    }

    /// The address at which one process reaches another, or listens itself.
    pub fn address(&self, from: usize, to: usize) -> String {
        format!("127.0.0.1:{}", if from == to { self.ports[to] } else { self.links.port(from, to) })
    }

    /// Starts a process with its number and these arguments. If it is running, kills it first.
    pub fn start(&mut self, process: usize, arguments: &[&str]) -> Result<()> {
        self.kill(process)?;
        let file = |name| File::options().create(true).append(true).open(self.folder.path().join(name));
        let mut command = Command::new(self.program);
        command.arg(process.to_string()).args(arguments).current_dir(&self.folder);
        let child = command.stdout(file("stdout")?).stderr(file("stderr")?).spawn()?;
        self.processes.insert(process, Process(child));
        Ok(())
    }

    /// Kills a process if it is running.
    pub fn kill(&mut self, process: usize) -> Result<()> {
        if let Some(mut child) = self.processes.remove(&process) {
            child.kill()?;
        }
        Ok(())
    }

    /// Sends SIGTERM to a process, and waits until it has exited.
    pub async fn terminate(&mut self, process: usize) -> Result<ExitStatus> {
        let child = self.processes.get_mut(&process).context("the process is not running")?;
        child.try_signal("-TERM")?;
        let start = Instant::now();
        // A blocking wait would stop the links, which carry its last messages.
        loop {
            if let Some(status) = child.0.try_wait()? {
                self.processes.remove(&process);
                return Ok(status);
            }
            ensure!(start.elapsed() < TIMEOUT, "process {process} ignores SIGTERM");
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    }

    /// Pauses a process for this long.
    pub async fn pause(&self, process: usize, time: Duration) -> Result<()> {
        let child = self.processes.get(&process).context("the process is not running")?;
        child.try_signal("-STOP")?;
        tokio::time::sleep(time).await;
        child.try_signal("-CONT")?;
        Ok(())
    }

    /// The complete lines that the processes have printed.
    pub fn printed(&self) -> Result<String> {
        let mut text = fs::read_to_string(self.folder.path().join("stdout"))?;
        text.truncate(text.rfind('\n').unwrap_or_default());
        Ok(text)
    }

    /// Waits until the function finds something in what was printed.
    pub async fn wait<T>(&self, find: impl Fn(&str) -> Option<T>) -> Result<T> {
        let start = Instant::now();
        loop {
            if let Some(found) = find(&self.printed()?) {
                return Ok(found);
            }
            ensure!(
                start.elapsed() < TIMEOUT,
                "no progress:\n{}",
                fs::read_to_string(self.folder.path().join("stderr"))?
            );
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    }
}

/// The actions among these lines.
pub fn actions(printed: &str) -> impl DoubleEndedIterator<Item = Action> {
    printed.lines().filter_map(|line| {
        let (who, text) = line.split_once(": ")?;
        let [_, process, "with", "token", token] = who.split(' ').collect::<Vec<_>>()[..] else {
            return None;
        };
        Some(Action { process: process.parse().ok()?, token: token.parse().ok()?, text: text.into() })
    })
}

/// The most actions that any holder has taken after a successor's first. A process that is paused, also by a busy system, can
/// complete the one that it has begun.
pub fn longest_overlap(actions: impl Iterator<Item = Action>) -> usize {
    let mut latest = (0, 0);
    let mut late = BTreeMap::<_, usize>::new();
    for holder in actions.map(|action| (action.token, action.process)) {
        latest = latest.max(holder);
        *late.entry(holder).or_default() += usize::from(holder < latest);
    }
    late.into_values().max().unwrap_or_default()
}

/// The lines of this source that are neither empty nor comments.
pub fn lines_of_code(source: &str) -> usize {
    source.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with("//")).count()
}

#[test]
fn overlaps_are_counted() {
    let overlap = |tokens: [u8; 4]| {
        longest_overlap(actions(&tokens.map(|it| format!("agent 0 with token {it}: x\n")).concat()))
    };
    assert_eq!([[1, 1, 2, 2], [1, 2, 1, 2], [2, 1, 2, 1]].map(overlap), [0, 1, 2]);
}
