//! Jobs for which nobody bids, because their contractors have left or are slow.

use std::assert_matches;

use althing::contract_net::jobs::JobState;
use althing::contract_net::jobs::session::Input;
use althing_test_support::sized;

use super::{BACKLOG, MINUTE, count, finish, kill, starts_of, submit_backlog};
use crate::net::{HOUR, Net};

/// Lets the contractor finish its job, and then ends its process.
fn leave(net: &mut Net, node: usize) {
    net.tell(node, Input::Leave);
    while !net.nodes[node].as_session().expect("it is a contractor").has_left() {
        net.run(1);
    }
    kill(net, node);
}

#[test]
fn a_backlog_waits_for_the_successor_of_the_only_contractor_without_losing_an_attempt() {
    let mut net = Net::with_sessions(1, 1, |_, _| Some(10));
    // With a limit of 1, any lost attempt would end its job.
    submit_backlog(&mut net, 1);
    net.run(50);
    leave(&mut net, 1);

    let writes = net.writes;
    net.run(2_000);
    assert_eq!(net.writes, writes);

    net.add(1);
    let millis = finish(&mut net);
    assert_eq!(count(&net, JobState::Done), BACKLOG);
    assert!(millis <= BACKLOG * (10 + 2), "{millis} ms, and a job takes 10 ms and a round trip");
}

#[test]
fn the_backlog_of_a_specialist_that_has_left_costs_no_write_and_stops_no_other_job() {
    let is_specialist = |node| node == 1 || node == 4;
    let mut net = Net::with_sessions(3, 1, move |node, task| {
        (is_specialist(node) != task.starts_with("plain")).then_some(100)
    });
    net.bid_millis = |_| 0;
    submit_backlog(&mut net, 1);
    net.run(50);
    leave(&mut net, 1);

    let writes = net.writes;
    let jobs = MINUTE / 200;
    for job in 0..jobs {
        let (task, submitted_at) = (format!("plain {job}"), net.now);
        net.submit_one(&task, &task);
        net.run(200);
        assert_matches!(starts_of(&net, &task)[..], [start] if start <= submitted_at + 10, "{task}");
    }
    assert_eq!(net.writes - writes, 8 * jobs, "only the plain jobs are written");

    net.add(1);
    finish(&mut net);
    assert_eq!(count(&net, JobState::Done), BACKLOG + jobs);
}

#[test]
fn if_each_bid_takes_ten_seconds_a_job_is_done_every_ten_seconds() {
    for (contractors, capacity) in [(1, 1), (1, 4), (5, 1)] {
        let mut net = Net::with_sessions(contractors, capacity, |_, _| Some(100));
        net.bid_millis = |_| 10_000;
        submit_backlog(&mut net, 1);

        let millis = sized(2 * MINUTE, HOUR);
        net.run(millis + 1_000);

        // A small team prices the same jobs in the same order, so it is no faster than one contractor.
        let done = count(&net, JobState::Done);
        assert_eq!(done, millis / 10_000, "{contractors} contractors with a capacity of {capacity}");
        assert_eq!(count(&net, JobState::Abandoned), 0);
    }
}

/// The manual states this limit. A bid that is asked for again waits behind the contractor's whole window of offers.
#[test]
fn with_slow_bids_a_higher_capacity_finishes_fewer_long_jobs() {
    for (capacity, done) in [(1, 59), (4, 13)] {
        let mut net = Net::with_sessions(1, capacity, |_, _| Some(30_000));
        net.bid_millis = |_| 10_000;
        submit_backlog(&mut net, 1);
        net.run(30 * MINUTE);

        assert_eq!(count(&net, JobState::Done), done, "a capacity of {capacity}");
    }
}
