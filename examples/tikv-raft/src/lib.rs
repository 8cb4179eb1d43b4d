//! Checks the crate `raft` 0.7.0, as it is published. [`host`] connects it to the checker; this file says what can happen
//! and what must hold.

pub mod host;

use std::collections::{BTreeMap, BTreeSet};

use althing::observe::{Cause, History, Step};
use althing::{Event, NodeId, Op};
use althing_check::Cluster;
use host::{Election, Host, Read, ReadAt, SERVERS, Server};

/// No server campaigns once it has reached this term.
const TERMS: u64 = 2;

/// Everything that can happen in two terms, with one crash.
pub fn safety(sends_early: bool) -> Cluster<Server, Seen> {
    Cluster::<Server, Seen>::foreign(hosts(sends_early))
        .crashes(1)
        .environment(|server, _| server.disk().0.term < TERMS)
        .always("ElectionSafety", |view| is_function(&view.history().leaders))
        .always("LogAgreement", |view| is_function(&view.history().committed))
        .sometimes("two terms have different leaders", |view| {
            view.history().leaders.iter().map(|(_, leader)| leader).collect::<BTreeSet<_>>().len() == 2
        })
        .sometimes("all servers commit two entries", |view| view.machines().all(|it| it.view().commit == 2))
        .sometimes("logs conflict", |view| {
            view.machines().filter_map(|it| it.disk().0.log.first()).collect::<BTreeSet<_>>().len() == 2
        })
}

/// Server 1 has been elected. Another election may follow, and each server may begin one read. Followers forward
/// theirs to the leader, or have none.
pub fn reads(followers_read: bool) -> Cluster<Server, Reads> {
    Cluster::<Server, Reads>::foreign(hosts(false))
        .prologue([(NodeId::default(), Event::Timer(Election))])
        .inputs([Read])
        .environment(move |server, event| match event {
            Event::Input(Read) => !server.view().has_read && (followers_read || server.view().is_leader()),
            _ => server.disk().0.term < TERMS,
        })
        .always("FreshReads", |view| !view.history().is_stale)
        .sometimes("a read is served", |view| view.history().is_served)
}

fn hosts(sends_early: bool) -> impl Iterator<Item = Host> {
    (1..=SERVERS.into()).map(move |id| Host { id, sends_early })
}

/// Whether no two pairs have the same key.
fn is_function<T>(pairs: &BTreeSet<(u64, T)>) -> bool {
    pairs.iter().zip(pairs.iter().skip(1)).all(|(a, b)| a.0 != b.0)
}

/// What has ever happened, even if a crash has made the servers forget it.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Seen {
    /// Terms and their leaders.
    leaders: BTreeSet<(u64, NodeId)>,
    /// The index and the term of each entry that a server has committed.
    committed: BTreeSet<(u64, u64)>,
}

impl History<Server> for Seen {
    fn observe(&mut self, step: &Step<'_, Server>) {
        let (digest, stored) = (step.after.view(), &step.after.disk().0);
        if digest.is_leader() {
            self.leaders.insert((stored.term, step.node));
        }
        self.committed.extend((1..=digest.commit).zip(stored.log.iter().copied()));
    }
}

/// Judges reads: a read must see every entry that was committed before it began.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Reads {
    /// The highest commit index of any server.
    committed: u64,
    /// For each read, what `committed` was when it began.
    floors: BTreeMap<NodeId, u64>,
    is_served: bool,
    is_stale: bool,
}

impl History<Server> for Reads {
    fn observe(&mut self, step: &Step<'_, Server>) {
        if let Cause::Event(Event::Input(Read)) = step.cause {
            self.floors.insert(step.node, self.committed);
        }
        self.committed = self.committed.max(step.after.view().commit);
        for op in step.performed {
            if let Op::Output(ReadAt(index)) = op {
                self.is_served = true;
                self.is_stale |= self.floors.get(&step.node).is_none_or(|floor| index < floor);
            }
        }
    }
}
