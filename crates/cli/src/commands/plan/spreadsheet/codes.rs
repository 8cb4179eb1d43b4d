//! Reads predecessors as people type them: `T1` for the task `T1: Dig`, or `Phases 1-3`, or `all of the above`.

use std::collections::HashMap;

use althing_table::Table;
use althing_table::text::{is_among, normalised, words};

use super::columns::Columns;
use super::references::is_nothing;

/// Words that may come before a code, or name a column of codes.
const LABELS: &str = "task step phase stage milestone ticket story item sprint order";
/// Words that may surround a reference, as in `after phase 1 is complete`.
const FILLERS: &str = "after is are complete completed done finished only";
/// Words that may follow `all`.
const ABOVE: &str = "of the above previous prior preceding earlier";
const CONJUNCTIONS: [&str; 6] = [" and ", "&", "+", ";", "<br>", "\n"];
const DASHES: [&str; 5] = ["-", "\u{2013}", "\u{2014}", " to ", ".."];
/// Longer cells are prose.
const MAX_CELL_BYTES: usize = 1_000;

/// The codes with which the cells of some columns begin, such as `T1` or `Phase 2`.
pub struct Codes(Vec<Column>);

struct Column {
    /// The task of each code, in lower case.
    tasks: HashMap<String, usize>,
    /// The labels that may come before these codes.
    labels: Vec<String>,
}

impl Codes {
    pub fn new(table: &Table, columns: &Columns) -> Self {
        let heading = |column: usize| label(words(table.name(column)).first()?);
        let others = table
            .columns()
            .into_iter()
            .filter(|column| !columns.used().contains(column) && heading(*column).is_some());
        let read = |column: usize| {
            let mut tasks = HashMap::new();
            let mut labels = Vec::new();
            for (task, row) in table.rows().iter().enumerate() {
                let Some((label, code)) = leading_code(row.cell(column)) else { continue };
                labels.extend(label.filter(|label| !labels.contains(label)));
                // A column in which a code recurs has groups of tasks.
                if tasks.insert(code, task).is_some() {
                    return None;
                }
            }
            if labels.is_empty() {
                labels.extend(heading(column).into_iter().chain(["task".into()]));
            }
            Some(Column { tasks, labels })
        };
        Self(columns.id.into_iter().chain([columns.name]).chain(others).filter_map(read).collect())
    }

    /// Whether a column gives each of these rows a code, has all these `numbers`, and counts in another way than the rows.
    pub fn replace_row_numbers(&self, rows: usize, numbers: &[&str]) -> bool {
        self.0.iter().any(|Column { tasks, .. }| {
            tasks.len() == rows
                && numbers.iter().all(|number| tasks.contains_key(*number))
                && tasks.iter().any(|(code, task)| *code != (task + 1).to_string())
        })
    }

    /// The predecessors of the task `own`, unless a part of its cell is unknown or ambiguous. `by_name` finds exact names and IDs.
    pub fn resolve(
        &self,
        cell: &str,
        own: usize,
        by_name: impl Fn(&str) -> Option<usize>,
    ) -> Option<Vec<usize>> {
        let text = self.without_remarks(Some(cell).filter(|cell| cell.len() <= MAX_CELL_BYTES)?)?;
        let text = CONJUNCTIONS.iter().fold(text, |text, conjunction| text.replace(conjunction, ","));
        let mut tasks = Vec::new();
        // In `Tasks 1, 2` the label also applies to the second code.
        let mut current = None;
        for part in text.split(',').map(str::trim).filter(|part| !is_nothing(part)) {
            if let Some(task) = by_name(part) {
                tasks.push(task);
                continue;
            }
            let part = normalised(part).to_lowercase();
            let mut words: Vec<_> = part.split(' ').filter(|word| !is_among(word, FILLERS)).collect();
            if let ["all", rest @ ..] = &words[..]
                && rest.iter().all(|word| is_among(word, ABOVE) || label(word).is_some())
            {
                tasks.extend(0..own);
                continue;
            }
            current = words.iter().find_map(|word| label(word)).or(current);
            words.retain(|word| label(word).is_none());
            let (first, last) = self.range(&words.join(" "), current.as_ref())?;
            tasks.extend(first..=last);
        }
        Some(tasks)
    }

    /// Removes emphasis, and text in brackets. `None` if that text may name another predecessor.
    fn without_remarks(&self, cell: &str) -> Option<String> {
        let mut text = cell.replace(['*', '`', '#'], "");
        while let Some((before, rest)) = text.split_once('(') {
            let (remark, after) = rest.split_once(')')?;
            let remark = remark.to_lowercase();
            let is_code = |word: &str| self.0.iter().any(|column| column.tasks.contains_key(word));
            if remark.split([' ', ',']).any(is_code) && !remark.contains("parallel") {
                return None;
            }
            text = format!("{before}{after}");
        }
        Some(text)
    }

    /// The first and the last task of `t2`, `t1-t3`, `t1-3` or `1-phase 3`.
    fn range(&self, text: &str, label: Option<&String>) -> Option<(usize, usize)> {
        let find = |code: &str| {
            let columns =
                self.0.iter().filter(|column| label.is_none_or(|label| column.labels.contains(label)));
            let mut found = columns.filter_map(|column| column.tasks.get(code.trim()).copied());
            found.next().filter(|first| found.all(|other| other == *first))
        };
        let mut dashes = DASHES.iter().flat_map(|dash| text.match_indices(dash));
        find(text).map(|task| (task, task)).or_else(|| {
            dashes.find_map(|(at, dash)| {
                let (first, last) = (text[..at].trim(), text[at + dash.len()..].trim());
                let last = last
                    .split_once(' ')
                    .filter(|(word, _)| self::label(word).is_some())
                    .map_or(last, |(_, code)| code);
                let prefix = first.trim_end_matches(char::is_numeric);
                let last = find(&format!("{prefix}{last}")).or_else(|| find(last))?;
                Some((find(first).filter(|first| *first < last)?, last))
            })
        })
    }
}

/// The label and the code in a cell such as `Phase 2: Build`, `1.1 Dig` or `T1`.
fn leading_code(cell: &str) -> Option<(Option<String>, String)> {
    let cell = cell.to_lowercase();
    let mut words =
        cell.split([' ', ':']).map(|word| word.trim_matches(|char: char| !char.is_alphanumeric()));
    let first = words.find(|word| !word.is_empty())?;
    let label = label(first);
    let code = if label.is_some() { words.next()? } else { first };
    (code.contains(char::is_numeric) || label.is_some() && code.len() == 1).then(|| (label, code.into()))
}

/// The singular of a label.
fn label(word: &str) -> Option<String> {
    Some(word.strip_suffix('s').unwrap_or(word)).filter(|word| is_among(word, LABELS)).map(String::from)
}
