//! Reads JSON that people write by hand. Every error is one line that names the field and the cause.

mod causes;
mod numbers;

use serde::de::DeserializeOwned;
use serde_json::error::Category;

use crate::text::{decode, limited, one_line};

/// Why the input is refused.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
#[allow(missing_docs, reason = "each message explains its variant and its fields")]
pub enum JsonError {
    /// The input is too long, or is not text.
    #[error(transparent)]
    Text(#[from] crate::Error),
    #[error("the input is empty; it must be an object with {fields}")]
    Empty { fields: &'static str },
    #[error("the input is a list; it must be an object with {fields}")]
    List { fields: &'static str },
    #[error("the JSON is cut off at line {line}, column {column}")]
    Truncated { line: usize, column: usize },
    /// Invalid JSON, or a field that is missing, unknown or has a wrong value.
    #[error("{}: {} at line {line}, column {column}", one_line(.place), one_line(.cause))]
    Wrong { place: String, cause: String, line: usize, column: usize },
}

/// Whether a file is meant as JSON rather than as a table, even if a comment or a code fence comes first.
pub fn is_json(bytes: &[u8]) -> bool {
    let (start, ..) = encoding_rs::UTF_8.decode(&bytes[..bytes.len().min(1 << 16)]);
    let is_preamble =
        |line: &&str| line.is_empty() || ["#", "//", "```"].iter().any(|it| line.starts_with(it));
    let first = start.split(['\n', '\r']).map(str::trim).find(|line| !is_preamble(line)).unwrap_or_default();
    // A title such as `[Draft] Plan` or `{x} plan` is not JSON.
    let goes_on = |open: char, next: &[char]| {
        first.strip_prefix(open).is_some_and(|it| it.is_empty() || it.trim_start().starts_with(next))
    };
    goes_on('[', &['{', '[', ']', '"'])
        || first.starts_with("/*")
        || goes_on('{', &['"', '}'])
        || (first.starts_with('{') && first.contains(':'))
}

/// Reads an object. `fields` names the required ones, for the error message.
///
/// # Errors
/// [`JsonError`] names the field, the cause and the position.
pub fn read<T: DeserializeOwned>(bytes: &[u8], fields: &'static str) -> Result<T, JsonError> {
    let text = numbers::with_plain_integers(&decode(limited(bytes)?)?);
    if text.trim().is_empty() {
        return Err(JsonError::Empty { fields });
    }
    let mut json = serde_json::Deserializer::from_str(&text);
    let read = serde_path_to_error::deserialize(&mut json).map_err(|error| {
        let place = match error.path().to_string().as_str() {
            _ if text.trim_start().starts_with('[') => return JsonError::List { fields },
            "." | "?" => "top level".to_owned(),
            place => place.trim_end_matches(".?").to_owned(),
        };
        JsonError::new(place, error.inner(), &text)
    })?;
    json.end().map_err(|error| JsonError::new("after the object".into(), &error, &text))?;
    Ok(read)
}

impl JsonError {
    fn new(place: String, error: &serde_json::Error, text: &str) -> Self {
        let (line, column, message) = (error.line(), error.column(), error.to_string());
        let message = message.strip_suffix(&format!(" at line {line} column {column}")).unwrap_or(&message);
        let cause = match error.classify() {
            Category::Eof => return Self::Truncated { line, column },
            Category::Io | Category::Syntax => causes::of_syntax(message, text, (line, column)),
            Category::Data => causes::of_value(message),
        };
        Self::Wrong { place, cause, line, column }
    }
}
