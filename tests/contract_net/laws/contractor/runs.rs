//! Generates the runs of a contractor.

use althing::contract_net::contractor::{Call, Config, Input, Promises, Timer};
use althing::contract_net::{
    Ack, Bid, BidId, Claim, Contractor, Digest, Epoch, Message, Money, Offer, Round, TaskId,
};

use crate::laws::{MANAGER, Story, Timers, any_message};
use crate::random::Random;
use crate::subject::{RESERVE, TASK, Worker, bid, count, node, offer};

pub(super) type Event = althing::Event<Contractor>;

pub(super) const TASKS: [TaskId; 3] = [TASK, TaskId::new(8), TaskId::new(9)];

/// A run, right after its latest step.
pub(super) struct Run {
    /// The cause of the step, or `None` if that was a restart.
    pub(super) event: Option<Event>,
    pub(super) before: Contractor,
    pub(super) worker: Worker,
    pub(super) timers: Timers<Timer>,
    random: Random,
    story: Story<Option<Event>>,
}

impl Run {
    pub(super) fn new(seed: u64) -> Self {
        let mut random = Random::new(seed);
        let worker = start(&mut random, Promises::default());
        let before = worker.machine.clone();
        Self { event: None, before, worker, timers: Timers::new(), random, story: Story::new(seed) }
    }

    pub(super) fn step(&mut self) {
        self.event = self.random.percent(98).then(|| event(&mut self.random, &self.worker.machine));
        self.story.causes.push(self.event.clone());
        self.before = self.worker.machine.clone();

        match self.event.clone() {
            Some(event) => self.worker.step(event),
            None => self.worker = start(&mut self.random, self.worker.disk.clone()),
        }
        self.timers.follow(self.event.as_ref(), &self.worker.ops);
    }
}

/// The capacity may be lower than before the restart.
fn start(random: &mut Random, disk: Promises) -> Worker {
    let config = Config::new(node(1), MANAGER, count(random.one_of([1, 2, 3])));
    Worker::restart(config.expect("two different nodes"), disk)
}

fn event(random: &mut Random, contractor: &Contractor) -> Event {
    if random.percent(5) {
        return any_message(random);
    }

    let task = random.one_of(TASKS);
    // A floor is rare, because it ends all work on the tasks below it.
    if random.percent(2) {
        return from_manager(Message::Floor { task: TaskId::new(random.near(task.get())) });
    }
    // So is a gap. Some are empty, end before they start, or touch another one.
    if random.percent(2) {
        let start = task.get() - random.below(2);
        let end = task.get() + random.below(4) - 1;
        return from_manager(Message::Gap { start: TaskId::new(start), end: TaskId::new(end) });
    }

    let is_unsettled = contractor.promises().get(task).is_some_and(|promise| !promise.settled);
    let is_at_work = is_unsettled || contractor.work(task).is_some();
    if random.percent(if is_at_work { 20 } else { 80 }) {
        event_of_bidding(random, contractor, task)
    } else {
        event_of_work(random, contractor, task)
    }
}

fn event_of_bidding(random: &mut Random, contractor: &Contractor, task: TaskId) -> Event {
    let call = contractor.call(task);
    let round = Round::new(random.near(call.map_or(1, |call| call.round.get().into())) as u32);
    let bid @ Bid { id, cost, .. } = bid(1, 40);

    let next_step = match call {
        None => 0,
        Some(Call { bid: None, .. }) => 1,
        Some(Call { bid: Some(_), .. }) => 2,
    };
    let step = if random.percent(50) { next_step } else { random.below(6) };

    match step {
        0 => {
            let offer = Offer { idempotent: random.percent(50), ..offer(RESERVE) };
            from_manager(Message::Announce { task, round, offer })
        }
        1 => Event::Input(Input::Bid { task, round, bid }),
        2 => {
            let epoch = Epoch::new(random.near(contractor.promises().fence(task).get() + 1));
            let bid = BidId::new(random.near(id.get()));
            let price = Money::new(random.near(cost.get()));
            from_manager(Message::Award { task, epoch, round, bid, price })
        }
        3 => Event::Input(Input::Pass { task, round }),
        4 => Event::Timer(Timer::Bid(task)),
        _ => from_manager(Message::Reject { task, round }),
    }
}

fn event_of_work(random: &mut Random, contractor: &Contractor, task: TaskId) -> Event {
    let work = contractor.work(task);
    let epoch = work.map_or(contractor.promises().fence(task), |work| work.epoch);
    let epoch = Epoch::new(random.near(epoch.get()));
    let latest = work.map_or(Claim::default(), |work| work.latest);
    let claim = Claim { number: random.near(latest.number.into()) as u32, ..latest };

    match random.below(16) {
        0..=4 => from_manager(Message::Go { task, epoch, claim }),
        5..=6 => Event::Timer(Timer::Claim(task)),
        7..=8 => Event::Timer(Timer::Lease(task, claim)),
        9 => Event::Timer(Timer::Report(task)),
        10..=11 => Event::Input(Input::Finished { task, epoch, result: Digest::new(9) }),
        12 => Event::Input(Input::Failed { task, epoch }),
        13..=14 => {
            let ack = random.one_of([Ack::Accepted, Ack::Stale, Ack::Forgotten]);
            from_manager(Message::ReportAck { task, epoch, ack })
        }
        _ => from_manager(Message::Cancel { task, epoch }),
    }
}

fn from_manager(message: Message) -> Event {
    Event::Message { from: MANAGER, message }
}
