//! Reads the numbers of a column, with its decimal mark, thousands separators and unit.

use crate::informal::{self, Quantity};
use crate::text::{is_among, normalised, quoted, words};
use crate::{Error, Note, Table, unit};

/// The character before the decimals. The other of the two may separate thousands.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum DecimalMark {
    /// `1,234.5`
    Point,
    /// `1.234,5`
    Comma,
}

impl DecimalMark {
    const fn name(self) -> &'static str {
        match self {
            Self::Point => "point",
            Self::Comma => "comma",
        }
    }
}

/// The numbers of a column.
#[derive(Clone, PartialEq, Debug)]
#[non_exhaustive]
pub struct Numbers {
    /// One for each row. They can be negative, infinite or NaN.
    pub values: Vec<f64>,
    /// Their unit, if the header or the cells have one.
    pub unit: Option<String>,
    /// Says how the numbers were read, if cells have more than a number and a unit.
    pub note: Option<Note>,
}

/// A cell that is a number with at least one of the decimal marks.
pub(crate) struct Reading {
    pub(crate) with_point: Option<f64>,
    pub(crate) with_comma: Option<f64>,
    /// Empty if it has none. A unit of time is given by its symbol.
    pub(crate) unit: String,
    /// Whether it is the middle of a range.
    pub(crate) is_range: bool,
}

impl Reading {
    pub(crate) fn new(cell: &str) -> Option<Self> {
        let plain = |value, unit: &str| Self {
            with_point: Some(value),
            with_comma: Some(value),
            unit: unit.into(),
            is_range: false,
        };
        if has_superscript(cell) {
            return None;
        }
        let cell = normalised(cell);
        let cell = if cell.is_ascii() {
            cell
        } else {
            cell.replace('\u{2212}', "-").replace('\u{2019}', "'").into()
        };
        if let Some(value) = cell.parse().ok().filter(|_| !cell.contains('.')) {
            return Some(plain(value, ""));
        }
        if let Some(seconds) = clock(&cell) {
            return Some(plain(seconds, "s"));
        }
        let (digits, unit) = split_unit(&cell)?;
        let (with_point, with_comma) = (parse(digits, '.', ','), parse(digits, ',', '.'));
        let unit = if unit.is_empty() { unit } else { unit::time_unit(unit).unwrap_or(unit) }.into();
        with_point.or(with_comma).map(|_| Self { with_point, with_comma, unit, is_range: false })
    }

    const fn with(&self, mark: DecimalMark) -> Option<f64> {
        match mark {
            DecimalMark::Point => self.with_point,
            DecimalMark::Comma => self.with_comma,
        }
    }

    /// The decimal mark that this cell proves.
    const fn mark(&self) -> Option<DecimalMark> {
        match (self.with_point, self.with_comma) {
            (Some(_), None) => Some(DecimalMark::Point),
            (None, Some(_)) => Some(DecimalMark::Comma),
            _ => None,
        }
    }

    /// For a cell such as `1,234`, the mark that it contains.
    fn ambiguous_mark(&self) -> Option<DecimalMark> {
        let (point, comma) = (self.with_point?.abs(), self.with_comma?.abs());
        (point < comma).then_some(DecimalMark::Point).or((comma < point).then_some(DecimalMark::Comma))
    }
}

/// Whether a cell has a number, alone or with a well-known unit.
pub(crate) fn is_number(cell: &str) -> bool {
    let reading = || Reading::new(cell).filter(|it| it.unit.is_empty() || unit::is_unit(&it.unit));
    cell.len() <= 400 && cell.chars().any(char::is_numeric) && reading().is_some()
}

/// Whether a cell has a number, with any unit.
pub(crate) fn is_quantity(cell: &str) -> bool {
    Reading::new(cell).is_some()
}

/// Normalisation would turn a power or a footnote, as in `64²`, into one more digit.
pub(crate) fn has_superscript(cell: &str) -> bool {
    cell.contains(|char| matches!(char, '\u{b2}' | '\u{b3}' | '\u{b9}' | '\u{2070}'..='\u{2079}'))
}

/// The seconds of a time in the form `h:mm:ss`.
fn clock(cell: &str) -> Option<f64> {
    let (hours, rest) = cell.split_once(':')?;
    let (minutes, seconds) = rest.split_once(':')?;
    let (hours, minutes) = (hours.parse::<u32>().ok()?, minutes.parse::<u8>().ok().filter(|it| *it < 60)?);
    let seconds = seconds.replace(',', ".").parse::<f64>().ok().filter(|it| (0.0..60.0).contains(it))?;
    Some(f64::from(hours) * 3600.0 + f64::from(minutes) * 60.0 + seconds)
}

/// Splits a cell after its last digit. The rest must look like a unit.
fn split_unit(cell: &str) -> Option<(&str, &str)> {
    let end = cell.rfind(|char: char| char.is_ascii_digit())? + 1;
    let end = if &cell[end..] == "." { cell.len() } else { end };
    let (digits, unit) = (&cell[..end], cell[end..].trim_start());
    let starts_well = unit.chars().next().is_none_or(|char| char.is_alphabetic() || "/%".contains(char));
    let goes_on_well = unit.chars().all(|char| char.is_alphabetic() || "/% .?".contains(char));
    // Microsoft Project marks an estimate with a question mark.
    (starts_well && goes_on_well).then(|| (digits, unit.trim_end_matches(['.', '?'])))
}

/// Reads a number with this decimal mark. Thousands are separated by `group`, a space or an apostrophe.
fn parse(text: &str, mark: char, group: char) -> Option<f64> {
    let (whole, decimals) = text.split_once(mark).unwrap_or((text, ""));
    let Some(separator) = whole.chars().find(|char| [group, ' ', '\''].contains(char)) else {
        return text.replacen(mark, ".", 1).parse().ok();
    };
    let groups: Vec<_> = whole.strip_prefix(['-', '+']).unwrap_or(whole).split(separator).collect();
    let [first, middle @ .., last] = &groups[..] else { return None };
    // In India, the groups in the middle have two digits.
    let is_regular = [2, 3].iter().any(|length| middle.iter().all(|group| group.len() == *length));
    let are_digits = groups.iter().all(|group| group.bytes().all(|byte| byte.is_ascii_digit()));
    let has_ends = (1..=3).contains(&first.len()) && !first.starts_with('0') && last.len() == 3;
    (is_regular && are_digits && has_ends)
        .then(|| format!("{}.{decimals}", whole.replace(separator, "")).parse().ok())?
}

impl Table {
    /// Reads a column in which every row must have a number. `role` names it in messages.
    ///
    /// Unless `mark` is given, the decimal mark is the one that any cell of the column proves, or else the one on which
    /// the `related` columns agree. Without proof, `1,234` is ambiguous. So is `1.234` between semicolons, or
    /// among much larger whole numbers unless commas separate the fields.
    ///
    /// A range such as `3-5 s` is read as its middle. A deviation as in `80 ± 3` and a remark in brackets are ignored.
    ///
    /// # Errors
    /// [`Error`] names the first cell that is empty, is not a number, is ambiguous or has another unit.
    pub fn numbers(
        &self,
        (column, role): (usize, &'static str),
        related: &[usize],
        mark: Option<DecimalMark>,
    ) -> Result<Numbers, Error> {
        self.quantities((column, role), related, mark, Quantity::Measurement)
    }

    /// Reads estimates of work, as [`numbers`](Self::numbers) does. If units are mixed, a day has 8 hours and a week 5 days.
    ///
    /// # Errors
    /// [`Error`] names the first cell that is empty, is not a number, is ambiguous or has another unit.
    pub fn estimates(
        &self,
        column: (usize, &'static str),
        mark: Option<DecimalMark>,
    ) -> Result<Numbers, Error> {
        self.quantities(column, &[], mark, Quantity::Work)
    }

    /// Parses each cell as a number with a unit. If that fails, [`informal::read`] parses the whole column. A suffix that all
    /// cells share is kept as the unit, so `5k` is 5. Team sizes are the exception: there, `5k` is 5,000.
    pub(crate) fn quantities(
        &self,
        (column, role): (usize, &'static str),
        related: &[usize],
        mark: Option<DecimalMark>,
        quantity: Quantity,
    ) -> Result<Numbers, Error> {
        let read = |parse: &dyn Fn(&str) -> Option<Reading>| {
            let reading = |row: &crate::Row| match row.cell(column) {
                "" => Err(Error::Missing { row: row.line(), role }),
                text => {
                    parse(text).ok_or_else(|| Error::NoNumber { row: row.line(), role, text: text.into() })
                }
            };
            let readings = self.rows().iter().map(reading).collect::<Result<Vec<_>, _>>()?;
            self.in_one_unit((column, role), related, mark, quantity, &readings)
        };
        let is_in_hours =
            words(self.name(column)).iter().any(|word| is_among(word, "h hh hr hrs hour hours"));
        let read_informally = |cell: &str| {
            let is_clock = is_in_hours && cell.matches(':').count() == 1;
            informal::read(&format!("{cell}{}", if is_clock { ":00" } else { "" }), quantity)
        };
        let read_plainly = if quantity == Quantity::Count { informal::plain_count } else { Reading::new };
        match read(&read_plainly) {
            Err(Error::NoNumber { .. } | Error::MixedUnits { .. }) => read(&read_informally),
            plain => plain,
        }
    }

    fn in_one_unit(
        &self,
        (column, role): (usize, &'static str),
        related: &[usize],
        mark: Option<DecimalMark>,
        quantity: Quantity,
        readings: &[Reading],
    ) -> Result<Numbers, Error> {
        let cells = || self.rows().iter().map(|row| (row.line(), row.cell(column))).zip(readings);
        let own = || cells().find_map(|((row, _), it)| Some((it.mark()?, format!("row {row}"))));
        let of_related = || Some((self.mark_of(related)?, String::new()));
        let proven = mark.map(|mark| (mark, "your choice".into())).or_else(own).or_else(of_related);
        if proven.is_none() {
            self.assume_point(cells())?;
        }
        let (mark, origin) = proven.unwrap_or((DecimalMark::Point, String::new()));
        let of_header = unit::time_unit_of(self.name(column));
        let of_all = || readings.iter().all(|it| !it.unit.is_empty()).then(|| readings.first()).flatten();
        let unit = of_header.or_else(|| Some(of_all()?.unit.as_str())).unwrap_or_default();
        let value = |((row, text), it): ((usize, &str), &Reading)| {
            let mixed =
                || Error::MixedMarks { row, text: text.into(), mark: mark.name(), origin: origin.clone() };
            let value = it.with(mark).ok_or_else(mixed)?;
            let converted =
                if it.unit.is_empty() { Some(value) } else { unit::convert(value, &it.unit, unit, quantity) };
            converted.ok_or_else(|| match unit.is_empty() && !unit::is_unit(&it.unit) {
                true => Error::NoNumber { row, role, text: text.into() },
                false => Error::MixedUnits { row, text: text.into(), unit: unit.into() },
            })
        };
        let values: Vec<_> = cells().map(value).collect::<Result<_, _>>()?;
        // One example stands for all ranges, and one for all other cells that are more than a number.
        let example = |is_range: bool| {
            let is_informal = |text, reading: &Reading| {
                Reading::new(text).is_none_or(|plain| plain.with(mark) != reading.with(mark))
            };
            let mut all = cells().zip(&values);
            let (((row, text), _), value) = all.find(|(((_, text), reading), _)| {
                reading.is_range == is_range && is_informal(*text, reading)
            })?;
            let how = if is_range { ", because a range counts as its middle" } else { "" };
            Some(format!(
                "{} in row {row} was read as {}{how}",
                quoted(text),
                format!("{} {unit}", *value as f32).trim_end()
            ))
        };
        let is_working_time = |reading: &Reading| {
            !reading.unit.is_empty()
                && unit::convert(1.0, &reading.unit, unit, Quantity::Measurement).is_none()
        };
        let working_time = readings.iter().any(is_working_time).then(|| unit::WORKING_TIME.to_owned());
        let texts = [example(true), example(false), working_time].into_iter().flatten();
        let note = texts.reduce(|first, next| format!("{first}; {next}")).map(|text| Note::new(text, None));
        Ok(Numbers { values, unit: (!unit.is_empty()).then(|| unit.into()), note })
    }

    /// The decimal mark that cells of these columns prove, unless they contradict each other.
    fn mark_of(&self, columns: &[usize]) -> Option<DecimalMark> {
        let read = |cell| Reading::new(cell).or_else(|| informal::read(cell, Quantity::Measurement));
        let cells = columns.iter().flat_map(|column| self.rows().iter().map(|row| row.cell(*column)));
        let mut marks = cells.filter(|cell| cell.contains(['.', ','])).filter_map(|cell| read(cell)?.mark());
        marks.next().filter(|first| marks.all(|other| other == *first))
    }

    /// Checks that a decimal point is a safe assumption for cells that prove nothing.
    fn assume_point<'a>(
        &self,
        cells: impl Iterator<Item = ((usize, &'a str), &'a Reading)> + Clone,
    ) -> Result<(), Error> {
        let first =
            |mark| cells.clone().find(|(_, it)| it.ambiguous_mark() == Some(mark)).map(|(cell, _)| cell);
        let ambiguous = |(row, text): (usize, &str), mark: DecimalMark| {
            Err(Error::AmbiguousNumber { row, text: text.into(), mark: mark.name() })
        };
        if let Some(cell) = first(DecimalMark::Comma) {
            return ambiguous(cell, DecimalMark::Comma);
        }
        let Some(cell) = first(DecimalMark::Point).filter(|_| self.separator != b',') else {
            return Ok(());
        };
        let largest = |has_mark| {
            let some = cells.clone().filter(|(_, it)| it.ambiguous_mark().is_some() == has_mark);
            some.filter_map(|(_, it)| it.with_point).fold(0.0, f64::max)
        };
        // Spreadsheets separate fields by semicolons where the decimal mark is a comma.
        if self.separator == b';' || largest(false) > 5.0 * largest(true) {
            return ambiguous(cell, DecimalMark::Point);
        }
        Ok(())
    }
}
