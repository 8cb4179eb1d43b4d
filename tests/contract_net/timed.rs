//! `ExclusiveExecution` with real time and clocks that run at different rates. Up to five open tasks move between two
//! contractors, which also leave and come back. Messages arrive at once, very late, twice or not at all, and links fail.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap};
use std::num::NonZeroU32;

use althing::clock::Drift;
use althing::contract_net::award::{LowestCost, Pricing};
use althing::contract_net::lease::manager_minimum;
use althing::contract_net::participant::{Config, Disk, Output, Participant, Timer};
use althing::contract_net::{
    Bid, BidId, Digest, Epoch, Message, Money, Published, Rules, TaskId, Terms, contractor, ledger, manager,
};
use althing::{Capabilities, Durable, Event, Machine, NodeId, Op, Outbox};
use althing_test_support::sized;

use crate::mutants::Mutant;
use crate::random::Random;

/// The contractor's lease, and how long its host may take to stop, both by the contractor's own clock.
const LEASE: u64 = 20;
const SLACK: u64 = 2;
/// Clocks run at 4/5 to 6/5 of their proper rate.
const RHO: (u32, u32) = (1, 5);
/// How long one unit of a slow, an exact and a fast clock lasts in real time.
const UNITS: [u64; 3] = [15, 12, 10];
/// A fast manager and two slow contractors leave the least time between two workers. Half of the runs have these clocks.
const WORST_UNITS: [u64; 3] = [UNITS[2], UNITS[0], UNITS[0]];

const MAX_OPEN_TASKS: u64 = 5;
/// A contractor has room for all but one of the open tasks, so that it is sometimes full.
const CAPACITY: NonZeroU32 = NonZeroU32::new(4).expect("not zero");
/// The longest that a task takes, in real time. Most work outlasts several leases, so it is often interrupted and awarded again.
const LONGEST_WORK: u64 = 3_000;
/// How long a contractor stays away after it has left, in real time.
const ABSENCE: u64 = 1_000;
/// The chance that a contractor's link fails after a message, and for how long in real time. That outlasts the manager's lease.
const OUTAGE_PERCENT: u32 = 1;
const OUTAGE: u64 = 500;

type Node<R> = Participant<LowestCost, R>;

enum Due<R: Rules> {
    Happens(NodeId, Event<Node<R>>),
    /// Ignored if the contractor has crashed in the meantime.
    Asks(NodeId, contractor::Input, u32),
    /// Ignored if the timer was armed again in the meantime.
    Expires(NodeId, Timer, u64),
    Crashes(NodeId),
}

/// What a contractor's host does for one task. Only outputs and inputs change it, so it does not trust the machine's state.
struct Work {
    epoch: Epoch,
    /// When the work ends, once the host was told to stop.
    stops_at: Option<u64>,
}

/// Shows that the runs reach the situations in which a second worker could appear.
#[derive(Default, Debug)]
struct Coverage {
    starts: u64,
    /// Starts after which one contractor works on at least three tasks.
    crowded_starts: u64,
    results: u64,
}

struct World<R: Rules> {
    random: Random,
    now: u64,
    agenda: BinaryHeap<Reverse<(u64, u64)>>,
    due: BTreeMap<u64, Due<R>>,
    scheduled: u64,
    nodes: Vec<(Config<LowestCost, R>, Node<R>, Disk)>,
    armed: BTreeMap<(NodeId, Timer), u64>,
    /// How long one unit of each node's clock lasts in real time.
    units: Vec<u64>,
    /// The manager's lease, and how long a host takes to stop.
    lease: u64,
    slack: u64,
    works: BTreeMap<(TaskId, NodeId), Work>,
    /// Whether two contractors have worked on one task at the same time. That can only begin when one starts.
    has_overlap: bool,
    /// Until when all messages from and to each contractor are lost.
    cut_off_until: BTreeMap<NodeId, u64>,
    crashes: [u32; 3],
    next_task: u64,
    coverage: Coverage,
}

fn id(number: u8) -> NodeId {
    NodeId::new(number).expect("below 128")
}

impl<R: Rules> World<R> {
    fn new(seed: u64, rules: R, lease: u64, slack: u64) -> Self {
        let mut random = Random::new(seed);
        let units = if random.percent(50) {
            WORST_UNITS.to_vec()
        } else {
            (0..3).map(|_| UNITS[random.index(3)]).collect()
        };
        let configs = (0..3).map(|number| match number {
            0 => Config::Manager(manager::Config::new(id(0)).with_rules(rules)),
            _ => {
                let config =
                    contractor::Config::new(id(number), id(0), CAPACITY).expect("two different nodes");
                Config::Contractor(config.with_rules(rules))
            }
        });
        let start =
            |config| (config, Node::restart(config, Disk::default(), &mut Outbox::new()), Disk::default());
        let (agenda, due, armed, works) = Default::default();
        let nodes = configs.map(start).collect();
        Self {
            random,
            now: 0,
            agenda,
            due,
            scheduled: 0,
            nodes,
            armed,
            units,
            lease,
            slack,
            works,
            has_overlap: false,
            cut_off_until: BTreeMap::new(),
            crashes: [0; 3],
            next_task: 0,
            coverage: Coverage::default(),
        }
    }

    /// Returns whether two contractors ever work on one task at the same time.
    fn run(&mut self, until: u64) -> bool {
        for node in [id(1), id(2)] {
            let join = manager::Input::Join { node, capabilities: Capabilities::NONE, capacity: CAPACITY };
            let leaves_at = self.random.below(until);
            self.ask_manager(0, join.clone());
            self.ask_manager(leaves_at, manager::Input::Leave(node));
            self.ask_manager(leaves_at + ABSENCE, join);
        }
        for _ in 0..=self.random.below(MAX_OPEN_TASKS) {
            self.create_task();
        }

        while let Some(Reverse((at, number))) = self.agenda.pop()
            && at < until
        {
            self.now = at;
            match self.due.remove(&number) {
                Some(Due::Happens(node, event)) => self.step(node, event),
                Some(Due::Asks(node, input, crashes)) if self.crashes[node.index()] == crashes => {
                    self.ask_contractor(node, input);
                }
                Some(Due::Expires(node, timer, armed)) if self.armed.get(&(node, timer)) == Some(&armed) => {
                    self.armed.remove(&(node, timer));
                    self.step(node, Event::Timer(timer));
                }
                Some(Due::Crashes(node)) => self.crash(node),
                Some(Due::Expires(..) | Due::Asks(..)) | None => {}
            }
            if self.has_overlap {
                return true;
            }
        }
        false
    }

    fn is_working(&self, node: NodeId, task: TaskId) -> bool {
        self.works.get(&(task, node)).is_some_and(|work| work.stops_at.is_none_or(|end| end > self.now))
    }

    fn create_task(&mut self) {
        let task = TaskId::new(self.next_task);
        self.next_task += 1;

        let mut terms = Terms { idempotent: self.random.percent(50), ..Terms::new(Money::new(100)) };
        if self.random.percent(25) {
            terms.touches.insert("file".into());
        }
        self.ask_manager(0, manager::Input::Create { task, terms });
    }

    fn ask_manager(&mut self, delay: u64, input: manager::Input) {
        self.after(delay, Due::Happens(id(0), Event::Input(input.into())));
    }

    fn ask_contractor(&mut self, node: NodeId, input: contractor::Input) {
        if let contractor::Input::Finished { task, epoch, .. } = input {
            // Work that was told to stop has no result. It takes the whole slack, which is the worst case.
            let work = self.works.get(&(task, node));
            if work.is_none_or(|work| work.epoch != epoch || work.stops_at.is_some()) {
                return;
            }
            self.works.remove(&(task, node));
        }
        self.step(node, Event::Input(input.into()));
    }

    fn after(&mut self, delay: u64, due: Due<R>) {
        self.scheduled += 1;
        self.agenda.push(Reverse((self.now + delay, self.scheduled)));
        self.due.insert(self.scheduled, due);
    }

    fn step(&mut self, node: NodeId, event: Event<Node<R>>) {
        let mut out = Outbox::new();
        self.nodes[node.index()].1.step(event, &mut out);
        self.perform(node, &mut out);
    }

    /// Restarts a node from its disk. A crash ends all work.
    fn crash(&mut self, node: NodeId) {
        self.armed.retain(|(owner, _), _| *owner != node);
        self.works.retain(|(_, worker), _| *worker != node);
        self.crashes[node.index()] += 1;
        let ((config, machine, disk), mut out) = (&mut self.nodes[node.index()], Outbox::new());
        *machine = Node::restart(*config, disk.clone(), &mut out);
        self.perform(node, &mut out);
    }

    fn perform(&mut self, node: NodeId, out: &mut Outbox<Node<R>>) {
        for op in out.drain() {
            match op {
                Op::Write(write) => self.nodes[node.index()].2.apply(&write),
                Op::Sync => {}
                Op::Send { to, message } => self.send(node, to, message),
                Op::Arm(timer) => self.arm(node, timer),
                Op::Disarm(timer) => drop(self.armed.remove(&(node, timer))),
                Op::Output(Output::Contractor(output)) => self.hear(node, output),
                Op::Output(Output::Manager(manager::Output::Happened(ledger::Event::Accepted {
                    ..
                }))) => {
                    // A new task replaces each finished one, so the number of open tasks stays the same.
                    self.coverage.results += 1;
                    self.create_task();
                }
                Op::Output(Output::Manager(_)) => {}
            }
        }
        if self.random.below(400) == 0 {
            self.after(0, Due::Crashes(node));
        }
    }

    fn send(&mut self, from: NodeId, to: NodeId, message: Message) {
        // An overlap needs a holder that loses all its renewals, while the other contractor gets through. Independent
        // losses rarely do that.
        let contractor = if from == id(0) { to } else { from };
        if self.cut_off_until.get(&contractor).is_some_and(|end| *end > self.now) {
            return;
        }
        if self.random.percent(OUTAGE_PERCENT) {
            self.cut_off_until.insert(contractor, self.now + OUTAGE);
        }

        let delay = match self.random.below(20) {
            0..=12 => 0,
            13..=16 => self.random.below(200),
            17 => self.random.below(4_000),
            _ => return,
        };
        self.after(delay, Due::Happens(to, Event::Message { from, message }));
        if self.random.percent(10) {
            self.send(from, to, message);
        }
    }

    fn arm(&mut self, node: NodeId, timer: Timer) {
        let duration = match timer {
            Timer::Manager(manager::Timer::Bids(_)) => 5,
            Timer::Manager(manager::Timer::Resend(_) | manager::Timer::Backoff(..)) => 10,
            Timer::Manager(manager::Timer::Pause(_) | manager::Timer::Recall(..)) => 3,
            Timer::Manager(manager::Timer::Lease(..) | manager::Timer::Stopping(_)) => self.lease,
            Timer::Contractor(contractor::Timer::Claim(_)) => 7,
            Timer::Contractor(contractor::Timer::Lease(..)) => LEASE,
            Timer::Contractor(contractor::Timer::Report(_)) => 10,
            Timer::Contractor(contractor::Timer::Bid(_)) => 100,
        };
        let number = self.scheduled + 1;
        self.armed.insert((node, timer), number);
        self.after(duration * self.units[node.index()], Due::Expires(node, timer, number));
    }

    fn hear(&mut self, node: NodeId, output: contractor::Output) {
        match output {
            contractor::Output::Asked { task, round, offer } => {
                assert_eq!(offer.pricing, Pricing::AsBid);
                let cost = Money::new(self.random.below(50));
                let bid = Bid { id: BidId::new(0), cost, capability_match: 0, time_estimate: 0 };
                let bid = contractor::Input::Bid { task, round, bid };
                self.after(0, Due::Asks(node, bid, self.crashes[node.index()]));
            }
            contractor::Output::Start { task, epoch } => self.start_work(node, task, epoch),
            contractor::Output::Stop { task, epoch } => {
                let slack = self.slack * self.units[node.index()];
                self.works.insert((task, node), Work { epoch, stops_at: Some(self.now + slack) });
                let stopped = contractor::Input::Failed { task, epoch };
                self.after(slack, Due::Asks(node, stopped, self.crashes[node.index()]));
            }
            contractor::Output::Settled { .. } | contractor::Output::Refused(_) => {}
        }
    }

    fn start_work(&mut self, node: NodeId, task: TaskId, epoch: Epoch) {
        self.works.insert((task, node), Work { epoch, stops_at: None });
        self.has_overlap |= self.is_working(id(1), task) && self.is_working(id(2), task);

        let finished = contractor::Input::Finished { task, epoch, result: Digest::new(0) };
        let duration = self.random.below(LONGEST_WORK);
        self.after(duration, Due::Asks(node, finished, self.crashes[node.index()]));

        self.coverage.starts += 1;
        let load = self
            .works
            .keys()
            .filter(|&&(task, worker)| worker == node && self.is_working(node, task))
            .count();
        if load >= 3 {
            self.coverage.crowded_starts += 1;
        }
    }
}

struct Search {
    /// The seed of the first run in which two contractors work on one task at the same time.
    overlap: Option<u64>,
    /// The sum over all runs up to that one.
    coverage: Coverage,
}

fn find(rules: impl Rules, lease: u64, slack: u64, runs: u64) -> Search {
    let mut coverage = Coverage::default();
    for seed in 0..runs {
        let mut world = World { coverage, ..World::new(seed, rules, lease, slack) };
        let has_overlap = world.run(30_000);
        coverage = world.coverage;
        if has_overlap {
            return Search { overlap: Some(seed), coverage };
        }
    }
    Search { overlap: None, coverage }
}

fn least() -> u64 {
    let drift = Drift::new(RHO.0, RHO.1).expect("less than one");
    manager_minimum(LEASE, SLACK, drift).expect("it fits")
}

/// `ExclusiveExecution`: with a manager's lease that is long enough, at most one agent works on a task at any time, however
/// long the messages take.
#[test]
fn at_most_one_agent_works_at_a_time() {
    assert_eq!(least(), 33);
    let runs = sized(50, 4_000);
    let Search { overlap, coverage } = find(Published, least(), SLACK, runs);
    assert_eq!(overlap, None);
    assert!(coverage.starts > 5 * runs, "{coverage:?}");
    assert!(coverage.crowded_starts > runs, "{coverage:?}");
    assert!(coverage.results > runs, "{coverage:?}");
}

/// The bound is tight: with a lease that is shorter by one, two agents work at the same time.
#[test]
fn if_the_lease_is_one_unit_too_short_two_work_at_the_same_time() {
    assert!(find(Published, least() - 1, SLACK, 40_000).overlap.is_some());
}

/// Without any one of these rules, two agents work at the same time.
#[test]
fn without_a_rule_for_leases_two_work_at_the_same_time() {
    for rules in [Mutant::NoMargin, Mutant::LeaseBeginsAtGo, Mutant::WorkBeginsAtAward, Mutant::LateGoCounts]
    {
        let drift = Drift::new(RHO.0, RHO.1).expect("less than one");
        let lease = rules.manager_lease(LEASE, SLACK, drift).expect("it fits");
        assert!(find(rules, lease, SLACK, 4_000).overlap.is_some(), "{rules:?}");
    }
}

/// The mutant `stops-too-late`: the same happens if the host takes too long to stop.
#[test]
fn if_a_host_stops_too_slowly_two_work_at_the_same_time() {
    assert!(find(Published, least(), 3 * SLACK, 4_000).overlap.is_some());
}
