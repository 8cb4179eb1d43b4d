//! The invariants of a replicated log, named as in the papers.
//!
//! The checker, the simulation, the property tests, the fuzzer and the trace validator all call these
//! functions. None of them uses the machine's own rules. Otherwise, a wrong rule could hide its own mistake.
//! The [invariants of the election](crate::raft::election::invariants) also hold within a server:
//! [`of_election`] applies them. To test a host of your own, see [what it must report](crate::observe#what-a-host-must-report).
//!
//! | invariant | source | looks at |
//! |---|---|---|
//! | [`election_safety`] | paper, Figure 3 | the past |
//! | [`leader_is_elected`] | paper 5.2 | all servers and the past |
//! | [`pre_vote_earned`] | thesis 9.6 | the past |
//! | [`leader_append_only`] | paper, Figure 3 | one step |
//! | [`log_matching`] | paper, Figure 3 | all servers |
//! | [`leader_completeness`] | paper, Figure 3 | all servers and the past |
//! | [`state_machine_safety`] | paper, Figure 3 | all servers and the past |
//! | [`committed_on_quorum`] | paper 5.3, thesis 4.3 | all disks and the past |
//! | [`commits_own_term`] | paper 5.4.2 | one step |
//! | [`monotonic`] | paper, Figure 2 | one step |
//! | [`ordering`] | paper, Figure 2 | one server |
//! | [`persist_before_send`] | paper, Figure 2 | one step |
//! | [`progress`] | paper, Figure 2 (matchIndex, nextIndex) | all servers and disks |
//! | [`membership_in_log`], [`membership_path`] | paper 6, thesis 4 | one server, all servers and the past |
//! | [`members_stand`] | thesis 4.2.2, 4.3 | one step |
//! | [`snapshot_is_exact`] | paper 7 | one step |
//! | [`journal_is_readable`] | what the host relies on | one step |
//! | [`created_by_leader`] | paper 5.3 | all servers and the past |
//! | [`leads_on`] | paper 5.1, thesis 4.2.2, 6.2 | one step |
//! | [`heartbeats_reach_all`], [`heartbeat_reassures`] | paper 5.2 | one step |
//! | [`leader_is_voter`] | thesis 4.2.2 | one server |
//! | [`leaves_successor`] | thesis 3.10, 4.2.2 | one step |
//! | [`hands_over_all`], [`quiet_transfer`] | thesis 3.10 | one step |
//! | [`linearizable_read`] | paper 8, thesis 6.4 | the past |
//! | [`read_asks_anew`] | thesis 6.4 | one step |
//! | [`tells_leader`], [`refuses_with_reason`] | what the host relies on | one step |
//! | [`timers_run`] | the [table of timers](crate::raft::election#timers) | one server and its timers |
//! | [`no_surprise`] | the contract of [`Machine`] | one step |

mod chronicle;
mod leader;
mod within;

pub use chronicle::{Chronicle, Committed};
pub use leader::{
    created_by_leader, hands_over_all, heartbeats_reach_all, leader_is_voter, leads_on, leaves_successor,
    quiet_transfer,
};
#[cfg(feature = "replicated")]
pub(crate) use within::message_of_election;
pub use within::of_election;

use crate::machine::{Event, Machine};
use crate::node::NodeSet;
use crate::observe::{Cause, Step};
use crate::outbox::{Op, Outbox};
use crate::quorum::Voters;
use crate::raft::disk::{Disk, Write};
use crate::raft::election::{self, Timer, invariants::is_majority};
use crate::raft::entry::{Batch, Command};
use crate::raft::log::{Log, LogWrite, Snapshot};
use crate::raft::membership::Membership;
use crate::raft::message::{Answer, Message};
use crate::raft::position::{Index, Position};
use crate::raft::progress::Mode;
use crate::raft::refusal::Refusal;
use crate::raft::rules::Rules;
use crate::raft::server::{Output, Raft};

/// A server and its disk.
#[derive(Debug)]
pub struct Member<'a, T, R> {
    /// The server.
    pub server: &'a Raft<T, R>,
    /// What is on its disk.
    pub disk: &'a Disk<T>,
}

impl<T, R> Clone for Member<'_, T, R> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<T, R> Copy for Member<'_, T, R> {}

/// Election Safety (Figure 3): each term has at most one leader, ever.
pub fn election_safety(chronicle: &Chronicle) -> bool {
    election::invariants::election_safety(chronicle.elections())
}

/// If a server follows a leader, that leader was elected in this term (5.2).
pub fn leader_is_elected<T: Command, R: Rules>(members: &[Member<'_, T, R>], chronicle: &Chronicle) -> bool {
    let elections = members.iter().map(|member| member.server.election());
    election::invariants::leader_is_elected(elections, chronicle.elections())
}

/// Thesis 9.6: with pre-vote on, a server begins a term only with the pre-votes of a majority, or if the
/// leader has told it to stand for election (3.10).
pub fn pre_vote_earned(chronicle: &Chronicle) -> bool {
    election::invariants::pre_vote_earned(chronicle.elections())
}

/// Leader Append-Only (Figure 3): a leader never overwrites or deletes entries in its log. It only
/// appends new ones.
pub fn leader_append_only<T: Command, R: Rules>(step: &Step<'_, Raft<T, R>>) -> bool {
    let (before, after) = (step.before, step.after);
    let leads = before.is_leader() && after.is_leader() && before.term() == after.term();
    match step.cause {
        Cause::Event(_) if leads => {
            after.log().last().index >= before.log().last().index
                && agree(before.log(), after.log(), before.log().last().index)
        }
        Cause::Event(_) | Cause::Restart => true,
    }
}

/// Whether two logs have the same entries up to `through`, as far as neither has compacted them.
fn agree<T: Command>(a: &Log<T>, b: &Log<T>, through: Index) -> bool {
    let mut index = a.snapshot().last.index.max(b.snapshot().last.index);
    if index > through || index > a.last().index || index > b.last().index || a == b {
        return true;
    }
    // The last entry that a snapshot replaced still has a term, but no contents.
    let mut same = a.term_at(index) == b.term_at(index);
    while same && index < through {
        index = index.next();
        same = a.batch(index, 1, u64::MAX) == b.batch(index, 1, u64::MAX);
    }
    same
}

/// Log Matching (Figure 3): if two logs contain an entry with the same index and term, they are identical
/// up to that entry.
pub fn log_matching<T: Command, R: Rules>(members: &[Member<'_, T, R>]) -> bool {
    let pairs = members.iter().enumerate().flat_map(|(i, a)| members[..i].iter().map(move |b| (a, b)));
    pairs.into_iter().all(|(a, b)| {
        let (a, b) = (a.server.log(), b.server.log());
        let floor = a.snapshot().last.index.max(b.snapshot().last.index);
        let mut last = a.last().index.min(b.last().index);
        while last > floor && a.term_at(last) != b.term_at(last) {
            last = last.previous();
        }
        last <= floor || agree(a, b, last)
    })
}

/// Leader Completeness (Figure 3): an entry that was committed in some term is in the logs of the leaders
/// of all later terms.
pub fn leader_completeness<T: Command, R: Rules>(
    members: &[Member<'_, T, R>],
    chronicle: &Chronicle,
) -> bool {
    members.iter().map(|member| member.server).filter(|server| server.is_leader()).all(|leader| {
        let earlier = |entry: &Committed| entry.by < leader.term();
        holds(leader.log(), chronicle, chronicle.last_committed(), earlier)
    })
}

/// Whether a log or its snapshot has every committed entry up to `through` for which `which` is true.
fn holds<T: Command>(
    log: &Log<T>,
    chronicle: &Chronicle,
    through: Index,
    which: impl Fn(&Committed) -> bool,
) -> bool {
    let mut index = log.snapshot().last.index.max(Index::new(1));
    while index <= through {
        match chronicle.get(index) {
            Some(entry) if which(entry) && log.term_at(index) != Some(entry.term) => return false,
            Some(_) => {}
            None => return false,
        }
        index = index.next();
    }
    true
}

/// State Machine Safety (Figure 3): no two servers ever apply different entries at the same index. Also,
/// each server has told its application about everything that it has committed.
pub fn state_machine_safety<T: Command, R: Rules>(
    members: &[Member<'_, T, R>],
    chronicle: &Chronicle,
) -> bool {
    !chronicle.is_contradicted()
        && members.iter().all(|member| {
            let (log, disk) = (member.server.log(), member.disk.log());
            let replaced = |log: &Log<T>| {
                let last = log.snapshot().last;
                last == Position::default() || chronicle.get(last.index).map(|it| it.term) == Some(last.term)
            };
            let commit = member.server.commit();
            replaced(log)
                && replaced(disk)
                && holds(log, chronicle, commit, |_| true)
                && chronicle.told(member.server.id()) == commit
        })
}

/// Every committed entry is on the disks of a majority. If it was committed during a membership change,
/// it is on those of a majority of the old voters and a majority of the new ones.
pub fn committed_on_quorum<T: Command, R: Rules>(
    members: &[Member<'_, T, R>],
    chronicle: &Chronicle,
) -> bool {
    chronicle.committed().iter().zip(1..).all(|(entry, index)| {
        let index = Index::new(index);
        let has = |disk: &Disk<T>| {
            let log = disk.log();
            log.snapshot().last.index >= index || log.term_at(index) == Some(entry.term)
        };
        let holders = members.iter().filter(|member| has(member.disk)).map(|member| member.server.id());
        let holders: NodeSet = holders.collect();
        is_majority(holders, entry.voters)
    })
}

/// Paper 5.4.2: the last entry that a leader commits is from its own term. Earlier entries are committed only
/// along with one.
pub fn commits_own_term<T: Command, R: Rules>(step: &Step<'_, Raft<T, R>>) -> bool {
    let (before, after) = (step.before, step.after);
    let led = before.is_leader() && before.term() == after.term() || after.is_leader();
    match step.cause {
        Cause::Event(_) if led && after.commit() > before.commit() => {
            after.log().term_at(after.commit()) == Some(after.term())
        }
        Cause::Event(_) | Cause::Restart => true,
    }
}

/// The term and the end of the snapshot never go back, neither in memory, nor on the disk, nor in a restart.
/// The commit index goes back only in a restart, and then no further than to the end of the snapshot.
pub fn monotonic<T: Command, R: Rules>(step: &Step<'_, Raft<T, R>>) -> bool {
    let (before, after) = (step.before, step.after);
    let compacted = |log: &Log<T>| log.snapshot().last.index;
    let memory = match step.cause {
        Cause::Event(_) => {
            after.commit() >= before.commit() && compacted(after.log()) >= compacted(before.log())
        }
        Cause::Restart => after.commit() >= compacted(step.disk.log()),
    };
    memory
        && compacted(step.disk_after().log()) >= compacted(step.disk.log())
        && of_election(step, |step| election::invariants::monotonic(step))
}

/// Compacted entries are committed, committed entries are in the log, and no entry has a later term than
/// its server. A leader has begun its term with an entry of its own.
pub fn ordering<T: Command, R: Rules>(server: &Raft<T, R>) -> bool {
    let log = server.log();
    let durable = server.leading().is_none_or(|leading| leading.durable() <= log.last().index);
    let begun = !server.is_leader() || log.last().term == server.term() || log.last().index >= Index::LIMIT;
    begun
        && log.is_sound()
        && finds_commands(log, server.commit())
        && log.snapshot().last.index <= server.commit()
        && server.commit() <= log.last().index
        && log.last().term <= server.term()
        && server.is_leader() == server.election().is_leader()
        && server.election().credential() == log.last()
        && server.election().voters() == server.membership().voters()
        && durable
}

/// Whether the host gets each command after the snapshot once, in order, and nothing after `commit`.
fn finds_commands<T: Command>(log: &Log<T>, commit: Index) -> bool {
    let mut next = log.snapshot().last.index;
    let is_command = |index| matches!(log.batch(index, 1, u64::MAX), Some((_, Batch::Commands(_))));
    let expected = core::iter::from_fn(|| {
        next = next.next();
        (next <= commit).then_some(next)
    });
    log.commands(Index::default(), commit).map(|(index, _)| index).eq(expected.filter(|at| is_command(*at)))
}

/// What a server sends is already on its disk: its term, its vote, and every entry that it acknowledges.
pub fn persist_before_send<T: Command, R: Rules>(step: &Step<'_, Raft<T, R>>) -> bool {
    let vouched = step.sends().all(|(disk, _, message)| {
        let durable = match message {
            Message::AppendReply { answer: Answer::Matches(index), .. } => {
                disk.log().last().index >= *index && agree(disk.log(), step.after.log(), *index)
            }
            Message::AppendReply { answer: Answer::Lacks { .. } | Answer::Stale | Answer::Lost, .. } => true,
            Message::Election(election::Message::RequestVote { credential, .. }) => {
                disk.log().last() == *credential
            }
            Message::Election(_) | Message::Append { .. } | Message::Snapshot { .. } => true,
            Message::Committed { .. } => true, // A majority without the sender's disk is enough.
            Message::TimeoutNow { .. } | Message::Propose { .. } => true,
        };
        durable && message.term() <= disk.ballot().term
    });
    vouched && of_election(step, |step| election::invariants::persist_before_send(step))
}

/// Paper 5.2: a server votes once in each term, and its vote is durable.
pub fn vote_once<T: Command, R: Rules>(step: &Step<'_, Raft<T, R>>) -> bool {
    of_election(step, |step| election::invariants::vote_once(step))
}

/// Thesis 4.2.3: a server that hears a leader does not help to replace it.
pub fn leader_stickiness(chronicle: &Chronicle) -> bool {
    election::invariants::leader_stickiness(chronicle.elections())
}

/// Thesis 6.2: a leader keeps leading only if it has heard from a majority.
pub fn check_quorum(chronicle: &Chronicle) -> bool {
    election::invariants::check_quorum(chronicle.elections())
}

/// A leader is right about what is durable. Its own disk and those of its followers have its log as far
/// as it assumes. It sends its log to all other members, and to nobody else.
pub fn progress<T: Command, R: Rules>(members: &[Member<'_, T, R>]) -> bool {
    members.iter().all(|Member { server: leader, disk: own }| {
        let last = leader.log().last().index;
        let durable = leader.leading().map_or(Index::default(), |leading| leading.durable());
        if own.log().last().index < durable || !agree(own.log(), leader.log(), durable) {
            return false;
        }
        let followers = || leader.leading().into_iter().flat_map(|leading| leading.followers());
        let known: NodeSet = followers().map(|(node, _)| node).collect();
        let served = !leader.is_leader() || known == leader.membership().all().without(leader.id());
        served
            && followers().all(|(node, progress)| {
                let (matched, next) = (progress.matched, progress.next);
                let waits = matches!(progress.mode, Mode::Snapshot(through) if matched >= through);
                let follower = members.iter().find(|member| member.server.id() == node);
                matched <= last
                    && !waits
                    && matched < next
                    && next <= last.next()
                    && progress.told < next
                    && follower.is_none_or(|Member { disk, .. }| {
                        // A later leader may have deleted entries that were not committed.
                        disk.ballot().term > leader.term()
                            || disk.log().last().index >= matched && agree(disk.log(), leader.log(), matched)
                    })
            })
    })
}

/// Thesis 4.1: a server uses the latest membership in its log.
pub fn membership_in_log<T: Command, R: Rules>(server: &Raft<T, R>) -> bool {
    let (index, membership) = membership_up_to(server, server.log().last().index);
    // If the membership's entry was compacted, its index may be the snapshot's or the original one, so both
    // count as the same.
    let place = index.max(server.log().snapshot().last.index);
    let known = server.membership_index().max(server.log().snapshot().last.index);
    server.membership() == membership && known == place
}

/// The last membership in a server's log up to this entry, with the index of its own entry. This looks at
/// each entry, and does not use the log's function for it.
fn membership_up_to<T: Command, R: Rules>(server: &Raft<T, R>, through: Index) -> (Index, Membership) {
    let (log, mut index) = (server.log(), through);
    let Snapshot { last: compacted, membership } = log.snapshot();
    while index > compacted.index {
        if let Some((_, Batch::Change(membership))) = log.batch(index, 1, u64::MAX) {
            return (index, membership);
        }
        index = index.previous();
    }
    match membership {
        Membership::UNKNOWN => (Index::default(), server.config().initial()),
        known => (compacted.index, known),
    }
}

/// Thesis 4.3: memberships change only in steps whose majorities overlap.
///
/// A step enters a joint membership, or leaves a committed one for the new voters, or changes only the
/// learners. A log contains at most one such step that is not committed.
pub fn membership_path<T: Command, R: Rules>(members: &[Member<'_, T, R>], chronicle: &Chronicle) -> bool {
    let committed = chronicle.last_committed();
    members.iter().map(|member| member.server).all(|server| {
        let log = server.log();
        let (mut index, mut open) = (log.snapshot().last.index, 0);
        let (mut place, mut current) = membership_up_to(server, index);
        while index < log.last().index {
            index = index.next();
            if let Some((_, Batch::Change(next))) = log.batch(index, 1, u64::MAX) {
                let (old, new) = (current.voters(), next.voters());
                let enters = !old.is_joint() && new.is_joint() && new.outgoing == old.incoming;
                let leaves = old.is_joint() && new == Voters::of(old.incoming) && place <= committed;
                let keeps = old == new && !old.is_joint();
                // A server that has joined does not know the previous membership.
                let known = current != Membership::UNKNOWN;
                if known && !(enters || leaves || keeps) {
                    return false;
                }
                open += u32::from(index > committed);
                (place, current) = (index, next);
            }
        }
        open <= 1 && current == server.membership()
    })
}

/// Thesis 4.3: only a voter of its own membership stands for election. The exception (thesis 4.2.2) is
/// a server that has lost its vote by an entry that it does not know to be committed.
pub fn members_stand<T: Command, R: Rules>(step: &Step<'_, Raft<T, R>>) -> bool {
    let votes_for_itself = |op: &Op<Raft<T, R>>| match op {
        Op::Write(Write::Ballot(ballot)) => ballot.vote == Some(step.node),
        Op::Write(Write::Log(_)) | Op::Sync | Op::Send { .. } => false,
        Op::Arm(_) | Op::Disarm(_) | Op::Output(_) => false,
    };
    let (server, index) = (step.before, step.before.membership_index());
    let (_, earlier) = membership_up_to(server, index.previous());
    let votes = |membership: Membership| membership.voters().all().contains(step.node);
    !step.performed.iter().any(votes_for_itself)
        || votes(server.membership())
        || votes(earlier) && index > server.commit()
}

/// Paper 7: a snapshot replaces only committed entries, and contains the membership as of its last entry. The host
/// restores a snapshot from another server only after the log on its disk begins there.
pub fn snapshot_is_exact<T: Command, R: Rules>(step: &Step<'_, Raft<T, R>>) -> bool {
    let mut installed = None;
    step.performed.iter().all(|op| match op {
        Op::Write(Write::Log(LogWrite::Install(snapshot))) => {
            installed = Some(*snapshot);
            true
        }
        Op::Output(Output::Restore(snapshot)) => installed == Some(*snapshot),
        Op::Write(Write::Log(LogWrite::Compact(Snapshot { last, membership }))) => {
            last.index <= step.before.commit()
                && step.before.log().contains(*last)
                && membership_up_to(step.before, last.index).1 == *membership
        }
        Op::Write(_) | Op::Sync | Op::Send { .. } | Op::Arm(_) | Op::Disarm(_) | Op::Output(_) => true,
    })
}

/// A journal of the server's writes can be read again, with [`Disk::replay`].
pub fn journal_is_readable<T: Command, R: Rules>(step: &Step<'_, Raft<T, R>>) -> bool {
    let mut disk = step.disk.clone();
    step.performed.iter().all(|op| match op {
        Op::Write(write) => disk.replay(write).is_ok(),
        Op::Sync | Op::Send { .. } | Op::Arm(_) | Op::Disarm(_) | Op::Output(_) => true,
    })
}

/// Paper 5.2: a server that hears its leader waits for an election timeout again before it tries to replace it.
pub fn heartbeat_reassures<T: Command, R: Rules>(step: &Step<'_, Raft<T, R>>) -> bool {
    of_election(step, |step| election::invariants::heartbeat_reassures(step))
}

/// The host knows the server's term and leader: it is told whenever one of them changes.
pub fn tells_leader<T: Command, R: Rules>(step: &Step<'_, Raft<T, R>>) -> bool {
    of_election(step, |step| election::invariants::tells_leader(step))
}

/// When a server refuses a request of its host, the reason is true.
pub fn refuses_with_reason<T: Command, R: Rules>(step: &Step<'_, Raft<T, R>>) -> bool {
    let (server, (changed, members)) =
        (step.before, (step.before.membership_index(), step.before.membership()));
    let is_true = |why: &Refusal| match *why {
        Refusal::NotLeader { leader } => !server.is_leader() && server.leader() == leader,
        Refusal::NotReady => server.log().term_at(server.commit()) != Some(server.term()),
        Refusal::Transferring { to } => {
            server.leading().is_some_and(|leading| leading.transfer() == Some(to))
        }
        Refusal::ChangeUnderWay(index) => changed == index && (members.is_joint() || index > server.commit()),
        Refusal::NotCommitted { commit } => server.commit() == commit,
        Refusal::Compacted(through) => server.log().snapshot().last.index == through,
        Refusal::TimedOut | Refusal::Cancelled | Refusal::TooMuchUncommitted { .. } => true,
        Refusal::NoCommands | Refusal::LogFull | Refusal::NoChange | Refusal::InvalidMembership => true,
        Refusal::NotAVoter(_) | Refusal::UnknownMembership | Refusal::OwnMessage => true,
        Refusal::BareHeartbeat | Refusal::Malformed | Refusal::Contradiction => true,
    };
    !matches!(step.cause, Cause::Event(Event::Input(_)))
        || step.performed.iter().all(|op| match op {
            Op::Output(Output::Refused(_, why)) => is_true(why),
            Op::Output(_) | Op::Write(_) | Op::Sync | Op::Send { .. } | Op::Arm(_) | Op::Disarm(_) => true,
        })
}

/// Every timer runs that a server needs. Otherwise, it would wait forever for something that is lost.
pub fn timers_run<T: Command, R: Rules>(server: &Raft<T, R>, running: &[Timer]) -> bool {
    let leads = |members: NodeSet| server.is_leader() && !members.without(server.id()).is_empty();
    let members = server.membership();
    let transfers = server.leading().is_some_and(|leading| leading.transfer().is_some());
    let checks_quorum = server.config().options().check_quorum && leads(members.voters().all());
    (!leads(members.all()) || running.contains(&Timer::Heartbeat))
        && (!(transfers || checks_quorum) || running.contains(&Timer::Quorum))
        && election::invariants::timers_run(server.election(), running)
}

/// Thesis 6.4: a read is answered from a state that includes everything that was committed when the
/// read began.
pub fn linearizable_read(chronicle: &Chronicle) -> bool {
    !chronicle.has_stale_read()
}

/// Thesis 6.4: a read begins a new round. So no answer to an earlier message confirms it.
pub fn read_asks_anew<T: Command, R: Rules>(step: &Step<'_, Raft<T, R>>) -> bool {
    let reads = |server: &Raft<T, R>| {
        server.leading().map(|leading| (leading.reads().tokens().count(), leading.reads().round()))
    };
    match (reads(step.before), reads(step.after)) {
        (Some((waiting, round)), Some((more, latest))) => more <= waiting || latest > round,
        (None, _) | (_, None) => true,
    }
}

/// No server sends messages to itself, and if a message arrives twice, the second one changes nothing.
///
/// The checking kit itself checks that nothing panics. A proposal that a follower passes on is an exception:
/// if it arrives twice, it is appended twice, and the client's session makes sure that it is applied only
/// once.
pub fn no_surprise<T: Command, R: Rules>(step: &Step<'_, Raft<T, R>>) -> bool {
    step.sends().all(|(_, to, _)| to != step.node)
        && match &step.cause {
            Cause::Event(Event::Message { message: Message::Propose { .. }, .. }) => true,
            Cause::Event(event @ Event::Message { .. }) => {
                let mut again = step.after.clone();
                let mut out = Outbox::new();
                again.step((*event).clone(), &mut out);
                let refused = |op: &Op<Raft<T, R>>| matches!(op, Op::Output(Output::Refused(..)));
                again == *step.after
                    && !out.drain().any(|op| matches!(op, Op::Write(_) | Op::Output(_)) && !refused(&op))
            }
            Cause::Event(Event::Timer(_) | Event::Input(_)) | Cause::Restart => true,
        }
}
