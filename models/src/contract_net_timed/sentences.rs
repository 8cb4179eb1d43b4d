//! What each property of `contract-net-timed` requires, apart from those of `contract-net`.

/// The properties that mean the same in `task-market`.
pub(crate) const SHARED: &[(&str, &str)] = &[(
    "ExclusiveExecution",
    "At most one contractor works on a task at any moment, even while clocks drift.",
)];
