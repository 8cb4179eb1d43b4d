//! Translates the recordings of release 0.11.0 and earlier into today's requests, answers and timers.
//!
//! Those releases wrapped each request and answer, and put its options and details into a field `more`. Some answers looked
//! alike, and only their requests tell them apart. So a `Deserialize` cannot translate them, but one pass over a file can.
//!
//! Nothing here validates a line. If a line is malformed, so is its translation, and the audit reports it.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufRead, BufReader, BufWriter, Write};
use std::path::Path;

use althing::task_market::server::DEFAULT_KIND;
use serde_json::{Value, json};
use tempfile::{NamedTempFile, TempPath};

/// Each line that needs a translation contains one of these.
const MARKERS: [&str; 2] = [r#""more":{"#, r#""purpose":{"list":"#];

/// Names and other texts had the same refusal. Only names had these limits, in bytes.
const NAME_LIMITS: [u64; 2] = [1_000, 4_096];

/// Writes a temporary translation with the same line numbers. Returns `None` if the file needs none, or cannot be read.
pub(super) fn translate(file: &Path) -> io::Result<Option<TempPath>> {
    let lines = || File::open(file).map(|file| BufReader::new(file).split(b'\n'));
    if !lines().is_ok_and(|lines| lines.map_while(Result::ok).any(|line| is_old(&line))) {
        return Ok(None);
    }

    let (copy, path) = NamedTempFile::new()?.into_parts();
    let mut copy = BufWriter::new(copy);
    let mut original = BufReader::new(File::open(file)?);
    let mut translator = Translator::default();
    let mut line = Vec::new();
    while original.read_until(b'\n', &mut line)? > 0 {
        // A crash can leave an incomplete last line, which the audit recognises by its missing end.
        if line.ends_with(b"\n")
            && is_old(&line)
            && let Ok(mut json) = serde_json::from_slice(&line)
        {
            translator.line(&mut json);
            writeln!(copy, "{json}")?;
        } else {
            copy.write_all(&line)?;
        }
        line.clear();
    }
    copy.flush()?;
    Ok(Some(path))
}

fn is_old(line: &[u8]) -> bool {
    str::from_utf8(line).is_ok_and(|line| MARKERS.iter().any(|marker| line.contains(marker)))
}

#[derive(Default)]
struct Translator {
    /// The requests without an answer, by their numbers.
    unanswered: BTreeMap<u64, Asked>,
}

/// A request whose old answer could also belong to another request.
#[derive(Clone, Copy, PartialEq)]
enum Asked {
    Deliver,
    EmptySplit,
    Retry,
    Head,
    Profiles,
}

impl Translator {
    fn line(&mut self, line: &mut Value) {
        // An answer can be in the same line as its request, which must be seen first.
        for part in ["event", "effects"] {
            if let Some(part) = line.get_mut(part) {
                self.visit(part);
            }
        }
    }

    fn visit(&mut self, json: &mut Value) {
        match json {
            Value::Array(items) => match items.as_mut_slice() {
                [Value::Number(number), old] if old.get("more").is_some() => {
                    *old = self.request_or_answer(number.as_u64().unwrap_or_default(), old.take());
                }
                items => items.iter_mut().for_each(|item| self.visit(item)),
            },
            Value::Object(fields) => {
                if let Some(purpose) = fields.get_mut("purpose")
                    && let Some(inner) = purpose.get_mut("list")
                {
                    *purpose = inner.take();
                }
                fields.values_mut().for_each(|field| self.visit(field));
            }
            Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
        }
    }

    fn request_or_answer(&mut self, number: u64, old: Value) -> Value {
        let more = &old["more"];
        let asked = self.unanswered.remove(&number);
        if let Some(old_answer) = old.get("answer") {
            return answer(old_answer, more, asked);
        }

        let request =
            request(more.get("action").filter(|action| !action.is_null()).unwrap_or(&old["request"]), more);
        let asked = match variant(&request) {
            ("deliver", _) => Some(Asked::Deliver),
            ("split", split) if items(&split["subtasks"]).is_empty() => Some(Asked::EmptySplit),
            ("retry", _) => Some(Asked::Retry),
            ("head", _) => Some(Asked::Head),
            ("profiles", _) => Some(Asked::Profiles),
            _ => None,
        };
        if let Some(asked) = asked {
            self.unanswered.insert(number, asked);
        }
        json!({ "request": request, "now": or(&more["now"], json!(0)) })
    }
}

fn request(old: &Value, more: &Value) -> Value {
    let report = &more["report"];
    let (name, body) = variant(old);
    let body = match name {
        "post" => postings(body, more),
        "ask" => extended(body, json!({ "until": more["until"], "bids": or(&more["bids"], json!({})) })),
        "deliver" => json!({ "holding": body[0], "result": body[1], "report": report }),
        "give_back" => extended(body, json!({ "report": report })),
        "split" => {
            let subtasks = postings(&body[1], more);
            json!({ "holding": body[0], "subtasks": subtasks, "note": body[2], "report": report })
        }
        "list" => extended(body, json!({ "only": items(&more["only"]) })),
        _ => return old.clone(),
    };
    json!({ name: body })
}

fn postings(old: &Value, more: &Value) -> Value {
    let posting = |(index, posting): (usize, &Value)| {
        let priority = or(&more["priorities"][index], json!(0));
        let kind = or(&more["kinds"][index], json!(DEFAULT_KIND));
        extended(posting, json!({ "priority": priority, "kind": kind }))
    };
    items(old).iter().enumerate().map(posting).collect()
}

fn answer(old: &Value, more: &Value, asked: Option<Asked>) -> Value {
    let work = |(index, work): (usize, &Value)| {
        extended(work, json!({ "briefing": more["briefings"][index], "lease": more["lease"] }))
    };
    let view = |(index, view): (usize, &Value)| {
        let wait = items(&more["waits"]).iter().find(|wait| wait[0] == view["task"]);
        extended(view, json!({ "details": more["details"][index], "waits_until": wait.map(|wait| &wait[1]) }))
    };

    match variant(old) {
        ("posted", tasks) if asked == Some(Asked::Retry) => json!({ "revived": tasks }),
        ("posted", tasks) => json!({ "posted": { "tasks": tasks, "known": items(&more["known"]) } }),
        ("work", body) => json!({ "work": work((0, body)) }),
        ("no_work", _) if more["is_pending"] == true => json!("pending"),
        ("busy", works) => json!({ "busy": Value::from_iter(items(works).iter().enumerate().map(work)) }),
        ("renewed", _) => json!({ "renewed": { "lease": more["lease"] } }),
        ("task", body) => json!({ "task": { "view": view((0, body)), "usage": more["usage"] } }),
        ("tasks", _) if asked == Some(Asked::Head) => json!({ "head": more["head"] }),
        ("tasks", _) if asked == Some(Asked::Profiles) => json!({ "profiles": more["profiles"] }),
        ("tasks", page) => {
            let tasks: Value = items(&page["tasks"]).iter().enumerate().map(view).collect();
            let added = json!({ "tasks": tasks, "counts": more["counts"], "usage": more["usage"] });
            json!({ "tasks": extended(page, added) })
        }
        ("refused", body) => json!({ "refused": refusal(body, more, asked) }),
        _ => old.clone(),
    }
}

/// The real cause was in `rejection` or `exceeded`, if the old answer had one of them.
fn refusal(old: &Value, more: &Value, asked: Option<Asked>) -> Value {
    let usage = &more["usage"];
    match (variant(&more["rejection"]), more["exceeded"].as_str()) {
        (_, Some("bytes")) => json!({ "no_room_for_tasks": usage }),
        (_, Some("results")) => json!({ "no_room_for_result": usage }),
        (_, Some("agents")) => json!({ "no_room_for_agent": usage }),
        (_, Some("waiting")) => json!({ "no_room_to_wait": usage }),
        (("in_progress", task), _) if asked == Some(Asked::Deliver) => json!({ "merge_promised": task }),
        (("failed_dependency", tasks), _) => json!({ "retry_blocked": tasks }),
        (("subtask_count", _), _) if asked == Some(Asked::EmptySplit) => json!("empty_split"),
        (("subtask_count", _), _) => json!("too_many_subtasks"),
        _ if NAME_LIMITS.iter().any(|limit| old["too_long"]["most"] == *limit) => {
            json!({ "name_too_long": old["too_long"] })
        }
        _ => or(&more["rejection"], old.clone()),
    }
}

/// The name and the content of an enum's variant.
fn variant(json: &Value) -> (&str, &Value) {
    match json.as_object().and_then(|fields| fields.iter().next()) {
        Some((name, body)) => (name, body),
        None => (json.as_str().unwrap_or_default(), &Value::Null),
    }
}

/// An object with these fields added or replaced.
fn extended(object: &Value, added: Value) -> Value {
    let mut object = object.clone();
    if let (Value::Object(fields), Value::Object(added)) = (&mut object, added) {
        fields.extend(added);
    }
    object
}

fn items(array: &Value) -> &[Value] {
    array.as_array().map_or(&[], Vec::as_slice)
}

fn or(json: &Value, default: Value) -> Value {
    if json.is_null() { default } else { json.clone() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_name_is_told_from_a_long_text_by_its_limit() {
        for (most, cause) in [(1_000, "name_too_long"), (4_096, "name_too_long"), (262_144, "too_long")] {
            let lengths = json!({ "bytes": 300_000, "most": most });
            let translated = refusal(&json!({ "too_long": lengths }), &json!({}), None);
            assert_eq!(translated, json!({ cause: lengths }));
        }
    }
}
