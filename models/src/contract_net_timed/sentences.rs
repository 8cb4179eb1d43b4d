//! What each property of `contract-net-timed` requires, apart from those of `contract-net`.

/// The properties that mean the same in `jobs`.
pub(crate) const SHARED: &[(&str, &str)] = &[(
    "ExclusiveExecution",
    "At most one contractor works on a task at any moment, even while clocks drift.",
)];

pub(super) const OWN: &[(&str, &str)] = &[(
    "ExclusiveTouch",
    "No contractor starts a task while another still works on a cancelled one that uses the same resource, even \
     after a restart of the manager.",
)];
