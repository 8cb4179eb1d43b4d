//! What the quick profiles leave out on purpose, and why. `althing check --notes` prints it.
//!
//! `.ci/explore` fails on a note that is not acknowledged here, and on an entry that no note needs. A kind of timer that never
//! expires, or an input that is never allowed, does not belong here: give it a profile.

use althing_check::CaveatKind::{
    self, Bounds, Copies, GoalsUnchecked, InputsWithOtherNumbers, LinkCapacity, PrologueCrashes,
    PrologueMessages, SkippedOutages, SparedNodes, SymmetrySample, TimersWithOtherNumbers,
};
use althing_check::bounds::{BoundsError, NamedBounds};
use althing_check::{Model, Space};

use self::Notes::{All, Named};

/// The notes that an omission acknowledges.
enum Notes {
    All(CaveatKind),
    Named(CaveatKind, &'static str),
}

/// The models, their notes, and the reason.
const OMISSIONS: &[(&[&str], Notes, &str)] = &[
    (
        &["raft-election", "raft", "raft-membership", "replicated", "paxos", "register"],
        All(GoalsUnchecked),
        "`althing liveness` checks them, with profiles of its own",
    ),
    (
        &["raft-election", "raft"],
        All(SymmetrySample),
        "a sample keeps the check quick, and `.ci/long` runs all tests",
    ),
    (
        &["raft-election", "contract-net"],
        All(Copies),
        "the profiles on the default network deliver each message any number of times",
    ),
    (
        &["task-market", "task-server"],
        All(Copies),
        "copies would multiply the states; walks have duplicates, and so does the model `replicated`",
    ),
    (
        &["task-market", "task-server"],
        All(PrologueMessages),
        "the prologue only skips to a later situation; walks also begin earlier, and have duplicates",
    ),
    (
        &["leadership"],
        All(PrologueCrashes),
        "the profiles `alone` and `bootstrap` have crashes, and no prologue",
    ),
    (&["leadership"], All(TimersWithOtherNumbers), "a standby in the last term would begin another one"),
    (
        &["jobs"],
        All(PrologueCrashes),
        "in the profiles `replaced-crash` and `backlog-crash`, a crash can interrupt a later submission and its auction",
    ),
    (
        &["voter-replacement"],
        All(PrologueCrashes),
        "the prologue of those profiles is only the bootstrap, which the model `leadership` interrupts",
    ),
    (&["task-market"], All(PrologueCrashes), "the profile `one-replica` has a crash, and no prologue"),
    (
        &["task-server"],
        All(PrologueCrashes),
        "in the profile `other-pricing`, a crash can interrupt posts and awards; the model `replicated` covers the election",
    ),
    (
        &["contract-net"],
        All(SparedNodes),
        "some profiles crash only one side, and `crashes-and-cancel` crashes both",
    ),
    (
        &["contract-net"],
        All(PrologueCrashes),
        "the prologue only skips to a gap; in `two-tasks-one-contractor`, a crash can interrupt such awards",
    ),
    (
        &["contract-net"],
        All(PrologueMessages),
        "the prologue only gives a contractor an old result, whose report it repeats",
    ),
    (
        &["contract-net"],
        All(TimersWithOtherNumbers),
        "each doubling of a recall's wait multiplies the states, so the profiles allow at most two; walks have no limit",
    ),
    (&["contract-net-timed"], All(TimersWithOtherNumbers), "bids expire only in a profile with one task"),
    (&["task-market"], All(SkippedOutages), "`jobs` and `replicated` explore the outages of its two parts"),
    (&["jobs"], Named(Bounds, "attempts"), "a job is tried again without a limit, so the search needs one"),
    (&["jobs"], Named(Bounds, "links"), "a session joins again without a limit, so the search needs one"),
    (
        &["jobs"],
        Named(Bounds, "questions"),
        "a session is asked again without a limit, so the search needs one",
    ),
    (&["jobs"], All(PrologueMessages), ONLY_IF_RELIABLE),
    (
        &["jobs"],
        All(LinkCapacity),
        "a contractor repeats its request for a link without a limit, and the profiles with `reliable=0` have no capacity",
    ),
    (
        &["jobs"],
        All(TimersWithOtherNumbers),
        "only the profiles with `reliable=1` reach the later attempts, and no lease expires there",
    ),
    (
        &["raft-election"],
        Named(InputsWithOtherNumbers, "Advance(0)"),
        "every server starts with that credential",
    ),
    (
        &["raft", "raft-membership"],
        All(InputsWithOtherNumbers),
        "proposals and compactions are declared for more positions than the logs reach",
    ),
    (
        &["contract-net", "task-plan"],
        All(InputsWithOtherNumbers),
        "requests are declared for more attempts than the bounds allow each task and agent",
    ),
    (
        &["task-server"],
        All(InputsWithOtherNumbers),
        "renewals are declared for more awards than the profiles with renewals reach",
    ),
    (
        &["task-list"],
        Named(InputsWithOtherNumbers, "input (8000, Dated { request: Watch"),
        "a watcher names only a version that the list has between two steps",
    ),
    (
        &["task-market"],
        All(TimersWithOtherNumbers),
        "each retry multiplies the states, so a profile allows at most one; walks have no limit",
    ),
    (
        &["task-plan", "task-bids"],
        All(TimersWithOtherNumbers),
        "only small profiles let leases expire or agents leave, and only a few attempts may fail",
    ),
    (
        &["task-server"],
        All(TimersWithOtherNumbers),
        "the last renewal that the bounds allow has no successor, and agents leave only in small profiles",
    ),
];

const ONLY_IF_RELIABLE: &str =
    "the quick profiles with `reliable=0` deliver each message any number of times";

/// Like [`Model::new`], with the omissions of the model of this name.
pub(crate) fn new_model<B: NamedBounds>(
    name: &'static str,
    about: &'static str,
    space: fn(&B) -> Result<Space, BoundsError>,
) -> Model {
    let model = Model::new(name, about, space);
    let own = OMISSIONS.iter().filter(|(models, ..)| models.contains(&name));
    own.fold(model, |model, (_, notes, reason)| match *notes {
        All(kind) => model.omits(kind, reason),
        Named(kind, name) => model.omits_named(kind, name, reason),
    })
}
