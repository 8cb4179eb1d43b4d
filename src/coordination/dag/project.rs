//! Reads projects from JSON: tasks and agents with names, in a format that is easy to write by hand.
//!
//! ```json
//! {
//!   "ticks": 1000,
//!   "agents": [
//!     {"name": "Ada", "capabilities": ["code", "test"], "speed": 2},
//!     {"name": "Bob", "capabilities": ["code"]}
//!   ],
//!   "tasks": [
//!     {"name": "parser", "time": 2.5, "needs": ["code"]},
//!     {"name": "tests", "time": 1, "needs": ["test"], "after": ["parser"]},
//!     {"name": "report", "time": 0.5, "by": "Bob",
//!      "after": [{"task": "parser", "delay": 0.2}, "tests"]}
//!   ]
//! }
//! ```
//!
//! - Times and delays are in any unit you like. They are rounded to whole ticks, and `ticks` says how many
//!   of these a unit has (1,000 by default). A time above 0 is refused if it would be rounded to 0.
//! - `speed` is how much work an agent does per unit of time (1 by default).
//! - `by` names the only agent that may do a task.
//!
//! [`WrittenProject::check`] turns the text into a [`Project`], which has numbers instead of names.

use alloc::collections::BTreeMap;
use alloc::format;
use alloc::string::{String, ToString};
use alloc::vec::Vec;
use core::fmt;
use core::num::{NonZeroU32, NonZeroU64};

use serde::de::value::MapAccessDeserializer;
use serde::de::{self, MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};

use crate::capabilities::Capabilities;
use crate::coordination::dag::{Edge, GraphError, Task, TaskGraph};
use crate::coordination::schedule::Agent;

/// A project as written in JSON.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct WrittenProject {
    /// How many ticks a unit of time has.
    #[serde(default = "thousand")]
    pub ticks: NonZeroU64,
    /// The agents.
    #[serde(default)]
    pub agents: Vec<WrittenAgent>,
    /// The tasks.
    pub tasks: Vec<WrittenTask>,
}

/// An agent as written in JSON.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = "an agent: an object with `name`")]
pub struct WrittenAgent {
    /// The agent's name.
    pub name: String,
    /// The names of the agent's capabilities.
    #[serde(default)]
    pub capabilities: Vec<String>,
    /// How much work the agent does per unit of time.
    #[serde(default = "one")]
    pub speed: NonZeroU32,
}

/// A task as written in JSON.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a task: an object with `name` and `time`")]
pub struct WrittenTask {
    /// The task's name.
    pub name: String,
    /// How long an agent of speed 1 takes, in units of time. At least 0.
    pub time: f64,
    /// The names of the capabilities an agent needs to do it.
    #[serde(default)]
    pub needs: Vec<String>,
    /// The only agent that may do the task. By default, every agent with the right capabilities may.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub by: Option<String>,
    /// The tasks it depends on.
    #[serde(default)]
    pub after: Vec<After>,
}

/// A dependency on another task.
#[derive(Clone, PartialEq, Debug, Serialize)]
#[serde(untagged)]
pub enum After {
    /// The name of the task, if there is no delay.
    Task(String),
    /// The task, and the delay until its result arrives.
    Delayed {
        /// The name of the task.
        task: String,
        /// How long it takes to send the result to another agent, in units of time. At least 0.
        delay: f64,
    },
}

/// Written by hand for better error messages: a derived implementation would not name the field or the
/// value.
impl<'de> Deserialize<'de> for After {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        struct Either;

        #[derive(Deserialize)]
        #[serde(deny_unknown_fields)]
        struct Delayed {
            task: String,
            delay: f64,
        }

        impl<'de> Visitor<'de> for Either {
            type Value = After;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("the name of a task, or {\"task\": name, \"delay\": time}")
            }

            fn visit_str<E: de::Error>(self, task: &str) -> Result<After, E> {
                Ok(After::Task(task.into()))
            }

            fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<After, A::Error> {
                let Delayed { task, delay } = Delayed::deserialize(MapAccessDeserializer::new(map))?;
                Ok(After::Delayed { task, delay })
            }
        }

        from.deserialize_any(Either)
    }
}

/// A project after checking. Names have been replaced by numbers.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Project {
    /// How many ticks a unit of time has.
    pub ticks: NonZeroU64,
    /// The names of the capabilities, in alphabetical order. Capability `i` has the number `i`.
    ///
    /// Agents named in a task's `by` also have a capability of their own. These have higher numbers and no
    /// name.
    pub capabilities: Vec<String>,
    /// The names of the agents.
    pub agent_names: Vec<String>,
    /// The agents.
    pub agents: Vec<Agent>,
    /// The names of the tasks.
    pub task_names: Vec<String>,
    /// The tasks.
    pub graph: TaskGraph,
}

/// Why a project was refused. The message names the field and the value.
#[derive(Clone, PartialEq, Debug, thiserror::Error)]
pub enum ProjectError {
    /// There are too many capabilities.
    #[error("{place}: {count} capabilities are too many: the limit is {}", Capabilities::LIMIT)]
    TooManyCapabilities {
        /// The field that lists them.
        place: String,
        /// Their number.
        count: usize,
    },
    /// Two agents or two tasks have the same name.
    #[error("{place}: the name `{name}` is already taken")]
    Duplicate {
        /// The field.
        place: String,
        /// The name.
        name: String,
    },
    /// A task depends on a task that does not exist.
    #[error("{place}: task `{name}` does not exist")]
    UnknownTask {
        /// The field.
        place: String,
        /// The name.
        name: String,
    },
    /// A task is reserved for an agent that does not exist.
    #[error("{place}: agent `{name}` does not exist")]
    UnknownAgent {
        /// The field.
        place: String,
        /// The name.
        name: String,
    },
    /// A task needs a capability that no agent has.
    #[error("{place}: no agent has the capability `{name}`")]
    UnknownCapability {
        /// The field.
        place: String,
        /// The name.
        name: String,
    },
    /// A time is negative, not finite, or too long.
    #[error("{place}: {value} is not a valid time: it must be 0 or more, and less than 2^53 ticks")]
    Time {
        /// The field.
        place: String,
        /// The time.
        value: f64,
    },
    /// A time or delay is above 0, but would be rounded to 0 ticks.
    #[error(
        "{place}: {value} would be rounded to 0 for task `{task}`: a unit of time has only {ticks} ticks"
    )]
    TooShort {
        /// The field.
        place: String,
        /// The name of the task.
        task: String,
        /// The time or delay.
        value: f64,
        /// How many ticks a unit of time has.
        ticks: NonZeroU64,
    },
    /// Tasks depend on each other in a cycle.
    #[error("tasks: the dependencies form a cycle: `{}`", .names.join("`, `"))]
    Cycle {
        /// The names of the tasks. Each must end before the next one starts, and the last before the first.
        names: Vec<String>,
    },
    /// The graph is not valid for another reason.
    #[error("tasks: {0}")]
    Graph(GraphError),
}

fn thousand() -> NonZeroU64 {
    NonZeroU64::MIN.saturating_add(999)
}

const fn one() -> NonZeroU32 {
    NonZeroU32::MIN
}

impl WrittenProject {
    /// Checks the project and replaces names by numbers.
    ///
    /// # Errors
    /// [`ProjectError`] names the field and the value.
    pub fn check(&self) -> Result<Project, ProjectError> {
        let chosen = self.chosen();
        let capabilities = self.capabilities(chosen.len())?;
        let agent_names: Vec<_> = self.agents.iter().map(|agent| agent.name.clone()).collect();
        let task_names: Vec<_> = self.tasks.iter().map(|task| task.name.clone()).collect();
        let known_agents = places(&agent_names, "agents")?;
        let places = places(&task_names, "tasks")?;
        // The bit of the capability that only this agent has, or 0.
        let only = |name: &String| {
            let place = chosen.binary_search(&name.as_str());
            place.map_or(0, |place| 1 << (capabilities.len() + place))
        };
        let set = |names: &[String], place: &dyn Fn(usize) -> String| {
            names.iter().enumerate().try_fold(Capabilities::NONE, |set, (i, name)| {
                let unknown = || ProjectError::UnknownCapability { place: place(i), name: name.clone() };
                let number = capabilities.binary_search(name).map_err(|_| unknown())?;
                Ok(Capabilities::from_bits(set.bits() | 1 << number))
            })
        };
        let agent = |(i, it): (usize, &WrittenAgent)| {
            let place = |j| format!("agents[{i}].capabilities[{j}]");
            let bits = set(&it.capabilities, &place)?.bits() | only(&it.name);
            Ok(Agent { capabilities: Capabilities::from_bits(bits), speed: it.speed })
        };
        let agents = self.agents.iter().enumerate().map(agent).collect::<Result<_, _>>()?;
        let (mut tasks, mut edges) = (Vec::new(), Vec::new());
        for (to, task) in self.tasks.iter().enumerate() {
            let time = self.in_ticks(task, task.time, || format!("tasks[{to}].time"))?;
            let needs = set(&task.needs, &|i| format!("tasks[{to}].needs[{i}]"))?.bits();
            if let Some(name) = task.by.as_ref().filter(|name| !known_agents.contains_key(name.as_str())) {
                return Err(ProjectError::UnknownAgent {
                    place: format!("tasks[{to}].by"),
                    name: name.clone(),
                });
            }
            let by = task.by.as_ref().map_or(0, only);
            tasks.push(Task { time, needs: Capabilities::from_bits(needs | by) });
            for (i, after) in task.after.iter().enumerate() {
                let place = || format!("tasks[{to}].after[{i}]");
                let (name, delay) = match after {
                    After::Task(task) => (task, 0.0),
                    After::Delayed { task, delay } => (task, *delay),
                };
                let unknown = || ProjectError::UnknownTask { place: place(), name: name.clone() };
                let from = *places.get(name.as_str()).ok_or_else(unknown)?;
                let delay = self.in_ticks(task, delay, || place() + ".delay")?;
                edges.push(Edge { from, to, delay });
            }
        }
        let graph = TaskGraph::new(tasks, &edges).map_err(|error| match error {
            GraphError::Cycle(cycle) => {
                ProjectError::Cycle { names: cycle.0.iter().map(|task| task_names[*task].clone()).collect() }
            }
            error => ProjectError::Graph(error),
        })?;
        Ok(Project { ticks: self.ticks, capabilities, agent_names, agents, task_names, graph })
    }

    /// The agents named in any `by`, in alphabetical order.
    fn chosen(&self) -> Vec<&str> {
        let mut chosen: Vec<_> = self.tasks.iter().filter_map(|task| task.by.as_deref()).collect();
        chosen.sort_unstable();
        chosen.dedup();
        chosen
    }

    /// The names of all capabilities of the agents, or of those the tasks need if there are no agents.
    /// There must be room for `left` more.
    fn capabilities(&self, left: usize) -> Result<Vec<String>, ProjectError> {
        let had = self.agents.iter().flat_map(|agent| &agent.capabilities);
        let needed = self.tasks.iter().flat_map(|task| &task.needs);
        let (place, mut all): (_, Vec<_>) = match self.agents.is_empty() {
            true => ("tasks[].needs", needed.cloned().collect()),
            false => ("agents[].capabilities", had.cloned().collect()),
        };
        all.sort_unstable();
        all.dedup();
        let count = all.len() + left;
        if count > usize::from(Capabilities::LIMIT) {
            let place = if left == 0 { place.to_string() } else { format!("{place} and tasks[].by") };
            return Err(ProjectError::TooManyCapabilities { place, count });
        }
        Ok(all)
    }

    /// Converts a time or delay of the task to ticks, rounding half a tick up.
    fn in_ticks(
        &self,
        of: &WrittenTask,
        value: f64,
        place: impl FnOnce() -> String,
    ) -> Result<u64, ProjectError> {
        // Up to here, every whole number is exact as an f64 as well.
        const MOST: f64 = (1_u64 << 53) as f64;
        let ticks = value * self.ticks.get() as f64 + 0.5;
        if !(value >= 0.0 && ticks < MOST) {
            return Err(ProjectError::Time { place: place(), value });
        }
        if value > 0.0 && ticks < 1.0 {
            let (place, task) = (place(), of.name.clone());
            return Err(ProjectError::TooShort { place, task, value, ticks: self.ticks });
        }
        Ok(ticks as u64)
    }
}

/// Maps each name to its index, and refuses duplicates.
fn places<'a>(names: &'a [String], what: &str) -> Result<BTreeMap<&'a str, usize>, ProjectError> {
    let mut places = BTreeMap::new();
    for (i, name) in names.iter().enumerate() {
        if places.insert(name.as_str(), i).is_some() {
            return Err(ProjectError::Duplicate { place: format!("{what}[{i}].name"), name: name.clone() });
        }
    }
    Ok(places)
}
