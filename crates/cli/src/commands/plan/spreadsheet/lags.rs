//! Finds lags and link types in columns of their own. A plan that ignored them would promise the wrong time.

use althing_table::Table;
use althing_table::text::{is_among, words};

use super::SpreadsheetError;
use super::columns::UNITS;
use super::references::is_nothing;

const LAGS: &str = "lag lags lagtime zeitabstand";
/// A column with such a name may also have a task's slippage, or the time that it waits in a queue.
const POSSIBLE_LAGS: &str = "delay offset lead wait gap";
/// Words in the name of a column that is about the links between tasks.
const LINKS: &str = "link links relation relationship dependency dep predecessor pred logic";

/// Refuses a table in which one of the `unused` columns has a lag, or a link type other than finish-to-start.
pub fn check(table: &Table, unused: &[usize]) -> Result<(), SpreadsheetError> {
    for &column in unused {
        let has_lags = may_have_lags(table, column);
        let has_links = has_link_types(table, column);
        let is_unsupported = |cell: &str| {
            (has_lags && !is_nothing(cell) && !is_zero(cell))
                || (has_links && Link::read(cell).is_some_and(|link| !link.is_plain))
        };

        if let Some(row) = table.rows().iter().find(|row| is_unsupported(row.cell(column))) {
            let text = row.cell(column).into();
            return Err(SpreadsheetError::UnsupportedLink {
                row: row.line(),
                name: table.label(column),
                text,
            });
        }
    }
    Ok(())
}

fn is_zero(cell: &str) -> bool {
    let is_harmless =
        |word: &String| is_among(word, UNITS) || is_among(word, "no zero false fs") || word.starts_with('0');
    !has_amount(cell) && words(cell).iter().all(is_harmless)
}

fn may_have_lags(table: &Table, column: usize) -> bool {
    let name = table.name(column);
    if has_word(name, LAGS) {
        return true;
    }

    // A lead time is a duration, and a lead without a number is a person.
    let is_number = |cell: &str| cell.trim_start_matches(['+', '-']).starts_with(char::is_numeric);
    has_word(name, POSSIBLE_LAGS)
        && !(has_word(name, "lead") && has_word(name, "time"))
        && filled(table, column).any(|cell| is_number(cell) && has_amount(cell))
}

/// `SS` and `SF` are also initials, a city and square feet, so the name or the other cells must support the reading.
fn has_link_types(table: &Table, column: usize) -> bool {
    let name = table.name(column);
    if has_word(name, LINKS) {
        return true;
    }

    let links: Option<Vec<_>> = filled(table, column).map(Link::read).collect();
    links.is_some_and(|links| has_word(name, "type") || links.iter().any(|link| link.is_unmistakable))
}

/// A cell with link types, such as `FS`, `FS;SS`, `Start to start`, `PR_FF` or `3FS+2d`.
struct Link {
    /// Whether each link is finish-to-start, and has no lag.
    is_plain: bool,
    /// Whether the cell could hardly mean anything else.
    is_unmistakable: bool,
}

impl Link {
    fn read(cell: &str) -> Option<Self> {
        let letters = cell.replace(|char: char| !char.is_alphabetic(), " ");
        let mut words = words(&letters);
        words.retain(|word| !is_among(word, "to pr and day w lag") && !is_among(word, UNITS));

        // Each link has two ends, and each end is a start or a finish.
        let mut ends = String::new();
        for word in &words {
            ends += match word.as_str() {
                "start" => "s",
                "finish" | "end" => "f",
                "fs" | "ss" | "ff" | "sf" => word,
                _ => return None,
            };
        }
        if ends.is_empty() || !ends.len().is_multiple_of(2) {
            return None;
        }

        // A number before a link type is the ID of a task, so only one after it is a lag.
        let has_lag = cell
            .split([',', ';', '\n'])
            .any(|link| has_amount(link.trim_start_matches(|char: char| !char.is_alphabetic())));
        Some(Self {
            is_plain: ends.trim_start_matches("fs").is_empty() && !has_lag,
            is_unmistakable: words.iter().any(|word| !is_among(word, "ss ff sf")),
        })
    }
}

/// Whether a text has a number other than zero.
pub fn has_amount(text: &str) -> bool {
    text.contains(|char: char| char.is_numeric() && char != '0')
}

fn has_word(name: &str, list: &str) -> bool {
    words(name).iter().any(|word| is_among(word.trim_end_matches(char::is_numeric), list))
}

fn filled(table: &Table, column: usize) -> impl Iterator<Item = &str> {
    table.rows().iter().map(move |row| row.cell(column)).filter(|cell| !is_nothing(cell))
}
