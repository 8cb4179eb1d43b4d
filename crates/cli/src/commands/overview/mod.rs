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

/// The quick profiles of the first screen, by model. `althing check` runs the others too.
///
/// The highlights get several profiles, which together have crashes and the largest clusters of their quick profiles. The other
/// models get one or two of their smallest. All this must take seconds, even without `--release`.
const PROFILES: &[(&str, &[&str])] = &[
    (
        "raft-election",
        &[
            "one-server",
            "two-servers",
            "four-servers",
            "five-servers",
            "three-terms",
            "counted-faults",
            "faults",
            "faults-check-quorum",
            "outdated",
            "outdated-pre-vote",
        ],
    ),
    (
        "contract-net",
        &["one-contractor", "three-contractors", "three-at-once", "equal-bids", "late-bids", "manager-crash"],
    ),
    ("leadership", &["small-takeover", "crash"]),
    ("voter-replacement", &["lost-vote", "crash"]),
    ("raft", &["counted-faults", "commands-write-behind"]),
    ("raft-membership", &["two-to-three-crash"]),
    ("replicated", &["two-writes-crash"]),
    ("contract-net-timed", &["drift"]),
    ("jobs", &["two-contractors"]),
    // Its smaller profiles have no failover.
    ("task-market", &["takeover"]),
    ("task-list", &["second-price"]),
    ("task-plan", &["promised-merges"]),
    ("task-server", &["late-lease"]),
    ("task-bids", &["tidy"]),
    ("paxos", &["two-participants"]),
    ("register", &["two-changes-crash"]),
];

pub fn run(program: &Program) -> ExitCode {
    program.run_overview(&Overview::new(&HIGHLIGHTS, cost::section(), is_slow, &NEXT_STEPS))
}

fn is_slow(model: &str, profile: &str) -> bool {
    !PROFILES.iter().any(|(name, profiles)| *name == model && profiles.contains(&profile))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_model_has_some_of_its_quick_profiles_on_the_first_screen() {
        let models = althing_models::all();
        assert_eq!(PROFILES.len(), models.len());
        for model in models {
            let (_, profiles) = PROFILES.iter().find(|(name, _)| *name == model.name).expect(model.name);
            assert!(!profiles.is_empty(), "{} would not be checked", model.name);
            for profile in *profiles {
                assert!(
                    model.quick.iter().any(|(quick, _)| quick == profile),
                    "{} has no {profile}",
                    model.name
                );
            }
        }
    }
}
