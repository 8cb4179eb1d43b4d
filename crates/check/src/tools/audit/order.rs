//! Puts the recordings of several servers into one order.

use std::collections::{BTreeMap, VecDeque};
use std::hash::{Hash, Hasher};
use std::path::PathBuf;
use std::sync::mpsc::{Receiver, sync_channel};
use std::thread;

use althing::machine::{Event, Machine};
use althing::node::{NodeId, NodeSet};
use althing::outbox::Op;
use hashbrown::HashMap;
use rustc_hash::{FxBuildHasher, FxHasher};

use crate::tools::audit::recording::{Item, What, read};
use crate::tools::audit::{AuditError, Recorded};

/// How many lines of a server are read in advance.
const AHEAD: usize = 256;
/// How many messages of a server are remembered that may still arrive.
const UNDER_WAY: usize = 1 << 17;
/// How long a message is waited for, in microseconds by the clock of its sender. Then its recording lacks it, perhaps because the power failed.
const PATIENCE: u64 = 10_000_000;

/// The recordings of all servers.
pub(super) struct Streams<M: Machine> {
    streams: Vec<Stream<M>>,
    /// Whose line was taken last.
    latest: usize,
}

struct Stream<M: Machine> {
    node: NodeId,
    items: Receiver<Result<Item<M>, AuditError>>,
    next: Option<Next<M>>,
    sent: Sent,
}

struct Next<M: Machine> {
    item: Item<M>,
    /// If this is the arrival of a message, its sender and its fingerprint.
    message: Option<(NodeId, u64)>,
}

impl<M: Recorded> Streams<M> {
    pub(super) fn open(files: BTreeMap<NodeId, Vec<PathBuf>>) -> Result<Self, AuditError> {
        let mut streams = Vec::new();
        for (node, files) in files {
            let (sender, items) = sync_channel(AHEAD);
            // It ends when nobody listens any more.
            thread::spawn(move || {
                let read = read(node, files, |item| sender.send(Ok(item)).is_ok());
                read.or_else(|error| sender.send(Err(error)))
            });
            let mut stream = Stream { node, items, next: None, sent: Sent::default() };
            stream.advance()?;
            streams.push(stream);
        }
        Ok(Self { streams, latest: 0 })
    }

    /// Takes the earliest line that can have happened now.
    pub(super) fn next(&mut self) -> Result<Option<Item<M>>, AuditError> {
        let places = (0..self.streams.len()).filter_map(|place| {
            let next = self.streams[place].next.as_ref()?;
            Some((!self.can_happen(next), next.item.at(), place))
        });
        let Some((_, _, place)) = places.min() else { return Ok(None) };
        self.latest = place;
        self.streams[place].advance()
    }

    /// Whether this is no message, or it was sent, or nobody knows.
    fn can_happen(&self, next: &Next<M>) -> bool {
        let Some((from, message)) = next.message else { return true };
        let Some(sender) = self.streams.iter().find(|stream| stream.node == from) else { return true };
        sender.sent.contains(message)
            || match &sender.next {
                None => true,
                // It may belong to the lost end of the recording before, or to one that is not there.
                Some(Next { item, .. }) => {
                    matches!(item.what, What::Start(_)) || item.at() > next.item.at() + PATIENCE
                }
            }
    }

    /// One sentence for each other server that may be down at the line that was taken last. Only those in `started` have
    /// had a start so far.
    pub(super) fn absences(&self, started: NodeSet) -> Vec<String> {
        let current = self.streams[self.latest].node;
        let mut absences = Vec::new();
        for stream in self.streams.iter().filter(|stream| stream.node != current) {
            let server = stream.node.get();
            let goes_on = stream.next.as_ref().is_some_and(|next| matches!(next.item.what, What::Step(_)));
            if !started.contains(stream.node) {
                absences.push(format!("server {server} starts later, so the invariant does not see it yet"));
            } else if !goes_on {
                absences.push(format!(
                    "server {server} may have stopped: its recording ends before this line, but the invariant still \
                     sees its last state"
                ));
            }
        }
        absences
    }

    /// The server whose line was taken last has performed these operations.
    pub(super) fn add_sent(&mut self, performed: &[Op<M>]) {
        let Stream { node, sent, .. } = &mut self.streams[self.latest];
        for op in performed {
            if let Op::Send { to, message } = op {
                sent.add(fingerprint(*node, *to, message));
            }
        }
    }
}

impl<M: Machine> Stream<M> {
    /// Returns the next line, and reads another one.
    fn advance(&mut self) -> Result<Option<Item<M>>, AuditError> {
        let next = self.items.recv().ok().transpose()?.map(|item| {
            let message = match &item.what {
                What::Step(line) => match &line.event {
                    Event::Message { from, message } => Some((*from, fingerprint(*from, item.node, message))),
                    Event::Timer(_) | Event::Input(_) => None,
                },
                What::Start(_) | What::Skipped => None,
            };
            Next { item, message }
        });
        Ok(std::mem::replace(&mut self.next, next).map(|next| next.item))
    }
}

fn fingerprint(from: NodeId, to: NodeId, message: &impl Hash) -> u64 {
    let mut hasher = FxHasher::default();
    (from, to, message).hash(&mut hasher);
    hasher.finish()
}

/// The latest messages of a server. Each may arrive more than once, or never.
#[derive(Default)]
struct Sent {
    /// In the order in which they were sent.
    messages: VecDeque<u64>,
    /// How often each of them is in the list.
    counts: HashMap<u64, u32, FxBuildHasher>,
}

impl Sent {
    fn contains(&self, message: u64) -> bool {
        self.counts.contains_key(&message)
    }

    fn add(&mut self, message: u64) {
        self.messages.push_back(message);
        *self.counts.entry(message).or_default() += 1;
        if self.messages.len() > UNDER_WAY
            && let Some(oldest) = self.messages.pop_front()
            && let Some(count) = self.counts.get_mut(&oldest)
        {
            *count -= 1;
            if *count == 0 {
                self.counts.remove(&oldest);
            }
        }
    }
}
