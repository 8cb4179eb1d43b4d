//! Reads and checks the file of a [`Market`]. `althing auction --help` describes its fields.

use std::collections::{BTreeMap, BTreeSet, VecDeque, btree_map};
use std::fmt;
use std::num::NonZeroU32;

use althing::Capabilities;
use althing::contract_net::plan::{self, PlanError};
use althing::contract_net::{Money, Ratio, TaskId, Terms};
use althing_table::json::{self, JsonError};
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;
use serde::de::value::{MapAccessDeserializer, SeqAccessDeserializer};
use serde::de::{self, MapAccess, SeqAccess, Unexpected, Visitor};
use serde::{Deserialize, Deserializer};
use serde_json::Value;

use super::market::{Agent, Market, Task};
use crate::spelling::{self, TwoSpellings};
use crate::text::{listed, quoted};

/// Each agent has a cost for each task. More of them would not fit into memory.
const MOST_COSTS: usize = 128_000_000;
const MOST_TASKS: usize = 1_000_000;
/// How often agents may be asked again because a reserve has grown, in total over all agents and tasks.
const MOST_RAISES: u64 = 10_000_000;

/// Reads a market. `seed` is used to draw the costs that are given as a range.
pub fn read(text: &[u8], seed: u64) -> Result<Market, MarketError> {
    let input: MarketInput =
        json::read(text, "`agents` and `tasks`").map_err(|error| refusal(error, text))?;
    input.check(seed)
}

/// Advice on the syntax or the encoding would mislead someone who has passed a table or a workbook.
fn refusal(error: JsonError, text: &[u8]) -> MarketError {
    let is_other_format = match error {
        JsonError::Empty { .. } => false,
        JsonError::Text(_) => true,
        _ => !text.contains(&b'{') && serde_json::from_slice::<de::IgnoredAny>(text).is_err(),
    };

    if is_other_format && !json::is_json(text) { MarketError::NotJson } else { MarketError::Json(error) }
}

/// Why a market is refused. The message is one line that names the field and the value.
#[derive(Debug, thiserror::Error)]
pub enum MarketError {
    #[error(transparent)]
    Json(JsonError),
    #[error(
        "this is not JSON in UTF-8; `auction` reads no tables, only a JSON object with `agents` and `tasks`; \
         `althing auction --help` has an example"
    )]
    NotJson,
    #[error(transparent)]
    Spelling(TwoSpellings),
    #[error("{place}: there are {count}, but the limit is {most}")]
    TooMany { place: &'static str, count: usize, most: usize },
    #[error("{place}: at least one is required")]
    None { place: &'static str },
    #[error("{place}: {} is used twice", quoted(.name))]
    Duplicate { place: String, name: String },
    #[error("{place}: {} does not exist; choose from: {}", quoted(.name), listed(.known))]
    Unknown { place: String, name: String, known: Vec<String> },
    #[error("{place}: {value} {reason}")]
    Number { place: String, value: String, reason: String },
    #[error("{place}: {} depends on itself", quoted(.name))]
    Itself { place: String, name: String },
    #[error("{place}: {} depend on each other", listed(.names))]
    Cycle { place: String, names: Vec<String> },
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "an object with `agents` and `tasks`")]
struct MarketInput {
    capabilities: Option<Vec<String>>,
    agents: Vec<AgentInput>,
    tasks: Vec<TaskInput>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "an object with `name`, `capabilities` and `cost`")]
struct AgentInput {
    name: String,
    capabilities: Vec<String>,
    #[serde(deserialize_with = "cost")]
    cost: Cost,
    #[serde(default)]
    fixed: u64,
    #[serde(default = "one")]
    speed: u32,
    #[serde(default = "one")]
    capacity: u32,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Cost {
    min: u64,
    max: u64,
}

/// Reads a number or a range. An untagged enum would be shorter, but its errors do not name the wrong value.
fn cost<'de, D: Deserializer<'de>>(from: D) -> Result<Cost, D::Error> {
    struct Either;

    impl<'de> Visitor<'de> for Either {
        type Value = Cost;

        fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str("a whole number of 0 or more, or a range {\"min\": .., \"max\": ..}")
        }

        fn visit_u64<E>(self, known: u64) -> Result<Cost, E> {
            Ok(Cost { min: known, max: known })
        }

        fn visit_seq<A: SeqAccess<'de>>(self, seq: A) -> Result<Cost, A::Error> {
            let seq = Value::deserialize(SeqAccessDeserializer::new(seq))?;
            Err(de::Error::invalid_type(Unexpected::Other(&seq.to_string()), &self))
        }

        fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<Cost, A::Error> {
            Cost::deserialize(MapAccessDeserializer::new(map))
        }
    }

    from.deserialize_any(Either)
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "an object with `name`, `needs`, `work` and `value`")]
struct TaskInput {
    name: String,
    needs: Vec<String>,
    work: u64,
    value: u64,
    reserve: Option<u64>,
    #[serde(default = "no_escalation")]
    escalation: (u32, u32),
    rounds: Option<u32>,
    #[serde(default)]
    after: Vec<String>,
}

const fn one() -> u32 {
    1
}

const fn no_escalation() -> (u32, u32) {
    (1, 1)
}

impl MarketInput {
    fn check(self, seed: u64) -> Result<Market, MarketError> {
        let most_agents = MOST_COSTS / self.tasks.len().clamp(1, MOST_TASKS);
        for (place, count, most) in
            [("agents", self.agents.len(), most_agents), ("tasks", self.tasks.len(), MOST_TASKS)]
        {
            if count == 0 {
                return Err(MarketError::None { place });
            }
            if count > most {
                return Err(MarketError::TooMany { place, count, most });
            }
        }
        let capabilities = self.capabilities()?;
        let known = index(&capabilities, |place| format!("capabilities[{place}]"))?;
        let names: Vec<_> = self.agents.iter().map(|agent| agent.name.clone()).collect();
        index(&names, |place| format!("agents[{place}].name"))?;
        no_more_work_than_time(&self.tasks)?;
        let (tasks, places) = in_order(self.tasks, &known)?;
        let agent = |(number, agent): (usize, AgentInput)| agent.check(number, &known, &tasks, seed);
        let agents = self.agents.into_iter().enumerate().map(agent).collect::<Result<Vec<_>, _>>()?;
        no_endless_raises(&tasks, &agents, &places)?;
        Ok(Market { capabilities, agents, tasks })
    }

    /// The listed capabilities. Without a list, all that agents and tasks mention.
    fn capabilities(&self) -> Result<Vec<String>, MarketError> {
        let had = || self.agents.iter().flat_map(|agent| &agent.capabilities);
        let (place, names) = match &self.capabilities {
            Some(names) => ("capabilities", names.clone()),
            None => {
                let all: BTreeSet<_> = had().chain(self.tasks.iter().flat_map(|task| &task.needs)).collect();
                spelling::check(all.iter().copied()).map_err(MarketError::Spelling)?;
                ("agents[].capabilities", all.into_iter().cloned().collect())
            }
        };
        let most = usize::from(Capabilities::LIMIT);
        if names.len() > most {
            return Err(MarketError::TooMany { place, count: names.len(), most });
        }
        Ok(names)
    }
}

/// Makes sure that every time in the simulation fits into `u64`. No time exceeds the total work plus one unit per
/// task, and a lease is a few times as long.
fn no_more_work_than_time(tasks: &[TaskInput]) -> Result<(), MarketError> {
    const MOST: u64 = u64::MAX / 8;
    let mut total = 0_u64;
    for (number, task) in tasks.iter().enumerate() {
        total = total.saturating_add(task.work).saturating_add(1);
        if total > MOST {
            let (place, value) = (format!("tasks[{number}].work"), task.work.to_string());
            let reason = format!("brings the total work above the limit, {MOST}");
            return Err(MarketError::Number { place, value, reason });
        }
    }
    Ok(())
}

/// Limits the rounds in which a reserve is still too low, because each of them asks every agent who can do the
/// task. `places` has the index of each task in the file.
fn no_endless_raises(tasks: &[Task], agents: &[Agent], places: &[usize]) -> Result<(), MarketError> {
    let mut left = MOST_RAISES;
    for (number, (task, place)) in tasks.iter().zip(places).enumerate() {
        let costs = agents.iter().filter_map(|agent| agent.costs[number]);
        let Some(least) = costs.clone().min() else { continue };
        let able = costs.count() as u64;
        let Terms { mut reserve, escalation, rounds, .. } = task.terms;
        for _ in 1..rounds.get() {
            let raised = escalation.raise(reserve);
            if reserve >= least || raised == reserve {
                break;
            }
            reserve = raised;
            left = left.checked_sub(able).ok_or_else(|| {
                let (numerator, denominator) = escalation.into();
                let (offered, least) = (task.terms.reserve.get(), least.get());
                let reason = format!(
                    "raises the reserve too slowly: from {offered} to the lowest cost, {least}, agents would be \
                     asked more than {MOST_RAISES} times"
                );
                let value = format!("[{numerator}, {denominator}]");
                MarketError::Number { place: format!("tasks[{place}].escalation"), value, reason }
            })?;
        }
    }
    Ok(())
}

/// The index of each name. No name may be used twice.
fn index(names: &[String], place: impl Fn(usize) -> String) -> Result<BTreeMap<String, usize>, MarketError> {
    let mut index = BTreeMap::new();
    for (i, name) in names.iter().enumerate() {
        match index.entry(name.clone()) {
            btree_map::Entry::Vacant(free) => free.insert(i),
            btree_map::Entry::Occupied(_) => {
                return Err(MarketError::Duplicate { place: place(i), name: name.clone() });
            }
        };
    }
    Ok(index)
}

fn find(known: &BTreeMap<String, usize>, name: &str, place: &str) -> Result<usize, MarketError> {
    known.get(name).copied().ok_or_else(|| {
        let (place, name) = (place.to_owned(), name.to_owned());
        MarketError::Unknown { place, name, known: known.keys().cloned().collect() }
    })
}

fn set(known: &BTreeMap<String, usize>, names: &[String], place: &str) -> Result<Capabilities, MarketError> {
    let mut bits = 0;
    for name in names {
        bits |= 1_u64 << find(known, name, place)?;
    }
    Ok(Capabilities::from_bits(bits))
}

fn positive(value: u32, place: impl Fn() -> String) -> Result<NonZeroU32, MarketError> {
    let reason = || "is too small: it must be at least 1".to_owned();
    let refused = || MarketError::Number { place: place(), value: value.to_string(), reason: reason() };
    NonZeroU32::new(value).ok_or_else(refused)
}

impl AgentInput {
    fn check(
        self,
        number: usize,
        known: &BTreeMap<String, usize>,
        tasks: &[Task],
        seed: u64,
    ) -> Result<Agent, MarketError> {
        let place = |field: &str| format!("agents[{number}].{field}");
        let capabilities = set(known, &self.capabilities, &place("capabilities"))?;
        // Each agent has its own random stream, so that its costs do not depend on the other agents.
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        random.set_stream(number as u64);
        let Cost { min, max } = self.cost;
        if min > max {
            let (value, reason) = (min.to_string(), format!("is more than `max`, {max}"));
            return Err(MarketError::Number { place: place("cost.min"), value, reason });
        }
        let mut cost = |task: &Task| {
            let each = random.random_range(min..=max);
            if !capabilities.covers(task.terms.needs) {
                return Ok(None);
            }
            let cost = each.checked_mul(task.work).and_then(|cost| cost.checked_add(self.fixed));
            let cost = cost.ok_or_else(|| {
                let (work, name, fixed) = (task.work, quoted(&task.name), self.fixed);
                let reason =
                    format!("per unit, for {work} units of {name} and {fixed} fixed, exceeds {}", u64::MAX);
                MarketError::Number { place: place("cost"), value: each.to_string(), reason }
            })?;
            Ok(Some(Money::new(cost)))
        };
        let costs = tasks.iter().map(&mut cost).collect::<Result<_, _>>()?;
        let (capacity, speed) =
            (positive(self.capacity, || place("capacity"))?, positive(self.speed, || place("speed"))?);
        Ok(Agent { name: self.name, capabilities, capacity, costs, speed })
    }
}

/// Moves each task behind its dependencies, and otherwise keeps the order of the file. Also returns the index
/// of each task in the file.
fn in_order(
    tasks: Vec<TaskInput>,
    known: &BTreeMap<String, usize>,
) -> Result<(Vec<Task>, Vec<usize>), MarketError> {
    let names: Vec<_> = tasks.iter().map(|task| task.name.clone()).collect();
    let places = index(&names, |place| format!("tasks[{place}].name"))?;
    let tasks = tasks.into_iter().enumerate().map(|(number, task)| task.check(number, known, &places));
    let tasks = tasks.collect::<Result<Vec<_>, _>>()?;
    let numbered = tasks.iter().zip(0..).map(|(task, number)| (TaskId::new(number), &task.terms));
    let order = plan::in_order(numbered).map_err(|error| match error {
        PlanError::Cycle(task) => cycle(&tasks, place(task)),
        PlanError::UnknownDependency { .. } => unreachable!("every dependency was looked up"),
    })?;
    // From here on, the number of a task is its index in this order.
    let ids: BTreeMap<_, _> = order.iter().copied().zip((0..).map(TaskId::new)).collect();
    let mut tasks: BTreeMap<_, _> =
        tasks.into_iter().zip(0..).map(|(task, number)| (ids[&TaskId::new(number)], task)).collect();
    for task in tasks.values_mut() {
        task.terms.after = task.terms.after.iter().map(|after| ids[after]).collect();
    }
    Ok((tasks.into_values().collect(), order.into_iter().map(place).collect()))
}

fn place(task: TaskId) -> usize {
    task.get() as usize
}

/// The error for a cycle of dependencies. It names the tasks of a shortest cycle through this task.
fn cycle(tasks: &[Task], on: usize) -> MarketError {
    let field = format!("tasks[{on}].after");
    // For each task that was reached, the task it was reached from.
    let (mut next, mut from) = (VecDeque::from([on]), BTreeMap::new());
    while let Some(task) = next.pop_front() {
        for after in tasks[task].terms.after.iter().map(|after| place(*after)) {
            if let btree_map::Entry::Vacant(free) = from.entry(after) {
                free.insert(task);
                next.push_back(after);
            }
        }
    }
    let mut path: Vec<_> = std::iter::successors(from.get(&on), |task| from.get(task))
        .take_while(|task| **task != on)
        .map(|task| tasks[*task].name.clone())
        .collect();
    path.push(tasks[on].name.clone());
    path.reverse();
    match path.pop() {
        Some(name) if path.is_empty() => MarketError::Itself { place: field, name },
        last => MarketError::Cycle { place: field, names: path.into_iter().chain(last).collect() },
    }
}

impl TaskInput {
    fn check(
        self,
        number: usize,
        known: &BTreeMap<String, usize>,
        places: &BTreeMap<String, usize>,
    ) -> Result<Task, MarketError> {
        let place = |field: &str| format!("tasks[{number}].{field}");
        let found = |name: &String| Ok(TaskId::new(find(places, name, &place("after"))? as u64));
        let after = self.after.iter().map(found).collect::<Result<Vec<_>, _>>()?;
        let needs = set(known, &self.needs, &place("needs"))?;
        let (numerator, denominator) = self.escalation;
        let escalation = Ratio::new(numerator, denominator).map_err(|refused| MarketError::Number {
            place: place("escalation"),
            value: format!("[{numerator}, {denominator}]"),
            reason: format!("is invalid: {refused}"),
        })?;
        let reserve = Money::new(self.reserve.unwrap_or(self.value));
        let terms = Terms::new(Money::new(self.value)).needing(needs).after(after);
        let rounds =
            self.rounds.map_or(Ok(NonZeroU32::MAX), |rounds| positive(rounds, || place("rounds")))?;
        Ok(Task { name: self.name, work: self.work, terms: terms.offered(reserve, escalation, rounds) })
    }
}
