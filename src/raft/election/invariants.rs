//! The invariants of an election, named as in the papers.
//!
//! The checker, the property tests, the fuzzer and the trace validator all call these functions. None of them
//! uses the machine's own [rules](crate::raft::election::rules). Otherwise, a wrong rule could hide its own
//! mistake.
//!
//! | invariant | source | looks at |
//! |---|---|---|
//! | [`election_safety`] | paper, Figure 3 | the past |
//! | [`leader_completeness`] | paper, Figure 3, the election's part | all servers |
//! | [`leader_is_elected`] | paper 5.2 | all servers and the past |
//! | [`vote_once`] | paper 5.2, also after a crash | one step |
//! | [`monotonic`] | paper 5.1 | one step |
//! | [`persist_before_send`] | paper, Figure 2, "updated on stable storage before responding" | one step |
//! | [`leads_on`] | paper 5.1, thesis 6.2 | one step |
//! | [`heartbeats_reach_all`], [`heartbeat_reassures`] | paper 5.2 | one step |
//! | [`tells_leader`] | what the host relies on | one step |
//! | [`timers_run`] | the [table of timers](crate::raft::election#timers) | one server and its timers |
//! | [`no_surprise`] | the contract of [`Machine`] | one step |
//! | [`pre_vote_earned`] | thesis 9.6 | the past |
//! | [`leader_stickiness`] | thesis 4.2.3 | the past |
//! | [`check_quorum`] | thesis 6.2 | the past |
//!
//! The past is an [`Elections`], which keeps its own records. For example, it notes which answers reached a
//! leader, and does not look at the leader's list of them.
//!
//! # In a test of your own
//!
//! The invariants need no model checker. Describe each step of your host as a [`Step`], and show it to the history. Here they
//! catch two servers that were each configured as the only voter:
//!
//! ```
//! use althing::observe::{Cause, History, Step};
//! use althing::raft::election::invariants::{Elections, election_safety, vote_once};
//! use althing::raft::election::{Ballot, Config, Election, Timer};
//! use althing::{Event, Machine, NodeSet, Outbox};
//!
//! let mut history = Elections::default();
//! let mut verdicts = Vec::new();
//! for node in NodeSet::first(2) {
//!     let disk = Ballot::default();
//!     let config = Config::new(node, NodeSet::EMPTY.with(node))?;
//!     let before = Election::restart(config, disk, &mut Outbox::new());
//!     let event = Event::Timer(Timer::Election);
//!     let mut after = before;
//!     let mut out = Outbox::new();
//!     after.step(event.clone(), &mut out);
//!
//!     let performed = &out.drain().collect::<Vec<_>>();
//!     let cause = Cause::Event(&event);
//!     let step = Step {
//!         node,
//!         cause,
//!         before: &before,
//!         disk: &disk,
//!         performed,
//!         after: &after,
//!         crashed: false,
//!     };
//!     assert!(vote_once(&step));
//!     history.observe(&step);
//!     verdicts.push(election_safety(&history));
//! }
//! assert_eq!(verdicts, [true, false]); // The second server also leads term 1.
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! That test reports what the machines asked for, so it would not notice a host that syncs late or never. For that,
//! [report what the host really does](crate::observe#what-a-host-must-report), and list each write when it becomes durable:
//!
//! ```
//! use althing::observe::{Cause, Step};
//! use althing::raft::election::invariants::persist_before_send;
//! use althing::raft::election::{Ballot, Config, Election, Timer};
//! use althing::{Event, Machine, NodeId, NodeSet, Op, Outbox};
//!
//! /// Stands in for the host's disk and network.
//! #[derive(Default)]
//! struct Recorder {
//!     unsynced: Vec<Op<Election>>,
//!     performed: Vec<Op<Election>>,
//! }
//!
//! impl Recorder {
//!     fn perform(&mut self, op: Op<Election>) {
//!         match op {
//!             Op::Write(_) => self.unsynced.push(op),
//!             Op::Sync => self.performed.append(&mut self.unsynced),
//!             Op::Send { .. } | Op::Arm(_) | Op::Disarm(_) | Op::Output(_) => {
//!                 self.performed.push(op);
//!             }
//!         }
//!     }
//! }
//!
//! // A candidate stores its own vote, and asks for those of the others.
//! let node = NodeId::new(0)?;
//! let disk = Ballot::default();
//! let config = Config::new(node, NodeSet::first(3))?.with_pre_vote(false);
//! let before = Election::restart(config, disk, &mut Outbox::new());
//! let event = Event::Timer(Timer::Election);
//!
//! let passes = |syncs_late: bool| {
//!     let mut after = before;
//!     let mut out = Outbox::new();
//!     after.step(event.clone(), &mut out);
//!
//!     // This is the host under test.
//!     let mut recorder = Recorder::default();
//!     for op in out.drain().filter(|op| !(syncs_late && *op == Op::Sync)) {
//!         recorder.perform(op);
//!     }
//!     recorder.perform(Op::Sync);
//!
//!     let cause = Cause::Event(&event);
//!     let performed = &recorder.performed;
//!     persist_before_send(&Step {
//!         node,
//!         cause,
//!         before: &before,
//!         disk: &disk,
//!         performed,
//!         after: &after,
//!         crashed: false,
//!     })
//! };
//! assert!(passes(false));
//! assert!(!passes(true), "the vote requests left before the sync");
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

mod elections;

pub use elections::{Elections, Heard};

use alloc::vec::Vec;

use crate::machine::{Event, Machine};
use crate::node::NodeSet;
use crate::observe::{Cause, Step};
use crate::outbox::{Op, Outbox};
use crate::quorum::Voters;
use crate::raft::ballot::{Ballot, Term};
use crate::raft::election::message::Message;
use crate::raft::election::rules::Rules;
use crate::raft::election::{Credential, Election, Role, Timer};

/// Election Safety (Figure 3): each term has at most one leader, ever.
pub fn election_safety(elections: &Elections) -> bool {
    !elections.is_split()
}

/// Leader Completeness (Figure 3), the election's part: at most half of the servers started with a greater
/// credential than a leader has. So a leader has everything that a majority had at the start.
pub fn leader_completeness<'a, C: Credential, R: Rules>(
    servers: impl Iterator<Item = &'a Election<C, R>> + Clone,
) -> bool {
    servers.clone().filter(|server| server.is_leader()).all(|leader| {
        let ahead = servers.clone().filter(|s| s.config().credential() > leader.credential()).count();
        2 * ahead <= servers.clone().count()
    })
}

/// If a server follows a leader, that leader was elected in this term (5.2).
pub fn leader_is_elected<'a, C: Credential, R: Rules>(
    mut servers: impl Iterator<Item = &'a Election<C, R>>,
    elections: &Elections,
) -> bool {
    servers.all(|server| match server.role() {
        Role::Follower { leader: Some(leader) } => elections.winner(server.term()) == Some(leader),
        Role::Follower { leader: None } | Role::PreCandidate { .. } => true,
        Role::Candidate { .. } | Role::Leader { .. } => true,
    })
}

/// A server votes once in each term, and its vote is durable (5.2). The vote on its disk never changes within
/// a term. It grants a vote only to the candidate on its disk, and only in answer to a request of the same
/// term.
pub fn vote_once<C: Credential, R: Rules>(step: &Step<'_, Election<C, R>>) -> bool {
    let mut disk = *step.disk;
    step.performed.iter().all(|op| match op {
        Op::Write(write) => {
            let kept = write.term != disk.term || disk.vote.is_none() || write.vote == disk.vote;
            disk = *write;
            kept
        }
        Op::Send { to, message: Message::VoteReply { term, granted: true } } => {
            disk == Ballot { term: *term, vote: Some(*to) } && asked_in(step, *term)
        }
        Op::Send { message: Message::PreVoteReply { term, granted: true }, .. } => asked_in(step, *term),
        Op::Sync | Op::Send { .. } | Op::Arm(_) | Op::Disarm(_) | Op::Output(_) => true,
    })
}

/// Whether the step handled a vote or pre-vote request of this term.
fn asked_in<C: Credential, R: Rules>(step: &Step<'_, Election<C, R>>, term: Term) -> bool {
    match &step.cause {
        Cause::Event(Event::Message { message, .. }) => match message {
            Message::PreVote { .. } | Message::RequestVote { .. } => message.term() == term,
            Message::PreVoteReply { .. } | Message::VoteReply { .. } => false,
            Message::Heartbeat { .. } | Message::HeartbeatReply { .. } => false,
        },
        Cause::Event(Event::Timer(_) | Event::Input(_)) | Cause::Restart => false,
    }
}

/// Terms never go back (5.1): neither in memory, nor with any write to the disk, nor in a restart. After a
/// restart, the server is at least in the term on its disk.
pub fn monotonic<C: Credential, R: Rules>(step: &Step<'_, Election<C, R>>) -> bool {
    let mut disk = *step.disk;
    let writes_ascend = step.performed.iter().all(|op| match op {
        Op::Write(write) => {
            let ascends = write.term >= disk.term;
            disk = *write;
            ascends
        }
        Op::Sync | Op::Send { .. } | Op::Arm(_) | Op::Disarm(_) | Op::Output(_) => true,
    });
    writes_ascend
        && match step.cause {
            Cause::Event(_) => step.after.term() >= step.before.term(),
            Cause::Restart => step.after.term() >= step.disk.term,
        }
}

/// A server never becomes less up-to-date. This holds for an election on its own; a log can get shorter.
pub fn credential_grows<C: Credential, R: Rules>(step: &Step<'_, Election<C, R>>) -> bool {
    matches!(step.cause, Cause::Restart) || step.after.credential() >= step.before.credential()
}

/// A leader steps down only if it hears of a newer term (5.1) or has lost its majority (thesis 6.2).
pub fn leads_on<C: Credential, R: Rules>(step: &Step<'_, Election<C, R>>) -> bool {
    let (before, after) = (step.before, step.after);
    let leads_on = after.is_leader() && after.term() == before.term();
    let may_end = match &step.cause {
        Cause::Restart => true,
        Cause::Event(Event::Message { message, .. }) => message.term() > before.term(),
        Cause::Event(Event::Timer(timer)) => *timer == Timer::Quorum,
        Cause::Event(Event::Input(_)) => false,
    };
    !before.is_leader() || leads_on || may_end
}

/// Figure 2: persistent state is on the disk before the server sends anything that depends on it. No message
/// has a later term than its sender's disk, and a server sends no vote that is not on its disk.
pub fn persist_before_send<C: Credential, R: Rules>(step: &Step<'_, Election<C, R>>) -> bool {
    step.sends().all(|(disk, to, message)| match message {
        Message::VoteReply { term, granted: true } => disk == Ballot { term: *term, vote: Some(to) },
        Message::RequestVote { term, .. } | Message::Heartbeat { term } => {
            disk == Ballot { term: *term, vote: Some(step.node) }
        }
        Message::PreVote { term, .. }
        | Message::PreVoteReply { term, .. }
        | Message::VoteReply { term, granted: false }
        | Message::HeartbeatReply { term } => *term <= disk.term,
    })
}

/// The contract of a machine. A server sends messages only to other voters. If a message arrives twice, the
/// second one changes nothing, and a request gets the same answer again, because the first answer may have
/// been lost (5.5).
///
/// The checking kit itself checks that nothing panics.
pub fn no_surprise<C: Credential, R: Rules>(step: &Step<'_, Election<C, R>>) -> bool {
    let peers = step.before.config().voters().without(step.node);
    step.sends().all(|(_, to, _)| peers.contains(to))
        && match &step.cause {
            Cause::Event(event @ Event::Message { message, .. }) => {
                let mut again = *step.after;
                let mut out = Outbox::new();
                again.step((*event).clone(), &mut out);
                let repeated: Vec<_> = out.drain().collect();
                again == *step.after
                    && !repeated.iter().any(|op| matches!(op, Op::Write(_) | Op::Output(_)))
                    && (!is_request(message)
                        || step
                            .sends()
                            .all(|(_, to, answer)| repeated.contains(&Op::Send { to, message: *answer })))
            }
            Cause::Event(Event::Timer(_) | Event::Input(_)) | Cause::Restart => true,
        }
}

fn is_request<C>(message: &Message<C>) -> bool {
    match message {
        Message::PreVote { .. } | Message::RequestVote { .. } | Message::Heartbeat { .. } => true,
        Message::PreVoteReply { .. } | Message::VoteReply { .. } | Message::HeartbeatReply { .. } => false,
    }
}

/// Paper 5.2: with each heartbeat, all other voters hear from the leader.
pub fn heartbeats_reach_all<C: Credential, R: Rules>(step: &Step<'_, Election<C, R>>) -> bool {
    let told = |op: &Op<Election<C, R>>| match op {
        Op::Send { to, message: Message::Heartbeat { .. } } => Some(*to),
        Op::Send { .. } | Op::Write(_) | Op::Sync | Op::Arm(_) | Op::Disarm(_) | Op::Output(_) => None,
    };
    match step.cause {
        Cause::Event(Event::Timer(Timer::Heartbeat)) if step.after.is_leader() && !step.crashed => {
            let told: NodeSet = step.performed.iter().filter_map(told).collect();
            told == step.after.others()
        }
        Cause::Event(_) | Cause::Restart => true,
    }
}

/// Paper 5.2: a follower that hears its leader waits for an election timeout again before it tries to replace it.
pub fn heartbeat_reassures<C: Credential, R: Rules>(step: &Step<'_, Election<C, R>>) -> bool {
    let (after, config) = (step.after, step.after.config());
    let restarts = |timer| step.performed.iter().any(|op| matches!(op, Op::Arm(it) if *it == timer));
    let follows = match (&step.cause, after.role()) {
        (Cause::Event(Event::Message { from, message }), Role::Follower { leader }) => {
            leader == Some(*from) && message.term() == after.term() && hears_leader(step)
        }
        (Cause::Event(_) | Cause::Restart, _) => false,
    };
    let measures_silence = config.pre_vote() || config.check_quorum();
    !follows || step.crashed || restarts(Timer::Election) && (!measures_silence || restarts(Timer::Lease))
}

/// The host knows the server's term and leader: it is told whenever one of them changes.
pub fn tells_leader<C: Credential, R: Rules>(step: &Step<'_, Election<C, R>>) -> bool {
    let said = step.performed.iter().filter_map(|op| match op {
        Op::Output(changed) => Some(*changed),
        Op::Write(_) | Op::Sync | Op::Send { .. } | Op::Arm(_) | Op::Disarm(_) => None,
    });
    match step.cause {
        Cause::Event(_) if !step.crashed => {
            said.last().unwrap_or(step.before.status()) == step.after.status()
        }
        Cause::Event(_) | Cause::Restart => true,
    }
}

/// Every timer runs that a server needs. Otherwise, it would wait forever for something that is lost.
pub fn timers_run<C: Credential, R: Rules>(server: &Election<C, R>, running: &[Timer]) -> bool {
    let (pre_vote, check_quorum) = (server.config().pre_vote(), server.config().check_quorum());
    let needs = |timer| match (timer, server.role()) {
        (Timer::Election, role) => !matches!(role, Role::Leader { .. }),
        (Timer::Lease, Role::Follower { leader: Some(_) }) => pre_vote || check_quorum,
        (Timer::Heartbeat, Role::Leader { .. }) => !server.others().is_empty(),
        (Timer::Quorum, Role::Leader { .. }) => check_quorum && !server.others().is_empty(),
        (Timer::Lease | Timer::Heartbeat | Timer::Quorum, _) => false,
    };
    [Timer::Election, Timer::Lease, Timer::Heartbeat, Timer::Quorum]
        .into_iter()
        .all(|timer| !needs(timer) || running.contains(&timer))
}

/// Thesis 9.6: with pre-vote on, a server begins a term only after the pre-votes of a majority have reached it
/// in the term before. And no server enters a term that no server has begun.
pub fn pre_vote_earned(elections: &Elections) -> bool {
    !elections.has_unearned_term()
}

fn hears_leader<C: Credential, R: Rules>(step: &Step<'_, Election<C, R>>) -> bool {
    matches!(step.cause, Cause::Event(Event::Message { message: Message::Heartbeat { .. }, .. }))
}

/// Thesis 4.2.3: a server that heard from a leader within the minimum election timeout does not help to
/// replace it.
///
/// It grants no pre-vote, if it has pre-vote or check-quorum itself. With check-quorum it also grants no vote, does not move to the candidate's term,
/// and does not forget its leader because of a late answer. And a candidate claims that the leader asked it
/// to stand (3.10) only if the leader has just done so.
pub fn leader_stickiness(elections: &Elections) -> bool {
    !elections.is_disloyal()
}

/// [`leader_stickiness`] for one step of a server that does or does not have a leader.
fn sticks_to_leader<C: Credential, R: Rules>(step: &Step<'_, Election<C, R>>, has_leader: bool) -> bool {
    let claims = |message| matches!(message, &Message::RequestVote { transfer: true, .. });
    if step.sends().any(|(_, _, message)| claims(message)) && !hears_leader(step) {
        return false;
    }
    let config = step.before.config();
    let notices_silence = step.before.is_leader() || config.pre_vote() || config.check_quorum();
    match &step.cause {
        Cause::Event(Event::Message { message: Message::PreVote { .. }, .. })
            if has_leader && notices_silence =>
        {
            *step.before == *step.after && !supports(step)
        }
        // This does not apply if the leader itself asked for the election (3.10).
        Cause::Event(Event::Message { message: Message::RequestVote { transfer: false, .. }, .. })
            if has_leader && step.before.config().check_quorum() =>
        {
            *step.before == *step.after && !supports(step)
        }
        // A follower has asked nothing, so it ignores answers.
        Cause::Event(Event::Message {
            message: Message::PreVoteReply { .. } | Message::VoteReply { .. } | Message::HeartbeatReply { .. },
            ..
        }) if has_leader && step.before.config().check_quorum() && !step.before.is_leader() => {
            *step.before == *step.after
        }
        Cause::Event(_) | Cause::Restart => true,
    }
}

fn supports<C: Credential, R: Rules>(step: &Step<'_, Election<C, R>>) -> bool {
    step.sends().any(|(_, _, message)| {
        matches!(
            message,
            Message::PreVoteReply { granted: true, .. } | Message::VoteReply { granted: true, .. }
        )
    })
}

/// Thesis 6.2: with check-quorum on, a leader keeps leading when its quorum timer expires only if a majority
/// has answered it since the timer last expired. It counts itself.
pub fn check_quorum(elections: &Elections) -> bool {
    !elections.has_unheard_leader()
}

/// Whether `nodes` contains a majority of the voters. During a membership change, it needs a majority of the
/// new voters and one of the old ones. This counts for itself and does not use [`quorum`](crate::quorum).
pub(crate) fn is_majority(nodes: NodeSet, voters: Voters) -> bool {
    are_most(nodes, voters.incoming) && (voters.outgoing.is_empty() || are_most(nodes, voters.outgoing))
}

/// Whether `nodes` contains more than half of the nodes in `of`. The numbers are `u16` because twice 128 does
/// not fit into a `u8`.
fn are_most(nodes: NodeSet, of: NodeSet) -> bool {
    2 * u16::from(nodes.intersection(of).len()) > u16::from(of.len())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn most_of_as_many_as_there_can_be_are_counted() {
        let (all, half) = (NodeSet::first(128), NodeSet::first(64));
        assert!(are_most(all, all) && are_most(NodeSet::first(65), all));
        assert!(!are_most(half, all) && !are_most(all, NodeSet::EMPTY));
    }
}
