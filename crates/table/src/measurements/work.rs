//! Finds the column with the amount of work in a test of weak scaling, where the job grows with the team.

use super::names::Kind;
use super::{Meaning, Measurements, WORK};
use crate::text::{is_among, quoted, words};
use crate::{Choice, DecimalMark, Error, Note, Table};

/// Names that suggest an amount of work. Such a column gets the warning if it grows with k, and any other only if it is
/// proportional to k.
const AMOUNTS: &str = "size problem work workload n cells elements items rows points particles atoms records files \
    tasks jobs documents samples unknowns dofs input scale";
/// Names of columns that grow with the number of agents even if the job stays the same.
const RESOURCES: &str = "memory mem ram rss cost price usage utilization ideal linear expected theoretical";
/// A column is proportional to k if its largest value per agent is at most this many times its smallest.
const MAX_SPREAD: f64 = 1.1;
/// Two values may grow together by chance.
const MIN_TEAM_SIZES: usize = 3;

impl Measurements {
    /// Turns jobs per unit of time into work per unit of time.
    pub(super) fn count_work(
        &mut self,
        table: &Table,
        column: usize,
        mark: Option<DecimalMark>,
    ) -> Result<(), Error> {
        let amounts = table.numbers((column, WORK), &[], mark)?;
        if !is_proportional(self.points.iter().map(|(k, _)| *k).zip(amounts.values.iter().copied())) {
            let text = format!(
                "column {} is not proportional to k. It must be the work of all agents together, not a share or a side length",
                quoted(&table.label(column))
            );
            self.warnings.push(Note::new(text, None));
        }
        self.points
            .iter_mut()
            .zip(amounts.values)
            .for_each(|((_, throughput), amount)| *throughput *= amount);
        self.notes.extend(amounts.note);
        if let Some(unit) = amounts.unit {
            self.notes.push(Note::new(format!("the work is counted in the unit {}", quoted(&unit)), None));
        }
        self.meaning = Meaning::Throughput;
        Ok(())
    }
}

/// Warns of weak scaling if an unused column grows with the number of agents. `ks` has that number for each row.
pub(super) fn warning(table: &Table, used: &[usize], ks: &[f64], mark: Option<DecimalMark>) -> Option<Note> {
    let grows = |column: &usize| {
        let name = table.name(*column);
        let has = |list| words(name).iter().any(|word| is_among(word, list));
        if used.contains(column) || has(RESOURCES) || !matches!(Kind::of(name), Kind::Count | Kind::Unknown) {
            return false;
        }
        // If a comma is ambiguous, either reading shows the growth.
        let read = |mark| table.numbers((*column, WORK), &[], mark);
        let Ok(amounts) = read(mark).or_else(|_| read(Some(DecimalMark::Point))) else { return false };
        let mut rows: Vec<_> = ks.iter().copied().zip(amounts.values).collect();
        rows.sort_by(|one, other| one.0.total_cmp(&other.0));
        rows.dedup();
        rows.len() >= MIN_TEAM_SIZES
            && rows.is_sorted_by(|one, next| one.0 < next.0 && one.1 < next.1)
            && (is_proportional(rows.iter().copied()) || has(AMOUNTS))
    };
    let text = format!(
        "column {} grows with k. If it is the amount of work, this is weak scaling, and the fit \
         needs the work per unit of time",
        quoted(&table.label(table.columns().into_iter().find(grows)?))
    );
    Some(Note::new(text, Some(Choice::Column(WORK))))
}

/// Each row is a number of agents and an amount.
fn is_proportional(rows: impl Iterator<Item = (f64, f64)> + Clone) -> bool {
    let shares = rows.map(|(k, amount)| amount / k);
    shares.clone().fold(0.0, f64::max) <= MAX_SPREAD * shares.fold(f64::MAX, f64::min)
}
