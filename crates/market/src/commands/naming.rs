//! Tasks as people name them: by number or by key.

use std::collections::BTreeMap;

use anyhow::{Context, Result};
use axum::http::Method;
use serde_json::json;

use super::{tasks, warn};
use crate::client::{Client, Refused};
use crate::json::TaskRef;
use crate::wire::{NewTask, Posted};

/// Marks a key that would otherwise be read as a number.
const KEY_PREFIX: &str = "key:";

/// Keeps the text as it was written, because `007` may be a key too. [`disambiguate`] finds the numbers.
pub(super) fn task(name: &str) -> TaskRef {
    TaskRef::Key(name.into())
}

#[expect(clippy::unnecessary_wraps, reason = "clap wants a result")]
pub(super) fn argument(name: &str) -> Result<TaskRef, !> {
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

/// Reads digits as a number, with a warning if they are also the key of another task.
/// Removes the prefix `key:`, unless it is part of a key.
pub(super) async fn disambiguate(client: &Client, names: &mut [TaskRef]) -> Result<()> {
    for name in names {
        let TaskRef::Key(text) = name else { continue };
        if let Ok(number) = text.parse() {
            if let Some(other) = owner(client, text).await?.filter(|other| *other != number) {
                warn(&format!(
                    "`{text}` means task {number}. For task {other}, which has the key `{text}`, write {KEY_PREFIX}{text}"
                ));
            }
            *name = TaskRef::Number(number);
        } else if let Some(rest) = text.strip_prefix(KEY_PREFIX)
            && owner(client, text).await?.is_none()
        {
            *text = rest.into();
        }
    }
    Ok(())
}

/// Warns of the first dependency in a posted plan whose number is the key of another of its tasks.
pub(super) fn warn_of_unquoted_key(plan: &[NewTask], numbers: &[u64]) {
    let keys = plan.iter().zip(numbers).filter_map(|(task, number)| {
        let key = task.key.as_ref()?;
        Some((key.parse::<u64>().ok().filter(|it| it != number)?, (key, number)))
    });
    let keys: BTreeMap<_, _> = keys.collect();
    let doubtful = plan.iter().flat_map(|task| &task.after).find_map(|after| match after {
        TaskRef::Number(number) => keys.get_key_value(number),
        TaskRef::Key(_) => None,
    });
    if let Some((number, (key, other))) = doubtful {
        warn(&format!(
            "in `after`, {number} means task {number}. For task {other}, which has the key `{key}`, write \"{key}\""
        ));
    }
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
