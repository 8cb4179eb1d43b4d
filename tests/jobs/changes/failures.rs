//! Jobs that kill their contractors, contractors that die, and a service that all work needs.

use std::time::Duration;

use althing::contract_net::jobs::JobState;
use althing_test_support::sized;

use super::{BACKLOG, MINUTE, count, finish, kill, starts_of, submit_backlog};
use crate::net::Net;
use crate::retries::{run_with_broken, submit_with_limit};

#[test]
fn a_job_that_kills_its_contractors_starts_only_as_often_as_its_limit_allows() {
    for contractors in [1, 5] {
        let mut net = Net::with_sessions(contractors, 1, |_, _| Some(20));
        submit_backlog(&mut net, 3);

        while net.now < MINUTE {
            net.run(10);
            let victim = net.running.extract_if(.., |_, (_, task)| &**task == "0").next();
            if let Some(((node, _), _)) = victim {
                kill(&mut net, node);
                net.add(1);
            }
        }

        assert_eq!(starts_of(&net, "0").len(), 3, "{contractors} contractors");
        assert_eq!(net.manager().state("0"), Some(JobState::Abandoned));
        assert_eq!(count(&net, JobState::Done), BACKLOG - 1);
    }
}

#[test]
fn five_attempts_outlast_a_service_that_is_down_for_two_seconds() {
    for jobs in [1, BACKLOG] {
        let mut net = Net::with_sessions(5, 1, |_, _| Some(10));
        (0..jobs).for_each(|job| submit_with_limit(&mut net, job, 5));

        for _ in 0..2_000 {
            net.run(1);
            for (node, attempt) in net.running.keys().copied().collect::<Vec<_>>() {
                net.fail(node, attempt);
            }
        }
        finish(&mut net);

        assert_eq!(count(&net, JobState::Done), jobs);
        assert_eq!(starts_of(&net, "0").len(), 4, "{jobs} jobs: three backoffs take more than two seconds");
    }
}

/// The delay of a retry replaces the backoff, so the work must choose one that covers the outage.
#[test]
fn five_retries_outlast_that_outage_only_if_their_delays_do() {
    for (delay, state) in [(0, JobState::Abandoned), (250, JobState::Done)] {
        let mut net = Net::with_sessions(5, 1, |_, _| Some(10));
        submit_with_limit(&mut net, 0, 5);

        run_with_broken(&mut net, &[1, 2, 3, 4, 5], Duration::from_millis(delay), 2_000);
        finish(&mut net);

        assert_eq!(net.manager().state("0"), Some(state), "a delay of {delay} ms");
    }
}

#[test]
fn the_job_of_a_dead_contractor_waits_no_longer_before_a_larger_backlog() {
    for contractors in [2, 20] {
        let waits = [BACKLOG, sized(5_000, 100_000)].map(|jobs| {
            let mut net = Net::with_sessions(contractors, 1, |_, _| Some(500));
            net.submit(jobs);
            net.run(100);
            let (_, victim, task) = net.starts[0].clone();
            kill(&mut net, victim);

            let died_at = net.now;
            net.run(5_000);
            starts_of(&net, &task).get(1).expect("the job starts again") - died_at
        });

        assert_eq!(waits[0], waits[1], "{contractors} contractors");
        // The lease expires, the job backs off, and another contractor finishes its running job and one that it has bid for.
        assert!(waits[0] <= 1_500 + 250 + 2 * 500, "{contractors} contractors: {waits:?} ms");
    }
}
