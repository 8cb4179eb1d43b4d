//! Typical workloads, each with its right result.

use althing::contract_net::Phase;
use althing_test_support::sized;

use super::host::Host;
use super::workload::{Agent, RESERVE, Task, Workload};

pub(super) const SECOND: u64 = 1_000;
pub(super) const HOUR: u64 = 3_600 * SECOND;

/// Healthy agents, of which the first is the cheapest.
pub(super) fn team(size: u64) -> Vec<Agent> {
    (0..size).map(|index| Agent::at(index.min(RESERVE))).collect()
}

pub(super) fn last_end(host: &Host<'_>) -> u64 {
    host.shifts.iter().map(|shift| shift.end).max().expect("some work was done")
}

#[test]
fn a_backlog_takes_about_the_ideal_time_and_three_writes_for_each_task() {
    let tasks = sized(1_000, 10_000);
    let workload = Workload::new(team(5), vec![Task::of(SECOND); tasks as usize]);
    let host = Host::run(&workload, HOUR);

    assert_eq!(host.count_done() as u64, tasks);
    assert!(last_end(&host) <= tasks * SECOND / 5 * 103 / 100, "{}", last_end(&host));
    assert_eq!(host.manager_writes, 5 + 3 * tasks);
    assert!(host.messages <= 16 * tasks, "{}", host.messages);
}

#[test]
fn one_round_is_enough_behind_busy_workers_also_with_windows() {
    for windows in [false, true] {
        let tasks = vec![Task { rounds: 1, ..Task::of(SECOND) }; 100];
        let workload =
            Workload { windows, restarts: vec![(2_500, 0), (7_100, 0)], ..Workload::new(team(5), tasks) };

        assert_eq!(Host::run(&workload, HOUR).count_done(), 100, "windows: {windows}");
    }
}

#[test]
fn a_burst_starts_at_once_on_a_large_idle_team() {
    let workload = Workload::new(team(60), vec![Task::of(SECOND); 60]);
    let host = Host::run(&workload, HOUR);

    assert_eq!(host.count_done(), 60);
    assert!(last_end(&host) <= SECOND + 100, "{}", last_end(&host));
}

#[test]
fn a_thousand_unwanted_tasks_do_not_hold_up_the_next_one() {
    let mut tasks = vec![Task { passers: u64::MAX, ..Task::of(SECOND) }; 1_000];
    tasks.extend(vec![Task { needs: 1, ..Task::of(SECOND) }; 1_000]);
    tasks.push(Task::of(SECOND));
    let workload = Workload::new(team(1), tasks);

    assert!(Host::run(&workload, 250).start_of(2_000).is_some());
}

#[test]
fn an_unwanted_task_backs_off() {
    let workload = Workload::new(team(3), vec![Task { passers: u64::MAX, ..Task::of(SECOND) }]);
    let writes = Host::run(&workload, HOUR).manager_writes;

    assert!((400..460).contains(&writes), "one round in about eight seconds, not {writes} in an hour");
}

#[test]
fn the_second_award_passes_over_a_broken_low_bidder() {
    let agents = vec![Agent { is_broken: true, ..Agent::at(1) }, Agent::at(2)];
    let workload = Workload::new(agents, vec![Task::of(SECOND)]);
    let host = Host::run(&workload, HOUR);

    assert_eq!(host.shifts.iter().map(|shift| shift.agent).collect::<Vec<_>>(), [0, 1]);
    assert!(last_end(&host) <= SECOND + 100, "the healthy agent needs no backoff");
}

#[test]
fn a_task_backs_off_if_all_that_want_it_fail() {
    let broken = Agent { is_broken: true, ..Agent::at(1) };
    let workload =
        Workload::new(vec![broken, broken, Agent::at(2)], vec![Task { passers: 0b100, ..Task::of(SECOND) }]);
    let attempts = Host::run(&workload, HOUR).shifts.len();

    assert!((400..470).contains(&attempts), "one attempt in about eight seconds, not {attempts} in an hour");
}

#[test]
fn the_task_of_a_dead_worker_starts_again_within_two_seconds() {
    for seed in 0..20 {
        let death = 5 * SECOND + 37 * seed;
        let mut agents = team(5);
        agents[0].dies_at = Some(death);
        // The first task is still at work then, and a stream of short ones keeps the others busy.
        let mut tasks = vec![Task::of(10 * SECOND)];
        tasks.extend((0..200).map(|index| Task { created_at: 100 + 100 * index, ..Task::of(250) }));
        let workload = Workload { seed, ..Workload::new(agents, tasks) };

        let host = Host::run(&workload, HOUR);
        let starts: Vec<_> =
            host.shifts.iter().filter(|shift| shift.task == 0).map(|shift| shift.start).collect();
        assert_eq!(starts.len(), 2);
        assert!(starts[1] <= death + 2 * SECOND, "seed {seed}: after {} ms", starts[1] - death);
    }
}

#[test]
fn dead_members_do_not_keep_the_oldest_task_from_the_living_one() {
    let mut agents = vec![Agent { dies_at: Some(0), ..Agent::at(1) }; 5];
    agents.push(Agent::at(2));
    let workload = Workload::new(agents, vec![Task { rounds: 1, ..Task::of(SECOND) }; 30]);
    let host = Host::run(&workload, HOUR);

    assert_eq!(host.shifts.iter().map(|shift| shift.task).collect::<Vec<_>>(), (0..30).collect::<Vec<_>>());
}

#[test]
fn a_dead_member_delays_the_team_once() {
    let agents = vec![Agent { dies_at: Some(0), ..Agent::at(1) }, Agent::at(2)];
    let workload = Workload::new(agents, vec![Task::of(10); 100]);
    let host = Host::run(&workload, HOUR);

    assert_eq!(host.count_done(), 100);
    assert!(
        last_end(&host) <= 4 * SECOND,
        "waiting for it each time would take 25 s, and this took {}",
        last_end(&host)
    );
}

#[test]
fn a_slow_low_bidder_wins_again_after_it_was_silent() {
    let agents = vec![Agent { millis_to_bid: 200, ..Agent::at(1) }, Agent::at(2)];
    let tasks = (0..4).map(|index| Task { created_at: index * SECOND, ..Task::of(10) }).collect();
    // The restart makes it forget the first announcement.
    let workload = Workload { restarts: vec![(100, 1)], ..Workload::new(agents, tasks) };
    let host = Host::run(&workload, HOUR);

    assert_eq!(host.shifts.iter().map(|shift| shift.agent).collect::<Vec<_>>(), [1, 1, 0, 0]);
}

#[test]
fn a_bidder_that_is_slower_than_the_time_for_bids_still_wins() {
    for (millis_to_bid, tasks) in [(400, 3), (400, 32), (400, 300), (2 * SECOND, 3), (2 * SECOND, 100)] {
        let workload =
            Workload::new(vec![Agent { millis_to_bid, ..Agent::at(1) }], vec![Task::of(SECOND); tasks]);

        assert_eq!(Host::run(&workload, HOUR).count_done(), tasks, "bids of {millis_to_bid} ms");
    }
}

#[test]
fn a_queued_task_waits_when_its_only_able_contractor_leaves() {
    let agents = vec![Agent { skills: 1, leaves_at: Some(500), ..Agent::at(1) }, Agent::at(2)];
    let workload = Workload::new(agents, vec![Task { needs: 1, rounds: 3, ..Task::of(SECOND) }; 2]);
    let host = Host::run(&workload, HOUR);

    assert_eq!(host.phase(0), Some(Phase::Done));
    assert_eq!(host.phase(1), Some(Phase::Bidding));
    assert_eq!(host.unstaffed_tasks(), [1]);
}

#[test]
fn younger_tasks_do_not_keep_taking_the_things_of_an_older_one() {
    // Two streams overlap, so things 0 and 1 are never free together unless the old task keeps them.
    let stream =
        |index: u64| Task { touches: vec![(index % 2) as u8], ..Task::of(SECOND + 70 * (index % 2)) };
    let mut tasks = vec![stream(0), stream(1), Task { touches: vec![0, 1], ..Task::of(SECOND) }];
    tasks.extend((0..100).map(stream));
    let workload = Workload::new(team(3), tasks);

    assert_eq!(Host::run(&workload, HOUR).shifts[2].task, 2);
}

#[test]
fn a_task_that_waits_for_a_specialist_leaves_its_things_to_others() {
    let agents = vec![Agent { skills: 1, ..Agent::at(1) }, Agent::at(2)];
    let touching = Task { touches: vec![0], created_at: 100, ..Task::of(SECOND) };
    let tasks = vec![Task { needs: 1, ..Task::of(HOUR) }, Task { needs: 1, ..touching.clone() }, touching];
    let workload = Workload::new(agents, tasks);

    assert!(Host::run(&workload, 200).start_of(2).is_some());
}

#[test]
fn a_cancelled_task_keeps_its_file_until_its_worker_has_stopped() {
    for restarts in [vec![], vec![(1_010, 0)]] {
        let touching = Task { touches: vec![0], ..Task::of(10 * SECOND) };
        let tasks = vec![Task { cancelled_at: Some(SECOND), ..touching.clone() }, touching];
        let workload = Workload { restarts, forgets: true, ..Workload::new(team(2), tasks) };
        let host = Host::run(&workload, HOUR);

        assert!(host.shifts[0].end > SECOND, "the worker takes a while to stop");
        assert!((2_500..2_600).contains(&host.shifts[1].start), "{:?}", host.shifts);
    }
}

#[test]
fn nothing_grows_with_the_number_of_forgotten_tasks() {
    let size_after = |count: u64| {
        let task = |index: u64| Task {
            created_at: 20 * index,
            touches: vec![(index % 200) as u8],
            cancelled_at: index.is_multiple_of(7).then_some(20 * index + 30),
            ..Task::of(40)
        };
        let workload = Workload { forgets: true, ..Workload::new(team(5), (0..count).map(task).collect()) };
        let host = Host::run(&workload, 10 * HOUR);

        assert_eq!(host.ledger().tasks().count(), 0);
        host.size()
    };

    assert_eq!(size_after(sized(2_000, 100_000)), size_after(100));
}
