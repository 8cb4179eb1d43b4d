//! A member that has let the time for bids pass may be dead. It is still asked, but nothing waits for it.

use althing::Capabilities;
use althing::contract_net::manager::{Input, Timer};
use althing::contract_net::{Message, Round};

use super::{Scene, id, plain};
use crate::subject::{BossExt, node};

/// Contractor 1 has done task 1, for which contractor 2 has let the time pass.
fn with_a_silent_member() -> Scene {
    let mut scene = Scene::new([1, 1]);
    scene.create_all([1]);
    scene.bid(1, 1, 10);
    assert_eq!(scene.holder(1), None);

    scene.expire(Timer::Bids(id(1)));
    scene.finish(1);
    assert!(scene.boss.machine.is_silent(node(2)));
    scene
}

#[test]
fn a_dead_member_delays_the_team_once() {
    let mut scene = with_a_silent_member();
    assert_eq!(scene.create_all([2]), [(2, 1), (2, 2)]);
    scene.bid(1, 2, 10);
    assert_eq!(scene.holder(2), Some(1));
}

#[test]
fn an_auction_still_waits_for_the_members_that_are_not_silent() {
    let mut scene = with_a_silent_member();
    scene.join(3, Capabilities::NONE, 1);
    scene.create_all([2]);
    scene.bid(1, 2, 10);
    assert_eq!(scene.holder(2), None);
    scene.bid(3, 2, 20);
    assert_eq!(scene.holder(2), Some(1));
}

#[test]
fn an_answer_within_the_pause_is_a_sign_of_life_even_after_the_award() {
    for is_in_time in [true, false] {
        let mut scene = with_a_silent_member();
        scene.create_all([2]);
        scene.bid(1, 2, 10);
        if !is_in_time {
            scene.expire(Timer::Pause(node(2)));
        }
        assert_eq!(scene.boss.machine.expects_answer(node(2), id(2), Round::new(1)), is_in_time);

        scene.bid(2, 2, 5);
        assert_eq!(scene.boss.refused().is_none(), is_in_time);
        assert_eq!(scene.boss.machine.is_silent(node(2)), !is_in_time);
    }
}

#[test]
fn a_copy_of_an_old_answer_is_no_sign_of_life() {
    let mut scene = with_a_silent_member();
    scene.create_all([2]);
    for (task, round) in [(1, 1), (2, 2)] {
        scene.hear(2, Message::Refuse { task: id(task), round: Round::new(round), busy: false });
        assert!(scene.boss.refused().is_some());
        assert!(scene.boss.machine.is_silent(node(2)));
    }
}

#[test]
fn a_member_that_joins_again_is_not_silent() {
    let mut scene = with_a_silent_member();
    scene.ask(Input::Leave(node(2)));
    scene.join(2, Capabilities::NONE, 1);
    assert!(!scene.boss.machine.is_silent(node(2)));
}

#[test]
fn a_silent_member_hears_of_one_task_per_pause_until_it_answers() {
    let mut scene = Scene::new([3]);
    scene.create(1, plain(1));
    scene.expire(Timer::Bids(id(1)));
    assert_eq!(scene.asked(), [(1, 1)]);
    scene.ask(Input::Cancel(id(1)));
    scene.expire(Timer::Pause(node(1)));

    assert_eq!(scene.create_all(2..=4), [(2, 1)]);
    scene.expire(Timer::Pause(node(1)));
    assert_eq!(scene.asked(), [], "task 2 is still announced");
    assert!(!scene.boss.armed(Timer::Bids(id(2))), "a dead member must not prolong the auction");

    scene.bid(1, 2, 10);
    scene.expire(Timer::Pause(node(1)));
    assert_eq!(scene.asked(), [(3, 1), (4, 1)]);
}

#[test]
fn a_task_that_only_a_silent_member_has_heard_of_keeps_waiting_for_a_full_one() {
    let mut scene = with_a_silent_member();
    scene.create_all([2]);
    scene.bid(1, 2, 10);
    scene.create(3, plain(1));
    scene.expire(Timer::Pause(node(2)));
    assert_eq!(scene.asked(), [(3, 2)]);

    scene.expire(Timer::Bids(id(3)));
    scene.finish(2);
    assert_eq!(scene.asked(), [(3, 1), (3, 2)]);
}
