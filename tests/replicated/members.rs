//! What a leader does when an operator wants other members.

use althing::hosted::{Change, Hosted, Obstacle};
use althing::raft::{self, Membership};
use althing::replicated::{Config, Disk, Input, Replicated, Timer};
use althing::task_market::{self, TaskMarket};
use althing::{Event, Machine, NodeSet, Op, Outbox};

use crate::replicas::node;

/// Only a machine with numbered requests can be asked for a change.
type Replica = Replicated<TaskMarket>;

/// Four servers. The first three are the voters, and the first one leads.
fn servers() -> Vec<Replica> {
    let members = Membership::new(NodeSet::first(3), NodeSet::EMPTY).expect("some voters");
    let config = |id| Config::new(raft::Config::new(id, members), task_market::Config::default());
    let start = |id| Replica::restart(config(id), Disk::default(), &mut Outbox::new());
    let mut servers: Vec<_> = NodeSet::first(4).iter().map(start).collect();
    for server in &mut servers {
        server.step(Event::Timer(Timer::Raft(raft::Timer::Lease)), &mut Outbox::new());
    }
    step(&mut servers, Event::Timer(Timer::Raft(raft::Timer::Election)), NodeSet::first(3));
    servers
}

/// Hands an event to the first server, and delivers all messages to those that are up.
fn step(servers: &mut [Replica], event: Event<Replica>, up: NodeSet) {
    let mut events = std::collections::VecDeque::from([(node(0), event)]);
    while let Some((from, event)) = events.pop_front() {
        let mut out = Outbox::new();
        servers[from.index()].step(event, &mut out);
        events.extend(out.drain().filter_map(|op| match op {
            Op::Send { to, message } if up.contains(to) => Some((to, Event::Message { from, message })),
            _ => None,
        }));
    }
}

fn members(voters: NodeSet, learners: NodeSet) -> <Replica as Machine>::Input {
    Input::Change(Membership::new(voters, learners).expect("some voters"))
}

#[test]
fn a_new_server_gets_a_vote_only_when_it_has_the_log() {
    let (mut servers, add) = (servers(), Change { add: Some(node(3)), remove: None });
    let (old, all) = (NodeSet::first(3), NodeSet::first(4));
    let as_learner = members(old, NodeSet::only(node(3)));
    assert_eq!(servers[0].change(add, all), Ok(Some(as_learner.clone())));

    step(&mut servers, Event::Input(as_learner), old);
    assert_eq!(servers[0].change(add, all), Err(Obstacle::Behind { node: node(3), has: 0, all: 2 }));

    step(&mut servers, Event::Timer(Timer::Raft(raft::Timer::Heartbeat)), all);
    assert_eq!(servers[0].change(add, all), Ok(Some(members(all, NodeSet::EMPTY))));
}

#[test]
fn a_voter_is_removed_only_if_a_majority_of_the_others_can_be_reached() {
    let (servers, remove) = (servers(), Change { add: None, remove: Some(node(2)) });
    let all = NodeSet::first(3);
    let no_majority = Obstacle::NoMajority { up: 1, voters: 2 };
    assert_eq!(servers[0].change(remove, all.without(node(1))), Err(no_majority));
    assert_eq!(servers[0].change(remove, all), Ok(Some(members(NodeSet::first(2), NodeSet::EMPTY))));
}
