//! A cluster whose network loses no messages, except to and from servers that are cut off.

use althing::raft::{Config, Disk, Input, Output, Timer, Write};
use althing::{Event, Machine, NodeId, NodeSet, Op};
use althing_test_support::cluster;

use super::subject::{Server, index};

pub(crate) struct Cluster {
    servers: cluster::Cluster<Server>,
    disks: Vec<Disk<u8>>,
    /// Servers that are cut off from the others.
    pub(crate) cut: NodeSet,
    pub(crate) told: Vec<(u8, Output)>,
}

impl Cluster {
    /// Starts servers `0..size` with the configurations that `config` returns.
    pub(crate) fn new(size: u8, config: impl Fn(NodeId) -> Config) -> Self {
        Self {
            servers: cluster::Cluster::new(size, config),
            disks: vec![Disk::default(); size.into()],
            cut: NodeSet::EMPTY,
            told: Vec::new(),
        }
    }

    pub(crate) fn server(&self, number: u8) -> &Server {
        &self.servers[usize::from(number)]
    }

    pub(crate) fn expire(&mut self, number: u8, timer: Timer) {
        self.step(number.into(), Event::Timer(timer));
        self.run();
    }

    pub(crate) fn ask(&mut self, number: u8, input: Input<u8>) {
        self.step(number.into(), Event::Input(input));
        self.run();
    }

    /// Lets the server's election timer expire.
    pub(crate) fn elect(&mut self, number: u8) {
        self.expire(number, Timer::Election);
    }

    /// Elects the server, then lets it send heartbeats until all followers have caught up.
    #[track_caller]
    pub(crate) fn lead(&mut self, number: u8) {
        self.elect(number);
        assert!(self.server(number).is_leader(), "n{number} was not elected: {:?}", self.server(number));
        for _ in 0..3 {
            self.expire(number, Timer::Heartbeat);
        }
    }

    pub(crate) fn crash(&mut self, number: u8) {
        self.servers.restart(number.into(), self.disks[usize::from(number)].clone());
    }

    fn step(&mut self, id: usize, event: Event<Server>) {
        let mut persisted = None;
        self.servers.step(id, event, |op| match op {
            Op::Write(write) => {
                self.disks[id].replay(&write).expect("every write fits the disk");
                persisted = Write::last(&write).or(persisted);
            }
            Op::Output(output) => self.told.push((id as u8, output)),
            Op::Sync | Op::Send { .. } | Op::Arm(_) | Op::Disarm(_) => {}
        });
        assert_eq!(self.servers[id].durable(), self.disks[id]);
        if let Some(position) = persisted {
            self.step(id, Event::Input(Input::Persisted(position)));
        }
    }

    fn run(&mut self) {
        let mut messages = 0;
        while let Some((from, to, message)) = self.servers.in_flight.pop_front() {
            if !(self.cut.contains(from) || self.cut.contains(to)) {
                self.step(to.index(), Event::Message { from, message });
            }
            messages += 1;
            assert!(messages < 10_000, "messages are still in flight after 10,000 deliveries");
        }
    }

    /// Asserts that these servers have the same log, committed up to `commit`.
    #[track_caller]
    pub(crate) fn agree(&self, numbers: &[u8], commit: u64) {
        for number in numbers {
            assert_eq!(self.server(*number).log(), self.server(numbers[0]).log(), "n{number}");
            assert_eq!(self.server(*number).commit(), index(commit), "n{number}");
        }
    }
}
