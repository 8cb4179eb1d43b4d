//! The manager honours the terms of a task.

use althing::contract_net::manager::Timer;
use althing::contract_net::{Message, Offer, Phase, Published, Round, Rules, TaskId};

use crate::subject::*;

const OTHER: TaskId = TaskId::new(8);

#[test]
fn an_announcement_says_whether_the_task_is_idempotent() {
    for (terms, idempotent) in [(terms(), false), (terms().idempotent(), true)] {
        let mut boss = Boss::new();
        boss.create(TASK, terms);

        let offer = Offer { idempotent, ..offer(RESERVE) };
        assert_eq!(boss.sent_to(1), [Message::Announce { task: TASK, round: Round::new(1), offer }]);
    }
}

/// While an awarded task touches the same thing, a task keeps its round, and needs no timer.
#[test]
fn a_task_waits_for_another_that_touches_the_same_thing() {
    let mut boss = Boss::new();
    for task in [TASK, OTHER] {
        boss.create(task, terms().touching(["file".into()]));
    }
    assert_eq!(boss.sent(), []);
    boss.hear(1, bids(1, bid(1, 40)));
    boss.hear(2, pass(1));
    assert!(!boss.armed(Timer::Bids(OTHER)));

    boss.hear(1, done(1));
    boss.hear(2, Message::Bid { task: OTHER, round: Round::new(1), bid: bid(1, 45) });
    boss.expire(Timer::Bids(OTHER));
    assert_eq!(boss.phase_of(OTHER), Phase::Awarded);
}

#[test]
fn a_thing_may_be_touched_unless_an_awarded_task_touches_it() {
    let mut boss = Boss::new();
    boss.create(TASK, terms().touching(["file".into()]));
    let may_touch = |boss: &Boss| Published.may_touch(boss.machine.ledger().toucher("file"));
    assert!(may_touch(&boss));

    boss.hear(1, bids(1, bid(1, 40)));
    boss.expire(Timer::Bids(TASK));
    assert!(!may_touch(&boss));
}
