//! The history that the invariants of a replicated log need.

use alloc::vec::Vec;

use crate::machine::Event;
use crate::node::{NodeId, NodeMap};
use crate::observe::{Cause, History, Step};
use crate::outbox::Op;
use crate::quorum::Voters;
use crate::raft::ballot::Term;
use crate::raft::disk::Write;
use crate::raft::election::invariants::Elections;
use crate::raft::entry::{Batch, Command};
use crate::raft::invariants::within::of_election;
use crate::raft::log::LogWrite;
use crate::raft::message::{Answer, Message};
use crate::raft::position::Index;
use crate::raft::refusal::Request;
use crate::raft::rules::Rules;
use crate::raft::server::{Input, Output, Raft};
use crate::relabel::Relabel;

/// The history of a replicated log, as far as the invariants need it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Relabel)]
pub struct Chronicle {
    elections: Elections,
    /// The committed entries, beginning with the first.
    committed: Vec<Committed>,
    /// Whether a server committed a different entry than the first server that committed one at this index,
    /// or an entry that was not in its log.
    contradicted: bool,
    /// The last index that each server has told its application to apply. It repeats what a correct server's
    /// state contains anyway, so it adds no states to an exploration.
    told: NodeMap<Index>,
    /// The reads that are not answered yet, in the order in which they came: the server that was asked, and
    /// the last index that was committed then.
    reads: Vec<(NodeId, Index)>,
    /// Whether a read was answered from a state that lacks an entry which was committed when the read began.
    stale_read: bool,
}

/// An entry that was committed.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Relabel)]
pub struct Committed {
    /// The term of the entry.
    pub term: Term,
    /// The term of the leader that committed it first.
    pub by: Term,
    /// The voters that had to agree.
    pub voters: Voters,
}

impl Chronicle {
    /// The history of the elections.
    pub const fn elections(&self) -> &Elections {
        &self.elections
    }

    /// The committed entries, beginning with the first.
    pub fn committed(&self) -> &[Committed] {
        &self.committed
    }

    /// The last entry that was committed.
    pub fn last_committed(&self) -> Index {
        Index::new(self.committed.len() as u64)
    }

    /// Whether a server has committed something that contradicts this history.
    pub(super) const fn is_contradicted(&self) -> bool {
        self.contradicted
    }

    /// Whether a read was answered from an outdated state.
    pub(super) const fn has_stale_read(&self) -> bool {
        self.stale_read
    }

    /// The last index that a server has told its application to apply.
    pub(super) fn told(&self, node: NodeId) -> Index {
        self.told.get(node).copied().unwrap_or_default()
    }

    /// The number of reads that are not answered yet.
    pub fn reads(&self) -> usize {
        self.reads.len()
    }

    pub(super) fn get(&self, index: Index) -> Option<&Committed> {
        self.committed.get(usize::try_from(index.get().checked_sub(1)?).ok()?)
    }

    /// Records that a server has committed all entries up to `through`. If it is the first to commit an
    /// entry, `voters` had to agree.
    fn commits<T: Command, R: Rules>(&mut self, server: &Raft<T, R>, through: Index, voters: Voters) {
        let by = server.term();
        let mut index = server.log().snapshot().last.index.max(Index::new(1));
        while index <= through {
            let term = server.log().term_at(index);
            match (self.get(index), term) {
                (Some(known), Some(term)) => self.contradicted |= known.term != term,
                (None, Some(term)) if index == self.last_committed().next() => {
                    self.committed.push(Committed { term, by, voters });
                }
                (_, None) | (None, _) => self.contradicted = true,
            }
            index = index.next();
        }
    }
}

/// Whether a read gets closer to its answer because a server refuses to follow the leader.
fn counts_refusal<T: Command, R: Rules>(step: &Step<'_, Raft<T, R>>) -> bool {
    let refused = match &step.cause {
        Cause::Event(Event::Message { message: Message::AppendReply { answer, .. }, .. }) => {
            *answer == Answer::Stale
        }
        Cause::Event(_) | Cause::Restart => false,
    };
    let rounds = |server: &Raft<T, R>| -> u64 {
        let followers = server.leading().into_iter().flat_map(|leading| leading.followers());
        followers.map(|(_, progress)| progress.round).sum()
    };
    refused && step.after.is_leader() && rounds(step.after) > rounds(step.before)
}

impl<T: Command, R: Rules> History<Raft<T, R>> for Chronicle {
    fn observe(&mut self, step: &Step<'_, Raft<T, R>>) {
        of_election(step, |step| self.elections.observe(step));
        let id = step.node;
        match &step.cause {
            Cause::Event(Event::Input(Input::Read(_))) => self.reads.push((id, self.last_committed())),
            Cause::Restart => {
                self.reads.retain(|(node, _)| *node != id);
                self.told.insert(id, step.disk.log().snapshot().last.index);
            }
            Cause::Event(_) => {}
        }
        self.stale_read |= counts_refusal(step);
        let mut voters = step.before.membership().voters();
        for op in step.performed {
            match op {
                Op::Output(Output::Committed(index)) => {
                    self.contradicted |= *index <= self.told(id);
                    self.told.insert(id, *index);
                    self.commits(step.after, *index, voters);
                }
                Op::Write(Write::Log(LogWrite::Append { after, term, batch: Batch::Change(next) })) => {
                    // A write of an earlier step may only now reach the disk. That changes no voters.
                    if step.before.log().term_at(after.next()) != Some(*term) {
                        voters = next.voters();
                    }
                }
                Op::Output(Output::Restore(snapshot)) => {
                    let known = self.get(snapshot.last.index).map(|entry| entry.term);
                    self.contradicted |= known != Some(snapshot.last.term);
                    self.told.insert(id, snapshot.last.index);
                }
                Op::Output(Output::Read { index, .. }) => {
                    let asked = self.reads.iter().position(|(node, _)| *node == id);
                    let asked = asked.map(|at| self.reads.remove(at).1);
                    self.stale_read |= asked.is_none_or(|least| *index < least);
                }
                Op::Output(Output::Refused(Request::Read(_), _)) => {
                    // This is the read that was just requested. A leader that steps down refuses all its
                    // reads in order instead.
                    let mut of_node = self.reads.iter().enumerate().filter(|(_, (node, _))| *node == id);
                    let refused = match &step.cause {
                        Cause::Event(Event::Input(Input::Read(_))) => of_node.next_back(),
                        Cause::Event(_) | Cause::Restart => of_node.next(),
                    };
                    if let Some(at) = refused.map(|(at, _)| at) {
                        self.reads.remove(at);
                    }
                }
                Op::Output(Output::Leader(_) | Output::Refused(..)) => {}
                Op::Write(_) | Op::Sync | Op::Send { .. } | Op::Arm(_) | Op::Disarm(_) => {}
            }
        }
    }
}
