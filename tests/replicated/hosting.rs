//! What a host learns from a replica through `Hosted`.

use althing::hosted::{Hosted, Report, Status};
use althing::raft::{self, Membership};
use althing::replicated::{Config, Disk, Input, Message, Output, Refusal, Replicated, Timer};
use althing::{Event, NodeSet, Op};
use althing_test_support::cluster::{Cluster, node, nodes};

use crate::keys::{KeySet, Keys};

type Replica = Replicated<KeySet>;

/// Two voters, of which the first one leads, and a learner.
fn servers() -> Cluster<Replica> {
    let members = Membership::new(nodes(&[0, 1]), nodes(&[2])).expect("some voters");
    let mut servers = Cluster::new(3, |id| Config::new(raft::Config::new(id, members), ()));
    servers.run(0, Event::Timer(Timer::Raft(raft::Timer::Election)), drop);
    servers
}

#[test]
fn each_request_is_answered_once_and_in_order() {
    for (count, steps) in [(0, 0), (1, 1), (256, 1), (257, 2), (600, 3)] {
        let requests = (0..count).map(|number| (number, 7)).collect();
        let inputs: Vec<_> = Replica::inputs(requests).into_iter().take(steps + 1).collect();
        assert_eq!(inputs.len(), steps, "{count} requests");

        let mut servers = servers();
        let mut reports = Vec::new();
        for input in inputs {
            servers.run(0, Event::Input(input), |op| {
                if let Op::Output(output) = op {
                    reports.push(Replica::report(output));
                }
            });
        }
        let answers: Vec<_> = (0..count).map(|number| Report::Answer(number, ())).collect();
        assert_eq!(reports, answers);
    }
}

#[test]
fn a_follower_returns_the_requests_that_it_refuses() {
    let mut outputs = Vec::<Output<KeySet>>::new();
    servers().run(1, Event::Input(Input::one((5, 7))), |op| {
        if let Op::Output(output) = op {
            outputs.push(output);
        }
    });
    let reports: Vec<_> = outputs.into_iter().map(Replica::report).collect();
    assert_eq!(reports, [Report::Refused(vec![(5, 7)])]);
}

#[test]
fn the_status_names_the_leader_and_the_members() {
    let mut servers = servers();
    servers.run(0, Event::Input(Input::one((5, 7))), drop);

    let (voters, learners) = (NodeSet::first(2), nodes(&[2]));
    assert_eq!(servers[0].status(), Status { leader: Some(node(0)), term: 1, commit: 2, voters, learners });
}

#[test]
fn a_replica_wants_to_hear_of_lost_messages() {
    assert_eq!(Replica::unreachable(node(2)), Some(Input::Unreachable(node(2))));
}

/// The host tests the encoding of the other messages, because they hold data that no write has held.
#[test]
fn only_messages_of_the_log_count_as_journalled() {
    let term = raft::Term::new(1);
    assert!(Replica::is_journalled(&Message::Raft(raft::Message::TimeoutNow { term })));
    assert!(!Replica::is_journalled(&Message::Machine(())));
}

#[test]
fn the_compacted_disk_holds_even_the_writes_that_are_not_committed() {
    let mut servers = servers();
    servers.run(0, Event::Input(Input::one((1, 7))), drop);
    servers.step(0, Event::Input(Input::one((2, 8))), drop);

    assert_eq!(servers[0].committed(), Some(Keys::of([7])));
    assert_eq!(servers[0].latest(), Some(Keys::of([7, 8])));
    assert_eq!(Some(servers[0].compacted()), Disk::restored(Keys::of([7, 8]), node(0)));
}

#[test]
fn the_host_sets_the_version_unless_the_user_has() {
    let members = Membership::new(nodes(&[0]), NodeSet::EMPTY).expect("there is a voter");
    let config = Config::<KeySet>::new(raft::Config::new(node(0), members), ());
    let with_version = |version| config.clone().with_version(version);

    assert_eq!(Replica::with_state_version(config.clone(), 2), with_version(2));
    assert_eq!(Replica::with_state_version(with_version(0), 2), with_version(0));
}

#[test]
fn a_missing_add_part_is_a_programming_error_and_another_version_is_not() {
    let error = |why| Replica::programming_error(&Output::Refused(raft::Request::Message(node(1)), why));

    assert!(error(Refusal::AddPartMissing).is_some_and(|text| text.contains("add_part")));
    assert_eq!(error(Refusal::OtherVersion { ours: 1, theirs: 0 }), None);
}
