//! What each property of `task-bids` requires.

pub(super) const OWN: &[(&str, &str)] = &[
    (
        "WaitBounded",
        "The server withholds a task from a waiting agent, in the hope of a better one, for no longer than \
         the configured maximum wait, even after a crash.",
    ),
    (
        "WaitTimed",
        "While the server withholds a task from a waiting agent, a timer is running that expires no later \
         than the task's maximum wait.",
    ),
    (
        "WaitsForBetter",
        "The server withholds a task from the agent with the lowest true cost only while another agent's \
         cost for that kind of task is still unknown.",
    ),
    (
        "BestWins",
        "Of two waiting agents that have both reported costs for a kind of task, the more expensive never \
         wins, unless the cheaper one had that task last.",
    ),
    (
        "NewcomersFirst",
        "An agent with no record yet is never kept waiting while a task is open, and never loses a task to \
         an agent with a record.",
    ),
    (
        "OvertakingBounded",
        "Once the first open task has waited the maximum time, only a task of the same priority that \
         opened less than that time after it may overtake it.",
    ),
    (
        "LearntAsReported",
        "The server's statistics on an agent match that agent's attempts and reported costs; a crash may \
         lose an update, but no attempt counts twice.",
    ),
];
