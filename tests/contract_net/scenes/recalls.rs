//! A contractor that has passed is asked again, once it has room and no other task to bid for.

use althing::contract_net::invariants::timers_run;
use althing::contract_net::ledger::UnallocatedReason;
use althing::contract_net::manager::{Input, Timer};
use althing::contract_net::{Message, Money, Participant, Phase, Round};
use althing::{Capabilities, Event, Op};

use super::{Scene, id, plain};
use crate::subject::{bid, node};

/// Contractor 1 works on task 1. These others join, and pass on these tasks.
fn with_passers<const N: usize, const M: usize>(passers: [u8; N], tasks: [u64; M]) -> Scene {
    let mut scene = Scene::new([1]);
    scene.create_all([1]);
    scene.win(1, 1);

    for passer in passers {
        scene.join(passer, Capabilities::NONE, 1);
    }
    for task in tasks {
        scene.create_all([task]);
        for passer in passers {
            scene.pass(passer, task);
        }
    }
    scene
}

/// Ends the contractor's wait, and returns the announcements.
#[track_caller]
fn recall(scene: &mut Scene, number: u8) -> Vec<(u64, u8)> {
    let doublings = wait(scene, number).expect("the contractor waits");
    scene.expire(Timer::Recall(node(number), doublings));
    scene.asked()
}

fn wait(scene: &Scene, number: u8) -> Option<u8> {
    scene.boss.machine.recall(node(number))
}

#[test]
fn the_tasks_take_turns_and_the_wait_doubles_up_to_a_limit() {
    let mut scene = with_passers([2], [2, 3, 4]);
    assert_eq!(wait(&scene, 2), Some(0));

    for (task, doublings) in [(2, 1), (3, 2), (4, 3), (2, 4), (3, 5), (4, 5)] {
        assert_eq!(recall(&mut scene, 2), [(task, 2)]);
        assert_eq!(scene.boss.ops[1..], [Op::Arm(Timer::Recall(node(2), doublings))]);

        scene.pass(2, task);
        assert_eq!(scene.boss.ops, []);
    }
}

#[test]
fn the_timer_of_another_wait_changes_nothing() {
    let mut scene = with_passers([2], [2]);
    recall(&mut scene, 2);

    let before = scene.boss.machine.clone();
    for timer in [Timer::Recall(node(2), 0), Timer::Recall(node(2), 2), Timer::Recall(node(1), 1)] {
        scene.step(Event::Timer(timer));
        assert_eq!(scene.boss.ops, []);
        assert_eq!(scene.boss.machine, before);
    }
}

#[test]
fn a_bid_wins_at_once_and_ends_the_wait() {
    let mut scene = with_passers([2], [2, 3]);
    recall(&mut scene, 2);
    scene.bid(2, 2, 10);
    assert_eq!(scene.holder(2), Some(2));
    assert_eq!(wait(&scene, 2), None);

    scene.finish(2);
    assert_eq!(scene.asked(), [(3, 2)]);
    assert_eq!(wait(&scene, 2), Some(0));
}

#[test]
fn a_fresh_task_does_not_wait_for_the_answer_to_a_recall() {
    let mut scene = with_passers([2], [2]);
    recall(&mut scene, 2);

    assert_eq!(scene.create_all([3]), [(3, 2)]);
    scene.win(2, 3);
}

#[test]
fn a_round_ends_without_the_answer_to_a_recall() {
    let mut scene = Scene::new([1]);
    scene.create_all([1]);
    scene.pass(1, 1);
    assert_eq!(recall(&mut scene, 1), [(1, 1)]);
    assert!(!scene.boss.armed(Timer::Bids(id(1))));

    scene.expire(Timer::Bids(id(1)));
    assert_eq!(scene.task(1).round.get(), 2);
    assert!(!scene.boss.machine.is_silent(node(1)));
}

#[test]
fn a_contractor_is_not_recalled_while_it_bids_for_a_fresh_task_or_works() {
    let mut scene = with_passers([2], [2]);
    scene.create_all([3]);
    assert_eq!(recall(&mut scene, 2), []);

    scene.win(2, 3);
    assert_eq!(scene.asked(), []);
    scene.finish(3);
    assert_eq!(scene.asked(), [(2, 2)]);
}

#[test]
fn a_pass_begins_another_wait_but_prolongs_none() {
    let mut scene = with_passers([2], [2]);
    scene.create_all([3]);
    scene.pass(2, 3);
    assert!(!scene.boss.armed(Timer::Recall(node(2), 0)));

    scene.create_all([4]);
    recall(&mut scene, 2);
    scene.pass(2, 4);
    assert_eq!(scene.asked(), []);
    assert!(scene.boss.armed(Timer::Recall(node(2), 1)));
}

#[test]
fn the_wait_begins_when_the_task_goes_back_to_the_queue() {
    let mut scene = Scene::new([1, 1]);
    scene.create_all([1]);
    scene.pass(2, 1);
    assert_eq!(wait(&scene, 2), None, "contractor 1 is about to answer");

    scene.is_busy(1, 1);
    assert_eq!(wait(&scene, 2), Some(0));
}

/// A contractor that has restarted may use the number of its earlier bid again.
#[test]
fn a_bid_above_the_reserve_is_recalled_and_its_successor_counts_whatever_its_number() {
    let mut scene = with_passers([2], []);
    scene.create_all([2]);
    let bid_of = |cost| Message::Bid { task: id(2), round: Round::new(1), bid: bid(1, cost) };

    scene.hear(2, bid_of(101));
    for doublings in [1, 2] {
        assert_eq!(recall(&mut scene, 2), [(2, 2)]);
        scene.hear(2, bid_of(101));
        assert_eq!(wait(&scene, 2), Some(doublings), "only a bid within the reserve ends the wait");
    }

    recall(&mut scene, 2);
    scene.hear(2, bid_of(100));
    assert_eq!(scene.holder(2), Some(2));
}

#[test]
fn a_round_that_is_about_to_end_keeps_the_bid_above_its_reserve() {
    let mut scene = Scene::new([1]);
    scene.create(1, plain(1));
    scene.bid(1, 1, 101);
    assert_eq!(recall(&mut scene, 1), []);

    scene.expire(Timer::Bids(id(1)));
    assert_eq!(
        scene.task(1).phase,
        Phase::Unallocated(UnallocatedReason::ReserveTooLow { lowest: Money::new(101) })
    );
    assert_eq!(scene.rejected(), [(1, 1)]);
}

#[test]
fn a_recall_does_not_replace_a_bid_that_waits_for_other_answers() {
    let mut scene = Scene::new([1, 1]);
    scene.create_all([1]);
    scene.is_busy(1, 1);
    scene.pass(2, 1);
    scene.expire(Timer::Pause(node(1)));
    scene.bid(2, 1, 10);
    scene.ask(Input::Leave(node(1)));
    assert_eq!(scene.asked(), []);

    scene.expire(Timer::Bids(id(1)));
    assert_eq!(scene.holder(1), Some(2));
}

#[test]
fn contractors_are_recalled_for_different_tasks() {
    let mut scene = with_passers([2, 3], [2, 3, 4, 5]);
    assert_eq!(recall(&mut scene, 2), [(2, 2)]);
    assert_eq!(recall(&mut scene, 3), [(3, 3)]);

    scene.bid(2, 2, 10);
    scene.finish(2);
    assert_eq!(scene.asked(), [(4, 2)], "contractor 3 may be about to win task 3");
}

#[test]
fn a_contractor_that_keeps_passing_gets_to_the_tasks_of_other_recalls() {
    let mut scene = with_passers([2, 3, 4], [2, 3]);
    assert_eq!(recall(&mut scene, 2), [(2, 2)]);
    assert_eq!(recall(&mut scene, 3), [(3, 3)]);
    assert_eq!(recall(&mut scene, 4), [(2, 4)], "no other task is left");
    assert_eq!(recall(&mut scene, 3), [(2, 3)]);
}

#[test]
fn a_contractor_that_joins_again_has_neither_passed_nor_waited() {
    let mut scene = with_passers([2], [2]);
    recall(&mut scene, 2);
    scene.ask(Input::Leave(node(2)));
    assert_eq!(wait(&scene, 2), None);

    scene.join(2, Capabilities::NONE, 1);
    assert_eq!(scene.asked(), [(2, 2)]);
    scene.pass(2, 2);
    assert_eq!(wait(&scene, 2), Some(0));
}

#[test]
fn the_doublings_begin_again_once_no_task_is_left() {
    let mut scene = with_passers([2], [2]);
    recall(&mut scene, 2);
    scene.ask(Input::Cancel(id(2)));
    assert_eq!(recall(&mut scene, 2), []);
    assert_eq!(wait(&scene, 2), None);

    scene.create(3, plain(1));
    scene.pass(2, 3);
    assert_eq!(wait(&scene, 2), Some(0));
}

#[test]
fn the_invariant_on_timers_demands_the_timer_of_each_wait() {
    let scene = with_passers([2], [2]);
    let manager = Participant::Manager(scene.boss.machine.clone());
    let mut timers = Vec::from_iter(scene.timers().into_iter().map(Into::into));
    assert!(timers_run(&manager, &timers));

    assert_eq!(timers.pop(), Some(Timer::Recall(node(2), 0).into()));
    assert!(!timers_run(&manager, &timers));
}
