//! Tests of the contractor's state table. Each names its row.

use althing::contract_net::contractor::{Call, Input, Output, Promise, Timer};
use althing::contract_net::{Ack, Epoch, Message, Refusal, Round, TaskId};

use crate::subject::*;

fn lease(claim: u32) -> Timer {
    Timer::Lease(TASK, number(0, claim))
}

/// Idle, Announce: the contractor asks its host, which may answer at any time.
#[test]
fn the_host_decides_what_to_bid() {
    let mut worker = Worker::new(1);
    worker.hear(BOSS, announce(1));
    assert_eq!(worker.told(), [Output::Asked { task: TASK, round: Round::new(1), offer: offer(RESERVE) }]);
    worker.bid(1, bid(1, 40));
    assert_eq!(worker.sent(), [(BOSS, bids(1, bid(1, 40)))]);
    assert!(worker.armed(Timer::Bid(TASK)) && !worker.wrote());
}

/// Asked: the host need not bid (FIPA SC00029, refuse).
#[test]
fn a_host_may_pass() {
    let mut worker = Worker::new(1);
    worker.hear(BOSS, announce(1));
    worker.ask(Input::Pass { task: TASK, round: Round::new(1) });
    assert_eq!(worker.sent(), [(BOSS, pass(1))]);
    worker.bid(1, bid(1, 40));
    assert_eq!(worker.refused(), Some(Refusal::NotAsked { task: TASK, round: Round::new(1) }));
}

/// The host may answer only the latest announcement, and only once.
#[test]
fn a_late_or_second_answer_is_refused() {
    let mut worker = Worker::bidder(1);
    worker.hear(BOSS, announce(2));
    worker.hear(BOSS, announce(3));
    assert!(!worker.disarmed(Timer::Bid(TASK)), "round 2 had no bid, and so no timer");

    let assert_refused = |worker: &mut Worker, round| {
        let before = worker.machine.clone();
        worker.ask(Input::Pass { task: TASK, round });
        assert_eq!(worker.refused(), Some(Refusal::NotAsked { task: TASK, round }));
        assert_eq!(worker.machine, before);
    };
    assert_refused(&mut worker, Round::new(2));
    worker.bid(3, bid(2, 41));
    assert_refused(&mut worker, Round::new(3));

    let call = Call { round: Round::new(3), idempotent: false, bid: Some(bid(2, 41)) };
    assert_eq!(worker.machine.calls().collect::<Vec<_>>(), [(TASK, &call)]);
}

/// A repeated announcement is answered again, because the first answer may have been lost. A later round
/// needs a new bid, and an earlier one is refused.
#[test]
fn a_repeated_announcement_is_answered_again() {
    let mut worker = Worker::bidder(1);
    worker.hear(BOSS, announce(1));
    assert_eq!((worker.sent(), worker.told()), (vec![(BOSS, bids(1, bid(1, 40)))], vec![]));
    assert!(worker.armed(Timer::Bid(TASK)), "the bid is renewed, because the task may have waited for long");
    worker.hear(BOSS, announce(2));
    assert!(worker.disarmed(Timer::Bid(TASK)) && worker.told().len() == 1);
    worker.hear(BOSS, announce(1));
    let refusal = Refusal::Round { task: TASK, said: Round::new(1), current: Round::new(2) };
    assert_eq!(worker.refused(), Some(refusal));
    worker.bid(1, bid(2, 3));
    assert_eq!(worker.refused(), Some(Refusal::NotAsked { task: TASK, round: Round::new(1) }));
}

/// Idle, Announce: without a free slot, the contractor refuses.
#[test]
fn a_busy_contractor_refuses() {
    let mut worker = Worker::held();
    let (task, round) = (TaskId::new(8), Round::new(1));
    worker.hear(BOSS, Message::Announce { task, round, offer: offer(RESERVE) });
    assert_eq!(worker.sent(), [(BOSS, Message::Refuse { task, round, busy: true })]);
}

/// Bid, Award: the contractor writes that it takes the award, then claims it.
#[test]
fn an_award_is_durable_before_it_is_claimed() {
    let worker = Worker::held();
    assert!(worker.writes_first() && worker.fence() == 1 && !worker.is_executing());
    assert_eq!(worker.sent(), [(BOSS, claim(1, 1))]);
    assert!(worker.armed(Timer::Claim(TASK)));
    let place = |op| worker.ops.iter().position(|it| *it == op);
    let sent = worker.ops.iter().position(|op| matches!(op, althing::Op::Send { .. }));
    assert!(place(althing::Op::Arm(lease(1))) < sent, "the lease must begin before the claim is sent");
}

/// Award: without a matching bid that has not expired, the contractor declines.
#[test]
fn an_award_without_a_valid_bid_is_declined() {
    let mut expired = Worker::bidder(1);
    expired.expire(Timer::Bid(TASK));
    let mut rejected = Worker::bidder(1);
    rejected.hear(BOSS, reject(1));
    assert!(rejected.disarmed(Timer::Bid(TASK)));
    for worker in [&mut expired, &mut rejected, &mut Worker::new(1), &mut Worker::bidder(1).crash()] {
        worker.hear(BOSS, award(1, 1, bid(1, 40)));
        assert_eq!((worker.sent(), worker.fence()), (vec![(BOSS, decline(1))], 1));
    }
    for other in [award(1, 2, bid(1, 40)), award(1, 1, bid(2, 40)), award(1, 1, bid(1, 39))] {
        let mut worker = Worker::bidder(1);
        worker.hear(BOSS, other);
        assert_eq!(worker.sent(), [(BOSS, decline(1))], "the round, the bid or the price does not match");
    }
}

/// Award: without a free slot, the contractor waits for the award to be sent again, until its bid expires.
#[test]
fn an_award_beyond_the_capacity_is_declined_once_its_bid_has_expired() {
    let (other, round) = (TaskId::new(8), Round::new(1));
    let mut worker = Worker::bidder(1);
    worker.hear(BOSS, Message::Announce { task: other, round, offer: offer(RESERVE) });
    worker.ask(Input::Bid { task: other, round, bid: bid(1, 30) });
    worker.hear(BOSS, award(1, 1, bid(1, 40)));
    let (epoch, bid) = (Epoch::new(1), bid(1, 30));
    let second_award = Message::Award { task: other, epoch, round, bid: bid.id, price: bid.cost };
    worker.hear(BOSS, second_award);
    assert_eq!(worker.sent(), []);

    worker.expire(Timer::Bid(other));
    worker.hear(BOSS, second_award);
    assert_eq!(worker.sent(), [(BOSS, Message::Decline { task: other, epoch })]);
    assert_eq!(worker.works(), 1);
}

/// Held, Go: work begins when a claim is granted while its lease runs.
#[test]
fn work_begins_when_a_claim_is_granted() {
    let mut worker = Worker::held();
    worker.hear(BOSS, go(1, 1));
    assert_eq!(worker.told(), [start(1)]);
    worker.hear(BOSS, go(1, 1));
    assert!(worker.ops.is_empty(), "the grant arrived twice");
}

/// Held, Go: after the lease of a claim has expired, its grant does not count. The contractor must send a new
/// claim.
#[test]
fn a_grant_does_not_count_after_the_lease_has_expired() {
    let mut worker = Worker::held();
    worker.expire(lease(1));
    worker.hear(BOSS, go(1, 1));
    assert_eq!(worker.refused(), Some(Refusal::LeaseExpired { task: TASK, claim: number(0, 1) }));
    assert!(!worker.is_executing());
    worker.expire(Timer::Claim(TASK));
    assert_eq!(worker.sent(), [(BOSS, claim(1, 2))]);
    assert!(worker.armed(lease(2)) && worker.armed(Timer::Claim(TASK)));
    worker.hear(BOSS, go(1, 2));
    assert_eq!(worker.told(), [start(1)]);
}

/// Held, claim timer: a pending claim is sent again, and its lease keeps running from the first time.
#[test]
fn a_repeated_claim_keeps_its_lease() {
    let mut worker = Worker::held();
    worker.expire(Timer::Claim(TASK));
    assert_eq!(worker.sent(), [(BOSS, claim(1, 1))]);
    assert!(!worker.armed(lease(1)));
}

/// Executing, Go: the grant of the next claim extends the work until the lease of that claim expires.
#[test]
fn a_lease_is_renewed_by_the_next_claim() {
    let mut worker = Worker::executing();
    worker.expire(Timer::Claim(TASK));
    assert_eq!(worker.sent(), [(BOSS, claim(1, 2))]);
    worker.hear(BOSS, go(1, 2));
    assert!(worker.disarmed(lease(1)) && worker.told().is_empty());
    worker.expire(lease(1));
    assert!(worker.is_executing(), "the expiry came late");
}

/// Executing, the lease of the granted claim expires: the host must stop, even if another claim is pending.
#[test]
fn work_stops_when_the_lease_of_the_granted_claim_expires() {
    let mut worker = Worker::executing();
    worker.expire(Timer::Claim(TASK));
    worker.expire(lease(1));
    assert_eq!((worker.told(), worker.sent()), (vec![stop(1)], vec![]));
    assert!(worker.disarmed(lease(2)) && worker.disarmed(Timer::Claim(TASK)));
    worker.hear(BOSS, go(1, 2));
    assert!(worker.refused().is_some() && !worker.is_executing(), "a late grant does not restart the work");
    worker.expire(Timer::Claim(TASK));
    assert!(worker.ops.is_empty());
}

/// The manager would pass the task on if it got a decline or a report, although the work has not stopped.
#[test]
fn a_repeated_award_gets_no_answer_until_the_work_has_stopped() {
    let mut worker = Worker::executing();
    worker.expire(lease(1));
    worker.hear(BOSS, award(1, 1, bid(1, 40)));
    assert_eq!(worker.ops, []);
}

/// Stopping: the contractor reports the failure only after the host has stopped, which may take up to
/// `slack`. The manager awards the task to another agent as soon as it receives the report.
#[test]
fn a_failure_is_reported_once_the_host_has_stopped() {
    let mut worker = Worker::executing();
    worker.expire(lease(1));
    let (task, round) = (TaskId::new(8), Round::new(1));
    worker.hear(BOSS, Message::Announce { task, round, offer: offer(RESERVE) });
    assert_eq!(
        worker.sent(),
        [(BOSS, Message::Refuse { task, round, busy: true })],
        "the slot is not free yet"
    );
    worker.ask(Input::Failed { task: TASK, epoch: Epoch::new(1) });
    assert_eq!((worker.sent(), worker.works()), (vec![(BOSS, failed(1))], 0));
    assert!(worker.writes_first());
}

/// Executing, the host has a result: the result is durable first, and then reported until it is acknowledged.
#[test]
fn a_result_is_durable_and_reported_until_it_is_acknowledged() {
    let mut worker = Worker::reporting();
    assert!(worker.writes_first() && worker.works() == 0 && worker.told().is_empty());
    assert_eq!(worker.sent(), [(BOSS, done(1))]);
    worker.expire(Timer::Report(TASK));
    assert_eq!(worker.sent(), [(BOSS, done(1))]);
    assert!(worker.armed(Timer::Report(TASK)));
    worker.hear(BOSS, ack(1, Ack::Accepted));
    let (task, epoch) = (TASK, Epoch::new(1));
    assert_eq!(worker.told(), [Output::Settled { task, epoch, ack: Ack::Accepted }]);
    assert!(worker.disarmed(Timer::Report(TASK)));
    worker.expire(Timer::Report(TASK));
    assert!(worker.ops.is_empty());
    worker.hear(BOSS, ack(1, Ack::Accepted));
    assert!(worker.ops.is_empty(), "the acknowledgement arrived twice");
}

/// A host may fail even before it was told to start, but it can finish only while it works.
#[test]
fn a_host_may_fail_at_any_time_but_finish_only_while_it_works() {
    let mut worker = Worker::held();
    worker.finish(1);
    assert_eq!(worker.refused(), Some(Refusal::NotAtWork { task: TASK, epoch: Epoch::new(1) }));
    worker.ask(Input::Failed { task: TASK, epoch: Epoch::new(1) });
    assert_eq!(worker.sent(), [(BOSS, failed(1))]);
    let mut stopped = Worker::executing();
    stopped.expire(lease(1));
    stopped.finish(1);
    assert!(stopped.refused().is_some(), "the lease has expired");
}

/// Award with a higher epoch: the contractor abandons the earlier award.
#[test]
fn a_later_award_ends_the_work_on_an_earlier_one() {
    let mut worker = Worker::executing();
    worker.hear(BOSS, award(2, 1, bid(1, 40)));
    assert_eq!(
        (worker.told(), worker.sent()),
        (vec![stop(1)], vec![(BOSS, decline(2))]),
        "the host must stop first"
    );
    assert_eq!((worker.fence(), worker.works()), (2, 1));
    worker.ask(Input::Failed { task: TASK, epoch: Epoch::new(1) });
    assert!(worker.ops.is_empty() && worker.works() == 0, "there is nothing left to report");
    let mut held = Worker::held();
    held.hear(BOSS, award(2, 1, bid(1, 40)));
    assert_eq!((held.told(), held.sent()), (vec![], vec![(BOSS, claim(2, 1))]), "the host had not started");
    assert_eq!((held.fence(), held.works()), (2, 1));
    let mut done = Worker::reporting();
    done.hear(BOSS, award(2, 1, bid(1, 40)));
    let (task, epoch) = (TASK, Epoch::new(1));
    assert_eq!(done.told(), [Output::Settled { task, epoch, ack: Ack::Stale }], "the result comes too late");
    assert!(done.disarmed(Timer::Report(TASK)));
}

/// Award with a higher epoch: even if the contractor has a free slot, the host must stop before it can begin
/// the same task again.
#[test]
fn a_task_does_not_begin_again_before_the_host_has_stopped() {
    let mut worker = Worker::bidder(2);
    worker.hear(BOSS, award(1, 1, bid(1, 40)));
    worker.hear(BOSS, go(1, 1));
    worker.hear(BOSS, award(2, 1, bid(1, 40)));
    assert_eq!((worker.told(), worker.sent()), (vec![stop(1)], vec![(BOSS, decline(2))]));
    worker.hear(BOSS, go(2, 1));
    assert!(worker.told().iter().all(|told| !matches!(told, Output::Start { .. })));
    assert_eq!(worker.works(), 1, "the slot is not free yet");
}

/// Award with an old epoch: the contractor repeats its report, if there is one.
#[test]
fn a_repeated_award_is_answered_with_the_stored_result() {
    let mut worker = Worker::reporting();
    worker.hear(BOSS, award(1, 1, bid(1, 40)));
    assert_eq!((worker.sent(), worker.works()), (vec![(BOSS, done(1))], 0));
    let mut worker = Worker::executing();
    worker.hear(BOSS, award(1, 1, bid(1, 40)));
    assert!(worker.ops.is_empty(), "it is already working");
    worker.hear(BOSS, award(0, 1, bid(1, 40)));
    let fence = Epoch::new(1);
    assert_eq!(worker.refused(), Some(Refusal::Epoch { task: TASK, said: Epoch::new(0), fence }));
}

/// Executing, Ack Stale, Ack Forgotten or Cancel: the award is over, so the host must stop.
#[test]
fn work_stops_when_the_award_is_over() {
    for over in [ack(1, Ack::Stale), ack(1, Ack::Forgotten), cancel(1)] {
        let mut worker = Worker::executing();
        worker.hear(BOSS, over);
        let (task, epoch) = (TASK, Epoch::new(1));
        assert_eq!(worker.told(), [stop(1), Output::Settled { task, epoch, ack: Ack::Stale }]);
        assert!(worker.works() == 1 && worker.wrote() && worker.sent().is_empty());
        worker.ask(Input::Failed { task, epoch });
        assert!(worker.works() == 0 && worker.ops.is_empty(), "there is nothing left to report");
        assert!(worker.crash().ops.is_empty(), "not even after a crash");
    }
}

/// Stopping: the slot is free only after the host has stopped.
#[test]
fn a_slot_is_free_only_after_the_host_has_stopped() {
    let mut worker = Worker::executing();
    worker.hear(BOSS, cancel(1));
    assert!(worker.told().contains(&stop(1)));
    let (task, round) = (TaskId::new(8), Round::new(1));
    let announcement = Message::Announce { task, round, offer: offer(RESERVE) };
    worker.hear(BOSS, announcement);
    assert_eq!(worker.sent(), [(BOSS, Message::Refuse { task, round, busy: true })]);
    worker.ask(Input::Failed { task: TASK, epoch: Epoch::new(1) });
    worker.hear(BOSS, announcement);
    assert_eq!(worker.told(), [Output::Asked { task, round, offer: offer(RESERVE) }]);
}

/// Held or Executing, restart: the work has failed.
#[test]
fn after_a_restart_unfinished_work_has_failed() {
    for worker in [Worker::held(), Worker::executing()] {
        let mut worker = worker.crash();
        assert_eq!(worker.sent(), [(BOSS, failed(1))]);
        assert!(worker.writes_first() && worker.works() == 0);
        worker.hear(BOSS, go(1, 1));
        assert!(!worker.is_executing(), "the grant is from before the crash");
    }
}

/// Reporting, restart: the result is reported again until it is acknowledged.
#[test]
fn after_a_restart_a_result_is_reported_again() {
    let mut worker = Worker::reporting().crash();
    assert_eq!(worker.sent(), [(BOSS, done(1))]);
    assert!(worker.armed(Timer::Report(TASK)));
    worker.hear(BOSS, ack(1, Ack::Accepted));
    assert!(worker.crash().ops.is_empty());
}

/// Held or Executing, restart: an idempotent task is claimed again. A grant for a claim from before the crash
/// does not count.
#[test]
fn after_a_restart_an_idempotent_task_is_claimed_again() {
    let mut worker = Worker::new(1);
    let mut offer = offer(RESERVE);
    offer.idempotent = true;
    worker.hear(BOSS, Message::Announce { task: TASK, round: Round::new(1), offer });
    worker.bid(1, bid(1, 40));
    worker.hear(BOSS, award(1, 1, bid(1, 40)));
    worker.hear(BOSS, go(1, 1));
    let mut worker = worker.crash();
    let anew = number(1, 1);
    let claim = Message::Claim { task: TASK, epoch: Epoch::new(1), claim: anew };
    assert_eq!(worker.sent(), [(BOSS, claim)]);
    assert!(worker.writes_first() && worker.armed(Timer::Lease(TASK, anew)));
    worker.hear(BOSS, go(1, 1));
    assert!(!worker.is_executing());
    worker.hear(BOSS, Message::Go { task: TASK, epoch: Epoch::new(1), claim: anew });
    assert_eq!(worker.told(), [start(1)]);
}

/// Held or Executing, any other restart: otherwise a task that kills its worker would never use up a round.
#[test]
fn an_idempotent_task_fails_at_its_second_restart() {
    for (start, resumes) in [(0, true), (1, false), (u32::MAX, false)] {
        let promise =
            Promise { fence: Epoch::new(1), idempotent: true, start, outcome: None, settled: false };
        let disk = serde_json::json!({ "tasks": { TASK.get().to_string(): promise } });
        let disk = serde_json::from_value(disk).expect("it is a contractor's disk");

        let worker = Worker::restart(Worker::new(1).config, disk);
        assert_eq!(worker.works(), usize::from(resumes));
        assert_eq!(worker.crash().sent(), [(BOSS, failed(1))]);
    }
}
