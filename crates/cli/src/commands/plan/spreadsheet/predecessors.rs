//! Finds the further columns of predecessors, in a table that has one predecessor in each cell.

use std::collections::HashSet;

use althing_table::text::{is_among, quoted, words};
use althing_table::{Error, Table};

use super::SpreadsheetError;
use super::codes::Codes;
use super::columns::{AFTER, Columns, rank};
use super::references::{References, is_nothing};

/// A longer number at the end of a name is a year or a version, not a place in a list.
const MAX_DIGITS: usize = 2;

/// The other columns whose names say that they continue the column `after`.
pub fn namesakes(table: &Table, after: usize) -> Vec<usize> {
    let is_namesake =
        |column: &usize| *column != after && are_namesakes(table.name(after), table.name(*column));
    table.columns().into_iter().filter(is_namesake).collect()
}

/// Settles a tie between columns of predecessors if all of them will be read anyway. Returns any other error.
pub fn first_of_namesakes(table: &Table, error: Error) -> Result<usize, Error> {
    let Error::AmbiguousColumn { role: AFTER, columns: names } = &error else { return Err(error) };
    let leads = |column: &usize| names.iter().all(|name| are_namesakes(table.name(*column), name));
    table.columns().into_iter().find(leads).ok_or(error)
}

/// The name without the number at its end, as in `Predecessor 2` or `pred_2`.
pub fn without_number(name: &str) -> &str {
    let rest = name.trim_end_matches(|char: char| char.is_ascii_digit());
    let is_numbered = (1..=MAX_DIGITS).contains(&(name.len() - rest.len()));
    if is_numbered { rest.trim_end_matches([' ', '#']) } else { name }
}

/// Whether two names are the same, or name predecessors and differ only in a number. `Option 1` and `Option 2` may be
/// alternatives, of which the user has chosen one.
fn are_namesakes(one: &str, other: &str) -> bool {
    // pandas appends `.1` to a name that recurs.
    let original = |name| words(without_number(name).strip_suffix('.').unwrap_or(name));
    let is_same = !one.is_empty() && original(one) == original(other);

    let is_list = [one, other].iter().all(|name| rank(AFTER, &unnumbered(name)).is_some());
    is_same || (is_list && stem(one) == stem(other))
}

/// The words of a name, without punctuation and without a number at the end.
fn unnumbered(name: &str) -> String {
    without_number(&words(name).join(" ")).to_owned()
}

/// What `Dependencies` and `Dependency 2` have in common.
fn stem(name: &str) -> String {
    unnumbered(name).trim_end_matches("ies").trim_end_matches(['s', 'y']).to_owned()
}

/// Whether a name is empty, or is the one that a data frame or a spreadsheet gives to a column without a name.
fn is_unnamed(name: &str) -> bool {
    name.is_empty() || is_among(&unnumbered(name), "unnamed column")
}

/// Names the further columns that were read.
pub fn note(table: &Table, columns: &Columns) -> Option<String> {
    let described: Vec<_> = columns.further.iter().map(|column| describe(table, *column)).collect();
    (!described.is_empty()).then(|| format!("further predecessors were read from {}", described.join(", ")))
}

/// Gives the number too, because these columns often have no name, or share one.
fn describe(table: &Table, column: usize) -> String {
    match table.name(column) {
        "" => format!("column {}", column + 1),
        name => format!("column {} ({})", column + 1, quoted(name)),
    }
}

/// Judges the unused columns by their cells, where their names leave open whether they have predecessors.
pub struct Candidates<'a> {
    pub table: &'a Table,
    pub references: &'a References<'a>,
    pub codes: &'a Codes,
}

impl Candidates<'_> {
    /// Adds each column without a name that continues the list of predecessors to its left.
    pub fn add_unnamed(&self, columns: &mut Columns) {
        for column in self.table.columns() {
            let follows = columns.predecessors().any(|previous| previous + 1 == column);
            let is_free = is_unnamed(self.table.name(column)) && !columns.used().contains(&column);
            if follows && is_free && self.continues_list(column) {
                columns.further.push(column);
            }
        }
        columns.further.sort_unstable();
    }

    /// A list fills its cells from the left. Successors do not, because the first task has some but has no predecessor.
    fn continues_list(&self, column: usize) -> bool {
        self.table.rows().iter().enumerate().all(|(task, row)| {
            is_nothing(row.cell(column))
                || (!is_nothing(row.cell(column - 1)) && !self.other_tasks(task, column).is_empty())
        })
    }

    /// Refuses a column that is not `used`, but may have predecessors that are not among the `links`.
    pub fn check(
        &self,
        columns: &Columns,
        used: &[usize],
        links: &[(usize, usize)],
    ) -> Result<(), SpreadsheetError> {
        let Some(after) = columns.after else { return Ok(()) };
        let is_suggestive = |column: &usize| {
            let name = self.table.name(*column);
            is_unnamed(name)
                || stem(name) == stem(self.table.name(after))
                || rank(AFTER, name).is_some()
                || words(name).iter().any(|word| rank(AFTER, word).is_some())
        };

        let links: HashSet<_> = links.iter().copied().collect();
        let adds_link = |column: &usize| {
            // A link in the other direction is that of a successor.
            let is_new = |from, to| !links.contains(&(from, to)) && !links.contains(&(to, from));
            let rows = self.table.rows();

            // Some task has no predecessor, so a column without a gap has other numbers, such as an index.
            rows.iter().any(|row| is_nothing(row.cell(*column)))
                && (0..rows.len())
                    .any(|to| self.other_tasks(to, *column).into_iter().any(|from| is_new(from, to)))
        };

        let unused = self.table.columns().into_iter().filter(|column| !used.contains(column));
        let Some(column) = unused.filter(is_suggestive).find(adds_link) else { return Ok(()) };
        Err(SpreadsheetError::Unclear(format!(
            "{} refers to tasks too; if those are predecessors, give it the same name as {}, and otherwise remove it",
            describe(self.table, column),
            describe(self.table, after)
        )))
    }

    /// Whether a column looks like a list of dependencies: its name says so, or most of its filled cells refer to other
    /// tasks. Numbers may refer to them by chance, so some cell must be empty or have a word.
    pub fn occur_in(&self, column: usize) -> bool {
        let rows = self.table.rows();
        let filled = rows.iter().filter(|row| !is_nothing(row.cell(column))).count();
        let referring = (0..rows.len()).filter(|task| !self.other_tasks(*task, column).is_empty()).count();

        let is_telling =
            |word: &String| ["predecessor", "depend", "prereq"].iter().any(|stem| word.starts_with(stem));
        let is_named = words(self.table.name(column)).iter().any(is_telling);
        let are_numbers = rows.iter().all(|row| row.cell(column).parse::<f64>().is_ok_and(f64::is_finite));
        (is_named && filled > 0) || (!are_numbers && 2 * referring > filled)
    }

    /// The tasks that a task's cell lists, apart from itself. Empty if the cell has any other text.
    fn other_tasks(&self, task: usize, column: usize) -> Vec<usize> {
        let cell = self.table.rows()[task].cell(column);
        let informal = || self.codes.resolve(cell, task, |name| self.references.find(name));

        let mut tasks = self.references.tasks(cell).or_else(informal).unwrap_or_default();
        tasks.retain(|other| *other != task);
        tasks
    }
}
