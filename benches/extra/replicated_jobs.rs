//! Measures how the steps and the snapshot of a `Replicated<JobManager>` grow with its backlog. A server sends no heartbeat
//! and renews no lease during a step. There are no contractors, disks or networks here.

mod clock;

use std::hint::black_box;
use std::time::Duration;

use althing::clock::Timing;
use althing::contract_net::jobs::{JobManager, ManagerConfig, ManagerInput};
use althing::raft::{self, Membership};
use althing::replicated::{Config, Input, Limits, Message, Replicated, Timer};
use althing::{Event, NodeId, NodeSet};
use althing_test_support::cluster::{Cluster, consume, node};

use clock::thread_time;

const RUNS: usize = 5;
const TASK_BYTES: usize = 100;
const BATCH_JOBS: usize = 1_000;
/// This server is down while the jobs are submitted, so it needs a snapshot.
const LATECOMER: usize = 2;

type Server = Replicated<JobManager>;

const PHASES: [&str; 4] = [
    "longest step while jobs are submitted",
    "longest step while the snapshot is sent",
    "encoding and decoding the snapshot",
    "longest step of a new leader",
];

struct Measurement {
    /// One for each of `PHASES`.
    times: [Duration; 4],
    snapshot_bytes: usize,
}

fn main() {
    althing_test_support::exit_unless_benchmarking();

    println!("processor time in the best and the worst of {RUNS} runs, with tasks of {TASK_BYTES} bytes");

    for jobs in [1_000, 100_000] {
        let runs = [(); RUNS].map(|()| measure(jobs));
        println!("{jobs} jobs, with a snapshot of {} bytes", runs[0].snapshot_bytes);

        for (index, phase) in PHASES.iter().enumerate() {
            let mut times = runs.each_ref().map(|run| run.times[index]);
            times.sort();
            let [best, .., worst] = times;
            println!("  {phase}: {best:.2?} to {worst:.2?}");
        }
    }
}

fn measure(jobs: usize) -> Measurement {
    let mut bench = Bench::new();
    bench.longest_step(0, Event::Timer(Timer::Raft(raft::Timer::Election)));

    let submitting = bench.submit_all(jobs);
    // Further entries push the last jobs out of the log, and into the snapshot.
    for _ in 0..2 * Limits::default().log {
        bench.longest_step(0, Event::Input(Input::one(ManagerInput::Enrol)));
    }

    bench.is_latecomer_up = true;
    let sending = bench.longest_step(0, Event::Timer(Timer::Raft(raft::Timer::Heartbeat)));
    let snapshot = bench.snapshot.take().expect("the latecomer needs a snapshot");

    let began = thread_time();
    let bytes = postcard::to_vec(&snapshot).expect("it can be encoded");
    black_box(postcard::from_bytes::<Message<JobManager>>(&bytes).expect("it can be decoded"));
    let coding = thread_time() - began;

    let taking_over = bench.longest_step(0, Event::Input(Input::Transfer(node(LATECOMER as u8))));
    let manager = bench.cluster[LATECOMER].machine().expect("the latecomer leads");
    assert_eq!(manager.counts().waiting, jobs);

    Measurement { times: [submitting, sending, coding, taking_over], snapshot_bytes: bytes.len() }
}

struct Bench {
    cluster: Cluster<Server>,
    is_latecomer_up: bool,
    snapshot: Option<Message<JobManager>>,
}

impl Bench {
    fn new() -> Self {
        let members = Membership::new(NodeSet::first(3), NodeSet::EMPTY).expect("there are voters");
        let manager = ManagerConfig::new(NodeId::outside(0), Timing::default());
        let cluster = Cluster::new(3, |id| Config::new(raft::Config::new(id, members), manager));
        Self { cluster, is_latecomer_up: false, snapshot: None }
    }

    /// Returns the longest step.
    fn submit_all(&mut self, jobs: usize) -> Duration {
        let submit = |key: usize| ManagerInput::Submit(key.to_string().into(), "x".repeat(TASK_BYTES).into());

        let mut longest = Duration::ZERO;
        for first in (0..jobs).step_by(BATCH_JOBS) {
            let batch = (first..first + BATCH_JOBS).map(submit).collect();
            longest = longest.max(self.longest_step(0, Event::Input(Input::Machine(batch))));
        }
        longest
    }

    /// Hands an event to a server, and delivers all messages that follow from it.
    fn longest_step(&mut self, server: usize, event: Event<Server>) -> Duration {
        let mut longest = self.time_step(server, event);
        while let Some((to, event)) = self.cluster.next_message() {
            if to == LATECOMER && !self.is_latecomer_up {
                continue;
            }
            if let Event::Message { message: part @ Message::Part { .. }, .. } = &event {
                self.snapshot = Some(part.clone());
            }
            longest = longest.max(self.time_step(to, event));
        }
        longest
    }

    fn time_step(&mut self, server: usize, event: Event<Server>) -> Duration {
        let began = thread_time();
        self.cluster.step(server, event, consume);
        thread_time() - began
    }
}
