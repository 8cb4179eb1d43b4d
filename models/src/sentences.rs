//! The sentences of the properties that the checker itself declares. Those of a model are in its folder.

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
