//! Tasks wait for room at no cost, and get it in the order of their age.

use althing::Capabilities;
use althing::contract_net::invariants::timers_run;
use althing::contract_net::manager::{Config, Input, Timer};
use althing::contract_net::{Participant, Phase};

use super::{Scene, id, plain, rising, skill};
use crate::subject::{BOSS, node};

#[test]
fn a_task_with_one_round_survives_a_busy_contractor_and_restarts() {
    let mut scene = Scene::new([1]);
    scene.create_all([1]);
    scene.win(1, 1);
    let timers_of_the_award = scene.timers();

    scene.create(2, plain(1));
    for _ in 0..3 {
        assert_eq!(scene.asked(), []);
        assert_eq!(scene.timers(), timers_of_the_award);
        scene.restart();
        assert_eq!(scene.boss.written(), []);
    }

    scene.finish(1);
    assert_eq!(scene.asked(), [(2, 1)]);
    scene.win(1, 2);
}

#[test]
fn as_many_tasks_are_announced_as_the_team_has_free_slots() {
    let mut scene = Scene::new([2, 1]);
    assert_eq!(scene.create_all(1..=5), [(1, 1), (1, 2), (2, 1), (2, 2), (3, 1), (3, 2)]);
    assert_eq!(scene.timers(), [1, 2, 3].map(|task| Timer::Bids(id(task))));

    scene.win(1, 1);
    assert_eq!(scene.asked(), []);
    scene.finish(1);
    assert_eq!(scene.asked(), [(4, 1), (4, 2)]);
}

#[test]
fn a_contractor_without_room_is_not_asked() {
    let mut scene = Scene::new([1, 1, 1]);
    scene.create_all([1]);
    scene.win(2, 1);
    assert_eq!(scene.create_all([2]), [(2, 1), (2, 3)]);
}

#[test]
fn the_oldest_task_gets_the_next_room_and_a_new_round_goes_to_the_end() {
    let mut scene = Scene::new([1]);
    scene.create_all([5, 9, 3]);
    scene.win(1, 5);
    scene.fail(5);
    assert_eq!(scene.asked(), [(9, 1)]);
    scene.expire(Timer::Backoff(id(5), 0));

    for (task, next) in [(9, 3), (3, 5)] {
        scene.win(1, task);
        scene.finish(task);
        assert_eq!(scene.asked(), [(next, 1)]);
    }
}

#[test]
fn after_a_restart_the_tasks_are_in_the_order_of_their_numbers() {
    let mut scene = Scene::new([1]);
    scene.create_all([5, 9, 3]);
    scene.restart();
    assert_eq!(scene.asked(), [(3, 1)]);
}

#[test]
fn a_younger_task_does_not_take_the_slot_that_is_held_for_an_older_one() {
    for (capacity, winner) in [(1, 2), (2, 1)] {
        let mut scene = Scene::new([capacity, 1]);
        scene.create_all([1, 2]);
        scene.bid(1, 2, 10);
        scene.bid(2, 2, 20);
        assert_eq!(scene.holder(2), Some(winner));
    }
}

/// Task 1 is not announced during the contractor's pause, but still has the first claim on its room.
#[test]
fn a_younger_task_does_not_take_the_slot_for_which_an_older_one_waits() {
    let mut scene = Scene::new([]);
    scene.join(1, skill(), 1);
    scene.join(2, Capabilities::NONE, 1);
    scene.create(1, plain(1).needing(skill()));
    scene.is_busy(1, 1);

    scene.create_all([2]);
    scene.bid(1, 2, 10);
    scene.bid(2, 2, 20);
    assert_eq!(scene.holder(2), Some(2));
}

#[test]
fn a_task_whose_slot_goes_to_an_older_one_gets_the_next_slot() {
    let mut scene = Scene::new([1, 1]);
    scene.create_all(1..=3);
    scene.win(2, 1);
    assert_eq!(scene.asked(), [], "the slot of contractor 1 goes to task 2, which is announced already");
    scene.win(1, 2);
}

#[test]
fn a_task_whose_contractor_leaves_gets_the_next_slot() {
    let mut scene = Scene::new([1]);
    scene.create_all([1, 2]);
    scene.ask(Input::Leave(node(1)));
    scene.join(2, Capabilities::NONE, 1);
    assert_eq!(scene.asked(), [(1, 2)]);
}

#[test]
fn a_newcomer_hears_of_the_announced_tasks_and_brings_room() {
    let mut scene = Scene::new([1]);
    scene.create_all(1..=3);
    scene.join(2, Capabilities::NONE, 1);
    assert_eq!(scene.asked(), [(1, 2), (2, 1), (2, 2)]);
}

#[test]
fn a_contractor_that_gets_room_has_the_full_time_for_its_bid() {
    let mut scene = Scene::new([1, 1, 1]);
    scene.create_all([1]);
    scene.win(3, 1);
    scene.create_all([2]);
    scene.pass(1, 2);
    assert!(!scene.boss.armed(Timer::Bids(id(2))), "contractor 2 was asked at the start");

    scene.ask(Input::Leave(node(2)));
    scene.finish(1);
    assert_eq!(scene.asked(), [(2, 3)]);
    assert!(scene.boss.armed(Timer::Bids(id(2))));
}

#[test]
fn a_task_that_needs_another_skill_holds_nobody_up() {
    let mut scene = Scene::new([1]);
    scene.join(2, skill(), 1);
    for task in [1, 2] {
        scene.create(task, plain(1).needing(skill()));
    }
    scene.win(2, 1);
    assert_eq!(scene.create_all([3]), [(3, 1)]);
}

#[test]
fn each_pass_brings_two_offers_until_the_contractor_bids() {
    let mut scene = Scene::new([1]);
    scene.create_all(1..=9);
    scene.pass(1, 1);
    assert_eq!(scene.asked(), [(2, 1), (3, 1)]);
    scene.pass(1, 2);
    assert_eq!(scene.asked(), [(4, 1), (5, 1)]);

    scene.win(1, 3);
    scene.finish(3);
    assert_eq!(scene.asked(), [], "the only slot goes to task 4, which is announced already");
}

#[test]
fn a_contractor_that_has_passed_on_everything_begins_again_with_one_offer() {
    let mut scene = Scene::new([1]);
    scene.create_all([1]);
    scene.pass(1, 1);
    assert_eq!(scene.create_all([2, 3]), [(2, 1)]);
}

#[test]
fn a_task_that_one_contractor_passes_on_waits_for_a_full_one() {
    let mut scene = Scene::new([1, 1]);
    scene.create_all([1]);
    scene.win(1, 1);
    scene.create(2, plain(1));
    scene.pass(2, 2);
    assert!(!scene.timers.contains(&Timer::Bids(id(2))));

    scene.finish(1);
    assert_eq!(scene.asked(), [(2, 1)]);
}

#[test]
fn the_bidders_of_a_task_that_went_back_to_the_queue_are_rejected_when_its_round_ends() {
    let endings: [fn(&mut Scene); 2] = [
        |scene| scene.ask(Input::Cancel(id(2))),
        |scene| {
            scene.join(3, Capabilities::NONE, 1);
            scene.bid(3, 2, 50);
        },
    ];

    for end in endings {
        let mut scene = Scene::new([1, 1]);
        scene.create_all([1, 2]);
        scene.bid(1, 2, 10);
        scene.win(1, 1);
        scene.pass(2, 2);
        assert!(!scene.timers.contains(&Timer::Bids(id(2))), "the task waits for contractor 1");
        assert_eq!(scene.rejected(), [], "a rejection could overtake the next announcement");

        end(&mut scene);
        assert_eq!(scene.rejected(), [(2, 1)]);
    }
}

#[test]
fn a_bid_that_has_lapsed_counts_only_when_it_is_made_again() {
    let mut scene = Scene::new([1, 1]);
    scene.create_all([1, 2]);
    scene.bid(1, 2, 10);
    scene.win(1, 1);
    scene.pass(2, 2);

    scene.finish(1);
    assert_eq!(scene.asked(), [(2, 1)]);
    assert_eq!(scene.holder(2), None);
    scene.bid(1, 2, 30);
    assert_eq!(scene.task(2).award.map(|award| award.price.get()), Some(30));
}

#[test]
fn a_lost_message_after_a_busy_refusal_does_not_raise_the_reserve() {
    for (was_busy, reserve) in [(true, 100), (false, 200)] {
        let mut scene = Scene::new([1, 1]);
        scene.create(1, rising());
        scene.pass(2, 1);
        if was_busy {
            scene.is_busy(1, 1);
            scene.expire(Timer::Pause(node(1)));
        }

        scene.expire(Timer::Bids(id(1)));
        assert_eq!(scene.task(1).round.get(), 2);
        assert_eq!(scene.task(1).reserve.get(), reserve);
    }
}

#[test]
fn a_queued_task_waits_if_its_only_able_contractor_leaves() {
    let mut scene = Scene::new([1]);
    scene.join(2, skill(), 1);
    for task in [1, 2] {
        scene.create(task, plain(1).needing(skill()));
    }
    scene.win(2, 1);

    scene.ask(Input::Leave(node(2)));
    assert_eq!(scene.task(2).phase, Phase::Bidding);
    assert!(!scene.timers.contains(&Timer::Bids(id(2))));

    scene.join(3, skill(), 1);
    assert_eq!(scene.asked(), [(2, 3)]);
}

/// Otherwise announcements and refusals would chase each other, and their copies would pile up.
#[test]
fn a_busy_contractor_is_asked_again_only_once_per_pause() {
    let mut scene = Scene::new([1]);
    scene.create(1, plain(1));

    for _ in 0..3 {
        scene.is_busy(1, 1);
        assert_eq!(scene.asked(), []);
        assert_eq!(scene.timers(), [Timer::Pause(node(1))]);
        scene.is_busy(1, 1);
        assert_eq!(scene.boss.ops, []);

        scene.expire(Timer::Pause(node(1)));
        assert_eq!(scene.asked(), [(1, 1)]);
    }
}

#[test]
fn a_pause_is_not_prolonged_and_ends_with_an_award_of_its_contractor() {
    let mut scene = Scene::new([3]);
    scene.create_all(1..=3);
    scene.win(1, 1);
    scene.is_busy(1, 2);
    scene.is_busy(1, 3);
    assert!(!scene.boss.armed(Timer::Pause(node(1))));

    scene.finish(1);
    assert_eq!(scene.asked(), [(2, 1), (3, 1)]);
}

#[test]
fn a_contractor_that_the_ledger_shows_as_full_needs_no_pause() {
    let mut scene = Scene::new([1, 1]);
    scene.create_all([1, 2]);
    scene.win(1, 1);
    scene.is_busy(1, 2);
    assert_eq!(scene.boss.ops, []);
}

#[test]
fn a_window_announces_all_tasks_and_its_losers_keep_their_rounds() {
    let mut scene = Scene::with(Config::new(node(BOSS)).with_windows(), [1]);
    for (task, cost) in [(1, 30), (2, 10), (3, 20)] {
        scene.create(task, plain(1));
        assert_eq!(scene.asked(), [(task, 1)]);
        scene.bid(1, task, cost);
    }

    scene.ask(Input::Clear([1, 2, 3].map(id).into()));
    assert_eq!(scene.holder(2), Some(1));
    scene.finish(2);
    assert_eq!(scene.asked(), [(1, 1), (3, 1)]);
}

/// Anything that is left over would be a leak, and another state for the model checker.
#[test]
fn an_idle_manager_equals_a_restarted_one() {
    let mut scene = Scene::new([1]);
    for task in 1..=4 {
        scene.create(task, plain(2).touching(["a.txt".into()]));
    }
    for task in 1..=4 {
        scene.win(1, task);
        scene.fail(task);
        scene.expire(Timer::Backoff(id(task), 0));
    }

    scene.win(1, 1);
    scene.finish(1);
    scene.win(1, 2);
    scene.fail(2);
    scene.ask(Input::Cancel(id(3)));
    scene.pass(1, 4);
    scene.expire(Timer::Bids(id(4)));
    scene.expire(Timer::Recall(node(1), 0));
    assert_eq!(scene.timers(), []);

    let idle = scene.boss.machine.clone();
    scene.restart();
    assert_eq!(idle, scene.boss.machine);
}

#[test]
fn an_award_repeats_no_announcement_of_a_task_that_still_has_its_slot() {
    let mut scene = Scene::new([2, 1]);
    scene.create_all([1, 2]);
    scene.is_busy(2, 2);

    scene.win(1, 1);
    assert_eq!(scene.asked(), []);
}

#[test]
fn a_bid_ends_the_extra_announcements_that_a_pass_has_earned() {
    let mut scene = Scene::new([1]);
    scene.create_all(1..=4);
    scene.pass(1, 1);
    assert_eq!(scene.asked(), [(2, 1), (3, 1)]);

    // The slot is held for task 2, so task 3 goes back to the queue.
    scene.bid(1, 3, 10);
    assert_eq!(scene.asked(), []);
}

#[test]
fn a_newcomer_prolongs_the_time_for_bids_unless_a_bid_is_within_the_reserve() {
    for (cost, is_prolonged) in [(100, false), (101, true)] {
        let mut scene = Scene::new([1, 1]);
        scene.create_all([1]);
        scene.bid(2, 1, cost);

        scene.join(3, Capabilities::NONE, 1);
        assert_eq!(scene.asked(), [(1, 3)]);
        assert_eq!(scene.boss.armed(Timer::Bids(id(1))), is_prolonged);
    }
}

#[test]
fn the_invariant_on_timers_demands_the_timer_of_each_pause() {
    let mut scene = Scene::new([1, 1]);
    scene.create_all([1]);
    scene.is_busy(2, 1);
    let manager = Participant::Manager(scene.boss.machine.clone());
    let (bids, pause) = (Timer::Bids(id(1)), Timer::Pause(node(2)));

    assert!(timers_run(&manager, &[bids.into(), pause.into()]));
    assert!(!timers_run(&manager, &[bids.into()]));
}
