//! A planning problem: the tasks with their names, the agents, and the cost of coordination.

use std::num::NonZeroU64;

use althing::coordination::Count;
use althing::coordination::advisor::Workload;
use althing::coordination::dag::TaskGraph;
use althing::coordination::dag::project::ProjectError as TasksError;
use althing::coordination::dag::stg::StgError;
use althing::coordination::planner::{self, Planner, enough_agents};
use althing::coordination::schedule::{Agent, ScheduleError};
use althing_table::json::JsonError;

use super::spreadsheet::SpreadsheetError;
use crate::spelling::TwoSpellings;
use crate::text::one_line;

pub const MOST_TASKS: usize = 100_000;
pub const MOST_AGENTS: u32 = 10_000;
/// The limit for tasks if results take time to travel, because HEFT takes quadratic time.
pub const MOST_WITH_DELAYS: usize = 1_000;

#[derive(Clone, Debug)]
pub struct PlanProblem {
    pub planner: Planner,
    /// In the order of the graph's tasks.
    pub task_names: Vec<String>,
    /// Empty if the agents are equal.
    pub agent_names: Vec<String>,
    /// Number of ticks per unit of time. The graph counts in ticks.
    pub ticks: NonZeroU64,
    /// The unit of time, if the input names one.
    pub unit: Option<String>,
    /// How a table was read.
    pub notes: Vec<String>,
}

#[derive(Clone, Debug)]
pub enum Team {
    /// This many equal agents, who can do every task at speed 1.
    Alike(Count),
    /// The agents and their names. A team of `k` agents consists of the first `k`.
    Listed(Vec<Agent>, Vec<String>),
}

/// Why a problem is refused. The message is one line that names the field and the value.
#[derive(Debug, thiserror::Error)]
pub enum PlanError {
    #[error(transparent)]
    Text(#[from] althing_table::Error),
    #[error(transparent)]
    Json(#[from] JsonError),
    #[error(transparent)]
    Spreadsheet(#[from] SpreadsheetError),
    #[error(transparent)]
    Spelling(#[from] TwoSpellings),
    #[error("{}", one_line(&.0.to_string()))]
    Tasks(#[from] TasksError),
    #[error("{}", one_line(&.0.to_string()))]
    Graph(#[from] StgError),
    #[error("{flag} applies only to a table, but this is {format}")]
    NoTable { flag: &'static str, format: &'static str },
    #[error("{place}: at least one is required")]
    None { place: &'static str },
    #[error("{place}: there are {count}, but the limit is {most}")]
    TooMany { place: &'static str, count: usize, most: usize },
    #[error("tasks: there are {count}, but the limit is {MOST_WITH_DELAYS} if a task has a `delay`")]
    TooManyWithDelays { count: usize },
    #[error("tasks[{task}].needs: no agent has all capabilities that `{}` needs", one_line(.name))]
    Unable { task: usize, name: String },
    #[error("tasks: {0}")]
    Planner(planner::PlanError),
}

impl PlanProblem {
    /// Without a team, the problem gets as many equal agents as it takes to reach the critical path.
    pub fn new(
        graph: TaskGraph,
        task_names: Vec<String>,
        ticks: NonZeroU64,
        team: Option<Team>,
    ) -> Result<Self, PlanError> {
        let count = graph.tasks().len();
        if count > MOST_TASKS {
            return Err(PlanError::TooMany { place: "tasks", count, most: MOST_TASKS });
        }
        if count > MOST_WITH_DELAYS && graph.delays() > 0 {
            return Err(PlanError::TooManyWithDelays { count });
        }
        let (agents, agent_names) = match team {
            Some(Team::Listed(agents, names)) => (agents, names),
            Some(Team::Alike(count)) => (Agent::alike(count.get() as usize), Vec::new()),
            None => (Agent::alike(enough_agents(&graph).min(MOST_AGENTS as usize)), Vec::new()),
        };
        let planner = Planner::new(graph, agents, ticks).map_err(|error| match error {
            planner::PlanError::Schedule(ScheduleError::NoAgent { task, .. }) => {
                PlanError::Unable { task, name: task_names[task].clone() }
            }
            other => PlanError::Planner(other),
        })?;
        Ok(Self { planner, task_names, agent_names, ticks, unit: None, notes: Vec::new() })
    }

    pub const fn graph(&self) -> &TaskGraph {
        self.planner.graph()
    }

    pub const fn workload(&self) -> &Workload {
        self.planner.workload()
    }

    /// The total work and the critical path, in units of time for an agent of speed 1.
    pub fn work_and_span(&self) -> (f64, f64) {
        (self.planner.time(self.graph().work()), self.planner.time(self.graph().span()))
    }

    /// The names of the tasks on a critical path.
    pub fn critical_path(&self) -> Vec<String> {
        self.graph().critical_path().into_iter().map(|task| self.task_names[task].clone()).collect()
    }
}
