//! A table of text, and how to find its columns.

use crate::error::listed;
use crate::header::Layout;
use crate::separator::Separator;
use crate::text::{decode, limited, normalised, quoted, words};
use crate::{Error, MAX_ROWS, Note, Row, records};

/// What a caller expects of a table. It helps to tell the header from the titles above it.
#[non_exhaustive]
pub struct Schema<'a> {
    /// Whether a cell is the name of a column that the caller can use.
    pub knows: &'a dyn Fn(&str) -> bool,
    /// Whether a row that begins like `#12` is data. Otherwise it is a comment, like any line with `#` first.
    pub numbers_with_hash: bool,
}

impl<'a> Schema<'a> {
    /// A schema that knows these names of columns.
    pub fn new(knows: &'a dyn Fn(&str) -> bool) -> Self {
        Self { knows, numbers_with_hash: false }
    }
}

/// The names of the columns and the rows of data. Columns are numbered from 0.
#[derive(Clone, Debug)]
pub struct Table {
    /// Empty if there is no header.
    names: Vec<String>,
    rows: Vec<Row>,
    columns: usize,
    pub(crate) separator: u8,
    skipped: Vec<Row>,
}

impl Table {
    /// Reads a table whose fields are separated by commas, semicolons, tabs, pipes or spaces. The header is
    /// optional. Runs in linear time.
    ///
    /// # Errors
    /// [`Error`] if the input is not a table, has no data, exceeds a limit, or has a row with more fields
    /// than the header.
    pub fn read(bytes: &[u8], schema: &Schema) -> Result<Self, Error> {
        let text = decode(limited(bytes)?)?;
        let separator = Separator::of(&text, schema);
        let Layout { names, data, skipped } =
            Layout::new(records::read(&text, separator)?, separator, schema)?;
        // Each of these rows was taken for a title.
        if data.is_empty() && names.is_empty() && skipped.len() > 1 {
            return Err(Error::OneColumn);
        }
        Self { separator: separator.byte(), skipped, ..Self::new(names, data)? }.checked()
    }

    pub(crate) fn new(names: Vec<String>, rows: Vec<Row>) -> Result<Self, Error> {
        let first = rows.first().ok_or(Error::Empty)?;
        // The last row may be a total.
        if let Some(row) = rows.get(MAX_ROWS).filter(|row| rows.len() > MAX_ROWS + 1 || !row.is_total()) {
            return Err(Error::TooManyRows { row: row.line() });
        }
        let columns = if names.is_empty() { first.width().min(crate::MAX_COLUMNS) } else { names.len() };
        Ok(Self { names, rows, columns, separator: b',', skipped: Vec::new() })
    }

    /// A field too many usually means that a separator within a field has shifted the ones after it.
    fn checked(mut self) -> Result<Self, Error> {
        // Without a header, a task without predecessors may be shorter than the others.
        if !self.has_header() && !self.rows.iter().all(|row| row.cells().all(crate::number::is_quantity)) {
            self.columns = self.rows.iter().map(Row::len).max().unwrap_or_default();
        }
        if self.rows.iter().all(|row| row.width() == 1) && self.names.len() < 2 {
            return Err(Error::OneColumn);
        }
        let Some(row) = self.rows.iter().find(|row| row.len() > self.columns) else { return Ok(self) };
        let text =
            row.cells().collect::<Vec<_>>().join(&char::from(self.separator).to_string().replace('\t', " "));
        Err(Error::Fields { row: row.line(), expected: self.columns, found: row.len(), text })
    }

    /// The rows of data.
    pub fn rows(&self) -> &[Row] {
        &self.rows
    }

    /// Whether the columns have names.
    pub fn has_header(&self) -> bool {
        !self.names.is_empty()
    }

    /// The columns that have a name or a value.
    pub fn columns(&self) -> Vec<usize> {
        let mut is_used: Vec<_> = (0..self.columns).map(|column| !self.name(column).is_empty()).collect();
        for row in &self.rows {
            is_used.iter_mut().zip(row.cells()).for_each(|(is_used, cell)| *is_used |= !cell.is_empty());
        }
        (0..self.columns).filter(|column| is_used[*column]).collect()
    }

    /// The name of a column. Empty if it has none.
    pub fn name(&self, column: usize) -> &str {
        self.names.get(column).map_or("", String::as_str)
    }

    /// The name of a column, or its number from 1 if it has none.
    pub fn label(&self, column: usize) -> String {
        Some(self.name(column))
            .filter(|name| !name.is_empty())
            .map_or_else(|| (column + 1).to_string(), Into::into)
    }

    /// The labels of these columns.
    pub fn labels(&self, columns: &[usize]) -> Vec<String> {
        columns.iter().map(|column| self.label(*column)).collect()
    }

    /// The column that the user has chosen for a role, by its name or by its number from 1. Letter case,
    /// punctuation and a unit at the end of the name do not matter.
    ///
    /// # Errors
    /// [`Error`] if there is no such column, or more than one.
    pub fn chosen(&self, role: &'static str, choice: &str) -> Result<usize, Error> {
        let (all, wanted) = (self.columns(), words(choice));
        let number = choice.trim().parse::<usize>().ok();
        let tests: [&dyn Fn(usize) -> bool; 4] = [
            &|column| normalised(self.name(column)) == normalised(choice),
            &|column| number == Some(column + 1),
            &|column| !wanted.is_empty() && words(self.name(column)) == wanted,
            &|column| !wanted.is_empty() && words(self.name(column)).starts_with(&wanted),
        ];
        let matching =
            |test: &&dyn Fn(usize) -> bool| all.iter().copied().filter(|it| test(*it)).collect::<Vec<_>>();
        match tests.iter().map(matching).find(|found| !found.is_empty()).as_deref() {
            Some([column]) => Ok(*column),
            Some(columns) => Err(Error::AmbiguousColumn { role, columns: self.labels(columns) }),
            None => Err(Error::UnknownColumn { role, name: choice.into(), columns: self.labels(&all) }),
        }
    }

    /// The column with the highest rank for a role. Columns without a rank are no candidates.
    ///
    /// # Errors
    /// [`Error::AmbiguousColumn`] if several columns share the highest rank.
    pub fn best<R: Ord + Copy>(
        &self,
        role: &'static str,
        rank: impl Fn(usize) -> Option<R>,
    ) -> Result<Option<usize>, Error> {
        let ranked: Vec<_> = self.columns().into_iter().filter_map(|it| Some((it, rank(it)?))).collect();
        let highest = ranked.iter().map(|(_, rank)| *rank).max();
        let best: Vec<_> =
            ranked.iter().filter(|(_, rank)| Some(*rank) == highest).map(|(it, _)| *it).collect();
        match best[..] {
            [] | [_] => Ok(best.first().copied()),
            _ => Err(Error::AmbiguousColumn { role, columns: self.labels(&best) }),
        }
    }

    /// Keeps the rows for whose index `is_kept` returns true. The [`notes`](Self::notes) don't mention the others.
    pub fn retain(&mut self, is_kept: impl Fn(usize) -> bool) {
        let mut indices = 0..;
        self.rows.retain(|_| indices.next().is_some_and(&is_kept));
    }

    /// Leaves out the rows for which `is_skipped` returns true, such as subtotals. The [`notes`](Self::notes) mention them.
    pub fn skip(&mut self, is_skipped: impl Fn(&Row) -> bool) {
        self.skipped.extend(self.rows.extract_if(.., |row| is_skipped(row)));
    }

    /// Leaves out the last row, such as a total. The [`notes`](Self::notes) mention it.
    pub fn skip_last(&mut self) {
        self.skipped.extend(self.rows.pop());
    }

    /// Says which rows were left out, and which columns other than the `used` ones there are.
    pub fn notes(&self, used: &[usize]) -> Vec<Note> {
        const SHOWN: usize = 5;
        let mut skipped: Vec<_> = self.skipped.iter().collect();
        skipped.sort_by_key(|row| row.line());
        let shown = skipped.iter().take(SHOWN);
        let shown =
            shown.map(|row| format!("{} ({})", row.line(), quoted(row.filled().next().unwrap_or_default())));
        let more = (skipped.len() > SHOWN).then(|| format!("and {} more", skipped.len() - SHOWN));
        let rows = shown.chain(more).collect::<Vec<_>>().join(", ");
        let unused: Vec<_> = self.columns().into_iter().filter(|column| !used.contains(column)).collect();
        let notes = [
            (!skipped.is_empty()).then(|| format!("rows that are not data were skipped: {rows}")),
            (!unused.is_empty())
                .then(|| format!("columns that were not used: {}", listed(&self.labels(&unused)))),
        ];
        notes.into_iter().flatten().map(|text| Note::new(text, None)).collect()
    }
}
