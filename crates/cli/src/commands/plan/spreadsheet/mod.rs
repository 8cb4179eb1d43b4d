//! Reads tasks from a table with a name, a duration and predecessors in each row.

mod codes;
mod columns;
mod hierarchy;
mod lags;
mod numbering;
mod outline;
mod predecessors;
mod references;
mod totals;

use std::num::NonZeroU64;

use althing::coordination::dag::{GraphError, Task, TaskGraph};
use althing_table::text::quoted;
use althing_table::{Choice, Error, Row, Table};
use clap::Args;

use super::problem::{PlanError, PlanProblem, Team};
use crate::choices::{ColumnFlags, Decimal, with_flag, with_flags};
use crate::text::listed;
use codes::Codes;
use columns::{AFTER, Columns, DURATION, ID, NAME, OUTLINE};
use hierarchy::Hierarchy;
use outline::{MAX_DEPENDENCIES, Outline};
use predecessors::Candidates;
use references::References;
use totals::Totals;

const FLAGS: ColumnFlags = &[
    (NAME, "--name-column"),
    (DURATION, "--time-column"),
    (AFTER, "--after-column"),
    (ID, "--id-column"),
    (OUTLINE, "--outline-column"),
];

#[derive(Args, Clone, Debug, Default)]
#[command(next_help_heading = "Tables")]
pub struct TableArgs {
    /// The column with the names of the tasks, by its name or its number from 1
    #[arg(long, value_name = "COLUMN")]
    name_column: Option<String>,
    /// The column with the durations
    #[arg(long, value_name = "COLUMN")]
    time_column: Option<String>,
    /// The column with the predecessors; `none` if the tasks are independent
    #[arg(long, value_name = "COLUMN")]
    after_column: Option<String>,
    /// The column with the IDs by which predecessors are listed
    #[arg(long, value_name = "COLUMN")]
    id_column: Option<String>,
    /// The column with outline levels, numbers such as 1.2, or indented names; `none` if every row is a task
    #[arg(long, value_name = "COLUMN")]
    outline_column: Option<String>,
    /// The decimal mark, if the numbers leave it open
    #[arg(long, value_name = "MARK")]
    decimal: Option<Decimal>,
}

impl TableArgs {
    const fn columns(&self) -> [&Option<String>; 4] {
        [&self.name_column, &self.time_column, &self.after_column, &self.id_column]
    }

    /// The first of these flags that is given.
    pub fn any(&self) -> Option<&'static str> {
        let column = self
            .columns()
            .into_iter()
            .chain([&self.outline_column])
            .zip(FLAGS)
            .find(|(given, _)| given.is_some());
        column.map(|(_, (_, flag))| *flag).or(self.decimal.map(|_| "--decimal"))
    }
}

/// Why a table of tasks is refused. The message is one line that names the row and the value.
#[derive(Debug, thiserror::Error)]
pub enum SpreadsheetError {
    #[error("{}", with_flag(.0, .0.choice(), FLAGS))]
    Table(#[from] Error),
    #[error("row {row}: the {role} {} is already taken by row {first}", quoted(.text))]
    Duplicate { row: usize, role: &'static str, text: String, first: usize },
    #[error("row {row}: the predecessor {} does not exist{hint}", quoted(.text))]
    Unknown { row: usize, text: String, hint: String },
    #[error("row {row}: the predecessor {} may be the task in row {one} or in row {other}", quoted(.text))]
    Ambiguous { row: usize, text: String, one: usize, other: usize },
    #[error(
        "row {row}: the predecessor `{number}` is unclear, because {why}; add a column `ID`, or choose one with --id-column COLUMN"
    )]
    UnclearNumber { row: usize, number: usize, why: String },
    #[error("{}", with_flag(format!("column {} may list predecessors, but its name is not a known one", quoted(.0)), Some(Choice::Column(AFTER)), FLAGS) + ", or `none`")]
    UnreadReferences(String),
    #[error(
        "row {row}: column {} has {}, but lags and link types other than finish-to-start are not supported; remove the column to plan without them",
        quoted(.name), quoted(.text)
    )]
    UnsupportedLink { row: usize, name: String, text: String },
    #[error("row {row}: the dependencies form a cycle: {}", listed(.names))]
    Cycle { row: usize, names: Vec<String> },
    #[error("row {row}: the outline level must be a whole number, not {}; --outline-column none counts every row as work", if .text.is_empty() { "empty".into() } else { quoted(.text) })]
    NoLevel { row: usize, text: String },
    #[error(
        "the summary rows stand for {0} dependencies, but the limit is {MAX_DEPENDENCIES}; link them through a milestone"
    )]
    TooManyDependencies(usize),
    #[error(
        "row {row}: there are more than {MAX_DEPENDENCIES} dependencies; link the tasks through a milestone"
    )]
    TooManyLinks { row: usize },
    /// The table has two readings. The text says how to settle that.
    #[error("{0}")]
    Unclear(String),
    #[error(transparent)]
    Graph(GraphError),
}

pub fn read(bytes: &[u8], args: &TableArgs, team: Option<Team>) -> Result<PlanProblem, PlanError> {
    let Tasks { graph, names, ticks, unit, notes } = Tasks::read(bytes, args)?;
    Ok(PlanProblem { unit, notes, ..PlanProblem::new(graph, names, ticks, team)? })
}

struct Tasks {
    graph: TaskGraph,
    names: Vec<String>,
    ticks: NonZeroU64,
    unit: Option<String>,
    notes: Vec<String>,
}

impl Tasks {
    fn read(bytes: &[u8], args: &TableArgs) -> Result<Self, SpreadsheetError> {
        let mut table = columns::table(bytes, args)?;
        let mut columns = Columns::choose(&table, args)?;
        let mut outline = Outline::new(&table, Hierarchy::read(&table, &columns, args)?);
        let totals = Totals::find(&table, &columns, &outline, args)?;
        if !totals.lines.is_empty() {
            table.skip(|row| totals.lines.contains(&row.line()));
            outline = Outline::new(&table, Hierarchy::read(&table, &columns, args)?);
        }
        let mut work = table.clone();
        work.retain(|row| outline.is_task(row));
        let durations = work.estimates((columns.duration, DURATION), args.decimal.map(Into::into))?;
        let codes = Codes::new(&table, &columns);
        let is_numbered = numbering::is_used(&table, &columns, &codes);
        let references = References::new(&table, &columns, is_numbered)?;
        let candidates = Candidates { table: &table, references: &references, codes: &codes };
        candidates.add_unnamed(&mut columns);
        let used: Vec<_> = columns.used().into_iter().chain(outline.column).collect();
        let unused: Vec<_> = table.columns().into_iter().filter(|column| !used.contains(column)).collect();
        if columns.after.is_some() {
            lags::check(&table, &unused)?;
        }

        let mut notes = vec![columns.reading(&table)];
        notes.extend(predecessors::note(&table, &columns));
        let links = links(&table, &columns, &references, &codes, &mut notes)?;
        if is_numbered {
            let first_total = totals.lines.first().copied();
            notes.extend(numbering::check(&table, &columns, outline.column, first_total, &links)?);
        }
        let edges = outline.edges(&links)?;
        if columns.after.is_none()
            && args.after_column.is_none()
            && let Some(column) = unused.iter().find(|column| candidates.occur_in(**column))
        {
            return Err(SpreadsheetError::UnreadReferences(table.label(*column)));
        }
        candidates.check(&columns, &used, &links)?;
        let name = |row: &Row| {
            let name = Some(row.cell(columns.name)).filter(|it| !it.is_empty());
            name.or(columns.id.map(|id| row.cell(id))).unwrap_or_default().to_owned()
        };
        let names: Vec<_> = work.rows().iter().map(name).collect();
        let (tasks, ticks) = in_ticks(&durations.values, work.rows())?;
        let graph = TaskGraph::new(tasks, &edges).map_err(|error| match error {
            GraphError::Cycle(cycle) => SpreadsheetError::Cycle {
                row: cycle.0.first().map_or(0, |task| work.rows()[*task].line()),
                names: cycle.0.iter().map(|task| names[*task].clone()).collect(),
            },
            other => SpreadsheetError::Graph(other),
        })?;
        notes.extend(outline.notes);
        notes.extend(with_flags(&table.notes(&used), FLAGS));
        notes.extend(with_flags(durations.note.as_slice(), FLAGS));
        notes.extend(totals.notes);
        Ok(Self { graph, names, ticks, unit: durations.unit, notes })
    }
}

/// The dependencies, as pairs of a predecessor and its task. Adds a note for each of the first cells that needed [`Codes`].
fn links(
    table: &Table,
    columns: &Columns,
    references: &References<'_>,
    codes: &Codes,
    notes: &mut Vec<String>,
) -> Result<Vec<(usize, usize)>, SpreadsheetError> {
    const SHOWN: usize = 3;
    let mut links = Vec::new();
    let mut informal = 0;
    let rows = table.rows().iter().enumerate();
    let cells =
        rows.flat_map(|(to, row)| columns.predecessors().map(move |column| (to, row, row.cell(column))));
    for (to, row, cell) in cells {
        let from = match references.resolve(cell, row.line()) {
            Err(unknown @ SpreadsheetError::Unknown { .. }) => {
                let from = codes.resolve(cell, to, |name| references.find(name)).ok_or(unknown)?;
                informal += 1;
                if informal <= SHOWN {
                    let names: Vec<_> =
                        from.iter().map(|task| table.rows()[*task].cell(columns.name).to_owned()).collect();
                    let names = if names.is_empty() { "no predecessors".into() } else { listed(&names) };
                    notes.push(format!("{} in row {} was read as {names}", quoted(cell), row.line()));
                }
                from
            }
            exact => exact?,
        };
        links.extend(from.into_iter().map(|from| (from, to)));
        // A short cell such as `all` can stand for many links.
        if informal > 0 && links.len() > MAX_DEPENDENCIES {
            return Err(SpreadsheetError::TooManyLinks { row: row.line() });
        }
    }
    notes.extend(
        (informal > SHOWN)
            .then(|| format!("{} more cells of predecessors were read in such ways", informal - SHOWN)),
    );
    Ok(links)
}

/// Converts durations to ticks. A unit has 1,000 of them, or up to 10^9 if the durations have more decimals.
fn in_ticks(durations: &[f64], rows: &[Row]) -> Result<(Vec<Task>, NonZeroU64), Error> {
    let refused = |at: usize, domain| Error::OutOfRange {
        row: rows[at].line(),
        role: DURATION,
        value: durations[at],
        domain,
    };
    if let Some(at) = durations.iter().position(|it| *it != 0.0 && !(1e-9..=1e11).contains(it)) {
        return Err(refused(at, "0, or from 1e-9 to 1e11"));
    }
    let work: f64 = durations.iter().sum();
    let is_exact = |ticks: f64| {
        durations.iter().all(|it| (it * ticks - (it * ticks).round()).abs() <= 1e-12 * it * ticks)
    };
    let mut ticks = 1e3;
    while ticks < 1e9 && work * ticks < 1e17 && !is_exact(ticks) {
        ticks *= 10.0;
    }
    let task = |(at, duration): (usize, &f64)| match (duration * ticks).round() as u64 {
        0 if *duration > 0.0 => Err(refused(at, "0, or not so small compared with the other durations")),
        time => Ok(Task { time, ..Task::default() }),
    };
    let tasks = durations.iter().enumerate().map(task).collect::<Result<_, _>>()?;
    Ok((tasks, NonZeroU64::new(ticks as u64).unwrap_or(NonZeroU64::MIN)))
}
