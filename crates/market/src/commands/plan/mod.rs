//! Reads a file of tasks, and cuts it into requests.

mod context;
mod dependencies;
mod headings;
pub(super) mod json;
mod lists;
mod markdown;
mod marks;
mod order;
mod outline;
mod positions;
mod sections;
mod signs;
#[cfg(test)]
mod tests;
mod tokens;

use std::collections::BTreeMap;
use std::fs;
use std::io::{self, Read};

use althing::contract_net::plan::{PlanError, in_order};
use althing::contract_net::{Money, TaskId, Terms};
use althing_table::json::is_json;
use althing_table::text::{decode, quoted};
use anyhow::{Context, Result, bail, ensure};

use crate::http::BODY;
use crate::json::TaskRef;
use crate::wire::NewTask;
pub(super) use order::Order;

/// What a file says.
#[derive(Default)]
pub(super) struct Plan {
    pub(super) tasks: Vec<NewTask>,
    /// What the user should know about how it was read.
    pub(super) notes: Vec<String>,
}

/// The tasks of one request.
pub(super) struct Part {
    /// Where each one is in the plan.
    pub(super) indexes: Vec<usize>,
    pub(super) body: String,
}

/// The text of a file, or of standard input for `-`.
pub(super) fn read_text(file: &str) -> Result<String> {
    let (mut bytes, name) = (Vec::new(), if file == "-" { "standard input" } else { file });
    let read = if file == "-" {
        io::stdin().read_to_end(&mut bytes).map(drop)
    } else {
        fs::read(file).map(|it| bytes = it)
    };
    read.with_context(|| format!("cannot read {name}"))?;
    decode(&bytes).with_context(|| format!("cannot read {name}"))
}

/// Reads JSON or Markdown. The content decides which, because standard input has no name.
pub(super) fn parse(text: &str, order: Option<Order>) -> Result<Plan> {
    if is_json(text.trim_start().as_bytes()) {
        ensure!(
            order.is_none(),
            "`--order` is for plans in Markdown. In JSON, each task names its dependencies in `after`"
        );
        Ok(Plan { tasks: json::parse(text)?, notes: Vec::new() })
    } else {
        markdown::parse(text, order)
    }
}

/// Names a task for an error message. Its index and its line count from 0.
fn place(index: usize, title: &str, line: usize) -> String {
    let title = if title.trim().is_empty() { String::new() } else { format!(" ({})", quoted(title)) };
    format!("task {} of the plan{title}, in line {}", index + 1, line + 1)
}

/// As few requests as the limit on a body allows. The server sorts the tasks within a request, so only a plan that needs
/// several is sorted here.
pub(super) fn parts(tasks: &[NewTask]) -> Result<Vec<Part>> {
    let texts = tasks.iter().map(serde_json::to_string).collect::<Result<Vec<_>, _>>()?;
    let fits = texts.iter().map(|text| text.len() + 1).sum::<usize>() < BODY;
    let mut parts = Vec::<Part>::new();
    for index in if fits { (0..tasks.len()).collect() } else { sorted(tasks)? } {
        let text = &texts[index];
        match parts.last_mut().filter(|part| part.body.len() + text.len() < BODY) {
            Some(part) => {
                part.body.pop();
                part.body.extend([",", text, "]"]);
                part.indexes.push(index);
            }
            None => parts.push(Part { indexes: vec![index], body: format!("[{text}]") }),
        }
    }
    Ok(parts)
}

/// The indexes of the tasks, each after those whose keys it names.
fn sorted(tasks: &[NewTask]) -> Result<Vec<usize>> {
    let numbered = || tasks.iter().enumerate().map(|(index, task)| (TaskId::new(index as u64), task));
    let keys: BTreeMap<_, _> =
        numbered().rev().filter_map(|(index, task)| Some((task.key.as_ref()?, index))).collect();
    let within = |after: &TaskRef| match after {
        TaskRef::Key(key) => keys.get(key).copied(),
        TaskRef::Number(_) => None,
    };
    let terms = numbered()
        .map(|(index, task)| (index, Terms::new(Money::new(0)).after(task.after.iter().filter_map(within))));
    let terms: Vec<_> = terms.collect();
    match in_order(terms.iter().map(|(index, terms)| (*index, terms))) {
        Ok(order) => Ok(order.into_iter().map(|index| index.get() as usize).collect()),
        Err(PlanError::Cycle(task) | PlanError::UnknownDependency { task, .. }) => {
            bail!(
                "`{}` would wait for itself, directly or through other tasks",
                tasks[task.get() as usize].title
            )
        }
    }
}

/// The highest number in an `after` of a plan whose tasks are numbered in another order than they are listed.
pub(super) fn doubtful_number(tasks: &[NewTask], parts: &[Part]) -> Option<u64> {
    let is_reordered = !parts.iter().flat_map(|part| &part.indexes).is_sorted();
    let numbers = tasks.iter().flat_map(|task| &task.after).filter_map(|after| match after {
        TaskRef::Number(number) => Some(*number),
        TaskRef::Key(_) => None,
    });
    numbers.max().filter(|_| is_reordered)
}
