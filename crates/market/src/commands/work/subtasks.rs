//! The file in which a program can leave subtasks.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::Path;

use serde_json::Deserializer;
use serde_json::value::{RawValue, to_raw_value};
use tempfile::{NamedTempFile, TempPath};

use super::own_tokens;
use crate::commands::plan;
use crate::http::BODY;
use crate::wire::NewTask;

/// The variable that tells a program the file's path.
pub(super) const VARIABLE: &str = "ALTHING_SUBTASKS";

/// Chooses the file, which is removed with the returned value. A coding client may write only in its `workspace`. There, the
/// file exists only once the client writes it, so that it cannot slip into a commit.
pub(super) fn file(workspace: Option<&Path>) -> io::Result<TempPath> {
    match workspace {
        Some(folder) => {
            TempPath::try_from_path(folder.join(format!("althing-subtasks-{:08x}.json", fastrand::u32(..))))
        }
        None => NamedTempFile::with_prefix("althing-subtasks-").map(NamedTempFile::into_temp_path),
    }
}

/// Reads JSON objects one after another, or arrays of them. The server judges their fields.
pub(super) fn read(file: &Path) -> Result<Vec<Box<RawValue>>, String> {
    let text = match fs::metadata(file) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Vec::new()),
        Ok(it) if !it.is_file() => return Err("it is not a regular file".into()),
        Ok(it) if it.len() > BODY as u64 => {
            return Err(format!("it has more than {BODY} bytes"));
        }
        Ok(_) | Err(_) => fs::read_to_string(file).map_err(|error| error.to_string())?,
    };
    let text = own_tokens::masked(&text);
    let mut tasks = Vec::new();
    for value in Deserializer::from_str(text.trim_start_matches('\u{feff}')).into_iter::<Box<RawValue>>() {
        let value = value.map_err(|error| format!("it is not JSON: {error}"))?;
        match serde_json::from_str::<Vec<_>>(value.get()) {
            Ok(several) => tasks.extend(several),
            Err(_) => tasks.push(value),
        }
    }
    Ok(tasks.into_iter().map(|task| repaired(&task).unwrap_or(task)).collect())
}

/// Rewrites numbers such as `2.0` as integers, which the server requires.
fn repaired(task: &RawValue) -> Option<Box<RawValue>> {
    serde_json::from_str::<NewTask>(task.get()).err()?;
    to_raw_value(&plan::json::task(task.get()).ok()?).ok()
}

#[cfg(test)]
mod tests {
    #[test]
    fn whole_numbers_may_have_a_point() {
        let file = super::file(None).expect("there is room");
        std::fs::write(&file, r#"{"title": "a", "priority": 2.0, "input": 3.0}"#).expect("there is room");
        let tasks = super::read(&file).expect("it is JSON");
        let task: serde_json::Value = serde_json::from_str(tasks[0].get()).expect("it is JSON");
        assert_eq!(format!("{} {}", task["priority"], task["input"]), "2 3.0");
    }
}
