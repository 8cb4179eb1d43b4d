//! Decides whether predecessors are row numbers. Planning tools count their rows from 1, and may export no IDs.

use std::collections::HashSet;

use althing_table::text::quoted;
use althing_table::{Row, Table};

use super::SpreadsheetError;
use super::codes::Codes;
use super::columns::Columns;
use super::references::{is_nothing, key, mentions};

/// Whether a table without IDs lists its predecessors by number, although no task has such a name.
pub fn is_used(table: &Table, columns: &Columns, codes: &Codes) -> bool {
    if columns.id.is_some() {
        return false;
    }
    let names: HashSet<_> = table.rows().iter().map(|row| key(row.cell(columns.name))).collect();
    let is_numeric = |cell: &str| {
        cell.trim_start_matches(['#', '[', '\'', '"']).starts_with(|char: char| char.is_ascii_digit())
            && !mentions(cell).any(|part| names.contains(&key(part)))
    };
    let cells_of = |column| table.rows().iter().map(move |row| row.cell(column));
    let cells = || columns.predecessors().flat_map(cells_of).filter(|cell| !is_nothing(cell));
    let numbers = cells().flat_map(|cell| cell.split(|char: char| !char.is_ascii_digit() && char != '.'));
    let numbers: Vec<_> = numbers.filter(|number| !number.is_empty()).collect();
    cells().next().is_some()
        && cells().all(is_numeric)
        && !codes.replace_row_numbers(table.rows().len(), &numbers)
}

/// Refuses links whose numbers may have been counted in another way. Otherwise, says how they were read.
/// `first_total` is the line of the first row that was left out as a total.
pub fn check(
    table: &Table,
    columns: &Columns,
    outline: Option<usize>,
    first_total: Option<usize>,
    links: &[(usize, usize)],
) -> Result<Option<String>, SpreadsheetError> {
    let rows = table.rows();
    let Some(&(from, to)) = links.iter().max_by_key(|(from, _)| *from) else { return Ok(None) };
    let unclear = |(from, to): (usize, usize), why: String| {
        Err(SpreadsheetError::UnclearNumber { row: rows[to].line(), number: from + 1, why })
    };
    if let Some(link) = links.iter().find(|(from, to)| from == to) {
        return unclear(*link, "it is the task's own number if the first task is 1".into());
    }
    if let Some(column) = rival_column(table, columns, links) {
        return unclear((from, to), format!("column {} has these numbers too", quoted(&table.label(column))));
    }
    if has_other_numbers(rows, columns.name) {
        return unclear((from, to), "the names are numbered in another way than the rows".into());
    }
    if has_gap(rows, from) || first_total.is_some_and(|line| line < rows[from].line()) {
        return unclear((from, to), "an empty or skipped row above that task may have a number too".into());
    }
    // Microsoft Project gives the number 0 to the summary of the whole project.
    let is_root = |column| rows.iter().enumerate().all(|(at, row)| (row.cell(column) == "0") == (at == 0));
    if outline.is_some_and(is_root) {
        return unclear((from, to), "the summary in the first row may have the number 0 or 1".into());
    }
    Ok(Some(format!(
        "there is no column of IDs, so predecessors were read as row numbers, with 1 for {}",
        quoted(rows[0].cell(columns.name))
    )))
}

/// A column that could hold the IDs, and would give other links.
fn rival_column(table: &Table, columns: &Columns, links: &[(usize, usize)]) -> Option<usize> {
    let numbers: HashSet<_> = links.iter().map(|(from, _)| *from).collect();
    table.columns().into_iter().filter(|it| !columns.used().contains(it)).find(|column| {
        let cells: Vec<_> = table.rows().iter().map(|row| key(row.cell(*column))).collect();
        let ids: HashSet<_> = cells.iter().filter(|cell| !cell.is_empty()).collect();
        ids.len() == cells.len()
            && numbers.iter().all(|from| ids.contains(&(from + 1).to_string()))
            && numbers.iter().any(|from| cells[*from] != (from + 1).to_string())
    })
}

/// Whether all names have a number, as in `Task 3`, and one of them is not that of its row.
fn has_other_numbers(rows: &[Row], name: usize) -> bool {
    let number = |row: &Row| {
        let mut digits = row.cell(name).split(|char: char| !char.is_ascii_digit());
        digits.find_map(|digits| digits.parse::<usize>().ok())
    };
    let numbers: Option<Vec<_>> = rows.iter().map(number).collect();
    numbers.is_some_and(|numbers| !numbers.into_iter().eq(1..=rows.len()))
}

/// Whether lines were skipped above this task. Some programs write an empty line after every row.
fn has_gap(rows: &[Row], task: usize) -> bool {
    let gaps = rows.windows(2).map(|pair| {
        let breaks: usize = pair[0].cells().map(|cell| cell.matches('\n').count()).sum();
        pair[1].line().saturating_sub(pair[0].line() + breaks)
    });
    gaps.clone().take(task).max() > gaps.min()
}
