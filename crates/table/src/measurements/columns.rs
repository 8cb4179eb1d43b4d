//! Chooses the column with the number of agents and the column with the measured value.

use super::names::{Kind, counts_repeats, names_result, rank_of_statistic};
use super::{AGENTS, Meaning, Options, VALUE, WORK, agents, hyperfine};
use crate::informal::{self, Quantity};
use crate::number::{Reading, is_quantity};
use crate::{Error, Table, unit};

/// How many rows are looked at to see whether a column has numbers.
const SAMPLE_ROWS: usize = 50;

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
        let named = table.best(VALUE, |column| {
            let rank = columns.contains(&column).then(|| kind(table, column).rank_as_value(wanted))??;
            Some((rank, rank_of_statistic(table.name(column))))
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
    sample(table, column)
        .any(|cell| is_quantity(cell) || informal::read(cell, Quantity::Measurement).is_some())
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
