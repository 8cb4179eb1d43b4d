//! Finds the tasks that a cell of predecessors refers to, by ID, by name or by row number.

use std::collections::HashMap;

use althing_table::text::{is_among, normalised, quoted};
use althing_table::{Error, Table};

use super::SpreadsheetError;
use super::columns::{Columns, ID, NAME};

/// A list is split at the first of these, its parts at the second, and so on, until they name tasks. So a
/// name may contain a comma if semicolons separate the list.
const SEPARATORS: [&[char]; 3] = [&['\n', ';', '|'], &[','], &[' ']];
const QUOTES: [char; 3] = ['\'', '"', '`'];
/// What people and data frames write for "no predecessors".
const NOTHING: &str = "- -- \u{2013} \u{2014} none n/a na nan <na> null nil [] keine";

pub struct References<'a> {
    table: &'a Table,
    ids: HashMap<String, usize>,
    /// The first task with each name, and the second if there is one.
    names: HashMap<String, (usize, Option<usize>)>,
    /// Whether the rows' numbers serve as IDs.
    is_numbered: bool,
    /// The columns that have a role, and so cannot have unknown IDs.
    used: Vec<usize>,
}

/// Why a text does not refer to tasks.
enum Failure {
    Unknown(String),
    Ambiguous(String, usize, usize),
}

impl<'a> References<'a> {
    /// Checks that each task has an ID of its own or, without a column of IDs, a name of its own.
    /// Names may recur if the rows are numbered.
    pub fn new(table: &'a Table, columns: &Columns, is_numbered: bool) -> Result<Self, SpreadsheetError> {
        let (mut ids, mut names) = (HashMap::new(), HashMap::<_, (usize, Option<usize>)>::new());
        let (unique, role) = columns.id.map_or((columns.name, NAME), |id| (id, ID));
        for (task, row) in table.rows().iter().enumerate() {
            let text = row.cell(unique);
            if text.is_empty() {
                return Err(Error::Missing { row: row.line(), role }.into());
            }
            let id = if is_numbered { (task + 1).to_string() } else { key(text) };
            if let Some(first) = ids.insert(id, task) {
                let first = table.rows()[first].line();
                return Err(SpreadsheetError::Duplicate { row: row.line(), role, text: text.into(), first });
            }
            if columns.id.is_some() || is_numbered {
                names
                    .entry(key(row.cell(columns.name)))
                    .and_modify(|it| it.1 = Some(task))
                    .or_insert((task, None));
            }
        }
        Ok(Self { table, ids, names, is_numbered, used: columns.used() })
    }

    /// The tasks that a cell in this row of the file lists.
    pub fn resolve(&self, cell: &str, row: usize) -> Result<Vec<usize>, SpreadsheetError> {
        let (mut tasks, line) = (Vec::new(), |task: usize| self.table.rows()[task].line());
        match self.add(cell, &SEPARATORS, &mut tasks) {
            Ok(()) => Ok(tasks),
            Err(Failure::Unknown(text)) => {
                Err(SpreadsheetError::Unknown { row, hint: self.hint(&text), text })
            }
            Err(Failure::Ambiguous(text, one, other)) => {
                Err(SpreadsheetError::Ambiguous { row, text, one: line(one), other: line(other) })
            }
        }
    }

    /// Like [`resolve`](Self::resolve), but without an explanation, which takes a pass over all rows.
    pub fn tasks(&self, cell: &str) -> Option<Vec<usize>> {
        let mut tasks = Vec::new();
        self.add(cell, &SEPARATORS, &mut tasks).ok().map(|()| tasks)
    }

    /// The one task that has this ID or name.
    pub fn find(&self, text: &str) -> Option<usize> {
        let mut tasks = Vec::new();
        self.add(text, &[], &mut tasks).ok().and(tasks.pop())
    }

    fn add(&self, text: &str, separators: &[&[char]], tasks: &mut Vec<usize>) -> Result<(), Failure> {
        let text = text.trim();
        // Data frames write a list as `['a', 'b']`.
        let unlisted = text.strip_prefix('[').and_then(|it| it.strip_suffix(']')).unwrap_or(text);
        let bare = unlisted.trim_matches(QUOTES);
        let bare = if self.is_numbered { bare.trim_start_matches('#') } else { bare };
        if bare.is_empty() && !self.ids.contains_key(text) {
            return Ok(());
        }
        for text in [text].into_iter().chain((bare != text).then_some(bare)) {
            let key = key(text);
            match (self.ids.get(&key), self.names.get(&key)) {
                (None, Some((one, Some(other)))) => {
                    return Err(Failure::Ambiguous(text.into(), *one, *other));
                }
                (Some(one), Some((other, _))) if one != other => {
                    return Err(Failure::Ambiguous(text.into(), *one, *other));
                }
                (Some(task), _) | (None, Some((task, None))) => {
                    tasks.push(*task);
                    return Ok(());
                }
                (None, None) => {}
            }
        }
        if is_nothing(text) {
            return Ok(());
        }
        let unknown = || Failure::Unknown(bare.into());
        let at = separators.iter().position(|it| unlisted.contains(*it)).ok_or_else(unknown)?;
        let rest = &separators[at + 1..];
        let added = unlisted.split(separators[at]).try_for_each(|part| self.add(part, rest, tasks));
        // If its words are not tasks, a text with spaces is one unknown name.
        added.map_err(|failure| if rest.is_empty() { unknown() } else { failure })
    }

    fn hint(&self, text: &str) -> String {
        let lower = key(text).to_lowercase();
        let similar = self.ids.keys().chain(self.names.keys()).filter(|it| it.to_lowercase() == lower).min();
        let link = text.trim_start_matches(|char: char| char.is_ascii_digit());
        let is_id_column = |column| {
            let cells = || self.table.rows().iter().map(|row| row.cell(column));
            !self.used.contains(&column)
                && cells().all(|cell| !cell.is_empty())
                && cells().any(|cell| key(cell) == key(text))
        };
        match similar {
            Some(similar) => format!("; did you mean {}?", quoted(similar)),
            None if link.len() < text.len()
                && ["FS", "SS", "FF", "SF"].iter().any(|it| link.starts_with(it)) =>
            {
                "; link types and lags are not supported: write only the ID".into()
            }
            None if self.is_numbered && link.is_empty() => format!(
                "; the tasks count from 1 to {}, unless you choose their IDs with --id-column COLUMN",
                self.ids.len()
            ),
            None if (self.names.is_empty() || self.is_numbered)
                && self.table.columns().into_iter().any(is_id_column) =>
            {
                "; if it is an ID, choose with --id-column COLUMN".into()
            }
            None if self.names.is_empty() && link.is_empty() => {
                "; list all predecessors by name, or all by row number".into()
            }
            None => String::new(),
        }
    }
}

/// Whether a cell is empty, or has a placeholder such as a dash.
pub fn is_nothing(text: &str) -> bool {
    text.is_empty() || text.len() <= 5 && is_among(&text.to_lowercase(), NOTHING)
}

/// Each part of a cell of predecessors that could refer to a task.
pub fn mentions(cell: &str) -> impl Iterator<Item = &str> {
    let parts = (0..=SEPARATORS.len()).flat_map(move |depth| {
        cell.split(move |char| SEPARATORS[..depth].iter().any(|it| it.contains(&char)))
    });
    parts.flat_map(|part| [part.trim(), part.trim().trim_matches(['[', ']']).trim_matches(QUOTES)])
}

/// The form in which references are compared. A data frame writes the ID 3 as `3.0` in a column with gaps.
pub fn key(text: &str) -> String {
    let text = normalised(text);
    text.strip_suffix(".0")
        .filter(|it| it.bytes().all(|byte| byte.is_ascii_digit()))
        .unwrap_or(&text)
        .to_owned()
}
