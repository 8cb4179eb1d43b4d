//! The manager tells its winners of the forgotten tasks above the floor. They drop those promises, and refuse the tasks for ever.

use althing::contract_net::contractor::{self, Output, Write};
use althing::contract_net::manager::Input;
use althing::contract_net::{Ack, Epoch, Message, Refusal};
use althing::{Capabilities, Op};

use super::floor::{declines, promised};
use super::forgetting::complete;
use super::{Scene, id};
use crate::subject::*;

fn gap(start: u64, end: u64) -> Message {
    Message::Gap { start: id(start), end: id(end) }
}

/// Task 1 is still at work, and tasks 4 and 6 are done. The others up to 8 are forgotten.
fn with_three_gaps() -> Scene {
    let mut scene = Scene::new([2, 1]);
    scene.create_all([1]);
    scene.win(1, 1);
    for task in 2..=8 {
        complete(&mut scene, task);
    }
    scene.ask(Input::ForgetAll([2, 3, 5, 7, 8].map(id).into()));
    scene
}

/// The winner does this new task. Returns the gaps that came with the award.
fn gaps_with_award(scene: &mut Scene, winner: u8, task: u64) -> Vec<Message> {
    scene.create_all([task]);
    scene.win(winner, task);
    let mut sent = scene.boss.sent_to(winner);
    sent.retain(|message| matches!(message, Message::Gap { .. }));
    scene.finish(task);
    sent
}

#[test]
fn the_gaps_take_turns_downwards_for_each_winner() {
    let mut scene = with_three_gaps();
    let turns =
        [(1, gap(7, 9)), (1, gap(5, 6)), (2, gap(7, 9)), (1, gap(2, 4)), (1, gap(7, 9)), (2, gap(5, 6))];

    for (task, (winner, expected)) in (9..).zip(turns) {
        assert_eq!(gaps_with_award(&mut scene, winner, task), [expected], "task {task}");
    }
}

#[test]
fn gaps_merge_when_the_task_between_them_is_forgotten() {
    let mut scene = with_three_gaps();
    scene.ask(Input::Forget(id(6)));

    assert_eq!(gaps_with_award(&mut scene, 1, 9), [gap(5, 9)]);
    assert_eq!(gaps_with_award(&mut scene, 1, 10), [gap(2, 4)]);
}

#[test]
fn no_gap_is_told_once_the_floor_has_passed_it() {
    let mut scene = with_three_gaps();
    scene.finish(1);
    scene.ask(Input::Forget(id(1)));

    assert_eq!(gaps_with_award(&mut scene, 1, 9), []);
}

#[test]
fn a_gap_ends_before_the_numbers_that_can_still_be_created() {
    let mut scene = with_three_gaps();
    complete(&mut scene, 20);
    scene.restart();

    assert_eq!(gaps_with_award(&mut scene, 1, 9), [gap(7, 9)]);
    assert_eq!(gaps_with_award(&mut scene, 1, 10), [gap(5, 6)]);
    assert_eq!(gaps_with_award(&mut scene, 1, 11), [gap(2, 4)]);
}

#[test]
fn a_contractor_that_joins_again_begins_with_the_highest_gap() {
    let mut scene = with_three_gaps();
    gaps_with_award(&mut scene, 2, 9);
    scene.ask(Input::Leave(node(2)));
    scene.join(2, Capabilities::NONE, 1);

    assert_eq!(gaps_with_award(&mut scene, 2, 10), [gap(7, 9)]);
}

#[test]
fn a_gap_is_written_only_if_it_replaces_two_entries() {
    let mut worker = Worker::new(1);
    for task in [1, 3, 4, 6, 9] {
        declines(&mut worker, task);
    }

    for (start, end, is_written, left) in [
        (2, 4, false, &[1, 3, 4, 6, 9][..]),
        (2, 5, true, &[1, 6, 9]), // Two promises.
        (2, 6, false, &[1, 6, 9]),
        (5, 7, true, &[1, 9]), // A promise, and the gap that ends at task 5.
        (9, 1, false, &[1, 9]),
    ] {
        worker.hear(BOSS, gap(start, end));
        let write = Write::Gap { start: id(start), end: id(end) };
        assert_eq!(worker.written(), is_written.then_some(write).as_slice());
        assert_eq!(promised(&worker), left);
    }
}

#[test]
fn late_messages_about_a_task_in_a_gap_start_nothing_even_after_a_restart() {
    let mut worker = Worker::reporting();
    worker.hear(BOSS, ack(1, Ack::Accepted));
    for task in [1, 8] {
        declines(&mut worker, task);
    }
    worker.hear(BOSS, gap(TASK.get(), 9));
    assert_eq!(promised(&worker), [1]);

    let refusal = Output::Refused(Refusal::Forgotten { task: TASK, floor: id(9) });
    for _ in 0..2 {
        for late in [announce(1), award(1, 1, bid(1, 40)), go(1, 1)] {
            worker.hear(BOSS, late);
            assert_eq!(worker.ops, [Op::Output(refusal)]);
        }
        worker = worker.crash();
    }

    for task in [6, 9] {
        declines(&mut worker, task);
    }
    assert_eq!(promised(&worker), [1, 6, 9], "the tasks beside the gap are not forgotten");
}

#[test]
fn a_gap_stops_at_a_promise_that_is_not_settled_or_whose_work_has_not_stopped() {
    let mut is_stopping = Worker::executing();
    is_stopping.hear(BOSS, cancel(1));

    for mut worker in [Worker::reporting(), is_stopping] {
        for task in [3, 4, 9] {
            declines(&mut worker, task);
        }
        worker.hear(BOSS, gap(2, 20));
        assert_eq!(worker.written(), [Write::Gap { start: id(2), end: TASK }]);

        worker.hear(BOSS, ack(1, Ack::Forgotten));
        worker.ask(contractor::Input::Failed { task: TASK, epoch: Epoch::new(1) });
        worker.hear(BOSS, gap(2, 20));
        assert_eq!(promised(&worker), [0; 0]);
    }
}

#[test]
fn a_floor_that_reaches_a_gap_rises_to_its_end() {
    let mut worker = Worker::new(1);
    for task in [1, 3, 4] {
        declines(&mut worker, task);
    }
    worker.hear(BOSS, gap(2, 5));
    assert_eq!(worker.disk.floor(), id(0));

    worker.hear(BOSS, Message::Floor { task: id(2) });
    assert_eq!(worker.disk.floor(), id(5));
}
