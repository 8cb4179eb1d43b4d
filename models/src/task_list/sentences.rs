//! What each property of `task-list` requires.

pub(super) const OWN: &[(&str, &str)] = &[
    ("OneHolder", "A task is awarded to an agent only after its previous award has ended."),
    (
        "KeepsTask",
        "An agent loses its task only by giving it back, timing out, hanging up before hearing of it, or \
         cancellation; no other agent can renew its lease.",
    ),
    ("OwnToken", "No two agents are ever given the same fencing token for a task."),
    (
        "PaidOnce",
        "A task is paid for once, to the agent whose result was accepted under that agent's own award.",
    ),
    (
        "AwardFits",
        "A task goes only to an agent with the required capabilities and a free slot, within the price \
         limit, and after all its dependencies are done.",
    ),
    (
        "CheapestWins",
        "A task goes to the cheapest eligible agent at the first or second price, and to its previous holder only if \
         no other agent is eligible; after two declines, the agents may take turns instead.",
    ),
    (
        "AttemptsEnd",
        "A task is awarded only while it has attempts left, and fails only when it has none; a failure or an \
         expiry uses one up, and a decline or a hang-up does not.",
    ),
    ("TouchesApart", "No two tasks in progress have declared that they lock the same resource."),
    (
        "NobodyWaitsInVain",
        "No agent waits for work while there is an open task that it could be given, unless the server is \
         collecting bids for a batch.",
    ),
    (
        "Answered",
        "Every request is answered at once or kept waiting for an answer, and a client that hangs up ends \
         only its own waiting request.",
    ),
    (
        "TimersRun",
        "Every lease, time limit of an attempt, present agent and waiting request for work has its timer \
         running, as does the periodic clean-up, even after a restart.",
    ),
    (
        "ViewsTrue",
        "Reads, listings and watches return exactly the current state of the requested tasks, with a true \
         reason why each waiting task has not been awarded.",
    ),
    ("WatchersTold", "No watch request keeps waiting after the task list has changed."),
    (
        "MistakesRefused",
        "A request that is invalid or exceeds a limit is refused, and writes nothing to disk.",
    ),
];
