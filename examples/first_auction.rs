//! Three agents bid for four texts, and count their words. One agent dies at work, and another takes over its task.
//!
//! Run it with `cargo run --example first_auction`. A copy needs only `althing`, with the feature `contract-net-core`.
//! Change the agents, the tasks, `bid`, `work` and `is_dead`. The rest, from `run` on, hosts the machines.
//!
//! The machines are `Manager` and `Contractor`, which stateright checks: `cargo run -p althing-stateright`. Here their time
//! is simulated and nothing is stored. `examples/contract_net/` runs them with threads, timers and files.

use std::collections::{BTreeMap, VecDeque};
use std::error::Error;
use std::io::{Write, stdout};
use std::num::NonZeroU32;
use std::process::ExitCode;
use std::time::{Duration, UNIX_EPOCH};

use althing::clock::Timing;
use althing::contract_net::contractor::{self, Contractor, Input, Output};
use althing::contract_net::{Bid, BidId, Digest, Epoch, Manager, Money, TaskId, Terms, ledger, manager};
use althing::{Capabilities, Event, Machine, NodeId, Op, Outbox};

const AGENTS: &[&str] = &["Ada", "Bjorn", "Cecilia"];
const TASKS: &[&str] = &["to be", "or not to be", "that is", "the question"];

/// What an agent asks for a task, or `None` to pass. The lowest bid of an idle agent wins.
fn bid(agent: &str, task: &str) -> Option<u64> {
    Some((agent.len() * task.len()) as u64)
}

/// Does a task. After an error, the agents that have failed least often bid for it again. `_now` is the simulated time.
fn work(_agent: &str, task: &str, _now: Duration) -> Result<String> {
    Ok(format!("{} words", task.split_whitespace().count()))
}

/// Stages a fault. An agent that has died does not come back.
fn is_dead(agent: &str, now: Duration) -> bool {
    agent == "Ada" && now >= Duration::from_secs(3)
}

/// The simulated time that one attempt at a task takes.
const WORK_TIME: Duration = Duration::from_secs(2);

/// The most that the manager pays for a task.
const RESERVE: Money = Money::new(1_000_000);

/// The manager gives a task up after this many rounds. A round ends with a failed attempt, or when no agent wants the task.
const MAX_ROUNDS: NonZeroU32 = NonZeroU32::new(20).expect("it is not 0");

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
    let mut team = Team::new(plan, log)?;
    for (position, &name) in plan.agents.iter().enumerate() {
        team.join(NodeId::outside(position.try_into()?), name)?;
    }

    // Messages carry only a task's number, which here is its position. The manager queues the tasks until agents have room.
    let ids = (0..plan.tasks.len() as u64).map(TaskId::new);
    for task in ids.clone() {
        let terms = Terms { rounds: MAX_ROUNDS, ..Terms::new(RESERVE) };
        team.manager.input(manager::Input::Create { task, terms });
    }
    for id in ids {
        while !team.manager.machine.ledger().task(id).is_some_and(|task| task.phase.is_terminal()) {
            team.tick()?;
        }
    }

    // Only the ledger knows which result counts.
    let mut results = Vec::new();
    let mut given_up = Vec::new();
    for (id, task) in team.manager.machine.ledger().tasks() {
        match task.result {
            Some(digest) => results.push(team.results[digest.get() as usize].clone()),
            None => given_up.push(format!("{:?} is {}", plan.task(id), task.phase)),
        }
    }
    if !given_up.is_empty() {
        return Err(given_up.join("; ").into());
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

impl<'a> Plan<'a> {
    pub(crate) fn new() -> Self {
        Self { agents: AGENTS, tasks: TASKS, bid, work, is_dead }
    }

    fn task(&self, id: TaskId) -> &'a str {
        self.tasks[id.get() as usize]
    }
}

/// The manager's node. The agents' nodes count from 0.
const MANAGER: NodeId = NodeId::outside(u32::MAX);

/// One step of the simulated clock.
const TICK: Duration = Duration::from_millis(10);

/// The manager, the agents and their clock.
struct Team<'a> {
    plan: &'a Plan<'a>,
    log: &'a mut dyn Write,
    now: Duration,
    manager: Node<Manager>,
    /// The agents that are alive.
    agents: BTreeMap<NodeId, Agent<'a>>,
    /// For each task, the last agent that won it and brought no result. Only the log needs this.
    last_holders: BTreeMap<TaskId, &'a str>,
    /// Stands in for shared storage. A report carries only a `Digest`, which here is a position in this list.
    results: Vec<String>,
}

struct Agent<'a> {
    name: &'a str,
    node: Node<Contractor>,
    bids_made: u64,
    running: Option<Work>,
}

struct Work {
    task: TaskId,
    epoch: Epoch,
    ends_at: Duration,
}

impl<'a> Team<'a> {
    fn new(plan: &'a Plan, log: &'a mut dyn Write) -> Result<Self> {
        // If agents outlive a ledger, a higher first epoch keeps the next ledger from accepting their old results.
        let first_epoch = Epoch::new(UNIX_EPOCH.elapsed()?.as_micros().try_into()?);
        let config = manager::Config::new(MANAGER).with_first_epoch(first_epoch);

        Ok(Self {
            plan,
            log,
            now: Duration::ZERO,
            manager: Node::start(config, manager::Timer::duration),
            agents: BTreeMap::new(),
            last_holders: BTreeMap::new(),
            results: Vec::new(),
        })
    }

    fn join(&mut self, id: NodeId, name: &'a str) -> Result<()> {
        let capacity = NonZeroU32::MIN; // `Agent::running` holds one task.
        let node = Node::start(contractor::Config::new(id, MANAGER, capacity)?, contractor::Timer::duration);
        self.agents.insert(id, Agent { name, node, bids_made: 0, running: None });
        self.manager.input(manager::Input::Join { node: id, capabilities: Capabilities::NONE, capacity });
        Ok(())
    }

    fn tick(&mut self) -> Result<()> {
        self.run_manager();
        self.stop_waiting_for_the_dead()?;

        for (id, mut agent) in std::mem::take(&mut self.agents) {
            if (self.plan.is_dead)(agent.name, self.now) {
                self.say(format!("{} dies", agent.name))?;
            } else {
                self.run_agent(id, &mut agent)?;
                self.agents.insert(id, agent);
            }
        }

        self.now += TICK;
        Ok(())
    }

    fn run_manager(&mut self) {
        for op in self.manager.run(self.now) {
            match op {
                Op::Send { to, message } => {
                    if let Some(agent) = self.agents.get_mut(&to) {
                        agent.node.inbox.push_back(Event::Message { from: MANAGER, message });
                    }
                }
                Op::Output(manager::Output::Happened(ledger::Event::Released { task, tenure, .. })) => {
                    self.last_holders.insert(task, self.plan.agents[tenure.agent.node().index()]);
                }
                _ => {} // The manager's outputs need no answer.
            }
        }
    }

    /// A task waits for an absent agent without end. No agent comes back here, so the host must end that wait.
    fn stop_waiting_for_the_dead(&mut self) -> Result<()> {
        // No message is lost here, so an agent that does not answer is dead. A real host would give it more time.
        for node in (0..).map(NodeId::outside).take(self.plan.agents.len()) {
            if self.manager.machine.is_silent(node) {
                self.manager.input(manager::Input::Leave(node));
            }
        }

        let unstaffed: Vec<TaskId> = self.manager.machine.unstaffed_tasks().collect();
        for task in unstaffed {
            self.manager.input(manager::Input::Cancel(task));
            self.say(format!("no agent is left for {:?}", self.plan.task(task)))?;
        }
        Ok(())
    }

    fn run_agent(&mut self, id: NodeId, agent: &mut Agent) -> Result<()> {
        if let Some(Work { task, epoch, .. }) = agent.running.take_if(|work| work.ends_at <= self.now) {
            let text = self.plan.task(task);
            match (self.plan.work)(agent.name, text, self.now) {
                Ok(result) => {
                    self.say(format!("{} finishes {text:?}: {result}", agent.name))?;
                    let digest = Digest::new(self.results.len() as u64);
                    self.results.push(result);
                    agent.node.input(Input::Finished { task, epoch, result: digest });
                }
                Err(error) => {
                    self.say(format!("{} fails at {text:?}: {error}", agent.name))?;
                    agent.node.input(Input::Failed { task, epoch });
                }
            }
        }

        for op in agent.node.run(self.now) {
            if let Op::Send { message, .. } = op {
                self.manager.inbox.push_back(Event::Message { from: id, message });
            } else if let Op::Output(output) = op {
                self.obey(agent, output)?;
            }
        }
        Ok(())
    }

    /// Does what a contractor asks of its host.
    fn obey(&mut self, agent: &mut Agent, output: Output) -> Result<()> {
        let name = agent.name;
        match output {
            Output::Asked { task, round, .. } => {
                let text = self.plan.task(task);
                let Some(cost) = (self.plan.bid)(name, text).map(Money::new) else {
                    agent.node.input(Input::Pass { task, round });
                    return self.say(format!("{name} passes on {text:?}"));
                };

                agent.bids_made += 1;
                let id = BidId::new(agent.bids_made);
                let bid = Bid { id, cost, capability_match: 0, time_estimate: 0 };
                agent.node.input(Input::Bid { task, round, bid });
                self.say(format!("{name} bids {cost} for {text:?}"))
            }
            // A real host works on another thread, which watches the deadline of its lease.
            Output::Start { task, epoch } => {
                agent.running = Some(Work { task, epoch, ends_at: self.now + WORK_TIME });

                let text = self.plan.task(task);
                match self.last_holders.remove(&task).filter(|other| *other != name) {
                    Some(other) => self.say(format!("{name} wins {text:?}, and takes over from {other}")),
                    None => self.say(format!("{name} wins {text:?}")),
                }
            }
            // A real host first waits until the work has stopped, because `Failed` frees the task for another agent.
            Output::Stop { task, epoch } => {
                agent.running = None;
                agent.node.input(Input::Failed { task, epoch });
                Ok(())
            }
            // These need no answer. Refusals of late messages are normal.
            Output::Settled { .. } | Output::Refused(_) => Ok(()),
        }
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
    timers: BTreeMap<M::Timer, Duration>,
    duration: fn(M::Timer, Timing) -> Duration,
}

impl<M: Machine> Node<M> {
    fn start(config: M::Config, duration: fn(M::Timer, Timing) -> Duration) -> Self {
        let mut out = Outbox::new();
        let machine = M::restart(config, M::Durable::default(), &mut out);
        Self { machine, out, inbox: VecDeque::new(), timers: BTreeMap::new(), duration }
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
                        self.timers.insert(timer, now + (self.duration)(timer, Timing::default()));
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
