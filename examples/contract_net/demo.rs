//! Runs all nodes as threads of one process, stages two faults, and prints what happens. A deployment replaces this
//! file with one process for each node, and sockets between them.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use althing::contract_net::contractor::{Contractor, Promises};
use althing::contract_net::{Ledger, Manager, Message, TaskId};
use althing::machine::WriteOf;
use althing::{Event, Machine, NodeId};
use anyhow::{Context, Result, anyhow};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::contractor::{self, Attempt, Progress};
use super::host::{Host, Journal, MANAGER, Mail, Outgoing, Report, SyncFn};
use super::{Plan, manager};

/// The faults strike during this task. If no task has this name, there are none.
const TASK_WITH_FAULTS: &str = "code the storage";

/// The network heals at most this long after the manager's lease has expired, in case no other agent can take over.
const MAX_OUTAGE: Duration = Duration::from_secs(10);

/// Runs a new cluster in an empty folder until every task has ended. Returns the nodes' reports.
pub(crate) fn run(plan: Plan, folder: &Path, story: &mut impl Write) -> Result<Vec<Report>> {
    let began = Instant::now();
    let mut tell = |line: String| writeln!(story, "{:4.1} s  {line}", began.elapsed().as_secs_f32());

    let mut cluster = Cluster::start(plan, folder, File::sync_data)?;
    let mut faults = Faults::Pending;
    let mut reports = Vec::new();

    while !cluster.is_finished() {
        let report = cluster.poll()?;
        if let Some(line) = report.as_ref().and_then(|report| describe(&cluster.plan, report)) {
            tell(line)?;
        }
        if let Some(line) = faults.advance(&mut cluster, report.as_ref())? {
            tell(line)?;
        }
        reports.extend(report);
    }
    Ok(reports)
}

/// The line to print for a report, if it deserves one.
pub(crate) fn describe(plan: &Plan, report: &Report) -> Option<String> {
    match report {
        Report::Progress(attempt, progress) => {
            let agent = plan.agent(attempt.agent).name;
            let task = &plan.task(attempt.task).name;
            match progress {
                Progress::Step { number: 1, .. } => Some(format!("{agent} wins \"{task}\", and starts")),
                Progress::Step { .. } => None,
                Progress::Overdue => Some(format!(
                    "warning: {agent}'s step of \"{task}\" exceeds a quarter of LEASE ({:?}), so the task can get two workers",
                    plan.longest_step()
                )),
                Progress::Failed(error) => Some(format!("{agent} fails at \"{task}\": {error}")),
                Progress::Stopped => Some(format!("{agent} stops \"{task}\": its lease has ended")),
                Progress::Accepted => Some(format!("{agent} is paid for \"{task}\"")),
            }
        }
        Report::GivenUp { task, cause } => {
            Some(format!("the manager gives up \"{}\": {cause}", plan.task(*task).name))
        }
        Report::Warning(text) => Some(format!("warning: {text}")),
    }
}

/// First a worker is cut off. When its successor is halfway through, the manager restarts and the network heals.
enum Faults {
    Pending,
    CutOff { victim: Attempt, heal_by: Instant },
    Over,
}

impl Faults {
    /// Causes the next fault if its time has come, and returns a line about it.
    fn advance(&mut self, cluster: &mut Cluster, report: Option<&Report>) -> Result<Option<String>> {
        let plan = Arc::clone(&cluster.plan);
        match *self {
            Self::Pending => {
                if let Some(&Report::Progress(victim, Progress::Step { number: 2, .. })) = report
                    && plan.task(victim.task).name == TASK_WITH_FAULTS
                {
                    cluster.cut_off = Some(victim.agent);
                    let heal_by = Instant::now() + plan.timing.wait() + MAX_OUTAGE;
                    *self = Self::CutOff { victim, heal_by };
                    return Ok(Some(format!(
                        "-- {} is cut off from the network",
                        plan.agent(victim.agent).name
                    )));
                }
            }
            Self::CutOff { victim, heal_by } => {
                let is_successor_halfway = match report {
                    Some(Report::Progress(attempt, Progress::Step { number, .. })) => {
                        attempt.task == victim.task
                            && attempt.agent != victim.agent
                            && *number >= plan.task(victim.task).steps / 2
                    }
                    _ => false,
                };
                if is_successor_halfway || Instant::now() >= heal_by {
                    cluster.restart_manager()?;
                    cluster.cut_off = None;
                    *self = Self::Over;
                    return Ok(Some(
                        "-- the manager restarts from its file, and the network heals".to_owned(),
                    ));
                }
            }
            Self::Over => {}
        }
        Ok(None)
    }
}

/// The nodes, and the network between them.
pub(crate) struct Cluster {
    pub(crate) plan: Arc<Plan>,
    /// The network loses all messages from and to this agent.
    pub(crate) cut_off: Option<NodeId>,
    folder: PathBuf,
    sync: SyncFn,
    manager: Option<Node<Manager>>,
    agents: Vec<Node<Contractor>>,
    /// The tasks that have a result or were given up.
    ended: BTreeSet<TaskId>,
    /// Each node gets a clone, which sends to `traffic`.
    outgoing: Sender<Outgoing>,
    traffic: Receiver<Outgoing>,
}

impl Cluster {
    /// Creates the journals in an empty folder, and starts all nodes.
    pub(crate) fn start(plan: Plan, folder: &Path, sync: SyncFn) -> Result<Self> {
        let plan = Arc::new(plan);
        let (outgoing, traffic) = channel();
        let mut cluster = Self {
            plan: Arc::clone(&plan),
            cut_off: None,
            folder: folder.to_owned(),
            sync,
            manager: None,
            agents: Vec::new(),
            ended: BTreeSet::new(),
            outgoing,
            traffic,
        };

        for id in plan.agent_ids() {
            Journal::create(&cluster.journal_path(id), &Promises::default())?;
            let agent = cluster.spawn(id, contractor::run)?;
            cluster.agents.push(agent);
        }

        Journal::create(&cluster.journal_path(MANAGER), &Ledger::default())?;
        cluster.restart_manager()?;
        Ok(cluster)
    }

    pub(crate) fn is_finished(&self) -> bool {
        self.ended.len() == self.plan.tasks.len()
    }

    /// Delivers one message, or returns one report. Waits briefly if there is neither. Fails if a node has failed.
    pub(crate) fn poll(&mut self) -> Result<Option<Report>> {
        if let Some(manager) = &mut self.manager {
            manager.check().context("the manager has stopped")?;
        }
        for (node, agent) in self.agents.iter_mut().zip(&self.plan.agents) {
            node.check().with_context(|| format!("agent {} has stopped", agent.name))?;
        }

        match self.traffic.recv_timeout(Duration::from_millis(100)) {
            Ok(Outgoing::Message { from, to, message }) => {
                self.deliver(from, to, message);
                Ok(None)
            }
            Ok(Outgoing::Report(report)) => {
                if let Report::Progress(Attempt { task, .. }, Progress::Accepted)
                | Report::GivenUp { task, .. } = report
                {
                    self.ended.insert(task);
                }
                Ok(Some(report))
            }
            Err(_) => Ok(None),
        }
    }

    pub(crate) fn restart_manager(&mut self) -> Result<()> {
        // The old thread must end before the new one opens the journal.
        self.manager = None;
        self.manager = Some(self.spawn(MANAGER, manager::run)?);
        Ok(())
    }

    pub(crate) fn journal_path(&self, id: NodeId) -> PathBuf {
        self.folder.join(format!("{id}.jsonl"))
    }

    fn deliver(&self, from: NodeId, to: NodeId, message: Message) {
        if self.cut_off == Some(from) || self.cut_off == Some(to) {
            return;
        }

        if to != MANAGER {
            self.agents[to.index()].deliver(from, message);
        } else if let Some(manager) = &self.manager {
            manager.deliver(from, message);
        }
    }

    /// Starts a node from its journal. That is the same for the first time and after a crash.
    fn spawn<M>(&self, id: NodeId, run: fn(&Plan, Host<M>, M::Durable) -> Result<()>) -> Result<Node<M>>
    where
        M: Machine<Message = Message, Durable: DeserializeOwned>,
        WriteOf<M>: Serialize + DeserializeOwned,
    {
        let (journal, state) = Journal::open(&self.journal_path(id), self.sync)?;
        let host = Host::new(id, journal, self.outgoing.clone());
        let inbox = host.inbox.clone();

        let plan = Arc::clone(&self.plan);
        let thread = thread::spawn(move || run(&plan, host, state));
        Ok(Node { inbox, thread: Some(thread) })
    }
}

/// A running node. Dropping it ends its thread, and leaves only its journal.
struct Node<M: Machine> {
    inbox: Sender<Mail<M>>,
    thread: Option<JoinHandle<Result<()>>>,
}

impl<M: Machine> Node<M> {
    fn deliver(&self, from: NodeId, message: M::Message) {
        // The message is lost if the node has just failed.
        let _ = self.inbox.send(Mail::Event(Event::Message { from, message }));
    }

    /// Returns the node's error if its thread has ended.
    fn check(&mut self) -> Result<()> {
        match self.thread.take_if(|thread| thread.is_finished()) {
            Some(thread) => thread.join().map_err(|_| anyhow!("its event loop panicked"))?,
            None => Ok(()),
        }
    }
}

impl<M: Machine> Drop for Node<M> {
    fn drop(&mut self) {
        let _ = self.inbox.send(Mail::Shutdown);
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}
