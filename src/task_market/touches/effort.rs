//! Measures work without a clock, so that a long step can stop at the same point in every run.

/// An amount of work. A unit takes roughly a tenth of a microsecond.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub(in crate::task_market) struct Effort(usize);

impl Effort {
    /// The limit for a page, for the awards of a step, and for the comparisons of one task.
    const LIMIT: usize = 400_000;

    pub(in crate::task_market) fn add(&mut self, units: usize) {
        self.0 = self.0.saturating_add(units);
    }

    pub(in crate::task_market) fn units(self) -> usize {
        self.0
    }

    pub(in crate::task_market) fn is_spent(self) -> bool {
        self.0 > Self::LIMIT
    }
}
