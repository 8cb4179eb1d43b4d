//! Finds out what separates the fields of a table.

use std::cmp::Reverse;

use crate::Schema;
use crate::header::{is_named, is_words};
use crate::number::is_number;
use crate::records::{self, Row};

/// How much of a file is tried with each separator.
const SAMPLE_LINES: usize = 200;
const SAMPLE_BYTES: usize = 64 << 10;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Separator {
    /// One character, as in CSV.
    Byte(u8),
    /// Bars, with a rule below the header: a table in Markdown, or as databases print it.
    Bars,
    /// At least this many spaces, or a tab.
    Blanks(usize),
}

/// The earlier one wins a tie: a comma often occurs within fields, and a tab hardly ever.
const CANDIDATES: [Separator; 6] = [
    Separator::Byte(b'\t'),
    Separator::Byte(b';'),
    Separator::Byte(b'|'),
    Separator::Byte(b','),
    Separator::Blanks(2),
    Separator::Blanks(1),
];

impl Separator {
    /// The separator that the text declares, or else the one with which most rows look like data.
    pub(crate) fn of(text: &str, schema: &Schema) -> Self {
        if let Some(byte) = text.lines().next().and_then(declared) {
            return Self::Byte(byte);
        }
        if has_ruled_header(text) {
            return Self::Bars;
        }
        let content =
            text.lines().filter(|line| line.chars().any(char::is_alphanumeric) && !line.starts_with("# "));
        let mut sample = String::new();
        for line in content.take(SAMPLE_LINES) {
            sample.push_str(&line[..line.floor_char_boundary(SAMPLE_BYTES.saturating_sub(sample.len()))]);
            sample.push('\n');
        }
        CANDIDATES.into_iter().min_by_key(|it| Reverse(it.score(&sample, schema))).unwrap_or(Self::Byte(b','))
    }

    /// The character that the `csv` crate splits at.
    pub(crate) const fn byte(self) -> u8 {
        match self {
            Self::Byte(byte) => byte,
            Self::Bars => b'|',
            Self::Blanks(_) => b'\t',
        }
    }

    fn score(self, sample: &str, schema: &Schema) -> Score {
        let are_blanks = matches!(self, Self::Blanks(_));
        let mut rows = records::sample(sample, self);
        // The pieces of a quoted field can look like data, or like a header, and would outvote the right separator.
        rows.retain(|row| !row.cells().any(is_torn));
        let is_unsplit = |cell: &str| !is_number(cell) && cell.contains([',', ';', '|']);
        let is_data = |row: &&Row| {
            let is_wrong = are_blanks && row.cells().any(is_unsplit);
            row.width() > 1 && !is_wrong && row.cells().any(is_number)
        };
        let is_pair =
            |cell: &str| cell.contains(' ') && cell.split(' ').all(|part| part.parse::<f64>().is_ok());
        let pairs = rows.iter().filter(|row| self == Self::Byte(b',') && is_pair(row.cell(0))).count();
        let data = rows.iter().filter(is_data).count();
        let has_names = rows.iter().any(|row| is_named(row, schema));
        Score {
            is_certain: has_names && data > 0 && !are_blanks,
            data,
            // Known names must not count for more, or the words of a title would outvote a header with unknown ones.
            has_header: has_names || rows.iter().any(is_words),
            pairs: Reverse(pairs),
            split: if data == 0 { rows.iter().filter(|row| row.width() > 1).count() } else { 0 },
        }
    }
}

/// How well a separator fits a text. The fields are compared in this order, and higher is better.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Score {
    /// It splits both a header and data. Blanks never count here, because they split any title.
    is_certain: bool,
    /// The number of rows with several cells, of which one is a number.
    data: usize,
    has_header: bool,
    /// The number of rows like `1 640,9`, in which the blank is the more likely separator.
    pairs: Reverse<usize>,
    /// If there is no data, the number of rows with several cells.
    split: usize,
}

/// Whether a cell has only one end of a quoted field, next to the separator that really delimits that field.
fn is_torn(cell: &str) -> bool {
    const SEPARATORS: [char; 4] = ['\t', ';', '|', ','];
    let is_at_separator = |(at, _): (usize, &str)| {
        cell[..at].trim_end_matches(' ').ends_with(SEPARATORS) || cell[at + 1..].starts_with(SEPARATORS)
    };
    !cell.matches('"').count().is_multiple_of(2) && cell.match_indices('"').any(is_at_separator)
}

/// Whether a line with bars has a rule below it. Within quotation marks, both need outer bars too.
fn has_ruled_header(text: &str) -> bool {
    let mut quotes = 0;
    text.lines().zip(text.lines().skip(1)).any(|(line, next)| {
        quotes += line.matches('"').count();
        let is_closed = |line: &str| line.trim().starts_with('|') && line.trim().ends_with('|');
        let is_ruled = records::is_rule(next) && records::has_bar(next) && records::has_bar(line);
        is_ruled && (quotes.is_multiple_of(2) || (is_closed(line) && is_closed(next)))
    })
}

/// The separator in a first line such as `sep=;`, which Excel understands.
pub(crate) fn declared(line: &str) -> Option<u8> {
    match line.trim_matches(['"', ' ']).strip_prefix("sep=")?.as_bytes() {
        [byte] if *byte == b'\t' || (byte.is_ascii_punctuation() && *byte != b'"') => Some(*byte),
        _ => None,
    }
}
