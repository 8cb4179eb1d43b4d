//! Each search of the plain [stateright model](crate::stateright) catches a mutant of each of its properties.

use althing::raft::election::{Published, Rules};
use althing::{NodeId, NodeSet, Op};
use althing_test_support::is_large;
use stateright::{Checker, HasDiscoveries, Model};

use crate::stateright::{ElectionModel, ONE_LEADER, SYNCED_FIRST, default_settings, three_servers};

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
struct VotesTwice;

impl Rules for VotesTwice {
    fn may_vote_for(&self, _candidate: NodeId, _vote: Option<NodeId>) -> bool {
        true
    }
}

#[test]
fn stateright_catches_a_server_that_votes_twice() {
    // Each of two candidates needs a timeout, a request that arrives, and the reply. A pre-vote adds two steps.
    assert_eq!(steps_to_break(ONE_LEADER, three_servers(VotesTwice)), 6);
    assert_eq!(steps_to_break(ONE_LEADER, default_settings(VotesTwice)), 10);
}

#[test]
fn stateright_catches_a_vote_that_is_sent_before_the_sync() {
    for mut model in [three_servers(Published), default_settings(Published)] {
        model.tamper = |ops| ops.sort_by_key(|op| *op == Op::Sync);
        steps_to_break(SYNCED_FIRST, model);
    }
}

#[test]
fn stateright_restarts_a_server_without_its_unsynced_vote() {
    let mut model = ElectionModel { losses: 0, ..three_servers(Published) };
    model.tamper = |ops| ops.retain(|op| *op != Op::Sync);
    assert_eq!(steps_to_break(ONE_LEADER, model), 7);
}

#[test]
fn stateright_checks_three_servers_with_the_default_settings_in_a_large_run() {
    fn model<R: Rules>(rules: R) -> ElectionModel<R> {
        ElectionModel {
            servers: NodeSet::first(3),
            timeouts: Some(2),
            // With fewer, not even the mutant can elect two leaders.
            max_in_flight: 5,
            losses: 0,
            ..default_settings(rules)
        }
    }
    if is_large() {
        steps_to_break(ONE_LEADER, model(VotesTwice));
        let checker = model(Published).checker().spawn_bfs().join();
        println!("{} states", checker.unique_state_count());
        checker.assert_properties();
    }
}

/// The length of the shortest run that breaks the property. Panics if there is none.
fn steps_to_break<R: Rules + Default>(property: &'static str, model: ElectionModel<R>) -> usize {
    let checker = model.checker().finish_when(HasDiscoveries::AnyOf([property].into()));
    checker.spawn_bfs().join().assert_any_discovery(property).into_actions().len()
}
