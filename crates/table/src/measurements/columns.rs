//! Chooses the column with the number of agents and the column with the measured value.

use super::names::{Kind, counts_repeats, rank_of_statistic};
use super::results::{is_result, may_be_utilisation};
use super::series::REPETITIONS;
use super::{AGENTS, Meaning, Options, VALUE, WORK, hyperfine};
use crate::informal::{self, Quantity};
use crate::number::is_quantity;
use crate::text::{is_among, quoted, words};
use crate::{Choice, Error, Note, Table};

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
    /// The `settings` are columns that must not be chosen as the value.
    pub(super) fn choose(table: &Table, options: &Options, settings: &[usize]) -> Result<Self, Error> {
        let (mut all, is_hyperfine) = (table.columns(), hyperfine::is_export(table));
        let has_numbers = |column| has_numbers(table, column);
        let kinds: Vec<_> =
            (0..=all.last().copied().unwrap_or(0)).map(|it| kind(table, it, is_hyperfine)).collect();
        let chosen =
            |role, name: &Option<String>| name.as_ref().map(|name| table.chosen(role, name)).transpose();
        let (mut agents, mut value) = (chosen(AGENTS, &options.agents)?, chosen(VALUE, &options.value)?);
        if let Some(column) = agents.filter(|_| agents == value) {
            return Err(Error::SameColumn { role: VALUE, other: AGENTS, name: table.label(column) });
        }
        let work = chosen(WORK, &options.work)?;
        for (other, column) in [(AGENTS, agents), (VALUE, value)] {
            if let Some(column) = column.filter(|_| column == work) {
                return Err(Error::SameColumn { role: WORK, other, name: table.label(column) });
            }
        }
        all.retain(|column| Some(*column) != work);
        if agents.is_none() {
            let rank = |column: usize| rank_as_agents(table, column, kinds[column]);
            agents = match table.best(AGENTS, |it| rank(it).filter(|_| Some(it) != value && Some(it) != work))
            {
                // As in a table without a header, the first of two columns has the agents.
                Err(_) if all.len() == 2 => all.first().copied(),
                found => found?,
            };
        }
        let unknown = |role| Error::NoColumn { role, columns: table.labels(&all) };
        if is_hyperfine && agents.is_none() {
            // Nobody needs to measure again if a column such as the names of the commands can serve.
            let may_serve = |column: &usize| may_replace_parameter(table, *column, kinds[*column]);
            return Err(if all.iter().any(may_serve) { unknown(AGENTS) } else { Error::NoParameter });
        }
        // A first column with a name like `t` may have the threads if the second one is the measured value.
        let is_pair = |it: usize| all.len() == 2 && agents.is_none() && it == all[0];
        let is_load = |it: usize| is_pair(it) && kinds[all[1]].rank_as_value(None).is_some();
        if value.is_none() {
            let rank = |it: usize| {
                let rank = kinds[it].rank_as_value(work.map(|_| Meaning::Time).or(options.meaning)).filter(
                    |_| Some(it) != agents && Some(it) != work && !is_load(it) && !settings.contains(&it),
                )?;
                Some((has_numbers(it), rank, rank_of_statistic(table.name(it))))
            };
            value = table.best(VALUE, rank)?;
        }
        let rest = |taken: Option<usize>| {
            let others: Vec<_> = all.iter().copied().filter(|it| Some(*it) != taken).collect();
            let is_usable = |it: &usize| {
                has_numbers(*it)
                    && !is_index(table, *it)
                    && kinds[*it] != Kind::SideNote
                    && !settings.contains(it)
            };
            let usable: Vec<_> = others.iter().copied().filter(is_usable).collect();
            if all.len() <= 2 { others } else { usable }
        };
        let (agents, value) = match (agents, value, &rest(agents.or(value))[..]) {
            (Some(agents), Some(value), _) => (agents, value),
            (Some(agents), None, &[value]) | (None, Some(value), &[agents]) => (agents, value),
            (None, None, &[agents, value]) => (agents, value),
            (None, ..) => return Err(unknown(AGENTS)),
            (Some(_), None, _) => return Err(unknown(VALUE)),
        };
        // A benchmark repeats fast runs more often, so its iterations would pass for agents that scale perfectly.
        if options.agents.is_none() && (counts_repeats(table.name(agents)) || is_result(table, agents)) {
            return Err(unknown(AGENTS));
        }
        // Work must be divided by a run time.
        let is_rate = matches!(kinds[value], Kind::Value(Meaning::Throughput) | Kind::SpeedUp);
        if work.is_some() && is_rate && options.value.is_none() {
            return Err(Error::NoColumn { role: VALUE, columns: table.labels(&all) });
        }
        Ok(Self { agents: (agents, kinds[agents]), value: (value, kinds[value]), work })
    }

    /// Warns if the column of agents was taken only because no other was left. The real number may be inside a label
    /// such as `render/threads:4`. A table of two columns has no room for that.
    pub(super) fn guess_warning(&self, table: &Table, options: &Options) -> Option<Note> {
        let (agents, kind) = self.agents;
        let is_other = |column: &usize| {
            ![Some(agents), Some(self.value.0), self.work].contains(&Some(*column))
                && !is_index(table, *column)
        };
        if options.agents.is_some()
            || kind.rank_as_agents().is_some()
            || !table.columns().iter().any(is_other)
        {
            return None;
        }

        let name = quoted(&table.label(agents));
        let text = format!("column {name} was read as the number of agents, but its name does not say so");
        Some(Note::new(text, Some(Choice::Column(AGENTS))))
    }
}

/// The columns that cannot have the measured value, such as the fixed length of a load test. Empty if no column could.
pub(super) fn settings(table: &Table, options: &Options) -> Vec<usize> {
    if options.value.is_some() || hyperfine::is_export(table) {
        return Vec::new();
    }
    let wanted = options.work.as_ref().map(|_| Meaning::Time).or(options.meaning);
    let may_be_measured = |column: &usize| {
        let name = table.name(*column);
        let is_suitable = match Kind::of(name) {
            // A fixed run time is right if the work was measured.
            Kind::Unknown | Kind::Count => {
                options.work.is_none() && !words(name).iter().all(|word| is_among(word, REPETITIONS))
            }
            // The rank rises if the name has the wanted meaning.
            kind if wanted.is_some() => kind.rank_as_value(wanted) > kind.rank_as_value(None),
            kind => kind.rank_as_value(None).is_some(),
        };
        is_suitable && has_numbers(table, *column) && varies(table, *column)
    };
    let (measured, settings): (Vec<_>, Vec<_>) = table.columns().into_iter().partition(may_be_measured);
    if measured.is_empty() { Vec::new() } else { settings }
}

pub(super) fn varies(table: &Table, column: usize) -> bool {
    table.rows().windows(2).any(|pair| pair[0].cell(column) != pair[1].cell(column))
}

/// How likely a column has the number of agents. `None` if its name does not suggest that.
fn rank_as_agents(table: &Table, column: usize, kind: Kind) -> Option<(bool, bool, u8)> {
    let by_name = kind.rank_as_agents()?;
    let rank = if may_be_utilisation(table, column) { 0 } else { by_name };
    Some((has_numbers(table, column), varies(table, column), rank))
}

/// Whether the user could choose a column of hyperfine's export for the agents, although the reader has found none.
fn may_replace_parameter(table: &Table, column: usize, kind: Kind) -> bool {
    (kind == Kind::Unknown || table.name(column).starts_with("parameter_")) && has_counts(table, column)
}

/// The first cells of a column.
pub(super) fn sample(table: &Table, column: usize) -> impl Iterator<Item = &str> {
    table.rows().iter().take(SAMPLE_ROWS).map(move |row| row.cell(column))
}

fn has_numbers(table: &Table, column: usize) -> bool {
    sample(table, column)
        .any(|cell| is_quantity(cell) || informal::read(cell, Quantity::Measurement).is_some())
}

/// Whether each cell could be a number of agents, such as `4` or `threads=4`.
fn has_counts(table: &Table, column: usize) -> bool {
    sample(table, column).all(|cell| informal::read(cell, Quantity::Count).is_some())
}

fn kind(table: &Table, column: usize, is_hyperfine: bool) -> Kind {
    let name = table.name(column).to_lowercase();
    let by_name = Kind::of(table.name(column));
    match is_hyperfine {
        true if hyperfine::TIMES.contains(&name.as_str()) => Kind::Value(Meaning::Time),
        true if is_among(&name, "user system") => Kind::SideNote,
        _ if by_name.rank_as_agents().is_some() && is_result(table, column) => Kind::SideNote,
        _ => by_name,
    }
}

/// Whether a column has the labels that data frames give their rows.
fn is_index(table: &Table, column: usize) -> bool {
    let name = table.name(column);
    table.has_header() && column == 0 && (name.is_empty() || name == "index" || name.starts_with("Unnamed: "))
}
