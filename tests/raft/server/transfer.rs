//! Thesis 3.10: leadership transfer.

use althing::observe::{Cause, Step};
use althing::raft::invariants::hands_over_all;
use althing::raft::{Config, Input, Message, Options, Output, Refusal, Request, Term, Timer};
use althing::{Event, Op};

use super::cluster::Cluster;
use super::subject::*;

fn now(term: u64) -> Message<u8> {
    Message::TimeoutNow { term: Term::new(term) }
}

/// The leader of term 1, with an entry that the others do not have yet.
fn leader_ahead() -> Subject {
    let mut leader = Subject::leader(plain(3));
    leader.ask(propose(&[7]));
    leader
}

/// Thesis 3.10 (1): during a transfer the leader accepts no proposals.
#[test]
fn proposals_are_refused_during_a_transfer() {
    let mut leader = leader_ahead();
    leader.ask(Input::Transfer(node(1)));
    assert_eq!(leader.machine.leading().expect("the server leads").transfer(), Some(node(1)));
    leader.ask(propose(&[8]));
    leader.refused(Request::Proposal, Refusal::Transferring { to: node(1) });
    leader.hear(2, Message::Propose { term: Term::new(1), commands: [9].into_iter().collect() });
    leader.refused(Request::Forwarded(node(2)), Refusal::Transferring { to: node(1) });
    leader.ask(Input::Transfer(node(1)));
    leader.refused(Request::Transfer(node(1)), Refusal::Transferring { to: node(1) });
}

/// Thesis 3.10: a transfer can fail. So the host can redirect it, or cancel it by naming the leader.
#[test]
fn a_transfer_can_be_redirected_and_cancelled() {
    let mut leader = leader_ahead();
    let transfer = |leader: &Subject| leader.machine.leading().and_then(|leading| leading.transfer());
    for to in [1, 2] {
        leader.ask(Input::Transfer(node(to)));
        assert_eq!(transfer(&leader), Some(node(to)));
    }
    assert_eq!(leader.told(), [Output::Refused(Request::Transfer(node(1)), Refusal::Cancelled)]);
    leader.ask(Input::Transfer(node(0)));
    leader.refused(Request::Transfer(node(2)), Refusal::Cancelled);
    assert_eq!(transfer(&leader), None);
    leader.ask(propose(&[8]));
    assert_eq!(leader.last(), at(1, 3));
}

/// Thesis 3.10: the leader cannot take `TimeoutNow` back, so it neither cancels nor redirects the transfer. A report
/// that the target is unreachable lifts this until the target answers again.
#[test]
fn a_transfer_stands_once_the_target_is_told() {
    let mut leader = Subject::leader(plain(3));
    let stands = |leader: &mut Subject| {
        for to in [0, 2] {
            leader.ask(Input::Transfer(node(to)));
            leader.refused(Request::Transfer(node(to)), Refusal::Transferring { to: node(1) });
        }
    };
    leader.ask(Input::Transfer(node(1)));
    stands(&mut leader);
    leader.ask(Input::Unreachable(node(2)));
    stands(&mut leader);
    leader.ask(Input::Unreachable(node(1)));
    leader.hear(1, reply(1, matches(1)));
    stands(&mut leader);
    leader.ask(Input::Unreachable(node(1)));
    leader.ask(Input::Transfer(node(0)));
    leader.refused(Request::Transfer(node(1)), Refusal::Cancelled);
}

/// Thesis 3.10: a dead target holds the leader up for one timeout. The next transfer can be cancelled as usual.
#[test]
fn a_dead_target_does_not_bind_the_next_transfer() {
    let mut leader = Subject::leader(plain(3));
    leader.ask(Input::Transfer(node(1)));
    leader.expire(Timer::Quorum);
    leader.refused(Request::Transfer(node(1)), Refusal::TimedOut);
    leader.ask(propose(&[7]));
    leader.ask(Input::Transfer(node(2)));
    leader.ask(Input::Transfer(node(0)));
    leader.refused(Request::Transfer(node(2)), Refusal::Cancelled);
}

/// Thesis 3.10: if the timeout came right after `TimeoutNow`, it would undo the transfer like a cancellation. So it
/// starts again with the first such message, but not with a repeated one, or the transfer might never end.
#[test]
fn a_slow_target_has_a_full_timeout_for_its_election() {
    let restarts = |leader: &Subject, to| {
        assert!(leader.sent().contains(&(to, now(1))));
        leader.ops.contains(&Op::Arm(Timer::Quorum))
    };
    let mut leader = leader_ahead();
    leader.ask(Input::Transfer(node(1)));
    leader.hear(1, reply(1, matches(2)));
    assert!(restarts(&leader, 1));
    leader.hear(1, reply(1, matches(2)));
    assert!(!restarts(&leader, 1));

    let mut leader = leader_ahead();
    leader.hear(2, reply(1, matches(2)));
    leader.ask(Input::Transfer(node(1)));
    leader.ask(Input::Transfer(node(2)));
    assert!(restarts(&leader, 2), "a redirected transfer needs the time too");
}

/// Thesis 3.10 (2, 3): the leader first brings the target's log up to date, and then tells it to start an
/// election.
#[test]
fn the_target_is_told_once_its_log_is_complete() {
    let mut leader = leader_ahead();
    leader.ask(Input::Transfer(node(1)));
    assert_eq!(leader.sent(), []);
    leader.hear(2, reply(1, matches(2)));
    assert!(!leader.sent().contains(&(1, now(1))) && !leader.sent().contains(&(2, now(1))));
    leader.hear(1, reply(1, matches(1)));
    assert_eq!(leader.sent(), []);
    leader.hear(1, reply(1, matches(2)));
    assert!(leader.sent().contains(&(1, now(1))));
    let mut leader = Subject::leader(plain(3));
    leader.ask(Input::Transfer(node(1)));
    assert_eq!(leader.sent(), [(1, now(1))], "the target is told at once if its log is complete");
    assert!(leader.machine.is_leader(), "the leader leads until another is elected");
}

/// Thesis 3.10 (3): the target starts an election at once, without pre-votes, and marks its requests as
/// part of a transfer.
#[test]
fn the_target_starts_an_election_at_once() {
    for pre_vote in [false, true] {
        let options = Options { pre_vote, check_quorum: true, ..PLAIN };
        let mut target = Subject::restart(plain(3).with_options(options), disk(3, &[1]));
        target.hear(1, append(3, at(1, 1), 3, &[], 0));
        target.hear(1, now(3));
        let request = request_vote(4, at(1, 1), true);
        assert_eq!(target.sent(), [(1, request.clone()), (2, request)]);
        assert_eq!(target.disk.ballot(), ballot(4, Some(0)));
    }
}

/// Paper 5.1, thesis 3.10: the target ignores a transfer from a leader of an older term.
#[test]
fn a_transfer_from_an_older_term_is_ignored() {
    let mut target = Subject::restart(plain(3), disk(3, &[1]));
    let before = target.machine.clone();
    target.hear(1, now(2));
    assert_eq!((target.machine, target.ops), (before, vec![]));
}

/// Thesis 3.10, 4.2.1: a leader hands over only to a voter, and a learner ignores the request.
#[test]
fn only_another_voter_can_take_over() {
    let config = Config::new(node(0), members(&[0, 1, 2], &[3])).with_options(PLAIN);
    let mut leader = Subject::leader(config);
    for to in [0, 3, 9] {
        leader.ask(Input::Transfer(node(to)));
        leader.refused(Request::Transfer(node(to)), Refusal::NotAVoter(node(to)));
    }
    let config = Config::new(node(0), members(&[1, 2], &[0])).with_options(PLAIN);
    let mut learner = Subject::restart(config, disk(3, &[1]));
    learner.hear(1, now(3));
    assert_eq!((learner.term(), learner.sent()), (3, vec![]));
}

/// Thesis 3.10: if the transfer takes longer than an election timeout, the leader gives it up, reports
/// this, and resumes normal work.
#[test]
fn a_transfer_that_takes_too_long_is_given_up() {
    for check_quorum in [false, true] {
        let mut leader = Subject::leader(plain(3).with_options(Options { check_quorum, ..PLAIN }));
        leader.ask(propose(&[7]));
        leader.ask(Input::Transfer(node(1)));
        assert!(leader.ops.contains(&Op::Arm(Timer::Quorum)));
        leader.hear(2, reply(1, matches(2)));
        leader.expire(Timer::Quorum);
        assert_eq!(leader.told(), [Output::Refused(Request::Transfer(node(1)), Refusal::TimedOut)]);
        assert_eq!(leader.machine.leading().expect("the server leads").transfer(), None);
        leader.ask(propose(&[8]));
        assert_eq!(leader.last(), at(1, 3));
        leader.hear(1, reply(1, matches(3)));
        assert!(!leader.sent().contains(&(1, now(1))));
    }
}

/// Thesis 3.10, 4.2.2: a leader may commit its own removal and complete the transfer in the same step.
#[test]
fn a_removed_leader_can_complete_a_transfer() {
    let mut leader = Subject::leader(plain(2));
    leader.ask(Input::Change(members(&[1], &[])));
    leader.hear(1, reply(1, matches(2)));
    leader.ask(Input::Transfer(node(1)));
    let (before, disk) = (leader.machine.clone(), leader.disk.clone());
    let event = Event::Message { from: node(1), message: reply(1, matches(3)) };
    leader.hear(1, reply(1, matches(3)));
    assert!(leader.sent().contains(&(1, now(1))) && !leader.machine.is_leader());
    let step = Step {
        node: node(0),
        cause: Cause::Event(&event),
        before: &before,
        disk: &disk,
        performed: &leader.ops,
        after: &leader.machine,
        crashed: false,
    };
    assert!(hands_over_all(&step));
}

/// Thesis 3.10: after the transfer the target leads, and has every entry of the old leader.
#[test]
fn the_target_leads_afterwards() {
    let options = Options { pre_vote: true, check_quorum: true, ..PLAIN };
    let config = |id| Config::new(id, members(&[0, 1, 2], &[])).with_options(options);
    let mut cluster = Cluster::new(3, config);
    cluster.lead(0);
    cluster.cut = nodes(&[1]);
    cluster.ask(0, propose(&[7, 8]));
    cluster.ask(0, Input::Transfer(node(1)));
    assert!(cluster.server(0).is_leader());
    cluster.cut = nodes(&[]);
    cluster.expire(0, Timer::Heartbeat);
    assert!(cluster.server(1).is_leader() && !cluster.server(0).is_leader());
    cluster.agree(&[0, 1, 2], 4);
}
