//! The bounds within which the tests check each model, and the checks that a model is exempt from.

use althing_check::Model;
use althing_test_support::sized;

use crate::common::model_within;

/// The model, the check that it lacks, and the reason. Inputs stop when faults end, so no liveness goal can depend on one.
pub(super) const EXEMPTIONS: &[(&str, &str, &str)] = &[
    (
        "contract-net-timed",
        "liveness",
        "bids and results are inputs. `contract-net` has goals for the same machines, without drift",
    ),
    (
        "task-market",
        "liveness",
        "requests and results are inputs. `replicated` and `jobs` have goals for its two parts",
    ),
    ("task-list", "liveness", "all requests are inputs. `task-plan` has goals for the same server"),
    (
        "task-server",
        "liveness",
        "agents ask, retry and finish by inputs. `replicated` and `task-plan` have goals for the server; `Worker` has none",
    ),
    (
        "task-bids",
        "liveness",
        "all requests are inputs. `WaitBounded` limits each wait, and `task-plan` checks that tasks end with such awards",
    ),
];

pub(super) struct Case {
    pub(super) model: &'static str,
    /// Bounds or quick profiles that an unoptimised build explores within about a second.
    pub(super) tiny: &'static [&'static str],
    /// Further ones for a large run.
    small: &'static [&'static str],
    /// The bounds of random runs, which go beyond the profiles.
    pub(super) random: &'static str,
    /// A mutant that those runs catch.
    pub(super) mutant: &'static str,
}

impl Case {
    pub(super) fn of(model: &Model) -> &'static Self {
        let case = CASES.iter().find(|case| case.model == model.name);
        case.unwrap_or_else(|| panic!("add {} to CASES", model.name))
    }
}

/// Every model, with bounds that every search can explore.
pub(crate) fn small_profiles() -> impl Iterator<Item = (Model, String)> {
    althing_models::all().into_iter().flat_map(|model| {
        let case = Case::of(&model);
        case.tiny.iter().chain(sized(&[][..], case.small)).map(|bounds| model_within(case.model, bounds))
    })
}

pub(super) const CASES: &[Case] = &[
    Case {
        model: "raft-election",
        tiny: &["one-server", "nodes=2,terms=2,crashes=1,check_quorum=1,symmetry=1"],
        small: &["four-servers", "five-servers-check-quorum", "faults", "faults-check-quorum"],
        random: "nodes=6,terms=9,crashes=3",
        mutant: "half-quorum",
    },
    Case {
        model: "leadership",
        tiny: &["nodes=2,terms=1"],
        small: &["small-takeover"],
        random: "nodes=3,begin=0,terms=9,candidates=3,heartbeats=9,crashes=2",
        mutant: "one-peer-bootstraps",
    },
    Case {
        model: "voter-replacement",
        tiny: &["twins"],
        small: &["lost-vote"],
        random: "more=5,candidates=63,terms=9,leases=3,heartbeats=9,resigns=1,crashes=2",
        mutant: "recovery-unanswered",
    },
    Case {
        model: "raft",
        tiny: &["nodes=2,terms=1,log=2"],
        small: &[
            "one-server",
            "one-server-behind",
            "reads-crash",
            "pre-vote",
            "counted-faults",
            "five-servers",
        ],
        random: "nodes=4,terms=4,log=5,crashes=2",
        mutant: "half-commit",
    },
    Case {
        model: "raft-membership",
        tiny: &["nodes=2,terms=1,log=0,change=1"],
        small: &["two-to-three-crash", "away-and-back", "replace-one", "replace-all", "add-learner"],
        // The runs also test liveness. Without pre-vote and check-quorum, a removed server can depose leaders for ever.
        random: "nodes=4,terms=3,log=5,change=3,crashes=2,pre_vote=1,check_quorum=1",
        mutant: "old-voters-commit",
    },
    Case {
        model: "replicated",
        tiny: &["one-replica"],
        small: &["two-replicas"],
        random: "nodes=3,terms=3,add=3,look=2,crashes=2",
        mutant: "effects-wait-for-nothing",
    },
    Case {
        model: "contract-net",
        tiny: &["contractors=1,rounds=1"],
        small: &["three-contractors", "room-for-two", "chain"],
        random: "contractors=3,tasks=2,rounds=5,failures=1,manager_crashes=2,contractor_crashes=2",
        mutant: "same-epoch-again",
    },
    Case {
        model: "contract-net-timed",
        tiny: &["contractors=1,rounds=1,claims=1"],
        small: &["exact-clocks"],
        random: "contractors=3,rounds=30,claims=1,contractor_lease=1,drift=0",
        mutant: "late-go-counts",
    },
    Case {
        model: "jobs",
        tiny: &["attempts=1"],
        small: &["from-the-start", "prices"],
        random: "contractors=3,jobs=2,attempts=5,claims=3,links=3,questions=8,setbacks=1,replaces=1,crashes=2",
        mutant: "jobs-inherit-results",
    },
    Case {
        model: "task-market",
        tiny: &["replicas=1,requests=1,terms=1,in_flight=1"],
        small: &["large-write"],
        random: "begin=2,terms=3,joins=3,requests=3,results=1,crashes=2",
        mutant: "effects-wait-for-nothing",
    },
    Case {
        model: "task-list",
        tiny: &["attempts=1"],
        small: &["touches"],
        random: "agents=3,tasks=3,touches=1,renewals=2,crashes=2",
        mutant: "list-ignores-touches",
    },
    Case {
        model: "task-plan",
        tiny: &["failures=1,attempts=2,setbacks=1"],
        small: &["split"],
        random: "agents=3,tasks=4,shape=1,attempts=3,setbacks=5,failures=1,expiries=1,crashes=2",
        mutant: "plan-ignores-dependencies",
    },
    Case {
        model: "task-server",
        tiny: &["begin=2,agents=1,attempts=1"],
        small: &["worker", "keep", "restore"],
        random: "begin=2,replicas=3,agents=3,tasks=3,asks=3,renewals=5,cancels=1,terms=2,crashes=1",
        mutant: "cancel-frees-touches",
    },
    Case {
        model: "task-bids",
        tiny: &["tasks=1"],
        small: &["tidy"],
        random: "agents=3,tasks=4,kinds=1,failures=1,expiries=1,crashes=2",
        mutant: "bids-trust-bids",
    },
    Case {
        model: "paxos",
        tiny: &["nodes=2,rounds=2"],
        small: &["two-participants"],
        random: "nodes=5,proposers=3,rounds=4,wishes=5,crashes=2",
        mutant: "accepted-below-promise",
    },
    Case {
        model: "register",
        tiny: &["nodes=2,rounds=1"],
        small: &["two-participants"],
        random: "nodes=3,proposers=3,rounds=6,wishes=4,reads=4,crashes=2",
        mutant: "read-from-one",
    },
];
