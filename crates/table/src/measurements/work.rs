//! Finds the column with the amount of work in a test of weak scaling, where the job grows with the team.

use super::columns::has_results;
use super::names::{Kind, counts_repeats};
use super::{Meaning, Measurements, WORK, spread};
use crate::text::{is_among, quoted, words};
use crate::{DecimalMark, Error, Note, Table};

/// Names that suggest an amount of work. A table is refused if such a column grows with k, or if any other is
/// proportional to k.
const AMOUNTS: &str = "size problem work workload n cells elements items rows points particles atoms records files \
    tasks jobs documents samples unknowns dofs input scale";
/// Names of columns that grow with the number of agents even if the job stays the same.
const RESOURCES: &str = "memory mem ram rss cost price usage utilization ideal linear expected theoretical";
/// A column is proportional to k if its largest value per agent is at most this many times its smallest.
const MAX_SPREAD: f64 = 1.1;
/// If the work is proportional to k, no team is this many times as fast as the smallest.
const MAX_WEAK_SPEEDUP: f64 = 2.0;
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
        if !is_total(self.points.iter().map(|(k, _)| *k).zip(amounts.values.iter().copied())) {
            return Err(Error::UnevenWork { name: table.label(column) });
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

/// Refuses what may be weak scaling: an unused column grows with k. `times` has each row's k and run time.
pub(super) fn check_fixed(
    table: &Table,
    used: &[usize],
    times: &[(f64, f64)],
    mark: Option<DecimalMark>,
) -> Result<(), Error> {
    let (_, first) = times.iter().copied().min_by(|one, other| one.0.total_cmp(&other.0)).unwrap_or_default();
    let speeds_up = times.iter().any(|(_, time)| MAX_WEAK_SPEEDUP * time < first);

    let growth = |column: usize| {
        let name = table.name(column);
        let has = |list| words(name).iter().any(|word| is_among(word, list));
        let may_be_work =
            matches!(Kind::of(name), Kind::Count | Kind::Unknown) && !has_results(table, column);
        if used.contains(&column) || has(RESOURCES) || !may_be_work {
            return None;
        }
        // If a comma is ambiguous, either reading shows the growth.
        let read = |mark| table.numbers((column, WORK), &[], mark);
        let amounts = read(mark).or_else(|_| read(Some(DecimalMark::Point))).ok()?;
        let mut rows: Vec<_> = times.iter().map(|(k, _)| *k).zip(amounts.values).collect();
        rows.sort_by(|one, other| one.0.total_cmp(&other.0));
        rows.dedup();
        let grows = rows.len() >= MIN_TEAM_SIZES
            && rows.is_sorted_by(|one, next| one.0 < next.0 && one.1 < next.1)
            && if is_proportional(rows.iter().copied()) {
                !speeds_up
            } else {
                has(AMOUNTS) && !counts_repeats(name)
            };

        // Only the first error advises to name the column, so it is for a column that `count_work` accepts.
        let name = table.label(column);
        let error =
            if is_total(rows.into_iter()) { Error::GrowingWork { name } } else { Error::UnevenWork { name } };
        grows.then_some(error)
    };
    table.columns().into_iter().find_map(growth).map_or(Ok(()), Err)
}

/// Whether the amounts are those of all agents together. Each row is a number of agents and an amount.
fn is_total(rows: impl Iterator<Item = (f64, f64)> + Clone) -> bool {
    // Grids are rounded, so a total is only roughly proportional to k. If k varies by a factor f and the column is the side
    // of a square grid, `amount / k` varies by sqrt(f). Other wrong columns vary more. So the limit is the root of sqrt(f).
    let limit = spread(rows.clone().map(|(k, _)| k)).powf(0.25);
    spread(rows.map(|(k, amount)| amount / k)) <= limit.max(MAX_SPREAD)
}

/// Each row is a number of agents and an amount.
fn is_proportional(rows: impl Iterator<Item = (f64, f64)> + Clone) -> bool {
    spread(rows.map(|(k, amount)| amount / k)) <= MAX_SPREAD
}
