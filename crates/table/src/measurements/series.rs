//! Finds a column that divides the rows into series, such as two versions of a program. No single law fits those.

use std::collections::BTreeMap;

use super::names::{Kind, names_result};
use crate::error::listed;
use crate::number::is_quantity;
use crate::text::{is_among, quoted, words};
use crate::{Error, Note, Table};

/// Names of columns that count the repetitions of one measurement.
const REPETITIONS: &str = "run trial rep repeat repetition replicate iteration iter i seed sample round attempt try \
    pass measurement no nr # lauf durchlauf versuch messung wiederholung";
/// Noise may explain that two series differ by these factors: on average, and at one k.
const MEAN_NOISE: f64 = 1.1;
const MAX_NOISE: f64 = 1.25;

/// For the bits of each k, the sum of the logarithms of its values, and their number.
type Series = BTreeMap<u64, (f64, f64)>;

/// The factors by which series differ at the same k.
#[derive(Clone, Copy)]
struct Gap {
    mean: f64,
    max: f64,
}

/// Refuses series that differ, and warns of those that are pooled. `pairs` has each row's k and value.
pub(super) fn check(table: &Table, used: &[usize], pairs: &[(f64, f64)]) -> Result<Vec<Note>, Error> {
    let mut warnings = Vec::new();
    for column in table.columns().into_iter().filter(|column| !used.contains(column)) {
        let mut series = BTreeMap::<&str, Series>::new();
        for (row, (k, value)) in table.rows().iter().zip(pairs).filter(|(_, pair)| pair.1.ln().is_finite()) {
            let (sum, count) = series.entry(row.cell(column)).or_default().entry(k.to_bits()).or_default();
            *sum += value.ln();
            *count += 1.0;
        }
        let Some(gap) = widest_gap(&series).filter(|_| !is_measured(table.name(column), &series)) else {
            continue;
        };
        let name = table.label(column);
        let labels: Vec<_> = series.keys().map(|label| label.to_string()).collect();
        let is_repeated = counts_repetitions(table.name(column), &labels);
        if !is_repeated && (gap.mean > MEAN_NOISE || gap.max > MAX_NOISE) {
            return Err(Error::SeveralSeries { name, labels });
        }
        if !is_repeated || gap.mean > MAX_NOISE {
            let text = format!(
                "the series in column {} ({}) were pooled, although they differ by up to {:.0}% at the same k",
                quoted(&name),
                listed(&labels),
                100.0 * (gap.max - 1.0)
            );
            warnings.push(Note::new(text, None));
        }
    }
    Ok(warnings)
}

/// Compares the longest series with each one that shares at least half of its k. A remark on a few rows is no series.
fn widest_gap(series: &BTreeMap<&str, Series>) -> Option<Gap> {
    let (first, longest) = series.iter().max_by_key(|(_, points)| points.len())?;
    let mean = |(sum, count): &(f64, f64)| sum / count;
    let gap = |other: &Series| {
        let distance = |(k, values)| Some((mean(values) - mean(longest.get(k)?)).abs());
        let distances: Vec<f64> = other.iter().filter_map(distance).collect();
        (distances.len() >= longest.len().div_ceil(2).max(2)).then(|| Gap {
            mean: (distances.iter().sum::<f64>() / distances.len() as f64).exp(),
            max: distances.iter().copied().fold(0.0, f64::max).exp(),
        })
    };
    let gaps = series.iter().filter(|(label, _)| *label != first).filter_map(|(_, other)| gap(other));
    gaps.reduce(|one, other| Gap { mean: one.mean.max(other.mean), max: one.max.max(other.max) })
}

/// Whether a column has further results, whose values recur by chance. Each value of a setting occurs with several k.
fn is_measured(name: &str, series: &BTreeMap<&str, Series>) -> bool {
    let may_be_setting = !names_result(name) && Kind::of(name) != Kind::SideNote;
    series.keys().all(|label| label.is_empty() || is_quantity(label))
        && (!may_be_setting || series.values().any(|points| points.len() == 1))
}

/// A column `run` may also have names, such as `baseline` and `tuned`.
fn counts_repetitions(name: &str, labels: &[String]) -> bool {
    let is_count = |label: &String| label.len() == 1 || label.contains(|char: char| char.is_ascii_digit());
    let words = words(name);
    if words.is_empty() {
        return labels.iter().all(|label| label.parse().is_ok_and(|number: usize| number <= labels.len()));
    }
    words.iter().any(|word| is_among(word, REPETITIONS)) && labels.iter().all(is_count)
}
