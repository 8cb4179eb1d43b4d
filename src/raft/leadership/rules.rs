//! The decisions that keep leaders apart.

use super::{Renewal, Settings};
use crate::machine::Value;
use crate::node::{NodeId, NodeSet};
use crate::quorum;
use crate::raft::Published;

/// The rules of [`Leadership`](super::Leadership). Use [`Published`]; mutants replace one rule each.
pub trait Rules: Value + Copy {
    /// Thesis 6.4.1: a lease runs from when it was asked for, so a grant counts only for its own request.
    fn grant_counts(&self, granted: Renewal, pending: Renewal) -> bool {
        granted == pending
    }

    /// Thesis 6.4.1: a lease needs a majority, which shares a voter with that of every successor.
    fn is_granted(&self, grants: NodeSet, voters: NodeSet) -> bool {
        quorum::is_majority(grants, voters)
    }

    /// Paper 6, Figure 10: the majorities of different sets of voters need not overlap.
    fn agrees(&self, ours: Settings, theirs: Settings) -> bool {
        ours == theirs
    }

    /// Paper 6, Figure 10: a majority is not enough here, because the other voters could be a majority of another set.
    fn is_bootstrapped(&self, agreed: NodeSet, voters: NodeSet) -> bool {
        agreed == voters
    }

    /// Paper 5.2 needs votes that are never forgotten. A server with an empty disk may have voted before, and only a peer that
    /// has met it can tell. So it skips the bootstrap on the word of its own disk, and never on that of a peer.
    fn may_skip_bootstrap(&self, witness: NodeId, own: NodeId) -> bool {
        witness == own
    }
}

impl Rules for Published {}
