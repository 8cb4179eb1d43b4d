//! A task that no member can do, or answers for, uses no round or write.

use althing::Capabilities;
use althing::contract_net::invariants::timers_run;
use althing::contract_net::ledger::Command;
use althing::contract_net::manager::{Config, Input, Timer};
use althing::contract_net::{AgentId, Ledger, Money, Participant, Terms};

use super::things::touching;
use super::{Scene, id, plain, rising, skill};
use crate::subject::{BOSS, Boss, count, node};

fn unstaffed(scene: &Scene) -> Vec<u64> {
    scene.boss.machine.unstaffed_tasks().map(|task| task.get()).collect()
}

fn needs_no_timer(scene: &Scene) -> bool {
    timers_run(&Participant::Manager(scene.boss.machine.clone()), &[])
}

#[test]
fn a_task_that_no_member_can_do_is_listed_and_waits_for_one() {
    let mut scene = Scene::new([1]);
    scene.create(1, rising().needing(skill()));
    scene.create(2, plain(1).needing(skill()).after([id(1)]));
    assert_eq!(unstaffed(&scene), [1], "task 2 is not open yet");
    assert_eq!(scene.timers(), []);
    assert!(needs_no_timer(&scene));

    scene.join(2, skill(), 1);
    assert_eq!(scene.asked(), [(1, 2)]);
    assert_eq!(unstaffed(&scene), [0; 0]);
}

#[test]
fn a_manager_whose_disk_lists_it_as_an_agent_is_no_staff() {
    let mut ledger = Ledger::default();
    let join = Command::Join { agent: AgentId::new(0), capabilities: Capabilities::NONE, capacity: count(1) };
    ledger.apply(join).expect("the agent is new");

    let mut scene = Scene { boss: Boss::restart(Config::new(node(BOSS)), ledger), ..Scene::new([]) };
    scene.create(1, plain(1));
    assert_eq!(unstaffed(&scene), [1]);
    assert_eq!(scene.timers(), []);
    assert!(needs_no_timer(&scene));
}

#[test]
fn the_pass_of_a_contractor_that_has_left_ends_no_round() {
    let mut scene = Scene::new([1]);
    scene.create(1, plain(1));
    scene.pass(1, 1);
    scene.ask(Input::Leave(node(1)));

    scene.expire(Timer::Bids(id(1)));
    assert_eq!(scene.boss.written(), []);
    assert_eq!(unstaffed(&scene), [1]);
    assert!(needs_no_timer(&scene));
}

#[test]
fn a_silent_member_is_asked_again_and_again_in_one_round() {
    for terms in [plain(1), rising()] {
        let mut scene = Scene::new([1]);
        scene.create(1, terms);
        scene.expire(Timer::Bids(id(1)));

        for _ in 0..5 {
            assert_eq!(scene.asked(), [(1, 1)]);
            scene.expire(Timer::Bids(id(1)));
            assert_eq!(scene.boss.written(), []);
            assert!(!needs_no_timer(&scene));
            scene.expire(Timer::Pause(node(1)));
        }
        assert_eq!(unstaffed(&scene), [0; 0], "a dead contractor is a member");
    }
}

/// Expires the task's bid deadline and, if needed, the contractor's pause. Returns the next announcements.
fn miss_deadline(scene: &mut Scene, task: u64) -> Vec<(u64, u8)> {
    scene.expire(Timer::Bids(id(task)));
    assert_eq!(scene.boss.written(), []);

    if scene.asked().is_empty() {
        scene.expire(Timer::Pause(node(1)));
    }
    scene.asked()
}

/// Task 1 has just missed its 16th deadline, and the contractor is asked about task 2.
fn after_giving_way() -> Scene {
    let mut scene = Scene::new([1]);
    scene.create_all(1..=3);
    for missed in 1..16 {
        assert_eq!(miss_deadline(&mut scene, 1), [(1, 1)]);
        assert_eq!(scene.boss.machine.missed_deadlines(id(1)), missed);
    }

    assert_eq!(miss_deadline(&mut scene, 1), [(2, 1)]);
    scene
}

#[test]
fn a_task_gives_way_after_sixteen_missed_deadlines_and_then_after_each() {
    let mut scene = after_giving_way();
    scene.win(1, 2);
    scene.finish(2);
    scene.win(1, 3);
    scene.create(4, plain(1));
    scene.finish(3);

    assert_eq!(scene.asked(), [(1, 1)]);
    assert_eq!(miss_deadline(&mut scene, 1), [(4, 1)]);
    assert_eq!(scene.boss.machine.missed_deadlines(id(1)), 16);
}

#[test]
fn a_late_bid_wins_a_task_that_has_given_way() {
    let mut scene = after_giving_way();
    scene.bid(1, 1, 10);
    assert_eq!(scene.holder(1), Some(1));
}

#[test]
fn a_deadline_counts_only_if_the_task_is_not_alone_and_no_member_is_awaited() {
    let mut alone = Scene::new([1]);
    alone.create(1, plain(1));
    miss_deadline(&mut alone, 1);
    assert_eq!(alone.boss.machine.missed_deadlines(id(1)), 0);

    let mut beside_busy = Scene::new([1, 1]);
    beside_busy.create(1, plain(1));
    beside_busy.win(2, 1);
    beside_busy.create_all(2..=3);
    miss_deadline(&mut beside_busy, 2);
    assert_eq!(beside_busy.boss.machine.missed_deadlines(id(2)), 0);
}

#[test]
fn a_pass_ends_the_round_of_a_silent_member_only_if_the_reserve_can_rise() {
    let last_round = Terms { rounds: count(1), ..rising() };
    let unpaid = Terms { reserve: Money::new(0), ..rising() };
    for (terms, ends_round) in [(rising(), true), (plain(9), false), (last_round, false), (unpaid, false)] {
        let mut scene = Scene::new([1, 1]);
        scene.create(1, terms);
        scene.pass(1, 1);

        scene.expire(Timer::Bids(id(1)));
        assert_eq!(scene.boss.written().len(), usize::from(ends_round));
    }
}

#[test]
fn a_silent_member_hears_first_of_a_task_that_is_due_a_raise() {
    for (terms, next) in [(rising(), 3), (plain(9), 2)] {
        let mut scene = Scene::new([1]);
        scene.join(2, skill(), 1);
        for task in [1, 2] {
            scene.create(task, rising().needing(skill()));
        }
        scene.win(2, 1);
        scene.create(3, terms);
        scene.pass(1, 3);

        scene.finish(1);
        assert_eq!(scene.asked(), [(2, 2)], "a member that answers gets the oldest task");
        scene.expire(Timer::Bids(id(2)));
        assert_eq!(scene.asked(), [(next, 2)]);
    }
}

#[test]
fn a_task_that_waits_for_an_absent_member_leaves_its_things_to_others() {
    let exits: [fn(&mut Scene); 2] =
        [|scene| scene.ask(Input::Leave(node(2))), |scene| scene.expire(Timer::Bids(id(1)))];

    for exit in exits {
        let mut scene = Scene::new([1]);
        scene.join(2, skill(), 1);
        scene.create(1, touching(["a"]).needing(skill()));
        scene.create(2, touching(["a"]));
        assert_eq!(scene.asked(), []);

        exit(&mut scene);
        assert!(scene.asked().contains(&(2, 1)));
    }
}
