//! Measures how many tasks per second a contract net can complete within one process, compared with a
//! naive loop without any safeguards; and how long queries of the ledger take with up to a million open
//! tasks.
//!
//! - **conversation**: a task from its announcement to the acknowledgement of its result. Every message
//!   goes through one queue and is handled by its receiver. With 20 contractors that is 64 messages.
//! - **manager**: the manager's part alone: it announces the task, receives the bids, awards the task,
//!   and receives a claim and a report. There are no contractors.
//! - **naive**: the same conversation without epochs, rounds, leases, capacities, disks and ledger. A bid
//!   is just a cost, and the lowest one wins.
//! - **backlog**: the conversation, with five contractors and a backlog that stays at 1,000 or 100,000 tasks.
//!
//! Each measurement starts with 1,000 completed tasks and completes 1,000 more. Only `TEST_SIZE=large` adds 1,000 contractors,
//! and ledgers of more than 10,000 tasks.

mod ledgers;

use std::collections::VecDeque;
use std::hint::black_box;
use std::num::NonZeroU32;
use std::time::Duration;

use althing::contract_net::manager::{self, Manager};
use althing::contract_net::{
    Bid, BidId, Claim, Digest, Epoch, Message, Money, Outcome, Round, TaskId, Terms,
};
use althing::{Capabilities, Event, Machine, NodeId, Op, Outbox};
use althing_test_support::cluster::consume;
use althing_test_support::contract_net::{Net, manager};
use althing_test_support::sized;
use criterion::{BatchSize, BenchmarkId, Criterion, Throughput, criterion_group, criterion_main};

use ledgers::{award_and_release, ledger};

const TASKS: u64 = 1_000;
const BOSS: u32 = 0;

fn node(number: u32) -> NodeId {
    NodeId::outside(number)
}

/// The cost that a contractor bids for a task.
fn cost(contractor: u32, task: u64) -> u64 {
    10 + task.wrapping_add(u64::from(contractor)).wrapping_mul(0x9e37_79b9_7f4a_7c15) % 80
}

fn bid(contractor: u32, task: TaskId) -> Bid {
    let cost = Money::new(cost(contractor, task.get()));
    Bid { id: BidId::new(1), cost, capability_match: 1, time_estimate: 1 }
}

fn create(task: u64) -> Event<Manager> {
    Event::Input(manager::Input::Create { task: TaskId::new(task), terms: Terms::new(Money::new(100)) })
}

/// Completes `TASKS` tasks, one after the other, starting with number `from`.
fn converse(net: &mut Net<impl Fn(u32, TaskId) -> Option<Bid>>, from: u64) {
    for task in from..from + TASKS {
        net.step_manager(create(task));
        while let Some((from, to, message)) = net.in_flight.pop_front() {
            net.deliver(from, to, message);
        }
    }
}

/// Runs the manager's part alone, with scripted messages from the contractors.
fn manage(manager: &mut Manager, out: &mut Outbox<Manager>, contractors: u32, from: u64) {
    let (round, epoch, claim) = (Round::new(1), Epoch::new(1), Claim { start: 0, number: 1 });
    for number in from..from + TASKS {
        let task = TaskId::new(number);
        manager.step(create(number), out);
        for bidder in 1..=contractors {
            let message = Message::Bid { task, round, bid: bid(bidder, task) };
            manager.step(Event::Message { from: node(bidder), message }, out);
        }
        let mut winner = None;
        for op in out.drain() {
            match op {
                Op::Send { to, message: Message::Award { .. } } => winner = Some(to),
                Op::Send { .. } | Op::Write(_) | Op::Sync | Op::Arm(_) | Op::Disarm(_) | Op::Output(_) => {
                    consume(op);
                }
            }
        }
        let from = winner.expect("the task is awarded");
        let outcome = Outcome::Done(Digest::new(number));
        for message in [Message::Claim { task, epoch, claim }, Message::Report { task, epoch, outcome }] {
            manager.step(Event::Message { from, message }, out);
        }
        out.drain().for_each(consume);
    }
}

/// The messages of the naive contract net.
#[derive(Clone, Copy)]
enum Said {
    Announce { task: u64 },
    Bid { task: u64, cost: u64 },
    Award { task: u64 },
    Reject { task: u64 },
    Done { task: u64, result: u64 },
    Ack { task: u64 },
}

/// The naive contract net. It keeps only the bids for the current task and the earnings.
#[derive(Clone, Default)]
struct Naive {
    queue: VecDeque<(u32, u32, Said)>,
    bids: Vec<(u64, u32)>,
    earned: Vec<u64>,
    done: u64,
}

impl Naive {
    fn run(&mut self, contractors: u32) {
        self.earned.resize(contractors as usize + 1, 0);
        for task in 0..TASKS {
            self.bids.clear();
            (1..=contractors).for_each(|to| self.queue.push_back((BOSS, to, Said::Announce { task })));
            while let Some((from, to, said)) = self.queue.pop_front() {
                self.hear(from, to, said, contractors);
            }
        }
    }

    fn hear(&mut self, from: u32, to: u32, said: Said, contractors: u32) {
        match said {
            Said::Announce { task } => {
                self.queue.push_back((to, BOSS, Said::Bid { task, cost: cost(to, task) }));
            }
            Said::Bid { task, cost } => {
                self.bids.push((cost, from));
                if self.bids.len() == contractors as usize {
                    let (_, winner) = *self.bids.iter().min().expect("there are bids");
                    for (_, bidder) in &self.bids {
                        let said =
                            if *bidder == winner { Said::Award { task } } else { Said::Reject { task } };
                        self.queue.push_back((BOSS, *bidder, said));
                    }
                }
            }
            Said::Award { task } => self.queue.push_back((to, BOSS, Said::Done { task, result: task })),
            Said::Reject { task } => consume(task),
            Said::Done { task, result } => {
                self.earned[from as usize] += black_box(result);
                self.queue.push_back((BOSS, from, Said::Ack { task }));
            }
            Said::Ack { task } => self.done += black_box(task) & 1,
        }
    }
}

fn tasks(c: &mut Criterion) {
    let mut group = c.benchmark_group("contract_net/tasks");
    group.warm_up_time(Duration::from_millis(300)).measurement_time(Duration::from_secs(sized(1, 3)));
    group.sample_size(20).throughput(Throughput::Elements(TASKS));
    for contractors in sized(vec![5, 20, 100], vec![5, 20, 100, 1_000]) {
        let mut net = Net::new(contractors, NonZeroU32::MIN, |bidder, task| Some(bid(bidder, task)));
        converse(&mut net, 0);
        assert_eq!(net.settled, TASKS);
        group.bench_function(BenchmarkId::new("conversation", contractors), |b| {
            b.iter_batched_ref(|| net.clone(), |net| converse(net, TASKS), BatchSize::LargeInput);
        });
        let (mut manager, mut out) = (manager(contractors, NonZeroU32::MIN), Outbox::new());
        manage(&mut manager, &mut out, contractors, 0);
        group.bench_function(BenchmarkId::new("manager", contractors), |b| {
            let started = || (manager.clone(), Outbox::new());
            let run =
                |(manager, out): &mut (Manager, Outbox<Manager>)| manage(manager, out, contractors, TASKS);
            b.iter_batched_ref(started, run, BatchSize::LargeInput);
        });
        group.bench_function(BenchmarkId::new("naive", contractors), |b| {
            b.iter_batched_ref(Naive::default, |naive| naive.run(contractors), BatchSize::LargeInput);
        });
    }
    group.finish();
}

/// Completes `TASKS` tasks of the backlog, and creates a new one for each. `next` is the number of the next new task.
fn work_off(net: &mut Net<impl Fn(u32, TaskId) -> Option<Bid>>, next: &mut u64) {
    for _ in 0..TASKS {
        net.step_manager(create(*next));
        *next += 1;

        let goal = net.settled + 1;
        while net.settled < goal {
            let (from, to, message) = net.in_flight.pop_front().expect("the backlog keeps the team busy");
            net.deliver(from, to, message);
        }
    }
}

fn backlog(c: &mut Criterion) {
    let mut group = c.benchmark_group("contract_net/backlog");
    group.warm_up_time(Duration::from_millis(300)).measurement_time(Duration::from_secs(sized(1, 3)));
    group.sample_size(20).throughput(Throughput::Elements(TASKS));

    for waiting in [1_000, 100_000] {
        let mut net = Net::new(5, NonZeroU32::MIN, |bidder, task| Some(bid(bidder, task)));
        (0..waiting).for_each(|task| net.step_manager(create(task)));
        let mut next = waiting;
        work_off(&mut net, &mut next);

        group.bench_function(BenchmarkId::from_parameter(waiting), |b| {
            b.iter_batched_ref(
                || (net.clone(), next),
                |(net, next)| work_off(net, next),
                BatchSize::PerIteration,
            );
        });
    }
    group.finish();
}

fn questions(c: &mut Criterion) {
    const RESULTS: u64 = 1_000;
    let mut group = c.benchmark_group("contract_net/ledger");
    group
        .warm_up_time(Duration::from_millis(300))
        .measurement_time(Duration::from_secs(sized(1, 2)))
        .sample_size(20);
    for tasks in sized(vec![10_000], vec![10_000, 100_000, 1_000_000]) {
        let mut ledger = ledger(tasks);
        let (able_to, needed) = (Capabilities::from_bits(0b011_011), Capabilities::from_bits(0b000_100));
        assert!(ledger.open_to(able_to).count() as u64 >= RESULTS);
        assert!(ledger.able(needed).count() as u64 >= RESULTS);
        group.throughput(Throughput::Elements(RESULTS));
        group.bench_function(BenchmarkId::new("tasks for an agent", tasks), |b| {
            b.iter(|| {
                ledger.open_to(black_box(able_to)).take(RESULTS as usize).map(TaskId::get).sum::<u64>()
            });
        });
        group.bench_function(BenchmarkId::new("agents for a task", tasks), |b| {
            let all = || ledger.able(black_box(needed)).take(RESULTS as usize);
            b.iter(|| all().map(|agent| u64::from(agent.get())).sum::<u64>());
        });
        group.throughput(Throughput::Elements(1));
        group.bench_function(BenchmarkId::new("award and release", tasks), |b| {
            let mut turn = 0_u64;
            b.iter(|| {
                turn = turn.wrapping_add(0x9e37_79b9_7f4a_7c15);
                award_and_release(&mut ledger, TaskId::new(turn % tasks));
            });
        });
    }
    group.finish();
}

criterion_group!(benches, tasks, backlog, questions);
criterion_main!(benches);
