//! Compares `Cluster::actors` with stateright's own `ActorModel`, on three registers and three networks. Each client writes
//! once and then reads.
//!
//! `cargo bench -p althing-benches --bench checker -- actors [WORD]...` runs the cases whose names have all those words.
//!
//! Every run is a process of its own, so that Linux knows its peak memory. Each search has its best time of up to five runs,
//! which take turns with those of the other searches. The kit is compared with the faster of stateright's two searches.
//!
//! Each case runs in two sizes, with one thread and two, and with and without stateright's linearizability tester. All cases
//! together take a quarter of an hour.
//!
//! With exactly-once delivery both checkers visit the same states, so the kit gains only by computing each step once. It usually
//! needs more memory: stateright's depth-first search keeps little more than a fingerprint of each state, while the kit also keeps
//! each step and each combination of nodes, and searches breadth-first.

mod abd;
mod check;
mod paxos;
mod two_phase;

use std::env;
use std::process::Command;
use std::time::Instant;

use procfs_core::FromRead;
use procfs_core::process::Status;
use serde::{Deserialize, Serialize};
use stateright::actor::register::RegisterMsg;
use stateright::actor::{Actor, Id, Out};

/// Tells a child process its case and its search.
const RUN: &str = "ALTHING_BENCH_RUN";
const MAX_ROUNDS: usize = 5;
/// A case begins no further round after this many seconds.
const ENOUGH_SECONDS: u64 = 2;

const NETWORKS: [Links; 3] = [Links::Repeating, Links::ExactlyOnce, Links::Ordered];

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
enum Protocol {
    Paxos,
    Abd,
    TwoPhase,
}

#[derive(Clone, Copy, PartialEq, Debug, Serialize, Deserialize)]
enum Links {
    Repeating,
    ExactlyOnce,
    Ordered,
}

#[derive(Clone, Copy, PartialEq, Debug, Serialize, Deserialize)]
enum Search {
    Althing,
    DepthFirst,
    BreadthFirst,
}

#[derive(Serialize, Deserialize)]
struct Case {
    protocol: Protocol,
    links: Links,
    servers: usize,
    clients: usize,
    has_history: bool,
    threads: usize,
}

#[derive(Clone, Copy, Serialize, Deserialize)]
struct Measured {
    states: usize,
    seconds: f64,
    megabytes: f64,
}

/// The other servers.
#[derive(Clone)]
struct Peers(Vec<Id>);

impl Peers {
    fn quorum(&self) -> usize {
        stateright::actor::majority(self.0.len() + 1)
    }

    fn tell<A: Actor<Msg = RegisterMsg<u64, char, M>>, M: Clone>(&self, message: M, out: &mut Out<A>) {
        out.broadcast(&self.0, &RegisterMsg::Internal(message));
    }
}

pub(crate) fn main() {
    if let Ok(run) = env::var(RUN) {
        let (case, search): (Case, _) = serde_json::from_str(&run).expect("a case and a search");
        return println!("{}", serde_json::json!(case.run(search)));
    }
    let words: Vec<_> = env::args().skip(2).filter(|word| !word.starts_with("--")).collect();
    let mut ratios = Vec::new();
    println!("| case | stateright | althing | times as fast | times the memory |\n|---|---|---|---:|---:|");
    for case in cases().iter().filter(|case| words.iter().all(|word| case.name().contains(word))) {
        let [ours, theirs] = case.compare();
        let speed = theirs.seconds / ours.seconds;
        let memory = ours.megabytes / theirs.megabytes;
        let cell =
            |it: Measured| format!("{} states, {:.3} s, {:.0} MB", it.states, it.seconds, it.megabytes);
        println!("| {} | {} | {} | {speed:.1} | {memory:.1} |", case.name(), cell(theirs), cell(ours));
        ratios.push((case.links, speed, memory));
    }
    println!("\nThe least, the geometric mean and the greatest:");
    for links in NETWORKS.map(Some).into_iter().chain([None]) {
        let chosen = ratios.iter().filter(|it| links.is_none_or(|links| links == it.0));
        let (speed, memory): (Vec<_>, Vec<_>) = chosen.map(|it| (it.1, it.2)).unzip();
        let name = links.map_or("All".into(), |links| format!("{links:?}"));
        if !speed.is_empty() {
            println!("{name}: {} times as fast, with {} times the memory", range(&speed), range(&memory));
        }
    }
}

fn cases() -> Vec<Case> {
    let mut cases = Vec::new();
    for links in NETWORKS {
        for protocol in [Protocol::Paxos, Protocol::Abd, Protocol::TwoPhase] {
            for (servers, clients) in sizes(protocol, links) {
                for (has_history, threads) in [(false, 1), (false, 2), (true, 1), (true, 2)] {
                    cases.push(Case { protocol, links, servers, clients, has_history, threads });
                }
            }
        }
    }
    cases
}

/// The servers and clients of two cases that stateright finishes within a minute or two.
fn sizes(protocol: Protocol, links: Links) -> [(usize, usize); 2] {
    match (protocol, links) {
        (Protocol::Paxos, _) => [(3, 2), (3, 3)],
        (Protocol::Abd, Links::Repeating) => [(3, 1), (2, 2)],
        (Protocol::Abd, Links::ExactlyOnce) => [(4, 1), (2, 3)],
        (Protocol::Abd, Links::Ordered) => [(2, 3), (3, 2)],
        (Protocol::TwoPhase, _) => [(3, 3), (5, 2)],
    }
}

fn range(ratios: &[f64]) -> String {
    let least = ratios.iter().copied().fold(f64::INFINITY, f64::min);
    let greatest = ratios.iter().copied().fold(0.0, f64::max);
    let mean = (ratios.iter().map(|it| it.ln()).sum::<f64>() / ratios.len() as f64).exp();
    format!("{least:.1}, {mean:.1}, {greatest:.1}")
}

impl Case {
    fn name(&self) -> String {
        let Self { protocol, links, servers, clients, has_history, threads } = self;
        let history = if *has_history { "linearizable" } else { "plain" };
        format!("{links:?} {protocol:?} servers={servers} clients={clients} {history} threads={threads}")
    }

    /// The best runs of the kit and of stateright.
    fn compare(&self) -> [Measured; 2] {
        let faster = |a: Measured, b: Measured| if a.seconds <= b.seconds { a } else { b };
        let round = || {
            [
                self.spawn(Search::Althing),
                faster(self.spawn(Search::DepthFirst), self.spawn(Search::BreadthFirst)),
            ]
        };
        let start = Instant::now();
        let first = round();
        let more =
            (1..MAX_ROUNDS).take_while(|_| start.elapsed().as_secs() < ENOUGH_SECONDS).map(|_| round());
        more.fold(first, |best, next| [faster(best[0], next[0]), faster(best[1], next[1])])
    }

    fn spawn(&self, search: Search) -> Measured {
        let mut child = Command::new(env::current_exe().expect("the path of the bench"));
        child.args(["actors", "--bench"]).env(RUN, serde_json::json!((self, search)).to_string());
        let output = child.output().expect("the bench starts");
        assert!(output.status.success(), "{}: {}", self.name(), String::from_utf8_lossy(&output.stderr));
        serde_json::from_slice(&output.stdout).expect("a measurement")
    }

    fn run(&self, search: Search) -> Measured {
        let start = Instant::now();
        let states = match self.protocol {
            Protocol::Paxos => check::check(paxos::Paxos, self, search),
            Protocol::Abd => check::check(abd::Abd, self, search),
            Protocol::TwoPhase => check::check(two_phase::TwoPhase, self, search),
        };
        let seconds = start.elapsed().as_secs_f64();
        Measured { states, seconds, megabytes: peak_megabytes().expect("this bench needs Linux") }
    }
}

fn peak_megabytes() -> Option<f64> {
    let kibibytes = Status::from_file("/proc/self/status").ok()?.vmhwm?;
    Some(kibibytes as f64 * 1024.0 / 1e6)
}
