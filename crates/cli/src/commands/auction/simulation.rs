//! Simulates a market with one auction per task. It hosts the manager and the contractors: it delivers their
//! messages at once and in order, gives them a common clock, and does the work by letting time pass.
//!
//! No message is lost and no node crashes. Leases are longer than the total work, so they never expire.
//!
//! Agents answer at once, so the time for bids and a backoff take no time. The manager's queue lets a task wait for an agent with room.

use std::collections::{BTreeMap, VecDeque};
use std::num::NonZeroU32;

use althing::contract_net::bidder::{self, CostModel};
use althing::contract_net::ledger::Event as Happened;
use althing::contract_net::{
    AwardRule, BidId, Contractor, Digest, Epoch, Ledger, Manager, Message, Money, Offer, Promises, Round,
    TaskId, contractor, manager,
};
use althing::machine::{Event, Machine};
use althing::node::NodeId;
use althing::outbox::{Op, Outbox};

use super::market::{Agent, Market, Task};
use super::outcome::{MarketOutcome, Seen};

/// Runs the market until every task is done or given up.
pub fn run<A: AwardRule>(market: &Market, award: A) -> MarketOutcome {
    let mut simulation = Simulation::new(market, award);
    simulation.start();
    while simulation.open > 0 && simulation.advance() {
        simulation.deliver();
    }
    simulation.cancel_unstaffed_tasks();
    MarketOutcome::of(market, simulation.manager.ledger(), &simulation.seen)
}

/// Sorts what is due: by time, then work before timers, then in the order of the requests.
type Key = (u64, Class, u64);

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Class {
    Work,
    Timer,
}

enum Due {
    Finished(usize, TaskId, Epoch),
    Manager(manager::Timer),
    Contractor(usize, contractor::Timer),
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Timer {
    Manager(manager::Timer),
    Contractor(contractor::Timer),
}

struct Simulation<'a, A: AwardRule> {
    market: &'a Market,
    manager: Manager<A>,
    contractors: Vec<Contractor>,
    asks: Outbox<Manager<A>>,
    answers: Outbox<Contractor>,
    /// Undelivered messages between the manager and the agent with this index.
    post: VecDeque<(Direction, usize, Message)>,
    now: u64,
    count: u64,
    queue: BTreeMap<Key, Due>,
    timers: BTreeMap<(Option<usize>, Timer), Key>,
    next_bid: u64,
    /// For each task, its latest round and the number of bids within the reserve.
    bids: Vec<(Round, usize)>,
    /// Number of tasks that are neither done nor given up.
    open: usize,
    seen: Vec<Seen>,
    /// The duration of a lease, which is longer than the total work.
    lease: u64,
}

#[derive(Clone, Copy)]
enum Direction {
    ToManager,
    ToAgent,
}

impl<'a, A: AwardRule> Simulation<'a, A> {
    fn new(market: &'a Market, award: A) -> Self {
        let (mut asks, mut answers) = (Outbox::new(), Outbox::new());
        let boss = node(0);
        let config = manager::Config::new(boss).with_award(award);
        let manager = Manager::restart(config, Ledger::default(), &mut asks);
        let start = |(number, agent): (usize, &Agent)| {
            let config = contractor::Config::new(node(number + 1), boss, agent.capacity);
            let config = config.expect("an agent is not the manager");
            Contractor::restart(config, Promises::default(), &mut answers)
        };
        let contractors = market.agents.iter().enumerate().map(start).collect();
        let work: u64 = market.tasks.iter().map(|task| task.work + 1).sum();
        Self {
            market,
            manager,
            contractors,
            asks,
            answers,
            post: VecDeque::new(),
            now: 0,
            count: 0,
            queue: BTreeMap::new(),
            timers: BTreeMap::new(),
            next_bid: 0,
            bids: vec![(Round::default(), 0); market.tasks.len()],
            open: market.tasks.len(),
            seen: vec![Seen::default(); market.tasks.len()],
            lease: work.saturating_mul(3),
        }
    }

    /// Lets all agents join and creates all tasks.
    fn start(&mut self) {
        for (number, agent) in self.market.agents.iter().enumerate() {
            let (capabilities, capacity) = (agent.capabilities, agent.capacity);
            let join = manager::Input::Join { node: node(number + 1), capabilities, capacity };
            self.tell_manager(Event::Input(join));
        }
        for (number, task) in self.market.tasks.iter().enumerate() {
            let mut terms = task.terms.clone();
            terms.rounds = terms.rounds.min(self.useful_rounds(number, task));
            self.tell_manager(Event::Input(manager::Input::Create { task: id(number), terms }));
            self.deliver();
        }
    }

    /// Ends the tasks that no agent can do, and those that depend on them. The manager would let them wait for a new agent.
    fn cancel_unstaffed_tasks(&mut self) {
        for task in Vec::from_iter(self.manager.unstaffed_tasks()) {
            self.tell_manager(Event::Input(manager::Input::Cancel(task)));
        }
    }

    /// Performs the next event. Returns false if there is none.
    fn advance(&mut self) -> bool {
        let Some((key, due)) = self.queue.pop_first() else { return false };
        self.now = key.0;
        match due {
            Due::Finished(agent, task, epoch) => self.finish_work(agent, task, epoch),
            Due::Manager(timer) => {
                self.timers.remove(&(None, Timer::Manager(timer)));
                self.tell_manager(Event::Timer(timer));
            }
            Due::Contractor(agent, timer) => {
                self.timers.remove(&(Some(agent), Timer::Contractor(timer)));
                self.tell(agent, Event::Timer(timer));
            }
        }
        true
    }

    /// The highest useful number of rounds. If the reserve can never reach the lowest cost, all agents state their cost in the first.
    fn useful_rounds(&self, number: usize, task: &Task) -> NonZeroU32 {
        let least = self.market.agents.iter().filter_map(|agent| agent.costs[number]).min();
        let reserve = task.terms.reserve;
        let grows = task.terms.escalation.raise(reserve) > reserve;
        match least {
            None => NonZeroU32::MIN,
            Some(least) if least > reserve && !grows => NonZeroU32::MIN,
            Some(_) => NonZeroU32::MAX,
        }
    }

    fn deliver(&mut self) {
        while let Some((direction, agent, message)) = self.post.pop_front() {
            match direction {
                Direction::ToManager => self.tell_manager(Event::Message { from: node(agent + 1), message }),
                Direction::ToAgent => self.tell(agent, Event::Message { from: node(0), message }),
            }
        }
    }

    fn tell_manager(&mut self, event: Event<Manager<A>>) {
        let mut out = std::mem::take(&mut self.asks);
        self.manager.step(event, &mut out);
        for op in out.drain() {
            match op {
                Op::Write(_) | Op::Sync => {} // Nothing crashes here.
                Op::Send { to, message } => {
                    self.post.push_back((Direction::ToAgent, to.index() - 1, message))
                }
                Op::Arm(timer) => {
                    let is_instant = matches!(timer, manager::Timer::Bids(_) | manager::Timer::Backoff(..));
                    let at = if is_instant { self.now } else { self.now.saturating_add(self.lease) };
                    self.arm((None, Timer::Manager(timer)), at, Due::Manager(timer));
                }
                Op::Disarm(timer) => self.disarm((None, Timer::Manager(timer))),
                Op::Output(manager::Output::Happened(happened)) => self.happened(happened),
                // For example, a bid that arrived after the award.
                Op::Output(manager::Output::Refused(_)) => {}
            }
        }
        self.asks = out;
    }

    fn happened(&mut self, happened: Happened) {
        match happened {
            Happened::Awarded { task, .. } => {
                let place = place(task);
                self.seen[place].bids = self.bids[place].1;
            }
            Happened::Accepted { .. } | Happened::Cancelled { .. } | Happened::Unallocated { .. } => {
                self.open -= 1
            }
            Happened::Released { next: None, .. } => self.open -= 1,
            Happened::Created { .. } | Happened::Joined { .. } | Happened::Left { .. } => {}
            Happened::Forgotten { .. } | Happened::Detached { .. } | Happened::AgentForgotten { .. } => {}
            Happened::Reannounced { .. } | Happened::Released { next: Some(_), .. } => {}
        }
    }

    fn tell(&mut self, agent: usize, event: Event<Contractor>) {
        let mut out = std::mem::take(&mut self.answers);
        self.contractors[agent].step(event, &mut out);
        let mut asked = Vec::new();
        for op in out.drain() {
            match op {
                Op::Write(_) | Op::Sync => {}
                Op::Send { to: _, message } => self.post.push_back((Direction::ToManager, agent, message)),
                Op::Arm(timer) => {
                    let at = self.now.saturating_add(self.lease);
                    self.arm((Some(agent), Timer::Contractor(timer)), at, Due::Contractor(agent, timer));
                }
                Op::Disarm(timer) => self.disarm((Some(agent), Timer::Contractor(timer))),
                Op::Output(contractor::Output::Asked { task, round, offer }) => {
                    asked.push((task, round, offer))
                }
                Op::Output(contractor::Output::Start { task, epoch }) => self.begin_work(agent, task, epoch),
                Op::Output(contractor::Output::Settled { .. } | contractor::Output::Refused(_)) => {}
                Op::Output(contractor::Output::Stop { .. }) => {} // The run ends before a lease does.
            }
        }
        self.answers = out;
        for (task, round, offer) in asked {
            let answer = self.answer(agent, task, round, &offer);
            self.tell(agent, Event::Input(answer));
        }
    }

    /// Bids what the task costs the agent, even if that is above the reserve. The manager refuses such a bid, but
    /// can then report the lowest cost as the reason.
    fn answer(&mut self, agent: usize, task: TaskId, round: Round, offer: &Offer) -> contractor::Input {
        let (bidder, number) = (&self.market.agents[agent], place(task));
        let (capabilities, speed) = (bidder.capabilities, bidder.speed);
        let bid = bidder.costs[number].and_then(|fixed| {
            let model = CostModel { capabilities, fixed, per_unit: Money::default(), speed };
            self.next_bid += 1;
            let offer = Offer { reserve: Money::new(u64::MAX), ..*offer };
            bidder::bid(&model, &offer, self.market.tasks[number].work, BidId::new(self.next_bid))
        });
        let Some(bid) = bid else { return contractor::Input::Pass { task, round } };
        if bid.cost <= offer.reserve {
            let (of, count) = &mut self.bids[number];
            *count = if *of == round { *count + 1 } else { 1 };
            *of = round;
        }
        contractor::Input::Bid { task, round, bid }
    }

    fn begin_work(&mut self, agent: usize, task: TaskId, epoch: Epoch) {
        let (number, speed) = (place(task), self.market.agents[agent].speed);
        let end = self.now.saturating_add(self.market.tasks[number].work.div_ceil(u64::from(speed.get())));
        (self.seen[number].start, self.seen[number].end) = (self.now, end);
        self.count += 1;
        self.queue.insert((end, Class::Work, self.count), Due::Finished(agent, task, epoch));
    }

    fn finish_work(&mut self, agent: usize, task: TaskId, epoch: Epoch) {
        let result = Digest::new(task.get());
        self.tell(agent, Event::Input(contractor::Input::Finished { task, epoch, result }));
    }

    fn arm(&mut self, timer: (Option<usize>, Timer), at: u64, due: Due) {
        self.disarm(timer);
        self.count += 1;
        let key = (at, Class::Timer, self.count);
        self.timers.insert(timer, key);
        self.queue.insert(key, due);
    }

    fn disarm(&mut self, timer: (Option<usize>, Timer)) {
        if let Some(key) = self.timers.remove(&timer) {
            self.queue.remove(&key);
        }
    }
}

/// The node with this number. Node 0 is the manager, the others are agents.
fn node(number: usize) -> NodeId {
    NodeId::outside(u32::try_from(number).expect("a market has no more agents than there are nodes"))
}

fn id(number: usize) -> TaskId {
    TaskId::new(number as u64)
}

/// The index of the task in the market.
fn place(task: TaskId) -> usize {
    task.get() as usize
}
