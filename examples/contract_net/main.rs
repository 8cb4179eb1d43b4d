//! Five agents bid for twelve tasks that need skills and depend on each other. One agent is cut off in the
//! middle of its work, and the manager restarts. Still, no task has two workers at once.
//!
//! Run it with `cargo run --example contract_net`. Copy the whole folder into the `src` of a crate that depends on
//! `anyhow`, `serde`, `serde_json`, and `althing` with the features `contract-net-core` and `serde`.
//!
//! | file | what it has | in your copy |
//! |---|---|---|
//! | `main.rs` | the settings, the agents, the tasks, the bids and the work | change it |
//! | `contractor.rs`, `manager.rs` | the two event loops | keep them |
//! | `host.rs` | a node's journal, timers and inbox | keep it |
//! | `demo.rs` | threads and channels in place of a network, and the staged faults | replace it |

pub(crate) mod contractor;
pub(crate) mod demo;
pub(crate) mod host;
pub(crate) mod manager;

use std::fs;
use std::io::stdout;
use std::num::NonZeroU32;
use std::thread;
use std::time::Duration;

use althing::clock::Timing;
use althing::contract_net::{Epoch, Money, TaskId};
use althing::{Capabilities, NodeId};
use anyhow::{Context, Result, ensure};

/// How long an agent may work without hearing from the manager. All timers scale with it. Choose at least ten round trips,
/// each with a write to the disk, and four times the longest call of [`work`]. **A call that takes more than a quarter of the
/// lease can give its task two workers.** The manager replaces a dead agent after one and a half leases.
const LEASE: Duration = Duration::from_secs(1);

/// How many tasks an agent works on at the same time. The manager syncs one write at a time, so with many tasks in
/// progress its answers take longer, and [`LEASE`] must allow for that.
const CAPACITY: NonZeroU32 = NonZeroU32::MIN;

/// The most that the manager pays for a task.
const RESERVE: Money = Money::new(200);

/// The manager gives a task up after this many rounds. A round ends with a failed attempt, or when no agent wants the task.
/// To outlast a longer outage of a service that the work calls, raise this.
const MAX_ROUNDS: NonZeroU32 = NonZeroU32::new(20).expect("it is not 0");

// Each skill is one bit.
const DESIGN: u64 = 1 << 0;
const CODE: u64 = 1 << 1;
const TEST: u64 = 1 << 2;
const REVIEW: u64 = 1 << 3;
const DOCUMENT: u64 = 1 << 4;
const DEPLOY: u64 = 1 << 5;

fn agents() -> Vec<Agent> {
    vec![
        Agent { name: "A", skills: DESIGN | CODE | TEST | REVIEW, price_per_step: 6 },
        Agent { name: "B", skills: CODE | DEPLOY, price_per_step: 2 },
        Agent { name: "C", skills: CODE | REVIEW | DOCUMENT | DEPLOY, price_per_step: 4 },
        Agent { name: "D", skills: TEST | DOCUMENT | DEPLOY, price_per_step: 3 },
        Agent { name: "E", skills: CODE | REVIEW | DOCUMENT, price_per_step: 5 },
    ]
}

/// List each task after the tasks that it depends on.
fn tasks() -> Vec<Task> {
    vec![
        Task::new("design the interface", DESIGN).steps(8),
        Task::new("design the storage", DESIGN).steps(6),
        Task::new("code the parser", CODE).steps(10).after("design the interface"),
        Task::new("code the storage", CODE).steps(20).after("design the storage"),
        Task::new("test the parser", TEST).steps(6).after("code the parser"),
        Task::new("test the storage", TEST).steps(7).after("code the storage"),
        Task::new("review the parser", REVIEW).steps(4).after("code the parser"),
        Task::new("review the storage", REVIEW).steps(5).after("code the storage"),
        Task::new("document the interface", DOCUMENT).steps(5).after("design the interface"),
        Task::new("document the storage", DOCUMENT).steps(4).after("design the storage"),
        Task::new("deploy a preview", DEPLOY).steps(3).after("test the parser"),
        Task::new("deploy the release", DEPLOY)
            .steps(4)
            .after("test the storage")
            .after("review the parser")
            .after("review the storage")
            .after("deploy a preview"),
    ]
}

/// What an agent asks for a task. The lowest bid wins. This runs in the agent's event loop, so it must not block.
fn bid(agent: &Agent, task: &Task) -> Money {
    Money::new(agent.price_per_step * task.steps)
}

/// Does one step of a task. Steps count from 1, and each attempt begins again at the first.
fn work(_agent: &Agent, _task: &Task, _step: u64, _epoch: Epoch) -> Result<()> {
    // Your work goes here. It must return within a quarter of `LEASE`, because the worker checks its lease only between
    // steps. So split long work or raise that setting, and give each blocking call a timeout.
    //
    // A thread can also be paused after the check. So send the epoch with each change, and let the receiver refuse
    // older ones: see `althing::contract_net::fence`.
    thread::sleep(Duration::from_millis(100));
    Ok(())
}

fn main() -> Result<()> {
    let folder = std::env::temp_dir().join(format!("althing-contract-net-{}", std::process::id()));
    fs::create_dir(&folder).with_context(|| folder.display().to_string())?;

    let outcome = demo::run(Plan::new(), &folder, &mut stdout());
    fs::remove_dir_all(&folder)?;

    let reports = outcome?;
    let has_given_up = reports.iter().any(|report| matches!(report, host::Report::GivenUp { .. }));
    ensure!(!has_given_up, "the manager gave up some tasks, for the causes above");
    Ok(())
}

pub(crate) struct Agent {
    pub(crate) name: &'static str,
    pub(crate) skills: u64,
    pub(crate) price_per_step: u64,
}

pub(crate) struct Task {
    pub(crate) name: String,
    /// An agent needs all of these skills.
    pub(crate) needs: Capabilities,
    pub(crate) steps: u64,
    /// The names of the tasks that must be done first.
    pub(crate) after: Vec<String>,
}

impl Task {
    /// A task of one step, without dependencies.
    pub(crate) fn new(name: &str, skills: u64) -> Self {
        Self { name: name.to_owned(), needs: Capabilities::from_bits(skills), steps: 1, after: Vec::new() }
    }

    pub(crate) fn steps(self, steps: u64) -> Self {
        Self { steps, ..self }
    }

    pub(crate) fn after(mut self, dependency: &str) -> Self {
        self.after.push(dependency.to_owned());
        self
    }
}

/// What all nodes know. The journals identify agents and tasks by their positions in these lists, so only append to
/// the lists while you keep the journals.
pub(crate) struct Plan {
    pub(crate) timing: Timing,
    pub(crate) capacity: NonZeroU32,
    pub(crate) max_rounds: NonZeroU32,
    pub(crate) agents: Vec<Agent>,
    pub(crate) tasks: Vec<Task>,
    pub(crate) work: Box<dyn Fn(&Agent, &Task, u64, Epoch) -> Result<()> + Send + Sync>,
}

impl Plan {
    pub(crate) fn new() -> Self {
        Self {
            timing: Timing::new(LEASE).expect("LEASE must be between 10 ms and 24 hours"),
            capacity: CAPACITY,
            max_rounds: MAX_ROUNDS,
            agents: agents(),
            tasks: tasks(),
            work: Box::new(work),
        }
    }

    /// The longest that one call of the work may take. `Timing` allows this much for a worker to stop.
    pub(crate) fn longest_step(&self) -> Duration {
        self.timing.lease() / 4
    }

    pub(crate) fn agent(&self, id: NodeId) -> &Agent {
        &self.agents[id.index()]
    }

    pub(crate) fn task(&self, id: TaskId) -> &Task {
        &self.tasks[id.get() as usize]
    }

    pub(crate) fn agent_ids(&self) -> impl Iterator<Item = NodeId> {
        (0..).map(NodeId::outside).take(self.agents.len())
    }

    pub(crate) fn task_ids(&self) -> impl Iterator<Item = TaskId> {
        (0..).map(TaskId::new).take(self.tasks.len())
    }
}
