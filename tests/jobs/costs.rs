//! The writes and messages that a job takes, and those of a backlog that waits.

use althing_test_support::sized;

use super::net::{HOUR, Net};

#[test]
fn a_job_takes_as_many_writes_and_no_more_messages_in_a_larger_backlog() {
    let messages_per_job = [100, sized(1_000, 10_000)].map(|jobs| {
        let mut net = Net::with_sessions(3, 1, |_, _| Some(50));
        net.submit(jobs);
        net.run(jobs * 25);

        assert!((0..jobs).all(|job| net.result(job).is_some()));
        assert_eq!(net.writes, 8 * jobs);
        net.messages.div_ceil(jobs)
    });

    assert!(messages_per_job[1] <= messages_per_job[0], "{messages_per_job:?}");
}

#[test]
fn a_backlog_costs_nothing_while_all_contractors_are_busy() {
    // A contractor renews four times in each lease. The request and the grant each come with an empty batch.
    let renewals = Cost { writes: 0, offers: 0, messages: 64 * 4 * 4 };
    assert_eq!(cost_of_64_leases(1, 1), renewals);
    assert_eq!(cost_of_64_leases(1, 500), renewals);
}

#[test]
fn an_idle_contractor_that_passes_is_asked_about_each_job_once_in_8_leases_or_in_64_if_there_are_many() {
    for (waiting, questions_per_job) in [(0, 0), (99, 8), (2_000, 1)] {
        let cost = cost_of_64_leases(2, waiting + 1);
        assert_eq!(cost.offers, waiting * questions_per_job, "{waiting} jobs wait");
        assert_eq!(cost.writes, 0);
    }
}

#[derive(PartialEq, Debug)]
struct Cost {
    writes: u64,
    offers: u64,
    messages: u64,
}

/// The cost at the longest backoff. Only the first contractor is able, and it takes an hour for a job.
fn cost_of_64_leases(contractors: usize, jobs: u64) -> Cost {
    let mut net = Net::with_sessions(contractors, 1, |node, _| (node == 1).then_some(HOUR));
    net.submit(jobs);
    net.run(100_000);

    net.writes = 0;
    net.offers = 0;
    net.messages = 0;
    net.run(64_000);
    Cost { writes: net.writes, offers: net.offers, messages: net.messages }
}
