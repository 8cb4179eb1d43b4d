//! No award has an epoch below the first one that the host has configured.

use althing::contract_net::manager::{Config, Input, Timer};
use althing::contract_net::{Epoch, LowestCost, Published};

use super::forgetting::complete;
use super::{Scene, id};
use crate::subject::{BOSS, node};

fn beginning_with(epoch: u64) -> Config {
    Config::new(node(BOSS)).with_first_epoch(Epoch::new(epoch))
}

#[test]
fn the_first_award_has_the_first_epoch_and_the_next_one_follows_it() {
    for (first, expected) in [(0, 1), (1, 1), (70, 70)] {
        let mut scene = Scene::with(beginning_with(first), [1]);
        scene.create_all([1]);
        scene.win(1, 1);
        assert_eq!(scene.task(1).epoch.get(), expected);

        scene.fail(1);
        scene.expire(Timer::Backoff(id(1), 0));
        scene.win(1, 1);
        assert_eq!(scene.task(1).epoch.get(), expected + 1);
    }
}

#[test]
fn a_restart_may_bring_a_lower_or_a_higher_first_epoch() {
    for (first, expected) in [(5, 71), (900, 900)] {
        let mut scene = Scene::with(beginning_with(70), [1]);
        scene.create_all([1]);
        scene.win(1, 1);

        scene.boss.config = beginning_with(first);
        scene.restart();
        assert_eq!(scene.task(1).epoch.get(), 70, "an award in force keeps its epoch");

        scene.fail(1);
        scene.expire(Timer::Backoff(id(1), 0));
        scene.win(1, 1);
        assert_eq!(scene.task(1).epoch.get(), expected);
    }
}

#[test]
fn a_lower_first_epoch_stalls_no_award_after_tasks_are_forgotten() {
    let mut scene = Scene::with(beginning_with(70), [1]);
    complete(&mut scene, 1);
    scene.ask(Input::Forget(id(1)));

    scene.boss.config = beginning_with(5);
    scene.restart();
    complete(&mut scene, 2);
    assert_eq!(scene.task(2).epoch.get(), 5);
}

#[test]
fn the_other_settings_keep_the_first_epoch() {
    let config = beginning_with(70).with_windows().with_award(LowestCost).with_rules(Published);
    assert_eq!(config, Config::new(node(BOSS)).with_windows().with_first_epoch(Epoch::new(70)));
}
