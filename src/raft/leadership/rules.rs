//! The decisions that keep leaders apart.

use super::{Renewal, Settings};
use crate::machine::Value;
use crate::node::{NodeId, NodeSet};
use crate::quorum;
use crate::raft::{Ballot, Published, Term};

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

    /// Thesis 6.4.1: each newer request runs for longer than those before it, so the silence counts from the latest grant.
    fn breaks_silence(&self, granted: Renewal, latest: Renewal) -> bool {
        granted > latest
    }

    /// Thesis 6.4.1: each lease had a majority, so only a majority can tell that none runs.
    fn is_vacant(&self, reporters: NodeSet, voters: NodeSet) -> bool {
        quorum::is_majority(reporters, voters)
    }

    /// Thesis 3.10 and 6.4.1: a winner that still waits cannot speak for the work of its predecessors.
    fn may_hand_over(&self, latest: Renewal) -> bool {
        latest.number > 0
    }

    /// Thesis 3.10 and 6.4.1: a hand-over says nothing about the leases of later terms.
    fn hand_over_covers(&self, resigned: Term, granted: Term) -> bool {
        granted <= resigned
    }

    /// Thesis 3.10: a leader steps down only for a more suitable server. An equal one would hand the lead back.
    fn outranks(&self, volunteer: u8, leader: u8) -> bool {
        volunteer > leader
    }

    /// Thesis 3.10: a preferred server takes over only after it has volunteered in ten election timeouts in a row. If it crashes
    /// whenever it leads, the group then still has a leader most of the time.
    fn is_steady(&self, timeouts: u8) -> bool {
        timeouts >= 10
    }

    /// Paper 5.2 needs votes that are never forgotten. A reply to an earlier disk may be older than the votes of that disk.
    fn reply_counts(&self, asked_by: u32, generation: u32) -> bool {
        asked_by == generation
    }

    /// Paper 5.2: a majority is not enough, because only the candidate may know of a lost vote (Michael et al., DISC 2017).
    fn is_recovered(&self, replied: NodeSet, peers: NodeSet) -> bool {
        replied == peers
    }

    /// Paper 5.2: the lost disk may have voted in the latest term. A vote for the server itself prevents a second one.
    fn recovered_ballot(&self, latest: Term, own: NodeId) -> Ballot {
        Ballot { term: latest, vote: Some(own) }
    }
}

impl Rules for Published {}
