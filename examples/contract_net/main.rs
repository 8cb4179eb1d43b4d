//! Five agents bid for twelve tasks that need skills and depend on each other. One agent is cut off in the
//! middle of its work, and the manager restarts. Still, no task has two workers at once.
//!
//! Run it with `cargo run --example contract_net`. A copy needs `althing`, `anyhow`, `serde` and `serde_json`.
//!
//! Each node is a thread with a file as its disk. `Host`, `manage`, `contract` and `work` are the parts to keep.
//! `run` stands in for the network, and causes the faults.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{Write, stdout};
use std::num::NonZeroU32;
use std::panic::catch_unwind;
use std::path::{Path, PathBuf};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use althing::clock::Drift;
use althing::contract_net::contractor::{self, Contractor, Input, Output, Promises, Timer};
use althing::contract_net::{Ack, Bid, BidId, Digest, Epoch, Message, Money, TaskId, Terms};
use althing::contract_net::{Ledger, Manager, lease, manager};
use althing::{Capabilities, Durable, Event, Machine, NodeId, NodeSet, Op, Outbox};
use anyhow::{Context, Result, ensure};
use serde::{Serialize, de::DeserializeOwned};

const DESIGN: u64 = 1;
const CODE: u64 = 2;
const TEST: u64 = 4;
const REVIEW: u64 = 8;
const DOCUMENT: u64 = 16;
const DEPLOY: u64 = 32;

/// The name of each agent, its skills, and its price for a step of work.
const AGENTS: [(&str, u64, u64); 5] = [
    ("A", DESIGN | CODE | TEST | REVIEW, 6),
    ("B", CODE | DEPLOY, 2),
    ("C", CODE | REVIEW | DOCUMENT | DEPLOY, 4),
    ("D", TEST | DOCUMENT | DEPLOY, 3),
    ("E", CODE | REVIEW | DOCUMENT, 5),
];

/// The name of each task, the skill that it needs, its steps of work, and the tasks that it waits for.
pub(crate) const TASKS: [(&str, u64, u64, &[u64]); 12] = [
    ("design the interface", DESIGN, 8, &[]),
    ("design the storage", DESIGN, 6, &[]),
    ("code the parser", CODE, 10, &[0]),
    ("code the storage", CODE, 20, &[1]),
    ("test the parser", TEST, 6, &[2]),
    ("test the storage", TEST, 7, &[3]),
    ("review the parser", REVIEW, 4, &[2]),
    ("review the storage", REVIEW, 5, &[3]),
    ("document the interface", DOCUMENT, 5, &[0]),
    ("document the storage", DOCUMENT, 4, &[1]),
    ("deploy a preview", DEPLOY, 3, &[4]),
    ("deploy the release", DEPLOY, 4, &[5, 6, 7, 10]),
];

const CONTRACTORS: NodeSet = NodeSet::first(AGENTS.len() as _);
const MANAGER: NodeId = NodeId::outside(1_000);
const CAPACITY: NonZeroU32 = NonZeroU32::MIN;

/// A few round trips, each with a write to the disk.
const RETRY_MS: u64 = 50;
/// How long a contractor may work without a renewal. A longer stall of a disk or the network stops the work.
const LEASE_MS: u64 = 10 * RETRY_MS;
/// How long work may go on after its lease has ended. Safety needs each step of work to be shorter.
const SLACK_MS: u64 = 250;

fn main() -> Result<()> {
    let folder = std::env::temp_dir().join(format!("althing-contract-net-{}", std::process::id()));
    fs::create_dir(&folder).with_context(|| folder.display().to_string())?;
    let outcome = run(&folder, &mut stdout());
    fs::remove_dir_all(&folder)?;
    outcome.map(drop)
}

/// One agent's work on a task. Each award of the task has a higher epoch.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) struct Attempt {
    pub(crate) agent: NodeId,
    pub(crate) task: TaskId,
    pub(crate) epoch: Epoch,
}

#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) enum Progress {
    /// The step with this number began at this time.
    Step(u64, Instant),
    Stopped,
    Accepted,
}

/// What the nodes tell the main thread.
pub(crate) enum News {
    Sent { from: NodeId, to: NodeId, message: Message },
    Logged(Attempt, Progress),
    Failed(anyhow::Error),
}

/// Runs a new team in an empty folder until every task has a result. Returns the workers' log.
pub(crate) fn run(folder: &Path, story: &mut impl Write) -> Result<Vec<(Attempt, Progress)>> {
    let began = Instant::now();
    let mut tell = |line: &str| writeln!(story, "{:4.1} s  {line}", began.elapsed().as_secs_f32());
    let (report, news) = channel();
    let file = |id| folder.join(format!("{id}.json"));
    let mut agents = Vec::new();
    for id in CONTRACTORS {
        store(&file(id), &Promises::default())?;
        agents.push(Host::spawn(id, file(id), &report, contract)?);
    }
    store(&file(MANAGER), &Ledger::default())?;
    let mut manager = Host::spawn(MANAGER, file(MANAGER), &report, manage)?;

    let mut log = Vec::new();
    let mut results = 0;
    let mut cut_off = None;
    let mut has_restarted = false;
    while results < TASKS.len() {
        ensure!(began.elapsed().as_secs() < 300, "the tasks are not done after five minutes");
        match news.recv_timeout(Duration::from_secs(300))? {
            News::Failed(error) => return Err(error),
            News::Sent { from, to, .. } if cut_off == Some(from) || cut_off == Some(to) => {}
            News::Sent { from, to: MANAGER, message } => manager.deliver(from, message),
            News::Sent { from, to, message } => agents[to.index()].deliver(from, message),
            News::Logged(attempt, progress) => {
                log.push((attempt, progress));
                let (agent, ..) = AGENTS[attempt.agent.index()];
                let (task, ..) = TASKS[attempt.task.get() as usize];
                let has_faults = task == "code the storage" && !has_restarted;
                match progress {
                    Progress::Step(1, _) => tell(&format!("{agent} wins \"{task}\", and starts"))?,
                    Progress::Step(2, _) if has_faults && cut_off.is_none() => {
                        cut_off = Some(attempt.agent);
                        tell(&format!("-- {agent} is cut off from the network"))?;
                    }
                    Progress::Step(8, _) if has_faults && cut_off != Some(attempt.agent) => {
                        drop(manager);
                        manager = Host::spawn(MANAGER, file(MANAGER), &report, manage)?;
                        has_restarted = true;
                        cut_off = None;
                        tell("-- the manager restarts from its file, and the network heals")?;
                    }
                    Progress::Step(..) => {}
                    Progress::Stopped => tell(&format!("{agent} stops \"{task}\": its lease has ended"))?,
                    Progress::Accepted => {
                        results += 1;
                        tell(&format!("{agent} is paid for \"{task}\" ({results} of {})", TASKS.len()))?;
                    }
                }
            }
        }
    }
    Ok(log)
}

/// The manager's event loop.
fn manage(mut host: Host<Manager>) -> Result<()> {
    let lease_ms = lease::manager_minimum(LEASE_MS, SLACK_MS, Drift::new(1, 100)?)?;
    let mut out = Outbox::new();
    let mut machine = Manager::restart(manager::Config::new(host.id), host.disk.clone(), &mut out);
    // A crash can lose inputs, so each start repeats them. The ledger refuses those that it has already.
    for (node, (_, skills, _)) in CONTRACTORS.iter().zip(AGENTS) {
        let capabilities = Capabilities::from_bits(skills);
        host.input(manager::Input::Join { node, capabilities, capacity: CAPACITY });
    }
    // A round counts even if all agents are busy, so these terms don't limit the rounds. Each round writes to
    // the disk, so create a long list of tasks only as agents become free.
    for (task, (_, skill, _, after)) in (0..).map(TaskId::new).zip(TASKS) {
        let terms = Terms::new(Money::new(200)).needing(Capabilities::from_bits(skill));
        let terms = terms.after(after.iter().copied().map(TaskId::new));
        host.input(manager::Input::Create { task, terms });
    }
    loop {
        let round = |task| machine.auction(task).map_or(1, |auction| u64::from(auction.round().get()));
        // The manager's outputs need no answer. `machine.ledger()` has the results and the payments.
        host.perform(&mut out, |timer| match timer {
            // Later rounds are longer, so that bids get through on a slow disk too.
            manager::Timer::Bids(task) => RETRY_MS * round(task).min(100),
            manager::Timer::Resend(_) => RETRY_MS,
            manager::Timer::Lease(..) => lease_ms,
        })?;
        let Some(event) = host.wait() else { return Ok(()) };
        machine.step(event, &mut out);
    }
}

/// A contractor's event loop. It never waits for the work, because it must keep renewing the lease.
fn contract(mut host: Host<Contractor>) -> Result<()> {
    let agent = host.id;
    let mut out = Outbox::new();
    let config = contractor::Config::new(agent, MANAGER, CAPACITY)?;
    let mut machine = Contractor::restart(config, host.disk.clone(), &mut out);
    let mut bids = 0;
    let deadlines = &Deadlines::default();
    let inbox = &host.inbox.clone();
    let news = &host.news.clone();
    // The scope waits for the workers, even after an error. A restart would report their tasks as failed.
    thread::scope(|workers| {
        loop {
            let outputs = host.perform(&mut out, |timer| match timer {
                Timer::Bid(_) => 200 * RETRY_MS, // A bid must outlast the manager's longest round.
                Timer::Claim(_) => LEASE_MS / 5,
                Timer::Lease(..) => LEASE_MS,
                Timer::Report(_) => RETRY_MS,
            })?;
            // Only a granted claim extends the work. The timer of a pending claim runs too, but permits nothing.
            lock(deadlines).extend(machine.works().filter_map(|(task, work)| {
                Some((task, *host.timers.get(&Timer::Lease(task, work.granted?))?))
            }));
            for output in outputs {
                match output {
                    Output::Asked { task, round, .. } => {
                        bids += 1;
                        host.input(Input::Bid { task, round, bid: bid(agent, task, BidId::new(bids)) });
                    }
                    Output::Start { task, epoch } => drop(workers.spawn(move || {
                        let input =
                            match catch_unwind(|| work(Attempt { agent, task, epoch }, deadlines, news)) {
                                Ok(Some(result)) => Input::Finished { task, epoch, result },
                                Ok(None) | Err(_) => Input::Failed { task, epoch },
                            };
                        let _ = inbox.send(Some(Event::Input(input)));
                    })),
                    // `Failed` frees the task for another agent, so the worker sends it only after it stops.
                    Output::Stop { task, .. } => drop(lock(deadlines).remove(&task)),
                    Output::Settled { task, epoch, ack: Ack::Accepted } => {
                        news.send(News::Logged(Attempt { agent, task, epoch }, Progress::Accepted))?;
                    }
                    Output::Settled { .. } | Output::Refused(_) => {} // Late messages are normal.
                }
            }
            let Some(mut event) = host.wait() else { return Ok(()) };
            if let Event::Input(Input::Finished { task, epoch, .. } | Input::Failed { task, epoch }) = event {
                let was_told_to_stop = lock(deadlines).remove(&task).is_none();
                if was_told_to_stop {
                    // After `Stop`, the machine refuses a result, and only `Failed` frees the slot.
                    event = Event::Input(Input::Failed { task, epoch });
                }
            }
            machine.step(event, &mut out);
        }
    })
}

fn bid(agent: NodeId, task: TaskId, id: BidId) -> Bid {
    let (_, _, price) = AGENTS[agent.index()];
    let (_, _, steps, _) = TASKS[task.get() as usize];
    Bid { id, cost: Money::new(price * steps), capability_match: 1_000, time_estimate: steps }
}

/// When the work on each task must stop. `Instant` may stand still while a computer is suspended. If yours can
/// be suspended, use a clock that keeps running, such as Linux's `CLOCK_BOOTTIME`.
type Deadlines = Mutex<BTreeMap<TaskId, Instant>>;

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Does a task in short steps, and returns the digest of its result, or `None` if it had to stop.
pub(crate) fn work(attempt: Attempt, deadlines: &Deadlines, news: &Sender<News>) -> Option<Digest> {
    let log = |progress| drop(news.send(News::Logged(attempt, progress)));
    let (_, _, steps, _) = TASKS[attempt.task.get() as usize];
    for step in 1..=steps {
        // The worker reads the clock itself, because `Stop` comes late if the event loop is stuck in a sync.
        let now = Instant::now();
        if lock(deadlines).get(&attempt.task).is_none_or(|deadline| now >= *deadline) {
            log(Progress::Stopped);
            return None;
        }
        log(Progress::Step(step, now));
        // Your work goes here. A thread can be paused after the check, so send the epoch with each change, and
        // let the receiver refuse older ones: see `althing::contract_net::fence`.
        thread::sleep(Duration::from_millis(100));
    }
    Some(Digest::new(steps)) // Real work stores its result durably, and returns a hash of it.
}

/// The disk, the timers and the network of one machine.
struct Host<M: Machine> {
    id: NodeId,
    file: PathBuf,
    disk: M::Durable,
    timers: BTreeMap<M::Timer, Instant>,
    /// Sends to `events`. `None` ends the event loop.
    inbox: Sender<Option<Event<M>>>,
    events: Receiver<Option<Event<M>>>,
    news: Sender<News>,
}

impl<M: Machine<Message = Message, Durable: Serialize + DeserializeOwned>> Host<M> {
    fn spawn(id: NodeId, file: PathBuf, news: &Sender<News>, run: fn(Self) -> Result<()>) -> Result<Node<M>> {
        // A missing file is an error, because a machine would take a lost disk for a first start.
        let disk = serde_json::from_slice(&fs::read(&file).with_context(|| file.display().to_string())?)?;
        let (inbox, events) = channel();
        let timers = BTreeMap::new();
        let host = Self { id, file, disk, timers, inbox: inbox.clone(), events, news: news.clone() };
        let news = news.clone();
        let thread =
            thread::spawn(move || run(host).unwrap_or_else(|error| drop(news.send(News::Failed(error)))));
        Ok(Node { inbox, thread: Some(thread) })
    }

    fn input(&self, input: M::Input) {
        let _ = self.inbox.send(Some(Event::Input(input)));
    }

    /// Waits for the next event. A due timer comes first, so that messages cannot keep an expired lease alive.
    fn wait(&mut self) -> Option<Event<M>> {
        while let Some((&timer, &due)) = self.timers.iter().min_by_key(|(_, due)| **due) {
            let Some(left) = due.checked_duration_since(Instant::now()) else {
                self.timers.remove(&timer);
                return Some(Event::Timer(timer));
            };
            if let Ok(event) = self.events.recv_timeout(left) {
                return event;
            }
        }
        self.events.recv().ok()?
    }

    /// Performs the operations in order, and returns the outputs. After an error, the machine must not go on.
    fn perform(&mut self, out: &mut Outbox<M>, millis: impl Fn(M::Timer) -> u64) -> Result<Vec<M::Output>> {
        let due = |timer| Instant::now() + Duration::from_millis(millis(timer));
        let mut outputs = Vec::new();
        for op in out.drain() {
            match op {
                Op::Write(write) => self.disk.apply(&write),
                Op::Sync => store(&self.file, &self.disk)?,
                Op::Send { to, message } => self.news.send(News::Sent { from: self.id, to, message })?,
                Op::Arm(timer) => drop(self.timers.insert(timer, due(timer))),
                Op::Disarm(timer) => drop(self.timers.remove(&timer)),
                Op::Output(output) => outputs.push(output),
            }
        }
        Ok(outputs)
    }
}

/// Replaces a file atomically and durably. Both disks grow with each task, so a host that runs for long appends
/// the writes instead, and forgets finished tasks: see "Run for a long time" in `althing::contract_net`.
fn store(path: &Path, disk: &impl Serialize) -> Result<()> {
    let temporary = path.with_extension("tmp");
    let mut file = File::create(&temporary)?;
    file.write_all(&serde_json::to_vec(disk)?)?;
    file.sync_all()?;
    fs::rename(&temporary, path)?;
    if cfg!(unix) {
        File::open(path.with_file_name("."))?.sync_all()?; // The new name is durable once its folder is.
    }
    Ok(())
}

/// A running node. Dropping it ends its thread, and leaves only its file.
struct Node<M: Machine> {
    inbox: Sender<Option<Event<M>>>,
    thread: Option<JoinHandle<()>>,
}

impl<M: Machine> Node<M> {
    fn deliver(&self, from: NodeId, message: M::Message) {
        let _ = self.inbox.send(Some(Event::Message { from, message }));
    }
}

impl<M: Machine> Drop for Node<M> {
    fn drop(&mut self) {
        let _ = self.inbox.send(None);
        let _ = self.thread.take().map(JoinHandle::join);
    }
}
