//! The profiles of `raft`.

use super::{Bounds, Profiles, SHIPPED};
use crate::raft::priority;

const ONE_SERVER: Bounds =
    Bounds { nodes: 1, terms: 3, log: 4, crashes: 2, compactions: true, reads: 1, ..Bounds::DEFAULT };

/// `raft`, explored by default, in seconds.
pub(super) const QUICK: Profiles = &[
    // A single server elects itself and commits alone. It compacts, reads and crashes twice; the second
    // profile also has a disk that lags behind.
    ("one-server", Bounds { uncommitted: true, ..ONE_SERVER }),
    ("one-server-behind", Bounds { write_behind: true, ..ONE_SERVER }),
    // Two servers: a majority is always both of them.
    ("two-servers", Bounds { nodes: 2, terms: 3, log: 3, crashes: 1, heartbeats: false, ..Bounds::DEFAULT }),
    (
        "two-servers-compact",
        Bounds { nodes: 2, terms: 2, log: 2, crashes: 1, compactions: true, ..Bounds::DEFAULT },
    ),
    // Heartbeats, which repeat lost messages. No commands, no crashes.
    ("heartbeats", Bounds { terms: 2, log: 1, symmetry: true, ..Bounds::DEFAULT }),
    // A third term without crashes or commands, and a crash in two terms with commands.
    ("three-terms", Bounds { terms: 3, log: 1, heartbeats: false, symmetry: true, ..Bounds::DEFAULT }),
    ("crash", Bounds { terms: 2, log: 2, crashes: 1, heartbeats: false, symmetry: true, ..Bounds::DEFAULT }),
    // Followers get the log in pieces. No crashes.
    (
        "one-entry-a-message",
        Bounds {
            terms: 2,
            log: 3,
            message: 1,
            flight: 1,
            heartbeats: false,
            symmetry: true,
            ..Bounds::DEFAULT
        },
    ),
    // Leaders tell followers at once what is committed. No crashes.
    (
        "prompt-commit",
        Bounds {
            terms: 2,
            log: 2,
            prompt_commit: true,
            heartbeats: false,
            symmetry: true,
            ..Bounds::DEFAULT
        },
    ),
    // Hosts report followers as unreachable. No crashes.
    (
        "unreachable",
        Bounds { terms: 2, log: 2, unreachable: true, heartbeats: false, symmetry: true, ..Bounds::DEFAULT },
    ),
    // A leader sends entries before its own disk has them. No commands: `write-behind-longer` has them.
    ("write-behind", Bounds { terms: 2, log: 1, write_behind: true, symmetry: true, ..Bounds::DEFAULT }),
    (
        "write-behind-crash",
        Bounds {
            terms: 2,
            log: 1,
            write_behind: true,
            crashes: 1,
            heartbeats: false,
            symmetry: true,
            ..Bounds::DEFAULT
        },
    ),
    // Followers that are so far behind that they need a snapshot. No crashes: `snapshots-crash` has one.
    ("snapshots", Bounds { terms: 1, log: 2, compactions: true, symmetry: true, ..Bounds::DEFAULT }),
    (
        "snapshots-two-terms",
        Bounds {
            terms: 2,
            log: 1,
            compactions: true,
            unreachable: true,
            heartbeats: false,
            symmetry: true,
            ..Bounds::DEFAULT
        },
    ),
    // Reads: one in each of two terms, or two in one term. `reads-crash`, below, adds a crash.
    ("reads", Bounds { terms: 2, log: 0, reads: 1, heartbeats: false, symmetry: true, ..Bounds::DEFAULT }),
    (
        "two-reads",
        Bounds { terms: 1, log: 2, reads: 2, heartbeats: false, symmetry: true, ..Bounds::DEFAULT },
    ),
    // A leader hands over to another server. No crashes.
    (
        "transfer",
        Bounds { terms: 2, log: 2, transfers: true, heartbeats: false, symmetry: true, ..Bounds::DEFAULT },
    ),
    // The options of the election. With both on, there is room for one term; `pre-vote-two-terms` has two.
    (
        "check-quorum",
        Bounds { terms: 2, log: 1, check_quorum: true, heartbeats: false, symmetry: true, ..Bounds::DEFAULT },
    ),
    (
        "pre-vote",
        Bounds { terms: 1, log: 1, pre_vote: true, check_quorum: true, symmetry: true, ..Bounds::DEFAULT },
    ),
    // The default options. Three servers have no room for a second term, so two servers have it.
    (
        "as-it-ships",
        Bounds {
            terms: 1,
            log: 2,
            pre_vote: true,
            check_quorum: true,
            prompt_commit: true,
            symmetry: true,
            ..Bounds::DEFAULT
        },
    ),
    (
        "as-it-ships-two-servers",
        Bounds {
            nodes: 2,
            terms: 2,
            log: 2,
            crashes: 1,
            pre_vote: true,
            check_quorum: true,
            prompt_commit: true,
            ..Bounds::DEFAULT
        },
    ),
    (
        "reads-crash",
        Bounds {
            terms: 1,
            log: 0,
            reads: 1,
            crashes: 1,
            heartbeats: false,
            symmetry: true,
            ..Bounds::DEFAULT
        },
    ),
    // A transfer despite leader stickiness. Only n0 ever times out, and there are no commands.
    (
        "transfer-check-quorum",
        Bounds {
            terms: 2,
            candidates: 1,
            log: 0,
            transfers: true,
            pre_vote: true,
            check_quorum: true,
            heartbeats: false,
            ..Bounds::DEFAULT
        },
    ),
    // A network that loses just one message, instead of any number.
    (
        "counted-faults",
        Bounds { terms: 1, log: 2, in_flight: true, losses: 1, heartbeats: false, ..Bounds::DEFAULT },
    ),
    // More servers: two terms without commands, or one term with commands. No crashes.
    (
        "four-servers",
        Bounds { nodes: 4, terms: 2, log: 0, heartbeats: false, symmetry: true, ..Bounds::DEFAULT },
    ),
    (
        "five-servers",
        Bounds { nodes: 5, terms: 1, log: 2, heartbeats: false, symmetry: true, ..Bounds::DEFAULT },
    ),
    // Features that meet in no other profile. Two servers have room for many at once.
    (
        "together",
        Bounds {
            nodes: 2,
            terms: 1,
            log: 1,
            crashes: 1,
            write_behind: true,
            message: 1,
            compactions: true,
            reads: 1,
            unreachable: true,
            late_timers: 1,
            ..SHIPPED
        },
    ),
    (
        "commands-write-behind",
        Bounds {
            nodes: 2,
            terms: 1,
            log: 2,
            crashes: 1,
            write_behind: true,
            // Within one term, only a leader that resigns stops a timer.
            check_quorum: true,
            late_timers: 1,
            heartbeats: false,
            ..Bounds::DEFAULT
        },
    ),
    (
        "transfer-compact",
        Bounds {
            nodes: 2,
            terms: 2,
            log: 1,
            transfers: true,
            compactions: true,
            reads: 1,
            unreachable: true,
            late_timers: 1,
            ..Bounds::DEFAULT
        },
    ),
    (
        "transfer-crash",
        Bounds {
            nodes: 2,
            terms: 2,
            log: 1,
            transfers: true,
            crashes: 1,
            write_behind: true,
            reads: 1,
            late_timers: 1,
            heartbeats: false,
            ..Bounds::DEFAULT
        },
    ),
    (
        "transfer-as-it-ships",
        Bounds { nodes: 2, terms: 2, log: 1, transfers: true, message: 1, heartbeats: false, ..SHIPPED },
    ),
    // The leader waits for fourteen election timeouts, and then hands over to the other server, or to neither.
    ("priorities", priority::TWO),
    ("equal-priorities", Bounds { priorities: 1, ..priority::TWO }),
];

/// `raft`, explored with `--bounds full`, in minutes. Most extend a quick profile.
pub(super) const FULL: Profiles = &[
    ("longer-log", Bounds { terms: 2, log: 3, heartbeats: false, symmetry: true, ..Bounds::DEFAULT }),
    // Four terms, which the paper's Figure 8 needs: it shows why leaders must not count copies of entries
    // from earlier terms. Here just two servers stand for election, and in `figure-8-all-stand` all three.
    ("figure-8", Bounds { terms: 4, candidates: 2, log: 0, heartbeats: false, ..Bounds::DEFAULT }),
    (
        "snapshots-heartbeats",
        Bounds { terms: 2, log: 1, compactions: true, symmetry: true, ..Bounds::DEFAULT },
    ),
    ("figure-8-all-stand", Bounds { terms: 4, log: 0, heartbeats: false, symmetry: true, ..Bounds::DEFAULT }),
    (
        "snapshots-two-terms-longer",
        Bounds {
            terms: 2,
            log: 2,
            compactions: true,
            unreachable: true,
            heartbeats: false,
            symmetry: true,
            ..Bounds::DEFAULT
        },
    ),
    ("three-terms-longer", Bounds { terms: 3, log: 2, heartbeats: false, symmetry: true, ..Bounds::DEFAULT }),
    (
        "three-terms-crash",
        Bounds { terms: 3, log: 1, crashes: 1, heartbeats: false, symmetry: true, ..Bounds::DEFAULT },
    ),
    ("heartbeats-longer", Bounds { terms: 2, log: 2, symmetry: true, ..Bounds::DEFAULT }),
    (
        "two-reads-two-terms",
        Bounds { terms: 2, log: 0, reads: 2, heartbeats: false, symmetry: true, ..Bounds::DEFAULT },
    ),
    ("reads-heartbeats", Bounds { terms: 2, log: 0, reads: 1, symmetry: true, ..Bounds::DEFAULT }),
    (
        "snapshots-crash",
        Bounds { terms: 1, log: 2, compactions: true, crashes: 1, symmetry: true, ..Bounds::DEFAULT },
    ),
    (
        "snapshots-longer",
        Bounds {
            terms: 1,
            log: 3,
            compactions: true,
            unreachable: true,
            heartbeats: false,
            symmetry: true,
            ..Bounds::DEFAULT
        },
    ),
    (
        "write-behind-longer",
        Bounds {
            terms: 2,
            log: 2,
            write_behind: true,
            crashes: 1,
            heartbeats: false,
            symmetry: true,
            ..Bounds::DEFAULT
        },
    ),
    (
        "counted-faults-heartbeats",
        Bounds { terms: 1, log: 1, in_flight: true, losses: 1, duplicates: 1, crashes: 1, ..Bounds::DEFAULT },
    ),
    (
        "pre-vote-two-terms",
        Bounds {
            terms: 2,
            log: 1,
            pre_vote: true,
            check_quorum: true,
            heartbeats: false,
            symmetry: true,
            ..Bounds::DEFAULT
        },
    ),
];
