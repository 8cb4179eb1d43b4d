//! Makes work yield often, so that its lease is checked between its steps.
//!
//! An `await` on something that is ready, such as a full channel, does not yield. tokio allows 128 of those in one poll of a
//! task, and calls that its budget. Work under a lease gets only a small part of that budget.

use std::pin::Pin;
use std::task::{Context, Poll};

use tokio::task::coop::{has_budget_remaining, poll_proceed};

/// Ends the count of a budget that has no limit, as in `tokio::task::unconstrained`.
const UNLIMITED: u32 = 256;
/// More than one, because some futures need several ready operations in one poll to make any progress.
const MAX_ALLOWANCE: u32 = 8;

/// The share of the task's budget that the next poll gets.
pub(super) struct Pace {
    allowance: u32,
}

impl Pace {
    pub(super) fn new() -> Self {
        Self { allowance: 1 }
    }

    /// Polls the work. The allowance doubles while the work uses all of it quickly, and otherwise returns to one.
    pub(super) fn poll<T>(
        &mut self,
        work: Pin<&mut impl Future<Output = T>>,
        context: &mut Context<'_>,
        was_quick: impl FnOnce() -> bool,
    ) -> Poll<T> {
        let withheld = budget(context).saturating_sub(self.allowance);
        // Dropping this restores the budget, also after a panic.
        let restore = (withheld > 0).then(|| poll_proceed(context));
        spend(withheld.saturating_sub(1), context);
        let polled = work.poll(context);
        let is_used_up = !has_budget_remaining();
        drop(restore);
        if is_used_up {
            spend(self.allowance, context);
        }
        self.allowance = if is_used_up && was_quick() { MAX_ALLOWANCE.min(2 * self.allowance) } else { 1 };
        polled
    }
}

/// What is left of the task's budget. tokio tells that only to somebody who spends it.
fn budget(context: &mut Context<'_>) -> u32 {
    if !has_budget_remaining() {
        return 0;
    }
    let _restore = poll_proceed(context);
    1 + spend(UNLIMITED, context)
}

/// Spends up to this many units of the budget, and returns how many there were.
fn spend(units: u32, context: &mut Context<'_>) -> u32 {
    let mut spent = 0;
    while spent < units
        && has_budget_remaining()
        && let Poll::Ready(unit) = poll_proceed(context)
    {
        unit.made_progress();
        spent += 1;
    }
    spent
}
