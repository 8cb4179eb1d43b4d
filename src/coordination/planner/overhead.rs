//! The time that a run spends on syncs and rework. A last batch that is not full still needs a whole sync, so this is
//! `P` in [`regimes`](crate::coordination::regimes), and not the overhead of the formula `T`.

use crate::coordination::numbers::Count;
use crate::coordination::regimes::{Point, Surface};
use crate::coordination::workload::Workload;

pub(super) struct Overhead {
    surface: Surface,
    /// Syncs and rework grow with the team in the same way, so one batch is the best for all teams.
    best_batch: Count,
}

impl Overhead {
    /// O(n).
    pub(super) fn new(workload: &Workload) -> Self {
        let surface = workload.surface();
        let tasks = workload.job.tasks();

        let cost = |batch: &Count| total(tasks, *batch, workload.sync.price.get(), workload.rework.get());
        let batches = (1..=surface.batch_limit.min(tasks).get()).map(Count::nearest);
        let best_batch = batches.min_by(|one, other| cost(one).total_cmp(&cost(other)));

        Self { surface, best_batch: best_batch.unwrap_or(Count::ONE) }
    }

    /// A batch above the limit is reduced to it.
    pub(super) fn at(&self, agents: Count, batch: Count) -> Point {
        let Surface { job, sync, staleness, .. } = &self.surface;
        let batch = self.surface.at(agents, batch).batch;
        let overhead = total(job.tasks(), batch, sync.at(agents), staleness.at(agents));
        Point { agents, batch, time: job.load().at_least(agents.into()) + overhead, overhead }
    }

    /// The batch with the least overhead, and of equal ones the smallest.
    pub(super) fn best_batch(&self, agents: Count) -> Point {
        let is_free = self.surface.sync.at(agents) == 0.0;
        self.at(agents, if is_free { Count::ONE } else { self.best_batch })
    }
}

/// Each batch costs a `sync`, and each pair of tasks within a batch costs `rework`.
fn total(tasks: Count, batch: Count, sync: f64, rework: f64) -> f64 {
    let pairs = |size: u32| f64::from(size) * f64::from(size.saturating_sub(1)) / 2.0;
    let full_batches = tasks.get() / batch.get();
    let last_batch = tasks.get() % batch.get();

    let syncs = f64::from(tasks.get().div_ceil(batch.get()));
    syncs * sync + (f64::from(full_batches) * pairs(batch.get()) + pairs(last_batch)) * rework
}
