//! The model `jobs` explores `JobManager` and `JobContractor` with drifting clocks. Messages take any time, and are lost,
//! repeated and reordered. Only leases and the time to stop have durations; all other timers expire at any moment.

mod environment;
mod liveness;
mod manager;
mod mutants;
mod profiles;
mod properties;
mod transitions;
mod worker;

use althing::contract_net::TaskId;
use althing::contract_net::jobs::{ContractorOutput, ManagerOutput, Message};
use althing::{Event, NodeId};
use althing_check::bounds::{BoundsError, Key};
use althing_check::{Cluster, Faults, Model, Network, Space, Tamper, bounds, surroundings};
use serde::{Deserialize, Serialize};

use environment::{allows, bid, choices, submit, window};
use manager::Manager;
use mutants::Broken;
use worker::Worker;

bounds! {
    /// The bounds of the model.
    #[derive(Hash)]
    struct Bounds {
        contractors: u8 = Key::new("contractors", 1, 3, 1),
        capacity: u8 = Key::new("jobs that a contractor works on at once", 1, 2, 2),
        jobs: u8 = Key::new("jobs", 1, 3, 1),
        attempts: u8 = Key::new("attempts that contractors hear of", 1, 200, 2),
        claims: u8 = Key::new("claims for each award", 1, 200, 1),
        working: bool = Key::new("1: the first contractor works on the first job from the start", 0, 1, 1),
        results: bool = Key::new("1: work may end with a result", 0, 1, 1),
        setbacks: bool = Key::new("1: contractors may pass, fail, and be too slow to bid", 0, 1, 0),
        replaces: bool = Key::new("1: the first job may be removed, and another task submitted under its key", 0, 1, 0),
        shortens: bool = Key::new("1: the manager restarts with half the lease", 0, 1, 0),
        lingers: bool = Key::new("1: work goes on for a quarter of a lease, also after the application has answered", 0, 1, 0),
        crashes: u8 = surroundings::CRASHES,
        late_timers: u8 = surroundings::LATE_TIMERS,
        reliable: bool = Key::new("1: each message arrives once, and no lease expires", 0, 1, 0),
        removes: bool = Key::new("1: the second job may be removed", 0, 1, 0),
        passes: bool = Key::new("1: contractors may pass, also without `setbacks`", 0, 1, 0),
        prices: bool = Key::new("1: each bid may be the lowest or the highest possible", 0, 1, 0),
        newcomer: bool = Key::new("1: all contractors but the first join at any later moment", 0, 1, 0),
        resizes: bool = Key::new("1: a contractor that has had an award restarts with the other capacity", 0, 1, 0),
        goals: bool = Key::new("for liveness: 1: once faults end, contractors bid, and work for longer than a lease", 0, 1, 0),
        endless: bool = Key::new("for replaying a missed goal: 1: no bound stops a timer or an attempt", 0, 1, 0),
    }
}

/// The tasks in the order of submission. Each begins with the key of its job.
const TASKS: [&str; 3] = ["a1", "b1", "c1"];
const REPLACEMENT: &str = "a2";

/// The rules are the published ones unless a mutant breaks one.
#[althing::roles]
#[derive(Serialize, Deserialize)]
enum Node {
    Manager(Manager),
    Contractor(Worker),
}

pub(crate) fn model() -> Model {
    Model::new(
        "jobs",
        "a contract net with payloads and a backlog, as `althing_host::jobs` runs it",
        |bounds| space(bounds, Broken::Nothing, Tamper::default()),
    )
    .profiles(profiles::QUICK, profiles::FULL)
    .walks(profiles::draw)
    .guarantees("OneWorker", "one worker per job while clocks drift", &["contractors", "attempts", "crashes"])
    .live(liveness::PROFILES)
    .endless(|bounds| Bounds { endless: true, ..bounds })
    .mutants(space, mutants::MUTANTS, liveness::MUTANTS)
}

fn space(&bounds: &Bounds, rules: Broken, tamper: Tamper<Node>) -> Result<Space, BoundsError> {
    let contractors = (1..=bounds.contractors.into()).map(NodeId::outside);
    let configs = contractors.clone().map(|node| Node::Contractor((node, bounds, rules)));
    let submissions = TASKS[..bounds.jobs.into()].iter().map(|task| (NodeId::default(), submit(task)));
    let bids = contractors.map(|node| (node, bid(TaskId::new(1), node))).filter(|_| bounds.working);
    let mut cluster = Cluster::new([Node::Manager((bounds, rules))].into_iter().chain(configs))
        .tamper(tamper)
        .prologue(submissions.chain(bids).map(|(node, input)| (node, Event::Input(input))))
        .choices(
            move |node| if bounds.goals { liveness::willing(bounds, node) } else { choices(bounds, node) },
        )
        .environment(move |node, event| allows(bounds, node, event))
        .faults(Faults { crashes: bounds.crashes, late_timers: bounds.late_timers, ..Faults::default() })
        .bound_messages("attempts", move |message| {
            bounds.endless
                || !matches!(message, Message::Announce(it, ..) if it.task().get() > bounds.attempts.into())
        })
        .notes(|output| match output {
            Node::Manager(output) => !matches!(output, ManagerOutput::Ended(_)),
            Node::Contractor(output) => matches!(output, ContractorOutput::Outdated(_)),
        })
        .transitions(transitions::expected(bounds), transitions::name)
        .traceable();
    if bounds.goals {
        cluster = cluster.inputs(liveness::inputs(bounds)).live(liveness::liveness(bounds));
    }
    cluster = match (bounds.reliable, bounds.lingers) {
        (true, true) => {
            return Err(BoundsError::Contradiction("lingers needs clocks, and reliable has none"));
        }
        (true, false) => cluster.network(Network::InFlight),
        (false, _) => cluster.repeat_prologue().timed(move |_, timer| window(bounds, rules, *timer)),
    };
    Ok(properties::add(cluster, bounds, rules).into_space())
}
