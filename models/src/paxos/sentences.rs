//! What each property of `paxos` and `register` requires.

/// `models/proof` compiles this folder without the crate's own `sentences.rs`, so the first two are copies. A
/// test compares them.
pub(super) const SHARED: &[(&str, &str)] = &[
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
    ("TimerRuns", "While a proposer has an attempt in progress, its retry timer is running."),
    (
        "ProposalsEnd",
        "Once faults end, every running participant eventually finishes all its proposals, even if one of \
         three participants stays down.",
    ),
];

pub(super) const OF_SYNOD: &[(&str, &str)] = &[
    ("Validity", "Only a value that a client asked for is ever proposed or accepted."),
    ("Agreement", "At most one value is chosen by a majority, and no participant learns a different one."),
    (
        "P2c",
        "A proposal has the value of the highest earlier ballot accepted within some majority, if there is \
         one, and no ballot has two values.",
    ),
    (
        "Chosen",
        "From every reachable state, a proposer that runs without faults and without competition succeeds \
         within two attempts.",
    ),
];

pub(super) const OF_REGISTER: &[(&str, &str)] = &[
    (
        "P2c",
        "A proposed state is that of the highest earlier ballot accepted within some majority, with at \
         most one new change, and no ballot has two states.",
    ),
    (
        "OneChange",
        "A proposer never applies its change to the register again if the latest accepted state already \
         includes that change.",
    ),
    (
        "Linearizable",
        "The answers to all reads, writes and compare-and-set requests could come from a single register \
         that executes each request between its call and its answer.",
    ),
    (
        "ServedInOrder",
        "A participant always works on the oldest request that it has not answered since its last start, \
         and is idle if there is none.",
    ),
];
