//! The decisions that keep two folders of one voter apart.

use alloc::collections::BTreeMap;

use super::Folder;
use crate::machine::Value;
use crate::node::{NodeId, NodeSet};

/// The rules of a [`Roster`](super::Roster). Use [`Published`]; mutants replace one rule each.
pub trait Rules: Value + Copy {
    /// Raft's paper, 5.2: a voter has one vote, so only one of its folders may speak.
    fn is_current(&self, folder: Folder, known: Folder) -> bool {
        folder == known
    }

    /// Two folders of one generation could take each other's place in turns.
    fn supersedes(&self, new: Folder, old: Folder) -> bool {
        new.generation > old.generation
    }

    /// A replacement knows only itself until all have admitted it. An unknown folder that knows more is from another group.
    fn is_new(&self, theirs: &BTreeMap<NodeId, Folder>) -> bool {
        theirs.len() == 1
    }

    /// Any process can call with a voter's id. The voter is the one that answers at its address.
    fn believes(&self, has_dialled: bool) -> bool {
        has_dialled
    }

    /// A peer admits two replacements in some order, so the roster that names the second one also names the first.
    fn is_welcome(&self, named: Option<Folder>, own: Folder) -> bool {
        named == Some(own)
    }

    /// A retired folder names itself where the other voters name its successor.
    fn rosters_agree(&self, one: &BTreeMap<NodeId, Folder>, other: &BTreeMap<NodeId, Folder>) -> bool {
        one == other
    }

    /// Any one peer may be a retired folder, so there must be a second one to contradict it.
    fn is_unanimous(&self, agreed: NodeSet, peers: NodeSet) -> bool {
        agreed == peers && peers.len() > 1
    }
}

/// The rules to use.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Published;

impl Rules for Published {}
