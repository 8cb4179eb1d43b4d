//! Finds the rows with totals and subtotals, which are not work.

use std::collections::{BTreeSet, HashSet};

use althing_table::text::{is_among, quoted, words};
use althing_table::{Row, Table};

use super::codes::Codes;
use super::columns::{Columns, DURATION, UNITS};
use super::outline::Outline;
use super::references::{is_nothing, mentions};
use super::{SpreadsheetError, TableArgs};

const TOTALS: &str = "total totals subtotal subtotals summe zwischensumme gesamt gesamtsumme insgesamt";
/// These may also name a step of a computation.
const SUMS: &str = "sum overall \u{3c3}";
/// Words that may come with those, as in `Grand total` or `Total effort`.
const FILLERS: &str =
    "grand sub project phase sprint estimated estimate effort time duration work of all tasks in";
/// Words of an order, as in `Show the total`.
const ORDERS: &str = "the up add show display calculate compute fix check verify update";
/// A spreadsheet exports rounded numbers, but adds exact ones.
const TOLERANCE: f64 = 0.01;

#[derive(Default)]
pub struct Totals {
    /// The lines of the rows.
    pub lines: BTreeSet<usize>,
    pub notes: Vec<String>,
}

/// How clearly a row's label says that it is a total.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Label {
    /// `Total`, `Subtotal 2`
    Total,
    /// `Sum`
    Sum,
    /// `Backend total`, but also `Cart total`. Only its duration can tell.
    Mention,
}

/// Consecutive tasks.
#[derive(Clone, Copy, Default)]
struct Section {
    tasks: usize,
    sum: f64,
    longest: f64,
}

/// What the durations say about a row with a label.
enum Verdict {
    Total,
    /// It has the duration of a single task, or of those below it. That is only convincing beside other totals.
    Possible,
    /// It is a total, but not that of the tasks.
    Stale,
    Doubtful,
    Task,
}

impl Totals {
    pub fn find(
        table: &Table,
        columns: &Columns,
        outline: &Outline,
        args: &TableArgs,
    ) -> Result<Self, SpreadsheetError> {
        let mut work = table.clone();
        work.retain(|row| outline.is_task(row));
        let last = work.rows().last().map(Row::line);
        let label = |row: &Row| {
            Label::of(row, columns).or((row.is_total() && Some(row.line()) == last).then_some(Label::Sum))
        };
        let labels: Vec<_> = work.rows().iter().map(label).collect();
        let mut totals = Self::default();
        if labels.len() < 2 || labels.iter().all(Option::is_none) {
            return Ok(totals);
        }
        let names = table
            .rows()
            .iter()
            .flat_map(|row| columns.id.into_iter().chain([columns.name]).map(|column| row.cell(column)));
        let names: HashSet<_> = names.filter(|name| !is_nothing(name)).collect();
        let codes = Codes::new(table, columns);
        let has_link = |row: &Row, cell: &str| {
            // A total may have a remark in this column, such as `Sequential`.
            let is_remark = || {
                Label::of(row, columns).map_or(row.is_total(), |label| label == Label::Total)
                    && !cell.starts_with(char::is_numeric)
                    && !mentions(cell).any(|part| names.contains(part))
                    && codes.resolve(cell, 0, |_| None).is_none_or(|tasks| tasks.is_empty())
            };
            !is_nothing(cell) && !is_remark()
        };
        let after = |row: &Row| columns.predecessors().any(|column| has_link(row, row.cell(column)));
        let cells = columns.predecessors().flat_map(|it| table.rows().iter().map(move |row| row.cell(it)));
        let needed: HashSet<_> = cells.flat_map(mentions).collect();
        let is_needed = |row: &Row| {
            let mut keys = columns.id.into_iter().chain([columns.name]).map(|it| row.cell(it));
            keys.any(|key| !is_nothing(key) && needed.contains(key))
        };
        let is_linked: Vec<_> = work.rows().iter().map(|row| after(row) || is_needed(row)).collect();
        let verdicts = judge(&labels, &times(&work, &labels, columns, args), &is_linked);
        let count = verdicts.iter().filter(|it| !matches!(it, Verdict::Task | Verdict::Doubtful)).count();
        for ((row, verdict), is_linked) in work.rows().iter().zip(verdicts).zip(is_linked) {
            let line = row.line();
            match verdict {
                Verdict::Total => _ = totals.lines.insert(line),
                Verdict::Possible if count > 1 => _ = totals.lines.insert(line),
                Verdict::Stale => {
                    totals.lines.insert(line);
                    let time = quoted(row.cell(columns.duration));
                    totals.notes.push(format!(
                        "the total in row {line}, {time}, is not the sum of the tasks above it"
                    ));
                }
                Verdict::Doubtful if is_linked => {
                    totals
                        .notes
                        .push(format!("row {line} was read as a task, because it is part of a dependency"));
                }
                Verdict::Possible | Verdict::Doubtful => {
                    let why =
                        format!("row {line} may be a task or a total; rename the task, or remove the total");
                    return Err(SpreadsheetError::Unclear(why));
                }
                Verdict::Task => {}
            }
        }
        Ok(totals)
    }
}

/// Whether a row's label may be that of a total.
pub fn is_labelled(row: &Row, columns: &Columns) -> bool {
    row.is_total() || Label::of(row, columns).is_some()
}

/// The duration of each row. That of a total may be missing, or be written like `~8` or `about 2 weeks`.
fn times(work: &Table, labels: &[Option<Label>], columns: &Columns, args: &TableArgs) -> Vec<Option<f64>> {
    let is_clear = |row: usize| matches!(labels[row], Some(Label::Total | Label::Sum));
    let read = |is_read: &dyn Fn(usize) -> bool| {
        let mut table = work.clone();
        table.retain(is_read);
        let numbers = table.estimates((columns.duration, DURATION), args.decimal.map(Into::into));
        let mut values = numbers.ok()?.values.into_iter();
        Some((0..labels.len()).map(|row| is_read(row).then(|| values.next()).flatten()).collect())
    };
    read(&|row| !is_clear(row) || !is_nothing(work.rows()[row].cell(columns.duration)))
        .or_else(|| read(&|row| !is_clear(row)))
        .unwrap_or_else(|| vec![None; labels.len()])
}

fn judge(labels: &[Option<Label>], times: &[Option<f64>], is_linked: &[bool]) -> Vec<Verdict> {
    // A total may also precede its tasks.
    let mut below = vec![Section::default(); labels.len()];
    let mut all = Section::default();
    for row in (0..labels.len()).rev().filter(|row| labels[*row].is_none()) {
        let time = times[row].unwrap_or_default();
        all = all.with(time);
        if row > 0 {
            below[row - 1] = below[row].with(time);
        }
    }
    let mut verdicts = Vec::new();
    let mut above = Section::default();
    // The work before each total. A total of subtotals reaches back to one of these.
    let mut starts = vec![0.0];
    let mut so_far = 0.0;
    // If the first total precedes its tasks, the others may too.
    let mut has_led = false;
    for (row, (label, time)) in labels.iter().zip(times).enumerate() {
        let verdict = match (*label, *time) {
            (None, _) | (Some(Label::Mention), None) => Verdict::Task,
            (Some(_), None) => Verdict::Total,
            (Some(label), Some(time)) => {
                let is_near = |sum: f64| (time - sum).abs() <= TOLERANCE * time;
                let start = starts.partition_point(|start| so_far - start > time * (1.0 + TOLERANCE));
                let is_nested = start + 1 < starts.len() && is_near(so_far - starts[start]);
                let is_sum = above.tasks > 0 && is_near(above.sum);
                let may_lead = above.tasks == 0 || has_led;
                let leads = may_lead && [below[row], all].iter().any(|it| it.tasks > 0 && is_near(it.sum));
                has_led |= leads && so_far == 0.0;
                let is_long = time > above.longest && so_far > 0.0;
                match label {
                    _ if is_nested || is_sum && above.tasks > 1 => Verdict::Total,
                    Label::Mention if is_sum || leads => Verdict::Possible,
                    _ if is_sum || leads => Verdict::Total,
                    Label::Total if time == 0.0 => Verdict::Total,
                    Label::Total if is_long => Verdict::Stale,
                    Label::Mention if !is_long => Verdict::Task,
                    Label::Total | Label::Sum | Label::Mention => Verdict::Doubtful,
                }
            }
        };
        let verdict = match verdict {
            Verdict::Total | Verdict::Stale if is_linked[row] => Verdict::Doubtful,
            _ if is_linked[row] => Verdict::Task,
            verdict => verdict,
        };
        if matches!(verdict, Verdict::Task | Verdict::Doubtful) {
            above = above.with(time.unwrap_or_default());
            so_far += time.unwrap_or_default();
        } else {
            above = Section::default();
            starts.push(so_far);
        }
        verdicts.push(verdict);
    }
    verdicts
}

impl Label {
    fn of(row: &Row, columns: &Columns) -> Option<Self> {
        let name = row.cell(columns.name);
        if is_nothing(name) { row.cells().find_map(Self::parse) } else { Self::parse(name) }
    }

    fn parse(text: &str) -> Option<Self> {
        let is_filler = |word: &String| {
            is_among(word, FILLERS) || is_among(word, UNITS) || word.chars().all(char::is_numeric)
        };
        let mut words = words(&text.replace('\u{2211}', "sum"));
        words.retain(|word| !is_filler(word));
        let is_label = |word: &String| is_among(word, TOTALS) || is_among(word, SUMS);
        match &words[..] {
            [word] if is_among(word, TOTALS) => Some(Self::Total),
            [word] if is_among(word, SUMS) => Some(Self::Sum),
            _ if words.iter().any(|word| is_among(word, ORDERS)) => None,
            [first, .., last] if is_label(first) || is_label(last) => Some(Self::Mention),
            _ => None,
        }
    }
}

impl Section {
    fn with(self, time: f64) -> Self {
        Self { tasks: self.tasks + 1, sum: self.sum + time, longest: self.longest.max(time) }
    }
}
