//! The manager forgets an ended task as soon as nothing needs it, and announces a floor.

use althing::contract_net::ledger::{Command, CommandError, Event as Entry};
use althing::contract_net::manager::{Auction, Config, Input, Timer};
use althing::contract_net::{Ack, AgentId, Epoch, Ledger, Message, contractor};
use althing::{Capabilities, Op};

use super::things::with_a_cancelled_task;
use super::{Scene, id, plain};
use crate::subject::{BOSS, Boss, BossExt, TASK, Worker, WorkerExt, ack, claim, count, done, failed, node};

/// Contractor 1 does this new task.
pub(super) fn complete(scene: &mut Scene, task: u64) {
    scene.create_all([task]);
    scene.win(1, task);
    scene.finish(task);
}

/// Task 3 depends on task 2, and task 2 on task 1.
fn with_an_ended_chain() -> Scene {
    let mut scene = Scene::new([1]);
    scene.create(1, plain(1));
    scene.create(2, plain(1).after([id(1)]));
    scene.create(3, plain(1).after([id(2)]));
    scene.ask(Input::Cancel(id(1)));
    scene
}

fn forgotten<const N: usize>(tasks: [u64; N]) -> [Entry; N] {
    tasks.map(|task| Entry::Forgotten { task: id(task) })
}

/// The floors that the latest step has sent, each with its receiver.
fn floors(scene: &Scene) -> Vec<(u64, u8)> {
    scene.sent(|message| matches!(message, Message::Floor { .. }))
}

#[test]
fn an_ended_task_is_forgotten_and_its_number_stays_taken() {
    let mut scene = Scene::new([1, 1]);
    complete(&mut scene, 5);
    scene.ask(Input::Forget(id(5)));
    assert_eq!(scene.boss.entries(), forgotten([5]));
    assert_eq!(scene.boss.disk.tasks().count(), 0);
    assert_eq!(floors(&scene), [(6, 1), (6, 2)], "no award is left that would bring the floor");

    for task in [4, 5] {
        scene.create(task, plain(1));
        assert_eq!(scene.boss.refused_by_ledger(), Some(CommandError::TaskExists(id(task))));
    }
}

#[test]
fn a_task_that_is_unknown_or_has_not_ended_is_not_forgotten_later_either() {
    let mut scene = Scene::new([1]);
    scene.ask(Input::Forget(id(1)));
    assert_eq!(scene.boss.refused_by_ledger(), Some(CommandError::UnknownTask(id(1))));
    scene.create_all([1]);
    scene.ask(Input::Forget(id(1)));
    assert_eq!(scene.boss.refused_by_ledger(), Some(CommandError::StillNeeded(id(1))));

    scene.win(1, 1);
    scene.finish(1);
    scene.create(2, plain(1).after([id(1)]));
    scene.ask(Input::Cancel(id(2)));
    scene.ask(Input::Forget(id(2)));
    assert_eq!(scene.boss.entries(), forgotten([2]));
}

#[test]
fn a_task_stays_until_the_host_asks_to_forget_its_direct_dependents() {
    let mut scene = with_an_ended_chain();
    scene.ask(Input::Forget(id(1)));
    assert_eq!(scene.boss.ops, []);

    scene.ask(Input::Forget(id(2)));
    assert_eq!(scene.boss.entries(), [Entry::Detached { task: id(2) }, Entry::Forgotten { task: id(1) }]);
    scene.ask(Input::Forget(id(2)));
    assert_eq!(scene.boss.ops, []);

    scene.ask(Input::Forget(id(3)));
    assert_eq!(scene.boss.entries(), forgotten([3, 2]));
    assert_eq!(floors(&scene), [(4, 1)]);
}

#[test]
fn a_whole_chain_is_forgotten_with_one_sync_and_no_other_write() {
    let mut scene = with_an_ended_chain();
    scene.ask(Input::ForgetAll([1, 2, 3].map(id).into()));

    assert_eq!(scene.boss.entries(), forgotten([3, 2, 1]));
    assert_eq!(scene.boss.ops.iter().filter(|op| **op == Op::Sync).count(), 1);
    assert_eq!(floors(&scene), [(4, 1)]);
}

#[test]
fn a_task_that_has_not_ended_keeps_no_other_from_being_forgotten() {
    let mut scene = Scene::new([1]);
    complete(&mut scene, 1);
    scene.create_all([2]);
    scene.ask(Input::ForgetAll([1, 2].map(id).into()));

    assert_eq!(scene.boss.refused_by_ledger(), Some(CommandError::StillNeeded(id(2))));
    assert_eq!(scene.boss.entries(), forgotten([1]));
}

#[test]
fn a_cancelled_task_stays_until_its_things_are_free() {
    let mut scene = with_a_cancelled_task();
    scene.ask(Input::Forget(id(1)));
    assert_eq!(scene.boss.ops, []);
    scene.expire(Timer::Stopping(id(1)));
    assert_eq!(scene.boss.entries(), forgotten([1]));
}

#[test]
fn a_restart_drops_the_requests_that_wait() {
    let mut scene = with_a_cancelled_task();
    scene.ask(Input::Forget(id(1)));
    scene.restart();
    scene.expire(Timer::Stopping(id(1)));
    assert_eq!(scene.boss.entries(), []);

    scene.ask(Input::Forget(id(1)));
    assert_eq!(scene.boss.entries(), forgotten([1]));
}

#[test]
fn each_award_brings_the_floor_which_stays_below_every_task_that_has_not_ended() {
    let mut scene = Scene::new([2]);
    complete(&mut scene, 1);
    scene.create_all([2]);
    scene.win(1, 2);
    assert_eq!(floors(&scene), [], "nothing is forgotten yet");

    complete(&mut scene, 3);
    scene.ask(Input::Forget(id(3)));
    assert_eq!(floors(&scene), []);
    scene.create_all([7]);
    scene.win(1, 7);
    assert_eq!(floors(&scene), [(2, 1)]);

    scene.finish(2);
    scene.restart();
    scene.create_all([5]);
    scene.win(1, 5);
    assert_eq!(floors(&scene), [(4, 1)], "task 4 can still be created");
}

#[test]
fn the_highest_number_can_be_forgotten() {
    let mut scene = Scene::new([1]);
    complete(&mut scene, u64::MAX);
    scene.ask(Input::Forget(id(u64::MAX)));
    assert_eq!(floors(&scene), [(u64::MAX, 1)]);
}

#[test]
fn forgetting_the_highest_number_stalls_no_award() {
    let mut scene = Scene::new([2]);
    scene.create_all([1]);
    scene.win(1, 1);
    complete(&mut scene, u64::MAX);
    scene.ask(Input::Forget(id(u64::MAX)));

    for (epoch, restarts) in [(2, false), (3, true)] {
        if restarts {
            scene.restart();
        }
        scene.fail(1);
        let backoff = scene.boss.machine.auction(id(1)).and_then(Auction::backoff);
        scene.expire(Timer::Backoff(id(1), backoff.expect("the task has failed")));
        scene.win(1, 1);

        assert_eq!(scene.task(1).epoch, Epoch::new(epoch));
        assert!(scene.boss.sent_to(1).contains(&Message::Gap { start: id(2), end: id(u64::MAX) }));
    }
}

#[test]
fn a_manager_whose_disk_lists_it_as_an_agent_sends_itself_no_floor() {
    let mut ledger = Ledger::default();
    for agent in [0, 1].map(AgentId::new) {
        let join = Command::Join { agent, capabilities: Capabilities::NONE, capacity: count(1) };
        ledger.apply(join).expect("the agent is new");
    }

    let mut scene = Scene { boss: Boss::restart(Config::new(node(BOSS)), ledger), ..Scene::new([]) };
    complete(&mut scene, 1);
    scene.ask(Input::Forget(id(1)));
    assert_eq!(floors(&scene), [(2, 1)]);
}

#[test]
fn the_manager_cannot_tell_whether_a_forgotten_task_was_paid_for() {
    let mut scene = Scene::new([1]);
    complete(&mut scene, TASK.get());
    scene.ask(Input::Forget(TASK));

    for late in [done(1), failed(1), claim(1, 1)] {
        scene.hear(1, late);
        assert_eq!(scene.boss.sent(), [(1, ack(1, Ack::Forgotten))]);
    }
}

#[test]
fn a_contractor_without_a_result_knows_that_a_forgotten_task_was_not_paid_for() {
    let mut has_failed = Worker::executing();
    has_failed.ask(contractor::Input::Failed { task: TASK, epoch: Epoch::new(1) });

    for (mut worker, told) in [(Worker::reporting(), Ack::Forgotten), (has_failed, Ack::Stale)] {
        worker.hear(BOSS, ack(1, Ack::Forgotten));
        assert_eq!(
            worker.told(),
            [contractor::Output::Settled { task: TASK, epoch: Epoch::new(1), ack: told }]
        );
    }
}
