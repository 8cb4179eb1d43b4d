//! The transitions of an election: their names, and which of them an exploration must take.

use althing::machine::Event;
use althing::observe::{Cause, Step};
use althing::raft::election::{Credential, Election, Message, Role, Rules, Timer};

use super::Bounds;

/// Each transition, and the bounds that allow it. A check that allows one but never takes it fails.
static TRANSITIONS: [(&str, fn(&Bounds) -> bool); 32] = [
    ("restart", |b| b.crashes > 0),
    ("election timeout: ask around", |b| b.nodes >= 2 && b.terms > 0 && b.pre_vote),
    ("election timeout: campaign", |b| b.nodes >= 2 && b.terms > 0 && !b.pre_vote),
    ("election timeout: lead alone", |b| b.terms > 0 && b.nodes == 1),
    ("lease ends", |b| b.nodes >= 2 && b.terms > 0 && (b.pre_vote || b.check_quorum)),
    ("assert leadership", |b| b.nodes >= 2 && b.terms > 0),
    ("quorum kept", |b| b.nodes >= 2 && b.terms > 0 && b.check_quorum),
    ("quorum lost", |b| b.nodes >= 2 && b.terms > 0 && b.check_quorum),
    ("credential advances", |b| b.credentials > 1 && b.nodes > 1),
    ("pre-vote granted", |b| b.nodes >= 2 && b.terms > 0 && b.pre_vote),
    ("pre-vote refused: leader alive", |b| b.nodes >= 2 && b.terms > 0 && b.pre_vote),
    ("pre-vote refused: stale term", |b| b.nodes >= 2 && b.terms > 0 && b.pre_vote),
    ("pre-vote refused: less up-to-date", |b| {
        b.nodes >= 2 && b.terms > 0 && b.pre_vote && b.credentials > 1 && b.nodes > 1
    }),
    ("pre-vote counted", |b| b.nodes >= 4 && b.terms > 0 && b.pre_vote),
    ("pre-vote won", |b| b.nodes >= 2 && b.terms > 0 && b.pre_vote),
    ("pre-vote reply of a newer term", |b| b.nodes >= 3 && b.terms > 0 && b.pre_vote),
    ("pre-vote reply without effect", |b| b.nodes >= 2 && b.terms > 0 && b.pre_vote),
    ("vote granted", |b| b.nodes >= 2 && b.terms > 0),
    ("vote refused: leader alive", |b| b.nodes >= 2 && b.terms > 0 && b.check_quorum),
    ("vote refused: stale term", |b| b.nodes >= 2 && b.terms >= 2),
    ("vote refused: voted already", |b| b.nodes >= 2 && b.terms > 0),
    ("vote refused: less up-to-date", |b| b.nodes >= 2 && b.terms > 0 && b.credentials > 1 && b.nodes > 1),
    ("vote counted", |b| b.nodes >= 4 && b.terms > 0),
    ("election won", |b| b.nodes >= 2 && b.terms > 0),
    ("vote reply of a newer term", |b| b.nodes >= 2 && b.terms >= 2),
    ("vote reply without effect", |b| b.nodes >= 2 && b.terms > 0 && !b.reduce),
    ("heartbeat followed", |b| b.nodes >= 2 && b.terms > 0),
    ("heartbeat: candidate gives way", |b| b.nodes >= 3 && b.terms > 0),
    ("heartbeat refused: stale term", |b| b.nodes >= 2 && b.terms >= 2),
    ("heartbeat reply counted", |b| b.nodes >= 2 && b.terms > 0 && b.check_quorum),
    ("heartbeat reply of a newer term", |b| b.nodes >= 2 && b.terms >= 2),
    ("heartbeat reply without effect", |b| b.nodes >= 2 && b.terms > 0 && !b.reduce),
];

/// The transitions that an exploration of these bounds must take.
pub fn expected(bounds: &Bounds) -> Vec<&'static str> {
    TRANSITIONS.iter().filter(|(_, occurs)| occurs(bounds)).map(|(name, _)| *name).collect()
}

/// The name of the transition that the step takes.
pub fn name<C: Credential, R: Rules>(step: &Step<'_, Election<C, R>>) -> &'static str {
    let (before, after) = (step.before, step.after);
    match &step.cause {
        Cause::Restart => "restart",
        Cause::Event(Event::Input(_)) => "credential advances",
        Cause::Event(Event::Timer(timer)) => of_timer(*timer, after),
        Cause::Event(Event::Message { message, .. }) => {
            let granted = step.sends().any(|(_, _, reply)| is_grant(reply));
            let newer = after.term() > before.term();
            let won = message.term() == before.term();
            match message {
                Message::PreVote { .. } | Message::RequestVote { .. } => of_request(before, message, granted),
                Message::PreVoteReply { .. } => match (before.role(), after.role()) {
                    (Role::PreCandidate { .. }, Role::Candidate { .. } | Role::Leader { .. }) if won => {
                        "pre-vote won"
                    }
                    _ if newer => "pre-vote reply of a newer term",
                    _ if before != after => "pre-vote counted",
                    _ => "pre-vote reply without effect",
                },
                Message::VoteReply { .. } => match after.role() {
                    Role::Leader { .. } if before != after => "election won",
                    _ if newer => "vote reply of a newer term",
                    _ if before != after => "vote counted",
                    _ => "vote reply without effect",
                },
                Message::Heartbeat { .. } if after.term() > message.term() => "heartbeat refused: stale term",
                Message::Heartbeat { .. } => match before.role() {
                    Role::Candidate { .. } | Role::PreCandidate { .. } if !newer => {
                        "heartbeat: candidate gives way"
                    }
                    _ => "heartbeat followed",
                },
                Message::HeartbeatReply { .. } if newer => "heartbeat reply of a newer term",
                Message::HeartbeatReply { .. } if before != after => "heartbeat reply counted",
                Message::HeartbeatReply { .. } => "heartbeat reply without effect",
            }
        }
    }
}

fn of_timer<C: Credential, R: Rules>(timer: Timer, after: &Election<C, R>) -> &'static str {
    match timer {
        Timer::Election => match after.role() {
            Role::PreCandidate { .. } => "election timeout: ask around",
            Role::Candidate { .. } => "election timeout: campaign",
            Role::Leader { .. } => "election timeout: lead alone",
            Role::Follower { .. } => "election timeout: no term left",
        },
        Timer::Lease => "lease ends",
        Timer::Heartbeat => "assert leadership",
        Timer::Quorum if after.is_leader() => "quorum kept",
        Timer::Quorum => "quorum lost",
    }
}

fn of_request<C: Credential, R: Rules>(
    before: &Election<C, R>,
    request: &Message<C>,
    granted: bool,
) -> &'static str {
    let stale = request.term() < before.term();
    match request {
        Message::PreVote { .. } if granted => "pre-vote granted",
        Message::PreVote { .. } if before.leader().is_some() => "pre-vote refused: leader alive",
        Message::PreVote { .. } if stale => "pre-vote refused: stale term",
        Message::PreVote { .. } => "pre-vote refused: less up-to-date",
        _ if granted => "vote granted",
        _ if before.leader().is_some() && before.config().check_quorum() => "vote refused: leader alive",
        _ if stale => "vote refused: stale term",
        Message::RequestVote { credential, .. } if *credential < before.credential() => {
            "vote refused: less up-to-date"
        }
        _ => "vote refused: voted already",
    }
}

pub(super) fn is_grant<C>(message: &Message<C>) -> bool {
    match message {
        Message::PreVoteReply { granted, .. } | Message::VoteReply { granted, .. } => *granted,
        Message::PreVote { .. } | Message::RequestVote { .. } => false,
        Message::Heartbeat { .. } | Message::HeartbeatReply { .. } => false,
    }
}
