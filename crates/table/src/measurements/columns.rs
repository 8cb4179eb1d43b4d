//! Chooses the column with the number of agents and the column with the measured value.

use super::names::{Kind, counts_repeats, divisor, names_result, rank_of_statistic};
use super::{AGENTS, Meaning, Options, VALUE, WORK, agents, hyperfine, spread};
use crate::informal::{self, Quantity};
use crate::number::{Reading, is_quantity};
use crate::text::{is_among, words};
use crate::{DecimalMark, Error, Table, unit};

/// How many rows are looked at to see whether a column has numbers.
const SAMPLE_ROWS: usize = 50;
/// One column is a multiple of another if their ratio varies by at most this factor. That allows rounding to three digits.
const MAX_ROUNDING: f64 = 1.01;
/// In fewer rows, a column may be a multiple of another by chance.
const MIN_MULTIPLES: usize = 3;
/// Names of columns in which a point or a comma is no decimal mark.
const DOTTED_LABELS: &str =
    "version ver v release build id no nr # run test step section date datum day affinity";

/// The columns, with what their names say.
pub(super) struct Columns {
    pub(super) agents: (usize, Kind),
    pub(super) value: (usize, Kind),
    /// Only the user chooses this one.
    pub(super) work: Option<usize>,
}

impl Columns {
    pub(super) fn choose(table: &Table, options: &Options) -> Result<Self, Error> {
        let chosen =
            |role, name: &Option<String>| name.as_ref().map(|name| table.chosen(role, name)).transpose();
        let agents = chosen(AGENTS, &options.agents)?;
        let value = chosen(VALUE, &options.value)?;
        let work = chosen(WORK, &options.work)?;
        for (role, one, other, two) in
            [(VALUE, value, AGENTS, agents), (WORK, work, AGENTS, agents), (WORK, work, VALUE, value)]
        {
            if let Some(column) = one.filter(|_| one == two) {
                return Err(Error::SameColumn { role, other, name: table.label(column) });
            }
        }

        let mut free = table.columns();
        free.retain(|column| ![agents, value, work].contains(&Some(*column)) && !is_index(table, *column));
        let agents = match agents {
            Some(column) => column,
            None => agents::choose(table, &free, value.is_some())?,
        };

        free.retain(|column| *column != agents);
        let value = match value {
            Some(column) => column,
            None => choose_value(table, free, options)?,
        };

        Ok(Self { agents: (agents, kind(table, agents)), value: (value, kind(table, value)), work })
    }
}

/// The column whose name fits best, or else the only one that is left. `meaning` then asks what was measured.
fn choose_value(table: &Table, mut free: Vec<usize>, options: &Options) -> Result<usize, Error> {
    let has_work = options.work.is_some();
    let wanted = if has_work { Some(Meaning::Time) } else { options.meaning };
    if free.len() > 1 {
        free.retain(|column| has_numbers(table, *column) && kind(table, *column) != Kind::SideNote);
    }
    let best = |columns: &[usize]| {
        let rank = |column| {
            let rank = columns.contains(&column).then(|| kind(table, column).rank_as_value(wanted))??;
            Some((rank, rank_of_statistic(table.name(column))))
        };
        let named = table.best(VALUE, rank).or_else(|tie| {
            let highest = columns.iter().map(|column| rank(*column)).max().flatten();
            let tied: Vec<_> = columns.iter().copied().filter(|column| rank(*column) == highest).collect();
            first_of_multiples(table, &tied, options).map(Some).ok_or(tie)
        })?;
        let only = columns.first().copied().filter(|_| columns.len() == 1);
        named.or(only).ok_or_else(|| Error::NoColumn { role: VALUE, columns: table.labels(&table.columns()) })
    };
    let has_other_meaning = |column: usize| {
        let kind = kind(table, column);
        wanted.is_some()
            && kind.rank_as_value(None).is_some_and(|rank| kind.rank_as_value(wanted) == Some(rank))
    };

    // Work must be divided by a run time, which may be fixed.
    if has_work {
        let is_rate =
            |column| matches!(kind(table, column), Kind::Value(Meaning::Throughput) | Kind::SpeedUp);
        free.retain(|column| !is_rate(*column));
        return best(&free);
    }

    // Otherwise a constant is a setting, such as the length of a load test, if another column can be the measurement.
    let mut varying = free.clone();
    varying.retain(|column| {
        varies(table, *column) && !has_other_meaning(*column) && !counts_repeats(table.name(*column))
    });
    match best(&free) {
        Ok(column) if varies(table, column) => Ok(column),
        constant if varying.is_empty() => constant,
        _ => best(&varying),
    }
}

/// Settles a tie between columns such as `tps` and `qps`, if they have the same measurement in different units.
fn first_of_multiples(table: &Table, tied: &[usize], options: &Options) -> Option<usize> {
    let (&first, others) = tied.split_first().filter(|_| table.rows().len() >= MIN_MULTIPLES)?;
    let numbers = number_reader(table, options);
    let values = numbers(first)?;

    // A latency may be a multiple of a run time, but the two give different throughputs.
    let meaning = |column| (kind(table, column), divisor(table.name(column)));
    let is_same = |other: &usize| {
        meaning(*other) == meaning(first)
            && numbers(*other).is_some_and(|others| are_multiples(&values, &others))
    };
    others.iter().all(is_same).then_some(first)
}

/// The unused columns that may have a measurement which differs from the `points`, each a k and a throughput.
pub(super) fn other_values(
    table: &Table,
    used: &[usize],
    points: &[(f64, f64)],
    options: &Options,
) -> Vec<String> {
    // Such a column says nothing new: it follows the team, the throughput, the run time or the latency.
    let derived: [fn(&(f64, f64)) -> f64; 4] = [
        |(k, _)| *k,
        |(_, throughput)| *throughput,
        |(_, throughput)| 1.0 / throughput,
        |(k, throughput)| k / throughput,
    ];
    let derived = derived.map(|formula| points.iter().map(formula).collect::<Vec<_>>());

    let numbers = number_reader(table, options);
    let may_be_value = |column: &usize| {
        let kind = kind(table, *column);
        let is_new = |values: Vec<f64>| !derived.iter().any(|known| are_multiples(known, &values));
        !used.contains(column)
            && !is_index(table, *column)
            && (kind == Kind::Unknown || kind.rank_as_value(None).is_some())
            && !counts_repeats(table.name(*column))
            && varies(table, *column)
            && numbers(*column).is_some_and(is_new)
    };
    table.columns().into_iter().filter(may_be_value).map(|column| table.label(column)).collect()
}

/// Reads columns only to compare them. Any decimal mark will do if it is ambiguous, because it scales a whole column.
fn number_reader(table: &Table, options: &Options) -> impl Fn(usize) -> Option<Vec<f64>> {
    move |column| {
        let read = |mark| table.numbers((column, VALUE), &[], mark).ok();
        let marks = [options.decimal_mark, Some(DecimalMark::Point), Some(DecimalMark::Comma)];
        marks.into_iter().find_map(read).map(|numbers| numbers.values)
    }
}

fn are_multiples(one: &[f64], other: &[f64]) -> bool {
    let ratios = one.iter().zip(other).map(|(one, other)| one / other);
    spread(ratios) <= MAX_ROUNDING
}

/// The columns whose numbers can show the decimal mark. Others may have versions, dates or prose.
pub(super) fn showing_decimal_mark(table: &Table, agents: usize) -> Vec<usize> {
    let is_measured = |column: usize| {
        let is_label = words(table.name(column)).iter().any(|word| is_among(word, DOTTED_LABELS));
        let has_only_numbers = sample(table, column).all(|cell| cell.is_empty() || has_number(cell));
        // A constant under an unknown name, such as `python`, is more likely a version than a measurement.
        !is_label && has_only_numbers && (has_results(table, column) || varies(table, column))
    };
    let shows_mark = |column: &usize| {
        *column == agents
            || Kind::of(table.name(*column)).rank_as_value(None).is_some()
            || is_measured(*column)
    };
    table.columns().into_iter().filter(shows_mark).collect()
}

pub(super) fn varies(table: &Table, column: usize) -> bool {
    table.rows().windows(2).any(|pair| pair[0].cell(column) != pair[1].cell(column))
}

/// The first cells of a column.
pub(super) fn sample(table: &Table, column: usize) -> impl Iterator<Item = &str> {
    table.rows().iter().take(SAMPLE_ROWS).map(move |row| row.cell(column))
}

/// Whether the name or the cells of a column say that it has times, rates or percentages.
pub(super) fn has_results(table: &Table, column: usize) -> bool {
    let is_result = |unit: &str| unit::is_unit(unit) || Kind::of(unit) == Kind::Value(Meaning::Throughput);
    names_result(table.name(column))
        || sample(table, column).filter_map(Reading::new).any(|cell| is_result(&cell.unit))
}

fn has_numbers(table: &Table, column: usize) -> bool {
    sample(table, column).any(has_number)
}

fn has_number(cell: &str) -> bool {
    is_quantity(cell) || informal::read(cell, Quantity::Measurement).is_some()
}

pub(super) fn kind(table: &Table, column: usize) -> Kind {
    let name = table.name(column).to_lowercase();
    if !hyperfine::is_statistic(&name) || !hyperfine::is_export(table) {
        return Kind::of(table.name(column));
    }
    if hyperfine::TIMES.contains(&name.as_str()) { Kind::Value(Meaning::Time) } else { Kind::SideNote }
}

/// Whether a column has the labels that data frames give their rows.
fn is_index(table: &Table, column: usize) -> bool {
    let name = table.name(column);
    table.has_header()
        && column == 0
        && table.columns().len() > 2
        && (name.is_empty() || name == "index" || name.starts_with("Unnamed: "))
}
