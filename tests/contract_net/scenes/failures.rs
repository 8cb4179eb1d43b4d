//! A contractor that has failed at a task loses it to one that has failed less often, and tasks back off.

use althing::contract_net::manager::{Input, Timer};
use althing::contract_net::{Claim, Epoch, Message};
use althing::{Capabilities, Event};

use super::{Scene, id, plain, rising};
use crate::subject::node;

/// Contractor 1 has failed at task 1, while contractor 2 works on task 2.
fn with_a_full_rival() -> Scene {
    let mut scene = Scene::new([1, 1]);
    scene.create_all([1, 2]);
    scene.win(1, 1);
    scene.win(2, 2);
    scene.fail(1);
    scene
}

fn backoff(scene: &Scene) -> Option<u8> {
    scene.boss.machine.auction(id(1)).expect("the task is open").backoff()
}

#[test]
fn failing_declining_and_letting_the_lease_expire_all_count() {
    let failures: [fn(&mut Scene); 3] = [
        |scene| scene.fail(1),
        |scene| scene.hear(1, Message::Decline { task: id(1), epoch: Epoch::new(1) }),
        |scene| scene.expire(Timer::Lease(id(1), Epoch::new(1), Claim::default())),
    ];

    for fail in failures {
        let mut scene = Scene::new([1, 1]);
        scene.create_all([1]);
        scene.win(1, 1);
        fail(&mut scene);
        assert_eq!(scene.asked(), [(1, 2)]);

        scene.win(2, 1);
        assert!(!scene.timers.contains(&Timer::Backoff(id(1), 0)));
    }
}

#[test]
fn a_task_waits_for_a_full_contractor_that_has_not_failed_at_it() {
    let mut scene = with_a_full_rival();
    scene.expire(Timer::Backoff(id(1), 0));
    assert_eq!(scene.asked(), []);
    assert_eq!(scene.create_all([3]), [(3, 1)], "the failure concerns only its own task");

    scene.finish(2);
    assert_eq!(scene.asked(), [(1, 2)]);
}

#[test]
fn a_contractor_tries_again_once_its_rival_has_passed_left_or_fallen_silent() {
    let exits: [fn(&mut Scene); 3] = [
        |scene| scene.pass(2, 1),
        |scene| scene.ask(Input::Leave(node(2))),
        |scene| scene.expire(Timer::Bids(id(1))),
    ];

    for exit in exits {
        let mut scene = with_a_full_rival();
        scene.expire(Timer::Backoff(id(1), 0));
        scene.finish(2);
        exit(&mut scene);
        assert!(scene.asked().contains(&(1, 1)));
        assert_eq!(scene.task(1).round.get(), 2);
    }
}

#[test]
fn a_bid_waits_for_a_newcomer_that_has_not_failed_but_not_for_a_dead_one() {
    for is_dead in [false, true] {
        let mut scene = Scene::new([1]);
        scene.create(1, plain(2));
        scene.win(1, 1);
        scene.fail(1);
        scene.expire(Timer::Backoff(id(1), 0));
        scene.join(2, Capabilities::NONE, 1);
        scene.bid(1, 1, 10);

        if is_dead {
            scene.expire(Timer::Bids(id(1)));
        } else {
            scene.bid(2, 1, 90);
        }
        assert_eq!(scene.holder(1), Some(if is_dead { 1 } else { 2 }));
    }
}

#[test]
fn contractors_that_all_fail_take_turns() {
    let mut scene = Scene::new([1, 1]);
    scene.create_all([1]);

    for turn in 0..3 {
        scene.win(1, 1);
        scene.fail(1);
        if turn > 0 {
            assert_eq!(scene.asked(), []);
            scene.expire(Timer::Backoff(id(1), 2 * turn));
        }
        assert_eq!(scene.asked(), [(1, 2)]);

        scene.win(2, 1);
        scene.fail(1);
        assert_eq!(scene.asked(), []);
        scene.expire(Timer::Backoff(id(1), 2 * turn + 1));
        assert_eq!(scene.asked(), [(1, 1), (1, 2)]);
    }
}

#[test]
fn the_backoff_doubles_with_each_failure_up_to_a_limit() {
    let mut scene = Scene::new([1]);
    scene.create_all([1]);

    for doublings in [0, 1, 2, 3, 4, 5, 5] {
        scene.win(1, 1);
        scene.fail(1);
        assert_eq!(scene.timers(), [Timer::Backoff(id(1), doublings)]);

        scene.step(Event::Timer(Timer::Backoff(id(1), doublings + 1)));
        assert_eq!(scene.boss.ops, [], "that is the timer of another backoff");
        scene.expire(Timer::Backoff(id(1), doublings));
        assert_eq!(scene.asked(), [(1, 1)]);
    }
}

#[test]
fn an_unwanted_task_backs_off_from_its_third_round_on() {
    let mut scene = Scene::new([1]);
    scene.create_all([1]);

    for expected in [None, None, Some(1), Some(2), Some(3), Some(4), Some(5), Some(5)] {
        assert_eq!(backoff(&scene), expected);
        assert_eq!(scene.asked(), [(1, 1)], "a contractor that has not failed is asked at once");
        scene.pass(1, 1);

        if let Some(doublings) = expected {
            let round = scene.task(1).round;
            scene.expire(Timer::Bids(id(1)));
            assert_eq!(scene.task(1).round, round);
            assert_eq!(scene.timers(), [Timer::Backoff(id(1), doublings), Timer::Recall(node(1), 0)]);
            scene.expire(Timer::Backoff(id(1), doublings));
        }
        scene.expire(Timer::Bids(id(1)));
    }
}

#[test]
fn a_higher_reserve_is_offered_without_a_backoff() {
    let mut scene = Scene::new([1]);
    scene.create(1, rising());

    for _ in 0..5 {
        scene.pass(1, 1);
        scene.expire(Timer::Bids(id(1)));
        assert_eq!(backoff(&scene), None);
    }
}

#[test]
fn a_restart_remembers_the_latest_failure() {
    let mut scene = Scene::new([1, 1]);
    scene.create_all([1]);
    for contractor in [1, 2] {
        scene.win(contractor, 1);
        scene.fail(1);
    }

    scene.restart();
    assert_eq!(scene.asked(), [(1, 1)]);
}

#[test]
fn a_restart_does_not_count_an_award_in_force_as_a_failure() {
    let mut scene = Scene::new([1]);
    scene.create_all([1]);
    scene.win(1, 1);
    scene.restart();
    scene.fail(1);
    assert_eq!(backoff(&scene), Some(0));
}

#[test]
fn a_contractor_that_has_failed_is_asked_when_its_only_rival_leaves() {
    let mut scene = with_a_full_rival();
    scene.expire(Timer::Backoff(id(1), 0));
    assert_eq!(scene.asked(), []);

    scene.ask(Input::Leave(node(2)));
    assert_eq!(scene.asked(), [(1, 1)]);
}

#[test]
fn only_an_expired_lease_sends_a_task_to_the_front() {
    let failures: [fn(&mut Scene); 3] = [
        |scene| scene.fail(9),
        |scene| scene.hear(1, Message::Decline { task: id(9), epoch: Epoch::new(1) }),
        |scene| scene.expire(Timer::Lease(id(9), Epoch::new(1), Claim::default())),
    ];

    for (fail, next) in failures.into_iter().zip([3, 3, 9]) {
        let mut scene = Scene::new([1, 1]);
        scene.create_all([9, 2, 3]);
        scene.win(1, 9);
        scene.win(2, 2);
        scene.ask(Input::Leave(node(1)));
        fail(&mut scene);

        scene.finish(2);
        assert_eq!(scene.asked(), [(next, 2)]);
    }
}

/// Otherwise the model checker would have two states for one situation.
#[test]
fn a_task_that_is_alone_in_the_queue_has_the_same_place_after_any_failure() {
    let [mut failed, mut expired] = [(); 2].map(|()| {
        let mut scene = Scene::new([1, 1]);
        scene.create_all([1]);
        scene.win(1, 1);
        scene
    });

    failed.fail(1);
    expired.expire(Timer::Lease(id(1), Epoch::new(1), Claim::default()));
    assert_eq!(failed.boss.machine, expired.boss.machine);
}

#[test]
fn a_newcomer_waits_for_the_backoff_only_from_the_second_failure_on() {
    for failures in [1, 2] {
        let mut scene = Scene::new([1]);
        scene.create_all([1]);
        for earlier in 0..failures {
            if earlier > 0 {
                scene.expire(Timer::Backoff(id(1), 0));
            }
            scene.win(1, 1);
            scene.fail(1);
        }

        scene.join(2, Capabilities::NONE, 1);
        assert_eq!(scene.asked().is_empty(), failures == 2);
    }
}
