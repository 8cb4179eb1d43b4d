//! The host of a `RawNode`, and its digest. This is all the code that connects `raft` to the checker.

use std::collections::BTreeSet;
use std::fmt;
use std::hash::{Hash, Hasher};

use althing::outbox::Writes;
use althing::{Event, NodeId, Outbox};
use althing_check::foreign::{Adapter, Latest, Replayed};
use raft::prelude::{Config, Entry, HardState, Message, RawNode, Ready};
use raft::storage::MemStorage;
use raft::{ProgressState, StateRole, Storage};

/// How many servers there are. `raft` numbers them from 1, and the checker from 0.
pub const SERVERS: u8 = 3;

/// A server, as the checker sees it.
pub type Server = Replayed<Host>;

/// The configuration of a server.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Host {
    /// The server's id in `raft`.
    pub id: u64,
    /// A mistake: the host sends `Ready::persisted_messages` before it has persisted anything.
    pub sends_early: bool,
}

/// A server in memory.
pub struct Node {
    raw: RawNode<MemStorage>,
    has_read: bool,
}

/// What a server keeps on its disk.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Stored {
    /// The current term.
    pub term: u64,
    vote: u64,
    commit: u64,
    /// The term of each entry. Entries have no data: each is the one that a new leader appends.
    pub log: Vec<u64>,
}

/// What matters of a server's memory.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Digest {
    role: Role,
    /// The commit index.
    pub commit: u64,
    /// Whether the server's client has begun its only read.
    pub has_read: bool,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
enum Role {
    Follower { leader: u64 },
    Candidate { votes: BTreeSet<(u64, bool)> },
    Leader { peers: BTreeSet<Peer>, reads: Vec<PendingRead> },
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
struct Peer {
    id: u64,
    matched: u64,
    next: u64,
    is_probed: bool,
    is_paused: bool,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct PendingRead {
    context: Vec<u8>,
    index: u64,
    acks: BTreeSet<u64>,
}

/// A client asks its server for a linearizable read.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Read;

/// The server may answer its client once it has applied this index.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct ReadAt(pub u64);

/// The election timeout. `RawNode::tick` draws it at random, so the host calls `campaign` instead, at any moment.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Election;

/// A message of `raft`, with the traits that the checker needs.
#[derive(Clone, PartialEq)]
pub struct Wire(Message);

impl Adapter for Host {
    type Node = Node;
    type View = Digest;
    type Disk = Latest<Stored>;
    type Input = Read;
    type Message = Wire;
    type Timer = Election;
    type Output = ReadAt;

    /// The view omits nothing, so nodes with equal views count as one.
    const DIGEST: Option<fn(&Node) -> String> = Some(|_| String::new());

    fn start(&self, Latest(stored): &Latest<Stored>, out: &mut Outbox<Server>) -> Node {
        let Stored { term, vote, commit, ref log } = *stored;
        let store = MemStorage::new_with_conf_state((1..=u64::from(SERVERS), []));
        let entries: Vec<_> =
            (1..).zip(log).map(|(index, &term)| Entry { index, term, ..Entry::default() }).collect();
        store.wl().append(&entries).expect("the log has no gaps");
        store.wl().set_hardstate(HardState { term, vote, commit, ..HardState::default() });
        let logger = slog::Logger::root(slog::Discard, slog::o!());
        let raw = RawNode::new(&Config::new(self.id), store, &logger).expect("the configuration is valid");
        out.arm(Election);
        Node { raw, has_read: false }
    }

    fn step(&self, Node { raw, has_read }: &mut Node, event: Event<Server>, out: &mut Outbox<Server>) {
        match event {
            Event::Message { message, .. } => raw.step(message.0).expect("the message is from a peer"),
            Event::Timer(Election) => {
                raw.campaign().expect("a voter can campaign");
                out.arm(Election);
            }
            Event::Input(Read) => {
                // Each read has a context of its own.
                raw.read_index(vec![self.id as u8]);
                *has_read = true;
            }
        }
        while raw.has_ready() {
            let mut ready = raw.ready();
            send(ready.take_messages(), out);
            if self.sends_early {
                send(ready.take_persisted_messages(), out);
            }
            persist(&ready, raw.store(), out);
            send(ready.take_persisted_messages(), out);
            ready.read_states().iter().for_each(|read| out.output(ReadAt(read.index)));
            send(raw.advance(ready).take_messages(), out);
            raw.advance_apply();
        }
    }

    /// The term, the vote and the log are on the disk after each step.
    fn view(&self, Node { raw: RawNode { raft, .. }, has_read }: &Node) -> Digest {
        let role = match raft.state {
            StateRole::Follower => Role::Follower { leader: raft.leader_id },
            StateRole::Candidate | StateRole::PreCandidate => {
                Role::Candidate { votes: raft.prs().votes().iter().map(|(id, vote)| (*id, *vote)).collect() }
            }
            StateRole::Leader => {
                let peers = raft.prs().iter().map(|(&id, peer)| Peer {
                    id,
                    matched: peer.matched,
                    next: peer.next_idx,
                    is_probed: peer.state == ProgressState::Probe,
                    is_paused: peer.paused,
                });
                let reads = raft.read_only.read_index_queue.iter().map(|context| {
                    let read = &raft.read_only.pending_read_index[context];
                    PendingRead {
                        context: context.clone(),
                        index: read.index,
                        acks: read.acks.iter().copied().collect(),
                    }
                });
                Role::Leader { peers: peers.collect(), reads: reads.collect() }
            }
        };
        Digest { role, commit: raft.raft_log.committed, has_read: *has_read }
    }
}

fn send(messages: Vec<Message>, out: &mut Outbox<Server>) {
    for message in messages {
        out.send(NodeId::new(message.to as u8 - 1).expect("there are few servers"), Wire(message));
    }
}

/// Updates the storage that `raft` reads, and writes the same to the checker's disk.
fn persist(ready: &Ready, store: &MemStorage, out: &mut Outbox<Server>) {
    if ready.hs().is_none() && ready.entries().is_empty() {
        return;
    }
    store.wl().append(ready.entries()).expect("the log has no gaps");
    if let Some(state) = ready.hs() {
        store.wl().set_hardstate(state.clone());
    }
    let HardState { term, vote, commit, .. } = *store.rl().hard_state();
    let last = store.last_index().expect("the storage is in memory");
    let log = (1..=last).map(|index| store.term(index).expect("the log is never compacted")).collect();
    out.write(Stored { term, vote, commit, log });
}

impl Digest {
    /// Whether the server is a leader.
    pub fn is_leader(&self) -> bool {
        matches!(self.role, Role::Leader { .. })
    }
}

impl Eq for Wire {}

impl Hash for Wire {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        let Message { msg_type, term, index, commit, reject, .. } = self.0;
        (msg_type as u8, term, index, commit, reject).hash(hasher);
    }
}

impl fmt::Debug for Wire {
    /// The type, and the fields that are set.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Message { msg_type, term, index, log_term, commit, reject, ref context, ref entries, .. } =
            self.0;
        let mut fields = f.debug_struct(&format!("{msg_type:?}"));
        for (name, number) in [("term", term), ("index", index), ("log_term", log_term), ("commit", commit)] {
            if number > 0 {
                fields.field(name, &number);
            }
        }
        if reject {
            fields.field("reject", &reject);
        }
        // A request for a read carries its context in an entry without a term.
        match entries.first() {
            Some(entry) if entry.term == 0 => fields.field("context", &&entry.data[..]),
            Some(_) => fields.field("entries", &entries.iter().map(|entry| entry.term).collect::<Vec<_>>()),
            None if !context.is_empty() => fields.field("context", &&context[..]),
            None => &mut fields,
        };
        fields.finish()
    }
}

impl fmt::Debug for Digest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}, commit {}{}", self.role, self.commit, if self.has_read { ", has read" } else { "" })
    }
}

impl fmt::Debug for Peer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let flag = |is_set, text| if is_set { text } else { "" };
        let Self { id, matched, next, is_probed, is_paused } = *self;
        write!(f, "{id}: {matched}..{next}{}{}", flag(is_probed, " probe"), flag(is_paused, " paused"))
    }
}
