//! Reads a number as people type it into a README: `~2 s`, `80.0 ± 0.3`, `3-5h`, `1m 30s` or `4 threads (default)`.

use crate::number::{Reading, has_superscript};
use crate::text::{is_among, normalised, words};
use crate::unit;

/// Longer cells are prose.
const MAX_CELL_BYTES: usize = 200;
const HEDGES: [&str; 7] = ["~", "\u{2248}", "about ", "around ", "approx. ", "approx ", "ca. "];
const DEVIATIONS: [&str; 3] = ["\u{b1}", "+/-", "+-"];
const DASHES: [&str; 5] = ["-", "\u{2013}", "\u{2014}", " to ", "~"];
const MULTIPLIERS: [(&str, f64); 3] = [("k", 1e3), ("K", 1e3), ("M", 1e6)];
/// These words mark a failed run or change the number's scale, so a cell with one of them is refused.
const DOUBTS: &str =
    "crash crashed timeout timed oom fail failed error killed aborted dnf thousand million billion each";
/// These may come before a unit of work, as in `person-days`.
const WORKING: [&str; 5] = ["working ", "business ", "person-", "man-", "dev-"];

/// What a column holds.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Quantity {
    /// A number of agents. It cannot be a range.
    Count,
    Measurement,
    /// An estimate of work, whose days and weeks are working days and weeks.
    Work,
}

/// `None` if the cell has no single meaning.
pub(crate) fn read(cell: &str, quantity: Quantity) -> Option<Reading> {
    if cell.len() > MAX_CELL_BYTES
        || has_superscript(cell)
        || words(cell).iter().any(|word| is_among(word, DOUBTS))
    {
        return None;
    }
    let cell = normalised(cell).replace(['*', '`'], "");
    let mut text = without_remark(&cell);
    text = HEDGES.iter().find_map(|hedge| text.strip_prefix(hedge)).unwrap_or(text).trim();
    if quantity == Quantity::Count {
        return count(text);
    }
    if let Some((value, deviation)) = DEVIATIONS.iter().find_map(|sign| text.split_once(sign)) {
        let (value, deviation) = (single(value, quantity)?, single(deviation, quantity)?);
        let is_shared = value.unit.is_empty() && deviation.unit != "%";
        // `1.2 ± 0.1k` is refused, because it is unclear whether the `k` also applies to 1.2.
        let is_clear = !is_shared || !text.ends_with(['k', 'K', 'M']);
        let unit = if is_shared { deviation.unit } else { value.unit };
        return is_clear.then_some(Reading { unit, ..value });
    }
    single(text, quantity).or_else(|| middle(text, quantity))
}

/// Keeps the part with the number: `8` of `8 (default)` or `auto (8)`. Leaves `2 (days)` and `2 (x3)` as they are, so that
/// they are refused.
fn without_remark(cell: &str) -> &str {
    match cell.strip_suffix(')').and_then(|rest| rest.split_once('(')) {
        Some((_, inside)) if unit::is_unit(inside) || inside.starts_with(['x', '\u{d7}', '+']) => cell,
        Some((before, _)) if before.contains(char::is_numeric) => before,
        Some((_, inside)) => inside,
        None => cell,
    }
}

/// Reads `4`, `4 threads`, `4x`, `n = 4` and `-j4`.
fn count(text: &str) -> Option<Reading> {
    let text = text.split_once('=').map_or(text, |(_, value)| value).trim_start_matches("-j");
    let reading = plain_count(text.trim().trim_end_matches('\u{d7}'))?;
    let is_plain = is_among(&reading.unit, "x")
        || reading.unit.is_empty()
        || crate::measurements::names_agents(&reading.unit);
    is_plain.then(|| Reading { unit: String::new(), ..reading })
}

/// Parses a team size such as `4` or `10k`. The suffix is expanded, because a fit needs the actual number of agents.
pub(crate) fn plain_count(text: &str) -> Option<Reading> {
    Reading::new(text).map(|reading| with_usual_unit(reading, Quantity::Count))
}

/// Reads one value, which may have several parts, as in `1h 30m`.
fn single(text: &str, quantity: Quantity) -> Option<Reading> {
    let text = text.trim().trim_end_matches(['x', '\u{d7}']);
    let text = WORKING.iter().fold(text.to_owned(), |text, word| text.replace(word, ""));
    // A measured `1:30` is minutes and seconds. As an estimate it may mean hours, so it is refused.
    let in_minutes = || Reading::new(&format!("0:{text}")).filter(|_| quantity == Quantity::Measurement);
    if let Some(reading) = Reading::new(&text).or_else(in_minutes) {
        return Some(with_usual_unit(reading, quantity));
    }
    let unit = text.find(char::is_alphabetic)?;
    let (first, rest) = text.split_at(unit + text[unit..].find(char::is_numeric)?);
    let (first, rest) = (with_usual_unit(Reading::new(first.trim())?, quantity), single(rest, quantity)?);
    let is_smaller = unit::convert(1.0, &first.unit, &rest.unit, quantity)? > 1.0;
    first.combine(&rest, quantity, |first, rest| is_smaller.then_some(first + rest))
}

/// The middle of a range. Its lower end may lack the unit.
fn middle(text: &str, quantity: Quantity) -> Option<Reading> {
    let (low, high) = DASHES.iter().find_map(|dash| text.split_once(dash))?;
    let suffix = high.trim_start_matches(|char: char| char.is_numeric() || " .,".contains(char));
    let shared = if low.contains(char::is_alphabetic) { "" } else { suffix };
    let (low, high) = (single(&format!("{low}{shared}"), quantity)?, single(high, quantity)?);
    let middle = low.combine(&high, quantity, |low, high| (low <= high).then_some(low.midpoint(high)))?;
    Some(Reading { is_range: true, ..middle })
}

/// Applies a multiplier such as `k`, and gives each unit one spelling.
fn with_usual_unit(reading: Reading, quantity: Quantity) -> Reading {
    let (first, rest) = reading.unit.split_once(' ').unwrap_or((&reading.unit, ""));
    let multiplier = MULTIPLIERS.iter().find(|(symbol, _)| *symbol == first && quantity != Quantity::Work);
    let (factor, unit) = multiplier.map_or((1.0, reading.unit.as_str()), |(_, factor)| (*factor, rest));
    let unit = match unit {
        "m" => "min".into(),
        "w" => "weeks".into(),
        "month" | "point" | "session" | "sprint" => format!("{unit}s"),
        _ => unit.into(),
    };
    let scale = |value: Option<f64>| value.map(|value| value * factor);
    Reading { with_point: scale(reading.with_point), with_comma: scale(reading.with_comma), unit, ..reading }
}

impl Reading {
    /// Combines two numbers, in the unit of the `other` one.
    fn combine(
        &self,
        other: &Self,
        quantity: Quantity,
        how: impl Fn(f64, f64) -> Option<f64>,
    ) -> Option<Self> {
        let combine = |own: Option<f64>, others: Option<f64>| {
            how(unit::convert(own?, &self.unit, &other.unit, quantity)?, others?)
        };
        let (with_point, with_comma) =
            (combine(self.with_point, other.with_point), combine(self.with_comma, other.with_comma));
        with_point.or(with_comma).map(|_| Self {
            with_point,
            with_comma,
            unit: other.unit.clone(),
            is_range: false,
        })
    }
}
