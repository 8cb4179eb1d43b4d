//! `althing` without a command: one screen that shows what the library is for.

mod cost;

use std::process::ExitCode;

use althing_check::cli::{Highlight, Overview, Program};

const COMPARED: &[Highlight] = &[
    Highlight {
        title: "One leader per term",
        model: "raft-election",
        bounds: "nodes=3,terms=1,crashes=1,pre_vote=1,check_quorum=1",
        mutant: "step-down-forgets-vote",
        fault: "a server forgets its vote when it steps down",
    },
    Highlight {
        title: "No double assignment",
        model: "contract-net",
        bounds: "contractors=2,tasks=1,rounds=2,lapses=0,manager_crashes=1",
        mutant: "awarded-twice",
        fault: "the manager awards a task that another contractor still holds",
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
        bounds: "contractors=2,sessions=2,crashes=1,capacity=1,results=0,newcomer=1",
        mutant: "jobs-equal-session-leases",
        fault: "the manager's lease is only as long as the contractor's",
    },
    Highlight {
        title: "One result per task",
        model: "task-plan",
        bounds: "agents=2,attempts=2,crashes=1,setbacks=1,expiries=1,late=1",
        mutant: "plan-accepts-late-results",
        fault: "the server accepts the result of an award that has ended",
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

const NEXT_STEPS: [(&str, &str); 3] = [
    ("mutants raft-election --mutant step-down-forgets-vote", "see a run with two leaders"),
    ("plan --help", "find the best team for your own tasks"),
    ("--help", "list all commands"),
];

pub fn run(program: &Program) -> ExitCode {
    program.run_overview(&Overview {
        compared: COMPARED,
        section: cost::section(),
        others: OTHERS,
        next_steps: &NEXT_STEPS,
    })
}
