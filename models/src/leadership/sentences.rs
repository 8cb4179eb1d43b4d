//! What each property of `leadership` requires.

/// The properties that mean the same in `voter-replacement`.
pub(crate) const SHARED: &[(&str, &str)] = &[(
    "TokensGrow",
    "Each new leader gets a higher fencing token than all earlier leaders, and than any lower limit \
         that the cluster was configured with.",
)];

pub(super) const OWN: &[(&str, &str)] = &[
    (
        "NoOverlap",
        "At most one application acts as the leader at any time, counting one that is still stopping its \
         work, even if the servers disagree about the voters.",
    ),
    (
        "KnownToAll",
        "A new server takes part in elections only after it has received a greeting from every other \
         voter.",
    ),
    (
        "OnlyCandidatesWin",
        "A server stays a follower until its application campaigns, and is a follower again after the \
         application resigns.",
    ),
    (
        "CandidatesStand",
        "When its election or standby timer expires, a server starts an election exactly if its \
         application is campaigning, except at the first expiry after it resigned.",
    ),
    (
        "LeasesReported",
        "The application is told exactly when its leader lease begins and ends, and the notice of the end \
         never waits for a disk write.",
    ),
    (
        "DeposedForCause",
        "An election winner steps down when it resigns or its lease expires, and otherwise only for a \
         higher term or when its check-quorum timer expires.",
    ),
    (
        "LeaseRunsFromRequest",
        "A leader starts the timer of a lease before it asks its peers for that lease, and only a grant of \
         that very request begins the lease.",
    ),
    (
        "TimersRun",
        "Each server runs the timers that its role and its lease need, and no timer of an earlier lease or \
         of a finished wait.",
    ),
    (
        "DurationsHold",
        "Each timer runs for its documented multiple of the lease, on which the promised failover times \
         depend.",
    ),
    (
        "RestartKeepsVotes",
        "A restart with unchanged settings keeps a server's term and vote, and does not repeat a completed \
         bootstrap.",
    ),
    ("PersistBeforeSend", "A server sends a message only after all writes of the same step are on disk."),
    (
        "SettingsCompared",
        "A starting server whose settings differ from those on its disk or those of a peer reports both \
         versions, and does not proceed with them.",
    ),
    (
        "StrangersAreHarmless",
        "No message changes a server if it comes from a node that is not a voter, or from another process \
         with the server's own id.",
    ),
    (
        "SilenceRuns",
        "A voter runs one timer from its start or its latest lease grant, until that timer expires or a \
         leadership transfer shows that the old leader has stopped.",
    ),
    (
        "FollowersReport",
        "A follower tells its leader at once, and again at each heartbeat, when all leases that it granted \
         have ended or when it wants to lead.",
    ),
    (
        "VacancyEndsWait",
        "An election winner stops waiting for earlier leases as soon as a majority reports, in the \
         winner's term, that all leases that they granted have ended.",
    ),
    (
        "LeaderHandsOver",
        "A leader that resigns or loses its majority tells all peers, names a successor (among equal \
         priorities, the first volunteer since a heartbeat), and passes on that its work has stopped.",
    ),
    (
        "SuccessorStands",
        "When a leader resigns, its named successor starts an election at once, and the other followers \
         forget the leader and start a short standby timer.",
    ),
    (
        "StepsDownForPriority",
        "A leader steps down for a volunteer if and only if that candidate has a higher priority, and has volunteered \
         in ten election timeouts in a row.",
    ),
    (
        "CandidatesLead",
        "Once faults end, every running server whose application campaigns eventually gets a leader lease.",
    ),
    (
        "LeaderLeftAlone",
        "Once faults end, every campaigning server eventually finishes its work as the leader; one that is \
         elected after the faults keeps its lease until it resigns.",
    ),
    (
        "VotersTakePart",
        "Once faults end, every voter eventually completes its bootstrap and takes part in elections.",
    ),
];
