//! The model `jobs` explores [`JobManager`] and `JobContractor` with drifting clocks. Messages take any time, and are lost,
//! repeated and reordered. Only leases and the time to stop have durations; all other timers expire at any moment.

mod mutants;
mod properties;
mod worker;

use std::num::NonZeroU32;

use althing::clock::Timing;
use althing::contract_net::jobs::{
    ContractorInput, ContractorOutput, JobManager, ManagerConfig, ManagerInput, ManagerOutput, Message, Timer,
};
use althing::contract_net::{Money, TaskId, contractor, manager};
use althing::{Event, Machine, NodeId, Outbox, role};
use althing_check::bounds::{BoundsError, Key};
use althing_check::time::Window;
use althing_check::walk::Draw;
use althing_check::{Cluster, Faults, Model, Space, Tamper, bounds, surroundings};
use serde::{Deserialize, Serialize};

use crate::lease_clocks;
use mutants::Broken;
use worker::Worker;

bounds! {
    /// The bounds of the model.
    struct Bounds {
        contractors: u8 = Key::new("contractors", 1, 3, 1),
        capacity: u8 = Key::new("jobs that a contractor works on at once", 1, 2, 2),
        jobs: u8 = Key::new("jobs", 1, 2, 1),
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
    }
}

/// Each task begins with the key of its job.
const TASKS: [&str; 2] = ["a1", "b1"];
const REPLACEMENT: &str = "a2";

/// The rules are the published ones unless a mutant breaks one.
#[althing::roles]
#[derive(Serialize, Deserialize)]
enum Node {
    Manager(Reconfigured),
    Contractor(Worker),
}

/// A manager that may restart with half the lease.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Reconfigured(JobManager<Broken>);

impl Machine for Reconfigured {
    type Config = (Broken, bool, bool);
    type Durable = <JobManager as Machine>::Durable;
    type Input = ManagerInput;
    type Message = Message;
    type Timer = Timer;
    type Output = <JobManager as Machine>::Output;

    fn restart(
        (rules, shortens, lingers): Self::Config,
        disk: Self::Durable,
        out: &mut Outbox<Self>,
    ) -> Self {
        let leases = if disk == Self::Durable::default() && shortens { 2 } else { 1 };
        let timing = Timing::new(Timing::default().lease() * leases).expect("it is in range");
        // Traces of release 0.3.0 have neither these reports nor this bound.
        let config = ManagerConfig::new(NodeId::default(), timing).with_setback_reports(lingers);
        Self(role::run::<JobManager<Broken>, _, _>(out, (|it| it, |it| it, |it| it), |out| {
            JobManager::restart(config.with_rules(rules), disk, out)
        }))
    }

    fn durable(&self) -> Self::Durable {
        self.0.durable()
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        if let Some(event) = role::event::<JobManager<Broken>, Self>(event, Some, Some) {
            role::run::<JobManager<Broken>, _, _>(out, (|it| it, |it| it, |it| it), |out| {
                self.0.step(event, out)
            });
        }
    }
}

const ONE_ATTEMPT: Bounds = Bounds { attempts: 1, capacity: 1, ..Bounds::DEFAULT };
const ENDLESS_WORK: Bounds = Bounds { results: false, ..Bounds::DEFAULT };
const REPLACED: Bounds = Bounds { replaces: true, ..Bounds::DEFAULT };
const STOPS_LATE: Bounds = Bounds { lingers: true, setbacks: true, ..REPLACED };
const SHORTER_LEASE: Bounds = Bounds { shortens: true, crashes: 1, ..ENDLESS_WORK };

pub(crate) fn model() -> Model {
    let quick = [
        ("from-the-start", Bounds { working: false, setbacks: true, ..ONE_ATTEMPT }),
        ("crash", Bounds { crashes: 1, ..Bounds::DEFAULT }),
        ("renewal", Bounds { claims: 2, late_timers: 1, ..ONE_ATTEMPT }),
        ("two-contractors", Bounds { contractors: 2, capacity: 1, ..ENDLESS_WORK }),
        ("two-jobs", Bounds { jobs: 2, setbacks: true, ..Bounds::DEFAULT }),
        ("replaced", REPLACED),
        ("shorter-lease", SHORTER_LEASE),
        ("shorter-lease-renewal", Bounds { claims: 2, capacity: 1, setbacks: true, ..SHORTER_LEASE }),
        ("replaced-crash", Bounds { replaces: true, crashes: 1, ..ENDLESS_WORK }),
        ("busy-and-idle", Bounds { contractors: 2, capacity: 1, jobs: 2, setbacks: true, ..ENDLESS_WORK }),
        ("stops-late", STOPS_LATE),
        ("stops-late-crash", Bounds { lingers: true, crashes: 1, ..ENDLESS_WORK }),
    ];
    let full = [
        ("three-attempts", Bounds { jobs: 2, attempts: 3, setbacks: true, ..Bounds::DEFAULT }),
        ("stops-late-replaced-crash", Bounds { crashes: 1, ..STOPS_LATE }),
    ];
    Model::new(
        "jobs",
        "a contract net with payloads and a backlog, as `althing_host::jobs` runs it",
        |bounds| space(bounds, Broken::Nothing, Tamper::default()),
    )
    .profiles(&quick, &full)
    .walks(draw)
    .guarantees("OneWorker", "one worker per job while clocks drift", &["contractors", "attempts", "crashes"])
    .mutants(space, mutants::MUTANTS, &[])
}

fn draw(draw: &mut Draw) -> Bounds {
    Bounds {
        contractors: draw.within(1..=3),
        capacity: draw.within(1..=2),
        jobs: draw.within(1..=2),
        attempts: 200,
        claims: 200,
        working: draw.one_in(2),
        results: !draw.one_in(4),
        setbacks: draw.one_in(2),
        replaces: draw.one_in(2),
        shortens: draw.one_in(2),
        crashes: draw.one_of([0, 2, Faults::ENDLESS]),
        late_timers: draw.one_of([0, Faults::ENDLESS]),
        lingers: draw.one_in(2),
    }
}

fn space(&bounds: &Bounds, rules: Broken, tamper: Tamper<Node>) -> Result<Space, BoundsError> {
    let capacity = NonZeroU32::new(bounds.capacity.into()).unwrap_or(NonZeroU32::MIN);
    let contractors = (1..=bounds.contractors.into()).map(NodeId::outside);
    let configs =
        contractors.clone().flat_map(|node| contractor::Config::new(node, NodeId::default(), capacity));
    let configs = configs.map(|config| Node::Contractor((config.with_rules(rules), bounds.lingers)));
    let submissions = TASKS[..bounds.jobs.into()].iter().map(|task| (NodeId::default(), submit(task)));
    let bids = contractors.map(|node| (node, bid(TaskId::new(1), node))).filter(|_| bounds.working);
    let cluster = Cluster::new([Node::Manager((rules, bounds.shortens, bounds.lingers))].into_iter().chain(configs))
        .tamper(tamper)
        .prologue(submissions.chain(bids).map(|(node, input)| (node, Event::Input(input))))
        .repeat_prologue()
        .choices(move |node| choices(bounds, node))
        .environment(move |node, event| allows(bounds, node, event))
        .faults(Faults { crashes: bounds.crashes, late_timers: bounds.late_timers, ..Faults::default() })
        .bound_messages("attempts", move |message| {
            !matches!(message, Message::Announce(it, ..) if it.task().get() > bounds.attempts.into())
        })
        .timed(move |_, timer| window(bounds, rules, *timer))
        .notes(|output| match output {
            Node::Manager(output) => !matches!(output, ManagerOutput::Ended(_)),
            Node::Contractor(output) => matches!(output, ContractorOutput::Outdated(_)),
        })
        .traceable();
    Ok(properties::add(cluster, bounds).into_space())
}

fn window(bounds: Bounds, rules: Broken, timer: <Node as Machine>::Timer) -> Window {
    let holder = if bounds.lingers { lease_clocks::fine::holder } else { lease_clocks::holder };
    let successor = if bounds.lingers { lease_clocks::fine::successor } else { lease_clocks::successor };
    match timer {
        Node::Contractor(timer @ Timer::Contractor(contractor::Timer::Lease(..), _)) => {
            holder(timer.duration())
        }
        Node::Contractor(Timer::Grace(_, timing)) => holder(timing.lease() / 4),
        Node::Manager(Timer::Manager(manager::Timer::Lease(..), timing)) if rules == Broken::Margin => {
            successor(timing.lease())
        }
        Node::Manager(timer @ (Timer::Manager(manager::Timer::Lease(..), _) | Timer::Grace(..))) => {
            successor(timer.duration())
        }
        _ => Window::ANY,
    }
}

type Input = <Node as Machine>::Input;

fn submit(task: &str) -> Input {
    Node::Manager(ManagerInput::Submit(task[..1].into(), task.into()))
}

/// The first contractor is the cheapest for the first attempt, and the last one for all others.
fn bid(attempt: TaskId, node: NodeId) -> Input {
    let cost = if attempt.get() == 1 { node.get() } else { 9 - node.get() };
    Node::Contractor(ContractorInput::Bid(attempt, Some(Money::new(cost.into()))))
}

/// A result is the number of its attempt.
fn choices(bounds: Bounds, node: &Node) -> Vec<Input> {
    let mut inputs = Vec::new();
    match node {
        Node::Manager(Reconfigured(manager)) => match manager.job("a") {
            Some(job) if bounds.replaces && *job.task != *REPLACEMENT => {
                inputs.push(Node::Manager(ManagerInput::Remove("a".into())))
            }
            Some(_) => {}
            None => inputs.push(submit(REPLACEMENT)),
        },
        Node::Contractor(Worker { inner: it, .. }) => {
            for (attempt, _) in it.contractor().calls().filter(|(_, call)| call.bid.is_none()) {
                inputs.push(bid(attempt, it.contractor().id()));
                inputs
                    .extend(bounds.setbacks.then_some(Node::Contractor(ContractorInput::Bid(attempt, None))));
            }
            for (attempt, work) in it.contractor().works().filter(|(_, work)| work.executing || work.stopping)
            {
                let ended = |result| Node::Contractor(ContractorInput::Ended(attempt, result));
                inputs.extend(bounds.results.then(|| ended(Some(attempt.to_string().into()))));
                inputs.extend((bounds.setbacks || work.stopping).then(|| ended(None)));
                if bounds.results && bounds.lingers {
                    inputs.push(Node::Contractor(ContractorInput::Stopping(
                        attempt,
                        attempt.to_string().into(),
                    )));
                }
            }
        }
    }
    inputs
}

fn allows(bounds: Bounds, node: &Node, event: &Event<Node>) -> bool {
    let Event::Timer(Node::Manager(timer) | Node::Contractor(timer)) = event else { return true };
    match timer {
        Timer::Contractor(contractor::Timer::Claim(attempt), _) => {
            let work = node.as_contractor().and_then(|it| it.inner.contractor().work(*attempt));
            work.is_none_or(|work| work.latest.number < bounds.claims.into())
        }
        // A second contractor can take over only if the auction does not wait for the first.
        Timer::Manager(manager::Timer::Bids(_), _) => bounds.setbacks || bounds.contractors > 1,
        Timer::Contractor(contractor::Timer::Bid(_), _) => bounds.setbacks,
        _ => true,
    }
}
