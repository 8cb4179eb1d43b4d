//! Three servers elect a leader, which auctions four texts to three agents. The leader dies during the work, and its
//! successor collects all results.
//!
//! Run it with `cargo run --example elected_auction`. A copy needs edition 2024, and `althing` with the features
//! `jobs` and `replicated`. Change the constants, `bid` and `work`. The rest, from `run` on, is the host.
//!
//! Each server is a `Replicated<JobManager>`: the leader runs the manager, and Raft copies its writes to the others. Time,
//! the disks and the network are simulated. For agents that fail or die, see `first_auction.rs`.

use std::collections::{BTreeMap, VecDeque};
use std::error::Error;
use std::io::{Write, stdout};
use std::mem::take;
use std::num::NonZeroU32;
use std::time::Duration;

use althing::clock::Timing;
use althing::contract_net::jobs::session::{Input, SessionContractor};
use althing::contract_net::jobs::{ContractorInput, ContractorOutput, Timer};
use althing::contract_net::jobs::{JobManager, ManagerConfig, ManagerDisk, ManagerInput, ManagerOutput};
use althing::contract_net::{Money, TaskId, contractor};
use althing::raft::{self, Membership};
use althing::replicated::{self, Output, Outsider, Replicated, outsider};
use althing::{Durable, Event, Machine, NodeId, NodeSet, Op, Outbox};

const AGENTS: &[&str] = &["Ada", "Bjorn", "Cecilia"];
const TASKS: &[&str] = &["to be", "or not to be", "that is", "the question"];

/// What an agent asks for a task, or `None` to pass. For over 16 agents, see `ManagerConfig::with_broadcast_limit`.
fn bid(agent: &str, task: &str) -> Option<u64> {
    Some((agent.len() * task.len()) as u64)
}

/// If your work can fail, report that with `Input::Retry`. After `Ended(attempt, None)`, the same agent would win again.
fn work(_agent: &str, task: &str) -> String {
    format!("{} words", task.split_whitespace().count())
}

/// At each of these times, the leader dies. It restarts from its disk after `DOWNTIME`.
const LEADER_DIES_AT: &[Duration] = &[Duration::from_secs(1)];
const DOWNTIME: Duration = Duration::from_secs(10);
const WORK_TIME: Duration = Duration::from_secs(2);

/// A message takes 10 ms, so choose at least 100 ms.
const ELECTION_TIMEOUT: Duration = Duration::from_millis(300);

/// Only a leader renews leases, so a lease must outlast an election. Below a second, some bids come too late to count.
const LEASE: Duration = Duration::from_secs(2);

/// The run fails after this long without any new result.
const STALL_TIMEOUT: Duration = WORK_TIME.saturating_add(DOWNTIME).saturating_add(LEASE).saturating_mul(5);

fn main() -> Result<()> {
    let results = run(AGENTS, TASKS, LEADER_DIES_AT, &mut stdout())?;
    println!("results: {results:?}");
    Ok(())
}

/// Auctions all tasks, and returns their results in the order of the tasks.
pub(crate) fn run(
    names: &[&str],
    tasks: &[&str],
    deaths: &[Duration],
    log: &mut dyn Write,
) -> Result<Vec<String>> {
    let mut team = Team {
        names,
        tasks,
        log,
        now: Duration::ZERO,
        network: Vec::new(),
        servers: Vec::new(),
        // The first start is a restart with an empty disk. A real host must never restart a server that has lost its disk.
        stopped: SERVERS.iter().map(|id| (id, (Duration::ZERO, Disk::default()))).collect(),
        agents: Vec::new(),
        results: BTreeMap::new(),
        last_result_at: Duration::ZERO,
    };

    while let Some(undone) = (0..tasks.len()).find(|index| !team.results.contains_key(index)) {
        if team.now > team.last_result_at + STALL_TIMEOUT {
            return Err(format!("no result for {STALL_TIMEOUT:?}; still undone: {}", tasks[undone]).into());
        }
        if deaths.iter().any(|time| (team.now..team.now + TICK).contains(time)) {
            team.kill_leader()?;
        }
        team.tick()?;
    }
    Ok(team.results.into_values().collect())
}

type Result<T> = std::result::Result<T, Box<dyn Error>>;

type Server = Replicated<JobManager>;
/// `Outsider` sends an agent's messages to all servers, so the agent need not know who leads.
type Worker = Outsider<SessionContractor, JobManager>;
/// What a server stores.
type Disk = replicated::Disk<ManagerDisk>;
/// The messages in transit, each with its sender and its receiver.
type Network = Vec<(NodeId, NodeId, replicated::Message<JobManager>)>;
type TimerDuration<M> = fn(NodeId, <M as Machine>::Timer) -> Duration;

const SERVERS: NodeSet = NodeSet::first(3);
const MANAGER: NodeId = NodeId::outside(0); // The agents know it by this number, whichever server runs it.
const TICK: Duration = Duration::from_millis(10); // One step of the simulated clock, and a message's delay.

fn start_server(id: NodeId, disk: Disk) -> Result<Node<Server>> {
    let raft = raft::Config::new(id, Membership::new(SERVERS, NodeSet::EMPTY)?);
    let config = replicated::Config::new(raft, ManagerConfig::new(MANAGER, Timing::new(LEASE)?));
    Ok(Node::start(id, config, disk))
}

/// `replicated::Timer` has no `duration`, so each kind of timer needs its own arm.
fn server_timer(id: NodeId, timer: replicated::Timer<Timer>) -> Duration {
    match timer {
        // A real host picks a random duration in this range. Here, each server has its own place in the range.
        replicated::Timer::Raft(timer) => {
            let (shortest, longest) = timer.duration(ELECTION_TIMEOUT).into_inner();
            shortest + (longest - shortest) * id.get() / SERVERS.len() as u32
        }
        replicated::Timer::Machine(_, timer) => timer.duration(),
    }
}

/// The simulation. It is also the *client*, which submits the tasks and collects the results.
struct Team<'a> {
    names: &'a [&'a str],
    tasks: &'a [&'a str],
    log: &'a mut dyn Write,
    now: Duration,
    network: Network,
    servers: Vec<Node<Server>>,
    /// The servers that are down, each with the time of its restart and its disk.
    stopped: BTreeMap<NodeId, (Duration, Disk)>,
    agents: Vec<Agent<'a>>,
    /// By the position of the task, which is also its job's key.
    results: BTreeMap<usize, String>,
    last_result_at: Duration,
}

struct Agent<'a> {
    name: &'a str,
    node: Node<Worker>,
    /// The attempt that it works on, the task, and the time at which the work ends.
    running: Option<(TaskId, String, Duration)>,
}

impl Team<'_> {
    fn kill_leader(&mut self) -> Result<()> {
        let Some(leader) = self.servers.extract_if(.., |server| server.machine.raft().is_leader()).next()
        else {
            return self.say("no server leads, so none dies".into());
        };
        self.stopped.insert(leader.id, (self.now + DOWNTIME, leader.disk));
        self.say(format!("server {} dies", leader.id))
    }

    fn tick(&mut self) -> Result<()> {
        for (id, (_, disk)) in self.stopped.extract_if(.., |_, (restart_at, _)| *restart_at <= self.now) {
            self.servers.push(start_server(id, disk)?);
        }

        for (from, to, message) in take(&mut self.network) {
            if let Some(server) = self.servers.iter_mut().find(|server| server.id == to) {
                server.inbox.push_back(Event::Message { from, message });
            } else if let Some(agent) = self.agents.iter_mut().find(|agent| agent.node.id == to) {
                agent.node.inbox.push_back(Event::Message { from, message });
            }
        }

        for mut server in take(&mut self.servers) {
            self.run_server(&mut server)?;
            self.servers.push(server);
        }
        for mut agent in take(&mut self.agents) {
            self.run_agent(&mut agent)?;
            self.agents.push(agent);
        }

        self.now += TICK;
        Ok(())
    }

    fn run_server(&mut self, server: &mut Node<Server>) -> Result<()> {
        while let Some(output) = server.run(self.now, &mut self.network, server_timer) {
            match output {
                Output::Begun(_) => {
                    self.say(format!("server {} is elected, and runs the manager", server.id))?;

                    // The old leader may not have reported all results. Read them now: later, some may be uncommitted.
                    for index in 0..self.tasks.len() {
                        self.collect(server, index)?;
                    }
                    server.input(replicated::Input::Machine(self.requests().collect()));
                }
                Output::Machine(ManagerOutput::Ended(key)) => self.collect(server, key.parse()?)?,
                Output::Machine(ManagerOutput::Enrolled(number)) => self.start_agent(number)?,
                Output::Returned(_, why) => self.say(format!("not submitted: {why}"))?, // A real client retries.
                _ => {} // The other outputs need no answer.
            }
        }
        Ok(())
    }

    /// `Submit` has no answer, so each new leader gets all tasks again. The manager ignores a key that it knows.
    fn requests(&self) -> impl Iterator<Item = ManagerInput> {
        let enrolments = (self.agents.len()..self.names.len()).map(|_| ManagerInput::Enrol);
        let tasks = self.tasks.iter().enumerate();
        enrolments.chain(tasks.map(|(key, &task)| ManagerInput::Submit(key.to_string().into(), task.into())))
    }

    fn collect(&mut self, server: &Node<Server>, index: usize) -> Result<()> {
        let job = server.machine.machine().and_then(|manager| manager.job(&index.to_string()));
        if let Some(result) = job.and_then(|job| job.result.as_ref())
            && self.results.insert(index, result.to_string()).is_none()
        {
            self.say(format!("server {} has the result of {:?}: {result}", server.id, self.tasks[index]))?;
            self.last_result_at = self.now;
        }
        Ok(())
    }

    /// Each start of an agent needs a new number. The client gets one with `Enrol`, and must give it to the agent itself.
    fn start_agent(&mut self, id: NodeId) -> Result<()> {
        if let Some(&name) = self.names.get(self.agents.len()) {
            let inner = contractor::Config::new(id, MANAGER, NonZeroU32::MIN)?; // One task at a time.
            let service = outsider::Service { name: MANAGER, replicas: SERVERS };
            let node = Node::start(id, outsider::Config { inner, service }, ());
            self.agents.push(Agent { name, node, running: None });
        }
        Ok(())
    }

    fn run_agent(&mut self, agent: &mut Agent) -> Result<()> {
        let name = agent.name;

        if let Some((attempt, task, _)) = agent.running.take_if(|(.., ends_at)| *ends_at <= self.now) {
            self.say(format!("{name} finishes {task:?}"))?;
            agent.node.input(Input::Answer(ContractorInput::Ended(attempt, Some(work(name, &task).into()))));
        }

        while let Some(output) = agent.node.run(self.now, &mut self.network, |_, timer| timer.duration()) {
            match output {
                ContractorOutput::Asked(offer, task) => {
                    let cost = bid(name, &task);
                    match cost {
                        Some(cost) => self.say(format!("{name} bids {cost} for {task:?}"))?,
                        None => self.say(format!("{name} passes on {task:?}"))?,
                    }
                    agent.node.input(Input::Answer(ContractorInput::Bid(offer, cost.map(Money::new))));
                }
                // A real host works on another thread, which watches the deadline of `machine.inner().lease()`.
                ContractorOutput::Start(attempt, task) => {
                    self.say(format!("{name} wins {task:?}"))?;
                    agent.running = Some((attempt, task.to_string(), self.now + WORK_TIME));
                }
                ContractorOutput::Stop(attempt) => {
                    self.say(format!("{name} has lost its lease, and stops"))?;
                    agent.running = None;
                    agent.node.input(Input::Stopped(attempt));
                }
                _ => {} // The other outputs need no answer.
            }
        }
        Ok(())
    }

    fn say(&mut self, line: String) -> Result<()> {
        Ok(writeln!(self.log, "{:5.2} s  {line}", self.now.as_secs_f64())?)
    }
}

/// Either machine, with its disk, its inbox and its timers.
struct Node<M: Machine> {
    id: NodeId,
    machine: M,
    disk: M::Durable,
    /// The operations of the latest step that are not yet performed.
    ops: VecDeque<Op<M>>,
    inbox: VecDeque<Event<M>>,
    /// When each armed timer expires.
    timers: BTreeMap<M::Timer, Duration>,
}

impl<M: Machine<Message = replicated::Message<JobManager>>> Node<M> {
    fn start(id: NodeId, config: M::Config, disk: M::Durable) -> Self {
        let mut out = Outbox::new();
        let machine = M::restart(config, disk.clone(), &mut out);
        let ops = out.drain().collect();
        Self { id, machine, disk, ops, inbox: VecDeque::new(), timers: BTreeMap::new() }
    }

    fn input(&mut self, input: M::Input) {
        self.inbox.push_back(Event::Input(input));
    }

    /// Runs the machine up to its next output, or until it has nothing to do. Timers that are due come before the inbox.
    fn run(&mut self, now: Duration, network: &mut Network, duration: TimerDuration<M>) -> Option<M::Output> {
        loop {
            while let Some(op) = self.ops.pop_front() {
                match op {
                    Op::Write(write) => self.disk.apply(&write),
                    Op::Sync => {} // A real host waits for its disk.
                    Op::Send { to, message } => network.push((self.id, to, message)),
                    Op::Arm(timer) => {
                        self.timers.insert(timer, now + duration(self.id, timer));
                    }
                    Op::Disarm(timer) => {
                        self.timers.remove(&timer);
                    }
                    Op::Output(output) => return Some(output),
                }
            }

            let due = self.timers.extract_if(.., |_, due| *due <= now).next();
            let event = due.map(|(timer, _)| Event::Timer(timer)).or_else(|| self.inbox.pop_front())?;
            let mut out = Outbox::new();
            self.machine.step(event, &mut out);
            self.ops.extend(out.drain());
        }
    }
}
