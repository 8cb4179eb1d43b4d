//! Ties `Raft` to `spec/log.lisp`. The checker shows a late write in the step in which it becomes durable.

use althing::observe::{Cause, Step};
use althing::raft::election::{self, Role};
use althing::raft::{
    Answer, Batch, Disk, Entries, Index, Log, LogWrite, Message, Output, Position, Raft, Rules, Term, Write,
};
use althing::{Durable, Event, NodeId, NodeSet, Op};

use super::{Mode, Recorder, node, with};

const ROOT: u128 = 0;
/// What an entry without a command carries.
const NO_COMMAND: u128 = 1 << u8::BITS;

struct Tie<'a, R, O> {
    before: &'a Raft<u8, R>,
    after: &'a Raft<u8, R>,
    message: Option<(NodeId, &'a Message<u8>)>,
    disk: Disk<u8>,
    has_caught_up: bool,
    /// The highest commit index that this step has justified.
    commit: Index,
    out: &'a mut O,
}

pub(crate) fn step<R: Rules>(step: &Step<'_, Raft<u8, R>>, out: &mut impl Recorder) {
    // A crash first shows the late writes that survive it, and then the restart, which knows only the disk.
    let is_restart = matches!(step.cause, Cause::Restart) && !step.crashed;
    let before = if is_restart { step.after } else { step.before };
    state(Mode::Know, before, !is_restart, step.disk, out);
    if is_restart && *step.disk == Disk::default() {
        out.initial();
    } else {
        disk_facts(Mode::Know, step.node, step.disk, out);
    }
    if !is_restart {
        memory_facts(Mode::Know, before, out);
    }
    let message = if let Cause::Event(Event::Message { from, message }) = step.cause {
        Some((*from, message))
    } else {
        None
    };
    message.into_iter().for_each(|(from, message)| message_facts(Mode::Know, message, from, step.node, out));
    out.act("read-log", &[number(before.log().last())]);
    let disk = step.disk.clone();
    let mut tie =
        Tie { before, after: step.after, message, disk, has_caught_up: false, commit: before.commit(), out };
    step.performed.iter().for_each(|op| tie.perform(op));
    tie.catch_up();
    disk_facts(Mode::Claim, step.node, &tie.disk, tie.out);
    if step.crashed || !step.after.is_leader() && votes(step.after).is_none() {
        tie.out.act("resign", &[]);
    }
    if !step.crashed {
        memory_facts(Mode::Claim, step.after, tie.out);
    }
    state(Mode::Claim, step.after, !step.crashed, &tie.disk, tie.out);
}

impl<R: Rules, O: Recorder> Tie<'_, R, O> {
    fn perform(&mut self, op: &Op<Raft<u8, R>>) {
        if !matches!(op, Op::Write(Write::Ballot(_))) {
            self.catch_up();
        }
        match op {
            Op::Write(write) => self.write(write),
            Op::Send { to, message } => {
                if let Message::AppendReply { answer: Answer::Matches(index), .. } = message {
                    self.out.act("ack", &[at(self.after.log(), *index)]);
                }
                message_facts(Mode::Claim, message, self.after.id(), *to, self.out);
            }
            Op::Output(Output::Committed(index)) => self.commit(*index),
            Op::Output(Output::Restore(snapshot)) => {
                self.out.fact(Mode::Claim, "committed", &[term(self.after.term()), number(snapshot.last)]);
            }
            Op::Output(_) | Op::Sync | Op::Arm(_) | Op::Disarm(_) => {}
        }
    }

    fn write(&mut self, write: &Write<u8>) {
        let old = self.disk.clone();
        self.disk.apply(write);
        let mut store = |new: Position| self.out.act("store", &[number(new), at(old.log(), new.index)]);
        match write {
            Write::Ballot(ballot) => {
                if ballot.term != old.ballot().term {
                    self.out
                        .act("enter", &[term(ballot.term), (ballot.vote == Some(self.after.id())).into()]);
                }
                let credential = match self.message {
                    Some((_, Message::Election(election::Message::RequestVote { credential, .. }))) => {
                        *credential
                    }
                    _ => old.log().last(),
                };
                ballot
                    .vote
                    .into_iter()
                    .for_each(|it| self.out.act("vote-for", &[node(it), number(credential)]));
            }
            Write::Log(LogWrite::Append { after, term, batch }) => {
                (1..=batch.len()).for_each(|count| store(Position::new(*term, after.plus(count))));
            }
            Write::Log(LogWrite::Install(snapshot)) => store(snapshot.last),
            Write::Log(LogWrite::Compact(_)) => {}
        }
    }

    /// Takes the actions that need no write, as soon as the step's term is durable.
    fn catch_up(&mut self) {
        let Self { before, after, .. } = *self;
        if self.disk.ballot().term != after.term() || std::mem::replace(&mut self.has_caught_up, true) {
            return;
        }
        if after.is_leader() {
            if !before.is_leader() {
                let earlier = votes(before).unwrap_or(NodeSet::only(after.id()));
                self.out.act("win", &[with(earlier, self.message.map(|it| it.0)).bits()]);
            }
            for index in indexes(after.log()).filter(|index| *index > before.log().last().index) {
                self.out.act("create", &[at(after.log(), index), command(after.log(), index)]);
            }
        }
        if let Some((_, Message::Append { prev, commit, .. })) = self.message {
            self.out.act("match-leader", &[number(*prev)]);
            self.out.act("learn", &[commit.get().into()]);
        }
        self.out.act("rely-on", &[at(before.log(), before.commit())]);
        self.out.act("read-leader", &[]);
    }

    fn commit(&mut self, index: Index) {
        let position = at(self.after.log(), index);
        if let Some(leading) = self.after.leading().filter(|_| index > self.commit) {
            let own = self.disk.log().last();
            self.out.act("ack", &[number(own)]);
            let acks = leading
                .followers()
                .map(|(id, progress)| (id, progress.matched))
                .chain([(self.after.id(), own.index)]);
            let mut quorum = NodeSet::EMPTY;
            for (id, matched) in acks.filter(|(_, matched)| *matched >= index) {
                self.out.act("count-ack", &[node(id), matched.get().into()]);
                quorum = quorum.with(id);
            }
            self.out.act("commit", &[position, quorum.bits()]);
            self.out.act("rely-on", &[position]);
            self.commit = index;
        }
        self.out.fact(Mode::Claim, "committed", &[term(self.after.term()), position]);
    }
}

fn state<R: Rules>(mode: Mode, server: &Raft<u8, R>, is_up: bool, disk: &Disk<u8>, out: &mut impl Recorder) {
    let stands = is_up && votes(server).is_some();
    let leads = is_up && server.is_leader();
    let identity = [node(server.id()), server.membership().voters().all().bits()];
    let durable = [term(disk.ballot().term), node(disk.ballot().vote), number(disk.log().last())];
    let volatile = [stands.into(), leads.into(), if leads { number(server.log().last()) } else { ROOT }];
    out.state(mode, &[&identity[..], &durable, &volatile].concat());
}

fn disk_facts(mode: Mode, id: NodeId, disk: &Disk<u8>, out: &mut impl Recorder) {
    let ballot = disk.ballot();
    log_facts(mode, disk.log(), ballot.term, out);
    ballot
        .vote
        .into_iter()
        .for_each(|vote| out.fact(mode, "voted", &[node(id), term(ballot.term), node(vote)]));
}

fn memory_facts<R: Rules>(mode: Mode, server: &Raft<u8, R>, out: &mut impl Recorder) {
    let now = term(server.term());
    log_facts(mode, server.log(), server.term(), out);
    out.fact(mode, "committed", &[now, at(server.log(), server.commit())]);
    votes(server)
        .into_iter()
        .for_each(|votes| out.facts(mode, "voted", &[votes.bits(), now, node(server.id())]));
    let followers = server.leading().into_iter().flat_map(|leading| leading.followers());
    for (id, progress) in followers.filter(|(_, progress)| progress.matched > Index::default()) {
        out.fact(mode, "acked", &[node(id), now, progress.matched.get().into()]);
    }
}

fn log_facts(mode: Mode, log: &Log<u8>, now: Term, out: &mut impl Recorder) {
    let snapshot = number(log.snapshot().last);
    out.fact(mode, "committed", &[term(now), snapshot]);
    for position in [ROOT, snapshot].into_iter().chain(indexes(log).map(|index| at(log, index))) {
        out.fact(mode, "prefix", &[position, number(log.last())]);
    }
    indexes(log).for_each(|index| out.fact(mode, "carries", &[at(log, index), command(log, index)]));
}

fn message_facts(mode: Mode, message: &Message<u8>, from: NodeId, to: NodeId, out: &mut impl Recorder) {
    let now = term(message.term());
    match message {
        Message::Election(election::Message::RequestVote { credential, .. }) => {
            out.fact(mode, "asked", &[node(from), now, number(*credential)]);
        }
        Message::Election(election::Message::VoteReply { granted: true, .. }) => {
            out.fact(mode, "voted", &[node(from), now, node(to)])
        }
        Message::Append { prev, entries, commit, .. } => {
            [ROOT, number(*prev)].into_iter().for_each(|position| out.fact(mode, "owns", &[now, position]));
            out.fact(mode, "decided", &[now, commit.get().into()]);
            let Some(Entries { term, batch }) = entries else { return };
            for offset in 0..batch.len() {
                let position = number(Position::new(*term, prev.index.plus(offset + 1)));
                let command =
                    if let Batch::Commands(all) = batch { all[offset as usize].into() } else { NO_COMMAND };
                out.fact(mode, "owns", &[now, position]);
                out.fact(mode, "carries", &[position, command]);
            }
        }
        Message::AppendReply { answer: Answer::Matches(index), .. } => {
            out.fact(mode, "acked", &[node(from), now, index.get().into()])
        }
        Message::Committed { last, .. }
        | Message::Snapshot { snapshot: althing::raft::Snapshot { last, .. }, .. } => {
            [ROOT, number(*last)].into_iter().for_each(|position| out.fact(mode, "owns", &[now, position]));
            out.fact(mode, "committed", &[now, number(*last)]);
        }
        Message::Election(_)
        | Message::AppendReply { .. }
        | Message::TimeoutNow { .. }
        | Message::Propose { .. } => {}
    }
}

fn votes<R: Rules>(server: &Raft<u8, R>) -> Option<NodeSet> {
    if let Role::Candidate { votes } = server.election().role() { Some(votes) } else { None }
}

/// The entries after the snapshot.
fn indexes(log: &Log<u8>) -> impl Iterator<Item = Index> {
    (log.snapshot().last.index.get() + 1..=log.last().index.get()).map(Index::new)
}

fn command(log: &Log<u8>, index: Index) -> u128 {
    log.commands(index.previous(), index).next().map_or(NO_COMMAND, |(_, command)| (*command).into())
}

/// An index that the log lacks gets term 0, in which nothing is created.
fn at(log: &Log<u8>, index: Index) -> u128 {
    number(Position::new(log.term_at(index).unwrap_or_default(), index))
}

/// The halves are the fields `term-of` and `index-of`.
fn number(position: Position) -> u128 {
    term(position.term) << u64::BITS | u128::from(position.index.get())
}

fn term(term: Term) -> u128 {
    term.get().into()
}
