//! Three agents bid for four texts, and count their words. One agent dies at work, and another takes over its task.
//!
//! Run it with `cargo run --example first_auction`. A copy needs only `althing`, with the feature `jobs`.
//! Change the agents, the tasks, `bid`, `work` and `is_dead`. The rest, from `run` on, hosts the machines.
//!
//! The machines are `JobManager` and `SessionContractor`, which the model `jobs` checks: `althing check jobs`. Here their
//! time is simulated and nothing is stored. To run them on real computers, use `althing_host::jobs`.

use std::collections::{BTreeMap, VecDeque};
use std::error::Error;
use std::io::{Write, stdout};
use std::num::NonZeroU32;
use std::process::ExitCode;
use std::time::Duration;

use althing::clock::Timing;
use althing::contract_net::jobs::session::{Input, SessionContractor};
use althing::contract_net::jobs::{ContractorInput, ContractorOutput, JobManager, JobState, Timer};
use althing::contract_net::jobs::{ManagerConfig, ManagerInput, ManagerOutput};
use althing::contract_net::{Money, TaskId, contractor};
use althing::{Event, Machine, NodeId, Op, Outbox};

const AGENTS: &[&str] = &["Ada", "Bjorn", "Cecilia"];
const TASKS: &[&str] = &["to be", "or not to be", "that is", "the question"];

/// What an agent asks for a task, or `None` to pass. The lowest bid of an idle agent wins. In a team of more than 16,
/// only a few agents bid for each task, unless you call `ManagerConfig::with_broadcast_limit`.
fn bid(agent: &str, task: &str) -> Option<u64> {
    Some((agent.len() * task.len()) as u64)
}

/// Does a task. After an error, the task is auctioned again. `_now` is the simulated time.
fn work(_agent: &str, task: &str, _now: Duration) -> Result<String> {
    Ok(format!("{} words", task.split_whitespace().count()))
}

/// Stages a fault. An agent that has died does not come back.
fn is_dead(agent: &str, now: Duration) -> bool {
    agent == "Ada" && now >= Duration::from_secs(3)
}

/// The simulated time that one attempt at a task takes.
const WORK_TIME: Duration = Duration::from_secs(2);

/// How long a task waits after an error, before its next auction.
const RETRY_DELAY: Duration = Duration::from_secs(5);

/// The run fails after this long without any new result. That leaves time for ten failures in a row, and for an outage.
const STALL_TIMEOUT: Duration =
    WORK_TIME.saturating_add(RETRY_DELAY).saturating_mul(10).saturating_add(Duration::from_secs(50));

fn main() -> ExitCode {
    match run(&Plan::new(), &mut stdout()) {
        Ok(results) => {
            println!("results: {results:?}");
            ExitCode::SUCCESS
        }
        Err(error) => {
            eprintln!("error: {error}");
            ExitCode::FAILURE
        }
    }
}

/// Auctions all tasks, and returns their results in the order of the tasks.
pub(crate) fn run(plan: &Plan, log: &mut dyn Write) -> Result<Vec<String>> {
    let mut team = Team::new(plan, log);

    // All agents join before the first auction, so that each of them can bid in it.
    for _ in plan.agents {
        team.manager.input(ManagerInput::Enrol);
    }
    while team.now < 10 * TICK {
        team.tick()?;
    }

    // The manager stores each task under a key, which here is the task's position.
    for (key, &task) in plan.tasks.iter().enumerate() {
        team.manager.input(ManagerInput::Submit(key.to_string().into(), task.into()));
    }
    while team.results.len() < plan.tasks.len() && team.now < team.last_result_at + STALL_TIMEOUT {
        team.tick()?;
    }

    let mut results = Vec::new();
    let mut undone = Vec::new();
    for (key, task) in plan.tasks.iter().enumerate() {
        match team.results.remove(&key.to_string()) {
            Some(result) => results.push(result),
            None => undone.push(task),
        }
    }
    if !undone.is_empty() {
        let alive = team.agents.len();
        let cause = format!("{alive} living agents brought no new result for {STALL_TIMEOUT:?}");
        return Err(format!("{cause}, so these tasks stay undone: {undone:?}").into());
    }
    Ok(results)
}

type Result<T> = std::result::Result<T, Box<dyn Error>>;

/// The settings from the top of this file, as a value that a test can change.
pub(crate) struct Plan<'a> {
    pub(crate) agents: &'a [&'a str],
    pub(crate) tasks: &'a [&'a str],
    pub(crate) bid: fn(&str, &str) -> Option<u64>,
    pub(crate) work: fn(&str, &str, Duration) -> Result<String>,
    pub(crate) is_dead: fn(&str, Duration) -> bool,
}

impl Plan<'_> {
    pub(crate) fn new() -> Self {
        Self { agents: AGENTS, tasks: TASKS, bid, work, is_dead }
    }
}

const MANAGER: NodeId = NodeId::outside(0);

/// One step of the simulated clock.
const TICK: Duration = Duration::from_millis(10);

/// The manager, the agents and their clock.
struct Team<'a> {
    plan: &'a Plan<'a>,
    log: &'a mut dyn Write,
    now: Duration,
    manager: Node<JobManager>,
    /// The agents that are alive.
    agents: BTreeMap<NodeId, Agent>,
    names: BTreeMap<NodeId, &'a str>,
    /// By the task's key: the last agent that won it and brought no result. Only the log needs this.
    last_holders: BTreeMap<String, NodeId>,
    results: BTreeMap<String, String>,
    last_result_at: Duration,
}

struct Agent {
    node: Node<SessionContractor>,
    running: Option<Work>,
}

struct Work {
    attempt: TaskId,
    task: String,
    ends_at: Duration,
}

impl<'a> Team<'a> {
    fn new(plan: &'a Plan, log: &'a mut dyn Write) -> Self {
        Self {
            plan,
            log,
            now: Duration::ZERO,
            manager: Node::start(ManagerConfig::new(MANAGER, Timing::default()).with_setback_reports(true)),
            agents: BTreeMap::new(),
            names: BTreeMap::new(),
            last_holders: BTreeMap::new(),
            results: BTreeMap::new(),
            last_result_at: Duration::ZERO,
        }
    }

    fn tick(&mut self) -> Result<()> {
        self.run_manager()?;

        for (id, mut agent) in std::mem::take(&mut self.agents) {
            let name = self.names[&id];
            if (self.plan.is_dead)(name, self.now) {
                self.say(format!("{name} dies"))?;
            } else {
                self.run_agent(id, &mut agent)?;
                self.agents.insert(id, agent);
            }
        }

        self.now += TICK;
        Ok(())
    }

    fn run_manager(&mut self) -> Result<()> {
        for op in self.manager.run(self.now) {
            match op {
                Op::Send { to, message } => {
                    if let Some(agent) = self.agents.get_mut(&to) {
                        agent.node.inbox.push_back(Event::Message { from: MANAGER, message });
                    }
                }
                Op::Output(ManagerOutput::Enrolled(id)) => {
                    let capacity = NonZeroU32::MIN; // `Agent::running` holds one task.
                    let node = Node::start(contractor::Config::new(id, MANAGER, capacity)?);
                    self.agents.insert(id, Agent { node, running: None });
                    self.names.insert(id, self.plan.agents[self.names.len()]);
                }
                Op::Output(ManagerOutput::Retried { key, contractor, .. }) => {
                    self.last_holders.insert(key.to_string(), contractor);
                }
                Op::Output(ManagerOutput::Ended(key)) => {
                    if let Some(result) = self.manager.machine.job(&key).and_then(|job| job.result.as_ref()) {
                        self.results.insert(key.to_string(), result.to_string());
                        self.last_result_at = self.now;
                    }
                    self.last_holders.remove(&*key);
                }
                _ => {} // The other outputs need no answer.
            }
        }
        Ok(())
    }

    fn run_agent(&mut self, id: NodeId, agent: &mut Agent) -> Result<()> {
        let name = self.names[&id];

        if let Some(Work { attempt, task, .. }) = agent.running.take_if(|work| work.ends_at <= self.now) {
            match (self.plan.work)(name, &task, self.now) {
                Ok(result) => {
                    self.say(format!("{name} finishes {task:?}: {result}"))?;
                    agent.node.input(Input::Answer(ContractorInput::Ended(attempt, Some(result.into()))));
                }
                Err(error) => {
                    self.say(format!("{name} fails at {task:?}: {error}"))?;
                    agent.node.input(Input::Retry(attempt, RETRY_DELAY));
                }
            }
        }

        for op in agent.node.run(self.now) {
            match op {
                Op::Send { message, .. } => {
                    self.manager.inbox.push_back(Event::Message { from: id, message })
                }
                Op::Output(ContractorOutput::Asked(offer, task)) => {
                    let cost = (self.plan.bid)(name, &task);
                    match cost {
                        Some(cost) => self.say(format!("{name} bids {cost} for {task:?}"))?,
                        None => self.say(format!("{name} passes on {task:?}"))?,
                    }
                    agent.node.input(Input::Answer(ContractorInput::Bid(offer, cost.map(Money::new))));
                }
                // A real host works on another thread, which watches the deadline of the machine's `lease`.
                Op::Output(ContractorOutput::Start(attempt, task)) => {
                    match self.predecessor(attempt).filter(|other| *other != name) {
                        Some(other) => {
                            self.say(format!("{name} wins {task:?}, and takes over from {other}"))?
                        }
                        None => self.say(format!("{name} wins {task:?}"))?,
                    }
                    let ends_at = self.now + WORK_TIME;
                    agent.running = Some(Work { attempt, task: task.to_string(), ends_at });
                }
                Op::Output(ContractorOutput::Stop(attempt)) => {
                    agent.running = None;
                    agent.node.input(Input::Stopped(attempt));
                }
                _ => {} // The other outputs need no answer.
            }
        }
        Ok(())
    }

    /// The agent that had the same task before this attempt, if any.
    fn predecessor(&self, new_attempt: TaskId) -> Option<&'a str> {
        self.last_holders.iter().find_map(|(key, holder)| match self.manager.machine.state(key)? {
            JobState::Running { attempt, .. } if attempt == new_attempt => Some(self.names[holder]),
            _ => None,
        })
    }

    fn say(&mut self, line: String) -> Result<()> {
        Ok(writeln!(self.log, "{:5.2} s  {line}", self.now.as_secs_f64())?)
    }
}

/// Either machine, with its inbox and its timers.
struct Node<M: Machine> {
    machine: M,
    out: Outbox<M>,
    inbox: VecDeque<Event<M>>,
    /// When each armed timer expires.
    timers: BTreeMap<Timer, Duration>,
}

impl<M: Machine<Timer = Timer>> Node<M> {
    fn start(config: M::Config) -> Self {
        let mut out = Outbox::new();
        let machine = M::restart(config, M::Durable::default(), &mut out);
        Self { machine, out, inbox: VecDeque::new(), timers: BTreeMap::new() }
    }

    fn input(&mut self, input: M::Input) {
        self.inbox.push_back(Event::Input(input));
    }

    /// Handles the timers that are due, and then the inbox. Returns the machine's messages and outputs.
    fn run(&mut self, now: Duration) -> Vec<Op<M>> {
        let mut effects = Vec::new();
        loop {
            for op in self.out.drain() {
                match op {
                    Op::Write(_) | Op::Sync => {} // A real host writes, and waits for its disk.
                    Op::Arm(timer) => {
                        self.timers.insert(timer, now + timer.duration());
                    }
                    Op::Disarm(timer) => {
                        self.timers.remove(&timer);
                    }
                    Op::Send { .. } | Op::Output(_) => effects.push(op),
                }
            }

            if let Some((&timer, _)) = self.timers.iter().find(|(_, due)| **due <= now) {
                self.timers.remove(&timer);
                self.machine.step(Event::Timer(timer), &mut self.out);
            } else if let Some(event) = self.inbox.pop_front() {
                self.machine.step(event, &mut self.out);
            } else {
                return effects;
            }
        }
    }
}
