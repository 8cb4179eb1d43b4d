//! In steady state, replication allocates only the memory of the commands themselves, plus a fixed number
//! of blocks for each batch.

use std::sync::Arc;

use allocation_counter::measure;
use althing::raft::{Command, Commands, Config, Index, Input, Membership, Message, Options, Output, Raft};
use althing::raft::{Position, Timer, Write};
use althing::{Event, NodeSet, Op};
use althing_test_support::cluster;

struct Cluster<T: Command> {
    servers: cluster::Cluster<Raft<T>>,
    /// The last entry on the leader's disk that has not been reported to the leader yet.
    persisted: Option<Position>,
    seen: Seen,
}

/// Counts of everything that the cluster did.
#[derive(Default, Debug, Clone, Copy)]
struct Seen {
    appends: u64,
    replies: u64,
    notices: u64,
    committed: u64,
    reads: u64,
    writes: u64,
    timers: u64,
}

impl<T: Command> Cluster<T> {
    /// Starts a cluster and elects server 0.
    fn new(size: u8, options: Options) -> Self {
        let members = Membership::new(NodeSet::first(size), NodeSet::EMPTY).expect("a valid membership");
        let servers = cluster::Cluster::new(size, |id| Config::new(id, members).with_options(options));
        let mut cluster = Self { servers, persisted: None, seen: Seen::default() };
        cluster.step(0, Event::Timer(Timer::Election));
        cluster.deliver_all();
        assert!(cluster.servers[0].is_leader());
        cluster
    }

    fn step(&mut self, id: usize, event: Event<Raft<T>>) {
        self.servers.step(id, event, |op| match op {
            Op::Write(write) => {
                self.seen.writes += 1;
                self.persisted =
                    if id == 0 { Write::last(&write).or(self.persisted) } else { self.persisted };
            }
            Op::Arm(_) | Op::Disarm(_) => self.seen.timers += 1,
            Op::Output(Output::Committed(_)) => self.seen.committed += 1,
            Op::Output(Output::Read { .. }) => self.seen.reads += 1,
            Op::Output(_) | Op::Sync | Op::Send { .. } => {}
        });
    }

    fn deliver_all(&mut self) {
        loop {
            if let Some((from, to, message)) = self.servers.in_flight.pop_front() {
                match message {
                    Message::Append { .. } => self.seen.appends += 1,
                    Message::AppendReply { .. } => self.seen.replies += 1,
                    Message::Committed { .. } => self.seen.notices += 1,
                    Message::Election(_)
                    | Message::Snapshot { .. }
                    | Message::TimeoutNow { .. }
                    | Message::Propose { .. } => {}
                }
                self.step(to.index(), Event::Message { from, message });
            } else if let Some(position) = self.persisted.take() {
                self.step(0, Event::Input(Input::Persisted(position)));
            } else {
                return;
            }
        }
    }

    fn input(&mut self, input: Input<T>) {
        self.step(0, Event::Input(input));
        self.deliver_all();
    }

    /// Runs `proposals` proposals, with heartbeats and reads in between, and then compacts all logs.
    fn work(&mut self, proposals: u64, make: &impl Fn() -> Commands<T>) {
        for turn in 0..proposals {
            self.input(Input::Propose(make()));
            if turn % 16 == 0 {
                self.step(0, Event::Timer(Timer::Heartbeat));
                self.deliver_all();
                self.input(Input::Read(turn));
                self.step(0, Event::Timer(Timer::Quorum));
            }
        }
        for id in 0..self.servers.size() {
            let upto = Index::new(self.servers[id].commit().get() - 4);
            self.step(id, Event::Input(Input::Compact(upto)));
        }
        self.deliver_all();
    }

    /// The number of allocations for the same work, once the buffers have grown.
    fn cost(&mut self, proposals: u64, make: impl Fn() -> Commands<T>) -> u64 {
        (0..3).for_each(|_| self.work(proposals, &make));
        self.seen = Seen::default();
        let cost = measure(|| (0..4).for_each(|_| self.work(proposals, &make))).count_total;
        let Seen { appends, replies, notices, committed, reads, writes, timers } = self.seen;
        let kinds = [appends, replies, notices, committed, reads, writes, timers];
        assert!(kinds.iter().all(|count| *count > 0), "some kinds of work were not done: {:?}", self.seen);
        let last = self.servers[0].log().last();
        for server in &self.servers.machines {
            assert_eq!((server.log().last(), server.commit()), (last, last.index));
        }
        cost
    }
}

fn each_kind() -> impl Iterator<Item = (u8, Options)> {
    let behind = Options { write_behind: true, ..Options::default() };
    [3, 5, 7].into_iter().flat_map(move |size| [(size, Options::default()), (size, behind)])
}

/// If the host stores the commands itself, replication allocates nothing, whatever the batch size.
#[test]
fn indexes_replicate_without_allocating() {
    for (size, options) in each_kind() {
        for batch in [1, 64] {
            let cost = Cluster::<()>::new(size, options).cost(64, || (0..batch).map(|_| ()).collect());
            assert_eq!(cost, 0, "{size} servers, batches of {batch}");
        }
    }
}

/// A single command costs only its own allocation.
#[test]
fn a_command_costs_its_own_memory() {
    for (size, options) in each_kind() {
        let payload = || Arc::<[u8]>::from(&[7; 16][..]);
        let cost = Cluster::new(size, options).cost(64, || Commands::from_iter([payload()]));
        assert_eq!(cost, 4 * 64, "{size} servers: one allocation per command, made by the host");
        let shared = payload();
        let cost = Cluster::new(size, options).cost(64, || Commands::from_iter([shared.clone()]));
        assert_eq!(cost, 0, "{size} servers: no allocation if the host reuses the command");
    }
}

/// A batch of several commands travels in a list. The host allocates one for the proposal, and the leader
/// one for each follower. So a batch costs one allocation per server, whatever its size.
#[test]
fn a_batch_costs_one_list_per_server() {
    for (size, options) in each_kind() {
        for batch in [2, 8, 64] {
            let payload = Arc::<[u8]>::from(&[7; 16][..]);
            let mut cluster = Cluster::new(size, options);
            let cost = cluster.cost(64, || (0..batch).map(|_| payload.clone()).collect());
            assert_eq!(cost, 4 * 64 * u64::from(size), "{size} servers, batches of {batch}");
        }
    }
}
