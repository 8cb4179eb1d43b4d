//! The one place that decides whether a key may get a worker. `.ci/prove jobs` proves it for any key and any other entries.
//!
//! The ledger sees each attempt as a new task, so it cannot tell that two attempts are at the same job.

use alloc::collections::BTreeMap;

use super::Rules;
use crate::contract_net::TaskId;

/// For each key, the attempt that has been awarded and has not ended. An attempt ends only once its work has had the time
/// to stop.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(crate) struct Workers<Key>(BTreeMap<Key, TaskId>);

impl<Key: Ord> Workers<Key> {
    /// Gives the key to this attempt, unless it has a worker. Returns whether the attempt may be awarded.
    pub(crate) fn admit(&mut self, rules: impl Rules, key: Key, attempt: TaskId) -> bool {
        let is_free = rules.may_offer(self.of(&key).is_some());
        if is_free {
            self.0.insert(key, attempt);
        }
        is_free
    }

    /// Frees the key, if this attempt has it. One that was refused must not free another's key.
    pub(crate) fn release(&mut self, key: &Key, attempt: TaskId) {
        if self.of(key) == Some(attempt) {
            self.0.remove(key);
        }
    }

    pub(crate) fn of(&self, key: &Key) -> Option<TaskId> {
        self.0.get(key).copied()
    }
}
