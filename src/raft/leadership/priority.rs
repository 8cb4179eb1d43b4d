//! Rule 7: a leader keeps track of the highest priority among its volunteers.

use super::Rules;

/// The highest priority that has volunteered in the current or the previous election timeout. The default stands for priority 0.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Preference {
    pub(super) priority: u8,
    /// In how many election timeouts in a row it has volunteered. They count only if it is above the leader's priority.
    pub(super) timeouts: u8,
    /// Whether it has volunteered in the current election timeout. This stays `false` for priority 0.
    pub(super) is_heard: bool,
}

impl Preference {
    /// A voter has volunteered with a priority that is at least the preferred one.
    pub(super) fn hear(&mut self, priority: u8) {
        let timeouts = if priority == self.priority { self.timeouts } else { 0 };
        *self = Self { priority, timeouts, is_heard: priority > 0 };
    }

    /// An election timeout has passed at a leader with this priority.
    pub(super) fn end_timeout(&mut self, leader: u8, rules: impl Rules) {
        if !core::mem::take(&mut self.is_heard) {
            *self = Self::default();
        } else if rules.outranks(self.priority, leader) {
            self.timeouts = self.timeouts.saturating_add(1);
        }
    }
}
