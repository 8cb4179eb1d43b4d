//! Mutants of membership changes.

use althing_check::Tamper;

use super::hosts::*;
use super::{Bounds, Broken, MUTANT, Mutant};

/// The mutants of the model `raft-membership`.
pub static MEMBERSHIP_MUTANTS: [Mutant; 17] = [
    Mutant::of_rules(
        "one-server-at-once",
        "one server is added before any commit (step_towards, may_change)",
        Broken::SingleServer,
        "MembershipPath",
        // Losing an entry this way takes four servers and three terms, which are too many states to search.
        // The test `raft_single_server` runs it step by step.
        Bounds { nodes: 3, voters: 2, terms: 1, log: 0, change: 7, heartbeats: false, ..MUTANT },
    ),
    Mutant::of_rules(
        "other-voters-at-once",
        "the new voters replace the old ones at once (step_towards)",
        Broken::StepTowards,
        "MembershipPath",
        Bounds { nodes: 3, voters: 2, terms: 1, log: 0, change: 4, ..MUTANT },
    ),
    Mutant::of_rules(
        "change-upon-change",
        "a change begins while another is under way (may_change)",
        Broken::MayChange,
        "MembershipPath",
        Bounds { nodes: 2, voters: 1, terms: 1, log: 0, change: 3, second: 2, heartbeats: false, ..MUTANT },
    ),
    Mutant::of_rules(
        "new-voters-commit",
        "the new voters commit alone (is_replicated)",
        Broken::NewCommit,
        "CommittedOnQuorum",
        Bounds { nodes: 3, terms: 1, log: 0, change: 1, ..MUTANT },
    ),
    Mutant::of_rules(
        "old-voters-elect",
        "the old voters elect alone (wins_jointly)",
        Broken::OldElect,
        "LeaderCompleteness",
        // The new voter commits the entry that removes the old leader. The old leader loses that entry in a
        // crash, and then elects itself.
        Bounds {
            nodes: 2,
            voters: 1,
            terms: 2,
            log: 0,
            change: 2,
            crashes: 1,
            write_behind: true,
            heartbeats: false,
            ..MUTANT
        },
    ),
    Mutant::of_rules(
        "leave-early",
        "joint consensus ends before it is committed (may_leave_joint)",
        Broken::LeaveEarly,
        "MembershipPath",
        Bounds { nodes: 2, terms: 1, log: 2, change: 1, heartbeats: false, ..MUTANT },
    ),
    Mutant::of_rules(
        "old-voters-commit",
        "the old voters commit alone (is_replicated)",
        Broken::OldCommit,
        "CommittedOnQuorum",
        Bounds { nodes: 2, voters: 1, terms: 1, log: 0, change: 3, heartbeats: false, ..MUTANT },
    ),
    Mutant::of_rules(
        "never-left",
        "joint consensus never ends (may_leave_joint)",
        Broken::LeaveNever,
        "Recoverability",
        Bounds { nodes: 2, voters: 1, terms: 1, log: 0, change: 3, heartbeats: false, ..MUTANT },
    ),
    Mutant::of_rules(
        "left-in-a-transfer",
        "joint consensus ends in the middle of a transfer (may_leave_joint)",
        Broken::LeaveInTransfer,
        "QuietTransfer",
        Bounds {
            nodes: 2,
            voters: 1,
            terms: 2,
            candidates: 1,
            log: 0,
            change: 3,
            transfers: true,
            heartbeats: false,
            ..MUTANT
        },
    ),
    Mutant::of_rules(
        "handed-to-a-leaving-voter",
        "a leader hands over to a voter that is being removed (may_take_over)",
        Broken::MayTakeOver,
        "HandsOverAll",
        Bounds {
            nodes: 2,
            terms: 2,
            candidates: 1,
            log: 0,
            change: 1,
            transfers: true,
            heartbeats: false,
            ..MUTANT
        },
    ),
    Mutant::of_rules(
        "snapshot-of-later-members",
        "a snapshot contains a membership that was set after it (membership_of_snapshot)",
        Broken::MembershipOfSnapshot,
        "SnapshotIsExact",
        Bounds {
            nodes: 2,
            voters: 1,
            terms: 1,
            log: 1,
            change: 3,
            compactions: true,
            heartbeats: false,
            ..MUTANT
        },
    ),
    Mutant::of_rules(
        "learner-stands",
        "a learner stands for election (may_stand)",
        Broken::MayStand,
        "MembersStand",
        Bounds { nodes: 2, voters: 1, terms: 1, log: 0, change: 1, learners: 2, heartbeats: false, ..MUTANT },
    ),
    Mutant::of_host(
        "learner-refuses-to-vote",
        "a new voter refuses until it knows that it may vote (4.2.1)",
        || Tamper { ignores: learner_refuses, ..Tamper::default() },
        "Recoverability",
        Bounds { nodes: 2, voters: 1, terms: 1, log: 0, change: 3, crashes: 1, heartbeats: false, ..MUTANT },
    ),
    Mutant::of_rules(
        "membership-outlasts-its-entry",
        "a membership outlasts its entry (membership)",
        Broken::Membership,
        "MembershipInLog",
        Bounds { nodes: 3, terms: 2, candidates: 2, log: 0, change: 3, heartbeats: false, ..MUTANT },
    ),
    Mutant::of_rules(
        "needed-without-vote",
        "the only electable server does not stand (may_campaign_without_vote, Figure 4.6)",
        Broken::StandWithoutVote,
        "Recoverability",
        Bounds { nodes: 2, terms: 1, log: 0, change: 1, crashes: 1, heartbeats: false, ..MUTANT },
    ),
    Mutant::of_host(
        "successor-not-told",
        "a removed leader steps down without telling another server to stand (3.10)",
        || Tamper { performs: nobody_told_to_stand, ..Tamper::default() },
        "LeavesSuccessor",
        Bounds { nodes: 2, terms: 1, log: 0, change: 2, heartbeats: false, ..MUTANT },
    ),
    Mutant::of_rules(
        "removed-leader-stays",
        "a removed leader does not step down (must_resign)",
        Broken::MustResign,
        "LeaderIsVoter",
        Bounds { nodes: 2, terms: 1, log: 0, change: 2, heartbeats: false, ..MUTANT },
    ),
];
