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
/// In brackets, these add a predecessor or change the kind of link.
const LINK_WORDS: &str = "and after also plus needs requires SS FF SF";
const CONJUNCTIONS: [&str; 6] = [" and ", "&", "+", ";", "<br>", "\n"];
const DASHES: [&str; 5] = ["-", "\u{2013}", "\u{2014}", " to ", ".."];
/// Longer cells are prose.
const MAX_CELL_BYTES: usize = 1_000;
/// A longer word before a colon is no code.
const MAX_LETTERS: usize = 3;

/// Finds the label and the code with which a cell begins.
type CodeReader<'a> = &'a dyn Fn(&str) -> Option<(Option<String>, String)>;

/// The codes with which the cells of some columns begin, such as `T1`, `Phase 2` or `A`.
pub struct Codes(Vec<Column>);

struct Column {
    /// Maps each lower-case code to the index of its task.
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
        let read = |column: usize, code_of: CodeReader<'_>| {
            let mut tasks = HashMap::new();
            let mut labels = Vec::new();
            for (task, row) in table.rows().iter().enumerate() {
                let Some((label, code)) = code_of(row.cell(column)) else { continue };
                labels.extend(label.filter(|label| !labels.contains(label)));
                // If a code recurs, the column names groups of tasks, and is ignored.
                if tasks.insert(code, task).is_some() {
                    return None;
                }
            }
            if labels.is_empty() {
                labels.extend(heading(column).into_iter().chain(["task".into()]));
                labels.extend((Some(column) == columns.id).then(|| "step".into()));
            }
            Some(Column { tasks, labels })
        };

        let mut found = Vec::new();
        for column in columns.id.into_iter().chain([columns.name]).chain(others) {
            found.extend(read(column, &leading_code));

            // Letters are read on their own, so that a prefix such as `QA:` can recur among other codes.
            let is_lettered = table.rows().iter().all(|row| letter_code(row.cell(column), true).is_some());
            found.extend(read(column, &|cell| Some((None, letter_code(cell, is_lettered)?))));
        }
        Self(found)
    }

    /// Whether these `numbers` are codes, and not row numbers. For that, a column must contain them all, have a code in each
    /// of the `rows`, and not simply count 1, 2, 3.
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
        let has_code = |text: &str| {
            words(text).iter().any(|word| self.0.iter().any(|column| column.tasks.contains_key(word)))
        };
        let refers = |text: &str| by_name(text).is_some() || has_code(text);
        let text = without_remarks(Some(cell).filter(|cell| cell.len() <= MAX_CELL_BYTES)?, refers)?;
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
            tasks.extend(self.range(&words.join(" "), current.as_ref())?);
        }
        Some(tasks)
    }

    /// The tasks of `t2`, `t1-t3`, `t1-3`, `a-c` or `1-phase 3`.
    fn range(&self, text: &str, label: Option<&String>) -> Option<Vec<usize>> {
        let find = |code: &str| {
            let columns =
                self.0.iter().filter(|column| label.is_none_or(|label| column.labels.contains(label)));
            let mut found = columns.filter_map(|column| column.tasks.get(code.trim()).copied());
            found.next().filter(|first| found.all(|other| other == *first))
        };
        let mut dashes = DASHES.iter().flat_map(|dash| text.match_indices(dash));
        find(text).map(|task| vec![task]).or_else(|| {
            dashes.find_map(|(at, dash)| {
                let (first, last) = (text[..at].trim(), text[at + dash.len()..].trim());
                let last = last
                    .split_once(' ')
                    .filter(|(word, _)| self::label(word).is_some())
                    .map_or(last, |(_, code)| code);
                let prefix = first.trim_end_matches(char::is_numeric);
                let number = |code: &str| code.strip_prefix(prefix).unwrap_or(code).parse::<u32>().ok();
                let counted = number(first).zip(number(last)).filter(|(first, last)| first < last);
                let counted = counted.and_then(|(first, last)| {
                    (first..=last).map(|number| find(&format!("{prefix}{number}"))).collect()
                });
                let counted = counted.or_else(|| {
                    let letters = first.parse::<char>().ok()?..=last.parse().ok()?;
                    let is_rising = letters.start().is_alphabetic() && letters.start() < letters.end();
                    is_rising.then(|| letters.map(|letter| find(&letter.to_string())).collect())?
                });
                // A range that is not a sequence, such as `1.2-2.1`, means all rows from the first code to the last.
                counted.or_else(|| {
                    let last = find(&format!("{prefix}{last}")).or_else(|| find(last))?;
                    Some((find(first).filter(|first| *first < last)?..=last).collect())
                })
            })
        })
    }
}

/// Removes emphasis, and text in brackets. `None` if that text may be another predecessor, a link type or a lag.
fn without_remarks(cell: &str, refers_to_task: impl Fn(&str) -> bool) -> Option<String> {
    let mut text = cell.replace(['*', '`', '#'], "");
    while let Some((before, rest)) = text.split_once('(') {
        let (remark, after) = rest.split_once(')')?;
        // `parallel with T1` names no predecessor, unless it goes on with `after T2`.
        let (remark, parallel) = remark.split_once("parallel").unwrap_or((remark, ""));
        if words(parallel).iter().any(|word| word != "and" && is_among(word, LINK_WORDS)) {
            return None;
        }
        let is_link = |word: &str| {
            word.contains(char::is_numeric) || is_among(word, LINK_WORDS) || refers_to_task(word)
        };
        if remark.split([' ', ',']).any(is_link) || refers_to_task(remark) {
            return None;
        }
        text = format!("{before}{after}");
    }
    Some(text)
}

/// The label and the code in a cell such as `Phase 2: Build`, `1.1 Dig` or `T1`.
fn leading_code(cell: &str) -> Option<(Option<String>, String)> {
    let cell = cell.to_lowercase();
    let mut words =
        cell.split([' ', ':', ']']).map(|word| word.trim_matches(|char: char| !char.is_alphanumeric()));
    let first = words.find(|word| !word.is_empty())?;
    let label = label(first);
    let code = if label.is_some() { words.next()? } else { first };
    (code.contains(char::is_numeric) || label.is_some() && code.len() == 1).then(|| (label, code.into()))
}

/// The code in a cell such as `A: Dig`, `(b) Sow` or `IV - Water`. Without punctuation, a capital is a code only if the
/// whole column `is_lettered`, because `A new roof` has none.
fn letter_code(cell: &str, is_lettered: bool) -> Option<String> {
    let cell = cell.replace(['*', '`'], "");
    let cell = cell.trim_start_matches(['(', '[']);
    let (code, rest) = cell.split_at(cell.find(|char: char| !char.is_alphabetic())?);

    let is_set_apart = [":", " :", ")", "]", ". ", " - ", " \u{2013} ", "\u{2014}", " \u{2014}"]
        .iter()
        .any(|mark| rest.starts_with(mark));
    let is_upper_case = code.chars().all(char::is_uppercase);
    let is_code = match code.chars().count() {
        1 => is_set_apart || (is_lettered && is_upper_case && rest.starts_with(' ')),
        2..=MAX_LETTERS => is_set_apart && is_upper_case,
        _ => false,
    };
    is_code.then(|| code.to_lowercase())
}

/// The singular of a label.
fn label(word: &str) -> Option<String> {
    Some(word.strip_suffix('s').unwrap_or(word)).filter(|word| is_among(word, LABELS)).map(String::from)
}
