//! Three agents elect an orchestrator. It crashes, the others elect a new one, and it restarts from its
//! file as a follower.
//!
//! Each agent is a thread that receives messages through a channel and uses a file as its disk. The main
//! thread acts as the network between them.
//!
//! Run it with `cargo run --example election [DIRECTORY]`. The files go into that directory, or else into a
//! temporary one. A copy needs `althing`, `anyhow`, `fastrand` and `serde_json`.
//!
//! Each term has at most one leader, but a leader that is cut off learns late that it was replaced. If two
//! leaders must never act at once, host `althing::raft::leadership` instead.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{Write, stderr, stdout};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use althing::raft::election::{Ballot, Config, Election, LeaderChanged, Message, Timer};
use althing::{Durable, Event, Machine, NodeId, NodeMap, NodeSet, Op, Outbox};
use anyhow::{Context, Result, anyhow};

const AGENTS: NodeSet = NodeSet::first(3);

fn main() -> ExitCode {
    let given = std::env::args_os().nth(1).map(PathBuf::from);
    let temporary = || std::env::temp_dir().join(format!("althing-elect-{}", std::process::id()));
    let outcome = run(&given.clone().unwrap_or_else(temporary));
    if given.is_none() {
        let _ = fs::remove_dir_all(temporary()); // If this fails, the files just stay there.
    }
    let Err(error) = outcome else { return ExitCode::SUCCESS };
    let _ = writeln!(stderr(), "elect: {error:#}");
    ExitCode::from(2)
}

fn run(directory: &Path) -> Result<()> {
    // Only a new group gets empty disks. On several computers, make this a command that an operator runs once.
    if !AGENTS.iter().any(|id| Disk::path(directory, id).exists()) {
        AGENTS.iter().try_for_each(|id| Disk::create(directory, id))?;
    }
    writeln!(stdout(), "the agents {AGENTS:?} start, and elect a leader")?;
    let mut group = Group::new(directory);
    AGENTS.iter().try_for_each(|id| group.start(id))?;
    let first = group.elect()?;
    group.kill(first)?;
    writeln!(stdout(), "killed {first}, so the others miss its heartbeats and vote again")?;
    group.elect()?;
    group.start(first)?;
    writeln!(stdout(), "restarted {first} from its file, which has its term and its vote")?;
    group.elect()?;
    AGENTS.iter().try_for_each(|id| group.kill(id))
}

/// A message and its sender.
type Arrival = (NodeId, Message<()>);

/// What agents report to the main thread.
enum News {
    Sent { from: NodeId, to: NodeId, message: Message<()> },
    Changed { id: NodeId, change: LeaderChanged },
    Failed(anyhow::Error),
}

struct Group<'a> {
    directory: &'a Path,
    /// The running agents, each with the only sender for its inbox.
    running: NodeMap<(Sender<Arrival>, JoinHandle<()>)>,
    /// The last leader that each running agent reported.
    said: NodeMap<LeaderChanged>,
    report: Sender<News>,
    news: Receiver<News>,
}

impl<'a> Group<'a> {
    fn new(directory: &'a Path) -> Self {
        let (report, news) = channel();
        Self { directory, running: NodeMap::new(), said: NodeMap::new(), report, news }
    }

    /// Starts an agent. This is the same for the first time and after a crash.
    fn start(&mut self, id: NodeId) -> Result<()> {
        let (config, disk) = (Config::new(id, AGENTS)?, Disk::open(self.directory, id)?);
        let ((inbox, arrivals), news) = (channel(), self.report.clone());
        let thread = std::thread::spawn(move || {
            if let Err(error) = Agent::run(config, disk, &arrivals, &news) {
                let _ = news.send(News::Failed(error));
            }
        });
        self.running.insert(id, (inbox, thread));
        self.said.remove(id);
        Ok(())
    }

    /// Closes the agent's inbox and waits until its thread has ended.
    fn kill(&mut self, id: NodeId) -> Result<()> {
        let Some((inbox, thread)) = self.running.remove(id) else { return Ok(()) };
        drop(inbox);
        thread.join().map_err(|_| anyhow!("agent {id} panicked"))
    }

    /// Delivers messages until all running agents follow the same one of them.
    fn elect(&mut self) -> Result<NodeId> {
        let deadline = Instant::now() + Duration::from_secs(10);
        loop {
            let left = deadline.saturating_duration_since(Instant::now());
            match self.news.recv_timeout(left).context("the agents elected no leader within 10 seconds")? {
                News::Sent { from, to, message } => {
                    if let Some((inbox, _)) = self.running.get(to) {
                        let _ = inbox.send((from, message)); // Lost if the agent has just failed.
                    }
                }
                News::Changed { id, change } => drop(self.said.insert(id, change)),
                News::Failed(error) => return Err(error),
            }
            if let Some((term, leader)) = self.agreed() {
                writeln!(stdout(), "term {term}: {leader} leads {:?}", self.running.keys())?;
                return Ok(leader);
            }
        }
    }

    fn agreed(&self) -> Option<(u64, NodeId)> {
        let mut said = self.running.keys().iter().map(|id| self.said.get(id));
        let first = said.next()??;
        let leader = first.leader.filter(|leader| self.running.keys().contains(*leader))?;
        said.all(|other| other == Some(first)).then_some((first.term.get(), leader))
    }
}

/// The host of one server: it provides the disk, the timers and the network that the election needs.
struct Agent<'a> {
    id: NodeId,
    disk: Disk,
    /// When each armed timer expires.
    timers: BTreeMap<Timer, Instant>,
    news: &'a Sender<News>,
}

impl<'a> Agent<'a> {
    fn run(config: Config, disk: Disk, inbox: &Receiver<Arrival>, news: &'a Sender<News>) -> Result<()> {
        let mut out = Outbox::new();
        let mut server = Election::restart(config, disk.ballot, &mut out);
        let mut agent = Self { id: config.id(), disk, timers: BTreeMap::new(), news };
        agent.perform(&mut out)?;
        while let Some(event) = agent.wait(inbox) {
            server.step(event, &mut out);
            agent.perform(&mut out)?;
        }
        Ok(())
    }

    /// Waits for the next message or timer. Returns `None` once the inbox is closed.
    fn wait(&mut self, inbox: &Receiver<Arrival>) -> Option<Event<Election>> {
        let message = |(from, message)| Event::Message { from, message };
        let next = self.timers.iter().min_by_key(|(_, at)| **at);
        let Some((&timer, at)) = next else { return inbox.recv().ok().map(message) };
        // A due timer comes first. Otherwise, a stream of messages could hold it back for ever.
        let left = at.checked_duration_since(Instant::now()).ok_or(RecvTimeoutError::Timeout);
        match left.and_then(|left| inbox.recv_timeout(left)) {
            Ok(arrival) => Some(message(arrival)),
            Err(RecvTimeoutError::Timeout) => self.timers.remove(&timer).map(|_| Event::Timer(timer)),
            Err(RecvTimeoutError::Disconnected) => None,
        }
    }

    /// Performs the operations in order. If one fails, the agent must stop: if it went on, it could send
    /// messages about state that is not on its disk.
    fn perform(&mut self, out: &mut Outbox<Election>) -> Result<()> {
        let id = self.id;
        for op in out.drain() {
            match op {
                Op::Write(write) => self.disk.ballot.apply(&write),
                Op::Sync => self.disk.sync()?,
                Op::Send { to, message } => self.news.send(News::Sent { from: id, to, message })?,
                Op::Arm(timer) => drop(self.timers.insert(timer, Instant::now() + duration(timer))),
                Op::Disarm(timer) => drop(self.timers.remove(&timer)),
                Op::Output(change) => self.news.send(News::Changed { id, change })?,
            }
        }
        Ok(())
    }
}

fn duration(timer: Timer) -> Duration {
    const T: u64 = 150; // Milliseconds: much longer than it takes to send a message and write a file.
    Duration::from_millis(match timer {
        Timer::Election => fastrand::u64(T..2 * T),
        Timer::Lease | Timer::Quorum => T,
        Timer::Heartbeat => T / 10,
    })
}

/// A file that holds a ballot. After a crash, it holds either the old one or the new one, never a mix.
struct Disk {
    path: PathBuf,
    ballot: Ballot,
}

impl Disk {
    fn path(directory: &Path, id: NodeId) -> PathBuf {
        directory.join(format!("{id}.json"))
    }

    fn create(directory: &Path, id: NodeId) -> Result<()> {
        fs::create_dir_all(directory).with_context(|| directory.display().to_string())?;
        Self { path: Self::path(directory, id), ballot: Ballot::default() }.sync()
    }

    /// A missing file is an error. The machine would take it for a first start, and could vote twice in a term.
    fn open(directory: &Path, id: NodeId) -> Result<Self> {
        let path = Self::path(directory, id);
        let text = fs::read(&path).with_context(|| format!("{id} cannot vote without {}", path.display()))?;
        let ballot = serde_json::from_slice(&text).with_context(|| path.display().to_string())?;
        Ok(Self { path, ballot })
    }

    fn sync(&self) -> Result<()> {
        self.store().with_context(|| self.path.display().to_string())
    }

    /// Writes a second file and renames it, because a rename replaces a file atomically. It survives a
    /// crash once the directory is synced.
    fn store(&self) -> std::io::Result<()> {
        let temporary = self.path.with_extension("tmp");
        let mut file = File::create(&temporary)?;
        file.write_all(&serde_json::to_vec(&self.ballot)?)?;
        file.sync_all()?;
        fs::rename(&temporary, &self.path)?;
        match self.path.parent() {
            Some(directory) if cfg!(unix) => File::open(directory)?.sync_all(),
            _ => Ok(()), // Only Unix can sync a directory.
        }
    }
}
