//! Reads JSON, and names the field if a value is wrong.

use std::fmt;

use althing_table::text::shortened;
use serde::de::DeserializeOwned;

/// Why some JSON is refused.
#[derive(Debug, thiserror::Error)]
pub(crate) struct Invalid {
    /// What is wrong, with the field but without the position.
    cause: String,
    line: usize,
    column: usize,
}

impl fmt::Display for Invalid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} at line {} column {}", self.cause, self.line, self.column)
    }
}

/// Tracking the field takes time, so only wrong JSON is read a second time for that.
pub(crate) fn from_json<T: DeserializeOwned>(json: &[u8]) -> Result<T, Invalid> {
    serde_json::from_slice(json).map_err(|error| {
        let (line, column, message) = (error.line(), error.column(), error.to_string());
        let cause = message.strip_suffix(&format!(" at line {line} column {column}")).unwrap_or(&message);
        let field = error.is_data().then(|| wrong_field::<T>(json)).flatten();
        let field = field.map(|field| format!(" (in `{}`)", shortened(&field, 100))).unwrap_or_default();
        Invalid { cause: format!("{cause}{field}"), line, column }
    })
}

fn wrong_field<T: DeserializeOwned>(json: &[u8]) -> Option<String> {
    let error =
        serde_path_to_error::deserialize::<_, T>(&mut serde_json::Deserializer::from_slice(json)).err()?;
    let (path, message) = (error.path().to_string(), error.inner().to_string());
    // The message about an unknown field names it already.
    (!matches!(&*path, "." | "?") && !message.starts_with("unknown field")).then_some(path)
}
