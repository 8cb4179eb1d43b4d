//! Keeps a repeated problem from filling the log.

/// Logs the first problem, and then ever fewer, because each job of a backlog can repeat it.
#[derive(Default)]
pub(super) struct Warnings(u64);

impl Warnings {
    pub(super) fn add(&mut self, problem: impl std::fmt::Display) {
        self.0 += 1;
        if self.0.is_power_of_two() {
            tracing::warn!(problems = self.0, "{problem}");
        }
    }
}
