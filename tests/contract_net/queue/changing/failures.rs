//! Limits and backoffs hold in a team, and a dead worker's task goes to the front of the queue.

use std::collections::BTreeMap;

use althing::contract_net::ledger::{Event, ReleaseReason};
use althing::contract_net::{Published, Rules, TaskId};

use super::{END, add_outages, changing, maybe_span};
use crate::mutants::Mutant;
use crate::queue::generated::{FEW_ROUND_TRIPS, TIME_FOR_BIDS, break_some_agents, kill_some_agents, seeds};
use crate::queue::host::Host;
use crate::queue::workload::{Agent, RESERVE, SLOW_ANSWER, Task};

#[test]
fn work_resumes_once_for_each_award() {
    no_award_starts_more_than_twice(Published);
}

#[test]
#[should_panic(expected = "starts a third time")]
fn without_a_limit_work_resumes_again_and_again() {
    no_award_starts_more_than_twice(Mutant::ResumesForEver);
}

fn no_award_starts_more_than_twice(rules: impl Rules) {
    let mut resumptions = 0;
    for seed in seeds() {
        let (mut workload, mut rng) = changing(seed);
        add_outages(&mut workload, &mut rng);
        for task in &mut workload.tasks {
            task.rounds = 3;
            task.is_idempotent = rng.u8(0..4) > 0;
            task.kills_worker = rng.u8(0..5) == 0;
        }
        let host = Host::run_with(rules, &workload, END);

        let mut starts = BTreeMap::new();
        for shift in &host.shifts {
            let count = starts.entry((shift.task, shift.epoch)).or_insert(0);
            *count += 1;
            assert!(*count <= 2, "seed {seed}: {shift:?} starts a third time");
            assert!(*count == 1 || workload.tasks[shift.task].is_idempotent, "seed {seed}: {shift:?}");
        }
        resumptions += host.shifts.len() - starts.len();

        let open = host.ledger().tasks().filter(|(_, task)| !task.phase.is_terminal());
        assert_eq!(open.count(), host.unstaffed_tasks().len(), "seed {seed}");
    }
    assert!(resumptions > 0);
}

#[test]
fn from_the_second_failure_on_everybody_backs_off() {
    no_award_comes_within_a_shared_backoff(Published);
}

#[test]
#[should_panic(expected = "is awarded too early")]
fn without_a_shared_backoff_the_next_contractor_tries_at_once() {
    no_award_comes_within_a_shared_backoff(Mutant::OwnBackoffOnly);
}

fn no_award_comes_within_a_shared_backoff(rules: impl Rules) {
    let mut most_failures = 0;
    for seed in seeds() {
        let (mut workload, mut rng) = changing(seed);
        add_outages(&mut workload, &mut rng);
        break_some_agents(&mut workload, &mut rng);
        workload.service_outage = maybe_span(&mut rng).unwrap_or_default();
        let host = Host::run_with(rules, &workload, 40_000);

        let mut failures: BTreeMap<TaskId, Vec<u64>> = BTreeMap::new();
        for &(time, event) in &host.events {
            if let Event::Released { task, .. } = event {
                failures.entry(task).or_default().push(time);
            }
            if let Event::Awarded { task, .. } = event
                && let Some(times @ [_, .., latest]) = failures.get(&task).map(Vec::as_slice)
            {
                let backoff = 250 << (times.len() - 1).min(5);
                assert!(
                    time >= latest + backoff,
                    "seed {seed}: at {time} ms, task {task} is awarded too early"
                );
                most_failures = most_failures.max(times.len());
            }
        }
    }
    assert!(most_failures > 6, "the backoff has reached its limit");
}

#[test]
fn the_task_of_a_dead_worker_goes_to_the_front() {
    a_lost_task_gets_the_next_room(Published);
}

#[test]
#[should_panic(expected = "waits behind the backlog")]
fn without_going_first_a_lost_task_waits_for_the_backlog() {
    a_lost_task_gets_the_next_room(Mutant::LostTaskGoesLast);
}

/// One agent can do all tasks and never changes. A lost task waits at most for that agent to finish its work and the other lost tasks.
fn a_lost_task_gets_the_next_room(rules: impl Rules) {
    const MILLIS: u64 = 400;
    let mut lost_tasks = 0;

    for seed in seeds() {
        let (mut workload, mut rng) = changing(seed);
        kill_some_agents(&mut workload, &mut rng);
        workload.agents.push(Agent { skills: 3, ..Agent::at(RESERVE) });
        workload.tasks = (0..150).map(|_| Task { needs: rng.u64(0..4), ..Task::of(MILLIS) }).collect();
        let host = Host::run_with(rules, &workload, 20_000);

        let expiries = Vec::from_iter(host.events.iter().filter_map(|&(time, event)| match event {
            Event::Released { task, tenure, cause: ReleaseReason::Expired, .. } => {
                Some((time, task, tenure.epoch))
            }
            _ => None,
        }));
        let limit = (expiries.len() as u64 + 1) * (MILLIS + FEW_ROUND_TRIPS) + TIME_FOR_BIDS + SLOW_ANSWER;

        // After a later failure, the task backs off first.
        for &(expiry, lost, _) in expiries.iter().filter(|(.., epoch)| epoch.get() == 1) {
            let mut soon = host.events.iter().filter(|(time, _)| (expiry..=expiry + limit).contains(time));
            let is_awarded =
                soon.any(|(_, event)| matches!(event, Event::Awarded { task, .. } if *task == lost));
            assert!(is_awarded, "seed {seed}: task {lost} waits behind the backlog");
            lost_tasks += 1;
        }
    }
    assert!(lost_tasks > 0);
}
