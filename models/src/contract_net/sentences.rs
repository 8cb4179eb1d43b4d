//! What each property of `contract-net` requires.

/// The properties that mean the same in `contract-net-timed` and `jobs`, as far as those have them.
pub(crate) const SHARED: &[(&str, &str)] = &[
    (
        "SingleAward",
        "Each award of a task, identified by its epoch (a fencing token), is sent to only one contractor.",
    ),
    ("EpochsAscend", "Each award of a task has a higher epoch (fencing token) than the award before it."),
    (
        "AcceptedOnce",
        "The manager accepts at most one result for a task, and reports that result to its host at most once.",
    ),
    ("PaidOnce", "Each contractor's earnings equal the sum of the prices of its accepted results."),
    (
        "AcceptedCurrent",
        "The manager accepts a result only under the task's current award, and never tells a contractor \
         something false about whether its result was accepted, even for a forgotten task.",
    ),
    (
        "StartedOnce",
        "A contractor starts a task at most once for each award, and never under an older award; only an \
         idempotent task may start again after a crash.",
    ),
    (
        "AwardOnBid",
        "A task is awarded only on the winner's latest bid in the current round, at a price no lower than \
         that bid.",
    ),
    ("RejectsLosers", "The manager never sends a rejection to the winner of the same round of bidding."),
    (
        "RaiseIsNeeded",
        "Bidding never times out without an award while an acceptable bid exists, and the price limit \
         rises only if no contractor was willing, not if one was merely busy.",
    ),
    (
        "HoldsOnStandingBid",
        "A contractor takes an award only while its bid is still valid, and then declines it only if it \
         has no free slot for the task.",
    ),
    (
        "WithinCapacity",
        "No contractor works on more tasks at once than its capacity allows, or on one task under two \
         awards.",
    ),
    ("DurableBeforeAward", "The manager writes an award to disk before it sends it."),
    (
        "DurableBeforeReport",
        "A contractor writes to disk that it holds, has declined or has finished an award before it tells \
         the manager.",
    ),
    (
        "ReleaseOnDecline",
        "The manager ends an award as declined only if its holder declined that very award.",
    ),
    (
        "ReleaseOnFailure",
        "The manager ends an award as failed only when its holder reports a failure under that very award.",
    ),
    (
        "ReleaseOnExpiry",
        "The manager ends an award as expired only when the timer of that award's latest lease expires.",
    ),
    ("ReleaseBeforeAward", "The manager ends a task's current award before it awards the task again."),
    (
        "Fenced",
        "A resource that checks fencing tokens recognises the first change of an award, and accepts none under \
         an older award than the latest it has seen.",
    ),
    (
        "DependenciesFirst",
        "A task is not announced, awarded or started until all its dependencies are done; if one of them \
         is cancelled or given up, the task ends too; and once the host has asked to forget a task, that \
         task no longer keeps its dependencies in the ledger.",
    ),
    ("TellsEnds", "The manager tells its application whenever a task is done, cancelled or given up."),
    (
        "StopsWithReason",
        "A contractor stops running work only when its latest lease expires or the manager says that the \
         award is over.",
    ),
    (
        "CompareAndSet",
        "The manager's ledger refuses every command that names an earlier round of bidding, an earlier \
         award or the wrong contractor.",
    ),
    (
        "TimersRun",
        "Every auction, backoff, recall, bid, lease and unacknowledged award or report has its timer running, and a \
         queued task waits only for a busy or paused contractor, for a capable member to join, or for another task.",
    ),
    (
        "Sound",
        "Each node's state is consistent: the manager's auctions, leases and load counts match its ledger, \
         each task's latest winner has an account, and a contractor's work matches its stored awards and fits its capacity.",
    ),
    (
        "AwardFits",
        "A task goes only to a capable member with a free slot, within the price limit, and while no other \
         awarded task uses the same resource.",
    ),
    (
        "BestWins",
        "Outside a window, the cheapest bidder wins, unless it has failed at the task more often than another \
         member, or older tasks may need all its free slots; ties go to the better match or the lower id.",
    ),
    (
        "WaitingIsFree",
        "A round ends without an award only if a capable member has declined or bid above the price limit, \
         and each other one has done so too, or is silent while the limit can still rise.",
    ),
    (
        "OldestFirst",
        "No award takes a resource or the team's last free slot that an older, announced task needs, until \
         any contractor declines that task, falls silent or leaves, or an even older task is awarded.",
    ),
    (
        "ExpiredGoesFirst",
        "Outside a window, a task that was queued when another task's lease expired does not take the last free slot \
         of a contractor that the other task waits for.",
    ),
    (
        "LeastFailedWins",
        "A task does not go to a contractor while a member that has failed at it less often may still want it \
         and is not silent.",
    ),
    (
        "BacksOff",
        "After an award is taken back, no contractor that has failed at the task is asked again before the \
         backoff expires, and from the task's second failure on, no contractor at all.",
    ),
];

pub(super) const OWN: &[(&str, &str)] = &[
    (
        "FloorIsFinal",
        "The manager lets contractors drop their promises only for tasks that have ended on its disk and \
         cannot be created again, and with each award it tells the winner of the forgotten tasks, by its \
         floor and a gap.",
    ),
    ("DropsOnlySettled", "A contractor drops a promise only if it is settled and its work has stopped."),
    ("ResumesOnce", "After a crash, a contractor resumes its work at most once for each award."),
    ("NoOldResult", "A new ledger with a first epoch accepts no result of an award by an earlier ledger."),
    (
        "Recoverability",
        "From every reachable state, a bounded run without faults or lease expiries ends every task unless \
         the team is empty, and leaves no contractor with work or an unacknowledged report, except one whose \
         account is forgotten.",
    ),
    (
        "TasksDone",
        "Once faults end, every task is eventually done, unless it or one of its dependencies was \
         cancelled.",
    ),
    (
        "TasksPaid",
        "Once faults end, every accepted result is eventually credited to its contractor, and that \
         contractor, if it is running, learns of it.",
    ),
    (
        "ContractorsIdle",
        "Once faults end, eventually no running contractor has an award, work or an unacknowledged report \
         left.",
    ),
];
