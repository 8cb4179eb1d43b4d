//! What each property of `replicated` requires.

pub(super) const OWN: &[(&str, &str)] = &[
    (
        "BeforeNextIncarnation",
        "A leader releases an answer only if it computed that answer before any later leader started \
         running the state machine.",
    ),
    (
        "CommittedPrefix",
        "A leader releases answers in the order in which it computed them, and only after all writes \
         before them are committed.",
    ),
    (
        "DecidedOnState",
        "Each committed write is applied to the same state from which the leader computed it.",
    ),
    (
        "LikeOneMachine",
        "All answers together could come from one unreplicated counter: no two increments return the same \
         number, and no request sees less than an earlier answer showed.",
    ),
    (
        "SameState",
        "Replicas with the same commit index have the same state, even if they got it from a snapshot.",
    ),
    (
        "OwnTimers",
        "A state machine sees only timers that it started itself, never one from before a leader last \
         started the machine.",
    ),
    (
        "TakenOrReturned",
        "The state machine handles all requests and messages in order, unless it is not running, \
         leadership is being transferred, or the backlog is full; then requests are returned unhandled.",
    ),
    (
        "NoTimerLost",
        "An expired timer reaches the state machine that started it even under backpressure, is restarted \
         during a leadership transfer, and is dropped if that machine has stopped.",
    ),
    (
        "IncarnationsReported",
        "The application is told exactly when its replica starts and stops running the state machine.",
    ),
    (
        "CompactsAtLimit",
        "A replica compacts its log exactly when the committed entries reach the limit in number or bytes, \
         except that a leader may wait for a lagging follower.",
    ),
    (
        "PartsInOrder",
        "A leader sends the snapshot chunk that its follower needs next, and a follower stores chunks only \
         in order.",
    ),
    (
        "OwnVersion",
        "A replica stores snapshot chunks only from replicas with its own state version, and reports a \
         version mismatch only for the others.",
    ),
    ("MachineRuns", "Once faults end, there is eventually a stable leader that runs the state machine."),
    (
        "EffectsLeave",
        "Once faults end, the leader eventually releases every answer and other effect that was waiting \
         for a commit.",
    ),
    (
        "StatesArrive",
        "Once faults end, every running member eventually has the leader's committed state, and the \
         leader's log is below its compaction limit again.",
    ),
];
