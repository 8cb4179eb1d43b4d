//! Tasks get the things that they touch in the order of their age, and a cancelled task keeps them for a lease.

use althing::contract_net::Terms;
use althing::contract_net::ledger::CommandError;
use althing::contract_net::manager::{Config, Input, Timer};
use althing::{Capabilities, Event};

use super::{Scene, id, plain, skill};
use crate::subject::{BOSS, BossExt, node};

pub(super) fn touching<const N: usize>(things: [&str; N]) -> Terms {
    plain(20).touching(things.map(Into::into))
}

/// Task 1, which touches "a" and "b", was cancelled while contractor 1 worked on it.
pub(super) fn with_a_cancelled_task() -> Scene {
    let mut scene = Scene::new([3]);
    scene.create(1, touching(["a", "b"]));
    scene.win(1, 1);
    scene.ask(Input::Cancel(id(1)));
    scene
}

#[test]
fn younger_tasks_do_not_take_the_things_for_which_an_older_one_waits() {
    let mut scene = Scene::new([4]);
    scene.create(1, touching(["a"]));
    scene.win(1, 1);
    scene.create(2, touching(["a", "b"]));
    scene.create(3, touching(["b"]));
    assert_eq!(scene.asked(), []);
    scene.create(4, touching(["c"]));
    assert_eq!(scene.asked(), [(4, 1)]);

    for (task, next) in [(1, 2), (2, 3)] {
        scene.finish(task);
        assert_eq!(scene.asked(), [(next, 1)]);
        scene.win(1, next);
    }
}

#[test]
fn a_task_that_waits_for_a_full_specialist_blocks_nobody_until_it_has_room() {
    let mut scene = Scene::new([]);
    scene.join(1, skill(), 1);
    scene.join(2, Capabilities::NONE, 1);
    scene.create(1, plain(1).needing(skill()));
    scene.win(1, 1);
    scene.create(2, touching(["a"]).needing(skill()));
    scene.create(3, touching(["a"]));
    assert_eq!(scene.asked(), [(3, 2)]);

    scene.finish(1);
    assert_eq!(scene.asked(), [(2, 1)]);
    scene.bid(2, 3, 10);
    assert_eq!(scene.holder(3), None, "the older task has lined up for the thing by now");
    scene.win(1, 2);
}

#[test]
fn a_task_that_nobody_wants_or_that_is_cancelled_gives_up_its_place_in_line() {
    let exits: [fn(&mut Scene); 2] = [|scene| scene.pass(1, 1), |scene| scene.ask(Input::Cancel(id(1)))];

    for exit in exits {
        let mut scene = Scene::new([2]);
        for task in [1, 2] {
            scene.create(task, touching(["a"]));
        }
        assert_eq!(scene.asked(), []);

        exit(&mut scene);
        assert_eq!(scene.asked(), [(2, 1)]);
        assert!(scene.timers.contains(&Timer::Bids(id(2))));
        assert!(!scene.timers.contains(&Timer::Stopping(id(1))));
    }
}

#[test]
fn a_cancelled_task_keeps_its_things_until_its_worker_has_stopped() {
    for is_restarted in [false, true] {
        let mut scene = with_a_cancelled_task();
        scene.create(2, touching(["b"]));
        if is_restarted {
            scene.restart();
        }
        assert_eq!(scene.asked(), []);
        assert_eq!(scene.timers(), [Timer::Stopping(id(1))]);
        assert!(scene.boss.machine.is_stopping(id(1)));
        assert!(!scene.boss.machine.is_stopping(id(2)));

        scene.create(3, touching(["aa"]));
        assert_eq!(scene.asked(), [(3, 1)], "other things and the room are free at once");

        scene.expire(Timer::Stopping(id(1)));
        assert_eq!(scene.asked(), [(2, 1)]);
        assert!(!scene.boss.machine.is_stopping(id(1)));
        scene.win(1, 2);
    }
}

#[test]
fn a_task_without_things_or_without_a_worker_keeps_nothing() {
    let mut scene = Scene::new([2]);
    scene.create(1, plain(1));
    scene.create(2, touching(["a"]));
    scene.win(1, 1);
    scene.win(1, 2);
    scene.fail(2);

    for task in [1, 2] {
        scene.ask(Input::Cancel(id(task)));
    }
    assert_eq!(scene.timers(), []);
    scene.restart();
    assert_eq!(scene.timers(), []);
}

/// A restart cannot tell which of the workers has stopped already.
#[test]
fn after_a_restart_a_thing_waits_for_all_cancelled_tasks_that_touch_it() {
    let mut scene = with_a_cancelled_task();
    scene.expire(Timer::Stopping(id(1)));
    scene.create(2, touching(["a"]));
    scene.win(1, 2);
    scene.ask(Input::Cancel(id(2)));
    scene.create(3, touching(["a"]));

    scene.step(Event::Timer(Timer::Stopping(id(1))));
    assert_eq!(scene.boss.ops, [], "a late expiry frees nothing");

    scene.restart();
    scene.expire(Timer::Stopping(id(2)));
    assert_eq!(scene.asked(), []);
    scene.expire(Timer::Stopping(id(1)));
    assert_eq!(scene.asked(), [(3, 1)]);
}

/// Task 1 has given up its place in line because nobody was left to ask, and then gets a bid after all.
#[test]
fn the_ledger_refuses_a_window_that_awards_one_thing_twice() {
    let mut scene = Scene::with(Config::new(node(BOSS)).with_windows(), [2]);
    for task in [1, 2] {
        scene.create(task, touching(["a"]));
    }
    scene.pass(1, 1);
    scene.join(2, Capabilities::NONE, 1);
    scene.ask(Input::Leave(node(2)));
    for task in [1, 2] {
        scene.bid(1, task, 10);
    }

    scene.ask(Input::Clear([1, 2].map(id).into()));
    assert_eq!(scene.holder(1), Some(1));
    assert_eq!(scene.boss.refused_by_ledger(), Some(CommandError::Touched { task: id(2), by: id(1) }));
}

/// A silent contractor is asked whether or not the task's things are free.
#[test]
fn neither_a_bid_nor_a_window_awards_a_thing_that_is_kept() {
    let mut scene = Scene::with(Config::new(node(BOSS)).with_windows(), [1, 1]);
    scene.create(1, touching(["a"]));
    scene.bid(2, 1, 10);
    scene.expire(Timer::Bids(id(1)));
    scene.ask(Input::Cancel(id(1)));

    scene.create(2, touching(["a"]));
    assert!(scene.asked().contains(&(2, 1)));
    scene.bid(1, 2, 10);
    scene.ask(Input::Clear([id(2)].into()));
    assert_eq!(scene.boss.ops, []);
    scene.expire(Timer::Bids(id(2)));
    assert_eq!(scene.holder(2), None);
}
