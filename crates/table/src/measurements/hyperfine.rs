//! Reads the exports of a parameter scan with [hyperfine](https://github.com/sharkdp/hyperfine).

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use serde_json::Value;

use super::columns::varies;
use crate::json::{self, JsonError};
use crate::records::{Kind, Row};
use crate::text::{is_among, words};
use crate::{Error, MAX_COLUMNS, Note, Table};

/// The columns of the CSV export with times in seconds. The JSON export has the same fields.
pub(super) const TIMES: [&str; 4] = ["mean", "median", "min", "max"];

#[derive(Deserialize)]
#[serde(expecting = "an object with `results`")]
struct Export {
    results: Vec<BTreeMap<String, Value>>,
}

/// Converts the JSON export to the table of the CSV export. Its rows are numbered from 1. The warning is about failed runs.
pub(super) fn table(bytes: &[u8]) -> Result<(Table, Option<Note>), Error> {
    let Export { results } = json::read(bytes, "`results`").map_err(|error| match error {
        JsonError::Text(error) => error,
        other => Error::Json { reason: other.to_string() },
    })?;
    let parameters = results.iter().filter_map(|result| result.get("parameters")?.as_object());
    let parameters: BTreeSet<_> = parameters.flat_map(|it| it.keys()).collect();
    if parameters.len() + TIMES.len() >= MAX_COLUMNS {
        return Err(Error::TooManyColumns { row: 1 });
    }
    let text = |value: Option<&Value>| match value {
        Some(Value::String(text)) => text.clone(),
        Some(Value::Null) | None => String::new(),
        Some(value) => value.to_string(),
    };
    let fields = || ["command"].into_iter().chain(TIMES);
    let row = |(result, number): (&BTreeMap<String, Value>, usize)| {
        let values = parameters.iter().map(|name| result.get("parameters")?.get(name));
        let cells: Vec<_> = fields().map(|field| result.get(field)).chain(values).map(text).collect();
        Row::new(number, cells.iter().map(String::as_str), Kind::Plain)
    };
    let names = fields().map(String::from).chain(parameters.iter().map(|name| format!("parameter_{name}")));
    let mut table =
        Table::new(names.collect(), results.iter().zip(1..).take(crate::MAX_ROWS + 2).map(row).collect())?;
    let codes = results
        .iter()
        .map(|it| it.get("exit_codes").and_then(Value::as_array).map_or(&[][..], Vec::as_slice));
    let warning = drop_failures(&mut table, &codes.collect::<Vec<_>>())?;
    Ok((table, warning))
}

/// A run that fails usually ends early, and would pass for the fastest. `codes` has the exit codes of each row.
fn drop_failures(table: &mut Table, codes: &[&[Value]]) -> Result<Option<Note>, Error> {
    const SHOWN: usize = 5;
    let failure = |index: usize| codes[index].iter().find(|code| code.as_f64() != Some(0.0) && **code != "0");
    let failures: Vec<_> = (0..codes.len()).filter_map(|index| Some((index + 1, failure(index)?))).collect();
    let Some(&(_, first)) = failures.first() else { return Ok(None) };
    // Some programs, such as `diff`, give their answer as a small exit code. Larger ones come from a shell or a signal.
    if let Some(code @ ..126) = first.as_u64()
        && codes.iter().copied().flatten().all(|other| other == first)
    {
        return Err(Error::SameExitCode { code });
    }
    let told = failures.iter().take(SHOWN).map(|(row, code)| match code.as_i64() {
        Some(code) => format!("row {row} (exit code {code})"),
        None => format!("row {row} (no exit code)"),
    });
    let more = (failures.len() > SHOWN).then(|| format!("and {} more", failures.len() - SHOWN));
    let failures = told.chain(more).collect::<Vec<_>>().join(", ");
    table.retain(|index| failure(index).is_none());
    if table.rows().is_empty() {
        return Err(Error::AllFailed { failures });
    }
    Ok(Some(Note::new(format!("rows with a failed run were left out: {failures}"), None)))
}

/// The column with this name, in any letter case.
pub(super) fn column(table: &Table, name: &str) -> Option<usize> {
    table.columns().into_iter().find(|column| table.name(*column).eq_ignore_ascii_case(name))
}

pub(super) fn is_export(table: &Table) -> bool {
    let has = |name| column(table, name).is_some();
    has("mean") && ((has("command") && has("median")) || parameters(table).next().is_some())
}

/// Whether a column of the export has results.
pub(super) fn is_statistic(name: &str) -> bool {
    TIMES.contains(&name) || is_among(name, "stddev user system")
}

fn parameters(table: &Table) -> impl Iterator<Item = usize> {
    table
        .columns()
        .into_iter()
        .filter(|column| words(table.name(*column)).first().is_some_and(|it| it == "parameter"))
}

/// Refuses a scan over several parameters. Their commands may look the same, if they were given a name.
pub(super) fn check_parameters(table: &Table) -> Result<(), Error> {
    let varied: Vec<_> = parameters(table).filter(|column| varies(table, *column)).collect();
    if varied.len() > 1 { Err(Error::SeveralParameters { columns: table.labels(&varied) }) } else { Ok(()) }
}

/// Refuses an export in which different commands have the same number of agents: no one law describes them.
pub(super) fn check_commands(table: &Table, agents: usize) -> Result<(), Error> {
    let Some(command) = column(table, "command") else { return Ok(()) };
    let mut seen = BTreeMap::new();
    for row in table.rows() {
        let (one, other) = (*seen.entry(row.cell(agents)).or_insert(row.cell(command)), row.cell(command));
        if one != other {
            return Err(Error::SeveralCommands { row: row.line(), one: one.into(), other: other.into() });
        }
    }
    Ok(())
}
