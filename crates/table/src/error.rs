//! Errors and warnings from reading a table.

use crate::measurements::{AGENTS, WORK};
use crate::text::quoted;
use crate::{MAX_BYTES, MAX_COLUMNS, MAX_ROWS};

/// Something that the user can specify if the table leaves it open.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Choice {
    /// The column that has this role.
    Column(&'static str),
    /// Whether the values are throughputs, run times or latencies.
    Meaning,
    /// The decimal mark.
    DecimalMark,
}

/// One sentence on how a table was read.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Note {
    /// The sentence, on one line.
    pub text: String,
    /// What the user can specify to have it read differently.
    pub choice: Option<Choice>,
}

impl Note {
    /// A note with this sentence.
    pub fn new(text: impl Into<String>, choice: Option<Choice>) -> Self {
        Self { text: text.into(), choice }
    }
}

/// An error in a table. Its message is a single line that names the cause.
#[derive(Clone, PartialEq, Debug, thiserror::Error)]
#[non_exhaustive]
#[allow(missing_docs, reason = "each message explains its variant and its fields")]
pub enum Error {
    #[error("the input is too long: the limit is {MAX_BYTES} bytes")]
    TooLong,
    #[error("row {row}: too many rows; the limit is {MAX_ROWS}")]
    TooManyRows { row: usize },
    #[error("row {row}: too many columns; the limit is {MAX_COLUMNS}")]
    TooManyColumns { row: usize },
    #[error("line {line}: not valid {encoding}; save the file as UTF-8, or a workbook as CSV in UTF-8")]
    Encoding { line: usize, encoding: &'static str },
    #[error("row {row}: a quotation mark is opened but not closed")]
    OpenQuote { row: usize },
    #[error("row {row}: a second table begins, after the one in row {first}; keep only one")]
    SeveralTables { first: usize, row: usize },
    #[error("the table has no rows of data")]
    Empty,
    #[error("the table has only one column; separate the fields with commas, semicolons, tabs or blanks")]
    OneColumn,
    #[error(
        "row {row}: expected {expected} fields, but found {found}: {}; a field that contains the separator \
         must be in quotation marks", quoted(.text)
    )]
    Fields { row: usize, expected: usize, found: usize, text: String },
    #[error("row {row}: {} may be one number, as this row has more fields than others; put it in quotation marks", quoted(.text))]
    SplitNumber { row: usize, text: String },
    #[error("row {row}: {}{role} is missing", if *.role == "k" { "" } else { "the " })]
    Missing { row: usize, role: &'static str },
    #[error("row {row}: {role} must be a number, not {}", quoted(.text))]
    NoNumber { row: usize, role: &'static str, text: String },
    #[error("row {row}: {role} is {value}: it must be {domain}")]
    OutOfRange { row: usize, role: &'static str, value: f64, domain: &'static str },
    #[error("row {row}: {} is ambiguous: the {mark} may separate thousands or decimals", quoted(.text))]
    AmbiguousNumber { row: usize, text: String, mark: &'static str },
    #[error("row {row}: {} does not fit the decimal {mark} of {origin}", quoted(.text))]
    MixedMarks { row: usize, text: String, mark: &'static str, origin: String },
    #[error("row {row}: {} cannot be converted to the unit of its column, {}; use one unit", quoted(.text), or_none(.unit))]
    MixedUnits { row: usize, text: String, unit: String },
    #[error("there is no column {}; the columns are {}", quoted(.name), listed(.columns))]
    UnknownColumn { role: &'static str, name: String, columns: Vec<String> },
    #[error("cannot tell which column has the {role}; the columns are {}", listed(.columns))]
    NoColumn { role: &'static str, columns: Vec<String> },
    #[error("several columns may have the {role}: {}", listed(.columns))]
    AmbiguousColumn { role: &'static str, columns: Vec<String> },
    #[error("column {} cannot have both the {other} and the {role}", quoted(.name))]
    SameColumn { role: &'static str, other: &'static str, name: String },
    #[error("column {} is ambiguous: {cause}", quoted(.name))]
    AmbiguousMeaning { name: String, cause: &'static str },
    #[error("{reason} (JSON must be an export of hyperfine)")]
    Json { reason: String },
    #[error(
        "hyperfine's export has no parameter: measure with --parameter-scan or --parameter-list, or add a column \
         with the number of agents"
    )]
    NoParameter,
    #[error("row {row}: {} and {} were measured with the same k; export one command at a time", quoted(.one), quoted(.other))]
    SeveralCommands { row: usize, one: String, other: String },
    #[error("hyperfine has varied several parameters: {}; scan only the number of agents", listed(.columns))]
    SeveralParameters { columns: Vec<String> },
    #[error("a run has failed in every row: {failures}")]
    AllFailed { failures: String },
    #[error(
        "column {} divides the rows into series that differ: {}; keep the rows of one series (a fit needs 4), or \
         if they are repetitions, keep the median for each k", quoted(.name), listed(.labels)
    )]
    SeveralSeries { name: String, labels: Vec<String> },
    #[error("line {line}: there is a null character; save the file as UTF-8, or a workbook as CSV in UTF-8")]
    NullCharacter { line: usize },
    #[error(
        "column {} grows with k, so it may be the amount of work (weak scaling); remove it if the job is fixed",
        quoted(.name)
    )]
    GrowingWork { name: String },
    #[error(
        "column {} is per {divisor}, but k is in column {}; give the throughput of all agents together",
        quoted(.name), quoted(.agents)
    )]
    PerAgent { name: String, divisor: String, agents: String },
    #[error("cannot tell which column has the {AGENTS}; the columns are {}", listed(.columns))]
    AgentsInLabel {
        columns: Vec<String>,
        /// The name of a column whose labels contain a number, which may or may not count agents.
        name: String,
        /// The place of that column, from 1.
        place: usize,
        /// Its first label.
        label: String,
    },
    #[error(
        "column {} may be the amount of work (weak scaling), but it is not proportional to k, as if it were a side length \
         or one agent's share; fit the table without it if the job is fixed, or else give the work of all agents per unit \
         of time in a column `throughput`", quoted(.name)
    )]
    UnevenWork { name: String },
    #[error(
        "every run has the exit code {code}, so every run may have failed; if that code means success, remove \
         `exit_codes` from the file, or use hyperfine's --export-csv"
    )]
    SameExitCode { code: u64 },
    #[error("row {row}: {} comes before the header's first bar, and would shift its names; remove it", quoted(.text))]
    TextBeforeHeader { row: usize, text: String },
}

impl Error {
    /// What the user can specify to settle the matter.
    pub fn choice(&self) -> Option<Choice> {
        match self {
            Self::AmbiguousNumber { .. } => Some(Choice::DecimalMark),
            Self::AmbiguousMeaning { .. } => Some(Choice::Meaning),
            Self::GrowingWork { .. } => Some(Choice::Column(WORK)),
            Self::AgentsInLabel { .. } => Some(Choice::Column(AGENTS)),
            Self::UnknownColumn { role, .. }
            | Self::NoColumn { role, .. }
            | Self::AmbiguousColumn { role, .. }
            | Self::SameColumn { role, .. } => Some(Choice::Column(role)),
            _ => None,
        }
    }
}

fn or_none(unit: &str) -> String {
    if unit.is_empty() { "which has none".into() } else { quoted(unit) }
}

/// Names in quotation marks. Of a long list, only the first 12 are shown.
pub(crate) fn listed(names: &[String]) -> String {
    const SHOWN: usize = 12;
    let more = (names.len() > SHOWN).then(|| format!("and {} more", names.len() - SHOWN));
    names.iter().take(SHOWN).map(|name| quoted(name)).chain(more).collect::<Vec<_>>().join(", ")
}
