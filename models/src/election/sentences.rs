//! What each property of `raft-election` requires.

/// The properties that mean the same in the models of the log.
pub(crate) const SHARED: &[(&str, &str)] = &[
    ("ElectionSafety", "There is at most one leader in a term, ever."),
    ("LeaderIsElected", "A server follows only the leader that won the election of its current term."),
    (
        "VoteOnce",
        "A server votes for at most one candidate in a term, and writes the vote to disk before it sends \
         it.",
    ),
    (
        "HeartbeatsReachAll",
        "When a leader's heartbeat timer expires, the leader sends a heartbeat to every other member of \
         the cluster.",
    ),
    ("HeartbeatReassures", "A follower restarts its election timer whenever it hears from its leader."),
    ("TellsLeader", "A server tells its application whenever its term or its leader changes."),
    (
        "TimersRun",
        "Every timer that a server needs in its current role is running, such as a follower's election \
         timer or a leader's heartbeat timer.",
    ),
    (
        "PreVoteEarned",
        "With pre-vote on, a server starts a new term only after a majority has granted it pre-votes, or \
         in a leadership transfer.",
    ),
    (
        "LeaderStickiness",
        "With pre-vote or check-quorum on, a server that recently heard from its leader grants no \
         pre-vote; with check-quorum, it also ignores vote requests, except in a leadership transfer.",
    ),
    (
        "CheckQuorum",
        "With check-quorum on, a leader steps down when its quorum timer expires, unless a majority has \
         answered it since the previous expiry.",
    ),
    (
        "LeaderStays",
        "Once faults end, there is eventually one leader that all running members follow, and it stays the \
         leader.",
    ),
];

pub(super) const OWN: &[(&str, &str)] = &[
    (
        "LeaderCompleteness",
        "At most half of the servers started with a log that is more up to date than the leader's.",
    ),
    (
        "ElectionRestriction",
        "A server records each growth of its log, and grants no vote or pre-vote to a candidate whose log is \
         less up to date.",
    ),
    (
        "Monotonic",
        "A server's term never decreases, in memory, on disk or across a restart, and its log never \
         becomes less up to date while it runs.",
    ),
    (
        "PersistBeforeSend",
        "A server writes its term and its vote to disk before it sends a message that depends on them.",
    ),
    (
        "NoSurprise",
        "A server sends messages only to other voters; a duplicate message changes nothing, and a \
         duplicate request gets the same answer again.",
    ),
    ("LeadsOn", "A leader steps down only when it sees a higher term or its check-quorum timer expires."),
    (
        "Recoverability",
        "From every reachable state, a bounded run without faults, in which the servers take turns to time \
         out, ends with one leader that all servers follow.",
    ),
    (
        "LeaderEmerges",
        "Once faults end, there is eventually exactly one leader, and all servers follow it in its term.",
    ),
];
