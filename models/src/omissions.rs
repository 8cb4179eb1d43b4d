//! What the quick profiles leave out on purpose, and why. `althing check --notes` prints it.
//!
//! `.ci/explore` fails on a note that is not acknowledged here, and on an entry that no note needs. A kind of timer that never
//! expires, or an input that is never allowed, does not belong here: give it a profile.

use althing_check::bounds::{BoundsError, NamedBounds};
use althing_check::{Model, Space};

/// The models, the words of their note, and the reason.
const OMISSIONS: &[(&[&str], &str, &str)] = &[
    (
        &["raft-election", "raft", "raft-membership", "replicated", "paxos", "register"],
        "the liveness goals were not checked",
        "`althing liveness` checks them, with profiles of its own",
    ),
    (
        &["raft-election", "raft"],
        "symmetry passed",
        "a sample keeps the check quick, and `.ci/long` runs all tests",
    ),
    (
        &["raft-election", "contract-net"],
        "more equal messages were sent",
        "the profiles on the default network deliver each message any number of times",
    ),
    (
        &["task-market", "task-server"],
        "more equal messages were sent",
        "copies would multiply the states; walks have duplicates, and so does the model `replicated`",
    ),
    (
        &["task-market", "task-server"],
        "each message of the prologue arrived once",
        "the prologue only skips to a later situation; walks also begin earlier, and have duplicates",
    ),
    (
        &["leadership"],
        CRASH_IN_PROLOGUE,
        "the profiles `alone` and `bootstrap` have crashes, and no prologue",
    ),
    (&["leadership"], OTHER_TIMERS, "a standby in the last term would begin another one"),
    (
        &["jobs"],
        CRASH_IN_PROLOGUE,
        "in the profiles `replaced-crash` and `backlog-crash`, a crash can interrupt a later submission and its auction",
    ),
    (
        &["voter-replacement"],
        CRASH_IN_PROLOGUE,
        "the prologue of those profiles is only the bootstrap, which the model `leadership` interrupts",
    ),
    (&["task-market"], CRASH_IN_PROLOGUE, "the profile `one-replica` has a crash, and no prologue"),
    (
        &["task-server"],
        CRASH_IN_PROLOGUE,
        "in the profile `other-pricing`, a crash can interrupt posts and awards; the model `replicated` covers the election",
    ),
    (
        &["contract-net"],
        "these nodes never crashed",
        "some profiles crash only one side, and `crashes-and-cancel` crashes both",
    ),
    (
        &["contract-net"],
        CRASH_IN_PROLOGUE,
        "the prologue only skips to a gap; in `two-tasks-one-contractor`, a crash can interrupt such awards",
    ),
    (
        &["contract-net"],
        "each message of the prologue arrived once",
        "the prologue only gives a contractor an old result, whose report it repeats",
    ),
    (
        &["contract-net"],
        OTHER_TIMERS,
        "each doubling of a recall's wait multiplies the states, so the profiles allow at most two; walks have no limit",
    ),
    (&["contract-net-timed"], OTHER_TIMERS, "bids expire only in a profile with one task"),
    (
        &["task-market"],
        "some nodes restarted at once",
        "`contract-net-timed` and `replicated` explore the outages of its two parts",
    ),
    (
        &["jobs"],
        "beyond these bounds: attempts",
        "a job is tried again without a limit, so the search needs one",
    ),
    (
        &["jobs"],
        "beyond these bounds: links",
        "a session joins again without a limit, so the search needs one",
    ),
    (
        &["jobs"],
        "beyond these bounds: questions",
        "a session is asked again without a limit, so the search needs one",
    ),
    (&["jobs"], "each message of the prologue arrived once", ONLY_IF_RELIABLE),
    (
        &["jobs"],
        "a link exceeds its capacity",
        "a contractor repeats its request for a link without a limit, and the profiles with `reliable=0` have no capacity",
    ),
    (
        &["jobs"],
        OTHER_TIMERS,
        "only the profiles with `reliable=1` reach the later attempts, and no lease expires there",
    ),
    (&["raft-election"], "input Advance(0)", "every server starts with that credential"),
    (
        &["raft", "raft-membership"],
        OTHER_INPUTS,
        "proposals and compactions are declared for more positions than the logs reach",
    ),
    (
        &["contract-net", "task-plan"],
        OTHER_INPUTS,
        "requests are declared for more attempts than the bounds allow each task and agent",
    ),
    (
        &["task-market"],
        OTHER_INPUTS,
        "reports are declared for one more epoch than is reached, and a prologue has added some tasks and agents already",
    ),
    (
        &["task-server"],
        OTHER_INPUTS,
        "renewals are declared for more awards than the profiles with renewals reach",
    ),
    (
        &["task-list"],
        "other numbers: input (8000, Dated { request: Watch",
        "a watcher names only a version that the list has between two steps",
    ),
    (
        &["task-market"],
        OTHER_TIMERS,
        "only the profile `one-replica` repeats messages, and it has no write that restarts the manager",
    ),
    (
        &["task-plan", "task-bids"],
        OTHER_TIMERS,
        "only small profiles let leases expire or agents leave, and only a few attempts may fail",
    ),
    (
        &["task-server"],
        OTHER_TIMERS,
        "the last renewal that the bounds allow has no successor, and agents leave only in small profiles",
    ),
];

const CRASH_IN_PROLOGUE: &str = "no crash interrupts the prologue";
const ONLY_IF_RELIABLE: &str =
    "the quick profiles with `reliable=0` deliver each message any number of times";
const OTHER_INPUTS: &str = "inputs had an effect only with other numbers";
const OTHER_TIMERS: &str = "timers expired only with other numbers";

/// Like [`Model::new`], with the omissions of the model of this name.
pub(crate) fn new_model<B: NamedBounds>(
    name: &'static str,
    about: &'static str,
    space: fn(&B) -> Result<Space, BoundsError>,
) -> Model {
    let model = Model::new(name, about, space);
    let own = OMISSIONS.iter().filter(|(models, ..)| models.contains(&name));
    own.fold(model, |model, (_, quote, reason)| model.omits(quote, reason))
}
