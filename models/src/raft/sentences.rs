//! What each property of `raft` and `raft-membership` requires, apart from those of the election.

pub(super) const OWN: &[(&str, &str)] = &[
    ("LeaderAppendOnly", "A leader never overwrites or deletes entries in its log; it only appends."),
    ("CreatedByLeader", "Only the leader of a term creates log entries of that term."),
    (
        "LogMatching",
        "If two logs have an entry with the same index and term, they are identical up to that entry.",
    ),
    ("LeaderCompleteness", "A leader's log has every entry that was committed in an earlier term."),
    (
        "StateMachineSafety",
        "No two servers apply different entries at the same index, and each server tells its application \
         of every entry that it commits.",
    ),
    (
        "CommittedOnQuorum",
        "Every committed entry is on the disks of a majority; if it was committed during joint consensus, \
         of both the old and the new voters.",
    ),
    ("CommitsOwnTerm", "A leader advances its commit index only to an entry of its own term."),
    (
        "Monotonic",
        "A server's term and snapshot index never decrease, even across a restart, and its commit index \
         never decreases while it runs.",
    ),
    (
        "Ordering",
        "Each server is consistent: snapshot index ≤ commit index ≤ last index, its election uses the \
         log's last entry and voters, and a leader has an entry of its term.",
    ),
    (
        "PersistBeforeSend",
        "Before a server sends a message, its disk has the term, the vote and the log entries that the \
         message acknowledges or cites in a vote request.",
    ),
    (
        "Progress",
        "A leader tracks the replication progress of exactly the other members, and never overestimates \
         how much of its log is on their disks or its own.",
    ),
    (
        "MembershipInLog",
        "A server uses the latest membership in its log, whether or not that entry is committed.",
    ),
    (
        "MembershipPath",
        "The voters change only through joint consensus, which ends only after it is committed, and no log \
         has more than one uncommitted membership entry.",
    ),
    (
        "MembersStand",
        "Only a voter stands for election, or a former voter that does not yet know that its removal is \
         committed.",
    ),
    (
        "JournalIsReadable",
        "Every write of a server is valid after its earlier writes, so that a restart can replay the \
         write-ahead log.",
    ),
    (
        "SnapshotIsExact",
        "A snapshot replaces only committed entries and has the membership as of its last entry; a \
         received snapshot is stored before the application restores it.",
    ),
    ("LeaderIsVoter", "A leader that was removed from the voters leads only until its removal is committed."),
    (
        "LeavesSuccessor",
        "A leader that steps down because it was removed sends TimeoutNow, so that another server starts \
         an election at once.",
    ),
    (
        "HandsOverAll",
        "A leader sends TimeoutNow only to a server that remains a voter and, unless the leader is \
         stepping down after its removal, has the leader's entire log.",
    ),
    ("QuietTransfer", "A leader appends nothing to its log during a leadership transfer."),
    (
        "TransferSucceeds",
        "Without further faults, a leadership transfer elects its target before any election timeout, even \
         if the application tries to cancel or redirect it just after TimeoutNow was sent.",
    ),
    (
        "LeadsOn",
        "A leader steps down only when it sees a higher term, its check-quorum timer expires, or it was \
         removed from the voters.",
    ),
    (
        "RefusesWithReason",
        "When a server refuses a request because of its role, its commit index, its snapshot, or a \
         transfer or membership change in progress, that reason is true.",
    ),
    ("LinearizableRead", "A read sees every entry that was committed before the read was requested."),
    (
        "ReadAsksAnew",
        "Each read starts a new ReadIndex round, so that no answer to an earlier heartbeat can confirm it.",
    ),
    (
        "NoSurprise",
        "A server never sends a message to itself, and a duplicate message changes nothing, unless it is a \
         forwarded proposal.",
    ),
    (
        "Recoverability",
        "From every reachable state, a bounded run without faults ends with one leader, equal and fully \
         committed logs, and no unfinished membership change, transfer or read.",
    ),
    (
        "HandsOverUpwards",
        "A leader that begins a leadership transfer by itself chooses a server with a higher priority than its own.",
    ),
    (
        "PreferredWaits",
        "If all followers keep up with a new leader and one has a higher priority, the leader begins a transfer to the \
         highest one in its fourteenth election timeout, and not before.",
    ),
    (
        "PreferredLeads",
        "Once faults end, there is eventually a stable leader with the highest priority of all running voters.",
    ),
    ("EntriesCommit", "Once faults end, there is eventually a stable leader whose entire log is committed."),
    (
        "FollowersCatchUp",
        "Once faults end, every running member eventually has the leader's log and commit index.",
    ),
    ("ChangesEnd", "Once faults end, there is eventually a stable leader that is not in joint consensus."),
    (
        "RequestsEnd",
        "Once faults end, every read and every leadership transfer eventually succeeds or is abandoned.",
    ),
];
