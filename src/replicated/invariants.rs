//! What must hold while replicas run, whatever the machine does.
//!
//! These invariants are made for audits of real runs. They need little time and memory however long a run is, and they
//! hold even if its beginning, or a server, was not seen. The model `replicated` explores more. To test a host of your own,
//! see [what it must report](crate::observe#what-a-host-must-report).
//!
//! | invariant | source | looks at |
//! |---|---|---|
//! | `VoteOnce`, `Monotonic`, `PersistBeforeSend` | those of the [election](crate::raft::election::invariants) | one step |
//! | [`answers_wait`] | [`Rules::effects_wait_for`], [`Rules::must_ask`] | one step |
//! | [`remembers`] | the contract of [`Machine`](crate::Machine) | a restart |
//! | [`election_safety`], [`leader_completeness`], [`state_machine_safety`] | paper, Figure 3 | the past |
//! | [`committed_on_quorum`] | paper 5.3 | the past |

use alloc::collections::BTreeMap;
use alloc::vec::Vec;
use core::ops::Bound::{Excluded, Unbounded};

use crate::machine::Event;
use crate::node::{NodeId, NodeMap};
use crate::observe::{Cause, History, Step};
use crate::outbox::Op;
use crate::quorum::Voters;
use crate::raft::election::invariants::{self as election, is_majority};
use crate::raft::election::{self as elections, Election};
use crate::raft::invariants::{Member, log_matching, message_of_election};
use crate::raft::{self, Answer, Command, Index, Position, Raft, Term};
use crate::replicated::message::{Input, Message, Output, Timer};
use crate::replicated::replica::{Replicable, Replicated};
use crate::replicated::rules::Rules;

/// An invariant of single steps.
pub type OfStep<M, R> = fn(&Step<'_, Replicated<M, R>>) -> bool;

/// The invariants of single steps, with names that explain them.
pub fn of_steps<M: Replicable, R: Rules>() -> [(&'static str, OfStep<M, R>); 5] {
    [
        ("VoteOnce: a server votes once in each term", |step| of_election(step, election::vote_once)),
        ("Monotonic: terms never go back", |step| of_election(step, election::monotonic)),
        ("PersistBeforeSend: a server sends only what it has on its disk", |step| {
            of_election(step, election::persist_before_send)
        }),
        ("AnswersWait: a leader asks the others before it answers", answers_wait),
        ("Remembers: after a restart, a server still has its vote and its log", remembers),
    ]
}

/// The invariants of the past, with names that explain them.
pub const OF_PAST: [(&str, fn(&Past) -> bool); 4] = [
    ("ElectionSafety: each term has at most one leader", election_safety),
    ("LeaderCompleteness: a new leader has everything that was committed", leader_completeness),
    ("StateMachineSafety: all servers commit the same entries", state_machine_safety),
    ("CommittedOnQuorum: a majority has everything that was committed", committed_on_quorum),
];

/// The step that asks the machine something releases no answer, because first the other voters must have the writes, or
/// confirm that this replica still leads.
pub fn answers_wait<M: Replicable, R: Rules>(step: &Step<'_, Replicated<M, R>>) -> bool {
    let asks = match &step.cause {
        Cause::Event(Event::Input(Input::Machine(_))) => true,
        Cause::Event(Event::Message { message: Message::Machine(_), .. }) => true,
        Cause::Event(_) | Cause::Restart => false,
    };
    let voters = step.before.raft().membership().voters().all();
    let answers = |op: &Op<Replicated<M, R>>| match op {
        Op::Output(Output::Machine(_)) | Op::Send { message: Message::Machine(_), .. } => true,
        Op::Output(_) | Op::Send { .. } | Op::Write(_) | Op::Sync | Op::Arm(_) | Op::Disarm(_) => false,
    };
    !asks || voters.without(step.node).is_empty() || !step.performed.iter().any(answers)
}

/// After a restart, a replica still has its vote, its state and the entries of its log. If it has lost a few of them, they
/// were replaced by those of a later leader.
pub fn remembers<M: Replicable, R: Rules>(step: &Step<'_, Replicated<M, R>>) -> bool {
    if let Cause::Event(_) = step.cause {
        return true;
    }
    let (disk, replica) = (step.disk, step.after);
    let (known, election) = (disk.raft.ballot(), replica.raft.election());
    let has_vote = known.vote.is_none() || election.vote() == known.vote || election.term() > known.term;
    let (known_state, state) = (&disk.saved.state, &replica.saved.state);
    let logs = [&step.before.raft, &replica.raft].map(|server| Member { server, disk: &disk.raft });
    has_vote
        && election.term() >= known.term
        && replica.raft.log().last() >= disk.raft.log().last()
        && (known_state.index() != state.index() || known_state == state)
        && log_matching(&logs)
}

/// Election Safety (Figure 3): each term has at most one leader, ever.
pub fn election_safety(past: &Past) -> bool {
    !past.is_split
}

/// Leader Completeness (Figure 3): a new leader has everything that earlier ones have committed.
pub fn leader_completeness(past: &Past) -> bool {
    !past.is_incomplete
}

/// State Machine Safety (Figure 3): no two replicas commit different entries at the same index.
pub fn state_machine_safety(past: &Past) -> bool {
    !past.is_contradicted
}

/// Paper 5.3: what a leader commits is on the disks of a majority, and stays there.
pub fn committed_on_quorum(past: &Past) -> bool {
    !past.is_scattered
}

/// What has happened, as far as the invariants need it. It grows only with the number of elections.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Past {
    /// The leader of each term, and the last entry that it has committed.
    leaders: BTreeMap<Term, (NodeId, Position)>,
    /// The first and the last committed entry of each term.
    committed: BTreeMap<Term, (Index, Index)>,
    /// The last entry in the log of each replica.
    last: NodeMap<Position>,
    /// The latest entry that a leader has committed, and the voters that had to agree.
    latest: Option<(Position, Voters)>,
    is_split: bool,
    is_incomplete: bool,
    is_contradicted: bool,
    is_scattered: bool,
}

impl<M: Replicable, R: Rules> History<Replicated<M, R>> for Past {
    fn observe(&mut self, step: &Step<'_, Replicated<M, R>>) {
        let (before, after) = (step.before.raft(), step.after.raft());
        self.last.insert(step.node, after.log().last());
        // If a replica says that it has more than was seen, a part of its recording is missing.
        if let Cause::Event(Event::Message { from, message: Message::Raft(message) }) = &step.cause
            && let raft::Message::AppendReply { answer: Answer::Matches(index), .. } = message
            && self.last.get(*from).is_some_and(|last| last.index < *index)
        {
            self.last.remove(*from);
        }
        // A server on its own commits in memory before its disk has the entry. It may crash in between, and `remembers` covers
        // it.
        if after.membership().voters().all().without(step.node).is_empty() {
            return;
        }
        if after.is_leader() && !(before.is_leader() && before.term() == after.term()) {
            self.elect(after);
        }
        if after.commit() > before.commit() {
            self.commit(after, before.commit());
        }
        if matches!(step.cause, Cause::Restart) {
            self.count();
        }
    }
}

impl Past {
    /// A replica has become the leader of its term.
    fn elect<T: Command>(&mut self, leader: &Raft<T>) {
        let (term, id, log) = (leader.term(), leader.id(), leader.log());
        self.is_split |= self.leaders.get(&term).is_some_and(|(other, _)| *other != id);
        let earlier = self.leaders.range(..term).map(|(_, (_, committed))| *committed).max();
        let has = |entry: Position| entry.index <= log.snapshot().last.index || log.contains(entry);
        self.is_incomplete |= !earlier.is_none_or(has);
        self.leaders.entry(term).or_insert((id, Position::default()));
    }

    /// A replica has committed the entries after `before`.
    fn commit<T: Command>(&mut self, server: &Raft<T>, before: Index) {
        let (log, commit) = (server.log(), server.commit());
        let mut index = before.next().max(log.snapshot().last.index);
        while index <= commit {
            let Some(term) = log.term_at(index) else { break };
            // Usually, all of them are from one term.
            let last = if log.term_at(commit) == Some(term) { commit } else { index };
            self.add(term, index, last);
            index = last.next();
        }
        if server.is_leader() {
            let last = Position::new(log.term_at(commit).unwrap_or_default(), commit);
            self.leaders.insert(server.term(), (server.id(), last));
            if self.latest.is_none_or(|(latest, _)| last > latest) {
                self.latest = Some((last, server.membership().voters()));
                self.count();
            }
        }
    }

    /// These entries of a term are committed. Those of earlier terms come before them, and those of later terms after.
    fn add(&mut self, term: Term, first: Index, last: Index) {
        let range = self.committed.entry(term).or_insert((first, last));
        *range = (range.0.min(first), range.1.max(last));
        let (first, last) = *range;
        let earlier = self.committed.range(..term).next_back();
        let later = self.committed.range((Excluded(term), Unbounded)).next();
        self.is_contradicted |= earlier.is_some_and(|(_, (_, end))| *end >= first);
        self.is_contradicted |= later.is_some_and(|(_, (begin, _))| *begin <= last);
    }

    /// Counts the replicas that have the latest committed entry, or may have it because they were never seen. A log whose last
    /// entry is at least as late contains it (paper 5.4.1).
    fn count(&mut self) {
        let Some((latest, voters)) = self.latest else { return };
        let has = |node: &NodeId| self.last.get(*node).is_none_or(|last| *last >= latest);
        self.is_scattered |= !is_majority(voters.all().iter().filter(has).collect(), voters);
    }
}

/// Shows a step as one of the election. If the server within the replica doesn't see the event, it looks like an input.
fn of_election<M: Replicable, R: Rules>(
    step: &Step<'_, Replicated<M, R>>,
    holds: impl Fn(&Step<'_, Election<Position>>) -> bool,
) -> bool {
    let other = || Event::Input(elections::Input::Advance(step.after.raft().log().last()));
    let event = match &step.cause {
        Cause::Event(Event::Message { from, message }) => {
            let message = message_of(message);
            Some(message.map_or_else(other, |message| Event::Message { from: *from, message }))
        }
        Cause::Event(Event::Timer(Timer::Raft(timer))) => Some(Event::Timer(*timer)),
        Cause::Event(Event::Timer(Timer::Machine(..)) | Event::Input(_)) => Some(other()),
        Cause::Restart => None,
    };
    let op = |op: &Op<Replicated<M, R>>| match op {
        Op::Write(crate::replicated::Write::Raft(raft::Write::Ballot(ballot))) => Some(Op::Write(*ballot)),
        Op::Send { to, message } => Some(Op::Send { to: *to, message: message_of(message)? }),
        Op::Sync => Some(Op::Sync),
        Op::Write(_) | Op::Arm(_) | Op::Disarm(_) | Op::Output(_) => None,
    };
    let performed: Vec<_> = step.performed.iter().filter_map(op).collect();
    holds(&Step {
        node: step.node,
        cause: event.as_ref().map_or(Cause::Restart, Cause::Event),
        before: step.before.raft().election(),
        disk: &step.disk.raft.ballot(),
        performed: &performed,
        after: step.after.raft().election(),
        crashed: step.crashed,
    })
}

fn message_of<M: Replicable>(message: &Message<M>) -> Option<elections::Message<Position>> {
    match message {
        Message::Raft(message) => Some(message_of_election(message)),
        Message::Machine(_) | Message::Part { .. } | Message::Received { .. } => None,
    }
}
