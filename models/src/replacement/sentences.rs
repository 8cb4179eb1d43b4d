//! What each property of `voter-replacement` requires, apart from those of `leadership`.

pub(super) const OWN: &[(&str, &str)] = &[
    (
        "OneWinner",
        "At most one process wins the election of a term, even if a replaced voter keeps running with its \
         old data directory.",
    ),
    (
        "NoOverlap",
        "At most one process holds a leader lease at any time, even while clocks drift and replaced voters \
         keep running.",
    ),
    (
        "OldFolderRefused",
        "Once a voter's replacement takes part in elections, the process with the old data directory can no \
         longer exchange messages with any peer that takes part.",
    ),
    (
        "VerdictsHold",
        "A handshake admits a peer only with the data directory on record for it, and stops a process whose \
         peer knows a rival directory that is not older; a process with a new directory begins by waiting \
         for all other voters.",
    ),
    (
        "OutsidersAreHarmless",
        "No handshake stops a voter or changes its record of data directories if it comes from an \
         unverified address, from another cluster, or from a non-voter.",
    ),
    (
        "RecoveryAnswered",
        "A voter answers a replacement's recovery request with its current term if and only if it takes \
         part in elections itself.",
    ),
    (
        "RepliesCounted",
        "A recovering replacement stops waiting for a peer once that peer has replied, and no reply makes it \
         wait for another; if the reply has different settings, it reports an error instead.",
    ),
    (
        "RestartKeepsAll",
        "A restart keeps the settings, the term, the vote and the record of each voter's data directory, \
         and repeats a recovery only if that was incomplete.",
    ),
    (
        "ReplacementLeads",
        "Once faults end, a voter's replacement eventually recovers and gets a leader lease, although the \
         process with the old data directory still runs.",
    ),
];
