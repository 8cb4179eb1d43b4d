//! Ties `Election`, alone and within `Raft`, to `spec/election.lisp`.

use althing::observe::{Cause, Step};
use althing::raft::election::{Ballot, Credential, Election, LeaderChanged, Message, Role, Rules, Term};
use althing::raft::{self, Command, Raft};
use althing::{Durable, Event, Machine, NodeId, NodeSet, Op};

use super::{Mode, Recorder, node, with};

/// What a message or an output says about elections.
#[derive(Clone, Copy)]
pub(crate) enum Statement {
    Voted { voter: NodeId, term: Term, candidate: NodeId },
    Leads(Term, NodeId),
}

/// One step or call, which is given its effects in order.
pub(crate) struct Tie<'a, C, R, O> {
    after: &'a Election<C, R>,
    disk: Ballot,
    /// Whether the server has voted for itself, and has not counted that yet.
    has_stood: bool,
    /// The votes with which it has won, until it first relies on them.
    quorum: Option<NodeSet>,
    out: &'a mut O,
}

pub(crate) fn step<C: Credential, R: Rules>(step: &Step<'_, Election<C, R>>, out: &mut impl Recorder) {
    let heard = match step.cause {
        Cause::Event(Event::Message { from, message }) => statement(message, *from, step.node),
        Cause::Event(Event::Timer(_) | Event::Input(_)) | Cause::Restart => None,
    };
    let remembers = matches!(step.cause, Cause::Event(_));
    let mut tie = Tie::begin(step.before, remembers, *step.disk, heard, step.after, out);
    step.performed.iter().for_each(|op| tie.perform(op));
    if !step.crashed {
        tie.end();
    }
}

pub(crate) fn step_of_raft<T: Command, R: raft::Rules>(step: &Step<'_, Raft<T, R>>, out: &mut impl Recorder) {
    use raft::Message::{Append, AppendReply, Committed, Propose, Snapshot, TimeoutNow};
    let says = |message: &raft::Message<T>, from, to| match message {
        raft::Message::Election(message) => statement(message, from, to),
        Append { term, .. } | Committed { term, .. } | Snapshot { term, .. } | TimeoutNow { term } => {
            Some(Statement::Leads(*term, from))
        }
        AppendReply { .. } | Propose { .. } => None,
    };
    let heard = match step.cause {
        Cause::Event(Event::Message { from, message }) => says(message, *from, step.node),
        Cause::Event(Event::Timer(_) | Event::Input(_)) | Cause::Restart => None,
    };
    let remembers = matches!(step.cause, Cause::Event(_));
    let mut tie =
        Tie::begin(step.before.election(), remembers, step.disk.ballot(), heard, step.after.election(), out);
    for op in step.performed {
        match op {
            Op::Write(raft::Write::Ballot(ballot)) => tie.perform(&Op::Write(*ballot)),
            Op::Sync => tie.perform(&Op::Sync),
            Op::Send { to, message } => tie.claim(says(message, step.node, *to)),
            Op::Output(raft::Output::Leader(changed)) => tie.perform(&Op::Output(*changed)),
            Op::Write(raft::Write::Log(_)) | Op::Output(_) | Op::Arm(_) | Op::Disarm(_) => {}
        }
    }
    if !step.crashed {
        tie.claim(step.after.is_leader().then_some(Statement::Leads(step.after.term(), step.node)));
        tie.end();
    }
}

pub(crate) fn statement<C>(message: &Message<C>, from: NodeId, to: NodeId) -> Option<Statement> {
    match *message {
        Message::VoteReply { term, granted } => {
            granted.then_some(Statement::Voted { voter: from, term, candidate: to })
        }
        Message::Heartbeat { term } => Some(Statement::Leads(term, from)),
        Message::PreVote { .. } | Message::PreVoteReply { .. } => None,
        Message::RequestVote { .. } | Message::HeartbeatReply { .. } => None,
    }
}

impl<'a, C: Credential, R: Rules, O: Recorder> Tie<'a, C, R, O> {
    /// After a crash, the server does not remember what `before` knew.
    pub(crate) fn begin(
        before: &Election<C, R>,
        remembers: bool,
        disk: Ballot,
        heard: Option<Statement>,
        after: &'a Election<C, R>,
        out: &'a mut O,
    ) -> Self {
        state(Mode::Know, before, disk, out);
        if remembers {
            beliefs(Mode::Know, before, out);
        } else if disk == Ballot::default() {
            out.initial();
        }
        heard.into_iter().for_each(|it| it.record(Mode::Know, out));
        let has_stood = matches!(after.role(), Role::Candidate { .. } | Role::Leader { .. })
            && after.term() != before.term();
        let voter = if let Some(Statement::Voted { voter, .. }) = heard { Some(voter) } else { None };
        let quorum = match before.role() {
            _ if !after.is_leader() => None,
            _ if has_stood => Some(NodeSet::only(before.id())),
            Role::Candidate { votes } => Some(with(votes, voter)),
            Role::Follower { .. } | Role::PreCandidate { .. } | Role::Leader { .. } => None,
        };
        Self { after, disk, has_stood, quorum, out }
    }

    pub(crate) fn perform(&mut self, op: &Op<Election<C, R>>) {
        match op {
            Op::Write(write) => {
                self.disk.apply(write);
                self.out.act("write", &[self.disk.term.get().into(), node(self.disk.vote)]);
            }
            Op::Sync => self.out.act("sync", &[]),
            Op::Send { to, message } => self.claim(statement(message, self.after.id(), *to)),
            Op::Output(LeaderChanged { term, leader }) => {
                self.claim(leader.map(|it| Statement::Leads(*term, it)))
            }
            Op::Arm(_) | Op::Disarm(_) => {}
        }
    }

    pub(crate) fn end(mut self) {
        self.count_votes();
        beliefs(Mode::Claim, self.after, self.out);
        state(Mode::Claim, self.after, self.after.durable(), self.out);
    }

    fn claim(&mut self, statement: Option<Statement>) {
        let Some(statement) = statement else { return };
        match statement {
            Statement::Voted { .. } => self.out.act("cast", &[]),
            Statement::Leads(..) => self.count_votes(),
        }
        statement.record(Mode::Claim, self.out);
    }

    fn count_votes(&mut self) {
        if std::mem::take(&mut self.has_stood) {
            self.out.act("cast", &[]);
        }
        if let Some(quorum) = self.quorum.take() {
            self.out.act("win", &[self.after.term().get().into(), quorum.bits()]);
        }
    }
}

impl Statement {
    pub(crate) fn record(self, mode: Mode, out: &mut impl Recorder) {
        match self {
            Self::Voted { voter, term, candidate } => {
                out.fact(mode, "voted", &[node(voter), term.get().into(), node(candidate)])
            }
            Self::Leads(term, leader) => out.fact(mode, "leads", &[term.get().into(), node(leader)]),
        }
    }
}

/// Between two steps, every write is durable.
fn state<C: Credential, R: Rules>(
    mode: Mode,
    server: &Election<C, R>,
    disk: Ballot,
    out: &mut impl Recorder,
) {
    let term = disk.term.get().into();
    out.state(
        mode,
        &[node(server.id()), server.voters().all().bits(), term, node(disk.vote), term, node(disk.vote)],
    );
}

/// A user can ask in three ways who leads, and each answer counts.
pub(crate) fn beliefs<C: Credential, R: Rules>(mode: Mode, server: &Election<C, R>, out: &mut impl Recorder) {
    let by_role = match server.role() {
        Role::Follower { leader } => leader,
        Role::PreCandidate { .. } => None,
        Role::Candidate { votes } => {
            out.facts(mode, "voted", &[votes.bits(), server.term().get().into(), node(server.id())]);
            None
        }
        Role::Leader { .. } => Some(server.id()),
    };
    for leader in [by_role, server.leader(), server.is_leader().then_some(server.id())].into_iter().flatten()
    {
        Statement::Leads(server.term(), leader).record(mode, out);
    }
}
