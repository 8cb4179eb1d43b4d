//! A task as the server hands it out, and as the program gets it.

use std::collections::BTreeMap;

use anyhow::{Context, Result};
use axum::http::StatusCode;
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::value::{RawValue, to_raw_value};

use super::attempt::Failed;
use super::link::{Link, is_refused};

/// A JSON object whose values stay as they were written.
type Fields = BTreeMap<String, Box<RawValue>>;

/// A task that belongs to this agent.
#[derive(Deserialize)]
pub(super) struct Task {
    #[serde(rename = "task")]
    pub(super) number: u64,
    pub(super) token: u64,
    /// The length of its lease.
    pub(super) seconds: u64,
    pub(super) time_limit: Option<u64>,
    #[serde(default)]
    pub(super) touches: Vec<IgnoredAny>,
    #[serde(default)]
    pub(super) subtasks: Vec<IgnoredAny>,
    #[serde(default)]
    pub(super) results: BTreeMap<u64, IgnoredAny>,
    pub(super) previous: Option<IgnoredAny>,
    #[serde(default)]
    omitted_results: Vec<u64>,
    /// The complete answer, on one line.
    #[serde(skip)]
    text: String,
}

impl Task {
    pub(super) fn parse(answer: &str) -> Result<Self> {
        let task = serde_json::from_str(answer).context("this is not a server of althing-market")?;
        Ok(Self { text: answer.replace('\n', " "), ..task })
    }

    /// The program's input: the server's answer, with the results that did not fit into it.
    pub(super) async fn input(&self, link: &Link) -> Result<String> {
        if self.omitted_results.is_empty() {
            return Ok(self.text.clone());
        }
        let mut fields: Fields = serde_json::from_str(&self.text)?;
        let mut results: BTreeMap<u64, Box<RawValue>> = fields
            .get("results")
            .map_or(Ok(BTreeMap::new()), |results| serde_json::from_str(results.get()))?;
        for &task in &self.omitted_results {
            let result = read(link, task).await?.remove("result");
            results.insert(task, result.ok_or_else(|| Failed(format!("the result of task {task} is gone")))?);
        }
        fields.remove("omitted_results");
        fields.insert("results".into(), to_raw_value(&results)?);
        Ok(serde_json::to_string(&fields)?.replace('\n', " "))
    }
}

/// Adds the field `next` at the end of a program's input, and leaves the rest as it was written.
pub(super) fn with_next(input: &str, next: &str) -> Result<String> {
    let fields = input.trim_end().strip_suffix('}').context("the server's task is not a JSON object")?;
    Ok(format!("{fields},\"next\":{}}}", to_raw_value(next)?))
}

/// A task that the list has forgotten has no fields.
async fn read(link: &Link, task: u64) -> Result<Fields> {
    match link.get(&format!("/v1/tasks/{task}")).await {
        Err(error) if is_refused(&error, StatusCode::NOT_FOUND) => Ok(Fields::new()),
        fields => fields,
    }
}
