//! What each property of `task-market` requires, apart from those of the contract net.

pub(super) const OWN: &[(&str, &str)] = &[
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
