//! `ExclusiveExecution` with real time and clocks that run at different rates. A single task, which is never finished, moves
//! between two contractors. Messages arrive at once, very late or not at all.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap};
use std::num::NonZeroU32;

use althing::clock::Drift;
use althing::contract_net::award::{LowestCost, Pricing};
use althing::contract_net::lease::{LeaseTooLong, manager_minimum};
use althing::contract_net::participant::{Config, Disk, Output, Participant, Timer};
use althing::contract_net::rules::Moment;
use althing::contract_net::{
    Bid, BidId, Claim, Message, Money, Published, Rules, TaskId, Terms, contractor, manager,
};
use althing::{Capabilities, Durable, Event, Machine, NodeId, Op, Outbox};
use althing_test_support::sized;

use crate::random::Random;

/// The contractor's lease, and how long its host may take to stop, both by the contractor's own clock.
const LEASE: u64 = 20;
const SLACK: u64 = 2;
/// Clocks run at 4/5 to 6/5 of their proper rate.
const RHO: (u32, u32) = (1, 5);
/// How long one unit of a slow, an exact and a fast clock lasts in real time.
const UNITS: [u64; 3] = [15, 12, 10];

/// The published rules without one. The number selects that rule.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
struct Without(u8);

impl Rules for Without {
    fn manager_lease(&self, contractor: u64, slack: u64, drift: Drift) -> Result<u64, LeaseTooLong> {
        if self.0 == 14 { Ok(contractor) } else { Published.manager_lease(contractor, slack, drift) }
    }

    fn lease_begins(&self, at: Moment) -> bool {
        if self.0 == 15 { at == Moment::Go } else { Published.lease_begins(at) }
    }

    fn starts(&self, at: Moment) -> bool {
        if self.0 == 16 { at == Moment::Award } else { Published.starts(at) }
    }

    fn go_counts(&self, granted: Claim, running: Option<Claim>) -> bool {
        self.0 == 17 || Published.go_counts(granted, running)
    }
}

type Node<R> = Participant<LowestCost, R>;

enum Due<R: Rules> {
    Happens(NodeId, Event<Node<R>>),
    /// Ignored if the contractor has crashed in the meantime.
    Asks(NodeId, contractor::Input, u32),
    /// Ignored if the timer was armed again in the meantime.
    Expires(NodeId, Timer, u64),
    Crashes(NodeId),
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
    /// When each contractor's host stops working; `u64::MAX` if it was not told to stop.
    works_until: BTreeMap<NodeId, u64>,
    crashes: [u32; 3],
    starts: u32,
}

fn id(number: u8) -> NodeId {
    NodeId::new(number).expect("below 128")
}

impl<R: Rules> World<R> {
    fn new(seed: u64, rules: R, lease: u64, slack: u64) -> Self {
        let mut random = Random::new(seed);
        let units = (0..3).map(|_| UNITS[random.index(3)]).collect();
        let configs = (0..3).map(|number| match number {
            0 => Config::Manager(manager::Config::new(id(0)).with_rules(rules)),
            _ => {
                let capacity = NonZeroU32::MIN.saturating_add(1);
                let config =
                    contractor::Config::new(id(number), id(0), capacity).expect("two different nodes");
                Config::Contractor(config.with_rules(rules))
            }
        });
        let start =
            |config| (config, Node::restart(config, Disk::default(), &mut Outbox::new()), Disk::default());
        let (agenda, due, armed, works_until) = Default::default();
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
            works_until,
            crashes: [0; 3],
            starts: 0,
        }
    }

    /// Returns whether two contractors ever work on the task at the same time.
    fn run(&mut self, until: u64) -> bool {
        let (capabilities, capacity) = (Capabilities::NONE, NonZeroU32::MIN.saturating_add(1));
        for number in 1..=2 {
            self.step(
                id(0),
                Event::Input(manager::Input::Join { node: id(number), capabilities, capacity }.into()),
            );
        }
        let terms = Terms { idempotent: self.random.percent(50), ..Terms::new(Money::new(100)) };
        self.step(id(0), Event::Input(manager::Input::Create { task: TaskId::new(0), terms }.into()));
        while let Some(Reverse((at, number))) = self.agenda.pop()
            && at < until
        {
            self.now = at;
            match self.due.remove(&number) {
                Some(Due::Happens(node, event)) => self.step(node, event),
                Some(Due::Asks(node, input, crashes)) if self.crashes[node.index()] == crashes => {
                    self.step(node, Event::Input(input.into()));
                }
                Some(Due::Expires(node, timer, armed)) if self.armed.get(&(node, timer)) == Some(&armed) => {
                    self.armed.remove(&(node, timer));
                    self.step(node, Event::Timer(timer));
                }
                Some(Due::Crashes(node)) => self.crash(node),
                Some(Due::Expires(..) | Due::Asks(..)) | None => {}
            }
            if self.works_until.values().filter(|until| **until > self.now).count() > 1 {
                return true;
            }
        }
        false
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
        self.works_until.remove(&node);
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
                Op::Output(Output::Manager(_)) => {}
            }
        }
        if self.random.below(400) == 0 {
            self.after(0, Due::Crashes(node));
        }
    }

    fn send(&mut self, from: NodeId, to: NodeId, message: Message) {
        let delay = match self.random.below(20) {
            0..=9 => 0,
            10..=13 => self.random.below(200),
            14 => self.random.below(4_000),
            _ => return,
        };
        self.after(delay, Due::Happens(to, Event::Message { from, message }));
    }

    fn arm(&mut self, node: NodeId, timer: Timer) {
        let duration = match timer {
            Timer::Manager(manager::Timer::Bids(_)) => 5,
            Timer::Manager(manager::Timer::Resend(_)) => 10,
            Timer::Manager(manager::Timer::Lease(..)) => self.lease,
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
            contractor::Output::Start { .. } => {
                self.starts += 1;
                self.works_until.insert(node, u64::MAX);
            }
            contractor::Output::Stop { task, epoch } => {
                let slack = self.slack * self.units[node.index()];
                self.works_until.insert(node, self.now + slack);
                let stopped = contractor::Input::Failed { task, epoch };
                self.after(slack, Due::Asks(node, stopped, self.crashes[node.index()]));
            }
            contractor::Output::Settled { .. } | contractor::Output::Refused(_) => {}
        }
    }
}

/// Finds the first run in which two contractors work at the same time. Also counts how often work began.
fn find(rules: impl Rules, lease: u64, slack: u64, runs: u64) -> (Option<u64>, u32) {
    let mut starts = 0;
    let found = (0..runs).find(|seed| {
        let mut world = World::new(*seed, rules, lease, slack);
        let found = world.run(30_000);
        starts += world.starts;
        found
    });
    (found, starts)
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
    let (found, starts) = find(Published, least(), SLACK, runs);
    assert_eq!(found, None);
    assert!(u64::from(starts) > 5 * runs, "only {starts} starts");
}

/// The bound is tight: with a lease that is shorter by one, two agents work at the same time.
#[test]
fn if_the_lease_is_one_unit_too_short_two_work_at_the_same_time() {
    assert!(find(Published, least() - 1, SLACK, 40_000).0.is_some());
}

/// Mutants 14 to 17: without any one of these rules, two agents work at the same time.
#[test]
fn without_a_rule_for_leases_two_work_at_the_same_time() {
    for missing in [14, 15, 16, 17] {
        let rules = Without(missing);
        let drift = Drift::new(RHO.0, RHO.1).expect("less than one");
        let lease = rules.manager_lease(LEASE, SLACK, drift).expect("it fits");
        assert!(find(rules, lease, SLACK, 4_000).0.is_some(), "mutant {missing}");
    }
}

/// Mutant 18: the same happens if the host takes too long to stop.
#[test]
fn if_a_host_stops_too_slowly_two_work_at_the_same_time() {
    assert!(find(Published, least(), 3 * SLACK, 4_000).0.is_some());
}
