//! A contractor drops its promises below the manager's floor, and refuses those tasks for ever.

use althing::contract_net::contractor::{Input, Output, Timer, Write};
use althing::contract_net::{Ack, BidId, Epoch, Message, Money, Promises, Refusal, Round, TaskId};
use althing::{Durable, Op};

use super::id;
use crate::subject::*;

/// The floor right above `TASK`.
const ABOVE: TaskId = TaskId::new(TASK.get() + 1);

pub(super) fn promised(worker: &Worker) -> Vec<u64> {
    worker.disk.iter().map(|(task, _)| task.get()).collect()
}

/// The contractor has made no bid, so it declines. That leaves a settled promise.
pub(super) fn declines(worker: &mut Worker, task: u64) {
    let (epoch, round) = (Epoch::new(1), Round::new(1));
    worker.hear(
        BOSS,
        Message::Award { task: id(task), epoch, round, bid: BidId::new(1), price: Money::new(1) },
    );
}

#[test]
fn a_floor_drops_the_lower_promises_and_is_written_only_then() {
    let mut worker = Worker::new(1);
    for task in [3, 4, 5] {
        declines(&mut worker, task);
    }
    worker.hear(BOSS, Message::Floor { task: id(3) });
    assert_eq!(worker.ops, []);

    worker.hear(BOSS, Message::Floor { task: id(5) });
    assert_eq!(worker.written(), [Write::Floor(id(5))]);
    assert_eq!(promised(&worker), [5]);

    for late in [4, 5] {
        worker.hear(BOSS, Message::Floor { task: id(late) });
        assert_eq!(worker.ops, []);
    }
}

#[test]
fn an_old_award_that_arrives_late_starts_nothing_even_after_a_restart() {
    let mut worker = Worker::reporting();
    worker.hear(BOSS, ack(1, Ack::Accepted));
    worker.hear(BOSS, Message::Floor { task: ABOVE });
    assert_eq!(promised(&worker), [0; 0]);

    let refusal = Output::Refused(Refusal::Forgotten { task: TASK, floor: ABOVE });
    for _ in 0..2 {
        for late in [announce(1), award(1, 1, bid(1, 40)), go(1, 1)] {
            worker.hear(BOSS, late);
            assert_eq!(worker.ops, [Op::Output(refusal)]);
        }
        worker = worker.crash();
    }

    declines(&mut worker, ABOVE.get());
    assert_eq!(promised(&worker), [ABOVE.get()], "the task at the floor is not forgotten");
}

#[test]
fn the_floor_stops_at_a_promise_whose_report_is_not_acknowledged() {
    let mut worker = Worker::reporting();
    for task in [3, 9] {
        declines(&mut worker, task);
    }
    worker.hear(BOSS, Message::Floor { task: id(20) });
    assert_eq!(worker.disk.floor(), TASK);
    assert_eq!(promised(&worker), [TASK.get(), 9]);

    worker.expire(Timer::Report(TASK));
    assert_eq!(worker.sent(), [(BOSS, done(1))]);
    worker.hear(BOSS, ack(1, Ack::Stale));
    worker.hear(BOSS, Message::Floor { task: id(20) });
    assert_eq!(worker.disk.floor(), id(20));
}

#[test]
fn a_settled_promise_stays_until_its_work_has_stopped() {
    let mut worker = Worker::executing();
    worker.hear(BOSS, cancel(1));
    worker.hear(BOSS, Message::Floor { task: ABOVE });
    assert_eq!(worker.ops, []);

    worker.ask(Input::Failed { task: TASK, epoch: Epoch::new(1) });
    worker.hear(BOSS, Message::Floor { task: ABOVE });
    assert_eq!(worker.written(), [Write::Floor(ABOVE)]);
}

#[test]
fn only_the_manager_raises_the_floor() {
    let mut worker = Worker::new(1);
    declines(&mut worker, 3);
    worker.hear(2, Message::Floor { task: ABOVE });
    assert_eq!(worker.ops, [Op::Output(Output::Refused(Refusal::Stranger(node(2))))]);
}

#[test]
fn the_floor_of_a_disk_never_decreases() {
    let mut disk = Promises::default();
    for floor in [5, 3] {
        disk.apply(&Write::Floor(id(floor)));
        assert_eq!(disk.floor(), id(5));
    }
}
