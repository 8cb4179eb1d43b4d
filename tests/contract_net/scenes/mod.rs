//! One small example for each rule of the manager's queue, and of forgetting. Tasks and contractors are plain numbers here.

mod absence;
mod accounts;
mod durations;
mod epochs;
mod failures;
mod floor;
mod forgetting;
mod gaps;
mod recalls;
mod room;
mod silence;
mod things;

use std::collections::BTreeSet;

use althing::contract_net::ledger::Task;
use althing::contract_net::manager::{Config, Input, Timer};
use althing::contract_net::{Digest, Ledger, Manager, Message, Money, Outcome, Ratio, TaskId, Terms};
use althing::{Capabilities, Event, Op};

use crate::subject::{BOSS, Boss, bid, count, node};

/// A manager, and a host that keeps track of its timers.
struct Scene {
    boss: Boss,
    timers: BTreeSet<Timer>,
    /// The number of the latest bid.
    bids: u64,
}

fn id(task: u64) -> TaskId {
    TaskId::new(task)
}

/// A task that any contractor can do. Its reserve does not rise.
fn plain(rounds: u32) -> Terms {
    Terms { rounds: count(rounds), ..Terms::new(Money::new(100)) }
}

/// A task whose reserve doubles with each round that nobody wants.
fn rising() -> Terms {
    let double = Ratio::new(2, 1).expect("more than one");
    Terms::new(Money::new(10_000)).offered(Money::new(100), double, count(9))
}

fn skill() -> Capabilities {
    Capabilities::from_bits(1)
}

/// What the host does.
impl Scene {
    /// Contractors 1, 2 and so on have joined with these capacities.
    fn new<const N: usize>(capacities: [u32; N]) -> Self {
        Self::with(Config::new(node(BOSS)), capacities)
    }

    fn with<const N: usize>(config: Config, capacities: [u32; N]) -> Self {
        let boss = Boss::restart(config, Ledger::default());
        let mut scene = Self { boss, timers: BTreeSet::new(), bids: 0 };
        for (number, capacity) in (1..).zip(capacities) {
            scene.join(number, Capabilities::NONE, capacity);
        }
        scene
    }

    fn join(&mut self, number: u8, capabilities: Capabilities, capacity: u32) {
        self.ask(Input::Join { node: node(number), capabilities, capacity: count(capacity) });
    }

    fn create(&mut self, task: u64, terms: Terms) {
        self.ask(Input::Create { task: id(task), terms });
    }

    /// Creates plain tasks, and returns all announcements.
    fn create_all(&mut self, tasks: impl IntoIterator<Item = u64>) -> Vec<(u64, u8)> {
        let mut asked = Vec::new();
        for task in tasks {
            self.create(task, plain(20));
            asked.extend(self.asked());
        }
        asked
    }

    fn ask(&mut self, input: Input) {
        self.step(Event::Input(input));
    }

    #[track_caller]
    fn expire(&mut self, timer: Timer) {
        assert!(self.timers.remove(&timer), "{timer:?} is not among {:?}", self.timers);
        self.step(Event::Timer(timer));
    }

    fn restart(&mut self) {
        self.boss = Boss::restart(self.boss.config, self.boss.disk.clone());
        self.timers.clear();
        self.follow_timers();
    }

    fn step(&mut self, event: Event<Manager>) {
        self.boss.step(event);
        self.follow_timers();
    }

    fn follow_timers(&mut self) {
        for op in &self.boss.ops {
            match op {
                Op::Arm(timer) => {
                    self.timers.insert(*timer);
                }
                Op::Disarm(timer) => {
                    self.timers.remove(timer);
                }
                Op::Write(_) | Op::Sync | Op::Send { .. } | Op::Output(_) => {}
            }
        }
    }
}

/// What the contractors do.
impl Scene {
    fn bid(&mut self, from: u8, task: u64, cost: u64) {
        self.bids += 1;
        self.hear(
            from,
            Message::Bid { task: id(task), round: self.task(task).round, bid: bid(self.bids, cost) },
        );
    }

    fn pass(&mut self, from: u8, task: u64) {
        self.hear(from, Message::Refuse { task: id(task), round: self.task(task).round, busy: false });
    }

    fn is_busy(&mut self, from: u8, task: u64) {
        self.hear(from, Message::Refuse { task: id(task), round: self.task(task).round, busy: true });
    }

    /// The winner bids last, and lower than the others that were asked.
    #[track_caller]
    fn win(&mut self, winner: u8, task: u64) {
        let auction = self.boss.machine.auction(id(task)).expect("the task is open");
        for rival in Vec::from_iter(auction.invited().filter(|rival| *rival != node(winner))) {
            self.bid(rival.get() as u8, task, 20);
        }
        self.bid(winner, task, 10);
        assert_eq!(self.holder(task), Some(winner));
    }

    fn finish(&mut self, task: u64) {
        self.report(task, Outcome::Done(Digest::new(9)));
    }

    fn fail(&mut self, task: u64) {
        self.report(task, Outcome::Failed);
    }

    fn report(&mut self, task: u64, outcome: Outcome) {
        let holder = self.holder(task).expect("the task is awarded");
        self.hear(holder, Message::Report { task: id(task), epoch: self.task(task).epoch, outcome });
    }

    fn hear(&mut self, from: u8, message: Message) {
        self.step(Event::Message { from: node(from), message });
    }
}

/// What the host sees.
impl Scene {
    fn task(&self, task: u64) -> &Task {
        self.boss.machine.ledger().task(id(task)).expect("the task exists")
    }

    fn holder(&self, task: u64) -> Option<u8> {
        self.boss.machine.lease(id(task))?;
        Some(self.task(task).award?.agent.get() as u8)
    }

    /// The announcements of the latest step, as tasks and contractors in ascending order.
    fn asked(&self) -> Vec<(u64, u8)> {
        self.sent(|message| matches!(message, Message::Announce { .. }))
    }

    fn rejected(&self) -> Vec<(u64, u8)> {
        self.sent(|message| matches!(message, Message::Reject { .. }))
    }

    fn sent(&self, counts: impl Fn(&Message) -> bool) -> Vec<(u64, u8)> {
        let sent = self.boss.sent().into_iter().filter(|(_, message)| counts(message));
        let mut sent = Vec::from_iter(sent.map(|(to, message)| (message.task().get(), to)));
        sent.sort_unstable();
        sent
    }

    fn timers(&self) -> Vec<Timer> {
        self.timers.iter().copied().collect()
    }
}
