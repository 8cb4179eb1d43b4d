//! What each property of `task-market` requires.

pub(super) const OWN: &[(&str, &str)] = &[
    ("OneWorker", "At most one contractor works on a job's key at any time, across failovers and a restore."),
    (
        "TokensGrow",
        "Each attempt at a key starts with a higher fencing token than all earlier attempts at that key.",
    ),
    (
        "JobsAreKept",
        "A committed job and its committed result stay unchanged across failovers, until a request removes the job.",
    ),
    (
        "RequestsCountOnce",
        "A submission or removal takes effect at most once, however often it is repeated, and only in the \
         epoch for which it was made.",
    ),
    (
        "LikeOneManager",
        "The manager on the leading replica always equals an unreplicated manager that takes the same \
         steps and restarts from disk at each failover.",
    ),
    (
        "HeardFromOneManager",
        "Contractors and the application receive only messages and outputs that an unreplicated manager, \
         taking the committed steps, has also produced.",
    ),
    (
        "WritesFit",
        "No write above the size limit enters a replica's log; only such a write is refused as too large, \
         and the manager then restarts.",
    ),
];
