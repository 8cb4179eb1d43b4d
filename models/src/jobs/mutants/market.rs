//! Deliberate bugs in the choice of winners.

use super::{Broken, Mutant};
use crate::jobs::profiles::{BROKEN_RIVAL, FAILURES, LARGE_TEAM, RECOVERY, RESTARTED_RIVAL};

pub(in crate::jobs) const MUTANTS: [Mutant; 6] = [
    Mutant::of_rules(
        "jobs-forgive-failures",
        "the lowest bidder wins a job however often it has failed at it (is_failure)",
        Broken::IsFailure,
        "LowestBidWins",
        FAILURES,
    ),
    Mutant::of_rules(
        "jobs-trust-restarts",
        "a last attempt goes to a new session, which may be the dead one's restart (may_be_restart)",
        Broken::MayBeRestart,
        "LastAttemptIsProtected",
        RESTARTED_RIVAL,
    ),
    Mutant::of_rules(
        "jobs-trust-the-broken",
        "a last attempt goes to a contractor that keeps failing at other jobs (is_broken)",
        Broken::FailuresInARow,
        "LastAttemptIsProtected",
        BROKEN_RIVAL,
    ),
    Mutant::of_rules(
        "jobs-ask-only-some",
        "an idle large team takes turns although only one job waits (few_jobs)",
        Broken::FewJobs,
        "OfferedInOrder",
        LARGE_TEAM,
    ),
    Mutant::of_rules(
        "jobs-remember-outages",
        "the wait after passes keeps growing although the contractor has recovered (is_recovery)",
        Broken::NeverRecovers,
        "BacksOff",
        RECOVERY,
    ),
    Mutant::of_rules(
        "jobs-reset-at-any-bid",
        "a bid for one job resets the wait for another, which the contractor always declines (is_recovery)",
        Broken::AlwaysRecovers,
        "BacksOff",
        RECOVERY,
    ),
];
