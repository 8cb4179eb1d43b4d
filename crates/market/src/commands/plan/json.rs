//! Reads a plan in JSON, with the tolerance and the messages of `althing plan`.

use std::collections::BTreeMap;

use althing_table::json::{self, JsonError};
use anyhow::{Context, Error, Result, anyhow, ensure};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::value::RawValue;
use serde_json::{Deserializer, Value};

use super::place;
use crate::payload::Payload;
use crate::service::check_task;
use crate::wire::{Changes, NewTask};

/// Reads objects that come one after another, or in arrays.
pub(super) fn parse(text: &str) -> Result<Vec<NewTask>> {
    let mut tasks = Vec::new();
    let mut values = Deserializer::from_str(text).into_iter::<&RawValue>();
    while let Some(value) = values.next() {
        let value = value.map_err(|error| syntax_error(text, values.byte_offset(), error))?;
        let several =
            if value.get().starts_with('[') { serde_json::from_str(value.get())? } else { vec![value] };
        for written in several.into_iter().map(RawValue::get) {
            let task = task(written).with_context(|| {
                let before = &text[..written.as_ptr().addr() - text.as_ptr().addr()];
                let fields: Value = serde_json::from_str(written).unwrap_or_default();
                let title = fields["title"].as_str().unwrap_or_default();
                place(tasks.len(), title, before.matches('\n').count())
            })?;
            tasks.push(task);
        }
    }
    Ok(tasks)
}

pub(in crate::commands) fn task(written: &str) -> Result<NewTask> {
    let task = serde_json::from_str(written).or_else(|_| {
        ensure!(written.starts_with('{'), "a task must be an object with a `title`");
        read_tolerantly(written).map(|(task, input)| NewTask { input, ..task })
    })?;
    check_task(&task)?;
    Ok(task)
}

/// Reads the changes of a task.
pub(in crate::commands) fn changes(written: &str) -> Result<Changes> {
    serde_json::from_str(written).or_else(|_| {
        let (changes, input): (Changes, _) = read_tolerantly(written)?;
        Ok(Changes { input: changes.input.and(Some(input)), ..changes })
    })
}

/// Takes `2.0` for 2. Also returns the input as it was written.
fn read_tolerantly<T: DeserializeOwned>(written: &str) -> Result<(T, Payload)> {
    #[derive(Deserialize)]
    struct Verbatim {
        #[serde(default)]
        input: Payload,
    }

    let task = json::read(written.as_bytes(), "the fields of a task").map_err(|error| {
        // Its position would count from the beginning of this task.
        let JsonError::Wrong { place, cause, .. } = error else { return error.into() };
        let range = format!("expected a whole number from {} to {}", i32::MIN, i32::MAX);
        let cause = cause.replace("expected i32", &range);
        if place == "top level" || cause.starts_with("unknown field") {
            anyhow!(cause)
        } else {
            anyhow!("{cause} (in `{place}`)")
        }
    })?;
    let Verbatim { input } = serde_json::from_str(written)?;
    Ok((task, input))
}

/// Explains why the value that begins at byte `start` is not JSON.
fn syntax_error(text: &str, start: usize, error: serde_json::Error) -> Error {
    let line = error.line();
    let column = error.column();
    if error.is_eof() {
        return JsonError::Truncated { line, column }.into();
    }
    // The shared reader takes only a single object.
    let object = format!("{{\"tasks\": {}}}", &text[start..]);
    match json::read::<BTreeMap<String, Value>>(object.as_bytes(), "`tasks`") {
        Err(JsonError::Wrong { place, cause, .. }) => JsonError::Wrong { place, cause, line, column }.into(),
        _ => Error::new(error).context("the tasks are not valid JSON"),
    }
}
