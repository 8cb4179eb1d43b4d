//! Splits text into rows and cells.
//!
//! The `csv` crate does the splitting. A pass before it removes what is not CSV, such as comments, rules
//! and padding, and keeps the line number of each record.

use csv::{ReaderBuilder, StringRecord};

use crate::separator::{Separator, declared};
use crate::text::is_among;
use crate::{Error, MAX_COLUMNS, MAX_ROWS};

/// How many rows there may be in addition to the data: titles, the header, comments and totals.
const MAX_OTHER_ROWS: usize = 100_000;
/// The bars of Markdown, and those that polars and DuckDB draw.
const BARS: [char; 3] = ['|', '\u{2502}', '\u{2506}'];
/// Stands for `\|` while a line of Markdown is split. Decoded text has no carriage returns.
const ESCAPED_BAR: &str = "\r";

/// A row of a table.
#[derive(Clone, Debug)]
pub struct Row {
    line: usize,
    /// Trimmed, and without empty ones at the end.
    cells: StringRecord,
    /// The number of cells, including empty ones at the end.
    width: usize,
    /// The cells that began with more than one space: their columns and indentations.
    indents: Vec<(usize, usize)>,
    pub(crate) kind: Kind,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Kind {
    Plain,
    /// The line begins with `#`.
    Comment,
    /// The header of a table with bars.
    Heading,
    /// Text between tables with bars.
    Prose,
}

impl Row {
    pub(crate) fn new<'a>(line: usize, cells: impl IntoIterator<Item = &'a str>, kind: Kind) -> Self {
        let (mut kept, mut width, mut filled) = (StringRecord::new(), 0, 0);
        let mut indents = Vec::new();
        for cell in cells {
            let spaces = cell.chars().take_while(|char| char.is_whitespace());
            let indent = spaces.map(|space| if space == '\t' { 4 } else { 1 }).sum();
            indents.extend((indent > 1 && width < MAX_COLUMNS).then_some((width, indent)));
            let cell =
                cell.trim_matches(|char: char| char.is_whitespace() || "\u{200b}\u{feff}".contains(char));
            width += 1;
            filled = if cell.is_empty() { filled } else { width };
            if width <= MAX_COLUMNS || (!cell.is_empty() && kept.len() <= MAX_COLUMNS) {
                kept.push_field(cell);
            }
        }
        kept.truncate(filled);
        Self { line, cells: kept, width, indents, kind }
    }

    /// The line of the file in which the row begins, from 1.
    pub const fn line(&self) -> usize {
        self.line
    }

    /// The text of a cell, without spaces around it. Empty if the row ends before this column.
    pub fn cell(&self, column: usize) -> &str {
        self.cells.get(column).unwrap_or_default()
    }

    /// By how many spaces a cell's text was indented. A tab counts as four, and a single space as none.
    pub fn indent(&self, column: usize) -> usize {
        self.indents.iter().find(|(at, _)| *at == column).map_or(0, |(_, indent)| *indent)
    }

    /// The cells, up to the last one that is not empty.
    pub fn cells(&self) -> impl Iterator<Item = &str> {
        self.cells.iter()
    }

    /// Whether a cell labels the row as a sum.
    pub fn is_total(&self) -> bool {
        let label = |cell: &str| cell.trim_end_matches(':').to_lowercase().replace(' ', "-");
        self.filled().any(|cell| is_among(&label(cell), "total totals grand-total sum summe gesamt"))
    }

    pub(crate) fn filled(&self) -> impl Iterator<Item = &str> {
        self.cells().filter(|cell| !cell.is_empty())
    }

    pub(crate) const fn width(&self) -> usize {
        self.width
    }

    /// The number of cells, up to the last one that is not empty.
    pub(crate) fn len(&self) -> usize {
        self.cells.len()
    }
}

/// The rows that are not empty.
pub(crate) fn read(text: &str, separator: Separator) -> Result<Vec<Row>, Error> {
    let mut records = Records::default();
    records.add_all(text, separator)?;
    if let Some(row) = records.open_quote {
        return Err(Error::OpenQuote { row });
    }
    let rows = records.rows(separator);
    match rows.iter().find(|row| row.len() > MAX_COLUMNS && row.kind != Kind::Comment) {
        Some(row) => Err(Error::TooManyColumns { row: row.line }),
        None => Ok(rows),
    }
}

/// The rows of a part of a file, which may end within quotation marks.
pub(crate) fn sample(text: &str, separator: Separator) -> Vec<Row> {
    let mut records = Records::default();
    records.add_all(text, separator).map(|()| records.rows(separator)).unwrap_or_default()
}

pub(crate) fn has_bar(line: &str) -> bool {
    line.contains(BARS) || (line.contains("-+-") || line.contains(['\u{256a}', '\u{253c}'])) && is_rule(line)
}

/// Whether a line only draws a horizontal rule, such as `|---|:-:|`.
pub(crate) fn is_rule(line: &str) -> bool {
    let is_box = |char: char| ('\u{2500}'..='\u{257f}').contains(&char);
    let is_drawn = line.chars().all(|char| "-=+:| \t".contains(char) || is_box(char) || BARS.contains(&char));
    is_drawn && line.contains(['-', '=', '\u{2500}', '\u{2550}'])
}

/// Text before the first `|` of a Markdown header, such as a caption. It would count as a cell, and shift all column names.
fn text_before_header<'a>(header: &'a str, rule: &str) -> Option<&'a str> {
    let (text, _) = header.split_once('|')?;
    let has_outer_bar = rule.trim_start().starts_with('|') && bars(header) >= bars(rule);
    (!text.is_empty() && has_outer_bar).then(|| text.trim_end())
}

fn bars(line: &str) -> usize {
    line.matches('|').count() - line.matches("\\|").count()
}

/// Text for the `csv` crate, with the line and the kind of each record.
#[derive(Default)]
struct Records {
    text: String,
    starts: Vec<(usize, Kind)>,
    /// The line of the record that ends within quotation marks so far.
    open_quote: Option<usize>,
}

impl Records {
    fn add_all(&mut self, text: &str, separator: Separator) -> Result<(), Error> {
        let (mut lines, mut is_in_table) = (text.lines().zip(1..).peekable(), false);
        let is_padding = |char: char| char.is_whitespace() || char == char::from(separator.byte());
        while let Some((line, number)) = lines.next() {
            let content = line.trim();
            if self.open_quote.is_some() {
                self.add_delimited(line, number, separator);
                continue;
            }
            let is_fence = content.starts_with("```") || content.starts_with("~~~");
            if line.chars().all(is_padding)
                || is_fence
                || is_rule(line)
                || (number == 1 && declared(line).is_some())
            {
                is_in_table &= !content.is_empty();
                continue;
            }
            if self.starts.len() == MAX_ROWS + MAX_OTHER_ROWS {
                return Err(Error::TooManyRows { row: number });
            }
            let kind = if separator == Separator::Bars {
                let rule = lines.peek().map(|(next, _)| *next).filter(|next| !is_in_table && is_rule(next));
                if let Some(text) = rule.and_then(|rule| text_before_header(content, rule)) {
                    return Err(Error::TextBeforeHeader { row: number, text: text.into() });
                }
                self.add_barred(content, rule.is_some())
            } else {
                self.add_delimited(line, number, separator)
            };
            is_in_table = matches!(kind, Kind::Plain | Kind::Heading);
            self.starts.push((number, kind));
        }
        Ok(())
    }

    /// Copies a line without the spaces before quoted fields, which would hide the quotation marks.
    fn add_delimited(&mut self, line: &str, number: usize, separator: Separator) -> Kind {
        let is_comment = self.open_quote.is_none() && is_comment(line.trim_start());
        let (start, delimiter) = (self.text.len(), char::from(separator.byte()));
        let least = if let Separator::Blanks(least) = separator { Some(least) } else { None };
        let (mut is_quoted, mut may_quote) = (self.open_quote.is_some(), self.open_quote.is_none());
        let mut rest = if least.is_some() && !is_quoted { line.trim() } else { line };
        let mut is_at_start = may_quote;
        while let Some(char) = rest.chars().next() {
            if let Some(least) = least.filter(|_| !is_quoted) {
                let (blanks, after) = rest.split_at(rest.len() - rest.trim_start_matches([' ', '\t']).len());
                if blanks.len() >= least || blanks.contains('\t') {
                    self.text.push(delimiter);
                    (rest, may_quote, is_at_start) = (after, true, true);
                    continue;
                }
            }
            if char == ' ' && is_at_start {
                let (spaces, after) = rest.split_at(rest.len() - rest.trim_start_matches(' ').len());
                self.text.push_str(if after.starts_with('"') { "" } else { spaces });
                rest = after;
                continue;
            }
            rest = &rest[char.len_utf8()..];
            self.text.push(char);
            let toggles = char == '"' && (is_quoted || may_quote);
            is_quoted ^= toggles;
            is_at_start = !is_quoted && char == delimiter;
            may_quote = is_at_start || (toggles && !is_quoted);
        }
        if is_comment && is_quoted {
            let unquoted = self.text.split_off(start).replace('"', "");
            self.text.push_str(&unquoted);
        }
        self.open_quote = (is_quoted && !is_comment).then(|| self.open_quote.unwrap_or(number));
        self.text.push('\n');
        if is_comment { Kind::Comment } else { Kind::Plain }
    }

    /// Copies a line of a table with bars, without the outer ones.
    fn add_barred(&mut self, line: &str, may_head: bool) -> Kind {
        let plain = line.replace("\\|", ESCAPED_BAR).replace(BARS, "|");
        let inner = plain.strip_prefix('|').map_or(&plain[..], |it| it.strip_suffix('|').unwrap_or(it));
        self.text.extend([" ", inner, "\n"]);
        match plain.contains('|') {
            true if may_head => Kind::Heading,
            true => Kind::Plain,
            false => Kind::Prose,
        }
    }

    fn rows(&self, separator: Separator) -> Vec<Row> {
        let is_barred = separator == Separator::Bars;
        let mut reader = ReaderBuilder::new()
            .has_headers(false)
            .flexible(true)
            .delimiter(separator.byte())
            .terminator(csv::Terminator::Any(b'\n'))
            .quoting(!is_barred)
            .from_reader(self.text.as_bytes());
        let (mut rows, mut record) = (Vec::new(), StringRecord::new());
        for &(line, kind) in &self.starts {
            // The text is valid UTF-8 and in memory, so reading cannot fail.
            if !reader.read_record(&mut record).unwrap_or(false) {
                break;
            }
            let row = if is_barred {
                let excess = record.iter().skip(MAX_COLUMNS).find(|cell| !cell.trim().is_empty());
                let cells: Vec<_> =
                    record.iter().take(MAX_COLUMNS).chain(excess).map(without_markup).collect();
                Row::new(line, cells.iter().map(String::as_str), kind)
            } else {
                Row::new(line, &record, kind)
            };
            rows.extend((row.len() > 0).then_some(row));
        }
        rows
    }
}

/// A line that begins with `#` is a comment, unless that is the start of a spreadsheet's error value.
fn is_comment(line: &str) -> bool {
    const ERRORS: [&str; 8] = ["#N/A", "#DIV/0!", "#VALUE!", "#REF!", "#NAME?", "#NUM!", "#NULL!", "#NV"];
    line.starts_with('#') && !ERRORS.iter().any(|error| line.starts_with(error))
}

/// A cell of Markdown without the emphasis or the backticks around it.
fn without_markup(cell: &str) -> String {
    let inner = ["**", "__", "*", "`"].iter().fold(cell.trim(), |cell, mark| {
        let inner = cell.strip_prefix(mark).and_then(|it| it.strip_suffix(mark));
        inner.filter(|it| !it.is_empty() && !it.contains(mark)).unwrap_or(cell)
    });
    inner.replace(ESCAPED_BAR, "|").replace("\\_", "_")
}
