//! The model `contract-net-timed` explores the [contract net](althing::contract_net), exactly as it ships,
//! with clocks. It checks `ExclusiveExecution`: at most one agent works on a task at any time, if the leases are as long as
//! [`lease`](althing::contract_net::lease) says.
//!
//! With `successor=1`, the task may be cancelled and forgotten, and a second one then touches the same thing. `ExclusiveTouch`
//! says that at most one agent works on either.
//!
//! Only the leases have durations, and so does the time for which a cancelled task keeps its things: see [`clocks`]. A backoff
//! ends at once, and a pause only with `pauses=1`. Only with that bound, too, does the time for bids run out before any contractor has
//! answered. All other timers may expire at any moment, and messages may take any time, get lost or be repeated.
//!
//! # The shortest safe lease
//!
//! The manager waits for a lease `L_m` before it awards a task again. A contractor stops `L_c` after its last renewal, by
//! its own clock and at most `slack` late. If every clock runs at a rate between `1 - rho` and `1 + rho`, no two agents
//! work on a task as long as `L_m >= (L_c + slack)(1 + rho)/(1 - rho)`. The model is explored at this bound, where `ExclusiveExecution`
//! holds, and one unit below, where it fails. [`clocks`] explains why whole ticks are enough.
//!
//! ```sh
//! althing check contract-net-timed --bounds contractor_lease=2,drift=1,drift_of=5,claims=1
//! althing check contract-net-timed --bounds contractor_lease=2,drift=1,drift_of=5,claims=1,short=1
//! ```
//!
//! The first check passes, and in the second two agents work. `.ci/large --test models contract_net_timed` tries `rho` from 0 to 1/2.
//!
//! # What it leaves out
//!
//! | not covered | why |
//! |---|---|
//! | several tasks that are open at once, and dependencies | each lease belongs to one task |
//! | contractors that decline to bid, join late or leave | a bid that never arrives has the same effect on a lease |
//! | backoffs that take time | a backoff only delays announcements, which the network may do anyway |
//! | limits on lost and repeated messages | any message may be lost or repeated |
//! | most other guarantees | the [untimed model](crate::contract_net) checks them for all durations |

pub mod clocks;
pub mod mutants;
mod profiles;
pub(crate) mod sentences;
pub mod transitions;
mod walks;
pub mod witnesses;

pub use profiles::model;

use std::num::NonZeroU32;

use althing::Capabilities;
use althing::contract_net::ids::{BidId, Digest, Epoch, Money, Round, TaskId};
use althing::contract_net::invariants::Hosts;
use althing::contract_net::participant::{Config, Input, Participant, Timer};
use althing::contract_net::rules::{Published, Rules};
use althing::contract_net::terms::{Ratio, Terms};
use althing::contract_net::{Bid, Contractor, LowestCost, Manager, Phase, contractor, invariants, manager};
use althing::machine::Event;
use althing::node::NodeId;

use althing_check::bounds::{BoundsError, Key};
use althing_check::{Cluster, Faults, MAX_NODES, Tamper, bounds, surroundings};

use self::clocks::Clocks;
use crate::contract_net::is_unanswered;

/// The machine that is checked. Node 0 is the manager, and the others are its contractors.
pub type Agent<R = Published> = Participant<LowestCost, R>;

bounds! {
    /// The bounds of the model.
    pub struct Bounds {
        contractors: u8 = Key::new("contractors", 1, MAX_NODES as u64 - 1, 2),
        rounds: u8 = Key::new("rounds of bids for the task, each with at most one award", 1, 200, 2),
        claims: u8 = Key::new("most claims for an award between two restarts", 1, 200, 2),
        contractor_lease: u64 = clocks::CONTRACTOR_LEASE,
        slack: u64 = clocks::SLACK,
        drift: u8 = clocks::DRIFT,
        drift_of: u8 = clocks::DRIFT_OF,
        short: u64 = clocks::SHORT,
        manager_clock: u8 = clocks::MANAGER_CLOCK,
        contractor_clock: u8 = clocks::CONTRACTOR_CLOCK,
        grain: u64 = clocks::GRAIN,
        expiry: bool = Key::new("1: bids may expire", 0, 1, 0),
        failures: bool = Key::new("1: work may fail", 0, 1, 0),
        idempotent: bool = Key::new("1: a contractor may start the task again after a crash", 0, 1, 0),
        pauses: bool = Key::new("1: the manager may ask a silent or busy contractor again after a pause", 0, 1, 0),
        successor: bool = Key::new("1: the task may be cancelled, and a second one then touches the same thing", 0, 1, 0),
        crashes: u8 = surroundings::CRASHES,
        late_timers: u8 = surroundings::LATE_TIMERS,
    }
}

/// The first task.
const TASK: TaskId = TaskId::new(1);

/// The task that touches the same thing after the first one is cancelled.
const SUCCESSOR: TaskId = TaskId::new(2);

/// All bids are equal, so the bidder with the lowest number wins. Any contractor can win, because not all of
/// them have to bid.
const COST: Money = Money::new(1);

/// The cluster to explore. Mutants have other rules, or a host that tampers.
///
/// # Errors
/// [`BoundsError`] if the bounds contradict each other.
pub fn cluster<R: Rules>(
    bounds: &Bounds,
    rules: R,
    tamper: Tamper<Agent<R>>,
) -> Result<Cluster<Agent<R>, Hosts>, BoundsError> {
    let (clocks, contractors) = (Clocks::new(bounds, rules)?, bounds.contractors);
    let pauses = bounds.pauses;
    let limits =
        Limits { claims: u32::from(bounds.claims), expiry: bounds.expiry, failures: bounds.failures };
    let cluster = Cluster::new(configs(contractors, rules))
        .tamper(tamper)
        .crashes(bounds.crashes)
        .faults(Faults { late_timers: bounds.late_timers, ..Faults::default() })
        .timed(move |_, timer| clocks.window(*timer))
        .inputs(inputs(bounds))
        .environment(move |agent, event| match agent {
            Participant::Manager(manager) if needs_pauses(manager, event) => pauses,
            Participant::Manager(manager) => may_manage(manager, event, contractors),
            Participant::Contractor(contractor) => may_work(contractor, event, limits),
        })
        .transitions(transitions::expected(bounds), transitions::name)
        .describe(describe)
        .traceable();
    Ok(witnesses::add(invariants(cluster, bounds), bounds))
}

fn node(number: u8) -> NodeId {
    NodeId::new(number).expect("a cluster has few nodes")
}

fn configs<R: Rules>(contractors: u8, rules: R) -> Vec<Config<LowestCost, R>> {
    let of_contractor = |number| {
        contractor::Config::new(node(number), node(0), NonZeroU32::MIN)
            .map(|config| Config::Contractor(config.with_rules(rules)))
            .expect("it is not its own manager")
    };
    let manager = Config::Manager(manager::Config::new(node(0)).with_rules(rules));
    [manager].into_iter().chain((1..=contractors).map(of_contractor)).collect()
}

/// All inputs that hosts may ever give. A bid has the number of its round. So a second bid in a round, after
/// the first has expired or was lost in a crash, has the same number.
fn inputs(bounds: &Bounds) -> Vec<Input> {
    let rounds = u32::from(bounds.rounds);
    let terms = Terms {
        idempotent: bounds.idempotent,
        ..Terms::new(COST)
            .offered(COST, Ratio::ONE, NonZeroU32::MIN.saturating_add(rounds - 1))
            .touching(bounds.successor.then(|| "thing".into()))
    };
    let (capabilities, capacity) = (Capabilities::NONE, NonZeroU32::MIN);
    let join = |number| manager::Input::Join { node: node(number), capabilities, capacity };

    let mut manager: Vec<_> = (1..=bounds.contractors).map(join).collect();
    manager.push(manager::Input::Create { task: TASK, terms: terms.clone() });
    if bounds.successor {
        let create = manager::Input::Create { task: SUCCESSOR, terms };
        manager.extend([manager::Input::Cancel(TASK), manager::Input::Forget(TASK), create]);
    }

    let of_round = |task: TaskId, round: u32| {
        let id = BidId::new(u64::from(round));
        let bid = Bid { id, cost: COST, capability_match: 0, time_estimate: 0 };
        let (epoch, result) = (Epoch::new(u64::from(round)), Digest::new(0));
        [
            contractor::Input::Bid { task, round: Round::new(round), bid },
            contractor::Input::Finished { task, epoch, result },
            contractor::Input::Failed { task, epoch },
        ]
    };
    let tasks = if bounds.successor { &[TASK, SUCCESSOR][..] } else { &[TASK] };
    let answers = tasks.iter().flat_map(|task| (1..=rounds).flat_map(move |round| of_round(*task, round)));

    manager.into_iter().map(Input::Manager).chain(answers.map(Input::Contractor)).collect()
}

/// Whether this may happen to the manager now. The contractors join in a fixed order, and then the task is
/// created: other orders make no difference to leases. Only an awarded task is cancelled, because no other has a worker.
fn may_manage<R: Rules>(manager: &Manager<LowestCost, R>, event: &Event<Agent<R>>, contractors: u8) -> bool {
    let joined = manager.ledger().agents().count();
    let phase = |task| manager.ledger().task(task).map(|known| known.phase);
    let is_cancelled = phase(TASK) == Some(Phase::Cancelled);
    match event {
        Event::Input(Input::Manager(manager::Input::Join { node, .. })) => node.index() == joined + 1,
        Event::Input(Input::Manager(manager::Input::Create { task: SUCCESSOR, .. })) => {
            is_cancelled && phase(SUCCESSOR).is_none()
        }
        Event::Input(Input::Manager(manager::Input::Create { .. })) => {
            joined == usize::from(contractors) && manager.ledger().tasks().next().is_none()
        }
        Event::Input(Input::Manager(manager::Input::Cancel(task))) => phase(*task) == Some(Phase::Awarded),
        Event::Input(Input::Manager(manager::Input::ForgetAll(_) | manager::Input::ForgetAgent(_))) => false,
        Event::Input(Input::Manager(manager::Input::Forget(_))) => is_cancelled && phase(SUCCESSOR).is_some(),
        Event::Input(Input::Manager(manager::Input::Leave(_) | manager::Input::Clear(_))) => false,
        Event::Input(Input::Contractor(_)) => false,
        Event::Timer(_) | Event::Message { .. } => true,
    }
}

/// Whether the event ends a pause, or leaves the task waiting for one to end.
fn needs_pauses<R: Rules>(manager: &Manager<LowestCost, R>, event: &Event<Agent<R>>) -> bool {
    if let Event::Timer(Timer::Manager(manager::Timer::Bids(task))) = event {
        return is_unanswered(manager, *task);
    }
    matches!(event, Event::Timer(Timer::Manager(manager::Timer::Pause(_))))
}

/// The bounds that concern contractors.
#[derive(Clone, Copy)]
struct Limits {
    claims: u32,
    expiry: bool,
    failures: bool,
}

/// Whether this may happen to the contractor now. It bids only if asked, and reports only on work that it
/// has. A host that must stop reports it, even if work never fails. After the last claim that the bounds
/// allow, the leases expire.
fn may_work<R: Rules>(contractor: &Contractor<R>, event: &Event<Agent<R>>, limits: Limits) -> bool {
    match event {
        Event::Input(Input::Contractor(input)) => match input {
            contractor::Input::Bid { task, round, .. } => {
                contractor.call(*task).is_some_and(|call| call.round == *round && call.bid.is_none())
            }
            contractor::Input::Finished { task, epoch, .. } => {
                contractor.work(*task).is_some_and(|work| work.epoch == *epoch && work.executing)
            }
            contractor::Input::Failed { task, epoch } => {
                let may = |stopping| limits.failures || stopping;
                contractor.work(*task).is_some_and(|work| work.epoch == *epoch && may(work.stopping))
            }
            contractor::Input::Pass { .. } => false,
        },
        Event::Input(Input::Manager(_)) => false,
        Event::Timer(Timer::Contractor(contractor::Timer::Claim(task))) => contractor
            .work(*task)
            .is_some_and(|work| work.pending.is_some() || work.latest.number < limits.claims),
        Event::Timer(Timer::Contractor(contractor::Timer::Bid(_))) => limits.expiry,
        Event::Timer(_) | Event::Message { .. } => true,
    }
}

fn invariants<R: Rules>(mut cluster: Cluster<Agent<R>, Hosts>, bounds: &Bounds) -> Cluster<Agent<R>, Hosts> {
    if bounds.successor {
        cluster = cluster.always("ExclusiveTouch", |view| {
            view.history().working_on(TASK).chain(view.history().working_on(SUCCESSOR)).count() <= 1
        });
    }
    cluster
        .always("ExclusiveExecution", |view| invariants::exclusive_execution(view.history()))
        .always("WithinCapacity", |view| invariants::within_capacity(view.history()))
        .each_node("Sound", |node| {
            invariants::sound(&node.machine) && invariants::within_slots(&node.machine)
        })
        .each_node("TimersRun", |node| invariants::timers_run(&node.machine, &node.timers))
        .always("HoldsOnStandingBid", |view| invariants::holds_on_standing_bid(view.history()))
        .each_step("DurableBeforeAward", invariants::durable_before_award)
        .each_step("DurableBeforeReport", invariants::durable_before_report)
}

fn describe<R: Rules>(agent: &Agent<R>) -> String {
    let of_task = |task| match agent {
        Participant::Manager(manager) => describe_manager(manager, task),
        Participant::Contractor(contractor) => describe_contractor(contractor, task),
    };
    let knows_successor = match agent {
        Participant::Manager(manager) => manager.ledger().task(SUCCESSOR).is_some(),
        Participant::Contractor(contractor) => {
            contractor.call(SUCCESSOR).is_some() || contractor.promises().get(SUCCESSOR).is_some()
        }
    };
    if knows_successor {
        format!("{}; second task: {}", of_task(TASK), of_task(SUCCESSOR))
    } else {
        of_task(TASK)
    }
}

fn describe_manager<R: Rules>(manager: &Manager<LowestCost, R>, task: TaskId) -> String {
    let Some(task) = manager.ledger().task(task) else {
        return format!("{} contractors, no task", manager.ledger().agents().count());
    };
    let words = format!("round {}: {}", task.round, task.phase);
    match (task.phase, task.tenure()) {
        (Phase::Awarded | Phase::Done, Some(tenure)) => {
            let agent = tenure.agent.node();
            let verb = if task.phase == Phase::Done { "by" } else { "to" };
            format!("{words} {verb} {agent}, epoch {}", tenure.epoch)
        }
        (Phase::Awarded | Phase::Done, None) => words,
        (Phase::Waiting { .. } | Phase::Bidding | Phase::Cancelled | Phase::Unallocated(_), _) => words,
    }
}

fn describe_contractor<R: Rules>(contractor: &Contractor<R>, task: TaskId) -> String {
    let mut words = Vec::new();
    if let Some(call) = contractor.call(task) {
        let verb = if call.bid.is_some() { "has bid" } else { "is asked" };
        words.push(format!("{verb} in round {}", call.round));
    }
    if let Some(work) = contractor.work(task) {
        let verb = if work.executing { "WORKS" } else { "holds the award" };
        words.push(format!("{verb}, epoch {}", work.epoch));
        if let Some(granted) = work.granted {
            words.push(format!("claim {} granted", granted.number));
        }
        if let Some(pending) = work.pending {
            words.push(format!("claim {} sent", pending.number));
        }
    }
    if let Some((promise, outcome)) =
        contractor.promises().get(task).and_then(|promise| Some((promise, promise.outcome?)))
    {
        let told = if promise.settled { ", and told" } else { "" };
        words.push(format!("epoch {}: {outcome:?}{told}", promise.fence));
    }
    if words.is_empty() { "idle".into() } else { words.join(", ") }
}
