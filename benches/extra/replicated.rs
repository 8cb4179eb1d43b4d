//! Compares `Replicated` with a raw `Raft` whose host does the same work itself: it applies the committed
//! numbers to a sum on each server, answers each request, and compacts the log. Neither host has to find out who
//! waits for an answer.
//!
//! By default, a leader of raw `Raft` tells its followers at once what is committed. Replicas do without, because only
//! their leader answers. So there are two raw clusters: one does as replicas do, the other has the default options. And
//! there is the machine alone, without any replication.
//!
//! They take turns, so that other work on the machine slows down all of them. Prints the median time per command for
//! each, and the median of how many times as long `Replicated` takes.

mod clock;

use std::hint::black_box;

use althing::raft::{self, Applied, Commands, Index, Membership, Raft};
use althing::replicated::{Config, Input, Inputs, Limits, Output, Replicated, Timer};
use althing::{Durable, Event, Machine, NodeSet, Op, Outbox, Persistent};
use althing_test_support::cluster::{Cluster, consume, on_output};

use clock::thread_time;

const SERVERS: u8 = 3;
/// Turns of each.
const TURNS: usize = 30;
/// Commands in a turn.
const COMMANDS: u64 = 64 * 512;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Sum(u64);

impl Durable for Sum {
    type Write = u64;

    fn apply(&mut self, number: &u64) {
        self.0 = self.0.wrapping_add(*number);
    }
}

/// Adds up numbers, and answers each with the sum.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Adder(Persistent<Sum>);

impl Machine for Adder {
    type Config = ();
    type Durable = Sum;
    type Input = u64;
    type Message = ();
    type Timer = ();
    type Output = u64;

    fn restart((): (), sum: Sum, _: &mut Outbox<Self>) -> Self {
        Self(Persistent::restored(sum))
    }

    fn durable(&self) -> Sum {
        (*self.0).clone()
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        if let Event::Input(number) = event {
            self.0.record(number, out);
            out.output(self.0.0);
        }
    }
}

fn members() -> Membership {
    Membership::new(NodeSet::first(SERVERS), NodeSet::EMPTY).expect("there are voters")
}

/// A raw cluster, and the sum of each server.
struct Raw {
    cluster: Cluster<Raft<u64>>,
    sums: Vec<Applied<Sum>>,
}

impl Raw {
    fn new(options: raft::Options) -> Self {
        let cluster = Cluster::new(SERVERS, |id| raft::Config::new(id, members()).with_options(options));
        let mut raw = Self { cluster, sums: vec![Applied::default(); usize::from(SERVERS)] };
        raw.run(Event::Timer(raft::Timer::Election));
        raw
    }

    /// The answers to a batch of numbers, added up.
    fn add(&mut self, numbers: std::ops::Range<u64>) -> u64 {
        let commands: Commands<u64> = numbers.collect();
        self.run(Event::Input(raft::Input::Propose(commands)))
    }

    fn run(&mut self, event: Event<Raft<u64>>) -> u64 {
        self.cluster.run(0, event, on_output(consume));
        let mut answers = 0_u64;
        for (id, sum) in self.sums.iter_mut().enumerate() {
            let server = &self.cluster[id];
            let answer = |sum: &mut Sum, _, number: &u64| {
                sum.apply(number);
                if id == 0 {
                    answers = answers.wrapping_add(black_box(sum.0));
                }
            };
            sum.catch_up(server.log(), server.commit(), answer).expect("the log has what the sum lacks");
        }
        self.compact();
        answers
    }

    /// Keeps the latest half of a long log, as replicas do.
    fn compact(&mut self) {
        let limit = Limits::default().log;
        for id in 0..self.sums.len() {
            let server = &self.cluster[id];
            let commit = server.commit();
            if commit.beyond(server.log().snapshot().last.index) >= limit {
                let index = Index::new(commit.get() - limit / 2);
                self.cluster.step(id, Event::Input(raft::Input::Compact(index)), on_output(consume));
            }
        }
    }
}

struct Replicas(Cluster<Replicated<Adder>>);

impl Replicas {
    fn new() -> Self {
        let mut replicas =
            Self(Cluster::new(SERVERS, |id| Config::new(raft::Config::new(id, members()), ())));
        replicas.run(Event::Timer(Timer::Raft(raft::Timer::Election)));
        replicas
    }

    fn add(&mut self, numbers: std::ops::Range<u64>) -> u64 {
        let inputs: Inputs<u64> = numbers.collect();
        self.run(Event::Input(Input::Machine(inputs)))
    }

    fn run(&mut self, event: Event<Replicated<Adder>>) -> u64 {
        let mut answers = 0_u64;
        let host = on_output(|output| {
            if let Output::Machine(answer) = output {
                answers = answers.wrapping_add(black_box(answer));
            }
        });
        self.0.run(0, event, host);
        answers
    }
}

/// The machine alone.
struct Alone {
    machine: Adder,
    out: Outbox<Adder>,
}

impl Alone {
    fn new() -> Self {
        let mut out = Outbox::new();
        Self { machine: Adder::restart((), Sum::default(), &mut out), out }
    }

    fn add(&mut self, numbers: std::ops::Range<u64>) -> u64 {
        numbers.for_each(|number| self.machine.step(Event::Input(number), &mut self.out));
        let mut answers = 0_u64;
        for op in self.out.drain_grouped() {
            match op {
                Op::Output(answer) => answers = answers.wrapping_add(black_box(answer)),
                Op::Write(write) => _ = black_box(write),
                Op::Sync | Op::Send { .. } | Op::Arm(()) | Op::Disarm(()) => {}
            }
        }
        answers
    }
}

/// Adds a batch of numbers, and returns the sum of the answers.
type Add<'a> = &'a mut dyn FnMut(std::ops::Range<u64>) -> u64;

/// Nanoseconds per command, with the answers added up.
fn turn(batch: u64, add: Add<'_>) -> (f64, u64) {
    let start = thread_time();
    let answers = (0..COMMANDS / batch).fold(0_u64, |sum, _| sum.wrapping_add(add(0..batch)));
    ((thread_time() - start).as_nanos() as f64 / COMMANDS as f64, answers)
}

fn median(of: impl Iterator<Item = f64>) -> f64 {
    let mut of: Vec<f64> = of.collect();
    of.sort_by(f64::total_cmp);
    of[of.len() / 2]
}

fn main() {
    althing_test_support::exit_unless_benchmarking();

    let by_default = raft::Options::default();
    let like_replicas = raft::Options { prompt_commit: false, ..by_default };
    for batch in [1, 64] {
        let (mut replicas, mut alone) = (Replicas::new(), Alone::new());
        let (mut raw, mut prompt) = (Raw::new(like_replicas), Raw::new(by_default));
        let mut sides: [(&str, Add<'_>); 4] = [
            ("Replicated", &mut |numbers| replicas.add(numbers)),
            ("Raft, with the options of replicas", &mut |numbers| raw.add(numbers)),
            ("Raft, with its default options", &mut |numbers| prompt.add(numbers)),
            ("the machine alone", &mut |numbers| alone.add(numbers)),
        ];
        let turns: Vec<[f64; 4]> = (0..TURNS)
            .map(|_| {
                let turns = sides.each_mut().map(|(_, add)| turn(batch, add));
                assert!(turns.iter().all(|(_, answers)| *answers == turns[0].1), "all give the same answers");
                turns.map(|(time, _)| time)
            })
            .collect();
        println!("batches of {batch}:");
        for (side, (name, _)) in sides.iter().enumerate() {
            let time = median(turns.iter().map(|times| times[side]));
            let ratio = median(turns.iter().map(|times| times[0] / times[side]));
            println!("  {time:7.1} ns for a command, {ratio:5.2} times as long with Replicated: {name}");
        }
    }
}
