//! The decisions of replication. Each one is a predicate that cites the sentence it comes from.
//!
//! The decisions of the election are in [`election::rules`].

use crate::node::{NodeId, NodeSet};
use crate::quorum::{self, Voters};
use crate::raft::ballot::Term;
use crate::raft::election::{self, Published};
use crate::raft::entry::Command;
use crate::raft::log::{Log, Snapshot};
use crate::raft::membership::Membership;
use crate::raft::position::{Index, Position};
use crate::raft::progress::Leading;

/// The rules of replication. [`Published`] is the type to use; tests replace single rules.
pub trait Rules: election::Rules {
    /// Paper 5.3: a follower refuses new entries unless its log contains the entry before them.
    fn is_consistent<T: Command>(&self, log: &Log<T>, prev: Position) -> bool {
        log.contains(prev)
    }

    /// Paper 5.3: a follower deletes entries that conflict with the new ones, and everything after them. Then
    /// it appends the entries that it lacks. If it lacks none, its log stays as it is, even if it is longer.
    ///
    /// The message has `count` entries after `prev`, and the follower already has the first `present` of
    /// them. Returns the last entry that it keeps before appending, or `None` if nothing changes.
    fn append_after(&self, prev: Index, present: u64, count: u64) -> Option<Index> {
        (present < count).then(|| prev.plus(present))
    }

    /// Paper, Figure 2, AppendEntries RPC 5: a follower commits as far as the leader has, but not beyond the
    /// last entry that is certain to match the leader's log.
    fn follower_commit(&self, leader: Index, matched: Index, last: Index) -> Index {
        let _ = last; // After the new entries, the log may differ from the leader's.
        leader.min(matched)
    }

    /// Paper 5.3, Log Matching: if a follower has the leader's last committed entry, it has all entries
    /// before it too. If not, it must wait, because the entries may arrive after this message.
    fn may_learn_commit<T: Command>(&self, log: &Log<T>, committed: Position) -> bool {
        log.contains(committed)
    }

    /// Paper 5.3: a follower acknowledges the entries in the message and those before them. Later entries in
    /// its log may differ from the leader's.
    fn acknowledged<T: Command>(&self, log: &Log<T>, prev: Index, count: u64) -> Index {
        let _ = log;
        prev.plus(count)
    }

    /// Thesis 10.2.1: a leader counts itself only for entries that are on its own disk.
    fn own_match<T: Command>(&self, log: &Log<T>, leading: &Leading) -> Index {
        let _ = log;
        leading.durable()
    }

    /// Thesis 10.2.1: the leader's disk has the log up to this entry, unless the entry has been replaced
    /// since the host wrote it.
    fn is_persisted<T: Command>(&self, log: &Log<T>, written: Position) -> bool {
        log.contains(written)
    }

    /// Paper 5.3: an entry is replicated once a majority has it. Thesis 4.3: while the membership changes,
    /// this takes a majority of the old voters and a majority of the new ones.
    fn is_replicated(&self, holders: NodeSet, voters: Voters) -> bool {
        voters.halves().all(|half| quorum::is_majority(holders, half))
    }

    /// Paper 5.4.2: a leader commits only entries of its own term by counting copies. Earlier entries are
    /// committed along with them.
    fn may_commit(&self, entry: Term, current: Term) -> bool {
        entry == current
    }

    /// Thesis 4.3: to change the voters, a cluster first enters a joint membership of old and new ones.
    fn step_towards(&self, from: Membership, target: Membership) -> Membership {
        from.towards(target)
    }

    /// Thesis 4.1: there is only one change at a time. The leader must also have committed an entry of its
    /// own term (a correction by Ongaro, 2015).
    fn may_change(&self, settled: bool, committed_in_term: bool) -> bool {
        settled && committed_in_term
    }

    /// Thesis 4.3: the cluster drops the old voters once the joint membership is committed. While the
    /// leadership is being transferred, it waits: a new entry would keep the next leader from having the
    /// complete log (3.10).
    fn may_leave_joint(&self, joint: Index, commit: Index, transfers: bool) -> bool {
        joint <= commit && !transfers
    }

    /// Thesis 4.1: a server uses the latest membership in its log, committed or not. If that entry is
    /// deleted, it returns to the one before. Returns the membership with the index of its entry.
    fn membership<T: Command>(
        &self,
        log: &Log<T>,
        in_use: Membership,
        initial: Membership,
    ) -> (Index, Membership) {
        let _ = in_use;
        log.membership_or(log.last().index, initial)
    }

    /// Thesis 4.2.2: a leader that is no longer a voter keeps leading until the new membership is committed.
    fn must_resign(&self, leader: NodeId, voters: Voters, changed: Index, commit: Index) -> bool {
        !voters.contains(leader) && changed <= commit
    }

    /// Thesis 4.2.2, with its figure: after a server has lost its vote, it may still be the only one that can
    /// be elected, until that change is committed. So it may stand for election, but its own vote does not
    /// count.
    fn may_campaign_without_vote(
        &self,
        server: NodeId,
        before: Voters,
        now: Voters,
        changed: Index,
        commit: Index,
    ) -> bool {
        before.contains(server) && !now.contains(server) && changed > commit
    }

    /// Paper 7, Figure 12: a snapshot replaces only committed entries.
    fn may_compact(&self, index: Index, commit: Index) -> bool {
        index <= commit
    }

    /// Paper 7, Figure 12: a snapshot contains the latest membership as of its last entry, not a later one.
    fn membership_of_snapshot<T: Command>(
        &self,
        log: &Log<T>,
        last: Index,
        initial: Membership,
    ) -> Membership {
        log.membership_or(last, initial).1
    }

    /// Paper 7, Figure 13: if a follower's log contains the last entry of the snapshot, it keeps the entries
    /// after it.
    fn keeps_log<T: Command>(&self, log: &Log<T>, snapshot: Snapshot) -> bool {
        log.contains(snapshot.last)
    }

    /// Paper 7, Figure 13: a snapshot is ignored if the follower has already committed everything that it
    /// replaces.
    fn is_outdated(&self, snapshot: Index, commit: Index) -> bool {
        snapshot <= commit
    }

    /// Paper 5.3: after a refusal, the leader tries an earlier entry, but never one that is known to match.
    fn next_after_refusal(&self, matched: Index, prev: Index, hint: Index) -> Index {
        hint.next().min(prev).max(matched.next())
    }

    /// Paper, Figure 2: a log is persistent. So if a follower lacks an entry that it has acknowledged, it has lost its
    /// disk. The leader must forget what it knows about it, and begin again.
    fn has_lost_entries(&self, last: Index, acknowledged: Index) -> bool {
        last < acknowledged
    }

    /// Thesis 3.10 and 4.3: the next leader must be a voter, and remain one after a change that is under way.
    fn may_take_over(&self, server: NodeId, voters: Voters) -> bool {
        voters.incoming.contains(server)
    }

    /// Thesis 3.10: a leader transfers its leadership only to a follower that has its complete log.
    fn may_hand_over(&self, matched: Index, last: Index) -> bool {
        matched == last
    }

    /// Thesis 3.10: once the target has been `told` to stand for election, it will depose the leader. So the transfer
    /// can no longer be cancelled or redirected, unless the target is unreachable. A new entry or a second candidate
    /// could make the target lose that election, which would leave no leader until the next election timeout.
    fn may_withdraw_transfer(&self, told: bool, reachable: bool) -> bool {
        !told || !reachable
    }

    /// Thesis 3.10: a leader gives up a transfer after an election timeout. That timeout starts again when the
    /// target is first told to stand for election. Otherwise, the leader could give up a moment later, and accept
    /// an entry that the target lacks.
    fn restarts_transfer_timeout(&self, is_first_request: bool) -> bool {
        is_first_request
    }

    /// Thesis 3.10: a leader hands over only to a more suitable server. An equal one would hand the leadership back.
    fn outranks(&self, volunteer: u8, leader: u8) -> bool {
        volunteer > leader
    }

    /// Thesis 3.10: a preferred server takes over only after it has kept up for fourteen election timeouts. If it crashes
    /// whenever it leads, each crash costs about two timeouts, so the cluster still works over 85 % of the time.
    fn is_steady(&self, timeouts: u8) -> bool {
        timeouts >= 14
    }

    /// Thesis 6.4: a leader does not know everything that is committed until it has committed an entry of its
    /// own term. `committed` is the term of the last entry that it knows to be committed.
    fn may_read(&self, committed: Option<Term>, current: Term) -> bool {
        committed == Some(current)
    }

    /// Thesis 6.4: each read begins a new round of questions, because an answer to an earlier question cannot confirm it.
    /// `latest` is the latest round so far.
    fn read_round(&self, latest: u64) -> u64 {
        latest + 1
    }

    /// Thesis 6.4: an answer proves that the server was the leader when it sent the question. So it confirms
    /// a read only if that question was sent after the read began.
    fn confirms(&self, answered: u64, read: u64) -> bool {
        answered >= read
    }

    /// Thesis 6.4: a read must be confirmed by a majority.
    fn may_answer_read(&self, confirmed_by: NodeSet, voters: Voters) -> bool {
        voters.halves().all(|half| quorum::is_majority(confirmed_by, half))
    }

    /// Thesis 6.4.1 and 3.10: after a leader has told another server to stand for election, it has no lease
    /// for the rest of the term. That message may arrive at any time, and then even servers that hear the
    /// leader vote for the other one.
    fn may_lease(&self, leading: &Leading) -> bool {
        !leading.handed_over()
    }
}

impl Rules for Published {}
