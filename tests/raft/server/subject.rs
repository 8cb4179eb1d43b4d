//! The server under test, and shorthand for messages, inputs and disks.

use althing::raft::invariants::ordering;
use althing::raft::{
    Answer, Ballot, Batch, Commands, Config, Disk, Entries, Index, Input, Log, LogWrite, Membership, Message,
    Options, Output, Position, Progress, Raft, Refusal, Request, Snapshot, Term, Timer, Write, election,
};
use althing::{Durable, NodeSet, Op};
pub(crate) use althing_test_support::cluster::{node, nodes};
use althing_test_support::subject;
use easy_ext::ext;

pub(crate) type Server = Raft<u8>;

pub(crate) type Subject = subject::Subject<Server, LogChecks>;

/// Checks that each write fits the disk, and that the server's log, commit index and election agree.
pub(crate) struct LogChecks;

impl subject::Checks<Server> for LogChecks {
    fn write(disk: &mut Disk<u8>, write: &Write<u8>) {
        disk.replay(write).expect("every write fits the disk");
    }

    fn check(server: &Server) {
        assert!(ordering(server), "{server:?}");
    }
}

pub(crate) fn at(term: u64, index: u64) -> Position {
    Position::new(Term::new(term), Index::new(index))
}

pub(crate) fn index(number: u64) -> Index {
    Index::new(number)
}

pub(crate) fn ballot(term: u64, vote: Option<u8>) -> Ballot {
    Ballot { term: Term::new(term), vote: vote.map(node) }
}

pub(crate) fn members(voters: &[u8], learners: &[u8]) -> Membership {
    Membership::new(nodes(voters), nodes(learners)).expect("a valid membership")
}

/// The joint membership between these two.
pub(crate) fn joint(old: &[u8], new: &[u8], learners: &[u8]) -> Membership {
    members(old, &[]).towards(members(new, learners))
}

/// The paper's algorithm, without the thesis' pre-vote and check-quorum.
pub(crate) const PLAIN: Options = Options {
    pre_vote: false,
    check_quorum: false,
    prompt_commit: true,
    forward: false,
    write_behind: false,
};

/// Server 0 of a cluster of this size.
pub(crate) fn plain(size: u8) -> Config {
    let all = Membership::new(NodeSet::first(size), NodeSet::EMPTY).expect("a valid membership");
    Config::new(node(0), all).with_options(PLAIN)
}

/// A disk with one entry for each of these terms: the entry at index `i` is command `i`.
pub(crate) fn disk(term: u64, entries: &[u64]) -> Disk<u8> {
    let mut log = Log::default();
    for (after, entry) in (0..).zip(entries) {
        log.apply(&adds(after, *entry, &[after as u8 + 1]));
    }
    Disk::new(ballot(term, None), log).expect("a valid disk")
}

pub(crate) fn commands(commands: &[u8]) -> Batch<u8> {
    Batch::Commands(commands.iter().copied().collect())
}

pub(crate) fn adds(after: u64, term: u64, added: &[u8]) -> LogWrite<u8> {
    LogWrite::Append { after: index(after), term: Term::new(term), batch: commands(added) }
}

pub(crate) fn writes(after: u64, term: u64, batch: Batch<u8>) -> Write<u8> {
    Write::Log(LogWrite::Append { after: index(after), term: Term::new(term), batch })
}

/// An `Append` with these commands as entries of term `of`, or without entries if there are no commands.
pub(crate) fn append(term: u64, prev: Position, of: u64, added: &[u8], commit: u64) -> Message<u8> {
    let entries = (!added.is_empty()).then(|| Entries { term: Term::new(of), batch: commands(added) });
    Message::Append { term: Term::new(term), prev, entries, commit: index(commit), round: 0 }
}

pub(crate) fn append_batch(term: u64, prev: Position, batch: Batch<u8>, commit: u64) -> Message<u8> {
    let entries = Some(Entries { term: Term::new(term), batch });
    Message::Append { term: Term::new(term), prev, entries, commit: index(commit), round: 0 }
}

pub(crate) fn committed(term: u64, last: Position) -> Message<u8> {
    Message::Committed { term: Term::new(term), last }
}

pub(crate) fn reply(term: u64, answer: Answer) -> Message<u8> {
    reply_in(term, answer, 0)
}

pub(crate) fn reply_in(term: u64, answer: Answer, round: u64) -> Message<u8> {
    Message::AppendReply { term: Term::new(term), answer, round, priority: 0 }
}

pub(crate) fn matches(up_to: u64) -> Answer {
    Answer::Matches(index(up_to))
}

pub(crate) fn lacks(prev: u64, hint: Position) -> Answer {
    Answer::Lacks { prev: index(prev), hint }
}

pub(crate) fn snapshot(last: Position, membership: Membership) -> Snapshot {
    Snapshot { last, membership }
}

pub(crate) fn offer(term: u64, snapshot: Snapshot) -> Message<u8> {
    Message::Snapshot { term: Term::new(term), snapshot, round: 0 }
}

pub(crate) fn vote_reply(term: u64) -> Message<u8> {
    Message::Election(election::Message::VoteReply { term: Term::new(term), granted: true })
}

pub(crate) fn request_vote(term: u64, credential: Position, transfer: bool) -> Message<u8> {
    Message::Election(election::Message::RequestVote { term: Term::new(term), credential, transfer })
}

pub(crate) fn propose(added: &[u8]) -> Input<u8> {
    Input::Propose(added.iter().copied().collect::<Commands<u8>>())
}

#[ext(SubjectExt)]
pub(crate) impl Subject {
    /// A follower with an empty disk.
    fn new(config: Config) -> Self {
        Self::restart(config, Disk::default())
    }

    /// A server that starts with this disk and is elected leader of the next term, by the smallest
    /// majority of the lowest voters. It has appended its no-op.
    fn elected(config: Config, disk: Disk<u8>) -> Self {
        let mut subject = Self::restart(config, disk);
        subject.expire(Timer::Election);
        let term = subject.term();
        for voter in subject.machine.membership().voters().all().without(config.id()) {
            if !subject.machine.is_leader() {
                subject.hear(voter.get() as u8, vote_reply(term));
            }
        }
        assert!(subject.machine.is_leader());
        subject
    }

    /// The leader of term 1. All members have its first entry.
    fn leader(config: Config) -> Self {
        let mut subject = Self::elected(config, Disk::default());
        for follower in subject.machine.membership().all().without(config.id()) {
            subject.hear(follower.get() as u8, reply(1, matches(1)));
        }
        subject
    }

    fn term(&self) -> u64 {
        self.machine.term().get()
    }

    fn commit(&self) -> u64 {
        self.machine.commit().get()
    }

    fn last(&self) -> Position {
        self.machine.log().last()
    }

    /// The terms of all entries that are not compacted.
    fn terms(&self) -> Vec<u64> {
        let log = self.machine.log();
        let (first, last) = (log.snapshot().last.index.next().get(), log.last().index.get());
        let term = |number| log.term_at(index(number)).expect("there is an entry at this index").get();
        (first..=last).map(term).collect()
    }

    /// The commands in the log, with their indexes.
    fn entries(&self) -> Vec<(u64, u8)> {
        let all = self.machine.log().commands(Index::default(), Index::LIMIT);
        all.map(|(index, command)| (index.get(), *command)).collect()
    }

    fn progress(&self, of: u8) -> Progress {
        let leading = self.machine.leading().expect("the server leads");
        *leading
            .followers()
            .find(|(follower, _)| follower.get() as u8 == of)
            .expect("there is a follower with this number")
            .1
    }

    /// Asserts that the last event was refused for this reason and had no other effect.
    #[track_caller]
    fn refused(&self, what: Request, why: Refusal) {
        assert_eq!(self.ops, [Op::Output(Output::Refused(what, why))]);
    }
}

/// The answers among these messages.
pub(crate) fn answers(sent: &[(u8, Message<u8>)]) -> Vec<Answer> {
    let answer = |message: &Message<u8>| match message {
        Message::AppendReply { answer, .. } => Some(*answer),
        Message::Election(_)
        | Message::Append { .. }
        | Message::Committed { .. }
        | Message::Snapshot { .. }
        | Message::TimeoutNow { .. }
        | Message::Propose { .. } => None,
    };
    sent.iter().filter_map(|(_, message)| answer(message)).collect()
}
