//! `althing` without a command: one screen that shows what the library is for.

mod cost;

use std::process::ExitCode;

use althing_check::cli::{Highlight, Overview, Program};

const COMPARED: &[Highlight] = &[
    Highlight {
        title: "One leader per term",
        model: "raft-election",
        bounds: "nodes=5,terms=1,crashes=255,pre_vote=1,check_quorum=1,symmetry=1",
        mutant: "step-down-forgets-vote",
        fault: "a server forgets its vote when it steps down",
    },
    Highlight {
        title: "No double assignment",
        model: "contract-net",
        bounds: "contractors=2,tasks=1,rounds=2,lapses=0,manager_crashes=1",
        mutant: "awarded-twice",
        fault: "the manager awards a task that a contractor still holds",
    },
];

/// A model belongs here only if a search with the settings that users get takes a few seconds, even without `--release`.
const OTHERS: &[Highlight] = &[
    Highlight {
        title: "One leader at a time",
        model: "leadership",
        bounds: "nodes=3,terms=2,crashes=1,heartbeats=0,cut=1,fast=3",
        mutant: "restart-forgets-grant",
        fault: "a voter that restarts forgets the lease that it has granted",
    },
    Highlight {
        title: "One worker per task",
        model: "contract-net-timed",
        bounds: "contractors=2,rounds=2,crashes=0,claims=1",
        mutant: "no-margin",
        fault: "the manager's lease has no margin for clock drift",
    },
    Highlight {
        title: "One worker per job",
        model: "jobs",
        bounds: "contractors=2,crashes=1,capacity=1,results=0,newcomer=1",
        mutant: "jobs-equal-session-leases",
        fault: "the manager's lease is only as long as the contractor's",
    },
    Highlight {
        title: "Only the holder's result counts",
        model: "task-plan",
        bounds: "agents=2,attempts=2,crashes=1,setbacks=1,expiries=1,late=1",
        mutant: "plan-accepts-late-results",
        fault: "the server accepts a result from an agent that does not hold the award",
    },
    Highlight {
        title: "One chosen value",
        model: "paxos",
        bounds: "nodes=3,proposers=2,rounds=1,crashes=1",
        mutant: "promise-lowered",
        fault: "an acceptor takes back its promise",
    },
    Highlight {
        title: "Linearizable reads and writes",
        model: "register",
        bounds: "nodes=3,rounds=1,crashes=1,wishes=1,reads=1",
        mutant: "read-from-one",
        fault: "a single acceptor answers a read",
    },
];

const NEXT_STEPS: [(&str, &str); 4] = [
    ("mutants raft-election --mutant step-down-forgets-vote", "see two leaders"),
    ("amdahl --parallel 0.9 --agents 8", "size a team"),
    ("check", "larger searches"),
    ("--help", "all commands"),
];

pub fn run(program: &Program) -> ExitCode {
    program.run_overview(&Overview {
        compared: COMPARED,
        section: cost::section(),
        others: OTHERS,
        next_steps: &NEXT_STEPS,
    })
}

#[cfg(test)]
mod tests {
    use althing::raft::election::Config;
    use althing::{NodeId, NodeSet};

    use super::*;

    /// A model's own defaults can differ from the settings that ship, as with pre-vote.
    #[test]
    fn each_search_has_the_settings_that_users_get() {
        for Highlight { model, bounds, .. } in COMPARED.iter().chain(OTHERS) {
            let bound = |key: &str| -> u8 {
                let value = bounds
                    .split(',')
                    .find_map(|pair| pair.strip_prefix(key)?.strip_prefix('=')?.parse().ok());
                value.unwrap_or_else(|| panic!("no {key} in {bounds}"))
            };
            match *model {
                "raft-election" => {
                    let config = Config::new(NodeId::default(), NodeSet::first(3)).expect("a voter");
                    assert_eq!(bound("pre_vote") == 1, config.pre_vote());
                    assert_eq!(bound("check_quorum") == 1, config.check_quorum());
                }
                "leadership" => assert_eq!(bound("fast"), bound("nodes")),
                "contract-net" | "contract-net-timed" | "jobs" | "task-plan" | "paxos" | "register" => {}
                _ => panic!("say here which settings the users of {model} get"),
            }
        }
    }

    /// The screen names only the main bounds, so the manual must have the others.
    #[test]
    fn the_manual_lists_each_search() {
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/checking/commands.md");
        let manual = std::fs::read_to_string(path).expect("the manual");
        for Highlight { title, model, bounds, mutant, .. } in COMPARED.iter().chain(OTHERS) {
            let row = format!("| {title} | `althing check {model} --bounds {bounds}` | `{mutant}` |");
            assert!(manual.contains(&row), "add this row:\n{row}");
        }
    }
}
