//! How soon a contractor is back at work after it has passed on every job, and what asking it again costs.

use std::assert_matches;

use althing::contract_net::jobs::ManagerInput;

use super::passes::run_with_passes;
use super::{MINUTE, starts_of};
use crate::net::{HOUR, Net, Seen};

/// The contractors beside contractor 1, which is the one that has outages.
#[derive(Clone, Copy, Debug)]
enum Others {
    /// Nobody else can take the jobs, so they back off.
    Nobody,
    /// A busy contractor may still want the jobs, so they keep waiting.
    Busy,
    /// Beside the busy contractor, a third one passes on every job.
    BusyAndUnwilling,
}

const TEAMS: [Others; 3] = [Others::Nobody, Others::Busy, Others::BusyAndUnwilling];

/// Contractor 1 needs 10 ms for a job, and always passes on the task `unwanted`.
fn team(others: Others) -> Net {
    let contractors = match others {
        Others::Nobody => 1,
        Others::Busy => 2,
        Others::BusyAndUnwilling => 3,
    };
    let mut net = Net::with_sessions(contractors, 1, |node, task| match (node, task) {
        (2, "endless") => Some(HOUR),
        (_, "endless" | "unwanted") => None,
        _ => (node == 1).then_some(10),
    });
    net.bid_millis = |_| 0;

    if contractors > 1 {
        net.submit_one("endless", "endless");
        net.run(10);
    }
    net
}

/// Lets contractor 1 pass for this long, and returns how much later it starts its next job.
fn wait_after_outage(net: &mut Net, millis: u64) -> u64 {
    run_with_passes(net, &[1], millis);

    let back_at = net.now;
    let earlier_starts = net.starts.len();
    while net.starts.len() == earlier_starts {
        assert!(net.now < back_at + 2 * MINUTE, "the contractor stays idle");
        net.run(10);
    }
    net.starts[earlier_starts].0 - back_at
}

fn submit_unwanted(net: &mut Net, jobs: usize) {
    for job in 0..jobs {
        net.submit_one(&format!("unwanted {job}"), "unwanted");
    }
}

/// How often this contractor has been asked about the task `unwanted`.
fn unwanted_offers(net: &Net, contractor: usize) -> usize {
    let passes = net.seen.iter().filter(|(_, node, seen, _)| *node == contractor && *seen == Seen::Pass);
    passes.filter(|(.., task)| &**task == "unwanted").count()
}

#[test]
fn the_wait_after_an_outage_does_not_grow_with_earlier_outages() {
    for others in TEAMS {
        let mut net = team(others);
        net.submit(400);

        // After the long outage, an unwilling contractor has reached the longest wait.
        for outage in [1_000, 1_000, 1_000, 1_000, 1_000, 16_500, 1_000] {
            let wait = wait_after_outage(&mut net, outage);
            assert!(wait <= outage.min(8_000), "{others:?}: {wait} ms after an outage of {outage} ms");
            net.run(100);
        }
    }
}

#[test]
fn a_bid_ends_the_wait_if_the_declined_jobs_are_gone() {
    let mut net = team(Others::Busy);
    submit_unwanted(&mut net, 1);
    net.run(10_000);

    // The queue is never empty, which would end the wait too.
    net.submit(100);
    net.ask(ManagerInput::Remove("unwanted 0".into()));
    net.run(100);

    let wait = wait_after_outage(&mut net, 1_000);
    assert!(wait <= 1_000, "{wait} ms");
}

#[test]
fn bids_for_other_jobs_do_not_shorten_the_wait_for_those_that_a_contractor_always_declines() {
    for (others, unwanted) in TEAMS.into_iter().flat_map(|others| [(others, 1), (others, 20)]) {
        let mut net = team(others);
        submit_unwanted(&mut net, unwanted);
        // The later offers come while it is idle. A pass at a higher load would not stand.
        net.run(8_100);
        net.seen.clear();

        let earlier_starts = net.starts.len();
        for job in 0..32 {
            net.submit_one(&job.to_string(), "wanted");
            net.run(500);
        }

        assert_eq!(net.starts.len() - earlier_starts, 32, "{others:?}");
        assert_eq!(
            unwanted_offers(&net, 1),
            2 * unwanted,
            "{others:?}: each job is offered once in 8 leases"
        );
    }
}

#[test]
fn a_bid_also_resets_the_backoff_of_a_job_that_was_declined_once_more() {
    let mut net = team(Others::Nobody);
    let begin = net.now;
    net.submit_one("twice", "twice");
    run_with_passes(&mut net, &[1], 300);
    net.submit_one("once", "once");
    run_with_passes(&mut net, &[1], 200);
    net.run(100);
    assert_eq!(starts_of(&net, "once").len(), 1);

    // The other job wakes after 750 ms, in a second outage. It then backs off for 250 ms instead of 1,000.
    run_with_passes(&mut net, &[1], 200);
    net.run(1_000);
    assert_matches!(starts_of(&net, "twice")[..], [start] if start - begin < 1_050);
}

#[test]
fn short_outages_do_not_shorten_the_backoff_of_jobs_that_have_long_been_unwanted() {
    let mut net = team(Others::Nobody);
    submit_unwanted(&mut net, 20);
    net.run(8_000);
    net.seen.clear();

    for job in 0..16 {
        net.submit_one(&job.to_string(), "wanted");
        run_with_passes(&mut net, &[1], 500);
        net.run(500);
    }

    assert_eq!(net.starts.len(), 16);
    assert_eq!(unwanted_offers(&net, 1), 2 * 20);
}

#[test]
fn one_contractors_recovery_does_not_shorten_the_wait_of_another() {
    let mut net = team(Others::BusyAndUnwilling);
    submit_unwanted(&mut net, 1);
    net.submit(400);
    run_with_passes(&mut net, &[1], 9_000);
    wait_after_outage(&mut net, 0);
    net.seen.clear();

    let begin = net.now;
    for _ in 0..5 {
        wait_after_outage(&mut net, 1_000);
    }
    net.run(begin + 17_000 - net.now);

    assert_eq!(unwanted_offers(&net, 3), 2);
}

#[test]
fn an_unwanted_job_in_a_large_backlog_backs_off_for_up_to_64_leases() {
    for (jobs, offers) in [(2_000, 4), (2_001, 1)] {
        let mut net = team(Others::Nobody);
        submit_unwanted(&mut net, jobs);
        net.run(20_000);
        net.seen.clear();

        net.run(32_000);
        assert_eq!(unwanted_offers(&net, 1), offers * jobs);
    }
}
