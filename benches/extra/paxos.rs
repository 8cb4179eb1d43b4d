//! Compares the register of Paxos with the log of Raft, if clients have one command at a time.
//!
//! Three participants in one process, without disks or a network. They take turns, so that other work on the machine slows
//! down both. Prints the median processor time of a command, and how many messages it takes.

mod clock;

use std::hint::black_box;

use althing::paxos::{self, Change, Register};
use althing::raft::{self, Index, Input, Membership, Output, Raft};
use althing::{Event, NodeSet};
use althing_test_support::cluster::{Cluster, on_output};

use clock::thread_time;

const SIZE: u8 = 3;
/// Turns of each.
const TURNS: usize = 30;
/// Commands in a turn.
const COMMANDS: u64 = 20_000;

/// A log whose leader is server 0. Its servers compact it now and then, or it would grow for ever.
struct Log(Cluster<Raft<u64>>);

impl Log {
    fn new() -> Self {
        let members = Membership::new(NodeSet::first(SIZE), NodeSet::EMPTY).expect("there are voters");
        let mut log = Self(Cluster::new(SIZE, |id| raft::Config::new(id, members)));
        log.0.run(0, Event::Timer(raft::Timer::Election), on_output(drop));
        assert!(log.0[0].is_leader());
        log
    }

    fn write(&mut self, number: u64) -> u64 {
        let mut committed = Index::default();
        let propose = Event::Input(Input::Propose([number].into()));
        let host = on_output(|output| {
            if let Output::Committed(index) = output {
                committed = committed.max(index);
            }
        });
        let messages = self.0.run(0, propose, host);
        assert!(committed > Index::default(), "it is committed");
        if number.is_multiple_of(1024) {
            for id in 0..usize::from(SIZE) {
                let index = self.0[id].commit();
                self.0.run(id, Event::Input(Input::Compact(index)), on_output(drop));
            }
        }
        messages
    }
}

struct Cell(Cluster<Register<u64>>);

impl Cell {
    fn new() -> Self {
        let config = |id| paxos::Config::new(id, NodeSet::first(SIZE)).expect("it is a member");
        Self(Cluster::new(SIZE, config))
    }

    fn write(&mut self, id: usize, number: u64) -> u64 {
        let mut answers = 0;
        let write = Event::Input((number, Change::Write(number)));
        let host = on_output(|output| {
            answers += 1;
            black_box(output);
        });
        let messages = self.0.run(id, write, host);
        assert_eq!(answers, 1, "it is answered");
        messages
    }
}

/// Nanoseconds and messages per command.
fn turn(mut write: impl FnMut(u64) -> u64) -> (f64, f64) {
    let start = thread_time();
    let messages: u64 = (0..COMMANDS).map(&mut write).sum();
    ((thread_time() - start).as_nanos() as f64 / COMMANDS as f64, messages as f64 / COMMANDS as f64)
}

fn main() {
    althing_test_support::exit_unless_benchmarking();

    let (mut log, mut cell) = (Log::new(), Cell::new());
    let mut results = [const { Vec::new() }; 3];
    for _ in 0..TURNS {
        results[0].push(turn(|number| log.write(number)));
        results[1].push(turn(|number| cell.write(0, number)));
        results[2].push(turn(|number| cell.write((number % u64::from(SIZE)) as usize, number)));
    }
    let names = ["Raft, through its leader", "register, through one node", "register, through each in turn"];
    for (name, mut turns) in names.into_iter().zip(results) {
        turns.sort_by(|(a, _), (b, _)| a.total_cmp(b));
        let (time, messages) = turns[TURNS / 2];
        println!("{name}: {time:.0} ns and {messages:.1} messages for each command");
    }
}
