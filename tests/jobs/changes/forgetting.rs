//! A host that removes its jobs once it has read their results.

use std::time::Duration;

use althing::contract_net::jobs::session::Input;
use althing::contract_net::jobs::{JobState, ManagerInput};
use althing::{Event, Machine, Op, Outbox};
use althing_test_support::sized;

use super::{BACKLOG, count, finish, starts_of};
use crate::net::{HOUR, Net, size};

fn removal(job: u64) -> ManagerInput {
    ManagerInput::Remove(job.to_string().into())
}

fn unreported(net: &Net) -> usize {
    net.nodes[1].as_session().expect("it is a contractor").unreported().count()
}

/// An acknowledgement has no verdict. The only false news would be that the result is unreported when the contractor leaves.
#[test]
fn a_contractor_learns_that_its_result_has_arrived_although_the_job_is_removed_and_the_ack_is_lost() {
    let mut net = Net::with_sessions(1, 1, |_, _| Some(10));
    net.submit(1);
    while net.result(0).is_none() {
        net.run(1);
    }
    net.lose_messages();
    net.ask(removal(0));
    net.tell(1, Input::Leave);
    assert_eq!(unreported(&net), 1);

    // The next renewal reveals the loss at the latest.
    net.run(260);
    assert!(net.nodes[1].as_session().expect("it is a contractor").has_left());
    assert_eq!(unreported(&net), 0);
    assert_eq!(net.manager().state("0"), None);
}

#[test]
fn removing_a_thousand_jobs_needs_one_sync_and_disturbs_no_running_job() {
    let mut net = Net::with_sessions(2, 1, |_, task| Some(if task == "long" { 10_000 } else { 0 }));
    net.submit_one("long", "long");
    net.submit(BACKLOG);
    net.run(5_000);
    assert_eq!(count(&net, JobState::Done), BACKLOG);

    let mut manager = net.manager().clone();
    let mut out = Outbox::new();
    (0..BACKLOG).for_each(|job| manager.step(Event::Input(removal(job)), &mut out));
    let ops: Vec<_> = out.drain_grouped().collect();
    let (writes, rest) = ops.split_at(BACKLOG as usize);
    assert!(writes.iter().all(|op| matches!(op, Op::Write(_))));
    assert!(matches!(rest[0], Op::Sync));
    assert!(rest[1..].iter().all(|op| matches!(op, Op::Output(_))));

    (0..BACKLOG).for_each(|job| net.ask(removal(job)));
    finish(&mut net);
    assert_eq!(net.manager().state("long"), Some(JobState::Done));
    assert_eq!(starts_of(&net, "long").len(), 1);
}

#[test]
fn beside_a_job_that_always_fails_removed_jobs_take_no_memory() {
    const BATCH: u64 = 100;
    let mut net = Net::with_sessions(2, 1, |_, task| Some(if task == "fails" { HOUR } else { 0 }));
    net.bid_millis = |_| 0;
    net.submit_one("fails", "fails");

    let mut sizes = Vec::new();
    for batch in 0..sized(2_000, 100_000) / BATCH {
        let jobs = batch * BATCH..(batch + 1) * BATCH;
        jobs.clone().for_each(|job| net.submit_one(&job.to_string(), "plain"));
        net.run(500);
        assert_eq!(count(&net, JobState::Done), BATCH);
        jobs.for_each(|job| net.ask(removal(job)));

        let ((node, attempt), _) = net.running.pop_first().expect("the failing job runs");
        net.tell(node, Input::Retry(attempt, Duration::ZERO));
        net.run(500);

        let contractors: usize = net.nodes.iter().filter_map(|node| node.as_session()).map(size).sum();
        sizes.push(size(net.manager()) + contractors);
    }

    // The manager needs a few rounds to see both contractors fail.
    assert!(sizes[5..].iter().all(|size| *size == sizes[5]), "{sizes:?}");
}
