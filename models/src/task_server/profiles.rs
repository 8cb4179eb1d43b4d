//! The profiles of `task-server`, and the clusters of its random walks.

use althing::contract_net::Published;
use althing_check::cell::Tamper;
use althing_check::surroundings::ENDLESS_TERMS;
use althing_check::walk::Draw;
use althing_check::{Cluster, Faults, Model};

use super::mutants::MUTANTS;
use super::{Bounds, cluster};

/// The model `task-server`.
pub fn model() -> Model {
    Model::new(
        "task-server",
        "the replicated task list and its workers, as `althing-market` runs them",
        |bounds| cluster(bounds, Published, Tamper::default()).map(Cluster::into_space),
    )
    .profiles(QUICK, FULL)
    .walks(draw)
    .mutants(
        |bounds, broken, tamper| cluster(bounds, broken, tamper).map(Cluster::into_space),
        MUTANTS,
        &[],
    )
}

type Profiles = &'static [(&'static str, Bounds)];

/// An agent works, and the other one waits.
const WORKS: Bounds = Bounds { begin: 2, ..Bounds::DEFAULT };
/// The server restarts once, with other options.
const RESTART: Bounds = Bounds { options: 1, lease: 2, crashes: 1, terms: 2, ..WORKS };

/// Explored by default, in seconds.
const QUICK: Profiles = &[("two-agents", Bounds { slack: 1, ..Bounds::DEFAULT }), ("other-options", RESTART)];

/// Explored with `--bounds full`, in minutes.
const FULL: Profiles = &[];

/// Three or five replicas, with any options, clocks and faults.
fn draw(draw: &mut Draw) -> Bounds {
    let is_old = draw.one_in(5);
    Bounds {
        begin: draw.within(0..=2),
        replicas: draw.one_of([3, 5]),
        agents: draw.within(2..=4),
        tasks: draw.within(1..=4),
        touches: !draw.one_in(4),
        attempts: draw.within(2..=9),
        asks: 99,
        renewals: 99,
        repeats: Faults::ENDLESS,
        lease: draw.within(1..=5),
        options: if is_old { 0 } else { draw.one_of([0, 1, 1, 2]) },
        windows: draw.one_in(4),
        limits: draw.within(0..=1),
        timed: draw.one_in(5),
        cancels: !is_old && draw.one_in(3),
        interrupts: draw.one_in(4),
        tidy: draw.one_of([0, 0, 9]),
        full: draw.one_in(8),
        announcements: if is_old { Faults::ENDLESS } else { 0 },
        terms: ENDLESS_TERMS,
        candidates: 0,
        patience: draw.one_of([0, 1, 2, 5, 20]),
        heartbeats: Faults::ENDLESS,
        log: draw.one_of([2, 8, 10_000]),
        slack: draw.one_of([0, 0, 1]),
        drift: draw.within(0..=1),
        drift_of: draw.one_of([3, 5]),
        crashes: Faults::ENDLESS,
        losses: Faults::ENDLESS,
        duplicates: Faults::ENDLESS,
        cuts: Faults::ENDLESS,
        late_timers: Faults::ENDLESS,
    }
}
