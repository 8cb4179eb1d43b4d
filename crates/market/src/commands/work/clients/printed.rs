//! Finds errors and numbers at the end of a client's output.

use serde_json::{Deserializer, Value};

use crate::commands::work::program::Ended;
use crate::commands::work::streams::Tails;

pub(super) struct Printed<'a> {
    tails: &'a Tails,
    /// The JSON with which standard output ends, or else standard error. `null` if there is none.
    report: Value,
}

/// Where the report has counters, as a JSON Pointer.
#[derive(Clone, Copy)]
pub(super) enum Sum {
    /// In this object.
    Only(&'static str),
    /// In each field of this object: there is one for each model.
    Each(&'static str),
}

impl<'a> Printed<'a> {
    pub(super) fn of(Ended { output, tails, .. }: &'a Ended) -> Self {
        let is_complete = output.length == output.start.len() as u64;
        let stdout = str::from_utf8(&output.start).ok().filter(|_| is_complete).unwrap_or(&tails.stdout);
        Self { tails, report: last_json(stdout).or_else(|| last_json(&tails.stderr)).unwrap_or_default() }
    }

    /// The report's message at one JSON Pointer, with the HTTP status at the other in parentheses.
    pub(super) fn json_error(&self, message: &str, status: &str) -> Option<String> {
        // A wrapper can fail after the client has succeeded, and then the message is the model's answer.
        let message = self.report.pointer(message)?.as_str().filter(|_| self.report["is_error"] != false)?;
        Some(match self.report.pointer(status).and_then(Value::as_u64) {
            Some(status) if !message.contains(&format!("({status})")) => format!("{message} ({status})"),
            _ => message.into(),
        })
    }

    /// The last line of standard output, unless there is a report.
    pub(super) fn last_text_line(&self) -> Option<String> {
        self.tails.stdout.trim().lines().next_back().filter(|_| self.report.is_null()).map(Into::into)
    }

    /// The rest of standard error, after the last time that a line begins with `label`.
    pub(super) fn log_after(&self, label: &str) -> Option<&str> {
        suffixes(&self.tails.stderr).find_map(|rest| rest.strip_prefix(label))
    }

    /// The whole number after a label. Its thousands separator depends on the locale.
    pub(super) fn logged_number(&self, label: &str) -> Option<u64> {
        let line = self.log_after(label)?.lines().next()?;
        line.replace(|it: char| !it.is_alphanumeric(), "").parse().ok()
    }

    /// Adds the counters at these JSON Pointers. A missing one counts as 0.
    pub(super) fn sum(&self, place: Sum, counters: &[&str]) -> Option<u64> {
        let objects = match place {
            Sum::Only(pointer) => vec![self.report.pointer(pointer)?],
            Sum::Each(pointer) => self.report.pointer(pointer)?.as_object()?.values().collect(),
        };
        let values = objects.iter().flat_map(|object| counters.iter().filter_map(|it| object.pointer(it)));
        values.filter_map(Value::as_u64).try_fold(0, u64::checked_add)
    }
}

/// The last object that begins a line. Of a list of messages, it is the last one.
fn last_json(text: &str) -> Option<Value> {
    let json = suffixes(text).find(|rest| rest.starts_with('{') || rest.starts_with("[{"))?;
    match Deserializer::from_str(json).into_iter().next()?.ok()? {
        Value::Array(mut messages) => messages.pop(),
        object => Some(object),
    }
}

/// The text from the beginning of each line to its end, the shortest first.
fn suffixes(text: &str) -> impl Iterator<Item = &str> {
    text.rmatch_indices('\n').map(|(at, _)| &text[at + 1..]).chain([text])
}
