//! `althing` without a command: one screen that shows what the library is for.

mod cost;

use std::process::ExitCode;

use althing_check::cli::{Highlight, Overview, Program};

const HIGHLIGHTS: [Highlight; 2] = [
    Highlight::new(
        "raft-election",
        "One leader per term",
        "faults",
        "step-down-forgets-vote",
        "a server forgets its vote when it steps down",
    ),
    Highlight::new(
        "contract-net",
        "No double assignment",
        "manager-crash",
        "award-lost-in-a-crash",
        "the manager sends an award before it is on the disk",
    ),
];

const NEXT_STEPS: [(&str, &str); 3] = [
    ("mutants raft-election --mutant step-down-forgets-vote", "see the run with two leaders"),
    ("plan --help", "find the best team for your own tasks"),
    ("--help", "list all commands"),
];

/// The quick profiles that are left to `althing check`, by model. Add each that takes about a second or more on one core.
const SLOW: &[(&str, &[&str])] = &[
    (
        "raft",
        &["two-servers", "three-terms", "crash", "check-quorum", "transfer-check-quorum", "five-servers"],
    ),
    (
        "raft-membership",
        &[
            "two-to-three",
            "three-to-two",
            "three-to-one",
            "voter-to-learner",
            "replace-one-of-three",
            "grow-together",
        ],
    ),
    ("replicated", &["two-replicas"]),
    ("contract-net-timed", &["crash-resume"]),
    (
        "jobs",
        &[
            "backlog",
            "backlog-crash",
            "backlog-replaced",
            "backlog-removed",
            "both-removed",
            "other-capacity",
            "slow-bidders",
            "market-crash",
            "market-prices",
            "market-slow-bidders",
            "prefetch-three",
            "prefetch-limit",
        ],
    ),
    // `takeover` and `two-agents` are slow too, but the guarantee says little without them.
    ("task-market", &["one-replica"]),
    ("task-list", &["cheapest"]),
    ("task-plan", &["lapses", "split-twice"]),
    (
        "task-server",
        &[
            "lost-answers",
            "other-options",
            "cancel",
            "cancel-and-restart",
            "cancel-and-tidy",
            "attempt-limits",
            "upgrade-two-replicas",
            "restore-twice",
            "full-by-bytes",
        ],
    ),
    ("task-bids", &["two-kinds", "crash"]),
];

pub fn run(program: &Program) -> ExitCode {
    program.run_overview(&Overview::new(&HIGHLIGHTS, cost::section(), is_slow, &NEXT_STEPS))
}

fn is_slow(model: &str, profile: &str) -> bool {
    SLOW.iter().any(|(name, profiles)| *name == model && profiles.contains(&profile))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slow_profiles_exist_and_leave_their_model_some_others() {
        let models = althing_models::all();
        for (name, slow) in SLOW {
            let model = models.iter().find(|model| model.name == *name).expect(name);
            for profile in *slow {
                assert!(model.quick.iter().any(|(quick, _)| quick == profile), "{name} has no {profile}");
            }
            assert!(slow.len() < model.quick.len(), "{name} would not be checked");
            assert!(HIGHLIGHTS.iter().all(|it| it.model != *name), "{name} must be checked in full");
        }
    }
}
