//! The summary rows of a planning tool's outline. Such a row is not work, and stands for the tasks below it.

use std::ops::Range;

use althing::coordination::dag::Edge;
use althing_table::Table;
use althing_table::text::quoted;

use super::SpreadsheetError;
use super::hierarchy::Hierarchy;

/// A dependency between two summary rows is one for each pair of their tasks.
pub const MAX_DEPENDENCIES: usize = 10_000_000;

pub struct Outline {
    pub column: Option<usize>,
    /// The tasks, in the order of the outline. They are numbered like their rows, without the summary rows.
    tasks: Vec<usize>,
    /// For each row, its part of `tasks`.
    spans: Vec<Range<usize>>,
    is_summary: Vec<bool>,
    pub notes: Vec<String>,
}

impl Outline {
    pub fn new(table: &Table, Hierarchy { column, parents }: Hierarchy) -> Self {
        let mut children = vec![Vec::new(); parents.len()];
        // Rows to enter, and with `true`, to leave. An outline may be deeper than the program's stack.
        let mut stack = Vec::new();
        for (row, parent) in parents.iter().enumerate().rev() {
            parent.map_or(&mut stack, |parent| &mut children[parent]).push((row, false));
        }
        let is_summary: Vec<_> = children.iter().map(|it| !it.is_empty()).collect();
        let task_rows: Vec<_> = (0..parents.len()).filter(|row| !is_summary[*row]).collect();
        let mut tasks = Vec::new();
        let mut spans = vec![0..0; parents.len()];
        while let Some((row, is_leaving)) = stack.pop() {
            if is_leaving {
                spans[row].end = tasks.len();
            } else {
                spans[row].start = tasks.len();
                tasks.extend(task_rows.binary_search(&row));
                stack.push((row, true));
                stack.append(&mut children[row]);
            }
        }
        let note = column.zip(is_summary.iter().position(|it| *it)).map(|(column, first)| {
            format!(
                "column {} is an outline, whose summary rows are not counted as work ({} in all, the first in row {}); \
                 --outline-column none counts them",
                quoted(&table.label(column)),
                parents.len() - tasks.len(),
                table.rows()[first].line()
            )
        });
        Self { column, tasks, spans, is_summary, notes: note.into_iter().collect() }
    }

    pub fn is_task(&self, row: usize) -> bool {
        !self.is_summary[row]
    }

    /// Turns dependencies between rows into those between tasks.
    pub fn edges(&self, links: &[(usize, usize)]) -> Result<Vec<Edge>, SpreadsheetError> {
        let tasks = |row: usize| &self.tasks[self.spans[row].clone()];
        let counts = links.iter().map(|(from, to)| tasks(*from).len().saturating_mul(tasks(*to).len()));
        let count = counts.fold(0, usize::saturating_add);
        if count > MAX_DEPENDENCIES {
            return Err(SpreadsheetError::TooManyDependencies(count));
        }
        let mut edges = Vec::with_capacity(count);
        for (earlier, later) in links {
            for &to in tasks(*later) {
                edges.extend(tasks(*earlier).iter().map(|&from| Edge { from, to, delay: 0 }));
            }
        }
        Ok(edges)
    }
}
