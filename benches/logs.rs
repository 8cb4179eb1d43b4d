//! Three Raft servers whose logs keep their length.

use std::hint::black_box;

use althing::raft::{Commands, Config, Disk, Index, Input, Membership, Raft, Timer};
use althing::{Event, Machine, NodeSet};

use crate::cluster::Cluster;

const SERVERS: u8 = 3;
/// The logs are compacted each time this many entries are committed; shorter logs, after a quarter of
/// their length.
const COMPACT_EVERY: u64 = 4_096;

/// A cluster that server 0 leads.
pub(crate) struct Servers {
    cluster: Cluster<Raft<u64>>,
    /// The number of entries that the logs keep.
    length: u64,
    compacted: u64,
}

impl Servers {
    pub(crate) fn new(length: u64) -> Self {
        let members = Membership::new(NodeSet::first(SERVERS), NodeSet::EMPTY).expect("there are voters");
        let cluster =
            Cluster::new(SERVERS, |id, out| Raft::restart(Config::new(id, members), Disk::default(), out));
        let mut servers = Self { cluster, length, compacted: 0 };
        servers.run(Event::Timer(Timer::Election));
        while servers.cluster.machines[0].commit().get() < length {
            servers.commit(1_024);
        }
        servers
    }

    /// Hands an event to the leader, and delivers all messages.
    fn run(&mut self, event: Event<Raft<u64>>) {
        let mut next = Some((0, event));
        while let Some((id, event)) = next {
            self.cluster.step(id, event, |output| _ = black_box(output));
            next = self.cluster.next_message();
        }
    }

    /// Proposes a batch of `count` commands and runs the cluster until they are committed.
    pub(crate) fn commit(&mut self, count: u64) {
        let commands: Commands<u64> = (0..count).collect();
        self.run(Event::Input(Input::Propose(commands)));
        let leader = &self.cluster.machines[0];
        let commit = leader.commit();
        assert_eq!(commit, leader.log().last().index, "the batch was not committed");
        let upto = commit.get().saturating_sub(self.length);
        if upto >= self.compacted + COMPACT_EVERY.min(self.length / 4) {
            self.compacted = upto;
            for id in 0..usize::from(SERVERS) {
                let compact = Event::Input(Input::Compact(Index::new(upto)));
                self.cluster.step(id, compact, |output| _ = black_box(output));
            }
        }
    }
}
