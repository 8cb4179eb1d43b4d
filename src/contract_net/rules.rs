//! Every decision of a contract net, as a predicate with its source.
//!
//! [`Published`] contains the real rules. They are a trait so that tests can replace one rule and show which
//! invariant breaks. *State table* means the tables in the [module](crate::contract_net), and *Task list* the
//! sections of [`task_market::server`](crate::task_market::server).

use core::time::Duration;

use crate::capabilities::Capabilities;
use crate::clock::Drift;
use crate::contract_net::ids::{BidId, Claim, Epoch, Money, Round, TaskId, Tenure};
use crate::contract_net::lease::{self, LeaseTooLong};
use crate::contract_net::message::Pricing;
use crate::contract_net::phase::{Phase, ReleaseReason};
use crate::contract_net::promises::Promise;
use crate::machine::Value;
use crate::node::NodeSet;
use crate::relabel::Relabel;

#[doc(hidden)]
pub use crate::deprecated::contract_net_rules::*;

/// A moment at which a lease or the work could begin.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Moment {
    /// The contractor takes the award.
    Award,
    /// The contractor sends a claim.
    Claim,
    /// The contractor receives the grant of a claim.
    Go,
}

/// A bid, and the part of an award that must match it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct BidTerms {
    /// The round of the bid.
    pub round: Round,
    /// Identifies the bid.
    pub bid: BidId,
    /// The bid's cost, or the award's price.
    pub amount: Money,
}

/// The rules of a contract net: first those of the manager and its ledger, then those of a contractor, then those
/// that only the [task list](crate::task_market) has.
pub trait Rules: Value + Copy {
    /// Smith 1980, 3: a task is open for bids until it is awarded. State table, Bidding: it is not awarded
    /// again while an award is in force. State table, Report Ok: it is not open while it waits for other
    /// tasks.
    fn is_open(&self, phase: Phase) -> bool {
        phase == Phase::Bidding
    }

    /// State table, Bidding, Bid: a bid is for one round only, because it accepts the terms of that
    /// announcement.
    fn is_of_round(&self, bid: Round, current: Round) -> bool {
        bid == current
    }

    /// Smith 1980, eligibility specification: a task is awarded only to an agent that can do it.
    fn is_capable(&self, has: Capabilities, needs: Capabilities) -> bool {
        has.covers(needs)
    }

    /// State table, Bidding, close: an agent is not awarded more tasks than it has room for.
    fn has_room(&self, load: u32, capacity: u32) -> bool {
        load < capacity
    }

    /// Vickrey 1961: the price is at most the reserve. State table, Bidding, close.
    fn is_affordable(&self, price: Money, reserve: Money) -> bool {
        price <= reserve
    }

    /// State table, Bidding, close: a task waits while another one is awarded that touches the same thing. `holder` is that
    /// other task.
    fn may_touch(&self, holder: Option<TaskId>) -> bool {
        holder.is_none()
    }

    /// State table, Bidding, close: each award has an epoch of its own, which serves as a fencing token. Gray
    /// and Cheriton 1989 tell leases apart in the same way. Returns `None` if the epochs are used up.
    fn award_epoch(&self, latest: Epoch) -> Option<Epoch> {
        latest.next()
    }

    /// State table, resend timer, and Report until it is acknowledged: messages that may be lost are sent
    /// again.
    fn resends(&self) -> bool {
        true
    }

    /// State table, Awarded, Claim: only the current holder can extend the lease (Gray and Cheriton 1989, 2).
    fn claim_counts(&self, said: Tenure, current: Tenure) -> bool {
        said == current
    }

    /// State table, Awarded, Decline: a decline ends the award that it names, and not a later one.
    fn decline_counts(&self, said: Tenure, current: Tenure) -> bool {
        said == current
    }

    /// State table, Awarded, the lease expires: an award ends when its latest lease expires. A timer that was
    /// stopped may still expire, and then names an earlier award or claim.
    fn expiry_counts(&self, expired: (Epoch, Claim), running: (Epoch, Claim)) -> bool {
        expired == running
    }

    /// State table, Awarded, Report: a report belongs to one award (FIPA SC00029, conversation identifiers).
    /// With another epoch, or from another agent, it is stale.
    fn report_counts(&self, said: Tenure, current: Tenure) -> bool {
        said == current
    }

    /// State table, Awarded, Report Ok: a result is accepted only while the award is in force. It is refused
    /// once a result was accepted, or after the task was cancelled (FIPA SC00029, cancel).
    fn awaits_report(&self, phase: Phase) -> bool {
        phase == Phase::Awarded
    }

    /// Gray and Cheriton 1989, 5: the grantor of a lease waits longer than its holder, to allow for the
    /// difference between their clocks.
    fn manager_lease(&self, contractor: u64, slack: u64, drift: Drift) -> Result<u64, LeaseTooLong> {
        lease::manager_minimum(contractor, slack, drift)
    }

    /// State table, contractor, Award: a contractor takes each award once, and never an earlier one than the
    /// latest.
    fn may_hold(&self, epoch: Epoch, fence: Epoch) -> bool {
        epoch > fence
    }

    /// State table, contractor, Award; FIPA SC00029: an agent is bound by its bid until that expires. So an
    /// award is taken only if it matches the bid and pays at least its cost.
    fn bid_stands(&self, own: Option<BidTerms>, award: BidTerms) -> bool {
        own.is_some_and(|own| own.round == award.round && own.bid == award.bid && own.amount <= award.amount)
    }

    /// State table, contractor, Award: a contractor does not work on more tasks than it has room for.
    fn has_slot(&self, busy: u32, capacity: u32) -> bool {
        busy < capacity
    }

    /// Gray and Cheriton 1989, 5: the holder counts its lease from when it asked for it, because it cannot
    /// know when it was granted.
    fn lease_begins(&self, at: Moment) -> bool {
        at == Moment::Claim
    }

    /// State table, contractor, Held, Go: work begins when a claim is granted, not before.
    fn starts(&self, at: Moment) -> bool {
        at == Moment::Go
    }

    /// State table, contractor, Held, Go: a grant counts only while the lease of its claim runs (Gray and
    /// Cheriton 1989, 2). `running` is the pending claim whose lease runs.
    fn go_counts(&self, granted: Claim, running: Option<Claim>) -> bool {
        running == Some(granted)
    }

    /// State table, contractor, restart: work that may have begun is resumed only if the task is idempotent.
    fn may_resume(&self, begun: &Promise) -> bool {
        begun.idempotent
    }

    /// Guarantee G11: a resource that was changed under one award is not changed under an earlier one (Gray
    /// and Cheriton 1989, 2, on delayed writes).
    fn passes_gate(&self, epoch: Epoch, latest: Epoch) -> bool {
        epoch >= latest
    }

    /// Gray and Cheriton 1989, 2: a server that recovers honours the leases that it has granted. So a lease keeps the
    /// length that was recorded with its award, whatever this server is configured with.
    fn lease_in_force(&self, recorded: Duration, _configured: Duration) -> Duration {
        recorded
    }

    /// Task list, What is promised: a task keeps the pricing with which it was posted. Without a price limit it is paid
    /// as bid, because a single bidder would otherwise be paid the largest number there is.
    fn pricing_in_force(&self, recorded: Pricing, _configured: Pricing, has_limit: bool) -> Pricing {
        if has_limit { recorded } else { Pricing::AsBid }
    }

    /// Task list, What is promised: a task that has ended stays at least for the time with which it was posted. Only a
    /// full list may drop it earlier, because an operator has no other way to make room.
    fn may_evict(&self, is_full: bool) -> bool {
        is_full
    }

    /// Task list, What is promised: the agent of a cancelled task works on until it hears of that. So the task keeps
    /// what it touches until the agent confirms, or its lease ends.
    fn cancelled_task_keeps_touches(&self) -> bool {
        true
    }

    /// Task list, Limits: tasks are posted only if the `total` of the list, with them, is within the limit.
    fn has_room_for_tasks(&self, total: u64, limit: u64) -> bool {
        total <= limit
    }

    /// Task list, Limits: a long note is kept whole only if the `total` of the list, with it, is within the limit.
    fn has_room_for_note(&self, total: u64, limit: u64) -> bool {
        total <= limit
    }

    /// Task list, Limits: a task is awarded only while the `results`, with the longest one for each task in progress, are
    /// below the limit. The total doesn't count, or a full list could never be worked off.
    fn has_room_for_result(&self, results: u64, _total: u64, limit: u64) -> bool {
        results < limit
    }

    /// Task list, Limits: agents join, and their requests wait, only within a limit of their own.
    fn has_room_for_agents(&self, bytes: u64, limit: u64) -> bool {
        bytes <= limit
    }

    /// Task list, Restoring a backup: an award gets the task's `next` epoch, but at least the `first` token of the latest
    /// restore. Otherwise, it could repeat an epoch that was issued after the backup.
    fn epoch_after_restore(&self, next: Epoch, first: Epoch) -> Epoch {
        next.max(first)
    }

    /// Task list, Versions: a cluster switches to a new version of its data when all members can read it.
    fn may_upgrade(&self, ready: NodeSet, members: NodeSet) -> bool {
        ready.intersection(members) == members
    }

    /// Task list, Versions: version 1 doesn't record leases. So the tasks that are held at the switch get the longest
    /// lease that a member is configured with, and at least the default, in case that the flags were changed before.
    fn lease_at_upgrade(&self, longest: Duration) -> Duration {
        longest.max(Duration::from_secs(600))
    }

    /// Task list, What is promised: a report frees the task and what it touches. So a worker reports only when its
    /// program is dead.
    fn may_report(&self, is_running: bool) -> bool {
        !is_running
    }

    /// Task list, Attempts: only a failure or an expiry uses up an attempt. An agent that declines has not tried.
    fn uses_attempt(&self, cause: ReleaseReason) -> bool {
        cause != ReleaseReason::Declined
    }

    /// Task list, Attempts; Metcalfe and Boggs 1976, binary exponential backoff: the delay doubles with the `count` of
    /// setbacks, up to five minutes.
    fn retry_delay(&self, first: Duration, count: u32) -> Duration {
        let doubled = first.saturating_mul(2_u32.saturating_pow(count.saturating_sub(1)));
        doubled.min(first.max(Duration::from_secs(300)))
    }

    /// Task list, Attempts: an agent doesn't get a task that it has declined until the delay is over.
    fn may_offer_again(&self, has_declined: bool) -> bool {
        !has_declined
    }

    /// Task list, Retry and edit: a cancelled task is revived only when its agent has stopped.
    fn may_retry(&self, has_lease: bool) -> bool {
        !has_lease
    }

    /// Task list, Retry and edit: a retry revives the dependents that have failed because of a dependency, and no others.
    fn revives_dependent(&self, has_failed_by_dependency: bool) -> bool {
        has_failed_by_dependency
    }

    /// Task list, Retry and edit: a task doesn't change while an agent works on it, or after its result was accepted.
    fn may_edit(&self, phase: Phase, has_lease: bool) -> bool {
        phase != Phase::Done && !has_lease
    }

    /// Task list, Order: tasks with a higher priority are awarded first.
    fn priority_in_force(&self, recorded: i32) -> i32 {
        recorded
    }

    /// Task list, Order: what tasks touch are [paths and patterns](crate::task_market::touches).
    fn touches_are_paths(&self) -> bool {
        true
    }

    /// Task list, Order; Lifka 1995, reservations in backfilling: once the task that it has waited for is over, later tasks
    /// don't overtake a waiting one.
    fn waiting_task_reserves(&self) -> bool {
        true
    }

    /// Task list, Order: a reservation that may be part of a deadlock lapses at review 12, 24, 48 and so on. This
    /// exponential backoff prevents starvation: eventually, the reservation lasts longer than the attempts in its way.
    fn reservation_lapses(&self, reviews: u32) -> bool {
        reviews.is_multiple_of(12) && (reviews / 12).is_power_of_two()
    }

    /// Task list, Merges: a result with a commit is accepted only if its base is the recorded head. Otherwise, the merge
    /// before it would be lost.
    fn base_counts(&self, base: &str, head: &str) -> bool {
        base == head
    }

    /// Task list, Merges: an agent that has promised a merge cannot deliver without one.
    fn may_omit_merge(&self, is_promised: bool) -> bool {
        !is_promised
    }

    /// Task list, Subtasks: only the current holder splits a task.
    fn split_counts(&self, said: Tenure, current: Tenure) -> bool {
        said == current
    }

    /// Task list, Subtasks: a repeated split gets the answer of the first one.
    fn recognises_repeated_split(&self) -> bool {
        true
    }

    /// Task list, Subtasks: a task continues when all its subtasks have ended, with or without results.
    fn parent_continues(&self, has_unfinished_subtasks: bool) -> bool {
        !has_unfinished_subtasks
    }

    /// Task list, Subtasks; Coffman et al. 1971, circular wait: no task may wait for one that waits for it.
    fn may_wait_for(&self, closes_cycle: bool) -> bool {
        !closes_cycle
    }

    /// Task list, Bids; the article, step 5 of its market: estimates follow the `reported` cost, whatever was bid.
    fn cost_to_learn(&self, reported: Option<Money>, _bid: Money) -> Option<Money> {
        reported
    }

    /// Task list, Bids: agents are compared by the cost of a result, which takes `1 / success` attempts. Auer,
    /// Cesa-Bianchi and Fischer 2002: an agent that has had few tasks gets a `bonus`. A fifteenth of theirs is used,
    /// because a list sees hundreds of tasks and not millions.
    fn score(&self, cost: f64, success: f64, bonus: f64) -> f64 {
        cost / success / (1.0 + bonus / 15.0)
    }

    /// Task list, Bids; Auer, Cesa-Bianchi and Fischer 2002, figure 1: each agent is tried once, whatever it bids.
    fn gets_trial(&self, is_known: bool, has_task: bool) -> bool {
        !is_known && !has_task
    }

    /// Task list, Bids: a task waits for `one` agent only if the `other` costs over 10 % more.
    fn is_much_better(&self, one: f64, other: f64) -> bool {
        1.1 * one < other
    }

    /// Task list, Bids; Zaharia et al. 2010, delay scheduling: a task waits for a better agent for a bounded time.
    /// `waited` counts from when it opened.
    fn wait_left(&self, waited: Duration, most: Duration) -> Duration {
        most.saturating_sub(waited)
    }

    /// Task list, Bids: a task that suits an agent better overtakes another one only if it opened less than the longest
    /// wait `later`. So no kind of task starves.
    fn may_overtake(&self, later: Duration, most: Duration) -> bool {
        later < most
    }
}

/// The real rules.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Relabel)]
pub struct Published;

impl Rules for Published {}
