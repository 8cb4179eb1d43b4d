//! Tells the header and the data of a table from the titles, comments and prose around them.

use crate::number::{is_number, is_quantity};
use crate::records::{Kind, Row};
use crate::separator::Separator;
use crate::text::is_among;
use crate::{Error, Schema, unit};

/// The header must be among this many rows at the top, without comments.
const MAX_TITLE_ROWS: usize = 100;

/// The rows of a file, by their purpose.
pub(crate) struct Layout {
    /// Empty if there is no header.
    pub(crate) names: Vec<String>,
    pub(crate) data: Vec<Row>,
    /// Titles, prose, and comments that could be taken for data.
    pub(crate) skipped: Vec<Row>,
}

impl Layout {
    pub(crate) fn new(rows: Vec<Row>, separator: Separator, schema: &Schema) -> Result<Self, Error> {
        let mut skipped = Vec::new();
        let mut rows =
            if separator == Separator::Bars { one_table(rows, schema, &mut skipped)? } else { rows };
        for row in rows
            .iter_mut()
            .filter(|row| schema.numbers_with_hash && row.kind == Kind::Comment && is_numbered(row))
        {
            row.kind = Kind::Plain;
        }
        let header = find(&rows, schema);
        let is_title = |row: &Row| row.kind == Kind::Comment || is_title(row);
        let start = header.map_or_else(|| rows.iter().take_while(|row| is_title(row)).count(), |at| at + 1);
        let mut names = header.map(|at| names(&rows[at], separator)).unwrap_or_default();
        let repeated = header.map(|at| rows[at].clone());
        let mut data = Vec::new();
        for (at, row) in rows.into_iter().enumerate().filter(|(at, _)| Some(*at) != header) {
            let is_repeated = repeated.as_ref().is_some_and(|header| header.cells().eq(row.cells()));
            if row.kind == Kind::Comment {
                let is_like_data = at >= start && row.cells().skip(1).any(is_number);
                skipped.extend(is_like_data.then_some(row));
            } else if at < start || is_repeated {
                skipped.push(row);
            } else if data.is_empty() && header.is_some() && is_units(&row) {
                add_units(&mut names, &row);
            } else {
                data.push(row);
            }
        }
        // pandas and R print no name above the labels of the rows.
        let is_indexed = data.iter().any(|row| row.len() == names.len() + 1) && has_index(&data);
        if matches!(separator, Separator::Blanks(_)) && header.is_some() && is_indexed {
            names.insert(0, String::new());
        }
        skipped.sort_by_key(Row::line);
        Ok(Self { names, data, skipped })
    }
}

/// Of several tables in Markdown, the one whose header the schema knows.
fn one_table(rows: Vec<Row>, schema: &Schema, skipped: &mut Vec<Row>) -> Result<Vec<Row>, Error> {
    let mut tables: Vec<Vec<Row>> = Vec::new();
    let has_heading = rows.iter().any(|row| row.kind == Kind::Heading);
    for row in rows {
        match (row.kind, tables.last_mut()) {
            (Kind::Plain, Some(table)) => table.push(row),
            (Kind::Heading, _) => tables.push(vec![row]),
            (Kind::Plain, None) if !has_heading => tables.push(vec![row]),
            _ => skipped.push(row),
        }
    }
    let score = |table: &Vec<Row>| known(&table[0], schema).min(2);
    let best = tables.iter().map(score).max();
    let (chosen, others): (Vec<_>, Vec<_>) = tables.into_iter().partition(|table| Some(score(table)) == best);
    if let [first, second, ..] = &chosen[..] {
        return Err(Error::SeveralTables { first: first[0].line(), row: second[0].line() });
    }
    skipped.extend(others.into_iter().flatten());
    Ok(chosen.into_iter().flatten().collect())
}

/// The index of the header. That is the row above the data with the most names that the schema knows, or
/// else the last row of words before the first number. A comment is a header only as a last resort.
fn find(rows: &[Row], schema: &Schema) -> Option<usize> {
    if rows.first()?.kind == Kind::Heading {
        return Some(0);
    }
    let plain = || rows.iter().enumerate().filter(|(_, row)| row.kind == Kind::Plain).take(MAX_TITLE_ROWS);
    let first_number = plain().find(|(_, row)| numbers(row) > 0).map_or(rows.len(), |(at, _)| at);
    let is_named = |row: &Row| is_named(row, schema);
    let above_data = plain().take_while(|(_, row)| numbers(row) < 2);
    let named = above_data.filter(|(_, row)| is_named(row) && !is_units(row));
    // A title such as "Time against threads" has known words too, so the later row wins a tie.
    let named = named.max_by_key(|(at, row)| {
        let is_first_copy =
            !rows[..*at].iter().rev().take(MAX_TITLE_ROWS).any(|it| it.cells().eq(row.cells()));
        (numbers(row) == 0, *at < first_number, is_first_copy, known(row, schema), *at)
    });
    let worded = || {
        let above = plain().take_while(|(at, row)| *at < first_number && !row.cells().all(is_quantity));
        above.filter(|(_, row)| is_words(row)).max_by_key(|(at, row)| (!is_units(row), *at))
    };
    let commented = || {
        let comments = rows.iter().enumerate().take(first_number).rev().take(MAX_TITLE_ROWS);
        let width = |row: &Row| row.len() - usize::from(row.cell(0) == "#");
        let fits = |row: &Row| rows.get(first_number).is_some_and(|first| width(row) <= first.width() + 1);
        comments.into_iter().find(|(_, row)| row.kind == Kind::Comment && is_named(row) && fits(row))
    };
    let header = named.or_else(worded);
    let is_sure = header.is_some_and(|(_, row)| known(row, schema) > 0);
    if is_sure { header } else { commented().or(header) }.map(|(at, _)| at)
}

/// Whether a row has enough known names to be a header.
pub(crate) fn is_named(row: &Row, schema: &Schema) -> bool {
    numbers(row) < 2 && known(row, schema) >= 2
}

/// Whether a row could be a header whose names are unknown.
pub(crate) fn is_words(row: &Row) -> bool {
    row.filled().count() >= 2 && !row.cells().any(is_quantity)
}

fn numbers(row: &Row) -> usize {
    row.cells().filter(|cell| is_number(cell)).count()
}

fn known(row: &Row, schema: &Schema) -> usize {
    row.filled().filter(|cell| (schema.knows)(cell)).count()
}

fn names(header: &Row, separator: Separator) -> Vec<String> {
    let mut names: Vec<String> =
        (0..header.width().min(crate::MAX_COLUMNS)).map(|at| header.cell(at).into()).collect();
    let are_blanks = matches!(separator, Separator::Blanks(_));
    // In `#,name,duration` the sign is the name of a column. In `# threads,seconds` it starts a comment.
    if header.kind == Kind::Comment && (names[0] != "#" || are_blanks) {
        names[0] = names[0].trim_start_matches(['#', ' ']).into();
        if are_blanks && names[0].is_empty() {
            names.remove(0);
        }
    }
    // Between blanks, a unit in brackets belongs to the name before it.
    names.dedup_by(|unit, name| {
        let belongs = are_blanks && unit.starts_with(['(', '[']);
        if belongs {
            name.extend([" ", unit]);
        }
        belongs
    });
    names
}

fn is_title(row: &Row) -> bool {
    row.filled().count() == 1 && !row.cells().any(is_number)
}

/// Whether the row begins with a number such as `#12`.
fn is_numbered(row: &Row) -> bool {
    row.width() > 1 && row.cell(0).trim_start_matches('#').starts_with(|char: char| char.is_ascii_digit())
}

/// Whether a row has only units, placeholders for them, or the types that data frames print.
fn is_units(row: &Row) -> bool {
    const OTHERS: &str = "- \u{2013} \u{2014} # count i32 i64 u32 u64 f32 f64 str int32 int64 double varchar";
    let is_bracketed = |cell: &str| cell.starts_with(['(', '[', '<']) && cell.ends_with([')', ']', '>']);
    // A lone `d` or `s` in the first column is more likely the name of something.
    let is_name = row.len() == 1 && row.cell(0).len() == 1;
    let is_unit = |cell: &str| unit::is_unit(cell) || is_among(cell, OTHERS) || is_bracketed(cell);
    !is_name && row.filled().all(|cell| !is_number(cell) && is_unit(cell))
}

fn add_units(names: &mut [String], row: &Row) {
    for (name, unit) in names.iter_mut().zip(row.cells()).filter(|(_, cell)| unit::is_unit(cell)) {
        let unit = unit.trim_matches(['(', ')', '[', ']']);
        if unit::time_unit(unit).is_none_or(|unit| unit::time_unit_of(name) != Some(unit)) {
            name.extend([" (", unit, ")"]);
        }
    }
}

/// Whether the first column counts the rows from 0, or from 1 if they all have the same length.
fn has_index(data: &[Row]) -> bool {
    let counts_from =
        |first: usize| data.iter().zip(first..).all(|(row, number)| row.cell(0).parse() == Ok(number));
    let are_numbers =
        || data.iter().all(|row| row.len() == data[0].len() && row.cells().last().is_some_and(is_number));
    counts_from(0) || (counts_from(1) && are_numbers())
}
