//! Thesis 6.4.1: reads by the leader's lease.

use althing::clock::Drift;
use althing::raft::lease::{Lease, NoLease, TimeoutTooShort};
use althing::raft::{Config, Input, Message, Options, Refusal, Request, Term, Timer};

use super::subject::*;

/// The options of the paper, with check-quorum, so that followers stick to their leader.
const STICKY: Options = Options { check_quorum: true, ..PLAIN };

fn sticky(size: u8) -> Config {
    plain(size).with_options(STICKY)
}

fn drift(parts: u32, of: u32) -> Drift {
    Drift::new(parts, of).expect("the drift is less than 1")
}

/// A lease that lasts for 800 units after the request.
fn lease() -> Lease {
    Lease::new(1_000, drift(1, 9)).expect("the timeout leaves time for a lease")
}

/// Asks for a lease at this time. Unless it is refused, each call starts one round.
fn ask(leader: &mut Subject, lease: &mut Lease, now: u64) {
    let question = lease.ask(&leader.machine, 5, now);
    leader.ask(question);
}

/// The leader of three servers in term 1, with one entry. Follower 1 has answered its request from time
/// 100.
fn leaseholder() -> (Subject, Lease) {
    let (mut leader, mut lease) = (Subject::leader(sticky(3)), lease());
    ask(&mut leader, &mut lease, 100);
    leader.hear(1, reply_in(1, matches(1), 1));
    (leader, lease)
}

/// Thesis 6.4.1: the lease is the election timeout, shortened so that it holds even if the leader's clock
/// is the slowest allowed and a follower's the fastest.
#[test]
fn a_lease_is_shorter_than_the_timeout_by_the_drift() {
    let length = |timeout, parts, of| Lease::new(timeout, drift(parts, of)).map(|lease| lease.length());
    assert_eq!(length(1_000, 0, 1), Ok(1_000));
    assert_eq!(length(1_000, 1, 9), Ok(800));
    assert_eq!(length(1_000, 1, 1_000), Ok(998), "998.002, rounded down");
    assert_eq!(length(u64::MAX, 1, 3), Ok(u64::MAX / 2));
    assert_eq!(length(u64::MAX, 0, u32::MAX), Ok(u64::MAX));
    assert_eq!(length(0, 0, 1), Err(TimeoutTooShort { timeout: 0 }));
    assert_eq!(length(2, 1, 3), Ok(1));
    assert_eq!(length(1, 1, 3), Err(TimeoutTooShort { timeout: 1 }), "half a unit rounds down to nothing");
}

/// Thesis 6.4.1: after an answer from a majority the leader reads without messages until its lease ends.
/// At the exact end it may no longer read.
#[test]
fn a_lease_ends_on_time() {
    let (leader, lease) = leaseholder();
    assert_eq!(lease.read(&leader.machine, 100), Ok(index(1)));
    assert_eq!(lease.read(&leader.machine, 899), Ok(index(1)));
    for late in [900, 901, u64::MAX] {
        assert_eq!(lease.read(&leader.machine, late), Err(NoLease::Expired { end: 900 }));
    }
    let (mut leader, mut last) = (Subject::leader(sticky(3)), self::lease());
    ask(&mut leader, &mut last, u64::MAX - 1);
    leader.hear(1, reply_in(1, matches(1), 1));
    assert_eq!(last.read(&leader.machine, u64::MAX - 1), Ok(index(1)));
    assert_eq!(last.read(&leader.machine, u64::MAX), Err(NoLease::Expired { end: u64::MAX }));
}

/// Thesis 6.4.1: the lease starts when the leader asks, however late the answer comes. A later request
/// without an answer changes nothing.
#[test]
fn a_lease_counts_from_the_request() {
    let (mut leader, mut lease) = leaseholder();
    ask(&mut leader, &mut lease, 300);
    ask(&mut leader, &mut lease, 500);
    ask(&mut leader, &mut lease, 700);
    assert_eq!(lease.read(&leader.machine, 900), Err(NoLease::Expired { end: 900 }));
    leader.hear(2, reply_in(1, matches(1), 3));
    assert_eq!(lease.read(&leader.machine, 1_299), Ok(index(1)));
    assert_eq!(lease.read(&leader.machine, 1_300), Err(NoLease::Expired { end: 1_300 }));
    leader.hear(1, reply_in(1, matches(1), 2));
    assert_eq!(
        lease.read(&leader.machine, 1_299),
        Ok(index(1)),
        "a late answer to an earlier request does not shorten the lease"
    );
    ask(&mut leader, &mut lease, 1_400);
    leader.hear(1, reply_in(1, matches(1), 4));
    assert_eq!(lease.read(&leader.machine, 1_499), Ok(index(1)));
    assert_eq!(
        lease.read(&leader.machine, 1_500),
        Err(NoLease::Expired { end: 1_500 }),
        "the lease from the request at 700"
    );
    leader.hear(1, reply_in(1, matches(1), 5));
    assert_eq!(lease.read(&leader.machine, 2_199), Ok(index(1)));
}

/// Thesis 6.4.1: a read sees everything that the leader knows to be committed.
#[test]
fn a_lease_shows_what_is_committed_now() {
    let (mut leader, lease) = leaseholder();
    leader.ask(propose(&[7]));
    assert_eq!(lease.read(&leader.machine, 200), Ok(index(1)));
    leader.hear(2, reply(1, matches(2)));
    assert_eq!(lease.read(&leader.machine, 200), Ok(index(2)));
}

/// Thesis 6.4.1: a lease needs answers from a majority to messages that were sent after the request.
#[test]
fn a_lease_needs_a_majority() {
    for size in 2..=6_u8 {
        let (mut leader, mut lease) = (Subject::leader(sticky(size)), lease());
        leader.ask(Input::Read(5));
        ask(&mut leader, &mut lease, 100);
        for follower in 1..size {
            leader.hear(follower, reply_in(1, matches(1), 1));
            assert_eq!(lease.read(&leader.machine, 100), Err(NoLease::Unanswered));
        }
        for follower in 1..size {
            leader.hear(follower, reply_in(1, matches(1), 2));
            let expected = if 2 * (follower + 1) > size { Ok(index(1)) } else { Err(NoLease::Unanswered) };
            assert_eq!(lease.read(&leader.machine, 100), expected, "{follower} of {size}");
        }
    }
}

/// Thesis 6.4.1, 4.3: during a membership change a lease needs both majorities.
#[test]
fn a_lease_needs_both_majorities() {
    let (mut leader, mut lease) = leaseholder();
    leader.ask(Input::Change(members(&[2, 3, 4], &[])));
    assert_eq!(lease.read(&leader.machine, 200), Err(NoLease::Unanswered), "the new voters were not asked");
    ask(&mut leader, &mut lease, 200);
    for from in [1, 3] {
        leader.hear(from, reply_in(1, matches(0), 2));
        assert_eq!(lease.read(&leader.machine, 200), Err(NoLease::Unanswered));
    }
    leader.hear(4, reply_in(1, matches(0), 2));
    assert_eq!(lease.read(&leader.machine, 200), Ok(index(1)));
}

/// Thesis 6.4.1: a lease request counts from when it was noted. If the host never hands in the read, or
/// the read is refused, the next read takes its place.
#[test]
fn a_request_that_was_not_handed_in_counts_as_the_next_read() {
    let (mut leader, mut lease) = (Subject::leader(sticky(3)), lease());
    let _forgotten = lease.ask(&leader.machine, 5, 100);
    leader.hear(1, reply_in(1, matches(1), 0));
    assert_eq!(lease.read(&leader.machine, 100), Err(NoLease::Unanswered));
    leader.ask(Input::Read(5));
    leader.hear(1, reply_in(1, matches(1), 1));
    assert_eq!(lease.read(&leader.machine, 900), Err(NoLease::Expired { end: 900 }));
    let _forgotten = lease.ask(&leader.machine, 5, 1_000);
    ask(&mut leader, &mut lease, 1_200);
    leader.hear(1, reply_in(1, matches(1), 2));
    assert_eq!(lease.read(&leader.machine, 1_999), Ok(index(1)));
    assert_eq!(lease.read(&leader.machine, 2_000), Err(NoLease::Expired { end: 2_000 }));
}

/// Thesis 6.4.1: the host may reuse the number of a read, because these numbers play no part in
/// confirming a lease.
#[test]
fn a_number_that_is_used_again_gives_no_lease() {
    let (mut leader, mut lease) = (Subject::leader(sticky(3)), lease());
    leader.ask(Input::Read(5));
    ask(&mut leader, &mut lease, 700);
    leader.hear(1, reply_in(1, matches(1), 1));
    assert_eq!(
        lease.read(&leader.machine, 700),
        Err(NoLease::Unanswered),
        "this confirms only the first read"
    );
    leader.hear(1, reply_in(1, matches(1), 2));
    assert_eq!(lease.read(&leader.machine, 700), Ok(index(1)));
}

/// Thesis 6.4.1: only a leader has a lease.
#[test]
fn a_deposed_leader_has_no_lease() {
    let (mut leader, mut lease) = leaseholder();
    leader.hear(2, append(2, at(0, 0), 2, &[], 0));
    assert_eq!(lease.read(&leader.machine, 101), Err(NoLease::NotLeader { leader: Some(node(2)) }));
    let before = leader.machine.clone();
    ask(&mut leader, &mut lease, 102);
    leader.refused(Request::Read(5), Refusal::NotLeader { leader: Some(node(2)) });
    assert_eq!((lease.read(&leader.machine, 103).is_err(), leader.machine), (true, before));
}

/// Thesis 6.4.1: a lease does not carry over into another term.
#[test]
fn a_lease_does_not_outlive_its_term() {
    let (mut leader, mut lease) = leaseholder();
    leader.expire(Timer::Quorum);
    leader.expire(Timer::Quorum);
    leader.expire(Timer::Election);
    leader.hear(1, vote_reply(2));
    leader.hear(1, reply(2, matches(2)));
    assert!(leader.machine.is_leader() && leader.commit() == 2);
    leader.hear(1, reply_in(1, matches(1), 1));
    assert_eq!(lease.read(&leader.machine, 101), Err(NoLease::Unanswered));
    ask(&mut leader, &mut lease, 102);
    leader.hear(1, reply_in(2, matches(2), 1));
    assert_eq!(lease.read(&leader.machine, 901), Ok(index(2)));
}

/// Thesis 6.4, 6.4.1: a leader has no lease before it has committed an entry of its own term, because it
/// does not know the commit index.
#[test]
fn a_lease_waits_for_an_entry_of_the_term() {
    let config = plain(3).with_options(STICKY);
    let (mut leader, mut lease) = (Subject::elected(config, disk(3, &[1, 2])), lease());
    ask(&mut leader, &mut lease, 100);
    leader.refused(Request::Read(5), Refusal::NotReady);
    leader.hear(1, reply(4, matches(2)));
    assert_eq!(lease.read(&leader.machine, 101), Err(NoLease::NotReady));
    leader.hear(1, reply(4, matches(3)));
    assert_eq!(lease.read(&leader.machine, 101), Err(NoLease::Unanswered));
    ask(&mut leader, &mut lease, 101);
    leader.hear(1, reply_in(4, matches(3), 1));
    assert_eq!(lease.read(&leader.machine, 900), Ok(index(3)));
}

/// Thesis 6.4.1, 4.2.3: there is no lease without check-quorum, because then followers may vote for
/// others at any time.
#[test]
fn a_lease_rests_on_stickiness() {
    let (mut leader, mut lease) = (Subject::leader(plain(3)), lease());
    ask(&mut leader, &mut lease, 100);
    leader.hear(1, reply_in(1, matches(1), 1));
    assert_eq!(lease.read(&leader.machine, 101), Err(NoLease::CheckQuorumOff));
}

/// Thesis 6.4.1, 3.10: servers that hear the leader still vote for the target of a transfer. The target
/// may get the request after the transfer was given up, so the leader has no more leases in this term
/// (`lease-survives-transfer`).
#[test]
fn a_leader_that_handed_over_has_no_lease() {
    let (mut leader, mut lease) = leaseholder();
    leader.ask(propose(&[7]));
    leader.ask(Input::Transfer(node(1)));
    assert_eq!(lease.read(&leader.machine, 200), Ok(index(1)), "the target has not been told yet");
    leader.hear(1, reply(1, matches(2)));
    assert!(leader.sent().contains(&(1, Message::TimeoutNow { term: Term::new(1) })));
    assert_eq!(lease.read(&leader.machine, 200), Err(NoLease::HandedOver));
    leader.expire(Timer::Quorum);
    let leading = leader.machine.leading().expect("the server leads");
    assert_eq!((leading.transfer(), leading.handed_over()), (None, true));
    ask(&mut leader, &mut lease, 300);
    leader.hear(1, reply_in(1, matches(2), 2));
    leader.hear(2, reply_in(1, matches(2), 2));
    assert_eq!(lease.read(&leader.machine, 301), Err(NoLease::HandedOver));
    leader.hear(1, reply(2, althing::raft::Answer::Stale));
    leader.expire(Timer::Election);
    leader.hear(1, vote_reply(3));
    leader.hear(1, reply(3, matches(3)));
    ask(&mut leader, &mut lease, 400);
    leader.hear(1, reply_in(3, matches(3), 1));
    assert_eq!(lease.read(&leader.machine, 401), Ok(index(3)), "in a later term it can have a lease again");
}

/// Thesis 6.4.1: a host asks with each heartbeat, so a lease that kept its questions would grow for ever.
#[test]
fn a_lease_forgets_the_questions_that_have_expired() {
    for (now, is_forgotten) in [(899, false), (900, true), (901, true)] {
        let (leader, mut used) = leaseholder();
        let mut new = lease();
        assert_eq!(used.ask(&leader.machine, 5, now), new.ask(&leader.machine, 5, now));
        assert_eq!(used == new, is_forgotten, "at {now}");
    }
}
