//! How a leader replicates and commits entries (paper, 5.3 and 5.4).

use crate::node::NodeId;
use crate::outbox::Effects;
use crate::raft::ballot::Term;
use crate::raft::config::Config;
use crate::raft::election;
use crate::raft::entry::{Batch, Command, Commands};
use crate::raft::log::{Log, LogWrite};
use crate::raft::message::{Answer, Entries, Message};
use crate::raft::position::{Index, Position};
use crate::raft::progress::{Mode, Progress};
use crate::raft::refusal::{Refusal, Request};
use crate::raft::rules::Rules;
use crate::raft::server::{ForPart, Output, Raft};

/// Proposals.
impl<T: Command, R: Rules> Raft<T, R> {
    pub(super) fn propose(&mut self, commands: Commands<T>, out: &mut impl Effects<Self>) {
        if self.leading.is_some() {
            return self.append_proposal(Request::Proposal, commands, out);
        }
        let leader = self.leader();
        match leader {
            Some(leader) if self.config.options.forward && !commands.is_empty() => {
                out.send(leader, Message::Propose { term: self.term(), commands });
            }
            Some(_) | None => self.refuse(Request::Proposal, Refusal::NotLeader { leader }, out),
        }
    }

    /// Handles a proposal that a follower passed on.
    pub(super) fn handle_forwarded_proposal(
        &mut self,
        from: NodeId,
        term: Term,
        commands: Commands<T>,
        out: &mut impl Effects<Self>,
    ) {
        self.election.heard_from(from, term, &mut ForPart(out));
        let what = Request::Forwarded(from);
        if self.leading.is_some() && self.election.is_leader() {
            self.append_proposal(what, commands, out);
        } else {
            self.refuse(what, Refusal::NotLeader { leader: self.leader() }, out);
        }
    }

    fn append_proposal(&mut self, what: Request, commands: Commands<T>, out: &mut impl Effects<Self>) {
        match self.reason_against_proposal(&commands) {
            Some(why) => self.refuse(what, why, out),
            None => self.append_as_leader(Batch::Commands(commands), out),
        }
    }

    fn reason_against_proposal(&self, commands: &Commands<T>) -> Option<Refusal> {
        if commands.is_empty() {
            return Some(Refusal::NoCommands);
        }
        if let Some(to) = self.leading.as_ref().and_then(|leading| leading.transfer) {
            return Some(Refusal::Transferring { to });
        }
        let (limit, last) = (self.config.limits.uncommitted_bytes, self.log.last().index);
        if last.plus(commands.len() as u64) > Index::LIMIT {
            return Some(Refusal::LogFull);
        }
        if limit == u64::MAX {
            return None;
        }
        let bytes = self.log.bytes(self.commit, last);
        let more = commands.iter().map(Command::bytes).fold(bytes, u64::saturating_add);
        (bytes > 0 && more > limit).then_some(Refusal::TooMuchUncommitted { bytes })
    }

    /// Paper 5.3: a leader appends entries to its own log first. It sends them without waiting for its disk
    /// (thesis 10.2.1); see [`Raft::replicate`].
    pub(super) fn append_as_leader(&mut self, batch: Batch<T>, out: &mut impl Effects<Self>) {
        let (after, term) = (self.log.last().index, self.term());
        if after.plus(batch.len()) > Index::LIMIT {
            return; // The log is full, so nothing more can be committed.
        }
        let changes = matches!(batch, Batch::Change(_));
        self.log.record_behind(LogWrite::Append { after, term, batch }, &mut ForPart(out));
        self.log_changed(changes, out);
    }
}

/// The leader's part.
impl<T: Command, R: Rules> Raft<T, R> {
    /// Ends every step of a leader. Sends the followers what they lack, commits what a majority has, and
    /// answers reads.
    ///
    /// Everything new goes to each follower in one message, or in several if it does not fit.
    pub(super) fn replicate(&mut self, out: &mut impl Effects<Self>) {
        loop {
            self.send_appends(false, out);
            let (last, before) = (self.log.last().index, self.commit);
            match &mut self.leading {
                Some(leading) if leading.durable < last && !self.config.options.write_behind => {
                    out.barrier(); // Later effects wait for the leader's own disk.
                    leading.durable = last;
                }
                Some(_) | None => break,
            }
            self.try_commit(out);
            if self.commit == before {
                break;
            }
        }
        self.answer_confirmed_reads(out);
        self.resign_if_removed(out);
    }

    /// Paper 5.2: sends heartbeats, which also repeat messages that may have been lost.
    pub(super) fn send_heartbeats(&mut self, out: &mut impl Effects<Self>) {
        let Some(leading) = &self.leading else { return };
        if leading.followers.keys().is_empty() {
            return;
        }
        out.arm(election::Timer::Heartbeat);
        self.send_appends(true, out);
    }

    /// Sends each follower the entries that it lacks. If `due`, every follower gets a message, even an empty
    /// one.
    pub(super) fn send_appends(&mut self, due: bool, out: &mut impl Effects<Self>) {
        let Self { config, election, log, commit, leading: Some(leading), .. } = self else { return };
        let (term, commit, round) = (election.term(), *commit, leading.reads.round());
        let last = log.last().index;
        let sender = Sender { config, log, term, commit, last, round };
        for (node, progress) in leading.followers.iter_mut() {
            sender.send(node, progress, due, out);
        }
    }

    /// Handles a follower's answer (Figure 2, Leaders).
    pub(super) fn handle_append_reply(
        &mut self,
        from: NodeId,
        term: Term,
        answer: Answer,
        round: u64,
        out: &mut impl Effects<Self>,
    ) {
        let counts = self.rules().is_of_term(term, self.term());
        self.election.heard_from(from, term, &mut ForPart(out));
        let (last, rules) = (self.log.last().index, self.rules());
        let Some(leading) = &mut self.leading else { return };
        let Some(progress) = leading.followers.get_mut(from) else { return };
        // `Stale` may answer a message of an earlier term. Its round then belongs to that term.
        if !counts || answer == Answer::Stale {
            return;
        }
        if round > leading.reads.round() || matches!(answer, Answer::Matches(index) if index > last) {
            return self.refuse(Request::Message(from), Refusal::Contradiction, out);
        }
        progress.round = progress.round.max(round);
        match answer {
            Answer::Matches(index) => {
                let (news, latest) = (progress.acknowledge(index), index == progress.matched);
                if news && index > self.commit {
                    self.try_commit(out);
                }
                if latest {
                    self.hand_over_if_ready(from, news, out);
                }
            }
            Answer::Lacks { prev, hint } => {
                if progress.probes(prev) && rules.has_lost_entries(prev.previous(), progress.matched) {
                    progress.matched = Index::default();
                }
                if progress.is_new_refusal(prev) {
                    // If the leader has compacted this entry, the follower needs the snapshot and nothing
                    // after it.
                    let hint = self.log.last_up_to(hint.index, hint.term).index.min(hint.index);
                    progress.probe_from(rules.next_after_refusal(progress.matched, prev, hint));
                }
            }
            Answer::Lost => *progress = Progress { round: progress.round, ..Progress::unknown(last) },
            Answer::Stale => {}
        }
    }

    /// The host reports that the log is durable up to this entry (thesis 10.2.1).
    pub(super) fn log_persisted(&mut self, position: Position, out: &mut impl Effects<Self>) {
        let persisted = self.rules().is_persisted(&self.log, position);
        if let Some(leading) = &mut self.leading
            && persisted
            && position.index > leading.durable
        {
            leading.durable = position.index;
            self.try_commit(out);
        }
    }

    /// Messages to a follower were lost. The leader returns to the last entry that is known to match, and
    /// sends again at the next heartbeat. If it was probing, it probes the same entry again.
    pub(super) fn mark_unreachable(&mut self, node: NodeId) {
        if let Some(leading) = &mut self.leading
            && let Some(progress) = leading.followers.get_mut(node)
        {
            match progress.mode {
                Mode::Probe { .. } => {}
                Mode::Replicate | Mode::Snapshot(_) => progress.probe_from(progress.matched.next()),
            }
            progress.mode = Mode::Probe { sent: true };
        }
    }

    /// Paper 5.3 and 5.4.2: commits the last entry that a majority has, if it is from the leader's own term.
    /// All earlier entries are committed with it.
    pub(super) fn try_commit(&mut self, out: &mut impl Effects<Self>) {
        let Some(leading) = &self.leading else { return };
        let own = self.rules().own_match(&self.log, leading);
        let matched = leading.followers.iter().map(|(_, progress)| progress.matched).chain([own]);
        let replicated = matched.filter(|index| {
            *index > self.commit && {
                let me = if own >= *index { Some(self.config.id) } else { None };
                let holders = leading.members_with(me, |it| it.matched >= *index);
                self.rules().is_replicated(holders, self.membership().voters())
            }
        });
        if let Some(index) = replicated.max()
            && let Some(term) = self.log.term_at(index)
            && self.rules().may_commit(term, self.term())
        {
            self.commit_to(index, out);
            self.leave_joint(out);
        }
    }

    pub(super) fn commit_to(&mut self, index: Index, out: &mut impl Effects<Self>) {
        self.commit = index;
        out.output(Output::Committed(index));
    }
}

/// The follower's part.
impl<T: Command, R: Rules> Raft<T, R> {
    /// Paper, Figure 2, AppendEntries RPC, receiver implementation 2 to 5. A message that cannot be true gets
    /// no answer.
    pub(super) fn handle_append(
        &mut self,
        from: NodeId,
        prev: Position,
        entries: Option<Entries<T>>,
        commit: Index,
        out: &mut impl Effects<Self>,
    ) -> Option<Answer> {
        let count = entries.as_ref().map_or(0, |entries| entries.batch.len());
        if !self.is_well_formed(prev, entries.as_ref(), count) {
            self.refuse(Request::Message(from), Refusal::Malformed, out);
            return None;
        }
        let acknowledged = entries.is_none() && prev != Position::default();
        if acknowledged && self.rules().has_lost_entries(self.log.last().index, commit) {
            return Some(Answer::Lost);
        }
        if prev.index < self.commit {
            return Some(Answer::Matches(self.commit)); // Every leader has the committed entries (5.4.3).
        }
        if !self.rules().is_consistent(&self.log, prev) {
            let hint = self.log.last_up_to(prev.index.previous(), prev.term);
            return Some(Answer::Lacks { prev: prev.index, hint });
        }
        if let Some(Entries { term, batch }) = entries {
            let present = self.log.last_of_term(prev.index.next(), term).beyond(prev.index).min(count);
            if let Some(after) = self.rules().append_after(prev.index, present, count) {
                let batch = batch.without_first(after.beyond(prev.index));
                let changes = matches!(batch, Batch::Change(_)) || after < self.log.last().index;
                self.log.record(LogWrite::Append { after, term, batch }, &mut ForPart(out));
                self.log_changed(changes, out);
            }
        }
        let (matched, last) = (prev.index.plus(count), self.log.last().index);
        let commit = self.rules().follower_commit(commit, matched, last).min(last);
        if commit > self.commit {
            self.commit_to(commit, out);
        }
        Some(Answer::Matches(self.rules().acknowledged(&self.log, prev.index, count)))
    }

    /// The leader reports that it has committed entries that it sent earlier. Unlike an `Append`, this does
    /// not restart the election timer.
    pub(super) fn handle_committed(
        &mut self,
        from: NodeId,
        term: Term,
        last: Position,
        out: &mut impl Effects<Self>,
    ) {
        self.election.heard_from(from, term, &mut ForPart(out));
        if last.term > term || last.index > Index::LIMIT || last.index == Index::default() {
            return self.refuse(Request::Message(from), Refusal::Malformed, out);
        }
        // Only the leader that this server follows may say this. A leader follows nobody.
        let current = self.rules().is_of_term(term, self.term()) && self.leader() == Some(from);
        if current && last.index > self.commit && self.rules().may_learn_commit(&self.log, last) {
            self.commit_to(last.index, out);
        }
    }

    fn is_well_formed(&self, prev: Position, entries: Option<&Entries<T>>, count: u64) -> bool {
        let first =
            prev.term <= self.term() && (prev.index > Index::default() || prev == Position::default());
        first
            && prev.index.plus(count) <= Index::LIMIT
            && entries.is_none_or(|Entries { term, batch }| {
                batch.is_sound() && prev.term <= *term && *term <= self.term()
            })
    }
}

/// Creates the leader's messages from its current state.
struct Sender<'a, T, R> {
    config: &'a Config<R>,
    log: &'a Log<T>,
    term: Term,
    commit: Index,
    last: Index,
    round: u64,
}

impl<T: Command, R: Rules> Sender<'_, T, R> {
    fn send(&self, to: NodeId, progress: &mut Progress, due: bool, out: &mut impl Effects<Raft<T, R>>) {
        let mut owed = due;
        while let Some(message) = self.next_message(progress, owed) {
            out.send(to, message);
            owed = false;
        }
        if due && matches!(progress.mode, Mode::Snapshot(_)) {
            out.send(to, self.heartbeat());
        }
    }

    /// While a long snapshot is being transferred, the leader and the follower must still hear each other.
    /// This message has no previous entry, so a follower accepts it whatever is in its log.
    fn heartbeat(&self) -> Message<T> {
        let Self { term, commit, round, .. } = *self;
        Message::Append { term, prev: Position::default(), entries: None, commit, round }
    }

    /// The next message to a follower, or `None` if there is nothing to send now.
    #[inline]
    fn next_message(&self, progress: &mut Progress, due: bool) -> Option<Message<T>> {
        let probes = match progress.mode {
            Mode::Snapshot(_) if due => return Some(self.offer_snapshot(progress)),
            Mode::Snapshot(_) => return None,
            Mode::Probe { sent: true } if !due => return None,
            Mode::Probe { .. } => true,
            // This is by far the most frequent case: there is nothing new.
            Mode::Replicate if !due && self.has_everything(progress) => return None,
            Mode::Replicate => false,
        };
        let prev = progress.next.previous();
        let Some(term) = self.log.term_at(prev) else { return Some(self.offer_snapshot(progress)) };
        // A repeated probe is small, because the follower may be down.
        let most = if progress.mode == (Mode::Probe { sent: true }) { 1 } else { u64::MAX };
        let entries = self.next_entries(progress, most);
        let end = prev.plus(entries.as_ref().map_or(0, |entries| entries.batch.len()));
        if entries.is_none() && !probes && !due {
            return self.commit_notice(progress, self.commit.min(end));
        }
        let commit = if entries.is_none() { self.commit.min(progress.matched) } else { self.commit };
        if probes {
            progress.mode = Mode::Probe { sent: true };
        } else {
            progress.next = end.next();
            progress.told = progress.told.max(commit.min(end));
        }
        let prev = Position::new(term, prev);
        Some(Message::Append { term: self.term, prev, entries, commit, round: self.round })
    }

    /// With the option `prompt_commit`, tells the follower immediately that entries which it already has are
    /// committed.
    fn commit_notice(&self, progress: &mut Progress, told: Index) -> Option<Message<T>> {
        if !self.config.options.prompt_commit || told <= progress.told {
            return None;
        }
        progress.told = told;
        Some(Message::Committed { term: self.term, last: Position::new(self.log.term_at(told)?, told) })
    }

    /// Whether the follower has been sent the complete log and the latest commit index.
    fn has_everything(&self, progress: &Progress) -> bool {
        let sent = progress.next.previous();
        sent >= self.last && (!self.config.options.prompt_commit || self.commit.min(sent) <= progress.told)
    }

    /// The next entries for a follower: at most `most` of them, and within the limits.
    fn next_entries(&self, progress: &Progress, most: u64) -> Option<Entries<T>> {
        let limits = self.config.limits;
        let sent = progress.next.previous();
        let (mut count, mut bytes) = (limits.message_entries.max(1).min(most), limits.message_bytes);
        if progress.mode == Mode::Replicate {
            count = count.min(limits.in_flight_entries.max(1).saturating_sub(sent.beyond(progress.matched)));
            if limits.in_flight_bytes != u64::MAX {
                let under_way = self.log.bytes(progress.matched, sent);
                bytes = bytes.min(limits.in_flight_bytes.saturating_sub(under_way));
                let fits = self.log.bytes(sent, progress.next) <= bytes;
                count = if under_way == 0 || fits { count } else { 0 };
            }
        }
        if count == 0 {
            return None;
        }
        let (term, batch) = self.log.batch(progress.next, count, bytes)?;
        Some(Entries { term, batch })
    }

    /// Paper 7: the leader has compacted the entries that the follower needs, so it offers the snapshot.
    fn offer_snapshot(&self, progress: &mut Progress) -> Message<T> {
        let snapshot = self.log.snapshot();
        progress.next = snapshot.last.index.next();
        progress.told = progress.told.min(snapshot.last.index);
        progress.mode = Mode::Snapshot(snapshot.last.index);
        Message::Snapshot { term: self.term, snapshot, round: self.round }
    }
}
