//! The small values around a server: its configuration, the durations of its timers, and the text of its role.

use std::time::Duration;

use althing::NodeSet;
use althing::raft::election::{Config, Published, Role, Timer};
use althing_test_support::cluster::node;

#[test]
fn a_configuration_names_its_server_and_the_voters() {
    let voters = NodeSet::first(3);

    for id in voters.iter() {
        let config = Config::new(id, voters).expect("the server is a voter");
        assert_eq!((config.id(), config.voters()), (id, voters));
    }
}

#[test]
fn each_setting_of_a_configuration_keeps_the_others() {
    let id = node(1);
    let voters = NodeSet::first(3);
    let settings = |config: Config<u8>| {
        assert_eq!((config.id(), config.voters()), (id, voters));
        (config.credential(), config.pre_vote(), config.check_quorum())
    };

    for (pre_vote, check_quorum) in [(false, false), (false, true), (true, false), (true, true)] {
        let config = Config::new(id, voters).expect("the server is a voter");
        let config = config.with_credential(7).with_pre_vote(pre_vote).with_check_quorum(check_quorum);

        assert_eq!(settings(config), (7, pre_vote, check_quorum));
        assert_eq!(settings(config.with_credential(8)), (8, pre_vote, check_quorum));
        assert_eq!(settings(config.with_pre_vote(!pre_vote)), (7, !pre_vote, check_quorum));
        assert_eq!(settings(config.with_check_quorum(!check_quorum)), (7, pre_vote, !check_quorum));
        assert_eq!(settings(config.with_rules(Published)), (7, pre_vote, check_quorum));
    }
}

#[test]
fn the_timers_run_as_long_as_their_table_says() {
    for millis in [10, 150, 60_000] {
        let timeout = Duration::from_millis(millis);
        let tenth = Duration::from_millis(millis / 10);

        assert_eq!(Timer::Election.duration(timeout), timeout..=timeout + timeout);
        assert_eq!(Timer::Lease.duration(timeout), timeout..=timeout);
        assert_eq!(Timer::Quorum.duration(timeout), timeout..=timeout);
        assert_eq!(Timer::Heartbeat.duration(timeout), tenth..=tenth);
    }
}

#[test]
fn a_role_names_its_leader_or_its_supporters() {
    let two = NodeSet::first(2);

    for (role, text) in [
        (Role::Follower { leader: None }, "follower"),
        (Role::Follower { leader: Some(node(2)) }, "follower of n2"),
        (Role::PreCandidate { votes: two }, "pre-candidate with {n0, n1}"),
        (Role::Candidate { votes: two }, "candidate with {n0, n1}"),
        (Role::Leader { active: two }, "leader, heard {n0, n1}"),
    ] {
        assert_eq!(role.to_string(), text);
    }
}
