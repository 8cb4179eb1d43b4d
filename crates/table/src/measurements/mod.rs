//! Reads measurements of scalability: a number of agents `k`, and a throughput, a run time or a latency.
//!
//! The names in the header decide which columns are read, and as what. Without a header, the first column
//! is `k` and the second a throughput. The CSV and JSON exports of hyperfine are read as run times.

mod agents;
mod columns;
mod hyperfine;
mod labels;
mod names;
mod series;
mod work;

use crate::error::listed;
use crate::informal::{Quantity, plain_count};
use crate::number::is_number;
use crate::text::{is_among, quoted, words};
use crate::{DecimalMark, Error, Note, Numbers, Row, Schema, Table, json, unit};
use columns::Columns;
use names::Kind;

/// The role of the column with the number of agents, in [`Choice::Column`](crate::Choice::Column) and in messages.
pub const AGENTS: &str = "number of agents";
/// The role of the column with the measured value.
pub const VALUE: &str = "measured value";
/// The role of the column with the amount of work, in a test of weak scaling.
pub const WORK: &str = "amount of work";
/// Words that stand in the place of a number of agents. Such a row may be for another program, or for any number.
const NO_COUNT: &str =
    "sequential seq serial baseline single reference original auto default all max unlimited";
/// Caches and noise may explain that a throughput changes by this factor more than the team does.
pub(crate) const MAX_JUMP: f64 = 1.5;

/// What was measured.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Meaning {
    /// Items per unit of time, for all agents together.
    Throughput,
    /// The time `T` that the agents take for a fixed job. The throughput is `1 / T`.
    Time,
    /// The time `R` of one request, while each of `k` agents has one under way. By Little's law, the
    /// throughput is `k / R`.
    Latency,
}

impl Meaning {
    /// `throughput`, `time` or `latency`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Throughput => "throughput",
            Self::Time => "time",
            Self::Latency => "latency",
        }
    }
}

/// What the user has specified. The rest is found out from the table.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Options {
    /// The column with the number of agents, by name or by number from 1.
    pub agents: Option<String>,
    /// The column with the measured value.
    pub value: Option<String>,
    /// The column with the amount of work. The value is then a run time, and the throughput is their quotient.
    pub work: Option<String>,
    /// What was measured.
    pub meaning: Option<Meaning>,
    /// The decimal mark.
    pub decimal_mark: Option<DecimalMark>,
}

/// Measurements, converted to throughput.
#[derive(Clone, PartialEq, Debug)]
#[non_exhaustive]
pub struct Measurements {
    /// Each point is a number of agents and a throughput. A throughput that was computed from a time is per
    /// unit of that time. The numbers are not checked against the domain of any law.
    pub points: Vec<(f64, f64)>,
    /// The line of each point in the file, from 1.
    pub lines: Vec<usize>,
    /// The name of the column with the agents, or its number from 1 if it has none.
    pub agents_column: String,
    /// The same for the column with the measured value.
    pub value_column: String,
    /// The same for the column with the amount of work, if the user has chosen one.
    pub work_column: Option<String>,
    /// How the value was read. A run time with an amount of work counts as a throughput.
    pub meaning: Meaning,
    /// The unit of the value, if the table has one.
    pub unit: Option<String>,
    /// What was left out or assumed.
    pub notes: Vec<Note>,
    /// Measurements that were left out, because a run failed or has no number of agents.
    pub warnings: Vec<Note>,
    /// The other columns that may have the measured value. Empty if the user has chosen it.
    pub(crate) other_values: Vec<String>,
}

impl Measurements {
    /// Reads a table, or the JSON export of hyperfine.
    ///
    /// # Errors
    /// [`Error`] if the table cannot be read, if a column, the meaning or a number is ambiguous, or if
    /// the rows form several series that differ.
    pub fn read(bytes: &[u8], options: &Options) -> Result<Self, Error> {
        let (mut table, failures) =
            if json::is_json(bytes) { hyperfine::table(bytes)? } else { (table(bytes, options)?, None) };
        while table.rows().len() > 1 && table.rows().last().is_some_and(is_footer) {
            table.skip_last();
        }
        if hyperfine::is_export(&table) {
            hyperfine::check_parameters(&table)?;
        }
        let chosen = Columns::choose(&table, options)?;
        Self::from_columns(table, chosen, options, failures)
    }

    /// `failures` is the warning about hyperfine's failed runs.
    fn from_columns(
        mut table: Table,
        chosen: Columns,
        options: &Options,
        failures: Option<Note>,
    ) -> Result<Self, Error> {
        let Columns { agents: (agents, agents_kind), value: (value, kind), work } = chosen;
        let is_hyperfine = hyperfine::is_export(&table);
        if is_hyperfine {
            hyperfine::check_commands(&table, agents)?;
        }
        check_commas(&table, value)?;
        let uncounted = remove_uncounted(&mut table, agents);
        let mut related = columns::showing_decimal_mark(&table, agents);
        related.push(value);
        let ks = team_sizes(&table, agents, &related, options)?;
        let suffix = dropped_suffix(&table, agents, &ks.values);
        let used: Vec<_> = [agents, value].into_iter().chain(work).collect();
        let chosen = work.map(|_| Meaning::Time).or(options.meaning);
        let role = match (chosen, kind) {
            (Some(meaning), _) | (None, Kind::Value(meaning)) => meaning.name(),
            (None, Kind::SomeTime | Kind::TimePerItem) => "time",
            (None, _) => "throughput",
        };
        let values = table.numbers((value, role), &related, options.decimal_mark)?;
        let mut pairs: Vec<_> = ks.values.iter().copied().zip(values.values).collect();
        // If the name says nothing, the unit in the cells may.
        let of_unit =
            values.unit.as_deref().filter(|it| kind == Kind::Unknown && unit::is_unit(it)).map(Kind::of);
        let kind = of_unit.map_or(kind, |it| if it == Kind::Unknown { Kind::SomeTime } else { it });
        let is_time = chosen.map_or(matches!(kind, Kind::Value(Meaning::Time) | Kind::SomeTime), |chosen| {
            chosen == Meaning::Time
        });
        if is_time && work.is_none() && !is_hyperfine {
            work::check_fixed(&table, &used, &pairs, options.decimal_mark)?;
        }
        let meaning = chosen.map_or_else(|| meaning(&table, (value, kind), agents_kind, &pairs), Ok)?;
        let summed = if meaning == Meaning::Throughput {
            sum_agents(&table, agents, value, &mut pairs)?
        } else {
            None
        };

        let lines: Vec<_> = table.rows().iter().map(Row::line).collect();
        let points = pairs.iter().zip(&lines).map(|(pair, row)| as_throughput(*pair, meaning, *row));
        let mut read = Self {
            points: points.collect::<Result<_, _>>()?,
            lines,
            agents_column: table.label(agents),
            value_column: table.label(value),
            work_column: work.map(|column| table.label(column)),
            meaning,
            unit: values.unit.or_else(|| is_hyperfine.then(|| "s".into())),
            notes: table
                .notes(&used)
                .into_iter()
                .chain([ks.note, suffix, values.note, summed].into_iter().flatten())
                .collect(),
            warnings: [failures, uncounted].into_iter().flatten().collect(),
            other_values: Vec::new(),
        };
        if let Some(column) = work {
            read.count_work(&table, column, options.decimal_mark)?;
        }

        // hyperfine's unused columns are only statistics, and its commands were already checked for several series.
        if !is_hyperfine {
            read.compare_unused(&table, &used, options)?;
        }
        Ok(read)
    }

    /// Looks for several series, and for other measurements, in the columns that are not `used`.
    fn compare_unused(&mut self, table: &Table, used: &[usize], options: &Options) -> Result<(), Error> {
        self.notes.extend(series::check(table, used, &self.points)?);
        if options.value.is_none() {
            self.other_values = columns::other_values(table, used, &self.points, options);
        }
        Ok(())
    }

    /// The largest number of agents, or 1 if that is more.
    pub fn most(&self) -> f64 {
        self.points.iter().map(|(k, _)| *k).fold(1.0, f64::max)
    }

    /// Says which columns were read, and as what.
    pub fn reading(&self) -> String {
        let unit = self
            .unit
            .as_deref()
            .map(|unit| format!(" in {}", crate::text::one_line(unit)))
            .unwrap_or_default();
        let meaning = match (self.meaning, &self.work_column) {
            (_, Some(work)) => format!("run time{unit} (throughput = {} / time)", quoted(work)),
            (Meaning::Throughput, None) => format!("throughput{unit}"),
            (Meaning::Time, None) => format!("run time{unit} (throughput = 1 / time)"),
            (Meaning::Latency, None) => format!("latency{unit} (throughput = k / latency, by Little's law)"),
        };
        let (agents, value) = (quoted(&self.agents_column), quoted(&self.value_column));
        format!("column {agents} as the number of agents k, and column {value} as {meaning}")
    }
}

fn table(bytes: &[u8], options: &Options) -> Result<Table, Error> {
    let chosen: Vec<_> =
        [&options.agents, &options.value].into_iter().flatten().map(|it| words(it)).collect();
    let knows = |name: &str| {
        let is_known = || !matches!(Kind::of(name), Kind::Unknown | Kind::SideNote);
        !crate::number::is_quantity(name) && (chosen.contains(&words(name)) || name == "mean" || is_known())
    };
    Table::read(bytes, &Schema::new(&knows))
}

/// Reads the column with the agents. If the user has chosen it, it may also have labels that contain their number.
fn team_sizes(table: &Table, column: usize, related: &[usize], options: &Options) -> Result<Numbers, Error> {
    let plain = table.quantities((column, "k"), related, options.decimal_mark, Quantity::Count);
    if options.agents.is_some()
        && matches!(plain, Err(Error::NoNumber { .. }))
        && let Some(values) = labels::numbers(table, column)
        && let Some((row, k)) = table.rows().first().zip(values.first())
    {
        let text = format!("{} in row {} was read as {k}", quoted(row.cell(column)), row.line());
        return Ok(Numbers { values, unit: None, note: Some(Note::new(text, None)) });
    }
    plain
}

/// The factor between the largest value and the smallest. Infinite unless all of them are positive.
fn spread(values: impl Iterator<Item = f64> + Clone) -> f64 {
    if values.clone().all(|value| value > 0.0 && value.is_finite()) {
        values.clone().fold(0.0, f64::max) / values.fold(f64::MAX, f64::min)
    } else {
        f64::INFINITY
    }
}

/// Whether a word such as `threads` names agents.
pub(crate) fn names_agents(word: &str) -> bool {
    word.len() > 1 && Kind::of(word).rank_as_agents().is_some()
}

/// A number of agents has no unit, so `2m` is 2. That needs a note, unless the suffix only names the agents.
fn dropped_suffix(table: &Table, agents: usize, ks: &[f64]) -> Option<Note> {
    let is_dropped = |suffix: &str| !suffix.is_empty() && !is_among(suffix, "x") && !names_agents(suffix);
    let has_suffix = |row: &Row| plain_count(row.cell(agents)).is_some_and(|count| is_dropped(&count.unit));
    let (row, k) = table.rows().iter().zip(ks).find(|(row, _)| has_suffix(row))?;
    let cell = quoted(row.cell(agents));
    Some(Note::new(format!("{cell} in row {} was read as k = {k}, without its suffix", row.line()), None))
}

/// Leaves out rows such as `Sequential`, and returns a warning if there are any.
fn remove_uncounted(table: &mut Table, agents: usize) -> Option<Note> {
    let is_uncounted = |row: &Row| {
        let cell = row.cell(agents);
        !cell.contains(char::is_numeric) && words(cell).iter().any(|word| is_among(word, NO_COUNT))
    };
    let is_left_out: Vec<_> = table.rows().iter().map(is_uncounted).collect();
    let labels = table.rows().iter().filter(|row| is_uncounted(row)).map(|row| row.cell(agents).to_owned());
    let labels: Vec<_> = labels.collect();
    if labels.is_empty() || labels.len() == table.rows().len() {
        return None;
    }
    table.retain(|row| !is_left_out[row]);
    Some(Note::new(format!("rows without a number of agents were left out: {}", listed(&labels)), None))
}

/// Whether a row at the end is a total, an average, or a remark in a single cell.
fn is_footer(row: &Row) -> bool {
    let label = row.filled().next().unwrap_or_default().to_lowercase();
    let is_remark = row.filled().count() == 1 && !is_number(&label) && !label.starts_with(char::is_numeric);
    let is_summary = is_among(label.trim_end_matches(':'), "average mean avg mittelwert");
    is_remark || is_summary || (row.is_total() && !is_number(&label))
}

/// Refuses a number whose comma is not in quotation marks. If another column follows, the row is not too
/// long for the header, but it is longer than the rows without such a number.
fn check_commas(table: &Table, column: usize) -> Result<(), Error> {
    let shortest = table.rows().iter().map(Row::width).min().unwrap_or_default();
    let are_digits = |cell: &str| !cell.is_empty() && cell.bytes().all(|byte| byte.is_ascii_digit());
    let is_split = |row: &&Row| {
        row.width() > shortest && are_digits(row.cell(column)) && are_digits(row.cell(column + 1))
    };
    let mut longer = table.rows().iter().filter(|row| row.width() > shortest);
    match table.rows().iter().find(is_split) {
        Some(row) if table.separator == b',' && longer.all(|row| is_split(&row)) => Err(Error::SplitNumber {
            row: row.line(),
            text: [row.cell(column), row.cell(column + 1)].join(","),
        }),
        _ => Ok(()),
    }
}

/// What the values mean according to the names.
fn meaning(
    table: &Table,
    (column, kind): (usize, Kind),
    agents: Kind,
    pairs: &[(f64, f64)],
) -> Result<Meaning, Error> {
    let name = table.label(column);
    let ambiguous = |cause| Err(Error::AmbiguousMeaning { name: name.clone(), cause });
    let first = pairs.iter().copied().min_by(|one, other| one.0.total_cmp(&other.0)).unwrap_or_default();
    let later = || pairs.iter().filter(|(k, _)| *k > first.0).map(|(_, value)| *value);
    let has_later = later().next().is_some();
    let (falls, rises) =
        (has_later && later().all(|it| it < first.1), has_later && later().all(|it| it > first.1));
    // Beside a time that varies, a count such as `items` may be the size of the job.
    let is_result = |other| columns::has_results(table, other) && columns::varies(table, other);
    match kind {
        Kind::Value(meaning) => Ok(meaning),
        Kind::SpeedUp => Ok(Meaning::Throughput),
        Kind::TimePerItem => {
            ambiguous("a time per item may be a latency, or a run time divided by the items")
        }
        Kind::SomeTime if agents == Kind::Clients => {
            ambiguous("it may be the latency of one request, or the run time of the whole test")
        }
        Kind::SomeTime if rises => {
            ambiguous("the times rise with k, so they may be latencies rather than run times")
        }
        Kind::SomeTime => Ok(Meaning::Time),
        _ if names::implies_throughput(&name) && !table.columns().into_iter().any(is_result) => {
            Ok(Meaning::Throughput)
        }
        _ if table.has_header() => ambiguous("its name does not say what was measured"),
        _ if falls => ambiguous("it has no name, and its values fall with k as run times do"),
        _ => Ok(Meaning::Throughput),
    }
}

/// Multiplies a throughput such as `ops/s per thread` by k, if k counts those threads.
fn sum_agents(
    table: &Table,
    agents: usize,
    value: usize,
    pairs: &mut [(f64, f64)],
) -> Result<Option<Note>, Error> {
    let name = table.label(value);
    let Some(divisor) = names::divisor(&name) else { return Ok(None) };
    if !names::has_noun(table.name(agents), &divisor) {
        return Err(Error::PerAgent { name, divisor, agents: table.label(agents) });
    }

    for (k, throughput) in pairs {
        *throughput *= *k;
    }
    Ok(Some(Note::new(format!("column {} is per {divisor}, so it was multiplied by k", quoted(&name)), None)))
}

fn as_throughput((k, value): (f64, f64), meaning: Meaning, row: usize) -> Result<(f64, f64), Error> {
    let items = match meaning {
        Meaning::Throughput => return Ok((k, value)),
        Meaning::Time => 1.0,
        Meaning::Latency => k,
    };
    if !(1e-50..=1e50).contains(&value) {
        return Err(Error::OutOfRange { row, role: meaning.name(), value, domain: "from 1e-50 to 1e50" });
    }
    Ok((k, items / value))
}
