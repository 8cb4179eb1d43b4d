//! Deliberate bugs of jobs, each with the invariant that must catch it.

use althing::Op;
use althing::clock::Timing;
use althing::contract_net::jobs::Rules;
use althing::contract_net::{self, Published, TaskId};
use althing_check::{Missing, Mutation, Tamper};

use super::{Bounds, ENDLESS_WORK, Node, ONE_ATTEMPT, REPLACED, SHORTER_LEASE, STOPS_LATE};

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) enum Broken {
    Nothing,
    TimingInForce,
    MayOffer,
    WaitsAfterFailure,
    WaitsAfterResult,
    ResultCounts,
    IsNewAttempt,
    /// No rule: both leases have the same duration.
    Margin,
}

impl Missing for Broken {
    const NOTHING: Self = Self::Nothing;
}

impl contract_net::Rules for Broken {}

impl Rules for Broken {
    fn timing_in_force(&self, announced: Timing, configured: Timing) -> Timing {
        if *self == Self::TimingInForce {
            configured
        } else {
            Published.timing_in_force(announced, configured)
        }
    }

    fn may_offer(&self, has_attempt: bool) -> bool {
        *self == Self::MayOffer || Published.may_offer(has_attempt)
    }

    fn waits_for_stop(&self, has_failed: bool, is_still_stopping: bool) -> bool {
        Published.waits_for_stop(
            has_failed && *self != Self::WaitsAfterFailure,
            is_still_stopping && *self != Self::WaitsAfterResult,
        )
    }

    fn result_counts(&self, is_withdrawn: bool) -> bool {
        *self == Self::ResultCounts || Published.result_counts(is_withdrawn)
    }

    fn is_new_attempt(&self, attempt: TaskId, forgotten: TaskId) -> bool {
        *self == Self::IsNewAttempt || Published.is_new_attempt(attempt, forgotten)
    }
}

fn reports_first(mut ops: Vec<Op<Node>>) -> Vec<Op<Node>> {
    ops.sort_by_key(|op| !matches!(op, Op::Output(Node::Manager(_))));
    ops
}

type Mutant = Mutation<Bounds, Broken, Node>;

pub(super) const MUTANTS: &[Mutant] = &[
    Mutant::of_rules(
        "jobs-equal-leases",
        "the manager's lease is as long as the contractor's",
        Broken::Margin,
        "OneWorker",
        ENDLESS_WORK,
    ),
    Mutant::of_rules(
        "jobs-shorten-leases",
        "a restart with a shorter lease shortens those that run (timing_in_force)",
        Broken::TimingInForce,
        "OneWorker",
        SHORTER_LEASE,
    ),
    Mutant::of_rules(
        "jobs-reuse-busy-key",
        "a new job starts while the removed one with its key still runs (may_offer)",
        Broken::MayOffer,
        "OneWorker",
        REPLACED,
    ),
    Mutant::of_rules(
        "jobs-trust-failures",
        "a key is free as soon as its attempt has failed, while the work still stops (waits_for_stop)",
        Broken::WaitsAfterFailure,
        "OneWorker",
        STOPS_LATE,
    ),
    Mutant::of_rules(
        "jobs-trust-results",
        "a key is free as soon as it has a result, while a thread still stops (waits_for_stop)",
        Broken::WaitsAfterResult,
        "OneWorker",
        STOPS_LATE,
    ),
    Mutant::of_rules(
        "jobs-inherit-results",
        "a new job gets the result of the removed one with its key (result_counts)",
        Broken::ResultCounts,
        "ResultOfOwnTask",
        REPLACED,
    ),
    Mutant::of_rules(
        "jobs-repeat-attempts",
        "a contractor bids again for an attempt that it has forgotten (is_new_attempt)",
        Broken::IsNewAttempt,
        "StartsOnce",
        Bounds { working: false, ..ONE_ATTEMPT },
    ),
    Mutant::of_host(
        "jobs-report-early",
        "the host reports a result before it is durable",
        || Tamper { performs: reports_first, ..Tamper::default() },
        "OneResult",
        Bounds { crashes: 1, ..ONE_ATTEMPT },
    ),
];
