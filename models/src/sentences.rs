//! The sentences of the properties that the checker itself declares, and of settings that several models share.
//! Those of a model's own properties are in its folder.

use althing_check::Model;

pub(crate) const OF_CHECKER: &[(&str, &str)] = &[
    (
        "Contract",
        "No step panics, is nondeterministic, or sends a message to its own node or an unknown one; the \
         durable state of each node equals what it wrote to disk.",
    ),
    (
        "DeadIsDead",
        "A message that the model drops as obsolete, to shrink the search, would have had no effect on its \
         receiver.",
    ),
];

/// The defaults of bounds that differ from the settings that users get. A warning applies to each model with such a bound.
const SETTINGS: &[(&str, &str)] = &[
    ("pre_vote=0", "pre-vote is off, but the library has it on by default"),
    ("check_quorum=0", "check-quorum is off, but the library has it on by default"),
    ("fast=0", "the messages and timers of the fast failover are all lost, but a real host passes them on"),
    ("leases=0", "voters have no leases, but those of the host do, as with leases=3"),
    ("sessions=0", "no contractor has a session, but those of the host do by default"),
];

/// Lets `althing check` say where a search does not have the settings that users get.
pub(crate) fn warn_of_settings(model: Model) -> Model {
    let has_bound = |setting: &str| model.bounds(setting).is_ok();
    let own: Vec<_> = SETTINGS.iter().copied().filter(|(setting, _)| has_bound(setting)).collect();
    model.explains(&own)
}
