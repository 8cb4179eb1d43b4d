//! The checker's faults include the runner's: random machines reach nothing on the runner that the checker misses.

use std::collections::HashSet;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use althing::observe::{Cause, History, Step};
use althing::{Durable, Event, Machine, NodeId, Op, Outbox, Persistent};
use althing_check::{Cluster, Limits};
use althing_host::Runner;
use althing_host::journal::simulated::{Disk, Fault};
use althing_host::network::simulated::Wires;
use althing_host::node::Config;
use althing_test_support::sized;
use fastrand::Rng;
use tokio::task::JoinHandle;
use tokio::time::sleep;

use super::{address, network};

/// Every write and output so far, so that none can hide behind a later one.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, serde::Serialize, serde::Deserialize)]
struct Writes(Vec<u8>);
type Outputs = [Vec<u8>; 2];

impl Durable for Writes {
    type Write = u8;

    fn apply(&mut self, write: &u8) {
        self.0.push(*write);
    }
}

/// Its effects depend on its seed, its state and the event. It takes two steps after its first start, and one after others.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Random {
    seed: u64,
    peer: NodeId,
    disk: Persistent<Writes>,
    steps_left: u8,
}

impl Random {
    fn act(&mut self, event: Option<Event<Self>>, out: &mut Outbox<Self>) {
        let mut random =
            Rng::with_seed(BuildHasherDefault::<DefaultHasher>::new().hash_one((&*self, &event)));
        for _ in 0..if event.is_some() { 3 } else { 1 } {
            match random.u8(..9) {
                0..3 => self.disk.record(random.u8(..), out),
                3..6 => out.output(random.u8(..)),
                6 => out.send(self.peer, ()),
                7 => [false, true].into_iter().for_each(|timer| out.arm(timer)),
                _ => out.disarm(true),
            }
        }
    }
}

impl Machine for Random {
    type Config = (u64, NodeId);
    type Durable = Writes;
    type Input = ();
    type Message = ();
    type Timer = bool;
    type Output = u8;

    fn restart((seed, peer): Self::Config, disk: Writes, out: &mut Outbox<Self>) -> Self {
        let steps_left = 1 + u8::from(disk.0.is_empty());
        let mut machine = Self { seed, peer, disk: Persistent::restored(disk), steps_left };
        machine.act(None, out);
        machine
    }

    fn durable(&self) -> Writes {
        (*self.disk).clone()
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        if self.steps_left > 0 {
            self.steps_left -= 1;
            self.act(Some(event), out);
        }
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
struct Seen {
    outputs: Outputs,
    /// Whether a crash has come between a write and the output after it.
    has_lost_output: bool,
}

impl History<Random> for Seen {
    fn observe(&mut self, step: &Step<'_, Random>) {
        let output = |op: &Op<Random>| if let Op::Output(output) = op { Some(*output) } else { None };
        self.outputs[step.node.index()].extend(step.performed.iter().filter_map(output));
        if let (true, Cause::Event(event)) = (step.crashed, &step.cause) {
            let mut out = Outbox::new();
            step.before.clone().step((*event).clone(), &mut out);
            let is_write = |op: &Op<Random>| matches!(op, Op::Write(_));
            let mut next = out.drain().skip(step.performed.len()).take_while(|op| !is_write(op));
            self.has_lost_output |=
                step.performed.iter().any(is_write) && next.any(|op| output(&op).is_some());
        }
    }
}

fn config(seed: u64, node: usize) -> (u64, NodeId) {
    (seed, NodeId::outside(1 - node as u32))
}

/// Everything that the checker reaches with one crash, and no other declared fault.
fn checked(seed: u64) -> HashSet<(Vec<Random>, Seen)> {
    let reached = Arc::new(Mutex::new(HashSet::new()));
    let shared = reached.clone();
    let cluster = Cluster::<Random, Seen>::new([config(seed, 0), config(seed, 1)]).inputs([()]).crashes(1);
    let cluster = cluster.always("Collects", move |view| {
        shared
            .lock()
            .expect("nothing panics")
            .insert((view.machines().cloned().collect(), view.history().clone()));
        true
    });
    let findings = cluster.verify(&Limits { watch: Some(Arc::new(|_| ())), ..Limits::default() });
    assert!(findings.is_complete() && !findings.is_violated(), "{findings}");
    std::mem::take(&mut reached.lock().expect("nothing panics"))
}

struct Simulation {
    seed: u64,
    wires: Wires,
    disks: [Disk; 2],
    outputs: Arc<Mutex<Outputs>>,
}

impl Simulation {
    async fn start(&self, node: usize) -> (Runner<Random>, JoinHandle<()>) {
        let id = NodeId::outside(node as u32);
        // Both timers expire in the same turn of the loop.
        let host = Config::new("", network(id, 2), |_| Duration::from_millis(20)..=Duration::from_millis(20));
        let outputs = self.outputs.clone();
        let on_output = move |output| outputs.lock().expect("nothing panics")[node].push(output);
        let sockets = self.wires.machine(address(id).ip());
        let started =
            Runner::simulate(self.disks[node].clone(), sockets, host, config(self.seed, node), on_output);
        let (runner, run) = started.await.expect("the disk and the port are free");
        (runner, tokio::spawn(run))
    }
}

/// One run with inputs in batches and a crash. Returns what it has reached whenever both nodes were at rest.
async fn hosted(seed: u64, mut random: Rng) -> Vec<(Vec<Random>, Outputs)> {
    let simulation = Simulation {
        seed,
        wires: Wires::new(random.u64(..)),
        disks: Default::default(),
        outputs: Arc::default(),
    };
    let mut nodes = [simulation.start(0).await, simulation.start(1).await];
    let victim = random.usize(..2);
    let crashing_round = random.u8(..2);
    let mut reached = Vec::new();
    for round in 0..3 {
        let disk = &simulation.disks[victim];
        if round == crashing_round {
            disk.plan(disk.operations() + random.u64(..6), Fault::Crash);
        }
        for _ in 0..random.u8(..4) {
            drop(nodes[random.usize(..2)].0.input(()).await); // The node may have crashed.
        }
        if round == crashing_round {
            sleep(Duration::from_millis(random.u64(1..40))).await;
            nodes[victim].1.abort();
            sleep(Duration::from_millis(5)).await;
            if random.bool() {
                disk.kill()
            } else {
                disk.cut_power(|| random.bool())
            }
            disk.plan(u64::MAX, Fault::Crash);
            nodes[victim] = simulation.start(victim).await;
        }
        sleep(Duration::from_millis(400)).await;
        let mut machines = Vec::new();
        for (runner, _) in &nodes {
            machines.push(runner.inspect(Random::clone).await.expect("the node is up"));
        }
        reached.push((machines, simulation.outputs.lock().expect("nothing panics").clone()));
    }
    reached
}

#[test]
fn the_checker_reaches_all_that_the_runner_does_but_only_with_crashes_before_outputs() {
    let mut needs_lost_output = 0;
    for seed in 0..sized(12, 400) {
        let checked = checked(seed);
        for run in 0..sized(10, 100) {
            let runtime =
                tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build();
            for (machines, outputs) in
                runtime.expect("it needs nothing").block_on(hosted(seed, Rng::with_seed(seed << 16 | run)))
            {
                let is_reached = |has_lost_output| {
                    checked.contains(&(machines.clone(), Seen { outputs: outputs.clone(), has_lost_output }))
                };
                assert!(
                    is_reached(false) || is_reached(true),
                    "seed {seed}, run {run}: {machines:?} {outputs:?}"
                );
                needs_lost_output += usize::from(!is_reached(false));
            }
        }
    }
    assert!(needs_lost_output > 0, "the test would also pass for a checker without that crash");
}
