//! Finds each row's summary row: by outline levels, by outline numbers, or by the indentation of the names.

use std::collections::HashMap;

use althing_table::text::{is_among, normalised, quoted, words};
use althing_table::{Row, Table};

use super::codes::Codes;
use super::columns::{Columns, DURATION, OUTLINE};
use super::references::{is_nothing, key};
use super::totals::is_labelled;
use super::{SpreadsheetError, TableArgs};

/// Names of columns, without spaces and punctuation.
const LEVELS: &str = "outlinelevel taskoutlinelevel wbslevel indent indentlevel indentation gliederungsebene";
const NUMBERS: &str =
    "outlinenumber outlineno wbs wbscode wbsnumber wbsid wbs# gliederungsnummer psp pspcode";
/// These may also be a priority or a skill.
const VAGUE: &str = "level lvl tasklevel hierarchy ancestors outline depth ebene";
/// What may separate the parts of an outline number.
const SEPARATORS: [char; 4] = ['.', ',', '-', '/'];
/// Allows for rounded durations.
const TOLERANCE: f64 = 1.01;

/// For each row, the summary row directly above it.
type Parents = Vec<Option<usize>>;

pub struct Hierarchy {
    pub column: Option<usize>,
    pub parents: Parents,
}

struct Reader<'a> {
    table: &'a Table,
    columns: &'a Columns,
    /// `None` if a duration cannot be read. Those of summary rows are often empty.
    times: Option<Vec<f64>>,
}

/// A summary row's own duration, and the longest and total duration of its children.
#[derive(Clone, Copy, Default)]
struct Rollup {
    own: f64,
    longest: f64,
    sum: f64,
}

impl Hierarchy {
    pub fn read(table: &Table, columns: &Columns, args: &TableArgs) -> Result<Self, SpreadsheetError> {
        let times = table.estimates((columns.duration, DURATION), args.decimal.map(Into::into));
        let reader = Reader { table, columns, times: times.ok().map(|times| times.values) };
        let hierarchy = match args.outline_column.as_deref() {
            Some("none") => return Ok(reader.flat()),
            Some(choice) => reader.by_column(table.chosen(OUTLINE, choice)?)?,
            None => reader.detect()?,
        };
        reader.check_marks(hierarchy.subtasks() > 0)?;
        Ok(hierarchy)
    }

    fn subtasks(&self) -> usize {
        self.parents.iter().flatten().count()
    }
}

impl Reader<'_> {
    fn detect(&self) -> Result<Hierarchy, SpreadsheetError> {
        let named = [LEVELS, NUMBERS].into_iter().filter_map(|names| self.named(names));
        let readings = named.map(|column| self.by_column(column)).collect::<Result<Vec<_>, _>>()?;
        // Numbers win a tie, because they survive sorting.
        if let Some(best) = readings.into_iter().max_by_key(Hierarchy::subtasks) {
            best.column.map_or(Ok(()), |column| self.check_outline(column, &best.parents))?;
            return Ok(best);
        }

        let is_numbered = |id: &usize| self.has_numbers(*id) && self.cells(*id).all(is_number);
        let guesses = [self.columns.id.filter(is_numbered), self.named(VAGUE), Some(self.columns.name)];
        for column in guesses.into_iter().flatten() {
            if let Some(parents) = self.guess(column)? {
                return Ok(Hierarchy { column: Some(column), parents });
            }
        }
        Ok(self.flat())
    }

    fn flat(&self) -> Hierarchy {
        Hierarchy { column: None, parents: vec![None; self.table.rows().len()] }
    }

    fn by_column(&self, column: usize) -> Result<Hierarchy, SpreadsheetError> {
        Ok(Hierarchy { column: Some(column), parents: self.parents(column)? })
    }

    /// Refuses a row without an outline number, and levels whose rows may have been sorted.
    fn check_outline(&self, column: usize, parents: &Parents) -> Result<(), SpreadsheetError> {
        let is_missing = |text: &str| {
            text.is_empty() || text.starts_with('#') || is_among(&text.to_lowercase(), "n/a nan")
        };
        let is_unnumbered = |row: &&Row| is_missing(row.cell(column)) && !is_labelled(row, self.columns);

        let is_numbered = self.has_numbers(column);
        if is_numbered && let Some(row) = self.table.rows().iter().find(is_unnumbered) {
            return Err(self.unclear(column, &format!("row {} has no outline number", row.line())));
        }
        let has_levels = !is_numbered && self.named(LEVELS) == Some(column);
        if has_levels && self.rollups(parents).iter().any(Rollup::is_outlasted) {
            return Err(self.unclear(column, "a task outlasts its summary, so the rows may be out of order"));
        }
        Ok(())
    }

    /// Reads an ambiguous column as an outline if the durations fit one. `None` if the column is flat.
    fn guess(&self, column: usize) -> Result<Option<Parents>, SpreadsheetError> {
        let is_name = column == self.columns.name;
        let has_levels = || self.cells(column).any(|cell| cell.parse::<usize>().is_ok());
        let parents = match if is_name { Ok(self.by_indentation()) } else { self.parents(column) } {
            Ok(parents) if parents.iter().any(Option::is_some) => parents,
            Err(gap) if has_levels() => return Err(gap),
            // Words such as `low` and `high` are no levels of an outline.
            Ok(_) | Err(_) => return Ok(None),
        };

        let rollups = self.rollups(&parents);
        let objection = if rollups.iter().any(Rollup::is_outlasted) {
            "a task would outlast its summary"
        } else if !rollups.is_empty() && rollups.iter().all(|it| it.own > it.sum * TOLERANCE) {
            "each summary would be longer than all its tasks together"
        } else if is_name && !rollups.iter().any(|it| it.own > it.longest) {
            "its indentation may only be alignment"
        } else {
            return Ok(Some(parents));
        };
        Err(self.unclear(column, objection))
    }

    fn unclear(&self, column: usize, objection: &str) -> SpreadsheetError {
        SpreadsheetError::Unclear(format!(
            "column {} may be an outline, but {objection}; choose with --outline-column COLUMN, or `none` if every row is work",
            quoted(&self.table.label(column))
        ))
    }

    /// Refuses a column that says that a row is not work.
    fn check_marks(&self, has_outline: bool) -> Result<(), SpreadsheetError> {
        let marked = |names, marks| {
            let column = self.named(names).filter(|it| !self.columns.used().contains(it))?;
            self.cells(column).any(|cell| is_among(&cell.to_lowercase(), marks)).then_some(column)
        };
        let summaries =
            marked("summary issummary sammelvorgang", "yes true ja").or_else(|| self.column_of_groups());

        let (column, cause) =
            match (summaries.filter(|_| !has_outline), marked("active aktiv", "no false nein")) {
                (Some(column), _) => {
                    (column, "suggests summary rows; remove them, or add outline levels or numbers")
                }
                (None, Some(column)) => (column, "marks tasks as inactive; remove them"),
                (None, None) => return Ok(()),
            };
        let name = quoted(&self.table.label(column));
        Err(SpreadsheetError::Unclear(format!(
            "column {name} {cause}; --outline-column none counts every row as work"
        )))
    }

    /// A column such as `Epic link` that assigns rows to other rows, or one such as `Type` that calls some rows epics.
    fn column_of_groups(&self) -> Option<usize> {
        let named = |list: &'static str| {
            let has_word =
                move |column: &usize| words(self.table.name(*column)).iter().any(|word| is_among(word, list));
            self.table.columns().into_iter().filter(has_word)
        };
        let used = self.columns.used();
        let links: Vec<_> = named("epic parent parentid parenttask subtask")
            .filter(|column| !used.contains(column))
            .collect();

        // An export of stories alone names their epics too, but has no rows for them.
        let keys = named("id key").filter(|column| !links.contains(column));
        let keys = keys.chain([self.columns.name]).chain(self.columns.id);
        let codes = Codes::new(self.table, self.columns);
        let filled = |column| self.cells(column).enumerate().filter(|(_, cell)| !is_nothing(cell));
        let numbers = (0..self.table.rows().len()).map(|row| ((row + 1).to_string(), row));
        let keys = keys.flat_map(filled).map(|(row, cell)| (key(cell).to_lowercase(), row));
        let rows: HashMap<_, _> = numbers.filter(|_| self.columns.id.is_none()).chain(keys).collect();
        let names_other_row = |column: &usize| {
            filled(*column).any(|(row, cell)| {
                let by_code = || codes.resolve(cell, row, |_| None)?.pop();
                let parent = rows.get(&key(cell).to_lowercase()).copied().or_else(by_code);
                parent.is_some_and(|parent| parent != row)
            })
        };

        let has_some_epics = |column: &usize| {
            let epics =
                self.cells(*column).filter(|cell| is_among(&cell.to_lowercase(), "epic summary")).count();
            (1..self.table.rows().len()).contains(&epics)
        };

        links.iter().copied().find(names_other_row).or_else(|| named("type issuetype").find(has_some_epics))
    }

    /// One for each summary row that has a duration.
    fn rollups(&self, parents: &Parents) -> Vec<Rollup> {
        let Some(times) = &self.times else { return Vec::new() };
        let mut rollups = vec![Rollup::default(); parents.len()];
        for (parent, time) in parents.iter().zip(times).filter_map(|(parent, time)| Some(((*parent)?, *time)))
        {
            let Rollup { longest, sum, .. } = rollups[parent];
            rollups[parent] = Rollup { own: times[parent], longest: longest.max(time), sum: sum + time };
        }
        rollups.retain(|it| it.own > 0.0);
        rollups
    }

    fn parents(&self, column: usize) -> Result<Parents, SpreadsheetError> {
        let rows = self.table.rows();
        let name = words(self.table.name(column)).concat();
        if column == self.columns.name && rows.iter().any(|row| row.indent(column) > 0) {
            return Ok(self.by_indentation());
        }
        if is_among(&name, NUMBERS) || self.has_numbers(column) {
            let has_root =
                name.starts_with("outline") || is_among(&name, NUMBERS) && self.begins_with_project(column);
            return Ok(by_number(rows, column, has_root));
        }
        let mut levels = Vec::new();
        let mut deepest = usize::MAX;
        for row in rows {
            let text = row.cell(column);
            let level = bare(&normalised(text)).parse::<usize>().ok();
            // A row of totals has no level, or the sum of all levels.
            if is_labelled(row, self.columns) && level.is_none_or(|level| level > deepest) {
                levels.push(None);
                continue;
            }
            // A gap is the top level only if the first row has one, because no outline begins below its top.
            let is_top = text.is_empty() && is_among(&name, VAGUE) && rows[0].cell(column).is_empty();
            let level = level.or(is_top.then_some(0));
            let level =
                level.ok_or_else(|| SpreadsheetError::NoLevel { row: row.line(), text: text.into() })?;
            deepest = level.saturating_add(1);
            levels.push(Some(level));
        }
        Ok(by_level(levels))
    }

    /// Whether the first row of a WBS stands for the whole project. The number 0 may also be that of an ordinary task.
    fn begins_with_project(&self, column: usize) -> bool {
        let mut numbers = self.cells(column).map(|cell| bare(&normalised(cell)).to_owned());
        let mut times = self.times.iter().flatten().zip(self.table.rows());
        numbers.next().is_some_and(|number| number == "0")
            && numbers.any(|number| number.contains(SEPARATORS))
            && times.next().is_none_or(|(first, _)| {
                times.all(|(time, row)| time <= first || is_labelled(row, self.columns))
            })
    }

    fn by_indentation(&self) -> Parents {
        by_level(self.table.rows().iter().map(|row| Some(row.indent(self.columns.name))))
    }

    fn named(&self, names: &str) -> Option<usize> {
        self.table.columns().into_iter().find(|it| is_among(&words(self.table.name(*it)).concat(), names))
    }

    fn cells(&self, column: usize) -> impl Iterator<Item = &str> {
        self.table.rows().iter().map(move |row| row.cell(column))
    }

    fn has_numbers(&self, column: usize) -> bool {
        self.cells(column).any(|cell| bare(cell).contains('.'))
    }
}

impl Rollup {
    fn is_outlasted(&self) -> bool {
        self.own < self.longest
    }
}

/// A row without a level is outside the outline.
fn by_level(levels: impl IntoIterator<Item = Option<usize>>) -> Parents {
    let mut open: Vec<(usize, usize)> = Vec::new();
    let mut parents = Parents::new();
    for (index, level) in levels.into_iter().enumerate() {
        let Some(level) = level else {
            parents.push(None);
            continue;
        };
        open.truncate(open.partition_point(|(_, above)| *above < level));
        parents.push(open.last().map(|(parent, _)| *parent));
        open.push((index, level));
    }
    parents
}

/// The rows may be in any order. A spreadsheet turns 1.10 into 1.1, so of equal numbers, the nearest one above counts.
fn by_number(rows: &[Row], column: usize, has_root: bool) -> Parents {
    /// How many missing levels may lie between a row and its summary.
    const MAX_GAP: usize = 16;
    let cells: Vec<_> = rows.iter().map(|row| normalised(row.cell(column))).collect();
    let numbers = || cells.iter().map(|cell| bare(cell)).enumerate();
    let mut places: HashMap<_, _> = numbers().rev().map(|(index, number)| (number, index)).collect();
    // Microsoft Project gives the number 0 to the summary of the whole project.
    let root = places.get("0").copied().filter(|_| has_root);
    let mut parents = Parents::new();
    for (index, number) in numbers() {
        let prefixes = number.rmatch_indices(SEPARATORS).take(MAX_GAP).map(|(end, _)| &number[..end]);
        let parent =
            prefixes.filter(|prefix| !prefix.is_empty()).find_map(|prefix| places.get(prefix).copied());
        parents.push(parent.or(root.filter(|_| !matches!(number, "" | "0"))));
        places.insert(number, index);
    }
    parents
}

/// `1.`, `1.0` and `1` are the same.
fn bare(number: &str) -> &str {
    number.trim_end_matches('.').trim_end_matches(".0").trim_end_matches(",0")
}

fn is_number(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.')
}
