//! Turns a backup into the first state of a new cluster.

use alloc::vec::Vec;

use crate::contract_net::ids::{Epoch, TaskId};
use crate::contract_net::ledger::Phase;
use crate::task_market::server::state::Promises;
use crate::task_market::server::{Change, Delay, Options, Outcome, Pause, Policy, State};
use crate::task_market::{Config, TaskList};

/// How many tasks, or awards of one task, the lost list is assumed to have added at most since the backup.
const GAP: u64 = 1_000_000;
/// Leaves room for later changes, whatever the first token is.
const MAX_FIRST_VERSION: u64 = 1 << 62;
const NOTE: &str = "the list was restored from a backup";

impl State {
    /// The state with which a new cluster continues this backup. It is always in version 2; `policy` is only used to
    /// upgrade a backup of version 1.
    ///
    /// - Every later award has an epoch of at least `first_token`, and above all epochs in the backup. Pass a number that
    ///   is far above that of every earlier restore, such as the time in microseconds.
    /// - All leases end, and no attempt is used up. Earlier tokens can neither renew, deliver nor give back.
    /// - Every open task waits for the backup's longest lease and the [default margin](Options::new), counted from the
    ///   leader's start. By then, the agents of the lost list have stopped, provided that its servers had.
    /// - Task numbers skip at least a million, and continue at a multiple of a million.
    /// - The version continues above those of the lost list, and every task counts as changed. So a watcher that resumes
    ///   also hears of the tasks that have gone back to an earlier state.
    /// - Keys, results, payments and dependencies are kept.
    #[must_use]
    pub fn restored(self, policy: Policy, first_token: u64) -> Self {
        let Self { mut list, promises } = self;
        let mut promises = promises.unwrap_or_else(|| Promises::of(&list, policy));
        let highest =
            list.ledger().tasks().map(|(_, task)| task.epoch).fold(promises.first_token, Epoch::max);
        promises.first_token = token_after(highest, first_token);
        let next = list.next().and_then(|next| next.get().checked_add(GAP)?.checked_next_multiple_of(GAP));
        list.skip_to(TaskId::new(next.map_or(u64::MAX, |next| next - 1)));
        let delay = promises.delay_after_restore();
        let note = NOTE.into();
        for task in core::mem::take(&mut promises.leases).into_keys() {
            promises.release(&mut list, task, Outcome::Withdrawn, &note);
        }
        promises.delay_open_tasks(&mut list, delay);
        let version = promises.first_token.get().max(list.version().saturating_add(GAP));
        list.change_all(version.min(MAX_FIRST_VERSION));
        Self { list, promises: Some(promises) }
    }
}

impl Promises {
    /// How long an agent of the lost list may go on working after that list has stopped.
    fn delay_after_restore(&self) -> Delay {
        let for_new_awards = self.policies.last_key_value().map(|(_, policy)| policy.lease);
        let lease = self.leases.values().copied().chain(for_new_awards).max().unwrap_or_default();
        let length = Options::new(Config::default(), lease).with_margin_added(lease);

        // The lost list may still run now, so the delay has no end by the clock. Each leader waits for its whole length.
        Delay { length, until: 0 }
    }

    /// The lost list may have awarded any open task after the backup. A task that waits for others follows them anyway.
    fn delay_open_tasks(&mut self, list: &mut TaskList, delay: Delay) {
        let waits_for_subtasks = |task: &TaskId| {
            self.details.tasks.get(task).is_some_and(|details| details.pause == Some(Pause::Subtasks))
        };
        let open = list.ledger().tasks().filter(|(_, known)| known.phase == Phase::Bidding);
        let open: Vec<_> = open.map(|(task, _)| task).filter(|task| !waits_for_subtasks(task)).collect();

        for task in open {
            self.apply(list, &Change::Pause(task, Pause::Backoff(delay)).into());
        }
    }
}

/// If the clock is behind that of an earlier restore, `wanted` may be among the tokens of the lost list. The result then
/// skips these, and still depends on `wanted`, so that two restores of one backup get different tokens.
fn token_after(highest: Epoch, wanted: u64) -> Epoch {
    let safe = highest.get().saturating_add(GAP);
    Epoch::new(if wanted >= safe { wanted } else { safe.saturating_add(wanted % (1 << 32)) })
}
