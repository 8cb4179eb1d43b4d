//! Shortens the log, and sends the state to followers that need entries which are gone.

use crate::machine::{Durable, Event};
use crate::node::NodeId;
use crate::outbox::Writes;
use crate::raft::{self, Index, Progress, Request, Term};
use crate::replicated::disk::Write;
use crate::replicated::message::{Message, Offer};
use crate::replicated::refusal::Refusal;
use crate::replicated::replica::{Out, Replicable, Replicated};
use crate::replicated::rules::Rules;

/// How many times its usual length the log may reach for a follower that is catching up.
const LONGEST: u64 = 100;
/// The same for its size.
const LARGEST: u64 = 10;
/// A long log is shortened in pieces of this many entries, because the saved state has to take them up. All of them at
/// once would hold up the replica. If there are very many, a piece is a hundredth of them.
const PIECE: u64 = 5_000;

/// How many bytes the committed entries of the log have, up to some entry.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Counted {
    pub(super) through: Index,
    pub(super) bytes: u64,
}

/// A state that a leader is sending to a follower, part by part. It is kept until the follower has also got the
/// entries that came later.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Sending<D> {
    offer: Offer,
    /// The number of the current part. The first one is 0.
    number: u32,
    part: D,
    /// Whether the part must be sent, for the first time or again.
    is_due: bool,
    /// The follower's log matches up to here.
    matched: Index,
    /// Heartbeats since the follower last got further, or since the part was last sent.
    heartbeats: u32,
    /// Heartbeats since the follower's last sign of life, up to the leader's patience. At that limit, the follower seems to
    /// be down, and compaction doesn't wait for it.
    silence: u32,
}

impl<D> Sending<D> {
    fn gets_further(&mut self) {
        self.heartbeats = 0;
        self.silence = 0;
    }
}

/// The leader's part.
impl<M: Replicable, R: Rules> Replicated<M, R> {
    /// The server offers its snapshot to a follower, and repeats this with each heartbeat. Sends the current part of
    /// the state, unless it is under way.
    pub(super) fn offer_state(&mut self, to: NodeId, offer: Offer, out: &mut Out<M, R>) {
        match self.sending.get_mut(to) {
            Some(sending) if sending.offer.snapshot == offer.snapshot => sending.offer = offer,
            // The state is about to change. The server soon repeats its offer.
            _ if self.shorten_to.is_some() => return,
            earlier => {
                let silence = earlier.map_or(0, |sending| sending.silence);
                let part = self.saved.state.state().part_after(None).unwrap_or_default();
                let (matched, heartbeats) = (Index::default(), 0);
                let sending = Sending { offer, number: 0, part, is_due: true, matched, heartbeats, silence };
                self.sending.insert(to, sending);
            }
        }
        self.send_due_part(to, out);
    }

    /// A follower has this many parts of a state, and gets the next one.
    pub(super) fn send_next_part(&mut self, to: NodeId, of: (Term, Index), parts: u32, out: &mut Out<M, R>) {
        let state = self.saved.state.state();
        let Some(sending) = self.sending.get_mut(to) else { return };
        let current = (sending.offer.term, sending.offer.snapshot.last.index);
        if of.0 == current.0 {
            // Even if it has a part of an older state: now the log stays long for it, and the state is no longer replaced.
            sending.silence = 0;
        }
        if of != current || of.1 != self.saved.state.index() || parts == sending.number {
            return;
        }
        if parts < sending.number {
            (sending.number, sending.part) = (0, state.part_after(None).unwrap_or_default());
        }
        while sending.number < parts
            && let Some(part) = state.part_after(Some(&sending.part))
        {
            (sending.number, sending.part) = (sending.number + 1, part);
        }
        sending.gets_further();
        sending.is_due = true;
        self.send_due_part(to, out);
    }

    /// Sends the current part, if it is due.
    fn send_due_part(&mut self, to: NodeId, out: &mut Out<M, R>) {
        let Some(sending) = self.sending.get_mut(to).filter(|sending| sending.is_due) else { return };
        sending.is_due = false;

        let state = self.saved.state.state();
        let is_last = state.part_after(Some(&sending.part)).is_none();
        // Only the sender has the whole state, so only it can tell that the parts don't add up.
        if sending.number == 0 && !is_last && state.keeps_only_last_part() {
            return self.refuse(Request::Message(to), Refusal::AddPartMissing, out);
        }

        let Sending { offer, number, part, .. } = sending.clone();
        out.send(to, Message::Part { offer, version: self.config.version(), number, part, is_last });
    }

    /// A heartbeat is due. A follower that hasn't got further for a while gets the current part again.
    pub(super) fn count_heartbeat(&mut self) {
        let patience = self.patience();
        for node in self.sending.keys().iter() {
            let matched = self.progress(node).map_or(Index::default(), |progress| progress.matched);
            let Some(sending) = self.sending.get_mut(node) else { continue };
            sending.silence = sending.silence.saturating_add(1).min(patience);
            if matched > sending.matched {
                sending.matched = matched;
                sending.gets_further();
            } else if sending.heartbeats + 1 < patience {
                sending.heartbeats += 1;
            } else {
                sending.heartbeats = 0;
                sending.is_due = true;
            }
        }
    }

    /// A follower has answered a heartbeat. If it has some parts and gets no further, a message was lost, and a newer state
    /// would make it begin again. A follower without any part has nothing to lose, and may be refusing the state's version.
    pub(super) fn note_answer(&mut self, from: NodeId) {
        if let Some(sending) = self.sending.get_mut(from)
            && sending.number > 0
        {
            sending.silence = 0;
        }
    }

    fn patience(&self) -> u32 {
        self.config.limits.patience.max(1)
    }

    /// Messages to this follower were lost, perhaps a part among them.
    pub(super) fn send_again(&mut self, to: NodeId) {
        if let Some(sending) = self.sending.get_mut(to) {
            sending.is_due = true;
        }
    }

    /// The host is still carrying a part to this follower, which cannot acknowledge it before its last byte.
    pub(super) fn renew_patience(&mut self, to: NodeId) {
        if let Some(sending) = self.sending.get_mut(to) {
            sending.gets_further();
        }
    }

    fn progress(&self, node: NodeId) -> Option<&Progress> {
        let mut followers = self.raft.leading()?.followers();
        followers.find(|(follower, _)| *follower == node).map(|(_, progress)| progress)
    }

    /// Shortens the log once it has become long, in pieces.
    pub(super) fn shorten_log(&mut self, out: &mut Out<M, R>) {
        let begin = self.raft.log().snapshot().last.index;
        let Some(end) = self.shorten_to.or_else(|| self.end_of_old_entries()) else { return };
        let piece = end.min(begin.plus(PIECE.max(end.beyond(begin) / 100)));
        // A server that has joined later doesn't know who was a member before.
        let knows_members =
            |index| self.raft.log().membership_or(index, self.config.raft.initial()).1.is_sound();
        let index = if knows_members(piece) { piece } else { end };
        self.shorten_to = Some(end).filter(|end| *end > index);
        if index > begin && knows_members(index) {
            self.saved.apply(self.raft.log(), index);
            let dropped = self.raft.log().bytes(begin, index);
            self.counted.bytes = self.counted.bytes.saturating_sub(dropped);
            self.replicate(Event::Input(raft::Input::Compact(index)), out);
        }
    }

    /// The last entry that a long log should lose. The later half stays, for followers that are slightly behind. While a
    /// follower receives the state, everything after it stays, until the follower has that, too. Otherwise, a slow one
    /// would never catch up.
    fn end_of_old_entries(&mut self) -> Option<Index> {
        let (begin, commit) = (self.raft.log().snapshot().last.index, self.raft.commit());
        let (limit, bytes_limit) = (self.config.limits.log.max(1), self.config.limits.log_bytes.max(1));
        let (length, bytes) = (commit.beyond(begin), self.count_bytes(begin, commit));
        let kept = if bytes >= bytes_limit { limit.min(length) / 2 } else { limit / 2 };
        let index = Index::new(commit.get().saturating_sub(kept));
        for node in self.sending.keys().iter() {
            if self.progress(node).is_none_or(|progress| progress.matched >= index.max(begin)) {
                self.sending.remove(node);
            }
        }
        let is_needed = self.sending.iter().any(|(_, sending)| sending.silence < self.patience());
        let (longest, largest) = if is_needed { (LONGEST, LARGEST) } else { (1, 1) };
        let is_long = length >= limit.saturating_mul(longest) || bytes >= bytes_limit.saturating_mul(largest);
        is_long.then_some(index)
    }

    /// The size of the committed entries. Looks only at those that are new.
    fn count_bytes(&mut self, begin: Index, commit: Index) -> u64 {
        if self.counted.through < begin {
            self.counted = Counted { through: begin, bytes: 0 };
        }
        let more = self.raft.log().bytes(self.counted.through, commit);
        self.counted = Counted { through: commit, bytes: self.counted.bytes.saturating_add(more) };
        self.counted.bytes
    }
}

/// The follower's part.
impl<M: Replicable, R: Rules> Replicated<M, R> {
    /// Receives a part of the leader's state, with its number and whether it is the last one. The server hears of the
    /// snapshot once the state is complete, or at once if it doesn't need it.
    pub(super) fn receive(
        &mut self,
        from: NodeId,
        offer: Offer,
        version: u32,
        (number, part, is_last): (u32, M::Durable, bool),
        out: &mut Out<M, R>,
    ) {
        let Offer { term, snapshot, round } = offer;
        let index = snapshot.last.index;
        let has_it = index <= self.raft.commit() || self.raft.log().contains(snapshot.last);
        if !has_it && version != self.config.version() {
            let why = Refusal::OtherVersion { ours: self.config.version(), theirs: version };
            return self.refuse(Request::Message(from), why, out);
        }
        if !has_it && term >= self.raft.term() {
            let rules = self.config.rules;
            let is_meant = |received| rules.belongs((term, index), received);
            if number == self.saved.received(is_meant).0 {
                let is_first = number == 0;
                self.saved.receive((term, index), part.clone(), is_first, is_last);
                out.write(Write::Receive { term, index, part, is_first, is_last });
            }
            let (parts, is_complete) = self.saved.received(is_meant);
            if !is_complete {
                return out.send(from, Message::Received { term, index, parts });
            }
        }
        let message = raft::Message::Snapshot { term, snapshot, round };
        self.replicate(Event::Message { from, message }, out);
    }
}
