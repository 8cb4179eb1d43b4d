//! Reads and checks the file of a [`PlanProblem`]. `althing plan --help` describes its fields.

use std::fmt;
use std::num::NonZeroU64;
use std::path::Path;

use althing::coordination::advisor::{Context, Decision, Pace, Private};
use althing::coordination::dag::project::{WrittenAgent, WrittenProject, WrittenTask};
use althing::coordination::dag::stg;
use althing::coordination::sync_cost::{Shape, SyncCost, Table};
use althing::coordination::{Count, Exponent, NonNegative, Positive};
use althing_table::json;
use althing_table::text::decode;
use serde::de::value::SeqAccessDeserializer;
use serde::de::{self, SeqAccess, Unexpected, Visitor};
use serde::{Deserialize, Deserializer};

use super::problem::{MOST_AGENTS, MOST_TASKS, PlanError, PlanProblem, Team};
use super::spreadsheet::{self, TableArgs};
use crate::spelling;

/// Options of the command line that replace fields of the file.
#[derive(Clone, Copy, Debug, Default)]
pub struct Overrides {
    /// A number of equal agents.
    pub agents: Option<Count>,
    /// The price of a sync, in the unit of the times.
    pub price: Option<NonNegative>,
}

/// Reads a problem in any format. The file's extension decides which, or else its content.
pub fn read(
    path: &Path,
    bytes: &[u8],
    overrides: Overrides,
    table: &TableArgs,
) -> Result<PlanProblem, PlanError> {
    let extension = path.extension().unwrap_or_default().to_string_lossy().to_lowercase();
    let refuse_flags = |format| table.any().map_or(Ok(()), |flag| Err(PlanError::NoTable { flag, format }));
    let team = overrides.agents.map(Team::Alike);
    let mut problem = if extension == "stg" {
        refuse_flags("a Standard Task Graph")?;
        let graph = stg::parse(&decode(bytes)?)?;
        let names = (0..graph.tasks().len()).map(|task| format!("task {task}")).collect();
        PlanProblem::new(graph, names, NonZeroU64::MIN, team)?
    } else if extension == "json"
        || json::is_json(bytes)
        || (extension.is_empty() && bytes.trim_ascii().is_empty())
    {
        refuse_flags("JSON")?;
        json::read::<PlanInput>(bytes, "`tasks`")?.check(overrides.agents)?
    } else {
        spreadsheet::read(bytes, table, team)?
    };
    let sync = &mut problem.planner.workload_mut().sync;
    sync.price = overrides.price.unwrap_or(sync.price);
    Ok(problem)
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "an object with `tasks`")]
struct PlanInput {
    ticks: Option<NonZeroU64>,
    #[serde(default, deserialize_with = "crew")]
    agents: Option<Crew>,
    tasks: Vec<WrittenTask>,
    sync: Option<SyncInput>,
    rework: Option<NonNegative>,
    margin: Option<NonNegative>,
    context: Option<Context>,
    decision: Option<Decision>,
    private: Option<Private>,
    mean_time_between_failures: Option<Positive>,
    pace: Option<Pace>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "an object with `price` and `shape`")]
struct SyncInput {
    price: NonNegative,
    #[serde(deserialize_with = "shape")]
    shape: Shape,
}

/// Mirrors [`Shape`]. If `Shape` were deserialised directly, the error for an invalid table would name a place one
/// level too deep.
#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
enum ShapeInput {
    Constant,
    Linear,
    Tree,
    KLogK,
    Power(Exponent),
    AllToAll,
    Article,
    Measured(Vec<f64>),
}

fn shape<'de, D: Deserializer<'de>>(from: D) -> Result<Shape, D::Error> {
    Ok(match ShapeInput::deserialize(from)? {
        ShapeInput::Constant => Shape::Constant,
        ShapeInput::Linear => Shape::Linear,
        ShapeInput::Tree => Shape::Tree,
        ShapeInput::KLogK => Shape::KLogK,
        ShapeInput::Power(exponent) => Shape::Power(exponent),
        ShapeInput::AllToAll => Shape::AllToAll,
        ShapeInput::Article => Shape::Article,
        ShapeInput::Measured(values) => Shape::Measured(Table::new(values).map_err(de::Error::custom)?),
    })
}

enum Crew {
    Alike(Count),
    Listed(Vec<WrittenAgent>),
}

/// Reads a number or a list. An untagged enum would be shorter, but its errors do not name the wrong value.
fn crew<'de, D: Deserializer<'de>>(from: D) -> Result<Option<Crew>, D::Error> {
    struct Either;

    impl<'de> Visitor<'de> for Either {
        type Value = Crew;

        fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            write!(f, "a number of agents from 1 to {MOST_AGENTS}, or a list of agents")
        }

        fn visit_u64<E: de::Error>(self, number: u64) -> Result<Crew, E> {
            let count = u32::try_from(number).ok().filter(|count| *count <= MOST_AGENTS);
            let count = count.and_then(|count| Count::new(count).ok());
            count.map(Crew::Alike).ok_or_else(|| E::invalid_value(Unexpected::Unsigned(number), &self))
        }

        fn visit_seq<A: SeqAccess<'de>>(self, seq: A) -> Result<Crew, A::Error> {
            Vec::deserialize(SeqAccessDeserializer::new(seq)).map(Crew::Listed)
        }
    }

    from.deserialize_any(Either).map(Some)
}

impl PlanInput {
    fn check(self, equal_agents: Option<Count>) -> Result<PlanProblem, PlanError> {
        let given = self.agents.is_some();
        let (count, agents) = match self.agents.filter(|_| equal_agents.is_none()) {
            None => (equal_agents, Vec::new()),
            Some(Crew::Alike(count)) => (Some(count), Vec::new()),
            Some(Crew::Listed(agents)) => (None, agents),
        };
        if agents.is_empty() && count.is_none() && given {
            return Err(PlanError::None { place: "agents" });
        }
        if agents.len() > MOST_AGENTS as usize {
            let (count, most) = (agents.len(), MOST_AGENTS as usize);
            return Err(PlanError::TooMany { place: "agents", count, most });
        }
        if self.tasks.len() > MOST_TASKS {
            return Err(PlanError::TooMany { place: "tasks", count: self.tasks.len(), most: MOST_TASKS });
        }
        let ticks = self.ticks.unwrap_or(NonZeroU64::MIN.saturating_add(999));
        let (tasks, are_listed) = (self.tasks, !agents.is_empty());
        if are_listed {
            let needs = tasks.iter().flat_map(|task| &task.needs);
            spelling::check(agents.iter().flat_map(|agent| &agent.capabilities).chain(needs))?;
        }
        let checked = WrittenProject { ticks, agents, tasks }.check()?;
        let team = if are_listed {
            Some(Team::Listed(checked.agents, checked.agent_names))
        } else {
            // An agent whose window is full must be replaced, so the critical path may need one for each task.
            let tasks = checked.task_names.len() as u32;
            let overflows =
                self.context.is_some_and(|context| context.window.get() / context.each.get() < tasks);
            count.or(overflows.then(|| Count::new(tasks.min(MOST_AGENTS)).ok()).flatten()).map(Team::Alike)
        };
        let mut problem = PlanProblem::new(checked.graph, checked.task_names, ticks, team)?;
        let workload = problem.planner.workload_mut();
        if let Some(SyncInput { price, shape }) = self.sync {
            workload.sync = SyncCost { price, shape };
        }
        workload.rework = self.rework.unwrap_or(NonNegative::ZERO);
        workload.margin = self.margin.unwrap_or(NonNegative::ZERO);
        workload.context = self.context;
        workload.decision = self.decision;
        workload.private = self.private;
        workload.mean_time_between_failures = self.mean_time_between_failures;
        workload.pace = self.pace;
        Ok(problem)
    }
}
