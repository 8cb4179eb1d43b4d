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
/// A future that needs even more would spin for ever. So after this many quick polls in a row, one poll gets the whole budget.
const POLLS_BEFORE_WHOLE_BUDGET: u32 = 1_000;

/// Decides how much of the task's budget each poll gets.
pub(super) struct Pace {
    /// The polls in a row that have used up their allowance quickly.
    quick_polls: u32,
}

impl Pace {
    pub(super) fn new() -> Self {
        Self { quick_polls: 0 }
    }

    /// Polls the work. The allowance doubles while the work uses all of it quickly, and otherwise returns to one.
    pub(super) fn poll<T>(
        &mut self,
        work: Pin<&mut impl Future<Output = T>>,
        context: &mut Context<'_>,
        was_quick: impl FnOnce() -> bool,
    ) -> Poll<T> {
        let allowance = self.allowance();
        let withheld = budget(context).saturating_sub(allowance);
        // Dropping this restores the budget, also after a panic.
        let restore = (withheld > 0).then(|| poll_proceed(context));
        spend(withheld.saturating_sub(1), context);
        let polled = work.poll(context);
        let is_used_up = !has_budget_remaining();
        drop(restore);
        if is_used_up {
            spend(allowance, context);
        }
        let goes_on = is_used_up && was_quick() && self.quick_polls < POLLS_BEFORE_WHOLE_BUDGET;
        self.quick_polls = if goes_on { self.quick_polls + 1 } else { 0 };
        polled
    }

    fn allowance(&self) -> u32 {
        if self.quick_polls == POLLS_BEFORE_WHOLE_BUDGET {
            return UNLIMITED;
        }
        MAX_ALLOWANCE.min(2_u32.saturating_pow(self.quick_polls))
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
