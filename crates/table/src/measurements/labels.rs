//! Reads the number of agents from labels such as `make -j 4` or `sort/threads:4`, in a column that the user has chosen.

use super::names_agents;
use crate::Table;
use crate::text::words;

/// The number in each cell, if the cells differ in that whole number and in nothing else. A cell may repeat it, as
/// `make -j 4 > 4.log` does.
pub(super) fn numbers(table: &Table, column: usize) -> Option<Vec<f64>> {
    let first = pieces(table.rows().first()?.cell(column));
    let labels = table
        .rows()
        .iter()
        .map(|row| Some(pieces(row.cell(column))).filter(|label| label.len() == first.len()));
    let labels: Vec<_> = labels.collect::<Option<_>>()?;

    let mut varying =
        (0..first.len()).filter(|place| labels.iter().any(|label| label[*place] != first[*place]));
    let place = varying.next()?;
    let is_only_number = varying.all(|other| labels.iter().all(|label| label[other] == label[place]));

    // A suffix, as in `4k`, may change the number.
    let suffix = first.get(place + 1).filter(|text| text.starts_with(char::is_alphabetic));
    let has_multiplier =
        suffix.is_some_and(|text| !words(text).first().is_some_and(|word| names_agents(word)));
    if !is_only_number || has_multiplier {
        return None;
    }

    labels.iter().map(|label| label[place].parse::<u32>().ok().map(f64::from)).collect()
}

/// Splits a label into numbers and the text between them. A number includes the marks between its digits, as in `0.25`.
fn pieces(label: &str) -> Vec<&str> {
    let bytes = label.as_bytes();
    let is_digit = |at: usize| bytes.get(at).is_some_and(u8::is_ascii_digit);
    let is_in_number = |at: usize| {
        is_digit(at) || (b".,".contains(&bytes[at]) && at > 0 && is_digit(at - 1) && is_digit(at + 1))
    };

    let mut pieces = Vec::new();
    let mut start = 0;
    for end in 1..=bytes.len() {
        if end == bytes.len() || is_in_number(end) != is_in_number(start) {
            pieces.push(&label[start..end]);
            start = end;
        }
    }
    pieces
}
