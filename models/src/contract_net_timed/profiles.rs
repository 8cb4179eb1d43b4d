//! The profiles of `contract-net-timed`: the bounds that the command line explores.
//!
//! Each is small enough to explore completely, so no profile combines everything. Unless a profile says
//! otherwise there are two contractors and two rounds, and nobody crashes. Clocks run at any rates that the
//! drift allows, and may change them at any time. That includes clocks that are always slow or always fast.

use althing::contract_net::Published;
use althing_check::{Cluster, Model, Tamper};

use super::mutants::MUTANTS;
use super::{Bounds, cluster, sentences, walks};

/// The model `contract-net-timed`.
#[cfg_attr(fuzzing, inline)]
pub fn model() -> Model {
    let about = "the leases of the contract net, with clocks that run at different rates";
    crate::omissions::new_model("contract-net-timed", about, |bounds| {
        cluster(bounds, Published, Tamper::default()).map(Cluster::into_space)
    })
    .profiles(QUICK, FULL)
    .walks(walks::draw)
    .guarantees(
        "ExclusiveExecution",
        "one agent per task while clocks drift",
        &["contractors", "rounds", "crashes"],
    )
    .mutants(|bounds, broken, tamper| cluster(bounds, broken, tamper).map(Cluster::into_space), &MUTANTS, &[])
    .explains(crate::sentences::OF_CHECKER)
    .explains(crate::contract_net::sentences::SHARED)
    .explains(sentences::SHARED)
    .explains(sentences::OWN)
}

type Profiles = &'static [(&'static str, Bounds)];

/// Explored by default, in seconds.
const QUICK: Profiles = &[
    // Leases without renewal: with exact clocks, hosts that are slow to stop, clocks that drift, and both.
    // `fine` divides each tick in two, which must make no difference.
    ("exact-clocks", Bounds { drift: 0, claims: 1, ..Bounds::DEFAULT }),
    ("slack", Bounds { drift: 0, slack: 1, claims: 1, ..Bounds::DEFAULT }),
    ("drift", Bounds { claims: 1, ..Bounds::DEFAULT }),
    ("drift-slack", Bounds { contractor_lease: 1, slack: 1, drift_of: 3, claims: 1, ..Bounds::DEFAULT }),
    ("fine", Bounds { contractor_lease: 1, grain: 2, claims: 1, ..Bounds::DEFAULT }),
    // The shortest leases, with exact clocks and one more feature each: renewals, failures, declined awards,
    // pauses that end, and crashes after which the work is lost or starts again.
    ("renewals", Bounds { contractor_lease: 1, drift: 0, ..Bounds::DEFAULT }),
    ("failures", Bounds { contractor_lease: 1, drift: 0, claims: 1, failures: true, ..Bounds::DEFAULT }),
    ("declines", Bounds { contractor_lease: 1, drift: 0, claims: 1, expiry: true, ..Bounds::DEFAULT }),
    ("pauses", Bounds { contractor_lease: 1, drift: 0, claims: 1, pauses: true, ..Bounds::DEFAULT }),
    ("crash", Bounds { contractor_lease: 1, drift: 0, claims: 1, crashes: 1, ..Bounds::DEFAULT }),
    (
        "crash-resume",
        Bounds { contractor_lease: 1, drift: 0, claims: 1, crashes: 1, idempotent: true, ..Bounds::DEFAULT },
    ),
    // The task is cancelled and forgotten, a second one touches the same thing, and any node may crash. One round.
    (
        "cancel-crash",
        Bounds {
            contractor_lease: 1,
            drift: 0,
            claims: 1,
            rounds: 1,
            successor: true,
            crashes: 1,
            ..Bounds::DEFAULT
        },
    ),
];

/// Explored with `--bounds full`, in minutes: longer leases, more contractors, rounds, claims and crashes, a
/// timer that expires although it was stopped, and clocks that drift while leases are renewed, contractors
/// crash or awards are declined.
const FULL: Profiles = &[
    ("renewals-drift", Bounds { contractor_lease: 1, ..Bounds::DEFAULT }),
    ("three-claims", Bounds { contractor_lease: 1, drift: 0, claims: 3, ..Bounds::DEFAULT }),
    ("long-leases", Bounds { slack: 2, drift_of: 4, claims: 1, ..Bounds::DEFAULT }),
    ("small-drift", Bounds { contractor_lease: 3, drift_of: 10, claims: 1, ..Bounds::DEFAULT }),
    ("finer", Bounds { contractor_lease: 1, grain: 4, claims: 1, ..Bounds::DEFAULT }),
    (
        "three-contractors",
        Bounds { contractors: 3, contractor_lease: 1, drift: 0, claims: 1, ..Bounds::DEFAULT },
    ),
    ("late-timers", Bounds { contractor_lease: 1, drift: 0, claims: 1, late_timers: 1, ..Bounds::DEFAULT }),
    ("three-epochs", Bounds { contractor_lease: 1, drift: 0, rounds: 3, claims: 1, ..Bounds::DEFAULT }),
    ("crash-drift", Bounds { contractor_lease: 1, claims: 1, crashes: 1, ..Bounds::DEFAULT }),
    ("crash-renewals", Bounds { contractor_lease: 1, drift: 0, crashes: 1, ..Bounds::DEFAULT }),
    ("two-crashes", Bounds { contractor_lease: 1, drift: 0, claims: 1, crashes: 2, ..Bounds::DEFAULT }),
    ("declines-drift", Bounds { contractor_lease: 1, claims: 1, expiry: true, ..Bounds::DEFAULT }),
    (
        "all-at-once",
        Bounds { claims: 2, contractor_lease: 1, slack: 1, drift_of: 3, crashes: 1, ..Bounds::DEFAULT },
    ),
];
