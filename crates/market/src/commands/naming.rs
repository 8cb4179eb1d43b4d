//! Tasks as people name them: by number or by key.

use std::collections::BTreeMap;
use std::convert::Infallible;

use anyhow::{Context, Result};
use axum::http::Method;
use serde_json::json;

use super::{tasks, warn};
use crate::client::{Client, Refused};
use crate::json::TaskRef;
use crate::wire::Posted;

/// Marks a key that would otherwise be read as a number.
const KEY_PREFIX: &str = "key:";

/// A text that is not a number is a key.
pub(super) fn task(name: &str) -> TaskRef {
    name.parse().map_or_else(|_| TaskRef::Key(name.into()), TaskRef::Number)
}

#[expect(clippy::unnecessary_wraps, reason = "clap wants a result")]
pub(super) fn argument(name: &str) -> Result<TaskRef, Infallible> {
    Ok(task(name))
}

/// The numbers of these tasks. If one is named by its key, this reads the whole list.
pub(super) async fn numbers(client: &Client, names: &[TaskRef]) -> Result<Vec<u64>> {
    let mut names = names.to_vec();
    disambiguate(client, &mut names).await?;
    let keys = names.iter().filter_map(|name| match name {
        TaskRef::Key(key) => Some((key.clone(), None)),
        TaskRef::Number(_) => None,
    });
    let mut found: BTreeMap<_, _> = keys.collect();
    if !found.is_empty() {
        tasks::for_each(client, |task| {
            if let Some(number) = task.summary.key.and_then(|key| found.get_mut(&key)) {
                *number = Some(task.summary.task);
            }
            Ok(())
        })
        .await?;
    }
    let number = |name: &TaskRef| match name {
        TaskRef::Number(number) => Ok(*number),
        TaskRef::Key(key) => found[key].with_context(|| format!("no task has the key `{key}`")),
    };
    names.iter().map(number).collect()
}

pub(super) async fn number(client: &Client, name: &TaskRef) -> Result<u64> {
    Ok(numbers(client, std::slice::from_ref(name)).await?[0])
}

/// Warns of each number that is also the key of another task. Removes the prefix `key:`, unless it is part of a key.
pub(super) async fn disambiguate(client: &Client, names: &mut [TaskRef]) -> Result<()> {
    for name in names {
        match name {
            TaskRef::Number(number) => {
                if let Some(other) = owner(client, &number.to_string()).await?.filter(|other| other != number)
                {
                    warn(&format!(
                        "`{number}` means task {number}. For task {other}, which has the key `{number}`, write {KEY_PREFIX}{number}"
                    ));
                }
            }
            TaskRef::Key(key) => {
                if let Some(rest) = key.strip_prefix(KEY_PREFIX)
                    && owner(client, key).await?.is_none()
                {
                    *key = rest.into();
                }
            }
        }
    }
    Ok(())
}

/// The task with this key. Only a post looks up a key without reading the whole list. This one never adds a task: either
/// the key is known, or the server refuses the dependency, because numbers begin at 1.
async fn owner(client: &Client, key: &str) -> Result<Option<u64>> {
    let probe = json!({ "title": "Look up a key", "key": key, "after": [0] });
    match client.call_raw::<Posted>(Method::POST, "/v1/tasks", probe.to_string()).await {
        Ok(posted) => Ok(posted.tasks.first().copied()),
        Err(error) if error.is::<Refused>() => Ok(None),
        Err(error) => Err(error),
    }
}
