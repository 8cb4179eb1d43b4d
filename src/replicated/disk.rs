//! What a replica keeps on its disk: the log, and the state that the log continues.

use crate::machine::Durable;
use crate::node::{NodeId, NodeSet};
use crate::raft::{
    self, Applied, Ballot, Batch, Command, Index, Log, LogWrite, Membership, Position, Snapshot, Term,
};

/// The disk of a replica.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(bound(
        serialize = "D: serde::Serialize, D::Write: Command + serde::Serialize",
        deserialize = "D: serde::Deserialize<'de>, D::Write: Command + serde::Deserialize<'de>"
    ))
)]
pub struct Disk<D: Durable> {
    pub(super) raft: raft::Disk<D::Write>,
    pub(super) saved: Saved<D>,
}

/// A change of the disk.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(
        rename_all = "snake_case",
        bound(
            serialize = "D: serde::Serialize, D::Write: serde::Serialize",
            deserialize = "D: serde::Deserialize<'de>, D::Write: serde::Deserialize<'de>"
        )
    )
)]
pub enum Write<D: Durable> {
    /// A change of the term, the vote or the log. When the log drops entries, the saved state takes them up. When a
    /// snapshot replaces the log, the received state replaces the saved one.
    Raft(raft::Write<D::Write>),
    /// Another replica has sent a part of its state.
    Receive {
        /// The term of the leader that sends it. Another leader may cut the same state into other parts.
        term: Term,
        /// The last entry that the state includes.
        index: Index,
        /// The part.
        part: D,
        /// Whether this is the first part. It replaces whatever was received before.
        is_first: bool,
        /// Whether this is the last part.
        is_last: bool,
    },
}

impl<D: Durable> Disk<D> {
    /// Converts the disk for another version of the machine: its state, and each write in the log. The vote and the members
    /// stay. Converting and then applying a write must give the same state as applying and then converting it, because
    /// replicas have shortened their logs at different places.
    pub fn convert<N: Durable>(
        self,
        state: impl Fn(D) -> N,
        write: impl FnMut(D::Write) -> N::Write,
    ) -> Disk<N> {
        let index = self.saved.state.index();
        // A state that was only partly received is sent again.
        let saved = Saved { state: Applied::at(index, state(self.saved.state.into_state())), received: None };
        Disk { raft: self.raft.convert(write), saved }
    }
}

impl<D: Durable<Write: Command>> Disk<D> {
    /// The disk of a new cluster's only founder, which begins with this state. It is a snapshot, so servers that join later
    /// receive it. `None` if the founder is not a server.
    pub fn restored(state: D, founder: NodeId) -> Option<Self> {
        let membership = Membership::new(NodeSet::only(founder.server().ok()?), NodeSet::EMPTY).ok()?;
        let last = Position::new(Term::new(1), Index::new(1));
        let mut raft = raft::Disk::default();
        raft.apply(&Ballot { term: last.term, vote: None }.into());
        raft.apply(&LogWrite::Install(Snapshot { last, membership }).into());
        Some(Self { raft, saved: Saved { state: Applied::at(last.index, state), received: None } })
    }
}

impl<D: Durable> Write<D> {
    /// Whether this contains a write of the machine, or a part of its state, for which the predicate is true.
    pub fn contains(&self, write: impl Fn(&D::Write) -> bool, part: impl Fn(&D) -> bool) -> bool {
        match self {
            Self::Raft(raft::Write::Log(LogWrite::Append { batch: Batch::Commands(writes), .. })) => {
                writes.iter().any(write)
            }
            Self::Raft(_) => false,
            Self::Receive { part: received, .. } => part(received),
        }
    }
}

impl<D: Durable> Default for Disk<D> {
    fn default() -> Self {
        Self { raft: raft::Disk::default(), saved: Saved::default() }
    }
}

impl<D: Durable<Write: Command>> Durable for Disk<D> {
    type Write = Write<D>;

    fn apply(&mut self, write: &Write<D>) {
        match write {
            Write::Raft(write) => {
                match write {
                    raft::Write::Log(LogWrite::Compact(snapshot)) => {
                        self.saved.apply(self.raft.log(), snapshot.last.index);
                    }
                    raft::Write::Log(LogWrite::Install(_)) => self.saved.install(),
                    raft::Write::Log(LogWrite::Append { .. }) | raft::Write::Ballot(_) => {}
                }
                self.raft.apply(write);
            }
            Write::Receive { term, index, part, is_first, is_last } => {
                self.saved.receive((*term, *index), part.clone(), *is_first, *is_last);
            }
        }
    }

    /// The log and the received parts were tested as writes.
    fn all_parts_pass(&self, test: &dyn Fn(&Self) -> bool) -> bool {
        let as_disk = |part: &D| Self::restored(part.clone(), NodeId::default());
        self.saved.state.state().all_parts_pass(&|part| as_disk(part).is_some_and(|disk| test(&disk)))
    }
}

/// The machine's state after the last entry that the log has dropped, and a state that is being received. A replica
/// has the same in memory and on its disk.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct Saved<D> {
    pub(super) state: Applied<D>,
    received: Option<Received<D>>,
}

/// A state that another replica is sending.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
struct Received<D> {
    /// The term of the leader that sends it, and the last entry that it includes.
    of: (Term, Index),
    /// The parts so far.
    state: D,
    /// How many they are.
    parts: u32,
    is_complete: bool,
}

impl<D: Durable<Write: Command>> Saved<D> {
    /// Applies the log up to this entry, and forgets a received state that is older. A journal never asks for entries
    /// that are gone. If it did, the state would not change.
    pub(super) fn apply(&mut self, log: &Log<D::Write>, through: Index) {
        self.state.catch_up(log, through, |state, _, write| state.apply(write)).ok();
        self.received.take_if(|received| received.of.1 <= through);
    }

    /// Adds a part of a state.
    pub(super) fn receive(&mut self, of: (Term, Index), part: D, is_first: bool, is_last: bool) {
        if is_first {
            self.received = Some(Received { of, state: D::default(), parts: 0, is_complete: false });
        }
        if let Some(received) = &mut self.received {
            received.state.add_part(part);
            received.parts = received.parts.saturating_add(1);
            received.is_complete = is_last;
        }
    }

    /// How many parts of a state were received, and whether that is all of it.
    pub(super) fn received(&self, is_meant: impl Fn((Term, Index)) -> bool) -> (u32, bool) {
        let received = self.received.as_ref().filter(|received| is_meant(received.of));
        received.map_or((0, false), |received| (received.parts, received.is_complete))
    }

    /// The received state takes the place of the saved one.
    pub(super) fn install(&mut self) {
        if let Some(received) = self.received.take() {
            self.state = Applied::at(received.of.1, received.state);
        }
    }
}
