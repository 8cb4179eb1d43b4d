//! Finds the summary rows of a planning tool's outline. Such a row is not work, and stands for the tasks below it.

use std::collections::HashMap;
use std::ops::Range;

use althing::coordination::dag::Edge;
use althing_table::text::{is_among, normalised, quoted, words};
use althing_table::{Row, Table};

use super::columns::{Columns, DURATION, OUTLINE};
use super::{SpreadsheetError, TableArgs};

/// Names of columns, without spaces and punctuation.
const LEVELS: &str = "outlinelevel taskoutlinelevel wbslevel indent indentlevel indentation gliederungsebene";
const NUMBERS: &str =
    "outlinenumber outlineno wbs wbscode wbsnumber wbsid wbs# gliederungsnummer psp pspcode";
/// These may also be a priority or a skill.
const VAGUE: &str = "level lvl outline depth ebene";

/// A dependency between two summary rows is one for each pair of their tasks.
pub const MAX_DEPENDENCIES: usize = 10_000_000;

/// For each row, the summary row directly above it.
type Parents = Vec<Option<usize>>;

pub struct Outline {
    pub column: Option<usize>,
    /// The tasks, in the order of the outline. They are numbered like their rows, without the summary rows.
    tasks: Vec<usize>,
    /// For each row, its part of `tasks`.
    spans: Vec<Range<usize>>,
    is_summary: Vec<bool>,
    pub note: Option<String>,
}

impl Outline {
    pub fn read(table: &Table, columns: &Columns, args: &TableArgs) -> Result<Self, SpreadsheetError> {
        let flat = || Self::new(table, None, &vec![None; table.rows().len()]);
        let named =
            |names| table.columns().into_iter().find(|it| is_among(&words(table.name(*it)).concat(), names));
        let numbered_ids = columns
            .id
            .filter(|id| has_numbers(table, *id) && table.rows().iter().all(|row| is_number(row.cell(*id))));
        let certain = match args.outline_column.as_deref() {
            Some("none") => return Ok(flat()),
            Some(choice) => Some(table.chosen(OUTLINE, choice)?),
            None => named(LEVELS).or_else(|| named(NUMBERS)),
        };
        if let Some(column) = certain {
            return Ok(Self::new(table, Some(column), &parents(table, column)?));
        }
        let guess = numbered_ids.or_else(|| named(VAGUE)).and_then(|it| Some((it, parents(table, it).ok()?)));
        let Some((column, parents)) = guess else { return Ok(flat()) };
        // Durations that cannot be read may be those of summary rows, which are often empty.
        let times = table.numbers((columns.duration, DURATION), &[], args.decimal.map(Into::into));
        let outlasts = |times: &[f64]| {
            parents
                .iter()
                .zip(times)
                .any(|(up, time)| up.is_some_and(|up| times[up] > 0.0 && times[up] < *time))
        };
        if times.is_ok_and(|times| outlasts(&times.values)) {
            let note = format!(
                "column {} was not read as an outline, because a task would outlast its summary; choose it with --outline-column",
                quoted(&table.label(column))
            );
            return Ok(Self { note: Some(note), ..flat() });
        }
        Ok(Self::new(table, Some(column), &parents))
    }

    fn new(table: &Table, column: Option<usize>, parents: &[Option<usize>]) -> Self {
        let mut children = vec![Vec::new(); parents.len()];
        // Rows to enter, and with `true`, to leave. An outline may be deeper than the program's stack.
        let mut stack = Vec::new();
        for (row, parent) in parents.iter().enumerate().rev() {
            parent.map_or(&mut stack, |parent| &mut children[parent]).push((row, false));
        }
        let is_summary: Vec<_> = children.iter().map(|it| !it.is_empty()).collect();
        let task_rows: Vec<_> = (0..parents.len()).filter(|row| !is_summary[*row]).collect();
        let mut tasks = Vec::new();
        let mut spans = vec![0..0; parents.len()];
        while let Some((row, is_leaving)) = stack.pop() {
            if is_leaving {
                spans[row].end = tasks.len();
            } else {
                spans[row].start = tasks.len();
                tasks.extend(task_rows.binary_search(&row));
                stack.push((row, true));
                stack.append(&mut children[row]);
            }
        }
        let note = column.zip(is_summary.iter().position(|it| *it)).map(|(column, first)| {
            format!(
                "column {} is an outline, whose summary rows are not counted as work ({} in all, the first in row {}); \
                 --outline-column none counts them",
                quoted(&table.label(column)),
                parents.len() - tasks.len(),
                table.rows()[first].line()
            )
        });
        Self { column, tasks, spans, is_summary, note }
    }

    pub fn is_task(&self, row: usize) -> bool {
        !self.is_summary[row]
    }

    /// Turns dependencies between rows into those between tasks.
    pub fn edges(&self, links: &[(usize, usize)]) -> Result<Vec<Edge>, SpreadsheetError> {
        let tasks = |row: usize| &self.tasks[self.spans[row].clone()];
        let counts = links.iter().map(|(from, to)| tasks(*from).len().saturating_mul(tasks(*to).len()));
        let count = counts.fold(0, usize::saturating_add);
        if count > MAX_DEPENDENCIES {
            return Err(SpreadsheetError::TooManyDependencies(count));
        }
        let mut edges = Vec::with_capacity(count);
        for (earlier, later) in links {
            for &to in tasks(*later) {
                edges.extend(tasks(*earlier).iter().map(|&from| Edge { from, to, delay: 0 }));
            }
        }
        Ok(edges)
    }
}

fn parents(table: &Table, column: usize) -> Result<Parents, SpreadsheetError> {
    let name = words(table.name(column)).concat();
    if is_among(&name, NUMBERS) || has_numbers(table, column) {
        return Ok(by_number(table.rows(), column, name.starts_with("outline")));
    }
    let mut open: Vec<(usize, u32)> = Vec::new();
    let mut parents = Parents::new();
    for (index, row) in table.rows().iter().enumerate() {
        let text = row.cell(column);
        let level = bare(&normalised(text)).parse::<u32>().ok();
        // A row of totals has no level, or the sum of all levels.
        let deepest = open.last().map_or(u32::MAX, |(_, above)| above.saturating_add(1));
        if row.is_total() && level.is_none_or(|level| level > deepest) {
            parents.push(None);
            continue;
        }
        let level = level.ok_or_else(|| SpreadsheetError::NoLevel { row: row.line(), text: text.into() })?;
        open.truncate(open.partition_point(|(_, above)| *above < level));
        parents.push(open.last().map(|(parent, _)| *parent));
        open.push((index, level));
    }
    Ok(parents)
}

/// The rows may be in any order. A spreadsheet turns 1.10 into 1.1, so of equal numbers, the nearest one above counts.
fn by_number(rows: &[Row], column: usize, has_root: bool) -> Parents {
    /// How many missing levels may lie between a row and its summary.
    const MAX_GAP: usize = 16;
    let numbers = || rows.iter().map(|row| bare(row.cell(column))).enumerate();
    let mut places: HashMap<_, _> = numbers().rev().map(|(index, number)| (number, index)).collect();
    // Microsoft Project gives the number 0 to the summary of the whole project.
    let root = places.get("0").copied().filter(|_| has_root);
    let mut parents = Parents::new();
    for (index, number) in numbers() {
        let mut prefixes = number.rmatch_indices('.').take(MAX_GAP).map(|(end, _)| &number[..end]);
        let parent = prefixes.find_map(|prefix| places.get(prefix).copied());
        parents.push(parent.or(root.filter(|_| !matches!(number, "" | "0"))));
        places.insert(number, index);
    }
    parents
}

/// `1.`, `1.0` and `1` are the same.
fn bare(number: &str) -> &str {
    number.trim_end_matches('.').trim_end_matches(".0")
}

fn is_number(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.')
}

fn has_numbers(table: &Table, column: usize) -> bool {
    table.rows().iter().any(|row| bare(row.cell(column)).contains('.'))
}
