//! What people notice when the leader of a task market dies for good.

use std::collections::{BTreeSet, VecDeque};

use althing::contract_net::contractor::{self, Output as Order};
use althing::contract_net::participant::{self, Output as Told};
use althing::contract_net::{Ack, Bid, BidId, Digest, Money, Phase, TaskId, Terms, manager};
use althing::raft;
use althing::replicated::{self, Input, Message};
use althing::{Capabilities, Event, Machine, NodeId, Op, Outbox};
use althing_models::contract_net::Node;
use althing_models::task_market::member::{Asked, Member, Output, Timer};
use althing_models::task_market::{Bounds, configs};

const TASK: TaskId = TaskId::new(1);
/// The replicas are nodes 0, 3 and 4. The first one leads until it dies.
const FIRST: usize = 0;
const LAST: usize = 4;
const CONTRACTORS: [u8; 2] = [1, 2];

/// Everything works at once, except that the first replica dies after some events.
struct Market {
    members: Vec<Member>,
    timers: Vec<BTreeSet<Timer>>,
    events: VecDeque<(usize, Event<Member>)>,
    /// The first replica dies after this many events.
    left: usize,
    starts: usize,
    /// How often a contractor was told that its result is accepted.
    accepted: usize,
}

impl Market {
    fn new(left: usize) -> Self {
        let configs = configs(&Bounds::DEFAULT, replicated::Published).expect("sound bounds");
        let timers = vec![BTreeSet::new(); configs.len()];
        let members =
            configs.into_iter().map(|config| Member::restart(config, Default::default(), &mut Outbox::new()));
        let members = members.collect();
        let events = VecDeque::new();
        let mut market = Self { members, timers, events, left, starts: 0, accepted: 0 };
        market.elect(FIRST);
        market
    }

    fn elect(&mut self, replica: usize) {
        let election = Timer::Replica(replicated::Timer::Raft(raft::Timer::Election));
        self.events.push_back((replica, Event::Timer(election)));
        self.run();
    }

    /// The application asks for a task. If it gets no answer, it asks again.
    fn create_task(&mut self, replica: usize) {
        let join = |number| manager::Input::Join {
            node: NodeId::new(number).expect("a small number"),
            capabilities: Capabilities::NONE,
            capacity: std::num::NonZeroU32::MIN,
        };
        let create = manager::Input::Create { task: TASK, terms: Terms::new(Money::new(9)) };
        let asked = CONTRACTORS.map(join).into_iter().chain([create]).map(participant::Input::Manager);
        self.events.push_back((replica, Event::Input(Asked::Replica(Input::Machine(asked.collect())))));
        self.run();
    }

    fn run(&mut self) {
        while let Some((to, event)) = self.events.pop_front() {
            self.left = self.left.saturating_sub(1);
            if to == FIRST && self.left == 0 {
                continue;
            }
            if let Event::Timer(timer) = &event {
                self.timers[to].remove(timer);
            }
            let mut out = Outbox::new();
            self.members[to].step(event, &mut out);
            out.drain().for_each(|op| self.perform(to, op));
        }
    }

    fn perform(&mut self, node: usize, op: Op<Member>) {
        match op {
            Op::Send { to, message } => self.send(node, to, message),
            Op::Arm(timer) => drop(self.timers[node].insert(timer)),
            Op::Disarm(timer) => drop(self.timers[node].remove(&timer)),
            Op::Output(Output::Contractor(Told::Contractor(order))) => self.work(node, order),
            Op::Output(_) | Op::Write(_) | Op::Sync => {}
        }
    }

    fn send(&mut self, from: usize, to: NodeId, message: Message<Node>) {
        let from = NodeId::new(from as u8).expect("a small number");
        self.events.push_back((to.index(), Event::Message { from, message }));
    }

    /// A contractor's host bids when it is asked, and finishes its work at once.
    fn work(&mut self, node: usize, order: Order) {
        let input = match order {
            Order::Asked { task, round, .. } => {
                let cost = Money::new(node as u64);
                let bid = Bid { id: BidId::new(1), cost, capability_match: 0, time_estimate: 0 };
                contractor::Input::Bid { task, round, bid }
            }
            Order::Start { task, epoch } => {
                self.starts += 1;
                contractor::Input::Finished { task, epoch, result: Digest::new(7) }
            }
            Order::Settled { ack: Ack::Accepted, .. } => return self.accepted += 1,
            _ => return,
        };
        self.events.push_back((node, Event::Input(Asked::Contractor(input.into()))));
    }

    /// Another replica is elected, and whoever waits for an answer repeats its message. No lease expires.
    fn recover(&mut self) {
        self.elect(LAST);
        self.create_task(LAST);
        for _ in 0..3 {
            for node in 0..self.members.len() {
                for timer in self.timers[node].clone().into_iter().filter(repeats) {
                    self.events.push_back((node, Event::Timer(timer)));
                    self.run();
                }
            }
        }
    }
}

fn repeats(timer: &Timer) -> bool {
    let timer = match timer {
        Timer::Replica(replicated::Timer::Raft(timer)) => return *timer == raft::Timer::Heartbeat,
        Timer::Replica(replicated::Timer::Machine(_, timer)) | Timer::Contractor(timer) => timer,
    };
    match timer {
        participant::Timer::Manager(manager::Timer::Resend(_) | manager::Timer::Bids(_)) => true,
        participant::Timer::Manager(manager::Timer::Backoff(..) | manager::Timer::Pause(_)) => true,
        participant::Timer::Manager(manager::Timer::Recall(..)) => true,
        participant::Timer::Manager(manager::Timer::Lease(..) | manager::Timer::Stopping(_)) => false,
        participant::Timer::Contractor(contractor::Timer::Claim(_) | contractor::Timer::Report(_)) => true,
        participant::Timer::Contractor(contractor::Timer::Bid(_) | contractor::Timer::Lease(..)) => false,
    }
}

/// Whenever the leader dies, the task is done once and paid once, and its agent hears of it.
#[test]
fn a_task_is_awarded_and_paid_although_the_leader_dies() {
    for events in 1.. {
        let mut market = Market::new(usize::MAX);
        market.left = events;
        market.create_task(FIRST);
        if market.left > 0 {
            assert!(events > 30, "it died at {events} moments only");
            return;
        }
        market.recover();
        let manager = market.members[LAST].replica().and_then(|it| it.machine()?.manager());
        let ledger = manager.expect("the new leader runs the manager").ledger();
        let phase = ledger.task(TASK).map(|task| task.phase);
        let paid: u128 = ledger.agents().map(|(_, agent)| agent.earned).sum();
        let seen = (phase, paid, market.starts, market.accepted);
        assert_eq!(seen, (Some(Phase::Done), 1, 1, 1), "the leader died after {events} events");
    }
}
