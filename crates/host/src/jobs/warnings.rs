//! Keeps a repeated problem from filling the log.

use crate::log;

/// Logs the first problem, and then ever fewer, because each job of a backlog can repeat it.
pub(super) struct Warnings {
    group: String,
    count: u64,
}

impl Warnings {
    pub(super) fn new(group: &str) -> Self {
        Self { group: group.into(), count: 0 }
    }

    pub(super) fn add(&mut self, problem: impl std::fmt::Display) {
        self.count += 1;
        if self.count.is_power_of_two() {
            log::warn!(group = self.group, problems = self.count, "{problem}");
        }
    }
}
