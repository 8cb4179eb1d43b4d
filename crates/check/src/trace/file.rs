//! Reads and writes trace files.

use std::io::BufRead;

use serde::{Deserialize, Serialize};

use crate::trace::{Line, Trace};

/// The version of the file format.
pub const VERSION: u32 = 1;

/// The first line of a trace file.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Header {
    /// The version of the file format: [`VERSION`].
    pub althing_trace: u32,
    /// The name of the model.
    pub model: String,
    /// Its bounds, such as `nodes=3,terms=2`.
    pub bounds: String,
    /// The name of the mutant, if it is a trace of one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mutant: Option<String>,
    /// The property that is violated at the end, if one is.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub property: Option<String>,
    /// How many steps follow, if that was known when the header was written.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub steps: Option<usize>,
    /// How many steps come before the cycle, if there is one: see [`Trace::cycle`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cycle: Option<usize>,
}

/// Why a trace cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum TraceError {
    /// A line is cut short, or is not part of a trace.
    #[error("line {line}: {reason}")]
    Malformed {
        /// The number of the line, from 1.
        line: usize,
        /// What is wrong with the line.
        reason: String,
    },
    /// The file has another version of the format.
    #[error("the trace has version {0} of the format; only version {VERSION} can be read")]
    Version(u64),
    /// Its end is missing.
    #[error("the trace is truncated: {found} of {expected} steps")]
    Truncated {
        /// How many steps the file has.
        found: usize,
        /// How many steps the header announces.
        expected: usize,
    },
    /// The file could not be read.
    #[error("{0}")]
    Unreadable(#[from] std::io::Error),
}

/// Reads the first line of a trace file.
///
/// # Errors
/// [`TraceError`] if it is missing, or is not a header of this version.
pub fn read_header(file: &mut impl BufRead) -> Result<Header, TraceError> {
    let mut text = String::new();
    file.read_line(&mut text)?;
    let malformed = |reason: String| TraceError::Malformed { line: 1, reason };
    let value: serde_json::Value = serde_json::from_str(text.trim_start_matches('\u{feff}'))
        .map_err(|error| malformed(format!("not a trace: {error}")))?;
    match value.get("althing_trace").and_then(serde_json::Value::as_u64) {
        None if value.get("althing_recording").is_some() => {
            Err(malformed("this is a recording of a server, which the server's own command can audit".into()))
        }
        None => Err(malformed("not a trace: no field `althing_trace`".into())),
        Some(version) if version != u64::from(VERSION) => Err(TraceError::Version(version)),
        Some(_) => serde_json::from_value(value).map_err(|error| malformed(error.to_string())),
    }
}

/// Reads the lines after the header.
///
/// # Errors
/// [`TraceError::Malformed`] at the first line that is cut short or is not a step, or if the header
/// announces a cycle without steps. [`TraceError::Truncated`] if the number of steps is not what the
/// header announces.
pub fn read_lines(header: &Header, file: impl BufRead) -> Result<Vec<Line>, TraceError> {
    let mut lines = Vec::new();
    let texts = file.lines().collect::<Result<Vec<_>, _>>()?;
    // Editors add blank lines at the end.
    let count = texts.iter().rposition(|text| !text.trim().is_empty()).map_or(0, |last| last + 1);
    for (number, text) in (2..).zip(&texts[..count]) {
        let line = serde_json::from_str(text)
            .map_err(|error| TraceError::Malformed { line: number, reason: error.to_string() })?;
        lines.push(line);
    }
    let found = lines.len();
    if let Some(expected) = header.steps
        && expected != found
    {
        return Err(TraceError::Truncated { found, expected });
    }
    if let Some(cycle) = header.cycle
        && cycle >= found
    {
        let reason =
            format!("the header says that a cycle follows step {cycle}, but there are only {found} steps");
        return Err(TraceError::Malformed { line: 1, reason });
    }
    Ok(lines)
}

impl Trace {
    /// Writes the trace as a file. The property, the number of steps and the cycle are added to the
    /// header.
    pub fn to_file(&self, header: &Header) -> String {
        let (steps, cycle) = (Some(self.lines.len()), self.cycle);
        let own = Some(self.property.clone()).filter(|property| !property.is_empty());
        let property = header.property.clone().or(own);
        let mut text = json(&Header { property, steps, cycle, ..header.clone() });
        for line in &self.lines {
            text += "\n";
            text += &json(line);
        }
        text + "\n"
    }
}

/// Plain data can always be written as JSON.
fn json(value: &impl Serialize) -> String {
    serde_json::to_string(value).unwrap_or_else(|error| format!("{{\"error\":\"{error}\"}}"))
}
