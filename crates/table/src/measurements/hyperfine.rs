//! Reads the exports of a parameter scan with [hyperfine](https://github.com/sharkdp/hyperfine).

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use serde_json::Value;

use crate::json::{self, JsonError};
use crate::records::{Kind, Row};
use crate::text::words;
use crate::{Error, MAX_COLUMNS, Table};

/// The columns of the CSV export with times in seconds. The JSON export has the same fields.
pub(super) const TIMES: [&str; 4] = ["mean", "median", "min", "max"];

#[derive(Deserialize)]
#[serde(expecting = "an object with `results`")]
struct Export {
    results: Vec<BTreeMap<String, Value>>,
}

/// Converts the JSON export to the table of the CSV export. Its rows are numbered from 1.
pub(super) fn table(bytes: &[u8]) -> Result<Table, Error> {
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
    Table::new(names.collect(), results.iter().zip(1..).take(crate::MAX_ROWS + 2).map(row).collect())
}

/// The column with this name, in any letter case.
pub(super) fn column(table: &Table, name: &str) -> Option<usize> {
    table.columns().into_iter().find(|column| table.name(*column).eq_ignore_ascii_case(name))
}

pub(super) fn is_export(table: &Table) -> bool {
    let has = |name| column(table, name).is_some();
    let is_parameter = |column: usize| words(table.name(column)).first().is_some_and(|it| it == "parameter");
    has("mean") && ((has("command") && has("median")) || table.columns().into_iter().any(is_parameter))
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
