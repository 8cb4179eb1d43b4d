//! A few replicas whose messages arrive at once, in order.

use althing::raft::{self, Membership};
use althing::replicated::{Config, Disk, Input, Message, Output, Replicated, Timer};
use althing::{Durable, Event, Machine, NodeSet, Op};
use althing_test_support::cluster::{self, InFlight};

use crate::store::{Ask, Contents, Store};

pub(crate) struct Cluster {
    pub(crate) replicas: cluster::Cluster<Replicated<Store>>,
    disks: Vec<Disk<Contents>>,
    /// Replicas that get no messages, and whose messages get lost.
    pub(crate) down: NodeSet,
    /// What the machine and the replicas have told since the last request, except who leads.
    pub(crate) outputs: Vec<(u8, Output<Store>)>,
    /// The timers of the machine that were started.
    pub(crate) armed: Vec<Timer<()>>,
    /// How many parts of a state were sent.
    pub(crate) parts: usize,
    /// How many messages the last replica gets after each event. The others are lost.
    pub(crate) most: usize,
    /// What the last replica sends arrives after the next event.
    pub(crate) is_slow: bool,
    /// Whether a disk is compared with its replica after each message, or only when no message is left. A comparison
    /// takes time in proportion to the log.
    pub(crate) compares_often: bool,
    late: InFlight<Message<Store>>,
}

impl Cluster {
    pub(crate) fn new(count: u8, change: impl Fn(Config<Store>) -> Config<Store>) -> Self {
        let members = Membership::new(NodeSet::first(count), NodeSet::EMPTY).expect("some voters");
        // Each message has one entry, so that a follower can be slow.
        let limits = raft::Limits { message_entries: 1, ..raft::Limits::default() };
        let config = |id| change(Config::new(raft::Config::new(id, members).with_limits(limits), ()));
        Self {
            replicas: cluster::Cluster::new(count, config),
            disks: vec![Disk::default(); count.into()],
            down: NodeSet::EMPTY,
            outputs: Vec::new(),
            armed: Vec::new(),
            parts: 0,
            most: usize::MAX,
            is_slow: false,
            compares_often: true,
            late: InFlight::new(),
        }
    }

    /// Hands an event to a replica, and delivers messages until there are none.
    pub(crate) fn step(&mut self, to: u8, event: Event<Replicated<Store>>) {
        let (mut left, mut late) = (self.most, std::mem::take(&mut self.late));
        self.take(to.into(), event);
        while let Some((from, to, message)) = self.replicas.in_flight.pop_front().or_else(|| late.pop_front())
        {
            let is_last = to.index() + 1 == self.replicas.size();
            if self.down.contains(from) || self.down.contains(to) || is_last && left == 0 {
                continue;
            }
            left -= usize::from(is_last);
            self.take(to.index(), Event::Message { from, message });
        }
        if !self.compares_often {
            (0..self.replicas.size()).for_each(|replica| self.compare_disk(replica));
        }
    }

    fn take(&mut self, id: usize, event: Event<Replicated<Store>>) {
        let earlier = self.replicas.in_flight.len();
        self.replicas.step(id, event, |op| match op {
            Op::Write(write) => self.disks[id].apply(&write),
            Op::Arm(timer @ Timer::Machine(..)) => self.armed.push(timer),
            Op::Output(Output::Leader(_)) | Op::Sync | Op::Send { .. } | Op::Arm(_) | Op::Disarm(_) => {}
            Op::Output(output) => self.outputs.push((id as u8, output)),
        });
        let sent = self.replicas.in_flight.range(earlier..);
        self.parts += sent.filter(|(_, _, message)| matches!(message, Message::Part { .. })).count();
        if self.is_slow && id + 1 == self.replicas.size() {
            self.late.extend(self.replicas.in_flight.drain(earlier..));
        }
        if self.compares_often {
            self.compare_disk(id);
        }
    }

    fn compare_disk(&self, replica: usize) {
        assert_eq!(self.disks[replica], self.replicas[replica].durable());
    }

    pub(crate) fn expire(&mut self, id: u8, timer: raft::Timer) {
        self.step(id, Event::Timer(Timer::Raft(timer)));
    }

    /// Makes a replica the leader: the others have not heard from one for a while.
    pub(crate) fn lead(&mut self, id: u8) {
        for other in 0..self.replicas.size() as u8 {
            self.expire(other, raft::Timer::Lease);
        }
        self.expire(id, raft::Timer::Election);
        assert!(self.replicas[usize::from(id)].machine().is_some(), "the new leader runs the machine");
    }

    /// Gives requests to a replica, and forgets what was told before.
    pub(crate) fn ask(&mut self, id: u8, asked: impl IntoIterator<Item = Ask>) {
        self.outputs.clear();
        self.step(id, Event::Input(Input::Machine(asked.into_iter().collect())));
    }

    /// Starts another server.
    pub(crate) fn add(&mut self, config: Config<Store>) {
        self.replicas.add(config);
        self.disks.push(Disk::default());
    }

    /// Restarts a replica with an empty disk.
    pub(crate) fn wipe(&mut self, id: u8) {
        self.disks[usize::from(id)] = Disk::default();
        self.restart(id);
    }

    pub(crate) fn restart(&mut self, id: u8) {
        self.replicas.restart(id.into(), self.disks[usize::from(id)].clone());
    }
}
