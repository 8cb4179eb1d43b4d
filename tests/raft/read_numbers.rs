//! A host numbers its reads as the docs of `Input::Read` and `Lease::ask` say.

use althing::clock::Drift;
use althing::raft::{Config, Index, Input, Lease, Membership, Output, Raft, Timer};
use althing::{Event, NodeSet};
use althing_test_support::cluster::{Cluster, on_output};

/// Writes 1 and then 2, and returns what a client reads under this number once 2 is committed. An earlier read has begun
/// before that commit, and is still unanswered.
fn read_after(earlier: impl FnOnce(&Raft<u64>) -> Input<u64>, number: u64) -> u64 {
    let members = Membership::new(NodeSet::first(3), NodeSet::EMPTY).expect("three voters");
    let mut servers = Cluster::<Raft<u64>>::new(3, |id| Config::new(id, members));
    let write = |value| Event::Input(Input::Propose([value].into_iter().collect()));
    servers.run(0, Event::Timer(Timer::Election), drop);
    servers.run(0, write(1), drop);

    servers.step(0, write(2), drop);
    servers.step(0, Event::Input(earlier(&servers[0])), drop);
    while servers[0].commit() < servers[0].log().last().index {
        let (to, event) = servers.next_message().expect("the followers answer");
        servers.step(to, event, drop);
    }

    let mut outputs = Vec::new();
    servers.run(0, Event::Input(Input::Read(number)), on_output(|output| outputs.push(output)));
    let answer = outputs.into_iter().find_map(|output| match output {
        Output::Read { token, index } if token == number => Some(index),
        _ => None,
    });
    let applied = servers[0].log().commands(Index::default(), answer.expect("the read is answered"));
    applied.last().map(|(_, value)| *value).expect("a write is committed")
}

#[test]
fn a_read_needs_a_number_that_no_unanswered_read_has() {
    assert_eq!(read_after(|_| Input::Read(7), 8), 2);
    assert_eq!(read_after(|_| Input::Read(7), 7), 1, "the host takes the earlier read's answer");
}

#[test]
fn a_lease_needs_a_number_that_no_read_has() {
    let drift = Drift::new(1, 1_000).expect("less than 1");
    let mut lease = Lease::new(150_000, drift).expect("long enough");

    assert_eq!(read_after(|leader| lease.ask(leader, u64::MAX, 0), 7), 2);
    assert_eq!(read_after(|leader| lease.ask(leader, 7, 0), 7), 1, "the host takes the lease's answer");
}
