//! The profiles of `raft-membership`.

use super::{Bounds, Profiles, SHIPPED};

/// `raft-membership`, explored by default, in seconds. `voters` are the initial ones, and `change` has a bit
/// for each new voter: 3 is n0 and n1, 6 is n1 and n2, 7 is n0 to n2.
pub(super) const QUICK: Profiles = &[
    // A single server becomes two: with a crash, with the default options, and with a lagging disk.
    (
        "one-to-two",
        Bounds { nodes: 2, voters: 1, terms: 2, log: 2, change: 3, crashes: 1, ..Bounds::DEFAULT },
    ),
    (
        "one-to-two-as-it-ships",
        Bounds {
            nodes: 2,
            voters: 1,
            terms: 2,
            log: 1,
            change: 3,
            pre_vote: true,
            check_quorum: true,
            prompt_commit: true,
            ..Bounds::DEFAULT
        },
    ),
    (
        "one-to-two-write-behind",
        Bounds {
            nodes: 2,
            voters: 1,
            terms: 2,
            log: 0,
            change: 3,
            crashes: 1,
            write_behind: true,
            ..Bounds::DEFAULT
        },
    ),
    // Two changes in a row: a server is removed, and added again. One term, no crashes.
    ("away-and-back", Bounds { nodes: 2, terms: 1, log: 0, change: 1, second: 3, ..Bounds::DEFAULT }),
    // The cluster grows to three servers. No commands.
    ("one-to-three", Bounds { voters: 1, terms: 2, log: 0, change: 7, heartbeats: false, ..Bounds::DEFAULT }),
    ("two-to-three", Bounds { voters: 2, terms: 2, log: 0, change: 7, heartbeats: false, ..Bounds::DEFAULT }),
    (
        "two-to-three-crash",
        Bounds { voters: 2, terms: 1, log: 0, change: 7, crashes: 1, heartbeats: false, ..Bounds::DEFAULT },
    ),
    // It shrinks. No commands, no crashes: `three-to-one-crash` has one.
    ("three-to-two", Bounds { terms: 2, log: 0, change: 3, heartbeats: false, ..Bounds::DEFAULT }),
    ("three-to-one", Bounds { terms: 2, log: 0, change: 1, heartbeats: false, ..Bounds::DEFAULT }),
    (
        "three-to-one-as-it-ships",
        Bounds {
            terms: 1,
            log: 0,
            change: 1,
            pre_vote: true,
            check_quorum: true,
            prompt_commit: true,
            heartbeats: false,
            ..Bounds::DEFAULT
        },
    ),
    // Growing, with the default options.
    (
        "two-to-three-as-it-ships",
        Bounds {
            voters: 2,
            terms: 1,
            log: 0,
            change: 7,
            pre_vote: true,
            check_quorum: true,
            prompt_commit: true,
            heartbeats: false,
            ..Bounds::DEFAULT
        },
    ),
    // Shrinking, with heartbeats.
    ("three-to-two-heartbeats", Bounds { terms: 1, log: 0, change: 6, ..Bounds::DEFAULT }),
    // Other servers take the place of some or all. No commands, no crashes.
    ("replace-one", Bounds { voters: 2, terms: 2, log: 0, change: 6, heartbeats: false, ..Bounds::DEFAULT }),
    ("replace-all", Bounds { voters: 1, terms: 2, log: 0, change: 6, heartbeats: false, ..Bounds::DEFAULT }),
    // Learners: a new one, one that needs a snapshot, and a voter that becomes one. No crashes.
    (
        "add-learner",
        Bounds { voters: 2, terms: 2, log: 0, change: 3, learners: 4, heartbeats: false, ..Bounds::DEFAULT },
    ),
    (
        "add-learner-snapshot",
        Bounds { voters: 2, terms: 1, log: 1, change: 3, learners: 4, compactions: true, ..Bounds::DEFAULT },
    ),
    (
        "voter-to-learner",
        Bounds { terms: 2, log: 0, change: 3, learners: 4, heartbeats: false, ..Bounds::DEFAULT },
    ),
    // Four servers, which have room for just one term.
    (
        "replace-one-of-three",
        Bounds { nodes: 4, voters: 3, terms: 1, log: 0, change: 14, heartbeats: false, ..Bounds::DEFAULT },
    ),
    // Features that meet in no other profile, with two servers.
    (
        "grow-together",
        Bounds {
            nodes: 2,
            voters: 1,
            terms: 1,
            log: 1,
            change: 3,
            write_behind: true,
            message: 1,
            reads: 1,
            unreachable: true,
            late_timers: 1,
            heartbeats: false,
            ..SHIPPED
        },
    ),
    ("grow-compact", Bounds { crashes: 1, ..GROW_COMPACT }),
    // Within one term, only a leader that resigns stops a timer, which can then expire late.
    (
        "grow-compact-late-timers",
        Bounds { check_quorum: true, late_timers: 1, heartbeats: false, ..GROW_COMPACT },
    ),
    (
        "grow-transfer",
        Bounds {
            nodes: 2,
            voters: 1,
            terms: 2,
            log: 0,
            change: 3,
            transfers: true,
            compactions: true,
            reads: 1,
            late_timers: 1,
            heartbeats: false,
            ..Bounds::DEFAULT
        },
    ),
    (
        "learner-transfer",
        Bounds {
            nodes: 2,
            terms: 2,
            log: 0,
            change: 1,
            learners: 2,
            transfers: true,
            crashes: 1,
            late_timers: 1,
            heartbeats: false,
            ..Bounds::DEFAULT
        },
    ),
    (
        "learner-as-it-ships",
        Bounds {
            nodes: 2,
            terms: 1,
            log: 2,
            change: 1,
            learners: 2,
            message: 1,
            late_timers: 1,
            heartbeats: false,
            ..SHIPPED
        },
    ),
    (
        "learner-write-behind",
        Bounds {
            nodes: 2,
            terms: 1,
            log: 1,
            change: 1,
            learners: 2,
            write_behind: true,
            reads: 1,
            unreachable: true,
            ..Bounds::DEFAULT
        },
    ),
];

/// `raft-membership`, explored with `--bounds full`, in minutes: a second term, a crash, and a transfer
/// during a change.
pub(super) const FULL: Profiles = &[
    (
        "replace-one-of-three-two-terms",
        Bounds { nodes: 4, voters: 3, terms: 2, log: 0, change: 14, heartbeats: false, ..Bounds::DEFAULT },
    ),
    (
        "three-to-one-crash",
        Bounds { terms: 2, log: 0, change: 1, crashes: 1, heartbeats: false, ..Bounds::DEFAULT },
    ),
    (
        "two-to-three-transfer",
        Bounds {
            voters: 2,
            terms: 2,
            log: 0,
            change: 7,
            transfers: true,
            heartbeats: false,
            ..Bounds::DEFAULT
        },
    ),
];

/// A second voter joins while the leader compacts its log.
const GROW_COMPACT: Bounds = Bounds {
    nodes: 2,
    voters: 1,
    terms: 1,
    log: 1,
    change: 3,
    compactions: true,
    message: 1,
    unreachable: true,
    ..Bounds::DEFAULT
};
