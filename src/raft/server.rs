//! A Raft server: an election and a log (paper, Figure 2).
//!
//! This file contains the server's state, and passes each event to the right function. The functions that
//! handle log entries are in `replication.rs`. Membership, snapshots, reads, transfers and priorities
//! have their own files.
//!
//! # Hosting a server
//!
//! The manual's page `docs/library/raft-log.md` has a small host, and says how yours must store the log, apply commands,
//! answer reads, transfer snapshots and change members. [`Input`] lists the requests to a server, and [`Output`] its reports.

use crate::machine::{Event, Machine};
use crate::node::{NodeId, NodeMap};
use crate::outbox::{Effects, Outbox, Persistent, Writes};
use crate::raft::ballot::{Ballot, Term};
use crate::raft::config::Config;
use crate::raft::disk::{Disk, Write};
use crate::raft::election::{self, Election, LeaderChanged, Published, Timer};
use crate::raft::entry::{Batch, Command, Commands};
use crate::raft::log::{Log, LogWrite, Snapshot};
use crate::raft::membership::Membership;
use crate::raft::message::{Answer, Message};
use crate::raft::position::{Index, Position};
use crate::raft::progress::Reads;
use crate::raft::refusal::{Refusal, Request};
use crate::raft::rules::Rules;
use crate::relabel::Relabel;

pub use crate::raft::progress::Leading;

/// Requests from the host.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Relabel)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(rename_all = "snake_case", bound(deserialize = "T: serde::Deserialize<'de>"))
)]
#[cfg_attr(feature = "arbitrary", derive(arbitrary::Arbitrary))]
pub enum Input<T> {
    /// Replicate these commands, in this order. Propose all waiting commands together, because they travel in
    /// one message as far as the limits allow.
    ///
    /// After the step, they are the last entries of the leader's log, unless they were refused or a follower
    /// passed them on.
    Propose(#[relabel(keep)] Commands<T>),
    /// Change the membership to this one, which must not be a joint one. The change is complete when
    /// [`Raft::membership`] returns it and its entry is committed.
    Change(Membership),
    /// Transfer the leadership to this voter (thesis 3.10). Until this has succeeded or failed, the leader
    /// accepts no commands and no membership changes. To redirect the transfer, name another voter. To cancel
    /// it, name the leader. Once the voter has been asked to stand for election, both are refused with
    /// [`Refusal::Transferring`], unless you have reported it as [`Input::Unreachable`]. Then it may still win.
    Transfer(NodeId),
    /// Check that this server is still the leader, so that a read can be answered. The number identifies the
    /// request in [`Output::Read`]. Use a number again only after its answer or refusal. Otherwise, you may mistake the
    /// earlier read's answer for that of the later one, and return old data. A counter avoids this.
    Read(u64),
    /// Delete the entries up to this index. The host must have a durable state that includes them.
    Compact(Index),
    /// The log is durable up to this entry. Only needed with
    /// [`Options::write_behind`](crate::raft::Options::write_behind).
    Persisted(Position),
    /// Messages or a snapshot did not reach this server.
    Unreachable(NodeId),
}

/// Reports to the host.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(rename_all = "snake_case"))]
pub enum Output {
    /// The current term or its leader has changed.
    Leader(LeaderChanged),
    /// Every entry up to this index is committed. Apply those that you have not applied yet.
    Committed(Index),
    /// Replace the state with this snapshot, which the host has received from another server.
    Restore(Snapshot),
    /// The server is still the leader. Answer the read once you have applied the log up to `index`.
    Read {
        /// The number from [`Input::Read`].
        token: u64,
        /// The log must be applied up to this index. An older state may lack writes that were complete before
        /// the read began.
        index: Index,
    },
    /// A request was refused, for this reason. It has changed nothing, except that a transfer which was
    /// cancelled or took too long may still succeed.
    Refused(Request, Refusal),
}

/// A server of a cluster that replicates commands of type `T`.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Relabel)]
pub struct Raft<T, R = Published> {
    pub(super) config: Config<R>,
    /// Its credential is `log.last()`, and its voters are those of [`Raft::membership`].
    pub(super) election: Election<Position, R>,
    pub(super) log: Persistent<Log<T>>,
    /// The membership in use, with the index of its entry.
    pub(super) membership: (Index, Membership),
    /// `log.snapshot().last.index <= commit <= log.last().index`.
    pub(super) commit: Index,
    /// `Some` if and only if the election says that this server is the leader.
    pub(super) leading: Option<Leading>,
}

impl<T: Command, R: Rules> Machine for Raft<T, R> {
    type Config = Config<R>;
    type Durable = Disk<T>;
    type Input = Input<T>;
    type Message = Message<T>;
    type Timer = Timer;
    type Output = Output;

    fn restart(config: Config<R>, disk: Disk<T>, out: &mut Outbox<Self>) -> Self {
        Self::start(config, disk, out)
    }

    fn durable(&self) -> Disk<T> {
        Disk::from_parts(self.election.durable(), (*self.log).clone())
    }

    fn step(&mut self, event: Event<Self>, out: &mut Outbox<Self>) {
        self.handle(event, out);
    }
}

/// The server's state.
impl<T: Command, R: Rules> Raft<T, R> {
    /// The server's node number.
    pub fn id(&self) -> NodeId {
        self.config.id
    }

    /// The configuration that the server was started with.
    pub fn config(&self) -> &Config<R> {
        &self.config
    }

    /// The server's part in the election: its term, vote and role.
    pub fn election(&self) -> &Election<Position, R> {
        &self.election
    }

    /// The latest term that the server has seen.
    pub fn term(&self) -> Term {
        self.election.term()
    }

    /// The leader of the current term, if the server knows it.
    pub fn leader(&self) -> Option<NodeId> {
        self.election.leader()
    }

    /// Whether the server is the leader of the current term.
    pub fn is_leader(&self) -> bool {
        self.leading.is_some()
    }

    /// The log.
    pub fn log(&self) -> &Log<T> {
        &self.log
    }

    /// The last entry that the server knows to be committed.
    pub fn commit(&self) -> Index {
        self.commit
    }

    /// The membership in use. This is the latest one in the log, committed or not.
    pub fn membership(&self) -> Membership {
        self.membership.1
    }

    /// The index of the entry that set the membership in use.
    pub fn membership_index(&self) -> Index {
        self.membership.0
    }

    /// What the server remembers as a leader; `None` if it is not the leader.
    pub fn leading(&self) -> Option<&Leading> {
        self.leading.as_ref()
    }

    /// Whether an entry of the current term is committed. Only then does a leader know of every committed
    /// entry (thesis 6.4).
    pub fn has_committed_in_term(&self) -> bool {
        self.log.term_at(self.commit) == Some(self.term())
    }

    pub(super) fn rules(&self) -> R {
        self.config.rules
    }
}

/// The same for a machine that contains a server. It passes its own outbox.
impl<T: Command, R: Rules> Raft<T, R> {
    pub(crate) fn start(config: Config<R>, disk: Disk<T>, out: &mut impl Effects<Self>) -> Self {
        let (ballot, log) = disk.into_parts();
        let membership = log.membership_or(log.last().index, config.initial);
        let options = config.options;
        let election = election::Config::composed(config.id, membership.1.voters())
            .with_credential(log.last())
            .with_rules(config.rules)
            .with_pre_vote(options.pre_vote)
            .with_check_quorum(options.check_quorum);
        let election = Election::start(election, ballot, &mut ForPart(out));
        let commit = log.snapshot().last.index;
        Self { config, election, log: Persistent::restored(log), membership, commit, leading: None }
    }

    pub(crate) fn handle(&mut self, event: Event<Self>, out: &mut impl Effects<Self>) {
        let before = self.election.status();
        match event {
            Event::Message { from, message } => self.handle_message(from, message, out),
            Event::Timer(timer) => self.handle_timer(timer, out),
            Event::Input(input) => self.handle_input(input, out),
        }
        self.update_leadership(before, out);
        self.replicate(out);
    }
}

/// Dispatch of events.
impl<T: Command, R: Rules> Raft<T, R> {
    fn handle_message(&mut self, from: NodeId, message: Message<T>, out: &mut impl Effects<Self>) {
        if from == self.config.id {
            return self.refuse(Request::Message(from), Refusal::OwnMessage, out);
        }
        match message {
            Message::Election(message) => self.handle_election_message(from, message, out),
            Message::Append { term, prev, entries, commit, round } => {
                let answer = if self.election.heard_from_leader(from, term, &mut ForPart(out)) {
                    self.handle_append(from, prev, entries, commit, out)
                } else {
                    Some(Answer::Stale)
                };
                self.reply(from, answer, round, out);
            }
            Message::Committed { term, last } => self.handle_committed(from, term, last, out),
            Message::Snapshot { term, snapshot, round } => {
                let answer = if self.election.heard_from_leader(from, term, &mut ForPart(out)) {
                    self.handle_snapshot(from, snapshot, out)
                } else {
                    Some(Answer::Stale)
                };
                self.reply(from, answer, round, out);
            }
            Message::AppendReply { term, answer, round, priority } => {
                self.handle_append_reply(from, term, answer, round, out);
                self.note_priority(from, term, priority, out);
            }
            Message::TimeoutNow { term } => self.handle_timeout_now(from, term, out),
            Message::Propose { term, commands } => self.handle_forwarded_proposal(from, term, commands, out),
        }
    }

    fn handle_election_message(
        &mut self,
        from: NodeId,
        message: election::Message<Position>,
        out: &mut impl Effects<Self>,
    ) {
        match message {
            // Within a server, `Append` takes the place of these messages.
            election::Message::Heartbeat { .. } | election::Message::HeartbeatReply { .. } => {
                self.refuse(Request::Message(from), Refusal::BareHeartbeat, out);
            }
            election::Message::PreVote { .. }
            | election::Message::PreVoteReply { .. }
            | election::Message::RequestVote { .. }
            | election::Message::VoteReply { .. } => {
                self.election.handle_message(from, message, &mut ForPart(out));
            }
        }
    }

    fn reply(&self, to: NodeId, answer: Option<Answer>, round: u64, out: &mut impl Effects<Self>) {
        if let Some(answer) = answer {
            let priority = self.config.priority;
            out.send(to, Message::AppendReply { term: self.term(), answer, round, priority });
        }
    }

    fn handle_timer(&mut self, timer: Timer, out: &mut impl Effects<Self>) {
        if timer == Timer::Election && self.is_needed_without_vote() {
            return self.election.start_election(&mut ForPart(out));
        }
        self.election.handle_timer(timer, &mut ForPart(out));
        match timer {
            Timer::Heartbeat => self.send_heartbeats(out),
            Timer::Quorum => {
                self.end_transfer(Refusal::TimedOut, out);
                self.review_volunteers(out);
            }
            Timer::Election | Timer::Lease => {}
        }
    }

    fn handle_input(&mut self, input: Input<T>, out: &mut impl Effects<Self>) {
        match input {
            Input::Propose(commands) => self.propose(commands, out),
            Input::Change(membership) => self.change_membership(membership, out),
            Input::Transfer(to) => self.transfer_leadership(to, out),
            Input::Read(token) => self.begin_read(token, out),
            Input::Compact(index) => self.compact(index, out),
            Input::Persisted(position) => self.log_persisted(position, out),
            Input::Unreachable(node) => self.mark_unreachable(node),
        }
    }

    pub(super) fn refuse(&self, what: Request, why: Refusal, out: &mut impl Effects<Self>) {
        out.output(Output::Refused(what, why));
    }
}

/// Changes of role.
impl<T: Command, R: Rules> Raft<T, R> {
    /// Makes the server a leader, or a leader no longer, when its election has decided so.
    pub(super) fn update_leadership(&mut self, before: LeaderChanged, out: &mut impl Effects<Self>) {
        let status = self.election.status();
        self.election.tell_leader(before, &mut ForPart(out));
        let leads_on = self.election.is_leader() && status.term == before.term;
        if !leads_on && let Some(led) = self.leading.take() {
            for token in led.reads.tokens() {
                self.refuse(Request::Read(token), Refusal::NotLeader { leader: status.leader }, out);
            }
        }
        if self.election.is_leader() && self.leading.is_none() {
            self.become_leader(out);
        }
    }

    /// Paper 5.3 and thesis 6.4: a new leader knows nothing about its followers. It begins its term with an
    /// entry that contains no command.
    fn become_leader(&mut self, out: &mut impl Effects<Self>) {
        let last = self.log.last().index;
        // Its ballot is on the disk, and so is everything that was written before.
        self.leading = Some(Leading {
            followers: NodeMap::new(),
            durable: last,
            transfer: None,
            handed_over: false,
            reads: Reads::default(),
            volunteers: NodeMap::new(),
        });
        self.update_followers(out);
        self.append_as_leader(Batch::Noop, out);
    }
}

/// The server's outbox, as its log and its election see it. It drops heartbeats and their timer: the server sends
/// `Append` instead, and to learners as well.
pub(super) struct ForPart<'a, T: Command, R: Rules>(pub(super) &'a mut dyn Effects<Raft<T, R>>);

impl<T: Command, R: Rules> Writes<Ballot> for ForPart<'_, T, R> {
    fn write(&mut self, ballot: Ballot) {
        self.0.write(Write::Ballot(ballot));
    }

    fn barrier(&mut self) {
        self.0.barrier();
    }
}

impl<T: Command, R: Rules> Writes<LogWrite<T>> for ForPart<'_, T, R> {
    fn write(&mut self, write: LogWrite<T>) {
        self.0.write(Write::Log(write));
    }

    fn write_behind(&mut self, write: LogWrite<T>) {
        self.0.write_behind(Write::Log(write));
    }

    fn barrier(&mut self) {
        self.0.barrier();
    }
}

impl<T: Command, R: Rules> Effects<Election<Position, R>> for ForPart<'_, T, R> {
    fn send(&mut self, to: NodeId, message: election::Message<Position>) {
        match message {
            election::Message::Heartbeat { .. } | election::Message::HeartbeatReply { .. } => {}
            election::Message::PreVote { .. }
            | election::Message::PreVoteReply { .. }
            | election::Message::RequestVote { .. }
            | election::Message::VoteReply { .. } => self.0.send(to, Message::Election(message)),
        }
    }

    fn arm(&mut self, timer: Timer) {
        if timer != Timer::Heartbeat {
            self.0.arm(timer);
        }
    }

    fn disarm(&mut self, timer: Timer) {
        self.0.disarm(timer);
    }

    fn output(&mut self, changed: LeaderChanged) {
        self.0.output(Output::Leader(changed));
    }
}
