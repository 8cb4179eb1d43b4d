//! Typical workloads of a team that changes, each with its right result.

use althing::contract_net::ledger::{ReleaseReason, UnallocatedReason};
use althing::contract_net::{Ack, AgentId, Phase};
use althing_test_support::sized;

use super::host::Host;
use super::workload::{Agent, RESERVE, Span, Task, Workload};
use super::workloads::{HOUR, SECOND, last_end, team};

const MINUTE: u64 = 60 * SECOND;
const BACKLOG: usize = 1_000;

/// Tasks of one second each.
fn backlog(rounds: u32) -> Vec<Task> {
    vec![Task { rounds, ..Task::of(SECOND) }; BACKLOG]
}

fn starts(host: &Host<'_>, task: usize) -> Vec<u64> {
    host.shifts.iter().filter(|shift| shift.task == task).map(|shift| shift.start).collect()
}

fn earned(host: &Host<'_>) -> u128 {
    host.ledger().agent(AgentId::new(1)).expect("it has joined").earned
}

#[test]
fn contractors_that_pass_for_a_second_return_to_the_backlog() {
    let mut agents = vec![Agent::passing(Span(0, SECOND)); 4];
    agents.push(Agent::at(2));
    let workload = Workload::new(agents, backlog(u32::MAX));
    let host = Host::run(&workload, HOUR);

    let ideal = BACKLOG as u64 * SECOND / 5;
    assert_eq!(host.count_done(), BACKLOG);
    assert!(last_end(&host) <= ideal * 104 / 100, "{}", last_end(&host));
}

/// Their waits end at the same time. If all were recalled for the same task, only one could win it, and the others would wait again.
#[test]
fn a_large_team_returns_from_a_shared_rate_limit_together() {
    let passer = Agent { joins_at: 100, millis_to_bid: 100, ..Agent::passing(Span(0, 3 * SECOND)) };
    let mut agents = vec![passer; 20];
    agents.push(Agent::at(2));
    let mut tasks = vec![Task::of(HOUR)];
    tasks.extend(vec![Task::of(SECOND); 200]);
    let workload = Workload::new(agents, tasks);
    let host = Host::run(&workload, MINUTE);

    // The limit ends during the wait of two seconds. Then each agent has ten tasks, and a bid for each.
    let end = host.shifts[1..].iter().map(|shift| shift.end).max().expect("some work was done");
    assert_eq!(host.count_done(), 200);
    assert!(end <= 17 * SECOND, "{end}");
}

#[test]
fn a_backlog_waits_for_the_successor_of_its_only_worker() {
    let agents =
        vec![Agent { leaves_at: Some(2_500), ..Agent::at(1) }, Agent { joins_at: 4_500, ..Agent::at(1) }];
    let workload = Workload::new(agents, backlog(3));
    let host = Host::run(&workload, HOUR);

    assert_eq!(host.count_done(), BACKLOG);
    assert_eq!(host.count_unwanted_rounds(), 0);
}

#[test]
fn the_tasks_of_a_specialist_that_has_left_cost_no_write_and_are_listed() {
    let mut agents = team(4);
    agents.push(Agent { skills: 1, leaves_at: Some(500), ..Agent::at(1) });
    let mut tasks = vec![Task { needs: 1, ..Task::of(SECOND) }; BACKLOG];
    tasks.extend(vec![Task::of(SECOND); 200]);
    let workload = Workload::new(agents, tasks);

    let mut host = Host::run(&workload, 400);
    assert_eq!(host.unstaffed_tasks(), [0; 0]);
    assert!(!host.run_until(MINUTE), "no timer is left");

    // Five joins, one leave and the creations, and then an award and a result for each task that is done.
    assert_eq!(host.count_done(), 201);
    assert_eq!(host.manager_writes, 6 + 1_200 + 2 * 201);
    assert_eq!(host.unstaffed_tasks(), Vec::from_iter(1..BACKLOG));
}

#[test]
fn a_bidder_that_takes_ten_seconds_works_without_losing_a_round() {
    let workload = Workload::new(vec![Agent { millis_to_bid: 10 * SECOND, ..Agent::at(1) }], backlog(1));
    let host = Host::run(&workload, HOUR);

    assert!(
        host.count_done() >= 320,
        "one task in about eleven seconds, not {} in an hour",
        host.count_done()
    );
    assert_eq!(host.count_unwanted_rounds(), 0);
}

/// An ignored task stands for a bid that never returns.
#[test]
fn tasks_that_nobody_answers_for_block_no_others() {
    // Each bit says whether one of five tasks is ignored.
    for ignored in 0..32_u32 {
        for (size, capacity) in [(1, 1), (3, 1), (2, 4)] {
            let task = |number: u64| Task {
                is_ignored: ignored >> number & 1 == 1,
                created_at: number * SECOND,
                rounds: 1,
                touches: vec![(number % 2) as u8],
                ..Task::of(SECOND)
            };
            let agents = vec![Agent { capacity, ..Agent::at(1) }; size];
            let workload = Workload::new(agents, (0..5).map(task).collect());
            let host = Host::run(&workload, MINUTE);

            let case = format!("ignored {ignored:05b}, {size} agents with {capacity} slots");
            assert_eq!(host.count_done(), 5 - ignored.count_ones() as usize, "{case}");
            assert_eq!(host.count_unwanted_rounds(), 0, "{case}");
        }
    }
}

#[test]
fn an_outage_gives_up_no_task_beside_a_contractor_that_always_passes() {
    let agents = vec![
        Agent::passing(Span(0, u64::MAX)),
        Agent { down_during: Span(2_500, 2_500 + MINUTE), ..Agent::at(2) },
    ];
    let workload = Workload::new(agents, backlog(3));
    let host = Host::run(&workload, HOUR);

    assert_eq!(host.count_done(), BACKLOG);
    assert_eq!(host.count_unwanted_rounds(), 0);
}

#[test]
fn a_dead_member_does_not_freeze_a_rising_reserve() {
    let agents = vec![Agent { dies_at: Some(0), ..Agent::at(1) }, Agent::at(7 * RESERVE)];
    let workload = Workload::new(agents, vec![Task { is_rising: true, ..Task::of(SECOND) }; 20]);
    let host = Host::run(&workload, 22 * SECOND);

    assert_eq!(host.count_done(), 20);
    assert_eq!(host.count_unwanted_rounds(), 3 * 20);
}

/// The specialist is full when the other tasks are announced, and then its own task is the oldest for ever.
#[test]
fn a_member_that_dies_at_work_does_not_freeze_a_rising_reserve() {
    let agents = vec![Agent { skills: 1, dies_at: Some(SECOND), ..Agent::at(1) }, Agent::at(2 * RESERVE)];
    let mut tasks = vec![Task { needs: 1, ..Task::of(MINUTE) }];
    tasks.extend(vec![Task { created_at: 500, is_rising: true, ..Task::of(SECOND) }; 20]);
    let workload = Workload::new(agents, tasks);

    assert_eq!(Host::run(&workload, MINUTE).count_done(), 20);
}

#[test]
fn a_task_that_kills_its_worker_starts_twice_in_each_round() {
    let task = Task { rounds: 3, is_idempotent: true, kills_worker: true, ..Task::of(SECOND) };
    let workload = Workload::new(team(5), vec![task]);
    let host = Host::run(&workload, HOUR);

    assert_eq!(host.shifts.len(), 6);
    assert_eq!(host.phase(0), Some(Phase::Unallocated(UnallocatedReason::Released(ReleaseReason::Failed))));
}

#[test]
fn five_rounds_outlast_two_seconds_without_a_shared_service() {
    let tasks = vec![Task { rounds: 5, ..Task::of(SECOND) }];
    let workload = Workload { service_outage: Span(0, 2 * SECOND), ..Workload::new(team(5), tasks) };
    let host = Host::run(&workload, HOUR);

    assert_eq!(host.phase(0), Some(Phase::Done));
    let half_seconds = Vec::from_iter(starts(&host, 0).iter().map(|start| start / 500));
    assert_eq!(half_seconds, [0, 0, 1, 3, 7]);
}

#[test]
fn the_task_of_a_dead_worker_overtakes_the_backlog() {
    let mut agents = team(5);
    agents[0].dies_at = Some(500);
    let workload = Workload::new(agents, vec![Task::of(SECOND); sized(BACKLOG, 100_000)]);
    let host = Host::run(&workload, 10 * SECOND);

    // The lease takes one and a half seconds to expire, and the next slot is free within another second.
    let lost = host.shifts.iter().find(|shift| shift.agent == 0).expect("it has begun").task;
    let starts = starts(&host, lost);
    assert_eq!(starts.len(), 2);
    assert!(starts[1] <= 500 + 2_500, "{starts:?}");
}

#[test]
fn a_contractor_whose_acknowledgement_is_lost_is_not_told_that_it_is_unpaid() {
    for (forgets, ack) in [(false, Ack::Accepted), (true, Ack::Forgotten)] {
        let tasks = vec![Task::of(SECOND)];
        let workload =
            Workload { forgets, loses_first_ack: true, ..Workload::new(vec![Agent::at(7)], tasks) };
        let host = Host::run(&workload, HOUR);

        assert_eq!(earned(&host), 7);
        assert_eq!(Vec::from_iter(host.settlements.iter().map(|settlement| settlement.ack)), [ack]);
    }
}

#[test]
fn a_new_ledger_with_old_task_numbers_pays_only_for_new_work() {
    let tasks = vec![Task::of(SECOND); 3];
    let workload = Workload { new_ledger_at: Some(MINUTE), ..Workload::new(vec![Agent::at(7)], tasks) };
    let host = Host::run(&workload, HOUR);

    assert_eq!(earned(&host), 3 * 7);
    assert_eq!(host.shifts.iter().filter(|shift| shift.start > MINUTE).count(), 3);
}
