//! Three agents elect an orchestrator. It crashes, the others elect a new one, and it restarts from its
//! file as a follower.
//!
//! Run it with `cargo run --example election [DIRECTORY]`. The files go into that directory, or else into a
//! temporary one. A copy needs `anyhow`, `fastrand`, `serde_json`, and `althing` with the features `raft` and `serde`.
//!
//! Change the two settings and `on_leader_change`, and keep `run_agent`, `Agent` and `Disk`. The rest, from `main` on,
//! runs the agents as threads, stands in for the network, and stages the crash.
//!
//! Each term has at most one leader, but a leader that is cut off learns late that it was replaced. If two
//! leaders must never act at once, host `althing::raft::leadership` instead.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Write, stderr, stdout};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use althing::raft::Term;
use althing::raft::election::{Ballot, Config, Election, LeaderChanged, Message, Timer};
use althing::{Durable, Event, Machine, NodeId, NodeMap, NodeSet, Op, Outbox};
use anyhow::{Context, Result, anyhow, bail};

/// The voters. Three survive the loss of one, and five the loss of two.
pub(crate) const AGENTS: NodeSet = NodeSet::first(3);

/// The shortest silence after which an agent stands for election. All timers scale with it. Choose at least ten round
/// trips, each with a write to the disk.
const ELECTION_TIMEOUT: Duration = Duration::from_millis(150);

/// Called whenever an agent learns of a new leader or loses its leader. It is also called, without a leader, when the
/// agent's event loop ends.
fn on_leader_change(agent: &Agent, change: LeaderChanged) -> Result<()> {
    // Your code goes here. Start the leader's work if `change.leader == Some(agent.id)`, and stop it otherwise. Do that
    // work on another thread: while this function runs, the agent sends no heartbeats.
    agent.outgoing.send(Outgoing::LeaderChanged { id: agent.id, change })?;
    Ok(())
}

/// An agent's event loop. It is the same for the first start and after a crash, and ends when the inbox is closed.
fn run_agent(mut agent: Agent, inbox: &Receiver<Incoming>) -> Result<()> {
    let config = Config::new(agent.id, AGENTS)?;
    let mut out = Outbox::new();
    let mut server = Election::restart(config, agent.disk.ballot, &mut out);
    agent.perform(&mut out)?;

    while let Some(event) = agent.wait(inbox) {
        server.step(event, &mut out);
        agent.perform(&mut out)?;
    }
    Ok(())
}

/// The host of one server: it provides the disk, the timers and the network that the election needs.
struct Agent {
    id: NodeId,
    disk: Disk,
    /// When each armed timer expires.
    timers: BTreeMap<Timer, Instant>,
    outgoing: Sender<Outgoing>,
}

/// Stops the leader's work however the event loop ends: with a closed inbox, an error or a panic.
impl Drop for Agent {
    fn drop(&mut self) {
        let change = LeaderChanged { term: self.disk.ballot.term, leader: None };
        if let Err(error) = on_leader_change(self, change) {
            let _ = self.outgoing.send(Outgoing::Failed(error));
        }
    }
}

/// What an agent receives.
struct Incoming {
    from: NodeId,
    message: Message<()>,
}

/// What leaves an agent.
pub(crate) enum Outgoing {
    Message { from: NodeId, to: NodeId, message: Message<()> },
    LeaderChanged { id: NodeId, change: LeaderChanged },
    Failed(anyhow::Error),
}

impl Agent {
    /// Waits for the next message or timer. Returns `None` once the inbox is closed.
    fn wait(&mut self, inbox: &Receiver<Incoming>) -> Option<Event<Election>> {
        while let Some((&timer, &due)) = self.timers.iter().min_by_key(|(_, due)| **due) {
            // A due timer comes first. Otherwise, a stream of messages could hold it back for ever.
            let now = Instant::now();
            if due <= now {
                self.timers.remove(&timer);
                return Some(Event::Timer(timer));
            }

            match inbox.recv_timeout(due - now) {
                Ok(Incoming { from, message }) => return Some(Event::Message { from, message }),
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => return None,
            }
        }

        let Incoming { from, message } = inbox.recv().ok()?;
        Some(Event::Message { from, message })
    }

    /// Performs the operations in order. If one fails, the agent must stop: if it went on, it could send
    /// messages about state that is not on its disk.
    fn perform(&mut self, out: &mut Outbox<Election>) -> Result<()> {
        for op in out.drain() {
            match op {
                Op::Write(write) => self.disk.ballot.apply(&write),
                Op::Sync => self.disk.sync()?,
                Op::Send { to, message } => {
                    self.outgoing.send(Outgoing::Message { from: self.id, to, message })?;
                }
                Op::Arm(timer) => {
                    self.timers.insert(timer, Instant::now() + duration(timer));
                }
                Op::Disarm(timer) => {
                    self.timers.remove(&timer);
                }
                Op::Output(change) => on_leader_change(self, change)?,
            }
        }
        Ok(())
    }
}

/// Draws a new duration each time, so that candidates rarely collide.
fn duration(timer: Timer) -> Duration {
    let (shortest, longest) = timer.duration(ELECTION_TIMEOUT).into_inner();
    shortest + (longest - shortest).mul_f64(fastrand::f64())
}

/// A file that holds a ballot. After a crash, it holds either the old one or the new one, never a mix.
pub(crate) struct Disk {
    path: PathBuf,
    ballot: Ballot,
}

impl Disk {
    fn path(directory: &Path, id: NodeId) -> PathBuf {
        directory.join(format!("{id}.json"))
    }

    pub(crate) fn create(directory: &Path, id: NodeId) -> Result<()> {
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
        self.replace_file().with_context(|| self.path.display().to_string())
    }

    /// Writes a second file and renames it, because a rename replaces a file atomically.
    fn replace_file(&self) -> io::Result<()> {
        let temporary = self.path.with_extension("tmp");
        let mut file = File::create(&temporary)?;
        file.write_all(&serde_json::to_vec(&self.ballot)?)?;
        file.sync_all()?;
        fs::rename(&temporary, &self.path)?;

        // The rename is durable once the directory is synced. Only Unix can do that.
        if cfg!(unix) {
            File::open(self.path.with_file_name("."))?.sync_all()?;
        }
        Ok(())
    }
}

fn main() -> ExitCode {
    let outcome = match std::env::args_os().nth(1) {
        Some(directory) => demonstrate(Path::new(&directory)),
        None => {
            let directory = std::env::temp_dir().join(format!("althing-elect-{}", std::process::id()));
            let outcome = demonstrate(&directory);
            let _ = fs::remove_dir_all(directory); // If this fails, the files just stay there.
            outcome
        }
    };

    match outcome {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            let _ = writeln!(stderr(), "elect: {error:#}");
            ExitCode::from(2)
        }
    }
}

fn demonstrate(directory: &Path) -> Result<()> {
    // Only a new group gets empty disks. On several computers, make this a command that an operator runs once.
    let is_new = !AGENTS.iter().any(|id| Disk::path(directory, id).exists());
    if is_new {
        for id in AGENTS {
            Disk::create(directory, id)?;
        }
    }

    writeln!(stdout(), "the agents {AGENTS:?} start, and elect a leader")?;
    let mut group = Group::new(directory);
    for id in AGENTS {
        group.start(id)?;
    }
    let first_leader = group.elect()?;

    group.kill(first_leader)?;
    writeln!(stdout(), "killed {first_leader}, so the others miss its heartbeats and vote again")?;
    group.elect()?;

    group.start(first_leader)?;
    writeln!(stdout(), "restarted {first_leader} from its file, which has its term and its vote")?;
    group.elect()?;

    for id in AGENTS {
        group.kill(id)?;
    }
    Ok(())
}

/// The agents' threads, and the network between them.
pub(crate) struct Group<'a> {
    directory: &'a Path,
    pub(crate) running: NodeMap<Running>,
    /// Each agent gets a clone, which sends to `traffic`.
    outgoing: Sender<Outgoing>,
    pub(crate) traffic: Receiver<Outgoing>,
}

pub(crate) struct Running {
    /// The only sender, so dropping it closes the inbox.
    inbox: Sender<Incoming>,
    thread: JoinHandle<()>,
    pub(crate) last_change: Option<LeaderChanged>,
}

impl<'a> Group<'a> {
    pub(crate) fn new(directory: &'a Path) -> Self {
        let (outgoing, traffic) = channel();
        Self { directory, running: NodeMap::new(), outgoing, traffic }
    }

    pub(crate) fn start(&mut self, id: NodeId) -> Result<()> {
        let disk = Disk::open(self.directory, id)?;
        let agent = Agent { id, disk, timers: BTreeMap::new(), outgoing: self.outgoing.clone() };

        let (inbox, incoming) = channel();
        let outgoing = self.outgoing.clone();
        let thread = thread::spawn(move || {
            if let Err(error) = run_agent(agent, &incoming) {
                let _ = outgoing.send(Outgoing::Failed(error));
            }
        });

        self.running.insert(id, Running { inbox, thread, last_change: None });
        Ok(())
    }

    /// Closes the agent's inbox and waits until its thread has ended.
    pub(crate) fn kill(&mut self, id: NodeId) -> Result<()> {
        let Some(agent) = self.running.remove(id) else { return Ok(()) };
        drop(agent.inbox);
        agent.thread.join().map_err(|_| anyhow!("agent {id} panicked"))
    }

    fn elect(&mut self) -> Result<NodeId> {
        let (term, leader) = self.wait_for_leader()?;
        writeln!(stdout(), "term {}: {leader} leads {:?}", term.get(), self.running.keys())?;
        Ok(leader)
    }

    /// Delivers messages until all running agents agree on a leader that is still running.
    pub(crate) fn wait_for_leader(&mut self) -> Result<(Term, NodeId)> {
        let limit = (20 * ELECTION_TIMEOUT).max(Duration::from_secs(10));
        let deadline = Instant::now() + limit;

        loop {
            let time_left = deadline.saturating_duration_since(Instant::now());
            match self.traffic.recv_timeout(time_left) {
                Ok(Outgoing::Message { from, to, message }) => {
                    if let Some(agent) = self.running.get(to) {
                        let _ = agent.inbox.send(Incoming { from, message }); // Lost if the agent has just failed.
                    }
                }
                Ok(Outgoing::LeaderChanged { id, change }) => {
                    if let Some(agent) = self.running.get_mut(id) {
                        agent.last_change = Some(change);
                    }
                }
                Ok(Outgoing::Failed(error)) => return Err(error),
                Err(_) => bail!("the agents elected no leader within {} seconds", limit.as_secs()),
            }

            // A killed leader does not count, although the others follow it until they miss its heartbeats.
            if let Some(LeaderChanged { term, leader: Some(leader) }) = self.unanimous_change()
                && self.running.keys().contains(leader)
            {
                return Ok((term, leader));
            }
        }
    }

    /// The term and the leader that all running agents have reported last, if they agree.
    fn unanimous_change(&self) -> Option<LeaderChanged> {
        let mut changes = self.running.iter().map(|(_, agent)| agent.last_change);
        let first = changes.next()?;
        if changes.all(|change| change == first) { first } else { None }
    }
}
