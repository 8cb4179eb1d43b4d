//! Finds a column that divides the rows into series, such as two versions of a program. No single law fits those.

use std::collections::BTreeMap;

use super::MAX_JUMP;
use super::names::{Kind, names_result};
use crate::error::listed;
use crate::number::is_quantity;
use crate::text::{is_among, quoted, words};
use crate::{Error, Note, Table};

/// Names of columns that count the repetitions of one measurement.
const REPETITIONS: &str = "run trial rep repeat repetition replicate iteration iter i seed sample round attempt try \
    pass measurement no nr # lauf durchlauf versuch messung wiederholung";
/// Names of columns that say what was measured, so that their labels are series even if nothing else shows it.
const SUBJECTS: &str = "test workload benchmark scenario version variant implementation algorithm program engine \
    backend database dataset operation query";
/// Names of columns that comment on single rows.
const REMARKS: &str = "remark remarks note notes comment comments";
/// Series are pooled if they differ by at most this factor at every k. The pool is then within 5% of each, which is
/// the tolerance of the answer.
const MAX_POOLED: f64 = 1.1;
/// Noise may explain that repetitions differ by this factor.
const MAX_NOISE: f64 = 1.25;

/// For the bits of each k, the sum of the logarithms of its values, and their number.
type Series = BTreeMap<u64, (f64, f64)>;

/// The factors by which series differ at the same k.
#[derive(Clone, Copy)]
struct Gap {
    mean: f64,
    max: f64,
}

/// Refuses series that differ, and notes those that are pooled. `points` has each row's k and throughput.
pub(super) fn check(table: &Table, used: &[usize], points: &[(f64, f64)]) -> Result<Vec<Note>, Error> {
    let mut notes = Vec::new();
    for column in table.columns().into_iter().filter(|column| !used.contains(column)) {
        let mut series = BTreeMap::<&str, Series>::new();
        for (row, (k, value)) in table.rows().iter().zip(points).filter(|(_, pair)| pair.1.ln().is_finite()) {
            let (sum, count) = series.entry(row.cell(column)).or_default().entry(k.to_bits()).or_default();
            *sum += value.ln();
            *count += 1.0;
        }
        if is_measured(table.name(column), &series) {
            continue;
        }

        let name = table.label(column);
        let labels: Vec<_> = series.keys().map(|label| label.to_string()).collect();
        let is_repeated = counts_repetitions(table.name(column), &labels);
        let gap = widest_gap(&series);
        let differ = if is_repeated {
            gap.is_some_and(|gap| gap.mean > MAX_NOISE)
        } else {
            gap.is_some_and(|gap| gap.max > MAX_POOLED) || are_apart(table.name(column), &series)
        };
        if differ {
            return Err(Error::SeveralSeries { name, labels });
        }

        if let Some(gap) = gap.filter(|_| !is_repeated) {
            let text = format!(
                "the series in column {} ({}) were pooled, because they differ by at most {:.0}% at the same k",
                quoted(&name),
                listed(&labels),
                100.0 * (gap.max - 1.0)
            );
            notes.push(Note::new(text, None));
        }
    }
    Ok(notes)
}

/// Whether the series differ, even if they have few team sizes in common. Their labels may also mark the parts of one
/// series, as `one socket` and `two sockets` do, but then the throughput does not jump where the label changes.
fn are_apart(name: &str, series: &BTreeMap<&str, Series>) -> bool {
    // A column with gaps has remarks. One with a new label for each k describes the teams.
    let scans = series.values().filter(|points| points.len() > 1).count();
    let is_named = |list| words(name).iter().any(|word| is_among(word, list));
    if is_named(REMARKS) || series.contains_key("") || scans == 0 {
        return false;
    }

    let mut points = Vec::new();
    for (label, sizes) in series {
        points.extend(sizes.iter().map(|(k, (sum, count))| (f64::from_bits(*k), sum / count, *label)));
    }
    points.sort_by(|one, other| one.0.total_cmp(&other.0).then(one.1.total_cmp(&other.1)));

    let share_no_size = points.is_sorted_by(|one, next| one.0 < next.0);
    if share_no_size && is_named(SUBJECTS) && scans > 1 {
        return true;
    }

    points.array_windows().any(|[(k, log, label), (next_k, next_log, next_label)]| {
        let limit = if k == next_k { MAX_NOISE } else { MAX_JUMP * next_k / k };
        label != next_label && (next_log - log).abs() > limit.ln()
    })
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
