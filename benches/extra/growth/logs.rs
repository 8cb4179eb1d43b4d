//! Three Raft servers whose logs keep their length.

use althing::raft::{Commands, Config, Index, Input, Membership, Raft, Timer};
use althing::{Event, NodeSet};
use althing_test_support::cluster::{Cluster, consume, on_output};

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
        let cluster = Cluster::new(SERVERS, |id| Config::new(id, members));
        let mut servers = Self { cluster, length, compacted: 0 };
        servers.cluster.run(0, Event::Timer(Timer::Election), on_output(consume));
        while servers.cluster[0].commit().get() < length {
            servers.commit(1_024);
        }
        servers
    }

    /// Proposes a batch of `count` commands and runs the cluster until they are committed.
    pub(crate) fn commit(&mut self, count: u64) {
        let commands: Commands<u64> = (0..count).collect();
        self.cluster.run(0, Event::Input(Input::Propose(commands)), on_output(consume));
        let leader = &self.cluster[0];
        let commit = leader.commit();
        assert_eq!(commit, leader.log().last().index, "the batch was not committed");
        let upto = commit.get().saturating_sub(self.length);
        if upto >= self.compacted + COMPACT_EVERY.min(self.length / 4) {
            self.compacted = upto;
            for id in 0..usize::from(SERVERS) {
                let compact = Event::Input(Input::Compact(Index::new(upto)));
                self.cluster.step(id, compact, on_output(consume));
            }
        }
    }
}
