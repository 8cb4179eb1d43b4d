//! What each property of `task-plan` requires.

pub(super) const OWN: &[(&str, &str)] = &[
    (
        "FinishedOnce",
        "A task is completed at most once, by a result under its current award, and never changes \
         afterwards; no award ends without a cause.",
    ),
    (
        "MergesInLine",
        "A branch's head advances only with an accepted result that is based on that head; a result with \
         an outdated base, or without its promised merge, is refused.",
    ),
    (
        "AttemptsCounted",
        "Only a failure or a lease expiry uses up one of a task's attempts, and the task is given up \
         exactly when none is left.",
    ),
    (
        "LastAttemptWaits",
        "A task's last attempt goes to no agent that has failed at it, while an able agent is present that has \
         not failed at it or put it off.",
    ),
    (
        "DelaysGrow",
        "Each failure, decline or postponement starts a retry delay for its task, which doubles each time \
         up to a limit, unless a postponing agent names the delay.",
    ),
    (
        "DelayKept",
        "No agent gets a task during a retry delay that applies to it, and neither a restart nor an \
         unrelated timer shortens that delay.",
    ),
    (
        "DelaysEnd",
        "Each retry delay and each lease has exactly one timer running, and the periodic clean-up always \
         has one, even after a restart.",
    ),
    (
        "RetryExact",
        "Only a retry request revives failed or cancelled tasks: exactly the named task and the dependents \
         that failed only because of it, with new attempts if none were left.",
    ),
    (
        "EditsApply",
        "A valid edit changes a task exactly as requested, an edit of a completed or leased task is \
         refused, and nothing else changes a task's definition.",
    ),
    (
        "PostedAsAsked",
        "A batch of tasks in any order is added as posted, unless its dependencies are cyclic, unknown or \
         failed, or the list is full; known keys change nothing and are reported truthfully.",
    ),
    (
        "DependenciesFirst",
        "A task waits for exactly those of its dependencies that are not done, and is given up if one of \
         them ends without a result.",
    ),
    (
        "AwardsInOrder",
        "An agent gets the first task available to it, by priority and then by number; a task that it had \
         last may come after others of the same priority.",
    ),
    ("PathsApart", "No two tasks whose file paths overlap are in progress or hold leases at the same time."),
    (
        "NoStarvation",
        "Later tasks with overlapping paths may overtake the first waiting task only while its original \
         blockers still run, unless its reservation of those paths ends or lapses.",
    ),
    (
        "NobodyWaitsInVain",
        "An agent waits despite an available task only if an earlier task has reserved overlapping paths, \
         and the timer that reviews reservations is then running.",
    ),
    (
        "ReservationsEnd",
        "After the periodic review of path reservations, an agent waits only behind a reserving task that \
         some waiting or working agent could do.",
    ),
    (
        "ReservationsLapse",
        "A path reservation that keeps an agent waiting, and may be part of a deadlock, lapses after a \
         bounded number of periodic reviews without progress.",
    ),
    (
        "DismissedWhenIdle",
        "An agent that asked to wait only while work may still come is dismissed exactly when none can, or \
         after a standstill has timed out.",
    ),
    (
        "SplitOnce",
        "Only a task's current holder can split it into subtasks, and a repeated request gets the same \
         answer and changes nothing.",
    ),
    (
        "CancelsSubtasks",
        "A confirmed cancellation ends the task and all subtasks below it, cancels nothing else, and \
         leaves each lease in place until its agent stops or it expires.",
    ),
    (
        "ParentWaits",
        "A task that was split waits, without a lease, for exactly as long as one of its subtasks is \
         unfinished.",
    ),
    ("NoDeadlock", "No task waits for itself through any chain of dependencies and subtasks."),
    (
        "RecordsTrue",
        "Each award that ends adds one record with its true agent, outcome and output to the task's \
         history, and nothing else changes that history.",
    ),
    (
        "ViewsTrue",
        "Listings show exactly the tasks that match their filter, with true counts, and an agent gets the \
         correct attempt number, earlier results and subtasks with its task.",
    ),
    (
        "BytesBounded",
        "The tasks and their records of attempts stay within the limit on bytes, and the server counts \
         those bytes correctly.",
    ),
    (
        "TasksEnd",
        "Once faults end, every task that a willing agent can do eventually ends, even if cheaper agents \
         keep postponing or declining it.",
    ),
    ("DelaysPass", "Once faults end, eventually no task is in a retry delay."),
    ("LocksEnd", "Once faults end, eventually no task holds a lease or a path reservation."),
    (
        "EndedTasksForgotten",
        "Once faults end, two periodic clean-ups remove every ended task whose retention has expired and \
         that no unfinished task needs.",
    ),
];
